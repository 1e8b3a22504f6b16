/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The members that a patient ring need not hear directly; see indirect.h.
 */
#include "dataplane/detector/heartbeat/indirect.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

/** @return the member from which the token comes. It visits the members by ascending id. */
static uint32_t predecessor(const struct cn_detector *d)
{
	uint32_t idx = d->me;

	do {
		idx = (idx + d->n - 1) % d->n;
	} while (!d->node[idx].member);
	return idx;
}

static bool is_heard(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	cn_ns heard_at = cn_detector_heard_at(d, &d->node[idx]);

	return heard_at != 0 && now < heard_at + d->silence_ns;
}

bool cn_detector_tolerates_paths(const struct cn_detector *d)
{
	return cn_detector_ring_is_patient(d);
}

struct cn_node_set cn_indirect_members(const struct cn_detector *d, cn_ns now)
{
	struct cn_node_set members = cn_detector_members(d);
	bool ring_stands = d->ring == CN_RING_CURRENT && cn_detector_has_decided(d, d->me) &&
			   cn_node_set_compare(&members, &d->choice) == 0;

	if (!cn_detector_tolerates_paths(d) || !ring_stands || !is_heard(d, predecessor(d), now)) {
		return (struct cn_node_set){0};
	}
	cn_node_set_put(&members, d->me, false);
	cn_node_set_put(&members, predecessor(d), false);
	return members;
}
