/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parked token changes hands directly. A member with messages asks all members, because it
 * needs their acknowledgements for its lease anyway, and need not know who holds the token. The
 * holder gives the token up for good when it sends the HANDOVER, and retransmits that until it sees
 * that the token has arrived. The first copy rides in the holder's last frame if it can, so that a
 * request or an answer is one datagram.
 */
#include "dataplane/totem/offer.h"
#include "dataplane/totem/park_parts.h"
#include "dataplane/totem/send.h"
#include "dataplane/totem/seq.h"

/** Turns with the same member after which the token leaves with our message, unasked. */
#define TURNS_TO_PREDICT 2u
/** The same for a hot ring, where two that send at random must not be taken for a dialogue. */
#define HOT_TURNS_TO_PREDICT 8u
/** Most bursts that count as one answer. */
#define ANSWER_BURSTS_MAX 2u
/** A borrower that sends more frames than this counts as a bulk sender. */
#define LOAN_FRAMES_MAX 3u
/** Retransmissions of a HANDOVER after which its direct path is taken to be broken. */
#define RETRIES_TO_RELAY 2u
/**
 * After so many hand-overs all members are told the token's number. Frames do not carry it, and
 * across the wrap two numbers compare rightly only within CN_SEQ_SHIFT.
 */
#define ANNOUNCE_EVERY (CN_SEQ_SHIFT / 64)

static uint32_t turns_to_predict(const struct cn_totem *t)
{
	return cn_instance_is_hot(t) ? HOT_TURNS_TO_PREDICT : TURNS_TO_PREDICT;
}

/**
 * Asks for the token with a message, if this node is invited to. A member in a dialogue makes no
 * offer: it has to hold the token once to send it along with its message, which halves the
 * datagrams.
 *
 * @return false if it has sent nothing
 */
static bool want_with_offer(struct cn_totem *t, cn_ns now)
{
	struct cn_park_packet m;

	if (!cn_instance_is_hot(t) || now - t->park.asked_at >= t->lease_ns ||
		t->park.turns == HOT_TURNS_TO_PREDICT) {
		return false;
	}
	cn_park_packet_init(t, 0, 0, now, &m);
	if (!cn_offer_make(t, &m)) {
		return false;
	}
	cn_park_packet_send(t, &m);
	return true;
}

void cn_park_want(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;
	bool first = p->want_retry.at == 0;

	cn_dassert(p->state == CN_PARK_ELSEWHERE);
	if (!first && now < p->want_retry.at) {
		return;
	}
	cn_park_retry_arm(t, &p->want_retry, now);
	t->stats.park_retx += !first;
	if (first && want_with_offer(t, now)) {
		return;
	}
	/* A holder that has just asked all members hands a lease over with the token. */
	if (first && now - p->asked_at < t->lease_ns / 2) {
		cn_park_say(t, 0, 0, now);
		return;
	}
	p->open.at = 0; /* only the holder insists on a round */
	p->open_retry.at = 0;
	cn_park_round_begin(t, now);
	cn_park_say(t, 0, CN_PARK_ASK, now);
}

/**
 * The start of our lease on the peer's clock. Its last timestamp was taken before it arrived here,
 * so the result errs towards a shorter lease, however long either packet travels.
 */
static uint32_t lease_for(const struct cn_totem *t, const struct cn_park_peer *peer)
{
	cn_ns from = t->park.lease_from;
	cn_ns age = peer->stamp_at > from ? peer->stamp_at - from : 0;

	/* Rounded up, and cut at an age that no lease reaches, before the timestamp wraps. */
	return peer->stamp - cn_park_stamp(cn_ns_min(age, CN_SEC(1000))) - 1;
}

/** @return our newest frame if it is unsent and can carry the token; otherwise NULL. */
static struct cn_frame *carrier(const struct cn_totem *t)
{
	struct cn_frame *f;

	if (t->unsent == 0 || (t->ring->limits.features & CN_FEATURE_FRAME_HANDOVER) == 0) {
		return NULL;
	}
	f = cn_window_get(&t->ring->win, t->park.seq);
	return f->len + CN_PACKET_TRAILER_LEN <= t->conf.mcast_max ? f : NULL;
}

static void hand_over(struct cn_totem *t, uint32_t idx, cn_ns now)
{
	struct cn_park *p = &t->park;
	struct cn_frame *f = carrier(t);

	cn_assert(idx < t->ring->n_members && t->ring->members[idx] != t->ring->me);
	cn_park_become(t, CN_PARK_HERE, CN_PARK_ELSEWHERE);
	p->open.at = 0;
	p->open_retry.at = 0;
	p->other_bursts = 0;
	p->left_with_turn = false;
	cn_park_wanted(t, &t->park_peers[idx], false);
	cn_park_packet_init(t, t->ring->members[idx], CN_PARK_HANDOVER, now, &p->handover);
	p->handover.token_seq++;
	p->handover.echo = lease_for(t, &t->park_peers[idx]);
	if (f != NULL) {
		cn_park_wire_trailer_append(&p->handover, f);
		t->stats.frame_handovers++;
	}
	if (f != NULL && cn_instance_is_hot(t)) {
		cn_offer_invite(t, t->ring->me);
	}
	cn_send_unsent(t, 0);
	if (f == NULL) {
		cn_park_packet_send(t, &p->handover);
	}
	cn_park_retry_arm(t, &p->handover_retry, now);
	if (cn_instance_is_hot(t)) {
		/* Only the new holder's first round may show that the token has arrived. */
		p->handover_retry.at += cn_park_hot_interval(t);
	}
	t->stats.token_handovers++;
	t->stats.token_holder = p->handover.target;
}

