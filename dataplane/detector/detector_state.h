/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inside of a failure detector, shared by the files of this folder. Times are of this node's
 * clock, and 0 means never.
 */
#ifndef CN_DETECTOR_STATE_H
#define CN_DETECTOR_STATE_H

#include "dataplane/detector/choice/accept.h"
#include "dataplane/detector/choice/arrivals.h"
#include "dataplane/detector/choice/clique.h"
#include "dataplane/detector/choice/hold_down.h"
#include "dataplane/detector/choice/lease.h"
#include "dataplane/detector/choice/merge_wait.h"
#include "dataplane/detector/choice/regroup.h"
#include "dataplane/detector/choice/rejoin.h"
#include "dataplane/detector/choice/relation.h"
#include "dataplane/detector/choice/rival.h"
#include "dataplane/detector/detector.h"
#include "dataplane/detector/heartbeat/listen.h"
#include "dataplane/detector/heartbeat/loss.h"
#include "dataplane/detector/path_mtu/probe.h"
#include "dataplane/detector/path_mtu/segment.h"
#include "dataplane/detector/snapshot.h"
#include "rings/base/scale.h"

/** What kind of daemon a node ran when it was last heard. */
enum cn_detector_kind {
	CN_KIND_UNKNOWN,
	CN_KIND_WATCHED, /**< it sends heartbeats */
	CN_KIND_CLASSIC  /**< Corosync, or `failure_detection: classic` */
};

/** The state of the ring that was installed last. */
enum cn_ring_state {
	CN_RING_CURRENT,  /**< its members are the proposal */
	CN_RING_OUTDATED, /**< the proposal differs, so the ring is to end */
	CN_RING_DEAD,     /**< a member has restarted, or this node was paused: it ends anyway */
	CN_RING_DOWN      /**< membership tries the proposal */
};

/** How much of cn_detector_on_time() has to be done again; each includes the one before. */
enum cn_detector_work {
	CN_WORK_NONE,
	CN_WORK_REFRESH, /**< our row and the proposal; O(n) */
	CN_WORK_CHOOSE   /**< the choice; O(n^2 / 64) */
};

