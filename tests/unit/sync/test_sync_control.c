/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Engines of the control plane in a synchronisation: what they are told, and that their barrier
 * waits for them.
 */
#include "dataplane/sync/sync.h"

#include "tests/unit/sync/bed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static void sync__control_plane_engine__barrier_waits_for_it(void **state)
{
	(void)state;
	bed_open(4, false);
	bed_change(8, 1, 0);
	bed_send_all();
	bed_list(1, 0x80);
	for (uint32_t k = 0; k < 2; k++) {
		bed_send_all();
		bed_barrier(1);
	}
	bed_clear();
	bed_send_all();
	bed_expect("");
	assert_true(cn_sync_backlog(bed_sync) != 0); /* the token goes round meanwhile */
	bed_far_states = 2;
	bed_send_all();
	bed_expect("send state 7.71\nsend state 7.71\n");
	bed_far_done = true;
	bed_send_all();
	bed_expect("send barrier 1.8 0\n");
	bed_barrier(1);
	assert_false(cn_sync_running(bed_sync));
	assert_null(cn_sync_next(bed_sync));
}

static void sync__control_plane_engine__told_everything_at_its_place(void **state)
{
	(void)state;
	bed_open(4, false);
	bed_hear = true;
	bed_far_done = true;
	bed_change(8, 1, 0);
	bed_send_all();
	bed_list(1, 0x80);
	for (uint32_t k = 0; k < 2; k++) {
		bed_send_all();
		bed_barrier(1);
	}
	bed_send_all();
	bed_clear();
	bed_barrier(1);
	bed_expect("forward activate 7\ndone: window 50, 17 a visit, features 0\ngate open\n"
		   "plain: has ended\ntwo: has ended\nfive: has ended\nforward done 0\n");
	bed_change(12, 2, 1);
	bed_expect("forward transitional 0: 1.12, 1 members, 0 with us\n"
		   "gate closed\nplain: runs\ntwo: runs\nfive: runs\n"
		   "forward regular 0: 1.12, 2 members, 1 with us\n"
		   "two: init 1.12 of 1 2 with 1\nfive: init 1.12 of 1 2 with 1\n");
}

/** Messages of our own service: one for the control plane itself, the rest for nobody. */
static void sync__question_among_coronet_nodes__forwarded(void **state)
{
	(void)state;
	bed_open(4, false);
	bed_hear = true;
	bed_service(2, 40, 2, 4);
	bed_expect("forward message 40: fn 2 of 2\n");
	bed_service(2, 40, 3, 4);
	bed_expect("");
	assert_int_equal(cn_sync_stats(bed_sync)->unknown_service, 1);
}

static void sync_limits__other_ones__from_the_next_synchronisation_on(void **state)
{
	struct cn_limits limits = {.window_size = 80, .max_messages = 30};

	(void)state;
	bed_open(1, false);
	cn_sync_limits(bed_sync, &limits, CN_SYNC_FIXED_WINDOW | CN_SYNC_FIXED_MESSAGES);
	bed_change(8, 2, 1);
	bed_complete(2, 0, 0);
	assert_non_null(strstr(bed_text, "done: window 80, 30 a visit"));
	bed_clear();
}

static void sync__control_plane_state_half_in_frames_when_interrupted__sent_for_its_owner(
	void **state)
{
	(void)state;
	bed_open(4, false);
	bed_change(8, 1, 0);
	bed_send_all();
	bed_list(1, 0x80);
	for (uint32_t k = 0; k < 2; k++) {
		bed_send_all();
		bed_barrier(1);
	}
	bed_far_states = 1;
	assert_non_null(cn_sync_next(bed_sync));
	bed_change(12, 1, 1);
	cn_sync_sent(bed_sync);
	assert_int_equal(bed_far_states, 0);
	assert_true(bed_send_one()); /* the list of the new ring */
}

/** All lists of a ring of two are there, and both announcements; ours says what is asked for. */
static void early_lists(uint64_t features)
{
	bed_open(5, false);
	bed_hear = true;
	bed_change(8, 2, 0);
	bed_clear();
	bed_far_states = 1;
	bed_send_all();
	bed_expect("send list 1.8 a4\nsend announcement 3 400 300\nsend state 7.104\n");
	bed_announce(1, 4, 400, 300);
	bed_announce(2, features, 400, 300);
	bed_announce(2, features, 400, 300); /* only the first counts, and is passed on */
	bed_expect("forward message 40: fn 0 of 1\nforward message 40: fn 0 of 2\n");
	bed_list(1, 0xa4);
	bed_list(2, 0xa4);
}

