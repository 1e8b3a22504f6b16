/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The token between visits: held while the ring rests, sent again, late, or lost.
 */
#include "tests/unit/totem/token_bed.h"

/* Holding. */

/** Gives a resting ring's token n times. */
static void rest(uint32_t id, uint32_t n, uint32_t *token_seq)
{
	for (uint32_t i = 0; i < n; i++) {
		(void)cluster_token(&fx.c, id, tok(5, *token_seq += 3, 5, 0));
	}
}

static void token__kept__released_by_hold_cancel_and_kick(void **state)
{
	uint32_t s = 0;
	struct cn_hold_cancel m = {.nodeid = 2, .ring = {.rep = 1, .seq = 9}};
	uint8_t bytes[64];
	uint32_t len = (uint32_t)cn_wire_hold_cancel_encode(&m, bytes, sizeof bytes);

	(void)state;
	open_with(3);
	receive(1, 5, 0, 0, 0);
	rest(1, 31, &s);
	(void)sent();
	assert_int_equal(cluster_inject(&fx.c, 1, bytes, len), CN_OK);
	assert_string_equal(sent(), ""); /* it was not kept */
	rest(1, 31, &s);
	assert_true(fx.c.node[0].ring->held);
	(void)sent();
	assert_int_equal(cluster_inject(&fx.c, 1, bytes, len), CN_OK);
	assert_string_equal(sent(), "T 2 5/187/5/0/0/0/0\n");
	assert_false(fx.c.node[0].ring->held);
	rest(1, 31, &s);
	(void)sent();
	queue_frames(1, 1);
	assert_string_equal(sent(), "T 2 5/280/5/0/0/0/0\n");
	/* it comes back unchanged, and takes the message along instead of being kept */
	assert_string_equal(give(1, tok(5, 282, 5, 0)), "M 6 0 1455\nT 2 6/283/6/0/1/1/0\n");
}

static void token__kept__hold_cancel_of_another_ring_is_nothing(void **state)
{
	uint32_t s = 0;
	struct cn_hold_cancel m = {.nodeid = 2, .ring = {.rep = 1, .seq = 13}};
	uint8_t bytes[64];
	uint32_t len = (uint32_t)cn_wire_hold_cancel_encode(&m, bytes, sizeof bytes);

	(void)state;
	open_with(3);
	receive(1, 5, 0, 0, 0);
	rest(1, 32, &s);
	(void)sent();
	assert_int_equal(cluster_inject(&fx.c, 1, bytes, len), CN_DROP_RING);
	assert_string_equal(sent(), "");
	assert_true(fx.c.node[0].ring->held);
}

static void token__member_with_message__sends_hold_cancel_after_30(void **state)
{
	uint32_t s = 0;

	(void)state;
	open_with(3);
	receive(2, 5, 0, 0, 0);
	rest(2, 30, &s); /* the first of them has a new number */
	(void)sent();
	cn_totem_kick(fx.c.node[1].t, fx.c.now);
	assert_string_equal(sent(), "");
	rest(2, 1, &s);
	(void)sent();
	queue_frames(2, 1);
	assert_string_equal(sent(), "H\n");
	cn_totem_kick(fx.c.node[1].t, fx.c.now);
	assert_string_equal(sent(), "");
}

/* The representative may have had that packet long ago, and be holding the token again. */
static void token__late_hold_cancel_of_another__member_sends_its_own(void **state)
{
	const struct cn_hold_cancel late = {.nodeid = 3, .ring = {.rep = 1, .seq = 9}};
	uint8_t bytes[CN_WIRE_HOLD_CANCEL_LEN];
	uint32_t s = 0;

	(void)state;
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){50, 17, CN_FEATURE_SAFE});
	receive(2, 5, 0, 0, 0);
	rest(2, 31, &s);
	(void)cn_wire_hold_cancel_encode(&late, bytes, sizeof bytes);
	assert_int_equal(cluster_inject(&fx.c, 2, bytes, sizeof bytes), CN_OK);
	rest(2, 1, &s);
	(void)sent();
	cn_totem_kick(fx.c.node[1].t, fx.c.now);
	assert_string_equal(sent(), "H\n");
}

static void token__requests_on_it__not_kept(void **state)
{
	struct cn_token t = tok(5, 0, 2, 3);

	(void)state;
	open_with(3);
	receive(1, 5, 3, 0, 0);
	t.n_rtr = 1;
	t.rtr[0].seq = 3;
	for (uint32_t i = 0; i < 49; i++) {
		t.token_seq += 3;
		assert_non_null(strchr(give(1, t), 'T'));
	}
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->token_held, 0);
}

