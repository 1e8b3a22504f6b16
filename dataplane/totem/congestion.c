/* SPDX-License-Identifier: BSD-3-Clause */
/* The congestion window, from round trips; see congestion.h. */
#include "dataplane/totem/congestion.h"

#include "dataplane/totem/instance.h"

#include <string.h>

/** Floor of the window: Corosync's 17 frames a visit, and three such visits a rotation. Foreign
 * traffic can lengthen the round trip, and must not starve the ring. */
#define VISIT_MIN  17u
#define VISITS_MIN 3u
/** A hop that takes longer makes the path long: half of the round trip of 2 ms. */
#define HOP_LONG CN_MS(1)
/** With shorter hops, a trial ends any overflow within a fraction of a second. */
#define HOP_SLOW (HOP_LONG / 4)
/** From this base on, the search for a smaller window costs more than an overflow. */
#define BASE_VERY_LONG CN_MS(10)
/** The wake-up time that a sleeping member adds to a hop. */
#define HOP_NOISE CN_US(250)
/** A jump of the base counts once it has lasted for this many round trips, or for this long. */
#define JUMP_SAMPLES 8u
#define JUMP_TIME    CN_MS(100)
/** A drain idles the path for a few base round trips, and so comes once in this many of them. */
#define DRAIN_PERIOD 256u
/** The window aims at four bases. A round trip of more than so many suggests a longer path. */
#define BASES_OUTDATED 5u
/** Round trips of a drain. The first rotation still meets the frames of the one before. */
#define DRAIN_ROUNDS    2u
#define DRAIN_ROTATIONS 4u
/** Loss is heavy if its requests nearly fill the token, so that the repair falls behind. */
#define REQUESTS_HEAVY (CN_WIRE_RTR_MAX * 4 / 5)
/** Rotations beyond `miss_count` until a lost frame is requested and retransmitted. */
#define REPAIR_ROTATIONS 3u
/** A slow rotation's window may grow to so many frames before the path has carried half of them. */
#define WINDOW_UNPROVEN 128u
/** A round goes to the members and back. */
#define ROUND_HOPS 2u

/** One round trip. */
struct sample {
	cn_ns rtt;
	uint32_t hops;
	uint32_t flight; /**< frames that were sent in the round trip */
	uint32_t ahead;  /**< frames that the path has surely carried in that time */
	uint32_t most;   /**< upper bound of the window's growth [frames] */
	bool is_rotation;
	bool is_empty;  /**< no member has sent more than one frame */
	bool timed_out; /**< `rtt` includes a retransmit timeout */
};

/** How much a bulk sender may delay other clients. */
struct policy {
	cn_ns queueing;
	uint32_t least_bases; /**< lower bound of the target round trip [bases] */
	uint32_t floor;       /**< the smallest window [frames] */
	uint32_t visit_floor; /**< the smallest visit, and the least that counts as bulk data */
	uint32_t decay;       /**< a slow round trip takes one in so many frames off the window */
	enum cn_window_limit limit;
};

/** Without short messages, bulk data gets a queue that outlasts a receiver's wait for its CPU. */
static const struct policy alone = {CN_MS(10), 4, VISIT_MIN, VISIT_MIN, 8, CN_WINDOW_DELAY};
static const struct policy shared = {CN_US(750), 4, VISIT_MIN, VISIT_MIN, 4, CN_WINDOW_DELAY};
static const struct policy shared_hot = {CN_US(10), 0, 8, 4, 4, CN_WINDOW_SHARING};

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

/** See cn_congestion_hear(). Older releases read nothing in that field. */
static void announce(struct cn_totem *t)
{
	const struct cn_congestion *c = &t->congestion;
	const bool is_limited = c->loss.window < c->loss.ceiling && t->ring->cbl > VISIT_MIN;
	const uint32_t word = (uint32_t)CN_MIN(c->base_hop / CN_ANNOUNCED_NS, CN_ANNOUNCED_HOP) |
			      (c->is_long_path ? CN_ANNOUNCED_LONG : 0) |
			      (is_limited ? c->loss.window << CN_ANNOUNCED_WINDOW_SHIFT : 0);

	memcpy(t->head + offsetof(struct cn_wire_layout_mcast, node_id), &word, sizeof word);
}

