/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the nodes whose key differs from ours: datagrams that no key opens come from their
 * addresses, and no link to them is up. Called by the control loop.
 */
#ifndef CN_WRONG_KEY_H
#define CN_WRONG_KEY_H

#include "controlplane/status/status.h"
#include "dataplane/transport/links.h"
#include "rings/base/ratelimit.h"

/** A node is named until so long after its last such datagram, and logged at most so often. */
#define CN_WRONG_KEY_INTERVAL CN_SEC(60)

/** What has been seen. All zero at first. The fields are private. */
struct cn_wrong_key {
	struct cn_wrong_key_node {
		uint32_t id;
		uint64_t n_refused; /**< on all its links, at the last look */
		cn_ns until;        /**< it is named until then */
		struct cn_ratelimit log_limit;
	} node[CN_NODES_MAX]; /**< in the order of the report */
};

/**
 * Logs such nodes, and marks them in a status that has been collected.
 *
 * @param lagging the member that a key change waits for, which is marked too; 0: none
 * @role control
 */
void cn_wrong_key_look(struct cn_wrong_key *w, const struct cn_links_report *report,
	uint32_t lagging, cn_ns now, struct cn_status *s);

#endif
