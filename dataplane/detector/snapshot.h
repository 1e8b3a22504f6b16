/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A copy of what a failure detector knows, for those who report it: the status, `coronet diagnose`
 * and the log. Nothing in the protocol reads it. Pure.
 */
#ifndef CN_SNAPSHOT_H
#define CN_SNAPSHOT_H

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/detector/quorum_rule.h"
#include "rings/base/time.h"

struct cn_detector;

/** How a node's daemon has ended since the node last joined our ring. */
enum cn_node_end {
	CN_END_NONE,
	CN_END_STOPPED, /**< it said so itself */
	CN_END_DIED     /**< its watcher said so, or another daemon has replaced it */
};

/** What is known of a node at present. */
enum cn_node_state {
	CN_NODE_UNKNOWN, /**< no heartbeat has come since this daemon started */
	CN_NODE_HEARD,   /**< by unicast or multicast, so its row is known; this node too */
	CN_NODE_SILENT,
	CN_NODE_ENDED,
	CN_NODE_CLASSIC /**< it sends no heartbeats */
};

struct cn_snapshot_node {
	uint32_t id;
	enum cn_node_state state;
	enum cn_node_end end;
	bool fresh; /**< it was heard so lately that it is not about to fall silent */
	bool rival; /**< it has been claiming quorum for another ring than ours */
	/** Its daemon is known to have crashed; a patient ring may still wait. */
	bool has_crashed;
	uint16_t n_watch_probes; /**< that have come from its watcher; wraps */
	cn_ns unheard_ns;        /**< CN_NODE_HEARD: the age of its last packet */
	cn_ns lost_at;           /**< CN_NODE_SILENT, CN_NODE_ENDED: since when; 0: not known */
	cn_ns held_until;        /**< our ring does not accept it before */
	cn_ns rtt_ns; /**< from this node, without the cap of a path's; 0: not measured */
	struct cn_heartbeat_head head; /**< of its last heartbeat, however old; nodeid 0: none */
};

/** Only the first n nodes and n * n paths are ever touched. All zero: there is no detector. */
struct cn_snapshot {
	cn_ns at;
	cn_ns interval_ns, silence_ns; /**< between heartbeats; until a node is lost */
	cn_ns paused_at;               /**< when this node's last long pause ended; 0: never */
	bool stays_alone;              /**< this daemon is new, and waits for the link delay */
	uint32_t n;
	uint32_t me;                                /**< index of this node */
	struct cn_snapshot_node node[CN_NODES_MAX]; /**< [n] by ascending id */
	struct cn_path path[CN_NODES_MAX * CN_NODES_MAX];
};

/** @return what the node with index `row` says of that with index `column`. @role any */
static inline const struct cn_path *cn_snapshot_path(
	const struct cn_snapshot *s, uint32_t row, uint32_t column)
{
	return &s->path[row * s->n + column];
}

/** @return the index of a node; s->n if it is not configured. O(n). @role any */
static inline uint32_t cn_snapshot_index(const struct cn_snapshot *s, uint32_t id)
{
	uint32_t idx = 0;

	while (idx < s->n && s->node[idx].id != id) {
		idx++;
	}
	return idx;
}

/** Copies the detector's present knowledge. O(n^2). @role owner of d */
void cn_snapshot_take(const struct cn_detector *d, cn_ns now, struct cn_snapshot *ret);

#endif
