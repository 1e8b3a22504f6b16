/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bounds of failover, in virtual time with the default timeouts. Every run is also held against
 * all predicates, so a lasting fault costs the majority one change and no more (F1).
 */
#include "controlplane/host/effects.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/sim.h"
#include "tests/sim/swarm.h"
#include "tests/unit/support/quick.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define HOP   CN_US(100)
#define TOKEN CN_SEC(3)

static const uint32_t sizes[] = {3, 16, 32};

static struct cn_sim *sim;
static uint32_t sender; /* index */
static uint32_t pid;

static void send_steadily(void *env, uint64_t period)
{
	struct cn_node *n = sim->node[sender];

	if (!sim->closing && n->up) {
		cn_observe_enter(n);
		pid = pid != 0 ? pid : cn_load_join(n->load, 1);
		if (cn_load_waiting(n->load) == 0) {
			cn_load_send(n->load, pid, 64, true);
		}
		cn_observe_leave(n);
		cn_sim_at(sim, sim->now + period, send_steadily, env, period);
	}
}

static void run(const struct cn_sim_options *o)
{
	cn_sim_run(sim);
	if (sim->check.n != 0) {
		fail_msg("fault %u, %u nodes: %s: %s", o->lasting.kind, o->n_nodes,
			sim->check.v[0].id, sim->check.v[0].text);
	}
}

/**
 * Node 2, or its path to node 3, fails while node `from` sends SAFE messages.
 *
 * @return the longest time for which node 1 delivers nothing; if node 2 sends, until its new ring
 */
static cn_ns stall(enum cn_lasting_kind kind, uint32_t n, cn_ns token, uint32_t from)
{
	struct cn_lasting fault = {.kind = kind, .at = 2 * token + CN_MS(200), .a = 1, .b = 2};
	struct cn_sim_options o;
	cn_ns last = fault.at;
	cn_ns longest = 0;

	cn_lasting_options(n, token, token < CN_MS(100) ? CN_US(5) : HOP, fault, &o);
	sim = cn_sim_open(&o);
	sender = from - 1;
	pid = 0;
	cn_sim_at(sim, fault.at - token / 2, send_steadily, NULL, token / 100);
	run(&o);
	for (uint32_t i = 0; i < sim->trace.rec.n; i++) {
		const struct cn_trace_rec *r = &sim->trace.rec.at[i];

		if (r->kind == CN_TR_DELIVER && r->at > last &&
			sim->trace.proc.at[r->proc].node == 1) {
			longest = CN_MAX(longest, r->at - last);
			last = r->at;
		}
	}
	assert_true(last > fault.at + (from == 1 ? 4 * token : 0));
	cn_sim_close(sim);
	return longest;
}

static void a_killed_daemon_costs_milliseconds(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		cn_ns bound = sizes[i] == 3 ? CN_MS(100) : CN_MS(250);

		assert_in_range(stall(CN_LASTING_KILL, sizes[i], TOKEN, 1), 0, bound);
		assert_in_range(
			stall(CN_LASTING_KILL, sizes[i], TOKEN, 2), 0, bound); /* the holder */
	}
}

static void a_silent_host_costs_the_token_timeout_once(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		assert_in_range(
			stall(CN_LASTING_SILENCE, sizes[i], TOKEN, 1), CN_MS(2700), CN_MS(3300));
	}
	assert_in_range(stall(CN_LASTING_SILENCE, 3, CN_MS(100), 1), CN_MS(90), CN_MS(200));
	assert_in_range(stall(CN_LASTING_SILENCE, 3, CN_MS(2), 1), CN_US(1800), CN_MS(4));
}

static void a_lasting_fault_costs_one_stall(void **state)
{
	(void)state;
	for (enum cn_lasting_kind kind = CN_LASTING_FIREWALL; kind < CN_LASTING_N; kind++) {
		for (size_t i = 0; i < 2 && kind != CN_LASTING_PATHS; i++) {
			assert_in_range(stall(kind, sizes[i], TOKEN, 1), 0, CN_MS(3300));
		}
	}
}

