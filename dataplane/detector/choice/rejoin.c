/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time for which a restarted daemon stays alone; see rejoin.h.
 */
#include "dataplane/detector/choice/rejoin.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/mutant.h"

/** Corosync's links come up after two or three pings, each a quarter of its token timeout apart. */
static cn_ns time_alone(const struct cn_detector *d)
{
	return d->conf.token_ns * 5 / 6;
}

/* A peer accepts only a node that hears it. If it has done so before we heard it, it means our
 * predecessor. */
void cn_rejoin_note(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_node_set members = cn_detector_members(d);

	if (d->rejoin.until == 0 && cn_detector_is_patient(d) && cn_node_set_count(&members) == 1 &&
		cn_detector_says(d, idx, d->me, CN_PATH_ACCEPTED) && !CN_MUTANT(rejoins_early)) {
		d->rejoin = (struct cn_rejoin){
			.ring_seq = d->node[idx].head.ring.seq, .until = now + time_alone(d)};
	}
}

/* Peers that have gone on without the predecessor must not be stopped for this daemon's sake. Nor
 * may a daemon wait that has quorum by itself, since its peers would have to give theirs up. */
void cn_rejoin_judge(struct cn_detector *d, cn_ns now)
{
	bool is_expected = false;

	for (uint32_t i = 0; i < d->n && now < d->rejoin.until; i++) {
		is_expected |= i != d->me && d->node[i].head.ring.seq == d->rejoin.ring_seq;
	}
	d->rejoin.awaited =
		is_expected && !d->rule.quorate && cn_detector_awaits(d, d->rejoin.until, now);
}
