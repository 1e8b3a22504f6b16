/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * After an outage, nodes and paths return one by one. The first ring with the votes would lack the
 * slowest node, and Pacemaker or dlm would fence it. Corosync's GATHER waits for such a node. So a
 * patient node that has lost quorum waits too, for half of its patience at most, until its choice
 * has all members of its last quorum whose daemons may still run.
 */
#ifndef CN_REGROUP_H
#define CN_REGROUP_H

#include "rings/base/time.h"

#include <stdbool.h>

struct cn_detector;

/** All zero: our choice would not gain quorum without a member of the last one. */
struct cn_regroup {
	cn_ns since;  /**< from when it would */
	bool awaited; /**< the ring does not grow yet */
};

/** Updates d->regroup, after the choice. O(n). @role owner */
void cn_regroup_judge(struct cn_detector *d, cn_ns now);

#endif
