/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time for which a new daemon stays alone; see rejoin.h.
 */
#include "dataplane/detector/choice/rejoin.h"

#include "dataplane/detector/detector_state.h"
#include "rings/base/mutant.h"

/* A peer accepts only a node that hears it. If it has done so before we heard it, it means our
 * predecessor. */
void cn_rejoin_note(struct cn_detector *d, uint32_t idx)
{
	if (d->rejoin.ring_seq == 0 && cn_detector_says(d, idx, d->me, CN_PATH_ACCEPTED)) {
		d->rejoin.ring_seq = d->node[idx].head.ring.seq;
	}
}

/* A daemon whose own votes are the only quorum does not wait, since its peers would have to give
 * theirs up. Where both sides can have the votes, it waits and yields (rival.c). */
void cn_rejoin_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_rejoin *r = &d->rejoin;
	bool refused = cn_rejoin_refuses_all(r);

	if (!r->awaited) {
		return;
	}
	r->started_at = r->started_at != 0 ? r->started_at : now;
	r->awaited = (!d->rule.quorate || d->rule.may_split || !d->conf.counts_votes) &&
		     cn_detector_awaits(d, r->started_at + d->conf.link_delay_ns, now) &&
		     !CN_MUTANT(rejoins_early);
	r->expected = false;
	for (uint32_t i = 0; i < d->n && r->ring_seq != 0; i++) {
		r->expected |= i != d->me && d->node[i].head.ring.seq == r->ring_seq;
	}
	if (refused != cn_rejoin_refuses_all(r)) {
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

bool cn_detector_stays_alone(const struct cn_detector *d)
{
	return d->rejoin.awaited && !CN_MUTANT(classic_merges_early);
}
