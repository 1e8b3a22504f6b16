/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays with disks that fall back, and the forks of the history that follow. With the
 * arguments MUTANT PLAY it runs one.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "ipc-shm/replication/disk_log/format.h"
#include "tests/unit/durable/restart_steps.h"

static void a_creator_without_syncs_remembers_its_set(void **state)
{
	(void)state;
	cn_bed_open(3);
	a->config.no_sync = b->config.no_sync = c->config.no_sync = true;
	create();
	add_b_and_c();
	write_some(b, 30, 8);
	cn_bed_stop(a);
	cn_bed_cut_off(b, true);
	cn_bed_cut_off(c, true);
	cn_simfs_power_fail(a->fs);
	restart_daemons();
	start(a);
	cn_bed_run(CN_SEC(5));
	assert_reason(a, NO_MAJORITY);
	cn_bed_cut_off(b, false);
	cn_bed_cut_off(c, false);
	cn_bed_run(CN_SEC(1));
	assert_int_equal(a->n_applied, 31);
}

static void an_old_set_does_not_outvote_the_real_one(void **state)
{
	struct cn_simfs *backup;

	(void)state;
	cn_bed_open(3);
	create();
	backup = back_up(a);
	add_b_and_c();
	write_some(b, 5, 8);
	cn_bed_restore(a, backup);
	cn_bed_stop(b);
	cn_bed_stop(c);
	restart_daemons();
	b->disk_delay = c->disk_delay = CN_MS(50);
	cn_bed_start(b);
	cn_bed_start(c);
	start(a);
	assert_reason(a, ELECTION);
	cn_bed_run(CN_SEC(5));
	assert_reason(a, NONE);
	assert_int_equal(a->n_applied, 6);
}

/** A and B commit 20 writes without C. @return B's disk from before them */
static struct cn_simfs *write_without_c(bool no_sync)
{
	struct cn_simfs *backup;

	cn_bed_open(3);
	a->config.no_sync = b->config.no_sync = c->config.no_sync = no_sync;
	a->config.retention = 1u << 20;
	start(a);
	start(b);
	start(c);
	backup = back_up(b);
	cn_bed_stop(c);
	cn_bed_run(CN_SEC(1));
	write_some(a, 20, 8);
	cn_bed_run(CN_SEC(2));
	return backup;
}

/** Then A is cut off, and B goes back to the backup. */
static void lose_writes_at_b(void)
{
	struct cn_simfs *backup = write_without_c(false);

	cn_bed_cut_off(a, true);
	cn_bed_restore(b, backup);
}

static void a_backup_waits_for_the_commit_that_a_node_remembers(void **state)
{
	(void)state;
	lose_writes_at_b();
	start(b);
	start(c);
	cn_bed_run(CN_SEC(30));
	assert_reason(b, FORGOTTEN);
	assert_reason(c, FORGOTTEN);
	cn_bed_cut_off(a, false);
	cn_bed_run(0);
	assert_int_equal(b->n_applied, 20);
	assert_int_equal(c->n_applied, 20);
}

/** Nobody remembers, so B and C go on, with so many writes. */
static void fork_history(uint32_t n_writes, bool a_is_killed)
{
	uint64_t index;

	lose_writes_at_b();
	index = cn_bed_status(a).base.logged;
	restart_daemons();
	bed.reports_late = true;
	start(b);
	start(c);
	bed.reports_late = false;
	write_some(b, n_writes, 8);
	if (a_is_killed) {
		restart(a);
	} else {
		cn_bed_cut_off(a, false);
	}
	for (uint32_t i = 0; i < 2; i++) {
		cn_bed_run(CN_SEC(5));
		assert_reason(a, DIVERGED);
		assert_int_equal(cn_bed_status(a).base.logged, index);
		restart(a);
	}
	assert_int_not_equal(cn_bed_status(b).base.rollbacks, 0);
	write_some(b, 1, 8);
	assert_int_equal(c->n_applied, n_writes + 1);
}

