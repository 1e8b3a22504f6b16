/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures the share of time in which the poll thread should have run and did not. Such stalls hold
 * up the whole ring even if each is too short for a timeout. Pure.
 *
 * A sleeping thread notices a stall only by a missed deadline. So after a stall the thread wakes
 * often for a while, which makes the share accurate and costs a sound host nothing.
 */
#ifndef CN_STALL_METER_H
#define CN_STALL_METER_H

#include "rings/base/time.h"

/** A deadline that is missed by less is ordinary scheduling. */
#define CN_STALL_MIN CN_MS(30)
/** The share is a moving average with this time constant. */
#define CN_STALL_AVERAGE CN_SEC(5)
/** After a stall, the thread wakes at this interval for so long. */
#define CN_STALL_SAMPLE_INTERVAL CN_MS(10)
#define CN_STALL_SAMPLE_FOR      CN_SEC(2)

/** All zero at first. The fields are private. */
struct cn_stall_meter {
	cn_ns at;           /**< `share` is as of this time */
	cn_ns sample_until; /**< the thread wakes often until then */
	uint32_t share;     /**< [ppm] */
};

/** Counts a stall that began at `since` and ends now. @role data */
void cn_stall_meter_note(struct cn_stall_meter *m, cn_ns since, cn_ns now);

/** @return the share of the last seconds that were stalls [%]. @role data */
uint32_t cn_stall_meter_percent(struct cn_stall_meter *m, cn_ns now);

/** When the thread has to wake for the measurement; CN_NEVER: it need not. */
static inline cn_ns cn_stall_meter_deadline(const struct cn_stall_meter *m, cn_ns now)
{
	return now < m->sample_until ? now + CN_STALL_SAMPLE_INTERVAL : CN_NEVER;
}

#endif