/** Derives what a parked holder may send, what our frames announce, and what the status shows. */
static void apply(struct cn_totem *t)
{
	struct cn_congestion *c = &t->congestion;
	const uint32_t ceiling = t->ring->limits.window_size;
	const uint32_t window = CN_MIN(CN_MIN(c->delay_window, c->loss.window), ceiling);

	c->window = c->drain_rounds != 0 ? 1 : window;
	/* One half keeps the path busy while the other is acknowledged. */
	c->burst = window < ceiling ? (window + 1) / 2 : ceiling;
	c->is_shared = t->traffic == CN_TRAFFIC_MIXED && !c->is_long_path;
	c->gives_way = policy_of(t) == &shared_hot && c->round_base < t->conf.hot_ns;
	c->parks_late =
		c->is_shared && c->is_loaded && !c->gives_way && window <= VISITS_MIN * VISIT_MIN;
	announce(t);
	t->stats.congestion_window = window;
	t->stats.congestion_long_path = c->is_long_path;
	if (window == ceiling) {
		t->stats.congestion_limit = CN_WINDOW_FLOW_CONTROL;
	} else if (window == c->loss.window) {
		t->stats.congestion_limit = CN_WINDOW_LOSS;
	} else {
		t->stats.congestion_limit = c->has_queued ? policy_of(t)->limit : CN_WINDOW_DEMAND;
	}
}

static void forget_loss(struct cn_totem *t)
{
	cn_congestion_loss_init(&t->congestion.loss, t->ring->limits.window_size, t->ring->stable);
}

void cn_congestion_start(struct cn_totem *t)
{
	t->congestion = (struct cn_congestion){.window = CN_TOTEM_WINDOW_MAX,
		.burst = CN_TOTEM_WINDOW_MAX,
		.delay_window = VISIT_MIN,
		.heard_window = UINT32_MAX};
	forget_loss(t);
	announce(t);
	t->stats.congestion_window = 0;
	t->stats.congestion_long_path = 0;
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
	/* Only bulk data raises the window, so an old loss would slow the next bulk sender. */
	if (traffic == CN_TRAFFIC_LIGHT && !t->congestion.is_loaded) {
		forget_loss(t);
	}
	apply(t);
}

/**
 * A busy host delays many answers, and a LAN that passed for a long path would overflow. So a drain
 * goes on until a jump of the base is confirmed or refuted.
 */
static bool is_jump_unconfirmed(const struct cn_congestion *c)
{
	return c->n_late != 0 && !c->is_long_path &&
	       c->late_hop > cn_ns_min(2 * c->base_hop + HOP_NOISE, HOP_LONG);
}

/** Two samples are the least, so that one late answer raises no base. */
static bool is_base_confirmed(const struct cn_congestion *c, uint32_t hops)
{
	return c->n_late >= 2 && (!is_jump_unconfirmed(c) || c->n_late >= JUMP_SAMPLES ||
					 c->n_late * c->late_hop * hops >= JUMP_TIME);
}

/**
 * Any sample can lower the base, and those of an empty path can raise it. Between two sites a round
 * takes as long as a whole rotation. So rounds have a base of their own, which starts from there.
 */
static void update_base(struct cn_congestion *c, const struct sample *s, uint32_t n_members)
{
	const cn_ns hop = s->rtt / s->hops + 1;
	const cn_ns most = s->is_empty ? hop : s->rtt / ROUND_HOPS + 1;

	c->is_long_path |= c->base_hop == 0; /* a new ring has only this sample to go by */
	c->base_hop = c->base_hop != 0 ? cn_ns_min(c->base_hop, most) : hop;
	c->n_late = s->is_rotation == c->was_rotation ? c->n_late : 0;
	c->was_rotation = s->is_rotation;
	/* A member of release 0.8.0 ends a drain too early to confirm a jump. With the old base,
	 * our window would stay too small for the longer path. */
	if (!s->is_empty && c->n_late >= 2 && c->rotation_drains) {
		c->base_hop = cn_ns_min(c->late_hop, most);
	}
	c->late_hop = c->n_late != 0 ? cn_ns_min(c->late_hop, hop) : hop;
	c->worst_hop = CN_MAX(c->n_late != 0 ? c->worst_hop : 0, s->timed_out ? 0 : hop);
	c->n_late = s->is_empty ? c->n_late + 1 : 0;
	if (is_base_confirmed(c, s->hops)) {
		const bool is_jump = is_jump_unconfirmed(c);

		/* A distance delays all answers alike, and a wait for a CPU does not. */
		c->is_long_path |= c->worst_hop < c->late_hop + c->late_hop / 2;
		c->rotation_drains &= !is_jump; /* one drain confirms only one jump */
		c->base_hop = c->late_hop;
		c->round_base = s->is_rotation ? c->round_base : ROUND_HOPS * c->late_hop;
		c->n_late = 0;
	}
	if (!s->is_rotation) {
		const bool is_outdated = c->round_base < c->base_hop;

		c->round_base =
			cn_ns_min(is_outdated ? n_members * c->base_hop : c->round_base, s->rtt);
	}
}

