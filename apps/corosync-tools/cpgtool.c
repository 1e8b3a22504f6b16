/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-cpgtool: lists the process groups of the cluster and their members.
 */
#include "apps/corosync-tools/cli.h"
#include "apps/corosync-tools/nodes.h"

#include <corosync/cpg.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char usage[] = "usage: corosync-cpgtool [-n] [-e] [-d CHARACTER]\n"
			    "Lists the process groups of the cluster and their members.\n"
			    "\n"
			    "  -n            list only the names of the groups\n"
			    "  -e            print names as raw bytes, without escapes\n"
			    "  -d CHARACTER  one line per member, with this between the fields\n"
			    "  -h, --help    print this text\n";

struct options {
	bool names_only;
	bool raw;
	char delimiter; /**< NUL: a table for people */
};

static void print_name(const struct options *o, const struct cpg_name *name)
{
	if (o->raw) {
		fwrite(name->value, 1, name->length, stdout);
	} else {
		cn_cli_print_escaped(name->value, name->length);
	}
}

static cs_error_t list_names(const struct options *o, cpg_iteration_handle_t iter)
{
	struct cpg_iteration_description_t d;
	cs_error_t err;

	while ((err = cpg_iteration_next(iter, &d)) == CS_OK) {
		print_name(o, &d.group);
		putchar(o->delimiter != '\0' ? o->delimiter : '\n');
	}
	if (o->delimiter != '\0') {
		putchar('\n');
	}
	return err;
}

static cs_error_t list_delimited(const struct options *o, cpg_iteration_handle_t iter)
{
	struct cpg_iteration_description_t d;
	cs_error_t err;

	printf("GRP_NAME%cPID%cNODEID\n", o->delimiter, o->delimiter);
	while ((err = cpg_iteration_next(iter, &d)) == CS_OK) {
		print_name(o, &d.group);
		printf("%c%u%c%u\n", o->delimiter, d.pid, o->delimiter, d.nodeid);
	}
	return err;
}

static cs_error_t list_table(
	const struct options *o, cpg_iteration_handle_t iter, corosync_cfg_handle_t cfg)
{
	struct cpg_iteration_description_t d;
	struct cpg_name previous = {.length = UINT32_MAX};
	struct cn_nodes_addrs addrs;
	cs_error_t err;

	printf("Group Name\t%10s\t%10s\n", "PID", "Node ID");
	while ((err = cpg_iteration_next(iter, &d)) == CS_OK) {
		if (d.group.length != previous.length ||
			memcmp(d.group.value, previous.value, d.group.length) != 0) {
			print_name(o, &d.group);
			putchar('\n');
			previous = d.group;
		}
		printf("\t\t%10u\t%10u (", d.pid, d.nodeid);
		if (cn_nodes_addrs(cfg, d.nodeid, false, &addrs) == CS_OK) {
			cn_nodes_print_addrs(&addrs, " ");
		}
		puts(")");
	}
	return err;
}

static int list(const struct options *o, cpg_handle_t cpg, corosync_cfg_handle_t cfg)
{
	cpg_iteration_handle_t iter;
	unsigned n_tries = 0;
	cs_error_t err;

	do {
		err = cpg_iteration_initialize(cpg,
			o->names_only ? CPG_ITERATION_NAME_ONLY : CPG_ITERATION_ALL, NULL, &iter);
	} while (cn_cli_retry(err, &n_tries));
	if (err == CS_OK) {
		if (o->names_only) {
			err = list_names(o, iter);
		} else {
			err = o->delimiter != '\0' ? list_delimited(o, iter)
						   : list_table(o, iter, cfg);
		}
		cpg_iteration_finalize(iter);
	}
	if (err != CS_ERR_NO_SECTIONS) {
		return cn_cli_fail("Could not list the groups: %s", cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static int run(const struct options *o)
{
	corosync_cfg_handle_t cfg;
	cpg_handle_t cpg;
	cs_error_t err = cpg_initialize(&cpg, NULL);
	int status;

	if (err != CS_OK) {
		return cn_cli_fail("Could not initialize corosync cpg API error %d", err);
	}
	err = corosync_cfg_initialize(&cfg, NULL);
	if (err == CS_OK) {
		status = list(o, cpg, cfg);
		corosync_cfg_finalize(cfg);
	} else {
		status = cn_cli_fail(
			"Could not initialize corosync configuration API error %d", err);
	}
	cpg_finalize(cpg);
	return status;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"help", no_argument, NULL, 'h'}, {0}};
	struct options o = {0};
	int opt;

	while ((opt = getopt_long(argc, argv, "d:enh", longs, NULL)) != -1) {
		switch (opt) {
		case 'd':
			o.delimiter = optarg[0];
			break;
		case 'e':
			o.raw = true;
			break;
		case 'n':
			o.names_only = true;
			break;
		case 'h':
			fputs(usage, stdout);
			return cn_cli_finish(EXIT_SUCCESS);
		default:
			return EXIT_FAILURE;
		}
	}
	return cn_cli_finish(run(&o));
}
