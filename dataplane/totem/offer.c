/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Making, accepting and settling an offer; see offer.h.
 */
#include "dataplane/totem/offer.h"

#include "dataplane/totem/park_parts.h"
#include "dataplane/totem/send.h"
#include "dataplane/totem/seq.h"

#include <string.h>

/** Has this node every frame that it knows of? Only then may its message follow them at once. */
static bool is_up_to_date(const struct cn_totem *t)
{
	return t->ring->aru == t->park.seq && t->ring->high_seq == t->park.seq;
}

/**
 * May a SAFE message be offered? Not to a holder without that feature, which would number it as
 * AGREED. Nor if more messages wait: an offer carries only the first, so the others would need a
 * second round of acknowledgements.
 */
static bool may_offer_safe(const struct cn_totem *t)
{
	return cn_instance_has_hot_safe(t) && t->ops->is_last(t->env);
}

/** A half-sent message has to go on in our own frames. */
static bool qualifies(const struct cn_totem *t, const struct cn_out *out)
{
	uint32_t len = out->head_len + out->body_len;

	return t->tx[CN_OUT_NORMAL].off == 0 && len <= CN_OFFER_MAX &&
	       CN_PARK_WIRE_OFFER_BYTES(len) <= t->conf.mcast_max &&
	       (!out->safe || may_offer_safe(t));
}

bool cn_offer_make(struct cn_totem *t, struct cn_park_packet *m)
{
	struct cn_offer *offer = &t->ring->offer;
	const struct cn_out *out = t->ops->next(t->env, CN_OUT_NORMAL);

	if (offer->state != CN_OFFER_INVITED || !is_up_to_date(t) || out == NULL ||
		!qualifies(t, out)) {
		return false;
	}
	offer->state = CN_OFFER_OPEN;
	offer->seq = t->park.seq + 1;
	offer->safe = out->safe;
	offer->len = out->head_len + out->body_len;
	memcpy(offer->message, out->head, out->head_len);
	if (out->body_len != 0) {
		memcpy(offer->message + out->head_len, out->body, out->body_len);
	}
	m->flags |= CN_PARK_OFFER | (out->safe ? CN_PARK_SAFE : 0);
	m->offer = offer->message;
	m->offer_len = offer->len;
	t->stats.offers++;
	return true;
}

/*
 * Nobody else may be waiting for the token, the holder included. Otherwise two members that accept
 * each other's offers could keep it from a third for ever.
 */
static bool may_accept(const struct cn_totem *t, const struct cn_park_packet *m, cn_ns now)
{
	const struct cn_park *p = &t->park;

	return m->seq == p->seq && is_up_to_date(t) && (m->flags & CN_PARK_WANT) != 0 &&
	       p->n_wants == 1 && t->ring->cbl == 0 && cn_park_may_number_for_others(t, now);
}

void cn_offer_receive(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now)
{
	cn_assert(t->park.state == CN_PARK_HERE);
	if (!may_accept(t, m, now) || !cn_send_offered(t, &t->park.seq, m)) {
		return;
	}
	cn_park_stamp_frames(t, 1, now);
	cn_park_pass(t, false, now);
	cn_assert(t->park.state == CN_PARK_ELSEWHERE && t->park.handover.target == m->nodeid);
	t->park.left_with_turn = (m->flags & CN_PARK_SAFE) != 0;
	t->stats.offers_accepted++;
	t->stats.safe_offers_accepted += (m->flags & CN_PARK_SAFE) != 0;
}

void cn_offer_invite(struct cn_totem *t, uint32_t node)
{
	struct cn_ring *r = t->ring;

	cn_assert(t->unsent != 0);
	cn_park_wire_invite(cn_window_get(&r->win, r->high_seq), node);
	r->offer.state = node == r->me ? CN_OFFER_INVITED : CN_OFFER_NONE;
}

void cn_offer_settle(struct cn_totem *t, struct cn_ring *r)
{
	const struct cn_frame *f = cn_window_get(&r->win, r->offer.seq);
	uint8_t buf[CN_WIRE_MCAST_LEN];
	struct cn_mcast_hdr h;

	cn_assert(r->offer.state == CN_OFFER_OPEN);
	r->offer.state = CN_OFFER_NONE;
	if (f != NULL &&
		cn_wire_mcast_decode(cn_instance_head(f, buf, sizeof buf), f->total, &h) == CN_OK &&
		h.nodeid == r->me) {
		t->ops->done(t->env, CN_OUT_NORMAL);
		t->stats.msg_tx++;
	}
}
