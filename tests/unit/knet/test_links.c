/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state and choice of the links to one node, and the search for a link's MTU, in virtual time.
 */
#include "dataplane/transport/knet/linkstate.h"
#include "dataplane/transport/knet/mtu.h"
#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
/* after the headers that it needs */
#include <cmocka.h>

#define INTERVAL CN_MS(500)
#define TIMEOUT  CN_MS(1000)
#define TICK     CN_US(100)

static struct cn_links_conf conf;
static struct cn_knet_linkstate s;
static cn_ns now;
static uint32_t n_pings;

static int setup(void **state)
{
	(void)state;
	conf = (struct cn_links_conf){0};
	for (uint32_t i = 0; i < 3; i++) {
		conf.link[i] = (struct cn_link_conf){.pong_count = 2,
			.precision = 8,
			.ping_interval_ns = INTERVAL,
			.ping_timeout_ns = TIMEOUT};
	}
	s = (struct cn_knet_linkstate){.configured = 0x7};
	cn_knet_linkstate_choose(&s, &conf);
	now = CN_SEC(1);
	return 0;
}

/** Lets time pass. The links of the set `working` answer at once. */
static void run(cn_ns span, uint32_t working, bool with_data)
{
	n_pings = 0;
	for (cn_ns end = now + span; now < end; now += TICK) {
		for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
			if (with_data && (s.chosen >> i & 1) != 0) {
				cn_knet_linkstate_on_data(&s, &conf, i, now);
			}
			if ((s.configured >> i & 1) == 0 || now < s.link[i].ping_at) {
				continue;
			}
			n_pings++;
			cn_knet_linkstate_on_due(&s, &conf, i, now);
			if ((working >> i & 1) != 0) {
				assert_true(cn_knet_linkstate_on_pong(
					&s, &conf, i, now, now + CN_US(50)));
			}
		}
	}
}

static uint32_t choice(enum cn_link_mode mode)
{
	conf.mode = mode;
	cn_knet_linkstate_choose(&s, &conf);
	return s.chosen;
}

static void linkstate_choose__each_mode__among_the_links_that_answer(void **state)
{
	(void)state;
	assert_int_equal(s.chosen, 0x7);
	run(TICK, 0x6, false);
	assert_int_equal(s.up, 0x6);
	assert_int_equal(choice(CN_LINK_ACTIVE), 0x6);
	assert_int_equal(choice(CN_LINK_RR), 0x6);
	assert_int_equal(choice(CN_LINK_PASSIVE), 0x2);
	conf.link[0].priority = 9;
	conf.link[2].priority = 5;
	assert_int_equal(choice(CN_LINK_PASSIVE), 0x4);
}

static void linkstate_on_due__a_ping_is_lost__repeated_and_the_link_stays_up(void **state)
{
	(void)state;
	s.configured = 0x1;
	conf.link[0].ping_timeout_ns = INTERVAL + CN_MS(1);
	run(INTERVAL, 0x1, true);
	assert_int_equal(n_pings, 1);
	run(TICK, 0, true);
	assert_int_equal(n_pings, 1);
	run(4 * INTERVAL, 0x1, true);
	assert_true(s.up == 0x1 && s.link[0].up_count == 1 && s.link[0].down_count == 0);
}

static void linkstate__link_with_data_fails__left_at_once_and_down_at_the_timeout(void **state)
{
	(void)state;
	run(CN_MS(100), 0x7, true);
	assert_in_range(n_pings, 12, 16);
	run(CN_MS(13), 0x6, true);
	assert_true(s.chosen == 0x2 && s.up == 0x7);
	run(TIMEOUT - CN_MS(30), 0x6, true);
	assert_int_equal(s.up, 0x7);
	run(INTERVAL / 2, 0x6, true);
	assert_true(s.up == 0x6 && s.link[0].down_count == 1);

	run(2 * INTERVAL, 0x7, true);
	assert_true(s.link[0].pongs == 2 && s.up == 0x6 && s.chosen == 0x2);
	run(INTERVAL, 0x7, true);
	assert_true(s.up == 0x7 && s.chosen == 0x1);
}

