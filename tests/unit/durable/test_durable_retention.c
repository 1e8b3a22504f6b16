/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of the log for absent voters, and of the room that it leaves for a snapshot. With
 * the arguments MUTANT PLAY it runs one.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/large_state.h"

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

/** B and C have small snapshots, and so take many. */
static void short_rounds_of_peers_force_no_snapshots(void **state)
{
	uint32_t n_before;

	(void)state;
	begin_with_large_state(3);
	cn_simfs_set_capacity(a->fs, 100 * (uint64_t)STATE_LEN);
	a->d->config.retention = UINT64_MAX / 2; /* nor does a retention that is not reached */
	cn_bed_run(CN_SEC(2));
	n_before = a->n_snapshots;
	write_some(a, STATE_LEN / 7000 / 2, 7000);
	assert_int_equal(a->n_snapshots, n_before);
}

/** Two snapshots fit, but not beside a log as long as one. A lone voter takes no turns. */
static void a_small_disk_gets_its_snapshot_early(void **state)
{
	(void)state;
	for (uint32_t n_replicas = 1; n_replicas <= 3; n_replicas += 2) {
		begin_with_large_state(n_replicas);
		cn_simfs_set_capacity(a->fs, 3 * STATE_LEN - STATE_LEN / 8);
		cn_bed_run(CN_SEC(2));
		write_some(a, 300, 7000);
		assert_int_equal(a->n_done, 330);
		assert_int_equal(a->n_snapshots, cn_bed_status(a).counters.snapshots_taken);
		if (n_replicas == 1) {
			cn_bed_close();
		}
	}
}

/** A peer or a mirror that has been sent a snapshot may otherwise hold as much log as that. */
static void the_log_for_a_peer_leaves_room(void **state)
{
	(void)state;
	begin_with_large_state(3);
	assert_true(cn_durable_hold_limit(a->d) > STATE_LEN);
	cn_simfs_set_capacity(a->fs, 3 * STATE_LEN);
	cn_bed_run(CN_SEC(2));
	assert_in_range(cn_durable_hold_limit(a->d), 1, STATE_LEN / 2);
}

/** A follower of A holds a log that is as long as the state, and that a snapshot has replaced. */
static void begin_with_held_log(void)
{
	begin_with_large_state(3);
	cn_durable_export_hold(a->d, a->d->log.snapshot.point.index);
	for (const uint64_t n = a->n_snapshots; a->n_snapshots == n;) {
		write_some(a, 1, 7000);
	}
}

/** The disk shrinks, and with it the limit of the held log. That leaves the snapshot room. */
static void a_held_log_is_shortened_before_it_is_released(void **state)
{
	(void)state;
	begin_with_held_log();
	cn_bed_run(CN_SEC(2));
	cn_simfs_set_capacity(a->fs, a->d->log.disk_len + 7 * STATE_LEN / 8);
	cn_bed_run(CN_SEC(2));
	assert_true(cn_durable_room_fits_snapshot(a->d));
	assert_true(a->d->log.disk_len >= a->d->log.snapshot_len + cn_durable_hold_limit(a->d));
}

/** No snapshot fits beside the newer log, even when the held one has been cut to its limit. */
static void a_held_log_gives_way_to_a_snapshot(void **state)
{
	uint64_t n_taken;

	(void)state;
	begin_with_held_log();
	while (cn_durable_applied_log_len(a->d) < STATE_LEN - STATE_LEN / 8) {
		write_some(a, 1, 7000);
	}
	n_taken = cn_bed_status(a).counters.snapshots_taken;
	cn_simfs_set_capacity(a->fs, cn_simfs_used(a->fs) + STATE_LEN / 2);
	cn_bed_run(CN_SEC(2));
	write_some(a, 30, 7000);
	assert_true(cn_bed_status(a).counters.snapshots_taken > n_taken);
	assert_int_equal(a->n_snapshots, cn_bed_status(a).counters.snapshots_taken);
}

/** A's snapshots are slow, so its log waits for them. That is a full disk only if they fail. */
static void a_log_that_waits_for_a_snapshot_is_not_full(void **state)
{
	bool has_waited = false;

	(void)state;
	begin_with_large_state(3);
	/* As in the product, the log has four segments at least, and an append fits into one. */
	a->d->host.limits.log_min = 4 * bed.segment_len;
	a->d->host.limits.batch = bed.segment_len / 4;
	cn_simfs_set_capacity(a->fs, 3 * STATE_LEN);
	cn_bed_run(CN_SEC(2));
	a->disk_delay = CN_MS(1);
	for (uint32_t i = 0; i < 300; i++) {
		write_some(b, 1, 7000);
		cn_bed_run(CN_MS(1));
		has_waited |= cn_durable_room_holds_log(a->d);
		assert_false(a->d->log.full);
	}
	assert_true(has_waited);
	a->refuses_snapshots = true;
	write_some(b, 100, 7000);
	cn_bed_run(CN_SEC(1));
	assert_reason(a, DISK_FULL);
}

