/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds and numbers the frames that this node originates, from client messages or, in recovery,
 * from the frames of the old ring.
 */
#include "dataplane/totem/send.h"

#include "dataplane/totem/instance.h"
#include "dataplane/totem/pack_wire.h"
#include "rings/base/assert.h"

#include <string.h>

#define FIELD(name) offsetof(struct cn_wire_layout_mcast, name)

/** The set that is sent now. */
static enum cn_out_set set_now(const struct cn_totem *t)
{
	return t->sync_active ? CN_OUT_SYNC : CN_OUT_NORMAL;
}

uint32_t cn_send_backlog(struct cn_totem *t)
{
	uint32_t payload = t->conf.mcast_max - CN_WIRE_MCAST_LEN - CN_PACK_WIRE_HEADER_LEN - 2;
	uint32_t bytes;

	if (t->conf.recovery) {
		return t->ops->recovery_backlog(t->env);
	}
	bytes = t->in == NULL ? t->ops->backlog(t->env, set_now(t)) : 0;
	return bytes <= payload ? bytes != 0 : (bytes - 1) / payload + 1;
}

static CN_ALWAYS_INLINE struct cn_frame *alloc_frame(struct cn_totem *t)
{
	struct cn_frame *f = t->ops->alloc(t->env, t->conf.mcast_max, false);

	if (f == NULL) {
		t->stats.tx_nobuf++;
		return NULL;
	}
	cn_assert(f->next == NULL && f->len >= t->conf.mcast_max);
	return f;
}

/** Puts the header before a packet. @return the frame; NULL: it was empty, and is freed */
static CN_ALWAYS_INLINE struct cn_frame *finish_frame(
	struct cn_totem *t, struct cn_frame *f, const struct cn_pack_filled *filled)
{
	const uint32_t guarantee = filled->safe;

	if (filled->len == 0) {
		t->ops->put(t->env, f);
		return NULL;
	}
	memcpy(f->data, t->head, sizeof t->head);
	memcpy(f->data + FIELD(guarantee), &guarantee, sizeof guarantee);
	f->len = CN_WIRE_MCAST_LEN + filled->len;
	f->total = f->len;
	t->stats.msg_tx += filled->n_done;
	return f;
}

/** What a burst has found out about the waiting messages. No new ones come while it lasts. */
struct burst {
	bool drained;     /**< no message is left to send */
	bool none_passes; /**< no waiting message may pass a half-sent one */
};

/**
 * A frame of short messages that pass the half-sent one, or NULL. At most every other frame is one,
 * so that short messages never starve a long one.
 */
static CN_NOINLINE struct cn_frame *interleaved_frame(
	struct cn_totem *t, enum cn_out_set set, struct burst *b)
{
	struct cn_pack_tx *tx = &t->tx[CN_OUT_NORMAL];
	struct cn_pack_filled filled;
	struct cn_frame *f;

	if (tx->passed) {
		tx->passed = false;
		return NULL;
	}
	f = (t->ring->limits.features & CN_FEATURE_INTERLEAVE) != 0 ? alloc_frame(t) : NULL;
	if (f != NULL) {
		cn_pack_fill_interleaved(tx,
			&(struct cn_pack_source){.ops = t->ops, .env = t->env, .set = set},
			f->data + CN_WIRE_MCAST_LEN, t->conf.mcast_max - CN_WIRE_MCAST_LEN,
			&filled);
		f = finish_frame(t, f, &filled);
	}
	tx->passed = f != NULL;
	b->none_passes = f == NULL;
	t->stats.mcast_interleaved += f != NULL;
	return f;
}

/** A new frame with its packet, complete but for the number; NULL: nothing waits, or no memory. */
static CN_ALWAYS_INLINE struct cn_frame *next_frame(
	struct cn_totem *t, enum cn_out_set set, struct burst *b)
{
	const struct cn_out *m = t->ops->next(t->env, set);
	struct cn_pack_tx *tx = &t->tx[set_now(t)];
	uint32_t cap = t->conf.mcast_max - CN_WIRE_MCAST_LEN;
	struct cn_pack_filled filled;
	struct cn_frame *f;

