/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What has gone wrong lately, from counters that only grow: each value minus its value one to two
 * minutes ago, so that old trouble is forgotten. Used by the control loop for the status page.
 * Pure. Role control.
 */
#ifndef CN_RECENT_ERRORS_H
#define CN_RECENT_ERRORS_H

#include "controlplane/status/status.h"
#include "ipc-shm/proto/shared.h"
#include "rings/base/stats_page.h"
#include "rings/base/time.h"

/** Most values that are watched. */
#define CN_RECENT_CAP 40u
/** Values are compared with those from one to two of these ago. */
#define CN_RECENT_WINDOW CN_SEC(60)

/** What has been seen. Zeroed: nothing. Treat the fields as private. */
struct cn_recent {
	cn_ns next; /**< when `before` is replaced */
	bool looked;
	uint64_t now[CN_RECENT_CAP];
	uint64_t last[CN_RECENT_CAP];
	uint64_t before[CN_RECENT_CAP];
};

/**
 * Looks at the counters; to be called about once a second.
 *
 * @param data the data plane's
 * @param memb membership's, for packets that came while it owned the ring
 * @param ipc  the clients'
 * @return nothing
 * @role control
 */
void cn_recent_look(struct cn_recent *r, const struct cn_stats_page *data,
	const struct cn_stats_page *memb, const struct cn_ipc_stats *ipc, cn_ns now);

/** Adds each counter that has grown to s->recent. @role control */
void cn_recent_collect(const struct cn_recent *r, struct cn_status *s);

#endif