static void linkstate__only_a_link_that_flapped_answers__it_carries_the_data(void **state)
{
	(void)state;
	s.configured = 0x3;
	run(CN_MS(1), 0x3, true);
	run(2 * TIMEOUT, 0x2, true);
	assert_int_equal(s.up, 0x2);
	run(CN_MS(13), 0x1, true);
	assert_int_equal(s.chosen, 0x1);
}

static void linkstate_on_pong__first_on_a_link__the_silent_ones_are_pinged_again(void **state)
{
	(void)state;
	run(TICK, 0, false);
	assert_true(cn_knet_linkstate_on_pong(&s, &conf, 0, now, now));
	run(TICK, 0x7, false);
	assert_int_equal(s.up, 0x7);
}

static void linkstate__the_node_stalls__no_change_of_links_until_the_timeout(void **state)
{
	(void)state;
	run(CN_MS(100), 0x7, true);
	run(TIMEOUT / 2, 0, true);
	assert_true(s.chosen == 0x1 && s.up == 0x7);
	assert_in_range(n_pings, 3, 50);
	run(TIMEOUT, 0, true);
	assert_true(s.chosen == 0x7 && s.up == 0);

	cn_knet_linkstate_on_ping(&s, 1);
	run(CN_KNET_CHECK_INTERVAL + TICK, 0x7, false);
	assert_true((s.up & 0x2) != 0);
}

/** Link 0 answers for `on` of every 40 ms, and the others always. */
static void run_lossy(cn_ns span, cn_ns on)
{
	for (cn_ns end = now + span; now < end;) {
		run(on, 0x7, true);
		run(CN_MS(40) - on, 0x6, true);
	}
}

static void linkstate__link_loses_pings_repeatedly__held_down_until_it_is_clean(void **state)
{
	(void)state;
	run_lossy(CN_SEC(2), CN_MS(15));
	for (uint32_t i = 0; i < 250; i++) {
		run_lossy(CN_MS(40), CN_MS(15));
		assert_true(s.link[0].loss.lossy && s.chosen == 0x2);
	}
	assert_in_range(cn_knet_loss_percent(&s.link[0].loss, CN_KNET_LOSS_HISTORY), 30, 80);
	run(CN_SEC(5), 0x7, true);
	assert_int_equal(s.chosen, 0x2);
	run(CN_SEC(6), 0x7, true);
	assert_true(!s.link[0].loss.lossy && s.chosen == 0x1);
	assert_int_equal(cn_knet_loss_percent(&s.link[0].loss, CN_KNET_LOSS_HISTORY), 0);
}

static void linkstate__only_a_lossy_link_answers__it_carries_the_data(void **state)
{
	(void)state;
	s.configured = 0x3;
	run_lossy(CN_SEC(2), CN_MS(15));
	assert_true(s.link[0].loss.lossy && s.chosen == 0x2);
	run(CN_MS(13), 0x1, true);
	assert_int_equal(s.chosen, 0x1);
}

static void loss__late_pongs_an_outage_or_restarts__not_lossy(void **state)
{
	struct cn_knet_loss l = {0};
	cn_ns at = 1;

	(void)state;
	for (uint32_t round = 0; round < 10; round++, at += 8) {
		for (uint32_t i = 0; i < 8; i++) {
			cn_knet_loss_on_ping(&l);
		}
		/* A stalled node answers them all in the end; a new daemon only the last. */
		if (round % 2 != 0) {
			cn_knet_loss_on_restart(&l);
		}
		for (uint32_t i = round % 2 != 0 ? 7 : 0; i < 8; i++) {
			cn_knet_loss_on_pong(&l, at + i, at + 7);
		}
	}
	assert_true(l.penalty == 0 && l.lost == 0);
	for (uint32_t i = 0; i < 1000; i++) {
		cn_knet_loss_on_ping(&l);
	}
	cn_knet_loss_on_pong(&l, at, at);
	assert_true(!l.lossy && l.lost == 0x2);
}

