/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What `coronet replica recover` writes to make one directory a group of its own. The new id is
 * derived from the old, so a replica of the old group that comes back knows that it is replaced.
 */
#ifndef CN_DURABLE_RECOVER_H
#define CN_DURABLE_RECOVER_H

#include "ipc-shm/replication/consensus/admin.h"

/** Requests to execute in order, up to the first that fails. They refer to this struct. */
struct cn_durable_recovery {
	uint32_t n_steps;
	struct cn_store_request steps[5];
	struct {
		struct cn_entry epoch, change;
		struct cn_voters voters;
	} batch;
};

/**
 * Plans the recovery of a loaded directory that has a replica's id and an entry. The directory is
 * marked until the last step, so an interrupted recovery starts no group. A repeated one adds no
 * entry.
 *
 * @role any
 */
void cn_durable_plan_recovery(
	const struct cn_store_found *found, uint32_t random, struct cn_durable_recovery *ret);

#endif
