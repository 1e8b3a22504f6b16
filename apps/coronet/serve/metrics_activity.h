/* SPDX-License-Identifier: BSD-3-Clause */
/* The series of what durable replicas measure: commits, times and elections. */
#ifndef CN_METRICS_ACTIVITY_H
#define CN_METRICS_ACTIVITY_H

#include "apps/coronet/status/fold.h"

#include <stdio.h>

/** A folded output has only the replicas of this node. @role any */
void cn_metrics_activity_print(const struct cn_status *s, enum cn_detail detail, FILE *out);

#endif
