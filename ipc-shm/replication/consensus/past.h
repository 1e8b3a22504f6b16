/* SPDX-License-Identifier: BSD-3-Clause */
/* What a replica remembers of its group's past beyond its log, and what that shows. */
#ifndef CN_DURABLE_PAST_H
#define CN_DURABLE_PAST_H

#include "ipc-shm/replication/consensus/durable.h"

/** As in the state file. All zero: nothing is remembered. */
struct cn_stored_past {
	uint32_t group;     /**< a hash of the id of the group that the rest is about */
	uint32_t n_awaited; /**< of the last epochs: some voter has not caught up since */
	struct cn_past_report report;
};

struct cn_durable_past {
	struct cn_stored_past kept;
	uint64_t epoch;               /**< the last that was considered */
	struct cn_durable_ids absent; /**< the voters that it lacked */
	bool awaits_time;             /**< the last one that was kept has no time of its own */
	uint32_t n_differing;         /**< replicas, at the last tick */
};

/** Notes the epoch, and the replicas that differ. @role owner */
void cn_durable_past_tick(struct cn_durable *d);

/** Has what is remembered stored with the next state. Call it about once a second. @role owner */
void cn_durable_store_past(struct cn_durable *d);

/** The log may be of another branch than the one that will replace it. @role owner */
void cn_durable_forget_epochs(struct cn_durable *d);

/** @return whether a peer's epochs show that a commit of this log is not in the history. @role
 * owner */
bool cn_durable_past_shows_fork(const struct cn_durable *d);

#endif
