/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A token's visit. The order is Corosync's and must stay: accept, free, answer requests, send,
 * request, count, pass on, and only then deliver, so that the ring does not wait for the layers
 * above. What is counted may still be sent behind the token: the accelerated ring.
 */
#include "dataplane/totem/token.h"

#include "dataplane/totem/deliver.h"
#include "dataplane/totem/fcc.h"
#include "dataplane/totem/flow.h"
#include "dataplane/totem/instance.h"
#include "dataplane/totem/park.h"
#include "dataplane/totem/retransmit.h"
#include "dataplane/totem/send.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/token_forward.h"
#include "dataplane/totem/token_stats.h"
#include "rings/base/bits.h"
#include "rings/base/mutant.h"

/** How long the representative keeps a token that nobody can use yet. */
#define PAUSE CN_MS(1)

/** What one visit did. */
struct visit {
	cn_ns rotation;   /**< how long the token was away; 0: not timed */
	uint32_t retrans; /**< frames sent again */
	uint32_t mcasts;  /**< frames sent for the first time */
	bool unchanged;   /**< the ring rests: the token may be held */
};

/** Updates the counts on the token: flow control, then aru. */
static void update_counts(struct cn_totem *t, struct cn_token *tok, uint32_t sent)
{
	struct cn_ring *r = t->ring;
	uint32_t share = cn_fcc_share(t, tok, sent);
	uint32_t aru = CN_MUTANT(aru_early) && r->aru != tok->seq ? r->aru + 1 : r->aru;

	if (CN_MUTANT(aru_falls) && tok->token_seq % 16 == 0) {
		aru = r->last_released;
	}
	tok->fcc += share - r->trc;
	tok->backlog += r->cbl - r->pbl;
	r->trc = share;
	r->pbl = r->cbl;

	if (cn_seq_lt(aru, tok->aru) || tok->aru_addr == r->me || tok->aru_addr == 0) {
		tok->aru = aru;
		tok->aru_addr = aru == tok->seq ? 0 : r->me;
	}
}

/** Would holding the token now keep anybody waiting? */
static bool may_hold(const struct cn_totem *t, const struct cn_token *tok, const struct visit *v)
{
	return t->ring->rep && v->unchanged && v->mcasts == 0 && tok->n_rtr == 0 &&
	       v->retrans == 0 && t->ring->cbl == 0;
}

/** Does nothing move, although something waits? It may not be sent yet: a slow client or the end of
 * a synchronisation is waited for. A token that runs round meanwhile takes processor time only. */
static bool may_pause(const struct cn_totem *t, const struct cn_token *tok, const struct visit *v)
{
	return t->ring->rep && !t->conf.recovery && v->unchanged && v->mcasts == 0 &&
	       v->retrans == 0 && tok->n_rtr == 0;
}

/** Passes the token on, or keeps it. */
static void pass_on(struct cn_totem *t, struct cn_token *tok, const struct visit *v, cn_ns now)
{
	struct cn_ring *r = t->ring;
	bool keep = may_hold(t, tok, v);
	bool pause = !keep && may_pause(t, tok, v);

	r->token_seq = tok->token_seq;
	tok->token_seq++;
	if (t->conf.recovery) {
		t->ops->recovery_visit(t->env, tok);
	}
	cn_token_store(t, tok, !keep && !pause, now);
	r->held = r->rep ? keep : r->idle_visits >= t->conf.seqno_unchanged;
	if (keep) {
		t->stats.token_held++;
		r->hold_at = now + cn_ns_min(t->conf.hold_ns, t->hold_limit);
	} else if (pause) {
		r->hold_at = now + PAUSE;
	}
	/* Corosync's representative keeps a token with requests, whoever made them. */
	if (!r->rep && v->unchanged && (tok->n_rtr != 0 || v->retrans != 0)) {
		cn_token_hold_cancel(t);
	}
}

/** Least rotations while a node stays: in a large ring, token_retransmit outlasts the stay. */
#define STAY_ROTATIONS 16u

/** Leaves the ring. While this node is to stay, the retransmit timer passes the token on instead,
 * so that the stalled ring does not spin. The stay takes those rotations as well as its time, so
 * that a pause or an outage, in which no token moves, leaves the node those that remain. */
static void fail_to_receive(struct cn_totem *t, struct cn_token *tok, cn_ns now)
{
	const bool has_rotated = t->ring->aru_count - t->conf.fail_recv > STAY_ROTATIONS;

	if (t->stay_ns == 0 || (has_rotated && now - t->aru_still_at >= t->stay_ns)) {
		cn_instance_give_up(t, CN_DOWN_FAIL_RECV, NULL);
		return;
	}
	t->ring->token_seq = tok->token_seq++;
	cn_token_store(t, tok, false, now);
	t->ring->retransmit_at =
		cn_ns_min(t->ring->retransmit_at, now + t->stay_ns / STAY_ROTATIONS);
}

/** Frames that flow control allows this visit. Beside a flood, a short queue's part of the window
 * is a few frames. Retransmissions could use those up at every visit, and starve that queue. */
static uint32_t flow_allowance(const struct cn_ring *r, const struct cn_token *tok)
{
	const uint32_t part = cn_flow_allowed(&r->limits, tok->fcc, tok->backlog, r->cbl, r->pbl);

	if (part > tok->n_rtr || (r->limits.features & CN_FEATURE_CONGESTION) == 0) {
		return part;
	}
	return CN_MIN(part + tok->n_rtr, cn_flow_allowed(&r->limits, tok->fcc, 0, 0, 0));
}

