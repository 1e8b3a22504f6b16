/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rules of gathering: what a JOIN does, who is given up, how the ring comes back.
 */
#include "controlplane/membership/gather.h"
#include "tests/unit/membership/memb_lone.h"

static void gather_join__equal_lists__sender_agrees(void **state)
{
	(void)state;
	gathering();
	assert_int_equal(join(3, 3, 1, "23", ""), CN_OK); /* e: the union */
	assert_lists("23", "");
	assert_int_equal(gathers(), 2);
	assert_set(&memb()->agreed, "2");
	assert_int_equal(join(3, 3, 1, "32", ""), CN_OK);         /* b */
	assert_int_equal(cn_memb_state(memb()), CN_STATE_COMMIT); /* lowest id: ours */
	assert_int_equal(memb()->commit.ring.rep, ME);
	assert_int_equal(memb()->commit.ring.seq, 15);
	assert_int_equal(memb()->next, 3);
}

static void gather_join__not_lowest__waits_for_commit_token(void **state)
{
	(void)state;
	gathering();
	assert_int_equal(join(1, 1, 1, "1", ""), CN_OK);
	assert_int_equal(join(1, 1, 1, "12", ""), CN_OK);
	assert_set(&memb()->agreed, "12");
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
}

static void gather_join__subset__nothing(void **state)
{
	(void)state;
	gathering();
	(void)join(3, 3, 1, "345", "");
	assert_lists("2345", "");
	uint32_t before = gathers();
	assert_int_equal(join(3, 3, 1, "34", ""), CN_OK); /* c */
	assert_int_equal(gathers(), before);
	assert_set(&memb()->agreed, "2");
}

static void gather_join__from_failed__nothing(void **state)
{
	(void)state;
	gathering();
	(void)join(3, 3, 1, "3", "2"); /* gives me up: it is failed for me */
	assert_lists("23", "3");
	uint32_t before = gathers();
	assert_int_equal(join(3, 3, 1, "345", ""), CN_OK); /* d */
	assert_lists("23", "3");
	assert_int_equal(gathers(), before);
}

static void gather_join__gives_us_up__teaches_only_its_sender(void **state)
{
	(void)state;
	gathering();
	(void)join(3, 3, 1, "2345", "2");
	assert_lists("23", "3");
}

static void gather_join__failed_list__only_members_are_believed(void **state)
{
	(void)state;
	gathering();
	(void)join(3, 3, 1, "34", "5");
	assert_lists("234", ""); /* 3 is no member of my ring */
	bool added = cn_proc_set_add(&memb()->memb, 4);
	assert_true(added);
	(void)join(4, 4, 1, "2345", "5");
	assert_lists("2345", "5");
}

static void gather_join__leave__never_agrees(void **state)
{
	(void)state;
	gathering();
	(void)join(1, 1, 1, "12", "");
	(void)join(0, 1, 1, "12", ""); /* equal lists, but node id 0 */
	assert_set(&memb()->agreed, "2");
}

static void gather_join__in_our_own_name__brings_no_news(void **state)
{
	(void)state;
	gathering();
	(void)join(ME, ME, 1, "29", "2");
	assert_lists("2", "");
}

static void gather_join__node_0_listed__refused(void **state)
{
	(void)state;
	gathering();
	assert_int_equal(join(3, 3, 999, "30", ""), CN_DROP_FIELD);
	assert_int_equal(join(3, 3, 999, "3", "0"), CN_DROP_FIELD);
	assert_lists("2", "");
	assert_int_equal(cn_memb_ring_seq(memb()), 11);
}

static void gather_join__ring_seq__highest_is_kept_absurd_refused(void **state)
{
	(void)state;
	gathering();
	assert_int_equal(join(3, 3, 77, "3", ""), CN_OK);
	assert_int_equal(cn_memb_ring_seq(memb()), 77);
	assert_int_equal(join(3, 3, UINT64_MAX, "3", ""), CN_DROP_FIELD);
	assert_int_equal(cn_memb_ring_seq(memb()), 77);
	assert_int_equal(join(3, 3, CN_MEMB_SEQ_FREE, "3", ""), CN_OK);
	assert_true(cn_memb_ring_seq(memb()) == CN_MEMB_SEQ_FREE);
}

