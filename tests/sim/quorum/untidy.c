/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Draws and plays a run with untidy faults; see untidy.h. The run is a script: each fault takes
 * effect at once and ends by itself, and the script lets time pass between two of them.
 */
#include "tests/sim/quorum/untidy.h"

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/totem/wire.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/plays/plays.h"

/** The longest hold-down, and the longest heartbeat interval, as the manual gives them. */
#define HOLD_DOWN_MAX CN_SEC(48)
#define INTERVAL_MAX  CN_MS(300)
/** totem.token of the latency profile. */
#define LATENCY_TOKEN CN_MS(100)
/** One run in so many has a large cluster, which costs as much as a hundred others. A prime, so
 * that those runs take all kinds and options in turn. */
#define LARGE_EVERY 307u

/** Which packets of a node a fault hits. */
enum direction { INBOUND = 1, OUTBOUND = 2, BOTH = 3 };

static uint32_t any_node(struct cn_untidy *u)
{
	return (uint32_t)cn_rng_below(&u->rng, u->sim->opt.n_nodes);
}

static uint32_t other_node(struct cn_untidy *u, uint32_t idx)
{
	uint32_t n = u->sim->opt.n_nodes;

	return (idx + (uint32_t)cn_rng_range(&u->rng, 1, n - 1)) % n;
}

static enum direction any_direction(struct cn_untidy *u)
{
	return (enum direction)cn_rng_range(&u->rng, INBOUND, BOTH);
}

static void pass(struct cn_untidy *u, cn_ns time)
{
	cn_sim_until(u->sim, u->sim->now + time);
}

/* The faults. */

/** Notes that the path between a and b, or the node if they are equal, has a fault for a while. */
static void strike(struct cn_untidy *u, uint32_t a, uint32_t b, cn_ns length)
{
	u->struck_at = u->sim->now;
	u->sound_from[a][b] = CN_MAX(u->sound_from[a][b], u->sim->now + length);
	u->sound_from[b][a] = u->sound_from[a][b];
	u->end = CN_MAX(u->end, u->sim->now + length);
}

void cn_untidy_lose(struct cn_untidy *u, uint32_t from, uint32_t to, uint32_t pct, cn_ns length)
{
	struct cn_sim *s = u->sim;

	cn_trace_note(&s->trace, s->node[from]->proc, "loses %u %% to node %u for %lu ms", pct,
		to + 1, (unsigned long)(length / CN_MS(1)));
	cn_net_lose(s->net, from, to, pct * (CN_PPM / 100), s->now + length);
	if (pct > 50 && pct < 100) {
		u->lossy_from = s->now > u->lossy_until ? s->now : u->lossy_from;
		u->lossy_until = CN_MAX(u->lossy_until, s->now + length);
	}
	strike(u, from, to, length);
}

void cn_untidy_filter(
	struct cn_untidy *u, uint32_t from, uint32_t to, enum cn_untidy_filter kind, cn_ns length)
{
	static const char *const names[CN_FILTER_N] = {
		"heartbeats", "JOINs", "tokens", "multicasts"};
	struct cn_sim *s = u->sim;

	cn_trace_note(&s->trace, s->node[from]->proc, "loses its %s to node %u for %lu ms",
		names[kind], to + 1, (unsigned long)(length / CN_MS(1)));
	u->filtered_until[from][to][kind] = s->now + length;
	strike(u, from, to, length);
}

static bool is_multicast_heartbeat(const uint8_t *data, uint32_t len)
{
	static struct cn_heartbeat m;

	return cn_heartbeat_kind(data, len) == CN_PACKET_HEARTBEAT &&
	       cn_heartbeat_decode(data, len, &m) == CN_OK &&
	       (m.head.flags & CN_HEARTBEAT_MULTICAST) != 0;
}

