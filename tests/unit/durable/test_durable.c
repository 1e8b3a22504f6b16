/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What durable replicas refuse or wait for, what they tell an administrator, and the real limits.
 * tests/sim/durable has the faults.
 */
#include "ipc-shm/replication/consensus/wire.h"
#include "tests/unit/durable/steps.h"

#include <errno.h>
#include <string.h>

static void a_new_group_needs_all_replicas_and_no_timeout(void **state)
{
	(void)state;
	cn_bed_open(3);
	start(a);
	start(b);
	cn_bed_run(CN_SEC(60));
	assert_reason(a, NEW_GROUP);
	start(c);
	assert_reason(a, NONE);
	assert_reason(c, NONE);
}

static void an_empty_directory_begins_no_group_of_one(void **state)
{
	(void)state;
	begin(1);
	wipe(a);
	start(a);
	cn_bed_run(CN_SEC(60));
	assert_reason(a, NEW_GROUP);
}

static void empty_replicas_join_a_group_instead_of_beginning_one(void **state)
{
	(void)state;
	begin(3);
	for (uint32_t i = 3; i < 6; i++) {
		cn_bed_start(&bed.replicas[i]);
	}
	cn_bed_run(CN_SEC(60));
	for (uint32_t i = 3; i < 6; i++) {
		assert_reason(&bed.replicas[i], NOT_ADDED);
		assert_int_equal(bed.replicas[i].n_applied, 10);
	}
	assert_int_equal(cn_durable_write(d->d, "", 0, NULL), CS_ERR_TRY_AGAIN);
}

static void a_state_with_writes_begins_no_group(void **state)
{
	(void)state;
	cn_bed_open(2);
	a->config.own_state = true;
	a->config.state_index = a->n_applied = 7;
	start(a);
	start(b);
	cn_bed_run(CN_SEC(60));
	assert_reason(a, NEW_GROUP);
	assert_int_equal(a->n_applied, 7);
}

static void waiting_has_its_reason(void **state)
{
	(void)state;
	begin(3);
	wipe(b);
	wipe(c);
	cn_bed_run(0);
	assert_reason(a, NO_MAJORITY);
	start(b);
	start(c);
	cn_bed_run(CN_SEC(60));
	assert_reason(a, FORGOTTEN);
	assert_reason(c, FORGOTTEN);
	assert_int_equal(cn_bed_status(a).marked.n, 2);
	cn_durable_detach(a->d);
	assert_reason(a, NO_DAEMON);
}

static void a_second_process_with_an_id_is_refused(void **state)
{
	(void)state;
	begin(3);
	d->config.id = 2;
	start(d);
	assert_int_equal(cn_durable_error(d->d), CS_ERR_EXIST);
	assert_reason(d, IN_USE);
	cn_bed_stop(d);
	cn_bed_run(0);
	write_some(b, 1, 8);
	assert_int_equal(b->n_done, 1);
}

static void the_directory_of_another_group_is_refused_and_kept(void **state)
{
	struct cn_store_found found;
	uint64_t epoch;

	(void)state;
	begin(3);
	wipe(a);
	wipe(b);
	cn_bed_stop(c);
	d->config.id = 3;
	start(a);
	start(b);
	start(d);
	write_some(a, 1, 8);
	epoch = cn_bed_status(a).base.epoch;
	start(c);
	cn_bed_run(CN_SEC(2));
	assert_reason(c, OTHER_GROUP);
	assert_int_equal(cn_bed_status(a).base.epoch, epoch);
	cn_bed_stop(c);
	cn_bed_offline(c, &found, NULL);
	assert_true(found.last.index > 10 && found.state.mark == CN_MARK_NONE);
}

static void the_set_changes_or_says_why_not(void **state)
{
	(void)state;
	begin(1);
	assert_int_equal(request(CN_DURABLE_REMOVE, 1), CN_DURABLE_LIMIT);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_ABSENT);
	start(b);
	start(c);
	assert_reason(b, NOT_ADDED);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	c->hangs = true;
	write_some(b, 1, 8);
	assert_int_equal(request(CN_DURABLE_ADD, 3), CN_DURABLE_CATCHING_UP);
	cn_bed_stop(c);
	start(c);
	assert_int_equal(request(CN_DURABLE_ADD, 3), CN_DURABLE_DONE);
	assert_int_equal(request(CN_DURABLE_ADD, 3), CN_DURABLE_DONE);
	cn_bed_stop(c);
	cn_bed_run(0);
	assert_int_equal(request(CN_DURABLE_REMOVE, 1), CN_DURABLE_NO_MAJORITY);
	assert_int_equal(request(CN_DURABLE_REMOVE, 3), CN_DURABLE_DONE);
	assert_int_equal(bed.reply.voters.n, 2);
}

