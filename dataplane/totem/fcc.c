/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Repairs the token's flow control count, and computes this node's share of it.
 */
#include "dataplane/totem/fcc.h"

#include "dataplane/totem/flow.h"
#include "dataplane/totem/instance.h"
#include "rings/base/bits.h"

/**
 * fcc repair. Nodes only add differences to fcc, so a corrupt value would last as long as the ring.
 * If fcc exceeds the frames really sent at EXCESS_VISITS consecutive visits without
 * retransmissions, the representative decrements it once per REPAIR_INTERVAL.
 *
 * A node that applies backpressure inflates fcc on purpose and undoes the decrement. The interval
 * then doubles, at most BACKOFF_MAX times, because each decrement admits one frame to a receiver
 * that may be full.
 */
#define REPAIR_INTERVAL CN_MS(20)
#define EXCESS_VISITS   16u
#define BACKOFF_MAX     7u

void cn_fcc_repair(struct cn_totem *t, struct cn_token *tok, cn_ns now)
{
	struct cn_ring *r = t->ring;
	uint32_t fresh = r->token_len != 0 ? tok->seq - r->sent_seq : 0;
	uint32_t others =
		cn_flow_others(tok->fcc, r->trc, fresh, r->limits.window_size + r->n_members);
	bool excessive = others != fresh && !cn_instance_retransmitting(t, tok);

	t->fcc.excess_visits = excessive ? t->fcc.excess_visits + 1 : 0;
	if (r->rep && t->fcc.excess_visits > EXCESS_VISITS &&
		now - t->fcc.repaired_at >= REPAIR_INTERVAL << t->fcc.backoff) {
		bool undone = others - fresh > t->fcc.excess;
		t->fcc.backoff = undone ? CN_MIN(t->fcc.backoff + 1, BACKOFF_MAX) : 0;
		t->fcc.repaired_at = now;
		others--;
		t->fcc.excess = others - fresh;
	}
	tok->fcc = others + r->trc;
}

uint32_t cn_fcc_share(const struct cn_totem *t, const struct cn_token *tok, uint32_t sent)
{
	struct cn_limits lim = t->ring->limits;
	uint32_t slow = lim.window_size * cn_fcc_slowness(t) / CN_SLOW_ALL;

	if (tok->n_rtr != 0) {
		lim.window_size -= CN_MIN(CN_FCC_RETRANSMIT_MIN, lim.window_size);
	}
	return cn_flow_share(&lim, tok->fcc, t->ring->trc, sent, slow);
}
