/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time for which a new daemon stays alone; see rejoin.h.
 */
#include "dataplane/detector/choice/rejoin.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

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

	if (r->ring_seq == 0 && means_predecessor) {
		r->ring_seq = d->node[idx].head.ring.seq;
	}
	if (means_predecessor && is_young && cn_detector_is_patient(d) && is_alone(d)) {
		r->is_mistaken = r->awaited = true;
	}
}

/* If Corosync is already in GATHER when this daemon starts, its consensus timeout may expire at any
 * moment. Waiting for the link delay would then get this node dropped where a Corosync node would
 * stay a member. */
void cn_rejoin_on_join(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_rejoin *r = &d->rejoin;

	if (r->awaited && d->node[idx].kind == CN_KIND_CLASSIC &&
		now < r->started_at + d->conf.interval_ns) {
		r->is_late = true;
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
}

cn_ns cn_rejoin_delay(const struct cn_detector *d)
{
	bool follows_crash = d->conf.follows_crash || d->rejoin.is_mistaken;

	return follows_crash && !d->rejoin.is_late ? d->conf.link_delay_ns : d->conf.start_delay_ns;
}

static bool is_expected(const struct cn_detector *d)
{
	const struct cn_rejoin *r = &d->rejoin;
	bool ring_lasts = false;

	for (uint32_t i = 0; i < d->n && r->ring_seq != 0; i++) {
		ring_lasts |= i != d->me && d->node[i].head.ring.seq == r->ring_seq;
	}
	return ring_lasts;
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
	r->expected = is_expected(d);
	if (refused != cn_rejoin_refuses_all(r)) {
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

bool cn_detector_stays_alone(const struct cn_detector *d)
{
	return d->rejoin.awaited;
}