static void sync__own_service__settled_ahead_of_first_barrier(void **state)
{
	(void)state;
	bed_open(5, false);
	bed_hear = true;
	bed_change(8, 2, 0);
	assert_non_null(strstr(bed_text, "forward process 40, turn 104\n"));
	bed_close(NULL);
	early_lists(4);
	bed_send_all();
	bed_expect(""); /* the engine is not done yet */
	assert_true(cn_sync_backlog(bed_sync) != 0);
	assert_int_equal(cn_sync_waits_for(bed_sync).service, CN_SERVICE_CORONET);
	assert_int_equal(cn_sync_waits_for(bed_sync).silent[0], 3);
	bed_service(2, 40, 1, 8);
	bed_expect("forward message 40: fn 1 of 2\n");
	assert_int_equal(cn_sync_waits_for(bed_sync).silent[0], 1);
	bed_far_done = true;
	bed_send_all();
	bed_expect("send barrier 1.8 0\n");
	assert_int_equal(cn_sync_waits_for(bed_sync).service, 2);
	assert_int_equal(cn_sync_waits_for(bed_sync).silent[0], 3);
	bed_barrier(1);
	bed_expect("");
	assert_int_equal(cn_sync_waits_for(bed_sync).silent[0], 2);
	assert_int_equal(cn_sync_waits_for(bed_sync).plain[0], 0);
	bed_barrier(2);
	bed_expect("forward activate 40\ntwo: activate\n");
}

/** Our own turn is over; node 2 sends a large table ahead of its barrier. */
static void sync__own_service_of_another_takes_long__each_message_is_progress(void **state)
{
	struct cn_sync_wait before;
	struct cn_sync_wait after;

	(void)state;
	early_lists(4);
	bed_service(2, 40, 1, 8);
	bed_far_done = true;
	bed_send_all();
	bed_barrier(1);
	for (unsigned i = 0; i < 3; i++) {
		before = cn_sync_waits_for(bed_sync);
		assert_int_equal(before.silent[0], 2);
		bed_service(2, 40, 1, 8);
		after = cn_sync_waits_for(bed_sync);
		assert_memory_not_equal(&before, &after, sizeof before);
	}
	bed_barrier(2);
	before = cn_sync_waits_for(bed_sync);
	bed_service(2, 40, 1, 8); /* too late to be of any use */
	after = cn_sync_waits_for(bed_sync);
	assert_memory_equal(&before, &after, sizeof before);
}

static void sync__member_without_own_service__nobody_waits_and_nothing_is_activated(void **state)
{
	(void)state;
	early_lists(3);
	bed_expect("");
	bed_send_all();
	bed_expect("send barrier 1.8 0\n");
	bed_barrier(1);
	bed_barrier(2);
	bed_expect("two: activate\n");
}

static void sync__member_that_announces_nothing__its_barrier_ends_the_turn(void **state)
{
	(void)state;
	bed_open(5, false);
	bed_change(8, 2, 0);
	bed_send_all();
	bed_announce(1, 4, 400, 300);
	bed_list(1, 0xa4);
	bed_list(2, 0xa4);
	bed_clear();
	bed_send_all();
	bed_expect("");
	bed_barrier(2);
	bed_send_all();
	bed_expect("send barrier 1.8 0\n");
	bed_barrier(1);
	bed_expect("two: activate\n");
}

static void sync__first_service_on_the_control_plane__its_turn_follows_our_own(void **state)
{
	struct bed_engine two = bed_engines[1];

	(void)state;
	bed_engines[1].engine.plane = CN_PLANE_CONTROL;
	early_lists(4);
	bed_expect("");
	bed_far_done = true;
	assert_true(bed_send_one());
	bed_expect("forward process 2, turn 66\nsend barrier 1.8 0\n");
	bed_barrier(1);
	bed_barrier(2);
	bed_expect("forward activate 40\nforward activate 2\n");
	bed_engines[1] = two;
}

static void sync__barrier_sent_in_our_name__own_service_is_not_activated(void **state)
{
	(void)state;
	early_lists(4);
	bed_barrier(1);
	bed_barrier(2);
	bed_expect("two: activate\n");
	bed_change(12, 2, 2);
	assert_non_null(strstr(bed_text, "forward process 40, turn 168\n"));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_teardown(f, bed_close)
	const struct CMUnitTest tests[] = {
		CASE(sync__control_plane_engine__barrier_waits_for_it),
		CASE(sync__control_plane_engine__told_everything_at_its_place),
		CASE(sync__own_service__settled_ahead_of_first_barrier),
		CASE(sync__own_service_of_another_takes_long__each_message_is_progress),
		CASE(sync__member_without_own_service__nobody_waits_and_nothing_is_activated),
		CASE(sync__member_that_announces_nothing__its_barrier_ends_the_turn),
		CASE(sync__first_service_on_the_control_plane__its_turn_follows_our_own),
		CASE(sync__barrier_sent_in_our_name__own_service_is_not_activated),
		CASE(sync__question_among_coronet_nodes__forwarded),
		CASE(sync_limits__other_ones__from_the_next_synchronisation_on),
		CASE(sync__control_plane_state_half_in_frames_when_interrupted__sent_for_its_owner),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
