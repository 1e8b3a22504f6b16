/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays at the edges of the promise: slow disks, second groups, lost states, failing
 * callbacks and wrong clocks. tests/sim/test_mutants.py runs one play with one rule taken out:
 * test_durable_edges [MUTANT PLAY]
 */
#include "tests/unit/durable/restart_steps.h"

#define HOUR ((int64_t)CN_SEC(3600))

#define assert_warning(r, name) assert_int_equal(cn_bed_status(r).warning, CN_WARNING_##name)

/* The end of an epoch. */

static void nothing_is_numbered_in_a_transitional_configuration(void **state)
{
	(void)state;
	begin(3);
	cn_durable_transitional(c->d);
	write_some(a, 1, 8);
	assert_int_equal(b->n_applied, 11);
	assert_int_equal(c->n_applied, 10);
}

static void a_write_that_is_ordered_behind_its_epoch_is_ignored(void **state)
{
	(void)state;
	begin(3);
	assert_int_equal(cn_durable_write(a->d, "", 0, NULL), CS_OK);
	cn_bed_hold();
	restart(c);
	cn_bed_release();
	cn_bed_run(0);
	assert_int_equal(b->n_applied, 11);
}

/** A logs five writes alone, and B and C then commit one. */
static void a_later_epoch_beats_a_longer_log(void **state)
{
	(void)state;
	begin(3);
	b->hangs = c->hangs = true;
	write_some(a, 5, 8);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	start(b);
	start(c);
	write_some(b, 1, 8);
	cn_bed_stop(c);
	start(a);
	assert_reason(b, NONE);
	assert_int_equal(a->n_applied, 11);
}

/* Second groups. */

static void a_silent_member_delays_a_new_group(void **state)
{
	(void)state;
	cn_bed_open(2);
	bed.n_others = 1;
	start(a);
	start(b);
	assert_reason(a, NEW_GROUP);
	cn_bed_run(CN_SEC(1));
	assert_reason(a, NONE);
}

static void empty_directories_found_nothing_beside_a_known_group(void **state)
{
	(void)state;
	begin(3);
	wipe(c);
	cn_bed_cut_off(a, true);
	cn_bed_cut_off(b, true);
	start(c);
	start(d);
	start(d + 1);
	cn_bed_run(CN_SEC(30));
	assert_reason(d, NEW_GROUP);
	cn_bed_cut_off(a, false);
	cn_bed_cut_off(b, false);
	cn_bed_run(CN_SEC(1));
	assert_int_equal(d->n_applied, 10);
}

static void two_groups_under_one_name_are_a_warning(void **state)
{
	(void)state;
	begin(2);
	cn_bed_cut_off(a, true);
	cn_bed_cut_off(b, true);
	restart_daemons();
	start(c);
	start(d);
	cn_bed_cut_off(a, false);
	cn_bed_cut_off(b, false);
	cn_bed_run(CN_SEC(2));
	assert_warning(a, TWO_GROUPS);
	assert_warning(d, TWO_GROUPS);
	cn_bed_stop(c);
	cn_bed_stop(d);
	cn_bed_run(CN_SEC(2));
	assert_warning(a, NONE);
}

static void a_replaced_group_ends(void **state)
{
	(void)state;
	begin(3);
	cn_bed_cut_off(a, true);
	cn_bed_cut_off(b, true);
	cn_bed_stop(c);
	cn_bed_recover(c, UINT32_MAX);
	cn_bed_recover(c, UINT32_MAX);
	start(c);
	cn_bed_cut_off(a, false);
	cn_bed_cut_off(b, false);
	cn_bed_run(0);
	assert_reason(a, OTHER_GROUP);
	assert_reason(b, OTHER_GROUP);
	write_some(c, 1, 8);
	/* The nodes remember the successor while it is stopped. */
	cn_bed_stop(c);
	restart(a);
	restart(b);
	assert_reason(b, OTHER_GROUP);
}

static void a_replaced_group_ends_without_reports(void **state)
{
	(void)state;
	begin(3);
	write_some(a, 1, 8);
	bed.loses_reports = true;
	cn_bed_stop(a);
	cn_bed_run(0);
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	cn_bed_run(CN_SEC(2));
	assert_reason(a, NONE);
	assert_reason(b, OTHER_GROUP);
}

