/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys stats.knet.handle.* and stats.knet.nodeN.linkL.*, with Corosync's names and types. They
 * are made from the transport's report, and those of a link come and go with it.
 */
#ifndef CN_LINK_STATS_H
#define CN_LINK_STATS_H

#include "controlplane/engines/map.h"
#include "dataplane/transport/links.h"

struct cn_link_stats_entry;

/** Which keys are set. All zero at first. The fields are private. */
struct cn_link_stats {
	struct cn_link_stats_entry *link; /**< [n] the own node's, then the report's rows */
	uint32_t n;
	struct cn_links_stats cleared; /**< the handle's counters when they were cleared */
};

/**
 * Brings the keys up to date. Without memory for added links it leaves those of all links as they
 * are, until a later call.
 *
 * @param me own node id, which has a link 0 to itself as in Corosync
 * @param m  the same map in each call
 * @role control
 */
void cn_link_stats_publish(struct cn_link_stats *s, const struct cn_links_report *report,
	uint32_t me, struct cn_map *m);

/** Makes the counters count from their values in this report. @role control */
void cn_link_stats_clear(struct cn_link_stats *s, const struct cn_links_report *report);

/** Frees what it holds; the keys stay. @role control */
void cn_link_stats_fini(struct cn_link_stats *s);

#endif
