/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rings of the simulator's nodes that must deliver everything while the network goes on losing
 * packets. What they deliver is held against all predicates.
 */
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/swarm.h"
#include "tests/unit/support/fault.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static uint32_t delivered(const struct cn_trace *t)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		n += r->kind == CN_TR_DELIVER && t->msg.at[r->msg].what == CN_TRACE_MCAST;
	}
	return n;
}

/** Starts all nodes, and after `settle` a client on each: n messages in turn, 5 ms apart. */
static struct cn_sim *run(const struct cn_sim_options *o, cn_ns settle, uint32_t n)
{
	struct cn_sim *s = cn_sim_open(o);
	uint32_t pid[CN_SIM_NODES_MAX] = {0};

	for (uint32_t i = 0; i < o->n_nodes; i++) {
		cn_node_start_at(s->node[i], 0);
	}
	cn_sim_until(s, settle);
	for (uint32_t i = 0; i < o->n_nodes; i++) {
		cn_observe_enter(s->node[i]);
		pid[i] = cn_load_join(s->node[i]->load, 1);
		cn_observe_leave(s->node[i]);
	}
	for (uint32_t k = 0; k < n; k++) {
		uint32_t i = k % s->opt.n_nodes;

		cn_sim_until(s, s->now + CN_MS(5));
		cn_observe_enter(s->node[i]);
		cn_load_send(s->node[i]->load, pid[i], 3000, k % 5 == 0);
		cn_observe_leave(s->node[i]);
	}
	return s;
}

static void assert_delivered_within(struct cn_sim *s, cn_ns time, uint32_t n)
{
	cn_sim_until(s, s->now + time);
	cn_sim_check(s);
	assert_int_equal(s->check.n, 0);
	assert_int_equal(delivered(&s->trace), s->opt.n_nodes * n);
}

static void fault__ring_over_it__everything_delivered(void **state)
{
	const struct cn_fault_rates rates = {.loss = 50000,
		.duplicate = 50000,
		.delay = 50000,
		.delay_min = CN_US(100),
		.delay_max = CN_MS(2)};
	struct cn_sim_options o;
	struct cn_sim *s;

	(void)state;
	cn_swarm_quiet(3, &o);
	o.seed = 7;
	o.rx_faults = &rates;
	s = run(&o, CN_SEC(2), 60);
	assert_delivered_within(s, CN_SEC(5), 60);
	for (uint32_t i = 0; i < o.n_nodes; i++) {
		const struct cn_fault_stats *f = cn_fault_stats(s->node[i]->net);
		assert_true(f->lost != 0 && f->duplicated != 0 && f->delayed != 0);
	}
	cn_sim_close(s);
}

static void ring__a_fifth_of_all_packets_lost__keeps_up(void **state)
{
	struct cn_sim_options o;

	(void)state;
	cn_swarm_quiet(5, &o);
	o.loss_ppm = 200000;
	/* The daemon's defaults for five nodes. */
	o.token = CN_MS(4950);
	o.retransmit = CN_MS(1178);
	o.hold = CN_MS(932);
	o.join = CN_MS(50);
	o.consensus = CN_MS(5940);
	o.merge = CN_MS(200);
	for (o.seed = 1; o.seed <= 5; o.seed++) {
		struct cn_sim *s = run(&o, CN_SEC(60), 1000);

		assert_delivered_within(s, CN_SEC(20), 1000);
		cn_sim_close(s);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(fault__ring_over_it__everything_delivered),
		cmocka_unit_test(ring__a_fifth_of_all_packets_lost__keeps_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
