/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the parked token promises, in virtual time on a network whose every hop takes as long: the
 * hops from submit to delivery, the datagrams a message, the lease, repair, and the wait for the
 * token. All predicates of the simulator are checked in each run too.
 */
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/sim.h"
#include "tests/sim/swarm.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define HOP   CN_US(100)
#define LEASE CN_MS(5)

static const uint32_t sizes[] = {3, 16, 64};

static struct cn_sim *sim;
static struct cn_switch_conf net_switch; /* all zero: sending takes no time */
static uint32_t burst;                   /* the same */
static uint32_t pid[CN_SIM_NODES_MAX];

static void pass(cn_ns time)
{
	cn_sim_until(sim, sim->now + time);
}

/** A ring at rest, with a client on each node. lease 0: the token only rotates. */
static void open_ring(uint32_t n, cn_ns lease)
{
	struct cn_sim_options o;

	cn_swarm_quiet(n, &o);
	o.lease = lease;
	o.latency = HOP;
	o.token = CN_MS(1000);
	o.retransmit = CN_MS(238);
	o.hold = CN_MS(180);
	o.join = CN_MS(50);
	o.consensus = CN_MS(1200);
	o.merge = CN_MS(200);
	o.unicast = true;
	o.window_size = 50;
	o.net_switch = net_switch;
	o.burst = burst;
	sim = cn_sim_open(&o);
	for (uint32_t i = 0; i < n; i++) {
		cn_node_start_at(sim->node[i], 0);
	}
	pass(CN_SEC(2));
	for (uint32_t i = 0; i < n; i++) {
		cn_observe_enter(sim->node[i]);
		pid[i] = cn_load_join(sim->node[i]->load, 1);
		cn_observe_leave(sim->node[i]);
	}
	pass(CN_SEC(1));
}

static void close_ring(void)
{
	cn_sim_check(sim);
	assert_string_equal(sim->check.n != 0 ? sim->check.v[0].text : "", "");
	cn_sim_close(sim);
}

static void submit(uint32_t id, uint32_t len, bool safe)
{
	cn_observe_enter(sim->node[id - 1]);
	cn_load_send(sim->node[id - 1]->load, pid[id - 1], len, safe);
	cn_observe_leave(sim->node[id - 1]);
}

struct latency {
	cn_ns own, all;
};

/** Sends one message, and returns as soon as every node has delivered it. */
static struct latency send_one(uint32_t id, bool safe)
{
	const struct cn_trace *t = &sim->trace;
	struct latency l = {0};
	cn_ns began = sim->now;
	uint32_t at = t->rec.n;

	submit(id, 64, safe);
	for (uint32_t left = sim->opt.n_nodes; left != 0;) {
		assert_true(sim->now < began + sim->opt.token);
		pass(HOP / 10);
		for (; at < t->rec.n; at++) {
			const struct cn_trace_rec *r = &t->rec.at[at];

			if (r->kind == CN_TR_DELIVER && t->msg.at[r->msg].sender == id) {
				l.all = r->at - began;
				l.own = t->proc.at[r->proc].node == id ? l.all : l.own;
				left--;
			}
		}
	}
	return l;
}

static void assert_hops(struct latency l, uint32_t own, uint32_t all)
{
	assert_int_equal(l.own / HOP, own);
	assert_int_equal(l.all / HOP, all);
}

/** Datagrams sent since record `from`, with a multicast as one to each other member. */
static uint32_t datagrams_since(uint32_t from)
{
	const struct cn_trace *t = &sim->trace;
	uint32_t n = 0;

	for (uint32_t i = from; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];

		if (r->kind == CN_TR_FRAME_TX ||
			(r->kind == CN_TR_PARK && t->park.at[r->a].target == 0)) {
			n += sim->opt.n_nodes - 1;
		} else {
			n += (r->kind == CN_TR_PARK && r->b == 0) || r->kind == CN_TR_TOKEN;
		}
	}
	return n;
}

