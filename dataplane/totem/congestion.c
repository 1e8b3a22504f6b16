/* SPDX-License-Identifier: BSD-3-Clause */
/* The congestion window, from round trips; see congestion.h. */
#include "dataplane/totem/congestion.h"

#include "dataplane/totem/instance.h"

#include <string.h>

/** Corosync's window has so many visits, which even the smallest window leaves to a rotation. */
#define VISITS_MIN 3u
/** The smallest visit of all, and half of the smallest window of a hot ring [frames]. */
#define VISIT_MIN 4u
/** Corosync's visit on Ethernet. A buffer that holds it may not hold as many jumbo frames. */
#define VISIT_BYTES (CN_CONGESTION_VISIT * 1500u)
/** Heartbeats wait in the same queue. Behind a longer one they would count as lost. */
#define QUEUE_MOST CN_MS(400)
/** With shorter hops, a trial ends any overflow within a fraction of a second. */
#define HOP_SLOW        CN_US(250)
#define HOP_NOISE       CN_US(250) /**< the wake-up time that a sleeping member adds to a hop */
#define MISS_COUNT_SLOW 2u         /**< with slow hops, visits until a lost frame is requested */
/** A drain idles the path for a few base round trips, and so comes once in this many of them. */
#define DRAIN_PERIOD 256u
/** Round trips of a drain. The first rotation still meets the frames of the one before. */
#define DRAIN_ROUNDS    2u
#define DRAIN_ROTATIONS 4u
/** Loss is heavy if its requests nearly fill the token, so that the repair falls behind. */
#define REQUESTS_HEAVY (CN_WIRE_RTR_MAX * 4 / 5)
/** Rotations beyond `miss_count` until a lost frame is requested and retransmitted. */
#define REPAIR_ROTATIONS 3u
/** A slow rotation's window may grow to so many frames before the path has carried half of them. */
#define WINDOW_UNPROVEN 128u
#define ROUND_HOPS      2u /**< a round goes to the members and back */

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
	uint32_t visit_floor; /**< the smallest visit, and the least that counts as bulk data */
	uint32_t decay;       /**< a slow round trip takes one in so many frames off the window */
	enum cn_window_limit limit;
};

/** Without short messages, bulk data gets a queue that outlasts a receiver's wait for its CPU. */
static const struct policy alone = {CN_MS(10), 4, CN_CONGESTION_VISIT, 8, CN_WINDOW_DELAY};
static const struct policy shared = {CN_US(750), 4, CN_CONGESTION_VISIT, 4, CN_WINDOW_DELAY};
static const struct policy shared_hot = {CN_US(10), 0, VISIT_MIN, 4, CN_WINDOW_SHARING};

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

static uint32_t visit_floor(const struct cn_totem *t)
{
	return CN_MIN(policy_of(t)->visit_floor, t->congestion.least);
}

