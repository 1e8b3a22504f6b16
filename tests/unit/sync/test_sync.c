/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordered half of synchronisation, between a ring and engines that both write down what
 * happens: each case compares the whole transcript.
 */
#include "dataplane/sync/sync.h"

#include "dataplane/totem/pack_wire.h"
#include "tests/unit/sync/bed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** The lowest member that is waited for; 0: none. Members are 1 to n. */
static uint32_t first_silent(void)
{
	struct cn_sync_wait w = cn_sync_waits_for(bed_sync);

	for (uint32_t i = 0; w.ring_seq != 0 && i < w.n_members; i++) {
		if (cn_sync_wait_has(w.silent, i)) {
			return i + 1;
		}
	}
	return 0;
}

static void sync__one_change__calls_in_order(void **state)
{
	(void)state;
	bed_open(3, false);
	bed_engines[1].n_states = 2;
	assert_true(cn_sync_running(bed_sync));
	bed_change(8, 2, 0);
	bed_expect("two: init 1.8 of 1 2 with\nfive: init 1.8 of 1 2 with\n");
	bed_send_all();
	bed_expect("send list 1.8 24\nsend announcement 3 400 300\n");
	assert_int_equal(first_silent(), 1);
	bed_list(1, OURS);
	assert_int_equal(first_silent(), 2);
	bed_list(2, OURS);
	assert_int_equal(first_silent(), 1);
	bed_send_all();
	bed_expect("send state 2.20\nsend state 2.21\nsend barrier 1.8 0\n");
	bed_barrier(1);
	assert_int_equal(first_silent(), 2);
	bed_expect("");
	bed_barrier(2);
	bed_expect("two: activate\n");
	bed_send_all();
	bed_expect("send barrier 1.8 0\n");
	bed_barrier(2); /* of others first: counts */
	bed_barrier(1);
	bed_expect("five: activate\ndone: window 50, 17 a visit, features 0\ngate open\n"
		   "plain: has ended\ntwo: has ended\nfive: has ended\n");
	assert_false(cn_sync_running(bed_sync));
	assert_int_equal(first_silent(), 0);
	assert_null(cn_sync_next(bed_sync));
	assert_int_equal(cn_sync_backlog(bed_sync), 0);
	assert_int_equal(cn_sync_stats(bed_sync)->completed, 1);
	assert_int_equal(cn_sync_stats(bed_sync)->barriers_rx, 4);
	assert_int_equal(cn_sync_stats(bed_sync)->lists_rx, 2);
}

static void sync__next_change__gate_closes_and_transitional_members_are_cut(void **state)
{
	(void)state;
	bed_open(3, false);
	bed_change(8, 2, 0);
	bed_complete(2, 2, OURS);
	bed_clear();
	bed_change(12, 1, 2); /* two came along, one of them is no member */
	bed_expect("gate closed\nplain: runs\ntwo: runs\nfive: runs\n"
		   "two: init 1.12 of 1 with 1\nfive: init 1.12 of 1 with 1\n");
	assert_true(cn_sync_running(bed_sync));
}

static void sync__others_have_other_services__union_of_all(void **state)
{
	(void)state;
	bed_open(2, false);
	bed_change(8, 3, 0);
	bed_send_all();
	bed_expect("two: init 1.8 of 1 2 3 with\nsend list 1.8 4\nsend announcement 3 400 300\n");
	bed_list(1, 0x4);
	bed_list(2, 0x8000000000000001ull); /* 0 and 63, unknown here */
	bed_list(3, 0x8);
	for (uint32_t k = 0; k < 4; k++) { /* 0, 2, 3, 63 */
		bed_send_all();
		bed_expect("send barrier 1.8 0\n");
		for (uint32_t i = 1; i <= 3; i++) {
			assert_true(cn_sync_running(bed_sync));
			bed_barrier(i);
		}
		bed_expect(k == 1 ? "two: activate\n"
				  : (k < 3 ? ""
					   : "done: window 50, 17 a visit, features 0\ngate open\n"
					     "plain: has ended\ntwo: has ended\n"));
	}
}

static void sync__nobody_has_a_service__ends_with_the_last_list(void **state)
{
	(void)state;
	bed_open(1, false);
	bed_change(8, 1, 0);
	bed_send_all();
	bed_list(1, 0);
	bed_expect("send list 1.8 0\nsend announcement 3 400 300\n"
		   "done: window 50, 17 a visit, features 0\ngate open\nplain: has ended\n");
}

