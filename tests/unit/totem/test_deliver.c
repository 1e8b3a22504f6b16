/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Delivery points: holes, SAFE messages, layers above that are not ready, synchronisation and its
 * own fragments, frames freed only when all have them.
 */
#include "tests/unit/support/ring_defaults.h"
#include "tests/unit/totem/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cluster c;
static struct cluster_node *n; /* node 2, which most cases look at */

static const struct cn_limits corosync_limits = {.window_size = 50, .max_messages = 17};
static const struct cn_limits coronet_limits = {
	.window_size = 200, .max_messages = 60, .features = CN_FEATURE_SAFE | CN_FEATURE_RESTART};

static int setup(void **state)
{
	struct cn_totem_conf conf;

	(void)state;
	cn_totem_conf_default(&conf);
	cluster_open(&c, 3, &conf);
	c.hold_packets = true;
	c.log_all = true;
	cluster_install(&c, 0);
	n = &c.node[1];
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < c.n; i++) {
		cn_totem_check(c.node[i].t);
	}
	cluster_close(&c);
	return 0;
}

/** A frame of node 1 with this guarantee and one whole message "<seq>". */
static void mcast(uint32_t seq, uint32_t guarantee)
{
	struct cn_mcast_hdr h = {.nodeid = 1,
		.system_from = 1,
		.seq = seq,
		.ring = {.rep = 1, .seq = 9},
		.guarantee = guarantee};
	char packet[] = "\0\0\0\0\0\0\1\0\3\0<0>";

	packet[11] = (char)('0' + seq % 10);
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, packet, 13), CN_OK);
}

/** A token of this seq and aru comes to node 2. */
static void token(uint32_t seq, uint32_t aru)
{
	static uint32_t token_seq;

	token_seq += 3;
	assert_int_equal(cluster_token(&c, 2,
				 (struct cn_token){.seq = seq,
					 .token_seq = token_seq,
					 .aru = aru,
					 .aru_addr = aru == seq ? 0 : 3}),
		CN_OK);
}

/** What node 2 has delivered: the middle characters of its messages. */
static const char *delivered(void)
{
	static char text[64];
	size_t k = 0;

	for (uint32_t i = 0; i < n->n_log && k + 1 < sizeof text; i++) {
		if (!n->log[i].conf) {
			text[k++] = (char)n->log[i].head[1];
		}
	}
	text[k] = '\0';
	return text;
}

static void deliver__hole__waits_for_it(void **state)
{
	(void)state;
	mcast(1, 0);
	mcast(3, 0);
	mcast(4, 0);
	assert_string_equal(delivered(), "1");
	mcast(2, 0);
	assert_string_equal(delivered(), "1234");
}

static void deliver__duplicate__once(void **state)
{
	(void)state;
	mcast(1, 0);
	assert_int_equal(cluster_mcast(&c, 2, 1, 1), CN_DROP_DUP);
	token(1, 1);
	token(1, 1);
	assert_int_equal(n->ring->last_released, 1);
	assert_int_equal(cluster_mcast(&c, 2, 1, 1), CN_DROP_DUP);
	assert_int_equal(cluster_mcast(&c, 2, 1, 20000), CN_DROP_BOUNDS);
	assert_string_equal(delivered(), "1");
}

/** Fragment `number` of a message of node 1, in frame `number`. */
static void fragment(uint32_t number, bool ends)
{
	struct cn_mcast_hdr h = {
		.nodeid = 1, .system_from = 1, .seq = number, .ring = {.rep = 1, .seq = 9}};
	char packet[] = "\0\0\0\0\0\0\1\0\3\0<L>";

	packet[4] = (char)(ends ? 0 : 1 + (number - 1) % 255);
	packet[5] = (char)(number == 1 ? 0 : 1 + (number - 2) % 255);
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, packet, 13), CN_OK);
	if (number % 2 == 0) {
		token(number, number);
		token(number, number);
	}
}

