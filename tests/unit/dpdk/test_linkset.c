/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The choice of links: two links, three nodes of which this one is node 0, a switching time of 10.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/linkset.h"

#define SWITCH  10u
#define SILENCE (CN_LINKSET_SILENCE * SWITCH)
#define N_NODES 3u

static struct cn_linkset ls;

static void start(bool active)
{
	cn_linkset_init(&ls, 2, active, SWITCH);
	cn_linkset_nodes(&ls, N_NODES);
}

/** All members announced links, at 100. */
static void start_chosen(bool active)
{
	start(active);
	cn_linkset_enter(&ls, CN_LINKSET_CHOSEN, 100);
}

/** A node is heard on a link, as it answers a question. */
static void answer(uint32_t link, uint32_t node, cn_ns when)
{
	cn_linkset_heard(&ls, link, node, when);
	cn_linkset_answered(&ls, link, node, when);
}

static void forget(uint32_t link, uint32_t node, cn_ns when)
{
	ls.link[link].heard[node] = when;
	ls.link[link].answered[node] = when;
}

/** Both other nodes answer on the links of a mask. */
static void hear(uint32_t mask, cn_ns when)
{
	for (uint32_t i = 0; i < 2; i++) {
		for (uint32_t k = 1; k < N_NODES && (mask & 1u << i) != 0; k++) {
			answer(i, k, when);
		}
	}
}

static void mask__nobody_announced__link_0_alone(void **state)
{
	(void)state;
	for (int active = 0; active <= 1; active++) {
		start(active != 0);
		assert_int_equal(cn_linkset_mask(&ls, false), 1);
		assert_int_equal(cn_linkset_mask(&ls, true), 1);
		cn_linkset_device(&ls, 0, false);
		assert_int_equal(cn_linkset_mask(&ls, false), 1);
		/* A lost ring of such members makes no difference. */
		cn_linkset_enter(&ls, CN_LINKSET_EVERY, 5);
		assert_int_equal(cn_linkset_mask(&ls, true), 1);
	}
}

static void mask__heard_on_link_1__every_link(void **state)
{
	(void)state;
	start(false);
	cn_linkset_met(&ls, 1);
	assert_int_equal(ls.phase, CN_LINKSET_EVERY);
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
	cn_linkset_enter(&ls, CN_LINKSET_FIRST, 5); /* and the ring knows better */
	cn_linkset_met(&ls, CN_MS(10));             /* from a member that is not that far yet */
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
	cn_linkset_met(&ls, CN_SEC(2));
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
}

