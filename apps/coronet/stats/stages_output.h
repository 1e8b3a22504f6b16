/* SPDX-License-Identifier: BSD-3-Clause */
/* The histograms of dataplane/core/stage_times.h, for `coronet stats` and for Prometheus. */
#ifndef CN_STAGES_OUTPUT_H
#define CN_STAGES_OUTPUT_H

#include "apps/coronet/stats/counters.h"
#include "dataplane/core/latency.h"

#include <stdio.h>

/** Calls fn for each stage's count, sum, percentiles and cumulative buckets. @role any */
void cn_stages_output_each(const struct cn_latency *l, cn_counters_fn fn, void *env);

/** Writes one family of histograms. @param prefix selects stages by their dotted names @role any */
void cn_stages_output_metrics(const struct cn_latency *l, const char *prefix, FILE *out);

#endif