/** Derives what a parked holder may send, what our frames announce, and what the status shows. */
static void apply(struct cn_totem *t)
{
	struct cn_congestion *c = &t->congestion;
	const uint32_t ceiling = t->ring->limits.window_size;
	const uint32_t window = CN_MIN(CN_MIN(c->delay_window, c->loss.window), ceiling);
	const bool announces = c->loss.window < ceiling && t->ring->cbl > CN_CONGESTION_VISIT;
	const uint32_t word = (uint32_t)CN_MIN(c->base_hop / CN_ANNOUNCED_NS, CN_ANNOUNCED_HOP) |
			      (announces ? c->loss.window << CN_ANNOUNCED_WINDOW_SHIFT : 0);

	memcpy(t->head + offsetof(struct cn_wire_layout_mcast, node_id), &word, sizeof word);
	c->loss.least =
		CN_MAX(CN_MIN(VISIT_BYTES / t->conf.mcast_max, CN_CONGESTION_VISIT), VISIT_MIN);
	c->window = c->drain_rounds != 0 ? 1 : window;
	/* One half keeps the path busy while the other is acknowledged. */
	c->burst = window < ceiling ? (window + 1) / 2 : ceiling;
	c->is_shared = t->traffic == CN_TRAFFIC_MIXED;
	c->gives_way = policy_of(t) == &shared_hot && c->round_base < t->conf.hot_ns;
	c->parks_late = c->is_shared && c->is_loaded && !c->gives_way &&
			window <= VISITS_MIN * CN_CONGESTION_VISIT;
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
	t->congestion = (struct cn_congestion){.window = CN_TOTEM_WINDOW_MAX,
		.burst = CN_TOTEM_WINDOW_MAX,
		.delay_window = CN_CONGESTION_VISIT,
		.least = CN_CONGESTION_VISIT,
		.visit_window = UINT32_MAX};
	cn_congestion_loss_init(&t->congestion.loss, t->ring->limits.window_size, t->ring->stable);
	t->stats.congestion_window = 0;
	t->stats.congestion_limit = CN_WINDOW_UNCONTROLLED;
	if (is_on(t)) {
		apply(t);
	}
}

void cn_totem_traffic(struct cn_totem *t, enum cn_traffic traffic)
{
	struct cn_congestion_loss *loss = &t->congestion.loss;
	const bool has_changed = traffic != t->traffic;

	t->traffic = traffic;
	if (!has_changed || t->ring == NULL || !is_on(t)) {
		return;
	}
	/* Only bulk data raises the window, so an old loss would slow the next bulk sender. */
	if (traffic == CN_TRAFFIC_LIGHT && !t->congestion.is_loaded) {
		cn_congestion_loss_init(loss, loss->ceiling, t->ring->stable);
	}
	apply(t);
}

/* Any sample can lower the base. It takes two of an empty path to raise it, since one may be a late
 * answer. Between two sites a round takes as long as a rotation, so rounds have their own base. */
static cn_ns update_base(struct cn_congestion *c, const struct sample *s, uint32_t n)
{
	const cn_ns hop = s->rtt / s->hops + 1;
	const cn_ns most = s->is_empty ? hop : s->rtt / ROUND_HOPS + 1;

	c->base_hop = c->base_hop != 0 ? cn_ns_min(c->base_hop, most) : hop;
	if (s->is_empty && c->empty_hop != 0 && s->is_rotation == c->was_rotation) {
		c->base_hop = cn_ns_min(c->empty_hop, hop);
		c->round_base = s->is_rotation ? c->round_base : ROUND_HOPS * c->base_hop;
	}
	c->empty_hop = s->is_empty ? hop : 0;
	c->was_rotation = s->is_rotation;
	if (!s->is_rotation) {
		const cn_ns known = c->round_base >= c->base_hop ? c->round_base : n * c->base_hop;

		c->round_base = cn_ns_min(known, s->rtt);
	}
	return s->is_rotation ? c->base_hop * s->hops : c->round_base;
}

/** @return the frames that the path delivers in a time, up to `most`. The token can outrun the
 * frames for a rotation or two, so one short round trip proves no rate. */
static uint32_t frames_in(
	const struct cn_congestion *c, const struct sample *s, cn_ns time, uint32_t most)
{
	return (uint32_t)CN_MIN(s->ahead * time / (CN_MAX(s->rtt, c->loaded_rtt) + 1), most);
}

/* The formula of congestion.h. The window rises to it at once, but falls by a fraction in each slow
 * round trip, so that a member's stall costs little of it, once. */
