/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The moving average of stalls; see stall_meter.h.
 */
#include "dataplane/core/stall_meter.h"

#define WHOLE 1000000u

/** Averages in the time up to `until`, in which the share was `sample` [ppm]. */
static void advance(struct cn_stall_meter *m, cn_ns until, uint32_t sample)
{
	const uint64_t old_us = CN_STALL_AVERAGE / CN_US(1);
	uint64_t new_us;

	if (until <= m->at) {
		return;
	}
	new_us = cn_ns_min(until - m->at, CN_SEC(3600)) / CN_US(1); /* the product must fit */
	m->share = (uint32_t)((m->share * old_us + sample * new_us) / (old_us + new_us));
	m->at = until;
}

void cn_stall_meter_note(struct cn_stall_meter *m, cn_ns since, cn_ns now)
{
	if (now < since || now - since < CN_STALL_MIN) {
		return;
	}
	advance(m, since, 0);
	advance(m, now, WHOLE);
	m->sample_until = now + CN_STALL_SAMPLE_FOR;
}

uint32_t cn_stall_meter_percent(struct cn_stall_meter *m, cn_ns now)
{
	advance(m, now, 0);
	return m->share / (WHOLE / 100);
}
