/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What one lost token costs a busy ring with the daemon's default timeouts. Each play repeats a
 * round of messages, and loses another of its datagrams each time: a rotating token, a request for
 * the parked one, a hand-over or an acknowledgement. Predicates, beside the usual ones:
 *
 * T1  A loss delays a round by at most two rotations or half a lease, and a round trip.
 * T2  Without loss no token is retransmitted, be the ring slow, or small and idle.
 * T3  Where all members send, a lost token is retransmitted by its sender alone.
 */
#include "rings/base/scale.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/mutants.h"
#include "tests/sim/sim.h"
#include "tests/sim/swarm.h"

#include <stdio.h>
#include <string.h>

#define LEASE CN_MS(5)
/** Rounds in which the ring settles on a way to pass the token, and measures its rotation. */
#define WARM_UP 8U
#define LOSSES  40U

static const struct play {
	const char *name;
	uint32_t n_nodes;
	uint32_t n_senders; /**< in each round; the next round has the next nodes */
	cn_ns hop;
	cn_ns lease; /**< 0: the token is never parked */
} plays[] = {
	{"rotates", 3, 3, CN_US(50), 0},
	{"one_sender", 3, 1, CN_US(50), 0},
	{"slow_links", 5, 1, CN_MS(3), 0},
	{"large", 40, 1, CN_US(50), 0},
	{"takes_turns", 2, 1, CN_US(50), LEASE},
	{"hands_over", 3, 1, CN_US(50), LEASE},
	{"unparks", 5, 3, CN_US(50), LEASE},
};

struct run {
	const struct play *play;
	struct cn_sim *sim;
	uint32_t pid[CN_SIM_NODES_MAX];
	uint32_t n_sent;
};

static void pass(struct run *r, cn_ns time)
{
	cn_sim_until(r->sim, r->sim->now + time);
}

static void start(struct run *r)
{
	struct cn_sim_options o;

	cn_swarm_quiet(r->play->n_nodes, &o);
	o.lease = r->play->lease;
	o.latency = r->play->hop;
	o.token = CN_MS(3650);
	o.retransmit = CN_MS(869);
	o.hold = CN_MS(685);
	o.join = CN_MS(50);
	o.consensus = CN_MS(4380);
	o.merge = CN_MS(200);
	o.window_size = 50;
	o.max_messages = 8;
	r->sim = cn_sim_open(&o);
	for (uint32_t i = 0; i < o.n_nodes; i++) {
		cn_node_start_at(r->sim->node[i], 0);
	}
	pass(r, CN_SEC(6));
	for (uint32_t i = 0; i < o.n_nodes; i++) {
		cn_observe_enter(r->sim->node[i]);
		r->pid[i] = cn_load_join(r->sim->node[i]->load, 1);
		cn_observe_leave(r->sim->node[i]);
	}
	pass(r, CN_SEC(2));
}

static void submit(struct run *r, uint32_t len)
{
	uint32_t idx = r->n_sent++ % r->play->n_nodes;

	cn_observe_enter(r->sim->node[idx]);
	cn_load_send(r->sim->node[idx]->load, r->pid[idx], len, false);
	cn_observe_leave(r->sim->node[idx]);
}

/** @return the time until every node has delivered a message of each of the round's senders */
static cn_ns play_round(struct run *r, uint32_t len)
{
	const struct cn_trace *t = &r->sim->trace;
	uint32_t n_due = r->play->n_senders * r->play->n_nodes;
	uint32_t at = t->rec.n;
	cn_ns began = r->sim->now;

	for (uint32_t i = 0; i < r->play->n_senders; i++) {
		submit(r, len);
	}
	while (n_due != 0 && r->sim->now - began < r->sim->opt.token) {
		pass(r, r->play->hop);
		for (; at < t->rec.n; at++) {
			n_due -= t->rec.at[at].kind == CN_TR_DELIVER;
		}
	}
	return r->sim->now - began;
}

static uint64_t token_copies(const struct run *r)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < r->play->n_nodes; i++) {
		n += cn_core_totem_stats(r->sim->node[i]->core)->token_retx;
	}
	return n;
}

static void expect_at_most(
	struct run *r, const char *predicate, const char *unit, uint64_t got, uint64_t most)
{
	if (got > most) {
		cn_check_fail(&r->sim->check, predicate, CN_TRACE_NONE, "%lu %s, of at most %lu",
			(unsigned long)got, unit, (unsigned long)most);
	}
}

/** @return the longest of some rounds */
static cn_ns play_rounds(struct run *r)
{
	cn_ns longest = 0;

	for (uint32_t i = 0; i < WARM_UP; i++) {
		cn_ns took = play_round(r, 64);

		longest = CN_MAX(longest, took);
	}
	return longest;
}

static void lose_nothing(struct run *r)
{
	uint64_t before = token_copies(r);

	(void)play_rounds(r);
	if (!cn_scale_is_large(r->play->n_nodes)) {
		pass(r, CN_SEC(3));
	}
	expect_at_most(r, "T2", "copies", token_copies(r) - before, 0);
}

static void lose_each_datagram(struct run *r)
{
	cn_ns rotation = r->play->n_nodes * r->play->hop;
	cn_ns bound = play_rounds(r) + CN_MAX(2 * rotation, LEASE / 2) + 2 * r->play->hop;

	for (uint32_t nth = 1; nth <= LOSSES; nth++) {
		if (r->play->lease != 0) {
			pass(r, nth % 2 * 2 * LEASE); /* the token is parked, and its lease over */
		}
		cn_net_lose_nth(r->sim->net, nth);
		expect_at_most(r, "T1", "ns", play_rounds(r), bound);
		cn_net_lose_nth(r->sim->net, 0);
	}
}

/** Long messages, so that every member sends at each of the visits around the loss. */
static void lose_under_load(struct run *r)
{
	for (uint32_t nth = 8; nth < 14; nth++) {
		uint64_t before = token_copies(r);

		cn_net_lose_nth(r->sim->net, nth);
		(void)play_round(r, 120000);
		expect_at_most(r, "T3", "copies", token_copies(r) - before, 1);
	}
}

static bool is_sound(const struct play *p)
{
	struct run r = {.play = p};
	bool sound;

	start(&r);
	(void)play_rounds(&r);
	lose_nothing(&r);
	lose_each_datagram(&r);
	if (p->n_senders == p->n_nodes) {
		lose_under_load(&r);
	}
	pass(&r, CN_SEC(1));
	cn_sim_check(r.sim);
	for (uint32_t i = 0; i < CN_MIN(r.sim->check.n, CN_CHECK_MAX); i++) {
		printf("violated: %s: %s, seed %lu: %s\n", r.sim->check.v[i].id, p->name,
			(unsigned long)r.sim->opt.seed, r.sim->check.v[i].text);
	}
	sound = r.sim->check.n == 0;
	cn_sim_close(r.sim);
	return sound;
}

int main(int argc, char **argv)
{
	bool mutant = argc == 3 && strcmp(argv[1], "--mutant") == 0;
	uint32_t n_failed = 0;

	if (mutant ? !cn_sim_mutant_choose(argv[2]) : argc != 1) {
		(void)fputs("usage: sim_token_loss [--mutant NAME]\n", stderr);
		return 2;
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(plays); i++) {
		n_failed += !is_sound(&plays[i]);
	}
	printf("%u plays failed\n", n_failed);
	return n_failed != 0;
}