static void gather_join__ring_seq_of_no_honest_node__raises_ours_step_by_step(void **state)
{
	(void)state;
	gathering();
	for (uint32_t i = 1; i < 4; i++) {
		assert_int_equal(join(3, 3, CN_RING_SEQ_MAX, "3", ""), CN_OK);
		assert_true(cn_memb_ring_seq(memb()) == CN_MEMB_SEQ_FREE + i * CN_MEMB_SEQ_JUMP);
	}
}

/* A JOIN of node 3 whose lists are full. */
static struct cn_join full_join(uint32_t first)
{
	struct cn_join j = {.nodeid = 3, .system_from = 3, .ring_seq = 1, .n_proc = CN_NODES_MAX};

	j.proc[0] = 2;
	j.proc[1] = 3;
	for (uint32_t i = 2; i < CN_NODES_MAX; i++) {
		j.proc[i] = first + i;
	}
	return j;
}

static void give_join(const struct cn_join *j)
{
	static uint8_t buf[CN_WIRE_JOIN_MAX];

	assert_int_equal(cn_memb_world_inject(
				 &w, ME, buf, (uint32_t)cn_wire_join_encode(j, buf, sizeof buf)),
		CN_OK);
}

/* Damage has filled the lists of two nodes with names, each with its own: they still agree. */
static void gather_join__lists_would_overflow__lowest_are_taken(void **state)
{
	struct cn_join j = full_join(5000);

	(void)state;
	gathering();
	give_join(&j);
	assert_int_equal(memb()->proc.n, CN_NODES_MAX);
	j = full_join(1000);
	give_join(&j);
	assert_int_equal(memb()->proc.n, CN_NODES_MAX);
	assert_int_equal(memb()->proc.id[CN_NODES_MAX - 1], 1000 + CN_NODES_MAX - 1);
	give_join(&j); /* node 3 hears ours, and finds nothing new in it */
	assert_set(&memb()->agreed, "23");
	uint32_t before = gathers();
	j = full_join(5000);
	give_join(&j); /* one that was late */
	assert_int_equal(gathers(), before);
}

static void gather_join__failed_list_would_overflow__still_heard(void **state)
{
	struct cn_join j = full_join(5000);

	(void)state;
	gathering();
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		bool added = cn_proc_set_add(&memb()->failed, 1000 + i);
		assert_true(added);
	}
	j.n_proc = 2;
	j.n_failed = 1;
	j.failed[0] = ME;
	give_join(&j); /* gives us up: no room to do the same, but its names count */
	assert_set(&memb()->proc, "23");
	assert_int_equal(memb()->failed.n, CN_NODES_MAX);
	assert_false(cn_proc_set_has(&memb()->failed, 3));
}

/* Damage has filled both lists of two members; one of them finds out first who is nobody. */
static void gather_time__lists_full_of_names__given_up_for_good(void **state)
{
	struct cn_join j = full_join(5000);
	struct cn_proc_set wanted;

	(void)state;
	gathering();
	bool added = cn_proc_set_add(&memb()->memb, 3);
	assert_true(added);
	j.n_failed = CN_NODES_MAX;
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		j.failed[i] = 1000 + i;
	}
	give_join(&j);
	give_join(&j); /* ours, as node 3 repeats them */
	assert_set(&memb()->agreed, "23");
	cn_memb_world_run(&w, CN_MS(4381));
	give_join(&j); /* node 3 has not got so far */
	cn_gather_wanted(memb(), &wanted);
	assert_set(&wanted, "23");
}

static void gather_time__nobody_answers__given_up_after_consensus(void **state)
{
	(void)state;
	gathering();
	(void)join(1, 1, 1, "13", "");
	(void)join(1, 1, 1, "123", "");
	cn_memb_world_run(&w, CN_MS(4379));
	assert_lists("123", "");
	cn_memb_world_run(&w, CN_MS(2));
	assert_lists("123", "3"); /* 1 had agreed */
	assert_int_equal(cn_memb_stats(memb())->consensus_timeouts, 1);
}