static void mask__ring_lost_after_all_announced__every_link(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_met(&ls, 150); /* says nothing new */
	assert_int_equal(ls.phase, CN_LINKSET_CHOSEN);
	cn_linkset_enter(&ls, CN_LINKSET_EVERY, 200);
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
	assert_int_equal(cn_linkset_tick(&ls, 300), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
}

static void mask__by_mode__one_or_both(void **state)
{
	(void)state;
	start_chosen(false);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
	assert_int_equal(cn_linkset_mask(&ls, true), 3);
	start_chosen(true);
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
}

static void device__down__the_other_link(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_device(&ls, 0, false);
	assert_int_equal(cn_linkset_mask(&ls, false), 2);
	cn_linkset_device(&ls, 1, false); /* what is there to lose? */
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
	cn_linkset_device(&ls, 0, true);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
}

static void tick__silent_while_heard_elsewhere__down_until_heard(void **state)
{
	(void)state;
	start_chosen(false);
	for (cn_ns t = 110; t <= 100 + SILENCE; t += SWITCH) {
		hear(2, t);
		assert_int_equal(cn_linkset_tick(&ls, t), 0);
		assert_false(ls.link[0].silent);
	}
	hear(2, 101 + SILENCE);
	assert_int_equal(cn_linkset_tick(&ls, 101 + SILENCE), 0);
	assert_true(ls.link[0].silent);
	assert_int_equal(cn_linkset_mask(&ls, false), 2);
	hear(1, 105 + SILENCE);
	assert_int_equal(cn_linkset_tick(&ls, 106 + SILENCE), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
}

static void tick__one_of_two_nodes_silent_there__down(void **state)
{
	cn_ns t = 101 + SILENCE;

	(void)state;
	start_chosen(true);
	hear(3, t);
	forget(1, 2, 100); /* node 2 only on link 0 */
	assert_int_equal(cn_linkset_tick(&ls, t), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
}

static void tick__dead_or_paused_node__says_nothing_of_a_link(void **state)
{
	cn_ns t = 200 + SILENCE;

	(void)state;
	start_chosen(true);
	hear(3, t);
	forget(0, 2, 100);
	forget(1, 2, 190); /* heard later here, but not lately */
	assert_true(cn_linkset_is_alive(&ls, 1, t));
	assert_false(cn_linkset_is_alive(&ls, 2, t + SWITCH));
	assert_int_equal(cn_linkset_tick(&ls, t + SWITCH), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
	/* Ourselves we never hear. */
	forget(0, 0, 0);
	forget(1, 0, 0);
	assert_false(cn_linkset_is_alive(&ls, 0, t));
}

static void tick__each_link_silent_for_somebody__both(void **state)
{
	cn_ns t = 101 + SILENCE;

	(void)state;
	start_chosen(false);
	answer(0, 1, t);
	answer(1, 2, t);
	assert_int_equal(cn_linkset_tick(&ls, t), 0);
	assert_true(ls.link[0].silent && ls.link[1].silent);
	assert_int_equal(cn_linkset_mask(&ls, false), 3);
}

/** What we send on link 0 is lost: the others are heard there, as they ask us, but never answer. */
static void tick__heard_but_no_answer__down_until_it_comes(void **state)
{
	cn_ns t = 110;

	(void)state;
	start_chosen(false);
	for (; t <= 200; t += SWITCH) {
		hear(2, t);
		cn_linkset_heard(&ls, 0, 1, t + 1);
		cn_linkset_heard(&ls, 0, 2, t + 1);
		assert_int_equal(cn_linkset_tick(&ls, t + 2), 0);
		assert_int_equal(cn_linkset_mask(&ls, false), t <= 100 + SILENCE ? 1 : 2);
	}
	hear(1, t);
	assert_int_equal(cn_linkset_tick(&ls, t), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
}

/** A look at a time: what is to be repeated, then who is asked. */
static uint32_t look(cn_ns now, uint32_t asked)
{
	uint32_t repeat = cn_linkset_tick(&ls, now);

	assert_int_equal(cn_linkset_ask(&ls, now), asked);
	return repeat;
}

static void token__no_echo__repeated_once_on_the_other_link(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(201, CN_NODES_MAX), 0);
	assert_int_equal(look(204, 1), 0);
	hear(2, 205); /* node 1 is heard elsewhere, and others here */
	answer(0, 2, 205);
	assert_int_equal(look(209, 1), 0);
	assert_int_equal(look(210, CN_NODES_MAX), 2);
	assert_int_equal(ls.link[0].repeats, 1);
	assert_int_equal(ls.link[1].repeats, 0);
	/* The next round does not lose its token there, too. */
	assert_int_equal(cn_linkset_mask(&ls, false), 2);
	assert_int_equal(look(230, CN_NODES_MAX), 0);
	/* Others are heard there; but the token was for node 1. */
	answer(0, 2, 231);
	assert_int_equal(cn_linkset_tick(&ls, 232), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 2);
	answer(0, 1, 233);
	assert_int_equal(cn_linkset_tick(&ls, 234), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
}

static void token__who_has_it_only_asks__repeated_on_the_other_link(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(204, 1), 0);
	cn_linkset_heard(&ls, 0, 1, 205);
	assert_int_equal(look(210, CN_NODES_MAX), 2);
	cn_linkset_heard(&ls, 0, 1, 215);
	assert_int_equal(cn_linkset_tick(&ls, 216), 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 2); /* still suspect */
}

/** The representative holds an idle ring's token for much longer than a switching time. */
static void token__held_by_who_answers__not_repeated(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(204, 1), 0);
	answer(0, 1, 205);
	for (cn_ns t = 206; t < 400; t += 3) {
		assert_int_equal(look(t, CN_NODES_MAX), 0);
		hear(3, t);
	}
	assert_int_equal(ls.link[0].repeats, 0);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
}

static void token__looked_at_late__still_time_to_answer(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(230, 1), 0);
	assert_int_equal(look(234, 1), 0);
	assert_int_equal(look(235, CN_NODES_MAX), 2);
}

static void token__echo__waits_from_there_on(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	cn_linkset_progress(&ls, 195); /* seen late, and from before */
	cn_linkset_progress(&ls, 206);
	assert_int_equal(look(207, CN_NODES_MAX), 0);
	assert_int_equal(look(210, 1), 0);
	assert_int_equal(look(215, 1), 0);
	assert_int_equal(look(216, CN_NODES_MAX), 2);
}

static void token__lost_on_the_second_link__back_to_the_first(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(204, 1), 0);
	assert_int_equal(look(210, CN_NODES_MAX), 2);
	cn_linkset_token(&ls, 1, 211);
	assert_int_equal(look(214, 1), 0);
	assert_int_equal(look(221, CN_NODES_MAX), 1);
	assert_int_equal(cn_linkset_mask(&ls, false), 3); /* both are suspect */
}

static void token__active__went_everywhere_already(void **state)
{
	(void)state;
	start_chosen(true);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(204, CN_NODES_MAX), 0);
	assert_int_equal(look(250, CN_NODES_MAX), 0);
	assert_int_equal(ls.link[0].repeats, 0);
}

