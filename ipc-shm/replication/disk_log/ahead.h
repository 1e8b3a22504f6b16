/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sectors of the next append, which the submitter of requests formats while the disk's thread
 * writes the present one. They are a guess: an append that they do not fit formats its own.
 */
#ifndef CN_STORE_AHEAD_H
#define CN_STORE_AHEAD_H

#include "ipc-shm/replication/disk_log/format.h"

#include <stdatomic.h>

/** It belongs to the submitter, except while a request names it. */
struct cn_formatted {
	/** [CN_BATCH_SPAN_MAX bytes] with the key 0; NULL: not needed yet. */
	struct cn_sector *sectors;
	size_t len;     /**< of their entries [bytes]; 0: they are used up */
	uint64_t chain; /**< of the last entry, which stands for all */
};

struct cn_ahead {
	struct cn_formatted batches[2]; /**< the open append may have one */
	uint32_t latest;
	_Atomic uint64_t segment_first; /**< the first index of the segment of the last append */
};

/**
 * Uses a batch up.
 *
 * @param first as for cn_format_batch()
 * @param chain of the append's last entry
 * @return its sectors, without a key; NULL: they are of other entries, or for another segment
 * @role owner
 */
struct cn_sector *cn_ahead_take(
	struct cn_formatted *batch, size_t len, uint32_t first, uint64_t chain);

/** @role owner */
void cn_ahead_fini(struct cn_ahead *ahead);

#endif
