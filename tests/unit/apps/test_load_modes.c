/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The generators, with a session and a clock of the test's own: bursts, one in flight, the fixed
 * rate with its times from the intended send, and what a busy daemon does to each.
 */
#include "apps/bench/load_modes.h"

#include "apps/bench/load_session.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>
#include <string.h>

static struct cn_load_generator gen;
static struct cn_load_options opt;
static struct cn_load_session session;
static cn_ns clock_ns;
static uint64_t n_sent;
static uint64_t room;         /* messages that the daemon takes before it is busy */
static uint32_t len_of[1024]; /* by seq, from the first attempt on; 0: not tried yet */

cn_ns cn_load_session_now(void)
{
	return clock_ns;
}

enum cn_load_sent cn_load_session_send(
	struct cn_load_session *s, enum cn_load_kind kind, uint64_t seq, uint32_t len)
{
	assert_true(s == NULL || s == &session);
	assert_int_equal(kind, CN_LOAD_DATA);
	assert_int_equal(seq, n_sent);
	assert_true(len >= opt.size_min && len <= opt.size_max);
	assert_true(seq < 1024);
	assert_true(len_of[seq] == 0 || len_of[seq] == len);
	len_of[seq] = len;
	if (room == 0) {
		return CN_LOAD_BUSY;
	}
	room--;
	n_sent++;
	return CN_LOAD_SENT;
}

static void begin(enum cn_load_mode mode)
{
	memset(&gen, 0, sizeof gen);
	opt = (struct cn_load_options){.mode = mode, .size_min = 64, .size_max = 64, .seed = 1};
	clock_ns = 1000;
	n_sent = 0;
	memset(len_of, 0, sizeof len_of);
	room = UINT64_MAX;
}

static void pump__flood_by_count__bursts_then_done(void **state)
{
	int bursts = 0;
	enum cn_load_next next;

	(void)state;
	begin(CN_LOAD_THROUGHPUT);
	opt.count = 150;
	cn_load_modes_start(&gen, &opt, clock_ns);
	while ((next = cn_load_modes_pump(&gen, NULL)) == CN_LOAD_NEXT_NOW) {
		bursts++;
	}
	assert_int_equal(next, CN_LOAD_NEXT_DONE);
	assert_int_equal(n_sent, 150);
	assert_int_equal(bursts, 2);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
}

static void pump__flood_of_long_messages__one_a_burst(void **state)
{
	(void)state;
	begin(CN_LOAD_THROUGHPUT);
	opt.size_min = opt.size_max = 1000000;
	opt.count = 3;
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_NOW);
	assert_int_equal(n_sent, 1);
}

static void pump__flood_by_time__done_when_over(void **state)
{
	(void)state;
	begin(CN_LOAD_INTEGRITY);
	opt.duration_ns = 500;
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_NOW);
	clock_ns += 499;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_NOW);
	clock_ns += 1;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_DONE);
}

static void pump__busy__same_seq_and_length_again(void **state)
{
	(void)state;
	begin(CN_LOAD_THROUGHPUT);
	opt.size_max = 10000;
	opt.count = 10;
	room = 3;
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_BUSY);
	assert_int_equal(n_sent, 3);
	assert_int_not_equal(len_of[3], 0); /* tried; the stub checks that it stays the same */
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_BUSY);
	room = 1;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_BUSY);
	assert_int_equal(n_sent, 4);
}

static void pump__latency__one_in_flight_timed_from_first_attempt(void **state)
{
	(void)state;
	begin(CN_LOAD_LATENCY);
	opt.count = 2;
	room = 0;
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_BUSY);
	clock_ns += 50;
	room = UINT64_MAX;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	assert_int_equal(n_sent, 1);
	cn_load_modes_delivered(&gen, 7, clock_ns); /* not the one in flight */
	assert_int_equal(gen.latency.count, 0);
	clock_ns += 50;
	cn_load_modes_delivered(&gen, 0, clock_ns);
	assert_int_equal(gen.latency.max, 100);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	clock_ns += 30;
	cn_load_modes_delivered(&gen, 1, clock_ns);
	assert_int_equal(gen.latency.min, 30);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_DONE);
	assert_int_equal(n_sent, 2);
}

