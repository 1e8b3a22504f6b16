/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The document /metrics. docs/reference/metrics.md lists the series; a released series keeps its
 * name, its type and its labels.
 */
#ifndef CN_METRICS_H
#define CN_METRICS_H

#include "apps/coronet/serve/reader.h"
#include "apps/coronet/status/fold.h"

#include <stdio.h>

/**
 * Writes the series; of a daemon that is down only coronet_up.
 *
 * @param detail CN_DETAIL_FOLDED makes /metrics/summary
 * @role any
 */
void cn_metrics_print(const struct cn_reader *r, enum cn_detail detail, cn_ns now, FILE *out);

#endif
