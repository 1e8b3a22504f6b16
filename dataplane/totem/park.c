/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The changes between the rotating and the parked token, and the dispatch of what arrives while it
 * is parked. Arrivals only change state; cn_park_run() acts on it once for a whole burst.
 */
#include "dataplane/totem/park.h"

#include "dataplane/totem/fcc.h"
#include "dataplane/totem/offer.h"
#include "dataplane/totem/park_parts.h"
#include "dataplane/totem/send.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/token_forward.h"
#include "dataplane/totem/token_stats.h"

/** Visits in a row without demand elsewhere before the token is parked, which costs a round. */
#define CALM_VISITS 2u
/** CALM_VISITS for a bulk sender on a slow, shared link. If the token parked sooner, a short
 * message would wait behind the bulk sender's queue several times before the token rotated
 * again. */
#define CALM_VISITS_FLOOD 8u

/** Can the token be parked on this ring? Another member may finish its synchronisation first. */
static bool is_possible(const struct cn_totem *t)
{
	return !t->conf.recovery &&
	       (t->sync_active || (t->ring->limits.features & CN_FEATURE_PARK) != 0);
}

/** The token with this token_seq is parked, here or elsewhere. */
static CN_NOINLINE void activate(struct cn_totem *t, uint32_t token_seq, cn_ns now)
{
	struct cn_ring *r = t->ring;

	cn_assert(t->park.state == CN_PARK_ROTATING && is_possible(t));
	r->token_seq = token_seq;
	r->retransmit_at = CN_NEVER;
	r->hold_at = CN_NEVER;
	r->held = false;
	r->aru_count = 0;
	t->park = (struct cn_park){.state = CN_PARK_ELSEWHERE, .seq = r->high_seq, .due_at = now};
	t->park.asked_at = now;
	for (uint32_t i = 0; i < r->n_members; i++) {
		t->park_peers[i] = (struct cn_park_peer){.aru = r->stable};
	}
	cn_park_safe(t, r->high_seq); /* any frame of the last rotation may be */
}

static void deactivate(struct cn_totem *t)
{
	cn_assert(t->park.state != CN_PARK_ROTATING);
	t->park = (struct cn_park){0};
	t->park_history.calm_visits = 0;
	t->stats.token_holder = 0;
}

/** Forgets the last visit: what it put on the token and learnt from it was not carried on. */
static void restart_rotation(struct cn_totem *t, uint32_t seq)
{
	struct cn_ring *r = t->ring;

	r->sent_seq = seq;
	r->sent_aru = r->stable;
	r->last_aru = r->stable;
	r->trc = 0;
	r->pbl = 0;
	t->due_seq = r->stable;
	t->hole_count = 0;
	t->rotation.began_at = 0;
}

void cn_park_token_arrived(struct cn_totem *t, const struct cn_token *tok)
{
	if (t->park.state != CN_PARK_ROTATING) {
		deactivate(t);
	}
	/* A rotation adds n_members to token_seq, and cn_park_rotate() more. So even a member that
	 * has missed every PARK packet sees that the token was parked. */
	if (is_possible(t) && tok->token_seq - t->ring->token_seq > t->ring->n_members) {
		restart_rotation(t, tok->seq - tok->fcc);
	}
}

void cn_park_rotate(struct cn_totem *t, cn_ns now)
{
	struct cn_ring *r = t->ring;
	cn_ns token_loss_at = r->token_loss_at;
	struct cn_token tok = {.seq = t->park.seq,
		.token_seq = r->token_seq + r->n_members + 1,
		.aru = r->aru,
		.aru_addr = r->aru != t->park.seq ? r->me : 0,
		.ring = r->id,
		.retrans_flg = r->n_members - 1};

	cn_assert(t->park.state == CN_PARK_HERE);
	deactivate(t);
	cn_token_store(t, &tok, true, now);
	r->token_loss_at = token_loss_at; /* a silent member is missed no later for this */
	t->stats.token_unparked++;
}

/**
 * Outside recovery, retrans_flg counts the visits for which a member still objects to parking.
 *
 * @return true if this node or another does
 */
static bool pass_objection(const struct cn_totem *t, struct cn_token *tok, cn_ns now)
{
	uint32_t others = t->ring->n_members - 1;

	if (cn_park_objects(t, now)) {
		tok->retrans_flg = others;
		return true;
	}
	if (tok->retrans_flg != 0) {
		tok->retrans_flg = CN_MIN(tok->retrans_flg - 1, others);
		return true;
	}
	return false;
}

