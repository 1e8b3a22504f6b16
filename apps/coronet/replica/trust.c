/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica trust`: has the replicas forget that one of them was found to differ. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/inquiry.h"

#include <inttypes.h>
#include <stdio.h>

static bool take_reply(struct cn_replica_inquiry *inquiry, const void *data, size_t len)
{
	struct cn_upgrade_reply reply;

	if (!cn_upgrade_reply_decode(data, len, &reply) || reply.nonce != inquiry->request.nonce) {
		return false;
	}
	inquiry->is_settled = reply.outcome == CN_UPGRADE_DONE;
	return true;
}

int cn_replica_cmd_trust(const struct cn_replica_args *args)
{
	struct cn_replica_inquiry inquiry = {.args = args,
		.request = {.change = CN_DURABLE_TRUST, .id = args->id},
		.addressee = args->id,
		.take_reply = take_reply};

	if (!cn_replica_cmd_inquire(&inquiry)) {
		return CN_CMD_FAILED;
	}
	if (!inquiry.is_settled) {
		return cn_replica_cmd_fail("%s: replica %" PRIu32
					   " is trusted, but has not stored this yet, so a "
					   "restart may undo it; see coronet groups for its disk",
			args->target, args->id);
	}
	(void)printf("Replica %" PRIu32 " of %s is trusted with the state that it has.\n", args->id,
		args->target);
	return CN_CMD_OK;
}
