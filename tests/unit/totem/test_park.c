/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parked token in cases that the simulator does not reach: forged packets, an empty pool, a
 * reload, and numbers that wrap while it stays parked.
 */
#include "dataplane/totem/instance.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/park_wire.h"
#include "dataplane/totem/seq.h"
#include "tests/sim/mutants.h"
#include "tests/unit/totem/park_bed.h"

#include <stdlib.h>

static void open_parked(void)
{
	open_announcing(0);
}

/** What a member could truthfully say now. */
static struct cn_park_packet packet_of(uint32_t id)
{
	const struct cn_ring *r = node(HOLDER)->ring;

	return (struct cn_park_packet){.nodeid = id,
		.ring = r->id,
		.token_seq = r->token_seq,
		.seq = r->high_seq,
		.aru = r->aru,
		.stable = r->stable};
}

static enum cn_verdict inject(uint32_t id, const struct cn_park_packet *m)
{
	uint8_t bytes[CN_PARK_WIRE_BYTES(CN_WIRE_RTR_MAX)];

	cn_park_wire_encode(m, bytes);
	return cluster_inject(&fx.c, id, bytes, (uint32_t)CN_PARK_WIRE_BYTES(m->n_missing));
}

static void packet__not_of_this_ring__dropped(void **state)
{
	struct cn_park_packet m;

	(void)state;
	open_parked();
	m = packet_of(77);
	assert_int_equal(inject(1, &m), CN_DROP_FIELD);
	m = packet_of(3);
	assert_int_equal(inject(3, &m), CN_DROP_DUP);
	m.target = 2;
	assert_int_equal(inject(1, &m), CN_DROP_FIELD);
	m.seq += CN_WINDOW_SLOTS;
	assert_int_equal(inject(2, &m), CN_DROP_FIELD);
	m.ring.seq++;
	assert_int_equal(inject(2, &m), CN_DROP_RING);
	assert_ring_works();
}

static void packet__ring_without_the_feature__dropped(void **state)
{
	struct cn_park_packet m;

	(void)state;
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){.window_size = 50, .max_messages = 17});
	m = packet_of(3);
	m.flags = CN_PARK_HANDOVER;
	m.target = 1;
	m.token_seq += 5;
	assert_int_equal(inject(1, &m), CN_DROP_STATE);
	assert_string_equal(sent(), "");
}

static void packet__impossible_numbers__ring_goes_on(void **state)
{
	static const uint32_t offsets[] = {100, 1u << 30, 1u << 31, 0u - 100000};

	(void)state;
	open_parked();
	for (size_t i = 0; i < CN_ARRAY_LEN(offsets); i++) {
		for (uint32_t id = 1; id <= 2; id++) {
			struct cn_park_packet m = packet_of(3);

			m.target = id;
			m.flags = CN_PARK_ASK | CN_PARK_ACK | CN_PARK_WANT | 0xFFFFFF00u;
			m.aru = m.stable = m.echo = m.missing[0] = m.seq + offsets[i];
			m.n_missing = 1;
			assert_int_equal(inject(id, &m), CN_OK);
			assert_ring_works();
		}
	}
}

static void packet__names_frames_that_never_were__not_requested_for_ever(void **state)
{
	struct cn_park_packet m;
	uint64_t requested;

	(void)state;
	open_parked();
	m = packet_of(3);
	m.seq += 100;
	assert_int_equal(inject(1, &m), CN_OK);
	send_one(HOLDER);
	(void)pass(CN_MS(10));
	requested = stats(1)->mcast_requested;
	assert_ring_works();
	assert_int_equal(stats(1)->mcast_requested, requested);
}

static void ack__echo_from_the_future__gives_no_lease(void **state)
{
	(void)state;
	open_parked();
	for (uint32_t id = 1; id <= 3; id += 2) {
		struct cn_park_packet m = packet_of(id);

		m.target = HOLDER;
		m.flags = CN_PARK_ACK;
		m.echo = cn_park_stamp(fx.c.now + CN_SEC(1));
		assert_int_equal(inject(HOLDER, &m), CN_OK);
	}
	cluster_send(&fx.c, HOLDER, CN_OUT_NORMAL, 64, 0);
	assert_int_equal(node(HOLDER)->n_delivered, 1);
}

