/* SPDX-License-Identifier: BSD-3-Clause */
/* The series of /metrics for groups of replicas, and for each replica on any node. */
#ifndef CN_METRICS_REPLICAS_H
#define CN_METRICS_REPLICAS_H

#include "controlplane/status/status.h"

#include <stdio.h>

/** Writes them for a valid status. @role any */
void cn_metrics_replicas_print(const struct cn_status *s, FILE *out);

#endif