static void sync__duplicate_or_stale_or_foreign__ignored_and_counted(void **state)
{
	(void)state;
	bed_open(2, false);
	bed_list(1, 4); /* before the first configuration */
	bed_barrier(1);
	bed_change(8, 2, 0);
	bed_barrier(1); /* before the lists */
	bed_list(1, 4);
	bed_list(1, 0xff); /* a second one */
	bed_list(9, 4);    /* no member */
	bed_ring_seq = 4;
	bed_list(2, 4); /* another ring */
	bed_ring_seq = 8;
	bed_list(2, 4);
	bed_list(2, 4); /* lists are over */
	bed_barrier(2);
	bed_barrier(2);
	bed_ring_seq = 12;
	bed_barrier(1);
	bed_ring_seq = 8;
	assert_true(cn_sync_running(bed_sync));
	bed_clear();
	bed_barrier(1);
	bed_expect("two: activate\ndone: window 50, 17 a visit, features 0\ngate open\n"
		   "plain: has ended\ntwo: has ended\n");
	bed_barrier(1); /* the end has been */
	bed_list(1, 4);
	assert_false(cn_sync_running(bed_sync));
	assert_int_equal(cn_sync_stats(bed_sync)->stale, 11);
}

static void sync__interrupted_in_each_phase__abort_then_begin_again(void **state)
{
	static const char *const aborted[] = {
		"two: abort\nfive: abort\n", /* lists */
		"two: abort\nfive: abort\n", /* state of the first service */
		"two: abort\nfive: abort\n", /* its barriers */
		"five: abort\n",             /* the second service: the first one is done */
	};

	(void)state;
	for (uint32_t phase = 0; phase < 4; phase++) {
		bed_open(3, false);
		bed_engines[1].n_states = 1;
		bed_change(8, 2, 0);
		bed_send_all();
		bed_list(1, OURS);
		if (phase >= 1) {
			bed_list(2, OURS);
		}
		if (phase >= 2) {
			bed_send_all();
			bed_barrier(1);
		}
		if (phase >= 3) {
			bed_barrier(2);
			bed_send_all();
		}
		bed_clear();
		bed_change(12, 2, 2);
		bed_put("-\n");
		bed_send_all();
		char want[512];
		(void)snprintf(want, sizeof want,
			"%stwo: init 1.12 of 1 2 with 1 2\nfive: init 1.12 of 1 2 with 1 2\n-\n"
			"send list 1.12 24\nsend announcement 3 400 300\n",
			aborted[phase]);
		bed_expect(want);
		assert_int_equal(cn_sync_stats(bed_sync)->aborted, 1);
		bed_list(1, OURS);
		bed_list(2, OURS);
		bed_send_all();
		bed_expect("send state 2.20\nsend barrier 1.12 0\n");
		for (uint32_t k = 0; k < 2; k++) {
			bed_barrier(1);
			bed_barrier(2);
			bed_send_all();
		}
		assert_false(cn_sync_running(bed_sync));
		(void)bed_close(NULL);
	}
	bed_open(3, false);
}

static void sync__message_half_in_frames_when_interrupted__only_its_end_is_sent(void **state)
{
	const struct cn_out *out;
	uint8_t copy[64];

	(void)state;
	bed_open(3, false);
	bed_engines[1].n_states = 1;
	bed_change(8, 1, 0);
	bed_send_all();
	bed_list(1, OURS);
	out = cn_sync_next(bed_sync); /* state 2.20 is being sent */
	memcpy(copy, out->head, out->head_len);
	bed_change(12, 1, 1);
	assert_ptr_equal(cn_sync_next(bed_sync), out);
	assert_memory_equal(copy, out->head, out->head_len);
	bed_change(16, 1, 1); /* and once more */
	assert_ptr_equal(cn_sync_next(bed_sync), out);
	assert_true(cn_sync_backlog(bed_sync) != 0);
	cn_sync_sent(bed_sync);
	assert_int_equal(bed_engines[1].n_sent, 0); /* it does not count for the new one */
	bed_clear();
	bed_send_all();
	bed_expect("send list 1.16 24\nsend announcement 3 400 300\n");
	bed_list(1, OURS);
	bed_send_all();
	bed_expect("send state 2.20\nsend barrier 1.16 0\n");
}

static void sync__own_list_half_in_frames_when_interrupted__sent_anew(void **state)
{
	(void)state;
	bed_open(2, false);
	bed_change(8, 1, 0);
	assert_non_null(cn_sync_next(bed_sync));
	bed_change(12, 1, 1);
	bed_clear();
	bed_send_all();
	bed_expect("send list 1.8 4\nsend list 1.12 4\nsend announcement 3 400 300\n");
}

static void sync__lists_are_there_before_our_announcement_is_sent__it_leads_the_barrier(
	void **state)
{
	(void)state;
	bed_open(2, false);
	bed_change(8, 1, 0);
	assert_true(bed_send_one()); /* the list; a visit's messages are used up */
	bed_list(1, 4);
	assert_true(cn_sync_backlog(bed_sync) != 0);
	bed_clear();
	bed_send_all();
	bed_expect("send announcement 3 400 300\nsend barrier 1.8 0\n");
}

