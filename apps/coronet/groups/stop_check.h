/* SPDX-License-Identifier: BSD-3-Clause */
/* The judgement of `coronet ok-to-stop`, from one status. It does no I/O but its output. */
#ifndef CN_STOP_CHECK_H
#define CN_STOP_CHECK_H

#include "controlplane/status/status.h"

#include <stdio.h>

/** Ascending by severity. */
enum cn_stop_answer { CN_STOP_YES, CN_STOP_UNKNOWN, CN_STOP_NO };

struct cn_stop_question {
	struct cn_status_ids nodes; /**< to be stopped */
	/** Each member's votes, in the status's order; all 0 without quorum. */
	uint32_t votes[CN_NODES_MAX];
	uint32_t device_votes; /**< the quorum device's votes, if it casts any */
	uint64_t since_ns;     /**< earlier reports do not count: their replicas may hang by now */
};

/**
 * Tells whether the next ring has all members but the nodes, and keeps quorum, and whether every
 * group keeps its majority.
 *
 * @param s   valid, and of a ring that has been synchronised since q->since_ns
 * @param out gets a line for each objection, and for each doubt that blocks nothing
 * @return the answer
 * @role any
 */
enum cn_stop_answer cn_stop_check(
	const struct cn_status *s, const struct cn_stop_question *q, FILE *out);

/**
 * Answers while the ring keeps changing and no replica can report. The answer is never yes.
 *
 * @param silent the members that have failed meanwhile
 * @param crashed those of them whose daemon is known to have crashed
 * @return no, if a member has failed that is not to be stopped; else unknown
 * @role any
 */
enum cn_stop_answer cn_stop_check_unsteady(const struct cn_status_ids *silent,
	const struct cn_status_ids *crashed, const struct cn_stop_question *q, FILE *out);

#endif
