/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of replay protection, one case each. Node 1 judges the packets of node 2; each goes
 * through the codec, so the trailer's format is covered too.
 */
#include "dataplane/transport/knet/replay.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define ME    1u
#define LIMIT CN_SEC(3)
#define PLAIN 0u                  /* in place of an epoch: no trailer */
#define EPOCH 0xfedcba9876u       /* all 40 bits */
#define START (UINT64_C(1) << 55) /* the counter of the pong that proves it */

static const enum cn_knet_type types[] = {
	CN_KNET_DATA, CN_KNET_PING, CN_KNET_PONG, CN_KNET_PROBE, CN_KNET_PROBE_REPLY};

static struct cn_replay r;
static cn_ns now;
static uint64_t nonces;

/* A packet that answers, if it is a pong, a ping that is sent now. */
static struct cn_knet_packet make(enum cn_knet_type type, uint64_t epoch, uint64_t counter)
{
	struct cn_knet_packet p = {.type = type,
		.node = 2,
		.has_trailer = epoch != PLAIN,
		.trailer = {.epoch = epoch, .counter = counter, .to = ME}};

	if (type == CN_KNET_DATA) {
		p.data = (struct cn_knet_data){.seq = 1, .n_fragments = 1};
	} else if (type == CN_KNET_PONG) {
		r.nonce = r.nonce != 0 ? r.nonce : ++nonces;
		memcpy(p.ping.echo + CN_REPLAY_CLOCK_AT, &now, sizeof(now));
		memcpy(p.ping.echo + CN_REPLAY_NONCE_AT, &r.nonce, sizeof(r.nonce));
	}
	return p;
}

static enum cn_replay_verdict judge(struct cn_knet_packet p)
{
	uint8_t bytes[64] = {0};
	uint32_t len = cn_knet_wire_encode(&p, bytes) + (p.type == CN_KNET_DATA);
	struct cn_knet_packet got;

	if (p.has_trailer) {
		len = cn_knet_wire_add_trailer(bytes, len, &p.trailer);
	} else if (p.type == CN_KNET_PONG || p.type == CN_KNET_PROBE_REPLY) {
		(void)cn_knet_wire_add_trailer(
			bytes, len, &p.trailer); /* libknet echoes the flag */
	}
	assert_int_equal(cn_knet_wire_decode(bytes, len, &got), CN_OK);
	assert_true(got.type != CN_KNET_DATA || got.data.len == 1);
	return cn_replay_check(&r, &got, ME, LIMIT, now);
}

static enum cn_replay_verdict data(uint64_t after_start)
{
	return judge(make(CN_KNET_DATA, EPOCH, START + after_start));
}

/* What a recording of a packet of this type may bring about: a pong at most. */
static void assert_unproven(struct cn_knet_packet p)
{
	bool answered = p.type == CN_KNET_PING && (p.has_trailer || r.state != CN_REPLAY_EPOCH);

	assert_int_equal(judge(p), answered ? CN_REPLAY_ANSWER : CN_REPLAY_UNPROVEN);
}

static void record(struct cn_knet_packet ret[CN_ARRAY_LEN(types)], uint64_t epoch)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		ret[i] = make(types[i], epoch, START + 1 + i);
		assert_int_equal(judge(ret[i]), CN_REPLAY_ACCEPT);
	}
}

static void replay_unproven(const struct cn_knet_packet recorded[CN_ARRAY_LEN(types)])
{
	for (size_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		(void)make(CN_KNET_PONG, EPOCH, 0); /* a ping is outstanding */
		assert_unproven(recorded[i]);
	}
}

static int setup(void **state)
{
	(void)state;
	r = (struct cn_replay){0};
	now = CN_SEC(100);
	return judge(make(CN_KNET_PONG, EPOCH, START)) != CN_REPLAY_PROVEN;
}

static void replay__each_type_twice__accepted_once(void **state)
{
	struct cn_knet_packet recorded[CN_ARRAY_LEN(types)];

	(void)state;
	record(recorded, EPOCH);
	for (size_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		assert_int_equal(
			judge(recorded[i]), i == 0 ? CN_REPLAY_DUPLICATE : CN_REPLAY_STALE);
	}
}

static void replay__sent_before_the_proof__stale(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		struct cn_knet_packet p = make(types[i], EPOCH, START - 1);

		p.link = CN_LINKS_MAX - 1;
		assert_int_equal(judge(p), CN_REPLAY_STALE);
	}
}

static void replay__for_another_node__stale(void **state)
{
	struct cn_knet_packet p;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		p = make(types[i], EPOCH, START + 1);
		p.trailer.to = ME + 32;
		assert_int_equal(judge(p), CN_REPLAY_STALE);
	}
	p = make(CN_KNET_DATA, EPOCH, START + 1);
	p.data.to_all = true;
	p.trailer.to = ~cn_knet_receiver_bit(ME); /* a frame of a ring without this node */
	assert_int_equal(judge(p), CN_REPLAY_STALE);
	p.trailer.to = cn_knet_receiver_bit(ME) | cn_knet_receiver_bit(31);
	assert_int_equal(judge(p), CN_REPLAY_ACCEPT);
}

