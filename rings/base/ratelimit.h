/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A rate limit for log lines: a burst of lines passes in each period, and the others are counted.
 * A period begins with the first line after the previous period has ended.
 */
#ifndef CN_RATELIMIT_H
#define CN_RATELIMIT_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** All zero at first. The fields are private. */
struct cn_ratelimit {
	cn_ns period_end;
	uint32_t n_admitted; /**< in this period */
	uint32_t n_omitted;  /**< since cn_ratelimit_take_omitted() last reported any */
};

/** Whether no period is running, so that the next line begins one. */
static inline bool cn_ratelimit_is_idle(const struct cn_ratelimit *r, cn_ns now)
{
	return now >= r->period_end;
}

/** Counts a line. @return true if the line is among the first `burst` of its period */
static inline bool cn_ratelimit_admit(
	struct cn_ratelimit *r, cn_ns now, cn_ns period, uint32_t burst)
{
	if (cn_ratelimit_is_idle(r, now)) {
		r->period_end = now + period;
		r->n_admitted = 0;
	}
	if (r->n_admitted < burst) {
		r->n_admitted++;
		return true;
	}
	r->n_omitted += r->n_omitted != UINT32_MAX;
	return false;
}

/**
 * Reports the omitted lines once, after their period has ended. Call it before
 * cn_ratelimit_admit(), which would begin the next period.
 *
 * @return how many lines were omitted; 0 while a period is running
 */
static inline uint32_t cn_ratelimit_take_omitted(struct cn_ratelimit *r, cn_ns now)
{
	uint32_t n = cn_ratelimit_is_idle(r, now) ? r->n_omitted : 0;

	r->n_omitted -= n;
	return n;
}

#endif
