/* SPDX-License-Identifier: BSD-3-Clause */
/* The congestion window, from round trips; see congestion.h. */
#include "dataplane/totem/congestion.h"

#include "dataplane/totem/instance.h"

/** Corosync allows a visit 17 frames, and a rotation three such visits. Delay, which others may
 * cause, must not leave the senders less. */
#define VISIT_MIN  17u
#define VISITS_MIN 3u
/** A parked flood drains the path after so many rounds. While delay limits the window it does so
 * sooner, because the path may just have become longer. */
#define DRAIN_AFTER         128u
#define DRAIN_AFTER_LIMITED 24u
#define DRAIN_ROUNDS        2u
/** Of each so many rotations, these drain the path. The last two find it empty. */
#define DRAIN_PERIOD         256u
#define DRAIN_PERIOD_LIMITED 64u
#define DRAIN_ROTATIONS      4u

/** One round trip. */
struct sample {
	enum cn_trip kind;
	cn_ns rtt;
	uint32_t flight; /**< frames that were sent in it */
	uint32_t ahead;  /**< frames that the path has surely carried in it */
	uint32_t most;   /**< most that the window may grow to */
	bool is_empty;   /**< it has met no queue of the ring's frames */
};

/** How much a flood may delay others. */
struct policy {
	cn_ns queueing;
	uint32_t floor;       /**< of the window [frames] */
	uint32_t visit_floor; /**< of a visit, and what counts as a flood */
	uint32_t decay;       /**< a slow round trip takes one in so many frames off the window */
	enum cn_window_limit limit;
};

/** Floods alone get a queue that outlasts a receiver's wait for its CPU. */
static const struct policy alone = {CN_MS(10), VISIT_MIN, VISIT_MIN, 8, CN_WINDOW_DELAY};
static const struct policy shared = {CN_US(750), VISIT_MIN, VISIT_MIN, 4, CN_WINDOW_DELAY};
static const struct policy shared_hot = {CN_US(10), 8, 4, 4, CN_WINDOW_SHARING};

static bool is_on(const struct cn_totem *t)
{
	return (t->ring->limits.features & CN_FEATURE_CONGESTION) != 0 && t->ring->n_members > 1;
}

static const struct policy *policy_of(const struct cn_totem *t)
{
	if (t->traffic == CN_TRAFFIC_BULK) {
		return &alone;
	}
	return t->traffic == CN_TRAFFIC_MIXED && cn_instance_is_hot(t) ? &shared_hot : &shared;
}

/** Derives what a parked holder may send, and what the status shows. */
static void apply(struct cn_totem *t)
{
	struct cn_congestion *c = &t->congestion;
	const uint32_t ceiling = t->ring->limits.window_size;
	const uint32_t window = CN_MIN(CN_MIN(c->delay_window, c->loss.window), ceiling);

	c->window = c->drain_rounds != 0 ? 1 : window;
	/* One half keeps the path busy while the other is acknowledged. */
	c->burst = window < ceiling ? (window + 1) / 2 : ceiling;
	c->gives_way = policy_of(t) == &shared_hot && c->base[CN_TRIP_ROUND].least < t->conf.hot_ns;
	t->stats.congestion_window = window;
	if (window == ceiling) {
		t->stats.congestion_limit = CN_WINDOW_FLOW_CONTROL;
	} else if (window == c->loss.window) {
		t->stats.congestion_limit = CN_WINDOW_LOSS;
	} else {
		t->stats.congestion_limit = c->has_queued ? policy_of(t)->limit : CN_WINDOW_DEMAND;
	}
}

void cn_congestion_start(struct cn_totem *t)
{
	struct cn_congestion *c = &t->congestion;

	*c = (struct cn_congestion){.window = CN_TOTEM_WINDOW_MAX,
		.burst = CN_TOTEM_WINDOW_MAX,
		.delay_window = VISIT_MIN};
	cn_congestion_loss_init(&c->loss, t->ring->limits.window_size, t->ring->stable);
	t->stats.congestion_window = 0;
	t->stats.congestion_limit = CN_WINDOW_UNCONTROLLED;
	if (is_on(t)) {
		apply(t);
	}
}