static void replay__after_our_restart__unproven(void **state)
{
	struct cn_knet_packet recorded[CN_ARRAY_LEN(types)];

	(void)state;
	record(recorded, EPOCH);
	r = (struct cn_replay){0};
	replay_unproven(recorded);
	assert_int_equal(r.state, CN_REPLAY_UNKNOWN);
}

static void replay__after_the_node_restarts__unproven(void **state)
{
	struct cn_knet_packet recorded[CN_ARRAY_LEN(types)];

	(void)state;
	record(recorded, EPOCH);
	assert_unproven(make(CN_KNET_DATA, EPOCH >> 1, 2));
	assert_int_equal(judge(make(CN_KNET_PONG, EPOCH >> 1, 3)), CN_REPLAY_PROVEN);
	replay_unproven(recorded);
	assert_int_equal(judge(make(CN_KNET_DATA, EPOCH >> 1, 4)), CN_REPLAY_ACCEPT);
}

static void replay__corosync_comes_and_goes__plain_packets_only_in_between(void **state)
{
	struct cn_knet_packet ours[CN_ARRAY_LEN(types)], theirs[CN_ARRAY_LEN(types)];

	(void)state;
	record(ours, EPOCH);
	assert_int_equal(judge(make(CN_KNET_PONG, PLAIN, 0)), CN_REPLAY_PROVEN);
	record(theirs, PLAIN);
	replay_unproven(ours);
	assert_int_equal(judge(make(CN_KNET_PONG, EPOCH + 1, 1)), CN_REPLAY_PROVEN);
	replay_unproven(theirs);
	assert_int_equal(r.state, CN_REPLAY_EPOCH);
}

static void replay__last_packet__accepted_once_and_ends_the_epoch(void **state)
{
	struct cn_knet_packet recorded[CN_ARRAY_LEN(types)];

	(void)state;
	record(recorded, EPOCH);
	assert_int_equal(data(CN_REPLAY_LAST - START), CN_REPLAY_ACCEPT);
	assert_int_equal(data(CN_REPLAY_LAST - START), CN_REPLAY_UNPROVEN);
	replay_unproven(recorded);
	assert_int_equal(data(100), CN_REPLAY_UNPROVEN);
}

static void replay__watchers_probe__passes_in_its_epoch_and_changes_nothing(void **state)
{
	const struct cn_knet_packet probe = make(CN_KNET_DATA, EPOCH, CN_REPLAY_PROBE);

	(void)state;
	assert_unproven(make(CN_KNET_DATA, EPOCH >> 1, CN_REPLAY_PROBE));
	assert_int_equal(judge(probe), CN_REPLAY_HARMLESS);
	assert_int_equal(data(1), CN_REPLAY_ACCEPT);
	now += LIMIT;
	assert_int_equal(judge(probe), CN_REPLAY_HARMLESS);
	now += 1; /* its copies do not keep the proof from lapsing */
	assert_unproven(probe);
}

static void replay__last_packet_after_a_long_silence__accepted_once(void **state)
{
	(void)state;
	now += 10 * LIMIT;
	assert_int_equal(data(1), CN_REPLAY_UNPROVEN);
	assert_unproven(make(CN_KNET_DATA, EPOCH >> 1, CN_REPLAY_LAST));
	assert_int_equal(data(CN_REPLAY_LAST - START), CN_REPLAY_ACCEPT);
	assert_int_equal(data(CN_REPLAY_LAST - START), CN_REPLAY_UNPROVEN);
}

static void replay__last_packet_after_the_next_proof__unproven(void **state)
{
	(void)state;
	now += 10 * LIMIT;
	assert_int_equal(data(1), CN_REPLAY_UNPROVEN);
	assert_int_equal(judge(make(CN_KNET_PONG, EPOCH >> 1, 3)), CN_REPLAY_PROVEN);
	assert_int_equal(data(CN_REPLAY_LAST - START), CN_REPLAY_UNPROVEN);
	now += 10 * LIMIT;
	assert_int_equal(data(CN_REPLAY_LAST - START), CN_REPLAY_UNPROVEN);
}

static void replay__sent_during_a_long_partition__unproven(void **state)
{
	(void)state;
	now += LIMIT;
	assert_int_equal(data(1), CN_REPLAY_ACCEPT);
	now += LIMIT;
	assert_int_equal(data(1), CN_REPLAY_STALE); /* a replay keeps no proof alive */
	now += 1;
	assert_int_equal(data(2), CN_REPLAY_UNPROVEN);
	assert_int_equal(judge(make(CN_KNET_PONG, EPOCH, START + 3)), CN_REPLAY_PROVEN);
	assert_int_equal(data(2), CN_REPLAY_STALE);
	assert_int_equal(data(4), CN_REPLAY_ACCEPT);
}

