/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures the share of a node's periodic heartbeats that is lost: a moving average over `window`
 * heartbeats. The sender counts them, so a time in which it did not run is no loss. Pure.
 */
#ifndef CN_LOSS_H
#define CN_LOSS_H

#include <stdbool.h>
#include <stdint.h>

/** From this loss on a path is doubtful, and lossy [%]. The window is two timeouts long, so one
 * outage that is too short to count as silence adds 33 % at most. */
#define CN_LOSS_DOUBTFUL_PCT 20u
#define CN_LOSS_LOSSY_PCT    50u

#define CN_LOSS_ONE (1u << 24)

/** So many missed heartbeats in a row, and then so many that arrive, were an outage. Loss that
 * matters seldom leaves such a run. */
#define CN_LOSS_OUTAGE_RUN 3u

enum cn_loss_class {
	CN_LOSS_SOUND,
	CN_LOSS_DOUBTFUL, /**< good enough to keep a member, but not to admit one */
	CN_LOSS_LOSSY
};

/** All zero: no heartbeat has arrived. */
struct cn_loss {
	uint32_t share;            /**< of CN_LOSS_ONE */
	uint32_t share_before_gap; /**< what `share` would be without the last long gap */
	uint16_t run;  /**< heartbeats that have arrived in a row since that gap; 0: none did */
	uint16_t beat; /**< the sender's count of periodic heartbeats, when it was last heard */
	bool begun;
};

/** @return the class of a loss. @role any */
static inline enum cn_loss_class cn_loss_class(uint8_t loss_pct)
{
	return loss_pct >= CN_LOSS_LOSSY_PCT      ? CN_LOSS_LOSSY
	       : loss_pct >= CN_LOSS_DOUBTFUL_PCT ? CN_LOSS_DOUBTFUL
						  : CN_LOSS_SOUND;
}

/** @return the share, of CN_LOSS_ONE, after so many more heartbeats were missed. @role any */
static inline uint32_t cn_loss_after(const struct cn_loss *l, uint64_t window, uint64_t missed)
{
	return CN_LOSS_ONE - (uint32_t)((CN_LOSS_ONE - l->share) * window / (window + missed));
}

/**
 * Counts a heartbeat that was not overtaken, and the periodic ones that were missed before it. A
 * gap above `longest` is no loss: the node was silent, or its count is corrupt.
 *
 * @role any
 */
static inline void cn_loss_count(
	struct cn_loss *l, uint64_t window, uint64_t longest, uint16_t beat, bool periodic)
{
	uint16_t sent = (uint16_t)(beat - l->beat);

	if (l->begun && sent != 0 && sent <= longest) {
		uint32_t missed = (uint32_t)sent - periodic;

		if (missed != 0) {
			l->run = missed >= CN_LOSS_OUTAGE_RUN;
			l->share_before_gap = l->share;
		} else if (l->run != 0 && l->run < CN_LOSS_OUTAGE_RUN) {
			l->run++;
		}
		l->share = cn_loss_after(l, window, missed);
		l->share = (uint32_t)(l->share * window / (window + periodic));
		l->share_before_gap =
			(uint32_t)(l->share_before_gap * window / (window + periodic));
	}
	l->beat = beat;
	l->begun = true;
}

/** Takes the last gap back once it has proved to be an outage. @role any */
static inline void cn_loss_excuse_outage(struct cn_loss *l)
{
	if (l->run == CN_LOSS_OUTAGE_RUN) {
		l->share = l->share_before_gap < l->share ? l->share_before_gap : l->share;
		l->run = 0;
	}
}

#endif
