/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Acts on the end of another node's daemon; see ending.h.
 */
#include "dataplane/detector/heartbeat/ending.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/mutant.h"

void cn_ending_take(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];

	if (node->member && d->ring != CN_RING_DOWN) {
		d->ring = CN_RING_DEAD;
	}
	d->stats.ended++;
	node->ended = node->head.incarnation;
	node->lost_at = now;
	node->end = clean ? CN_END_STOPPED : CN_END_DIED;
	node->head.incarnation = 0;
	node->tried = node->has_crashed = false;
	node->loss = (struct cn_loss){0};
	cn_hold_down_ended(d, idx, clean, now);
	cn_listen_forget(d, idx);
}

/** Would the running members, and the outsiders that we reach, lack the votes? */
static bool quorum_needs_crashed(const struct cn_detector *d)
{
	struct cn_node_set rest = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		cn_node_set_put(&rest, i,
			!node->has_crashed && node->head.incarnation != 0 &&
				(node->member || (cn_node_set_has(&d->reachable, i) &&
							 !CN_MUTANT(crashed_keeps_out))));
	}
	return d->rule.quorate && d->conf.counts_votes && cn_detector_ring_is_patient(d) &&
	       cn_foresee_quorum(d, &rest) == CN_FORESEE_NO && !CN_MUTANT(crash_costs_quorum);
}

void cn_ending_hear(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now)
{
	d->node[idx].has_crashed = true;
	if (clean || !d->node[idx].member || !quorum_needs_crashed(d)) {
		cn_ending_take(d, idx, clean, now);
	}
}

bool cn_ending_review(struct cn_detector *d, cn_ns now)
{
	bool any = false;

	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].has_crashed &&
			(d->node[i].unicast_at == 0 || !quorum_needs_crashed(d))) {
			cn_ending_take(d, i, false, now);
			any = true;
		}
	}
	return any;
}