	if (m == NULL) {
		return NULL;
	}
	if (!b->none_passes && tx->off != 0 && (f = interleaved_frame(t, set, b)) != NULL) {
		return f;
	}
	f = alloc_frame(t);
	if (f == NULL) {
		return NULL;
	}
	if (tx->off != 0 && cn_pack_fill_inner(tx, m, f->data + CN_WIRE_MCAST_LEN, cap)) {
		return finish_frame(t, f, &(struct cn_pack_filled){.len = cap, .safe = m->safe});
	}
	cn_pack_fill(tx, &(struct cn_pack_source){.ops = t->ops, .env = t->env, .set = set},
		f->data + CN_WIRE_MCAST_LEN, cap, &filled);
	b->drained = filled.drained;
	return finish_frame(t, f, &filled);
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
 * for just that message would wait longer. Nor do paced frames: two senders at once would exceed
 * the rate.
 *
 * @param f the newest frame, the one behind `sent` others of this visit
 * @source Babay and Amir, "Fast Total Ordering for Modern Data Centers", ICDCS 2016
 */
static uint32_t n_behind_token(const struct cn_totem *t, const struct cn_frame *f, uint32_t sent)
{
	uint32_t guarantee;

	if ((t->ring->limits.features & CN_FEATURE_ACCELERATED) == 0 || sent == 0 ||
		t->conf.pacing_mbit != 0) {
		return 0;
	}
	memcpy(&guarantee, f->data + FIELD(guarantee), sizeof guarantee);
	return guarantee != 0 ? 0 : t->conf.accelerated_window;
}

void cn_send_unsent(struct cn_totem *t, uint32_t keep)
{
	const struct cn_ring *r = t->ring;

	while (t->unsent > keep) {
		t->unsent--;
		t->ops->tx(t->env, cn_window_get(&r->win, r->high_seq - t->unsent), CN_TO_ALL);
	}
}

/** Gives a new frame the next number and stores it in the window, unsent. */
static inline void append(struct cn_totem *t, struct cn_frame *f, uint32_t *seq)
{
	struct cn_ring *r = t->ring;
	enum cn_verdict v;

	number(t, f, ++*seq);
	v = cn_window_put(&r->win, *seq, f);
	cn_assert(v == CN_OK);
	r->high_seq = *seq;
	r->aru += r->aru + 1 == *seq;
	r->offer.state = CN_OFFER_NONE; /* no holder can accept it any more */
	t->unsent++;
	t->stats.mcast_tx++;
}

uint32_t cn_send_new(struct cn_totem *t, struct cn_token *tok, uint32_t room)
{
	uint32_t sent = 0;
	struct burst b = {0};

	if (!may_send(t, tok->seq)) {
		return 0;
	}
	while (sent < room && !b.drained) {
		struct cn_frame *f = t->conf.recovery ? t->ops->recovery_next(t->env)
						      : next_frame(t, set_now(t), &b);

		if (f == NULL) {
			break;
		}
		append(t, f, &tok->seq);
		cn_send_unsent(t, n_behind_token(t, f, sent));
		sent++;
	}
	return sent;
}

bool cn_send_offered(struct cn_totem *t, uint32_t *seq, const struct cn_park_packet *m)
{
	const uint32_t at = CN_WIRE_MCAST_LEN + CN_PACK_WIRE_SINGLE_AT;
	const uint32_t len = m->offer_len;
	const uint32_t guarantee = (m->flags & CN_PARK_SAFE) != 0;
	struct cn_frame *f;

	if (at + len + CN_PACKET_TRAILER_LEN > t->conf.mcast_max) {
		return false;
	}
	f = alloc_frame(t);
	if (f == NULL) {
		return false;
	}
	memcpy(f->data, t->head, sizeof t->head);
	memcpy(f->data + FIELD(header.nodeid), &m->nodeid, sizeof m->nodeid);
	memcpy(f->data + FIELD(guarantee), &guarantee, sizeof guarantee);
	(void)cn_pack_wire_encode(f->data + sizeof t->head, 0, 0, &(uint16_t){(uint16_t)len}, 1);
	memcpy(f->data + at, m->offer, len);
	f->len = at + len;
	f->total = f->len;
	append(t, f, seq);
	return true;
}

uint32_t cn_send_parked(struct cn_totem *t, uint32_t *seq, uint32_t room, enum cn_out_set set)
{
	struct cn_frame *f;
	struct burst b = {0};

	while (t->unsent < room && !b.drained && (f = next_frame(t, set, &b)) != NULL) {
		append(t, f, seq);
	}
	if (b.drained && set == CN_OUT_NORMAL) {
		t->ring->cbl = 0;
	}
	return t->unsent;
}