static void deliver__long_message__its_frames_stay_while_half_the_window_is_free(void **state)
{
	uint32_t held_most = 0;

	(void)state;
	n->ring->win.max_held = 128;
	for (uint32_t number = 1; number < 100; number++) {
		fragment(number, false);
		held_most = CN_MAX(held_most, n->ring->win.n_held);
	}
	assert_in_range(held_most, 10, 64 - corosync_limits.window_size + 2);
	fragment(100, true);
	assert_int_equal(n->ring->last_released, 100);
	assert_string_equal(delivered(), "L");
}

static void deliver__covered_by_two_tokens__freed(void **state)
{
	(void)state;
	mcast(1, 0);
	mcast(2, 0);
	mcast(3, 0);
	token(3, 3);
	assert_int_equal(n->ring->win.n_held, 3);
	token(3, 2);
	assert_int_equal(n->ring->last_released, 2);
	token(3, 3);
	assert_int_equal(n->ring->last_released, 2);
	token(3, 3);
	assert_int_equal(n->ring->win.n_held, 0);
}

static void deliver__safe__waits_for_two_tokens(void **state)
{
	(void)state;
	cluster_sync_done(&c, &coronet_limits);
	mcast(1, 0);
	mcast(2, 1);
	mcast(3, 0);
	mcast(4, 1);
	assert_string_equal(delivered(), "1");
	token(4, 2); /* somebody lacks 3 */
	assert_string_equal(delivered(), "1");
	token(4, 4);
	assert_string_equal(delivered(), "123");
	token(4, 3);
	assert_string_equal(delivered(), "123");
	token(4, 4);
	assert_string_equal(delivered(), "123");
	token(4, 4);
	assert_string_equal(delivered(), "1234");
	assert_int_equal(cn_totem_stats(n->t)->safe_delivered, 2);
	assert_false(n->log[n->n_log - 2].safe);
	assert_true(n->log[n->n_log - 1].safe);
}

static void deliver__own_safe__when_the_token_is_back(void **state)
{
	(void)state;
	cluster_sync_done(&c, &coronet_limits);
	cluster_send_safe(&c, 2, 100, 0);
	token(0, 0); /* frame 1 goes out */
	cluster_send_safe(&c, 2, 100, 0);
	assert_int_equal(n->n_delivered, 0);
	token(1, 1); /* frame 2 goes out; the others have 1 */
	assert_int_equal(n->n_delivered, 1);
	token(2, 1); /* somebody lacks 2 */
	assert_int_equal(n->n_delivered, 1);
	token(2, 2); /* it has it now, but others may have lacked it, too */
	assert_int_equal(n->n_delivered, 1);
	token(2, 2);
	assert_int_equal(n->n_delivered, 2);
}

static void deliver__safe_beside_corosync__as_agreed(void **state)
{
	(void)state;
	cluster_sync_done(&c, &corosync_limits);
	mcast(1, 1);
	mcast(2, 1);
	assert_string_equal(delivered(), "12");
	assert_true(n->log[n->n_log - 1].safe);
	assert_int_equal(cn_totem_stats(n->t)->safe_delivered, 0);
}

static void deliver__token_claims_what_we_miss__not_stable(void **state)
{
	(void)state;
	cluster_sync_done(&c, &coronet_limits);
	mcast(1, 1);
	mcast(3, 1);
	token(3, 3); /* a lie: we miss 2 */
	token(3, 3);
	assert_int_equal(n->ring->stable, 1);
	assert_string_equal(delivered(), "1");
}

static void deliver__not_ready__waits_while_the_token_goes_on(void **state)
{
	(void)state;
	n->not_ready = true;
	mcast(1, 0);
	mcast(2, 0);
	token(2, 2);
	token(2, 2);
	assert_string_equal(delivered(), "");
	assert_int_equal(n->ring->aru, 2);
	assert_int_equal(n->ring->win.n_held, 2); /* not delivered: not freed */
	n->not_ready = false;
	cn_totem_on_time(n->t, c.now);
	assert_string_equal(delivered(), "12");
}

static void deliver__recovery_frame__passed_over(void **state)
{
	struct cn_mcast_hdr h = {.nodeid = 1,
		.system_from = 1,
		.seq = 2,
		.ring = {.rep = 1, .seq = 9},
		.recovery = true};

	(void)state;
	mcast(1, 0);
	mcast(3, 0);
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, "junk", 4), CN_OK);
	assert_string_equal(delivered(), "13");
}

