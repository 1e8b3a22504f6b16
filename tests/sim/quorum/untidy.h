/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs with untidy faults: sequences of cuts, one-way loss of any share and rhythm, freezes, hung
 * control threads and reboots, spaced by fractions of totem.token. The nodes run votequorum.
 *
 *   untidy.c           what a seed means, and the faults
 *   untidy_directed.c  fixed sequences of faults
 *   check_quorum.c     the predicates
 *   votes.c            votequorum
 *
 *   Q1  a node keeps quorum for at most 1.5 heartbeat intervals, and the time to form a ring, after
 *       others have gained it without that node. Not counted is the time in which the node does not
 *       run, or synchronises a ring with those others
 *   Q2  a node does not lose quorum while it is in a sound set that has the votes, unless another
 *       set gets the quorum. A directed play may name nodes that keep it in any case
 *   Q3  where all faults are one node's, no other node is left out
 *   Q4  a node with a lasting fault costs the others few changes and little time without a ring
 *   Q5  once the faults have ended, the ring is whole within a hold-down that fits the harm
 *   Q6  a daemon that has restarted keeps its first quorum, until the next fault
 */
#ifndef CN_UNTIDY_H
#define CN_UNTIDY_H

#include "tests/sim/knet/knet_net.h"
#include "tests/sim/quorum/votes.h"
#include "tests/sim/sim.h"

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

/** What the predicates remember of one node. */
struct cn_untidy_node {
	uint64_t outvoted_by; /**< the newest ring that had quorum without it, after its own */
	cn_ns outvoted_for;   /**< running time for which it has kept quorum since */
	cn_ns wronged_at;     /**< it lost a quorum that a sound set would have had; 0: no */
	cn_ns rejoined_at;    /**< it gained quorum in the whole ring, when no fault was left */
	uint32_t changes;     /**< of its ring since the first fault */
	cn_ns ringless_for;   /**< time without a ring since the first fault */
};

struct cn_untidy {
	struct cn_sim *sim;
	struct cn_rng rng;
	enum cn_untidy_kind kind;
	enum cn_untidy_option option;
	uint32_t culprit;   /**< index of the node that has all faults, in runs that have one */
	uint32_t keepers;   /**< a bit for each index of a node that must not lose quorum now */
	cn_ns begin, end;   /**< of the faults */
	cn_ns whole_within; /**< of their end */
	cn_ns struck_at;    /**< when the last fault began */
	/** By two indices: from when the path has no fault. By one index twice: the node. */
	cn_ns sound_from[CN_VOTES_NODES_MAX][CN_VOTES_NODES_MAX];
	struct cn_untidy_node node[CN_VOTES_NODES_MAX];
	cn_ns worst_overlap; /**< the longest `outvoted_for` */
	struct cn_votes votes;
	struct cn_knet_net_conf knet; /**< used by the runs that have knet below Totem */
};

/** Draws a run and plays it. The result is in u->sim->check. u: zeroed */
void cn_untidy_run(struct cn_untidy *u, uint64_t seed);

/* Faults. Each begins now, and ends after `length`. Nodes are given by index. */

/** One direction of a path loses this percentage of its packets. */
void cn_untidy_lose(struct cn_untidy *u, uint32_t from, uint32_t to, uint32_t pct, cn_ns length);

/** The node is not scheduled. */
void cn_untidy_freeze(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** The node's control thread hangs. */
void cn_untidy_hang(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** The daemon is killed, and its watcher tells the nodes that it reaches. */
void cn_untidy_kill(struct cn_untidy *u, uint32_t idx, cn_ns length);

/** Watches the run from now on, for Q1 to Q6. */
void cn_check_quorum_begin(struct cn_untidy *u);

/** The last fault has begun: runs until the ring is whole, or should be. */
void cn_check_quorum_end(struct cn_untidy *u);

#endif
