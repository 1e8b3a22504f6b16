/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a file to plain values: defaults, derived timeouts, rules between keys, the line that is
 * blamed. One line a case, on a host that does not exist.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/apply/conf_links.h"
#include "controlplane/config/conf_print.h"
#include "controlplane/config/schema/schema.h"
#include "rings/base/limits.h"
#include "tests/unit/support/fake_host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* Line 1 begins totem; a case's first own line in it is line 3. */
#define TOTEM(items) "totem {\nversion: 2\n" items "}\n"
#define UDPU         "transport: udpu\n"
#define UDP          "transport: udp\n"
#define CLASSIC      "failure_detection: classic\n"
#define NODE(a, i)   "node {\nring0_addr: " a "\nnodeid: " i "\n}\n"
#define ONE          "nodelist {\n" NODE("127.0.0.1", "1") "}\n"
#define TWO          "nodelist {\n" NODE("127.0.0.1", "1") NODE("127.0.0.2", "2") "}\n"
#define BOTH         "node {\nring0_addr: 127.0.0.1\nring1_addr: 127.0.0.1\nname: a\nnodeid: 1\n}\n"
#define THREE \
	"nodelist {\n" NODE("127.0.0.1", "1") NODE("127.0.0.2", "2") NODE("127.0.0.3", "3") "}\n"

/* A file, and either the line that is blamed and a part of the message, or resulting values. */
struct apply_case {
	const char *text;
	int line; /* -1: accepted; 0: refused without a line */
	const char *
		expect; /* part of the error, or "path=value" joined by blanks; "path=" is absent */
};

