/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inside of a failure detector, shared by the files of this folder. Times are of this node's
 * clock, and 0 means never.
 */
#ifndef CN_DETECTOR_STATE_H
#define CN_DETECTOR_STATE_H

#include "dataplane/detector/clique.h"
#include "dataplane/detector/detector.h"
#include "dataplane/detector/probe.h"
#include "dataplane/detector/segment.h"
#include "dataplane/detector/snapshot.h"

/** What kind of daemon a node ran when it was last heard. */
enum cn_detector_kind {
	CN_KIND_UNKNOWN,
	CN_KIND_WATCHED, /**< it sends heartbeats */
	CN_KIND_CLASSIC  /**< Corosync, Coronet 0.1.0, or `failure_detection: classic` */
};

/** What a loss adds to a node's penalty. From CN_PENALTY_FREE on, it waits before it may join. */
enum cn_penalty {
	CN_PENALTY_RESTART = 1,
	CN_PENALTY_ATTEMPT = 1, /**< it was tried, and the ring formed without it */
	CN_PENALTY_SILENCE = 3,
	CN_PENALTY_FREE = 3
};

/** One configured node. This node has an entry too, whose row is what it says itself. */
struct cn_detector_node {
	uint32_t id;
	enum cn_detector_kind kind;
	cn_ns unicast_at, multicast_at; /**< when it was last heard that way */
	cn_ns heard_since;              /**< without a break; 0: it is not heard */
	cn_ns row_at;                   /**< when `head` and `row` arrived */
	uint64_t ended;                 /**< an incarnation that has ended */
	cn_ns ended_at;
	enum cn_node_end end; /**< only reported */
	uint32_t penalty;
	cn_ns penalty_at; /**< of the last loss */
	cn_ns held_until; /**< no ring accepts it before, since an attempt has just failed */
	bool member;      /**< of our last ring */
	bool agreed;      /**< in the last choice that was agreed */
	bool chosen;      /**< in our proposal */
	bool tried;       /**< membership tries to form a ring with it */
	bool asks;        /**< it has not seen agreement, so it may have missed our heartbeat */
	struct cn_probe_path probe;
	struct cn_heartbeat_head head;    /**< of its newest heartbeat; incarnation 0: none */
	struct cn_path row[CN_NODES_MAX]; /**< what that says of each node, by index */
};

struct cn_detector {
	struct cn_detector_conf conf;
	cn_detector_send_fn send;
	void *env;
	struct cn_detector_stats stats;

	uint32_t n;           /**< nodes */
	uint32_t me;          /**< index of this one */
	uint16_t stall_flags; /**< only reported; see CN_HEARTBEAT_STALL_SHIFT */
	bool quorate;
	bool strangers;  /**< the ring has members that are not configured here */
	bool broken;     /**< a member has restarted, or we were paused: the ring is dead */
	bool dirty;      /**< the choice has to be made again */
	bool changed;    /**< our heartbeat has something new to say */
	bool unproposed; /**< the proposal has changed since it was last taken */
	bool ends_ring;  /**< the ring is not what is proposed */
	bool left;
	bool misses_multicast; /**< at the last periodic heartbeat */
	cn_ns due_at;          /**< of cn_detector_on_time() */
	cn_ns expires_at;      /**< a node will be silent then, or its hold-down ends */
	cn_ns periodic_at;     /**< of the next periodic heartbeat */
	cn_ns sent_at;         /**< of the last heartbeat */
	cn_ns awake_at;        /**< the owner last ran */
	cn_ns paused_at;       /**< its last long pause ended */

	struct cn_heartbeat packet; /**< scratch */
	uint8_t bytes[CN_HEARTBEAT_MAX];
	uint32_t to[CN_NODES_MAX];
	struct cn_graph graph;
	struct cn_probes probes;
	struct cn_segments segments;
	struct cn_detector_node node[CN_NODES_MAX]; /**< [n] by ascending id */
};

/** @return the index of a node; d->n if it is not configured. O(log n). @role owner */
uint32_t cn_detector_index(const struct cn_detector *d, uint32_t id);

/** @return true if the node is in our ring, or in the one that is being formed. @role owner */
static inline bool cn_detector_in_ring(const struct cn_detector_node *node)
{
	return node->member || node->chosen;
}

/** A node was lost, or could not join: it waits longer each time. @role owner */
void cn_choose_penalize(
	struct cn_detector *d, struct cn_detector_node *node, enum cn_penalty penalty, cn_ns now);

/**
 * To be called before a new ring's members are noted. A node that returns to the others drops its
 * penalties against them: it lost them because it was cut off itself.
 *
 * @param members [n] of the new ring
 * @role owner
 */
void cn_choose_forgive(struct cn_detector *d, const uint32_t *members, uint32_t n);

/**
 * @param since from when the node has been there without a break
 * @return the time before which our ring does not accept it
 * @role owner
 */
cn_ns cn_choose_held_until(
	const struct cn_detector *d, const struct cn_detector_node *node, cn_ns since);

/**
 * Decides whom this node accepts and which ring it wants, from the matrix as it is now. Updates our
 * row, the proposal, and `changed`, `unproposed`, `ends_ring` and `expires_at`.
 *
 * @role owner; O(n^2), and the bounded search if paths are broken
 */
void cn_choose(struct cn_detector *d, cn_ns now);

#endif
