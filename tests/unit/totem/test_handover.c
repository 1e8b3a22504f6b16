/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The OPERATIONAL column of the state table: which frame hands the ring over, and which does not.
 */
#include "rings/base/bits.h"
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

static int setup(void **state)
{
	struct cn_totem_conf conf;

	(void)state;
	cn_totem_conf_default(&conf);
	cluster_open(&c, 3, &conf);
	c.hold_packets = true;
	c.log_all = true;
	cluster_install(&c, 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cluster_close(&c);
	return 0;
}

/** Ring (1, 9) of nodes 1, 2, 3; we are node 2. A JOIN of `from` with one id in each list. */
static enum cn_verdict join(uint32_t from, uint64_t ring_seq, uint32_t proc, uint32_t failed)
{
	struct cn_join j = {.nodeid = from, .system_from = from, .ring_seq = ring_seq};
	uint8_t bytes[CN_WIRE_JOIN_MAX];

	j.n_proc = proc != 0;
	j.proc[0] = proc;
	j.n_failed = failed != 0;
	j.failed[0] = failed;
	return cluster_inject(&c, 2, bytes, (uint32_t)cn_wire_join_encode(&j, bytes, sizeof bytes));
}

static void on_join__from_anybody__handed_over_unless_stale_or_against_us(void **state)
{
	static const struct {
		uint32_t from;
		uint64_t ring_seq;
		uint32_t failed;
		enum cn_verdict v;
	} cases[] = {
		{1, 8, 0, CN_DROP_STALE}, /* a member, from before the ring was formed */
		{1, 9, 0, CN_HANDOVER},   /* a member that gathers again */
		{3, 13, 1, CN_HANDOVER},
		{3, 13, 2, CN_DROP_STATE}, /* it wants us out */
		{7, 1, 0, CN_HANDOVER},    /* a new node */
		{7, 1, 2, CN_DROP_STATE},
		{2, 5, 0, CN_DROP_STALE}, /* our own, come back late */
		{7, UINT64_MAX, 0, CN_DROP_FIELD},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		assert_int_equal(
			join(cases[i].from, cases[i].ring_seq, 7, cases[i].failed), cases[i].v);
		assert_int_equal(c.node[1].down != NULL, cases[i].v == CN_HANDOVER);
		if (cases[i].v == CN_HANDOVER) {
			assert_int_equal(c.node[1].why, CN_DOWN_JOIN);
			assert_int_equal(c.node[1].trigger->data[3], CN_WIRE_JOIN);
			assert_true(c.node[1].ring->seen_ring_seq >= cases[i].ring_seq);
			assert_int_equal(join(1, 20, 7, 0), CN_DROP_STATE); /* no ring any more */
			cluster_close(&c);
			(void)setup(NULL);
		}
	}
}

static void on_join__ignored__its_ring_seq_is_remembered(void **state)
{
	(void)state;
	assert_int_equal(join(7, 4711, 7, 2), CN_DROP_STATE);
	assert_int_equal(c.node[1].ring->seen_ring_seq, 4711);
	assert_int_equal(join(7, 11, 7, 2), CN_DROP_STATE);
	assert_int_equal(c.node[1].ring->seen_ring_seq, 4711);
}

static void on_mcast__another_ring__handed_over_with_the_frame(void **state)
{
	struct cn_mcast_hdr h = {
		.nodeid = 5, .system_from = 5, .seq = 4, .ring = {.rep = 5, .seq = 9}};

	(void)state;
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, "", 0), CN_HANDOVER);
	assert_int_equal(c.node[1].why, CN_DOWN_FOREIGN_MCAST);
	assert_int_equal(c.node[1].trigger->total, CN_WIRE_MCAST_LEN);
	assert_null(cn_totem_ring(c.node[1].t));
	assert_true(cn_totem_deadline(c.node[1].t) == CN_NEVER);
	cn_totem_on_time(c.node[1].t, c.now);
	cn_totem_check(c.node[1].t);
}

static enum cn_verdict merge(uint32_t from, struct cn_ring_id ring)
{
	struct cn_merge_detect m = {.nodeid = from, .system_from = from, .ring = ring};
	uint8_t bytes[64];

	return cluster_inject(
		&c, 2, bytes, (uint32_t)cn_wire_merge_encode(&m, bytes, sizeof bytes));
}

static void on_merge__own_or_another_ring__only_another_handed_over(void **state)
{
	(void)state;
	assert_int_equal(merge(1, (struct cn_ring_id){.rep = 1, .seq = 9}), CN_OK);
	assert_null(c.node[1].down);
	assert_int_equal(merge(1, (struct cn_ring_id){.rep = 1, .seq = 13}), CN_HANDOVER);
	assert_int_equal(c.node[1].why, CN_DOWN_MERGE_DETECT);
}

