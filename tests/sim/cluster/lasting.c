/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The lasting faults, and what each demands; see lasting.h.
 */
#include "tests/sim/cluster/lasting.h"

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/sim.h"
#include "tests/sim/swarm.h"

void cn_lasting_options(uint32_t n_nodes, cn_ns silence, cn_ns hop, struct cn_lasting fault,
	struct cn_sim_options *ret)
{
	struct cn_sim_options *o = ret;

	cn_swarm_quiet(n_nodes, o);
	o->lasting = fault;
	o->latency = hop;
	o->silence = silence;
	o->token = silence + (n_nodes - 2) * (silence * 650 / 3000);
	o->retransmit = o->token * 10 / 42;
	o->hold = o->retransmit * 8 / 10;
	o->consensus = o->token * 12 / 10;
	o->join = CN_MAX(silence / 60, 4 * hop);
	o->merge = silence / 15;
	o->lease = CN_MAX(silence / 600, 4 * hop);
	o->unicast = fault.kind != CN_LASTING_MULTICAST;
	o->counts_votes = true;
	o->end = fault.at + (fault.kind == CN_LASTING_FLAPS ? 25 : 5) * silence;
}

void cn_lasting_draw(uint64_t seed, uint32_t n_nodes, struct cn_sim_options *ret)
{
	struct cn_rng r = cn_rng_init(seed, 23);
	struct cn_sim_options *o = ret;
	cn_ns hop = CN_US(20) + cn_rng_scale(&r, CN_US(500));
	cn_ns silence = hop * cn_rng_range(&r, 2000, 6000);
	struct cn_lasting fault = {.at = 2 * silence + cn_rng_below(&r, silence)};

	fault.kind = (enum cn_lasting_kind)cn_rng_range(&r, 1, CN_LASTING_N - 1);
	/* Under loss, or beside a node without heartbeats, the first ring may take timeouts. */
	if (fault.kind == CN_LASTING_FREEZES || fault.kind == CN_LASTING_KILL) {
		fault.at += 14 * silence;
	}
	fault.a = (uint32_t)cn_rng_below(&r, n_nodes);
	fault.b = (fault.a + (uint32_t)cn_rng_range(&r, 1, n_nodes - 1)) % n_nodes;
	cn_lasting_options(n_nodes, silence, hop, fault, o);
	o->seed = seed;
	o->steady = false;
	o->jitter = cn_rng_below(&r, hop);
	o->plane_delay = cn_rng_below(&r, hop);
	o->unicast = o->unicast && cn_rng_chance(&r, CN_PPM / 2);
	o->counts_votes = cn_rng_chance(&r, CN_PPM * 3 / 4);
	o->loss_ppm = fault.kind == CN_LASTING_FREEZES ? 50000 : 0;
	o->quiet_at = o->end;
	o->load_period = silence / 4;
	o->load_budget = 300;
	o->load_max = 3000;
	o->n_clients = 1;
	o->safe_ppm = 100000;
	if (fault.kind == CN_LASTING_KILL && cn_rng_chance(&r, CN_PPM / 2)) {
		o->classic = 1ul << fault.b;
		o->end += 3 * o->token;
	}
}

/* The faults. */

static void block(struct cn_sim *s, uint32_t from, uint32_t to, bool on)
{
	if (from != to) {
		cn_net_block(s->net, from, to, on);
		s->broken[from] |= 1ul << to;
		s->broken[to] |= 1ul << from;
	}
}

static void block_node(struct cn_sim *s, bool in, bool out, bool on)
{
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		if (in) {
			block(s, i, s->opt.lasting.a, on);
		}
		if (out) {
			block(s, s->opt.lasting.a, i, on);
		}
	}
}

/** The watcher of node a says that this incarnation has ended. */
static void notify(void *env, uint64_t incarnation)
{
	struct cn_sim *s = env;
	uint8_t notice[CN_ENDED_LEN];

	cn_ended_encode(
		&(struct cn_ended){.nodeid = s->opt.lasting.a + 1, .incarnation = incarnation},
		notice);
	for (uint32_t i = 0; i < s->opt.n_nodes && !s->closing; i++) {
		cn_net_forge(s->net, i, notice, sizeof notice);
	}
}

static void kill_node(struct cn_sim *s)
{
	struct cn_node *n = s->node[s->opt.lasting.a];

	cn_node_crash(n);
	notify(s, n->born);
}

static void flap(void *env, uint64_t down)
{
	struct cn_sim *s = env;
	cn_ns silence = s->opt.silence;

	if (!s->closing) {
		block_node(s, true, true, down != 0);
		cn_sim_at(s,
			s->now + cn_rng_range(&s->rng, down != 0 ? silence * 6 / 5 : silence / 3,
					 3 * silence),
			flap, s, !down);
	}
}

static void freeze(void *env, uint64_t arg)
{
	struct cn_sim *s = env;

	if (!s->closing) {
		cn_node_pause(s->node[cn_rng_below(&s->rng, s->opt.n_nodes)],
			s->now + s->opt.silence / 3);
		cn_sim_at(s, s->now + s->opt.silence, freeze, s, arg);
	}
}

