/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Congestion control. Flow control (flow.h) protects the receivers' memory; this protects the path.
 * Frames beyond what the path carries wait in a queue, where every other message waits behind them.
 *
 * The congestion window bounds the frames in flight: those of one rotation, or those that a parked
 * holder has not seen acknowledged. Each round trip gives a rate, its frames divided by its time:
 *
 *     window = rate * max(2 * base + queueing, 4 * base)
 *
 * - `base` is the round trip of the empty path. Bulk data hides it, and a path can change, so bulk
 *   senders *drain* the path now and then: they send single frames for a few round trips.
 * - `queueing` is 10 us to 10 ms, by who else uses the ring.
 * - A turn of the token can idle the path for one base, so four keep most of the rate. A hot ring
 *   with short messages does without that term.
 * - The *pipe* keeps the path busy: `rate * 2 * base`, or four for a rotation. Loss can take the
 *   rest of the window away, but the pipe only if that is shown to help (congestion_loss.h).
 * - While heavy loss lowers the window, a rotation gets only what one has carried without it.
 * - Beyond a LAN, that also bounds a rotation's pipe, and twice as many bound the window's growth.
 *   Just after an outage the pipe has no such bound.
 *
 * On a *long path*, with a steady base above 2 ms, the window is fixed at that of flow control.
 * There a repair takes milliseconds, and only a large window keeps the rate meanwhile. A queue that
 * another flow keeps full is a long path too: a smaller window would only leave that flow the link.
 * Below 10 ms the formula still applies if the token rotates, or the fixed window overflows a
 * buffer.
 *
 * @source Cardwell et al., "BBR: Congestion-Based Congestion Control", ACM Queue 14(5), 2016
 */
#ifndef CN_CONGESTION_H
#define CN_CONGESTION_H

#include "dataplane/totem/congestion_loss.h"
#include "dataplane/totem/totem.h"

/** What a frame of a rotating token announces in `node_id`, from the lowest bit: its sender's
 * `base_hop`, whether its path is long, and the window that loss allows it, or 0. */
#define CN_ANNOUNCED_NS           256u
#define CN_ANNOUNCED_HOP          0x7ffffu
#define CN_ANNOUNCED_LONG         0x80000u
#define CN_ANNOUNCED_WINDOW_SHIFT 20u

/** Lives as long as a ring. */
struct cn_congestion {
	/* What a parked holder may do now. */
	uint32_t window; /**< frames that may be in flight */
	uint32_t burst;  /**< frames that it sends at once */
	bool is_shared;  /**< the queues are kept short for other clients' short messages */
	bool parks_late; /**< a slow link is shared, so the token keeps rotating for longer */
	bool gives_way;  /**< the ring is hot, so bulk data pauses for each short message */

	uint32_t delay_window; /**< frames that the formula allows */
	struct cn_congestion_loss loss;
	cn_ns round_base;  /**< the base of a round; 0: not measured yet */
	cn_ns base_hop;    /**< the newest base of a round or a rotation, divided by its hops */
	cn_ns late_hop;    /**< the shortest of the last `n_late` samples, for one hop */
	cn_ns worst_hop;   /**< the longest of those samples that had no timeout */
	uint32_t n_late;   /**< samples in a row on an empty path since the base was set */
	bool was_rotation; /**< those samples were rotations, not rounds */
	bool is_long_path;
	bool has_overflowed; /**< the fixed window overflowed a buffer, and loss still limits it */
	cn_ns loaded_rtt;    /**< smoothed time of the round trips that carried bulk data */
	bool is_loaded;      /**< the last round trip carried bulk data */
	bool has_queued;     /**< the last bulk data built a queue; only for the status */

	/* The rotating token. */
	uint32_t sent;         /**< frames of our last visit */
	uint32_t last_flight;  /**< frames of all members in the last rotation */
	uint32_t carried;      /**< most frames that a rotation has carried without heavy loss */
	uint32_t candidate;    /**< the next such number, unless heavy loss shows soon */
	uint32_t n_repairable; /**< rotations in a row without heavy loss */
	bool follows_outage;   /**< the token was late, and no flight has been confirmed since */
	uint32_t duplicates;   /**< frames that have arrived twice since our last visit */
	uint32_t heard_window; /**< the smallest window announced since our last visit */
	bool rotation_drains;  /**< our last visit drained the path */

	/* The parked token. */
	uint32_t loaded_rounds; /**< rounds with bulk data since the path was last empty */
	uint32_t drain_rounds;  /**< rounds that still have to find the path empty */
};

/** Resets the window for the running ring's limits and features. @role owner of t */
void cn_congestion_start(struct cn_totem *t);

/**
 * A round behind `flight` of our frames is complete.
 *
 * @param timed_out true if the holder had to ask again
 * @role owner of t
 */
void cn_congestion_round(struct cn_totem *t, uint32_t flight, cn_ns rtt, bool timed_out);

/**
 * Takes what a new frame of a rotating token announces. A member with an outdated, lower base would
 * starve beside the sender, so it takes the higher one, which its next sample bounds. And all obey
 * the smallest window, or the others' overflow would spoil one member's trial.
 *
 * @role owner of c
 */
static inline void cn_congestion_hear(struct cn_congestion *c, uint32_t word)
{
	const uint32_t window = word >> CN_ANNOUNCED_WINDOW_SHIFT;

	c->base_hop = CN_MAX(c->base_hop, (cn_ns)(word & CN_ANNOUNCED_HOP) * CN_ANNOUNCED_NS);
	c->is_long_path |= (word & CN_ANNOUNCED_LONG) != 0 && !c->has_overflowed;
	if (window != 0) {
		c->heard_window = CN_MIN(c->heard_window, window);
	}
}

/** A visit has sent these frames. @role owner of c */
static inline void cn_congestion_sent(struct cn_congestion *c, uint32_t fresh, uint32_t retransmits)
{
	c->sent = fresh + retransmits;
	c->loss.retransmits += retransmits;
}

/**
 * A rotating token has come, and the ring's `cbl` is up to date.
 *
 * @param tok      with its fcc repaired
 * @param rotation how long it was away; 0: not timed
 * @param allowed  frames that flow control allows, retransmissions included
 * @return how many of those this visit may send; 0 only if none is allowed
 * @role owner of t
 */
uint32_t cn_congestion_visit(
	struct cn_totem *t, const struct cn_token *tok, cn_ns rotation, uint32_t allowed);

#endif