static void on_frame__commit_token__dropped(void **state)
{
	struct cn_commit m = {.nodeid = 1,
		.token_seq = 1,
		.ring = {.rep = 1, .seq = 13},
		.memb_index = 1,
		.n = 2,
		.addr = {1, 2}};
	uint8_t bytes[256];
	uint32_t len = (uint32_t)cn_wire_commit_encode(&m, bytes, sizeof bytes);

	(void)state;
	assert_int_equal(cluster_inject(&c, 2, bytes, len), CN_DROP_STATE);
	assert_null(c.node[1].down);
	assert_int_equal(cn_totem_stats(c.node[1].t)->memb_commit_token_rx, 1);
}

/** The ring changes; what a member sent on the ring before arrives late. */
static void on_frame__of_the_ring_before__late_not_foreign(void **state)
{
	struct cn_mcast_hdr h = {
		.nodeid = 3, .system_from = 3, .seq = 4, .ring = {.rep = 1, .seq = 9}};
	struct cluster_node *n = &c.node[1];
	static struct cn_ring old;

	(void)state;
	cn_totem_order_down(n->t, CN_DOWN_ORDER);
	assert_int_equal(n->why, CN_DOWN_ORDER);
	old = *n->ring; /* its window is empty: the slots can serve both */
	n->down = NULL;
	cn_ring_init(
		n->ring, (struct cn_ring_id){.rep = 2, .seq = 13}, 2, (const uint32_t[]){2, 3}, 2);
	n->in.old = &old;
	n->in.n_slots = 0;
	cn_totem_install(n->t, &n->in, c.now);
	assert_int_equal(n->installed, 2);
	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, "", 0), CN_DROP_STALE);
	assert_int_equal(merge(3, h.ring), CN_DROP_STALE);
	assert_null(n->down);
	assert_int_equal(merge(1, h.ring), CN_HANDOVER); /* 1 is not a member: it is still there */
}

static void down_in_delivery(struct cluster_node *n, const struct cn_msg *m)
{
	(void)m;
	cn_totem_order_down(n->t, CN_DOWN_ORDER);
	cn_totem_order_down(n->t, CN_DOWN_HOLE); /* the first reason stays */
	assert_null(n->down);
}

static void order_down__called_by_delivery__after_the_call(void **state)
{
	struct cluster_node *n = &c.node[1];

	(void)state;
	assert_int_equal(cluster_mcast(&c, 2, 1, 2), CN_OK);
	n->on_deliver = down_in_delivery;
	assert_int_equal(cluster_mcast(&c, 2, 1, 1), CN_OK);
	assert_non_null(n->down);
	assert_int_equal(n->why, CN_DOWN_ORDER);
	assert_int_equal(n->n_delivered, 1); /* the other comes with the next configuration */
	assert_int_equal(n->ring->high_delivered, 1);
	assert_int_equal(n->ring->aru, 2);
	cn_totem_order_down(n->t, CN_DOWN_ORDER); /* without a ring: nothing */
}

static void on_frame__short_and_strange__verdicts(void **state)
{
	static const struct {
		const char *bytes;
		uint32_t len;
		enum cn_verdict v;
	} cases[] = {
		{"", 0, CN_DROP_SHORT},
		{"\x70\xc0\3\1\2\1\0\0\0\0\0\0", 12, CN_DROP_SHORT},
		{"\x71\xc0\3\1\2\1\0\0\0\0\0\0\0", 13, CN_DROP_MAGIC},
		{"\x70\xc0\2\1\2\1\0\0\0\0\0\0\0", 13, CN_DROP_VERSION},
		{"\x70\xc0\3\6\2\1\0\0\0\0\0\0\0", 13, CN_DROP_TYPE},
		{"\x70\xc0\3\xff\2\1\0\0\0\0\0\0\0", 13, CN_DROP_TYPE},
		{"\x70\xc0\3\0\2\1\0\0\0\0\0\0\0", 13, CN_DROP_SHORT},
		{"\x70\xc0\3\1\2\1\0\0\0\0\0\0\0", 13, CN_DROP_SHORT},
		{"\x70\xc0\3\2\2\1\0\0\0\0\0\0\0", 13, CN_DROP_SHORT},
		{"\x70\xc0\3\3\2\1\0\0\0\0\0\0\0", 13, CN_DROP_SHORT},
		{"\x70\xc0\3\5\2\1\0\0\0\0\0\0\0", 13, CN_DROP_SHORT},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		uint64_t before = cn_totem_stats(c.node[1].t)->verdict[cases[i].v];

		assert_int_equal(cluster_inject(&c, 2, cases[i].bytes, cases[i].len), cases[i].v);
		assert_int_equal(cn_totem_stats(c.node[1].t)->verdict[cases[i].v], before + 1);
	}
	assert_null(c.node[1].down);
}