bool cn_untidy_is_filtered(
	const struct cn_untidy *u, uint32_t to, const uint8_t *data, uint32_t len)
{
	struct cn_wire_header h;
	const cn_ns *until;

	if (cn_wire_header_decode(data, len, &h) != CN_OK || h.nodeid - 1 >= CN_VOTES_NODES_MAX) {
		return false;
	}
	until = u->filtered_until[h.nodeid - 1][to];
	return (u->sim->now < until[CN_FILTER_HEARTBEATS] && cn_heartbeat_kind(data, len) != 0) ||
	       (u->sim->now < until[CN_FILTER_MULTICAST] && is_multicast_heartbeat(data, len)) ||
	       (u->sim->now < until[CN_FILTER_JOINS] && h.type == CN_WIRE_JOIN) ||
	       (u->sim->now < until[CN_FILTER_TOKENS] && h.type == CN_WIRE_TOKEN);
}

static void lose_on_path(
	struct cn_untidy *u, uint32_t a, uint32_t b, enum direction dir, uint32_t pct, cn_ns length)
{
	if ((dir & INBOUND) != 0) {
		cn_untidy_lose(u, b, a, pct, length);
	}
	if ((dir & OUTBOUND) != 0) {
		cn_untidy_lose(u, a, b, pct, length);
	}
}

static void lose_at_node(
	struct cn_untidy *u, uint32_t a, enum direction dir, uint32_t pct, cn_ns length)
{
	for (uint32_t b = 0; b < u->sim->opt.n_nodes; b++) {
		if (b != a) {
			lose_on_path(u, a, b, dir, pct, length);
		}
	}
}

void cn_untidy_freeze(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	struct cn_node *n = u->sim->node[idx];

	cn_trace_note(&u->sim->trace, n->proc, "is frozen for %lu ms",
		(unsigned long)(length / CN_MS(1)));
	cn_node_pause(n, u->sim->now + length);
	strike(u, idx, idx, length);
}

void cn_untidy_hang(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	struct cn_node *n = u->sim->node[idx];

	cn_trace_note(&u->sim->trace, n->proc, "its control thread hangs for %lu ms",
		(unsigned long)(length / CN_MS(1)));
	n->hung_until = CN_MAX(n->hung_until, u->sim->now + length);
	strike(u, idx, idx, length);
}

static void power_cycle(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	cn_node_crash(u->sim->node[idx]);
	cn_node_start_at(u->sim->node[idx], u->sim->now + length);
	strike(u, idx, idx, length);
}

void cn_untidy_kill(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	struct cn_sim *s = u->sim;
	uint8_t notice[CN_ENDED_LEN];

	cn_ended_encode(
		&(struct cn_ended){.nodeid = idx + 1, .incarnation = s->node[idx]->born}, notice);
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		if (i != idx && u->sound_from[idx][i] <= s->now) {
			cn_net_forge(s->net, i, notice, sizeof notice);
		}
	}
	power_cycle(u, idx, length);
}

void cn_untidy_restart(struct cn_untidy *u, uint32_t idx, cn_ns length, bool is_reported)
{
	u->node[idx].returns_at = u->sim->now + length;
	(is_reported ? cn_untidy_kill : power_cycle)(u, idx, length);
}

void cn_untidy_stop(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	struct cn_node *n = u->sim->node[idx];

	if (cn_node_runs(n)) {
		strike(u, idx, idx, length);
		cn_node_leave(n);
		pass(u, u->sim->opt.interval / 10);
	}
	power_cycle(u, idx, length);
}

static void end_daemon(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	static void (*const ways[])(struct cn_untidy *, uint32_t, cn_ns) = {
		power_cycle, cn_untidy_kill, cn_untidy_stop};

	ways[cn_rng_below(&u->rng, CN_ARRAY_LEN(ways))](u, idx, length);
}

static uint32_t any_share(struct cn_untidy *u)
{
	return cn_rng_chance(&u->rng, CN_PPM / 2) ? 100 : (uint32_t)cn_rng_range(&u->rng, 5, 99);
}

static void fail_node(struct cn_untidy *u, uint32_t idx)
{
	uint64_t roll = cn_rng_below(&u->rng, 8);

	if (roll < 4) {
		lose_at_node(u, idx, any_direction(u), any_share(u), tokens(u, 20, 600));
	} else if (roll < 6) {
		cn_untidy_freeze(u, idx, tokens(u, 10, 150));
	} else if (roll < 7) {
		cn_untidy_hang(u, idx, tokens(u, 20, 600));
	} else {
		end_daemon(u, idx, tokens(u, 10, 400));
	}
}