/**
 * The token can outrun the frames for a rotation or two, so one short round trip proves no rate.
 *
 * @return the frames that the path delivers in a time, up to `most`
 */
static uint32_t frames_in(
	const struct cn_congestion *c, const struct sample *s, cn_ns time, uint32_t most)
{
	return (uint32_t)CN_MIN(s->ahead * time / (CN_MAX(s->rtt, c->loaded_rtt) + 1), most);
}

/*
 * The formula of congestion.h. The window rises to it at once, but falls by a fraction in each slow
 * round trip, so that a member's stall costs little of it, once.
 */
static void update_windows(struct cn_totem *t, const struct sample *s)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const struct policy *policy = policy_of(t);
	const uint32_t ceiling = r->limits.window_size;
	const cn_ns base = s->is_rotation ? c->base_hop * s->hops : c->round_base;
	const cn_ns target = CN_MAX(2 * base + policy->queueing, policy->least_bases * base);
	const cn_ns pipe_time = CN_MAX(2, s->is_rotation ? policy->least_bases : 0) * base;
	const uint32_t proven = s->is_rotation && c->base_hop > HOP_SLOW ? c->carried : ceiling;
	/* A stalled member looks like an outage, so that lifts no bound on the window's growth. */
	const uint32_t pipe_most = c->follows_outage ? ceiling : proven;
	uint32_t window = c->delay_window;

	if (c->is_loaded) {
		c->has_queued = c->loaded_rtt > target / 2;
		window -= s->rtt > target ? window / policy->decay : 0;
	}
	/* The target allows a doubling in each rotation, long before its loss would show. */
	window = CN_MAX(window,
		frames_in(c, s, target, CN_MIN(s->most, CN_MAX(2 * proven, WINDOW_UNPROVEN))));
	c->delay_window = CN_MAX(CN_MIN(window, ceiling), policy->floor);
	t->stats.congestion_events +=
		cn_congestion_loss_update(&c->loss, c->is_loaded ? s->flight : 0,
			frames_in(c, s, pipe_time, pipe_most), r->stable, r->high_seq);
}

/**
 * Does the fixed window overflow a buffer? Then many frames are lost as soon as the bulk data
 * starts. Heavy loss that begins later has another cause, as has background loss.
 */
static bool overflows_long_path(const struct cn_totem *t)
{
	const struct cn_congestion_loss *loss = &t->congestion.loss;

	return t->ring->stable - loss->from < 4 * loss->ceiling &&
	       loss->retransmits >
		       loss->ceiling / 8 + 8 * loss->ceiling * loss->background / CN_LOSS_ALL;
}

static void take_sample(struct cn_totem *t, const struct sample *s)
{
	struct cn_congestion *c = &t->congestion;
	const bool was_long = c->is_long_path;
	bool is_very_long;

	c->is_loaded = s->flight >= CN_MIN(policy_of(t)->visit_floor, c->loss.window / 2);
	/* As in Karn's rule: a timeout would lower the rate, and so the pipe, at each loss. */
	if (c->is_loaded && !s->timed_out) {
		c->loaded_rtt = (3 * c->loaded_rtt + s->rtt) / 4;
	}
	update_base(c, s, t->ring->n_members);
	is_very_long = c->base_hop * ROUND_HOPS >= BASE_VERY_LONG;
	if (was_long && overflows_long_path(t) && !is_very_long) {
		c->has_overflowed = true;
		c->loss.window = c->loss.ceiling / 2 + 1;
	}
	/* A trial has shown an overflow too. A window that opened again would repeat it for ever.
	 */
	c->has_overflowed |= c->loss.state == CN_LOSS_SHALLOW;
	c->has_overflowed &= c->loss.window < c->loss.ceiling && !is_very_long;
	c->is_long_path &= c->base_hop > HOP_LONG && !c->has_overflowed;
	/* A rotation repairs so few frames that overflows_long_path() would miss an overflow. */
	c->is_long_path &= !s->is_rotation || is_very_long;
	if (!c->is_long_path) {
		/* The fixed window says nothing about this path, and could overflow it. */
		c->delay_window = was_long ? 0 : c->delay_window;
		update_windows(t, s);
		return;
	}
	if (!was_long || c->loss.window < c->loss.ceiling || (!c->is_loaded && t->ring->cbl == 0)) {
		const uint32_t background = c->loss.background;

		forget_loss(t);
		c->loss.background = background;
	}
	/* The retransmit timers follow a queue that doubles. If it jumped, each lost frame would be
	 * sent many times, and on a slow link that ends the ring. */
	c->delay_window =
		CN_MIN(t->ring->cbl != 0 ? 2 * c->delay_window : UINT32_MAX, c->loss.ceiling);
}

