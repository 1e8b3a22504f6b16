/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet`, the command line: a table of sub-commands, found by name, each with its usage. Holds
 * no other logic.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/serve/listener.h"
#include "apps/coronet/status/json.h"
#include "controlplane/config/apply/conf_apply.h"
#include "rings/base/bits.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/** Exit status for a wrong command line. */
#define WRONG 1

#define CONF_USAGE(name)                                                                      \
	"usage: coronet " name " check [-n NODEID] [FILE]   validate; silent if valid\n"      \
	"       coronet " name " print [-n NODEID] [FILE]   all values, with defaults\n"      \
	"       coronet " name " diff OLD NEW               what a reload would change\n"     \
	"       coronet " name                                                                \
	" show [FILE]                the daemon's values and their origin\n"                  \
	"       coronet " name " doc                        the table of keys, as Markdown\n" \
	"FILE is " CN_CONF_FILE " unless given; for show, the file that the daemon read.\n"

static int help(int argc, char **argv);
#define ALL_USAGE "  --all  fold nothing in a cluster of more than 32 nodes\n"

static int version(int argc, char **argv);

static const struct command {
	const char *name;
	int (*run)(int argc, char **argv);
	const char *help;
	const char *usage;
} commands[] = {
	{"init", cn_cmd_init, "write the configuration and the key of a new cluster",
		"usage: coronet init [OPTION]... NODE...\n"
		"NODE is [NAME=]ADDRESS[,ADDRESS]...: its host name, and its address on each "
		"link.\n"
		"  --name CLUSTER    name of the cluster (coronet)\n"
		"  --transport NAME  knet, udpu, udp, dpdk or rdma (knet)\n"
		"  --device DEVICE   for dpdk, once per link: an interface such as eth0, or a PCI "
		"address\n"
		"  --profile NAME    default, or latency: a token of 100 ms, busy-polling, "
		"AES-GCM\n"
		"  --patience NAME   short for fast failover, without sbd or dlm (corosync)\n"
		"  --poll-core CPU   for latency: a CPU that the poll thread has to itself\n"
		"  --mtu BYTES       the MTU of all ports and switches, for jumbo frames\n"
		"  --no-encryption   send in the clear, which udpu and udp need\n"
		"  --config FILE     where to write the configuration (" CN_CONF_FILE ")\n"
		"  --key FILE        where to write the key (authkey beside the configuration)\n"
		"  --force           replace both files if they exist\n"},
	{"conf", cn_cmd_config, "check and compare configurations; show the one in effect",
		CONF_USAGE("conf")},
	{"config", cn_cmd_config, "another name for conf", CONF_USAGE("config")},
	{"status", cn_cmd_status, "state of the daemon: ring, members, links, quorum, clients",
		"usage: coronet status [--all] [--json]\n" ALL_USAGE},
	{"diagnose", cn_cmd_diagnose, "find faults in the cluster, with causes and remedies",
		"usage: coronet diagnose [--all] [--json]\n" ALL_USAGE},
	{"members", cn_cmd_members, "the members of the ring", "usage: coronet members\n"},
	{"groups", cn_cmd_groups, "the process groups, their members and their replicas",
		"usage: coronet groups [--json]\n"},
	{"ok-to-stop", cn_cmd_ok_to_stop,
		"whether quorum and all replicas can do without some nodes",
		"usage: coronet ok-to-stop [--wait[=SECONDS]] [NODE]...\n"
		"NODE is an id, a name or an address; without one, this node is meant.\n"
		"Exits with 0 if they can, with 1 if not, and with 2 if that is not known.\n"
		"  --wait  ask again until they can, or for at most SECONDS\n"},
	{"replica", cn_cmd_replica, "resize, compare, mirror or recover durable replicas",
		"usage: coronet replica add GROUP ID        let a running replica vote\n"
		"       coronet replica remove GROUP ID     take its vote away\n"
		"       coronet replica create GROUP DIR    begin a group from one replica\n"
		"       coronet replica check GROUP         compare the replicas' states\n"
		"       coronet replica trust GROUP ID      forget that it was found to differ\n"
		"       coronet replica hand-over GROUP ID  make it the sequencer\n"
		"       coronet replica upgrade GROUP [VERSION]  raise a service's version\n"
		"       coronet replica snapshot GROUP      have all replicas take a snapshot\n"
		"       coronet replica retire GROUP        stop reporting it as absent\n"
		"       coronet replica verify DIRECTORY    check a stopped replica's files\n"
		"       coronet replica convert DIRECTORY   give them the latest format\n"
		"       coronet replica dump DIRECTORY      print its log as JSON lines\n"
		"       coronet replica recover DIRECTORY   last resort: go on from it alone\n"
		"       coronet replica keygen FILE         make a key for a service's clients\n"
		"       coronet replica sessions GROUP      list a service's sessions\n"
		"       coronet replica end-session GROUP SESSION  end one of them\n"
		"       coronet replica mirror SERVICE DIR  keep a copy of a running group\n"
		"       coronet replica dump SERVICE --follow  print its writes as they come\n"
		"       coronet replica results SERVICE     print what it publishes\n"
		"SERVICE is where the replicas listen: HOST:PORT,HOST:PORT,...\n"
		"  --key FILE         the service's key, or its key that only reads\n"
		"  --cert FILE        instead, a client's certificate in PEM, with:\n"
		"  --private-key FILE its private key\n"
		"  --ca FILE          the CAs of the replicas' certificates\n"
		"  --cleartext        instead, if the replicas set that\n"
		"  --group NAME       pass over replicas of any other group\n"
		"  --json             sessions: print JSON\n"
		"  --once             mirror: take a backup, and end\n"
		"  --assume-synced    mirror: the group has no no_sync, so keep no old copies\n"
		"  --timeout SECONDS  longest wait for replicas, without progress (10)\n"
		"  --from INDEX       dump, results: begin at this entry\n"
		"  --after POSITION   dump, results: begin behind this line\n"
		"  --since TIME       dump: begin at this time, such as 2026-03-01T09:30:00Z\n"
		"  --id ID            recover: the id that a mirror's replica gets\n"
		"  --own-state        recover: do without a damaged snapshot\n"
		"  --yes              recover: do not ask\n"},
	{"top", cn_cmd_top, "live view of the ring's traffic",
		"usage: coronet top [--all] [--interval SECONDS] [--count N]\n"
		"SECONDS may be 0.1 to 3600. Without --count it runs until q or Ctrl-C is "
		"pressed.\n" ALL_USAGE},
	{"serve", cn_cmd_serve, "serve metrics, the status and a live page over HTTP",
		"usage: coronet serve [--listen ADDRESS:PORT]\n"
		"The default is " CN_LISTENER_DEFAULT ". Port 0 picks a free one.\n"},
	{"engines", cn_cmd_engines, "the service engines, each with its plane and state",
		"usage: coronet engines\n"},
	{"stats", cn_cmd_stats, "counters of the data plane and the client queues",
		"usage: coronet stats [--prometheus] [PREFIX]\n"},
	{"dpdk", cn_cmd_dpdk, "ports of the DPDK transport, their counters and packets",
		"usage: coronet dpdk ports          links, members, MAC address, buffers, load\n"
		"       coronet dpdk stats [PORT]   the non-zero counters of a port and its card\n"
		"       coronet dpdk capture -w FILE [OPTION]...   write its packets as pcapng\n"
		"FILE may be - for the standard output. Ctrl-C ends a capture.\n"
		"  --json               print the links, or all counters, as JSON\n"
		"  --port PORT          capture: only this port\n"
		"  -c, --count N        capture: end after so many packets\n"
		"  --duration SECONDS   capture: end after this time\n"
		"  -s, --snaplen BYTES  capture: keep only so much of each packet\n"},
	{"rdma", cn_cmd_rdma, "port of the RDMA transport, its connections and counters",
		"usage: coronet rdma status    port, queues, connections, errors\n"
		"       coronet rdma stats     the non-zero counters of the port\n"},
	{"doctor", cn_cmd_doctor_speed, "check this host's tuning and devices for a configuration",
		"usage: coronet doctor [-n NODEID] [FILE]\n"
		"       coronet doctor --speed [--json]   what would make the running daemon "
		"faster\n"
		"FILE is " CN_CONF_FILE " unless given.\n"},
	{"enable", cn_cmd_enable, "let this host's services use coronetd as corosync.service",
		"usage: coronet enable [--force] [--root DIRECTORY]\n"},
	{"disable", cn_cmd_disable, "undo what enable did",
		"usage: coronet disable [--force] [--root DIRECTORY]\n"},
	{"version", version, "print the version", "usage: coronet version\n"},
	{"help", help, "print this list, or how a command is used",
		"usage: coronet help [COMMAND]\n"},
};

static void print_commands(FILE *out)
{
	(void)fputs("usage: coronet COMMAND [ARGUMENTS]\n\n", out);
	for (size_t i = 0; i < CN_ARRAY_LEN(commands); i++) {
		(void)fprintf(out, "  %-11s %s\n", commands[i].name, commands[i].help);
	}
	(void)fputs(
		"\ncoronet help COMMAND shows how a command is used. See also coronet(8).\n", out);
}

/** @return the command that a word names, also as an option; NULL after saying that none does */
static const struct command *find_command(const char *word)
{
	static const char *const aliases[][2] = {{"-h", "help"}, {"-?", "help"}, {"--help", "help"},
		{"-v", "version"}, {"-V", "version"}, {"--version", "version"}};

	for (size_t i = 0; i < CN_ARRAY_LEN(aliases); i++) {
		word = strcmp(word, aliases[i][0]) == 0 ? aliases[i][1] : word;
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(commands); i++) {
		if (strcmp(word, commands[i].name) == 0) {
			return &commands[i];
		}
	}
	(void)fprintf(stderr, "coronet: unknown %s \"%s\"\n", word[0] == '-' ? "option" : "command",
		word);
	print_commands(stderr);
	return NULL;
}

static int print_help(const struct command *c)
{
	(void)printf("%s\ncoronet %s: %s. See coronet(8).\n", c->usage, c->name, c->help);
	return CN_CMD_OK;
}

/** Words after the command, as in `coronet help conf check`, are covered by its usage. */
static int help(int argc, char **argv)
{
	const struct command *c;

	if (argc == 1) {
		print_commands(stdout);
		return CN_CMD_OK;
	}
	c = find_command(argv[1]);
	return c != NULL ? print_help(c) : WRONG;
}

static int version(int argc, char **argv)
{
	/* A surplus word is named, but scripts may rely on the status 0. */
	(void)cn_args_end_at(argc, argv, 1);
	(void)puts("coronet " CN_VERSION);
	return CN_CMD_OK;
}

/** True if the arguments of a sub-command ask how it is used. */
static bool asks_for_usage(int argc, char **argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) {
			return true;
		}
	}
	return false;
}

/** The status of a command that has printed all: on a full disk it has failed. */
static int flushed(int status)
{
	if (fflush(stdout) == 0 && ferror(stdout) == 0) {
		return status;
	}
	(void)fprintf(stderr,
		"coronet: cannot write the output: %s; any change is made all the same\n",
		strerror(errno));
	return CN_CMD_FAILED;
}

/** Leaves the options out, since they would push the error off the screen. */
static void print_synopsis(const struct command *c)
{
	const char *options = strstr(c->usage, "\n  -");

	if (options == NULL) {
		(void)fputs(c->usage, stderr);
	} else {
		(void)fprintf(stderr, "%.*s\ncoronet %s --help explains the options.\n",
			(int)(options - c->usage), c->usage, c->name);
	}
}

static int run(const struct command *c, int argc, char **argv)
{
	int status;

	if (asks_for_usage(argc, argv)) {
		return flushed(print_help(c));
	}
	cn_args_set_command(c->name);
	cn_json_init();
	status = c->run(argc, argv);
	if (status != CN_CMD_USAGE) {
		return flushed(status);
	}
	print_synopsis(c);
	/* From these two, WRONG would be an answer. */
	return c->run == cn_cmd_diagnose || c->run == cn_cmd_ok_to_stop ? CN_CMD_FAILED : WRONG;
}

int main(int argc, char **argv)
{
	const struct command *c;

	if (argc < 2) {
		print_commands(stderr);
		return WRONG;
	}
	c = find_command(argv[1]);
	return c != NULL ? run(c, argc - 1, argv + 1) : WRONG;
}
