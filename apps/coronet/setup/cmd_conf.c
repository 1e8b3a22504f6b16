/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet conf`: what the daemon would make of a file, without a daemon. Findings go to standard
 * error, results to standard output.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_diff.h"
#include "controlplane/config/conf_print.h"
#include "controlplane/preflight/preflight.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void print_findings(const struct cn_conf_diags *d)
{
	for (size_t i = 0; i < d->n; i++) {
		(void)fprintf(
			stderr, "%s: %s\n", d->d[i].error ? "error" : "warning", d->d[i].text);
	}
	if (d->n_dropped != 0) {
		(void)fprintf(stderr, "and %zu more\n", d->n_dropped);
	}
}

/* Status for a result of the library, whose findings have been printed. */
static int status_of(int err, const struct cn_conf_diags *d)
{
	if (err == 0) {
		return CN_CMD_OK;
	}
	if (d->n_errors == 0) {
		(void)fprintf(stderr, "error: %s\n", strerror(-err));
		return CN_CMD_FAILED;
	}
	return (int)cn_conf_diag_exit_status(d);
}

static int load(const char *path, uint32_t nodeid, bool print)
{
	struct cn_conf_loaded l = {0};

	int err = cn_conf_env_system(&l.env, &l.diags);
	/* Values can be printed on a host that lacks the directories. */
	l.env.check = print ? cn_preflight_quorum : cn_preflight_start;
	if (nodeid != 0) {
		l.env.nodeid = nodeid;
	}
	if (err == 0) {
		err = cn_conf_load(path, &l.env, &l.diags, &l.tree, &l.conf);
	}
	print_findings(&l.diags);
	int status = status_of(err, &l.diags);
	if (err == 0 && print &&
		(cn_conf_print(stdout, &l.conf) != 0 ||
			cn_conf_print_quorum(stdout, &l.tree) != 0)) {
		status = CN_CMD_FAILED;
	}
	cn_conf_loaded_fini(&l);
	return status;
}

static int check_or_print(int argc, char **argv)
{
	const char *path = CN_CONF_FILE;
	uint32_t nodeid = 0;

	if (!cn_args_node_and_file(argc, argv, &nodeid, &path)) {
		return CN_CMD_USAGE;
	}
	return load(path, nodeid, strcmp(argv[0], "print") == 0);
}

static int parse_two(const char *const *paths, struct cn_conf_tree *trees, struct cn_conf_diags *d)
{
	int err = 0;

	for (size_t i = 0; i < 2 && err == 0; i++) {
		err = cn_conf_parse_file(&trees[i], d, paths[i]);
		if (err == 0) {
			cn_schema_check(&trees[i], d);
			err = d->n_errors != 0 ? -EINVAL : 0;
		}
	}
	return err;
}

static int diff(int argc, char **argv)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_tree trees[2] = {0};
	struct cn_conf_changes changes = {0};

	if (argc < 3) {
		(void)cn_args_refuse("diff needs two files, OLD and NEW");
		return CN_CMD_USAGE;
	}
	if (argc > 3) {
		(void)cn_args_refuse_word(argv[argv[1][0] == '-' ? 1 : 3]);
		return CN_CMD_USAGE;
	}
	const char *const paths[2] = {argv[1], argv[2]};
	int err = parse_two(paths, trees, &d);
	if (err == 0) {
		err = cn_conf_diff(&trees[0], &trees[1], &changes);
	}
	print_findings(&d);
	for (size_t i = 0; i < changes.n; i++) {
		const struct cn_conf_diff_key *c = &changes.c[i];
		(void)printf("%s: %s -> %s%s\n", c->path, c->from != NULL ? c->from : "(absent)",
			c->to != NULL ? c->to : "(absent)", c->restart ? " (at a restart)" : "");
	}
	int status = status_of(err, &d);
	cn_conf_diff_fini(&changes);
	cn_conf_tree_fini(&trees[0]);
	cn_conf_tree_fini(&trees[1]);
	cn_conf_diag_fini(&d);
	return status;
}

int cn_cmd_conf(int argc, char **argv)
{
	if (argc < 2) {
		return cn_args_refuse_verb(NULL);
	}
	if (strcmp(argv[1], "check") == 0 || strcmp(argv[1], "print") == 0) {
		return check_or_print(argc - 1, argv + 1);
	}
	if (strcmp(argv[1], "diff") == 0) {
		return diff(argc - 1, argv + 1);
	}
	if (strcmp(argv[1], "doc") == 0) {
		if (!cn_args_end_at(argc, argv, 2)) {
			return CN_CMD_USAGE;
		}
		return cn_schema_print_markdown(stdout) == 0 ? CN_CMD_OK : CN_CMD_FAILED;
	}
	return cn_args_refuse_verb(argv[1]);
}
