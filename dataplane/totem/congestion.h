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
 * - `queueing` is 10 us to 10 ms, by who else uses the ring. No queue may exceed 0.4 s.
 * - A turn of the token can idle the path for one base, so four keep most of the rate. A hot ring
 *   with short messages does without that term.
 * - The *pipe* keeps the path busy: `rate * 2 * base`, or four for a rotation. Loss can take the
 *   rest of the window away, but the pipe only if that is shown to help (congestion_loss.h).
 * - A rotating token does not wait for lost frames, so an overflow raises its rate. If a hop takes
 *   over 250 us, then pipe <= `carried`, and the window grows to at most max(2 * `carried`, 128).
 *
 * @source Cardwell et al., "BBR: Congestion-Based Congestion Control", ACM Queue 14(5), 2016
 */
#ifndef CN_CONGESTION_H
#define CN_CONGESTION_H

#include "dataplane/totem/congestion_loss.h"
#include "dataplane/totem/totem.h"

/** Corosync's frames for a visit. Another flow's queue takes no window lower. */
#define CN_CONGESTION_VISIT 17u

/** A rotating token's frame announces in `node_id` its sender's `base_hop`, and above that the
 * window that loss allows it, or 0. */
#define CN_ANNOUNCED_NS           256u
#define CN_ANNOUNCED_HOP          0x7ffffu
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
	uint32_t least;        /**< its floor: Corosync's visit, or less if that takes too long */
	struct cn_congestion_loss loss;
	cn_ns round_base;  /**< the base of a round; 0: not measured yet */
	cn_ns base_hop;    /**< the newest base of a round or a rotation, divided by its hops */
	cn_ns empty_hop;   /**< one hop of the last sample, if the path was empty; else 0 */
	bool was_rotation; /**< that sample was a rotation, not a round */
	cn_ns loaded_rtt;  /**< smoothed time of the round trips that carried bulk data */
	bool is_loaded;    /**< the last round trip carried bulk data */
	bool has_queued;   /**< the last bulk data built a queue; only for the status */

	/* The rotating token. */
	uint32_t sent;         /**< frames of our last visit */
	uint32_t last_flight;  /**< frames of all members in the last rotation */
	uint32_t carried;      /**< most frames that a rotation has carried without heavy loss */
	uint32_t candidate;    /**< the next such number, unless heavy loss shows soon */
	uint32_t n_repairable; /**< rotations in a row without heavy loss */
	uint32_t duplicates;   /**< frames that have arrived twice since our last visit */
	uint32_t visit_window; /**< what announcements and heavy loss allow our next visit */
	bool rotation_drains;  /**< our last visit drained the path */

	/* The parked token. */
	uint32_t loaded_rounds; /**< rounds with bulk data since the path was last empty */
	uint32_t drain_rounds;  /**< rounds that still have to find the path empty */
};

/** Resets the window for the running ring's limits and features. @role owner of t */
void cn_congestion_start(struct cn_totem *t);

/** A round behind `flight` frames is complete; `timed_out`: we asked again. @role owner of t */
void cn_congestion_round(struct cn_totem *t, uint32_t flight, cn_ns rtt, bool timed_out);

/** @return the visits at which a frame is missing before it is requested. @role owner of t */
uint32_t cn_congestion_miss_count(const struct cn_totem *t);

/** Takes a frame's announcement. A member with an outdated, lower base would starve beside the
 * sender, and one with a larger window would spoil the sender's trial. @role owner of c */
static inline void cn_congestion_hear(struct cn_congestion *c, uint32_t word)
{
	const uint32_t window = word >> CN_ANNOUNCED_WINDOW_SHIFT;

	c->base_hop = CN_MAX(c->base_hop, (cn_ns)(word & CN_ANNOUNCED_HOP) * CN_ANNOUNCED_NS);
	c->visit_window = window != 0 ? CN_MIN(c->visit_window, window) : c->visit_window;
}

/** A visit has sent these frames. @role owner of c */
static inline void cn_congestion_sent(struct cn_congestion *c, uint32_t fresh, uint32_t retransmits)
{
	c->sent = fresh + retransmits;
	c->loss.retransmits += retransmits;
}

/**
 * A rotating token has come; its fcc and the ring's `cbl` are up to date. @role owner of t
 *
 * @param rotation how long it was away; 0: not timed
 * @param allowed  frames that flow control allows, retransmissions included
 * @return how many of those this visit may send; 0 only if none is allowed
 */
uint32_t cn_congestion_visit(
	struct cn_totem *t, const struct cn_token *tok, cn_ns rotation, uint32_t allowed);

#endif