static void hops_do_not_grow_with_the_ring(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		uint32_t far = sizes[i] / 2 + 2;

		open_ring(sizes[i], LEASE);
		(void)send_one(2, false);
		pass(CN_MS(50));
		assert_hops(send_one(2, false), 2, 3); /* after a quiet time */
		for (uint32_t k = 0; k < 120; k++) {   /* steadily, for more than two leases */
			assert_hops(send_one(2, false), 0, 1);
		}
		for (uint32_t k = 0; k < 10; k++) {
			assert_hops(send_one(2, true), 2, 3);
		}
		assert_hops(send_one(1, false), 2, 3); /* from another node */
		pass(CN_MS(50));
		assert_hops(send_one(far, false), 2, 3); /* from another, after a quiet time */
		for (uint32_t k = 0; k < 120; k++) {     /* two take turns */
			struct latency l = send_one(k % 2 == 0 ? 2 : far, false);

			if (k >= 6) {
				assert_hops(l, 0, 1);
			}
		}
		close_ring();
	}
}

static void a_message_takes_few_datagrams(void **state)
{
	uint32_t from;

	(void)state;
	open_ring(3, LEASE);
	(void)send_one(2, false);
	from = sim->trace.rec.n;
	for (uint32_t k = 0; k < 200; k++) {
		(void)send_one(2, false);
	}
	assert_in_range(datagrams_since(from), 2 * 200, 5 * 200 / 2);
	from = sim->trace.rec.n;
	for (uint32_t k = 0; k < 200; k++) {
		pass(CN_MS(1));
		assert_hops(send_one(2, false), 0, 1);
	}
	assert_in_range(datagrams_since(from), 2 * 200, 3 * 200);
	close_ring();
}

/** Datagrams of 200 messages that nodes 1 and 2 send in turn. */
static uint32_t datagrams_in_turns(void)
{
	uint32_t from = 0;

	for (uint32_t k = 0; k < 210; k++) {
		from = k == 10 ? sim->trace.rec.n : from;
		(void)send_one(1 + k % 2, false);
	}
	return datagrams_since(from);
}

static void an_answer_is_one_datagram_to_each_member(void **state)
{
	(void)state;
	open_ring(3, LEASE);
	assert_in_range(datagrams_in_turns(), 2 * 200, 5 * 200 / 2);
	close_ring();
}

static void a_holder_that_is_cut_off_stops_within_a_lease(void **state)
{
	const struct cn_trace *t;
	uint32_t from;
	uint32_t before = 0;
	cn_ns cut;

	(void)state;
	open_ring(3, LEASE);
	t = &sim->trace;
	(void)send_one(2, false);
	cn_net_iface(sim->net, 1, false);
	cut = sim->now;
	from = t->rec.n;
	for (uint32_t k = 0; k < 100; k++) {
		submit(2, 64, false);
		pass(HOP);
	}
	pass(CN_SEC(3));
	for (; t->rec.at[from].kind != CN_TR_CONF || t->proc.at[t->rec.at[from].proc].node != 2;
		from++) {
		const struct cn_trace_rec *r = &t->rec.at[from];

		assert_true(from + 1 < t->rec.n);
		if (r->kind == CN_TR_DELIVER && t->proc.at[r->proc].node == 2) {
			assert_true(t->msg.at[r->msg].submitted <= cut + LEASE);
			before++;
		}
	}
	assert_int_not_equal(before, 0);
	assert_true(t->rec.at[from].at < cut + sim->opt.token + sim->opt.consensus + CN_MS(100));
	close_ring();
}

/** Ends the loss of what node 2 sends to node 3. */
static void unblock(void *env, uint64_t arg)
{
	(void)env;
	(void)arg;
	cn_net_block(sim->net, 1, 2, false);
}

static void a_lost_last_frame_is_repaired_within_two_leases(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		open_ring(sizes[i], LEASE);
		for (cn_ns age = 0; age < LEASE - 4 * HOP; age += LEASE / 5) {
			pass(CN_MS(50));
			(void)send_one(2, false);
			pass(age);
			cn_net_block(sim->net, 1, 2, true);
			cn_sim_at(sim, sim->now + HOP / 2, unblock, NULL, 0);
			assert_in_range(send_one(2, false).all, 2 * HOP, 2 * LEASE);
		}
		close_ring();
	}
}

static void an_idle_ring_notices_a_broken_path(void **state)
{
	(void)state;
	for (uint32_t from = 0; from < 3; from++) {
		uint32_t rings;

		open_ring(3, LEASE);
		(void)send_one(3, false);
		rings = sim->trace.conf.n;
		cn_net_block(sim->net, from, (from + 1) % 3, true);
		pass(10 * sim->opt.token);
		assert_true(sim->trace.conf.n > rings);
		close_ring();
	}
}