static void token__before_all_announced__not_repeated(void **state)
{
	(void)state;
	start(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(cn_linkset_tick(&ls, 250), 0);
	cn_linkset_enter(&ls, CN_LINKSET_CHOSEN, 260);
	assert_int_equal(cn_linkset_tick(&ls, 300), 0); /* nor later */
}

static void nodes__replaced__nothing_known(void **state)
{
	(void)state;
	start_chosen(false);
	cn_linkset_token(&ls, 1, 200);
	assert_int_equal(look(204, 1), 0);
	assert_int_equal(look(210, CN_NODES_MAX), 2);
	cn_linkset_nodes(&ls, 2);
	assert_int_equal(cn_linkset_mask(&ls, false), 1);
	assert_false(cn_linkset_is_alive(&ls, 1, 211));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(mask__nobody_announced__link_0_alone),
		cmocka_unit_test(mask__heard_on_link_1__every_link),
		cmocka_unit_test(mask__ring_lost_after_all_announced__every_link),
		cmocka_unit_test(mask__by_mode__one_or_both),
		cmocka_unit_test(device__down__the_other_link),
		cmocka_unit_test(tick__silent_while_heard_elsewhere__down_until_heard),
		cmocka_unit_test(tick__one_of_two_nodes_silent_there__down),
		cmocka_unit_test(tick__dead_or_paused_node__says_nothing_of_a_link),
		cmocka_unit_test(tick__each_link_silent_for_somebody__both),
		cmocka_unit_test(tick__heard_but_no_answer__down_until_it_comes),
		cmocka_unit_test(token__no_echo__repeated_once_on_the_other_link),
		cmocka_unit_test(token__who_has_it_only_asks__repeated_on_the_other_link),
		cmocka_unit_test(token__held_by_who_answers__not_repeated),
		cmocka_unit_test(token__looked_at_late__still_time_to_answer),
		cmocka_unit_test(token__echo__waits_from_there_on),
		cmocka_unit_test(token__lost_on_the_second_link__back_to_the_first),
		cmocka_unit_test(token__active__went_everywhere_already),
		cmocka_unit_test(token__before_all_announced__not_repeated),
		cmocka_unit_test(nodes__replaced__nothing_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