/**
 * Round trips far above the base make a drain cheap, and may mean that the base is out of date. A
 * window that is open on a short path has nothing to gain from one. With an outdated base of
 * milliseconds, the full interval would leave the window at its floor for seconds.
 *
 * @return the round trips from one drain to the next; a power of two, so that members with
 *         different periods still drain in the same rotations
 */
static uint32_t drain_period(const struct cn_congestion *c, uint32_t hops)
{
	const bool is_open =
		CN_MIN(c->delay_window, c->loss.window) == c->loss.ceiling && !c->is_long_path;
	const bool seems_longer =
		!c->is_long_path && c->loaded_rtt > BASES_OUTDATED * c->base_hop * hops;
	const cn_ns hop = seems_longer ? cn_ns_min(c->base_hop, HOP_LONG) : c->base_hop;
	const cn_ns interval = DRAIN_PERIOD * CN_MAX(hop, HOP_NOISE) * hops;
	uint32_t period = is_open ? DRAIN_PERIOD : 2 * DRAIN_ROTATIONS;

	while (period < DRAIN_PERIOD && period * c->loaded_rtt < interval) {
		period *= 2;
	}
	return period;
}

/* A holder without a backlog does not drain the path: that would delay its next message. */
static void schedule_drain(struct cn_congestion *c, bool is_empty, bool has_backlog)
{
	if (is_empty) {
		c->loaded_rounds = 0;
		c->drain_rounds -= c->drain_rounds > (is_jump_unconfirmed(c) ? 1 : 0);
	} else if (c->is_loaded && has_backlog &&
		   ++c->loaded_rounds >= drain_period(c, ROUND_HOPS)) {
		c->drain_rounds = DRAIN_ROUNDS;
	}
}

void cn_congestion_round(struct cn_totem *t, uint32_t flight, cn_ns rtt, bool timed_out)
{
	struct cn_congestion *c = &t->congestion;

	if (!is_on(t)) {
		return;
	}
	/* An answer within the caller's step has that step's time. It counts as the fastest yet. */
	if (rtt >> CN_PARK_STAMP_SHIFT == 0) {
		rtt = CN_MAX(c->round_base, CN_US(1));
	}
	take_sample(t, &(struct sample){.rtt = rtt,
			       .hops = ROUND_HOPS,
			       .flight = flight,
			       .ahead = flight,
			       .most = 2 * flight,
			       .is_empty = flight <= 1,
			       .timed_out = timed_out});
	schedule_drain(c, flight <= 1, t->ring->cbl != 0);
	apply(t);
}

/*
 * The token does not wait for lost frames, so the rate of a rotation grows with an overflow. A pipe
 * from that rate would keep the window open. So a rotation counts as carried only when its losses
 * have had time to show. An outage delays the token too, and its loss says nothing about buffers.
 */
static void confirm_flight(struct cn_totem *t, uint32_t flight, bool is_heavy, cn_ns rtt)
{
	struct cn_congestion *c = &t->congestion;
	const bool is_late = rtt > 2 * CN_MAX(c->loaded_rtt, c->base_hop * t->ring->n_members);

	/* Outages that return before any flight is confirmed would keep the window small. */
	if (is_late && c->follows_outage) {
		c->carried = CN_MAX(c->carried, c->candidate);
	}
	c->follows_outage |= is_late && c->n_repairable != 0;
	if (is_late || is_heavy) {
		c->candidate = 0;
		c->n_repairable = 0;
	} else if (c->n_repairable++ % ((uint64_t)t->conf.miss_count + REPAIR_ROTATIONS) == 0) {
		c->follows_outage &= c->n_repairable == 1;
		c->carried = CN_MAX(c->carried, c->candidate);
		c->candidate = CN_MIN(flight, t->ring->limits.window_size);
	}
}

