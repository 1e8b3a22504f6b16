/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Members may have different timeouts, as while a setting is rolled out. They must still give a
 * silent node up together, or the first would give up the others too, for their delay. As in Totem,
 * the shortest timeout counts.
 */
#ifndef CN_TIMEOUTS_H
#define CN_TIMEOUTS_H

#include "rings/base/time.h"

struct cn_detector;

/** @return for how long our ring keeps a silent node. O(n). @role owner */
cn_ns cn_timeouts_silence(const struct cn_detector *d);

#endif
