/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The holder of a parked token: it sends within its window and its lease, asks for acknowledgements
 * in time, and decides where the token goes.
 *
 * The lease bounds what a node that is cut off delivers to itself. A message first seen at time t
 * is numbered only once every member has acknowledged something sent after t - lease. While the
 * lease runs that holds for every message. Otherwise the waiting ones are marked, and the next
 * round frees those, however long it takes.
 */
#include "dataplane/totem/flow.h"
#include "dataplane/totem/offer.h"
#include "dataplane/totem/park_parts.h"
#include "dataplane/totem/send.h"
#include "dataplane/totem/seq.h"

#include <string.h>

#define FIELD(name) offsetof(struct cn_wire_layout_mcast, name)

/** After a round has failed, the token rotates for so many token timeouts. */
#define ROTATE_AFTER_FAILURE 4u
/** How often a holder looks for a free frame when the pool is empty. */
#define POOL_RETRY CN_MS(1)
/** In a ring that is not shared, the waiting messages are marked again after this time. */
#define MARK_AGE_MOST CN_MS(250)

static bool may_send(const struct cn_totem *t)
{
	return (t->ring->limits.features & CN_FEATURE_PARK) != 0;
}

/** @return true if a message waits; then it is marked */
static CN_NOINLINE bool mark(struct cn_totem *t, cn_ns now)
{
	if (t->park.marked_at != 0 && t->ops->next(t->env, CN_OUT_MARKED) != NULL) {
		return true;
	}
	if (t->ops->next(t->env, CN_OUT_NORMAL) == NULL) {
		return false;
	}
	t->ops->mark(t->env);
	t->park.marked_at = now;
	return true;
}

bool cn_park_mark_waiting(struct cn_totem *t, cn_ns now)
{
	if (!may_send(t)) {
		return false;
	}
	if (t->ring->cbl != 0 && mark(t, now)) {
		return true;
	}
	t->park.marked_at = 0;
	t->ring->cbl = 0;
	return false;
}

/** Does a round that began at `from` cover the messages that were first seen at `seen_at`? */
static bool covers(const struct cn_totem *t, cn_ns from, cn_ns seen_at)
{
	return from != 0 && seen_at != 0 && from + t->lease_ns > seen_at;
}

/** Frames that flow control allows: its window bounds how far the slowest member may lag. */
static uint32_t flow_room(const struct cn_totem *t)
{
	const struct cn_ring *r = t->ring;
	uint32_t outstanding = t->park.seq - r->stable;
	uint32_t window = r->limits.window_size;

	return cn_flow_room(r, t->park.seq,
		CN_MIN(window - CN_MIN(outstanding, window), r->limits.max_messages));
}

/** Frames that may be numbered now. */
static CN_ALWAYS_INLINE uint32_t room(const struct cn_totem *t)
{
	const uint32_t window = t->congestion.window;

	return CN_MIN(flow_room(t), window - CN_MIN(cn_park_in_flight(t), window));
}

/**
 * Frames to number at once. Those of a short burst are still in the CPU's cache when they are sent
 * and delivered. Before the token leaves, the holder sends all that it may, unless it
 * gives way to short messages.
 */
static uint32_t burst_of(const struct cn_totem *t)
{
	uint32_t most = t->congestion.burst;

	if (t->park.n_wants == 0) {
		most = t->conf.burst != 0 ? CN_MIN(most, t->conf.burst) : most;
	} else if (!t->congestion.gives_way) {
		most = UINT32_MAX;
	}
	return CN_MIN(room(t), most);
}

/**
 * Does the congestion window need a round of acknowledgements? A holder without a backlog starts
 * one later. That also lets the window grow until the rounds that renew the lease suffice.
 */
static bool is_window_due(const struct cn_totem *t, uint32_t unasked)
{
	const uint32_t quarter = t->congestion.window / 4;

	return unasked >= quarter && CN_MIN(unasked, t->park.seq - t->park.came_seq) >=
					     (t->ring->cbl != 0 ? quarter : 3 * quarter);
}

