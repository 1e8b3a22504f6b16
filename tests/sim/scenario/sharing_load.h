/* SPDX-License-Identifier: BSD-3-Clause */
/* Floods and short messages on one simulated ring, and what each of them gets. */
#ifndef CN_SHARING_LOAD_H
#define CN_SHARING_LOAD_H

#include "tests/sim/sim.h"

/** How the senders' windows are set. */
enum cn_sharing_window {
	CN_SHARING_CONTROLLED,
	CN_SHARING_UNCONTROLLED, /**< `congestion_control: no` */
	CN_SHARING_BY_HAND,      /**< that, with max_messages 12 and window_size 36 */
	CN_SHARING_COROSYNC      /**< that, with Corosync's 17 and 50 */
};

/** Who floods. The short messages come from node 1. */
enum cn_sharing_flood { CN_FLOOD_OWN, CN_FLOOD_OTHER, CN_FLOOD_ALL, CN_FLOOD_N };

struct cn_sharing_setup {
	uint32_t n_nodes;
	enum cn_sharing_flood flood;
	uint32_t frames; /**< of the flood, while it is measured */
	struct cn_switch_conf links;
	uint32_t flood_len; /**< of its messages [bytes]; 0: 64 KiB */
	uint32_t n_short;   /**< short messages that are sent at once; 0: none ever */
	bool hot;

	/* These begin with the flood, when the ring knows a path without them. */
	cn_ns rtt; /**< 0: that of a LAN */
	uint32_t loss_ppm;
	uint32_t late_ppm; /**< packets that are up to 0.3 round trips late, and so are overtaken */
	cn_ns stall;       /**< the last node stops for so long, in a tenth of the time */
};

struct cn_sharing_result {
	double p50_us, max_us; /**< of short messages, until the last member has them */
	double mb_s;           /**< of all floods */
	double dropped;        /**< by the switch [% of the datagrams] */
	uint32_t new_rings;
	double unparked; /**< times that the parked token had to rotate, for each short message */
	bool gave_way;   /**< node 1 kept its window small for short messages */
	struct cn_check check; /**< the usual predicates */
};

/** The daemon's default settings, on a LAN. */
void cn_sharing_options(uint32_t n_nodes, bool hot, struct cn_sim_options *ret);

/** Forms a ring, floods it until its windows have settled, and then measures. */
void cn_sharing_play(const struct cn_sharing_setup *setup, enum cn_sharing_window window,
	struct cn_sharing_result *ret);

#endif
