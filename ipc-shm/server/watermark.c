/* SPDX-License-Identifier: BSD-3-Clause */
/* Watermarks of a client's backlog; see watermark.h. */
#include "ipc-shm/server/watermark.h"

#include "rings/base/bits.h"
#include "rings/base/limits.h"

/**
 * Largest distance of the high watermark from half of the bound [bytes]. A reader that sets its
 * group's pace hovers just below the watermark, and the slow-client timeout has to keep running.
 */
#define HIGH_MARGIN_MAX (256u * 1024u)

uint64_t cn_watermark_high(uint64_t bound)
{
	return bound / 2 + CN_MIN(bound / 32, HIGH_MARGIN_MAX);
}

enum cn_lag cn_watermark_lag(enum cn_lag before, uint64_t backlog, uint64_t bound)
{
	if (backlog >= cn_watermark_high(bound)) {
		return CN_LAG_FULL;
	}
	return before != CN_LAG_NONE && backlog >= bound / 16 * 7 ? CN_LAG_BEHIND : CN_LAG_NONE;
}

uint32_t cn_watermark_ring_share(uint64_t backlog, uint64_t bound, bool backpressure)
{
	uint64_t all = CN_SLOW_ALL;
	uint64_t from = backpressure ? bound / 8 * 5 : bound / 2;
	uint64_t span = CN_MAX(bound / 4 * 3 - from, 1u);
	uint64_t part;

	if (backlog <= from) {
		return 0;
	}
	/* Cubic, so gentle at first: the client may be waiting for its own message. */
	part = CN_MIN(backlog - from, span) * all / span;
	return (uint32_t)(part * part * part / (all * all));
}
