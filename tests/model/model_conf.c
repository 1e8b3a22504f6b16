/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The model of the configuration is Corosync itself: files, and the exit status of `corosync
 * -t` 3.1.7 on each. Ours must come to the same status; where it does not on purpose, the case says
 * why.
 *
 * usage: model_conf              ours against the recorded statuses
 *        model_conf --corosync   the recorded statuses against an installed corosync (77: none)
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/schema/schema.h"
#include "tests/unit/support/fake_host.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* What corosync -t ends with when it runs into an assertion or into memory that is not its own. */
#define ABORTS      (-SIGABRT)
#define CRASHES     (-SIGSEGV)
#define SAME        (-1000)
#define NO_COROSYNC 77

/* A file: totem with version, transport (none if empty) and items; one node on 127.0.0.1 with
 * items, unless nodes are given; then the rest. */
struct model_case {
	const char *name;
	const char *transport;
	const char *totem;
	const char *node;  /* items of the one node, or NULL */
	const char *nodes; /* instead of it: a whole nodelist, or NULL */
	const char *rest;
	int corosync; /* its exit status, or minus the signal that killed it */
	int ours;     /* SAME, or another status for the reason that stands in `why` */
	const char *why;
};

#define T(name, totem, corosync)                                                   \
	{                                                                          \
		name, "udpu", totem, "nodeid: 1\n", NULL, "", corosync, SAME, NULL \
	}
#define R(name, rest, corosync)                                                   \
	{                                                                         \
		name, "udpu", "", "nodeid: 1\n", NULL, rest, corosync, SAME, NULL \
	}
#define N(name, tr, nodes, corosync)                                                     \
	{                                                                                \
		name, tr, "", NULL, "nodelist {\n" nodes "}\n", "", corosync, SAME, NULL \
	}
#define K(name, totem, corosync)                                               \
	{                                                                      \
		name, "", totem, "nodeid: 1\n", NULL, "", corosync, SAME, NULL \
	}
#define M(name, totem, corosync)                                                  \
	{                                                                         \
		name, "udp", totem, "nodeid: 1\n", NULL, "", corosync, SAME, NULL \
	}
#define L(name, item, corosync) R("logging " name, "logging {\n" item "\n}\n", corosync)
/* A form that Corosync refuses and we read like the plain one. */
#define FREE(name, rest, corosync)                                        \
	{                                                                 \
		name, "udpu", "", "nodeid: 1\n", NULL, rest, corosync, 0, \
			"another form of a valid line"                    \
	}
#define IFACE(items) "interface {\n" items "}\n"
#define NODE(items)  "node {\n" items "}\n"
#define N1           NODE("ring0_addr: 127.0.0.1\nnodeid: 1\n")

