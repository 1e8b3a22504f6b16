/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The wait for the rest of the last quorum; see regroup.h.
 */
#include "dataplane/detector/choice/regroup.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

/** A node without quorum cannot foresee a tie breaker, so under such an option any new member may
 * bring it a quorum. */
static bool may_gain_quorum(const struct cn_detector *d)
{
	struct cn_node_set members = cn_detector_members(d);

	return cn_foresee_quorum(d, &d->choice) != CN_FORESEE_NO ||
	       (d->rule.may_split && cn_node_set_outside(&d->choice, &members) != 0);
}

/** Would our choice be the first quorum without a running member of our last one? */
static bool leaves_member_out(const struct cn_detector *d)
{
	uint64_t last_quorum = d->node[d->me].head.quorum_seq;
	bool lacks_member = false;

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		if (!cn_node_set_has(&d->choice, i)) {
			lacks_member |=
				node->outvoted_seq < last_quorum && node->head.incarnation != 0;
		} else if (node->head.quorum_seq > last_quorum) {
			return false; /* a later quorum has gone on, and would wait for us */
		}
	}
	return lacks_member && may_gain_quorum(d);
}

void cn_regroup_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_regroup *r = &d->regroup;

	if (!cn_detector_is_patient(d) || cn_detector_is_protected(d) || !leaves_member_out(d)) {
		*r = (struct cn_regroup){0};
		return;
	}
	r->since = r->since != 0 ? r->since : now;
	r->awaited = cn_detector_awaits(d, r->since + d->conf.patience_ns / 2, now);
}
