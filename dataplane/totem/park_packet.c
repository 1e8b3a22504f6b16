/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends PARK packets: the state of this node, its acknowledgements with the frames that it misses,
 * and the retransmissions that others ask for.
 */
#include "dataplane/totem/park_parts.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/token_stats.h"

void cn_park_packet_init(const struct cn_totem *t, uint32_t target, uint32_t flags, cn_ns now,
	struct cn_park_packet *ret)
{
	const struct cn_ring *r = t->ring;

	ret->nodeid = r->me;
	ret->target = target;
	ret->ring = r->id;
	ret->flags = flags | (t->park.state == CN_PARK_HERE ? CN_PARK_HOLDER : 0) |
		     (t->park.want_retry.at != 0 ? CN_PARK_WANT : 0) |
		     (cn_park_objects(t, now) ? CN_PARK_ROTATE : 0);
	ret->token_seq = r->token_seq;
	ret->seq = t->park.seq;
	ret->aru = r->aru;
	ret->stable = r->stable;
	ret->stamp = cn_park_stamp(now);
	ret->echo = 0;
	ret->n_missing = 0;
	ret->offer = NULL;
}

void cn_park_packet_send(struct cn_totem *t, const struct cn_park_packet *m)
{
	const bool for_all = m->target == 0 || (m->flags & CN_PARK_TO_ALL) != 0;
	/* In a ring of two, a unicast to the target reaches all other members, and costs less than
	 * a multicast. */
	const bool is_direct = m->target != 0 && (!for_all || t->ring->n_members == 2);
	struct cn_frame *f;

	if (for_all) {
		t->park.notice_due = false; /* every packet says what is stable */
	}
	if (t->ring->n_members == 1) {
		return;
	}
	f = t->ops->alloc(t->env, cn_park_wire_len(m), true);
	if (f == NULL) {
		t->stats.tx_nobuf++;
		return;
	}
	cn_park_wire_encode(m, f->data);
	t->ops->tx(t->env, f, is_direct ? m->target : CN_TO_ALL);
	t->ops->put(t->env, f);
	t->stats.park_tx++;
}

void cn_park_say(struct cn_totem *t, uint32_t target, uint32_t flags, cn_ns now)
{
	struct cn_park_packet m;

	cn_park_packet_init(t, target, flags, now, &m);
	cn_park_packet_send(t, &m);
}

/* Acknowledgements. */

void cn_park_ack_owe(struct cn_totem *t, uint32_t to, cn_ns now)
{
	struct cn_park *p = &t->park;

	if (p->ack.to != to) {
		if (cn_park_ack_is_due(t)) {
			cn_park_ack_send(t, now);
		}
		p->ack.to = to;
		p->ack.echoes = false;
	}
	p->ack.due = true;
	p->due_at = now;
}

void cn_park_ack_asked(struct cn_totem *t, uint32_t by, uint32_t stamp, cn_ns now)
{
	struct cn_park *p = &t->park;
	/* A retransmitted frame asks with its old timestamp, which must not replace a newer one. */
	bool older = p->ack.due && p->ack.echoes && p->ack.to == by &&
		     (int32_t)(stamp - p->ack.echo) < 0;

	cn_park_ack_owe(t, by, now);
	p->ack.echoes = true;
	p->ack.to_all = false;
	p->ack.echo = older ? p->ack.echo : stamp;
}

/** Lists the first frames that we miss, among those that the window has room for. */
static void list_missing(struct cn_totem *t, struct cn_park_packet *m)
{
	const struct cn_ring *r = t->ring;
	uint32_t span = CN_MIN(t->park.seq - r->win.low, r->win.max_held);

	for (uint32_t at = r->aru + 1 - r->win.low; at <= span; at++) {
		if (m->n_missing < CN_WIRE_RTR_MAX &&
			cn_window_get(&r->win, r->win.low + at) == NULL) {
			m->missing[m->n_missing++] = r->win.low + at;
		}
	}
	t->stats.mcast_requested += m->n_missing;
}

/**
 * A request for frames, or their retransmission, may be lost too. A holder that keeps sending asks
 * only after half a lease, and all delivery would wait for that. So a hot ring repeats the request.
 */
static void repeat_if_partial(struct cn_totem *t, cn_ns now)
{
	struct cn_park_retry *retry = &t->park.ack.retry;
	bool repeats = t->park.ack.partial && cn_instance_is_hot(t);

	if (!repeats || !cn_park_retry_due(retry, now)) {
		retry->at = 0; /* only the timer's own copies back off */
	}
	if (repeats) {
		cn_park_retry_arm(t, retry, now);
	}
}

void cn_park_ack_send(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;
	uint32_t flags = p->ack.echoes ? CN_PARK_ACK : 0;
	struct cn_park_packet m;

	if (p->ack.to_all) {
		flags |= CN_PARK_TO_ALL;
		/* Our own acknowledgement may have been the last one missing. */
		cn_park_find_stable(t, now);
		t->stats.acks_to_all++;
	}
	cn_park_packet_init(t, p->ack.to, flags, now, &m);
	m.echo = p->ack.echo;
	list_missing(t, &m);
	cn_park_packet_send(t, &m);
	p->ack.due = false;
	p->ack.partial = m.n_missing != 0;
	p->ack.awaited = p->ack.partial ? m.missing[m.n_missing - 1] : 0;
	repeat_if_partial(t, now);
}

void cn_park_repair(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now)
{
	struct cn_window *w = &t->ring->win;
	/* A retransmission goes to all, so it also serves the others that ask at the same time. */
	uint32_t pause = cn_park_stamp(cn_park_timeout(t) / 2);

	cn_token_stats_missed(t, m->nodeid, now);
	for (uint32_t i = 0; i < m->n_missing; i++) {
		struct cn_frame *f = cn_window_resend(w, m->missing[i], cn_park_stamp(now), pause);

		if (f != NULL) {
			t->ops->tx(t->env, f, CN_TO_ALL);
			t->stats.mcast_retx++;
			t->congestion.loss.retransmits++;
		}
	}
}
