/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Disks that take long to write the ring's number, or never do: whom that keeps out of a ring, and
 * for how long.
 */
#include "controlplane/membership/memb_state.h"
#include "controlplane/membership/ring_seq.h"
#include "tests/unit/membership/memb_lone.h"

#define ALL      0xeu
#define FOREVER  CN_SEC(1000000)
#define A_MOMENT CN_MS(100) /* some JOINs one after the other */

static void start_three(void)
{
	for (uint32_t id = 1; id <= 3; id++) {
		cn_memb_world_conf(&conf, id, 3);
		cn_memb_world_start(&w, &conf);
	}
}

static void written(uint32_t id)
{
	struct cn_memb_event ev = {
		.kind = CN_EV_PERSISTED, .ring_seq = w.node[id].memb->persisting};

	w.node[id].disk_ns = 0;
	(void)cn_memb_world_step(&w, id, &ev);
}

static void disk__hangs_at_one_node__the_others_form_a_ring(void **state)
{
	for (uint32_t id = 1; id <= 3; id++) {
		start_three();
		w.node[id].disk_ns = FOREVER;
		assert_true(cn_memb_world_formed(
			&w, ALL & ~(1u << id), conf.totem.token_ns + conf.consensus_ns + A_MOMENT));
		cn_memb_world_run(&w, CN_SEC(60));
		assert_true(cn_memb_world_formed(&w, ALL & ~(1u << id), 0)); /* it stays */
		assert_int_equal(w.node[id % 3 + 1].traces[CN_STATE_OPERATIONAL], 1);
		written(id);
		assert_true(cn_memb_world_formed(&w, ALL, A_MOMENT));
		(void)teardown(state);
		(void)setup(state);
	}
}

static void disk__every_write_takes_longer_than_the_token__all_form_a_ring(void **state)
{
	(void)state;
	start_three();
	for (uint32_t id = 1; id <= 3; id++) {
		w.node[id].disk_ns = conf.totem.token_ns * 3 / 2;
	}
	assert_true(cn_memb_world_formed(&w, ALL, 2 * conf.totem.token_ns));
}

static void disk__slow_while_rings_change__none_waits_for_it(void **state)
{
	(void)state;
	start_three();
	assert_true(cn_memb_world_formed(&w, ALL, CN_SEC(1)));
	for (uint32_t id = 1; id <= 3; id++) {
		w.node[id].disk_ns = conf.totem.token_ns * 3 / 2;
	}
	for (uint32_t i = 0; i < CN_MEMB_SEQ_AHEAD / 2; i++) {
		cn_memb_world_run(&w, CN_MS(100));
		cn_memb_world_down(&w, 1 + i % 3);
		assert_true(cn_memb_world_formed(&w, ALL, A_MOMENT));
	}
	for (uint32_t id = 1; id <= 3; id++) {
		assert_true(w.node[id].stored > CN_MEMB_SEQ_AHEAD / 2 * CN_MEMB_SEQ_STEP);
	}
}

/* Node 2 has held the second round's token of 1.24 back for a token timeout. */
static void late(struct cn_commit *c)
{
	agreed_with_1(c);
	w.node[ME].disk_ns = FOREVER;
	(void)commit_in(c);
	second_round(c);
	(void)commit_in(c);
	cn_memb_world_run(&w, CN_MS(3700));
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
	cn_memb_world_mark(&w);
}

static void gather__disk_is_late__says_nothing_and_takes_no_part(void **state)
{
	struct cn_commit c;

	(void)state;
	late(&c);
	assert_int_equal(join(1, 1, 24, "12", "2"), CN_OK); /* gives us up */
	assert_int_equal(join(1, 1, 24, "12", ""), CN_OK);
	c.ring.seq = 28;
	c.memb_index = 1;
	assert_int_equal(commit_in(&c), CN_DROP_STATE);
	(void)cn_memb_world_step(&w, ME, &(struct cn_memb_event){.kind = CN_EV_IFACE});
	(void)merge(3, 3, 40); /* a node that it has not heard of */
	cn_memb_world_run(&w, CN_SEC(60));
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
	assert_int_equal(w.wire.len, 0);
	written(ME);
	assert_lists("2", "");
	assert_non_null(strstr(w.wire.text, "id=2 seq=24 proc={2} failed={}"));
}

