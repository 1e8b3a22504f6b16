/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A token's visit. The order is Corosync's and must stay: accept, free, answer requests, send,
 * request, count, pass on, and only then deliver, so that the ring does not wait for the layers
 * above. What is counted may still be sent behind the token: the accelerated ring.
 */
#include "dataplane/totem/token.h"

#include "dataplane/totem/deliver.h"
#include "dataplane/totem/flow.h"
#include "dataplane/totem/instance.h"
#include "dataplane/totem/mutant.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/retransmit.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <string.h>

/** Frames that a visit may repeat even if flow control allows none: a node that slows the ring to a
 * stop must not keep others from getting what they miss. */
#define RETRANS_LEAST 4u

/** Score from which a member counts as slow, and the highest, which bounds how long it does. */
#define ARU_SCORE_SURE 60u
#define ARU_SCORE_MAX  300u

/**
 * Corrects an error that a wrong token has left in the count of frames. Once that count has
 * exceeded what the others sent for COUNT_SURE visits in a row, and nobody repeats frames, the
 * representative takes one frame off every COUNT_DOUBT. A node that pretends to send, to slow the
 * ring, puts it back at its next visit; the next correction then waits twice as long, because each
 * lets a frame through to a receiver that may have no room.
 */
#define COUNT_DOUBT       CN_MS(20)
#define COUNT_SURE        16u
#define COUNT_RENEWED_MAX 7u

/** How long the representative keeps a token that nobody can use yet. */
#define PAUSE CN_MS(1)

/**
 * A network that has lost a token is likely to lose more. For LOSSY_FOR, a token is then repeated
 * after REPEAT_EARLY, and after twice as long each time, up to the retransmit timeout.
 */
#define LOSSY_FOR    CN_SEC(60)
#define REPEAT_EARLY CN_MS(10)

#define FIELD(name) offsetof(struct cn_wire_layout_mcast, name)

/** What one visit did. */
struct visit {
	uint32_t retrans; /**< frames sent again */
	uint32_t mcasts;  /**< frames sent for the first time */
	bool unchanged;   /**< the ring rests: the token may be held */
};

/** The set that is sent now. */
static enum cn_out_set set_now(const struct cn_totem *t)
{
	return t->sync_active ? CN_OUT_SYNC : CN_OUT_NORMAL;
}

/** Frames that wait here. */
static uint32_t waiting(struct cn_totem *t)
{
	uint32_t payload = t->conf.mcast_max - CN_WIRE_MCAST_LEN - CN_PACK_WIRE_HEADER_LEN - 2;
	uint32_t bytes;

	if (t->conf.recovery) {
		return t->ops->recovery_backlog(t->env);
	}
	bytes = t->in == NULL ? t->ops->backlog(t->env, set_now(t)) : 0;
	return bytes / payload + (bytes % payload != 0);
}

/** A new frame with its packet, complete but for the number; NULL: nothing waits, or no memory. */
static struct cn_frame *next_frame(struct cn_totem *t)
{
	struct cn_pack_source src = {.ops = t->ops, .env = t->env, .set = set_now(t)};
	struct cn_pack_filled filled;
	struct cn_frame *f;
	uint32_t guarantee;

	if (t->ops->next(t->env, src.set) == NULL) {
		return NULL;
	}
	f = t->ops->alloc(t->env, t->conf.mcast_max, false);
	if (f == NULL) {
		t->stats.tx_nobuf++;
		return NULL;
	}
	cn_assert(f->next == NULL && f->len >= t->conf.mcast_max);
	cn_pack_fill(&t->tx[src.set], &src, f->data + CN_WIRE_MCAST_LEN,
		t->conf.mcast_max - CN_WIRE_MCAST_LEN, &filled);
	if (filled.len == 0) {
		t->ops->put(t->env, f);
		return NULL;
	}
	guarantee = filled.safe;
	memcpy(f->data, t->head, sizeof t->head);
	memcpy(f->data + FIELD(guarantee), &guarantee, sizeof guarantee);
	f->len = CN_WIRE_MCAST_LEN + filled.len;
	f->total = f->len;
	t->stats.msg_tx += filled.n_done;
	return f;
}