void cn_untidy_draw_fault(struct cn_untidy *u)
{
	uint32_t idx = any_node(u);

	if (cn_rng_chance(&u->rng, CN_PPM / 2)) {
		fail_node(u, idx);
	} else {
		lose_on_path(u, idx, other_node(u, idx), any_direction(u), any_share(u),
			tokens(u, 20, 800));
	}
}

/* The scripts. */

static void play_any(struct cn_untidy *u)
{
	for (uint32_t i = 0; i < 12; i++) {
		cn_untidy_draw_fault(u);
		pass(u, tokens(u, 5, cn_rng_chance(&u->rng, CN_PPM / 2) ? 100 : 400));
	}
}

static void play_cascade(struct cn_untidy *u)
{
	uint32_t partner = other_node(u, u->culprit);
	cn_ns length = tokens(u, 900, 1000);

	for (uint32_t i = 0; i < 3; i++) {
		if (cn_rng_chance(&u->rng, CN_PPM / 4)) {
			lose_at_node(u, u->culprit, any_direction(u), 100, length);
		} else {
			lose_on_path(u, u->culprit, other_node(u, u->culprit), any_direction(u),
				100, length);
		}
		pass(u, tokens(u, 1, 95) / cn_rng_range(&u->rng, 1, 3));
	}
	if (cn_rng_chance(&u->rng, CN_PPM / 2)) {
		lose_at_node(u, partner, BOTH, 100, length);
	}
	lose_at_node(u, u->culprit, BOTH, 100, length);
	for (uint64_t n = cn_rng_below(&u->rng, 2) * 8; n != 0; n--) {
		cn_ns frozen = tokens(u, 30, 90);

		cn_untidy_freeze(u, u->culprit, frozen);
		pass(u, frozen + tokens(u, 2, 10));
	}
}

static void play_spare(struct cn_untidy *u)
{
	uint32_t n = u->sim->opt.n_nodes;
	uint32_t n_flapping = CN_MAX((n - 1) / 2, 1u);

	for (uint32_t i = 0; i < 2; i++) {
		cn_ns away = tokens(u, 130, 200);

		for (uint32_t k = 0; k < n_flapping; k++) {
			lose_at_node(u, (u->culprit + k) % n, BOTH, 100, away);
		}
		pass(u, away + tokens(u, 160, 220));
	}
	for (uint32_t k = n_flapping; k < CN_MIN(2 * n_flapping + 1, n - 1); k++) {
		if (cn_rng_chance(&u->rng, CN_PPM * 3 / 4)) {
			end_daemon(u, (u->culprit + k) % n, tokens(u, 600, 800));
		} else {
			lose_on_path(u, (u->culprit + k) % n, (u->culprit + n - 1) % n,
				any_direction(u), 100, tokens(u, 600, 800));
		}
		pass(u, tokens(u, 0, 200));
	}
}

static void play_culprit(struct cn_untidy *u)
{
	for (uint32_t i = 0; i < 10; i++) {
		fail_node(u, u->culprit);
		pass(u, tokens(u, 5, 400));
	}
}

static void play_lasting(struct cn_untidy *u)
{
	cn_ns until = u->sim->now + tokens(u, 3000, 3000);
	enum direction dir = any_direction(u);
	cn_ns down = tokens(u, 120, 300);
	cn_ns up = tokens(u, 20, 120);
	uint64_t roll = cn_rng_below(&u->rng, 5);

	if (roll < 2) {
		lose_at_node(u, u->culprit, dir, (uint32_t)cn_rng_range(&u->rng, 65, 99),
			until - u->sim->now);
	} else if (roll < 3) {
		cn_untidy_hang(u, u->culprit, until - u->sim->now);
		pass(u, tokens(u, 0, 300));
		cn_untidy_kill(u, other_node(u, u->culprit), tokens(u, 10, 50));
	} else {
		while (u->sim->now < until && u->sim->n_events < u->sim->max_events) {
			lose_at_node(u, u->culprit, dir, 100, down);
			u->n_flaps++;
			pass(u, down + up);
		}
	}
}

