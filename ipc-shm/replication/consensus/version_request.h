/* SPDX-License-Identifier: BSD-3-Clause */
/* An administrator's request that a replica answers with a struct cn_upgrade_reply. */
#ifndef CN_DURABLE_VERSION_REQUEST_H
#define CN_DURABLE_VERSION_REQUEST_H

#include "ipc-shm/replication/consensus/admin.h"

/** An administrator's last request of one kind. */
struct cn_version_request {
	uint64_t nonce; /**< 0: there is none */
	enum cn_upgrade_outcome outcome;
	bool reply_is_due;
	cn_ns expires; /**< CN_NEVER until the next tick */
};

/** Notes an administrator's request, or its repetition. @return whether it is new. @role owner */
bool cn_version_request_renew(struct cn_version_request *request, uint64_t nonce);
/** @return whether the request is neither answered for good nor abandoned. @role owner */
bool cn_version_request_is_open(struct cn_durable *d, struct cn_version_request *request);
/** Sends the reply if one is due; `reply` has what is particular to its kind. @role owner */
void cn_version_request_reply(
	struct cn_durable *d, struct cn_version_request *request, struct cn_upgrade_reply reply);

#endif