static void the_last_copy_is_kept(void **state)
{
	(void)state;
	fork_history(0, false);
	cn_bed_close();
	fork_history(3, true);
	cn_bed_close();
	fork_history(40, false);
}

static void take_snapshots_at_b_and_c(void)
{
	const struct cn_durable_limits usual = bed.limits;

	bed.limits.log_min = 80000;
	restart(b);
	restart(c);
	bed.limits = usual;
}

/** Leaves only the logs to show a fork. */
static void forget_epochs(struct cn_bed_replica *r)
{
	cn_durable_forget_epochs(r->d);
}

/** A service manager starts A again and again, while the others trim their logs. */
static void the_last_copy_is_kept_through_restarts(void **state)
{
	(void)state;
	fork_history(3, true);
	bed.after_turn = forget_epochs;
	cn_bed_stop(a);
	take_snapshots_at_b_and_c();
	write_some(b, 100, 10000);
	for (uint32_t i = 0; i < 2; i++) {
		restart(a);
		cn_bed_run(CN_SEC(5));
		assert_reason(a, DIVERGED);
	}
	wipe(b);
	wipe(c);
	cn_bed_stop(a);
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	assert_int_equal(a->n_applied, 20);
}

static void the_last_copy_is_kept_if_the_fork_is_trimmed(void **state)
{
	(void)state;
	lose_writes_at_b();
	restart_daemons();
	take_snapshots_at_b_and_c();
	write_some(b, 12, 60000);
	write_some(b, 20, 8);
	cn_bed_run(CN_SEC(20));
	assert_in_range(cn_bed_status(b).disk_len, 0, 6 * 60000);
	restart(a);
	cn_bed_run(CN_SEC(5));
	assert_reason(a, DIVERGED);
}

static void files_that_vanish_before_they_are_loaded_are_repaired(void **state)
{
	(void)state;
	begin(3);
	cn_bed_stop(c);
	cn_bed_start(c);
	cn_simfs_delete_all(c->fs);
	cn_bed_run(CN_SEC(1));
	assert_int_equal(c->n_applied, 10);
}

/** C logs a write alone, removes it for the others' history, and loses the segment that says so. */
static void an_entry_that_damage_brings_back_is_removed_again(void **state)
{
	char name[CN_FILE_NAME_MAX];
	struct cn_fs *fs;
	uint64_t number = 20;

	(void)state;
	cn_bed_open(3);
	start(a);
	start(b);
	start(c);
	write_some(c, 1, 8);
	a->hangs = b->hangs = true;
	write_some(c, 1, 8);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	start(a);
	start(b);
	start(c);
	write_some(a, 1, 8);
	fs = cn_simfs_fs(c->fs);
	do {
		cn_format_name(CN_FILE_SEGMENT, --number, name);
	} while (fs->remove(fs, name) != 0);
	cn_bed_run(CN_SEC(5));
	assert_reason(c, NONE);
	assert_int_equal(cn_bed_status(c).counters.truncations, 2);
	assert_int_equal(cn_bed_status(c).base.rollbacks, 0);
}

/* Snapshots across a fork. */

static uint64_t logged(const struct cn_bed_replica *r)
{
	return r->d->log.last.index;
}

static void all_take_a_snapshot(void)
{
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];
	const struct cn_durable_request request = {CN_DURABLE_SNAPSHOT, 0, bed.now};

	cn_bed_inject(buf, cn_durable_request_encode(&request, buf));
	cn_bed_run(CN_SEC(20));
}

/** B and C go on from the backup, in later epochs than A's, until their logs end at this index. */
static void write_other_branch(struct cn_simfs *backup, uint64_t index, size_t len)
{
	cn_bed_restore(b, backup);
	restart_daemons();
	start(b);
	for (uint32_t i = 0; i < 5; i++) {
		restart(c); /* each calls an election */
	}
	write_some(b, (uint32_t)(index - logged(b)), len);
	assert_int_equal(logged(c), index);
}