static void update_windows(struct cn_totem *t, const struct sample *s)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const struct policy *policy = policy_of(t);
	const uint32_t ceiling = r->limits.window_size;
	const cn_ns base = update_base(c, s, r->n_members);
	const cn_ns wanted = CN_MAX(2 * base + policy->queueing, policy->least_bases * base);
	const cn_ns target = cn_ns_min(wanted, base + QUEUE_MOST);
	const cn_ns pipe_time = CN_MAX(2, s->is_rotation ? policy->least_bases : 0) * base;
	const uint32_t proven = s->is_rotation && c->base_hop > HOP_SLOW ? c->carried : ceiling;
	uint32_t window = c->delay_window;

	c->is_loaded = s->flight >= CN_MIN(visit_floor(t), c->loss.window / 2);
	if (c->is_loaded) {
		/* As in Karn's rule: a timeout would lower the rate at each loss. */
		c->loaded_rtt = s->timed_out ? c->loaded_rtt : (3 * c->loaded_rtt + s->rtt) / 4;
		c->least = (uint32_t)CN_MIN(CN_CONGESTION_VISIT,
			CN_MAX(s->flight * (base + QUEUE_MOST) / CN_MAX(s->rtt, c->loaded_rtt),
				VISIT_MIN));
		c->has_queued = c->loaded_rtt > target / 2;
		window -= s->rtt > target ? window / policy->decay : 0;
	}
	/* The target allows a doubling in each rotation, long before its loss would show. */
	window = CN_MAX(window,
		frames_in(c, s, target, CN_MIN(s->most, CN_MAX(2 * proven, WINDOW_UNPROVEN))));
	c->delay_window = CN_MAX(CN_MIN(window, ceiling), CN_MIN(2 * visit_floor(t), c->least));
	t->stats.congestion_events +=
		cn_congestion_loss_update(&c->loss, c->is_loaded ? s->flight : 0,
			frames_in(c, s, pipe_time, proven), r->stable, r->high_seq);
}

/* The round trips from one drain to the next: a power of two, so that members with different
 * periods still drain in the same rotations. Round trips far above the base make a drain cheap, and
 * may mean that the base is out of date. A window that is fully open gains nothing from one. */
static uint32_t drain_period(const struct cn_congestion *c, uint32_t hops)
{
	const bool is_open = CN_MIN(c->delay_window, c->loss.window) == c->loss.ceiling;
	const cn_ns interval = DRAIN_PERIOD * CN_MAX(c->base_hop, HOP_NOISE) * hops;
	uint32_t period = is_open ? DRAIN_PERIOD : 2 * DRAIN_ROTATIONS;

	while (period < DRAIN_PERIOD && period * c->loaded_rtt < interval) {
		period *= 2;
	}
	return period;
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
	update_windows(t, &(struct sample){.rtt = rtt,
				  .hops = ROUND_HOPS,
				  .flight = flight,
				  .ahead = flight,
				  .most = 2 * flight,
				  .is_empty = flight <= 1,
				  .timed_out = timed_out});
	/* A holder without a backlog does not drain the path: that would delay its next message. */
	if (flight <= 1) {
		c->loaded_rounds = 0;
		c->drain_rounds -= c->drain_rounds != 0;
	} else if (c->is_loaded && t->ring->cbl != 0 &&
		   ++c->loaded_rounds >= drain_period(c, ROUND_HOPS)) {
		c->drain_rounds = DRAIN_ROUNDS;
	}
	apply(t);
}

/* Corosync waits five visits for a reordered frame. With slow hops an overflow would grow for that
 * long, and every message would wait for its repair. */
uint32_t cn_congestion_miss_count(const struct cn_totem *t)
{
	const bool is_slow = t->conf.miss_count_adapts && t->congestion.base_hop > HOP_SLOW;

	return is_slow ? MISS_COUNT_SLOW : t->conf.miss_count;
}

/* Frames follow the token, so they may delay only its next rotation. A lost one is requested
 * rotations later, and a window that went on doubling would lose thousands by then. So it grows
 * slowly while the aru stands still. */
