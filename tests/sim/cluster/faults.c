/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One fault after the other, each with its end; several may be there at a time. At the time of
 * healing all end, and a core of nodes is left in peace.
 */
#include "tests/sim/cluster/faults.h"

#include "rings/base/assert.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/sim.h"

#include <stdlib.h>
#include <string.h>

struct cn_faults {
	struct cn_sim *sim;
	struct cn_rng rng;
	bool over;
	bool parted;
	uint8_t side[CN_SIM_NODES_MAX];
	bool one_way;
	bool cut[CN_SIM_NODES_MAX][CN_SIM_NODES_MAX]; /**< by the one-way fault */
	bool down[CN_SIM_NODES_MAX];                  /**< interface */
};

static bool has(const struct cn_faults *f, enum cn_cover_fault kind)
{
	return (f->sim->opt.faults >> kind & 1) != 0;
}

static void count(struct cn_faults *f, enum cn_cover_fault kind)
{
	f->sim->cover.fault[kind]++;
}

static cn_ns length(struct cn_faults *f)
{
	return 1 + cn_rng_below(&f->rng, f->sim->opt.fault_length);
}

/* Partitions. */

static void block_sides(struct cn_faults *f, bool on)
{
	for (uint32_t a = 0; a < f->sim->opt.n_nodes; a++) {
		for (uint32_t b = 0; b < f->sim->opt.n_nodes; b++) {
			if (f->side[a] != f->side[b]) {
				cn_net_block(f->sim->net, a, b, on);
			}
		}
	}
}

void cn_faults_merge(struct cn_faults *f)
{
	if (f->parted) {
		f->parted = false;
		block_sides(f, false);
		count(f, CN_FAULT_MERGE);
		cn_trace_note(&f->sim->trace, CN_TRACE_NONE, "partition ends");
	}
}

void cn_faults_part(struct cn_faults *f, const uint8_t *side)
{
	char text[CN_SIM_NODES_MAX + 1] = {0};

	cn_faults_merge(f);
	for (uint32_t i = 0; i < f->sim->opt.n_nodes; i++) {
		f->side[i] = side[i];
		text[i] = (char)('a' + side[i]);
	}
	f->parted = true;
	block_sides(f, true);
	count(f, CN_FAULT_PARTITION);
	cn_trace_note(&f->sim->trace, CN_TRACE_NONE, "partition: sides of nodes 1.. are %s", text);
}

static void end_partition(void *env, uint64_t arg)
{
	struct cn_faults *f = env;

	(void)arg;
	if (!f->sim->closing && !f->over) {
		cn_faults_merge(f);
	}
}

static void do_partition(struct cn_faults *f)
{
	uint8_t side[CN_SIM_NODES_MAX] = {0};
	uint32_t n = f->sim->opt.n_nodes;
	uint32_t sides = (uint32_t)cn_rng_range(&f->rng, 2, n > 3 ? 3 : 2);

	if (f->parted) {
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		side[i] = (uint8_t)cn_rng_below(&f->rng, sides);
	}
	side[cn_rng_below(&f->rng, n)] ^= 1;
	cn_faults_part(f, side);
	cn_sim_at(f->sim, f->sim->now + length(f), end_partition, f, 0);
}

static void mend_one_way(struct cn_faults *f)
{
	for (uint32_t a = 0; a < f->sim->opt.n_nodes; a++) {
		for (uint32_t b = 0; b < f->sim->opt.n_nodes; b++) {
			if (f->cut[a][b]) {
				cn_net_block(f->sim->net, a, b, false);
			}
		}
	}
	memset(f->cut, 0, sizeof f->cut);
	f->one_way = false;
}

static void end_one_way(void *env, uint64_t arg)
{
	struct cn_faults *f = env;

	(void)arg;
	if (!f->sim->closing && !f->over && f->one_way) {
		cn_trace_note(&f->sim->trace, CN_TRACE_NONE, "one-way partition ends");
		mend_one_way(f);
	}
}