static void break_paths(struct cn_sim *s)
{
	for (uint64_t n = cn_rng_range(&s->rng, 2, 2 * (uint64_t)s->opt.n_nodes); n != 0; n--) {
		uint32_t from = (uint32_t)cn_rng_below(&s->rng, s->opt.n_nodes);

		block(s, from, (uint32_t)cn_rng_below(&s->rng, s->opt.n_nodes), true);
	}
}

static void strike(void *env, uint64_t arg)
{
	struct cn_sim *s = env;
	const struct cn_lasting *f = &s->opt.lasting;
	struct cn_node *n = s->node[f->a];

	if (s->closing) {
		return;
	}
	cn_trace_note(
		&s->trace, n->proc, "lasting fault %u begins, with node %u", f->kind, f->b + 1);
	switch (f->kind) {
	case CN_LASTING_FREEZES:
		freeze(s, arg);
		break;
	case CN_LASTING_ALL_FROZEN:
		for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
			cn_node_pause(s->node[i], s->now + s->opt.silence * 95 / 100);
		}
		break;
	case CN_LASTING_OLD_FILE:
		n->unlisted = f->b + 1;
		s->broken[f->a] |= 1ul << f->b;
		s->broken[f->b] |= 1ul << f->a;
		__attribute__((fallthrough));
	case CN_LASTING_RESTART:
		cn_node_start_at(n, s->now + s->opt.silence / 4);
		cn_sim_at(s, s->now + s->opt.silence / 2, notify, s, n->born);
		__attribute__((fallthrough));
	case CN_LASTING_KILL:
		kill_node(s);
		break;
	case CN_LASTING_SILENCE:
	case CN_LASTING_FIREWALL:
	case CN_LASTING_MUTE:
		block_node(s, f->kind != CN_LASTING_MUTE, f->kind != CN_LASTING_FIREWALL, true);
		break;
	case CN_LASTING_PATH:
		block(s, f->b, f->a, true);
		__attribute__((fallthrough));
	case CN_LASTING_ONE_WAY:
		block(s, f->a, f->b, true);
		break;
	case CN_LASTING_PATHS:
		break_paths(s);
		break;
	case CN_LASTING_MULTICAST:
		cn_net_deafen(s->net, f->a);
		s->broken[f->a] = ~(1ul << f->a);
		break;
	case CN_LASTING_FLAPS:
		flap(s, true);
		break;
	case CN_LASTING_NONE:
	case CN_LASTING_N:
		break;
	}
}

void cn_lasting_begin(struct cn_sim *s)
{
	cn_sim_at(s, s->opt.lasting.at, strike, s, 0);
}

/* What they demand. */

/** Is there a fully connected majority? By trying every set, so only for a few nodes. */
static bool has_majority(const struct cn_sim *s)
{
	uint32_t n = s->opt.n_nodes;

	for (uint64_t set = 0; set < 1ul << n; set++) {
		bool good = (uint32_t)__builtin_popcountll(set) > n / 2;

		for (uint32_t i = 0; i < n && good; i++) {
			good = (set >> i & 1) == 0 || (s->broken[i] & set) == 0;
		}
		if (good) {
			return true;
		}
	}
	return false;
}

void cn_lasting_goal(const struct cn_sim *s, struct cn_check_failover *ret)
{
	const struct cn_sim_options *o = &s->opt;
	enum cn_lasting_kind kind = o->lasting.kind;
	bool dies = kind == CN_LASTING_KILL || kind == CN_LASTING_RESTART ||
		    kind == CN_LASTING_OLD_FILE;
	cn_ns hop = o->latency + o->jitter + 2 * o->plane_delay + CN_US(5);
	cn_ns interval = o->silence / 10;
	/* Commit and recovery take eight rotations. A change that reaches a node is passed on with
	 * its next heartbeat but one at the latest, each an eighth of the interval apart. */
	cn_ns news = interval / 4 + 4 * hop;
	cn_ns forming = 10 * hop * o->n_nodes + o->join + news;

	*ret = (struct cn_check_failover){.n_nodes = o->n_nodes,
		.broken = s->broken,
		.at = o->lasting.at,
		.majority = kind != CN_LASTING_PATHS || has_majority(s),
		.dead = dies ? o->lasting.a + 1 : 0,
		.earliest = dies ? 0 : o->silence - interval * 9 / 8, /* a lease is that short */
		.bound = (dies ? 0 : o->silence) + news + forming,
		.changes = 1,
		.lag = interval + news};
	if (kind == CN_LASTING_FREEZES || kind == CN_LASTING_ALL_FROZEN) {
		ret->changes = 0;
	} else if (kind == CN_LASTING_MULTICAST) {
		ret->earliest = 0; /* under load the node leaves, as it receives no frames */
	} else if (kind == CN_LASTING_RESTART) {
		ret->bound += o->silence / 4 + interval + forming;
		ret->changes = 2;
	} else if (kind == CN_LASTING_FLAPS) {
		ret->bound += 7 * o->silence; /* it is let in once more, and then no longer */
		ret->changes = 3;
	} else if (kind == CN_LASTING_PATHS) {
		ret->bound += 4 * interval + 3 * forming; /* the paths fall silent one by one */
		ret->changes = o->n_nodes;
		ret->earliest = 0; /* a frame that no member can supply ends the ring sooner */
	} else if (o->classic != 0) {
		ret->earliest = o->token - o->hold + o->consensus - forming;
		ret->bound = o->token + o->consensus + 2 * forming;
	}
}
