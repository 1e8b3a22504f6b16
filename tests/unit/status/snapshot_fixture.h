/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Constructs a failure detector's snapshot. Nodes have the ids 1 to n, and functions take ids.
 */
#ifndef CN_SNAPSHOT_FIXTURE_H
#define CN_SNAPSHOT_FIXTURE_H

#include "dataplane/detector/snapshot.h"

#include <string.h>

static struct cn_snapshot snap;

static inline struct cn_snapshot_node *node_of(uint32_t id)
{
	return &snap.node[id - 1];
}

/** What a node says of another. */
static inline struct cn_path *says(uint32_t id, uint32_t other)
{
	return &snap.path[(id - 1) * snap.n + other - 1];
}

/** n nodes in one ring, as one of them sees them at 500 s. */
static inline void sound_cluster(uint32_t n, uint32_t me)
{
	snap.at = CN_SEC(500);
	snap.interval_ns = CN_MS(300);
	snap.silence_ns = CN_SEC(3);
	snap.paused_at = 0;
	snap.n = n;
	snap.me = me - 1;
	for (uint32_t id = 1; id <= n; id++) {
		*node_of(id) = (struct cn_snapshot_node){.id = id,
			.state = CN_NODE_HEARD,
			.fresh = true,
			.head = {.nodeid = id, .flags = CN_HEARTBEAT_AGREED, .choice_votes = n}};
		for (uint32_t other = 1; other <= n; other++) {
			*says(id, other) = (struct cn_path){
				.flags = other == id ? 0
						     : CN_PATH_UNICAST | CN_PATH_HEARD |
							       CN_PATH_ACCEPTED | CN_PATH_CHOSEN};
		}
	}
}

/** The node has a ring of its own, and the others one without it. */
static inline void leave_out(uint32_t id)
{
	for (uint32_t other = 1; other <= snap.n; other++) {
		says(id, other)->flags &= (uint8_t)~CN_PATH_CHOSEN;
		says(other, id)->flags &= (uint8_t)~CN_PATH_CHOSEN;
		node_of(other)->head.choice_votes = other == id ? 1 : snap.n - 1;
	}
}

/** The receiver does not hear the sender. The local node then loses the sender's row. */
static inline void cut(uint32_t sender, uint32_t receiver)
{
	*says(receiver, sender) = (struct cn_path){0};
	if (receiver == snap.me + 1 && sender != receiver) {
		node_of(sender)->state = CN_NODE_SILENT;
		node_of(sender)->fresh = false;
		node_of(sender)->lost_at = snap.at - CN_SEC(4);
		memset(says(sender, 1), 0, snap.n * sizeof snap.path[0]);
	}
}

/** Nobody hears the node any more. */
static inline void lose(uint32_t id, enum cn_node_end end)
{
	leave_out(id);
	for (uint32_t other = 1; other <= snap.n; other++) {
		cut(id, other);
	}
	node_of(id)->end = end;
	node_of(id)->state = end == CN_END_NONE ? CN_NODE_SILENT : CN_NODE_ENDED;
}

#endif