/** A and C have writes that B lacks, and A loses them. To B the set is still {A, B}. */
static void half_of_a_changing_set_does_not_elect(void **state)
{
	(void)state;
	begin(2);
	start(c);
	/* B takes the entry that announces the change, and misses the change itself. */
	b->hangs_at = cn_bed_status(b).base.logged + 1;
	assert_int_equal(request(CN_DURABLE_ADD, 3), CN_DURABLE_DONE);
	write_some(a, 1, 8);
	assert_int_equal(a->n_done, 11);
	cn_bed_stop(b);
	cn_bed_stop(c);
	wipe(a);
	start(a);
	start(b);
	cn_bed_run(CN_SEC(60));
	assert_reason(b, FORGOTTEN);
	start(c);
	assert_int_equal(a->n_applied, 11);
}

/** C and D have an entry that adds D. A and B go on without it, and A loses what they commit. */
static void half_of_an_uncommitted_set_does_not_elect(void **state)
{
	(void)state;
	begin(3);
	start(d);
	a->hangs_at = b->hangs_at = cn_bed_status(a).base.logged + 1;
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_UNDER_WAY);
	for (uint32_t i = 4; i-- > 0;) {
		cn_bed_stop(&bed.replicas[i]);
	}
	start(a);
	start(b);
	write_some(a, 1, 8);
	assert_int_equal(a->n_done, 11);
	cn_bed_stop(b);
	wipe(a);
	start(a);
	start(c);
	start(d);
	cn_bed_run(CN_SEC(60));
	assert_reason(c, FORGOTTEN);
	start(b);
	assert_int_equal(c->n_applied, 11);
}

static void a_pair_that_has_grown_repairs_a_lost_disk(void **state)
{
	(void)state;
	begin(1);
	start(b);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	wipe(a);
	start(a);
	assert_reason(a, NONE);
	assert_int_equal(a->n_applied, 10);
}

static void a_recovered_directory_goes_on_alone(void **state)
{
	(void)state;
	begin(3);
	cn_bed_stop(a);
	wipe(b);
	cn_bed_stop(c);
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	write_some(a, 1, 8);
	start(b);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	assert_int_equal(b->n_applied, 11);
	start(c);
	cn_bed_run(CN_SEC(2));
	assert_reason(c, OTHER_GROUP);
}

/** A's log lacks so many writes that its own state has. */
static void recover_with_state_ahead(uint64_t n_lost)
{
	struct cn_store_found found;
	uint64_t index;

	cn_bed_open(3); /* with the usual `log_min`, no snapshot covers the writes */
	start(a);
	start(b);
	start(c);
	cn_bed_run(CN_SEC(1));
	write_some(a, 10, 8);
	index = cn_bed_status(a).base.index;
	a->config.own_state = true;
	a->config.state_index = index;
	cn_bed_stop(a);
	wipe(b);
	wipe(c);
	cn_bed_offline(a, &found,
		&(struct cn_store_request){.op = CN_STORE_TRUNCATE, .index = index - n_lost});
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	assert_reason(a, NONE);
	write_some(a, 1, 8);
	start(b);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	assert_int_equal(b->n_applied, 11);

	a->config.state_index = cn_bed_status(a).base.index;
	cn_bed_stop(a);
	start(a);
	write_some(a, 1, 8);
	assert_int_equal(a->n_applied, 12);
	assert_int_equal(b->n_applied, 12);
}

static void a_recovered_group_goes_on_from_a_state_ahead_of_its_log(void **state)
{
	(void)state;
	/* The two entries of the recovery take the indexes of lost writes, or of only some. */
	for (uint64_t n_lost = 0; n_lost < 4; n_lost++) {
		recover_with_state_ahead(n_lost);
		cn_bed_close();
	}
	recover_with_state_ahead(9);
}

static void the_longest_and_the_empty_write_are_fetched(void **state)
{
	(void)state;
	begin(3);
	a->config.retention = b->config.retention = 64u << 20;
	for (uint32_t i = 0; i < 3; i++) {
		cn_bed_stop(&bed.replicas[i]);
	}
	start(a);
	start(b);
	assert_int_equal(cn_durable_write(a->d, "", CORONET_WRITE_MAX + 1, NULL), CS_ERR_TOO_BIG);
	write_some(a, 20, CORONET_WRITE_MAX);
	write_some(a, 1, 0);
	start(c);
	assert_int_equal(c->n_applied, 31);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 0);
}

