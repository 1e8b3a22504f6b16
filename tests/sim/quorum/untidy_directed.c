/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directed plays; see untidy_directed.h. Each begins with a whole ring that has quorum.
 */
#include "tests/sim/quorum/untidy_directed.h"

#include "dataplane/core/core_state.h"
#include "dataplane/detector/detector_state.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/node.h"

/** Indices of the nodes with these ids. */
enum { NODE_1, NODE_2, NODE_3, NODE_4 };

static void pass(struct cn_untidy *u, cn_ns time)
{
	cn_sim_until(u->sim, u->sim->now + time);
}

static void cut(struct cn_untidy *u, uint32_t a, uint32_t b, cn_ns length)
{
	cn_untidy_lose(u, a, b, 100, length);
	cn_untidy_lose(u, b, a, 100, length);
}

/** Runs until a node gives its ring up, or the faults end. */
static void await_change(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim *s = u->sim;

	while (cn_memb_state(cn_effects_memb(s->node[idx]->effects)) == CN_STATE_OPERATIONAL &&
		s->now < u->end && s->n_events < s->max_events) {
		pass(u, s->opt.interval / 32);
	}
}

/** Node 3 is outvoted while it is frozen. When it wakes, node 1 has lost that quorum, and is slow
 * to form a ring. Its heartbeats must not back node 3's old quorum. */
static void play_outvoted(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_freeze(u, NODE_3, 3 * token);
	pass(u, 2 * token);
	cn_untidy_kill(u, NODE_2, 3 * token);
	pass(u, token - u->sim->opt.interval);
	cn_untidy_hang(u, NODE_1, token * 3 / 4);
}

/** The same, but node 1 was no member of node 3's ring. */
static void play_outvoted_by_outsider(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cut(u, NODE_1, NODE_2, 3 * token);
	cut(u, NODE_1, NODE_3, 3 * token);
	pass(u, token * 11 / 4);
	play_outvoted(u);
}

/** Nodes 1 and 2 agree on a ring without node 3, but node 2 dies before it forms. */
static void play_agreed_in_vain(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_3;
	cut(u, NODE_2, NODE_3, 3 * token);
	pass(u, token * 3 / 4);
	cn_untidy_hang(u, NODE_2, token);
	await_change(u, NODE_1);
	pass(u, u->sim->opt.interval / 16);
	cn_untidy_kill(u, NODE_2, 3 * token);
}

/** Makes a path lossy. The loss comes in bursts, since random loss could add up to a silence. */
static void lose_in_bursts(struct cn_untidy *u, uint32_t from, uint32_t to, cn_ns length)
{
	const struct cn_sim *s = u->sim;

	for (cn_ns until = s->now + length; s->now < until;) {
		cn_untidy_lose(u, from, to, 100, 3 * s->opt.interval);
		pass(u, 4 * s->opt.interval);
	}
}

/** Node 3 is left out for its lossy path from node 1, and then waits for all. */
static void make_outsider(struct cn_untidy *u)
{
	lose_in_bursts(u, NODE_1, NODE_3, 6 * u->sim->opt.silence);
}

/** Nodes 1 and 2 both ask for the outsider, which must join the one that it hears well. */
static void play_waiting_outsider(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_2;
	make_outsider(u);
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 3 * u->sim->opt.silence);
}

/** Node 2 blames node 1 and chooses the outsider. The outsider's loss fades while node 1's lease is
 * awaited, and with it the blame; but node 1 is cut off. */
static void play_fading_blame(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_2;
	make_outsider(u);
	cut(u, NODE_1, NODE_2, 3 * u->sim->opt.silence);
}

/** The quorum needs all three nodes that run. Node 3 gets the token but no frame of node 1, for
 * less than a timeout. */
static void play_missed_frames(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	cn_untidy_kill(u, NODE_4, 3 * token);
	pass(u, token / 2);
	cn_untidy_lose(u, NODE_1, NODE_3, 100, token * 2 / 3);
}

/** Node 1 is the last to install the ring with node 3, whose path turns doubtful meanwhile. */
static void play_late_installer(struct cn_untidy *u)
{
	const struct cn_sim *s = u->sim;
	cn_ns token = s->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cn_untidy_kill(u, NODE_3, token);
	pass(u, token);
	while (u->votes.voter[NODE_3].vote.now.n != 3 || !u->votes.voter[NODE_3].syncing) {
		cn_assert(s->now < u->end + token);
		pass(u, CN_US(5));
	}
	cn_untidy_hang(u, NODE_1, token * 3 / 4);
	cn_untidy_lose(u, NODE_3, NODE_1, 100, token * 2 / 3);
}