void cn_totem_traffic(struct cn_totem *t, enum cn_traffic traffic)
{
	const bool has_changed = traffic != t->traffic;

	t->traffic = traffic;
	if (!has_changed || t->ring == NULL || !is_on(t)) {
		return;
	}
	/* Only a flood can raise the window, so an old loss would hold back the next one. */
	if (traffic == CN_TRAFFIC_LIGHT && !t->congestion.is_loaded) {
		cn_congestion_loss_init(
			&t->congestion.loss, t->ring->limits.window_size, t->ring->stable);
	}
	apply(t);
}

/**
 * Any sample can lower the base. To raise it takes two in a row on an empty path, so that one late
 * answer does not. No rotation is faster than a round: a short rotation also lowers the base of
 * rounds, and that is the least base of rotations.
 *
 * @return the base round trip of this kind; 0: unknown
 */
static cn_ns update_base(struct cn_congestion *c, enum cn_trip kind, bool is_empty, cn_ns rtt)
{
	struct cn_base_trip *base = &c->base[kind];
	struct cn_base_trip *round = &c->base[CN_TRIP_ROUND];

	if (is_empty) {
		base->least = base->last;
		base->last = rtt;
	}
	base->least = cn_ns_min(base->least, rtt);
	round->least = cn_ns_min(round->least, rtt);
	return CN_MAX(base->least, round->least);
}

/*
 * The window rises fast and falls slowly, so that a member's stall costs little of it, once. The
 * token can outrun the frames for a rotation or two, so one short round trip proves no capacity.
 */
static void update_window(struct cn_totem *t, const struct sample *s, cn_ns base)
{
	struct cn_congestion *c = &t->congestion;
	const struct policy *policy = policy_of(t);
	const cn_ns target = 2 * base + policy->queueing;
	uint32_t window = c->delay_window;
	uint32_t fits;

	if (c->is_loaded) {
		c->loaded_rtt = (3 * c->loaded_rtt + s->rtt) / 4;
		c->has_queued = c->loaded_rtt > target / 2;
		window -= s->rtt > target ? window / policy->decay : 0;
	}
	fits = (uint32_t)CN_MIN(s->ahead * target / (CN_MAX(s->rtt, c->loaded_rtt) + 1), s->most);
	window = CN_MIN(CN_MAX(window, fits), t->ring->limits.window_size);
	c->delay_window = CN_MAX(window, policy->floor);
}

/* A holder without a backlog does not drain the path: that would delay its next message. */
static void schedule_drain(struct cn_congestion *c, bool is_empty, bool has_backlog)
{
	const uint32_t after = c->has_queued && c->delay_window < c->loss.ceiling
				       ? DRAIN_AFTER_LIMITED
				       : DRAIN_AFTER;

	if (is_empty) {
		c->loaded_rounds = 0;
		c->drain_rounds -= c->drain_rounds != 0;
	} else if (c->is_loaded && has_backlog &&
		   (++c->loaded_rounds >= after || c->base[CN_TRIP_ROUND].least == 0)) {
		c->drain_rounds = DRAIN_ROUNDS;
	}
}

static void take_sample(struct cn_totem *t, const struct sample *s)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const uint32_t floor = policy_of(t)->visit_floor;

	c->is_loaded = s->flight >= CN_MIN(floor, c->loss.window / 2);
	update_window(t, s, update_base(c, s->kind, s->is_empty, s->rtt));
	t->stats.congestion_events += cn_congestion_loss_update(
		&c->loss, c->is_loaded ? s->flight : 0, r->stable, r->high_seq);
	if (s->kind == CN_TRIP_ROUND) {
		schedule_drain(c, s->is_empty, r->cbl != 0);
	}
	apply(t);
}