/**
 * Is it time for a round? Early enough that neither the lease nor a window runs out. A hot ring's
 * holder asks even if the lease is fresh, because members make offers only soon after it has asked.
 */
static CN_ALWAYS_INLINE bool is_round_due(const struct cn_totem *t, cn_ns now)
{
	const struct cn_ring *r = t->ring;
	const struct cn_park *p = &t->park;
	uint32_t unasked = CN_MIN(p->seq - p->last.seq, p->seq - r->stable);

	return now - CN_MAX(p->last.at, p->lease_from) >= t->lease_ns / 2 ||
	       now - p->asked_at >= (cn_instance_is_hot(t) ? t->lease_ns / 4 : t->keepalive_ns) ||
	       unasked >= CN_MIN(r->limits.window_size, r->win.max_held) / 4 ||
	       is_window_due(t, unasked);
}

/**
 * Are the members to acknowledge a burst with SAFE frames to all? Its last frame then counts as our
 * acknowledgement, so we must have every earlier one, or a member would deliver what we lack. With
 * a backlog our next frame brings the notice, and more acknowledgements would only slow the bulk
 * data.
 */
static bool asks_all(const struct cn_totem *t)
{
	const struct cn_ring *r = t->ring;

	return cn_instance_has_hot_safe(t) && r->aru == t->park.seq && r->cbl == 0 &&
	       r->n_members <=
		       (t->conf.multicast ? CN_PARK_ASK_ALL_MULTICAST : CN_PARK_ASK_ALL_UNICAST);
}

static CN_ALWAYS_INLINE void stamp_frames(struct cn_totem *t, uint32_t n, cn_ns now)
{
	struct cn_ring *r = t->ring;
	uint32_t stamp = cn_park_stamp(now);
	/* Each full burst asks, so that its buffers are reused before they leave the cache. */
	uint8_t last_kind =
		n == t->conf.burst || is_round_due(t, now) ? CN_WIRE_PARKED_ASK : CN_WIRE_PARKED;

	cn_dassert(n != 0 && n <= r->limits.max_messages);
	for (uint32_t left = n; left-- != 0;) {
		uint8_t *head = cn_window_get(&r->win, t->park.seq - left)->data;
		uint32_t guarantee;

		memcpy(&guarantee, head + FIELD(guarantee), sizeof guarantee);
		if (guarantee != 0) {
			cn_park_safe(t, t->park.seq - left);
			last_kind = asks_all(t) ? CN_WIRE_PARKED_ASK_ALL : CN_WIRE_PARKED_ASK;
		}
		head[FIELD(header.encapsulated)] = left == 0 ? last_kind : CN_WIRE_PARKED;
		memcpy(head + FIELD(this_seqno), &stamp, sizeof stamp);
		memcpy(head + FIELD(node_id), &r->stable, sizeof r->stable);
	}
	t->park.notice_due = false;
	if (last_kind != CN_WIRE_PARKED) {
		cn_park_round_begin(t, now);
	}
	if (cn_instance_is_hot(t)) {
		t->park.busy_at = now;
		cn_offer_invite(t, t->park.former_holder);
	}
}

void cn_park_stamp_frames(struct cn_totem *t, uint32_t n, cn_ns now)
{
	stamp_frames(t, n, now);
}

/**
 * Is a member late with its acknowledgement? Then the token must not be handed over, which would
 * hide that from the next holder. A hot ring asks again much sooner than that is a reason to
 * rotate.
 */
static bool is_round_overdue(const struct cn_totem *t, cn_ns now)
{
	const struct cn_park *p = &t->park;

	return p->open.at != 0 && p->open_retry.count != 0 &&
	       (!cn_instance_is_hot(t) || now - p->open.at >= t->lease_ns / 2);
}