static void handover__forged__the_two_holders_do_not_last(void **state)
{
	struct cn_park_packet m;

	(void)state;
	open_parked();
	m = packet_of(HOLDER);
	m.flags = CN_PARK_HANDOVER;
	m.target = 3;
	m.token_seq++;
	assert_int_equal(inject(3, &m), CN_OK);
	cluster_send(&fx.c, 3, CN_OUT_NORMAL, 64, 0);
	(void)pass(CN_US(3)); /* its round has reached the true holder */
	assert_non_null(node(HOLDER)->down);
	assert_int_equal(node(HOLDER)->why, CN_DOWN_HOLE);
}

/** Left alone, it would be delivered at that member in place of the true one. */
static void frame__forged_ahead_of_the_holder__ends_the_ring(void **state)
{
	(void)state;
	open_parked();
	assert_int_equal(cluster_mcast(&fx.c, 1, HOLDER, node(1)->ring->aru + 50), CN_OK);
	(void)pass(fx.conf.retransmit_ns);
	assert_non_null(node(1)->down);
	assert_int_equal(node(1)->why, CN_DOWN_HOLE);
}

static void holder__no_free_frame__keeps_the_ring_without_spinning(void **state)
{
	(void)state;
	open_parked();
	node(HOLDER)->starved = true;
	cluster_send(&fx.c, HOLDER, CN_OUT_NORMAL, 64, 0);
	assert_in_range(pass(CN_MS(100)), 1, 200);
	(void)pass(2 * fx.conf.token_ns);
	node(HOLDER)->starved = false;
	(void)pass(CN_MS(2));
	assert_int_equal(node(1)->n_delivered, 2);
	assert_ring_works();
}

static void set_lease(uint32_t id, cn_ns lease)
{
	node(id)->conf.lease_ns = lease;
	cn_totem_reconf(node(id)->t, &node(id)->conf);
}

static void reconf__lease_0_at_any_node__rotates_until_it_is_set_again(void **state)
{
	(void)state;
	open_parked();
	for (uint32_t id = 1; id <= fx.c.n; id++) {
		set_lease(id, 0);
		(void)pass(fx.conf.hold_ns + CN_MS(1));
		for (uint32_t k = 1; k <= fx.c.n; k++) {
			send_one(k);
			assert_int_equal(stats(k)->token_holder, 0);
		}
		set_lease(id, CN_MS(1));
		send_one(HOLDER);
		send_one(HOLDER);
		assert_int_equal(stats(HOLDER)->token_holder, HOLDER);
	}
	assert_ring_works();
}

/** The third member hears only frames, and does not read their trailers. */
static void handover__two_take_turns_across_the_wrap__the_third_keeps_up(void **state)
{
	(void)state;
	open_parked();
	for (uint32_t i = 0; i < CN_SEQ_SHIFT + 1000; i++) {
		send_one(1 + i % 2);
	}
	assert_true(stats(1)->token_handovers + stats(2)->token_handovers > CN_SEQ_SHIFT);
	assert_ring_works();
}

/** Nodes 1 and 2 take turns until the token leaves with each message; node 1 has it then. */
static void open_in_turns(void)
{
	open_parked();
	for (uint32_t i = 0; i < 10; i++) {
		send_one(1 + i % 2);
	}
	assert_int_equal(stats(1)->token_holder, 1);
}

/** Node 1 sends, and its frame reaches node 3 only. @return the copy for node 2; free() it */
static struct cluster_packet *intercept_trailer(void)
{
	struct cluster_packet *p;

	cluster_send(&fx.c, 1, CN_OUT_NORMAL, 64, 0);
	while ((p = cluster_take(&fx.c))->to != 2) {
		(void)cluster_inject(&fx.c, p->to, p->bytes, p->len);
		free(p);
	}
	assert_true(cn_packet_has_trailer(p->bytes, p->len));
	return p;
}

