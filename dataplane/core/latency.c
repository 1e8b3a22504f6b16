/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Follows a sampled message from the submit queue to its delivery; see latency.h.
 */
#include "dataplane/core/latency.h"

#include "dataplane/totem/ring.h"
#include "dataplane/totem/seq.h"

bool cn_latency_follow(struct cn_latency_probe *p, const struct cn_ring *ring, bool queued)
{
	if (p->stage == CN_LATENCY_QUEUED && !p->sent) {
		p->stage = queued ? CN_LATENCY_QUEUED : CN_LATENCY_IDLE;
		return false;
	}
	if (ring == NULL) {
		return false;
	}
	if (p->stage == CN_LATENCY_QUEUED) {
		p->stage = CN_LATENCY_SENT;
		p->ring_seq = ring->id.seq;
		p->seq = ring->high_seq;
	}
	if (ring->id.seq == p->ring_seq && cn_seq_lt(ring->high_delivered, p->seq)) {
		return false;
	}
	p->stage = CN_LATENCY_IDLE;
	return true;
}
