/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the choice into the proposal that membership tries.
 *
 * The proposal grows only by agreement, so that all members try the same ring at the same time. It
 * shrinks as soon as it is no longer fully connected, so that a node which is left out gives its
 * ring up no later than the others. It does not shrink below a quorum that is still possible, nor
 * against a lease (lease.h).
 */
#ifndef CN_PROPOSE_H
#define CN_PROPOSE_H

#include "rings/base/time.h"

struct cn_detector;

/** Updates the nodes' `agreed` and `chosen`, and the ring's state. O(n). @role owner */
void cn_propose(struct cn_detector *d, cn_ns now);

#endif
