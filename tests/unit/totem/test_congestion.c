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

static void congestion__late_answers__it_takes_two_to_raise_the_base(void **state)
{
	struct cn_totem *t;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	cn_congestion_round(t, 17, CN_US(100), false);
	cn_congestion_round(t, 1, CN_MS(20), false);
	assert_in_range(t->congestion.round_base, 1, CN_US(100));
	cn_congestion_round(t, 1, CN_MS(10), false);
	assert_int_equal(t->congestion.round_base, CN_MS(10));
	assert_in_range(t->congestion.base_hop, CN_MS(5), CN_MS(6));
}

static void congestion__slow_hops__only_the_default_miss_count_falls(void **state)
{
	struct cn_totem *t;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	t->conf.miss_count_adapts = true;
	cn_congestion_round(t, 17, CN_US(100), false);
	assert_int_equal(cn_congestion_miss_count(t), 5);
	cn_congestion_round(t, 1, CN_MS(10), false);
	cn_congestion_round(t, 1, CN_MS(10), false);
	assert_int_equal(cn_congestion_miss_count(t), 2);
	t->conf.miss_count_adapts = false;
	assert_int_equal(cn_congestion_miss_count(t), 5);
}

/** Sends windows of which one frame in `every` is lost (0: none), until the state changes. */
static void until_next_state(struct cn_congestion_loss *l, uint32_t *seq, uint32_t every)
{
	const enum cn_congestion_loss_state from = l->state;

	for (uint32_t n = 0; l->state == from && n < 4000; n++) {
		*seq += 10;
		l->retransmits +=
			every != 0 && n % (every / 10 + 1) == 0 ? 10 / CN_MIN(every, 10u) : 0;
		(void)cn_congestion_loss_update(l, l->window, 200, *seq, *seq);
	}
}