/** An accepted token whose numbers are sane: the protocol's steps up to passing it on. */
static void visit(struct cn_totem *t, struct cn_token *tok, struct visit *v, cn_ns now)
{
	struct cn_ring *r = t->ring;
	uint32_t last_aru = r->last_aru;
	uint32_t last_low = r->win.low;
	uint32_t allowed;
	uint32_t counted;

	/* 1. Deliver the SAFE messages that are stable now, and release what every member has. */
	cn_deliver_token(t, tok->aru);
	if (cn_retransmit_unanswered(t, tok)) {
		cn_instance_give_up(t, CN_DOWN_HOLE, NULL);
		return;
	}

	/* 2. Within the windows, retransmit for others; request what we lack. */
	cn_fcc_repair(t, tok, now);
	r->cbl = cn_send_backlog(t);
	allowed = flow_allowance(r, tok);
	allowed = cn_congestion_visit(t, tok, v->rotation, allowed);
	v->retrans = cn_retransmit_answer(t, tok, CN_MAX(allowed, CN_FCC_RETRANSMIT_MIN));
	if (r->aru != tok->seq) {
		cn_retransmit_request(t, tok);
	}

	/* 3. Number and send new frames with the rest of that allowance. The others have not yet
	 * released what step 1 has. A full window there would drop the frames that take its place,
	 * and their repair would keep it full for as long as a flood lasts. */
	counted = CN_MIN(v->retrans, allowed);
	v->mcasts = cn_send_new(
		t, tok, cn_flow_room(r, tok->seq + (r->win.low - last_low), allowed - counted));
	cn_congestion_sent(&t->congestion, v->mcasts, v->retrans);

	/* 4. Update fcc, backlog and aru. If we have held the aru down for too long, leave. */
	update_counts(t, tok, counted + v->mcasts);
	r->aru_count = tok->aru == last_aru && tok->aru_addr != 0 ? r->aru_count + 1 : 0;
	r->aru_addr = tok->aru_addr;
	t->aru_still_at = r->aru_count <= CN_MAX(t->conf.fail_recv, 1u) ? now : t->aru_still_at;
	if (r->aru_count > t->conf.fail_recv && tok->aru_addr == r->me) {
		cn_send_unsent(t, 0);
		fail_to_receive(t, tok, now);
		return;
	}

	/* 5. Park the token, forward it, or hold it on an idle ring. totem.c delivers afterwards.
	 */
	if (!cn_park_try(t, tok, v->mcasts, v->retrans != 0, now)) {
		pass_on(t, tok, v, now);
	}
}

/** How long the ring has been resting, and the timers that go with it. */
static bool note_rest(struct cn_totem *t, const struct cn_token *tok, cn_ns now)
{
	struct cn_ring *r = t->ring;
	bool rests = tok->seq == r->last_seq;

	if (!rests && !t->conf.merge_busy) {
		r->merge_at = CN_NEVER;
	} else if (r->merge_at == CN_NEVER && (r->rep || !rests)) {
		r->merge_at = now + t->conf.merge_ns;
	}
	r->seq_unchanged = rests ? r->seq_unchanged + 1 : 0;
	r->idle_visits = rests ? r->idle_visits + 1 : 0;
	r->hold_at = CN_NEVER;
	r->last_seq = tok->seq;
	return r->rep ? r->seq_unchanged > t->conf.seqno_unchanged
		      : r->seq_unchanged >= t->conf.seqno_unchanged;
}

/**
 * Can an honest ring have this token, given what we have? Its number is not below any that was
 * given out, and not so far ahead that a frame of ours could still be missing somewhere.
 */
static bool is_sane(const struct cn_ring *r, const struct cn_token *tok)
{
	return (uint32_t)(tok->seq - r->aru) < CN_WINDOW_SLOTS && !cn_seq_lt(tok->seq, r->high_seq);
}

enum cn_verdict cn_token_receive(struct cn_totem *t, const struct cn_frame *f, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct visit v = {0};
	struct cn_token tok;
	enum cn_verdict verdict;

	if (f->total > CN_WIRE_TOKEN_MAX) {
		return CN_DROP_LONG;
	}
	verdict = cn_wire_token_decode(cn_instance_flat(t, f), f->total, &tok);
	if (verdict != CN_OK) {
		return verdict;
	}
	if (!cn_ring_id_equal(&tok.ring, &r->id)) {
		return CN_DROP_RING;
	}
	if (cn_seq_lte(tok.token_seq, r->token_seq) &&
		!(CN_MUTANT(dup_token) && tok.token_seq == r->token_seq)) {
		return CN_DROP_DUP;
	}
	if (tok.aru_addr != 0 && !cn_ring_has(r, tok.aru_addr)) {
		/* Whoever lowers the aru raises it again: a stranger never would. */
		return CN_DROP_FIELD;
	}
	cn_park_token_arrived(t, &tok);
	v.rotation = t->rotation.began_at != 0 ? now - t->rotation.began_at : 0;
	cn_token_returned(t, now);
	cn_token_stats_visit(t, &tok, now);
	if (!is_sane(r, &tok)) {
		cn_instance_give_up(t, CN_DOWN_HOLE, NULL);
		return CN_OK;
	}
	v.unchanged = note_rest(t, &tok, now);
	visit(t, &tok, &v, now);
	t->got_twice = false;
	return CN_OK;
}
