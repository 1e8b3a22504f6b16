/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The data plane's statistics page: the counters of the loop, the ordering core and the transport,
 * copied out a few times a second so that the hot counters stay in the core's own cache lines.
 */
#ifndef CN_STATS_H
#define CN_STATS_H

#include "dataplane/totem/totem.h"
#include "dataplane/transport/transport.h"
#include "rings/base/stats_page.h"
#include "rings/base/time.h"

struct cn_core_stats;
struct cn_detector_stats;
struct cn_pool_stats;

/** Between two updates. */
#define CN_STATS_INTERVAL CN_MS(200)

/** A snapshot to be published. */
struct cn_stats_source {
	const struct cn_core_stats *core;
	const struct cn_totem_stats *totem;
	const struct cn_transport_stats *transport;
	const struct cn_pool_stats *pool;
	const struct cn_detector_stats *detector; /**< NULL: there is none */
	const struct cn_ring *ring;               /**< NULL: none now */
};

/** Names all values. @role control, before the loop runs */
void cn_stats_init(struct cn_stats_page *p);

/** Publishes. @role data */
void cn_stats_update(struct cn_stats_page *p, const struct cn_stats_source *s, cn_ns now);

#endif
