/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Backpressure per group, on three engines: a sender on node 1, readers on nodes 2 and 3, and a
 * client of another group on node 1.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/cpg/cpg_backpressure.h"
#include "tests/unit/cpg/bed.h"

#include <string.h>

#define N_NODES 3u
/** Messages of `payload` that use up one round's credit exactly. */
#define ROUND 8u

static const uint8_t payload[CN_CPG_ROUND_CREDIT / ROUND - CN_CPG_WIRE_MCAST_LEN];
static struct bed_node node[N_NODES];
static struct cn_client *sender;
static struct cn_client *reader;
static struct cn_client *second;
static struct cn_client *other;

static void start_all(void)
{
	for (uint32_t i = 0; i < N_NODES; i++) {
		node[i].engine->backpressure->clients->start(node[i].e);
	}
}

static struct cn_client *member(uint32_t id, uint32_t pid, const char *group)
{
	struct cn_client *c = bed_attach(&node[id - 1], pid);
	struct bed_msg m;

	assert_int_equal(bed_join(c, group, 0, &m), CN_CS_OK);
	bed_deliver_all(node, N_NODES, &m);
	return c;
}

static void detach(struct cn_client **c)
{
	struct bed_msg m = *c != NULL ? bed_detach(*c) : (struct bed_msg){0};

	*c = NULL;
	if (m.data != NULL) {
		bed_deliver_all(node, N_NODES, &m);
	}
}

static int setup(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < N_NODES; i++) {
		bed_open(&node[i], i + 1);
	}
	bed_view(node, N_NODES, 4, false);
	start_all();
	sender = member(1, 11, "g\n");
	other = member(1, 12, "other");
	reader = member(2, 21, "g\n");
	second = member(3, 31, "g\n");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	detach(&sender);
	detach(&other);
	detach(&reader);
	detach(&second);
	for (uint32_t i = 0; i < N_NODES; i++) {
		bed_close(&node[i]);
	}
	return 0;
}

/** Reports a client's lag. @return whether its node had a message to send */
static bool report(struct cn_client *c, enum cn_lag lag)
{
	struct bed_msg m = bed_report(c, lag);

	if (m.data == NULL) {
		return false;
	}
	bed_deliver_all(node, N_NODES, &m);
	return true;
}

/** Sends until the client is held. @return messages sent, at most 3 * ROUND */
static uint32_t flood(struct cn_client *c)
{
	uint32_t n = 0;

	while (!c->held && n < 3 * ROUND) {
		struct bed_msg m = bed_outgoing(c, CN_REQ_CPG_MCAST, 0, payload, sizeof payload);
		if (m.data != NULL) {
			bed_deliver_all(node, N_NODES, &m);
			n++;
		}
	}
	return n;
}

static uint32_t slow_readers(uint32_t id, struct cn_slow_reader *ret_first)
{
	return node[id - 1].engine->backpressure->slow_readers(node[id - 1].e, ret_first, 1);
}

static void slow_reader__full__its_group_is_held_after_one_round_and_no_other(void **state)
{
	(void)state;
	assert_int_equal(flood(sender), 3 * ROUND);
	assert_true(report(reader, CN_LAG_FULL));
	assert_int_equal(flood(sender), ROUND);
	assert_int_equal(flood(second), ROUND);
	assert_int_equal(flood(reader), ROUND);
	assert_int_equal(flood(other), 3 * ROUND);
	assert_false(report(reader, CN_LAG_FULL));
	assert_true(report(reader, CN_LAG_NONE));
	assert_int_equal(flood(sender), 3 * ROUND);
}

static void slow_reader__below_the_watermark__asks_for_a_round_when_one_is_used_up(void **state)
{
	(void)state;
	assert_true(report(reader, CN_LAG_FULL));
	assert_false(report(reader, CN_LAG_BEHIND));
	for (uint32_t i = 0; i < 3; i++) {
		assert_false(reader->report);
		assert_int_equal(flood(sender), ROUND);
		assert_true(reader->report);
		assert_true(report(reader, CN_LAG_BEHIND));
		assert_false(report(reader, CN_LAG_BEHIND));
	}
}

