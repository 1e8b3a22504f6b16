/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs what the failure detector knows: why each node has left a ring, and lasting faults of paths
 * and settings. Called by the control loop.
 */
#ifndef CN_DETECTOR_LOG_H
#define CN_DETECTOR_LOG_H

#include "controlplane/status/status.h"
#include "dataplane/detector/snapshot.h"
#include "rings/base/ratelimit.h"

/** At most so many lines are logged in one period; the others are counted. */
#define CN_DETECTOR_LOG_LINES  20u
#define CN_DETECTOR_LOG_PERIOD CN_SEC(60)
/** Most lines about paths, and about settings, each time that these change. */
#define CN_DETECTOR_LOG_FAULTS 4u

/** What has been logged. All zero at first. The fields are private. */
struct cn_detector_log {
	struct cn_ratelimit limit;
	struct cn_ratelimit stall_limit; /**< a stall is logged once a period while it lasts */
	cn_ns now;                       /**< of the call under way */
	cn_ns paused_at;                 /**< of the last pause that was logged */
	bool split, yields;       /**< in the last status: two rings have quorum; ours gives way */
	uint64_t paths, settings; /**< hashes of the faults that were logged last */
};

/**
 * Logs why a ring that is being installed has other members than the last.
 *
 * @param snap taken since the detector proposed this ring
 * @role control
 */
void cn_detector_log_change(struct cn_detector_log *l, const struct cn_snapshot *snap,
	const struct cn_status_change *change);

/** Logs the faults of a status if they are new. Call it with each status. @role control */
void cn_detector_log_faults(struct cn_detector_log *l, const struct cn_status *s);

#endif