static void one_round_suffices_however_slow(void **state)
{
	const struct cn_trace *t;
	uint32_t from;
	uint32_t n = 0;

	(void)state;
	open_ring(3, HOP / 2);
	t = &sim->trace;
	(void)send_one(2, false);
	pass(CN_MS(50));
	from = t->rec.n;
	for (uint32_t k = 0; k < 10; k++) {
		submit(2, 1000, false);
	}
	pass(HOP);
	submit(2, 64, false); /* too late for that round */
	pass(HOP + HOP / 2);
	for (uint32_t i = from; i < t->rec.n; i++) {
		n += t->rec.at[i].kind == CN_TR_SEND;
	}
	assert_int_equal(n, 10);
	close_ring();
}

/** The longest wait of node 1 for its own message, while the nodes from 2 to `last` flood. */
static cn_ns wait_beside_flood(uint32_t n, uint32_t last, cn_ns lease)
{
	cn_ns longest = 0;

	open_ring(n, lease);
	for (uint32_t k = 0; k < 20; k++) {
		for (uint32_t id = 2; id <= last; id++) {
			while (cn_load_waiting(sim->node[id - 1]->load) < (last == 2 ? 60 : 8)) {
				submit(id, 14000, false);
			}
		}
		pass(n * HOP * (80 + k) / 20); /* each time at another point of a rotation */
		cn_ns own = send_one(1, false).own;
		longest = CN_MAX(longest, own);
	}
	close_ring();
	return longest;
}

static void nobody_waits_longer_than_under_saturation(void **state)
{
	(void)state;
	net_switch = (struct cn_switch_conf){
		.sender_mbit = 1000, .port_mbit = 1000, .buffer_bytes = 1 << 20};
	for (size_t i = 0; i < 2; i++) {
		cn_ns rotating = wait_beside_flood(sizes[i], sizes[i], 0);

		assert_in_range(wait_beside_flood(sizes[i], 2, LEASE), 0, rotating);
	}
	net_switch = (struct cn_switch_conf){0};
}

/** @return the most frames that node 2 sends in one instant for a message of 64 KiB */
static uint32_t longest_burst(uint64_t *ret_rounds)
{
	const struct cn_trace *t;
	uint32_t longest = 0, n = 0;
	cn_ns at = 0;

	open_ring(3, LEASE);
	t = &sim->trace;
	(void)send_one(2, false);
	*ret_rounds = cn_core_totem_stats(sim->node[1]->core)->park_rounds;
	uint32_t from = t->rec.n;
	submit(2, 65536, false);
	pass(LEASE / 4);
	*ret_rounds = cn_core_totem_stats(sim->node[1]->core)->park_rounds - *ret_rounds;
	for (const struct cn_trace_rec *r = t->rec.at + from; r < t->rec.at + t->rec.n; r++) {
		if (r->kind == CN_TR_FRAME_TX) {
			n = r->at == at ? n + 1 : 1;
			at = r->at;
			longest = CN_MAX(longest, n);
		}
	}
	pass(CN_SEC(1));
	close_ring();
	return longest;
}

static void a_long_message_leaves_in_bursts_that_each_ask(void **state)
{
	uint64_t rounds;

	(void)state;
	assert_true(longest_burst(&rounds) > 3 * 4);
	assert_true(rounds < 8);
	burst = 4;
	assert_in_range(longest_burst(&rounds), 4, 3 * 4); /* a step sends up to three */
	assert_true(rounds >= 65536 / 1500 / 4);
	burst = 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hops_do_not_grow_with_the_ring),
		cmocka_unit_test(a_message_takes_few_datagrams),
		cmocka_unit_test(an_answer_is_one_datagram_to_each_member),
		cmocka_unit_test(a_holder_that_is_cut_off_stops_within_a_lease),
		cmocka_unit_test(a_lost_last_frame_is_repaired_within_two_leases),
		cmocka_unit_test(an_idle_ring_notices_a_broken_path),
		cmocka_unit_test(a_long_message_leaves_in_bursts_that_each_ask),
		cmocka_unit_test(one_round_suffices_however_slow),
		cmocka_unit_test(nobody_waits_longer_than_under_saturation),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