bool cn_park_may_number_for_others(const struct cn_totem *t, cn_ns now)
{
	return covers(t, t->park.lease_from, now) && room(t) != 0 && !is_round_overdue(t, now) &&
	       !cn_park_objects(t, now);
}

/** Numbers what window and lease allow; cn_send_unsent() sends it. @return frames numbered */
static CN_NOINLINE uint32_t number_frames(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;
	bool leased = t->ring->n_members == 1 || covers(t, p->lease_from, now);
	uint32_t n;

	if (!may_send(t) || (!leased && !covers(t, p->lease_from, p->marked_at))) {
		return 0;
	}
	n = cn_send_parked(t, &p->seq, burst_of(t), leased ? CN_OUT_NORMAL : CN_OUT_MARKED);
	if (n != 0) {
		stamp_frames(t, n, now);
	}
	/* If round trips outlast the lease, only marked messages are sent, and a new short message
	 * would wait for a bulk sender's whole queue. So the waiting messages are marked again
	 * when the window is full. That idles the path for a base round trip, so only a shared ring
	 * does it each time. */
	if (!leased && n != 0 && room(t) == 0 &&
		(t->congestion.is_shared || now - p->marked_at > MARK_AGE_MOST)) {
		p->marked_at = 0;
	}
	return n;
}

/** Alone, a holder needs no lease. */
static bool keeps_lease(const struct cn_totem *t)
{
	return cn_instance_is_hot(t) && t->ring->n_members > 1;
}

/**
 * When a hot ring's next round begins. Rounds go on while nobody sends, so that the next message
 * finds a running lease and a path that is still in the caches. While frames follow each other
 * closely, the next one shows a loss, and a round would only delay it.
 *
 * A SAFE frame may have brought the token, and its round ended with the hand-over. Our first round
 * repairs a loss in its place, so it comes as soon as that round's retransmission would have.
 */
static cn_ns next_hot_round(const struct cn_totem *t)
{
	const struct cn_park *p = &t->park;

	if (p->safe_waits && !p->asked_here && cn_instance_has_hot_safe(t)) {
		return p->busy_at + cn_park_timeout(t);
	}
	return CN_MAX(p->asked_at + cn_park_hot_interval(t), p->busy_at + t->conf.hot_ns);
}

/**
 * When a round has to begin although no frame leaves that could ask. The one after the last frame
 * finds out whether that was lost, or the notice that a SAFE frame is stable.
 */
static CN_ALWAYS_INLINE cn_ns next_round(const struct cn_totem *t)
{
	const struct cn_park *p = &t->park;
	cn_ns at = p->asked_at + t->keepalive_ns;
	bool settled = t->ring->stable == p->seq && p->acked_at >= p->safe_stable_at;

	if (!settled) {
		at = cn_ns_min(at, CN_MAX(p->last.at, p->lease_from) + t->lease_ns);
	}
	return keeps_lease(t) ? cn_ns_min(at, next_hot_round(t)) : at;
}

/**
 * Asks for acknowledgements as needed.
 *
 * @param stalled true if marked messages wait for the lease or for room in the window
 * @return when the holder has more to do
 */
static inline cn_ns run_rounds(struct cn_totem *t, bool stalled, cn_ns now)
{
	struct cn_park *p = &t->park;

	if (p->open.at == 0 && !stalled) {
		const cn_ns at = next_round(t);

		if (now < at) {
			return at;
		}
	}
	if (p->open.at == 0 ||
		(stalled && !covers(t, CN_MAX(p->lease_from, p->last.at), p->marked_at))) {
		cn_park_round_begin(t, now);
		cn_park_say(t, 0, CN_PARK_ASK, now);
	}
	if (p->open.at != 0) {
		return p->open.at + t->conf.retransmit_ns;
	}
	return stalled ? now + CN_US(1) : next_round(t); /* alone, a round is complete at once */
}

