/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pacing, on the simulator's nodes behind a switch with small buffers: senders on 40 Gbit/s,
 * receivers' ports of 10 Gbit/s with 32 KiB each. Every run is held against all predicates.
 */
#include "dataplane/core/core.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/swarm.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define NODES         3u
#define MESSAGES      100u /* from each node */
#define MESSAGE_BYTES 10000u
#define PORT_MBIT     10000u
#define PACING_MBIT   9500u

struct outcome {
	uint64_t drops;
	uint64_t retransmitted;
	cn_ns took; /**< until the last delivery */
};

static void send_burst(struct cn_sim *s)
{
	uint32_t pid[NODES];

	for (uint32_t i = 0; i < NODES; i++) {
		cn_observe_enter(s->node[i]);
		pid[i] = cn_load_join(s->node[i]->load, 1);
		cn_observe_leave(s->node[i]);
	}
	cn_sim_until(s, s->now + CN_MS(10));
	for (uint32_t i = 0; i < NODES; i++) {
		cn_observe_enter(s->node[i]);
		for (uint32_t k = 0; k < MESSAGES; k++) {
			cn_load_send(s->node[i]->load, pid[i], MESSAGE_BYTES, false);
		}
		cn_observe_leave(s->node[i]);
	}
}

/** @return the time of the last delivery, after asserting that every node got every message */
static cn_ns last_delivery(const struct cn_trace *t)
{
	uint32_t n = 0;
	cn_ns last = 0;

	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		if (r->kind == CN_TR_DELIVER && t->msg.at[r->msg].what == CN_TRACE_MCAST) {
			n++;
			last = r->at;
		}
	}
	assert_int_equal(n, NODES * NODES * MESSAGES);
	return last;
}

static struct outcome run(uint32_t pacing_mbit)
{
	struct outcome out = {0};
	struct cn_sim_options o;
	struct cn_sim *s;
	cn_ns began;

	cn_swarm_quiet(NODES, &o);
	o.latency = CN_US(5);
	o.accelerated_window = UINT32_MAX;
	o.pacing_mbit = pacing_mbit;
	o.net_switch = (struct cn_switch_conf){
		.sender_mbit = 40000, .port_mbit = PORT_MBIT, .buffer_bytes = 32768};
	s = cn_sim_open(&o);
	for (uint32_t i = 0; i < NODES; i++) {
		cn_node_start_at(s->node[i], 0);
	}
	cn_sim_until(s, CN_MS(200));
	send_burst(s);
	began = s->now;
	cn_sim_until(s, began + CN_SEC(2));
	cn_sim_check(s);
	assert_int_equal(s->check.n, 0);
	out.took = last_delivery(&s->trace) - began;
	out.drops = cn_net_switch_drops(s->net);
	for (uint32_t i = 0; i < NODES; i++) {
		out.retransmitted += cn_core_totem_stats(s->node[i]->core)->mcast_retx;
	}
	cn_sim_close(s);
	print_message("pacing_rate %u: %" PRIu64 " packets dropped, %" PRIu64
		      " frames retransmitted, %" PRIu64 " us of virtual time\n",
		pacing_mbit, out.drops, out.retransmitted, out.took / 1000);
	return out;
}

static void pacing__small_buffers__no_drops_and_sooner_than_bursts(void **state)
{
	struct outcome bursts = run(0);
	struct outcome paced = run(PACING_MBIT);

	(void)state;
	assert_true(bursts.drops > 0 && bursts.retransmitted > 0);
	assert_int_equal(paced.drops, 0);
	assert_int_equal(paced.retransmitted, 0);
	assert_true(paced.took < bursts.took);
}

static void pacing__a_tenth_of_the_port__takes_what_the_rate_says(void **state)
{
	uint32_t mbit = PORT_MBIT / 10;
	cn_ns payload_ns = (cn_ns)NODES * MESSAGES * MESSAGE_BYTES * 8000 / mbit;

	(void)state;
	assert_in_range(run(mbit).took, payload_ns, payload_ns * 5 / 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pacing__small_buffers__no_drops_and_sooner_than_bursts),
		cmocka_unit_test(pacing__a_tenth_of_the_port__takes_what_the_rate_says),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
