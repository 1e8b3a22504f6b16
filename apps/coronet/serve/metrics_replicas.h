/* SPDX-License-Identifier: BSD-3-Clause */
/* The series of /metrics for groups of replicas, and for each replica on any node. */
#ifndef CN_METRICS_REPLICAS_H
#define CN_METRICS_REPLICAS_H

#include "controlplane/status/replica_query.h"

#include <stdio.h>

/** Writes them for a valid status. @role any */
void cn_metrics_replicas_print(const struct cn_status *s, FILE *out);

/**
 * As cn_replica_query_next(), but skips a name that has come before. Names can differ in
 * unprintable bytes alone, and a series that came twice would be refused.
 *
 * @return false: there is none
 * @role any
 */
bool cn_metrics_replicas_next(const struct cn_status *s, struct cn_replica_group *g);

#endif