static void pump__latency_with_pause__waits_untimed(void **state)
{
	(void)state;
	begin(CN_LOAD_LATENCY);
	opt.count = 2;
	opt.pause_ns = 500;
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	clock_ns += 30;
	cn_load_modes_delivered(&gen, 0, clock_ns);
	clock_ns += 499;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	assert_int_equal(n_sent, 1);
	assert_int_equal(gen.due_at, clock_ns + 1);
	clock_ns += 70; /* a late wake-up is not the daemon's latency */
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	assert_int_equal(n_sent, 2);
	assert_int_equal(gen.due_at, CN_NEVER); /* or the session would spin until the delivery */
	clock_ns += 40;
	cn_load_modes_delivered(&gen, 1, clock_ns);
	assert_int_equal(gen.latency.max, 40);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_DONE);
}

static void delivered__warmup__not_recorded(void **state)
{
	(void)state;
	begin(CN_LOAD_PINGPONG);
	opt.count = 3;
	opt.warmup = 2;
	cn_load_modes_start(&gen, &opt, clock_ns);
	for (uint64_t i = 0; i < 3; i++) {
		assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
		clock_ns += 10 + i;
		cn_load_modes_delivered(&gen, i, clock_ns);
	}
	assert_int_equal(gen.latency.count, 1);
	assert_int_equal(gen.latency.max, 12);
}

/* A stall of the daemon delays sends; their latency still counts from when they were due. */
static void pump__rate_with_stall__times_from_intended_send(void **state)
{
	(void)state;
	begin(CN_LOAD_RATE);
	opt.rate = 1e6; /* one each 1000 ns */
	opt.count = 4;
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	assert_int_equal(n_sent, 1);
	assert_int_equal(gen.due_at, clock_ns + 1000);
	clock_ns += 2500;
	room = 0;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_BUSY);
	clock_ns += 1000;
	room = UINT64_MAX;
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_DONE);
	assert_int_equal(n_sent, 4);
	for (uint64_t i = 1; i < 4; i++) {
		cn_load_modes_delivered(&gen, i, clock_ns);
	}
	assert_int_equal(gen.latency.max, 2500);
	assert_int_equal(gen.latency.min, 500);
}

static void pump__rate_by_time__as_many_as_fit(void **state)
{
	enum cn_load_next next = CN_LOAD_NEXT_WAIT;

	(void)state;
	begin(CN_LOAD_RATE);
	opt.rate = 1e6;
	opt.duration_ns = 10000;
	cn_load_modes_start(&gen, &opt, clock_ns);
	while (next != CN_LOAD_NEXT_DONE) {
		next = cn_load_modes_pump(&gen, NULL);
		clock_ns += 100;
	}
	assert_int_equal(n_sent, 10);
}

static void pump__receiver__waits(void **state)
{
	(void)state;
	begin(CN_LOAD_RECEIVE);
	cn_load_modes_start(&gen, &opt, clock_ns);
	assert_int_equal(cn_load_modes_pump(&gen, NULL), CN_LOAD_NEXT_WAIT);
	assert_int_equal(n_sent, 0);
}

#define N_ARRIVALS 1000u

/* Each message first meets a busy daemon, which must not draw it another time. */
static void arrivals_of(uint32_t member, cn_ns ret_due[N_ARRIVALS])
{
	begin(CN_LOAD_ARRIVALS);
	opt.rate = 1000;
	session.own_idx = member;
	cn_load_modes_start(&gen, &opt, clock_ns);
	for (uint32_t i = 0; i < N_ARRIVALS; i++) {
		assert_int_equal(cn_load_modes_pump(&gen, &session), CN_LOAD_NEXT_WAIT);
		assert_int_equal(n_sent, i);
		ret_due[i] = clock_ns = gen.due_at;
		room = 0;
		assert_int_equal(cn_load_modes_pump(&gen, &session), CN_LOAD_NEXT_BUSY);
		assert_int_equal(gen.arrival_at, ret_due[i]);
		room = 1;
	}
}

