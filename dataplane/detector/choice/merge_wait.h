/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices that this node's ring is about to merge with a running one, so that clients join their
 * groups only afterwards. Corosync merges at once, and dlm relies on that: it cannot merge a
 * lockspace that a node has joined alone.
 */
#ifndef CN_MERGE_WAIT_H
#define CN_MERGE_WAIT_H

#include "rings/base/time.h"

struct cn_detector;

enum cn_merge_state {
	CN_MERGE_STARTING, /**< the detector has yet to run; then it waits to hear the peers */
	CN_MERGE_NONE,
	CN_MERGE_AWAITED,
	CN_MERGE_LATE,   /**< for longer than most programs can wait */
	CN_MERGE_OVERDUE /**< we are still held down, and clients do not wait for longer */
};

/** All zero at the daemon's start. */
struct cn_merge_wait {
	enum cn_merge_state state;
	cn_ns since;   /**< when the wait began */
	cn_ns ends_at; /**< if no merge has come by then; CN_NEVER while one is pending */
};

/** Updates d->merge_wait. O(n). @role owner */
void cn_merge_wait_judge(struct cn_detector *d, cn_ns now);

#endif