/** A's log ends with its snapshot, and the history is so many entries longer. */
static void fork_before_a_snapshot(uint64_t lead)
{
	struct cn_simfs *backup = write_without_c(false);
	const uint64_t index = logged(a);

	all_take_a_snapshot();
	assert_int_equal(a->d->log.snapshot.point.index, index);
	cn_bed_stop(a);
	write_other_branch(backup, index + lead, 60000);
}

/** Nothing is left that would show A its fork, so A waits for a snapshot as D does. */
static void a_fork_gives_no_snapshot(void **state)
{
	(void)state;
	fork_before_a_snapshot(20);
	bed.after_turn = forget_epochs;
	all_take_a_snapshot();
	b->refuses_snapshots = c->refuses_snapshots = true;
	start(a);
	start(d);
	cn_bed_run(CN_SEC(60));
	assert_int_equal(a->d->history.published.logged, logged(a));
	assert_int_equal(logged(d), 0);
	b->refuses_snapshots = false;
	cn_bed_run(CN_SEC(60));
	assert_int_equal(d->n_applied, b->n_applied);
	assert_int_equal(a->n_applied, b->n_applied);
}

/** Only A has kept its log, and D would ask it first. */
static void a_fork_gives_no_entries(void **state)
{
	(void)state;
	fork_before_a_snapshot(20);
	bed.after_turn = forget_epochs;
	all_take_a_snapshot();
	b->refuses_snapshots = c->refuses_snapshots = true;
	start(a);
	cn_bed_start(d);
	d->d->catch_up.donor = a->d->host.incarnation;
	cn_bed_run(CN_SEC(60));
	assert_int_equal(a->d->log.first, 1);
	assert_int_equal(d->n_applied, 0);
}

/** B and C trim all that they could have in common with A, and restart often. */
static void leave_a_far_behind(void)
{
	const uint64_t index = logged(b);

	write_some(b, 40, 60000);
	for (uint32_t i = 0; i < 6; i++) {
		restart(i % 2 == 0 ? b : c);
		cn_bed_run(CN_SEC(2));
	}
	all_take_a_snapshot();
	assert_true(b->d->log.first > index + 30 && c->d->log.first > index + 30);
}

static void meet_trimmed_branch(bool has_snapshot, bool is_undated)
{
	struct cn_simfs *backup = write_without_c(false);
	const uint64_t index = logged(a);

	if (has_snapshot) {
		all_take_a_snapshot();
	}
	cn_bed_stop(a);
	cn_bed_restore(b, backup);
	restart_daemons();
	bed.reports_late = is_undated;
	start(b);
	start(c);
	bed.reports_late = false;
	leave_a_far_behind();
	for (uint32_t i = 0; i < 2; i++) {
		restart(a);
		cn_bed_run(CN_SEC(5));
		assert_reason(a, DIVERGED);
		assert_int_equal(logged(a), index);
	}
	assert_int_not_equal(cn_bed_status(b).base.rollbacks, 0);
	write_some(b, 1, 8);
	assert_int_equal(c->n_applied, 41);
}

static void the_last_copy_is_kept_if_all_of_it_is_trimmed(void **state)
{
	(void)state;
	meet_trimmed_branch(false, false);
	cn_bed_close();
	meet_trimmed_branch(true, false);
	cn_bed_close();
	meet_trimmed_branch(false, true);
}

/** A's log ends with writes that were never committed, where the others have a later epoch. */
static void a_replica_that_is_behind_takes_the_snapshot(void **state)
{
	(void)state;
	begin(3);
	cn_bed_run(CN_SEC(2));
	b->hangs = c->hangs = true;
	write_some(a, 3, 8);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	start(b);
	start(c);
	leave_a_far_behind();
	start(a);
	cn_bed_run(CN_SEC(5));
	assert_reason(a, NONE);
	assert_int_equal(cn_bed_status(a).counters.snapshots_fetched, 1);
	assert_int_equal(a->n_applied, b->n_applied);
	assert_int_equal(cn_bed_status(b).base.rollbacks, 0);
}

