/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-cfgtool: reloads the configuration, stops nodes, and shows links and addresses. This
 * file has the options and the requests; cfgtool_links.c prints the links.
 */
#include "apps/corosync-tools/cfgtool_links.h"
#include "apps/corosync-tools/cli.h"
#include "apps/corosync-tools/nodes.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

static const char usage[] =
	"usage: corosync-cfgtool -s [-b] [-i LINK] | -n | -a ID | -R | -L | -k ID | -H [--force]\n"
	"Shows the links of this node, and manages the daemons of the cluster.\n"
	"\n"
	"  -s, --status      show, for each link, which nodes it reaches\n"
	"  -b, --brief       with -s: one character per node\n"
	"  -i, --if LINK     with -s: only the link with this number or local address\n"
	"  -n, --nodes       show, for each reachable node, its links\n"
	"  -a, --address ID  show the addresses of a node\n"
	"  -R, --reload      make all nodes reload the configuration\n"
	"  -L, --reopen      make this node reopen its log files\n"
	"  -k, --kill ID     kill the daemon of a node\n"
	"  -H, --shutdown    stop this node's daemon, unless a client objects\n"
	"      --force       with -H: stop it even then\n"
	"  -h, --help        print this text\n";

enum { OPT_FORCE = 256 };

struct options {
	int action; /**< the letter of the last option that names one; 0: none */
	uint32_t nodeid;
	const char *link;
	bool brief;
	bool force;
};

static int show_addresses(corosync_cfg_handle_t cfg, uint32_t nodeid)
{
	struct cn_nodes_addrs addrs;

	if (cn_nodes_addrs(cfg, nodeid, false, &addrs) != CS_OK) {
		return cn_cli_fail("Could not get node address for nodeid %u", nodeid);
	}
	cn_nodes_print_addrs(&addrs, " ");
	putchar('\n');
	return EXIT_SUCCESS;
}

/** The exit status of a failed reload is the number of the error. */
static int reload(corosync_cfg_handle_t cfg)
{
	unsigned n_tries = 0;
	cs_error_t err;

	do {
		err = corosync_cfg_reload_config(cfg);
	} while (cn_cli_retry(err, &n_tries));
	if (err != CS_OK) {
		cn_cli_fail("Could not reload configuration. Error %s", cs_strerror(err));
		return (int)err;
	}
	puts("Done");
	return EXIT_SUCCESS;
}

static int reopen_logs(corosync_cfg_handle_t cfg)
{
	cs_error_t err = corosync_cfg_reopen_log_files(cfg);

	if (err != CS_OK) {
		cn_cli_fail("Could not reopen corosync logging files. Error %s", cs_strerror(err));
		return (int)err;
	}
	return EXIT_SUCCESS;
}

static int kill_node(corosync_cfg_handle_t cfg, uint32_t nodeid)
{
	unsigned n_tries = 0;
	cs_error_t err;

	do {
		err = corosync_cfg_kill_node(cfg, nodeid, "Killed by corosync-cfgtool");
	} while (cn_cli_retry(err, &n_tries));
	if (err != CS_OK) {
		return cn_cli_fail("Could not kill node (error = %s)", cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

/** As in Corosync, a refusal is reported but leaves the exit status 0. */
static int shut_down(corosync_cfg_handle_t cfg, bool force)
{
	unsigned n_tries = 0;
	cs_error_t err;

	puts("Shutting down corosync");
	do {
		err = corosync_cfg_try_shutdown(cfg, force ? COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS
							   : COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST);
	} while (cn_cli_retry(err, &n_tries));
	if (err != CS_OK) {
		cn_cli_fail("Could not shutdown (error = %d)", err);
	}
	return EXIT_SUCCESS;
}

static int act(const struct options *o, corosync_cfg_handle_t cfg)
{
	switch (o->action) {
	case 's':
		return cn_cfgtool_links_by_link(cfg, o->link, o->brief);
	case 'n':
		return cn_cfgtool_links_by_node(cfg);
	case 'a':
		return show_addresses(cfg, o->nodeid);
	case 'R':
		return reload(cfg);
	case 'L':
		return reopen_logs(cfg);
	case 'k':
		return kill_node(cfg, o->nodeid);
	default:
		return shut_down(cfg, o->force);
	}
}

static int run(const struct options *o)
{
	corosync_cfg_handle_t cfg;
	cs_error_t err;
	int status;

	if (o->action == 0) {
		fputs(usage, stdout);
		return EXIT_SUCCESS;
	}
	if (o->action == 'R') {
		puts("Reloading corosync.conf...");
	} else if (o->action == 'k') {
		printf("Killing node %u\n", o->nodeid);
	}
	err = corosync_cfg_initialize(&cfg, NULL);
	if (err != CS_OK && (o->action == 'R' || o->action == 'L')) {
		return cn_cli_fail("Could not initialize corosync configuration API error %s",
			cs_strerror(err));
	}
	if (err != CS_OK) {
		return cn_cli_fail("Could not initialize corosync configuration API error %d", err);
	}
	status = act(o, cfg);
	corosync_cfg_finalize(cfg);
	return status;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"status", no_argument, NULL, 's'},
		{"brief", no_argument, NULL, 'b'}, {"if", required_argument, NULL, 'i'},
		{"nodes", no_argument, NULL, 'n'}, {"address", required_argument, NULL, 'a'},
		{"reload", no_argument, NULL, 'R'}, {"reopen", no_argument, NULL, 'L'},
		{"kill", required_argument, NULL, 'k'}, {"shutdown", no_argument, NULL, 'H'},
		{"force", no_argument, NULL, OPT_FORCE}, {"help", no_argument, NULL, 'h'}, {0}};
	struct options o = {0};
	int opt;

	while ((opt = getopt_long(argc, argv, "sbi:na:RLk:Hh", longs, NULL)) != -1) {
		switch (opt) {
		case 'b':
			o.brief = true;
			break;
		case 'i':
			o.link = optarg;
			break;
		case OPT_FORCE:
			o.force = true;
			break;
		case 'a':
		case 'k':
			if (!cn_cli_nodeid(optarg, &o.nodeid)) {
				return EXIT_FAILURE;
			}
			o.action = opt;
			break;
		case 'h':
			fputs(usage, stdout);
			return cn_cli_finish(EXIT_SUCCESS);
		case '?':
			return EXIT_FAILURE;
		default:
			o.action = opt;
		}
	}
	return cn_cli_finish(run(&o));
}