/** One configured node. This node has an entry too, whose row is what it says itself. */
struct cn_detector_node {
	uint32_t id;
	enum cn_detector_kind kind;
	cn_ns unicast_at, multicast_at; /**< when it was last heard that way; pauses move both */
	cn_ns heartbeat_at;             /**< when `head` and `row` arrived */
	cn_ns behind_since, behind_at;  /**< when a run of lower numbers began, and its last came */
	uint64_t ended;                 /**< an incarnation that has ended */
	uint64_t ring_incarnation;      /**< of its daemon in our last ring with it; 0: unknown */
	uint64_t left_seq;     /**< of our last ring with it, if we have one without it since */
	uint64_t outvoted_seq; /**< of our last ring without it that may have had quorum */
	uint64_t quorate_seq;  /**< of the last ring in which it said that it has quorum */
	cn_ns lost_at;         /**< when it ended, or was last heard before a silence */
	cn_ns restarted_at;    /**< when a new daemon was first heard that does not count yet */
	cn_ns rival_since;     /**< from when it has claimed quorum for another ring */
	enum cn_rival rival;
	enum cn_node_end end;    /**< of its daemon, since our last ring with it */
	bool member;             /**< of our last ring */
	bool agreed;             /**< in the last agreed choice, and not left out since */
	bool chosen;             /**< in our proposal */
	bool tried;              /**< membership tries to form a ring with it */
	bool has_crashed;        /**< by a notice, which only explains its silence; see ending.h */
	bool has_arrived;        /**< its daemon has been counted in a batch; see arrivals.h */
	bool awaits_answer;      /**< it may have missed our last heartbeat */
	uint16_t n_watch_probes; /**< from its watcher; only reported, and wraps */
	struct cn_loss loss;
	struct cn_hold_down hold_down;
	struct cn_lease lease;
	struct cn_probe_path probe;
	struct cn_heartbeat_head head;    /**< of its newest heartbeat; incarnation 0: none */
	uint64_t row_hash;                /**< of that heartbeat, while `row` is as it said; or 0 */
	struct cn_row_bits bits;          /**< derived from `row` */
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
	enum cn_ring_state ring;
	enum cn_ping_state ping;
	enum cn_standing standing;
	struct cn_merge_wait merge_wait;
	bool lacks_proposed;   /**< the ring was installed without a node of the proposal */
	bool resigned;         /**< no lease is renewed until the next ring */
	bool settles_for_less; /**< it has waited too long for a choice with the votes */
	bool drops_admission;  /**< as the last resort before it withdraws */
	bool joined_with_loss; /**< it accepted lossy paths to gain quorum, and still does */
	enum cn_detector_work work;
	struct cn_quorum_rule rule;
	struct cn_arrivals arrivals;
	struct cn_regroup regroup;
	struct cn_rejoin rejoin;
	struct cn_node_set choice;     /**< the ring that our heartbeats announce */
	struct cn_node_set awaited;    /**< whose leases we have waited for since the last ring */
	struct cn_node_set reachable;  /**< over a path that is not broken, accepted or not */
	struct cn_node_set candidates; /**< connected to us, and not taken by a better ring */
	struct cn_node_set indirect;   /**< members that need not be heard; see indirect.h */
	struct cn_node_set returning;  /**< outsiders that yield, and have only just been reached */
	bool has_unconfigured_members; /**< the ring has nodes that our node list lacks */
	bool row_unsent;               /**< our heartbeat has something new to say */
	bool proposal_untaken;         /**< the proposal has changed since it was last taken */
	bool misses_multicast;         /**< at the last periodic heartbeat */
	bool left;                     /**< the daemon stops, and sends nothing more */
	cn_ns silence_ns;              /**< a node that is not heard for so long is lost */
	cn_ns lease_ns;                /**< we hold no lease for longer */
	cn_ns stay_ns;                 /**< of the proposal that was last taken */
	cn_ns due_at;                  /**< of cn_detector_on_time() */
	cn_ns refresh_at;              /**< a silence, hold-down, lease or grace period ends */
	cn_ns renew_at;                /**< from then on a lease is to be asked for */
	cn_ns periodic_at;             /**< of the next periodic heartbeat */
	cn_ns sent_at;                 /**< of the last heartbeat */
	cn_ns broadcast_at;            /**< of the last one to all */
	cn_ns news_repaid_at;          /**< from then on a whole burst of news may be sent */
	cn_ns ran_at;                  /**< of the last cn_detector_on_time() */
	cn_ns asked_at;                /**< of the last heartbeat that asked for leases */
	cn_ns pinged_at;               /**< of the last ping to the control thread */
	cn_ns overdue_at;              /**< a member's heartbeat was last found to be overdue */
	cn_ns unbacked_at;             /**< when CN_STANDING_UNBACKED began */
	cn_ns merge_until;             /**< the grace period of a merging node waits until then */
	cn_ns withdrawn_at;            /**< when CN_STANDING_WITHDRAWN was due */
	cn_ns claimed_at;              /**< since when our clients are told that we have quorum */
	cn_ns minority_at;             /**< since when our choice would cost our quorum */
	cn_ns awake_at;                /**< the owner last ran */
	cn_ns resumed_at;              /**< its last pause ended */
	cn_ns catch_up_until;          /**< timers may wait for the receive queue to be emptied */
	cn_ns paused_at;               /**< its last pause of more than conf.token_ns ended */

	struct cn_heartbeat packet; /**< scratch */
	uint8_t bytes[CN_HEARTBEAT_MAX];
	uint32_t to[CN_NODES_MAX];
	struct cn_path_classes paths;
	struct cn_graph graph;
	struct cn_probes probes;
	struct cn_segments segments;
	struct cn_detector_node node[CN_NODES_MAX]; /**< [n] by ascending id */
};

/** @return the index of a node; d->n if it is not configured. O(log n). @role owner */
uint32_t cn_detector_index(const struct cn_detector *d, uint32_t id);

/** @return those of ids[n] that are configured. O(n log n). @role owner */
struct cn_node_set cn_detector_set_of(const struct cn_detector *d, const uint32_t *ids, uint32_t n);

/** @return the configured members of the ring. O(n). @role owner */
struct cn_node_set cn_detector_members(const struct cn_detector *d);

/** @return true if every member of the ring sends heartbeats. O(n). @role owner */
bool cn_detector_watches_all(const struct cn_detector *d);

/** Counts a dropped packet by its cause. @role owner */
void cn_detector_count_drop(struct cn_detector *d, enum cn_verdict verdict);