static void a_rejected_snapshot_is_replaced_by_a_peers(void **state)
{
	(void)state;
	begin(3);
	write_some(a, 3, 10000);
	cn_bed_stop(c);
	c->rejects_chunk = true;
	start(c);
	cn_bed_run(CN_SEC(1));
	assert_reason(c, NONE);
	assert_int_equal(c->n_applied, 13);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 1);
}

static void a_state_ahead_of_its_log_marks_the_replica(void **state)
{
	(void)state;
	begin(1);
	cn_bed_stop(a);
	a->config.own_state = true;
	a->config.state_index = 1000;
	start(a);
	assert_reason(a, FORGOTTEN);
	assert_non_null(strstr(cn_bed_status(a).text, "state_index"));
}

static void a_pause_of_its_own_is_no_timeout(void **state)
{
	uint64_t epoch;

	(void)state;
	begin(3);
	epoch = cn_bed_status(a).base.epoch;
	c->hangs_at_request = true;
	write_some(a, 1, 8);
	assert_true(c->hangs);
	cn_bed_run(CN_SEC(60));
	(void)cn_durable_tick(c->d, bed.now);
	c->hangs = c->hangs_at_request = false;
	cn_bed_run(CN_SEC(60));
	assert_int_equal(c->n_applied, 11);
	assert_int_equal(cn_bed_status(a).base.epoch, epoch);
}

static void damage_first_write(const void *data, size_t len)
{
	uint64_t copy[16];

	if (((const struct cn_durable_header *)data)->kind == CN_DURABLE_WRITES) {
		memcpy(copy, data, len);
		copy[len / sizeof *copy - 1] ^= 1;
		cn_durable_message(c->d, a->self, copy, len);
		c->hangs = true;
		bed.watch = NULL;
	}
}

/** C gets another write than A and B, so that no later entry of theirs follows its log. */
static void a_replica_that_has_applied_a_damaged_write_ends(void **state)
{
	(void)state;
	begin(3);
	bed.watch = damage_first_write;
	write_some(a, 1, 8);
	c->hangs = false;
	cn_bed_run(0);
	cn_bed_stop(b);
	start(b);
	write_some(a, 1, 8);
	assert_int_equal(b->n_applied, 12);
	assert_reason(c, DIVERGED);
}

/** A lone write takes a block, also one from before the start; `log_min` is about 20 blocks. */
static void the_log_counts_with_its_length_on_disk(void **state)
{
	(void)state;
	begin(1);
	cn_bed_stop(a);
	start(a);
	write_some(a, 5, 8);
	assert_int_equal(cn_bed_status(a).counters.snapshots_taken, 0);
	write_some(a, 6, 8);
	assert_int_equal(cn_bed_status(a).counters.snapshots_taken, 1);
}

static void entries_are_appended_between_a_snapshot_and_the_trim(void **state)
{
	(void)state;
	begin(1);
	a->disk_delay = CN_MS(1);
	for (uint32_t i = 0; i < 1000 && cn_bed_status(a).counters.snapshots_taken == 1; i++) {
		write_some(a, 1, 8);
		cn_bed_run(CN_MS(1));
	}
	assert_int_equal(cn_bed_status(a).counters.snapshots_taken, 2);
	assert_int_equal(a->requests[0]->op, CN_STORE_APPEND);
	write_some(a, 1, 8);
	cn_bed_run(CN_MS(1));
	assert_int_equal(a->requests[0]->op, CN_STORE_TRIM);
}

static void an_unfinished_snapshot_without_a_state_file_is_repaired(void **state)
{
	struct cn_store_found found;
	struct cn_fs *fs;

	(void)state;
	begin(2);
	cn_bed_stop(b);
	cn_bed_offline(b, &found, NULL);
	wipe(b);
	cn_bed_offline(
		b, &found, &(struct cn_store_request){.op = CN_STORE_STATE, .state = found.state});
	cn_bed_offline(b, &found,
		&(struct cn_store_request){.op = CN_STORE_SNAPSHOT_BEGIN,
			.snapshot = {
				.point.index = 9, .voters = {.index = 5, .n = 2, .ids = {1, 2}}}});
	fs = cn_simfs_fs(b->fs);
	assert_int_equal(fs->remove(fs, "replica.state"), 0);
	start(b);
	cn_bed_run(CN_SEC(10));
	assert_reason(b, NONE);
	assert_int_equal(b->n_applied, 10);
}

