/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rules of commit: which commit tokens are believed, and when they go on.
 */
#include "controlplane/membership/commit.h"
#include "tests/unit/membership/memb_lone.h"

static void commit_first__good__committed_and_passed_on(void **state)
{
	struct cn_commit c;

	(void)state;
	agreed_with_1(&c);
	assert_int_equal(commit_in(&c), CN_OK);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_COMMIT);
	assert_non_null(strstr(w.wire.text,
		"2>1 COMMIT(97) 1.24 tseq=2 index=2 addr={1,2} [1.20 0 0 1] [2.11 0 0 1]"));
	assert_int_equal(commit_in(&c), CN_DROP_DUP); /* the first round again */
	cn_memb_world_run(&w, CN_MS(10));
	assert_int_equal(w.node[ME].stored, 24 + CN_MEMB_SEQ_AHEAD);
}

static void commit_first__lies__refused(void **state)
{
	struct cn_commit c;
	struct cn_commit bad;

	(void)state;
	agreed_with_1(&c);
	bad = c;
	bad.memb_index = 2; /* complete already */
	assert_int_equal(commit_in(&bad), CN_DROP_FIELD);
	bad = c;
	bad.ring.rep = 2; /* not its lowest */
	assert_int_equal(commit_in(&bad), CN_DROP_FIELD);
	bad = c;
	bad.ring.seq = 11; /* not above ours */
	assert_int_equal(commit_in(&bad), CN_DROP_STALE);
	bad = c;
	bad.addr[1] = 3; /* not those who agreed */
	assert_int_equal(commit_in(&bad), CN_DROP_STATE);
	bad = c;
	bad.memb[0].ring = memb()->old_id; /* of our ring, and a window away */
	bad.memb[0].aru = CN_WINDOW_SLOTS;
	assert_int_equal(commit_in(&bad), CN_DROP_FIELD);
	bad.memb[0].aru = (uint32_t)0 - CN_WINDOW_SLOTS;
	assert_int_equal(commit_in(&bad), CN_DROP_FIELD);
	assert_int_equal(cn_memb_ring_seq(memb()), 20);
	bad = c;
	bad.ring.seq = cn_memb_seq_top(memb()) + CN_MEMB_SEQ_LEAD + 1;
	assert_int_equal(commit_in(&bad), CN_DROP_FIELD);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
	assert_true(cn_memb_ring_seq(memb()) == CN_MEMB_SEQ_FREE + CN_MEMB_SEQ_JUMP);
}

static void commit_time__token_lost__repeats_then_gathers(void **state)
{
	struct cn_commit c;

	(void)state;
	agreed_with_1(&c);
	(void)commit_in(&c);
	cn_memb_world_run(&w, CN_MS(3600));
	assert_int_equal(cn_memb_stats(memb())->memb_commit_token_tx, 5); /* every 869 ms */
	cn_memb_world_run(&w, CN_MS(100));
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
	assert_int_equal(cn_memb_stats(memb())->commit_token_lost, 1);
	assert_non_null(strstr(w.wire.text, "id=2 seq=24 proc={1,2}")); /* the failed ring's */
	assert_int_equal(memb()->old_id.seq, 11);                       /* the snapshot stays */
	c.ring.seq = 24;
	assert_int_equal(commit_in(&c), CN_DROP_STALE);
	c.ring.seq = 28;
	assert_int_equal(commit_in(&c), CN_OK);
	assert_non_null(strstr(w.wire.text, "2>1 COMMIT(97) 1.28 tseq=2 index=2 addr={1,2} "
					    "[1.20 0 0 1] [2.11 0 0 1]"));
}

static void commit_join__of_a_member_with_this_ring_seq__gathers(void **state)
{
	struct cn_commit c;

	(void)state;
	agreed_with_1(&c);
	(void)commit_in(&c);
	assert_int_equal(join(1, 1, 23, "12", ""), CN_DROP_STALE);
	assert_int_equal(join(3, 3, 24, "12", ""), CN_DROP_STALE);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_COMMIT);
	uint64_t tokens = cn_memb_stats(memb())->memb_commit_token_tx;
	assert_int_equal(join(1, 1, 24, "12", ""), CN_OK);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
	assert_set(&memb()->agreed, "2"); /* marks of before are gone: no token at once */
	assert_int_equal(cn_memb_stats(memb())->memb_commit_token_tx, tokens);
}