static void on_frame__in_pieces__as_in_one(void **state)
{
	uint32_t chains[] = {13, 20, 44, 45, 46, 60};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(chains); i++) {
		c.chain = chains[i];
		assert_int_equal(cluster_mcast(&c, 2, 1, i + 1), CN_OK);
		assert_int_equal(
			cluster_token(&c, 2,
				(struct cn_token){.seq = i + 1, .token_seq = 3 * i, .n_rtr = 3}),
			CN_OK);
	}
	assert_int_equal(c.node[1].n_delivered, 6);
	assert_memory_equal(c.node[1].log[7].head, "<6>", 3);
	assert_int_equal(join(7, 1, 7, 0), CN_HANDOVER);
}

/** Any byte of any frame may be wrong: counted, or a membership change, but nothing else. */
static void on_frame__mutated__no_crash(void **state)
{
	struct cn_token t = {.seq = 3, .token_seq = 1, .aru = 2, .n_rtr = 2};
	uint32_t downs = 0;

	(void)state;
	c.log_all = false;
	for (uint32_t i = 0; i < 12000; i++) {
		struct cluster_node *n = &c.node[1];
		uint8_t bytes[256];
		uint32_t len;

		if (cluster_random(&c, 2) == 0) {
			struct cn_mcast_hdr h = {.nodeid = 1 + cluster_random(&c, 4),
				.system_from = 1,
				.ring = {.rep = 1, .seq = 9},
				.guarantee = cluster_random(&c, 2)};

			h.seq = n->ring->aru + cluster_random(&c, 4);
			h.recovery = cluster_random(&c, 9) == 0;
			len = (uint32_t)cn_wire_mcast_encode(&h, bytes, sizeof bytes);
			memcpy(bytes + len, "\0\0\0\0\0\0\2\0\3\0\2\0abcde", 17);
			bytes[len + 4] = (uint8_t)cluster_random(&c, 3);
			bytes[len + 5] = (uint8_t)cluster_random(&c, 3);
			len += 17;
		} else {
			t.ring = (struct cn_ring_id){.rep = 1, .seq = 9};
			t.nodeid = 1;
			t.token_seq = n->ring->token_seq + 1 + cluster_random(&c, 3);
			t.seq = n->ring->high_seq + cluster_random(&c, 2) * cluster_random(&c, 3);
			t.aru = n->ring->aru - cluster_random(&c, 2);
			t.aru_addr = cluster_random(&c, 4);
			t.fcc = cluster_random(&c, 60);
			t.n_rtr = cluster_random(&c, 3);
			t.rtr[0] = (struct cn_rtr){.ring = t.ring, .seq = n->ring->aru};
			len = (uint32_t)cn_wire_token_encode(&t, bytes, sizeof bytes);
		}
		for (uint32_t k = cluster_random(&c, 4); k > 2; k--) {
			bytes[cluster_random(&c, len)] ^= (uint8_t)(1u << cluster_random(&c, 8));
		}
		c.chain = cluster_random(&c, 20) == 0 ? 16 + cluster_random(&c, 90) : 0;
		(void)cluster_inject(&c, 2, bytes, len);
		while (c.first != NULL) {
			free(cluster_take(&c));
		}
		if (n->down != NULL) {
			uint64_t rng = c.rng;

			downs++;
			cluster_close(&c);
			(void)setup(NULL);
			c.log_all = false;
			c.rng = rng;
			cluster_sync_done(&c, &(struct cn_limits){50, 17, CN_FEATURE_SAFE});
		} else if (i % 16 == 0) {
			cn_totem_check(n->t);
		}
		if (cluster_random(&c, 10) == 0) {
			cluster_send(&c, 2, cluster_random(&c, 2), 5 + cluster_random(&c, 3000), i);
		}
	}
	assert_in_range(downs, 50, 10000);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(on_join__from_anybody__handed_over_unless_stale_or_against_us),
		TEST(on_join__ignored__its_ring_seq_is_remembered),
		TEST(on_mcast__another_ring__handed_over_with_the_frame),
		TEST(on_merge__own_or_another_ring__only_another_handed_over),
		TEST(on_frame__commit_token__dropped),
		TEST(on_frame__of_the_ring_before__late_not_foreign),
		TEST(order_down__called_by_delivery__after_the_call),
		TEST(on_frame__short_and_strange__verdicts),
		TEST(on_frame__in_pieces__as_in_one),
		TEST(on_frame__mutated__no_crash),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