/** Node 2 wants the token released once the ring has rested for 30 visits. */
static void assert_cancels_after_30(struct cn_token t)
{
	for (uint32_t i = 0; i < 30; i++) {
		t.token_seq += 3;
		assert_null(strchr(give(2, t), 'H'));
	}
	t.token_seq += 3;
	assert_non_null(strchr(give(2, t), 'H'));
}

static void token__member_with_requests__sends_hold_cancel(void **state)
{
	struct cn_token t = tok(5, 0, 2, 2);

	(void)state;
	open_with(3);
	receive(2, 5, 3, 0, 0);
	assert_cancels_after_30(t);
}

static void token__requests_of_others__member_sends_hold_cancel(void **state)
{
	struct cn_token t = tok(5, 0, 2, 3);

	(void)state;
	open_with(3);
	receive(2, 5, 0, 0, 0);
	t.n_rtr = 1;
	t.rtr[0].seq = 3;
	assert_cancels_after_30(t);
}

/* Such a token would go round as fast as it can, for as long as a client is slow. */
static void token__what_waits_may_not_be_sent__kept_for_a_millisecond(void **state)
{
	const struct cn_limits limits = {.window_size = 50, .max_messages = 17};
	struct cn_token t = tok(5, 0, 5, 0);

	(void)state;
	open_with(3);
	receive(1, 5, 0, 0, 0);
	cluster_sync_done(&fx.c, &limits);
	cn_totem_slow(fx.c.node[0].t, CN_SLOW_ALL);
	t.fcc = limits.window_size;
	for (uint32_t i = 0; i < 31; i++) {
		t.token_seq += 3;
		assert_non_null(strchr(give(1, t), 'T'));
		cluster_send(&fx.c, 1, CN_OUT_NORMAL, FULL, 0);
	}
	t.token_seq += 3;
	assert_string_equal(give(1, t), "");
	cn_totem_on_time(fx.c.node[0].t, fx.c.now + CN_MS(1) - 1);
	assert_string_equal(sent(), "");
	cn_totem_on_time(fx.c.node[0].t, fx.c.now + CN_MS(1));
	assert_non_null(strchr(sent(), 'T'));
}

/* Timers. */

static void token__no_answer__sent_again_then_lost(void **state)
{
	cn_ns start;

	(void)state;
	open_with(3);
	(void)give(1, tok(0, 0, UINT32_MAX, 1));
	start = fx.c.now;
	for (uint32_t i = 1; i <= 4; i++) {
		assert_true(cn_totem_deadline(fx.c.node[0].t) == start + i * CN_MS(869));
		cn_totem_on_time(fx.c.node[0].t, start + i * CN_MS(869) - 1);
		assert_string_equal(sent(), "");
		cn_totem_on_time(fx.c.node[0].t, start + i * CN_MS(869));
		assert_string_equal(sent(), "T 2 0/1/0/0/0/0/0\n");
	}
	assert_true(cn_totem_deadline(fx.c.node[0].t) == start + CN_MS(3650));
	cn_totem_on_time(fx.c.node[0].t, start + CN_MS(3650));
	assert_ptr_equal(fx.c.node[0].down, fx.c.node[0].ring);
	assert_int_equal(fx.c.node[0].why, CN_DOWN_TOKEN_LOSS);
	assert_null(fx.c.node[0].trigger);
	assert_true(cn_totem_deadline(fx.c.node[0].t) == CN_NEVER);
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->token_retx, 4);
}

static void token__sent_again_in_a_mixed_ring__claims_only_what_is_stable(void **state)
{
	struct cn_totem *t;

	(void)state;
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){50, 17, 0});
	t = fx.c.node[1].t;
	receive(2, 5, 0, 0, 0);
	(void)give(2, tok(5, 0, 3, 1));
	assert_string_equal(give(2, tok(5, 3, 5, 0)), "T 3 5/4/5/0/0/0/0\n");
	fx.c.now += fx.conf.retransmit_ns;
	cn_totem_on_time(t, fx.c.now);
	assert_string_equal(sent(), "T 3 5/4/3/2/0/0/0\n");
	assert_string_equal(give(2, tok(5, 6, 3, 2)), "T 3 5/7/5/0/0/0/0\n");
}

