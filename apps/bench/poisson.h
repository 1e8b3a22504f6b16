/* SPDX-License-Identifier: BSD-3-Clause */
/* The times of a Poisson process: messages that arrive at random, independently of each other. */
#ifndef CN_POISSON_H
#define CN_POISSON_H

#include "rings/base/time.h"

#include <math.h>
#include <stdint.h>

/** The same seed and rate give the same times. */
struct cn_poisson {
	uint64_t random; /**< begins as the seed */
	double rate;     /**< arrivals a second, above 0 */
	double at_ns;    /**< the latest arrival; begins as 0 */
};

/** @return the time of the next arrival, from the start of the process [ns]. @role any */
static inline cn_ns cn_poisson_next(struct cn_poisson *p)
{
	/* SplitMix64, whose sequences for neighbouring seeds are unrelated. */
	uint64_t x = p->random += UINT64_C(0x9e3779b97f4a7c15);

	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	x ^= x >> 31;
	p->at_ns -= log((double)((x >> 11) + 1) * 0x1p-53) * 1e9 / p->rate;
	return (cn_ns)p->at_ns;
}

#endif