static const struct apply_case cases[] = {
	/* transport */
	{TOTEM(UDPU) ONE, -1, "totem.transport=udpu totem.ip_version=ipv6-4"},
	{TOTEM("") ONE, -1, "totem.transport=knet"},
	{"totem {\ntransport: udpu\n}\n" ONE, 0, "totem.version is missing"},
	{"", 0, "totem.version is missing"},
	{TOTEM(UDPU), 0, "nodelist"},
	{TOTEM(UDPU) "nodelist {\nnode {\nnodeid: 1\nname: vm\n}\n}\n", 0, "ring0_addr"},
	/* derived timeouts */
	{TOTEM(UDPU) TWO, -1,
		"totem.token=3000 totem.token_retransmit=714 totem.hold=561 totem.consensus=3600 "
		"totem.join=50 totem.merge=200 totem.downcheck=1000 totem.send_join=0"},
	{TOTEM(UDPU) THREE, -1,
		"totem.token=3650 totem.token_retransmit=869 totem.hold=685 totem.consensus=4380"},
	{TOTEM(UDPU "token_coefficient: 0\n") THREE, -1, "totem.token=3000"},
	{TOTEM(UDPU "token: 0\n") TWO, -1, "totem.token=3000"},
	{TOTEM(UDPU "token: 126\n") TWO, -1, "totem.token_retransmit=30 totem.hold=14"},
	{TOTEM(UDPU "token: 125\n") TWO, -1, "totem.token=125 totem.token_retransmit=30"},
	{TOTEM(UDPU "token: 125\n" CLASSIC) TWO, 4, "token_retransmit 29 ms"},
	{TOTEM(UDPU "token: 29\n") TWO, 4, "29 ms"},
	{TOTEM(UDPU "token: 10\n") THREE, -1, "totem.token=660"},
	{TOTEM(UDPU "token: 10\ntoken_coefficient: 100\n" CLASSIC) THREE, 4,
		"token_retransmit 26 ms"},
	{TOTEM(UDPU "token_retransmits_before_loss_const: 100\n" CLASSIC) TWO, 4,
		"raise token, or lower"},
	{TOTEM(UDPU "token_retransmits_before_loss_const: 0\n") TWO, -1,
		"totem.token_retransmits_before_loss_const=4"},
	{TOTEM(UDPU "token: 4294967295\n") THREE, -1,
		"totem.token=4294967295 totem.consensus=4294967295"},
	{TOTEM(UDPU "consensus: 49\n") ONE, 4, "at least join"},
	{TOTEM(UDPU "consensus: 50\n") ONE, -1, "totem.consensus=50"},
	{TOTEM(UDPU "join: 3601\n") ONE, 4, "at least join"},
	{TOTEM(UDPU "join: 3600\n") ONE, -1, "totem.join=3600"},
	{TOTEM(UDPU "token_retransmit: 100\n") ONE, -1, "totem.hold=70"},
	{TOTEM(UDPU "hold: 14\ntoken_warning: 0\n") ONE, -1, "totem.hold=14 totem.token_warning=0"},
	{TOTEM("interface {\nknet_pong_count: 4\n}\n") THREE, -1,
		"totem.interface.0.knet_ping_interval=456 totem.interface.0.knet_ping_timeout=912"},
	/* windows */
	{TOTEM(UDPU) ONE, -1, "totem.window_size= totem.max_messages= totem.netmtu="},
	{TOTEM(UDPU "window_size: 300\nmax_messages: 30\nnetmtu: 9000\n") ONE, -1,
		"totem.window_size=300 totem.max_messages=30 totem.netmtu=9000"},
	{TOTEM(UDPU "window_size: 16367\n") ONE, -1, "totem.window_size=4096"},
	{TOTEM(UDPU "window_size: 16368\n") ONE, 4, "maximum is 16384"},
	{TOTEM(UDPU "max_messages: 16335\n") ONE, 4, "maximum is 16384"},
	{TOTEM(UDPU "netmtu: 70000\n") ONE, -1, "totem.netmtu=65507"},
	{TOTEM(UDPU "netmtu: 65507\n") ONE, -1, "totem.netmtu=65507"},
	{TOTEM(UDPU "netmtu: 100\n") ONE, -1, "totem.netmtu=173"},
	{TOTEM(UDPU "netmtu: 0\n") ONE, -1, "totem.netmtu="},
	/* Coronet's own */
	{TOTEM(UDPU) ONE, -1,
		"totem.window_frames=4096 totem.poll_core= totem.idle=block totem.udp_offload=yes "
		"ipc.hugepages=auto ipc.client_backlog=64 ipc.client_patience=10000 "
		"coronet.sync_timeout=30000"},
	{TOTEM(UDPU) "coronet {\nsync_timeout: 0\n}\n" ONE, -1, "coronet.sync_timeout=0"},
	{TOTEM(UDPU "poll_core: 0\nidle: spin\nudp_offload: no\n") "ipc {\nhugepages: no\n"
								   "client_patience: 0\n}\n" ONE,
		-1,
		"totem.poll_core=0 totem.idle=spin totem.udp_offload=no ipc.hugepages=no "
		"ipc.client_patience=0"},
	/* nodes */
	{TOTEM(UDPU) "nodelist {\nnode {\nring0_addr: 10.1.1.9\n}\n}\n", -1,
		"nodelist.node.0.nodeid=167837961"},
	{TOTEM(UDPU "clear_node_high_bit: yes\n") "nodelist {\nnode {\nname: vm\nring0_addr: "
						  "192.168.0.1\n}\n}\n",
		-1, "nodelist.node.0.nodeid=1084751873"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.1", "0") "}\n", -1,
		"nodelist.node.0.nodeid=2130706433"},
	{TOTEM(UDPU) "nodelist {\nnode {\nring0_addr: ::1\n}\n}\n", 7,
		"IPv6 address and no nodeid"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.1", "1") NODE("127.0.0.2", "1") "}\n", 12,
		"nodeid 1 belongs to another node"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.2", "2130706433") "node {\nring0_addr: "
								    "127.0.0.1\n}\n}\n",
		11, "derived from the address"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.1", "1") "node {\n}\nnode {\nnodeid: 7\n}\n}\n",
		-1, "nodelist.node.0.nodeid=1 nodelist.node.2.nodeid=7 totem.token=3000"},
	{TOTEM(UDPU) "nodelist {\nnode {\n}\n" NODE("127.0.0.1", "1") "}\n", -1,
		"nodelist.node.1.nodeid=1"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.1", "1") NODE("::1", "2") "}\n", 11,
		"one address family"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.1", "1") NODE("foo bar", "2") "}\n", 11,
		"an IPv4 or IPv6 address"},
	{TOTEM(UDPU) "nodelist {\n" NODE("127.0.0.1:5405", "1") "}\n", 7, "without a port"},
	{TOTEM(UDPU) "nodelist {\n" NODE("", "1") "}\n", 7, "ring0_addr is \"\""},
	{TOTEM(UDPU) "nodelist {\nnode {\nring8_addr: 1.2.3.4\nname: vm\n}\n}\n", 7, "from 0 to 7"},
	{TOTEM(UDPU) "nodelist {\nnode {\nring00_addr: 127.0.0.1\nnodeid: 3\n}\n}\n", -1,
		"nodelist.node.0.ring0_addr=127.0.0.1"},
	{TOTEM(UDPU) "nodelist {\nnode {\nring0_addr: 127.0.0.1\nring1_addr: 127.0.0.2\nname: "
		     "vm\n}\n}\n",
		3, "only link 0"},
	{TOTEM(UDPU "interface {\nlinknumber: 1\nmcastport: 5\n}\n") ONE, 3, "only link 0"},
	{TOTEM(UDPU "interface {\nlinknumber: 1\n}\n") ONE, -1, "totem.interface.1.mcastport="},
	{TOTEM("") "nodelist {\n" NODE("127.0.0.1", "65535") "}\n", -1, "totem.transport=knet"},
	{TOTEM("") "nodelist {\n" NODE("127.0.0.1", "65536") "}\n", 7, "from 1 to 65535"},
	{TOTEM("") "nodelist {\nnode {\nring0_addr: 127.0.0.1\n}\n}\n", 6, "no nodeid"},
	{TOTEM("") "nodelist {\nnode {\nring1_addr: 127.0.0.1\nname: vm\nnodeid: 4\n}\n}\n", -1,
		"totem.interface.1.mcastport=5406 totem.interface.1.bindnetaddr=127.0.0.1"},
	{TOTEM("") "nodelist {\nnode {\nring0_addr: 127.0.0.1\nring1_addr: 10.1.1.9\nnodeid: "
		   "4\n}\n}\n",
		8, "no name"},
	/* addresses */
	{TOTEM(UDPU "ip_version: ipv6\n") ONE, 8, "an IPv6 address"},
	{TOTEM(UDPU) "nodelist {\nnode {\nname: vm\nring0_addr: beta.example.org\nnodeid: "
		     "1\n}\n}\n",
		-1, "totem.interface.0.bindnetaddr=fd00::2"},
	{TOTEM(UDPU "ip_version: ipv4-6\n") "nodelist {\nnode {\nname: vm\nring0_addr: "
					    "beta.example.org\nnodeid: 1\n}\n}\n",
		-1, "totem.interface.0.bindnetaddr=10.1.1.2"},
	{TOTEM(UDP "cluster_name: x\n") "nodelist {\n" NODE("::1", "1") "}\n", 8,
		"an IPv4 address"},
	/* multicast */
	{TOTEM(UDP) ONE, 3, "cluster_name"},
	{TOTEM(UDP "cluster_name: held\n") ONE, -1,
		"totem.interface.0.mcastaddr=239.192.6.22 totem.interface.0.mcastport=5405 "
		"totem.interface.0.ttl=1"},
	{TOTEM(UDP "cluster_name: hacluster\nip_version: ipv6-4\n") "nodelist {\n" NODE(
		 "::1", "1") "}\n",
		-1, "totem.interface.0.mcastaddr=ff15::ccb4"},
	{TOTEM(UDP "interface {\nmcastaddr: 239.1.1.1\nmcastport: 4000\nttl: 9\n}\n") ONE, -1,
		"totem.interface.0.mcastaddr=239.1.1.1 totem.interface.0.mcastport=4000 "
		"totem.interface.0.ttl=9"},
	{TOTEM(UDP "interface {\nmcastaddr: 10.1.1.1\n}\n") ONE, 5, "a multicast address"},
	{TOTEM(UDP "interface {\nmcastaddr: ff15::1\n}\n") ONE, 5, "a multicast address"},
	{TOTEM(UDP "ip_version: ipv4-6\ninterface {\nmcastaddr: ff15::1\n}\n") ONE, 6, "both"},
	{TOTEM(UDP "interface {\nbroadcast: yes\nmcastaddr: 10.1.1.1\n}\n") ONE, -1,
		"totem.interface.0.mcastport=5405"},
	{TOTEM(UDPU "interface {\nmcastaddr: 10.1.1.1\n}\n") ONE, -1, "totem.transport=udpu"},
	{TOTEM(UDPU "interface {\nttl: 2\n}\n") ONE, 5, "only 1 is allowed"},
	{TOTEM(UDPU "interface {\nttl: 0\n}\n") ONE, 5, "only 1 is allowed"},
	{TOTEM("interface {\nknet_transport: sctp\n}\n") ONE, 4, "only udp is supported"},
	{TOTEM(UDPU "interface {\nknet_transport: sctp\n}\n") ONE, -1, "totem.transport=udpu"},
	{TOTEM("") ONE, -1, "totem.knet_pmtud_interval=30 totem.knet_mtu=0"},
	{TOTEM("knet_mtu: 100\n") ONE, -1, "totem.knet_mtu=576"},
	{TOTEM("knet_mtu: 70000\n") ONE, -1, "totem.knet_mtu=65535"},
	{TOTEM("interface {\nknet_pong_count: 300\n}\n") ONE, -1,
		"totem.interface.0.knet_pong_count=255"},
	{TOTEM("interface {\nlinknumber: 1\nmcastport: 5405\n}\n") "nodelist {\n" BOTH "}\n", 11,
		"links 0 and 1 have the same address and port"},
	{TOTEM("") "nodelist {\n" BOTH "}\n", -1, "totem.interface.1.mcastport=5406"},
	{TOTEM("") "nodelist {\nnode {\nring3_addr: 127.0.0.1\nnodeid: 1\n}\n}\n", -1,
		"totem.interface.3.bindnetaddr=127.0.0.1 totem.interface.3.mcastport=5408"},
	{TOTEM("") "nodelist {\nnode {\nname: vm\nnodeid: 2\n}\n" NODE("10.1.1.1", "1") "}\n", 6,
		"this host's node has no address"},
	{TOTEM(UDPU "interface {\nknet_link_priority: 0\n}\n") ONE, -1, "totem.transport=udpu"},
	{TOTEM(UDPU "interface {\nknet_link_priority: 2\n}\n") ONE, 5, "only 1 is allowed"},
	/* encryption */
	{TOTEM(UDPU "secauth: on\n") ONE, 4, "encryption is on"},
	{TOTEM(UDPU "secauth: yes\n") ONE, 4, "write `secauth: off`"},
	{TOTEM(UDPU "secauth: on\ncrypto_cipher: none\ncrypto_hash: none\n") ONE, 4,
		"a line with `none` overrides it"},
	{TOTEM(UDPU "crypto_hash: sha1\n") ONE, 4, "only none is allowed"},
	{TOTEM("secauth: on\n") ONE, -1, "totem.crypto_cipher=aes256 totem.crypto_hash=sha256"},
	{TOTEM("crypto_cipher: aes128\n") ONE, 3, "without a crypto_hash"},
	{TOTEM("crypto_hash: sha1\n") ONE, -1, "totem.crypto_hash=sha1"},
	/* logging */
	{TOTEM(UDPU) ONE, -1,
		"logging.to_stderr=yes logging.to_syslog=yes logging.to_logfile=no "
		"logging.syslog_priority=info logging.syslog_facility=daemon logging.debug=off "
		"logging.timestamp=hires logging.fileline=off logging.blackbox=on "
		"logging.logfile="},
	{TOTEM(UDPU) ONE "logging {\nto_file: yes\nsyslog_level: ERROR\n}\n", -1,
		"logging.to_logfile=yes logging.syslog_priority=err"},
	{TOTEM(UDPU) ONE "logging {\nto_logfile: no\nto_file: yes\n}\n", -1,
		"logging.to_logfile=no"},
	{TOTEM(UDPU) ONE
		"logging {\nto_syslog: off\nlogger_subsys {\nsubsys: CPG\ndebug: on\n}\n}\n",
		-1,
		"logging.logger_subsys.CPG.debug=on logging.logger_subsys.CPG.to_syslog=no "
		"logging.logger_subsys.CPG.to_stderr=yes logging.debug=off"},
	/* system, users */
	{TOTEM(UDPU) ONE, -1,
		"system.sched_rr=yes system.move_to_root_cgroup=auto system.priority= "
		"system.state_dir=/var/lib/coronet"},
	{TOTEM(UDPU) ONE "system {\npriority: -20\nstate_dir: /x\n}\n", -1,
		"system.priority=-20 system.state_dir=/x"},
	{TOTEM(UDPU) ONE "system {\npriority: -21\n}\n", 12, "from -20 to 19, max or min"},
	{TOTEM(UDPU) ONE "uidgid {\nuid: root\nuid: 33\ngid: hacluster\n}\n", -1,
		"uidgid.0.uid=0 uidgid.1.uid=33 uidgid.2.gid=189"},
	{TOTEM(UDPU) ONE "uidgid {\nuid: nosuch\n}\n", 12, "names of users"},
	{TOTEM(UDPU) ONE "uidgid {\ngid: -1\n}\n", 12, "names of groups"},
	{TOTEM(UDPU) ONE "uidgid {\nuid: 4294967295\n}\n", 12, "0 to 4294967294"},
	{TOTEM(UDPU) ONE "uidgid {\nuid: 4294967294\n}\n", -1, "uidgid.0.uid=4294967294"},
	/* config_version */
	{TOTEM(UDPU "config_version: 0\n") ONE, -1, "totem.config_version=0"},
	{TOTEM(UDPU) ONE, -1, "totem.config_version="},
};