void cn_congestion_round(struct cn_totem *t, uint32_t flight, cn_ns rtt)
{
	/* An answer within the caller's step has that step's time, so it counts as the fastest yet.
	 */
	if (rtt >> CN_PARK_STAMP_SHIFT == 0) {
		rtt = CN_MAX(t->congestion.base[CN_TRIP_ROUND].least, CN_US(1));
	}
	if (is_on(t)) {
		take_sample(t, &(struct sample){.kind = CN_TRIP_ROUND,
				       .rtt = rtt,
				       .flight = flight,
				       .ahead = flight,
				       .most = 2 * flight,
				       .is_empty = flight <= 1});
	}
}

/*
 * Frames follow the token, so they may delay only its next rotation. A lost one is requested
 * rotations later, and a window that went on doubling would lose thousands by then. So it grows
 * slowly while the aru stands still.
 */
static void take_rotation(struct cn_totem *t, const struct cn_token *tok, cn_ns rtt)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const uint32_t fresh = tok->seq - r->sent_seq;
	/* Backpressure inflates fcc too, and not every duplicate is a retransmission. */
	const uint32_t retransmits = CN_MIN(tok->fcc - r->trc - fresh, c->duplicates);
	const uint32_t flight = fresh + retransmits + c->sent;
	const uint32_t ahead = CN_MIN(flight, c->last_flight);
	const bool is_light = flight <= r->n_members;

	c->loss.retransmits += retransmits;
	c->last_flight = flight;
	take_sample(t, &(struct sample){.kind = CN_TRIP_ROTATION,
			       .rtt = rtt,
			       .flight = flight,
			       .ahead = ahead,
			       .most = ahead + (r->aru_count == 0 ? ahead : ahead / 8),
			       .is_empty = is_light && c->was_light});
	c->was_light = is_light;
}

/**
 * Our part of a window is our part of the frames that wait at all members. Beside a flood's backlog
 * that would give a single message one frame a visit, so an equal part is the least.
 */
static uint32_t share_of(const struct cn_ring *r, const struct cn_token *tok, uint32_t window)
{
	const uint64_t waiting = (uint64_t)(tok->backlog - r->pbl) + r->cbl;

	if (r->cbl == 0) {
		return window; /* for retransmissions */
	}
	return CN_MAX((uint32_t)(((uint64_t)window * r->cbl + waiting - 1) / waiting),
		window / r->n_members);
}

uint32_t cn_congestion_visit(
	struct cn_totem *t, const struct cn_token *tok, cn_ns rotation, uint32_t allowed)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const uint32_t period =
		c->delay_window < c->loss.ceiling ? DRAIN_PERIOD_LIMITED : DRAIN_PERIOD;

	if (!is_on(t)) {
		return allowed;
	}
	if (rotation != 0) {
		take_rotation(t, tok, rotation);
	} else {
		c->last_flight = 0;
		c->was_light = false;
	}
	c->duplicates = 0;
	/* The token's number makes all members drain the path in the same rotations. */
	c->rotation_drains = (c->is_loaded || c->rotation_drains) &&
			     tok->token_seq / r->n_members % period < DRAIN_ROTATIONS;
	if (c->rotation_drains) {
		return CN_MIN(allowed, 1u);
	}
	if (c->loss.window < c->loss.ceiling) {
		allowed = CN_MIN(allowed, share_of(r, tok, c->loss.window));
	}
	if (c->delay_window < c->loss.ceiling) {
		const uint32_t visit = policy_of(t)->visit_floor;
		const uint32_t floor = CN_MIN(visit, share_of(r, tok, VISITS_MIN * visit));

		allowed = CN_MIN(allowed, CN_MAX(share_of(r, tok, c->delay_window), floor));
	}
	return allowed;
}