static void linkstate_on_pong__too_slow_or_from_the_future__does_not_count(void **state)
{
	(void)state;
	now = CN_SEC(9);
	assert_false(cn_knet_linkstate_on_pong(&s, &conf, 0, now + 1, now));
	assert_false(cn_knet_linkstate_on_pong(&s, &conf, 0, now - TIMEOUT - 1, now));
	assert_int_equal(s.up, 0);
	assert_true(cn_knet_linkstate_on_pong(&s, &conf, 0, now - 400, now));
	assert_true(cn_knet_linkstate_on_pong(&s, &conf, 0, now - 200, now));
	assert_true(s.link[0].mean_ns == 300 && s.link[0].mean_min_ns == 300);
	assert_true(s.link[0].mean_max_ns == 400 && s.link[0].n_samples == 2);
}

/** One search of a path that carries so much; 0: not even the short probes. */
static enum cn_knet_mtu_step search(struct cn_knet_mtu *m, uint32_t carries)
{
	enum cn_knet_mtu_step step = cn_knet_mtu_on_due(m, 1472, CN_MS(4), now);

	while (step == CN_KNET_MTU_PROBE) {
		uint16_t id = m->id;

		assert_true(m->found != 0 || cn_knet_mtu_proven(m) <= carries);
		if (carries == 0) {
			now = m->due_at;
			step = cn_knet_mtu_on_due(m, 1472, CN_MS(4), now);
		} else if (m->search.len > carries) {
			step = cn_knet_mtu_on_reply(m, id + 1, now);
		} else {
			step = cn_knet_mtu_on_reply(m, id, now);
			assert_int_equal(cn_knet_mtu_on_reply(m, id + 1, now), CN_KNET_MTU_WAIT);
		}
	}
	return step;
}

static void mtu__path_narrows_and_widens__found_without_a_timeout(void **state)
{
	static const uint32_t paths[] = {972, 1472, 1471, 600, 600, 1372, 9000};
	struct cn_knet_mtu m = {.id = UINT16_MAX - 9};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(paths); i++) {
		assert_int_equal(search(&m, paths[i]), CN_KNET_MTU_DONE);
		assert_int_equal(cn_knet_mtu_proven(&m), CN_MIN(paths[i], 1472U));
	}
	assert_int_equal(now, CN_SEC(1));
}

static void mtu__no_long_probe_or_none_at_all_is_answered__the_last_result_stays(void **state)
{
	struct cn_knet_mtu m = {0};

	(void)state;
	assert_int_equal(search(&m, 0), CN_KNET_MTU_FAILED);
	assert_int_equal(cn_knet_mtu_proven(&m), 0);
	assert_int_equal(search(&m, 972), CN_KNET_MTU_DONE);
	assert_int_equal(search(&m, 0), CN_KNET_MTU_FAILED);
	assert_int_equal(search(&m, 50), CN_KNET_MTU_FAILED);
	assert_int_equal(cn_knet_mtu_proven(&m), 972);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup(name, setup)
	const struct CMUnitTest tests[] = {
		CASE(linkstate_choose__each_mode__among_the_links_that_answer),
		CASE(linkstate_on_due__a_ping_is_lost__repeated_and_the_link_stays_up),
		CASE(linkstate__link_with_data_fails__left_at_once_and_down_at_the_timeout),
		CASE(linkstate__only_a_link_that_flapped_answers__it_carries_the_data),
		CASE(linkstate_on_pong__first_on_a_link__the_silent_ones_are_pinged_again),
		CASE(linkstate__the_node_stalls__no_change_of_links_until_the_timeout),
		CASE(linkstate__link_loses_pings_repeatedly__held_down_until_it_is_clean),
		CASE(linkstate__only_a_lossy_link_answers__it_carries_the_data),
		CASE(loss__late_pongs_an_outage_or_restarts__not_lossy),
		CASE(linkstate_on_pong__too_slow_or_from_the_future__does_not_count),
		CASE(mtu__path_narrows_and_widens__found_without_a_timeout),
		CASE(mtu__no_long_probe_or_none_at_all_is_answered__the_last_result_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