/** A and B have a large state, a segment of log behind its snapshot, and so much free space. */
static void begin_with_little_room(uint64_t free_len)
{
	begin(3);
	cn_bed_stop(c);
	for (struct cn_bed_replica *r = a; r <= b; r++) {
		cn_durable_retain(r->d, 0);
		r->chunk_len = 10000;
		r->n_copies = 10 * STATE_LEN / r->chunk_len;
	}
	write_some(a, 20, 7000);
	for (struct cn_bed_replica *r = a; r <= b; r++) {
		assert_true(r->d->log.snapshot_len > 10 * STATE_LEN);
		cn_simfs_set_capacity(r->fs, cn_simfs_used(r->fs) + free_len);
	}
	wipe(c);
	c->chunk_len = a->chunk_len;
	c->config.catch_up_rate = STATE_LEN;
}

static void write_slowly(uint32_t n, size_t len)
{
	for (uint32_t i = 0; i < n; i++) {
		const uint64_t n_done = a->n_done;

		write_some(a, 1, len);
		cn_bed_run(CN_MS(100));
		assert_int_equal(a->n_done, n_done + 1);
	}
}

/** The writes go on while C is refilled for ten seconds. */
static void no_room_is_held_for_a_snapshot_that_cannot_fit(void **state)
{
	(void)state;
	begin_with_little_room(7 * STATE_LEN);
	write_some(a, 4, 7000);
	cn_bed_run(CN_SEC(2));
	start(c);
	write_slowly(50, 8);
	assert_int_equal(c->d->receiver.phase, CN_RECEIVER_ACTIVE);
	cn_bed_run(CN_SEC(20));
	assert_int_equal(c->n_applied, a->n_applied);
}

/** The last snapshot would fit again, but an attempt shows that the state has outgrown the disk. */
static void no_room_is_held_for_a_state_that_has_grown(void **state)
{
	(void)state;
	begin_with_little_room(12 * STATE_LEN);
	a->n_copies = b->n_copies = 2 * a->n_copies;
	cn_bed_run(CN_SEC(2));
	write_slowly(40, 60000);
	assert_true(a->d->snapshot.is_stuck);
}

static void request_snapshot(void)
{
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	cn_bed_inject(
		buf, cn_durable_request_encode(
			     &(struct cn_durable_request){CN_DURABLE_SNAPSHOT, 0, bed.now}, buf));
}

static void limit_a_and_b(void (*set_limit)(struct cn_simfs *, uint64_t), uint64_t free_len)
{
	for (struct cn_bed_replica *r = a; r <= b; r++) {
		set_limit(r->fs, free_len != 0 ? cn_simfs_used(r->fs) + free_len : 0);
	}
}

/** A requested snapshot fails by this kind of limit, until the request has expired. */
static void fail_snapshot(void (*set_limit)(struct cn_simfs *, uint64_t))
{
	begin_with_little_room(100 * STATE_LEN);
	write_some(a, 1, 8);
	limit_a_and_b(set_limit, 5 * STATE_LEN);
	request_snapshot();
	cn_bed_run(CN_SEC(1));
	assert_true(a->d->snapshot.is_stuck && b->d->snapshot.is_stuck);
	cn_bed_run(CN_SEC(20));
}

static void refill_after_shortage(void (*set_limit)(struct cn_simfs *, uint64_t))
{
	fail_snapshot(set_limit);
	limit_a_and_b(set_limit, 0);
	cn_bed_run(CN_SEC(2));
	start(c);
	write_slowly(
		70, 70000); /* more log than a snapshot's length, while the donor can take none */
	assert_int_equal(c->d->receiver.phase, CN_RECEIVER_ACTIVE);
	assert_false(
		a->d->snapshot.is_stuck); /* or a wait for the next one counts as a full disk */
}

static void a_shortage_that_is_over_stops_no_donor(void **state)
{
	(void)state;
	refill_after_shortage(cn_simfs_set_capacity);
}

static void a_quota_that_was_raised_stops_no_donor(void **state)
{
	(void)state;
	refill_after_shortage(cn_simfs_set_quota);
}