static const struct model_case cases[] = {
	T("plain", "", 0),
	T("token 125, classic", "token: 125\nfailure_detection: classic\n", 8),
	T("token 126", "token: 126\n", 0),
	T("token 29", "token: 29\n", 8),
	T("token 0", "token: 0\n", 0),
	T("token empty", "token:\n", 8),
	T("token hex", "token: 0x100\n", 8),
	T("token +5000", "token: +5000\n", 0),
	T("token 2^32", "token: 4294967296\n", 8),
	T("token 2^32-1", "token: 4294967295\n", 0),
	FREE("token with comment", "totem {\ntoken: 1000 # x\n}\n", 8),
	T("retransmits 100, classic",
		"token_retransmits_before_loss_const: 100\nfailure_detection: classic\n", 8),
	T("token_retransmit 29", "token_retransmit: 29\n", 8),
	T("hold 13", "hold: 13\n", 8),
	T("hold 14", "hold: 14\n", 0),
	T("join 29", "join: 29\n", 8),
	T("join above consensus", "join: 3700\n", 8),
	T("join equal to consensus", "join: 3600\n", 0),
	T("consensus 49", "consensus: 49\n", 8),
	T("consensus 50", "consensus: 50\n", 0),
	T("merge 29", "merge: 29\n", 8),
	T("downcheck 29", "downcheck: 29\n", 8),
	T("max_network_delay 29", "max_network_delay: 29\n", 8),
	T("token_warning 101", "token_warning: 101\n", 8),
	T("config_version -1", "config_version: -1\n", 0),
	T("link_mode foo", "link_mode: foo\n", 8),
	T("link_mode rr", "link_mode: rr\n", 0),
	T("ip_version foo", "ip_version: foo\n", 8),
	T("ip_version ipv6 with IPv4", "ip_version: ipv6\n", 8),
	T("block_unlisted_ips maybe", "block_unlisted_ips: maybe\n", 0),
	{"secauth yes", "udpu", "secauth: yes\n", "nodeid: 1\n", NULL, "", 0, 8,
		"Corosync sends in the clear"},
	T("secauth on with udpu", "secauth: on\n", 8),
	T("crypto_cipher foo", "crypto_cipher: foo\n", 8),
	T("crypto_model foo", "crypto_model: foo\n", 8),
	T("compression none", "knet_compression_model: none\n", 8),
	T("compression level", "knet_compression_level: 2147483648\n", 8),
	T("netmtu 70000", "netmtu: 70000\n", 0),
	T("threads -1", "threads: -1\n", 8),
	T("rrp_mode foo", "rrp_mode: foo\n", 0),
	T("nodeid x", "nodeid: x\n", 8),
	T("key with a blank", "to ken: 1\n", 8),
	T("unknown key", "tokn: 1\n", 0),
	T("totem in totem", "totem {\ntoken: x\n}\n", 0),
	T("linknumber 8", IFACE("linknumber: 8\nmcastport: 5\n"), 8),
	T("linknumber 8 alone", IFACE("linknumber: 8\n"), 0),
	T("linknumber -1", IFACE("linknumber: -1\n"), 8),
	T("link 1 with udpu", IFACE("linknumber: 1\nmcastport: 5406\n"), 8),
	T("ttl 0 with udpu", IFACE("ttl: 0\n"), 8),
	T("ttl 300", IFACE("ttl: 300\n"), 8),
	T("priority 2 with udpu", IFACE("knet_link_priority: 2\n"), 8),
	T("priority 0 with udpu", IFACE("knet_link_priority: 0\n"), 0),
	T("knet_transport tcp", IFACE("knet_transport: tcp\n"), 8),
	T("mcastport 65536", IFACE("mcastport: 65536\n"), 8),
	T("wrong mcastaddr with udpu", IFACE("mcastaddr: 1.2.3.4\n"), 0),
	T("bindnetaddr", IFACE("bindnetaddr: garbage\n"), 0),
	T("memberaddr", IFACE("member {\nmemberaddr: x\n}\n"), 0),
	T("other key in member", IFACE("member {\nfoo: x\n}\n"), 8),
	M("udp without group", "", 8),
	M("udp with cluster_name", "cluster_name: x\n", 0),
	M("udp with mcastaddr", IFACE("mcastaddr: 239.1.1.1\nttl: 5\n"), 0),
	M("udp with unicast mcastaddr", IFACE("mcastaddr: 10.1.1.1\n"), 8),
	M("udp with IPv6 mcastaddr", IFACE("mcastaddr: ff15::1\n"), 8),
	M("udp with broadcast", IFACE("broadcast: yes\nmcastaddr: 10.1.1.1\n"), 0),
	K("knet by default", "", 0),
	K("knet, cipher without hash", "crypto_cipher: aes128\n", 8),
	N("transport tcp", "tcp", N1, 8),
	N("transport in capitals", "UDP", N1, 8),
	N("knet without nodeid", "knet", NODE("ring0_addr: 127.0.0.1\n"), 8),
	N("knet nodeid 65536", "knet", NODE("ring0_addr: 127.0.0.1\nnodeid: 65536\n"), 8),
	N("knet nodeid 65535", "knet", NODE("ring0_addr: 127.0.0.1\nnodeid: 65535\n"), 0),
	N("knet, two links without name", "knet",
		NODE("ring0_addr: 127.0.0.1\nring1_addr: 127.0.0.2\nnodeid: 1\n"), 8),
	N("udpu, two links", "udpu",
		NODE("ring0_addr: 127.0.0.1\nring1_addr: 127.0.0.2\nnodeid: 1\nname: x\n"), 8),
	N("generated nodeid", "udpu", NODE("ring0_addr: 127.0.0.1\n"), 0),
	N("nodeid 0", "udpu", NODE("ring0_addr: 127.0.0.1\nnodeid: 0\n"), 0),
	N("IPv6 without nodeid", "udpu", NODE("ring0_addr: ::1\n"), 8),
	N("udp with IPv6", "udp", NODE("ring0_addr: ::1\nnodeid: 1\n"), 8),
	N("equal nodeids", "udpu", N1 NODE("ring0_addr: 127.0.0.2\nnodeid: 1\n"), 8),
	N("equal generated nodeid", "udpu",
		NODE("ring0_addr: 127.0.0.1\n") NODE("ring0_addr: 127.0.0.2\nnodeid: 2130706433\n"),
		8),
	N("equal addresses", "udpu", N1 NODE("ring0_addr: 127.0.0.1\nnodeid: 2\n"), 0),
	N("two families", "udpu", N1 NODE("ring0_addr: ::1\nnodeid: 2\n"), 8),
	N("address with port", "udpu", N1 NODE("ring0_addr: 127.0.0.4:55\nnodeid: 2\n"), 8),
	N("empty address", "udpu", N1 NODE("ring0_addr:\nnodeid: 2\n"), 8),
	N("ring8_addr", "udpu", NODE("ring0_addr: 127.0.0.1\nring8_addr: 127.0.0.2\n"), 8),
	N("ring00_addr", "udpu", NODE("ring0_addr: 127.0.0.1\nring00_addr: 127.0.0.9\n"), 0),
	N("node without items", "udpu", N1 NODE(""), 0),
	N("node without address", "udpu", N1 NODE("nodeid: 5\n"), 0),
	N("no nodes", "udpu", "", 8),
	N("nobody is local", "udpu", NODE("ring0_addr: 10.9.9.9\nnodeid: 1\n"), 8),
	N("votes x", "udpu", NODE("ring0_addr: 127.0.0.1\nquorum_votes: x\n"), 8),
	N("three nodes, token 10", "udpu",
		"#\n" N1 NODE("ring0_addr: 127.0.0.2\nnodeid: 2\n") NODE("ring0_addr: 127.0.0.3\n"),
		0),
	R("item at top level", "abc: 1\n", 0),
	R("short key at top level", "ab: 1\n", 8),
	R("colons after a name", "foo:: {\nabc: 1\n}\n", 0),
	R("text after brace", "foo { x\n}\n", 8),
	FREE("section on one line", "foo { }\n", 8),
	R("text beside closing brace", "foo {\n} x\n", 8),
	R("closing brace too many", "}\n", 8),
	R("closing brace missing", "foo {\n", 8),
	R("a word alone", "foo\n", 8),
	R("opening brace in value", "foo {\nabc: a{b\n}\n", 8),
	R("closing brace in value", "foo {\nabc: a}b\n}\n", 0),
	R("carriage returns", "foo {\r\nabc: 1\r\n}\r\n", 0),
	R("interface at top level", "interface {\nttl: 5000\n}\n", 0),
	R("uid root", "uidgid {\nuid: root\ngid: 0\n}\n", 0),
	R("uid unknown", "uidgid {\nuid: nosuchuser\n}\n", 8),
	R("uid -1", "uidgid {\nuid: -1\n}\n", 8),
	R("uid 2^32-1", "uidgid {\nuid: 4294967295\n}\n", 8),
	R("uid 2^32-2", "uidgid {\nuid: 4294967294\n}\n", 0),
	R("other key in uidgid", "uidgid {\nfoo: 1\n}\n", 8),
	R("section in uidgid", "uidgid {\nfoo {\nuid: 1\n}\n}\n", 0),
	R("unknown provider", "quorum {\nprovider: foo\n}\n", 0),
	FREE("two_node yes", "quorum {\ntwo_node: yes\n}\n", 8),
	R("device votes x", "quorum {\ndevice {\nvotes: x\n}\n}\n", 8),
	R("device net", "quorum {\ndevice {\nnet {\nhost: x\n}\n}\n}\n", 0),
	R("qb_ipc_type foo", "system {\nqb_ipc_type: foo\n}\n", 8),
	FREE("sched_rr on", "system {\nsched_rr: on\n}\n", 8),
	R("move_to_root_cgroup foo", "system {\nmove_to_root_cgroup: foo\n}\n", 8),
	R("unknown key in system", "system {\nfoo: bar\n}\n", 0),
	R("watchdog_timeout x", "resources {\nwatchdog_timeout: x\n}\n", 8),
	R("nozzle", "nozzle {\nname: x\n}\n", 0),
	R("pload", "pload {\ncount: x\n}\n", 0),
	R("logging wrong, then an integer",
		"logging {\ndebug: foo\n}\nquorum {\ntwo_node: foo\n}\n", 8),
	L("facility authpriv", "syslog_facility: authpriv", 0),
	FREE("logging facility in capitals", "logging {\nsyslog_facility: DAEMON\n}\n", 7),
	L("facility local8", "syslog_facility: local8", 7),
	L("priority in capitals", "syslog_priority: EMERG", 0),
	L("priority warn", "syslog_priority: warn", 7),
	L("priority 7", "syslog_priority: 7", 7),
	L("to_stderr on", "to_stderr: on", 0),
	FREE("logging to_stderr in capitals", "logging {\nto_stderr: YES\n}\n", 7),
	L("debug trace", "debug: trace", 0),
	FREE("logging debug yes", "logging {\ndebug: yes\n}\n", 7),
	FREE("logging timestamp yes", "logging {\ntimestamp: yes\n}\n", 7),
	FREE("logging fileline yes", "logging {\nfileline: yes\n}\n", 7),
	L("blackbox off", "blackbox: off", 0),
	L("to_file foo", "to_file: foo", 7),
	L("subsystem without name", "logger_subsys {\ndebug: on\n}", 8),
	L("unknown subsystem", "logger_subsys {\nsubsys: FOO\ndebug: on\n}", 0),
	L("subsystem with a blank", "logger_subsys {\nsubsys: A B\ndebug: on\n}", 8),
	L("wrong debug of subsystem", "logger_subsys {\nsubsys: TOTEM\ndebug: foo\n}", 7),
	L("timestamp of subsystem", "logger_subsys {\nsubsys: TOTEM\ntimestamp: foo\n}", 0),
	L("daemon without name", "logging_daemon {\ndebug: on\n}", 8),
	L("other daemon", "logging_daemon {\nname: qdevice\ndebug: foo\n}", 0),
	L("this daemon", "logging_daemon {\nname: corosync\ndebug: foo\n}", 7),
	/* where we differ */
	{"token 125", "udpu", "token: 125\n", "nodeid: 1\n", NULL, "", 8, 0,
		"heartbeats keep a timeout that is too short for the token's retransmissions"},
	{"config_version x", "udpu", "config_version: x\n", "nodeid: 1\n", NULL, "", ABORTS, 8,
		"an assertion of theirs; a wrong value is refused"},
	{"poll_period x", "udpu", "", "nodeid: 1\n", NULL,
		"resources {\nsystem {\nmemory_used {\npoll_period: x\n}\n}\n}\n", ABORTS, 8,
		"an assertion of theirs; a wrong value is refused"},
	{"section in logger_subsys", "udpu", "", "nodeid: 1\n", NULL,
		"logging {\nlogger_subsys {\nsubsys: TOTEM\nfoo {\nx: 1\n}\n}\n}\n", CRASHES, 0,
		"a crash of theirs; unknown sections are legal"},
	{"windows too large", "udpu", "window_size: 16000\nmax_messages: 1000\n", "nodeid: 1\n",
		NULL, "", 0, 8, "theirs aborts at its first token"},
	{"priority foo", "udpu", "", "nodeid: 1\n", NULL, "system {\npriority: foo\n}\n", 0, 8,
		"theirs ends with status 8 when it starts"},
	{"netmtu 1", "udpu", "netmtu: 1\n", "nodeid: 1\n", NULL, "", 0, 8,
		"no Totem message fits one byte"},
	{"no name before brace", "udpu", "", "nodeid: 1\n", NULL, ": {\nabc: 1\n}\n", 0, 8,
		"theirs stores the items below an empty name"},
	{"state_dir missing", "udpu", "", "nodeid: 1\n", NULL,
		"system {\nstate_dir: /nonexistent\n}\n", 16, 0,
		"the daemon makes it when it starts"},
	{"logfile cannot be opened", "udpu", "", "nodeid: 1\n", NULL,
		"logging {\nlogfile: /nonexistent/x\n}\n", 7, 0,
		"it is not opened without to_logfile"},
};