/* All values of a configuration as "path=value\n" lines. */
struct dump {
	char text[1 << 16];
	size_t len;
};

static void dump_one(
	void *env, const char *path, const struct cn_schema_row *row, const char *value)
{
	struct dump *d = env;

	assert_non_null(row);
	d->len += (size_t)snprintf(
		d->text + d->len, sizeof d->text - d->len, "\n%s=%s\n", path, value);
}

/* Cases that failed; each has been printed, so that one run shows all. */
static unsigned n_failed;

static void expect_values(const char *text, const char *expect, const struct dump *d)
{
	while (*expect != '\0') {
		char want[256];
		size_t n = strcspn(expect, " ");
		bool absent = expect[n - 1] == '=';
		(void)snprintf(want, sizeof want, "\n%.*s%s", (int)n, expect, absent ? "" : "\n");
		if ((strstr(d->text, want) != NULL) == absent) {
			n_failed++;
			print_error("%sexpected:%s\ngot:\n%s", text, want, d->text);
		}
		expect += n + (expect[n] != '\0');
	}
}

static void run_case(const struct apply_case *c)
{
	static struct dump dump;
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf conf;

	cn_fake_host(&e);
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", c->text, strlen(c->text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	cn_schema_check(&t, &d);
	assert_int_equal(d.n_errors, 0);
	cn_conf_diag_fini(&d);
	int err = cn_conf_apply(&t, &e, &d, &conf);
	const struct cn_conf_diag *first = NULL;
	for (size_t i = 0; i < d.n && first == NULL; i++) {
		first = d.d[i].error ? &d.d[i] : NULL;
	}
	if ((err == 0) != (c->line < 0) || (err == 0) != (first == NULL)) {
		n_failed++;
		print_error("%s\nresult %d: %s", c->text, err, first != NULL ? first->text : "-");
	}
	if (first != NULL &&
		((int)first->line != c->line || strstr(first->text, c->expect) == NULL)) {
		n_failed++;
		print_error("%s\nexpected line %d, \"%s\": %s", c->text, c->line, c->expect,
			first->text);
	}
	if (err == 0) {
		dump.len = 0;
		cn_conf_print_each(&conf, dump_one, &dump);
		expect_values(c->text, c->expect, &dump);
	}
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_apply__case__values_or_error_at_its_line(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		run_case(&cases[i]);
	}
	assert_int_equal(n_failed, 0);
}

