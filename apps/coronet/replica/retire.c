/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica retire`: deletes the shared key that records a durable group. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "apps/coronet/stats/pages.h"
#include "controlplane/engines/group_key.h"
#include "controlplane/status/replica_query.h"
#include "rings/base/clock.h"
#include "rings/base/printable.h"

#include <coronet/replica_status.h>
#include <corosync/cmap.h>
#include <unistd.h>

#define RETRY_US 100000

static struct cn_status status; /* too large for the stack */

/** @return false, after a message */
static bool read_status(void)
{
	struct cn_pages pages;
	char errbuf[256];
	int rc = cn_pages_open(&pages, errbuf, sizeof errbuf);

	if (rc == 0) {
		rc = cn_pages_read_status(&pages, &status, errbuf, sizeof errbuf);
		cn_pages_close(&pages);
	}
	if (rc != 0) {
		(void)cn_replica_cmd_fail("%s", errbuf);
	}
	return rc == 0;
}

/** @return a replica of the group, other than an empty one that waits for it to begin; or NULL */
static const struct cn_status_replica *find_replica(const char *name)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(&status, &g);) {
		if (strcmp(g.name, name) != 0) {
			continue;
		}
		for (const struct cn_status_replica *r = g.begin; r < g.end; r++) {
			if (r->durable == 0 || r->reason != CORONET_REASON_NEW_GROUP) {
				return r;
			}
		}
	}
	return NULL;
}

/** The status is renewed once a second, so it may still list replicas that have just stopped. */
static bool wait_until_stopped(const char *name)
{
	const cn_ns asked_at = cn_clock_now();

	while (read_status()) {
		const struct cn_status_replica *r = find_replica(name);

		if (r == NULL) {
			return true;
		}
		if (cn_clock_now() > asked_at + CN_REPLICA_REPORT_STALE) {
			(void)cn_replica_cmd_fail(
				"the group \"%s\" still has a replica, process %u "
				"on node %u; stop all of its replicas first",
				name, r->pid, r->node);
			return false;
		}
		(void)usleep(RETRY_US);
	}
	return false;
}

static cs_error_t delete_key(const char *name, cn_ns deadline)
{
	cmap_handle_t handle;
	cs_error_t err = cmap_initialize(&handle);

	if (err != CS_OK) {
		return err;
	}
	while ((err = cmap_delete(handle, cn_group_key(name).text)) == CS_ERR_TRY_AGAIN &&
		cn_clock_now() < deadline) {
		(void)usleep(RETRY_US);
	}
	/* A ring that may not change keys refuses first, which would hide a mistyped name. */
	if (err == CS_ERR_ACCESS &&
		cmap_get(handle, cn_group_key(name).text, NULL, NULL, NULL) == CS_ERR_NOT_EXIST) {
		err = CS_ERR_NOT_EXIST;
	}
	(void)cmap_finalize(handle); /* the program ends anyway */
	return err;
}

int cn_replica_cmd_retire(const struct cn_replica_args *args)
{
	char name[CORONET_NAME_MAX + 1];
	cs_error_t err;

	if (strlen(args->target) >= sizeof name) {
		return cn_replica_cmd_fail("a group's name has at most %zu bytes", sizeof name - 1);
	}
	(void)snprintf(name, sizeof name, "%s", args->target);
	cn_printable_filter(name, strlen(name)); /* as the status has it */
	if (!wait_until_stopped(name)) {
		return CN_CMD_FAILED;
	}
	err = delete_key(name, cn_clock_now() + args->timeout_ns);
	if (err == CS_ERR_NOT_EXIST) {
		return cn_replica_cmd_fail("no durable group \"%s\" is recorded; coronet groups "
					   "lists the absent ones",
			name);
	}
	if (err != CS_OK) {
		return cn_replica_cmd_fail("cannot retire the group \"%s\": %s%s", name,
			cs_strerror(err),
			err == CS_ERR_ACCESS
				? "; that needs quorum, and no member that runs Corosync"
				: "; it may be retired all the same: run coronet diagnose, and try "
				  "again");
	}
	(void)printf(
		"The group \"%s\" is retired on all nodes. Its directories are untouched.\n", name);
	return CN_CMD_OK;
}
