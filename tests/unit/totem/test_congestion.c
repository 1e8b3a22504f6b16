/* SPDX-License-Identifier: BSD-3-Clause */
/* The congestion window, from round trips that are chosen by hand. */
#include "dataplane/totem/congestion.h"
#include "tests/sim/mutants.h"
#include "tests/unit/totem/park_bed.h"

/* A peer on the same CPU answers before the holder reads the clock again. */
static void congestion__answers_within_a_step__the_window_opens(void **state)
{
	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	assert_int_equal(stats(HOLDER)->congestion_window, 17);
	cn_congestion_round(node(HOLDER)->t, 17, 0, false);
	assert_int_equal(stats(HOLDER)->congestion_window, 34);
	assert_ring_works();
}

/** Rounds that find the path empty, after one behind a flood on a LAN. */
static void measure_base(uint32_t n_rounds, cn_ns rtt)
{
	cn_congestion_round(node(HOLDER)->t, 17, CN_US(100), false);
	while (n_rounds-- != 0) {
		cn_congestion_round(node(HOLDER)->t, 1, rtt, false);
	}
}

static void congestion__late_answers__only_many_or_for_long_make_a_long_path(void **state)
{
	static const struct {
		uint32_t n_rounds, rtt_ms;
		bool is_long;
	} cases[] = {{7, 10, false}, {8, 10, true}, {1, 500, false}, {2, 45, false}, {2, 55, true}};

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		measure_base(cases[i].n_rounds, CN_MS(cases[i].rtt_ms));
		assert_int_equal(stats(HOLDER)->congestion_long_path, cases[i].is_long);
	}
}

static void congestion__late_answers_that_vary__make_no_long_path(void **state)
{
	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	for (uint32_t i = 0; i < 64; i++) {
		cn_congestion_round(node(HOLDER)->t, 1, CN_MS(4 + i % 3 * 4), false);
		assert_int_equal(stats(HOLDER)->congestion_long_path, 0);
	}
}

static void congestion__a_long_path_ends__the_window_starts_small(void **state)
{
	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	measure_base(8, CN_MS(10));
	assert_int_equal(stats(HOLDER)->congestion_window, node(HOLDER)->ring->limits.window_size);
	cn_congestion_round(node(HOLDER)->t, 1, CN_US(100), false);
	assert_int_equal(stats(HOLDER)->congestion_long_path, 0);
	assert_int_equal(stats(HOLDER)->congestion_window, 17);
}

static void congestion__a_flood_finds_its_path_long__the_window_doubles(void **state)
{
	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	node(HOLDER)->ring->cbl = 1000;
	cn_congestion_round(node(HOLDER)->t, 2, CN_US(100), false);
	for (uint32_t i = 0; i < 8; i++) {
		assert_int_equal(stats(HOLDER)->congestion_window, 17);
		cn_congestion_round(node(HOLDER)->t, 1, CN_MS(10), false);
	}
	assert_int_equal(stats(HOLDER)->congestion_window, 34);
}

static void congestion__an_overflowed_path_becomes_very_long__the_window_is_fixed(void **state)
{
	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	measure_base(8, CN_MS(4));
	assert_int_equal(stats(HOLDER)->congestion_long_path, 1);
	node(HOLDER)->t->congestion.loss.retransmits = node(HOLDER)->ring->limits.window_size;
	cn_congestion_round(node(HOLDER)->t, 100, CN_MS(4), false);
	assert_int_equal(stats(HOLDER)->congestion_long_path, 0);
	for (uint32_t i = 0; i < 8; i++) {
		cn_congestion_round(node(HOLDER)->t, 1, CN_MS(20), false);
	}
	assert_int_equal(stats(HOLDER)->congestion_long_path, 1);
}

static void congestion__the_token_is_full_of_requests__a_visit_is_short(void **state)
{
	struct cn_token tok = {.token_seq = 30};
	struct cn_totem *t;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	t->ring->limits.window_size = 512;
	cn_congestion_start(t);
	for (uint32_t flight = 17; flight < 200; flight *= 2) {
		cn_congestion_round(t, flight, CN_US(100), false);
	}
	tok.seq = t->ring->sent_seq;
	tok.n_rtr = CN_WIRE_RTR_MAX;
	assert_int_equal(cn_congestion_visit(t, &tok, CN_US(150), 200), 200);
	t->congestion.loss.window = 150;
	assert_int_equal(cn_congestion_visit(t, &tok, CN_US(150), 200), 51);
	tok.n_rtr = 0;
	assert_int_equal(cn_congestion_visit(t, &tok, CN_US(150), 200), 150);
}

static void rotate(struct cn_totem *t, uint32_t flight, cn_ns rtt)
{
	const struct cn_token tok = {
		.token_seq = 30, .seq = t->ring->sent_seq + flight, .fcc = t->ring->trc + flight};

	(void)cn_congestion_visit(t, &tok, rtt, 0);
}

static void congestion__a_member_stalls_as_floods_start__the_growth_stays_bounded(void **state)
{
	struct cn_totem *t;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	t->ring->limits.window_size = 512;
	cn_congestion_start(t);
	rotate(t, 1, CN_MS(2));
	rotate(t, 1, CN_MS(2));
	rotate(t, 50, CN_MS(8));
	rotate(t, 100, CN_MS(2));
	rotate(t, 100, CN_MS(2));
	assert_int_equal(stats(HOLDER)->congestion_window, 128);
}

static void congestion__a_member_announces_a_window__it_limits_one_visit(void **state)
{
	struct cn_totem *t;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	cn_congestion_hear(&t->congestion, 4u << CN_ANNOUNCED_WINDOW_SHIFT);
	assert_int_equal(cn_congestion_visit(t, &(struct cn_token){0}, 0, 10), 4);
	assert_int_equal(cn_congestion_visit(t, &(struct cn_token){0}, 0, 10), 10);
}

/* With the name of a mutant and of a test, it runs that test with that fault. */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(congestion__answers_within_a_step__the_window_opens),
		TEST(congestion__late_answers__only_many_or_for_long_make_a_long_path),
		TEST(congestion__late_answers_that_vary__make_no_long_path),
		TEST(congestion__a_flood_finds_its_path_long__the_window_doubles),
		TEST(congestion__a_long_path_ends__the_window_starts_small),
		TEST(congestion__a_member_announces_a_window__it_limits_one_visit),
		TEST(congestion__the_token_is_full_of_requests__a_visit_is_short),
		TEST(congestion__a_member_stalls_as_floods_start__the_growth_stays_bounded),
		TEST(congestion__an_overflowed_path_becomes_very_long__the_window_is_fixed),
	};

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
