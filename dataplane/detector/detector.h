/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector, without any I/O. All configured nodes exchange heartbeats, members of the
 * ring or not, and each says whom it hears. From that matrix every node chooses its ring by the
 * same rule (clique.h), and proposes it to membership. The poll core drives it.
 *
 *   detector.c   settings, nodes and ring; the order of the work
 *   receive.c    what arrives; heartbeat.c has the packets
 *   listen.c     silence, loss (loss.h), pauses, and a control thread that hangs
 *   ending.c     a daemon that stops, crashes or restarts
 *   indirect.c   paths that a patient ring does without
 *   timeouts.c   what the members' different settings come to
 *   hold_down.c  how long a node that flaps stays out
 *   relation.c   the matrix as bitmaps
 *   accept.c     which paths are good enough, and whom to blame for the others
 *   choose.c     the choice of the ring, and the agreement on it
 *   lease.c      the bound on two sides with quorum; foresee.c counts the votes
 *   rival.c      which of two rings with quorum yields
 *   arrivals.c   a large cluster admits starting nodes in batches
 *   regroup.c    after an outage, a patient node waits for the rest of its last quorum
 *   rejoin.c     a patient daemon that starts stays alone for a while
 *   merge_wait.c clients join groups only after a merge that is about to come
 *   propose.c    what membership is told
 *   beat.c       sending heartbeats
 *   path_mtu.h   paths that carry only short packets
 *
 * @source docs/internals/protocol.md, "Failure detection"
 */
#ifndef CN_DETECTOR_H
#define CN_DETECTOR_H

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/detector/proposal.h"
#include "dataplane/detector/quorum_rule.h"
#include "rings/base/time.h"

struct cn_detector;

/** Settings; plain values. */
struct cn_detector_conf {
	uint32_t me;
	uint64_t incarnation; /**< differs at each start of the daemon; 0: there is no detector */
	cn_ns interval_ns;    /**< between two heartbeats */
	cn_ns patience_ns;    /**< a silent member is kept so long; at least the next */
	cn_ns short_patience_ns; /**< the same beside a node that announces no patience */
	cn_ns token_ns;          /**< a longer pause ends our ring; the unit of the hold-down */
	cn_ns link_delay_ns;     /**< the least time until a member that has failed is back */
	cn_ns start_delay_ns;    /**< Corosync's links take so long to come up; 0 without knet */
	bool follows_crash;      /**< the previous daemon on this host did not stop in order */
	bool multicast;    /**< the ring needs multicast, so a node must be heard that way too */
	bool counts_votes; /**< a ring keeps outsiders away only while it has quorum */
	uint8_t watch;     /**< enum cn_watch_flag, of this node's watcher */
	uint32_t votes;    /**< of this node; 1 if nobody counts them */
	uint64_t config_version;
	uint16_t digest[CN_HEARTBEAT_DIGESTS];
};

/** Sends a packet to n nodes, or with to[0] == CN_TO_ALL by multicast. It may be lost. */
typedef void (*cn_detector_send_fn)(
	void *env, const uint8_t *data, uint32_t len, const uint32_t *to, uint32_t n);

/** Counters; written by the owner. */
#define CN_DETECTOR_STATS(X)                                                                       \
	X(heartbeat_tx, "heartbeats sent")                                                         \
	X(heartbeat_rx, "heartbeats received")                                                     \
	X(dropped, "packets that were malformed, outdated, or from a node that is not configured") \
	X(drop_malformed, "of those, the malformed ones")                                          \
	X(drop_source, "of those, the ones from a node that is not configured")                    \
	X(drop_stale, "of those, heartbeats of an ended daemon, or compact for another node list") \
	X(lossy, "times the path from a node began to lose half of its heartbeats")                \
	X(withdrawn, "times this node gave its quorum up because too few nodes confirmed it")      \
	X(suspended, "times this node reported no quorum because another ring had it")             \
	X(control_hung, "times this node left the ring because its control thread hung")           \
	X(choices, "times the ring was chosen again")                                              \
	X(silent, "times a node was no longer heard")                                              \
	X(ended, "times a daemon was reported to have ended, or had restarted")                    \
	X(kept_out, "packets of other rings that were not allowed to end this one")                \
	X(probe_tx, "probes of a path's MTU and round-trip time sent")                             \
	X(probe_missed, "probes that did not arrive, though the short packet behind them did")     \
	X(split, "packets sent in segments because a path is too narrow for them")                 \
	X(reassembled, "packets received in segments")                                             \
	X(search_cut, "choices of a ring whose search reached its bound")