static void sync__announcements__limits_and_features(void **state)
{
	static const struct {
		bool fixed;
		uint32_t n; /**< members that announce */
		uint64_t features;
		uint32_t window;
		uint32_t rx_frames;
		const char *end;
	} t[] = {
		{false, 3, 7, 1000, 1000, "done: window 150, 75 a visit, features 3\n"},
		{false, 3, 1, 100, 1000, "done: window 100, 50 a visit, features 1\n"},
		{false, 3, 0, 120, 200, "done: window 100, 50 a visit, features 0\n"},
		{false, 3, 3, 40, 1000, "done: window 50, 20 a visit, features 3\n"},
		{false, 3, 3, 1000, 10, "done: window 50, 17 a visit, features 3\n"},
		{false, 2, 3, 1000, 1000, "done: window 50, 17 a visit, features 0\n"},
		{true, 3, 3, 1000, 1000, "done: window 50, 17 a visit, features 3\n"},
	};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(t); i++) {
		bed_open(2, t[i].fixed);
		bed_change(8, 3, 0);
		for (uint32_t k = 0; k < t[i].n; k++) {
			if (k == 0) {
				bed_announce(1, 3, 400, 300); /* our own comes back */
			} else {
				bed_announce(k + 1, t[i].features, t[i].window, t[i].rx_frames);
			}
		}
		bed_announce(9, 0, 1, 1); /* no member */
		bed_announce(2, 0, 1, 1); /* a second one (or the first, where node 2 is silent) */
		for (uint32_t k = 1; k <= 3; k++) {
			bed_list(k, 4);
		}
		bed_clear();
		for (uint32_t k = 1; k <= 3; k++) {
			bed_barrier(k);
		}
		assert_non_null(strstr(bed_text, t[i].end));
		bed_announce(3, 3, 1, 1); /* too late */
		(void)bed_close(NULL);
	}
	bed_open(2, false);
}

static void sync__one_limit_is_configured__the_other_is_raised(void **state)
{
	static const struct cn_limits limits = {.window_size = 100, .max_messages = 17};
	static const struct {
		uint32_t fixed;
		const char *announced;
		const char *end;
	} t[] = {
		{CN_SYNC_FIXED_WINDOW, "send announcement 3 100 300\n",
			"done: window 100, 50 a visit, features 3\n"},
		{CN_SYNC_FIXED_MESSAGES, "send announcement 3 400 300\n",
			"done: window 150, 17 a visit, features 3\n"},
	};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(t); i++) {
		bed_open(2, false);
		cn_sync_limits(bed_sync, &limits, t[i].fixed);
		bed_change(8, 2, 0);
		bed_send_all();
		assert_non_null(strstr(bed_text, t[i].announced));
		bed_announce(1, 3, 400, 300);
		bed_announce(2, 3, 400, 300);
		bed_complete(2, 2, OURS);
		assert_non_null(strstr(bed_text, t[i].end));
		(void)bed_close(NULL);
	}
	bed_open(2, false);
}

static void sync__announcement_of_an_interrupted_change__does_not_count(void **state)
{
	(void)state;
	bed_open(2, false);
	bed_change(8, 2, 0);
	bed_announce(1, 3, 400, 300);
	bed_announce(2, 3, 400, 300);
	bed_change(12, 2, 2);
	bed_announce(1, 3, 400, 300);
	bed_list(1, 4);
	bed_list(2, 4);
	bed_barrier(1);
	bed_clear();
	bed_barrier(2);
	assert_non_null(strstr(bed_text, "done: window 50, 17 a visit, features 0\n"));
}

static void sync_message__of_services__to_their_engines(void **state)
{
	(void)state;
	bed_open(4, false);
	bed_hear = true;
	bed_service(2, 1, 3, 0);
	bed_service(3, 5, 65535, 100);
	bed_service(2, 7, 1, 8);
	bed_service(2, 6, 0, 0); /* not loaded */
	bed_expect("plain: fn 3 of 2, 16 bytes\nfive: fn 65535 of 3, 116 bytes\n"
		   "forward message 7: fn 1 of 2\n");
	assert_int_equal(cn_sync_stats(bed_sync)->unknown_service, 1);
	assert_true(cn_sync_count(bed_sync, 1, 3).rx == 1 && cn_sync_count(bed_sync, 1, 3).tx == 0);
	bed_service(1, 1, 3, 0);
	assert_true(cn_sync_count(bed_sync, 1, 3).rx == 2 && cn_sync_count(bed_sync, 1, 3).tx == 1);
	bed_engines[0].verdict = CN_DROP_SERVICE;
	bed_service(2, 1, 3, 0);
	bed_engines[0].verdict = CN_DROP_BODY;
	bed_service(2, 1, 3, 0);
	bed_engines[0].verdict = CN_DROP_STATE;
	bed_service(2, 1, 3, 0);
	assert_int_equal(cn_sync_stats(bed_sync)->unknown_function, 1);
	assert_int_equal(cn_sync_stats(bed_sync)->malformed, 1);
	assert_int_equal(cn_sync_stats(bed_sync)->refused, 1);
}

