/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Congestion control. Flow control (flow.h) protects the receivers' memory; this protects the path.
 * Frames beyond what the path carries wait in a queue, where every other message waits behind them.
 *
 * The congestion window bounds the frames in flight: those of one rotation, or those that a parked
 * holder has not seen acknowledged. It is what the path delivers in two base round trips and a
 * queueing delay that depends on who else uses the ring. Loss can lower it (congestion_loss.h).
 *
 * The base round trip is that of an empty path. A flood never shows it, and a path can change, so
 * floods drain the path now and then: they send single frames for a few round trips.
 *
 * @source Cardwell et al., "BBR: Congestion-Based Congestion Control", ACM Queue 14(5), 2016
 */
#ifndef CN_CONGESTION_H
#define CN_CONGESTION_H

#include "dataplane/totem/congestion_loss.h"
#include "dataplane/totem/totem.h"

/** What a round trip is measured on. */
enum cn_trip { CN_TRIP_ROUND, CN_TRIP_ROTATION, CN_TRIP_N };

/** The round trip of an empty path; 0: not measured yet. */
struct cn_base_trip {
	cn_ns least;
	cn_ns last; /**< the newest sample */
};

/** Lives as long as a ring. */
struct cn_congestion {
	uint32_t window; /**< of a parked holder, now [frames] */
	uint32_t burst;  /**< most that it sends at once */
	bool gives_way;  /**< a flood pauses for each short message, since a hop costs little */

	uint32_t delay_window; /**< what the round trips allow */
	struct cn_base_trip base[CN_TRIP_N];
	cn_ns loaded_rtt; /**< of the round trips that carried a flood, smoothed */
	struct cn_congestion_loss loss;

	uint32_t sent;          /**< frames of our last visit */
	uint32_t last_flight;   /**< of all members, in the last rotation */
	uint32_t duplicates;    /**< of frames, received since our last visit */
	bool was_light;         /**< that was at most one frame for each member */
	bool has_queued;        /**< the last flood built a queue */
	bool is_loaded;         /**< the last round trip carried a flood */
	bool rotation_drains;   /**< our last visit drained the path */
	uint32_t loaded_rounds; /**< since a round found the path empty */
	uint32_t drain_rounds;  /**< that still have to find it so */
};

/** Resets the window for the running ring's limits and features. @role owner of t */
void cn_congestion_start(struct cn_totem *t);

/** A round behind so many of our frames is complete. @role owner of t */
void cn_congestion_round(struct cn_totem *t, uint32_t flight, cn_ns rtt);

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
