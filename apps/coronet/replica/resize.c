/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica add` and `remove`: change the voters of a running group by one replica. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/inquiry.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <stdio.h>

struct change {
	struct cn_replica_inquiry inquiry;
	struct cn_durable_reply reply; /**< the last one */
};

static bool take_reply(struct cn_replica_inquiry *inquiry, const void *data, size_t len)
{
	struct change *change = CN_CONTAINER_OF(inquiry, struct change, inquiry);
	struct cn_durable_reply reply;

	if (!cn_durable_reply_decode(data, len, &reply) || reply.nonce != inquiry->request.nonce) {
		return false;
	}
	change->reply = reply;
	inquiry->is_settled = reply.outcome == CN_DURABLE_DONE || reply.outcome == CN_DURABLE_LIMIT;
	if (reply.outcome == CN_DURABLE_CATCHING_UP) {
		inquiry->deadline = cn_clock_now() + inquiry->args->timeout_ns;
		cn_replica_cmd_progress("the replica catches up", reply.index, reply.committed);
	}
	return true;
}

static int conclude(const struct change *change)
{
	const char *name = change->inquiry.args->target;
	const uint32_t id = change->inquiry.args->id;
	const bool adds = change->inquiry.request.change == CN_DURABLE_ADD;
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
	default:
		return cn_replica_cmd_fail("%s: the change is not committed yet, and may still "
					   "take effect; run the command again",
			name);
	}
}

static int resize(const struct cn_replica_args *args, enum cn_durable_change kind)
{
	struct change change = {.inquiry = {.args = args,
					.request = {.change = kind, .id = args->id},
					.take_reply = take_reply}};

	return cn_replica_cmd_inquire(&change.inquiry) ? conclude(&change) : CN_CMD_FAILED;
}

int cn_replica_cmd_add(const struct cn_replica_args *args)
{
	return resize(args, CN_DURABLE_ADD);
}

int cn_replica_cmd_remove(const struct cn_replica_args *args)
{
	return resize(args, CN_DURABLE_REMOVE);
}