/** Writes what only the token gives: a frame's number, and how many we have sent before it. */
static void number(struct cn_totem *t, struct cn_frame *f, uint32_t seq)
{
	cn_assert(f->len >= CN_WIRE_MCAST_LEN);
	memcpy(f->data + FIELD(seq), &seq, sizeof seq);
	memcpy(f->data + FIELD(this_seqno), &t->this_seqno, sizeof t->this_seqno);
	t->this_seqno++;
}

/** May messages be put into the order now? */
static bool may_send(const struct cn_totem *t, uint32_t seq)
{
	if (t->conf.recovery) {
		return true;
	}
	if (t->in != NULL) {
		return false;
	}
	/*
	 * While the synchronisation runs, only once everything before has been delivered here: then
	 * we know whether its end is among it, and receivers look for our fragments in the same
	 * set.
	 */
	return !t->sync_active || t->ring->high_delivered == seq;
}

/**
 * How many of our newest frames may go out behind the token, so that the next member sends while
 * they are on their way. The first of a visit never does, nor one with SAFE messages: whoever waits
 * for just that message would wait longer.
 *
 * @param f the newest frame, the one behind `sent` others of this visit
 * @source Babay and Amir, "Fast Total Ordering for Modern Data Centers", ICDCS 2016
 */
static uint32_t n_behind_token(const struct cn_totem *t, const struct cn_frame *f, uint32_t sent)
{
	uint32_t guarantee;

	if ((t->ring->limits.features & CN_FEATURE_ACCELERATED) == 0 || sent == 0) {
		return 0;
	}
	memcpy(&guarantee, f->data + FIELD(guarantee), sizeof guarantee);
	return guarantee != 0 ? 0 : t->conf.accelerated_window;
}

/** Sends the frames that are numbered but not sent yet, except for the newest `keep`. */
static void send_unsent(struct cn_totem *t, uint32_t keep)
{
	const struct cn_ring *r = t->ring;

	while (t->unsent > keep) {
		t->unsent--;
		t->ops->tx(t->env, cn_window_get(&r->win, r->high_seq - t->unsent), CN_TO_ALL);
	}
}

/** Sends up to room new frames and numbers them. Returns how many. */
static uint32_t send_new(struct cn_totem *t, struct cn_token *tok, uint32_t room)
{
	struct cn_ring *r = t->ring;
	uint32_t sent = 0;

	if (!may_send(t, tok->seq)) {
		return 0;
	}
	while (sent < room) {
		struct cn_frame *f;
		enum cn_verdict v;

		f = t->conf.recovery ? t->ops->recovery_next(t->env) : next_frame(t);
		if (f == NULL) {
			break;
		}
		tok->seq++;
		number(t, f, tok->seq);
		v = cn_window_put(&r->win, tok->seq, f);
		cn_assert(v == CN_OK);
		r->high_seq = tok->seq;
		t->unsent++;
		send_unsent(t, n_behind_token(t, f, sent));
		t->stats.mcast_tx++;
		sent++;
	}
	while (r->aru != r->high_seq && cn_window_get(&r->win, r->aru + 1) != NULL) {
		r->aru++;
	}
	return sent;
}

/**
 * The part of the window that we leave unused: what receivers ask for, or more once half of our own
 * window waits for them; at three quarters of it the ring stands. If it ran full, frames would be
 * dropped, and their absence would look as if we could not hear the others. A synchronisation is
 * not slowed by receivers: its messages are few, and everybody waits for them.
 */
static uint32_t slowness(const struct cn_totem *t)
{
	uint32_t undelivered = t->ring->aru - t->ring->high_delivered;
	uint32_t half = t->ring->win.max_held / 2;
	uint32_t slow = t->sync_active ? 0 : t->slow;

	if (t->conf.recovery || undelivered <= half) {
		return slow;
	}
	undelivered = (undelivered - half) * CN_SLOW_ALL / CN_MAX(half / 2, 1u);
	return CN_MAX(slow, CN_MIN(undelivered, CN_SLOW_ALL));
}