static void replay__pong_that_was_held_back__proves_nothing(void **state)
{
	struct cn_knet_packet pong;

	(void)state;
	r = (struct cn_replay){0};
	pong = make(CN_KNET_PONG, EPOCH, START);
	now += LIMIT + 1;
	assert_unproven(pong);
}

static void replay__new_pong__only_for_a_ping_of_this_proof(void **state)
{
	struct cn_knet_packet pong = make(CN_KNET_PONG, EPOCH, START + 1);

	(void)state;
	memcpy(pong.ping.echo + CN_REPLAY_NONCE_AT, &r.previous, sizeof(r.previous));
	assert_int_equal(judge(pong), CN_REPLAY_ACCEPT); /* it was under way on another link */
	pong.trailer.counter++;
	pong.ping.echo[CN_REPLAY_NONCE_AT + 4] ^= 1;
	assert_int_equal(judge(pong), CN_REPLAY_STALE);
}

static void replay__pings_of_a_slow_link__not_overtaken(void **state)
{
	struct cn_knet_packet slow = make(CN_KNET_PONG, EPOCH, START + 1);

	(void)state;
	slow.link = 1;
	assert_int_equal(judge(make(CN_KNET_PING, EPOCH, START + 2)), CN_REPLAY_ACCEPT);
	assert_int_equal(data(1000000), CN_REPLAY_ACCEPT);
	assert_int_equal(judge(slow), CN_REPLAY_ACCEPT);
}

static void replay__lost_data_long_after__stale(void **state)
{
	(void)state;
	assert_int_equal(data(5), CN_REPLAY_ACCEPT);
	now += CN_REPLAY_AGE;
	assert_int_equal(data(1), CN_REPLAY_ACCEPT);
	now += CN_REPLAY_AGE;
	assert_int_equal(data(2), CN_REPLAY_STALE);
	assert_int_equal(data(10), CN_REPLAY_ACCEPT);
	now += 2 * CN_REPLAY_AGE;
	assert_int_equal(data(9), CN_REPLAY_STALE);
}

static void replay__data_withheld_while_pings_pass__stale(void **state)
{
	(void)state;
	for (uint64_t i = 1; i <= 3; i++) {
		now += CN_REPLAY_AGE;
		assert_int_equal(
			judge(make(CN_KNET_PING, EPOCH, START + 10 * i)), CN_REPLAY_ACCEPT);
	}
	assert_int_equal(data(9), CN_REPLAY_STALE);
	assert_int_equal(data(29), CN_REPLAY_ACCEPT); /* it was only overtaken */
}

static void replay__data_in_any_order__as_a_naive_window(void **state)
{
	static bool seen[1u << 22];
	uint64_t highest = 0, random = 1;

	(void)state;
	while (highest < sizeof(seen) - 3 * CN_REPLAY_WINDOW) {
		uint64_t ahead, counter;
		enum cn_replay_verdict want;

		random = random * 6364136223846793005u + 1442695040888963407u;
		ahead = (random >> 54) == 0 ? 2 * CN_REPLAY_WINDOW : 200;
		counter = CN_MAX(highest + ahead, UINT64_C(5000)) - (random >> 20) % 4500;
		want = counter + CN_REPLAY_WINDOW <= highest ? CN_REPLAY_STALE
		       : seen[counter]                       ? CN_REPLAY_DUPLICATE
							     : CN_REPLAY_ACCEPT;
		assert_int_equal(data(counter), want);
		seen[counter] = true;
		highest = CN_MAX(highest, counter);
	}
}

#define TEST(f) cmocka_unit_test_setup(f, setup)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(replay__each_type_twice__accepted_once),
		TEST(replay__sent_before_the_proof__stale),
		TEST(replay__for_another_node__stale),
		TEST(replay__after_our_restart__unproven),
		TEST(replay__after_the_node_restarts__unproven),
		TEST(replay__corosync_comes_and_goes__plain_packets_only_in_between),
		TEST(replay__last_packet__accepted_once_and_ends_the_epoch),
		TEST(replay__watchers_probe__passes_in_its_epoch_and_changes_nothing),
		TEST(replay__last_packet_after_a_long_silence__accepted_once),
		TEST(replay__last_packet_after_the_next_proof__unproven),
		TEST(replay__sent_during_a_long_partition__unproven),
		TEST(replay__pong_that_was_held_back__proves_nothing),
		TEST(replay__new_pong__only_for_a_ping_of_this_proof),
		TEST(replay__pings_of_a_slow_link__not_overtaken),
		TEST(replay__lost_data_long_after__stale),
		TEST(replay__data_withheld_while_pings_pass__stale),
		TEST(replay__data_in_any_order__as_a_naive_window),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
