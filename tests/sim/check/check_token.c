/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * X4, X7, X8, X9: tokens, frames, and what each process can know of them. The truth that they are
 * held against is the simulated network's: which frame has reached whom. What a process knows
 * comes from the tokens that it has received. Called by cn_check_order().
 */
#include "rings/base/bits.h"
#include "tests/sim/check/check_parts.h"
#include "tests/sim/check/check_token_state.h"

#include <stdlib.h>

static void receive(struct state *s, uint32_t ring, uint32_t node, uint32_t pos)
{
	struct holder *h = holder(s, ring, node);

	if (pos == 0 || pos > POS_MAX) {
		return;
	}
	while (h->has.n <= pos) {
		*CN_TRACE_PUSH(&h->has) = 0;
	}
	h->has.at[pos] = 1;
	while (h->aru + 1 < h->has.n && h->has.at[h->aru + 1] != 0) {
		h->aru++;
	}
}

/* Frames: X8. */

static void on_frame_tx(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct ring *g = &s->ring[r->ring];
	uint32_t pos = r->a - s->t->ring.at[r->ring].base;
	uint32_t node = node_of(s, r);

	if (pos == 0 || pos > POS_MAX) {
		cn_check_fail(s->ret, "X8", i,
			"node %u sends frame %u, far from where its ring began", node, r->a);
		return;
	}
	if (s->t->frame.at[r->b].recovery) {
		g->recovered = CN_MAX(g->recovered, pos);
	}
	while (g->hash.n <= pos) {
		*CN_TRACE_PUSH(&g->hash) = 0;
	}
	if (g->hash.at[pos] == 0) {
		uint32_t from = s->t->frame.at[r->b].originator;
		g->hash.at[pos] = r->hash | 1;
		if (from != node) {
			cn_check_fail(s->ret, "X8", i,
				"node %u is the first to send frame %u of node %u", node, r->a,
				from);
		}
	} else if (g->hash.at[pos] != (r->hash | 1)) {
		cn_check_fail(s->ret, "X8", i,
			"node %u sends frame %u with other contents than before", node, r->a);
	}
	receive(s, r->ring, node, pos);
}

/* Tokens: X7, X9. */

/**
 * X9: a node requests only frames that were sent before the token came. If frames may follow the
 * token that counts them, only those are certain that the node's own last token counted.
 */
static void check_requests(struct state *s, uint32_t i, const struct cn_trace_rec *r,
	const struct cn_trace_token *tok, const struct cn_trace_token *prev)
{
	const struct holder *h = holder(s, r->ring, node_of(s, r));
	uint32_t base = s->t->ring.at[r->ring].base;
	uint32_t bound = h->raised ? h->sent_seq : (prev != NULL ? prev->seq : tok->seq) - base;

	for (uint32_t k = 0; k < tok->rtr.n; k++) {
		uint32_t want = cn_trace_at(s->t, tok->rtr)[k];
		bool old = prev != NULL && cn_trace_has(s->t, prev->rtr, want);
		if (!old && (want - base > bound || want == base)) {
			cn_check_fail(s->ret, "X9", i,
				"node %u requests frame %u before it was sent", node_of(s, r),
				want);
		}
	}
}

/** X7: a new token against the one before it, and the one a rotation before or the ring's
 * beginning. */
static void check_progress(struct state *s, uint32_t i, const struct cn_trace_rec *r,
	const struct cn_trace_token *tok, const struct cn_trace_token *prev)
{
	uint32_t node = node_of(s, r);
	const struct cn_check_rate *rate =
		holder(s, r->ring, node)->raised ? &s->limits->raised : &s->limits->plain;
	uint32_t n = s->ring[r->ring].members.n;

	if (prev == NULL || tok->seq == prev->seq) {
		return;
	}
	if ((int32_t)(tok->seq - prev->seq) < 0) {
		cn_check_fail(s->ret, "X7", i, "node %u: the token's seq falls from %u to %u", node,
			prev->seq, tok->seq);
	} else if (tok->seq - prev->seq > rate->max_messages) {
		cn_check_fail(s->ret, "X7", i, "node %u numbers %u frames in one visit", node,
			tok->seq - prev->seq);
	}
	uint32_t at = cn_trace_map_get(&s->ring[r->ring].token, tok->token_seq - n);
	uint32_t before = at == CN_TRACE_NONE
				  ? s->t->ring.at[r->ring].base + s->ring[r->ring].rotates_from
				  : s->t->token.at[s->t->rec.at[at].a].seq;
	if (n != 0 && tok->seq - before > rate->window) {
		cn_check_fail(s->ret, "X7", i, "node %u makes it %u frames in one rotation", node,
			tok->seq - before);
	}
}