/** The donor's own snapshot is due, but has to wait for the end of the transfer. */
static void a_shortage_ends_during_a_refill(void **state)
{
	(void)state;
	fail_snapshot(cn_simfs_set_capacity);
	c->config.catch_up_rate /= 2;
	start(c);
	write_slowly(5, 70000);
	request_snapshot();
	limit_a_and_b(cn_simfs_set_capacity, 0);
	for (uint32_t i = 0; i < 70; i++) {
		request_snapshot();
		write_slowly(1, 70000);
	}
	assert_int_equal(c->d->receiver.phase, CN_RECEIVER_ACTIVE);
}

/** C's disk had no room for a peer's snapshot. When it has, no peer sends one. */
static void a_shortage_ends_for_a_replica_without_a_donor(void **state)
{
	(void)state;
	begin_with_little_room(100 * STATE_LEN);
	cn_simfs_set_capacity(c->fs, STATE_LEN);
	start(c);
	cn_bed_run(CN_SEC(2));
	a->refuses_snapshots = b->refuses_snapshots = true;
	cn_bed_run(CN_SEC(10));
	assert_reason(c, DISK_FULL);
	cn_simfs_set_capacity(c->fs, 100 * STATE_LEN);
	cn_bed_run(CN_SEC(2));
	assert_int_not_equal(cn_durable_reason(c->d), CORONET_REASON_DISK_FULL);
}

#define LARGE_LEN ((uint64_t)3 * STATE_LEN)
/** Three snapshots, and what stands for 200 MiB. */
#define MANUALS_ROOM (3 * LARGE_LEN + 12 * (uint64_t)bed.segment_len)

/** @return whether so much is acknowledged, with no wait of more than ten seconds */
static bool takes_writes(uint64_t len)
{
	static const uint8_t data[3800];

	for (uint64_t done = 0; done < len; done += sizeof data) {
		const uint64_t n_done = a->n_done;
		const cn_ns until = bed.now + CN_SEC(10);

		if (cn_durable_write(a->d, data, sizeof data, NULL) != CS_OK) {
			return false;
		}
		while (a->n_done == n_done) {
			if (bed.now >= until) {
				return false;
			}
			cn_bed_run(CN_MS(20));
		}
	}
	return true;
}

/** A is the sole voter, and has a large snapshot on a disk of this size; 0: of any size. */
static void begin_alone(uint64_t capacity)
{
	begin(1);
	bed.limits.log_min = a->d->host.limits.log_min = 4 * (uint64_t)bed.segment_len;
	a->chunk_len = 10000;
	a->n_copies = LARGE_LEN / a->chunk_len;
	cn_simfs_set_capacity(a->fs, capacity);
	cn_bed_run(CN_SEC(2));
	while (a->d->log.snapshot_len < LARGE_LEN) {
		assert_true(takes_writes(1));
	}
}

/** Leaves just too little for a snapshot by this kind of limit, and writes until that stops A. */
static void run_short(void (*set_limit)(struct cn_simfs *, uint64_t))
{
	set_limit(a->fs, a->d->log.disk_len + LARGE_LEN);
	cn_bed_run(CN_SEC(2));
	assert_false(takes_writes(LARGE_LEN));
	assert_reason(a, DISK_FULL);
}

static void restart_a(void)
{
	cn_bed_stop(a);
	start(a);
	cn_bed_run(CN_SEC(2));
}

static void assert_goes_on(void)
{
	cn_bed_run(CN_SEC(20));
	assert_true(takes_writes(2 * LARGE_LEN));
}

/** The last snapshot had far more room than comes back. */
static void pass_shortage(void (*set_limit)(struct cn_simfs *, uint64_t))
{
	begin_alone(0);
	while (a->d->log.disk_len < 15 * LARGE_LEN / 8) {
		assert_true(takes_writes(1));
	}
	run_short(set_limit);
	set_limit(a->fs, MANUALS_ROOM);
	assert_goes_on();
}

static void a_shortage_passes_on_a_disk_of_the_manuals_size(void **state)
{
	(void)state;
	pass_shortage(cn_simfs_set_capacity);
}

static void a_shortage_of_quota_passes(void **state)
{
	(void)state;
	pass_shortage(cn_simfs_set_quota);
}

static void a_shortage_passes_on_a_small_disk_despite_a_restart(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	run_short(cn_simfs_set_capacity);
	restart_a();
	assert_false(takes_writes(bed.segment_len));
	cn_simfs_set_capacity(a->fs, 5 * LARGE_LEN / 2);
	assert_goes_on();
}

