/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of the streams' timers in a hot ring, in virtual time. tests/sim/test_mutants.py
 * runs one play with one rule taken out: test_durable_hot [MUTANT PLAY]
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/steps.h"

/** Of each link, so a round trip takes four times as long. */
#define DELAY CN_US(5)
#define STEP  CN_US(10)

/** Datagrams by their kind. */
static struct traffic {
	uint32_t n_to_b[CN_DATAGRAM_ACK + 1];
	uint32_t n_to_lose[CN_DATAGRAM_ACK + 1]; /**< of the next ones to anybody */
	bool b_loses[CN_DATAGRAM_ACK + 1];
} traffic;

static bool count_and_lose(struct cn_bed_replica *to, void *data, size_t len)
{
	const uint8_t kind = ((const struct cn_datagram *)data)->kind;

	(void)len;
	traffic.n_to_b[kind] += to == b;
	if (traffic.n_to_lose[kind] != 0) {
		traffic.n_to_lose[kind]--;
		return true;
	}
	return to == b && traffic.b_loses[kind];
}

/** @return how long a write of A takes */
static cn_ns write_one(void)
{
	const uint64_t n_done = a->n_done;
	const cn_ns start = bed.now;

	write_some(a, 1, 8);
	while (a->n_done == n_done && bed.now < start + CN_SEC(1)) {
		cn_bed_run(STEP);
	}
	return bed.now - start;
}

static void write_in_turn(uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		(void)write_one();
	}
}

/** A, B and C, with A as the sequencer, which knows the round trip. */
static void begin_ring(bool is_hot, cn_ns delay, cn_ns disk_delay)
{
	cn_bed_open(3);
	bed.is_hot = is_hot;
	bed.limits.record_delay = CN_DURABLE_LIMITS.record_delay;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->link.delay = delay;
		start(r);
	}
	cn_bed_run(CN_SEC(1));
	assert_int_equal(cn_bed_status(c).base.sequencer, a->config.id);
	b->disk_delay = c->disk_delay = disk_delay;
	write_in_turn(40);
	traffic = (struct traffic){0};
	bed.loses = count_and_lose;
}

static void a_hot_ring_repairs_a_tail_in_round_trips(void **state)
{
	(void)state;
	begin_ring(true, DELAY, 0);
	traffic.n_to_lose[CN_DATAGRAM_DATA] = 2;
	assert_in_range(write_one(), CN_US(100), CN_US(160));
}

static void another_ring_waits_for_a_delayed_ack(void **state)
{
	(void)state;
	begin_ring(false, DELAY, 0);
	traffic.n_to_lose[CN_DATAGRAM_DATA] = 2;
	assert_in_range(write_one(), CN_MS(2), CN_MS(3));
}

/** The data is acknowledged before the disks have it, so no probe asks for the lost ACKs. */
static void a_hot_ring_repairs_a_lost_record_in_round_trips(void **state)
{
	(void)state;
	begin_ring(true, DELAY, CN_US(200));
	for (uint32_t turn = 0; turn < 10; turn++) {
		const uint64_t n_done = a->n_done;

		write_some(a, 1, 8);
		cn_bed_run(CN_US(180));
		traffic.n_to_lose[CN_DATAGRAM_ACK] = 2;
		cn_bed_run(CN_US(180));
		assert_int_equal(traffic.n_to_lose[CN_DATAGRAM_ACK], 0);
		assert_int_equal(a->n_done, n_done + 1);
	}
}

/** A program that sleeps lengthens the round trip in the same way. */
static void a_hot_ring_waits_for_a_slow_path(void **state)
{
	(void)state;
	begin_ring(true, CN_US(100), 0);
	write_in_turn(100);
	assert_int_equal(traffic.n_to_b[CN_DATAGRAM_DATA], 100);
	assert_in_range(traffic.n_to_b[CN_DATAGRAM_PROBE], 0, 1);
}

static void a_slow_disk_costs_a_hot_ring_one_probe_and_no_copy(void **state)
{
	(void)state;
	begin_ring(true, DELAY, CN_MS(5));
	write_in_turn(20);
	assert_int_equal(traffic.n_to_b[CN_DATAGRAM_DATA], 20);
	assert_in_range(traffic.n_to_b[CN_DATAGRAM_PROBE], 0, 21);
}

static void a_hot_ring_spares_a_stalled_replica(void **state)
{
	(void)state;
	begin_ring(true, DELAY, 0);
	traffic.b_loses[CN_DATAGRAM_DATA] = traffic.b_loses[CN_DATAGRAM_PROBE] = true;
	write_in_turn(1);
	cn_bed_run(CN_MS(500));
	assert_int_equal(traffic.n_to_b[CN_DATAGRAM_DATA], 1);
	assert_in_range(traffic.n_to_b[CN_DATAGRAM_PROBE], 20, 50);
}

/** Any other ring sends 50 copies in this time. */
static void a_hot_ring_spares_a_queue_that_drops_data(void **state)
{
	(void)state;
	begin_ring(true, DELAY, 0);
	traffic.b_loses[CN_DATAGRAM_DATA] = true;
	write_in_turn(1);
	cn_bed_run(CN_MS(100));
	assert_in_range(traffic.n_to_b[CN_DATAGRAM_DATA], 10, 55);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		DIRECT(a_hot_ring_repairs_a_tail_in_round_trips),
		DIRECT(another_ring_waits_for_a_delayed_ack),
		DIRECT(a_hot_ring_repairs_a_lost_record_in_round_trips),
		DIRECT(a_hot_ring_waits_for_a_slow_path),
		DIRECT(a_slow_disk_costs_a_hot_ring_one_probe_and_no_copy),
		DIRECT(a_hot_ring_spares_a_stalled_replica),
		DIRECT(a_hot_ring_spares_a_queue_that_drops_data),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