bool cn_park_try(struct cn_totem *t, struct cn_token *tok, uint32_t sent, bool repairs, cn_ns now)
{
	struct cn_ring *r = t->ring;
	uint32_t others = tok->seq - r->sent_seq - sent; /* frames in the last rotation */
	bool calm;

	if ((r->limits.features & CN_FEATURE_PARK) == 0) {
		return false;
	}
	calm = !pass_objection(t, tok, now) && others <= 1 && tok->backlog - r->pbl <= others &&
	       !repairs && tok->n_rtr == 0 && r->aru_count == 0 && r->aru == tok->seq;
	t->park_history.calm_visits = calm ? t->park_history.calm_visits + 1 : 0;
	/* Beside one frame of another member only if we sent all we had: two are taking turns. */
	if (t->park_history.calm_visits <
			(t->congestion.parks_late ? CALM_VISITS_FLOOD : CALM_VISITS) ||
		t->congestion.rotation_drains ||
		(others != 0 && (sent == 0 || cn_send_backlog(t) != 0))) {
		return false;
	}
	cn_send_unsent(t, 0);
	activate(t, tok->token_seq, now);
	cn_park_become(t, CN_PARK_ELSEWHERE, CN_PARK_HERE);
	t->park.came_seq = t->park.seq - sent;
	t->park.former_holder = r->next;
	t->stats.token_parked++;
	r->token_loss_at = now + t->conf.token_ns;
	cn_park_round_begin(t, now); /* tells the members that they have to ask for the token */
	cn_park_say(t, 0, CN_PARK_ASK, now);
	return true;
}

void cn_park_alive(struct cn_totem *t, uint32_t holder, cn_ns now)
{
	struct cn_ring *r = t->ring;

	t->stats.token_holder = holder;
	cn_token_stats_parked(t, holder, now);
	if (r->rep && r->merge_at == CN_NEVER) {
		r->merge_at = now + t->conf.merge_ns;
	}
}

/** Another member holds the token and asks all: for our timers that is a visit of the token. */
static void holder_asks(struct cn_totem *t, uint32_t holder, cn_ns now)
{
	t->park.asked_at = now;
	t->ring->token_loss_at = now + t->conf.token_ns;
	cn_park_alive(t, holder, now);
}

/** @return what we know of another member; NULL if the node is none. */
static struct cn_park_peer *peer_of(struct cn_totem *t, uint32_t node)
{
	uint32_t idx = cn_ring_index(t->ring, node);

	return idx < t->ring->n_members && node != t->ring->me ? &t->park_peers[idx] : NULL;
}

/** Learns from a packet that the token is parked, or that it has moved on. */
static void follow_token(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now)
{
	struct cn_park *p = &t->park;
	/* A token that is handed over has not been accepted yet. */
	uint32_t token_seq = m->token_seq - ((m->flags & CN_PARK_HANDOVER) != 0);

	/* Nobody can know more than the holder, unless a packet was forged or damaged. */
	if (p->state == CN_PARK_HERE) {
		if (cn_seq_lt(t->ring->token_seq, token_seq)) {
			cn_instance_give_up(t, CN_DOWN_HOLE, NULL); /* there may be two tokens */
		}
		/* The rotating token resets a wrong number; a wrong frame makes it end the ring. */
		p->rotate |= cn_seq_lt(p->seq, m->seq);
		return;
	}
	if (cn_seq_lt(t->ring->token_seq, token_seq)) {
		if (p->state == CN_PARK_ROTATING) {
			activate(t, token_seq, now);
		}
		t->ring->token_seq = token_seq;
		p->handover_retry.at = 0;
	}
	if (p->state != CN_PARK_ROTATING && cn_seq_lt(p->seq, m->seq)) {
		p->seq = m->seq;
	}
}

/** A valid packet of another member, while the token is parked. */
static void take_packet(
	struct cn_totem *t, struct cn_park_peer *peer, const struct cn_park_packet *m, cn_ns now)
{
	struct cn_park *p = &t->park;

	cn_dassert(p->state != CN_PARK_ROTATING);
	peer->stamp = m->stamp;
	peer->stamp_at = now;
	p->rotate |= (m->flags & CN_PARK_ROTATE) != 0;
	p->due_at = now;
	cn_park_wanted(t, peer, (m->flags & CN_PARK_WANT) != 0);
	/* A member that has heard the other members' acknowledgements may know before us which
	 * frames are stable. If we adopted that from its answer, tally() would find no progress,
	 * and send no notice. */
	if ((m->flags & CN_PARK_ACK) == 0 || !cn_instance_has_hot_safe(t)) {
		cn_park_stable(t, m->stable, now);
	}
	cn_park_round_heard(t, peer, m, now);
	if (m->n_missing != 0) {
		cn_park_repair(t, m, now);
	}
	if ((m->flags & CN_PARK_HANDOVER) != 0) {
		cn_park_accept(t, m, now);
	} else if ((m->flags & CN_PARK_ASK) != 0) {
		cn_park_ack_asked(t, m->nodeid, m->stamp, now);
		if ((m->flags & CN_PARK_HOLDER) != 0 && m->token_seq == t->ring->token_seq) {
			holder_asks(t, m->nodeid, now);
		} else if ((m->flags & CN_PARK_WANT) != 0 && cn_instance_is_hot(t)) {
			cn_park_wanted_again(t, m->nodeid, now);
		}
	} else if (m->offer != NULL && p->state == CN_PARK_HERE && cn_instance_is_hot(t)) {
		cn_offer_receive(t, m, now);
	}
}

