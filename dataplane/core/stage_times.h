/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Histograms of the stages that a message passes in the poll thread, as other processes read them.
 * They are those of rings/base/durations.h with three more buckets, from 100 ns.
 */
#ifndef CN_STAGE_TIMES_H
#define CN_STAGE_TIMES_H

#include "rings/base/durations.h"

enum cn_stage {
	/** From when a message is next to be sent until all of it is in frames of the ring. */
	CN_STAGE_WAIT,
	/** From the first attempt to send its last frame until the transport has taken that. */
	CN_STAGE_SEND,
	/** From a received burst of ordered frames until the clients can see their messages. */
	CN_STAGE_RECEIVE,
	CN_STAGE_N
};

/** Buckets below 1 us, and all buckets. */
#define CN_STAGE_TIMES_FINE    3u
#define CN_STAGE_TIMES_BUCKETS (CN_STAGE_TIMES_FINE + CN_DURATIONS_BUCKETS)

/** All zero: empty. The layout is shared with readers of other versions. */
struct cn_stage_times {
	uint64_t sum_ns;
	uint64_t count[CN_STAGE_TIMES_BUCKETS]; /**< of each bucket alone, not cumulative */
};

/** @return the longest duration in a bucket; CN_NEVER for the last. @role any */
static inline cn_ns cn_stage_times_bound(uint32_t bucket)
{
	static const cn_ns fine[CN_STAGE_TIMES_FINE] = {100, 200, 500};

	return bucket < CN_STAGE_TIMES_FINE ? fine[bucket]
					    : cn_durations_bound(bucket - CN_STAGE_TIMES_FINE);
}

/** Counts one duration. @role owner */
static inline void cn_stage_times_add(struct cn_stage_times *t, cn_ns duration)
{
	uint32_t bucket = CN_STAGE_TIMES_FINE + cn_durations_bucket(duration);

	while (bucket != 0 && duration <= cn_stage_times_bound(bucket - 1)) {
		bucket--;
	}
	CN_FIGURE_ADD(t->count[bucket], 1);
	CN_FIGURE_ADD(t->sum_ns, duration);
}

#endif
