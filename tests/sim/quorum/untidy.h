/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs with untidy faults: sequences of cuts, one-way loss of any share and rhythm, freezes, hung
 * control threads and reboots, spaced by fractions of totem.token. The nodes run votequorum.
 *
 *   untidy.c           what a seed means, and the faults
 *   plays/             fixed sequences of faults
 *   check_quorum.c     the predicates
 *   votes.c            votequorum
 *
 *   Q1  a node keeps quorum for at most 1.5 heartbeat intervals, and the time to form a ring, after
 *       others have gained it without that node. Not counted is the time in which the node does not
 *       run, or synchronises a ring with those others. A grantor's restart adds a timeout
 *   Q2  a node does not lose quorum while it is in a sound set that has the votes, unless another
 *       set gets the quorum. A directed play may name nodes that keep it in any case
 *   Q3  where all faults are one node's, no other node is left out
 *   Q4  a node with a lasting fault costs the others few changes and little time without a ring
 *   Q5  once the faults have ended, the ring is whole within a hold-down that fits the harm
 *   Q6  a daemon that has restarted keeps its first quorum, until the next fault
 *   Q7  while all rows are current, a node decides on a ring within a timeout and two intervals
 */
#ifndef CN_UNTIDY_H
#define CN_UNTIDY_H

#include "tests/sim/knet/knet_net.h"
#include "tests/sim/quorum/votes.h"
#include "tests/sim/sim.h"

struct cn_detector;

/** Which faults a run has. */
enum cn_untidy_kind {
	CN_UNTIDY_ANY,     /**< of all kinds, on any node and path */
	CN_UNTIDY_CASCADE, /**< one node loses its paths one by one, and is frozen in between */
	CN_UNTIDY_SPARE,   /**< nodes flap and return; then members fail */
	CN_UNTIDY_CULPRIT, /**< of all kinds, on one node and all its paths */
	CN_UNTIDY_LASTING, /**< one node has one kind of loss, or hangs, for most of the run */
	CN_UNTIDY_OUTAGES, /**< the switch fails, or a host is power-cycled, several times */
	CN_UNTIDY_N
};

/** Which option of votequorum a run has. */
enum cn_untidy_option {
	CN_UNTIDY_MAJORITY,
	CN_UNTIDY_WEIGHTS,
	CN_UNTIDY_WAIT_FOR_ALL,
	CN_UNTIDY_TWO_NODE,
	CN_UNTIDY_TIE_LOWEST,
	CN_UNTIDY_TIE_HIGHEST,
	CN_UNTIDY_TIE_LIST,
	CN_UNTIDY_LAST_MAN,
	CN_UNTIDY_DOWNSCALE,
	CN_UNTIDY_DEVICE,
	CN_UNTIDY_OPTION_N
};

/** What the report counts. Those after LARGE are the exemptions, each a limit of the manual. */
#define CN_UNTIDY_MARKS(X)                                                                         \
	X(OVERLAP, "nodes that had quorum when a ring without them got it")                        \
	X(OUTVOTED, "nodes of a sound set that gave way to a ring with quorum")                    \
	X(LATENCY, "runs with the latency profile")                                                \
	X(DISTANT, "runs with hops of a millisecond or more")                                      \
	X(LARGE, "runs with more than 32 nodes")                                                   \
	X(RESTARTED, "Q1 allows a timeout more: a grantor had just restarted")                     \
	X(MERGED, "Q1 does not count: the two sides had installed one ring")                       \
	X(FROZEN, "Q1 does not count: the node was frozen, or its control thread hung")            \
	X(DEVICE, "Q1 does not apply: a quorum device votes")                                      \
	X(TWO_QUORUMS, "Q1 does not apply: the option gives both sides a quorum")                  \
	X(SECOND_QUORUM, "Q2 does not apply: of two sides with quorum, the older one kept it")     \
	X(RIVAL_BROKEN, "Q2 excuses: a fault broke the set that the node gave way to")             \
	X(RIVAL_LEFT, "Q2 excuses: a node of that set left it for a better one")                   \
	X(ACCUSED, "Q2 excuses: a consensus timeout on a faulty path blamed a sound node")         \
	X(UNVOTED, "Q2 excuses: the chosen set did not get the device's vote")                     \
	X(LOWERED_LATE, "Q2 excuses: last_man_standing had not lowered the quorum on all members") \
	X(TIE_UNKNOWN, "Q2 excuses: the tie breaker was not the first listed, or had no quorum")   \
	X(MISJUDGED, "Q3 excuses: the lossy node's other paths looked sound")                      \
	X(WITHDREW, "Q3 excuses: a minority withdrew before its ring had formed")

#define CN_UNTIDY_MARK(name, text) CN_SEEN_##name,
enum cn_untidy_mark { CN_UNTIDY_MARKS(CN_UNTIDY_MARK) CN_SEEN_N };