static void report__one_in_flight__the_next_follows_its_delivery(void **state)
{
	(void)state;
	struct bed_msg slow = bed_report(reader, CN_LAG_FULL);

	assert_false(report(reader, CN_LAG_FULL));
	assert_false(report(reader, CN_LAG_NONE));
	bed_deliver_all(node, N_NODES, &slow);
	assert_true(reader->report);
	assert_true(report(reader, CN_LAG_NONE));
	assert_int_equal(flood(sender), 3 * ROUND);
}

static void two_slow_readers__the_slower_sets_the_pace_until_it_dies(void **state)
{
	(void)state;
	assert_true(report(reader, CN_LAG_FULL));
	assert_true(report(second, CN_LAG_FULL));
	assert_int_equal(flood(sender), ROUND);
	assert_true(report(reader, CN_LAG_BEHIND));
	assert_true(sender->held);
	assert_true(report(second, CN_LAG_BEHIND));
	assert_int_equal(flood(sender), ROUND);
	assert_true(report(reader, CN_LAG_BEHIND));
	detach(&second);
	assert_int_equal(flood(sender), ROUND);
	detach(&reader);
	assert_int_equal(flood(sender), 3 * ROUND);
}

static void no_credit__join_and_leave_pass_and_a_joiner_is_held(void **state)
{
	(void)state;
	struct bed_msg m;

	assert_true(report(reader, CN_LAG_FULL));
	assert_int_equal(flood(sender), ROUND);
	assert_int_equal(bed_leave(other, &m), CN_CS_OK);
	bed_deliver_all(node, N_NODES, &m);
	assert_int_equal(bed_join(other, "g\n", 0, &m), CN_CS_OK);
	assert_non_null(m.data);
	assert_int_equal(flood(other), 0); /* its join is not delivered yet */
	bed_deliver_all(node, N_NODES, &m);
	detach(&other); /* while held */
	assert_true(report(reader, CN_LAG_NONE));
	assert_false(sender->held);
}

static void synchronisation__releases_senders__reader_announced_again_if_all_take_part(void **state)
{
	(void)state;
	struct cn_slow_reader r;

	assert_true(report(reader, CN_LAG_FULL));
	assert_int_equal(flood(sender), ROUND);
	bed_view(node, N_NODES, 8, true);
	assert_false(report(reader, CN_LAG_FULL));
	assert_int_equal(flood(sender), 3 * ROUND);
	assert_int_equal(slow_readers(1, &r), 1);
	bed_view(node, N_NODES, 12, true);
	start_all();
	assert_true(report(reader, CN_LAG_FULL));
	assert_int_equal(flood(sender), ROUND);
}

static void long_message__part_is_answered_once_the_one_before_is_on_its_way(void **state)
{
	(void)state;
	struct cn_req_cpg_partial part = {.part = CN_IPC_CPG_FIRST, .msg_len = 100};
	struct bed_msg m;

	assert_int_equal(
		bed_request(sender, CN_REQ_CPG_PARTIAL_MCAST, 0, &part, sizeof part), CN_TAKE_SEND);
	part.part = CN_IPC_CPG_CONTINUED;
	assert_int_equal(
		bed_request(sender, CN_REQ_CPG_PARTIAL_MCAST, 0, &part, sizeof part), CN_TAKE_WAIT);
	m = bed_outgoing(sender, CN_REQ_CPG_PARTIAL_MCAST, 0, &part, sizeof part);
	bed_free(&m);
	assert_int_equal(
		bed_request(sender, CN_REQ_CPG_PARTIAL_MCAST, 0, &part, sizeof part), CN_TAKE_SEND);
	sender->gone = true;
	assert_int_equal(
		bed_request(sender, CN_REQ_CPG_PARTIAL_MCAST, 0, &part, sizeof part), CN_TAKE_SEND);
}