static void leave__disk_is_late__told_only_to_those_who_wait(void **state)
{
	struct cn_commit c;

	late(&c);
	cn_memb_world_leave(&w, ME);
	assert_int_equal(w.wire.len, 0);
	(void)teardown(state);
	(void)setup(state);
	agreed_with_1(&c);
	w.node[ME].disk_ns = FOREVER;
	(void)commit_in(&c);
	second_round(&c);
	(void)commit_in(&c);
	cn_memb_world_mark(&w);
	cn_memb_world_leave(&w, ME); /* in RECOVERY */
	assert_non_null(strstr(w.wire.text, "id=0 seq=24"));
}

static void write_fails(uint32_t id, uint64_t start_number)
{
	struct cn_memb_event ev = {.kind = CN_EV_PERSISTED, .start_number = start_number};

	(void)cn_memb_world_step(&w, id, &ev);
}

/* The failure is known before the first ring, while it waits, and after it has been given up. */
static void disk__fails_at_one_node__all_form_a_ring(void **state)
{
	static const cn_ns known_after[] = {0, A_MOMENT, CN_SEC(60)};

	for (uint32_t i = 0; i < 3 * CN_ARRAY_LEN(known_after); i++) {
		uint32_t id = 1 + i % 3;
		start_three();
		w.node[id].disk_ns = FOREVER;
		cn_memb_world_run(&w, known_after[i / 3]);
		write_fails(id, 7);
		assert_true(cn_memb_world_formed(&w, ALL, A_MOMENT));
		assert_int_equal(w.node[id].stored, 0);
		if (id == 1) {
			assert_int_equal(w.node[2].memb->ring_id.seq % CN_RING_SEQ_BLOCK,
				CN_RING_SEQ_BLOCK / 2 + 7);
		}
		(void)teardown(state);
		(void)setup(state);
	}
}

/** The number of the first ring of a node that starts alone; start_number 0: its disk works. */
static uint64_t first_ring(uint64_t stored, uint64_t start_number)
{
	uint64_t seq;

	cn_memb_world_conf(&conf, 1, 3);
	conf.ring_seq = w.node[1].stored = stored;
	cn_memb_world_start(&w, &conf);
	w.node[1].disk_ns = start_number != 0 ? FOREVER : 0;
	if (start_number != 0) {
		write_fails(1, start_number);
	}
	assert_true(cn_memb_world_formed(&w, 1U << 1, CN_SEC(10)));
	seq = w.node[1].memb->ring_id.seq;
	cn_memb_world_kill(&w, 1);
	return seq;
}

static void restart__file_is_stale__no_ring_id_comes_again(void **state)
{
	const uint64_t half = CN_RING_SEQ_BLOCK / 2;

	(void)state;
	assert_int_equal(first_ring(100, 5), half + 5);
	assert_int_equal(first_ring(100, 6), half + 6);
	/* A working disk: numbers that an earlier start may have used as private are skipped. */
	assert_int_equal(first_ring(half, 0), CN_RING_SEQ_BLOCK + CN_MEMB_SEQ_STEP);
	assert_int_equal(first_ring(half - 2, 0), CN_RING_SEQ_BLOCK);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		CASE(disk__hangs_at_one_node__the_others_form_a_ring),
		CASE(disk__every_write_takes_longer_than_the_token__all_form_a_ring),
		CASE(disk__slow_while_rings_change__none_waits_for_it),
		CASE(disk__fails_at_one_node__all_form_a_ring),
		CASE(restart__file_is_stale__no_ring_id_comes_again),
		CASE(gather__disk_is_late__says_nothing_and_takes_no_part),
		CASE(leave__disk_is_late__told_only_to_those_who_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
