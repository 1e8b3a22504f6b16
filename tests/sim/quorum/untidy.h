/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs with untidy faults: sequences of cuts, one-way loss of any share and rhythm, freezes, hung
 * control threads and reboots, spaced by fractions of totem.token. The nodes run votequorum.
 *
 *   untidy.c           what a seed means, and the faults
 *   operator.c         quorum that is forced by hand, and restarts with other files: Q12
 *   plays/             fixed sequences of faults
 *   check_fencing.c    safety: Q1
 *   check_quorum.c     availability: Q2 to Q11
 *   rates.c            availability where faults overlap
 *   votes.c            votequorum
 *
 *   Q1  a node has a ring without quorum, which is what sbd learns of, at most a lease and 1.5
 *       heartbeat intervals after others have gained quorum without it; in a directed play, mostly
 *       after just the intervals. Not counted is the time in which the node does not run, or
 *       synchronises a ring with those others. Where an option gives both sides the votes, the
 *       time counts while the two rings hear each other, until one yields
 *   Q2  a node does not lose quorum while it is in a sound set that has the votes, unless another
 *       set gets the quorum. A directed play may name nodes that keep it in any case
 *   Q3  where all faults are one node's, no other node is left out
 *   Q4  a node with a lasting fault costs the others few changes and little time without a ring
 *   Q5  once the faults have ended, the ring is whole within a hold-down that fits the harm
 *   Q6  a daemon that has restarted keeps its first quorum, until the next fault
 *   Q7  while all rows are current, a node decides on a ring within a timeout and two intervals
 *   Q8  pauses and outages within the patience cost no member and no quorum, nor do paths that
 *       the token does not take; nodes that return together after a longer outage all belong to
 *       the first quorum
 *   Q9  on a node that is held down dlm joins no group, and others wait for seconds; in one play
 *   Q10 an outage and its end are reported as no split brain
 *   Q11 a crashed daemon that returns within Corosync's patience is in every ring of the others,
 *       and they take it in no sooner than Pacemaker could be back; after a later return, no
 *       sooner than Corosync's links could be up
 *   Q12 whatever an operator has done to votes and files: once the network is sound, all nodes that
 *       still run are in one ring, and stay in it
 *
 * No node can know which paths are sound while faults of several nodes overlap. In such random runs
 * the cases of Q2 and Q6 are counted, and their rate has a ceiling.
 */
#ifndef CN_UNTIDY_H
#define CN_UNTIDY_H

#include "tests/sim/knet/knet_net.h"
#include "tests/sim/quorum/votes.h"
#include "tests/sim/sim.h"

struct cn_detector;

/** Ends the text of a violation that docs/reference/limits.md lists as a harm of heavy loss. */
#define CN_UNTIDY_HEAVY_LOSS ", beside heavy loss"

/** Which faults a run has. */
enum cn_untidy_kind {
	CN_UNTIDY_ANY,     /**< of all kinds, on any node and path */
	CN_UNTIDY_CASCADE, /**< one node loses its paths one by one, and is frozen in between */
	CN_UNTIDY_SPARE,   /**< nodes flap and return; then members fail */
	CN_UNTIDY_CULPRIT, /**< of all kinds, on one node and all its paths */
	CN_UNTIDY_LASTING, /**< one node has one kind of loss, or hangs, for most of the run */
	CN_UNTIDY_OUTAGES, /**< the switch fails, or a host is power-cycled, several times */
	CN_UNTIDY_BLIPS,   /**< any nodes pause, are cut off or restart, within their patience */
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
	CN_UNTIDY_OPTION_N,
	CN_UNTIDY_HEAVY_FIRST /**< only in plays: node 1 has more votes than all others */
};

