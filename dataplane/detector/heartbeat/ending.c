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

static bool runs(const struct cn_detector_node *node)
{
	return !node->has_crashed && node->head.incarnation != 0;
}

static bool could_join(const struct cn_detector *d, uint32_t idx)
{
	bool is_heard = cn_node_set_has(&d->reachable, idx) && !CN_MUTANT(crashed_keeps_out);

	for (uint32_t i = 0; i < d->n && !CN_MUTANT(any_outsider_replaces); i++) {
		is_heard &= !d->node[i].member || !runs(&d->node[i]) ||
			    (cn_detector_says(d, i, idx, CN_PATH_HEARD) &&
				    cn_detector_says(d, idx, i, CN_PATH_HEARD));
	}
	return is_heard;
}

/** Would the running members, and the outsiders that could join them, lack the votes? */
static bool quorum_needs_crashed(const struct cn_detector *d)
{
	struct cn_node_set rest = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(
			&rest, i, runs(&d->node[i]) && (d->node[i].member || could_join(d, i)));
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
			d->node[i].ended = 0; /* the notice may have been a transport's guess */
			any = true;
		}
	}
	return any;
}