static void pump__arrivals__exponential_intervals_by_seed_and_member(void **state)
{
	static cn_ns due[N_ARRIVALS], again[N_ARRIVALS];
	uint32_t n_short = 0;
	uint32_t n_long = 0;

	(void)state;
	arrivals_of(0, due);
	for (uint32_t i = 1; i < N_ARRIVALS; i++) {
		n_short += due[i] - due[i - 1] < CN_US(100);
		n_long += due[i] - due[i - 1] > CN_MS(2);
	}
	/* Within three standard deviations of 1 s, of 9.5 % and of 13.5 %. */
	assert_in_range(due[N_ARRIVALS - 1], CN_MS(905), CN_MS(1095));
	assert_in_range(n_short, 67, 123);
	assert_in_range(n_long, 103, 167);
	arrivals_of(0, again);
	assert_memory_equal(due, again, sizeof due);
	arrivals_of(1, again);
	assert_int_not_equal(due[0], again[0]);
}

static void arrived__by_stamp__timed_late_or_early(void **state)
{
	struct cn_load_header h = {.kind = CN_LOAD_DATA, .stamp = CN_SEC(9)};

	(void)state;
	begin(CN_LOAD_ARRIVALS);
	cn_load_modes_arrived(&gen, &h, h.stamp + CN_LOAD_LATE);
	cn_load_modes_arrived(&gen, &h, h.stamp + CN_LOAD_LATE + 1);
	assert_int_equal(gen.latency.min, CN_LOAD_LATE);
	assert_int_equal(gen.n_late, 1);
	assert_int_equal(gen.early_ns, 0);
	h.kind = CN_LOAD_READY;
	cn_load_modes_arrived(&gen, &h, h.stamp - 70);
	cn_load_modes_arrived(&gen, &h, h.stamp - 5);
	assert_int_equal(gen.early_ns, 70);
	assert_int_equal(gen.latency.count, 2);
}

static void timed__each_mode__only_where_recorded(void **state)
{
	(void)state;
	assert_true(cn_load_modes_timed(CN_LOAD_LATENCY, false));
	assert_true(cn_load_modes_timed(CN_LOAD_RATE, false));
	assert_true(cn_load_modes_timed(CN_LOAD_PINGPONG, true));
	assert_false(cn_load_modes_timed(CN_LOAD_PINGPONG, false));
	assert_false(cn_load_modes_timed(CN_LOAD_LATENCY, true));
	assert_false(cn_load_modes_timed(CN_LOAD_THROUGHPUT, false));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pump__flood_by_count__bursts_then_done),
		cmocka_unit_test(pump__flood_of_long_messages__one_a_burst),
		cmocka_unit_test(pump__flood_by_time__done_when_over),
		cmocka_unit_test(pump__busy__same_seq_and_length_again),
		cmocka_unit_test(pump__latency__one_in_flight_timed_from_first_attempt),
		cmocka_unit_test(pump__latency_with_pause__waits_untimed),
		cmocka_unit_test(delivered__warmup__not_recorded),
		cmocka_unit_test(pump__rate_with_stall__times_from_intended_send),
		cmocka_unit_test(pump__rate_by_time__as_many_as_fit),
		cmocka_unit_test(pump__receiver__waits),
		cmocka_unit_test(pump__arrivals__exponential_intervals_by_seed_and_member),
		cmocka_unit_test(arrived__by_stamp__timed_late_or_early),
		cmocka_unit_test(timed__each_mode__only_where_recorded),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
