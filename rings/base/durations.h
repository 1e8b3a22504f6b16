/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A histogram of durations with fixed buckets, from 1 us to 10 s in steps of 1, 2, 5. One thread
 * writes it, and other processes may read it at any time. A reader may see the sum and the buckets
 * differ by the duration that is being added.
 */
#ifndef CN_DURATIONS_H
#define CN_DURATIONS_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

/** Buckets; the last has no upper bound. */
#define CN_DURATIONS_BUCKETS 23u

/** All zero: empty. The layout is shared with readers of other versions. */
struct cn_durations {
	uint64_t sum_ns;
	uint64_t count[CN_DURATIONS_BUCKETS]; /**< of each bucket alone, not cumulative */
};

/** @return the longest duration in a bucket; CN_NEVER for the last. @role any */
static inline cn_ns cn_durations_bound(uint32_t bucket)
{
	static const cn_ns bounds[CN_DURATIONS_BUCKETS] = {CN_US(1), CN_US(2), CN_US(5), CN_US(10),
		CN_US(20), CN_US(50), CN_US(100), CN_US(200), CN_US(500), CN_MS(1), CN_MS(2),
		CN_MS(5), CN_MS(10), CN_MS(20), CN_MS(50), CN_MS(100), CN_MS(200), CN_MS(500),
		CN_SEC(1), CN_SEC(2), CN_SEC(5), CN_SEC(10), CN_NEVER};

	return bounds[bucket];
}

/** @return the bucket that counts a duration. @role any */
static inline uint32_t cn_durations_bucket(cn_ns duration)
{
	uint32_t bucket = 0;

	while (duration > cn_durations_bound(bucket)) {
		bucket++;
	}
	return bucket;
}

/** Counts one duration. @role owner */
static inline void cn_durations_add(struct cn_durations *d, cn_ns duration)
{
	const uint32_t bucket = cn_durations_bucket(duration);

	CN_FIGURE_ADD(d->count[bucket], 1);
	CN_FIGURE_ADD(d->sum_ns, duration);
}

/** @return a private copy of a histogram that is being written. @role any */
static inline struct cn_durations cn_durations_read(const struct cn_durations *d)
{
	struct cn_durations copy;

	copy.sum_ns = __atomic_load_n(&d->sum_ns, __ATOMIC_RELAXED);
	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		copy.count[i] = __atomic_load_n(&d->count[i], __ATOMIC_RELAXED);
	}
	return copy;
}

#endif