struct cn_detector_stats {
#define CN_DETECTOR_STAT(name, help) uint64_t name; /**< help */
	CN_DETECTOR_STATS(CN_DETECTOR_STAT)
#undef CN_DETECTOR_STAT
};

/** @return bytes of memory that cn_detector_init() wants; most is never touched. @role any */
size_t cn_detector_size(void);

/**
 * Makes a detector that knows no other node.
 *
 * @param mem [cn_detector_size()] zeroed; outlives the detector
 * @return the detector, at mem
 * @role control
 */
struct cn_detector *cn_detector_init(
	void *mem, const struct cn_detector_conf *conf, cn_detector_send_fn send, void *env);

/** Replaces the settings, but for `me` and `incarnation`. @role owner */
void cn_detector_reconf(struct cn_detector *d, const struct cn_detector_conf *conf);

/**
 * Sets the configured nodes. What is known of those that stay is kept.
 *
 * @param nodes [n] ids in any order, with or without this node; at most CN_NODES_MAX with it
 * @role owner
 */
void cn_detector_nodes(struct cn_detector *d, const uint32_t *nodes, uint32_t n);

/** A ring was installed. members: [n] ascending. @role owner */
void cn_detector_ring(struct cn_detector *d, struct cn_ring_id id, const uint32_t *members,
	uint32_t n, cn_ns now);

/** All members have installed this ring, so any of them may soon report quorum. @role owner */
void cn_detector_all_installed(struct cn_detector *d, uint64_t ring_seq);

/** The ring has ended, and membership tries what was chosen. @role owner */
void cn_detector_ring_down(struct cn_detector *d);

/**
 * A node that receives no frames leaves by itself, which blames it for any broken path to it.
 *
 * @return how long it should wait first: for the detector's choice if the other members lack
 *         the votes without it. Otherwise only a patient node waits: for the link delay if
 *         a member's heartbeats are missing too, or else for the time that it takes to tell. O(n)
 * @role owner
 */
cn_ns cn_detector_stay(const struct cn_detector *d);

/** This node has declared itself failed, so the others wait for none of its leases. @role owner */
void cn_detector_resign(struct cn_detector *d, cn_ns now);

/** A JOIN is sent or has arrived, with this failed list. nodes: [n] @role owner */
void cn_detector_on_failed_list(
	struct cn_detector *d, uint32_t from, const uint32_t *nodes, uint32_t n, cn_ns now);

/** This node sends a JOIN that proposes these members. nodes: [n] @role owner */
void cn_detector_on_own_join(struct cn_detector *d, const uint32_t *nodes, uint32_t n);

/** Says whether the ring has quorum, and which others would. rule: copied @role owner */
void cn_detector_quorum(struct cn_detector *d, const struct cn_quorum_rule *rule);

/** Whether our ring is about to merge with another. */
enum cn_merge_prospect {
	CN_MERGE_UNEXPECTED,
	CN_MERGE_SOON, /**< this node has just started, or peers have just held it down */
	CN_MERGE_LATER /**< the hold-down lasts; for a limited time */
};

/** dlm cannot merge a group that a node has joined apart from the others. @return what its joins
 * may wait for. @role owner */
enum cn_merge_prospect cn_detector_merge_prospect(const struct cn_detector *d);

/** @return how long an idle token may stay here, since a member's token timeout may be shorter
 * than ours; CN_NEVER if all have the same settings. O(n). @role owner */
cn_ns cn_detector_hold_limit(const struct cn_detector *d);

/** @return true if the ring goes on beside broken paths that its token does not take.
 * @role owner */
bool cn_detector_tolerates_paths(const struct cn_detector *d);

