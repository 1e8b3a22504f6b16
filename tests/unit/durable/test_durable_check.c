/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule of `coronet replica check`, with each cause for which a replica is not compared. */
#include "ipc-shm/replication/consensus/comparison.h"
#include "tests/unit/durable/steps.h"

#include <string.h>

#define N_PARTS 8u

#define assert_result(r, why, how) expect(r, CN_OMISSION_##why, CN_DIFFERENCE_##how)

#define assert_kept(r, how) assert_int_equal(cn_bed_status(r).difference, CN_DIFFERENCE_##how)

static struct cn_comparison check;
/** By replica; a part of 0 is empty. */
static struct program {
	uint64_t parts[N_PARTS];
	uint64_t fails_at, loops_at;
} programs[CN_BED_REPLICAS];

static bool digest(void *context, uint64_t part, uint64_t *ret, uint64_t *ret_next)
{
	const struct cn_bed_replica *r = context;
	const struct program *p = &programs[r - bed.replicas];

	*ret = r->n_applied << 8 | p->parts[part];
	for (uint64_t i = N_PARTS - 1; i > part; i--) {
		*ret_next = p->parts[i] != 0 ? i : *ret_next;
	}
	*ret_next = part != 0 && part == p->loops_at ? part : *ret_next;
	return part == 0 || part != p->fails_at;
}

static bool inject(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	uint8_t buf[256];

	(void)env;
	assert_true(head_len + len <= sizeof buf);
	memcpy(mempcpy(buf, head, head_len), len != 0 ? body : "", len);
	cn_bed_inject(buf, head_len + len);
	return true;
}

static void watch(const void *data, size_t len)
{
	cn_comparison_message(&check, data, len);
}

static void begin_with_digests(uint32_t n)
{
	begin(n);
	bed.watch = watch;
	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		programs[i] = (struct program){.parts[2] = 1};
		bed.replicas[i].config.digest = digest;
	}
	for (uint32_t i = 0; i < n; i++) {
		cn_bed_stop(&bed.replicas[i]);
		start(&bed.replicas[i]);
	}
	cn_bed_run(CN_SEC(1));
}

static void ask(void)
{
	check = (struct cn_comparison){.send = inject, .timeout = CN_SEC(2), .nonce = check.nonce};
	assert_true(cn_comparison_tick(&check, bed.now));
	cn_bed_run(0);
}

static void finish(void)
{
	while (cn_comparison_tick(&check, bed.now)) {
		cn_bed_run(CN_MS(20));
	}
	assert_true(check.is_told);
}

static void compare(void)
{
	ask();
	finish();
}

static void expect(
	const struct cn_bed_replica *r, enum cn_omission why, enum cn_durable_difference how)
{
	const struct cn_compared *found = &check.replicas[r - bed.replicas];

	assert_int_equal(found->id, r->config.id);
	assert_int_equal(found->omission, why);
	assert_int_equal(found->difference, how);
}

static void a_slow_replica_digests_between_two_writes(void **state)
{
	(void)state;
	begin_with_digests(3);
	c->disk_delay = CN_MS(100);
	write_some(a, 5, 8);
	ask();
	write_some(a, 5, 8);
	assert_int_equal(check.replicas[2].reply.result, CN_DIGEST_BEHIND);
	finish();
	assert_result(c, NONE, NONE);
	assert_int_equal(check.point.index, check.first_index + 5);
	c->disk_delay = CN_SEC(100);
	write_some(a, 5, 8);
	compare();
	assert_result(a, NONE, NONE);
	assert_result(c, BEHIND, NONE);
}

static void a_part_that_only_one_has_is_compared(void **state)
{
	(void)state;
	begin_with_digests(3);
	programs[1].parts[1] = programs[1].parts[5] = 1;
	compare();
	assert_result(a, NONE, NONE);
	assert_result(b, NONE, ODD);
	assert_int_equal(check.replicas[1].first_part, 1);
	assert_int_equal(check.replicas[1].n_differing, 2);
	assert_int_equal(check.n_parts, 4);
}

static void only_a_whole_comparison_ends_a_verdict(void **state)
{
	(void)state;
	begin_with_digests(3);
	programs[2].parts[2] = 2;
	compare();
	programs[2] = (struct program){.parts[2] = 1, .fails_at = 2};
	compare();
	assert_result(c, FAILED, NONE);
	programs[2] = (struct program){.parts[2] = 1, .loops_at = 2};
	compare();
	assert_result(c, FAILED, NONE);
	assert_kept(c, ODD);
	programs[2].loops_at = 0;
	cn_bed_cut_off(b, true);
	compare();
	assert_kept(c, NONE);
	cn_bed_cut_off(b, false); /* and repeats the verdict that it has */
	cn_bed_run(CN_SEC(1));
	assert_kept(c, NONE);
}

static void a_replica_without_a_vote_decides_nothing(void **state)
{
	(void)state;
	begin_with_digests(3);
	start(d);
	cn_bed_stop(c);
	cn_bed_run(CN_SEC(2));
	programs[1].parts[0] = 1;
	compare();
	assert_result(a, NONE, UNDECIDED);
	assert_result(b, NONE, UNDECIDED);
	assert_result(c, ABSENT, NONE);
	assert_result(d, NONE, UNDECIDED);
	assert_kept(a, UNDECIDED);
}

static void one_digest_is_no_comparison(void **state)
{
	(void)state;
	begin_with_digests(1);
	compare();
	assert_result(a, TOO_FEW, NONE);
}

static void a_restart_between_parts_is_no_comparison(void **state)
{
	(void)state;
	begin_with_digests(3);
	ask();
	cn_bed_stop(c);
	start(c);
	finish();
	assert_result(a, NONE, NONE);
	assert_result(c, STARTED, NONE);
}

static void a_restore_voids_the_request(void **state)
{
	(void)state;
	begin_with_digests(3);
	cn_bed_stop(c);
	write_some(a, 100, 4000);
	a->refuses_snapshots = b->refuses_snapshots = true;
	start(c);
	ask();
	a->refuses_snapshots = b->refuses_snapshots = false;
	cn_bed_run(CN_SEC(5));
	finish();
	assert_result(c, SKIPPED, NONE);
	compare();
	assert_result(c, NONE, NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_slow_replica_digests_between_two_writes),
		TEST(a_part_that_only_one_has_is_compared),
		TEST(only_a_whole_comparison_ends_a_verdict),
		TEST(a_replica_without_a_vote_decides_nothing),
		TEST(one_digest_is_no_comparison),
		TEST(a_restart_between_parts_is_no_comparison),
		TEST(a_restore_voids_the_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