/** A token's aru since the base; 0 in the first rotation as long as nobody has set it. */
static uint32_t aru_of(const struct state *s, uint32_t ring, const struct cn_trace_token *tok)
{
	uint32_t n = s->ring[ring].members.n;
	uint32_t aru = tok->aru - s->t->ring.at[ring].base;
	bool first = n == 0 || tok->token_seq < n;

	return first && aru == UINT32_MAX ? 0 : aru;
}

/** X7: the sender of a token has all frames up to its aru, and a node's own aru never falls. */
static void check_aru(
	struct state *s, uint32_t i, const struct cn_trace_rec *r, const struct cn_trace_token *tok)
{
	uint32_t node = node_of(s, r);
	uint32_t base = s->t->ring.at[r->ring].base;
	struct holder *h = holder(s, r->ring, node);
	uint32_t aru = aru_of(s, r->ring, tok);

	if (aru > h->aru) {
		cn_check_fail(s->ret, "X7", i, "node %u sends aru %u but has all only up to %u",
			node, tok->aru, h->aru + base);
	}
	if (tok->aru_addr == node || tok->aru_addr == 0) {
		if (aru < h->said_aru) {
			cn_check_fail(s->ret, "X7", i, "node %u: its own aru falls from %u to %u",
				node, h->said_aru + base, tok->aru);
		}
		h->said_aru = aru;
	}
}

/** A sender has the frames that it numbered, also those that a full send buffer swallowed. */
static void own_frames(struct state *s, const struct cn_trace_rec *r,
	const struct cn_trace_token *tok, const struct cn_trace_token *prev)
{
	uint32_t n = prev != NULL ? tok->seq - prev->seq : 0;

	for (uint32_t k = 1; k <= n && n <= s->limits->raised.max_messages; k++) {
		receive(s, r->ring, node_of(s, r), prev->seq + k - s->t->ring.at[r->ring].base);
	}
}

/** A token that was parked rotates again: no member's last visit counts any more. */
static void restart_rotation(struct state *s, uint32_t ring, const struct cn_trace_token *tok)
{
	struct ring *g = &s->ring[ring];

	g->rotates_from = tok->seq - s->t->ring.at[ring].base;
	for (uint32_t i = 0; i < g->members.n; i++) {
		struct holder *h = holder(s, ring, cn_trace_at(s->t, g->members)[i]);

		h->sent_seq = g->rotates_from;
		h->sent_aru = 0;
		h->shown = 0;
	}
}

/** Is a retransmitted token the first copy, but for an aru that its sender has lowered? Only a
 * mixed ring has such tokens. */
static bool is_lowered_copy(
	struct state *s, const struct cn_trace_rec *r, const struct cn_trace_rec *first)
{
	const struct cn_trace_token *is = &s->t->token.at[r->a];
	const struct cn_trace_token *was = &s->t->token.at[first->a];

	return r->proc == first->proc && !holder(s, r->ring, node_of(s, r))->raised &&
	       is->seq == was->seq && is->fcc == was->fcc && is->rtr.n == was->rtr.n &&
	       is->aru_addr == node_of(s, r) && (int32_t)(is->aru - was->aru) < 0 &&
	       who_lacks(s, r->ring, aru_of(s, r->ring, is)) == 0;
}

static void on_token(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct ring *g = &s->ring[r->ring];
	const struct cn_trace_token *tok = &s->t->token.at[r->a];
	uint32_t known = cn_trace_map_get(&g->token, tok->token_seq);

	if (known != CN_TRACE_NONE) {
		if (is_lowered_copy(s, r, &s->t->rec.at[known])) {
			g->lowered = true;
		} else if (s->t->rec.at[known].hash != r->hash) {
			cn_check_fail(s->ret, "X7", i,
				"node %u sends a second token with number %u", node_of(s, r),
				tok->token_seq);
		}
		return;
	}
	cn_trace_map_set(&g->token, tok->token_seq, i);
	uint32_t before = cn_trace_map_get(&g->token, tok->token_seq - 1);
	const struct cn_trace_token *prev =
		before == CN_TRACE_NONE ? NULL : &s->t->token.at[s->t->rec.at[before].a];
	if (prev == NULL && g->token.n > 1) {
		restart_rotation(s, r->ring, tok);
	}
	own_frames(s, r, tok, prev);
	check_progress(s, i, r, tok, prev);
	check_requests(s, i, r, tok, prev);
	check_aru(s, i, r, tok);
	struct holder *h = holder(s, r->ring, node_of(s, r));
	h->sent_seq = tok->seq - s->t->ring.at[r->ring].base;
	h->sent_aru = aru_of(s, r->ring, tok);
}

