/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica add` and `remove`. The command joins the group as a plain member, and repeats
 * its request until a replica reports the change as committed
 * (ipc-shm/replication/consensus/admin.h).
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/lib/coronet/group_layer.h"
#include "ipc-shm/replication/consensus/admin.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define REPEAT_NS CN_MS(500)

struct change {
	const struct cn_replica_args *args;
	struct cn_durable_request request;
	coronet_group_t group;
	struct cn_durable_reply reply; /**< the last one; its outcome is 0 before the first */
	bool is_alone;                 /**< the group has no other member */
	cn_ns deadline;
};

static bool is_settled(const struct change *change)
{
	return change->is_alone || change->reply.outcome == CN_DURABLE_DONE ||
	       change->reply.outcome == CN_DURABLE_LIMIT ||
	       change->reply.outcome == CN_DURABLE_OLD_RELEASE;
}

static cs_error_t send_request(const struct change *change)
{
	struct cn_group *group = cn_group_get(change->group);
	void *buf;
	const cs_error_t err = cn_group_claim(group, CN_DURABLE_KIND, CN_DURABLE_ADMIN_MAX, &buf);

	if (err != CS_OK) {
		return err == CS_ERR_TRY_AGAIN ? CS_OK : err; /* it is repeated anyway */
	}
	return cn_group_commit(
		group, cn_durable_request_encode(&change->request, buf), CORONET_AGREED);
}

static void handle(struct change *change, const struct coronet_event *event)
{
	struct cn_durable_reply reply;

	if (event->type == CORONET_VIEW && change->reply.outcome == 0) {
		change->is_alone = event->view->n_members == 1;
	}
	if (event->type != CN_GROUP_EVENT_KIND + CN_DURABLE_KIND ||
		!cn_durable_reply_decode(event->data, event->len, &reply) ||
		reply.nonce != change->request.nonce) {
		return;
	}
	change->reply = reply;
	if (reply.outcome == CN_DURABLE_CATCHING_UP) {
		change->deadline = cn_clock_now() + change->args->timeout_ns;
		cn_replica_cmd_progress("the replica catches up", reply.index, reply.committed);
	}
}

static cs_error_t pursue(struct change *change)
{
	cn_ns send_at = 0;
	cs_error_t err = CS_OK;

	change->deadline = cn_clock_now() + change->args->timeout_ns;
	while (err == CS_OK && !is_settled(change) && cn_clock_now() < change->deadline) {
		struct coronet_event events[CN_REPLICA_CMD_EVENTS];
		size_t n = 0;

		if (cn_clock_now() >= send_at) {
			send_at = cn_clock_now() + REPEAT_NS;
			err = send_request(change);
		}
		err = err != CS_OK ? err : cn_replica_cmd_poll(change->group, events, &n);
		for (size_t i = 0; i < n && !is_settled(change); i++) {
			handle(change, &events[i]);
		}
	}
	cn_replica_cmd_progress_end();
	return err;
}

static int conclude(const struct change *change)
{
	const char *name = change->args->target;
	const uint32_t id = change->args->id;
	const bool adds = change->request.change == CN_DURABLE_ADD;
	char voters[CN_VOTERS_TEXT_MAX];

	(void)cn_replica_cmd_voters(&change->reply.voters, voters);
	switch (change->reply.outcome) {
	case CN_DURABLE_DONE:
		(void)printf("Replica %" PRIu32 " %s. The voters of %s are %s.\n", id,
			adds ? "votes" : "does not vote, and can be stopped", name, voters);
		return CN_CMD_OK;
	case CN_DURABLE_ABSENT:
		return cn_replica_cmd_fail("%s: no replica with the id %" PRIu32
					   " runs; start it with an empty directory first",
			name, id);
	case CN_DURABLE_NO_MAJORITY:
		return cn_replica_cmd_fail(
			"%s: after that change too few voters would be running and keeping up; the "
			"voters are %s: coronet groups shows which is stopped, full or slow",
			name, voters);
	case CN_DURABLE_LIMIT:
		return cn_replica_cmd_fail(
			"%s: a group has 1 to %u voters, and this one has %" PRIu32, name,
			CN_VOTERS_MAX, change->reply.voters.n);
	case CN_DURABLE_OLD_RELEASE:
		return cn_replica_cmd_fail(
			"%s: replica %" PRIu32
			" runs Coronet 0.4.0 or earlier, which cannot follow a group with versions "
			"or certificates; upgrade its library",
			name, id);
	case 0:
		return cn_replica_cmd_fail(
			change->is_alone ? "%s: this group has no members; see coronet groups"
					 : "%s: no replica answers; they lack a majority, or have "
					   "no directories; see coronet groups",
			name);
	default:
		return cn_replica_cmd_fail("%s: the change is not committed yet, and may still "
					   "take effect; run the command again",
			name);
	}
}

static int resize(const struct cn_replica_args *args, enum cn_durable_change kind)
{
	struct change change = {.args = args,
		.request = {kind, args->id, .nonce = cn_clock_now() ^ (uint64_t)getpid() << 32}};
	cs_error_t err;

	if (!cn_replica_cmd_join(args->target, &change.group)) {
		return CN_CMD_FAILED;
	}
	/* This member gets all writes too, and must not slow them if it is stopped. */
	err = cn_group_options(cn_group_get(change.group), CN_GROUP_NO_BACKPRESSURE);
	err = err != CS_OK ? err : pursue(&change);
	(void)coronet_leave(change.group); /* the end of the process leaves too */
	if (err != CS_OK) {
		return cn_replica_cmd_fail("%s: the daemon is gone or too old (%s), and the change "
					   "may or may not take effect; run the command again",
			args->target, cs_strerror(err));
	}
	return conclude(&change);
}

int cn_replica_cmd_add(const struct cn_replica_args *args)
{
	return resize(args, CN_DURABLE_ADD);
}

int cn_replica_cmd_remove(const struct cn_replica_args *args)
{
	return resize(args, CN_DURABLE_REMOVE);
}
