/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica hand-over`: makes a replica the sequencer. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/inquiry.h"

#include <inttypes.h>
#include <stdio.h>

struct hand_over {
	struct cn_replica_inquiry inquiry;
	uint32_t outcome; /**< of the last reply */
};

static bool take_reply(struct cn_replica_inquiry *inquiry, const void *data, size_t len)
{
	struct hand_over *h = CN_CONTAINER_OF(inquiry, struct hand_over, inquiry);
	struct cn_upgrade_reply reply;

	if (!cn_upgrade_reply_decode(data, len, &reply) || reply.nonce != inquiry->request.nonce) {
		return false;
	}
	h->outcome = reply.outcome;
	inquiry->is_settled = reply.outcome != CN_UPGRADE_UNDER_WAY &&
			      reply.outcome != CN_UPGRADE_NO_MAJORITY &&
			      reply.outcome != CN_UPGRADE_BEHIND;
	return true;
}

static const char *cause_of(uint32_t outcome)
{
	switch (outcome) {
	case CN_UPGRADE_ORDERED:
		return "the group has none, since the ring orders its writes, as beside Corosync "
		       "or "
		       "on a narrow path; see coronet diagnose";
	case CN_UPGRADE_NO_VOTER:
		return "it does not vote; run coronet replica add first";
	case CN_UPGRADE_DIFFERS:
		return "it differs from the majority; repair it first";
	case CN_UPGRADE_NO_MAJORITY:
		return "it reaches no majority; see coronet groups";
	case CN_UPGRADE_BEHIND:
		return "it has not caught up, or its disk is slow or full; see coronet groups, or "
		       "try a longer --timeout";
	default:
		return "the election has not ended, so the request may still take effect; see "
		       "coronet groups";
	}
}

int cn_replica_cmd_hand_over(const struct cn_replica_args *args)
{
	struct hand_over h = {.inquiry = {.args = args,
				      .request = {.change = CN_DURABLE_HAND_OVER, .id = args->id},
				      .addressee = args->id,
				      .take_reply = take_reply}};

	if (!cn_replica_cmd_inquire(&h.inquiry)) {
		return CN_CMD_FAILED;
	}
	if (h.outcome != CN_UPGRADE_DONE) {
		return cn_replica_cmd_fail("%s: replica %" PRIu32 " is not made the sequencer: %s",
			args->target, args->id, cause_of(h.outcome));
	}
	(void)printf("Replica %" PRIu32 " is the sequencer of %s.\n", args->id, args->target);
	return CN_CMD_OK;
}