static void build(const struct model_case *c, char *text, size_t cap)
{
	(void)snprintf(text, cap, "totem {\nversion: 2\n%s%s\n%s}\n%s%s%s%s",
		c->transport[0] != '\0' ? "transport: " : "", c->transport, c->totem,
		c->nodes != NULL ? c->nodes : "nodelist {\nnode {\nring0_addr: 127.0.0.1\n",
		c->nodes != NULL ? "" : c->node, c->nodes != NULL ? "" : "}\n}\n", c->rest);
}

static int our_status(const char *text, char *finding, size_t cap)
{
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf c = {0};

	cn_fake_host(&e);
	int err = cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL);
	if (err == 0) {
		err = cn_conf_tree_seal(&t);
		cn_schema_check(&t, &d);
	}
	if (err == 0 && d.n_errors == 0) {
		err = cn_conf_apply(&t, &e, &d, &c);
	}
	(void)snprintf(finding, cap, "%s", d.n != 0 ? d.d[d.n - 1].text : "no finding");
	int status = (int)cn_conf_diag_exit_status(&d);
	assert_true(status != 0 || err == 0);
	cn_conf_fini(&c);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	return status;
}

static void cn_conf_apply__file_given_to_corosync__same_status(void **state)
{
	unsigned n_failed = 0;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		const struct model_case *c = &cases[i];
		char text[4096];
		char finding[CN_CONF_DIAG_TEXT];
		int expect = c->ours == SAME ? c->corosync : c->ours;
		build(c, text, sizeof text);
		int got = our_status(text, finding, sizeof finding);
		if (got != expect) {
			print_error("%s: %d, expected %d: %s\n", c->name, got, expect, finding);
			n_failed++;
		}
	}
	assert_int_equal(n_failed, 0);
}

