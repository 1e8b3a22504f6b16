/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica upgrade`: raises the version of a service's logic. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/inquiry.h"

#include <inttypes.h>
#include <stdio.h>

struct upgrade {
	struct cn_replica_inquiry inquiry;
	struct cn_upgrade_reply reply; /**< the last that says something */
};

static bool take_reply(struct cn_replica_inquiry *inquiry, const void *data, size_t len)
{
	struct upgrade *upgrade = CN_CONTAINER_OF(inquiry, struct upgrade, inquiry);
	struct cn_upgrade_reply reply;

	if (!cn_upgrade_reply_decode(data, len, &reply) || reply.nonce != inquiry->request.nonce) {
		return false;
	}
	if (reply.outcome != CN_UPGRADE_UNDER_WAY) {
		upgrade->reply = reply;
		inquiry->is_settled = reply.outcome != CN_UPGRADE_ABSENT;
	}
	return true;
}

static int conclude(const struct cn_replica_args *args, const struct cn_upgrade_reply *r)
{
	const char *name = args->target;

	switch (r->outcome) {
	case CN_UPGRADE_DONE:
		if (args->version != 0 && args->version < r->version) {
			return cn_replica_cmd_fail("%s has version %" PRIu32
						   ", and a version cannot be lowered",
				name, r->version);
		}
		(void)printf("%s has version %" PRIu32 ".\n", name, r->version);
		return CN_CMD_OK;
	case CN_UPGRADE_NO_SESSIONS:
		return cn_replica_cmd_fail("%s is not upgraded: only a service has versions; all "
					   "voters must run, with `listen` or `service`",
			name);
	case CN_UPGRADE_LACKING:
		return cn_replica_cmd_fail("%s is not upgraded: the program of replica %" PRIu32
					   " implements versions %" PRIu32 " to %" PRIu32
					   "; replace it first",
			name, r->id, r->range.min, r->range.max);
	case CN_UPGRADE_ABSENT:
		return cn_replica_cmd_fail(
			"%s: an upgrade needs all voters, and replica %" PRIu32
			" is stopped, hung or being repaired; start or remove it, and run the "
			"command again before you put an old program back",
			name, r->id);
	default:
		return cn_replica_cmd_fail("%s: the upgrade is not committed yet, and may still "
					   "take effect; see coronet groups, and run the command "
					   "again before you put an old program back",
			name);
	}
}

int cn_replica_cmd_upgrade(const struct cn_replica_args *args)
{
	struct upgrade upgrade = {
		.inquiry = {.args = args,
			.request = {.change = CN_DURABLE_UPGRADE, .id = args->version},
			.take_reply = take_reply}};

	return cn_replica_cmd_inquire(&upgrade.inquiry) ? conclude(args, &upgrade.reply)
							: CN_CMD_FAILED;
}