/** The window of last_man_standing ends only on node 3, as if the others had joined later. They
 * still need the lossy path that it could now do without. */
static void play_lone_window(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	cn_untidy_kill(u, NODE_4, 8 * token);
	pass(u, token / 2);
	u->votes.voter[NODE_1].last_man_at = 0;
	u->votes.voter[NODE_2].last_man_at = 0;
	lose_in_bursts(u, NODE_2, NODE_3, 5 * token);
}

/** Node 4 loses its path to node 1. The others choose a ring without it, which cannot form: node 1
 * has just stopped hearing node 3, and is then cut off. */
static void play_doomed_choice(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_2 | 1u << NODE_3 | 1u << NODE_4;
	cut(u, NODE_1, NODE_4, 4 * token);
	pass(u, token * 7 / 8);
	cn_untidy_lose(u, NODE_3, NODE_1, 100, 3 * token);
	pass(u, token * 3 / 8);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 3 * token);
	pass(u, token / 4);
	cut(u, NODE_1, NODE_2, 3 * token);
	cut(u, NODE_1, NODE_3, 3 * token);
}

/** Node 2 gives up the tie breaker, whose only heartbeat to get through crosses that news. */
static void play_crossed_waiver(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;
	struct cn_detector *grantor = s->node[NODE_1]->core->detector;
	const struct cn_detector *holder = s->node[NODE_2]->core->detector;
	uint32_t seq;

	cn_untidy_lose(u, NODE_1, NODE_2, 100, 3 * s->opt.silence);
	pass(u, s->opt.silence - 2 * s->opt.interval);
	while (!holder->node[NODE_1].lease.waived && s->now < u->end) {
		pass(u, CN_US(5));
	}
	cn_untidy_lose(u, NODE_1, NODE_2, 0, s->opt.interval);
	seq = grantor->node[NODE_1].head.seq;
	grantor->periodic_at = 0;
	cn_detector_schedule(grantor, CN_WORK_NONE);
	cn_node_wake(s->node[NODE_1], CN_PLANE_DATA);
	while (grantor->node[NODE_1].head.seq == seq) {
		pass(u, CN_US(5));
	}
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 2 * s->opt.silence);
	cn_untidy_freeze(u, NODE_2, cn_rng_below(&u->rng, s->opt.interval / 3));
}

/** Node 4 returns with two votes, and is the last to learn that node 1 hears it. */
static void play_heavy_outsider(struct cn_untidy *u)
{
	cn_ns interval = u->sim->opt.interval;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	u->votes.weight[NODE_4] = 2;
	cn_untidy_kill(u, NODE_4, interval);
	cn_untidy_lose(u, NODE_4, NODE_1, 100, 4 * interval);
	pass(u, 4 * interval);
	cn_untidy_lose(u, NODE_1, NODE_4, 100, 3 * interval);
}

static void miss_frames_soon(struct cn_sim_options *o)
{
	o->fail_recv = 100;
	o->load_period = o->silence / 32;
	o->load_budget = 1000;
}

const struct cn_directed *cn_directed_of(uint64_t seed)
{
	static const struct cn_directed plays[CN_DIRECTED_N] = {
		{play_outvoted, 3, CN_UNTIDY_MAJORITY, NULL},
		{play_agreed_in_vain, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL},
		{play_waiting_outsider, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL},
		{play_missed_frames, 4, CN_UNTIDY_MAJORITY, miss_frames_soon},
		{play_fading_blame, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL},
		{play_outvoted_by_outsider, 3, CN_UNTIDY_MAJORITY, NULL},
		{play_late_installer, 3, CN_UNTIDY_MAJORITY, NULL},
		{play_lone_window, 4, CN_UNTIDY_LAST_MAN, NULL},
		{play_doomed_choice, 4, CN_UNTIDY_MAJORITY, NULL},
		{play_crossed_waiver, 2, CN_UNTIDY_TIE_LOWEST, NULL},
		{play_heavy_outsider, 4, CN_UNTIDY_MAJORITY, NULL},
	};

	return seed >= CN_DIRECTED_FIRST ? &plays[(seed - CN_DIRECTED_FIRST) % CN_DIRECTED_N]
					 : NULL;
}
