/* SPDX-License-Identifier: BSD-3-Clause */
/* Floods on one simulated path that may have several impairments at once. */
#ifndef CN_PATH_PLAY_H
#define CN_PATH_PLAY_H

#include "tests/sim/sim.h"

/** The ring, its clients and its network. Zero means that the path lacks that impairment. */
struct cn_path_setup {
	uint64_t seed;
	uint32_t n_nodes;
	uint64_t flooders;   /**< bits of indices */
	bool is_staggered;   /**< the first of them floods alone for a while */
	uint32_t short_rate; /**< short messages of node 1 [1/s] */
	bool hot;
	bool is_new; /**< the ring forms on this path; otherwise it has known a LAN before */

	struct cn_switch_conf links;
	cn_ns rtt;
	uint32_t n_far; /**< the last so many nodes are a second site; `rtt` is between the two */
	uint32_t loss_ppm;
	uint32_t burst_ppm; /**< all paths lose so much once, and then heal */
	cn_ns burst;
	cn_ns outage; /**< the last node hears nothing for so long in each period */
	cn_ns outage_period;
	uint32_t foreign_bytes; /**< another flow keeps up to so much in the bottleneck's queue */
};

struct cn_path_result {
	cn_ns time;        /**< of the measurement */
	double mb_s;       /**< of all floods, as the last node delivers them */
	double dropped;    /**< by the switch [% of the datagrams] */
	cn_ns short_p50;   /**< of the short messages; CN_NEVER: none was under way */
	bool is_same_ring; /**< no new ring has formed */
	bool lost_member;  /**< a ring has formed without some node */
	cn_ns silence;     /**< longest time without a delivery since the burst has ended */
};

/** @return how long the bottleneck, or the round trip, takes for the largest window */
cn_ns cn_path_window_time(const struct cn_path_setup *path);

/** @return the time in which a flood must have its rate after its start or a burst of loss */
cn_ns cn_path_allowance(const struct cn_path_setup *path);

/**
 * Plays a path. A fast one would carry millions of frames in the allowance, so the measurement
 * begins sooner if `windows` windows have been delivered. It lasts for twice as many, but at
 * most for twice the allowance, or a slow recovery would vanish in the mean.
 *
 * @param is_controlled false for nodes like Corosync's: the token rotates, with a window of 50
 *                      frames and 17 for a visit
 * @param check gets the violations of the usual predicates; NULL: they are not checked
 */
struct cn_path_result cn_path_play(const struct cn_path_setup *path, bool is_controlled,
	uint32_t windows, struct cn_check *check);

#endif