/** @return for how long a new daemon stays alone at most, as the manual gives it */
static cn_ns time_alone(const struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	return o->patience > o->silence ? o->silence * 3 / 4 : 0;
}

static void play_outages(struct cn_untidy *u)
{
	bool is_switch = cn_rng_chance(&u->rng, CN_PPM / 2);

	for (uint32_t i = 0; i < (is_switch ? 3 : 2); i++) {
		cn_ns length = tokens(u, 130, 300);

		for (uint32_t k = 0; k < u->sim->opt.n_nodes && is_switch; k++) {
			/* The ports come back one after the other. */
			lose_at_node(u, k, BOTH, 100, length + tokens(u, 0, 30));
		}
		if (!is_switch) {
			power_cycle(u, u->culprit, length);
			u->whole_within = time_alone(u) + 5 * u->sim->opt.interval;
		}
		pass(u, length + u->sim->opt.plane_delay + 1);
		if (!is_switch) { /* a slow start: the others choose the node before it has a ring
				   */
			u->sim->node[u->culprit]->hung_until = u->sim->now + CN_MS(5);
		}
		pass(u, tokens(u, 150, 300));
	}
}

/** A daemon crashes, and is back within the patience. */
static void restart_one(struct cn_untidy *u)
{
	uint32_t idx = any_node(u);

	u->together = u->keepers = all_nodes(u) & ~(1ul << idx);
	cn_untidy_restart(u, idx, tokens(u, 1, 85), cn_rng_chance(&u->rng, CN_PPM * 3 / 4));
}

/** Frozen nodes wake one by one. A node that was cut off is heard again within an interval, and
 * over knet after its links are up again. */
static void play_blips(struct cn_untidy *u)
{
	u->together = u->keepers = all_nodes(u);
	for (uint32_t i = 0; i < 4; i++) {
		uint64_t nodes = cn_rng_range(&u->rng, 1, all_nodes(u));
		cn_ns cut = 0; /* never shrinks, or a cut would end another on their common path */

		for (; nodes != 0; nodes &= nodes - 1) {
			uint32_t idx = (uint32_t)__builtin_ctzl(nodes);

			if (cn_rng_chance(&u->rng, CN_PPM / 2)) {
				cn_untidy_freeze(u, idx, tokens(u, 10, 85));
			} else {
				cn_ns drawn = tokens(u, 10, 85);

				cut = CN_MAX(cut, drawn);
				lose_at_node(u, idx, any_direction(u), 100, cut);
			}
		}
		pass(u, u->end - u->sim->now + tokens(u, 30, 100));
	}
	restart_one(u);
}

/* What a seed means. */

/** A third of the random runs are patient, a sixth mixed. */
static void draw_patience(struct cn_untidy *u, uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng rng = cn_rng_init(seed, 37);
	uint64_t roll = u->kind == CN_UNTIDY_BLIPS ? 0 : cn_rng_below(&rng, 6);

	o->patience = o->silence;
	if (u->directed || roll > 2) {
		return;
	}
	/* Corosync's for 2 to 6 nodes: a large cluster's would only make the run longer. */
	o->patience = o->silence / 10 * cn_rng_range(&rng, 23, 42);
	if (roll == 2) {
		/* Each node is impatient with a chance of 7 in 16. */
		for (uint32_t i = 0; i < 2; i++) {
			uint64_t some = cn_rng_below(&rng, 1ul << o->n_nodes);

			o->impatient |= some & cn_rng_below(&rng, 1ul << o->n_nodes);
		}
	}
	o->starts_at_once = o->knet == NULL && cn_rng_chance(&rng, CN_PPM * 2 / 3);
	u->marks[o->impatient != 0 ? CN_SEEN_MIXED : CN_SEEN_PATIENT]++;
}