/** A has two segments of log behind its snapshot, and free space for most of another. */
static void begin_shortage_with_log(void)
{
	while (cn_durable_applied_log_len(a->d) < 2 * (uint64_t)bed.segment_len) {
		assert_true(takes_writes(1));
	}
	cn_simfs_set_capacity(a->fs, a->d->log.disk_len + 7 * LARGE_LEN / 8);
	cn_bed_run(CN_SEC(2));
	assert_true(takes_writes(1));
}

static void a_restart_in_a_shortage_stops_no_writes(void **state)
{
	uint64_t n_snapshots;

	(void)state;
	begin_alone(MANUALS_ROOM);
	begin_shortage_with_log();
	n_snapshots = a->n_snapshots;
	restart_a();
	assert_true(takes_writes(3 * bed.limits.log_min / 4));
	assert_in_range(a->n_snapshots, 0, n_snapshots);
	assert_false(takes_writes(LARGE_LEN));
	cn_simfs_set_capacity(a->fs, MANUALS_ROOM);
	assert_goes_on();
}

/** Writes a snapshot whose header has no capacity. */
static void take_snapshot_without_capacity(void)
{
	const uint64_t n_taken = cn_bed_status(a).counters.snapshots_taken;

	assert_true(takes_writes(1));
	a->d->log.check_at = bed.now + CN_SEC(1);
	a->d->room.capacity = 0;
	request_snapshot();
	cn_bed_run(CN_SEC(2));
	assert_int_equal(cn_bed_status(a).counters.snapshots_taken, n_taken + 1);
}

/** Starts A in a shortage, writes until that stops it, and gives it a small disk's room. */
static void restart_in_shortage_of_small_disk(void)
{
	begin_shortage_with_log();
	restart_a();
	assert_false(takes_writes(LARGE_LEN));
	cn_simfs_set_capacity(a->fs, 5 * LARGE_LEN / 2);
	assert_goes_on();
}

static void a_shortage_passes_on_a_small_disk_after_an_upgrade(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	take_snapshot_without_capacity();
	restart_a();
	restart_in_shortage_of_small_disk();
}

static void a_shortage_passes_on_a_disk_that_was_larger(void **state)
{
	(void)state;
	begin_alone(MANUALS_ROOM);
	restart_in_shortage_of_small_disk();
}

static void a_start_notices_an_enlarged_disk(void **state)
{
	(void)state;
	begin_alone(9 * LARGE_LEN / 4);
	cn_simfs_set_capacity(a->fs, MANUALS_ROOM);
	restart_a();
	begin_shortage_with_log();
	assert_true(takes_writes(LARGE_LEN / 4));
}

static void a_snapshot_is_retried_only_with_more_room(void **state)
{
	uint64_t n_snapshots;
	uint64_t enough;

	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	run_short(cn_simfs_set_capacity);
	n_snapshots = a->n_snapshots;
	cn_bed_run(CN_SEC(60));
	assert_int_equal(a->n_snapshots, n_snapshots);
	enough = cn_simfs_used(a->fs) + a->d->log.snapshot_len + CN_FS_BLOCK;
	cn_simfs_set_capacity(a->fs, enough - bed.segment_len / 2);
	cn_bed_run(CN_SEC(60));
	assert_int_equal(a->n_snapshots, n_snapshots + 1);
	cn_simfs_set_capacity(a->fs, enough);
	cn_bed_run(CN_SEC(2));
	assert_reason(a, NONE);
}

static void a_few_writes_earn_a_snapshot_no_retry(void **state)
{
	uint64_t n_snapshots;

	(void)state;
	begin_alone(0);
	cn_bed_run(CN_SEC(2));
	a->n_copies *= 2;
	cn_simfs_set_capacity(a->fs, a->d->log.disk_len + 3 * LARGE_LEN / 2);
	while (!a->d->snapshot.is_stuck) {
		assert_true(takes_writes(1));
	}
	n_snapshots = a->n_snapshots;
	for (uint32_t i = 0; i < 4; i++) {
		assert_true(takes_writes(1));
		cn_bed_run(CN_SEC(10));
	}
	assert_int_equal(a->n_snapshots, n_snapshots);
}

/** The program's state can shrink without a write, and the operator may know that it has. */
static void a_requested_snapshot_is_tried_without_more_room(void **state)
{
	(void)state;
	fail_snapshot(cn_simfs_set_capacity);
	a->n_copies /= 4;
	request_snapshot();
	cn_bed_run(CN_SEC(2));
	assert_in_range(a->d->log.snapshot_len, 1, 3 * STATE_LEN);
}