/** @return true if the control thread is to be pinged now; one ping at a time. @role owner */
bool cn_detector_ping(struct cn_detector *d);

/** The control thread has answered the ping. @role owner */
void cn_detector_on_pong(struct cn_detector *d);

/** Sets the share of time in which this node stalls, 0 to 100, for heartbeats. @role owner */
void cn_detector_stalled(struct cn_detector *d, uint32_t percent);

/** A packet for which cn_heartbeat_kind() is neither 0 nor a SEGMENT. @role owner */
void cn_detector_on_packet(struct cn_detector *d, const uint8_t *data, uint32_t len, cn_ns now);

/**
 * The transport knows for a fact that this node's daemon has ended, or has left the network. That
 * counts as a crash (ending.h), and the node may return with its next heartbeat.
 *
 * @return false if membership has to be told, since the node or a member sends no heartbeats
 * @role owner
 */
bool cn_detector_on_lost(struct cn_detector *d, uint32_t node, cn_ns now);

/** A token or PARK packet came from this node; it counts as a heartbeat. @role owner */
void cn_detector_on_traffic(struct cn_detector *d, uint32_t node, cn_ns now);

/**
 * A JOIN or MERGE DETECT came from this node.
 *
 * @param marked true if it has an enum cn_detector_mark
 * @return false if it is to be dropped: the node sends no heartbeats, and its attempts keep failing
 * @role owner
 */
bool cn_detector_on_membership(struct cn_detector *d, uint32_t node, bool marked, cn_ns now);

/**
 * May a packet of another ring from this node end ours? Not if the node sends heartbeats: then the
 * choice decides when it joins.
 *
 * @param ordered true for an ordered frame, which does not show what kind of node sent it
 * @return true if it may
 * @role owner
 */
bool cn_detector_admits(struct cn_detector *d, uint32_t node, bool ordered);

/** A node without heartbeats merges with any ring that it hears of.
 * @return true if no packet of Totem may go to other nodes yet; see rejoin.h. @role owner */
bool cn_detector_stays_alone(const struct cn_detector *d);

/**
 * To be called before anything else whenever the owner runs: takes note if it was not scheduled.
 *
 * @return true if that lasted for longer than conf.token_ns, so that what waits is outdated
 * @role owner
 */
bool cn_detector_wake(struct cn_detector *d, cn_ns now);

/**
 * @return true just after a pause. The owner then empties its receive queue before it calls
 *         cn_detector_on_time(), so that an old heartbeat is not taken for an answer to a new one.
 * @role owner
 */
bool cn_detector_is_catching_up(const struct cn_detector *d, cn_ns now);

/** To be called when cn_detector_deadline() has come. @role owner */
void cn_detector_on_time(struct cn_detector *d, cn_ns now);

/** @return when cn_detector_on_time() is due. @role owner */
cn_ns cn_detector_deadline(const struct cn_detector *d);

/** Tells the others that this daemon stops. Nothing is sent afterwards. @role owner */
void cn_detector_leave(struct cn_detector *d);

/** Fills in the proposal if it has changed since the last call. @return true if so @role owner */
bool cn_detector_propose(struct cn_detector *d, struct cn_proposal *ret);

/** @return true if the ring is to end: the proposal that replaces it was taken, or it was installed
 * without a proposed node. The owner asks in the step of each installation. @role owner */
bool cn_detector_ends_ring(const struct cn_detector *d);

/** @return false if neither of the two calls above would return true. @role owner */
bool cn_detector_has_news(const struct cn_detector *d);

/**
 * @return true if a node's multicast heartbeats are overdue while its unicast packets come. Our
 *         interface may have left the group then, and can join again before the node is lost.
 * @role owner
 */
bool cn_detector_misses_multicast(const struct cn_detector *d);

/** Asserts the invariants; cn_detector_on_time() does so after each change. O(n). @role owner */
void cn_detector_check(const struct cn_detector *d);

/** @return the counters, still the detector's. @role owner */
const struct cn_detector_stats *cn_detector_stats(const struct cn_detector *d);

#endif
