/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs when the quorum device's vote is missing, and when it returns. A cluster keeps its quorum
 * without that vote, so nothing else would show the loss. Called by the control loop.
 */
#ifndef CN_DEVICE_LOG_H
#define CN_DEVICE_LOG_H

#include "controlplane/status/status.h"
#include "rings/base/time.h"

/** The vote is missing for a moment at each start and change of the ring. This limits the rate. */
#define CN_DEVICE_LOG_DELAY CN_SEC(5)

/** What has been logged. All zero at first. The fields are private. */
struct cn_device_log {
	cn_ns missing_since; /**< 0: the vote is not missing */
	bool is_logged;
};

/** Call it with each status. @role control */
void cn_device_log_look(struct cn_device_log *l, const struct cn_status *s);

#endif