static void gather_time__agreed_but_no_ring__one_token_time_more(void **state)
{
	(void)state;
	gathering();
	(void)join(1, 1, 1, "1", "");
	(void)join(1, 1, 1, "12", "");
	cn_memb_world_run(&w, CN_MS(4381));
	assert_lists("12", "");
	assert_set(&memb()->agreed, "2");
	cn_memb_world_run(&w, CN_MS(3651));
	assert_lists("12", "1"); /* it did not agree again */
	assert_int_equal(cn_memb_stats(memb())->gather_token_lost, 1);
}

static void gather_time__join_timer__a_join_every_50_ms(void **state)
{
	(void)state;
	gathering();
	cn_memb_world_run(&w, CN_MS(1001));
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, 21);
}

static void gather_join__news_without_end__joins_are_limited(void **state)
{
	(void)state;
	gathering();
	for (uint32_t node = 10; node < 110; node++) {
		assert_int_equal(merge(node, node, 5), CN_OK);
	}
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, CN_JOIN_BURST);
	cn_memb_world_run(&w, CN_MS(11)); /* one JOIN stands for all that waited */
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, CN_JOIN_BURST + 1);
}

static void gather_enter__send_join__delayed_within_its_bound(void **state)
{
	(void)state;
	conf.send_join_ns = CN_MS(30);
	conf.seed = 7;
	gathering();
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, 0);
	cn_memb_world_run(&w, CN_MS(30));
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, 1);
}

static void gather_foreign__unknown_node__added_known_one_dropped(void **state)
{
	(void)state;
	gathering();
	assert_int_equal(merge(3, 3, 5), CN_OK);
	assert_int_equal(mcast(4, (struct cn_ring_id){4, 9}, 1, false), CN_OK);
	assert_lists("234", "");
	uint32_t before = gathers();
	assert_int_equal(merge(3, 3, 5), CN_DROP_RING);
	assert_int_equal(mcast(4, (struct cn_ring_id){4, 9}, 2, false), CN_DROP_RING);
	assert_int_equal(merge(9, ME, 11), CN_DROP_STALE); /* our own ring's */
	assert_int_equal(gathers(), before);
}

static void gather_suspect__member_only__failed(void **state)
{
	struct cn_memb_event ev = {.kind = CN_EV_SUSPECT, .node = 3};

	(void)state;
	gathering();
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_lists("2", "");
	(void)join(3, 3, 1, "3", "");
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_lists("23", "3");
	ev.node = ME;
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_lists("23", "3");
}

static void ring_down__token_loss__checks_and_gathers(void **state)
{
	(void)state;
	operational();
	uint32_t before = w.node[ME].traces[CN_STATE_GATHER];
	cn_memb_world_run(&w, CN_MS(3700));
	assert_int_equal(w.node[ME].traces[CN_STATE_GATHER], before + 1);
	assert_int_equal(cn_memb_stats(memb())->operational_token_lost, 1);
	assert_int_equal(w.node[ME].checks, 1);
	assert_lists("2", "");
}

static void down_with(enum cn_down why, const void *data, uint32_t len)
{
	struct cn_memb_event ev = {.kind = CN_EV_RING_DOWN, .why = why};

	ev.ring = cn_totem_release(w.node[ME].totem);
	ev.frame = data != NULL ? cn_memb_world_frame(&w, data, len) : NULL;
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
}

static void ring_down__join__its_lists_count(void **state)
{
	struct cn_join j = {
		.nodeid = 3, .system_from = 3, .ring_seq = 99, .n_proc = 1, .proc = {3}};
	uint8_t buf[64];

	(void)state;
	operational();
	down_with(CN_DOWN_JOIN, buf, (uint32_t)cn_wire_join_encode(&j, buf, sizeof buf));
	assert_lists("23", "");
	assert_int_equal(cn_memb_ring_seq(memb()), 99);
}

