/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica check`. The command joins the group as a plain member, runs
 * ipc-shm/replication/consensus/comparison.h there, and prints the result.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/lib/coronet/group_layer.h"
#include "ipc-shm/replication/consensus/comparison.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *const omissions[CN_OMISSION_N] = {
	[CN_OMISSION_BEHIND] = "it is behind; wait, or raise --timeout",
	[CN_OMISSION_WAITING] = "it waits for a majority or an election; see coronet groups",
	[CN_OMISSION_SKIPPED] = "it has loaded a snapshot meanwhile; check again",
	[CN_OMISSION_NO_CALLBACK] = "its program has no digest()",
	[CN_OMISSION_FAILED] = "its program's digest() has failed",
	[CN_OMISSION_SILENT] = "it does not answer; it hangs, or is slow",
	[CN_OMISSION_ABSENT] = "it does not run, or cannot be reached",
	[CN_OMISSION_STARTED] = "it has started meanwhile, or two processes have its id",
	[CN_OMISSION_TOO_FEW] = "too few others have given a digest",
};

/** An error that lasts shows in the next poll. */
static bool send_parts(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	void *buf;

	if (cn_group_claim(env, CN_DURABLE_KIND, head_len + len, &buf) != CS_OK) {
		return false;
	}
	buf = mempcpy(buf, head, head_len);
	if (len != 0) {
		memcpy(buf, body, len);
	}
	return cn_group_commit(env, head_len + len, CORONET_AGREED) == CS_OK;
}

/** @return CS_OK; CS_ERR_NOT_EXIST: the group has no other member; or the group's error */
static cs_error_t compare(coronet_group_t group, struct cn_comparison *c)
{
	/* This member gets all writes too, and must not slow them if it is stopped. */
	cs_error_t err = cn_group_options(c->env, CN_GROUP_NO_BACKPRESSURE);

	while (err == CS_OK && cn_comparison_tick(c, cn_clock_now())) {
		struct coronet_event events[CN_REPLICA_CMD_EVENTS];
		size_t n = 0;

		err = cn_replica_cmd_poll(group, events, &n);
		for (const struct coronet_event *e = events; e < events + n; e++) {
			if (e->type == CN_GROUP_EVENT_KIND + CN_DURABLE_KIND) {
				cn_comparison_message(c, e->data, e->len);
			} else if (e->type == CORONET_VIEW && e->view->n_members == 1 &&
				   c->n == 0) {
				return CS_ERR_NOT_EXIST;
			} else if (e->type == CORONET_VIEW && e->view->n_left != 0) {
				cn_comparison_member_left(c, cn_clock_now());
			}
		}
	}
	return err;
}

static void print_replica(const struct cn_comparison *c, const struct cn_compared *r)
{
	(void)printf("replica %" PRIu32 ": %s", r->id, cn_compared_is_equal(r) ? "equal" : "");
	if (r->difference != CN_DIFFERENCE_NONE) {
		(void)printf("%s at index %" PRIu64,
			r->difference == CN_DIFFERENCE_ODD ? "DIFFERS from the majority"
							   : "UNDECIDED: no digest has a majority",
			r->first_index);
		if (c->n_parts > 1) {
			(void)printf(", in part %" PRIu64 " and %" PRIu64 " more", r->first_part,
				r->n_differing - 1);
		}
	}
	if (r->omission != CN_OMISSION_NONE) {
		(void)printf("%snot compared: %s", r->n_differing != 0 ? "; the rest is " : "",
			omissions[r->omission]);
	}
	(void)putchar('\n');
}

static int conclude(const char *name, const struct cn_comparison *c)
{
	uint32_t n_equal = 0;
	bool differ = false;

	for (const struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		print_replica(c, r);
		n_equal += cn_compared_is_equal(r);
		differ |= r->difference != CN_DIFFERENCE_NONE;
	}
	(void)fflush(stdout); /* before the lines on standard error */
	if (!c->is_told) {
		(void)cn_replica_cmd_fail(
			"%s: the replicas may not have this result; check again", name);
	}
	if (differ) {
		(void)printf("The replicas of %s differ. See \"Repairing a replica that differs\" "
			     "in replica-operations.md.\n",
			name);
		return CN_CMD_FOUND;
	}
	if (c->n == 0) {
		return cn_replica_cmd_fail(
			"%s: no replica answers; they hang, or have no directories", name);
	}
	if (c->has_strangers) {
		return cn_replica_cmd_fail("%s: further replicas run under this name, and were not "
					   "compared; see coronet diagnose",
			name);
	}
	if (n_equal != c->n) {
		return cn_replica_cmd_fail("%s: only %" PRIu32 " of %" PRIu32
					   " replicas were compared",
			name, n_equal, c->n);
	}
	(void)printf("The %" PRIu32 " replicas of %s are equal at index %" PRIu64, c->n, name,
		c->first_index);
	if (c->n_parts > 1) {
		(void)printf(" to %" PRIu64 ", in %" PRIu64 " parts", c->point.index, c->n_parts);
	}
	(void)puts(".");
	return CN_CMD_OK;
}

int cn_replica_cmd_check(const struct cn_replica_args *args)
{
	struct cn_comparison c = {.send = send_parts,
		.timeout = args->timeout_ns,
		.nonce = cn_clock_now() ^ (uint64_t)getpid() << 32};
	coronet_group_t group;
	cs_error_t err;

	if (!cn_replica_cmd_join(args->target, &group)) {
		return CN_CMD_FAILED;
	}
	c.env = cn_group_get(group);
	err = compare(group, &c);
	(void)coronet_leave(group); /* the end of the process leaves too */
	if (err == CS_ERR_NOT_EXIST) {
		return cn_replica_cmd_fail(
			"%s: this group has no members; see coronet groups", args->target);
	}
	if (err != CS_OK) {
		return cn_replica_cmd_fail("%s: the daemon is gone (%s), and the "
					   "replicas may or may not have a result; check again",
			args->target, cs_strerror(err));
	}
	return conclude(args->target, &c);
}
