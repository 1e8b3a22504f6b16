/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens and closes a batch of starting daemons; see arrivals.h.
 */
#include "dataplane/detector/choice/arrivals.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "rings/base/scale.h"

/** A batch closes so many heartbeat intervals after its last daemon, or after its first. */
#define QUIET_INTERVALS 3u
#define MOST_INTERVALS  30u

void cn_arrivals_note(struct cn_detector *d, cn_ns now)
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
		all_here &= i == d->me || d->node[i].unicast_at != 0 ||
			    d->node[i].kind == CN_KIND_CLASSIC;
	}
	d->arrivals.awaited = sound && !regains_quorum && !all_here &&
			      cn_detector_awaits(d, d->arrivals.until, now);
}