static void ring_down__merge_detect__its_sender_is_proposed(void **state)
{
	struct cn_merge_detect d = {.nodeid = 3, .system_from = 3, .ring = {3, 50}};
	uint8_t buf[64];

	(void)state;
	operational();
	down_with(CN_DOWN_MERGE_DETECT, buf, (uint32_t)cn_wire_merge_encode(&d, buf, sizeof buf));
	assert_lists("23", "");
}

static void gather_join__overtaken_by_its_senders_ring__not_held_against_it(void **state)
{
	struct cn_merge_detect d = {.nodeid = 3, .system_from = 3, .ring = {3, 50}};
	uint8_t buf[64];

	(void)state;
	operational();
	down_with(CN_DOWN_MERGE_DETECT, buf, (uint32_t)cn_wire_merge_encode(&d, buf, sizeof buf));
	assert_int_equal(join(3, 3, 46, "123", "12"), CN_DROP_STALE);
	assert_lists("23", "");
	assert_int_equal(join(3, 3, 1, "34", ""), CN_OK); /* it may have lost its storage */
	assert_lists("234", "");
	assert_int_equal(join(3, 3, 50, "234", "2"), CN_OK);
	assert_lists("234", "3");
}

static void ring_down__reason_without_its_frame__gathers_all_the_same(void **state)
{
	(void)state;
	operational();
	down_with(CN_DOWN_JOIN, "junk", 4);
	assert_lists("2", "");
}

static void ring_down__fail_recv__a_ring_of_our_own(void **state)
{
	(void)state;
	operational();
	bool added = cn_proc_set_add(&memb()->proc, 3) && cn_proc_set_add(&memb()->memb, 3);
	assert_true(added);
	down_with(CN_DOWN_FAIL_RECV, NULL, 0);
	assert_lists("23", "2");
	(void)join(3, 3, 15, "23", "2"); /* takes it over: equal lists */
	assert_lists("2", "");
	assert_int_equal(cn_memb_state(memb()), CN_STATE_COMMIT);
	assert_set(&memb()->fresh, "2");
}

static void ring_down__suspected_before__failed_at_once(void **state)
{
	struct cn_memb_event ev = {.kind = CN_EV_SUSPECT, .node = 3};

	(void)state;
	operational();
	bool added = cn_proc_set_add(&memb()->proc, 3) && cn_proc_set_add(&memb()->memb, 3);
	assert_true(added);
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_OPERATIONAL);
	down_with(CN_DOWN_ORDER, NULL, 0);
	assert_lists("23", "3");
}

static void ring_down__ordered__join_waits_for_what_comes_next(void **state)
{
	struct cn_memb_event ev = {.kind = CN_EV_LEAVE};

	(void)state;
	operational();
	uint64_t joins = cn_memb_stats(memb())->memb_join_tx;
	down_with(CN_DOWN_ORDER, NULL, 0);
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, joins);
	assert_true(cn_memb_deadline(memb()) <= w.now);
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_int_equal(cn_memb_stats(memb())->memb_join_tx, joins + 1);
	assert_non_null(strstr(w.wire.text, "id=0 seq=15 proc={} failed={2}"));
	assert_int_equal(cn_memb_state(memb()), CN_STATE_LEFT);
	assert_int_equal(cn_memb_deadline(memb()), CN_NEVER);
}

static void frames__in_operational_and_left__dropped(void **state)
{
	(void)state;
	operational();
	assert_int_equal(join(3, 3, 1, "3", ""), CN_DROP_STATE);
	assert_int_equal(merge(3, 3, 5), CN_DROP_STATE);
	assert_int_equal(cn_memb_deadline(memb()), CN_NEVER);
	struct cn_memb_event ev = {.kind = CN_EV_LEAVE};
	(void)cn_memb_world_step(&w, ME, &ev);
	assert_int_equal(join(3, 3, 1, "3", ""), CN_DROP_STATE);
	ev = (struct cn_memb_event){
		.kind = CN_EV_RING_DOWN, .ring = cn_totem_release(w.node[ME].totem)};
	(void)cn_memb_world_step(&w, ME, &ev);
}

