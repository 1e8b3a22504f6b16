/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Admits the nodes of a large cluster in batches. Daemons that are started together appear one by
 * one, and a ring for each would cost every node work in proportion to n^2. So while daemons keep
 * appearing and others are still missing, a ring that has no fault does not grow, and leaves its
 * news to the periodic heartbeats. A ring of several nodes that can gain quorum does not wait.
 */
#ifndef CN_ARRIVALS_H
#define CN_ARRIVALS_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;

/** All zero: no batch is open. */
struct cn_arrivals {
	cn_ns first_at, until;
	bool awaited; /**< the ring waits for the batch to close */
};

/** A JOIN of the node with this index, or our own. Nobody keeps a chosen node waiting. @role owner
 */
void cn_arrivals_on_join(struct cn_detector *d, uint32_t idx);

/** Sets `awaited`, after the choice. O(n). @role owner */
void cn_arrivals_judge(struct cn_detector *d, cn_ns now);

#endif