/* Applies a text on a host; the caller ends all three. */
static int apply_on(const struct cn_conf_env *e, const char *text, struct cn_conf_tree *t,
	struct cn_conf_diags *d, struct cn_conf *c)
{
	*t = (struct cn_conf_tree){0};
	assert_int_equal(cn_conf_parse_text(t, d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(t), 0);
	return cn_conf_apply(t, e, d, c);
}

static void cn_conf_apply__miss_count_const__the_default_differs_from_a_written_5(void **state)
{
	const char *const texts[] = {TOTEM(UDPU) ONE, TOTEM(UDPU "miss_count_const: 5\n") ONE};
	struct cn_conf_env e;

	(void)state;
	cn_fake_host(&e);
	for (size_t i = 0; i < CN_ARRAY_LEN(texts); i++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		struct cn_conf conf;

		assert_int_equal(apply_on(&e, texts[i], &t, &d, &conf), 0);
		assert_int_equal(conf.totem.miss_count, 5);
		assert_int_equal(conf.totem.has_miss_count, i == 1);
		cn_conf_fini(&conf);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_conf_apply__heartbeat__shorter_silence_if_it_is_shorter(void **state)
{
	static const struct {
		const char *text;
		uint32_t silence_ms;
	} table[] = {
		{TOTEM(UDPU) ONE, 3000},
		{TOTEM(UDPU "max_network_delay: 100\n") ONE, 3000},
		{TOTEM(UDPU "heartbeat_failures_allowed: 2\n") ONE, 2 * 714 + 50},
		{TOTEM(UDPU "heartbeat_failures_allowed: 2\nmax_network_delay: 100\n") ONE,
			2 * 714 + 100},
		{TOTEM(UDPU "heartbeat_failures_allowed: 5\n") ONE, 3000},
		{TOTEM(UDPU "heartbeat_failures_allowed: 4294967295\n") ONE, 3000},
	};
	struct cn_conf_env e;

	(void)state;
	cn_fake_host(&e);
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		struct cn_conf conf;
		assert_int_equal(apply_on(&e, table[i].text, &t, &d, &conf), 0);
		assert_int_equal(conf.totem.silence_ms, table[i].silence_ms);
		cn_conf_fini(&conf);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

#define BEATS     UDPU "failure_detection: heartbeat\n"
#define DEDICATED BEATS "idle: spin\npoll_core: 1\npoll_core_exclusive: yes\n"

static void cn_conf_apply__failure_detection__waits_for_what_is_written(void **state)
{
	static const struct {
		const char *text;
		int rc;
		uint32_t totem_ms, token_ms, silence_ms, interval_us, loss_min_ms;
	} table[] = {
		{TOTEM(UDPU "failure_detection: classic\n") THREE, 0, 3650, 0, 0, 0, 0},
		{TOTEM(BEATS) THREE, 0, 3650, 3000, 3000, 300000, 0},
		{TOTEM(BEATS "token_coefficient: 650\n") THREE, 0, 3650, 3650, 3650, 300000, 0},
		{TOTEM(BEATS "token: 30000\nconsensus: 36000\n") THREE, 0, 30650, 30000, 66000,
			300000, 0},
		{TOTEM(BEATS "heartbeat_failures_allowed: 2\n") ONE, 0, 3000, 1478, 1478, 147800,
			0},
		{TOTEM(BEATS "token: 100\n") THREE, 0, 750, 100, 100, 10000, 0},
		{TOTEM(BEATS "token: 100\n") ONE, 0, 100, 100, 100, 10000, 126},
		{TOTEM(BEATS "token: 10\n") THREE, 0, 660, 660, 660, 3000, 0},
		{TOTEM(DEDICATED "token: 2\n") THREE, 0, 652, 2, 2, 200, 0},
		{TOTEM(DEDICATED "token: 2\n") ONE, 0, 2, 2, 2, 200, 126},
		{.text = TOTEM(DEDICATED "token: 1\n") ONE, .rc = -EINVAL},
		{.text = TOTEM(BEATS "idle: spin\ntoken: 29\n") ONE, .rc = -EINVAL},
		{.text = TOTEM(UDPU "failure_detection: classic\ntoken: 100\n") ONE, .rc = -EINVAL},
	};
	struct cn_conf_env e;

	(void)state;
	cn_fake_host(&e);
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		struct cn_conf conf = {0};

		assert_int_equal(apply_on(&e, table[i].text, &t, &d, &conf), table[i].rc);
		if (table[i].rc == 0) {
			assert_int_equal(conf.totem.token_ms, table[i].totem_ms);
			assert_int_equal(conf.detector.token_ms, table[i].token_ms);
			assert_int_equal(conf.detector.short_patience_ms, table[i].silence_ms);
			assert_int_equal(conf.detector.interval_us, table[i].interval_us);
			assert_int_equal(conf.detector.loss_min_ms, table[i].loss_min_ms);
		}
		cn_conf_fini(&conf);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_conf_apply__patience_of_32_nodes__as_long_as_corosyncs(void **state)
{
	char text[4096] = TOTEM(BEATS "patience: corosync\n") "nodelist {\n";
	size_t len = strlen(text);
	struct cn_conf_env e;
	struct cn_conf_tree t;
	struct cn_conf_diags d = {0};
	struct cn_conf conf = {0};

	(void)state;
	for (unsigned id = 1; id <= 32; id++) {
		len += (size_t)snprintf(text + len, sizeof text - len,
			"node {\nnodeid: %u\nring0_addr: 127.0.0.%u\n}\n%s", id, id,
			id == 32 ? "}\n" : "");
	}
	cn_fake_host(&e);
	assert_int_equal(apply_on(&e, text, &t, &d, &conf), 0);
	assert_int_equal(conf.detector.patience_ms, 22500 + 27000 + 300);
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_apply__patience__short_only_if_written(void **state)
{
	static const struct {
		const char *text;
		uint32_t short_ms, patience_ms;
	} table[] = {
		{TOTEM(BEATS) THREE, 3000, 3650 + 4380 + 300},
		{TOTEM(BEATS "patience: auto\n") THREE, 3000, 3650 + 4380 + 300},
		{TOTEM(BEATS "patience: short\n") THREE, 3000, 3000},
		{TOTEM(BEATS "patience: corosync\n") THREE, 3000, 3650 + 4380 + 300},
		{TOTEM(BEATS "token: 500\n") THREE, 500, 1150 + 1380 + 50},
		{TOTEM(BEATS "token: 1000\n") THREE, 1000, 1650 + 1980 + 100},
		{TOTEM(BEATS "token_coefficient: 650\nconsensus: 4380\n") THREE, 8030, 8330},
		{TOTEM(BEATS "token: 5\ntoken_coefficient: 0\nconsensus: 100\nidle: spin\n"
			     "poll_core: 0\npoll_core_exclusive: yes\n") THREE,
			105, 106},
	};
	struct cn_conf_env e;

	(void)state;
	cn_fake_host(&e);
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		struct cn_conf conf = {0};

		assert_int_equal(apply_on(&e, table[i].text, &t, &d, &conf), 0);
		assert_int_equal(conf.detector.short_patience_ms, table[i].short_ms);
		assert_int_equal(conf.detector.patience_ms, table[i].patience_ms);
		cn_conf_fini(&conf);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_conf_apply__state_dir__survives_a_reboot_unless_written(void **state)
{
	static const struct {
		struct cn_conf_env host;
		const char *system;
		const char *dir;
	} hosts[] = {
		{{.root = true, .home = "/root"}, "", "/var/lib/coronet"},
		{{.root = true, .mounts_corosync_state = true}, "", "/var/lib/corosync"},
		{{.home = "/h", .state_home = ""}, "", "/h/.local/state/coronet"},
		{{.runtime_dir = "/running", .root = true}, "", "/running/state"},
		{{.runtime_dir = "/tmp/a"}, "", "/tmp/a/state"},
		{{.runtime_dir = "/tmp/a", .is_embedded = true}, "", "/var/lib/coronet/tmp-a"},
		{{.runtime_dir = "/run//a/", .root = true}, "", "/var/lib/coronet/run-a"},
		{{.runtime_dir = "/dev/shm/a", .state_home = "/s"}, "", "/s/coronet/dev-shm-a"},
		{{.runtime_dir = "/run/a", .state_dirs = "/s:/t"}, "", "/s"},
		{{.runtime_dir = "/run/a", .state_dirs = "/s:/t", .is_embedded = true}, "",
			"/s/coronet/run-a"},
		{{.runtime_dir = "/r", .state_dirs = "/s", .is_embedded = true}, "", "/r/state"},
		{{.runtime_dir = "/run/a", .state_dirs = "/s", .is_embedded = true, .root = true},
			"", "/var/lib/coronet/run-a"},
		{{.runtime_dir = "/r"}, "system {\nstate_dir: /x\n}\n", "/x"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(hosts); i++) {
		const struct cn_conf_env *host = &hosts[i].host;
		char text[512];
		struct cn_conf_env e;
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		struct cn_conf c;
		cn_fake_host(&e);
		e.runtime_dir = host->runtime_dir;
		e.state_dirs = host->state_dirs;
		e.state_home = host->state_home;
		e.home = host->home;
		e.is_embedded = host->is_embedded;
		e.mounts_corosync_state = host->mounts_corosync_state;
		e.root = host->root;
		(void)snprintf(text, sizeof text, "%s%s", TOTEM(UDPU) ONE, hosts[i].system);
		assert_int_equal(apply_on(&e, text, &t, &d, &c), 0);
		assert_string_equal(c.state_dir, hosts[i].dir);
		cn_conf_fini(&c);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_conf_apply__logging_words__syslog_numbers(void **state)
{
	static const char text[] = TOTEM(UDPU) ONE
		"logging {\nsyslog_facility: local7\nlogfile_priority: Error\nlogfile: /x\n"
		"logger_subsys {\nsubsys: B\nsyslog_priority: debug\n}\n"
		"logger_subsys {\nsubsys: A\nsyslog_facility: kern\nlogfile: /y\n}\n}\n";
	struct cn_conf_env e;
	struct cn_conf_tree t;
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	cn_fake_host(&e);
	assert_int_equal(apply_on(&e, text, &t, &d, &c), 0);
	assert_int_equal(c.logging.all.syslog_facility, LOG_LOCAL7);
	assert_int_equal(c.logging.all.logfile_priority, LOG_ERR);
	assert_int_equal(c.logging.n_subsys, 2);
	assert_string_equal(c.logging.subsys[0].subsys, "A");
	assert_string_equal(c.logging.subsys[0].logfile, "/y");
	assert_int_equal(c.logging.subsys[0].syslog_facility, LOG_KERN);
	assert_string_equal(c.logging.subsys[1].logfile, "/x");
	assert_int_equal(c.logging.subsys[1].syslog_priority, LOG_DEBUG);
	assert_int_equal(c.logging.subsys[1].syslog_facility, LOG_LOCAL7);
	cn_conf_fini(&c);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_apply__many_subsystems__refused_with_logging_status(void **state)
{
	static char text[8192];
	size_t at = (size_t)snprintf(
		text, sizeof text, "%slogging {\n", TOTEM("crypto_cipher: aes128\n") ONE);
	struct cn_conf_env e;
	struct cn_conf_tree t;
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	for (unsigned i = 0; i <= CN_CONF_SUBSYS_MAX; i++) {
		at += (size_t)snprintf(text + at, sizeof text - at,
			"logger_subsys {\nsubsys: S%02u\ndebug: on\n}\n", i);
	}
	(void)snprintf(text + at, sizeof text - at, "}\n");
	cn_fake_host(&e);
	assert_true(apply_on(&e, text, &t, &d, &c) < 0);
	assert_int_equal(d.n_errors, 2);
	assert_int_equal(cn_conf_diag_exit_status(&d), CN_EXIT_LOGGING);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_apply__more_nodes_than_a_cluster_has__refused(void **state)
{
	static char text[65536];
	struct cn_conf_env e;

	(void)state;
	cn_fake_host(&e);
	for (unsigned n = CN_NODES_MAX; n <= CN_NODES_MAX + 1; n++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		struct cn_conf c;
		size_t at = (size_t)snprintf(text, sizeof text, "%snodelist {\n", TOTEM(UDPU));
		for (unsigned i = 0; i < n; i++) {
			at += (size_t)snprintf(text + at, sizeof text - at,
				"node {\nring0_addr: 127.0.%u.%u\nnodeid: %u\n}\n", i / 250,
				i % 250 + 1, i + 1);
		}
		(void)snprintf(text + at, sizeof text - at, "}\n");
		int err = apply_on(&e, text, &t, &d, &c);
		assert_int_equal(err == 0, n == CN_NODES_MAX);
		if (err == 0) {
			assert_int_equal(c.n_nodes, n);
			assert_int_equal(c.nodes[11].nodeid, 12);
			assert_int_equal(c.nodes[c.local].nodeid, 1);
			assert_int_equal(c.totem.token_ms, 3000 + (n - 2) * 650);
		}
		cn_conf_fini(&c);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_conf_links_group__names_and_links__as_corosync_makes_them(void **state)
{
	static const struct {
		const char *name;
		unsigned link;
		int family;
		const char *group;
	} groups[] = {
		{"held", 0, AF_INET, "239.192.6.22"},
		{"hacluster", 0, AF_INET, "239.192.204.129"},
		{"hacluster", 1, AF_INET, "239.192.204.130"},
		{"hacluster", 0, AF_INET6, "ff15::ccb4"},
		{"", 0, AF_INET, "239.192.0.0"},
		{"", 7, AF_INET6, "ff15::7"},
		{"\xc3\xa9", 0, AF_INET, "239.192.255.47"},
	};
	char text[INET6_ADDRSTRLEN];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(groups); i++) {
		union cn_conf_sockaddr a;
		cn_conf_links_group(groups[i].name, groups[i].link, groups[i].family, &a);
		assert_string_equal(cn_conf_addr_text(&a, text, sizeof text), groups[i].group);
	}
}

static void cn_conf_addr__ports_and_families__compared_without_port(void **state)
{
	union cn_conf_sockaddr a = {.in = {.sin_family = AF_INET, .sin_addr.s_addr = 1}};
	union cn_conf_sockaddr b = a;
	union cn_conf_sockaddr none = {0};
	char text[INET6_ADDRSTRLEN];

	(void)state;
	cn_conf_addr_set_port(&b, 5405);
	assert_int_equal(b.in.sin_port, htons(5405));
	assert_true(cn_conf_addr_equal(&a, &b));
	b.in.sin_addr.s_addr = 2;
	assert_false(cn_conf_addr_equal(&a, &b));
	assert_false(cn_conf_addr_equal(&a, &none));
	cn_conf_addr_set_port(&none, 1);
	assert_string_equal(cn_conf_addr_text(&none, text, sizeof text), "-");
}

static void cn_conf_string__copy__replaces_and_clears(void **state)
{
	char *s = NULL;

	(void)state;
	assert_int_equal(cn_conf_string(&s, "a"), 0);
	assert_int_equal(cn_conf_string(&s, s), 0);
	assert_string_equal(s, "a");
	assert_int_equal(cn_conf_string(&s, NULL), 0);
	assert_null(s);
	cn_conf_fini(NULL);
}

static void cn_conf_load__file__printed_with_local_node_first(void **state)
{
	char path[] = "/tmp/coronet-test-XXXXXX";
	int fd = mkstemp(path);
	char *page = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&page, &size);
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_true(fd >= 0 && out != NULL);
	assert_int_equal(write(fd, TOTEM(UDPU) TWO, strlen(TOTEM(UDPU) TWO)),
		(ssize_t)strlen(TOTEM(UDPU) TWO));
	assert_int_equal(close(fd), 0);
	cn_fake_host(&e);
	assert_int_equal(cn_conf_load(path, &e, &d, &t, &c), 0);
	assert_string_equal(c.file, path);
	assert_int_equal(cn_conf_print(out, &c), 0);
	assert_int_equal(fclose(out), 0);
	static const char head[] = "# local node: nodelist.node.0, nodeid 1\n";
	assert_memory_equal(page, head, strlen(head));
	assert_non_null(strstr(page, "\ntotem.token: 3000 ms\n"));
	free(page);
	cn_conf_fini(&c);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	assert_int_equal(remove(path), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_apply__case__values_or_error_at_its_line),
		cmocka_unit_test(
			cn_conf_apply__miss_count_const__the_default_differs_from_a_written_5),
		cmocka_unit_test(cn_conf_apply__heartbeat__shorter_silence_if_it_is_shorter),
		cmocka_unit_test(cn_conf_apply__failure_detection__waits_for_what_is_written),
		cmocka_unit_test(cn_conf_apply__patience_of_32_nodes__as_long_as_corosyncs),
		cmocka_unit_test(cn_conf_apply__patience__short_only_if_written),
		cmocka_unit_test(cn_conf_apply__state_dir__survives_a_reboot_unless_written),
		cmocka_unit_test(cn_conf_apply__logging_words__syslog_numbers),
		cmocka_unit_test(cn_conf_apply__many_subsystems__refused_with_logging_status),
		cmocka_unit_test(cn_conf_apply__more_nodes_than_a_cluster_has__refused),
		cmocka_unit_test(cn_conf_links_group__names_and_links__as_corosync_makes_them),
		cmocka_unit_test(cn_conf_addr__ports_and_families__compared_without_port),
		cmocka_unit_test(cn_conf_string__copy__replaces_and_clears),
		cmocka_unit_test(cn_conf_load__file__printed_with_local_node_first),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