/** What the report counts. Those after LARGE need not occur: figures and exemptions. */
#define CN_UNTIDY_MARKS(X)                                                                         \
	X(OVERLAP, "nodes that had quorum when a ring without them got it")                        \
	X(OUTVOTED, "nodes of a sound set that gave way to a ring with quorum")                    \
	X(RESUMED, "quorums that returned after they had yielded")                                 \
	X(YIELDED, "quorums that were suspended for a rival")                                      \
	X(PATIENT, "runs with Corosync's patience")                                                \
	X(MIXED, "runs with mixed patience")                                                       \
	X(LATENCY, "runs with the latency profile")                                                \
	X(DISTANT, "runs with hops of a millisecond or more")                                      \
	X(RATED, "runs with overlapping faults")                                                   \
	X(SAMPLES, "their heartbeat intervals with a sound majority")                              \
	X(OPERATED, "runs that go on with an operator")                                            \
	X(FORCED, "quorums that were forced by hand")                                              \
	X(OTHER_FILE, "restarts with another file")                                                \
	X(OUTDATED, "daemons that left for their config_version")                                  \
	X(LARGE, "runs with more than 32 nodes")                                                   \
	X(STALLED, "overlapping faults: intervals without a quorate ring beside a sound majority") \
	X(BLACKOUTS, "overlapping faults: runs in which all lost quorum beside a sound majority")  \
	X(WRONGED, "overlapping faults: losses of quorum against Q2 or Q6")                        \
	X(LEFT_OUT, "overlapping faults: running nodes that a ring with quorum left out")          \
	X(MERGED, "Q1 does not count: the two sides had installed one ring")                       \
	X(FROZEN, "Q1 does not count: the node was frozen, or its control thread hung")            \
	X(DEVICE, "Q1 does not apply: a quorum device votes")                                      \
	X(TWO_QUORUMS, "Q1 counts only while the sides hear each other: both have the votes")      \
	X(MISJUDGED, "Q3 excuses: the lossy node's other paths looked sound")                      \
	X(WITHDREW, "Q3 excuses: a minority withdrew before its ring had formed")

#define CN_UNTIDY_MARK(name, text) CN_SEEN_##name,
enum cn_untidy_mark { CN_UNTIDY_MARKS(CN_UNTIDY_MARK) CN_SEEN_N };

/** Kinds of packets that a path can lose while it carries the others. */
enum cn_untidy_filter {
	CN_FILTER_HEARTBEATS,
	CN_FILTER_JOINS,
	CN_FILTER_TOKENS,
	CN_FILTER_MULTICAST, /**< the heartbeats that are sent so */
	CN_FILTER_N
};

/** What the predicates remember of one node. */
struct cn_untidy_node {
	uint64_t outvoted_by; /**< the newest ring that had quorum without it, after its own */
	uint64_t winners;     /**< the members of that ring */
	cn_ns outvoted_for;   /**< running time since the first such ring */
	cn_ns split_for;   /**< running time with quorum while its ring hears another that has it */
	bool thawed_alone; /**< a play freezes it and cuts it off, which gives it the long bound */
	bool unleased;     /**< that ring has no daemon that the node has shared its own with */
	bool merged;       /**< the node has since installed a ring with that ring's members */
	bool frozen;       /**< or has not run for some of that time */
	uint64_t quorum_seq; /**< the last ring in which it had quorum */
	uint64_t missed_seq; /**< the newest ring that had quorum without it */
	bool decided;        /**< on a ring */
	cn_ns undecided_for; /**< while all rows were current */
	cn_ns withdrew_at;   /**< 0 once it has a view with all sound nodes again */
	cn_ns wronged_at;    /**< it lost a quorum that a sound set would have had; 0: no */
	cn_ns rejoined_at;   /**< it gained quorum in the whole ring, when no fault was left */
	cn_ns returns_at;    /**< its daemon has crashed, and starts then; 0 once it has rejoined */
	uint32_t has_met;    /**< the last of its daemons that has had a ring with others */
	uint32_t changes;    /**< of its ring since the first fault */
	cn_ns ringless_for;  /**< time without a ring since the first fault */
};

/** Most files of a run. */
#define CN_UNTIDY_FILES_MAX 8u

