/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs dropped packets, late tokens and duplicate addresses, at a limited rate. Called by the
 * control loop.
 */
#ifndef CN_DROP_LOG_H
#define CN_DROP_LOG_H

#include "controlplane/membership/membership.h"
#include "rings/base/ratelimit.h"
#include "rings/base/stats_page.h"
#include "rings/base/time.h"

/** Drops are reported at most this often. */
#define CN_DROP_LOG_INTERVAL CN_SEC(60)

/** Lines about missed messages in that time. */
#define CN_DROP_LOG_MISSED_LINES 10u

/** Drops that have been reported. All zero at first. */
struct cn_drop_log {
	struct cn_ratelimit limit;
	struct cn_ratelimit missed_limit; /**< no other line delays one about lost messages */
	uint64_t told[CN_VERDICT_N];
	uint64_t told_source; /**< datagrams from addresses that are not configured */
	uint64_t told_auth;   /**< datagrams that no key opens */
	uint64_t told_late;   /**< tokens that came late */
	uint64_t told_missed; /**< messages that began before a merge */
	uint64_t told_frames; /**< frames that recovery did not bring */
	uint64_t told_claims; /**< of other stations to our address */
};

/**
 * Logs which packets were dropped since the last report, by cause, how often the token came late,
 * and how often our address was claimed, unless that report was less than a minute ago. Ordinary
 * drops (late, double, of another ring) are not reported. Missed messages are reported at once.
 *
 * @param page the data plane's counters
 * @param memb membership's, for packets that came while it owned the ring
 * @return lines logged. @role control
 */
uint32_t cn_drop_log_poll(struct cn_drop_log *d, const struct cn_stats_page *page,
	const struct cn_memb_stats *memb, cn_ns now);

#endif
