/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet groups`: the process groups of the ring and who is in them, by libcpg's iteration;
 * and their replicas, from the status.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/groups/replica_output.h"
#include "apps/coronet/stats/pages.h"
#include "rings/base/bits.h"
#include "rings/base/printable.h"

#include <corosync/corotypes.h>
#include <corosync/cpg.h>
#include <stdio.h>
#include <string.h>

static struct cn_status status; /* too large for the stack */

struct name_text {
	char text[4 * CPG_MAX_NAME_LENGTH + 1];
};

/** A group's name is any bytes: those that a terminal would not show are written as \xNN. */
static struct name_text name_text(const struct cpg_name *name)
{
	size_t len = CN_MIN(name->length, CPG_MAX_NAME_LENGTH);
	struct name_text t = {0};
	char *end = t.text;

	for (size_t at = 0; at < len;) {
		size_t n =
			name->value[at] == '\\' ? 0 : cn_printable_len(name->value + at, len - at);

		if (n == 0) {
			end += snprintf(
				end, sizeof "\\xNN", "\\x%02x", (unsigned char)name->value[at++]);
		} else {
			end = mempcpy(end, name->value + at, n);
			at += n;
		}
	}
	return t;
}

static int complain(const char *what, cs_error_t err)
{
	(void)fprintf(stderr, "coronet groups: %s: %s\n", what, cs_strerror(err));
	return CN_CMD_FAILED;
}

/** @param members the array to add them to; NULL: they are printed */
static int list(cpg_handle_t handle, json_t *members)
{
	struct cpg_iteration_description_t d;
	cpg_iteration_handle_t it;
	cs_error_t err = cpg_iteration_initialize(handle, CPG_ITERATION_ALL, NULL, &it);

	if (err != CS_OK) {
		return complain("the groups cannot be listed", err);
	}
	while ((err = cpg_iteration_next(it, &d)) == CS_OK) {
		struct name_text name = name_text(&d.group);

		if (members == NULL) {
			(void)printf("%s node %u pid %u\n", name.text, d.nodeid, d.pid);
		} else {
			json_array_append_new(members,
				json_pack("{s:o, s:I, s:I}", "group", cn_json_string(name.text),
					"node", (json_int_t)d.nodeid, "pid", (json_int_t)d.pid));
		}
	}
	(void)cpg_iteration_finalize(it); /* it ends with the handle at the latest */
	return err == CS_ERR_NO_SECTIONS ? CN_CMD_OK : complain("the list is incomplete", err);
}

/** Fills `status`. @return false, after a message: there is no daemon to ask */
static bool read_status(void)
{
	struct cn_pages pages;
	char errbuf[256];

	/* It tells apart a daemon that is not there, hangs, or does not admit us. */
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet groups: %s\n", errbuf);
		return false;
	}
	/* The members of a daemon of another version can be listed all the same. */
	if (cn_pages_read_status(&pages, &status, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet groups: replicas are not shown: %s\n", errbuf);
		cn_status_init(&status);
	}
	cn_pages_close(&pages);
	return true;
}

static int print_text(cpg_handle_t handle)
{
	int rc = list(handle, NULL);

	cn_replica_output_print(&status, stdout);
	return rc;
}

static int print_json(cpg_handle_t handle)
{
	json_t *doc = json_pack("{s:[]}", "members");
	int rc = list(handle, json_object_get(doc, "members"));

	cn_replica_output_json(&status, doc);
	cn_json_print(doc, stdout);
	return rc;
}

int cn_cmd_groups(int argc, char **argv)
{
	bool json = argc > 1 && strcmp(argv[1], "--json") == 0;
	cpg_handle_t handle;
	cs_error_t err;
	int rc;

	if (!cn_args_end_at(argc, argv, json ? 2 : 1)) {
		return CN_CMD_USAGE;
	}
	if (!read_status()) {
		return CN_CMD_FAILED;
	}
	err = cpg_initialize(&handle, NULL);
	if (err != CS_OK) {
		return complain("the daemon is not responding", err);
	}
	rc = json ? print_json(handle) : print_text(handle);
	(void)cpg_finalize(handle); /* the program ends anyway */
	return rc;
}
