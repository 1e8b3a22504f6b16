/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Forwards, retransmits and releases the stored token, and asks the representative to release it.
 */
#include "dataplane/totem/token_forward.h"

#include "dataplane/totem/instance.h"
#include "dataplane/totem/send.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"
#include "rings/base/scale.h"

#include <string.h>

/**
 * A network that has lost a token is likely to lose more. While it counts as lossy, a token is
 * retransmitted after REPEAT_EARLY, and after twice as long each time, up to the retransmit
 * timeout.
 */
#define REPEAT_EARLY CN_MS(10)
/** The default retransmit timeout grows to a minute with the nodes. So a large ring always begins
 * with this much for each member: a copy costs little beside a rotation. */
#define REPEAT_PER_MEMBER CN_MS(2)
/** Least timeout of a busy ring whose members may sleep: a token that is less late probably waits
 * for a CPU. */
#define REPEAT_MIN CN_MS(2)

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

void cn_token_store(struct cn_totem *t, struct cn_token *tok, bool forward, cn_ns now)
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
	cn_token_store(t, &tok, true, now);
}

/** In a recovery, membership sets the retransmit timeout. */
static bool is_large(const struct cn_totem *t)
{
	return cn_scale_is_large(t->ring->n_members) && !t->conf.recovery;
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

	if (!forming && t->ring->limits.features == 0) {
		return t->conf.retransmit_ns;
	}
	if (now < t->lossy_until) {
		return REPEAT_EARLY;
	}
	return is_large(t) ? t->ring->n_members * REPEAT_PER_MEMBER : t->conf.retransmit_ns;
}

/** Will the stored token come back without being held by the representative? */
static bool is_busy(const struct cn_totem *t)
{
	const struct cn_ring *r = t->ring;

	return r->seq_unchanged < t->conf.seqno_unchanged || r->sent_seq != r->last_seq;
}

/** The retransmit timeout of a busy ring; CN_NEVER until a rotation has been measured. */
static cn_ns measured_wait(const struct cn_totem *t)
{
	bool polls = cn_instance_is_hot(t);

	if (t->rotation.estimate_ns == 0) {
		return CN_NEVER;
	}
	return CN_MAX(2 * t->rotation.estimate_ns, polls ? t->conf.hot_ns : REPEAT_MIN);
}

void cn_token_returned(struct cn_totem *t, cn_ns now)
{
	cn_ns estimate = t->rotation.estimate_ns;
	cn_ns sample;

	if (t->rotation.began_at == 0) {
		return;
	}
	/* A sample may contain other members' timeouts, so the estimate is slow to rise. */
	sample = cn_ns_min(now - t->rotation.began_at, measured_wait(t));
	if (estimate == 0) {
		t->rotation.estimate_ns = sample;
	} else if (sample > estimate) {
		t->rotation.estimate_ns += (sample - estimate) / 8;
	} else {
		t->rotation.estimate_ns -= (estimate - sample) / 2;
	}
	t->rotation.began_at = 0;
}

void cn_token_pass(struct cn_totem *t, cn_ns now)
{
	cn_ns wait = first_wait(t, now);
	bool busy = is_busy(t);

	if (t->ring->token_len == 0) {
		return;
	}
	t->rotation.began_at = busy ? now : 0;
	if (busy && t->ring->limits.features != 0) {
		wait = cn_ns_min(wait, measured_wait(t));
	}
	send_token(t, wait, now);
	flush(t);
	if (t->unsent != 0) {
		t->stats.mcast_behind += t->unsent;
		cn_send_unsent(t, 0);
		flush(t);
	}
}

/**
 * Corosync frees the frames below the aru of two tokens in a row, even if the second is a copy of
 * the first. A member after it may still lack those frames, and loses them if their sender fails.
 * So a retransmitted token claims only what all members have. Our next visit raises the aru again.
 */
static void lower_stored_aru(struct cn_ring *r)
{
	struct cn_token tok;
	enum cn_verdict v = cn_wire_token_decode(r->token, r->token_len, &tok);

	cn_assert(v == CN_OK);
	if (cn_seq_lt(r->stable, tok.aru)) {
		tok.aru = r->stable;
		tok.aru_addr = r->me;
		r->token_len = (uint32_t)cn_wire_token_encode(&tok, r->token, sizeof r->token);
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
	/* A frame that was numbered after our token shows that the token has arrived. */
	if (early && r->limits.features != 0 && cn_seq_lt(r->sent_seq, r->high_seq)) {
		r->retransmit_wait = t->conf.retransmit_ns;
		return;
	}
	t->stats.token_retx++;
	if ((t->announced || is_large(t)) && r->limits.features == 0) {
		lower_stored_aru(r);
	}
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
	r->idle_visits = 0;
	if (f == NULL) {
		t->stats.tx_nobuf++;
		return;
	}
	(void)cn_wire_hold_cancel_encode(&m, f->data, f->len); /* its length is known */
	t->ops->tx(t->env, f, CN_TO_ALL);
	t->ops->put(t->env, f);
	t->stats.token_hold_cancel_tx++;
}