struct cn_untidy {
	struct cn_sim *sim;
	struct cn_rng rng;
	enum cn_untidy_kind kind;
	enum cn_untidy_option option;
	uint32_t culprit;   /**< index of the node that has all faults, in runs that have one */
	uint64_t keepers;   /**< a bit for each index of a node that must not lose quorum now */
	uint64_t losers;    /**< the same for nodes that give way to a ring which the play breaks */
	uint64_t together;  /**< the same for nodes that must not drop each other now */
	uint64_t misjudged; /**< the same for nodes left out for a culprit that looked sound */
	uint32_t n_flaps;   /**< of the culprit, in a run with a lasting fault */
	bool directed;
	bool is_operated;     /**< an operator has begun, so only Q12 and `keepers` apply */
	bool sole_quorum;     /**< disjoint rings must not both report it, however briefly */
	bool blackout;        /**< all nodes have been without quorum beside a sound majority */
	uint64_t last_quorum; /**< members of the last view with quorum */
	cn_ns timeout;        /**< for which the whole ring keeps a silent node */
	cn_ns begin, end;     /**< of the faults */
	cn_ns whole_within;   /**< of their end */
	cn_ns struck_at;      /**< when the last fault began */
	/** The last period in which a path lost most of its packets, but not all. */
	cn_ns lossy_from, lossy_until;
	/** By two indices: from when the path has no fault. By one index twice: the node. */
	cn_ns sound_from[CN_VOTES_NODES_MAX][CN_VOTES_NODES_MAX];
	struct cn_untidy_node node[CN_VOTES_NODES_MAX];
	cn_ns filtered_until[CN_VOTES_NODES_MAX][CN_VOTES_NODES_MAX][CN_FILTER_N];
	uint64_t *marks; /**< [CN_SEEN_N] */
	struct cn_votes votes;
	uint32_t n_files;
	struct cn_votes_file file[CN_UNTIDY_FILES_MAX]; /**< [n_files] the oldest first */
	struct cn_knet_net_conf knet; /**< used by the runs that have knet below Totem */
};

static inline unsigned long ms(cn_ns time)
{
	return (unsigned long)(time / CN_MS(1));
}

static inline uint64_t all_nodes(const struct cn_untidy *u)
{
	return (1ul << u->sim->opt.n_nodes) - 1;
}

/** @return a time between these percentages of the time for which a silent node is kept. */
static inline cn_ns tokens(struct cn_untidy *u, uint32_t min_pct, uint32_t max_pct)
{
	cn_ns percent = u->timeout / 100;

	return cn_rng_range(&u->rng, min_pct * percent, max_pct * percent);
}

/** Draws a run and plays it. The result is in u->sim->check. u: zeroed but for `marks` */
void cn_untidy_run(struct cn_untidy *u, uint64_t seed);

/** @return the quorum section that has this option, for the nodes and weights of the run. */
struct cn_vote_conf cn_untidy_conf(const struct cn_untidy *u, enum cn_untidy_option option);

/** @return the time within which the ring is whole after any faults. */
cn_ns cn_untidy_longest_wait(const struct cn_untidy *u);

/** Begins a fault of any kind, on any node or path. */
void cn_untidy_draw_fault(struct cn_untidy *u);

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

/** The daemon is stopped in good order, if it runs. */
void cn_untidy_stop(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** The daemon of a patient ring is killed, and returns within the patience. Q11 applies.
 * is_reported: its watcher survives */
void cn_untidy_restart(struct cn_untidy *u, uint32_t idx, cn_ns length, bool is_reported);

/** From now on votes and files may be changed, which voids the premises of Q1 to Q11. */
void cn_operator_begin(struct cn_untidy *u);

/** Writes a newer file, which no node has yet. */
const struct cn_votes_file *cn_operator_write(struct cn_untidy *u, const struct cn_vote_conf *conf);

/** Stops the daemon, and starts it with this file after `length`. */
void cn_operator_restart(
	struct cn_untidy *u, uint32_t idx, const struct cn_votes_file *file, cn_ns length);

/** Q12: runs until the faults have ended, and the ring is whole or should be. */
void cn_operator_end(struct cn_untidy *u);

/** Goes on, in half of the runs, with an operator amid new faults. It draws from its own stream,
 * after all other verdicts, so it changes nothing of what a seed has meant until then. */
void cn_operator_play(struct cn_untidy *u, uint64_t seed);

/** Watches the run from now on, for Q1 to Q11. */
void cn_check_quorum_begin(struct cn_untidy *u);

/** The state of a node's detector may have changed. */
void cn_check_quorum_detector(struct cn_untidy *u, const struct cn_detector *d);

/** The last fault has begun: runs until the ring is whole, or should be. */
void cn_check_quorum_end(struct cn_untidy *u);

/** Q1: the node's view has come into effect. */
void cn_check_fencing_view(struct cn_untidy *u, uint32_t idx);

/** Q1: the node reports quorum, in a new view or after a suspension. */
void cn_check_fencing_claim(struct cn_untidy *u, uint32_t idx);

/** Q1: so much time has passed for the node. */
void cn_check_fencing_step(struct cn_untidy *u, uint32_t idx, cn_ns step);

#endif
