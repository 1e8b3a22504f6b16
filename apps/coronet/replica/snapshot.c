/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica snapshot`: has each running replica take a snapshot now. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/inquiry.h"

#include <inttypes.h>
#include <stdio.h>

/** Voters, and as many other replicas. */
#define REPLICAS_MAX (2 * CN_VOTERS_MAX)

struct snapshots {
	struct cn_replica_inquiry inquiry;
	uint32_t n;
	struct cn_upgrade_reply of[REPLICAS_MAX]; /**< by id; the outcome of a silent voter is 0 */
};

/** @return the replica's entry, which is made if there is room; or NULL */
static struct cn_upgrade_reply *entry_of(struct snapshots *all, uint32_t id)
{
	uint32_t at = 0;

	while (at < all->n && all->of[at].id < id) {
		at++;
	}
	if (at == all->n || all->of[at].id != id) {
		if (all->n == REPLICAS_MAX) {
			return NULL;
		}
		for (uint32_t i = all->n++; i > at; i--) {
			all->of[i] = all->of[i - 1];
		}
		all->of[at] = (struct cn_upgrade_reply){.id = id};
	}
	return &all->of[at];
}

static bool take_reply(struct cn_replica_inquiry *inquiry, const void *data, size_t len)
{
	struct snapshots *all = CN_CONTAINER_OF(inquiry, struct snapshots, inquiry);
	struct cn_upgrade_reply *entry;
	struct cn_upgrade_reply reply;

	if (!cn_upgrade_reply_decode(data, len, &reply) || reply.nonce != inquiry->request.nonce ||
		(entry = entry_of(all, reply.id)) == NULL) {
		return false;
	}
	*entry = reply;
	/* A replica that is not current may name a set of long ago. */
	for (uint32_t i = 0; reply.outcome == CN_UPGRADE_DONE && i < reply.voters.n; i++) {
		(void)entry_of(all, reply.voters.ids[i]); /* there is room for all voters */
	}
	inquiry->is_settled = true;
	for (uint32_t i = 0; i < all->n; i++) {
		inquiry->is_settled &= all->of[i].outcome == CN_UPGRADE_DONE;
	}
	return true;
}

static const char *cause_of(uint32_t outcome)
{
	switch (outcome) {
	case CN_UPGRADE_UNDER_WAY:
		return "it is still writing, or has not caught up with a majority; try a longer "
		       "--timeout";
	case CN_UPGRADE_UNSTORED:
		return "its program has yet to store its state, and to call "
		       "coronet_replica_stored()";
	case CN_UPGRADE_FAILING:
		return "its program or its disk fails; see coronet groups";
	default:
		return "it is stopped or hung; a hung one takes it later";
	}
}

int cn_replica_cmd_snapshot(const struct cn_replica_args *args)
{
	struct snapshots all = {.inquiry = {.args = args,
					.request = {.change = CN_DURABLE_SNAPSHOT},
					.take_reply = take_reply}};

	if (!cn_replica_cmd_inquire(&all.inquiry)) {
		return CN_CMD_FAILED;
	}
	for (const struct cn_upgrade_reply *r = all.of; r < all.of + all.n; r++) {
		if (r->outcome == CN_UPGRADE_DONE && r->is_empty != 0) {
			(void)printf("Replica %" PRIu32
				     " has no write yet, and needs no snapshot.\n",
				r->id);
		} else if (r->outcome == CN_UPGRADE_DONE) {
			(void)printf("Replica %" PRIu32 " has a new snapshot, of version %" PRIu32
				     ".\n",
				r->id, r->version);
		} else {
			(void)cn_replica_cmd_fail("%s: replica %" PRIu32 " has no new snapshot: %s",
				args->target, r->id, cause_of(r->outcome));
		}
	}
	return all.inquiry.is_settled ? CN_CMD_OK : CN_CMD_FAILED;
}