/**
 * The holder keeps the token.
 *
 * @param sent    true if it has just sent frames
 * @param waiting true if messages wait; they are marked
 * @return when it has more to do
 */
static cn_ns keep(struct cn_totem *t, bool sent, bool waiting, cn_ns now)
{
	struct cn_park *p = &t->park;
	bool allowed = waiting && covers(t, p->lease_from, p->marked_at) && room(t) != 0;

	if (cn_park_retry_due(&p->open_retry, now)) {
		cn_park_round_retry(t, now);
	}
	if (sent && p->loan == CN_LOAN_NONE) {
		p->loan = CN_LOAN_POSSIBLE;
	}
	if (!allowed) {
		return run_rounds(t, waiting, now);
	}
	if (sent) {
		return now + CN_US(1); /* the burst has ended at its limit */
	}
	/* The pool is empty. Rounds go on: they release frames, and keep the ring alive. */
	return cn_ns_min(run_rounds(t, false, now), now + POOL_RETRY);
}

/**
 * Has nothing happened for a keepalive interval since our own round? Then the next member does the
 * next one. So an idle ring uses every path in turn, and a broken one does not go unnoticed. A hot
 * ring leaves that to the heartbeats, and its token stays with the last sender.
 */
static bool is_idle(const struct cn_totem *t, cn_ns now)
{
	const struct cn_park *p = &t->park;

	return now - p->asked_at >= t->keepalive_ns && p->asked_here && p->open.at == 0 &&
	       t->ring->stable == p->seq && t->ring->n_members > 1 && !keeps_lease(t);
}

/**
 * Between two bursts, a bulk sender gives way to short messages. It lends the token to a member
 * that asks, which takes three hops in a ring of any size. It also sends nothing in the step in
 * which it last sent or got the token, because the clients' queues are served only between two
 * steps.
 *
 * @return true if the bulk sender pauses
 */
static CN_NOINLINE bool give_way(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;

	if (t->ring->cbl <= t->congestion.burst) {
		return false;
	}
	if (p->loan == CN_LOAN_POSSIBLE && p->n_wants == 1 && !is_round_overdue(t, now)) {
		cn_park_lend(t, now);
		return true;
	}
	return p->busy_at == now;
}

cn_ns cn_park_hold(struct cn_totem *t, cn_ns now)
{
	struct cn_park *p = &t->park;
	bool sent = false;
	bool waiting = false;
	bool wanted;

	cn_assert(p->state == CN_PARK_HERE);
	if (cn_seq_lt(p->seq, t->ring->high_seq)) {
		cn_instance_give_up(t, CN_DOWN_HOLE, NULL); /* somebody else numbers frames */
		return CN_NEVER;
	}
	if (p->open.at != 0 && now - p->open.at >= t->conf.retransmit_ns) {
		t->park_history.rotate_until = now + ROTATE_AFTER_FAILURE * t->conf.token_ns;
	}
	if (cn_park_objects(t, now)) {
		cn_park_rotate(t, now);
		return CN_NEVER;
	}
	if (t->congestion.gives_way && give_way(t, now)) {
		return now + 1;
	}
	if (t->ring->cbl != 0) {
		sent = number_frames(t, now) != 0;
		waiting = cn_park_mark_waiting(t, now);
	}
	wanted = p->n_wants != 0;
	if (wanted && (p->n_wants > 1 || waiting || is_round_overdue(t, now))) {
		cn_send_unsent(t, 0);
		cn_park_rotate(t, now);
		return CN_NEVER;
	}
	if (!waiting && (sent || wanted)) {
		cn_park_pass(t, sent, now);
	}
	if (t->unsent != 0) {
		cn_send_unsent(t, 0);
	}
	if (p->state == CN_PARK_HERE && !waiting && is_idle(t, now)) {
		cn_park_move_on(t, now);
	}
	return p->state == CN_PARK_HERE ? keep(t, sent, waiting, now) : CN_NEVER;
}