void cn_park_pass(struct cn_totem *t, bool sent, cn_ns now)
{
	const struct cn_ring *r = t->ring;
	struct cn_park *p = &t->park;
	uint32_t idx = 0;

	p->bursts += sent && p->bursts != UINT32_MAX;
	if (p->n_wants != 0) {
		while (!t->park_peers[idx].wants) {
			idx++;
			cn_assert(idx < r->n_members); /* n_wants counts such peers */
		}
		p->turns = r->members[idx] == p->handover.target ? p->turns : 0;
		p->turns = p->bursts == 1 ? CN_MIN(p->turns + 1, turns_to_predict(t)) : 0;
		hand_over(t, idx, now);
	} else if (sent && p->turns == turns_to_predict(t)) {
		hand_over(t, cn_ring_index(r, p->handover.target), now);
	}
}

void cn_park_lend(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;

	cn_assert(p->loan == CN_LOAN_POSSIBLE && p->n_wants == 1);
	cn_park_retry_arm(t, &p->want_retry, now); /* the HANDOVER is also our request */
	cn_park_pass(t, false, now);
	p->loan = CN_LOAN_OUT;
	p->turns = 0;
	t->stats.token_loans++;
}

/** Ends a loan when the token returns. The frames that the bulk sender sent before the loan still
 * count against its window. */
static void end_loan(struct cn_park *p)
{
	const bool was_short = p->seq - p->handover.seq <= LOAN_FRAMES_MAX;

	if (p->loan != CN_LOAN_OUT) {
		p->came_seq = p->seq;
		p->timed_at = 0;
	}
	p->loan = p->loan == CN_LOAN_OUT && !was_short ? CN_LOAN_REFUSED : CN_LOAN_NONE;
}

void cn_park_move_on(struct cn_totem *t, cn_ns now)
{
	t->park.turns = 0;
	hand_over(t, cn_ring_index(t->ring, t->ring->next), now);
}

void cn_park_relay(
	struct cn_totem *t, const struct cn_park_packet *handover, uint32_t to, cn_ns now)
{
	struct cn_park_packet m;

	cn_park_packet_init(t, t->ring->next, CN_PARK_RELAY, now, &m);
	m.token_seq = handover->token_seq;
	m.seq = handover->seq;
	m.echo = handover->echo;
	m.n_missing = 1;
	m.missing[0] = to;
	cn_park_packet_send(t, &m);
}

/* The hand-over's own timer allows for the new holder's first round, which is late in a large ring.
 * A target that still asks for the token shows the loss sooner. */
void cn_park_wanted_again(struct cn_totem *t, uint32_t node, cn_ns now)
{
	struct cn_park *p = &t->park;

	if (p->handover_retry.at != 0 && p->handover.target == node) {
		p->handover_retry.at = now;
	}
}

/* The token must not be lost on a path that a rotating one would never take. */
void cn_park_handover_retry(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;

	cn_park_packet_send(t, &p->handover);
	if (t->relays && p->handover_retry.count >= RETRIES_TO_RELAY &&
		p->handover.target != t->ring->next) {
		cn_park_relay(t, &p->handover, p->handover.target, now);
	}
	cn_park_retry_arm(t, &p->handover_retry, now);
	t->stats.park_retx++;
}

/**
 * Did the other member answer us while it had the token, as in request and reply? Not if it had
 * nothing to send. Nor if it sent many bursts: then this node is a rare sender, which an offer
 * serves better.
 *
 * A SAFE message that we numbered for that member counts as its answer. Otherwise only one of the
 * two would begin to pass the token along with its messages, and half of the messages would wait
 * for the token.
 */
static bool was_answered(const struct cn_totem *t, const struct cn_park_packet *m)
{
	return (m->seq != t->park.handover.seq || t->park.left_with_turn) &&
	       (t->park.other_bursts <= ANSWER_BURSTS_MAX || !cn_instance_is_hot(t));
}

void cn_park_accept(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_park *p = &t->park;

	if (m->target != r->me || p->state == CN_PARK_HERE ||
		cn_seq_lte(m->token_seq, r->token_seq)) {
		/* Tells its sender that the token has arrived. */
		cn_park_ack_owe(t, m->nodeid, now);
		return;
	}
	if (cn_offer_awaits_frame(t, m)) {
		cn_park_ack_owe(t, m->nodeid, now); /* asks for that frame */
		return;
	}
	if (!was_answered(t, m)) {
		p->turns = 0;
	}
	r->token_seq = m->token_seq;
	cn_park_become(t, CN_PARK_ELSEWHERE, CN_PARK_HERE);
	p->seq = m->seq;
	end_loan(p);
	p->lease_from = CN_MAX(p->lease_from, cn_park_stamp_time(m->echo, now));
	p->bursts = 0;
	p->busy_at = now;
	p->former_holder = m->nodeid;
	p->asked_here = false;
	p->want_retry.at = 0;
	p->handover_retry.at = 0;
	if (r->aru != p->seq) {
		cn_park_ack_owe(t, m->nodeid, now); /* asks for what we miss */
	}
	if (r->token_seq % ANNOUNCE_EVERY == 0) {
		cn_park_say(t, 0, 0, now);
	}
	t->stats.token_holder = r->me;
}