static void the_highest_epoch_does_not_end_all_elections(void **state)
{
	struct cn_durable_msg m = {.header = {.magic = CN_DURABLE_MAGIC,
					   .flags = CN_DURABLE_REQUIRED,
					   .id = 9,
					   .incarnation = 99}};
	struct cn_store_found found;

	(void)state;
	begin(3);
	cn_bed_stop(c);
	cn_bed_offline(c, &found, NULL);
	memcpy(m.header.group, found.state.group, sizeof m.header.group);
	m.header.kind = CN_DURABLE_PROPOSE;
	m.propose.epoch = CN_DURABLE_NUMBER_END - 1;
	cn_bed_inject(&m, cn_durable_wire_head_len(CN_DURABLE_PROPOSE));
	m.header.kind = CN_DURABLE_ANSWER;
	m.answer = (struct cn_durable_answer){.epoch = CN_DURABLE_NUMBER_END - 1, .replicas = 3};
	for (uint32_t i = 0; i < 4; i++) {
		cn_bed_inject(&m, cn_durable_wire_head_len(CN_DURABLE_ANSWER));
	}
	cn_bed_run(0);
	assert_int_equal(cn_bed_status(a).base.refused, 5);
	start(c); /* with a promise that is several leaps behind */
	cn_bed_run(CN_SEC(60));
	cn_bed_stop(b);
	cn_bed_run(CN_SEC(60));
	write_some(c, 1, 8);
	assert_int_equal(a->n_applied, 11);
}

static int (*real_open)(struct cn_fs *fs, const char *name, unsigned flags);
static int open_error;

static int open_once_in_vain(struct cn_fs *fs, const char *name, unsigned flags)
{
	if (strncmp(name, "segment-", 8) != 0) {
		return real_open(fs, name, flags);
	}
	fs->open = real_open;
	return -open_error;
}

/** A cannot open its next segment, which sets no mark. */
static void fail_to_open(int error)
{
	struct cn_fs *fs = cn_simfs_fs(a->fs);

	open_error = error;
	real_open = fs->open;
	fs->open = open_once_in_vain;
	while (fs->open != real_open) {
		write_some(b, 1, 8);
	}
	cn_bed_run(CN_SEC(2));
}

static void only_failures_in_close_succession_end_a_replica(void **state)
{
	(void)state;
	begin(3);
	for (uint32_t i = 0; i < 6; i++) {
		fail_to_open(EMFILE); /* a shortage is no failure */
	}
	for (uint32_t i = 0; i < 6; i++) {
		cn_bed_run(CN_SEC(100));
		fail_to_open(EACCES);
		assert_reason(a, NONE);
	}
	for (uint32_t i = 0; i < 3; i++) {
		fail_to_open(EACCES);
	}
	assert_reason(a, DISK_ERROR);
}

/** C misses more writes than its cache holds and the others' logs keep, within one epoch. */
static void leave_c_behind(void)
{
	c->disk_delay = CN_SEC(60);
	write_some(a, 81, 10000);
	cn_bed_run(CN_SEC(11)); /* the donors keep their logs for `timeout_ms` */
	c->disk_delay = c->completes_at = 0;
}

/** A group of three whose caches hold few writes. */
static void begin_with_small_caches(void)
{
	begin(3);
	bed.limits.cache = 65536;
	for (uint32_t i = 0; i < 3; i++) {
		cn_bed_stop(&bed.replicas[i]);
		start(&bed.replicas[i]);
	}
}

static uint64_t n_applied_when_ready;

static void note_when_c_is_ready(struct cn_bed_replica *r)
{
	if (r == c && c->n_unknown != 0 && n_applied_when_ready == 0 &&
		cn_durable_reason(c->d) == CORONET_REASON_NONE) {
		n_applied_when_ready = c->n_applied;
	}
}

static void release_at_the_first_chunk(const void *data, size_t len)
{
	(void)len;
	if (((const struct cn_durable_header *)data)->kind == CN_DURABLE_CHUNK) {
		bed.watch = NULL;
		cn_bed_release();
	}
}