static void gather_mcast__of_the_old_ring__stored_as_received(void **state)
{
	(void)state;
	operational();
	struct cn_ring_id old = cn_totem_ring(w.node[ME].totem)->id;
	down_with(CN_DOWN_TOKEN_LOSS, NULL, 0);
	assert_int_equal(mcast(3, old, 2, false), CN_OK);
	assert_int_equal(memb()->old->aru, 0);
	assert_int_equal(memb()->old->high_seq, 2);
	assert_int_equal(mcast(3, old, 1, false), CN_OK);
	assert_int_equal(memb()->old->aru, 2);
	assert_int_equal(mcast(3, old, 1, false), CN_DROP_DUP);
	assert_int_equal(mcast(3, old, 20000, false), CN_DROP_BOUNDS);
	assert_int_equal(mcast(3, old, 3, true), CN_DROP_STALE);
}

/** A JOIN of node 3, which was received some time ago. */
static enum cn_verdict join_that_waited(cn_ns waited)
{
	struct cn_join j = {.nodeid = 3, .system_from = 3, .ring_seq = 1, .n_proc = 1, .proc = {3}};
	uint8_t buf[64];
	struct cn_memb_event ev = {.kind = CN_EV_FRAME, .waited = waited};

	ev.frame = cn_memb_world_frame(&w, buf, (uint32_t)cn_wire_join_encode(&j, buf, sizeof buf));
	return cn_memb_world_step(&w, ME, &ev);
}

static void gather_look__waited_for_half_a_token_timeout__dropped(void **state)
{
	cn_ns half;

	(void)state;
	gathering();
	half = memb()->conf.totem.token_ns / 2;
	assert_int_equal(join_that_waited(half + 1), CN_DROP_STALE);
	assert_lists("2", "");
	assert_int_equal(join_that_waited(half), CN_OK);
	assert_lists("23", "");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		CASE(gather_join__equal_lists__sender_agrees),
		CASE(gather_join__not_lowest__waits_for_commit_token),
		CASE(gather_join__subset__nothing),
		CASE(gather_join__from_failed__nothing),
		CASE(gather_join__gives_us_up__teaches_only_its_sender),
		CASE(gather_join__failed_list__only_members_are_believed),
		CASE(gather_join__leave__never_agrees),
		CASE(gather_join__in_our_own_name__brings_no_news),
		CASE(gather_join__node_0_listed__refused),
		CASE(gather_join__ring_seq__highest_is_kept_absurd_refused),
		CASE(gather_join__ring_seq_of_no_honest_node__raises_ours_step_by_step),
		CASE(gather_join__lists_would_overflow__lowest_are_taken),
		CASE(gather_join__failed_list_would_overflow__still_heard),
		CASE(gather_time__lists_full_of_names__given_up_for_good),
		CASE(gather_time__nobody_answers__given_up_after_consensus),
		CASE(gather_time__agreed_but_no_ring__one_token_time_more),
		CASE(gather_time__join_timer__a_join_every_50_ms),
		CASE(gather_join__news_without_end__joins_are_limited),
		CASE(gather_enter__send_join__delayed_within_its_bound),
		CASE(gather_foreign__unknown_node__added_known_one_dropped),
		CASE(gather_suspect__member_only__failed),
		CASE(ring_down__token_loss__checks_and_gathers),
		CASE(ring_down__join__its_lists_count),
		CASE(ring_down__merge_detect__its_sender_is_proposed),
		CASE(gather_join__overtaken_by_its_senders_ring__not_held_against_it),
		CASE(ring_down__reason_without_its_frame__gathers_all_the_same),
		CASE(ring_down__fail_recv__a_ring_of_our_own),
		CASE(ring_down__suspected_before__failed_at_once),
		CASE(ring_down__ordered__join_waits_for_what_comes_next),
		CASE(frames__in_operational_and_left__dropped),
		CASE(gather_mcast__of_the_old_ring__stored_as_received),
		CASE(gather_look__waited_for_half_a_token_timeout__dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
