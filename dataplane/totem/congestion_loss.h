/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of congestion control (congestion.h) that answers loss. A switch with small buffers
 * drops frames before its queue shows as delay, so the window is halved when too many frames are
 * retransmitted, and grows slowly while few are.
 *
 * A bad cable loses the same share at any window. So loss that survives two halvings is taken as
 * the path's *background loss*: the window opens again, and only loss well above that counts.
 */
#ifndef CN_CONGESTION_LOSS_H
#define CN_CONGESTION_LOSS_H

#include <stdbool.h>
#include <stdint.h>

/** The smallest window that loss causes [frames]. */
#define CN_LOSS_WINDOW_MIN 4u

enum cn_congestion_loss_state {
	CN_LOSS_COUNTING,
	CN_LOSS_REPAIRING /**< the window was halved, and older frames are not stable yet */
};

/** Loss is counted in periods of some round trips. Shares are in units of 2^-16. */
struct cn_congestion_loss {
	uint32_t window;  /**< [frames] */
	uint32_t ceiling; /**< its upper bound */
	enum cn_congestion_loss_state state;

	uint32_t from;        /**< the period has the frames above this one */
	uint32_t until;       /**< CN_LOSS_REPAIRING: it ends when this one is stable */
	uint32_t retransmits; /**< in the period; the caller adds to it */
	uint32_t peak;        /**< most frames in flight in the period */

	uint32_t n_lossy;    /**< periods in a row that halved the window */
	uint32_t n_clean;    /**< periods in a row that raised it */
	uint32_t last_share; /**< lost in the period before */
	uint32_t background; /**< share that is lost at any window */
	uint32_t age;        /**< periods since `background` was put to the test */
};

/** Opens the window to `ceiling`; the frames above `stable` count. @role owner of l */
void cn_congestion_loss_init(struct cn_congestion_loss *l, uint32_t ceiling, uint32_t stable);

/**
 * Judges the retransmissions so far; to be called once in a round trip.
 *
 * @param flight frames that were in flight; 0 if they were too few to fill any buffer
 * @param stable all members have the frames up to here
 * @param seq    the highest frame
 * @return true if it has halved the window
 * @role owner of l
 */
bool cn_congestion_loss_update(
	struct cn_congestion_loss *l, uint32_t flight, uint32_t stable, uint32_t seq);

#endif