static void slow_readers__listed_and_logged_once_on_every_node(void **state)
{
	(void)state;
	struct cn_slow_reader r;

	for (uint32_t i = 0; i < 3; i++) {
		assert_true(report(reader, CN_LAG_FULL));
		assert_true(report(reader, CN_LAG_NONE));
		node[0].now += CN_SEC(2);
	}
	for (uint32_t id = 1; id <= N_NODES; id++) {
		assert_int_equal(slow_readers(id, &r), 1);
		assert_int_equal(r.node, 2);
		assert_int_equal(r.pid, 21);
		assert_string_equal(r.group, "g?");
		assert_int_equal(node[id - 1].n_logged, 1);
	}
	assert_non_null(strstr(node[0].logged, "process 21 on node 2 reads group \"g?\""));
	node[0].now += CN_CPG_COPY_SLOW_MEMORY;
	assert_int_equal(slow_readers(1, &r), 0);
}

static void slow_readers__update_lost_on_its_way_to_the_control_thread__listed_later(void **state)
{
	(void)state;
	struct cn_slow_reader r;

	node[0].lose_notes = true;
	assert_true(report(reader, CN_LAG_FULL));
	node[0].lose_notes = false;
	assert_int_equal(slow_readers(1, &r), 0);
	bed_ready(&node[0]);
	assert_int_equal(slow_readers(1, &r), 1);
}

/** Delivers a LAG message about group "g\n" at node 2. */
static enum cn_verdict forge(uint32_t from, uint32_t pid, uint32_t kind)
{
	struct cn_cpg_wire_lag w = {.group = {.len = 2, .value = "g\n"}, .pid = pid, .kind = kind};
	uint8_t buf[CN_CPG_PREFIX + CN_CPG_WIRE_LAG_LEN];
	size_t len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);

	len += cn_cpg_wire_lag_encode(&w, buf + len, sizeof buf - len);
	return bed_deliver(
		&node[1], &(struct bed_msg){.from = from, .len = (uint32_t)len, .data = buf});
}

static void message__forged__dropped_or_corrected(void **state)
{
	(void)state;
	assert_int_equal(forge(3, 31, 0), CN_DROP_BODY);
	assert_int_equal(forge(3, 31, CN_CPG_LAG_CAUGHT_UP + 1), CN_DROP_BODY);
	assert_int_equal(forge(3, 21, CN_CPG_LAG_SLOW), CN_DROP_STATE); /* another node's process */
	assert_int_equal(forge(9, 31, CN_CPG_LAG_SLOW), CN_DROP_STATE);
	assert_int_equal(forge(3, 31, CN_CPG_LAG_READY), CN_DROP_STATE);
	assert_int_equal(forge(3, 31, CN_CPG_LAG_CAUGHT_UP), CN_DROP_STATE);
	assert_int_equal(flood(reader), 3 * ROUND);

	assert_int_equal(forge(2, 21, CN_CPG_LAG_SLOW), CN_OK); /* in the receiver's own name */
	assert_int_equal(forge(2, 21, CN_CPG_LAG_SLOW), CN_DROP_STATE);
	assert_true(reader->report);
	assert_true(report(reader, CN_LAG_NONE));
	assert_int_equal(flood(reader), 3 * ROUND);

	bed_view(node, N_NODES, 8, true); /* a ring without backpressure */
	assert_int_equal(forge(3, 31, CN_CPG_LAG_SLOW), CN_DROP_STATE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	static const struct CMUnitTest tests[] = {
		TEST(slow_reader__full__its_group_is_held_after_one_round_and_no_other),
		TEST(slow_reader__below_the_watermark__asks_for_a_round_when_one_is_used_up),
		TEST(report__one_in_flight__the_next_follows_its_delivery),
		TEST(two_slow_readers__the_slower_sets_the_pace_until_it_dies),
		TEST(no_credit__join_and_leave_pass_and_a_joiner_is_held),
		TEST(synchronisation__releases_senders__reader_announced_again_if_all_take_part),
		TEST(long_message__part_is_answered_once_the_one_before_is_on_its_way),
		TEST(slow_readers__listed_and_logged_once_on_every_node),
		TEST(slow_readers__update_lost_on_its_way_to_the_control_thread__listed_later),
		TEST(message__forged__dropped_or_corrected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