static void a_new_group_is_no_ancestor_of_an_earlier_one(void **state)
{
	(void)state;
	cn_bed_open(3);
	bed.reports_late = true;
	start(a);
	start(b);
	start(c);
	wipe(b);
	wipe(c);
	cn_bed_stop(a);
	cn_bed_recover(a, UINT32_MAX);
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	cn_bed_run(CN_SEC(1));
	wipe(a);
	start(a);
	start(b);
	start(c);
	cn_bed_run(CN_SEC(5));
	assert_reason(a, NONE);
}

static void members_that_keep_joining_do_not_stop_a_sole_voter(void **state)
{
	(void)state;
	begin(1);
	bed.n_others = 1;
	restart(a);
	for (uint32_t n_members = 3; n_members < 13; n_members++) {
		cn_durable_view(a->d, &(struct coronet_view){.n_members = n_members});
		cn_bed_run(CN_MS(300));
	}
	assert_reason(a, NONE);
}

static void a_creation_beside_a_working_group_ends(void **state)
{
	(void)state;
	begin(3);
	cn_bed_create(d, 7);
	start(d);
	cn_bed_run(CN_SEC(3));
	assert_reason(d, OTHER_GROUP);
	assert_warning(a, NONE);
}

static void a_creation_beside_a_stalled_group_ends(void **state)
{
	(void)state;
	begin(3);
	a->hangs = b->hangs = c->hangs = true;
	cn_bed_create(d, 7);
	start(d);
	cn_bed_run(CN_SEC(10));
	assert_reason(d, ELECTION);
	a->hangs = b->hangs = c->hangs = false;
	cn_bed_run(CN_SEC(10));
	assert_reason(d, OTHER_GROUP);
	assert_reason(a, NONE);
}

/* A state that the program keeps. */

static void create_from_own_state(void)
{
	cn_bed_open(3);
	a->config.own_state = true;
	a->n_applied = 1000;
	create();
}

static void a_creator_that_has_lost_its_state_fetches_it(void **state)
{
	(void)state;
	create_from_own_state();
	add_b_and_c();
	a->n_applied = 0;
	restart(a);
	cn_bed_run(CN_SEC(1));
	assert_reason(a, NONE);
	assert_int_equal(a->n_applied, 1001);
}

static void a_sole_voter_that_has_lost_its_stored_state_waits(void **state)
{
	(void)state;
	create_from_own_state();
	a->n_applied = 1000;
	restart(a);
	assert_int_equal(a->n_applied, 1001);
	assert_int_equal(cn_durable_stored(a->d, cn_bed_status(a).base.index), CS_OK);
	cn_bed_run(0);
	a->n_applied = 0;
	restart(a);
	assert_reason(a, FORGOTTEN);
}

/** A's log lacks a write that its state has. A first recovery gets so far. */
static void recover_twice(uint32_t n_steps)
{
	struct cn_store_found found;

	begin(3);
	a->config.own_state = true;
	a->config.state_index = cn_bed_status(a).base.index;
	cn_bed_stop(a);
	wipe(b);
	wipe(c);
	cn_bed_offline(a, &found,
		&(struct cn_store_request){
			.op = CN_STORE_TRUNCATE, .index = a->config.state_index - 1});
	cn_bed_recover(a, n_steps);
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	add_b_and_c();
	assert_int_equal(a->n_applied, 10);
	assert_int_equal(b->n_applied, 10);
}

static void a_recovery_can_be_repeated_after_any_step(void **state)
{
	(void)state;
	for (uint32_t n_steps = 1; n_steps < 3; n_steps++) {
		recover_twice(n_steps);
		cn_bed_close();
	}
	recover_twice(UINT32_MAX);
}

static void a_state_that_is_never_stored_is_a_warning(void **state)
{
	(void)state;
	cn_bed_open(1);
	bed.limits.log_min = 10000;
	a->config.own_state = true;
	create();
	write_some(a, 20, 10000);
	assert_warning(a, UNSTORED);
	assert_int_equal(cn_durable_stored(a->d, cn_bed_status(a).base.index), CS_OK);
	cn_bed_run(0);
	assert_warning(a, NONE);
}

