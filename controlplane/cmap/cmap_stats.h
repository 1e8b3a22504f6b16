/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The map of statistics. Values are computed when they are read; clients may write only
 * stats.clear.*. Tracking reports keys that come and go below a prefix, and changes of single keys,
 * which are polled now and then. Role control.
 */
#ifndef CN_CMAP_STATS_H
#define CN_CMAP_STATS_H

#include "controlplane/engines/map.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

struct cn_cmap_stats;

/** Where the values come from. @role control */
struct cn_cmap_stats_ops {
	/** Sets all values in m as they are now, and deletes those that are gone. */
	void (*refresh)(void *env, struct cn_map *m);
	/** stats.clear.WHAT was written. @return 0; -ENOENT: there is no such thing to clear */
	int (*clear)(void *env, const char *what);
	cn_ns (*now)(void *env);
};

/** @return 0; -ENOMEM. *ret untouched on failure. @role control */
CN_MUST_CHECK int cn_cmap_stats_open(
	const struct cn_cmap_stats_ops *ops, void *env, struct cn_cmap_stats **ret);

/** NULL is fine. @role control */
void cn_cmap_stats_close(struct cn_cmap_stats *s);

/** @return the map; lives as long as the object. @role control */
struct cn_map *cn_cmap_stats_map(struct cn_cmap_stats *s);

/** Looks at the values for those who track them. To be called now and then. @role control */
void cn_cmap_stats_poll(struct cn_cmap_stats *s);

/** @return false in a refresh that nobody reads or tracks: it may skip costly keys. @role control
 */
bool cn_cmap_stats_is_observed(const struct cn_cmap_stats *s);

#endif