static void deliver__frame_too_short_or_too_long__waits_for_a_sound_copy(void **state)
{
	struct cn_mcast_hdr h = {
		.nodeid = 1, .system_from = 1, .seq = 2, .ring = {.rep = 1, .seq = 9}};
	static const char packet[] = "\0\0\0\0\0\0\1\0\3\0<2>more";

	(void)state;
	mcast(1, 0);
	mcast(3, 0);
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, packet, 12), CN_DROP_PACK);
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, packet, 17), CN_DROP_PACK);
	for (uint32_t i = 0; i < n->conf.miss_count; i++) {
		token(3, 1);
	}
	assert_int_equal(cn_totem_stats(n->t)->mcast_requested, 1);
	assert_string_equal(delivered(), "1");
	mcast(2, 0);
	assert_string_equal(delivered(), "123");
	assert_int_equal(cn_totem_stats(n->t)->verdict[CN_DROP_PACK], 2);
}

static void deliver__every_copy_malformed__the_ring_ends(void **state)
{
	struct cn_mcast_hdr h = {
		.nodeid = 1, .system_from = 1, .seq = 1, .ring = {.rep = 1, .seq = 9}};
	struct cn_token tok = {.seq = 2, .aru_addr = 2};

	(void)state;
	mcast(2, 0);
	for (uint32_t i = 0; i <= n->conf.fail_recv; i++) {
		assert_int_equal(cluster_mcast_hdr(&c, 2, &h, "junk", 4), CN_DROP_PACK);
		tok.token_seq += 3;
		assert_int_equal(cluster_token(&c, 2, tok), CN_OK);
		(void)cluster_sent(&c);
	}
	assert_non_null(n->down);
	assert_int_equal(n->why, CN_DOWN_FAIL_RECV);
	assert_string_equal(delivered(), "");
}

static void deliver__foreign_byte_order__taken(void **state)
{
	static const uint8_t bytes[] = "\xc0\x70\3\1\2\0\0\0\1\0\0\0\0"
				       "\0\0\0\1\0\0\0\1\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\x9"
				       "\0\0\0\0\0\0\0\1"
				       "\0\0\0\0\0\0\0\1\0\3<1>";

	(void)state;
	assert_int_equal(cluster_inject(&c, 2, bytes, 45 + 13), CN_OK);
	assert_string_equal(delivered(), "1");
	assert_int_equal(n->log[n->n_log - 1].node, 1);
}

/* Synchronisation. */

static void sync__runs__normal_messages_wait(void **state)
{
	(void)state;
	cluster_send(&c, 2, CN_OUT_NORMAL, 100, 1);
	cluster_send(&c, 2, CN_OUT_SYNC, 50, 2);
	(void)cluster_sent(&c);
	token(0, 0);
	assert_int_equal(n->bytes[CN_OUT_SYNC], 0);
	assert_int_equal(n->bytes[CN_OUT_NORMAL], 100);
	assert_true(cn_totem_sync_done(n->t, &coronet_limits));
	assert_int_equal(n->ring->limits.window_size, 200);
	assert_int_equal(n->ring->limits.max_messages, 60);
	token(1, 1);
	assert_int_equal(n->bytes[CN_OUT_NORMAL], 0);
	assert_false(cn_totem_sync_done(n->t, &corosync_limits)); /* it is over: nothing */
	assert_int_equal(n->ring->limits.window_size, 200);
}

static void sync__something_not_delivered_yet__sends_nothing(void **state)
{
	(void)state;
	cluster_send(&c, 2, CN_OUT_SYNC, 50, 2);
	token(2, 2);
	assert_int_equal(n->bytes[CN_OUT_SYNC], 50);
	mcast(1, 0);
	mcast(2, 0);
	token(2, 2);
	assert_int_equal(n->bytes[CN_OUT_SYNC], 0);
}