/** Does anybody ask for frames, or has one been repeated since our last visit? */
static bool frames_repeated(const struct cn_totem *t, const struct cn_token *tok)
{
	return tok->n_rtr != 0 || t->got_twice;
}

/** Corrects the token's count of frames before anything depends on it. */
static void mend_count(struct cn_totem *t, struct cn_token *tok, cn_ns now)
{
	struct cn_ring *r = t->ring;
	uint32_t fresh = r->token_len != 0 ? tok->seq - r->sent_seq : 0;
	uint32_t others =
		cn_flow_others(tok->fcc, r->trc, fresh, r->limits.window_size + r->n_members);
	bool odd = others != fresh && !frames_repeated(t, tok);

	t->count_odd = odd ? t->count_odd + 1 : 0;
	if (r->rep && t->count_odd > COUNT_SURE &&
		now - t->count_at >= COUNT_DOUBT << t->count_renewed) {
		bool renewed = others - fresh > t->count_left;
		t->count_renewed = renewed ? CN_MIN(t->count_renewed + 1, COUNT_RENEWED_MAX) : 0;
		t->count_at = now;
		others--;
		t->count_left = others - fresh;
	}
	tok->fcc = others + r->trc;
}

/**
 * Our part of the window: what we sent, and more if we are slow. While somebody asks for frames a
 * little room stays, because Corosync's nodes repeat no more than fits.
 */
static uint32_t share_of(const struct cn_totem *t, const struct cn_token *tok, uint32_t sent)
{
	struct cn_limits lim = t->ring->limits;
	uint32_t slow = lim.window_size * slowness(t) / CN_SLOW_ALL;

	if (tok->n_rtr != 0) {
		lim.window_size -= CN_MIN(RETRANS_LEAST, lim.window_size);
	}
	return cn_flow_share(&lim, tok->fcc, t->ring->trc, sent, slow);
}