/** Validates a packet of this ring, and takes it. */
static enum cn_verdict receive(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_park_peer *peer;

	if (m->nodeid == r->me) {
		return CN_DROP_DUP; /* our own multicast, looped back */
	}
	if (!is_possible(t)) {
		return CN_DROP_STATE;
	}
	peer = peer_of(t, m->nodeid);
	if (peer == NULL || (m->target != 0 && m->target != r->me) ||
		(int32_t)(m->seq - r->aru) >= (int32_t)CN_WINDOW_SLOTS) {
		return CN_DROP_FIELD;
	}
	follow_token(t, m, now);
	if (t->park.state != CN_PARK_ROTATING) { /* otherwise the rotating token has overtaken it */
		take_packet(t, peer, m, now);
	}
	return CN_OK;
}

/** At its target, a relayed token is a HANDOVER of the member before. */
static CN_NOINLINE enum cn_verdict receive_relayed(
	struct cn_totem *t, struct cn_park_packet *m, cn_ns now)
{
	if (m->n_missing != 1 || m->target != t->ring->me || peer_of(t, m->nodeid) == NULL) {
		return CN_DROP_FIELD;
	}
	if (m->missing[0] == t->ring->me) {
		m->flags = CN_PARK_HANDOVER | (m->flags & (CN_PARK_WANT | CN_PARK_ROTATE));
		m->n_missing = 0;
		return receive(t, m, now);
	}
	if (peer_of(t, m->missing[0]) == NULL) {
		return CN_DROP_FIELD; /* it would circle for ever */
	}
	if (cn_seq_lt(t->ring->token_seq, m->token_seq)) { /* otherwise the token has arrived */
		cn_park_relay(t, m, m->missing[0], now);
	}
	return CN_OK;
}

/** Strips another member's acknowledgement to all of the fields that are meant only for its
 * target. */
static void overhear(struct cn_park_packet *m)
{
	m->target = 0;
	m->flags &= CN_PARK_TO_ALL | CN_PARK_WANT | CN_PARK_ROTATE;
	m->n_missing = 0;
	m->offer = NULL;
}

enum cn_verdict cn_park_on_packet(struct cn_totem *t, const struct cn_frame *f, cn_ns now)
{
	struct cn_park_packet m;
	enum cn_verdict v = cn_park_wire_decode(cn_instance_flat(t, f), f->total, &m);

	if (v != CN_OK) {
		return v;
	}
	if (!cn_ring_id_equal(&m.ring, &t->ring->id)) {
		return CN_DROP_RING;
	}
	if ((m.flags & CN_PARK_TO_ALL) != 0 && m.target != t->ring->me) {
		overhear(&m);
	}
	v = (m.flags & CN_PARK_RELAY) == 0 ? receive(t, &m, now) : receive_relayed(t, &m, now);
	t->stats.park_rx += v == CN_OK;
	if (t->park.state != CN_PARK_ROTATING) {
		cn_park_release(t);
	}
	return v;
}

void cn_park_on_trailer(
	struct cn_totem *t, const struct cn_frame *f, const struct cn_mcast_hdr *h, cn_ns now)
{
	struct cn_park_packet m;

	cn_park_wire_trailer_decode(f, h, &m);
	if (m.target == t->ring->me) {
		(void)receive(t, &m, now); /* the frame's messages stand, whatever the verdict */
		t->park.bursts += t->park.state == CN_PARK_HERE && h->nodeid == t->ring->me;
	}
}

/** A new frame that a parked holder has numbered. */
static void take_frame(struct cn_totem *t, const struct cn_mcast_hdr *h, bool asks, cn_ns now)
{
	struct cn_park *p = &t->park;
	struct cn_park_peer *peer = peer_of(t, h->system_from);

	if (peer == NULL) {
		return;
	}
	p->other_bursts += peer->stamp != h->this_seqno; /* a burst has one timestamp */
	peer->stamp = h->this_seqno;
	peer->stamp_at = now;
	cn_park_stable(t, h->node_id, now);
	if (asks) {
		cn_park_ack_asked(t, h->system_from, h->this_seqno, now);
	}
	if (!cn_seq_lt(t->ring->high_seq, h->seq) || p->state == CN_PARK_HERE) {
		return; /* a retransmission says nothing of where the token is */
	}
	if (h->seq != t->ring->high_seq + 1) {
		cn_park_ack_owe(t, h->system_from, now);
	}
	if (cn_seq_lt(p->handover.seq, h->seq)) {
		p->handover_retry.at = 0;
	}
	cn_park_wanted(t, peer, false);
	if (CN_UNLIKELY(h->nodeid != h->system_from) && peer_of(t, h->nodeid) != NULL) {
		cn_park_wanted(t, peer_of(t, h->nodeid), false); /* its offer was accepted */
	}
	t->stats.token_holder = h->system_from;
	t->ring->token_loss_at = now + t->conf.token_ns;
	if (asks) {
		holder_asks(t, h->system_from, now);
	}
}