/* Slow disks. */

static void a_hung_disk_is_no_copy(void **state)
{
	(void)state;
	begin(3);
	c->disk_delay = CN_SEC(20);
	write_some(a, 1, 8);
	cn_bed_run(CN_MS(1100));
	assert_warning(c, DISK);
	assert_false(cn_bed_status(c).is_copy);
	assert_true(cn_bed_status(b).is_copy);
	c->disk_delay = 0;
	cn_bed_run(CN_SEC(20));
	assert_true(cn_bed_status(c).is_copy);
}

static void a_disk_that_falls_behind_is_no_copy(void **state)
{
	(void)state;
	cn_bed_open(3);
	create();
	add_b_and_c();
	c->disk_delay = CN_MS(900);
	write_some(a, 20, CORONET_WRITE_MAX);
	cn_bed_run(CN_MS(2500));
	assert_warning(c, BEHIND);
	assert_false(cn_bed_status(c).is_copy);
}

static void no_change_rests_on_a_hung_disk(void **state)
{
	(void)state;
	begin(3);
	b->disk_delay = CN_SEC(600);
	for (uint32_t i = 0; i < 6; i++) {
		assert_int_not_equal(request(CN_DURABLE_REMOVE, 3), CN_DURABLE_DONE);
		cn_bed_run(CN_MS(500));
	}
	assert_int_equal(request(CN_DURABLE_REMOVE, 3), CN_DURABLE_NO_MAJORITY);
	write_some(a, 1, 8);
	assert_int_equal(a->n_done, 11);
	assert_int_equal(request(CN_DURABLE_REMOVE, 2), CN_DURABLE_DONE);
}

/** The disks from `first` on take so long, through an election and five writes. */
static void write_slowly(struct cn_bed_replica *first, cn_ns delay)
{
	uint64_t epoch;

	begin(3);
	for (struct cn_bed_replica *r = first; r <= c; r++) {
		r->disk_delay = delay;
	}
	epoch = cn_bed_status(a).base.epoch;
	cn_bed_stop(c);
	for (uint32_t i = 0; i < 5; i++) {
		cn_bed_run(5 * delay);
		write_some(a, 1, 8);
	}
	cn_bed_run(5 * delay);
	assert_int_equal(a->n_done, 15);
	assert_int_equal(cn_bed_status(a).base.epoch, epoch + 1);
	assert_true(cn_bed_status(b).is_copy);
}

static void writes_go_at_the_pace_of_slow_disks(void **state)
{
	(void)state;
	write_slowly(a, CN_MS(1200));
	cn_bed_close();
	write_slowly(a, CN_SEC(12));
	cn_bed_close();
	write_slowly(b, CN_SEC(4));
}

/** A writes ten times a second, or is idle. @return in how many of those tenths C has warned */
static uint32_t count_slow_disk_warnings(uint32_t n_tenths, bool writes)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < n_tenths; i++) {
		write_some(a, writes, 8);
		cn_bed_run(CN_MS(100));
		n += cn_bed_status(c).warning == CN_WARNING_SLOW_DISK;
		assert_int_equal(cn_bed_status(a).warning, CN_WARNING_NONE);
	}
	return n;
}

static void a_disk_that_stays_slow_is_named(void **state)
{
	(void)state;
	begin(3);
	c->disk_delay = CN_MS(200);
	assert_int_equal(count_slow_disk_warnings(5, true), 0);
	(void)count_slow_disk_warnings(20, true);
	assert_int_equal(count_slow_disk_warnings(30, true), 30);
	assert_int_equal(count_slow_disk_warnings(30, false), 30);
	assert_true(cn_bed_status(c).is_copy);
	c->disk_delay = 0;
	cn_bed_run(CN_SEC(3));
	assert_int_equal(count_slow_disk_warnings(10, false), 0);
	a->disk_delay = b->disk_delay = c->disk_delay = CN_MS(400);
	assert_int_equal(count_slow_disk_warnings(60, true), 0);
}