static uint32_t draw_nodes(struct cn_untidy *u, uint64_t seed)
{
	if (u->option == CN_UNTIDY_TWO_NODE) {
		return 2;
	}
	if (seed % LARGE_EVERY == 0) {
		return 2 * (uint32_t)cn_rng_range(&u->rng, 17, CN_VOTES_NODES_MAX / 2);
	}
	if (u->option == CN_UNTIDY_DEVICE ||
		(u->option >= CN_UNTIDY_TIE_LOWEST && u->option <= CN_UNTIDY_TIE_LIST)) {
		return 2 * (uint32_t)cn_rng_range(&u->rng, 1, 3);
	}
	return (uint32_t)cn_rng_range(&u->rng, 3, cn_rng_chance(&u->rng, CN_PPM / 4) ? 7 : 5);
}

struct cn_vote_conf cn_untidy_conf(const struct cn_untidy *u, enum cn_untidy_option option)
{
	static const struct cn_vote_conf confs[CN_UNTIDY_OPTION_N] = {
		[CN_UNTIDY_WAIT_FOR_ALL] = {.wait_for_all = true},
		[CN_UNTIDY_TWO_NODE] = {.two_node = true, .wait_for_all = true},
		[CN_UNTIDY_TIE_LOWEST] = {.tie = CN_VOTE_TIE_LOWEST},
		[CN_UNTIDY_TIE_HIGHEST] = {.tie = CN_VOTE_TIE_HIGHEST},
		[CN_UNTIDY_TIE_LIST] = {.tie = CN_VOTE_TIE_LIST, .n_list = 2, .list = {2, 1}},
		[CN_UNTIDY_LAST_MAN] = {.last_man = true, .wait_for_all = true},
		[CN_UNTIDY_DOWNSCALE] = {.downscale = true, .tracking = true},
		[CN_UNTIDY_DEVICE] = {.device_votes = 1},
	};
	struct cn_vote_conf conf = confs[option < CN_UNTIDY_OPTION_N ? option : CN_UNTIDY_MAJORITY];

	conf.expected = conf.device_votes;
	for (uint32_t i = 0; i < CN_VOTES_NODES_MAX; i++) {
		conf.expected += u->votes.weight[i];
	}
	return conf;
}

static void draw_votes(struct cn_untidy *u, const struct cn_sim_options *o)
{
	struct cn_votes *v = &u->votes;

	v->last_man_window = 4 * o->silence;
	for (uint32_t i = 0; i < o->n_nodes; i++) {
		v->weight[i] =
			u->option == CN_UNTIDY_WEIGHTS ? (uint32_t)cn_rng_range(&u->rng, 1, 3) : 1;
		v->weight[i] =
			u->option == CN_UNTIDY_HEAVY_FIRST && i == 0 ? o->n_nodes : v->weight[i];
	}
	v->conf = cn_untidy_conf(u, u->option);
}

static void draw_options(struct cn_untidy *u, uint64_t seed, const struct cn_directed *directed,
	struct cn_sim_options *o)
{
	static const cn_ns timeouts[] = {CN_SEC(1), CN_SEC(3), CN_SEC(10)};
	cn_ns hop = CN_US(20) + cn_rng_scale(&u->rng, CN_US(300));
	cn_ns token = timeouts[cn_rng_below(&u->rng, CN_ARRAY_LEN(timeouts))];
	uint32_t n_nodes = directed != NULL ? directed->n_nodes : draw_nodes(u, seed);
	struct cn_rng site = cn_rng_init(seed, 31);
	uint64_t roll = cn_rng_below(&site, 6);

