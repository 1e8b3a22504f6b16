/* SPDX-License-Identifier: BSD-3-Clause */
/* A voter's claim to be the only one that begins a snapshot. */
#ifndef CN_DURABLE_SNAPSHOT_CLAIM_H
#define CN_DURABLE_SNAPSHOT_CLAIM_H

#include "ipc-shm/replication/consensus/durable.h"

struct cn_durable_claim {
	enum {
		CN_CLAIM_NONE,
		CN_CLAIM_WAITING, /**< for a peer's claim to end */
		CN_CLAIM_MADE,
		CN_CLAIM_GRANTED,
		CN_CLAIM_USED
	} phase;
	uint64_t index; /**< the group's commit when it was made, or used */
	cn_ns ends_at;  /**< the wait for the grant, or a claim that is used */
};

/** @param is_due an own snapshot could begin now. @return whether it may. @role owner */
bool cn_durable_claim_tick(struct cn_durable *d, bool is_due);
/** An own report with a claim has come back through the ring. @role owner */
void cn_durable_claim_delivered(struct cn_durable *d);
/** The program has returned from the snapshot_begin() of an own snapshot. @role owner */
void cn_durable_claim_use(struct cn_durable *d);
/** @return the claim for the own report, or 0. @role owner */
uint64_t cn_durable_claim_index(const struct cn_durable *d);

#endif