static void congestion__loss_at_the_pipe__its_cause_decides_the_window(void **state)
{
	static const struct {
		uint32_t holding_every, trial_every;
		enum cn_congestion_loss_state state;
		uint32_t window;
	} cases[] = {
		{0, 0, CN_LOSS_DEEP, 200},     /* an outage */
		{20, 0, CN_LOSS_SHALLOW, 100}, /* a small buffer */
		{20, 20, CN_LOSS_DEEP, 512},   /* a bad cable */
		{20, 2, CN_LOSS_TRIAL, 17},    /* a buffer below the smallest window */
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		struct cn_congestion_loss l;
		uint32_t seq = 0;

		cn_congestion_loss_init(&l, 512, seq);
		l.least = CN_CONGESTION_VISIT;
		until_next_state(&l, &seq, 20);
		assert_int_equal(l.state, CN_LOSS_HOLDING);
		until_next_state(&l, &seq, cases[i].holding_every);
		if (l.state == CN_LOSS_TRIAL) {
			const uint32_t began = seq;

			until_next_state(&l, &seq, cases[i].trial_every);
			/* Evident loss ends the trial long before its 48 round trips. */
			assert_true(l.state != CN_LOSS_DEEP || seq - began < 24 * 17);
		}
		assert_int_equal(l.state, cases[i].state);
		assert_int_equal(l.window, cases[i].window);
	}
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
	t->ring->cbl = 1000;
	assert_int_equal(cn_congestion_visit(t, &tok, CN_US(150), 200), 17);
	tok.n_rtr = 0;
	assert_int_equal(cn_congestion_visit(t, &tok, CN_US(150), 200), 200);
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

/** A ring with the largest window, whose empty rotation takes 30 ms. */
static struct cn_totem *open_far(void)
{
	struct cn_totem *t;

	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	t->ring->limits.window_size = 512;
	cn_congestion_start(t);
	rotate(t, 1, CN_MS(30));
	rotate(t, 1, CN_MS(30));
	return t;
}

static void congestion__a_rotation_takes_three_bases__the_window_grows(void **state)
{
	struct cn_totem *t = open_far();

	(void)state;
	rotate(t, 60, CN_MS(90));
	rotate(t, 60, CN_MS(90));
	assert_in_range(stats(HOLDER)->congestion_window, 79, 80);
}

static void congestion__two_sites__a_round_has_the_base_of_a_rotation(void **state)
{
	struct cn_totem *t = open_far();

	(void)state;
	cn_congestion_round(t, 100, CN_MS(100), false);
	assert_in_range(stats(HOLDER)->congestion_window, 119, 120);
}

static void congestion__a_round_times_out__the_next_has_its_full_rate(void **state)
{
	struct cn_totem *t = open_far();

	(void)state;
	cn_congestion_round(t, 17, CN_SEC(2), true);
	cn_congestion_round(t, 100, CN_MS(100), false);
	assert_in_range(stats(HOLDER)->congestion_window, 119, 120);
}

static void congestion__a_visit_takes_seconds__the_window_falls_below_corosyncs(void **state)
{
	struct cn_totem *t = open_far();

	(void)state;
	for (uint32_t i = 0; i < 32; i++) {
		const uint32_t flight = (uint32_t)stats(HOLDER)->congestion_window;

		cn_congestion_round(t, flight, CN_MS(30) + flight * CN_MS(80), false);
	}
	assert_in_range(stats(HOLDER)->congestion_window, 4, 5);
}

static void congestion__a_member_announces_a_window__it_limits_one_visit(void **state)
{
	struct cn_totem *t;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	t->ring->limits.window_size = 512;
	cn_congestion_start(t);
	t->congestion.delay_window = 512;
	cn_congestion_hear(&t->congestion, 30u << CN_ANNOUNCED_WINDOW_SHIFT);
	assert_int_equal(cn_congestion_visit(t, &(struct cn_token){0}, 0, 100), 30);
	assert_int_equal(cn_congestion_visit(t, &(struct cn_token){0}, 0, 100), 100);
	/* A member with jumbo frames announces less than Corosync's visit. */
	cn_congestion_hear(&t->congestion, 4u << CN_ANNOUNCED_WINDOW_SHIFT);
	t->ring->cbl = 1000;
	assert_int_equal(cn_congestion_visit(t, &(struct cn_token){0}, 0, 100), 17);
}

/** @return the window of a holder that loses all of a round that exceeds `buffer` [bytes] */
static uint32_t window_behind(uint32_t frame_len, uint32_t buffer)
{
	struct cn_totem *t;

	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	t->conf.mcast_max = frame_len;
	for (uint32_t i = 0; i < 400; i++) {
		const uint32_t flight = (uint32_t)stats(HOLDER)->congestion_window;

		t->ring->stable = t->ring->high_seq += flight;
		t->congestion.loss.retransmits += flight - CN_MIN(flight, buffer / frame_len);
		cn_congestion_round(t, flight, CN_MS(1), false);
	}
	return t->congestion.loss.window;
}

static void congestion__jumbo_frames_overflow_a_buffer__the_window_fits_it(void **state)
{
	(void)state;
	assert_in_range(window_behind(8972, 65536), 4, 8);
}

static void congestion__a_sender_announces_a_longer_base__the_others_take_it(void **state)
{
	struct cn_totem *t, *other;
	uint32_t word;

	(void)state;
	open_announcing(CN_FEATURE_CONGESTION);
	t = node(HOLDER)->t;
	other = node(HOLDER + 1)->t;
	cn_congestion_round(other, 1, CN_US(100), false);
	cn_congestion_round(t, 1, CN_MS(80), false);
	cn_congestion_round(t, 1, CN_MS(80), false);
	memcpy(&word, t->head + offsetof(struct cn_wire_layout_mcast, node_id), sizeof word);
	cn_congestion_hear(&other->congestion, word);
	assert_in_range(other->congestion.base_hop, CN_MS(39), CN_MS(41));
}

/* With the name of a mutant and of a test, it runs that test with that fault. */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(congestion__answers_within_a_step__the_window_opens),
		TEST(congestion__late_answers__it_takes_two_to_raise_the_base),
		TEST(congestion__slow_hops__only_the_default_miss_count_falls),
		cmocka_unit_test(congestion__loss_at_the_pipe__its_cause_decides_the_window),
		TEST(congestion__a_rotation_takes_three_bases__the_window_grows),
		TEST(congestion__two_sites__a_round_has_the_base_of_a_rotation),
		TEST(congestion__a_round_times_out__the_next_has_its_full_rate),
		TEST(congestion__a_visit_takes_seconds__the_window_falls_below_corosyncs),
		TEST(congestion__a_member_announces_a_window__it_limits_one_visit),
		TEST(congestion__jumbo_frames_overflow_a_buffer__the_window_fits_it),
		TEST(congestion__a_sender_announces_a_longer_base__the_others_take_it),
		TEST(congestion__the_token_is_full_of_requests__a_visit_is_short),
		TEST(congestion__a_member_stalls_as_floods_start__the_growth_stays_bounded),
	};

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