/** C's write is ordered behind the snapshot that C loads, and is reported as unknown. */
static void a_ready_state_shows_the_outcome_of_unknown_writes(void **state)
{
	(void)state;
	begin_with_small_caches();
	assert_int_equal(cn_durable_write(c->d, "", 0, NULL), CS_OK);
	cn_bed_hold();
	/* C's first request must find the log, or it would begin with an earlier snapshot. */
	cn_durable_retain(a->d, 20 * 10000);
	cn_durable_retain(b->d, 20 * 10000);
	leave_c_behind();
	assert_int_equal(cn_bed_status(c).base.reason, CORONET_REASON_NONE);
	bed.watch = release_at_the_first_chunk;
	bed.after_turn = note_when_c_is_ready;
	cn_bed_run(CN_SEC(2));
	write_some(a, 1, 8);
	assert_int_equal(c->n_unknown, 1);
	assert_int_equal(a->n_applied, 93);
	assert_true(n_applied_when_ready >= 92);
}

static void a_replica_without_room_for_a_snapshot_says_so(void **state)
{
	(void)state;
	begin_with_small_caches();
	leave_c_behind();
	cn_simfs_set_full(c->fs, true);
	cn_bed_run(CN_SEC(2));
	assert_reason(c, DISK_FULL);
	assert_false(cn_bed_status(c).is_copy);
	cn_simfs_set_full(c->fs, false);
	cn_bed_run(CN_SEC(2));
	assert_reason(c, NONE);
	assert_int_equal(c->n_applied, 91);
}

static void a_replica_that_waits_for_a_snapshot_is_no_copy(void **state)
{
	(void)state;
	begin_with_small_caches();
	leave_c_behind();
	a->refuses_snapshots = b->refuses_snapshots = true;
	cn_bed_run(CN_SEC(2));
	assert_reason(c, CATCHING_UP);
	assert_false(cn_bed_status(c).is_copy);
}

/** C asks for a snapshot more often than its donors take to write one of their own. */
static void a_failing_receiver_lets_its_donors_take_snapshots(void **state)
{
	uint64_t n_taken;

	(void)state;
	begin_with_small_caches();
	leave_c_behind();
	cn_simfs_set_full(c->fs, true);
	cn_bed_run(CN_SEC(2));
	n_taken = cn_bed_status(a).counters.snapshots_taken;
	a->n_copies = b->n_copies = 40;
	a->disk_delay = b->disk_delay = CN_MS(50);
	for (uint32_t i = 0; i < 7; i++) {
		write_some(a, 1, 10000);
		cn_bed_run(CN_MS(200));
	}
	cn_bed_run(CN_SEC(10));
	assert_int_equal(cn_bed_status(a).counters.snapshots_taken, n_taken + 1);
}

static void a_silent_member_only_delays_a_creation_where_a_group_was(void **state)
{
	(void)state;
	begin(1);
	wipe(a);
	bed.n_others = 1;
	cn_bed_create(a, 7);
	start(a);
	cn_bed_run(CN_SEC(16));
	assert_reason(a, NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_new_group_needs_all_replicas_and_no_timeout),
		TEST(an_empty_directory_begins_no_group_of_one),
		TEST(empty_replicas_join_a_group_instead_of_beginning_one),
		TEST(a_state_with_writes_begins_no_group),
		TEST(waiting_has_its_reason),
		TEST(a_second_process_with_an_id_is_refused),
		TEST(the_directory_of_another_group_is_refused_and_kept),
		TEST(the_set_changes_or_says_why_not),
		TEST(half_of_a_changing_set_does_not_elect),
		TEST(half_of_an_uncommitted_set_does_not_elect),
		TEST(a_pair_that_has_grown_repairs_a_lost_disk),
		TEST(a_recovered_directory_goes_on_alone),
		TEST(a_recovered_group_goes_on_from_a_state_ahead_of_its_log),
		TEST(the_longest_and_the_empty_write_are_fetched),
		TEST(a_rejected_snapshot_is_replaced_by_a_peers),
		TEST(a_state_ahead_of_its_log_marks_the_replica),
		TEST(a_pause_of_its_own_is_no_timeout),
		ORDERED(a_replica_that_has_applied_a_damaged_write_ends),
		TEST(the_log_counts_with_its_length_on_disk),
		TEST(entries_are_appended_between_a_snapshot_and_the_trim),
		TEST(an_unfinished_snapshot_without_a_state_file_is_repaired),
		TEST(the_highest_epoch_does_not_end_all_elections),
		TEST(only_failures_in_close_succession_end_a_replica),
		ORDERED(a_ready_state_shows_the_outcome_of_unknown_writes),
		TEST(a_replica_without_room_for_a_snapshot_says_so),
		ORDERED(a_replica_that_waits_for_a_snapshot_is_no_copy),
		TEST(a_failing_receiver_lets_its_donors_take_snapshots),
		TEST(a_silent_member_only_delays_a_creation_where_a_group_was),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