/** A node that is deaf, or dumb, or some directions of some pairs. */
static void do_one_way(struct cn_faults *f)
{
	uint32_t n = f->sim->opt.n_nodes;
	uint32_t victim = (uint32_t)cn_rng_below(&f->rng, n);
	uint32_t how = (uint32_t)cn_rng_below(&f->rng, 3);

	if (f->one_way) {
		return;
	}
	for (uint32_t a = 0; a < n; a++) {
		for (uint32_t b = 0; b < n; b++) {
			bool deaf = how == 0 && b == victim;
			bool dumb = how == 1 && a == victim;
			bool some = how == 2 && cn_rng_chance(&f->rng, CN_PPM / 6);
			if (a != b && (deaf || dumb || some)) {
				f->cut[a][b] = true;
				cn_net_block(f->sim->net, a, b, true);
			}
		}
	}
	f->one_way = true;
	count(f, CN_FAULT_ONE_WAY);
	cn_trace_note(&f->sim->trace, CN_TRACE_NONE,
		how == 2   ? "some directions are cut (%u)"
		: how == 0 ? "node %u is deaf"
			   : "node %u is dumb",
		victim + 1);
	cn_sim_at(f->sim, f->sim->now + length(f), end_one_way, f, 0);
}

static void end_iface(void *env, uint64_t arg)
{
	struct cn_faults *f = env;

	if (!f->sim->closing && f->down[arg]) {
		f->down[arg] = false;
		cn_net_iface(f->sim->net, (uint32_t)arg, true);
	}
}

static void do_iface(struct cn_faults *f)
{
	uint32_t i = (uint32_t)cn_rng_below(&f->rng, f->sim->opt.n_nodes);

	if (f->down[i]) {
		return;
	}
	f->down[i] = true;
	count(f, CN_FAULT_IFACE);
	cn_net_iface(f->sim->net, i, false);
	cn_trace_note(&f->sim->trace, f->sim->node[i]->proc, "interface is taken down");
	cn_sim_at(f->sim, f->sim->now + length(f), end_iface, f, i);
}

/* Nodes. */

static void restart_later(struct cn_faults *f, struct cn_node *n)
{
	cn_node_start_at(n, f->sim->now + length(f));
}

static void do_crash(struct cn_faults *f)
{
	struct cn_node *n = f->sim->node[cn_rng_below(&f->rng, f->sim->opt.n_nodes)];

	if (!n->up) {
		return;
	}
	cn_node_crash(n);
	count(f, CN_FAULT_CRASH);
	if (has(f, CN_FAULT_RESTART_LOST) && cn_rng_chance(&f->rng, CN_PPM / 3)) {
		cn_node_lose_storage(n);
		cn_trace_note(&f->sim->trace, n->proc, "loses its storage");
		count(f, CN_FAULT_RESTART_LOST);
	} else {
		count(f, CN_FAULT_RESTART);
	}
	restart_later(f, n);
}

static void do_leave(struct cn_faults *f)
{
	struct cn_node *n = f->sim->node[cn_rng_below(&f->rng, f->sim->opt.n_nodes)];

	if (n->up && !n->leaving && n->paused_until <= f->sim->now) {
		cn_node_leave(n);
		count(f, CN_FAULT_LEAVE);
		restart_later(f, n);
	}
}

static void do_pause(struct cn_faults *f)
{
	struct cn_node *n = f->sim->node[cn_rng_below(&f->rng, f->sim->opt.n_nodes)];
	cn_ns until = f->sim->now + length(f);

	if (f->sim->opt.mode != CN_SIM_SAFETY && until > f->sim->opt.heal_at) {
		until = f->sim->opt.heal_at;
	}
	cn_node_pause(n, until);
	count(f, CN_FAULT_PAUSE);
	cn_trace_note(&f->sim->trace, n->proc, "is paused for %lu ms",
		(unsigned long)((until - f->sim->now) / 1000000));
}

