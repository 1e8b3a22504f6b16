/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cards' own counters as text, as JSON and as metrics. A daemon that publishes none, because it
 * is older or has another transport, counts as one without devices.
 */
#ifndef CN_XSTATS_OUTPUT_H
#define CN_XSTATS_OUTPUT_H

#include "apps/coronet/stats/pages.h"

#include <jansson.h>
#include <stdio.h>

/** Prints those of a port that are not zero, as xstats.NAME and member.N.xstats.NAME. @role any */
void cn_xstats_output_text(const struct cn_pages *pages, uint32_t port, FILE *out);

/** @return a new array with an object for each device of a port. @role any */
json_t *cn_xstats_output_json(const struct cn_pages *pages, uint32_t port);

/** Prints those of all ports in Prometheus's format; nothing if there are none. @role any */
void cn_xstats_output_metrics(const struct cn_pages *pages, FILE *out);

#endif