static void a_stall_shorter_than_an_election_deposes_nobody(void **state)
{
	uint64_t epoch;

	(void)state;
	begin(3);
	write_some(b, 1, 8); /* so that B knows the round trip */
	a->disk_delay = b->disk_delay = c->disk_delay = CN_MS(1200);
	write_some(a, 1, 8);
	cn_bed_run(CN_SEC(5));
	epoch = cn_bed_status(b).base.epoch;
	a->hangs = true;
	write_some(b, 1, 8);
	cn_bed_run(CN_MS(400));
	a->hangs = false;
	cn_bed_run(CN_SEC(5));
	assert_int_equal(b->n_done, 2);
	assert_int_equal(cn_bed_status(b).base.epoch, epoch);
	a->hangs = true;
	write_some(b, 1, 8);
	cn_bed_run(CN_MS(2600));
	assert_int_equal(cn_bed_status(b).base.reason, CORONET_REASON_ELECTION);
}

static void snapshots_on_slow_disks_cause_no_election(void **state)
{
	uint64_t epoch;

	(void)state;
	begin(3);
	epoch = cn_bed_status(a).base.epoch;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->disk_delay = CN_SEC(3);
		r->disk_is_serial = true;
		r->n_copies = 40;
	}
	for (uint32_t i = 0; i < 60; i++) {
		write_some(a, 1, 40000);
		cn_bed_run(CN_SEC(10));
	}
	assert_in_range(cn_bed_status(a).counters.snapshots_taken, 2, 60);
	assert_int_equal(cn_bed_status(a).base.epoch, epoch);
}

static void the_log_that_is_held_for_a_peer_has_a_bound(void **state)
{
	(void)state;
	begin(3);
	cn_bed_stop(c);
	cn_bed_run(0);
	write_some(a, 2, 8);
	start(c); /* its donor holds the log for 10 s from now */
	c->hangs = true;
	write_some(a, 200, 10000);
	assert_in_range(cn_bed_status(a).disk_len, 0, 5 * bed.limits.log_min);
	assert_in_range(cn_bed_status(b).disk_len, 0, 5 * bed.limits.log_min);
}

/* Callbacks that fail. */

static void a_rejected_snapshot_is_fetched_with_backoff(void **state)
{
	(void)state;
	begin(1);
	b->rejects_always = true;
	start(b);
	cn_bed_run(CN_SEC(30));
	assert_in_range(b->n_restores, 4, 12);
	assert_string_equal(cn_bed_status(b).failed_callback, "restore_chunk");
	b->rejects_always = false;
	cn_bed_run(CN_SEC(10));
	assert_int_equal(b->n_applied, 10);
	assert_warning(b, NONE);
}

static void a_sole_voter_offers_its_snapshot_again(void **state)
{
	(void)state;
	begin(1);
	a->rejects_chunk = true;
	restart(a);
	assert_warning(a, CALLBACK);
	cn_bed_run(CN_SEC(1));
	assert_reason(a, NONE);
	assert_int_equal(a->n_applied, 10);
}

static void a_refused_snapshot_is_a_warning(void **state)
{
	(void)state;
	begin(1);
	a->refuses_snapshots = true;
	write_some(a, 10, 10000);
	cn_bed_run(CN_SEC(60));
	assert_in_range(a->n_snapshots, 4, 16);
	assert_warning(a, CALLBACK);
	a->refuses_snapshots = false;
	cn_bed_run(CN_SEC(10));
	assert_warning(a, NONE);
}

/* Clocks. */

static void expect_true_time(struct cn_bed_replica *writer)
{
	cn_bed_run(CN_SEC(5));
	write_some(writer, 1, 8);
	assert_int_equal(a->time_ns, CN_BED_EPOCH + bed.now);
}

static void one_wrong_clock_decides_nothing(void **state)
{
	(void)state;
	begin(3);
	for (int64_t offset = -8 * HOUR; offset <= 8 * HOUR; offset += 16 * HOUR) {
		c->clock_offset = offset;
		restart(c);
		expect_true_time(a);
		expect_true_time(c);
		assert_warning(c, CLOCK);
		assert_warning(a, NONE);
		cn_bed_stop(b);
		expect_true_time(a);
		expect_true_time(c);
		start(b);
	}
	c->clock_offset = 0;
	expect_true_time(c);
	assert_warning(c, NONE);
}

