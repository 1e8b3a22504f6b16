/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stalls of the ring; see stall.h.
 */
#include "dataplane/core/stall.h"

/** Early copies of a token show no stall, unless their timeout has grown to this. */
#define LONG_WAIT CN_SEC(2)

static bool retransmits_in_vain(struct cn_stall *s, const struct cn_ring *ring, cn_ns now)
{
	if (s->n_retransmits == 0 || ring->stable != s->stable) {
		s->stable = ring->stable;
		s->n_retransmits = 0;
		s->first_at = now;
	}
	if (++s->n_retransmits < (now - s->first_at < CN_STALL_TIME ? CN_STALL_RETRANSMITS_MAX
								    : CN_STALL_RETRANSMITS)) {
		return false;
	}
	s->n_retransmits = 0;
	return true;
}

bool cn_stall_look(struct cn_stall *s, const struct cn_totem_stats *stats,
	const struct cn_ring *ring, cn_ns retransmit_ns, cn_ns now)
{
	bool token = stats->token_retx != s->token_retx;
	bool frames = stats->mcast_retx != s->mcast_retx;

	s->token_retx = stats->token_retx;
	s->mcast_retx = stats->mcast_retx;
	if (ring != NULL) {
		s->ringless_since = 0;
		token &= ring->retransmit_wait >= cn_ns_min(retransmit_ns, LONG_WAIT);
		return token || (frames && retransmits_in_vain(s, ring, now));
	}
	s->n_retransmits = 0;
	s->ringless_since = s->ringless_since != 0 ? s->ringless_since : now;
	if (now - s->ringless_since < retransmit_ns) {
		return false;
	}
	s->ringless_since = now;
	return true;
}
