/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses this node's ring from the matrix, and announces the choice in our heartbeats.
 *
 * A node sees only the rows of those that it hears, so it cannot work out everybody's ring. It
 * picks the best fully connected set that includes itself, without the nodes that have already
 * decided on a better one. The best set of all is seen whole by its members and is agreed first,
 * the best of the remaining nodes next, and so on.
 */
#ifndef CN_CHOOSE_H
#define CN_CHOOSE_H

#include "rings/base/time.h"

struct cn_detector;

/**
 * Updates `graph`, `choice`, `candidates`, and what our heartbeats say of them.
 *
 * @role owner; O(n^2), and the bounded search if paths are broken
 */
void cn_choose(struct cn_detector *d);

/** Updates `settles_for_less`, after the choice. O(n). @role owner */
void cn_choose_limit_wait(struct cn_detector *d, cn_ns now);

#endif
