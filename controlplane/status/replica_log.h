/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs how the replicas of all nodes change, by comparing each status with the one before. A
 * condition that passes between two of them, like most elections, leaves no line.
 */
#ifndef CN_REPLICA_LOG_H
#define CN_REPLICA_LOG_H

#include "controlplane/status/status.h"
#include "rings/base/ratelimit.h"

/** In one period so many lines are logged; the others are counted. Rollbacks are always logged. */
#define CN_REPLICA_LOG_LINES  60u
#define CN_REPLICA_LOG_PERIOD CN_SEC(60)

/** What was logged of a replica. */
struct cn_replica_logged {
	uint64_t key; /**< a hash of its group, node and process */
	uint64_t rollbacks;
	uint64_t n_refusal_lines;
	uint32_t reason;
	uint32_t warning;
	uint32_t condition; /**< enum cn_replica_condition */
};

/** All zero at first. The fields are private. */
struct cn_replica_log {
	struct cn_ratelimit limit;
	struct cn_ratelimit refusal_limit; /**< apart, so that strangers cannot hide a change */
	uint32_t n;
	struct cn_replica_logged replica[CN_STATUS_REPLICAS_CAP];
};

/** Logs the differences between this status and the one before. @role control */
void cn_replica_log_status(struct cn_replica_log *l, const struct cn_status *s);

#endif
