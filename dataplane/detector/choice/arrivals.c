/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens and closes a batch of starting daemons; see arrivals.h.
 */
#include "dataplane/detector/choice/arrivals.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/scale.h"

/** A batch closes so many heartbeat intervals after its last daemon, or after its first. */
#define QUIET_INTERVALS 3u
#define MOST_INTERVALS  30u

/** Can the node join our ring yet? During its start delay (rejoin.h) a daemon accepts no other
 * node, and that holds for this daemon too. If a batch began with the first heartbeats, it would
 * close before any of its daemons could join. */
static bool can_join(const struct cn_detector *d, uint32_t idx)
{
	if (cn_detector_is_patient(d) && cn_rejoin_delay(d) != 0) {
		return !d->rejoin.awaited && cn_detector_says(d, idx, d->me, CN_PATH_ACCEPTED);
	}
	return d->node[idx].head.incarnation != 0;
}

static void extend_batch(struct cn_detector *d, cn_ns now)
{
	struct cn_arrivals *a = &d->arrivals;

	if (cn_scale_is_large(d->n)) {
		a->first_at = now < a->until ? a->first_at : now;
		a->until = cn_ns_min(now + QUIET_INTERVALS * d->conf.interval_ns,
			a->first_at + MOST_INTERVALS * d->conf.interval_ns);
	}
}

void cn_arrivals_on_join(struct cn_detector *d, uint32_t idx)
{
	if (d->arrivals.awaited && cn_node_set_has(&d->choice, idx)) {
		d->arrivals = (struct cn_arrivals){0};
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
}

void cn_arrivals_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set members = cn_detector_members(d);
	bool sound = d->ring == CN_RING_CURRENT && d->standing == CN_STANDING_BACKED &&
		     cn_node_set_outside(&members, &d->choice) == 0;
	bool regains_quorum = !cn_detector_is_protected(d) && cn_node_set_count(&members) > 1 &&
			      cn_foresee_quorum(d, &d->reachable) != CN_FORESEE_NO;
	bool all_here = true;

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];

		if (i != d->me && !node->has_arrived && can_join(d, i)) {
			node->has_arrived = true;
			extend_batch(d, now);
		}
		all_here &= i == d->me || (node->unicast_at != 0 && node->has_arrived) ||
			    node->kind == CN_KIND_CLASSIC;
	}
	d->arrivals.awaited = sound && !regains_quorum && !all_here &&
			      cn_detector_awaits(d, d->arrivals.until, now);
}
