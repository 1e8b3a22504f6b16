/* SPDX-License-Identifier: BSD-3-Clause */
/* Whom the cpg engine sends a direct datagram to, and who may get one that comes late. */
#include "tests/unit/cpg/direct_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
/* after those that it wants before it */
#include <cmocka.h>

struct request {
	uint64_t ring;
	struct cn_native_member to[2];
	char data[8 * CN_NATIVE_DIRECT_TO_MAX];
};

static enum cn_take submit(const struct request *r, uint16_t n_to, uint32_t len)
{
	return bed_request(direct.member[1][1], CN_REQ_NATIVE_DIRECT, n_to, r,
		CN_NATIVE_DIRECT_DATA_AT(2) + len);
}

/** Member 1/1 sends "a" to two others. @return the last packet */
static struct direct_packet send_to(uint32_t node, uint32_t pid, uint32_t node2, uint32_t pid2)
{
	struct request r = {direct.order.ring, {{node, pid}, {node2, pid2}}, "a"};

	assert_int_equal(submit(&r, 2, 1), CN_TAKE_DONE);
	return direct.sent;
}

static struct cn_cpg_group *group_at(uint32_t node)
{
	return ((struct cn_cpg_client *)direct.member[node][1]->priv)->group;
}

static int begin(void **state)
{
	(void)state;
	direct_open();
	return 0;
}

static int end(void **state)
{
	(void)state;
	direct_close();
	return 0;
}

static void send__device_is_full__waits(void **state)
{
	const struct request r = {direct.order.ring, {{2, 1}, {3, 1}}, "a"};

	(void)state;
	direct.full = true;
	assert_int_equal(submit(&r, 2, 1), CN_TAKE_WAIT);
	assert_int_equal(direct.n_sent, 0);
}

static void send__no_receivers__hints_at_a_stall(void **state)
{
	const struct request r = {.ring = direct.order.ring, .to = {{.nodeid = 3}}};

	(void)state;
	assert_int_equal(bed_request(direct.member[1][1], CN_REQ_NATIVE_DIRECT, 0, &r,
				 CN_NATIVE_DIRECT_DATA_AT(0) + sizeof(uint32_t)),
		CN_TAKE_DONE);
	assert_int_equal(direct.stalled, 3);
	assert_int_equal(direct.n_sent, 0);
}

static void send__members_alone_on_their_nodes__one_packet_for_all(void **state)
{
	(void)state;
	assert_int_equal(send_to(2, 1, 3, 1).to, 1U << 2 | 1U << 3);
	assert_int_equal(direct.n_sent, 1);
	for (uint32_t node = 2; node <= 3; node++) {
		assert_int_equal(direct_receive(node, direct.sent, false), CN_OK);
		bed_expect(direct.member[node][1], "direct 1/1 a\n");
	}
}

static void send__node_with_two_members__only_the_named_one_gets_it(void **state)
{
	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		direct_join(node, 2);
		assert_int_equal(send_to(node, 2, 0, 0).to, 1U << node);
		assert_int_equal(direct_receive(node, direct.sent, false), CN_OK);
		bed_expect(direct.member[node][1], "");
		bed_expect(direct.member[node][2], "direct 1/1 a\n");
	}
}

static void send__to_itself_or_a_stranger__no_packet(void **state)
{
	(void)state;
	(void)send_to(1, 1, 2, 3);
	assert_int_equal(direct.n_sent, 0);
}

static void send__queued_in_the_previous_ring__no_packet(void **state)
{
	struct request r = {.ring = direct.order.ring, .to = {{2, 1}}};

	(void)state;
	bed_begin(&direct.node[0]);
	assert_int_equal(submit(&r, 2, 1), CN_TAKE_DONE);
	direct_new_ring();
	assert_int_equal(submit(&r, 2, 1), CN_TAKE_DONE);
	assert_int_equal(direct.n_sent, 0);
}

static void send__too_long_or_truncated__client_is_disconnected(void **state)
{
	struct request r = {.ring = direct.order.ring, .to = {{2, 1}}};

	(void)state;
	assert_int_equal(submit(&r, 2, DIRECT_LONGEST), CN_TAKE_DONE);
	assert_int_equal(submit(&r, 2, DIRECT_LONGEST + 1), CN_TAKE_BAD);
	assert_int_equal(submit(&r, 3, 7), CN_TAKE_BAD);
	assert_int_equal(
		submit(&r, CN_NATIVE_DIRECT_TO_MAX + 1, 8 * CN_NATIVE_DIRECT_TO_MAX), CN_TAKE_BAD);
	assert_int_equal(direct.n_sent, 1);
}

static void datagram__one_node_was_the_sole_sender__records_go_to_all_again(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < CN_CPG_PROGRESS_SOLE; i++) {
		cn_cpg_progress_note_sender(group_at(1), 3);
		cn_cpg_progress_note_sender(group_at(2), 3);
	}
	assert_int_equal(direct_receive(2, send_to(2, 1, 0, 0), false), CN_OK);
	assert_int_equal(group_at(1)->n_in_a_row + group_at(2)->n_in_a_row, 0);
}

static void packet__sender_or_receiver_has_joined_again__dropped(void **state)
{
	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		struct direct_packet late = send_to(2, 1, 0, 0);

		direct_leave(node, 1);
		assert_int_equal(direct_receive(2, late, false), CN_DROP_STATE);
		direct_join(node, 1);
		assert_int_equal(direct_receive(2, late, false), CN_DROP_STATE);
		assert_int_equal(direct_receive(2, send_to(2, 1, 0, 0), false), CN_OK);
	}
}

static void packet__of_the_previous_ring__dropped(void **state)
{
	(void)state;
	direct_new_ring();
	(void)send_to(2, 1, 0, 0);
	bed_begin(&direct.node[1]);
	assert_int_equal(direct_receive(2, direct.sent, false), CN_DROP_STATE);
	direct_new_ring();
	assert_int_equal(direct_receive(2, direct.sent, false), CN_DROP_STATE);
	assert_int_equal(direct_receive(2, send_to(2, 1, 0, 0), false), CN_OK);
}

static void packet__truncated_or_queue_full__dropped(void **state)
{
	struct direct_packet p = send_to(2, 1, 0, 0);

	(void)state;
	direct.member[2][1]->deaf = true;
	assert_int_equal(direct_receive(2, p, false), CN_DROP_NOBUF);
	for (p.len = 0; p.len < CN_DIRECT_WIRE_LEN; p.len++) {
		assert_int_equal(direct_receive(2, p, false), CN_DROP_BODY);
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(send__no_receivers__hints_at_a_stall, begin, end),
		TEST(send__device_is_full__waits),
		TEST(send__members_alone_on_their_nodes__one_packet_for_all),
		TEST(send__node_with_two_members__only_the_named_one_gets_it),
		TEST(send__to_itself_or_a_stranger__no_packet),
		TEST(send__queued_in_the_previous_ring__no_packet),
		TEST(send__too_long_or_truncated__client_is_disconnected),
		TEST(datagram__one_node_was_the_sole_sender__records_go_to_all_again),
		TEST(packet__sender_or_receiver_has_joined_again__dropped),
		TEST(packet__of_the_previous_ring__dropped),
		TEST(packet__truncated_or_queue_full__dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