/* Runs corosync -t on a file; its exit status, or minus the signal. */
static int run_corosync(const char *program, const char *path)
{
	int status = 0;
	(void)fflush(NULL); /* or the child would print it again */
	pid_t pid = fork();

	if (pid == 0) {
		(void)!freopen("/dev/null", "w", stdout);
		(void)!freopen("/dev/null", "w", stderr);
		(void)execl(program, program, "-t", "-c", path, (char *)NULL);
		_exit(NO_COROSYNC);
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid) {
		return -NO_COROSYNC;
	}
	return WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
}

static int check_corosync(void)
{
	static const char program[] = "/usr/sbin/corosync";
	char path[] = "/tmp/coronet-model-XXXXXX";
	int fd = mkstemp(path);
	int n_failed = 0;

	if (access(program, X_OK) != 0) {
		(void)printf("SKIP: %s is not installed\n", program);
		return NO_COROSYNC;
	}
	if (fd < 0) {
		perror(path);
		return 1;
	}
	(void)close(fd);
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		char text[4096];
		FILE *f = fopen(path, "w");
		build(&cases[i], text, sizeof text);
		if (f == NULL || fputs(text, f) < 0 || fclose(f) != 0) {
			perror(path);
			return 1;
		}
		int got = run_corosync(program, path);
		if (got != cases[i].corosync) {
			(void)printf("%s: corosync %d, recorded %d\n", cases[i].name, got,
				cases[i].corosync);
			n_failed++;
		}
	}
	(void)remove(path);
	(void)printf("%zu files, %d differ\n", CN_ARRAY_LEN(cases), n_failed);
	return n_failed != 0;
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_apply__file_given_to_corosync__same_status),
	};

	if (argc == 2 && strcmp(argv[1], "--corosync") == 0) {
		return check_corosync();
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
