/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checkers: each reads a whole trace and reports violations by the name of the broken
 * predicate. They know the predicates and the trace, but not the code that made the trace.
 *
 * 1.1 to 7.2 are the specifications of extended virtual synchrony, X1 to X11 properties of our
 * implementation, L1 to L3 progress once faults have ended, B1 to B4 backpressure, P1 to P7 the
 * parked token, F1 to F4 failover. tests/sim/README.md lists them all.
 *
 * @source Moser, Amir, Melliar-Smith, Agarwal: Extended Virtual Synchrony, ICDCS 1994
 */
#ifndef CN_CHECK_H
#define CN_CHECK_H

#include "tests/sim/check/trace.h"

#include <stdbool.h>
#include <stdint.h>

/** Violations that are kept of one run; later ones are only counted. */
#define CN_CHECK_MAX 32u

/** One broken predicate. */
struct cn_violation {
	char id[8];     /**< "7.1", "X4" */
	uint32_t rec;   /**< record at which it was seen, or NONE */
	char text[200]; /**< what exactly */
};

/** What was found. */
struct cn_check {
	uint32_t n; /**< violations, kept or not */
	struct cn_violation v[CN_CHECK_MAX];
	uint32_t past_hole; /**< deliveries past a hole that were checked */
};

/** How many new frames the members of a ring may send. */
struct cn_check_rate {
	uint32_t window;       /**< all together in one rotation */
	uint32_t max_messages; /**< each at one visit */
};

/** Settings that the check of the token protocol needs. */
struct cn_check_limits {
	struct cn_check_rate raised; /**< after a synchronisation in which all members announced */
	struct cn_check_rate plain;  /**< before it, or if a member announces nothing */
	cn_ns lease;                 /**< of a parked token, in true time */
	cn_ns lateness; /**< most that a node acts after its timer; CN_NEVER: unbounded */
};

/** What is demanded once all faults have ended. */
struct cn_check_goal {
	const uint32_t *core; /**< [n_core] nodes that stay connected, ascending */
	uint32_t n_core;
	cn_ns healed;  /**< no fault among them from here on */
	cn_ns bound;   /**< time until they must be in one ring [ns] */
	cn_ns quiet;   /**< no client asked for anything from here on */
	cn_ns deliver; /**< time until everything asked for must be delivered [ns] */
	bool damaged;  /**< contents were damaged on the way: messages are not compared */
};

/** What is demanded beside slow readers. */
struct cn_check_readers {
	uint32_t slow_group; /**< the only group that has them */
	uint64_t bound;      /**< of a backlog [bytes] */
	uint64_t high;       /**< backlog at which its senders are to be stopped [bytes] */
	uint64_t overshoot;  /**< what may still arrive then [bytes] */
	cn_ns latency;       /**< longest that a message to another group may take */
};

/** What is demanded after one lasting fault. Times but `at` count from its beginning. */
struct cn_check_failover {
	uint32_t n_nodes;       /**< at most 64, with ids from 1 */
	const uint64_t *broken; /**< [n_nodes] bits of indices: to whom a path does not work */
	cn_ns at;               /**< the first ring has to be there by half of this */
	bool majority;          /**< a fully connected one exists */
	uint32_t dead;          /**< node whose daemon died; 0: none */
	cn_ns earliest;         /**< of the first new ring */
	cn_ns bound;            /**< of the majority's last */
	uint32_t changes; /**< most rings that the majority installs; 0: the fault is harmless */
	cn_ns lag;        /**< most that a node which is left out may keep its ring longer */
};

/** Notes a violation. */
void cn_check_fail(struct cn_check *c, const char *id, uint32_t rec, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/** True if a violation with this name is among those kept. */
bool cn_check_has(const struct cn_check *c, const char *id);

/** 1.2 to 1.4, 2.2, 3, 4, 5, 6.3, 7.1, 7.2. O(records), but for the members of SAFE messages. */
void cn_check_evs(const struct cn_trace *t, struct cn_check *ret);

/** 1.1, 2.3, 2.4, 6.1, 6.2: the events can be put into one order. O(records). */
void cn_check_graph(const struct cn_trace *t, struct cn_check *ret);

/** X1 to X9, P1 to P7: configurations, tokens, frames. O(records times members of a ring). */
void cn_check_order(
	const struct cn_trace *t, const struct cn_check_limits *limits, struct cn_check *ret);

/** X10: what clients see of groups, against a model of groups fed by the order. */
void cn_check_cpg(const struct cn_trace *t, struct cn_check *ret);

/** 2.1 and L1 to L3. */
void cn_check_live(
	const struct cn_trace *t, const struct cn_check_goal *goal, struct cn_check *ret);

/**
 * B1: backlogs are bounded. B2: other groups are not delayed. B3: every submitted message is
 * delivered. B4: no reader stays announced as slow.
 *
 * @param goal NULL: faults never end, and only the bound of B1 is checked
 */
void cn_check_backpressure(const struct cn_trace *t, const struct cn_check_readers *limits,
	const struct cn_check_goal *goal, struct cn_check *ret);

/**
 * F1: a fully connected majority, if there is one, has a ring in time and keeps it. F2: there is no
 * change without a fault. F3: a living node that is left out starts its change no later than the
 * others. F4: nobody is given up before its timeout, unless its daemon is known to have died.
 */
void cn_check_failover(
	const struct cn_trace *t, const struct cn_check_failover *goal, struct cn_check *ret);

#endif