static void trailer__frame_lost__a_packet_repeats_the_handover(void **state)
{
	uint64_t n;

	(void)state;
	open_in_turns();
	free(intercept_trailer());
	n = node(1)->n_delivered;
	(void)pass(2 * fx.conf.lease_ns);
	assert_int_equal(stats(2)->token_holder, 2);
	assert_int_equal(node(2)->n_delivered, n);
	assert_ring_works();
}

static void trailer__frame_comes_again__gives_no_second_token(void **state)
{
	struct cluster_packet *p;

	(void)state;
	open_in_turns();
	p = intercept_trailer();
	assert_int_equal(cluster_inject(&fx.c, 2, p->bytes, p->len), CN_OK);
	assert_int_equal(stats(2)->token_holder, 2);
	(void)pass(CN_US(100));
	send_one(2);
	assert_int_equal(cluster_inject(&fx.c, 2, p->bytes, p->len), CN_DROP_DUP);
	assert_int_equal(stats(2)->token_holder, 1);
	free(p);
	assert_ring_works();
}

static void trailer__in_a_chain_of_pieces__is_read(void **state)
{
	(void)state;
	open_in_turns();
	for (fx.c.chain = 105; fx.c.chain < 140; fx.c.chain++) {
		send_one(1);
		assert_int_equal(stats(2)->token_holder, 2);
		send_one(2);
	}
}

static void trailer__truncated_or_for_no_member__gives_no_token(void **state)
{
	static const uint32_t stranger = 77;
	struct cluster_packet *p;

	(void)state;
	open_in_turns();
	p = intercept_trailer();
	assert_int_equal(
		cluster_inject(&fx.c, 2, p->bytes, CN_WIRE_MCAST_LEN + CN_PACKET_TRAILER_LEN - 1),
		CN_DROP_SHORT);
	memcpy(p->bytes + p->len - CN_PACKET_TRAILER_LEN, &stranger, sizeof stranger);
	assert_int_equal(cluster_inject(&fx.c, 2, p->bytes, p->len), CN_OK);
	assert_int_equal(stats(2)->token_holder, 1);
	assert_int_equal(node(2)->digest, node(1)->digest);
	free(p);
	assert_ring_works();
}

static void trailer__no_room_in_the_frame__a_packet_hands_over(void **state)
{
	uint32_t fills = fx.conf.mcast_max - CN_WIRE_MCAST_LEN - CN_PACK_WIRE_HEADER_LEN - 2;

	(void)state;
	open_in_turns();
	for (uint32_t room = CN_PACKET_TRAILER_LEN - 1; room <= CN_PACKET_TRAILER_LEN; room++) {
		uint64_t before = stats(1)->frame_handovers;

		cluster_send(&fx.c, 1, CN_OUT_NORMAL, fills - room, 0);
		(void)pass(CN_US(100));
		assert_int_equal(stats(2)->token_holder, 2);
		assert_int_equal(stats(1)->frame_handovers - before, room == CN_PACKET_TRAILER_LEN);
		assert_int_equal(node(2)->digest, node(1)->digest);
		send_one(2);
	}
}

static void release__two_take_turns__few_frames_wait_and_none_when_idle(void **state)
{
	(void)state;
	open_parked();
	for (uint32_t turn = 0; turn < 40; turn++) {
		uint32_t sender = turn % 2 == 0 ? HOLDER : 1;
		const struct cn_ring *r = node(sender)->ring;
		uint32_t stable = r->stable;

		send_one(sender);
		assert_true(cn_seq_lte(stable, r->last_released));
	}
	for (uint32_t turn = 0; turn < 40; turn++) {
		send_one(HOLDER);
		assert_in_range(node(3)->ring->stable - node(3)->ring->last_released, 0, 4);
	}
	(void)pass(fx.conf.token_ns);
	for (uint32_t id = 1; id <= fx.c.n; id++) {
		assert_int_equal(node(id)->ring->win.n_held, 0);
	}
}

/** A hot ring in which node 1 is invited to offer. */
static void open_hot(void)
{
	open_announcing(CN_FEATURE_HOT);
	send_one(1);
	send_one(HOLDER);
}