static void expect_no_record_of_a(struct cn_bed_replica *r)
{
	assert_true(r != a || a->d->history.published.serial == 0);
}

/** A record would make A a donor. The check of its files delays the append that would not fit. */
static void a_fork_as_long_as_the_history_publishes_nothing(void **state)
{
	(void)state;
	fork_before_a_snapshot(0);
	bed.after_turn = expect_no_record_of_a;
	a->disk_delay = CN_MS(1100);
	start(a);
	cn_bed_run(CN_SEC(20));
	assert_reason(a, DIVERGED);
}

/**
 * A's log has one entry behind its last commit. B has trimmed its own up to that commit's index,
 * and can apply nothing behind it without A. So its snapshot is shorter than A's log.
 *
 * @return the end of A's log
 */
static uint64_t meet_a_short_snapshot(bool no_sync)
{
	struct cn_simfs *backup = write_without_c(no_sync);
	const uint64_t committed = logged(a);

	bed.after_turn = forget_epochs;
	b->hangs = true;
	write_some(a, 1, 8);
	cn_bed_cut_off(a, true);
	write_other_branch(backup, committed, 60000);
	all_take_a_snapshot();
	write_some(b, 10, 8);
	cn_bed_stop(c);
	restart(b);
	assert_true(b->d->log.first > committed - 4 && b->d->apply.point.index == committed);
	cn_bed_cut_off(a, false);
	cn_bed_run(CN_SEC(20));
	return committed + 1;
}

static void a_short_snapshot_replaces_no_commit(void **state)
{
	const uint64_t index = meet_a_short_snapshot(false);

	(void)state;
	assert_reason(a, DIVERGED);
	assert_int_equal(logged(a), index);
}

/** A's program rejects its own snapshot, and a peer's would come before the probe's answer. */
static void no_snapshot_overtakes_the_search(void **state)
{
	struct cn_simfs *backup = write_without_c(false);
	const uint64_t committed = logged(a);

	(void)state;
	bed.after_turn = forget_epochs;
	all_take_a_snapshot();
	b->hangs = true;
	write_some(a, 1, 8);
	cn_bed_stop(a);
	write_other_branch(backup, committed + 10, 8);
	b->disk_delay = c->disk_delay = CN_MS(100);
	a->rejects_always = true;
	start(a);
	cn_bed_run(CN_SEC(20));
	assert_int_equal(cn_bed_status(a).counters.snapshots_fetched, 0);
	assert_reason(a, DIVERGED);
}

static void a_short_snapshot_rolls_a_fork_back(void **state)
{
	(void)state;
	(void)meet_a_short_snapshot(true);
	assert_reason(a, NONE);
	assert_int_equal(cn_bed_status(a).counters.snapshots_fetched, 1);
	assert_int_equal(a->n_applied, b->n_applied);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(a_creator_without_syncs_remembers_its_set),
		TEST(an_old_set_does_not_outvote_the_real_one),
		TEST(a_backup_waits_for_the_commit_that_a_node_remembers),
		TEST(the_last_copy_is_kept),
		TEST(the_last_copy_is_kept_through_restarts),
		TEST(the_last_copy_is_kept_if_the_fork_is_trimmed),
		TEST(files_that_vanish_before_they_are_loaded_are_repaired),
		ORDERED(an_entry_that_damage_brings_back_is_removed_again),
		TEST(a_fork_gives_no_snapshot),
		TEST(a_fork_gives_no_entries),
		TEST(the_last_copy_is_kept_if_all_of_it_is_trimmed),
		TEST(a_replica_that_is_behind_takes_the_snapshot),
		TEST(a_fork_as_long_as_the_history_publishes_nothing),
		TEST(a_short_snapshot_replaces_no_commit),
		TEST(no_snapshot_overtakes_the_search),
		TEST(a_short_snapshot_rolls_a_fork_back),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
