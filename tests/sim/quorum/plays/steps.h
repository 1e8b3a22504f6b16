/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The steps of which directed plays are made, and the settings that they can ask for.
 */
#ifndef CN_PLAY_STEPS_H
#define CN_PLAY_STEPS_H

#include "dataplane/core/core_state.h"
#include "dataplane/detector/detector_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/plays/plays.h"

/** Indices of the nodes with these ids. */
enum { NODE_1, NODE_2, NODE_3, NODE_4, NODE_5, NODE_6, NODE_7 };

static inline void pass(struct cn_untidy *u, cn_ns time)
{
	cn_sim_until(u->sim, u->sim->now + time);
}

static inline void cut(struct cn_untidy *u, uint32_t a, uint32_t b, cn_ns length)
{
	cn_untidy_lose(u, a, b, 100, length);
	cn_untidy_lose(u, b, a, 100, length);
}

/** Ends a cut early, also for the predicates. */
static inline void repair(struct cn_untidy *u, uint32_t a, uint32_t b)
{
	cut(u, a, b, 0);
	u->sound_from[a][b] = u->sim->now;
	u->sound_from[b][a] = u->sim->now;
}

static inline void isolate(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		if (i != idx) {
			cut(u, i, idx, length);
		}
	}
}

static inline void filter_joins(struct cn_untidy *u, uint32_t idx, bool inbound, cn_ns length)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		if (i != idx) {
			cn_untidy_filter(
				u, inbound ? i : idx, inbound ? idx : i, CN_FILTER_JOINS, length);
		}
	}
}

static inline struct cn_detector *detector(const struct cn_untidy *u, uint32_t idx)
{
	return u->sim->node[idx]->core->detector;
}

static inline enum cn_memb_state state(const struct cn_untidy *u, uint32_t idx)
{
	return cn_memb_state(cn_effects_memb(u->sim->node[idx]->effects));
}

/** Runs to the next event of a wait. A play fails if the wait outlasts its faults. */
static inline bool step(struct cn_untidy *u)
{
	cn_sim_until(u->sim, u->sim->heap.at[0].at);
	if (u->sim->now >= u->end + u->sim->opt.interval ||
		u->sim->n_events >= u->sim->max_events) {
		cn_check_fail(&u->sim->check, "PLAY", CN_TRACE_NONE, "the play waits in vain");
		return false;
	}
	return true;
}

#define AWAIT(u, condition)               \
	while (!(condition) && step(u)) { \
	}

/** Runs until the node has sent its next periodic heartbeat, which is due now. */
static inline void beat_now(struct cn_untidy *u, uint32_t idx)
{
	struct cn_detector *d = detector(u, idx);
	uint16_t beat = d->node[idx].head.beat;

	d->periodic_at = 0;
	cn_detector_schedule(d, CN_WORK_NONE);
	cn_node_wake(u->sim->node[idx], CN_PLANE_DATA);
	AWAIT(u, d->node[idx].head.beat != beat);
}

/** The receiver of a path has sampled this much loss, and says so. */
static inline void report_loss(struct cn_untidy *u, uint32_t from, uint32_t to, uint32_t pct)
{
	cn_untidy_lose(u, from, to, 0, u->sim->opt.interval);
	detector(u, to)->node[from].loss.share = CN_LOSS_ONE / 100 * pct;
	beat_now(u, to);
}

static inline void end_ring(struct cn_untidy *u, uint32_t idx, enum cn_down why)
{
	cn_totem_order_down(u->sim->node[idx]->core->totem, why);
	cn_node_wake(u->sim->node[idx], CN_PLANE_DATA);
}

/** Q4: node 1 has no cause to wait any longer for its next ring. */
static inline void expect_ring(struct cn_untidy *u, cn_ns within)
{
	uint64_t before = u->votes.voter[NODE_1].ring_seq;

	pass(u, within);
	if (u->votes.voter[NODE_1].ring_seq == before) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 1 still waits for a ring");
	}
}

/** Exactly these nodes report quorum now. One too many breaks Q1, one too few Q2. */
static inline void expect_quorum(struct cn_untidy *u, uint64_t nodes)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		bool claims = u->sim->node[i]->up && cn_voter_claims(&u->votes.voter[i]);

		if (claims != ((nodes >> i & 1) != 0)) {
			cn_check_fail(&u->sim->check, claims ? "Q1" : "Q2", CN_TRACE_NONE,
				"at %lu ms node %u reports %s quorum", ms(u->sim->now), i + 1,
				claims ? "a" : "no");
		}
	}
}

/** Makes a path lossy. The loss comes in bursts, since random loss could add up to a silence. */
static inline void lose_in_bursts(struct cn_untidy *u, uint32_t from, uint32_t to, cn_ns length)
{
	const struct cn_sim *s = u->sim;

	for (cn_ns until = s->now + length; s->now < until;) {
		cn_untidy_lose(u, from, to, 100, 3 * s->opt.interval);
		pass(u, 4 * s->opt.interval);
	}
}

/** Node 3 flaps twice, and is then held down for several timeouts. */
static inline void hold_node_3_down(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	for (uint32_t i = 0; i < 2; i++) {
		isolate(u, NODE_3, token * 3 / 2);
		pass(u, 2 * token);
	}
}

static inline void patient(struct cn_sim_options *o)
{
	o->patience = o->token + o->consensus + o->interval;
}

static inline void long_consensus(struct cn_sim_options *o)
{
	o->consensus = 3 * o->silence;
}

/** As where the file sets `consensus`, which is then part of the silence. */
static inline void short_consensus(struct cn_sim_options *o)
{
	o->consensus = o->silence / 2;
	o->token = 3 * o->silence;
}

static inline void miss_frames_soon(struct cn_sim_options *o)
{
	o->fail_recv = 100;
	o->load_period = o->silence / 32;
	o->load_budget = 1000;
}

/** The slowest that a random run has. */
static inline void slow_hops(struct cn_sim_options *o)
{
	o->latency = o->interval / 40;
}

#endif