/** Updates the counts on the token: flow control, then aru. */
static void update_counts(struct cn_totem *t, struct cn_token *tok, uint32_t sent)
{
	struct cn_ring *r = t->ring;
	uint32_t share = share_of(t, tok, sent);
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

/** Sends what the transport has been given. */
static void flush(struct cn_totem *t)
{
	if (t->ops->flush != NULL) {
		t->ops->flush(t->env);
	}
}

/** Sends the stored token; it is repeated after `wait` at the latest. */
static void send_token(struct cn_totem *t, cn_ns wait, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_frame *f = t->ops->alloc(t->env, r->token_len, true);

	r->retransmit_wait = cn_ns_min(wait, t->conf.retransmit_ns);
	r->retransmit_at = cn_ns_min(r->retransmit_at, now + r->retransmit_wait);
	if (f == NULL) {
		/* The reserve is empty, too: try again much sooner than the ring would be lost. */
		t->stats.tx_nobuf++;
		r->retransmit_at = cn_ns_min(r->retransmit_at, now + t->conf.retransmit_ns / 16);
		return;
	}
	cn_assert(f->len == r->token_len && f->next == NULL);
	memcpy(f->data, r->token, r->token_len);
	t->ops->tx(t->env, f, r->next);
	t->ops->put(t->env, f);
	t->stats.orf_token_tx++;
}

/** Stores the token as the one to be repeated, and sends it on. */
static void store(struct cn_totem *t, struct cn_token *tok, bool forward, cn_ns now)
{
	struct cn_ring *r = t->ring;

	tok->nodeid = r->me;
	r->token_len = (uint32_t)cn_wire_token_encode(tok, r->token, sizeof r->token);
	r->sent_seq = tok->seq;
	r->sent_aru = tok->aru;
	r->token_loss_at = now + t->conf.token_ns;
	r->retransmit_wait = t->conf.retransmit_ns;
	r->retransmit_at = now + r->retransmit_wait;
	if (forward) {
		cn_token_pass(t, now);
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
	store(t, tok, !keep && !pause, now);
	r->held = r->rep ? keep : v->unchanged;
	if (keep) {
		t->stats.token_held++;
		r->hold_at = now + t->conf.hold_ns;
	} else if (pause) {
		r->hold_at = now + PAUSE;
	}
	/* Corosync's representative keeps a token with requests, whoever made them. */
	if (!r->rep && v->unchanged && (tok->n_rtr != 0 || v->retrans != 0)) {
		cn_token_hold_cancel(t);
	}
}

/** An accepted token whose numbers are sane: the protocol's steps up to passing it on. */
static void visit(struct cn_totem *t, struct cn_token *tok, struct visit *v, cn_ns now)
{
	struct cn_ring *r = t->ring;
	uint32_t last_aru = r->last_aru;
	uint32_t allowed;
	uint32_t counted;

	cn_deliver_token(t, tok->aru);
	if (cn_retransmit_unanswered(t, tok)) {
		cn_instance_give_up(t, CN_DOWN_HOLE, NULL);
		return;
	}
	mend_count(t, tok, now);
	r->cbl = waiting(t);
	allowed = cn_flow_allowed(&r->limits, tok->fcc, tok->backlog, r->cbl, r->pbl);
	v->retrans = cn_retransmit_answer(t, tok, CN_MAX(allowed, RETRANS_LEAST));
	if (r->aru != tok->seq) {
		cn_retransmit_request(t, tok);
	}
	counted = CN_MIN(v->retrans, allowed);
	v->mcasts = send_new(t, tok, cn_flow_room(r, tok->seq, allowed - counted));
	update_counts(t, tok, counted + v->mcasts);
	r->aru_count = tok->aru == last_aru && tok->aru_addr != 0 ? r->aru_count + 1 : 0;
	if (r->aru_count > t->conf.fail_recv && tok->aru_addr == r->me) {
		send_unsent(t, 0);
		cn_instance_give_up(t, CN_DOWN_FAIL_RECV, NULL);
		return;
	}
	pass_on(t, tok, v, now);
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

/**
 * Finds a member that keeps missing frames. A visit at which it does adds 3 to its score, any other
 * takes 1 off, so the score grows if that is more than one visit in four. At 0 another member may
 * become the suspect.
 */
static void note_laggard(struct cn_totem *t, const struct cn_token *tok)
{
	bool follow = (t->ring->limits.features & CN_FEATURE_ACCELERATED) != 0;
	bool held = tok->aru_addr != 0 && cn_seq_lt(tok->aru, follow ? t->due_seq : tok->seq);

	t->due_seq = t->ring->last_seq;
	t->stats.aru_held += held;
	if (held && t->aru_score == 0) {
		t->aru_suspect = tok->aru_addr;
	}
	if (held && tok->aru_addr == t->aru_suspect) {
		t->aru_score = CN_MIN(t->aru_score + 3u, ARU_SCORE_MAX);
	} else if (t->aru_score != 0) {
		t->aru_score--;
	}
	t->stats.aru_node = t->aru_score >= ARU_SCORE_SURE ? t->aru_suspect : 0;
}

/**
 * A late token was held up by the node that sent last before the ring fell silent, or by a member
 * after it: those before it had passed the token on, and those that sent later got it later.
 */
static void note_late(struct cn_totem *t)
{
	if (t->stats.rotation_ns > t->conf.warn_ns) {
		t->stats.token_late++;
		t->stats.late_behind = cn_ring_has(t->ring, t->silent_after) ? t->silent_after : 0;
	}
}

/**
 * A token that had to be repeated shows a lossy network; repeated frames, that it still is one.
 * @source docs/internals/decisions/023-early-repeat.md
 */
static void note_loss(struct cn_totem *t, const struct cn_token *tok, cn_ns now)
{
	if (t->stats.rotation_ns > t->conf.retransmit_ns ||
		(now < t->lossy_until && frames_repeated(t, tok))) {
		t->lossy_until = now + LOSSY_FOR;
	}
}

/** The token has come round: notes how long that took, and which member holds the ring up. */
static void note_visit(struct cn_totem *t, const struct cn_token *tok, cn_ns now)
{
	t->stats.orf_token_rx++;
	t->stats.rotations++;
	if (t->visit_at != 0) {
		t->stats.rotation_ns = now - t->visit_at;
		cn_instance_seen(t, t->ring->me, now);
		note_late(t);
		note_loss(t, tok, now);
	}
	t->seen_at = now;
	t->seen_from = t->ring->me;
	t->silence = 0;
	t->visit_at = now;
	note_laggard(t, tok);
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
	note_visit(t, &tok, now);
	if (!is_sane(r, &tok)) {
		cn_instance_give_up(t, CN_DOWN_HOLE, NULL);
		return CN_OK;
	}
	v.unchanged = note_rest(t, &tok, now);
	visit(t, &tok, &v, now);
	t->got_twice = false;
	return CN_OK;
}

void cn_token_first(struct cn_totem *t, bool retrans_flg, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_token tok;

	cn_assert(r->rep && r->token_len == 0);
	tok.seq = r->high_seq;
	tok.token_seq = r->token_seq + 1;
	tok.aru = r->high_seq - 1;
	tok.aru_addr = r->me;
	tok.ring = r->id;
	tok.backlog = 0;
	tok.fcc = 0;
	tok.retrans_flg = retrans_flg;
	tok.n_rtr = 0;
	store(t, &tok, true, now);
}

/**
 * How long a token that leaves now may stay away. Corosync counts copies of a token as idle
 * rotations: its representative would hold the token before the others know that they have to ask
 * for it. So it gets early copies only while a ring forms and nobody knows what the members are.
 * @source docs/internals/decisions/023-early-repeat.md
 */
static cn_ns first_wait(const struct cn_totem *t, cn_ns now)
{
	bool forming = t->conf.recovery || t->sync_active;
	bool early = now < t->lossy_until && (forming || t->ring->limits.features != 0);

	return early ? REPEAT_EARLY : t->conf.retransmit_ns;
}

void cn_token_pass(struct cn_totem *t, cn_ns now)
{
	if (t->ring->token_len == 0) {
		return;
	}
	send_token(t, first_wait(t, now), now);
	flush(t);
	if (t->unsent != 0) {
		t->stats.mcast_behind += t->unsent;
		send_unsent(t, 0);
		flush(t);
	}
}

void cn_token_repeat(struct cn_totem *t, cn_ns now)
{
	struct cn_ring *r = t->ring;
	bool early = r->retransmit_wait < t->conf.retransmit_ns;

	r->retransmit_at = now + t->conf.retransmit_ns;
	if (r->token_len == 0) {
		return;
	}
	t->stats.token_retx++;
	send_token(t, 2 * r->retransmit_wait, now);
	/* The representative may be a Corosync: this sets its count of idle rotations back. */
	if (early && r->limits.features == 0 && !r->rep && r->next == r->members[0]) {
		cn_token_hold_cancel(t);
	}
	flush(t);
}

void cn_token_release(struct cn_totem *t, cn_ns now)
{
	struct cn_ring *r = t->ring;

	if (r->held) {
		r->held = false;
		r->hold_at = CN_NEVER;
		r->retransmit_at = now + t->conf.retransmit_ns;
		cn_token_pass(t, now);
	}
}

void cn_token_hold_cancel(struct cn_totem *t)
{
	struct cn_ring *r = t->ring;
	struct cn_hold_cancel m = {.nodeid = r->me, .ring = r->id};
	struct cn_frame *f = t->ops->alloc(t->env, CN_WIRE_HOLD_CANCEL_LEN, true);

	r->held = false;
	r->seq_unchanged = 0;
	if (f == NULL) {
		t->stats.tx_nobuf++;
		return;
	}
	(void)cn_wire_hold_cancel_encode(&m, f->data, f->len); /* its length is known */
	t->ops->tx(t->env, f, CN_TO_ALL);
	t->ops->put(t->env, f);
	t->stats.token_hold_cancel_tx++;
}
