/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs how knet's links change, in the form of libknet's lines, which administrators search for.
 * Called by the control loop.
 */
#ifndef CN_LINK_LOG_H
#define CN_LINK_LOG_H

#include "controlplane/config/conf.h"
#include "dataplane/transport/links.h"
#include "rings/base/ratelimit.h"

/** In one period so many lines are logged for each link to a node; the others are counted. */
#define CN_LINK_LOG_LINES  20u
#define CN_LINK_LOG_PERIOD CN_SEC(60)

/** What was logged of the links to one node. Each mask has a bit for each link. */
struct cn_link_log_node {
	uint32_t id;
	bool is_listed; /**< in the report that is being read */
	uint8_t up;
	uint8_t in_use;
	uint8_t lossy;
	uint32_t mtu[CN_LINKS_MAX];
	uint32_t down_count[CN_LINKS_MAX];
};

/** What has been logged. All zero at first. The fields are private. */
struct cn_link_log {
	struct cn_ratelimit limit;
	cn_ns now;            /**< of the report that is being read */
	uint32_t n_lines_max; /**< in this period */
	uint32_t mtu;
	uint32_t n_nodes;
	struct cn_link_log_node node[CN_NODES_MAX];
};

/**
 * Logs the differences between a report and the one before.
 *
 * @param conf for the link mode and the priorities
 * @role control
 */
void cn_link_log_report(struct cn_link_log *l, const struct cn_links_report *report,
	const struct cn_conf *conf, cn_ns now);

#endif
