/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of the log for absent voters. With the arguments MUTANT PLAY it runs one. */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/steps.h"

static void an_absent_voter_gets_only_the_log(void **state)
{
	(void)state;
	begin(3);
	a->n_copies = b->n_copies = 20000; /* the state is longer than what C misses */
	cn_bed_stop(c);
	cn_bed_run(0);
	write_some(a, 30, 10000);
	assert_true(a->n_snapshots != 0);
	start(c);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(c->n_applied, 40);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 0);
}

static void keep_log_for_c(void)
{
	begin(3);
	cn_durable_retain(a->d, UINT64_MAX);
	cn_bed_stop(c);
	cn_bed_run(0);
	write_some(a, 200, 10000);
	assert_true(cn_bed_status(a).disk_len > 200 * 10000);
}

static void the_log_for_an_absent_voter_has_a_limit(void **state)
{
	(void)state;
	keep_log_for_c();
	cn_durable_retain(a->d, 100 * 10000);
	cn_bed_run(CN_SEC(2));
	assert_in_range(cn_bed_status(a).disk_len, 0, 5 * bed.limits.log_min);
}

static void the_log_for_an_absent_voter_leaves_room(void **state)
{
	(void)state;
	keep_log_for_c();
	cn_simfs_set_capacity(a->fs, cn_simfs_used(a->fs) + 100 * 10000);
	cn_bed_run(CN_SEC(2));
	assert_in_range(cn_bed_status(a).disk_len, 0, 5 * bed.limits.log_min);
}

static void a_full_disk_ends_the_wait_for_a_voter(void **state)
{
	(void)state;
	keep_log_for_c();
	a->refuses_snapshots = true;
	write_some(a, 20, 10000);
	cn_simfs_set_full(a->fs, true);
	a->refuses_snapshots = false;
	cn_bed_run(CN_SEC(20));
	assert_in_range(cn_bed_status(a).disk_len, 0, 8 * bed.limits.log_min);
}

/** D last saw E long before the snapshot that D then needs; E has gone on meanwhile. */
static void a_received_snapshot_outdates_positions(void **state)
{
	(void)state;
	begin(5);
	cn_durable_retain(d->d, UINT64_MAX);
	cn_bed_run(CN_SEC(2));
	cn_bed_cut_off(d, true);
	cn_bed_run(0);
	write_some(a, 40, 10000);
	cn_bed_stop(&bed.replicas[4]);
	cn_bed_cut_off(d, false);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(cn_bed_status(d).counters.snapshots_fetched, 1);
	write_some(a, 200, 10000);
	assert_true(cn_bed_status(d).disk_len > 200 * 10000);
}

/** The trim behind A's snapshot still waits for C when D gets its vote. */
static void a_new_voter_counts_at_the_next_trim(void **state)
{
	(void)state;
	keep_log_for_c();
	start(d);
	cn_bed_run(CN_SEC(2));
	a->refuses_snapshots = true;
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_DONE);
	assert_int_equal(a->d->retention.n, 3);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(an_absent_voter_gets_only_the_log),
		TEST(the_log_for_an_absent_voter_has_a_limit),
		TEST(the_log_for_an_absent_voter_leaves_room),
		TEST(a_full_disk_ends_the_wait_for_a_voter),
		TEST(a_received_snapshot_outdates_positions),
		TEST(a_new_voter_counts_at_the_next_trim),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