/** The transport of one node says that another one is gone; which may be wrong. */
static void do_suspect(struct cn_faults *f)
{
	struct cn_sim *s = f->sim;
	struct cn_node *n = s->node[cn_rng_below(&f->rng, s->opt.n_nodes)];
	uint32_t other = (uint32_t)cn_rng_range(&f->rng, 1, s->opt.n_nodes);

	if (!n->up || n->leaving || other == n->id) {
		return;
	}
	count(f, CN_FAULT_SUSPECT);
	cn_node_suspect(n, other);
}

/* The course of a run. */

static const struct {
	enum cn_cover_fault kind;
	void (*strike)(struct cn_faults *f);
} table[] = {
	{CN_FAULT_PARTITION, do_partition},
	{CN_FAULT_ONE_WAY, do_one_way},
	{CN_FAULT_CRASH, do_crash},
	{CN_FAULT_LEAVE, do_leave},
	{CN_FAULT_PAUSE, do_pause},
	{CN_FAULT_IFACE, do_iface},
	{CN_FAULT_SUSPECT, do_suspect},
};

static void strike(void *env, uint64_t arg)
{
	struct cn_faults *f = env;
	uint32_t n = sizeof table / sizeof table[0];
	uint32_t which = (uint32_t)cn_rng_below(&f->rng, n);

	(void)arg;
	if (f->sim->closing || f->over) {
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (has(f, table[(which + i) % n].kind)) {
			table[(which + i) % n].strike(f);
			break;
		}
	}
	cn_sim_at(f->sim, f->sim->now + 1 + cn_rng_below(&f->rng, 2 * f->sim->opt.fault_period),
		strike, f, 0);
}

/** All nodes, or some; the others are gone for good. */
static void choose_core(struct cn_faults *f)
{
	struct cn_sim *s = f->sim;
	bool all = cn_rng_chance(&f->rng, CN_PPM / 2);
	uint32_t sure = (uint32_t)cn_rng_below(&f->rng, s->opt.n_nodes);

	s->n_core = 0;
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		if (all || i == sure || cn_rng_chance(&f->rng, CN_PPM / 2)) {
			s->core[s->n_core++] = i + 1;
			if (!s->node[i]->up) {
				cn_node_start_at(s->node[i], s->now);
			}
		} else {
			cn_node_crash(s->node[i]);
			s->node[i]->retired = true;
		}
	}
}

static void heal(void *env, uint64_t arg)
{
	struct cn_faults *f = env;

	(void)arg;
	if (f->sim->closing) {
		return;
	}
	f->over = true;
	cn_trace_note(&f->sim->trace, CN_TRACE_NONE, "all faults end");
	cn_net_calm(f->sim->net);
	cn_faults_merge(f);
	mend_one_way(f);
	for (uint32_t i = 0; i < f->sim->opt.n_nodes; i++) {
		end_iface(f, i);
		f->sim->node[i]->paused_until = CN_MIN(f->sim->node[i]->paused_until, f->sim->now);
	}
	choose_core(f);
}

void cn_faults_begin(struct cn_faults *f)
{
	const struct cn_sim_options *o = &f->sim->opt;

	cn_sim_at(f->sim, cn_rng_below(&f->rng, 2 * o->fault_period), strike, f, 0);
	if (o->mode != CN_SIM_SAFETY) {
		cn_sim_at(f->sim, o->heal_at, heal, f, 0);
	}
}

struct cn_faults *cn_faults_open(struct cn_sim *sim)
{
	struct cn_faults *f = calloc(1, sizeof *f);

	cn_assert(f != NULL);
	f->sim = sim;
	f->rng = cn_rng_init(sim->opt.seed, 4);
	return f;
}

void cn_faults_close(struct cn_faults *f)
{
	free(f);
}
