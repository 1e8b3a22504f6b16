/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rounds of acknowledgements. They do for a parked token what a rotation does otherwise: show which
 * frames are stable, and that every member is there. An acknowledgement echoes the timestamp of the
 * request, so rounds may overlap, and a late or repeated one proves no more than is true.
 *
 * A SAFE message is delivered once it is stable. Whoever collects the acknowledgements tells the
 * members that in a *notice*, which costs a hop. In a small hot ring they acknowledge a SAFE frame
 * to all instead, and each finds out by itself. One that misses an acknowledgement learns it from
 * the holder's next frame or round. tests/spin/safe.pml is the model.
 */
#include "dataplane/totem/deliver.h"
#include "dataplane/totem/park.h"
#include "dataplane/totem/park_parts.h"
#include "dataplane/totem/seq.h"

/** A window with at most so many frames, and at most 1/UNRELEASED_SHARE full, keeps stable ones
 * until the next cn_park_release(). */
#define UNRELEASED_MAX   4u
#define UNRELEASED_SHARE 16u

void cn_park_safe(struct cn_totem *t, uint32_t seq)
{
	struct cn_park *p = &t->park;

	if (cn_seq_lt(t->ring->stable, seq) && (!p->safe_waits || cn_seq_lt(p->safe_seq, seq))) {
		p->safe_waits = true;
		p->safe_seq = seq;
	}
}

static CN_NOINLINE void advance_stable(struct cn_totem *t, uint32_t stable, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_park *p = &t->park;

	r->stable = stable;
	if (p->safe_waits) {
		p->safe_waits = cn_seq_lt(stable, p->safe_seq);
		p->safe_stable_at = now;
	}
	/* Also keeps the numbers of members that do not acknowledge to us comparable. */
	for (uint32_t i = 0; i < r->n_members; i++) {
		if (cn_seq_lt(t->park_peers[i].aru, stable)) {
			t->park_peers[i].aru = stable;
		}
	}
}

void cn_park_release(struct cn_totem *t)
{
	struct cn_ring *r = t->ring;
	uint32_t unneeded = cn_seq_min(r->stable, r->high_delivered);

	if (cn_seq_lt(r->last_released, unneeded)) {
		cn_deliver_release(t, unneeded);
	}
}

void cn_park_stable(struct cn_totem *t, uint32_t stable, cn_ns now)
{
	const struct cn_ring *r = t->ring;

	/* A packet may be old, or lie: what we miss ourselves, not all have. */
	if (stable != r->stable && stable - r->stable <= r->aru - r->stable) {
		advance_stable(t, stable, now);
	}
	if (r->win.n_held > r->win.max_held / UNRELEASED_SHARE || r->win.n_held > UNRELEASED_MAX) {
		cn_park_release(t);
	}
}

void cn_park_find_stable(struct cn_totem *t, cn_ns now)
{
	const struct cn_ring *r = t->ring;
	uint32_t stable = r->aru;

	for (uint32_t i = 0; i < r->n_members; i++) {
		if (r->members[i] != r->me) {
			stable = cn_seq_min(stable, t->park_peers[i].aru);
		}
	}
	cn_park_stable(t, stable, now);
}

/** The open round is complete: the newest, if there is a later one, is the next to wait for. */
static void complete(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;

	cn_dassert(p->open.at != 0 && p->acked_at >= p->open.at);
	p->open = (struct cn_park_round){0};
	p->open_retry.at = 0;
	if (p->acked_at < p->last.at || cn_seq_lt(t->ring->stable, p->last.seq)) {
		p->open = p->last;
		cn_park_retry_arm(t, &p->open_retry, now);
	}
}

/**
 * Draws the conclusions from what the members have acknowledged. O(members).
 *
 * @return true if a round was completed
 */
