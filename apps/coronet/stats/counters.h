/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's counters from all of its pages, as one list of named values.
 */
#ifndef CN_COUNTERS_H
#define CN_COUNTERS_H

#include "apps/coronet/stats/pages.h"
#include "apps/coronet/stats/render.h"

/** Receives a value. @param name dotted; valid during the call */
typedef void (*cn_counters_fn)(
	void *env, const char *name, enum cn_render_kind kind, uint64_t value);

/** Calls fn for each value of the data plane, of membership and of the clients. @role any */
void cn_counters_each(const struct cn_pages *pages, cn_counters_fn fn, void *env);

#endif