/** Are the limits in effect, for this process on this ring, that all members announced? */
static bool is_raised(const struct state *s, const struct cn_trace_rec *r)
{
	const struct where *p = &s->proc[r->proc];

	return p->synced &&
	       cn_ring_id_equal(&s->t->conf.at[p->conf].ring, &s->t->ring.at[r->ring].id);
}

/**
 * The token visits a node. Since the node sent it last, every other member has had it once. If one
 * of them lacked a frame that the aru covered, it lowered the aru, and nobody else has raised it
 * since. So all members have the frames that the aru covered when the node sent the token and still
 * covers when it comes back: they are stable. X7: this is true, and never taken back but by a
 * retransmitted token of a mixed ring.
 */
static void on_token_rx(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	uint32_t node = node_of(s, r);
	uint32_t base = s->t->ring.at[r->ring].base;
	struct holder *h = holder(s, r->ring, node);
	uint32_t at = cn_trace_map_get(&s->ring[r->ring].token, r->a);

	if (at == CN_TRACE_NONE || (h->visited && (int32_t)(r->a - h->token_seq) <= 0)) {
		return; /* sent again */
	}
	uint32_t aru = aru_of(s, r->ring, &s->t->token.at[s->t->rec.at[at].a]);
	uint32_t stable = CN_MIN(aru, h->sent_aru);
	h->visited = true;
	h->raised = is_raised(s, r);
	h->token_seq = r->a;
	if (stable < h->shown && !s->ring[r->ring].lowered) {
		cn_check_fail(s->ret, "X7", i, "node %u: what is stable falls from %u to %u", node,
			h->shown + base, stable + base);
	}
	h->shown = stable;
	h->stable = CN_MAX(h->stable, stable);
	uint32_t lacks = who_lacks(s, r->ring, stable);
	if (lacks != 0) {
		cn_check_fail(s->ret, "X7", i, "node %u takes frames as stable that node %u lacks",
			node, lacks);
	}
}

/* What is freed and what is delivered as SAFE: X4, X9. */

/** What a node knows to be stable. Alone, that is all it has. */
static uint32_t known_stable(struct state *s, uint32_t ring, uint32_t node)
{
	const struct holder *h = holder(s, ring, node);

	return s->ring[ring].members.n == 1 ? h->aru : h->stable;
}

static void on_release(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	uint32_t base = s->t->ring.at[r->ring].base;
	uint32_t node = node_of(s, r);
	uint32_t lacks = who_lacks(s, r->ring, r->a - base);
	/* Recovery ends only when all members have the frames that were sent in it. */
	uint32_t known = CN_MAX(known_stable(s, r->ring, node), s->ring[r->ring].recovered);

	if (lacks != 0) {
		cn_check_fail(s->ret, "X9", i, "node %u freed frames up to %u that node %u lacks",
			node, r->a, lacks);
	} else if (r->a - base > known) {
		cn_check_fail(s->ret, "X9", i, "node %u freed frames up to %u, and knows of %u",
			node, r->a, known + base);
	}
	lacks = who_lacks(s, r->ring, r->b - base);
	if (lacks != 0) {
		cn_check_fail(s->ret, "X7", i,
			"node %u calls frames up to %u stable that node %u lacks", node, r->b,
			lacks);
	} else if (r->b - base > known) {
		cn_check_fail(s->ret, "X7", i,
			"node %u calls frames up to %u stable, and knows of %u", node, r->b,
			known + base);
	}
}

/**
 * Has a member that moves along to the next ring delivered this frame already? The members tell
 * each other in the commit token how far they have delivered. A SAFE message that one of them has
 * delivered is stable, so the others may deliver it as well.
 */
static bool is_told(struct state *s, uint32_t proc, uint32_t ring, uint32_t pos)
{
	uint32_t install = s->proc[proc].install;

	if (install == CN_TRACE_NONE || s->t->install.at[install].old != ring) {
		return false;
	}
	struct cn_trace_list trans = s->t->install.at[install].trans;
	for (uint32_t i = 0; i < trans.n; i++) {
		if (holder(s, ring, cn_trace_at(s->t, trans)[i])->delivered >= pos) {
			return true;
		}
	}
	return false;
}

/** X4: when a node delivers a SAFE message in a regular configuration, all members have it, and the
 * node knows that. */