static void a_state_that_shrinks_after_an_attempt_ends_a_shortage(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	begin_shortage_with_log();
	request_snapshot();
	cn_bed_run(CN_SEC(10));
	assert_true(a->d->snapshot.is_stuck);
	a->n_copies /= 8;
	assert_goes_on();
}

static void a_state_that_has_shrunk_ends_a_shortage(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	a->n_copies /= 4;
	cn_simfs_set_capacity(a->fs, a->d->log.disk_len + LARGE_LEN);
	assert_goes_on();
}

static uint64_t spike_after_len;

/** Another file takes all room as soon as a snapshot has got so far, and goes when that fails. */
static void spike(struct cn_bed_replica *r)
{
	cn_simfs_set_full(
		r->fs, r->d->snapshot.file == CN_FILE_OPEN && r->d->room.copied > spike_after_len);
}

/** A's state has shrunk so that a snapshot fits, but the attempts fail until the log stops. */
static void stop_by_spikes(uint32_t compression, uint64_t after_len)
{
	begin_alone(5 * LARGE_LEN / 2);
	a->n_copies /= 2;
	cn_simfs_set_compression(a->fs, compression);
	spike_after_len = after_len;
	bed.after_turn = spike;
	run_short(cn_simfs_set_capacity);
	bed.after_turn = NULL;
	cn_simfs_set_full(a->fs, false);
}

static void a_shortage_within_an_attempt_passes(void **state)
{
	(void)state;
	stop_by_spikes(1, LARGE_LEN / 8);
	assert_goes_on();
}

/** The attempt has written more than was free, so nothing shows that it was disturbed. */
static void a_shortage_that_leaves_no_trace_passes(void **state)
{
	(void)state;
	stop_by_spikes(4, 3 * LARGE_LEN / 8);
	cn_bed_run(CN_SEC(300));
	assert_goes_on();
}

static void more_room_earns_a_retry_on_a_compressing_disk(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	cn_simfs_set_compression(a->fs, 4);
	run_short(cn_simfs_set_capacity);
	cn_simfs_set_capacity(a->fs, cn_simfs_used(a->fs) + 3 * LARGE_LEN / 2);
	assert_goes_on();
}

/** The replica cannot commit, so it does not learn which index the request asks for. */
static void a_stopped_log_gets_a_requested_snapshot(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	run_short(cn_simfs_set_capacity);
	cn_bed_run(CN_SEC(20));
	a->n_copies /= 4;
	request_snapshot();
	assert_goes_on();
}

/** An attempt that is broken off says nothing about the room. */
static void a_snapshot_that_fails_otherwise_is_retried(void **state)
{
	(void)state;
	begin_alone(5 * LARGE_LEN / 2);
	run_short(cn_simfs_set_capacity);
	cn_bed_run(CN_SEC(20));
	a->n_copies /= 4;
	a->disk_delay = CN_SEC(1);
	request_snapshot();
	cn_bed_run(CN_SEC(5)); /* the request expires */
	assert_true(a->d->snapshot.is_stuck);
	assert_int_equal(a->d->snapshot.file, CN_FILE_OPEN);
	cn_durable_snapshot_close(a->d);
	a->disk_delay = 0;
	assert_goes_on();
}

/** The snapshot fits, but leaves the log nothing while C's is sent. */
static void a_log_that_stands_still_says_so(void **state)
{
	const uint64_t capacity = 40 * (uint64_t)STATE_LEN;
	struct cn_bed_replica *donor;
	uint64_t surplus;

	(void)state;
	begin_with_little_room(20 * STATE_LEN);
	start(c);
	cn_bed_run(CN_SEC(1));
	write_some(a, 4, 7000);
	donor = a->d->snapshot.reader == CN_READER_PEER ? a : b;
	cn_simfs_set_capacity(donor->fs, capacity);
	cn_bed_run(CN_SEC(2));
	surplus = donor->d->room.capacity - donor->d->log.disk_len - donor->d->log.snapshot_len;
	cn_simfs_set_capacity(donor->fs, capacity - surplus);
	cn_bed_run(CN_SEC(2));
	write_some(a, 1, 8);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(a->n_done, 34);
	assert_reason(donor, DISK_FULL);
	cn_bed_run(CN_SEC(30));
	assert_int_equal(a->n_done, 35);
	assert_reason(donor, NONE);
}