/** A ring of three with these features, in which node 2 has waited for a repeated token. */
static struct cn_totem *open_after_loss(uint64_t features)
{
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){50, 17, features});
	(void)give(2, tok(0, 0, 0, 0));
	fx.c.now += fx.conf.retransmit_ns + 1;
	(void)give(2, tok(0, 3, 0, 0));
	return fx.c.node[1].t;
}

static void token__after_a_lost_one__sent_again_early(void **state)
{
	static const uint32_t wait_ms[] = {10, 20, 40, 80, 160, 320, 640, 869, 869};
	struct cn_totem *t = open_after_loss(CN_FEATURE_SAFE);

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(wait_ms); i++) {
		fx.c.now += CN_MS(wait_ms[i]);
		assert_int_equal(cn_totem_deadline(t), fx.c.now);
		cn_totem_on_time(t, fx.c.now);
		assert_string_equal(sent(), "T 3 0/4/0/0/0/0/0\n");
	}
}

static void token__a_minute_after_a_lost_one__not_sent_again_early(void **state)
{
	struct cn_totem *t = open_after_loss(CN_FEATURE_SAFE);

	(void)state;
	for (uint32_t i = 1; i <= 120; i++) {
		assert_int_equal(cn_totem_deadline(t), fx.c.now + CN_MS(10));
		fx.c.now += CN_MS(500);
		(void)give(2, tok(0, 3 + 3 * i, 0, 0));
	}
	assert_int_equal(cn_totem_deadline(t), fx.c.now + CN_MS(869));
}

static void token__frames_go_on_being_lost__still_sent_again_early(void **state)
{
	struct cn_totem *t = open_after_loss(CN_FEATURE_SAFE);

	(void)state;
	for (uint32_t seq = 1; seq <= 200; seq++) {
		fx.c.now += CN_MS(500);
		assert_int_equal(cluster_mcast(&fx.c, 2, 1, seq), CN_OK);
		assert_int_equal(cluster_mcast(&fx.c, 2, 1, seq), CN_DROP_DUP);
		(void)give(2, tok(seq, 3 + 3 * seq, seq, 0));
	}
	assert_int_equal(cn_totem_deadline(t), fx.c.now + CN_MS(10));
}

/* What the representative's predecessor sends so long after a token that followed a lost one. */
static const char *copy_to_representative(cn_ns after)
{
	(void)give(3, tok(0, 1, 0, 0));
	fx.c.now += fx.conf.retransmit_ns + 1;
	(void)give(3, tok(0, 4, 0, 0));
	cn_totem_on_time(fx.c.node[2].t, fx.c.now + after);
	return sent();
}

static void token__early_copy_to_unknown_representative__hold_cancel_follows(void **state)
{
	(void)state;
	open_with(3);
	assert_string_equal(copy_to_representative(CN_MS(10)), "T 1 0/5/0/0/0/0/0\nH\n");
}

static void token__early_copy_among_coronets__no_hold_cancel(void **state)
{
	(void)state;
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){50, 17, CN_FEATURE_SAFE});
	assert_string_equal(copy_to_representative(CN_MS(10)), "T 1 0/5/0/0/0/0/0\n");
}

static void token__late_copy_beside_corosync__no_hold_cancel(void **state)
{
	(void)state;
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){50, 17, 0});
	assert_string_equal(copy_to_representative(fx.conf.retransmit_ns), "T 1 0/5/0/0/0/0/0\n");
}

static void token__lost_beside_corosync__not_sent_again_early(void **state)
{
	struct cn_totem *t = open_after_loss(0);

	(void)state;
	assert_int_equal(cn_totem_deadline(t), fx.c.now + CN_MS(869));
}

static void token__later_than_the_warning_time__counted(void **state)
{
	const struct cn_totem_stats *s;

	(void)state;
	open_with(3);
	s = cn_totem_stats(fx.c.node[0].t);
	(void)give(1, tok(0, 0, UINT32_MAX, 1)); /* the first of a ring is never late */
	fx.c.now += fx.conf.warn_ns;
	(void)give(1, tok(0, 3, 0, 0));
	assert_int_equal(s->token_late, 0);
	fx.c.now += fx.conf.warn_ns + 1;
	(void)give(1, tok(0, 6, 0, 0));
	assert_int_equal(s->token_late, 1);
	assert_true(s->rotation_ns == fx.conf.warn_ns + 1);
	assert_int_equal(s->late_behind, 1); /* we: nobody has sent anything since */
	assert_int_equal(cluster_mcast(&fx.c, 1, 2, 1), CN_OK);
	fx.c.now += fx.conf.warn_ns + 1;
	assert_int_equal(cluster_mcast(&fx.c, 1, 3, 2), CN_OK); /* it had the token later */
	fx.c.now++;
	(void)give(1, tok(2, 9, 1, 0));
	assert_int_equal(s->late_behind, 2);
}

