/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet groups`: the process groups of the ring and who is in them, by libcpg's iteration.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "rings/base/bits.h"
#include "rings/base/printable.h"

#include <corosync/corotypes.h>
#include <corosync/cpg.h>
#include <stdio.h>

/** A group's name is any bytes: those that a terminal would not show are written as \xNN. */
static void print_name(const struct cpg_name *name)
{
	size_t len = CN_MIN(name->length, CPG_MAX_NAME_LENGTH);

	for (size_t at = 0; at < len;) {
		size_t n =
			name->value[at] == '\\' ? 0 : cn_printable_len(name->value + at, len - at);

		if (n == 0) {
			(void)printf("\\x%02x", (unsigned char)name->value[at++]);
		} else {
			(void)fwrite(name->value + at, 1, n, stdout);
			at += n;
		}
	}
}

static int complain(const char *what, cs_error_t err)
{
	(void)fprintf(stderr, "coronet groups: %s: %s\n", what, cs_strerror(err));
	return CN_CMD_FAILED;
}

static int list(cpg_handle_t handle)
{
	struct cpg_iteration_description_t d;
	cpg_iteration_handle_t it;
	cs_error_t err = cpg_iteration_initialize(handle, CPG_ITERATION_ALL, NULL, &it);

	if (err != CS_OK) {
		return complain("the groups cannot be listed", err);
	}
	while ((err = cpg_iteration_next(it, &d)) == CS_OK) {
		print_name(&d.group);
		(void)printf(" node %u pid %u\n", d.nodeid, d.pid);
	}
	(void)cpg_iteration_finalize(it); /* it ends with the handle at the latest */
	return err == CS_ERR_NO_SECTIONS ? CN_CMD_OK : complain("the list is incomplete", err);
}

int cn_cmd_groups(int argc, char **argv)
{
	struct cn_pages pages;
	cpg_handle_t handle;
	char errbuf[256];
	cs_error_t err;
	int status;

	(void)argv;
	if (argc > 1) {
		return CN_CMD_USAGE;
	}
	/* It tells apart a daemon that is not there, hangs, or does not admit us. */
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet groups: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	cn_pages_close(&pages);
	err = cpg_initialize(&handle, NULL);
	if (err != CS_OK) {
		return complain("the daemon is not responding", err);
	}
	status = list(handle);
	(void)cpg_finalize(handle); /* the program ends anyway */
	return status;
}