/**
 * Frames follow the token, so they may delay only its next rotation. A lost one is requested
 * rotations later, and a window that went on doubling would lose thousands by then. So it grows
 * slowly while the aru stands still.
 *
 * @return true if the rotation has had heavy loss
 */
static bool take_rotation(struct cn_totem *t, const struct cn_token *tok, cn_ns rtt)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const uint32_t fresh = tok->seq - r->sent_seq;
	/* Backpressure inflates fcc too, and not every duplicate is a retransmission. */
	const uint32_t retransmits = CN_MIN(tok->fcc - r->trc - fresh, c->duplicates);
	const uint32_t flight = fresh + retransmits + c->sent;
	const uint32_t ahead = CN_MIN(flight, c->last_flight);
	const bool is_heavy = CN_MAX(retransmits, tok->n_rtr) >= REQUESTS_HEAVY;

	c->loss.retransmits += retransmits;
	c->last_flight = flight;
	confirm_flight(t, flight, is_heavy, rtt);
	take_sample(t, &(struct sample){.rtt = rtt,
			       .hops = r->n_members,
			       .is_rotation = true,
			       .flight = flight,
			       .ahead = ahead,
			       .most = ahead + (r->aru_count == 0 ? ahead : ahead / 8),
			       .is_empty = flight <= r->n_members});
	apply(t);
	return is_heavy;
}

/**
 * Our share of a window is our share of the frames that wait at all members. Beside a bulk sender's
 * backlog a single message would get one frame a visit, so an equal share is the lower bound.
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

/*
 * The token's number makes all members drain the path in the same rotations. Each plays the whole
 * drain or none of it. Otherwise some would find a new base, and the others keep the old one.
 */
static bool is_drain_visit(const struct cn_totem *t, const struct cn_token *tok)
{
	const struct cn_congestion *c = &t->congestion;
	const uint32_t n_members = t->ring->n_members;
	const uint32_t rotation = tok->token_seq / n_members;
	const uint32_t phase = rotation % (2 * DRAIN_ROTATIONS);

	if (c->rotation_drains) {
		return (phase != 0 && phase < DRAIN_ROTATIONS) || is_jump_unconfirmed(c);
	}
	return c->is_loaded && rotation % drain_period(c, n_members) == 0;
}

uint32_t cn_congestion_visit(
	struct cn_totem *t, const struct cn_token *tok, cn_ns rotation, uint32_t allowed)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	bool is_heavy = false;
	uint32_t loss_window;

	if (!is_on(t)) {
		return allowed;
	}
	c->rotation_drains = is_drain_visit(t, tok);
	if (rotation != 0) {
		is_heavy = take_rotation(t, tok, rotation);
	} else {
		c->last_flight = 0;
	}
	loss_window = CN_MIN(c->loss.window, c->heard_window);
	/* Loss lowers the window again only after the repair. A window that went on overflowing
	 * would lose frames faster than the token can request them. While the window is fully open,
	 * the loss may be background loss, at which a smaller one would only cost rate. */
	if (is_heavy && loss_window < c->loss.ceiling) {
		loss_window = CN_MIN(loss_window, CN_MAX(c->carried, VISITS_MIN * VISIT_MIN));
	}
	c->heard_window = UINT32_MAX;
	c->duplicates = 0;
	if (c->rotation_drains) {
		return CN_MIN(allowed, 1u);
	}
	if (loss_window < c->loss.ceiling) {
		allowed = CN_MIN(allowed, share_of(r, tok, loss_window));
	}
	if (c->delay_window < c->loss.ceiling) {
		const uint32_t visit = policy_of(t)->visit_floor;
		const uint32_t floor = CN_MIN(visit, share_of(r, tok, VISITS_MIN * visit));

		allowed = CN_MIN(allowed, CN_MAX(share_of(r, tok, c->delay_window), floor));
	}
	return allowed;
}