static void sync_done__restart__half_message_begins_again_everywhere(void **state)
{
	struct cn_limits lim = coronet_limits;
	(void)state;
	/* Half of a message of node 1, in the normal set, on its way through a change. */
	cluster_sync_done(&c, &lim);
	assert_int_equal(cluster_mcast_hdr(&c, 2,
				 &(struct cn_mcast_hdr){.nodeid = 1,
					 .system_from = 1,
					 .seq = 1,
					 .ring = {.rep = 1, .seq = 9}},
				 "\0\0\0\0\1\0\1\0\2\0<A", 12),
		CN_OK);
	n->down = NULL;
	cn_totem_order_down(n->t, CN_DOWN_ORDER);
	assert_non_null(n->down);
	n->in.old = NULL;
	n->in.n_slots = 0;
	n->down = NULL;
	/* The same ring object serves as the next ring; what it holds has been delivered. */
	cn_totem_install(n->t, &n->in, c.now);
	cn_totem_sync_done(n->t, &lim);
	mcast(2, 0); /* begins with continuation 0: the half would not fit */
	assert_string_equal(delivered(), "2");
}

static void sync_done__no_restart__half_message_goes_on(void **state)
{
	(void)state;
	cluster_sync_done(&c, &corosync_limits);
	assert_int_equal(cluster_mcast_hdr(&c, 2,
				 &(struct cn_mcast_hdr){.nodeid = 1,
					 .system_from = 1,
					 .seq = 1,
					 .ring = {.rep = 1, .seq = 9}},
				 "\0\0\0\0\1\0\1\0\2\0<A", 12),
		CN_OK);
	cn_totem_order_down(n->t, CN_DOWN_ORDER);
	n->in.n_slots = 0;
	n->down = NULL;
	cn_totem_install(n->t, &n->in, c.now);
	mcast(2, 0); /* the synchronisation's: apart */
	assert_string_equal(delivered(), "2");
	cn_totem_sync_done(n->t, &corosync_limits);
	assert_int_equal(cluster_mcast_hdr(&c, 2,
				 &(struct cn_mcast_hdr){.nodeid = 1,
					 .system_from = 1,
					 .seq = 3,
					 .ring = {.rep = 1, .seq = 9}},
				 "\0\0\0\0\0\1\1\0\1\0>", 11),
		CN_OK);
	assert_string_equal(delivered(), "2A");
}

static void safe__whole_cluster__same_order_after_two_rotations(void **state)
{
	(void)state;
	c.hold_packets = false;
	c.loss_permille = 30;
	cluster_sync_done(&c, &coronet_limits);
	assert_int_equal(
		cluster_token(
			&c, 1, (struct cn_token){.token_seq = 1, .aru = UINT32_MAX, .aru_addr = 1}),
		CN_OK);
	for (uint32_t i = 0; i < 500; i++) {
		cluster_send_safe(&c, 1 + i % 3, 5 + cluster_random(&c, 3000), i);
		cluster_send(&c, 1 + i % 2, CN_OUT_NORMAL, 5 + cluster_random(&c, 300), i);
		cluster_run(&c, 5);
	}
	assert_true(cluster_run_until(&c, 1000, 100000));
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(c.node[i].n_delivered, 1000);
		assert_true(c.node[i].digest == c.node[0].digest);
		assert_int_equal(cn_totem_stats(c.node[i].t)->safe_delivered, 500);
	}
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(deliver__hole__waits_for_it),
		TEST(deliver__duplicate__once),
		TEST(deliver__covered_by_two_tokens__freed),
		TEST(deliver__long_message__its_frames_stay_while_half_the_window_is_free),
		TEST(deliver__safe__waits_for_two_tokens),
		TEST(deliver__own_safe__when_the_token_is_back),
		TEST(deliver__safe_beside_corosync__as_agreed),
		TEST(deliver__token_claims_what_we_miss__not_stable),
		TEST(deliver__not_ready__waits_while_the_token_goes_on),
		TEST(deliver__recovery_frame__passed_over),
		TEST(deliver__frame_too_short_or_too_long__waits_for_a_sound_copy),
		TEST(deliver__every_copy_malformed__the_ring_ends),
		TEST(deliver__foreign_byte_order__taken),
		TEST(sync__runs__normal_messages_wait),
		TEST(sync__something_not_delivered_yet__sends_nothing),
		TEST(sync_done__restart__half_message_begins_again_everywhere),
		TEST(sync_done__no_restart__half_message_goes_on),
		TEST(safe__whole_cluster__same_order_after_two_rotations),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