/* Node 1 may have installed the ring and forgotten node 3; if we did not, they would stay apart. */
static void commit_join__without_a_node_given_up__it_is_forgiven(void **state)
{
	static const struct {
		const char *proc, *failed;
	} cases[] = {{"12", ""}, {"123", "3"}};
	struct cn_commit c;

	(void)state;
	first_round(&c);
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		gathering();
		(void)join(3, 3, 20, "123", "2");
		(void)join(1, 1, 20, "123", "3");
		assert_int_equal(commit_in(&c), CN_OK);
		assert_lists("123", "3");
		assert_int_equal(join(1, 1, 24, cases[i].proc, cases[i].failed), CN_OK);
		assert_set(&memb()->failed, cases[i].failed);
		cn_memb_world_kill(&w, ME);
	}
}

static void commit_newer__guards__as_written(void **state)
{
	struct cn_commit c;

	(void)state;
	agreed_with_1(&c);
	(void)commit_in(&c);
	memb()->in.commit = memb()->commit;
	assert_false(cn_commit_newer(memb())); /* the one we sent */
	memb()->in.commit.token_seq++;
	assert_true(cn_commit_newer(memb()));
	memb()->in.commit.ring.rep = 3; /* same seq, another ring */
	assert_false(cn_commit_newer(memb()));
}

static void commit_second__changed_entry__refused(void **state)
{
	struct cn_commit c;
	struct cn_commit bad;

	(void)state;
	agreed_with_1(&c);
	(void)commit_in(&c);
	second_round(&c);
	bad = c;
	bad.memb[1].aru++;
	assert_int_equal(commit_in(&bad), CN_DROP_FIELD);
	bad = c;
	bad.ring.rep = 3;
	assert_int_equal(commit_in(&bad), CN_DROP_RING);
	bad = c;
	bad.memb_index = 1;
	assert_int_equal(commit_in(&bad), CN_DROP_DUP);
	assert_int_equal(commit_in(&c), CN_OK);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_RECOVERY);
}

static void commit_second__disk_is_slow__waits_with_the_token(void **state)
{
	struct cn_commit c;
	struct cn_memb_event done = {.kind = CN_EV_PERSISTED, .ring_seq = 23};

	(void)state;
	agreed_with_1(&c);
	w.node[ME].disk_ns = CN_SEC(100);
	(void)commit_in(&c);
	second_round(&c);
	assert_int_equal(commit_in(&c), CN_OK);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_RECOVERY);
	assert_null(strstr(w.wire.text, "2>1 COMMIT(97) 1.24 tseq=4"));
	(void)cn_memb_world_step(&w, ME, &done); /* an earlier one */
	assert_null(strstr(w.wire.text, "2>1 COMMIT(97) 1.24 tseq=4"));
	done.ring_seq = 24;
	(void)cn_memb_world_step(&w, ME, &done);
	assert_non_null(strstr(w.wire.text, "2>1 COMMIT(97) 1.24 tseq=4"));
}

static void recovery__disk_never_done__token_loss(void **state)
{
	struct cn_commit c;

	(void)state;
	agreed_with_1(&c);
	w.node[ME].disk_ns = CN_SEC(100);
	(void)commit_in(&c);
	second_round(&c);
	(void)commit_in(&c);
	cn_memb_world_run(&w, CN_MS(3700));
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
	assert_int_equal(cn_memb_stats(memb())->recovery_token_lost, 1);
	assert_null(strstr(w.wire.text, "2>1 COMMIT(97) 1.24 tseq=4"));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		CASE(commit_first__good__committed_and_passed_on),
		CASE(commit_first__lies__refused),
		CASE(commit_time__token_lost__repeats_then_gathers),
		CASE(commit_join__of_a_member_with_this_ring_seq__gathers),
		CASE(commit_join__without_a_node_given_up__it_is_forgiven),
		CASE(commit_newer__guards__as_written),
		CASE(commit_second__changed_entry__refused),
		CASE(commit_second__disk_is_slow__waits_with_the_token),
		CASE(recovery__disk_never_done__token_loss),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