static void sixteen_nodes_start_without_a_timeout(void **state)
{
	/* F2 demands the whole ring by half of the time at which the harmless fault begins. */
	struct cn_lasting fault = {.kind = CN_LASTING_FREEZES, .at = 2 * CN_SEC(2)};
	struct cn_sim_options o;

	(void)state;
	for (uint64_t seed = 1; seed <= 20; seed += cn_test_step()) {
		cn_lasting_options(16, TOKEN, HOP, fault, &o);
		o.seed = seed;
		o.steady = false;
		o.jitter = HOP;
		o.plane_delay = seed * HOP / 4;
		o.unicast = seed % 2 == 0;
		o.end = fault.at;
		sim = cn_sim_open(&o);
		run(&o);
		cn_sim_close(sim);
	}
}

static bool is_one_ring(void)
{
	for (uint32_t i = 0; i < sim->opt.n_nodes; i++) {
		const struct cn_node *n = sim->node[i];

		if (cn_memb_state(cn_effects_memb(n->effects)) != CN_STATE_OPERATIONAL ||
			!cn_ring_id_equal(&n->ring, &sim->node[0]->ring)) {
			return false;
		}
	}
	return true;
}

static void isolate(uint32_t idx, bool on)
{
	for (uint32_t i = 0; i < sim->opt.n_nodes; i++) {
		if (i != idx) {
			cn_net_block(sim->net, idx, i, on);
			cn_net_block(sim->net, i, idx, on);
		}
	}
}

/** Its links come up late, as libknet's do, so its first packet may be a MERGE DETECT. */
static void restart_as_corosync(uint32_t idx)
{
	cn_node_leave(sim->node[idx]);
	cn_sim_until(sim, sim->now + TOKEN / 3);
	sim->opt.silent |= UINT64_C(1) << idx;
	isolate(idx, true);
	cn_node_start_at(sim->node[idx], sim->now);
	cn_sim_until(sim, sim->now + TOKEN / 3 + cn_rng_below(&sim->rng, TOKEN));
	isolate(idx, false);
}

static void a_node_that_returns_as_corosync_costs_no_timeout(void **state)
{
	struct cn_sim_options o;
	uint32_t late = 0;

	(void)state;
	for (uint32_t seed = 1; seed <= 60; seed += cn_test_step()) {
		cn_lasting_options(3, TOKEN, HOP, (struct cn_lasting){0}, &o);
		o.seed = seed;
		o.steady = false;
		o.jitter = HOP;
		o.plane_delay = 4 * HOP;
		sim = cn_sim_open(&o);
		for (uint32_t i = 0; i < o.n_nodes; i++) {
			cn_node_start_at(sim->node[i], 0);
		}
		cn_sim_until(sim, TOKEN);
		restart_as_corosync(seed % o.n_nodes);
		cn_sim_until(sim, sim->now + TOKEN / 3);
		late += !is_one_ring();
		cn_sim_close(sim);
	}
	assert_int_equal(late, 0);
}

static void loss_and_freezes_raise_no_suspicion(void **state)
{
	struct cn_lasting fault = {.kind = CN_LASTING_FREEZES, .at = CN_SEC(20)};
	struct cn_sim_options o;

	(void)state;
	cn_lasting_options(3, TOKEN, HOP, fault, &o);
	o.loss_ppm = 50000;
	o.end = fault.at + CN_SEC(20 * 60) / cn_test_step();
	sim = cn_sim_open(&o);
	sim->max_events *= 4;
	sender = 0;
	pid = 0;
	cn_sim_at(sim, fault.at, send_steadily, NULL, CN_MS(200));
	run(&o);
	cn_sim_close(sim);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_killed_daemon_costs_milliseconds),
		cmocka_unit_test(a_silent_host_costs_the_token_timeout_once),
		cmocka_unit_test(a_lasting_fault_costs_one_stall),
		cmocka_unit_test(sixteen_nodes_start_without_a_timeout),
		cmocka_unit_test(a_node_that_returns_as_corosync_costs_no_timeout),
		cmocka_unit_test(loss_and_freezes_raise_no_suspicion),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
