/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rates and latencies of the last minutes, so that the live page has full charts when it is
 * opened. Pure.
 */
#ifndef CN_TIMELINE_H
#define CN_TIMELINE_H

#include "apps/coronet/stats/render.h"
#include "dataplane/core/senders.h"

/** Points that are kept. */
#define CN_TIMELINE_CAP 300u

/** The interval between two samples. */
struct cn_timeline_point {
	cn_ns at_ns; /**< its end */
	struct cn_render_rates rates;
	double latency_mean_us; /**< of delivery; 0: this node sent nothing */
	double latency_p99_us;  /**< interpolated within a bucket; 0 likewise */
	double latency_max_us;  /**< the bound of the highest bucket with a sample; 0 likewise */
};

/** The counters at one time. */
struct cn_timeline_sample {
	cn_ns at_ns; /**< 0: there is no sample */
	struct cn_render_sample totals;
	struct cn_senders senders;
	struct cn_durations delivery;
};

/** All zero at first. */
struct cn_timeline {
	uint64_t n_points; /**< ever added; point i is at i % the capacity */
	struct cn_timeline_point point[CN_TIMELINE_CAP];
	struct cn_timeline_sample previous;
	struct cn_timeline_sample latest;
};

/**
 * Takes a sample, and adds a point if it follows another.
 *
 * @param page NULL: the daemon is down, which leaves a gap
 * @role any
 */
void cn_timeline_add(struct cn_timeline *t, const struct cn_senders_page *page, cn_ns now);

/** @return what a member sent between the last two samples. @role any */
struct cn_render_flow cn_timeline_flow(const struct cn_timeline *t, uint32_t node);

#endif
