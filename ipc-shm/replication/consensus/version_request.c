/* SPDX-License-Identifier: BSD-3-Clause */
/* A repeated request of `coronet replica upgrade`, `snapshot`, `trust` or `hand-over`. */
#include "ipc-shm/replication/consensus/parts.h"

bool cn_version_request_renew(struct cn_version_request *request, uint64_t nonce)
{
	const bool is_new = nonce != request->nonce;

	*request = (struct cn_version_request){.nonce = nonce,
		.outcome = is_new ? CN_UPGRADE_UNDER_WAY : request->outcome,
		.reply_is_due = true,
		.expires = CN_NEVER};
	return is_new;
}

bool cn_version_request_is_open(struct cn_durable *d, struct cn_version_request *request)
{
	if (request->nonce == 0) {
		return false;
	}
	if (request->expires == CN_NEVER) {
		request->expires = d->now + CN_TIME_ADMIN_REQUEST(d);
	}
	/* A request must not take effect long after its sender has gone. */
	if (d->now >= request->expires) {
		*request = (struct cn_version_request){0};
	}
	return request->outcome == CN_UPGRADE_UNDER_WAY;
}

void cn_version_request_reply(
	struct cn_durable *d, struct cn_version_request *request, struct cn_upgrade_reply reply)
{
	struct cn_durable_msg m = {.upgrade_reply = reply};

	m.upgrade_reply.nonce = request->nonce;
	m.upgrade_reply.voters = *cn_durable_known_voters(d);
	request->reply_is_due = !cn_durable_send(d, CN_DURABLE_UPGRADE_REPLY, &m);
}
