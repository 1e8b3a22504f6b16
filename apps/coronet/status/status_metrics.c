/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The gauges of the status: only facts that no page of counters has.
 */
#include "apps/coronet/status/status_metrics.h"

#include "apps/coronet/status/status_text.h"
#include "controlplane/membership/membership.h"
#include "rings/base/time.h"

void cn_status_metrics(
	const struct cn_status *s, uint64_t now_ns, cn_status_metrics_fn fn, void *env)
{
	fn(env, "status.age_seconds", (now_ns - CN_MIN(s->written_ns, now_ns)) / CN_SEC(1));
	fn(env, "status.operational", s->state == CN_STATE_OPERATIONAL);
	fn(env, "status.missing_nodes", cn_status_text_missing(s).n);
	fn(env, "status.quorate", s->quorum != CN_STATUS_QUORUM_NO);
	fn(env, "status.unwritable_files", s->n_write_errors);
	if (s->expected_votes != 0) {
		fn(env, "status.votes", s->votes);
		fn(env, "status.expected_votes", s->expected_votes);
		fn(env, "status.quorum_votes", s->quorum_votes);
	}
}
