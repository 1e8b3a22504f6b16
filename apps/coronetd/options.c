/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the daemon's command line. Options are Corosync's where it has one.
 */
#include "apps/coronetd/options.h"

#include "apps/coronetd/version.h"
#include "controlplane/config/apply/conf_apply.h"

#include <getopt.h>
#include <stdio.h>

enum { OPT_VERSION = 256, OPT_HELP };

static void usage(FILE *to)
{
	(void)fprintf(to,
		"usage: coronetd [-f] [-t] [-c FILE] [-n NODEID] [-p|-l FILE] [-E DIR] [-v] [-h]\n"
		"\n"
		"  -c FILE        configuration (default " CN_CONF_FILE ")\n"
		"  -n NODEID      id of this node in the nodelist (or set CORONET_NODEID)\n"
		"  -f             stay in the foreground, log to the terminal\n"
		"  -t             check the configuration and exit\n"
		"  -p, -l FILE    pid file (default coronetd.pid in the runtime directory)\n"
		"  -E DIR         directory of service engines (default " CN_ENGINE_DIR ")\n"
		"  -v, --version  print the version and built-in features, and exit\n"
		"  -h, --help     this text\n"
		"\n"
		"The runtime directory is CORONET_RUNTIME_DIR, or " CN_CONF_RUNTIME_DIR ".\n");
}

enum cn_options_verdict cn_options_read(int argc, char **argv, struct cn_options *ret)
{
	static const struct option longs[] = {{"version", no_argument, NULL, OPT_VERSION},
		{"help", no_argument, NULL, OPT_HELP}, {NULL, 0, NULL, 0}};
	int opt;

	*ret = (struct cn_options){.file = CN_CONF_FILE};
	while ((opt = getopt_long(argc, argv, "c:n:ftp:l:E:vh", longs, NULL)) !=
		-1) { // NOLINT(concurrency-mt-unsafe): one thread yet
		switch (opt) {
		case 'c':
			ret->file = optarg;
			break;
		case 'n':
			if (cn_conf_env_nodeid(optarg, &ret->nodeid) != 0) {
				(void)fprintf(stderr,
					"coronetd: -n %s: not a node id (1 to 4294967295)\n",
					optarg);
				return CN_OPTIONS_WRONG;
			}
			break;
		case 'f':
			ret->foreground = true;
			break;
		case 't':
			ret->check = true;
			break;
		case 'l': /* Corosync's letter */
		case 'p':
			ret->pid_file = optarg;
			break;
		case 'E':
			ret->engine_dir = optarg;
			break;
		case 'v':
		case OPT_VERSION:
			cn_version_print(stdout);
			return CN_OPTIONS_DONE;
		case 'h':
		case OPT_HELP:
			usage(stdout);
			return CN_OPTIONS_DONE;
		default:
			usage(stderr);
			return CN_OPTIONS_WRONG;
		}
	}
	if (optind != argc) {
		(void)fprintf(stderr, "coronetd: %s: unexpected argument, see coronetd --help\n",
			argv[optind]);
		return CN_OPTIONS_WRONG;
	}
	return CN_OPTIONS_RUN;
}