static void a_non_voter_follows_no_single_clock(void **state)
{
	(void)state;
	begin(2);
	start(c);
	b->clock_offset = HOUR;
	cn_bed_stop(a);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(cn_bed_status(c).skew_ns, 0);
}

static void a_clone_ends_whatever_its_clock(void **state)
{
	(void)state;
	begin(3);
	cn_bed_restore(d, back_up(b));
	write_some(b, 1, 8);
	d->config.id = 2;
	d->clock_offset = -HOUR;
	start(d);
	assert_reason(d, IN_USE);
	assert_reason(b, NONE);
}

static void a_peer_that_is_too_old_ends_only_newcomers(void **state)
{
	(void)state;
	begin(3);
	cn_bed_stop(c);
	c->omitted_flags = 32;
	start(c);
	assert_reason(a, NONE);
	assert_reason(b, NONE);
	cn_bed_stop(b);
	start(b);
	assert_int_equal(cn_durable_error(b->d), CS_ERR_VERSION);
	assert_int_equal(cn_bed_status(b).conflict.place, CN_VERSION_OF_PEER);
	assert_int_equal(cn_bed_status(b).conflict.peer.node, c->self.node);
	cn_bed_stop(b);
	/* The end is like a crash, so the group goes on without that peer. */
	cn_bed_stop(c);
	start(b);
	write_some(a, 1, 8);
	assert_int_equal(b->n_applied, 11);
}

/** Each snapshot of a pair stops its commits, so turns would double the pauses. */
static void a_pair_takes_its_snapshots_together(void **state)
{
	(void)state;
	begin(2);
	while (a->n_snapshots < 3) {
		write_some(a, 1, 1000);
		assert_int_equal(a->n_snapshots, b->n_snapshots);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(nothing_is_numbered_in_a_transitional_configuration),
		ORDERED(a_write_that_is_ordered_behind_its_epoch_is_ignored),
		TEST(a_later_epoch_beats_a_longer_log),
		TEST(a_non_voter_follows_no_single_clock),
		TEST(a_silent_member_delays_a_new_group),
		TEST(empty_directories_found_nothing_beside_a_known_group),
		TEST(two_groups_under_one_name_are_a_warning),
		TEST(a_replaced_group_ends),
		DIRECT(a_replaced_group_ends_without_reports),
		TEST(a_new_group_is_no_ancestor_of_an_earlier_one),
		TEST(members_that_keep_joining_do_not_stop_a_sole_voter),
		TEST(a_creation_beside_a_working_group_ends),
		TEST(a_creation_beside_a_stalled_group_ends),
		TEST(a_creator_that_has_lost_its_state_fetches_it),
		TEST(a_sole_voter_that_has_lost_its_stored_state_waits),
		TEST(a_recovery_can_be_repeated_after_any_step),
		TEST(a_state_that_is_never_stored_is_a_warning),
		TEST(a_hung_disk_is_no_copy),
		TEST(a_disk_that_falls_behind_is_no_copy),
		TEST(no_change_rests_on_a_hung_disk),
		TEST(a_disk_that_stays_slow_is_named),
		TEST(writes_go_at_the_pace_of_slow_disks),
		DIRECT(a_stall_shorter_than_an_election_deposes_nobody),
		TEST(snapshots_on_slow_disks_cause_no_election),
		TEST(the_log_that_is_held_for_a_peer_has_a_bound),
		TEST(a_rejected_snapshot_is_fetched_with_backoff),
		TEST(a_sole_voter_offers_its_snapshot_again),
		TEST(a_refused_snapshot_is_a_warning),
		TEST(one_wrong_clock_decides_nothing),
		TEST(a_clone_ends_whatever_its_clock),
		TEST(a_peer_that_is_too_old_ends_only_newcomers),
		TEST(a_pair_takes_its_snapshots_together),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