/** Handles a new frame that asks us to acknowledge to all. The frame also counts as the holder's
 * own acknowledgement. */
static void take_ask_all(struct cn_totem *t, const struct cn_mcast_hdr *h)
{
	struct cn_park_peer *peer = peer_of(t, h->system_from);

	if (peer != NULL) {
		cn_park_peer_has(t, peer, h->seq);
		t->park.ack.to_all = true;
	}
}

void cn_park_on_frame(struct cn_totem *t, const struct cn_mcast_hdr *h, uint8_t mark, cn_ns now)
{
	struct cn_park *p = &t->park;

	cn_dassert(p->state != CN_PARK_ROTATING);
	if (!cn_window_in_bounds(&t->ring->win, h->seq) ||
		cn_window_get(&t->ring->win, h->seq) != NULL) {
		return;
	}
	if (cn_park_kind_is_parked(mark)) {
		take_frame(t, h, cn_park_kind_asks(mark), now);
	}
	if (h->guarantee == 1) {
		cn_park_safe(t, h->seq);
	}
	if (p->state == CN_PARK_HERE || p->ack.partial) {
		p->due_at = now; /* it may fill a gap that a round waits for */
	}
	if (p->state != CN_PARK_HERE && cn_seq_lt(p->seq, h->seq)) {
		p->seq = h->seq;
	}
	if (cn_park_kind_asks_all(mark)) {
		take_ask_all(t, h);
	}
}

static cn_ns earlier(cn_ns at, const struct cn_park_retry *retry)
{
	return retry->at != 0 ? cn_ns_min(at, retry->at) : at;
}

void cn_park_run(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;
	cn_ns due_at;

	cn_dassert(p->state != CN_PARK_ROTATING);
	t->ring->cbl = cn_send_backlog(t);
	due_at = p->state == CN_PARK_HERE ? cn_park_hold(t, now) : CN_NEVER;
	if (p->state == CN_PARK_ROTATING || t->down_wanted) {
		return;
	}
	if (p->state == CN_PARK_HERE) {
		due_at = earlier(due_at, &p->open_retry);
	} else {
		if (cn_park_retry_due(&p->handover_retry, now)) {
			cn_park_handover_retry(t, now);
		}
		if (t->ring->cbl != 0 && cn_park_mark_waiting(t, now)) {
			cn_park_want(t, now);
		} else {
			p->want_retry.at = 0;
		}
		due_at = earlier(earlier(CN_NEVER, &p->handover_retry), &p->want_retry);
	}
	if (cn_park_ack_is_due(t) || cn_park_retry_due(&p->ack.retry, now)) {
		cn_park_ack_send(t, now);
	}
	if (p->notice_due) {
		cn_park_say(t, 0, 0, now);
	}
	p->due_at = earlier(due_at, &p->ack.retry);
}

void cn_park_check(const struct cn_totem *t)
{
	const struct cn_park *p = &t->park;
	const struct cn_ring *r = t->ring;
	uint32_t n_wants = 0;

	if (p->state == CN_PARK_ROTATING) {
		cn_assert(p->open.at == 0 && p->n_wants == 0 && !p->ack.due && !p->safe_waits);
		cn_assert(p->want_retry.at == 0 && p->handover_retry.at == 0);
		return;
	}
	cn_assert(!t->conf.recovery && !r->held);
	/* The rotating token's timers rest. */
	cn_assert(r->retransmit_at == CN_NEVER && r->hold_at == CN_NEVER);
	for (uint32_t i = 0; i < r->n_members; i++) {
		cn_assert(!t->park_peers[i].wants || r->members[i] != r->me);
		n_wants += t->park_peers[i].wants;
	}
	cn_assert(n_wants == p->n_wants);
	/* An open round is retransmitted, and is no newer than the newest. */
	cn_assert((p->open.at != 0) == (p->open_retry.at != 0) && p->open.at <= p->last.at);
	cn_assert(p->acked_at <= p->lease_from && p->held_ask_at <= p->last.at);
	cn_assert(!p->ack.due || p->ack.to != 0);
	if (p->state == CN_PARK_HERE) {
		cn_assert(p->want_retry.at == 0 && p->handover_retry.at == 0);
	}
}