/** Node 1 sends, and HOLDER takes the token back. @return whether node 1's offer was accepted */
static bool is_accepted(uint32_t len)
{
	uint64_t accepted = stats(HOLDER)->offers_accepted;
	uint64_t n = node(3)->n_delivered + 1;

	cluster_send(&fx.c, 1, CN_OUT_NORMAL, len, 0);
	(void)pass(CN_MS(1));
	assert_int_equal(node(3)->n_delivered, n);
	node(HOLDER)->starved = false;
	send_one(HOLDER);
	send_one(HOLDER); /* or the two would be taken for a dialogue */
	return stats(HOLDER)->offers_accepted != accepted;
}

static void offer__across_the_wrap_and_up_to_the_limit__accepted(void **state)
{
	(void)state;
	open_hot();
	while (node(1)->ring->high_seq - FIRST < 300) {
		assert_true(is_accepted(64));
		send_one(1);
		send_one(1);
		send_one(HOLDER);
	}
	assert_true(is_accepted(CN_OFFER_MAX));
	assert_false(is_accepted(CN_OFFER_MAX + 1));
	assert_ring_works();
}

static void offer__holder_has_no_frame_for_it__sent_with_the_token(void **state)
{
	(void)state;
	open_hot();
	node(HOLDER)->starved = true;
	assert_false(is_accepted(64));
	node(HOLDER)->conf.mcast_max = 600;
	cn_totem_reconf(node(HOLDER)->t, &node(HOLDER)->conf);
	assert_false(is_accepted(600));
	assert_true(is_accepted(500));
	assert_ring_works();
}

static void frame__open_offer_outside_a_recovery__dropped(void **state)
{
	const struct cn_ring *r;
	uint8_t bytes[CN_WIRE_MCAST_LEN + CN_PACK_WIRE_SINGLE_AT + 1] = {0};

	(void)state;
	open_hot();
	r = node(3)->ring;
	(void)cn_wire_mcast_encode(
		&(struct cn_mcast_hdr){
			.nodeid = 1, .system_from = 1, .ring = r->id, .seq = r->high_seq + 1},
		bytes, sizeof bytes);
	(void)cn_pack_wire_encode(bytes + CN_WIRE_MCAST_LEN, 0, 0, &(uint16_t){1}, 1);
	bytes[CN_PACKET_KIND_AT] = CN_WIRE_OPEN_OFFER;
	assert_int_equal(cluster_inject(&fx.c, 3, bytes, sizeof bytes), CN_DROP_PACK);
	assert_ring_works();
}

/* With the name of a mutant and of a test, it runs that test with that fault. */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(packet__not_of_this_ring__dropped),
		TEST(packet__ring_without_the_feature__dropped),
		TEST(packet__impossible_numbers__ring_goes_on),
		TEST(packet__names_frames_that_never_were__not_requested_for_ever),
		TEST(ack__echo_from_the_future__gives_no_lease),
		TEST(handover__forged__the_two_holders_do_not_last),
		TEST(frame__forged_ahead_of_the_holder__ends_the_ring),
		TEST(holder__no_free_frame__keeps_the_ring_without_spinning),
		TEST(reconf__lease_0_at_any_node__rotates_until_it_is_set_again),
		TEST(handover__two_take_turns_across_the_wrap__the_third_keeps_up),
		TEST(release__two_take_turns__few_frames_wait_and_none_when_idle),
		TEST(trailer__frame_lost__a_packet_repeats_the_handover),
		TEST(trailer__frame_comes_again__gives_no_second_token),
		TEST(trailer__in_a_chain_of_pieces__is_read),
		TEST(trailer__truncated_or_for_no_member__gives_no_token),
		TEST(trailer__no_room_in_the_frame__a_packet_hands_over),
		TEST(offer__across_the_wrap_and_up_to_the_limit__accepted),
		TEST(offer__holder_has_no_frame_for_it__sent_with_the_token),
		TEST(frame__open_offer_outside_a_recovery__dropped),
	};

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