/** Kinds of packets that a path can lose while it carries the others. */
enum cn_untidy_filter { CN_FILTER_HEARTBEATS, CN_FILTER_JOINS, CN_FILTER_TOKENS, CN_FILTER_N };

/** What has become of a rival set. */
enum cn_rival_fate {
	CN_RIVAL_INTACT,
	CN_RIVAL_BROKEN, /**< one of its nodes refused another, to which it has a faulty path */
	CN_RIVAL_LEFT    /**< one of its nodes turned to a better set, while faults overlapped */
};

/** A set with the votes on which a node's sound peer has decided, and which lacks the node. */
struct cn_rival {
	uint64_t nodes;          /**< 0: there is none */
	cn_ns from, until;       /**< when that choice was first and last seen */
	enum cn_rival_fate fate; /**< in that time */
};

/** What the predicates remember of one node. */
struct cn_untidy_node {
	uint64_t outvoted_by; /**< the newest ring that had quorum without it, after its own */
	cn_ns outvoted_for;   /**< running time for which it has kept quorum since */
	bool unleased;        /**< that ring has no daemon that the node has shared its own with */
	bool merged;          /**< the node has since installed a ring with that ring's members */
	bool frozen;          /**< or has not run for some of that time */
	uint64_t quorum_seq;  /**< the last ring in which it had quorum */
	uint64_t missed_seq;  /**< the newest ring that had quorum without it */
	uint64_t choice; /**< the set with the votes that it chooses, or has resigned from; or 0 */
	bool decided;    /**< on that set */
	cn_ns undecided_for; /**< while all rows were current */
	struct cn_rival rival;
	uint32_t needed;    /**< most votes that a member took for a quorum, while its ring ran */
	cn_ns withdrew_at;  /**< 0 once it has a view with all sound nodes again */
	cn_ns accused_at;   /**< it was last on the failed list at the other end of a faulty path */
	cn_ns believed_at;  /**< the same for a path without a fault */
	cn_ns lost_at;      /**< it last lost quorum */
	cn_ns wronged_at;   /**< it lost a quorum that a sound set would have had; 0: no */
	cn_ns rejoined_at;  /**< it gained quorum in the whole ring, when no fault was left */
	uint32_t changes;   /**< of its ring since the first fault */
	cn_ns ringless_for; /**< time without a ring since the first fault */
};

struct cn_untidy {
	struct cn_sim *sim;
	struct cn_rng rng;
	enum cn_untidy_kind kind;
	enum cn_untidy_option option;
	uint32_t culprit;   /**< index of the node that has all faults, in runs that have one */
	uint64_t keepers;   /**< a bit for each index of a node that must not lose quorum now */
	uint64_t misjudged; /**< the same for nodes left out for a culprit that looked sound */
	cn_ns begin, end;   /**< of the faults */
	cn_ns whole_within; /**< of their end */
	cn_ns struck_at;    /**< when the last fault began */
	/** By two indices: from when the path has no fault. By one index twice: the node. */
	cn_ns sound_from[CN_VOTES_NODES_MAX][CN_VOTES_NODES_MAX];
	struct cn_untidy_node node[CN_VOTES_NODES_MAX];
	cn_ns filtered_until[CN_VOTES_NODES_MAX][CN_VOTES_NODES_MAX][CN_FILTER_N];
	uint64_t *marks; /**< [CN_SEEN_N] */
	struct cn_votes votes;
	struct cn_knet_net_conf knet; /**< used by the runs that have knet below Totem */
};

/** Draws a run and plays it. The result is in u->sim->check. u: zeroed but for `marks` */
void cn_untidy_run(struct cn_untidy *u, uint64_t seed);

/* Faults. Each begins now, and ends after `length`. Nodes are given by index. */

/** One direction of a path loses this percentage of its packets. */
void cn_untidy_lose(struct cn_untidy *u, uint32_t from, uint32_t to, uint32_t pct, cn_ns length);

/** One direction of a path loses all packets of one kind, as heavy loss can by chance. */
void cn_untidy_filter(
	struct cn_untidy *u, uint32_t from, uint32_t to, enum cn_untidy_filter kind, cn_ns length);

/** @return true if a packet that has reached this node is lost in that way. */
bool cn_untidy_is_filtered(
	const struct cn_untidy *u, uint32_t to, const uint8_t *data, uint32_t len);

/** The node is not scheduled. */
void cn_untidy_freeze(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** The node's control thread hangs. */
void cn_untidy_hang(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** The daemon is killed, and its watcher tells the nodes that it reaches. */
void cn_untidy_kill(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** Watches the run from now on, for Q1 to Q7. */
void cn_check_quorum_begin(struct cn_untidy *u);

/** The state of a node's detector may have changed. */
void cn_check_quorum_detector(struct cn_untidy *u, const struct cn_detector *d);

/** The last fault has begun: runs until the ring is whole, or should be. */
void cn_check_quorum_end(struct cn_untidy *u);

#endif
