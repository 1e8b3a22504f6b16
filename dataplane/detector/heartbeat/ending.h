/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The end of another node's daemon. Corosync keeps its quorum if a crashed daemon is back within
 * its timeouts. So a patient ring that needs the node's votes treats it as silent instead.
 */
#ifndef CN_ENDING_H
#define CN_ENDING_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;

/** The incarnation that we knew has ended. Its packets may still be under way. @role owner */
void cn_ending_take(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now);

/** A notice says that a daemon has ended. A crash waits while quorum needs it. @role owner */
void cn_ending_hear(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now);

/** Takes the crashes whose nodes have fallen silent, or are no longer needed.
 * @return true if there was one, so that our row is outdated. @role owner */
bool cn_ending_review(struct cn_detector *d, cn_ns now);

#endif