/** Sets or clears a flag in what our row says of a node. @role owner */
void cn_detector_say(struct cn_detector *d, uint32_t idx, enum cn_path_flag flag, bool on);

/** Sets or clears a flag in what our heartbeats say of this node. @role owner */
void cn_detector_announce(struct cn_detector *d, enum cn_heartbeat_flag flag, bool on);

/** Makes cn_detector_on_time() due at once, for at least this work. @role owner */
static inline void cn_detector_schedule(struct cn_detector *d, enum cn_detector_work work)
{
	d->work = CN_MAX(d->work, work);
	d->due_at = 0;
}

/** @return true if the node with index `row` says this of that with index `column`. @role owner */
static inline bool cn_detector_says(
	const struct cn_detector *d, uint32_t row, uint32_t column, enum cn_path_flag flag)
{
	return (d->node[row].row[column].flags & flag) != 0;
}

/** @return true if the node's newest heartbeat has one of these flags. @role owner */
static inline bool cn_detector_announces(const struct cn_detector *d, uint32_t idx, uint32_t flags)
{
	return (d->node[idx].head.flags & flags) != 0;
}

/** @return true if the node has agreed on its choice, and that is not tentative. @role owner */
static inline bool cn_detector_has_decided(const struct cn_detector *d, uint32_t idx)
{
	return cn_heartbeat_is_decided(&d->node[idx].head);
}

/** @return the votes of the node's choice, and one more if a tie goes to it. @role owner */
static inline uint64_t cn_detector_choice_votes(const struct cn_detector *d, uint32_t idx)
{
	return (uint64_t)d->node[idx].head.choice_votes +
	       cn_detector_announces(d, idx, CN_HEARTBEAT_CHOICE_WINS_TIE);
}

/** @return when the node was last heard in every way that the ring needs. @role owner */
static inline cn_ns cn_detector_heard_at(
	const struct cn_detector *d, const struct cn_detector_node *node)
{
	return d->conf.multicast ? cn_ns_min(node->unicast_at, node->multicast_at)
				 : node->unicast_at;
}

/** @return true if the node has said that its last ring has quorum. @role owner */
static inline bool cn_detector_has_quorum(const struct cn_detector_node *node)
{
	return node->quorate_seq != 0 && node->quorate_seq == node->head.ring.seq;
}

/** @return true if a member has installed a later ring than ours, and lost quorum. @role owner */
static inline bool cn_detector_gave_way(
	const struct cn_detector *d, const struct cn_detector_node *node)
{
	uint64_t ours = d->node[d->me].head.ring.seq;

	return node->member && node->head.ring.seq > ours && node->head.quorum_seq <= ours &&
	       !node->head.reports_quorum && !cn_detector_has_quorum(node);
}

/** @return true if the node is in our ring, or in the one that is being formed. @role owner */
static inline bool cn_detector_in_ring(const struct cn_detector_node *node)
{
	return node->member || node->chosen;
}

/** @return true if the provider has counted the votes of our newest ring. @role owner */
static inline bool cn_detector_is_counted(const struct cn_detector *d)
{
	return d->rule.ring_seq == (uint32_t)d->node[d->me].head.ring.seq;
}

/** @return true if our ring keeps outsiders away. One without quorum has more to gain than to
 * lose. @role owner */
static inline bool cn_detector_is_protected(const struct cn_detector *d)
{
	return d->rule.quorate || !d->conf.counts_votes;
}

/** @return true if extra heartbeats are rationed: in a large cluster, but not while a quorum
 * depends on quick agreement. @role owner */
static inline bool cn_detector_is_paced(const struct cn_detector *d)
{
	return cn_scale_is_large(d->n) && !(d->rule.quorate && d->conf.counts_votes);
}

/** @return the time between heartbeats while an answer is awaited, and the allowance for a late
 * heartbeat: an eighth of the interval. @role owner */
static inline cn_ns cn_detector_tick(const struct cn_detector *d)
{
	return d->conf.interval_ns / 8;
}

/** @return true if `at` is still to come; our row is then refreshed at that time. @role owner */
static inline bool cn_detector_awaits(struct cn_detector *d, cn_ns at, cn_ns now)
{
	d->refresh_at = now < at ? cn_ns_min(d->refresh_at, at) : d->refresh_at;
	return now < at;
}

#endif