static void sync_message__malformed__counted(void **state)
{
	uint8_t buf[600];
	size_t len;

	(void)state;
	bed_open(4, false);
	bed_change(8, 1, 0);
	bed_clear();
	bed_deliver(1, (const uint8_t *)"\x01", 1);
	bed_deliver(1, (const uint8_t *)"\x01\x00\x03\x00ykd", 7); /* a group we do not listen to */
	assert_int_equal(cn_sync_stats(bed_sync)->unknown_group, 2);
	for (len = 0; len < sizeof buf; len++) {
		memset(buf, 0xff, sizeof buf);
		bed_deliver(1, buf, len + 1);
		(void)cn_pack_wire_group_encode(buf, CN_PACK_GROUP_SYNC);
		bed_deliver(1, buf, CN_MAX(len, CN_PACK_WIRE_PREFIX_SYNC_LEN));
		(void)cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);
		bed_deliver(1, buf, CN_MAX(len, CN_PACK_WIRE_PREFIX_A_LEN));
	}
	bed_expect("");
	assert_int_equal(cn_sync_stats(bed_sync)->malformed, 2 * sizeof buf);
	bed_service(1, 40, 0, 0); /* an announcement of no bytes */
	assert_int_equal(cn_sync_stats(bed_sync)->malformed, 2 * sizeof buf + 1);
	bed_service(1, 40, 7, 0); /* a function of ours that is not there yet */
	assert_int_equal(cn_sync_stats(bed_sync)->unknown_service, 1);
}

static void sync_ready__one_engine_is_not__delivery_waits(void **state)
{
	(void)state;
	bed_open(4, false);
	assert_true(cn_sync_ready(bed_sync));
	bed_engines[2].not_ready = true;
	assert_false(cn_sync_ready(bed_sync));
	bed_engines[2].not_ready = false;
	assert_true(cn_sync_ready(bed_sync));
}

static void sync__384_members__whole(void **state)
{
	(void)state;
	bed_open(2, false);
	static struct cn_conf_change c;
	memset(&c, 0, sizeof c);
	c.kind = CN_CONF_TRANSITIONAL;
	c.ring = (struct cn_ring_id){.rep = 1, .seq = 8};
	bed_ring_seq = 8;
	cn_sync_conf_change(bed_sync, &c);
	c.kind = CN_CONF_REGULAR;
	c.n_members = CN_NODES_MAX;
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		c.members[i] = 1 + 3 * i;
	}
	bed_clear();
	cn_sync_conf_change(bed_sync, &c);
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		bed_list(1 + 3 * i, 4);
		bed_list(2 + 3 * i, 4); /* between members there is none */
	}
	for (uint32_t i = CN_NODES_MAX; i-- > 0;) {
		assert_true(cn_sync_running(bed_sync));
		bed_barrier(1 + 3 * i);
	}
	assert_false(cn_sync_running(bed_sync));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_teardown(f, bed_close)
	const struct CMUnitTest tests[] = {
		CASE(sync__one_change__calls_in_order),
		CASE(sync__next_change__gate_closes_and_transitional_members_are_cut),
		CASE(sync__others_have_other_services__union_of_all),
		CASE(sync__nobody_has_a_service__ends_with_the_last_list),
		CASE(sync__duplicate_or_stale_or_foreign__ignored_and_counted),
		CASE(sync__interrupted_in_each_phase__abort_then_begin_again),
		CASE(sync__message_half_in_frames_when_interrupted__only_its_end_is_sent),
		CASE(sync__own_list_half_in_frames_when_interrupted__sent_anew),
		CASE(sync__lists_are_there_before_our_announcement_is_sent__it_leads_the_barrier),
		CASE(sync__announcements__limits_and_features),
		CASE(sync__one_limit_is_configured__the_other_is_raised),
		CASE(sync__announcement_of_an_interrupted_change__does_not_count),
		CASE(sync_message__of_services__to_their_engines),
		CASE(sync_message__malformed__counted),
		CASE(sync_ready__one_engine_is_not__delivery_waits),
		CASE(sync__384_members__whole),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