	if (directed == NULL && roll == 0) {
		token = LATENCY_TOKEN;
		hop /= 2;
		u->marks[CN_SEEN_LATENCY]++;
	} else if (directed == NULL && roll == 1) {
		hop = cn_rng_range(&site, CN_MS(1), cn_ns_min(token / 10, INTERVAL_MAX) / 40);
		u->marks[CN_SEEN_DISTANT]++;
	}
	u->marks[CN_SEEN_LARGE] += n_nodes > 32;
	cn_lasting_options(n_nodes, token, hop, (struct cn_lasting){0}, o);
	o->seed = seed;
	o->interval = cn_ns_min(token / 10, INTERVAL_MAX);
	o->join = CN_MS(50);
	o->steady = false;
	o->faults = 1u << CN_FAULT_PAUSE;
	o->jitter = cn_rng_below(&u->rng, hop);
	o->plane_delay = cn_rng_below(&u->rng, cn_ns_min(hop, CN_US(320)));
	o->unicast = cn_rng_chance(&u->rng, CN_PPM * 3 / 4);
	o->seqno_unchanged = 3; /* an idle ring that turns costs events, and shows nothing */
	o->end = CN_NEVER;
	o->quiet_at = CN_NEVER;
	o->load_period = token;
	o->load_budget = 100;
	o->load_max = 2000;
	o->n_clients = 1;
	if (token == LATENCY_TOKEN) {
		o->token = token + (n_nodes - 2) * CN_MS(650);
		o->consensus = o->token * 6 / 5;
		o->retransmit = CN_MS(30);
		o->hold = CN_MS(14);
	} else if (cn_rng_chance(
			   &u->rng, CN_PPM / 8)) { /* a written consensus is part of the silence */
		o->consensus = token * 6 / 11;
	}
	if (o->unicast && cn_rng_chance(&u->rng, CN_PPM / 4)) { /* the faults hit all links */
		u->knet.n_links = (uint32_t)cn_rng_range(&u->rng, 1, 2);
		o->knet = &u->knet;
	}
	draw_patience(u, seed, o);
	if (directed != NULL && directed->adjust != NULL) {
		directed->adjust(o);
	}
}

cn_ns cn_untidy_longest_wait(const struct cn_untidy *u)
{
	return cn_ns_min(16 * u->sim->opt.silence, HOLD_DOWN_MAX) + 4 * u->sim->opt.patience;
}

void cn_untidy_run(struct cn_untidy *u, uint64_t seed)
{
	static void (*const plays[CN_UNTIDY_N])(struct cn_untidy *) = {
		[CN_UNTIDY_ANY] = play_any,
		[CN_UNTIDY_CASCADE] = play_cascade,
		[CN_UNTIDY_SPARE] = play_spare,
		[CN_UNTIDY_CULPRIT] = play_culprit,
		[CN_UNTIDY_LASTING] = play_lasting,
		[CN_UNTIDY_OUTAGES] = play_outages,
		[CN_UNTIDY_BLIPS] = play_blips,
	};
	const struct cn_directed *directed = cn_directed_of(seed);
	struct cn_sim_options o;

	seed = cn_directed_draw(seed);
	u->rng = cn_rng_init(seed, 29);
	u->kind = (enum cn_untidy_kind)(seed % CN_UNTIDY_N);
	u->option = (enum cn_untidy_option)(seed / CN_UNTIDY_N % CN_UNTIDY_OPTION_N);
	if (directed != NULL) {
		u->directed = true;
		u->kind = CN_UNTIDY_ANY;
		u->option = directed->option;
	}
	draw_options(u, seed, directed, &o);
	u->timeout = o.impatient != 0 ? o.silence : o.patience;
	draw_votes(u, &o);
	u->sim = cn_sim_open(&o);
	u->sim->votes = &u->votes;
	/* Faults last for multiples of the timeout, while heartbeats keep their pace. */
	u->sim->max_events *= (u->timeout + o.silence - 1) / o.silence;
	u->culprit = any_node(u);
	u->begin = tokens(u, 100, 150);
	u->whole_within = u->kind == CN_UNTIDY_OUTAGES ? 5 * o.interval : cn_untidy_longest_wait(u);
	cn_check_quorum_begin(u);
	for (uint32_t i = 0; i < o.n_nodes; i++) {
		cn_node_start_at(u->sim->node[i], cn_rng_below(&u->rng, o.interval));
	}
	pass(u, u->begin);
	(directed != NULL ? directed->play : plays[u->kind])(u);
	if (u->is_operated) {
		cn_operator_end(u);
	} else {
		cn_check_quorum_end(u);
		cn_operator_play(u, seed);
	}
	cn_sim_check(u->sim);
}
