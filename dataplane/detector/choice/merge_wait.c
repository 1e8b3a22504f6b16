/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The wait for a merge; see merge_wait.h.
 */
#include "dataplane/detector/choice/merge_wait.h"

#include "dataplane/detector/detector_state.h"

/** Heartbeat intervals in which running peers are heard, or take us in after a hold-down. */
#define SETTLE_INTERVALS 3u
/** Beyond the shortest hold-down. Pacemaker kills those of its daemons that wait much longer. */
#define WAIT_OF_ALL CN_MS(4500)
/** Beyond the longest hold-down, and below systemd's timeout for a service's start. */
#define WAIT_MAX CN_SEC(60)

/** Does an outsider hold us down, or is a ring with one being formed? */
static bool is_merge_pending(const struct cn_detector *d, bool waiting)
{
	for (uint32_t i = 0; i < d->n; i++) {
		if (!d->node[i].member && (cn_detector_says(d, i, d->me, CN_PATH_HELD) ||
						  (waiting && cn_node_set_has(&d->choice, i)))) {
			return true;
		}
	}
	return false;
}

/** Is ours the ring that others would join? */
static bool is_main_ring(const struct cn_detector *d)
{
	struct cn_node_set members = cn_detector_members(d);

	return 2 * cn_node_set_count(&members) > d->n;
}

void cn_merge_wait_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_merge_wait *w = &d->merge_wait;
	bool pending = d->rejoin.awaited || is_merge_pending(d, w->state != CN_MERGE_NONE);

	if (w->state == CN_MERGE_STARTING || (w->state == CN_MERGE_NONE && pending)) {
		*w = (struct cn_merge_wait){
			.state = CN_MERGE_AWAITED, .since = now, .ends_at = CN_NEVER};
	}
	w->ends_at = pending ? CN_NEVER
			     : cn_ns_min(w->ends_at, now + SETTLE_INTERVALS * d->conf.interval_ns);
	if (w->state == CN_MERGE_NONE || is_main_ring(d) ||
		!cn_detector_awaits(d, w->ends_at, now)) {
		w->state = CN_MERGE_NONE;
	} else if (!cn_detector_awaits(d, w->since + WAIT_MAX, now)) {
		w->state = CN_MERGE_OVERDUE;
	} else if (d->rejoin.awaited || !cn_detector_awaits(d, w->since + WAIT_OF_ALL, now)) {
		w->state = CN_MERGE_LATE;
	}
}

enum cn_merge_prospect cn_detector_merge_prospect(const struct cn_detector *d)
{
	enum cn_merge_state state = d->merge_wait.state;

	if (state == CN_MERGE_NONE || state == CN_MERGE_OVERDUE) {
		return CN_MERGE_UNEXPECTED;
	}
	return state == CN_MERGE_LATE ? CN_MERGE_LATER : CN_MERGE_SOON;
}
