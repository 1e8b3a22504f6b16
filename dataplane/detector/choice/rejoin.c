/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time for which a new daemon stays alone; see rejoin.h.
 */
#include "dataplane/detector/choice/rejoin.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

/** Is the peer's ring ending, and its quorum with it unless another node backs it? A peer of
 * release 0.6.0 that needs our predecessor's vote forgets that daemon at our first heartbeat. It
 * would lose its quorum within half an interval if we refused it. */
static bool needs_backing(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_heartbeat_head *head = &d->node[idx].head;
	uint64_t votes = (uint64_t)head->choice_votes +
			 cn_detector_announces(d, idx, CN_HEARTBEAT_CHOICE_WINS_TIE);

	return head->reports_quorum && !cn_detector_announces(d, idx, CN_HEARTBEAT_QUORATE) &&
	       votes < head->needed;
}

static bool is_alone(const struct cn_detector *d)
{
	struct cn_node_set members = cn_detector_members(d);

	return cn_node_set_count(&members) == 1;
}

/* A peer accepts only a node that hears it. If it has done so before we heard it, it means our
 * predecessor. */
void cn_rejoin_note(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_rejoin *r = &d->rejoin;
	bool means_predecessor = cn_detector_says(d, idx, d->me, CN_PATH_ACCEPTED);
	bool is_young = r->started_at == 0 || now < r->started_at + d->conf.link_delay_ns;

	if (r->ring_seq == 0 && (means_predecessor || needs_backing(d, idx))) {
		r->ring_seq = d->node[idx].head.ring.seq;
	}
	if (means_predecessor && is_young && cn_detector_is_patient(d) && is_alone(d)) {
		r->is_mistaken = r->awaited = true;
	}
}

cn_ns cn_rejoin_delay(const struct cn_detector *d)
{
	bool follows_crash = d->conf.follows_crash || d->rejoin.is_mistaken;

	return follows_crash ? d->conf.link_delay_ns : d->conf.start_delay_ns;
}

static bool still_yields_alone(const struct cn_detector *d)
{
	return d->node[d->me].head.suspended && is_alone(d);
}

/* A daemon that has quorum by its own votes waits too, and yields meanwhile (rival.c). */
void cn_rejoin_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_rejoin *r = &d->rejoin;
	bool refused = cn_rejoin_refuses_all(r);

	r->started_at = r->started_at != 0 ? r->started_at : now;
	r->is_new = r->awaited || (r->is_new && still_yields_alone(d));
	if (!r->awaited) {
		return;
	}
	r->awaited = cn_detector_awaits(d, r->started_at + cn_rejoin_delay(d), now);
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
	return d->rejoin.awaited;
}