static void check_safe(struct state *s, uint32_t i, const struct cn_trace_rec *r, uint32_t ring)
{
	uint32_t pos = r->a - s->t->ring.at[ring].base;
	uint32_t lacks = who_lacks(s, ring, pos);

	if (lacks != 0) {
		cn_check_fail(s->ret, "X4", i,
			"node %u delivers SAFE message %u, which node %u lacks", node_of(s, r),
			r->msg, lacks);
	} else if (pos > known_stable(s, ring, node_of(s, r)) && !is_told(s, r->proc, ring, pos)) {
		cn_check_fail(s->ret, "X4", i,
			"node %u delivers SAFE message %u before it can know that all have it",
			node_of(s, r), r->msg);
	}
}

static void on_deliver(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	if (s->proc[r->proc].conf == CN_TRACE_NONE) {
		return;
	}
	const struct cn_trace_conf *c = &s->t->conf.at[s->proc[r->proc].conf];
	uint32_t ring = cn_trace_ring_find(s->t, c->ring);
	if (c->kind != CN_CONF_REGULAR || ring == CN_TRACE_NONE || s->t->ring.at[ring].doubtful) {
		return;
	}
	uint32_t pos = r->a - s->t->ring.at[ring].base;
	/* Alone, a parked holder delivers SAFE frames before the transport gets them. */
	while (c->members.n == 1 && holder(s, ring, node_of(s, r))->aru < CN_MIN(pos, POS_MAX)) {
		receive(s, ring, node_of(s, r), holder(s, ring, node_of(s, r))->aru + 1);
	}
	if (s->t->msg.at[r->msg].safe) {
		check_safe(s, i, r, ring);
	}
	holder(s, ring, node_of(s, r))->delivered = pos;
}

static void on_record(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct where *p = r->proc == CN_TRACE_NONE ? NULL : &s->proc[r->proc];
	bool sure = r->ring != CN_TRACE_NONE && !s->t->ring.at[r->ring].doubtful;

	if (r->kind == CN_TR_CONF) {
		p->conf = r->conf;
		p->synced = false;
	} else if (r->kind == CN_TR_START) {
		*p = (struct where){.conf = CN_TRACE_NONE, .install = CN_TRACE_NONE};
	} else if (r->kind == CN_TR_SYNCED) {
		p->synced = r->c != 0;
		p->features = r->hash;
	} else if (r->kind == CN_TR_INSTALL) {
		p->install = r->a;
	} else if (r->kind == CN_TR_DELIVER) {
		on_deliver(s, i, r);
	} else if (r->kind == CN_TR_TOKEN && sure) {
		on_token(s, i, r);
	} else if (r->kind == CN_TR_TOKEN_RX && sure) {
		on_token_rx(s, i, r);
	} else if (r->kind == CN_TR_FRAME_TX && sure) {
		on_frame_tx(s, i, r);
	} else if (r->kind == CN_TR_FRAME_RX && sure) {
		receive(s, r->ring, node_of(s, r), r->a - s->t->ring.at[r->ring].base);
	} else if (r->kind == CN_TR_RELEASE && sure) {
		on_release(s, i, r);
	}
}

static void find_members(struct state *s)
{
	for (uint32_t i = 0; i < s->t->conf.n; i++) {
		const struct cn_trace_conf *c = &s->t->conf.at[i];
		uint32_t ring = cn_trace_ring_find(s->t, c->ring);
		if (ring != CN_TRACE_NONE && c->kind == CN_CONF_REGULAR) {
			s->ring[ring].members = c->members;
		}
	}
}

void cn_check_token(
	const struct cn_trace *t, const struct cn_check_limits *limits, struct cn_check *ret)
{
	struct state s = {.t = t, .limits = limits, .ret = ret};

	s.ring = calloc(t->ring.n + 1u, sizeof *s.ring);
	s.proc = calloc(t->proc.n + 1u, sizeof *s.proc);
	cn_assert(s.ring != NULL && s.proc != NULL);
	find_members(&s);
	cn_check_park_open(&s);
	for (uint32_t i = 0; i < t->rec.n; i++) {
		on_record(&s, i, &t->rec.at[i]);
		cn_check_park_record(&s, i, &t->rec.at[i]);
	}
	cn_check_park_close(&s);
	for (uint32_t i = 0; i < s.holder.n; i++) {
		free(s.holder.at[i].has.at);
	}
	for (uint32_t i = 0; i < t->ring.n; i++) {
		free(s.ring[i].hash.at);
		cn_trace_map_fini(&s.ring[i].token);
	}
	cn_trace_map_fini(&s.holder_of);
	free(s.holder.at);
	free(s.ring);
	free(s.proc);
}