static bool tally(struct cn_totem *t, cn_ns now)
{
	struct cn_ring *r = t->ring;
	struct cn_park *p = &t->park;
	uint32_t stable = r->aru;
	cn_ns acked_at = now;

	for (uint32_t i = 0; i < r->n_members; i++) {
		if (r->members[i] == r->me) {
			continue;
		}
		acked_at = cn_ns_min(acked_at, t->park_peers[i].acked_at);
		stable = cn_seq_min(stable, t->park_peers[i].aru);
	}
	p->notice_due |= p->safe_waits && stable != r->stable;
	cn_park_stable(t, stable, now);
	if (p->acked_at < p->held_ask_at && acked_at >= p->held_ask_at) {
		cn_park_alive(
			t, p->state == CN_PARK_HERE ? r->me : (uint32_t)t->stats.token_holder, now);
	}
	if (p->timed_at != 0 && acked_at >= p->timed_at) {
		/* A retransmitted ASK may have found the queue empty, and seem too fast. */
		const bool timed_out = p->open_retry.count != 0;
		const cn_ns began = timed_out ? p->timed_at : acked_at;

		cn_congestion_round(t, p->timed_flight, now - began, timed_out);
		p->timed_at = 0;
	}
	p->acked_at = acked_at;
	p->lease_from = CN_MAX(p->lease_from, acked_at);
	/* Only a holder's round shows that the token exists. */
	if (p->held_ask_at != 0 && acked_at != 0) {
		r->token_loss_at = CN_MAX(
			r->token_loss_at, cn_ns_min(acked_at, p->held_ask_at) + t->conf.token_ns);
	}
	if (p->open.at == 0 || acked_at < p->open.at || cn_seq_lt(r->stable, p->open.seq)) {
		return false;
	}
	complete(t, now);
	return true;
}

/**
 * Of rounds that overlap, congestion control times the one behind the most frames. A round behind
 * the frames of an earlier holder is not timed: their queue would pass for the empty path.
 */
static void time_round(struct cn_totem *t)
{
	struct cn_park *p = &t->park;
	const uint32_t flight = cn_park_in_flight(t);

	if ((p->timed_at == 0 || flight > p->timed_flight) &&
		(flight > 1 || p->seq - t->ring->stable <= 1)) {
		p->timed_at = p->last.at;
		p->timed_flight = flight;
	}
}

void cn_park_round_begin(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;

	p->last.at = cn_park_stamp_time(cn_park_stamp(now), now); /* as it will be echoed */
	p->last.seq = p->seq;
	if (p->state == CN_PARK_HERE) {
		p->held_ask_at = p->last.at;
		p->asked_at = now;
		p->asked_here = true;
		time_round(t);
	}
	if (p->open.at == 0) {
		p->open = p->last;
		cn_park_retry_arm(t, &p->open_retry, now);
	}
	t->stats.park_rounds++;
	if (t->ring->n_members == 1) {
		(void)tally(t, now); /* there is nobody to wait for */
	}
}

void cn_park_round_retry(struct cn_totem *t, cn_ns now)
{
	const struct cn_ring *r = t->ring;
	struct cn_park *p = &t->park;

	cn_dassert(p->state == CN_PARK_HERE && p->open.at != 0);
	if (tally(t, now)) {
		return; /* it waited for a frame that we missed ourselves */
	}
	for (uint32_t i = 0; i < r->n_members; i++) {
		const struct cn_park_peer *peer = &t->park_peers[i];

		if (r->members[i] != r->me &&
			(peer->acked_at < p->open.at || cn_seq_lt(peer->aru, p->open.seq))) {
			cn_park_say(t, r->members[i], CN_PARK_ASK, now);
			t->stats.park_retx++;
		}
	}
	p->ack.due |= r->aru != p->seq && p->ack.to != 0;
	cn_park_retry_arm(t, &p->open_retry, now);
}

void cn_park_round_heard(
	struct cn_totem *t, struct cn_park_peer *peer, const struct cn_park_packet *m, cn_ns now)
{
	bool acks = (m->flags & CN_PARK_ACK) != 0 && m->target != 0;

	cn_park_peer_has(t, peer, m->aru);
	/* After this, tally() has no notice to send. But in a larger ring one of the many
	 * acknowledgements to all is often lost, and the notice repairs that with one multicast. */
	if ((m->flags & CN_PARK_TO_ALL) != 0 &&
		(m->target == 0 || t->ring->n_members <= CN_PARK_ASK_ALL_UNICAST)) {
		cn_park_find_stable(t, now);
	}
	if (acks) {
		peer->acked_at = CN_MAX(peer->acked_at, cn_park_stamp_time(m->echo, now));
	}
	if (m->target != 0 && tally(t, now) && acks) {
		cn_park_measure(t, now - peer->acked_at);
	}
}