static void token__a_member_misses_frames_again_and_again__named(void **state)
{
	const struct cn_totem_stats *s;
	uint32_t n = 0;

	(void)state;
	open_with(3);
	s = cn_totem_stats(fx.c.node[0].t);
	for (uint32_t i = 0; i < 19; i++) {
		(void)give(1, tok(0, 3 * n++, UINT32_MAX, 3));
	}
	assert_int_equal(s->aru_held, 19);
	assert_int_equal(s->aru_node, 0);
	(void)give(1, tok(0, 3 * n++, UINT32_MAX, 3));
	assert_int_equal(s->aru_node, 3);
	(void)give(1, tok(0, 3 * n++, UINT32_MAX, 2)); /* another, once */
	assert_int_equal(s->aru_node, 0);
	for (uint32_t i = 0; i < 100; i++) { /* every fourth visit is not enough */
		(void)give(1, i % 4 == 0 ? tok(0, 3 * n++, UINT32_MAX, 3) : tok(0, 3 * n++, 0, 0));
	}
	assert_int_equal(s->aru_node, 0);
	assert_int_equal(s->aru_held, 19 + 1 + 1 + 25);
}

/** Merge detects that node `id` sends while it has a new message at every visit, for a second.
 * features: what all members have announced. */
static uint32_t merges_under_load(uint32_t id, bool merge_busy, uint64_t features)
{
	uint32_t n = 0;

	fx.conf.merge_busy = merge_busy;
	open_with(3);
	cluster_sync_done(&fx.c, &(struct cn_limits){50, 17, features});
	for (uint32_t i = 0; i < 100; i++) {
		cluster_send(&fx.c, id, CN_OUT_NORMAL, FULL, 0);
		assert_non_null(strchr(give(id, tok(i, 3 * i, i, 0)), 'M'));
		fx.c.now += CN_MS(10);
		cn_totem_on_time(fx.c.node[id - 1].t, fx.c.now);
		n += strchr(sent(), 'G') != NULL;
	}
	cluster_close(&fx.c);
	return n;
}

static void token__new_messages_all_the_time__other_rings_hear_of_ours_if_they_must(void **state)
{
	(void)state;
	assert_int_equal(merges_under_load(1, true, CN_FEATURE_SAFE), 5); /* every 200 ms */
	assert_int_equal(merges_under_load(1, false, CN_FEATURE_SAFE), 0);
	assert_int_equal(merges_under_load(2, true, CN_FEATURE_SAFE), 0); /* node 1 does it */
	assert_int_equal(merges_under_load(2, true, 0), 5);               /* it may be a Corosync */
	assert_int_equal(merges_under_load(2, false, 0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(token__kept__released_by_hold_cancel_and_kick),
		TEST(token__kept__hold_cancel_of_another_ring_is_nothing),
		TEST(token__member_with_message__sends_hold_cancel_after_30),
		TEST(token__late_hold_cancel_of_another__member_sends_its_own),
		TEST(token__requests_on_it__not_kept),
		TEST(token__member_with_requests__sends_hold_cancel),
		TEST(token__what_waits_may_not_be_sent__kept_for_a_millisecond),
		TEST(token__requests_of_others__member_sends_hold_cancel),
		TEST(token__no_answer__sent_again_then_lost),
		TEST(token__sent_again_in_a_mixed_ring__claims_only_what_is_stable),
		TEST(token__after_a_lost_one__sent_again_early),
		TEST(token__a_minute_after_a_lost_one__not_sent_again_early),
		TEST(token__frames_go_on_being_lost__still_sent_again_early),
		TEST(token__early_copy_to_unknown_representative__hold_cancel_follows),
		TEST(token__early_copy_among_coronets__no_hold_cancel),
		TEST(token__late_copy_beside_corosync__no_hold_cancel),
		TEST(token__lost_beside_corosync__not_sent_again_early),
		TEST(token__later_than_the_warning_time__counted),
		TEST(token__a_member_misses_frames_again_and_again__named),
		cmocka_unit_test_setup(
			token__new_messages_all_the_time__other_rings_hear_of_ours_if_they_must,
			setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
