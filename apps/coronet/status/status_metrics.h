/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status as gauges, which `coronet stats --prometheus` prints after the counters.
 */
#ifndef CN_STATUS_METRICS_H
#define CN_STATUS_METRICS_H

#include "controlplane/status/status_page.h"

/** Receives a gauge. @param name dotted, as the name of a counter */
typedef void (*cn_status_metrics_fn)(void *env, const char *name, uint64_t value);

/**
 * Calls fn for each gauge.
 *
 * @param s      has passed cn_status_check()
 * @param now_ns monotonic time
 * @role any
 */
void cn_status_metrics(
	const struct cn_status *s, uint64_t now_ns, cn_status_metrics_fn fn, void *env);

#endif