static void a_small_disk_gives_a_backup(void **state)
{
	struct cn_snapshot_info info;

	(void)state;
	begin_with_little_room(12 * STATE_LEN);
	a->n_copies *= 2;
	cn_bed_run(CN_SEC(2));
	for (uint32_t i = 0; i < 40 && !a->d->snapshot.is_stuck; i++) {
		write_some(a, 1, 60000);
	}
	assert_true(cn_durable_snapshot_is_due(a->d));
	assert_true(cn_durable_export_begin(a->d, &info));
	cn_bed_run(CN_SEC(2));
	assert_int_equal(a->d->snapshot.reader, CN_READER_MIRROR);
}

static void spare_segments_give_way_to_a_snapshot(void **state)
{
	uint32_t n_snapshots;

	(void)state;
	begin_with_large_state(3);
	for (n_snapshots = a->n_snapshots; a->n_snapshots == n_snapshots;) {
		write_some(a, 1, 7000);
	}
	write_some(a, 1, 8);
	cn_simfs_set_capacity(a->fs, cn_simfs_used(a->fs) + 3 * STATE_LEN / 4);
	request_snapshot();
	cn_bed_run(CN_SEC(2));
	assert_int_equal(bed.upgrade_replies[0].outcome, CN_UPGRADE_DONE);
	assert_int_equal(a->n_snapshots, n_snapshots + 2);
}

/** C has no state, and room for a snapshot, but not for the next entry. An election follows. */
static void a_full_log_keeps_no_snapshot_away(void **state)
{
	(void)state;
	begin(3);
	write_some(a, 30, 4000);
	a->refuses_snapshots = b->refuses_snapshots = c->rejects_always = true;
	cn_bed_stop(c);
	start(c);
	cn_simfs_set_capacity(c->fs, cn_simfs_used(c->fs) + 20000);
	write_some(a, 1, 70000);
	assert_reason(c, DISK_FULL);
	cn_bed_stop(b);
	start(b);
	a->refuses_snapshots = b->refuses_snapshots = false;
	cn_bed_run(CN_SEC(60));
	assert_int_not_equal(cn_bed_status(c).counters.snapshots_fetched, 0);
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
		TEST(a_small_disk_gets_its_snapshot_early),
		TEST(short_rounds_of_peers_force_no_snapshots),
		TEST(the_log_for_a_peer_leaves_room),
		TEST(a_held_log_is_shortened_before_it_is_released),
		TEST(a_held_log_gives_way_to_a_snapshot),
		TEST(a_log_that_waits_for_a_snapshot_is_not_full),
		TEST(no_room_is_held_for_a_snapshot_that_cannot_fit),
		TEST(no_room_is_held_for_a_state_that_has_grown),
		TEST(a_shortage_that_is_over_stops_no_donor),
		DIRECT(a_quota_that_was_raised_stops_no_donor),
		DIRECT(a_shortage_ends_during_a_refill),
		DIRECT(a_shortage_ends_for_a_replica_without_a_donor),
		DIRECT(a_shortage_passes_on_a_disk_of_the_manuals_size),
		DIRECT(a_shortage_of_quota_passes),
		DIRECT(a_shortage_passes_on_a_small_disk_despite_a_restart),
		DIRECT(a_restart_in_a_shortage_stops_no_writes),
		DIRECT(a_shortage_passes_on_a_disk_that_was_larger),
		DIRECT(a_shortage_passes_on_a_small_disk_after_an_upgrade),
		DIRECT(a_start_notices_an_enlarged_disk),
		DIRECT(a_snapshot_is_retried_only_with_more_room),
		DIRECT(a_few_writes_earn_a_snapshot_no_retry),
		DIRECT(a_requested_snapshot_is_tried_without_more_room),
		DIRECT(a_state_that_shrinks_after_an_attempt_ends_a_shortage),
		DIRECT(a_state_that_has_shrunk_ends_a_shortage),
		DIRECT(a_shortage_within_an_attempt_passes),
		DIRECT(a_shortage_that_leaves_no_trace_passes),
		DIRECT(more_room_earns_a_retry_on_a_compressing_disk),
		DIRECT(a_stopped_log_gets_a_requested_snapshot),
		DIRECT(a_snapshot_that_fails_otherwise_is_retried),
		TEST(a_log_that_stands_still_says_so),
		TEST(a_small_disk_gives_a_backup),
		TEST(spare_segments_give_way_to_a_snapshot),
		TEST(a_full_log_keeps_no_snapshot_away),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