static void take_rotation(struct cn_totem *t, const struct cn_token *tok, cn_ns rtt)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;
	const uint32_t fresh = tok->seq - r->sent_seq;
	/* Backpressure inflates fcc too, and not every duplicate is a retransmission. */
	const uint32_t retransmits = CN_MIN(tok->fcc - r->trc - fresh, c->duplicates);
	const uint32_t flight = fresh + retransmits + c->sent;
	const uint32_t ahead = CN_MIN(flight, c->last_flight);

	c->loss.retransmits += retransmits;
	c->last_flight = flight;
	/* With heavy loss, a large window would outrun the repair, for which all messages wait. A
	 * rotation counts as carried only when its losses have had time to show. */
	if (retransmits + tok->n_rtr >= REQUESTS_HEAVY) {
		c->visit_window = CN_CONGESTION_VISIT;
		c->candidate = c->n_repairable = 0;
	} else if (c->n_repairable++ % ((uint64_t)t->conf.miss_count + REPAIR_ROTATIONS) == 0) {
		c->carried = CN_MAX(c->carried, c->candidate);
		c->candidate = CN_MIN(flight, r->limits.window_size);
	}
	update_windows(t, &(struct sample){.rtt = rtt,
				  .hops = r->n_members,
				  .is_rotation = true,
				  .flight = flight,
				  .ahead = ahead,
				  .most = ahead + (r->aru_count == 0 ? ahead : ahead / 8),
				  .is_empty = flight <= r->n_members});
	apply(t);
}

/* Our share of a window is our share of the frames that wait at all members. Beside a bulk sender's
 * backlog a single message would get one frame a visit, so an equal share is the lower bound. */
static uint32_t share_of(const struct cn_ring *r, const struct cn_token *tok, uint32_t window)
{
	const uint64_t waiting = (uint64_t)(tok->backlog - r->pbl) + r->cbl;

	if (r->cbl == 0) {
		return window; /* for retransmissions */
	}
	return CN_MAX((uint32_t)(((uint64_t)window * r->cbl + waiting - 1) / waiting),
		window / r->n_members);
}

/** @return our share of a window, but `least` frames if that is our share of three such visits */
static uint32_t visit_of(
	const struct cn_ring *r, const struct cn_token *tok, uint32_t window, uint32_t least)
{
	const uint32_t floor = CN_MIN(least, share_of(r, tok, VISITS_MIN * least));

	return window < r->limits.window_size ? CN_MAX(share_of(r, tok, window), floor)
					      : UINT32_MAX;
}

/* The token's number makes all members drain the path in the same rotations. Each plays the whole
 * drain or none of it. Otherwise some would find a new base, and the others keep the old one. */
static bool is_drain_visit(const struct cn_totem *t, const struct cn_token *tok)
{
	const struct cn_congestion *c = &t->congestion;
	const uint32_t n_members = t->ring->n_members;
	const uint32_t rotation = tok->token_seq / n_members;
	const uint32_t phase = rotation % (2 * DRAIN_ROTATIONS);

	if (c->rotation_drains) {
		return phase != 0 && phase < DRAIN_ROTATIONS;
	}
	return c->is_loaded && rotation % drain_period(c, n_members) == 0;
}

uint32_t cn_congestion_visit(
	struct cn_totem *t, const struct cn_token *tok, cn_ns rotation, uint32_t allowed)
{
	struct cn_congestion *c = &t->congestion;
	const struct cn_ring *r = t->ring;

	if (!is_on(t)) {
		return allowed;
	}
	c->rotation_drains = is_drain_visit(t, tok);
	if (rotation != 0) {
		take_rotation(t, tok, rotation);
	} else {
		c->last_flight = 0;
	}
	c->duplicates = 0;
	allowed = c->rotation_drains ? CN_MIN(allowed, 1u) : allowed;
	c->visit_window = CN_MIN(c->visit_window, c->loss.window);
	allowed = CN_MIN(allowed, visit_of(r, tok, c->visit_window, c->loss.least));
	c->visit_window = UINT32_MAX;
	return CN_MIN(allowed, visit_of(r, tok, c->delay_window, visit_floor(t)));
}
