/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The invariants of a failure detector that has no work left to do.
 */
#include "dataplane/detector/detector_state.h"
#include "rings/base/assert.h"

static void check_self(const struct cn_detector *d)
{
	const struct cn_detector_node *me = &d->node[d->me];
	bool alone = cn_node_set_count(&d->choice) == 1;

	cn_assert(me->id == d->conf.me && me->kind == CN_KIND_WATCHED);
	cn_assert(me->member && me->agreed && me->chosen && me->row[d->me].flags == 0);
	cn_assert(cn_node_set_has(&d->choice, d->me));
	cn_assert(cn_node_set_outside(&d->choice, &d->candidates) == 0);
	cn_assert(!alone || cn_detector_announces(d, d->me, CN_HEARTBEAT_AGREED));
	cn_assert(d->standing != CN_STANDING_UNBACKED || (d->rule.quorate && d->conf.counts_votes));
	cn_assert((d->standing == CN_STANDING_WITHDRAWN) ==
		  cn_detector_announces(d, d->me, CN_HEARTBEAT_WITHDRAWN));
	cn_assert(!me->head.suspended || d->rule.may_split || d->rejoin.is_new ||
		  !cn_detector_is_counted(d));
	cn_assert((d->claimed_at != 0) == cn_heartbeat_claims_quorum(&me->head));
	cn_assert((d->ping == CN_PING_TIMED_OUT) ==
		  cn_detector_announces(d, d->me, CN_HEARTBEAT_HUNG));
	cn_assert(alone ||
		  !cn_detector_announces(d, d->me, CN_HEARTBEAT_WITHDRAWN | CN_HEARTBEAT_HUNG));
}

/** Each flag of our row implies the one before: unicast (or indirect), heard, accepted, chosen. */
static void check_peer(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];
	bool known = node->unicast_at != 0;
	bool unicast = cn_detector_says(d, d->me, idx, CN_PATH_UNICAST);
	bool heard = cn_detector_says(d, d->me, idx, CN_PATH_HEARD);
	bool accepted = cn_detector_says(d, d->me, idx, CN_PATH_ACCEPTED);
	bool chosen = cn_detector_says(d, d->me, idx, CN_PATH_CHOSEN);

	cn_assert(unicast ? known : !known || cn_node_set_has(&d->indirect, idx));
	cn_assert(!known || (node->kind == CN_KIND_WATCHED && node->head.incarnation != 0));
	cn_assert(!heard || known);
	cn_assert(node->member || !cn_node_set_has(&d->indirect, idx));
	cn_assert((!accepted || heard) && (!chosen || accepted));
	cn_assert(chosen == cn_node_set_has(&d->choice, idx));
	cn_assert(!node->member || node->hold_down.failed ||
		  !cn_detector_says(d, d->me, idx, CN_PATH_HELD));
	cn_assert(heard || node->hold_down.contact_since == 0);
	cn_assert(node->loss.share <= CN_LOSS_ONE);
}

void cn_detector_check(const struct cn_detector *d)
{
	cn_assert(d->work == CN_WORK_NONE && d->n <= CN_NODES_MAX && d->me < d->n);
	check_self(d);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_assert(i == 0 || d->node[i - 1].id < d->node[i].id);
		if (i != d->me) {
			check_peer(d, i);
		}
	}
}
