/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rates between two samples of the daemon's counters. No input and no output.
 */
#ifndef CN_RENDER_H
#define CN_RENDER_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

struct cn_senders;
struct cn_stats_page;

/** How a value of the page is to be read. */
enum cn_render_kind {
	CN_RENDER_COUNTER, /**< it only grows, but for a restart */
	CN_RENDER_GAUGE    /**< it is what it is now */
};

/** Values that `coronet top` looks at. */
struct cn_render_sample {
	uint64_t ns; /**< when [ns] */
	uint64_t rotations;
	uint64_t holder;   /**< node at which the token is parked; 0: it rotates */
	uint64_t messages; /**< delivered */
	uint64_t sent;     /**< messages of this node's clients */
	uint64_t rx_bytes;
	uint64_t tx_bytes;
	uint64_t retransmits; /**< frames sent again, and asked for again */
	uint64_t window_held;
	uint64_t window_size;
	uint64_t backlog; /**< bytes that wait for slow clients */
	uint64_t clients;
	uint64_t members;
};

/** What lies between two samples. */
struct cn_render_rates {
	double rotation_us; /**< mean time of a rotation of the token [us]; 0: none ended */
	double rotations;   /**< [1/s], as all below */
	double messages;
	double sent;
	double rx_bytes;
	double tx_bytes;
	double retransmits;
	double window_fill; /**< of the newer sample, 0 to 1 */
};

/** Takes a sample out of a page of counters; values that the page lacks stay. @role any */
void cn_render_sample(const struct cn_stats_page *p, struct cn_render_sample *ret);

/**
 * Rates. A counter that went back, as after a restart of the daemon, counts as standing still.
 *
 * @return rates; all 0 if no time lies between
 * @role any
 */
struct cn_render_rates cn_render_rates(
	const struct cn_render_sample *from, const struct cn_render_sample *to);

/** What one member sends between two looks [1/s]. */
struct cn_render_flow {
	double messages;
	double bytes;
};

/**
 * The same for one member of the ring.
 *
 * @param node its id
 * @param ns   between the two
 * @return rates; 0 for who was no member both times
 * @role any
 */
struct cn_render_flow cn_render_flow(
	const struct cn_senders *from, const struct cn_senders *to, uint32_t node, uint64_t ns);

#endif
