/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of snapshots that are due together, and of the limits of their wait for a peer's
 * claim. With the arguments MUTANT PLAY it runs one.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/steps.h"

#define HOLD      CN_MS(300)
#define WRITE_LEN 7000u

static void write_slowly(uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		write_some(a, 1, WRITE_LEN);
		cn_bed_run(CN_MS(1));
	}
}

/** Three voters with a log too short for any turn. */
static void begin_with_slow_copies(void)
{
	cn_bed_open(3);
	bed.limits.log_min = 100 * WRITE_LEN;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->config.service = true; /* only a replica with a port spends time */
		r->snapshot_cost = HOLD;
		start(r);
	}
	cn_bed_run(CN_SEC(1));
	write_slowly(20);
	assert_int_equal(a->n_snapshots + b->n_snapshots + c->n_snapshots, 0);
}

static void make_due(struct cn_bed_replica *r)
{
	r->d->host.limits.log_min = cn_durable_applied_log_len(r->d);
}

static void snapshots_that_are_due_together_follow_each_other(void **state)
{
	(void)state;
	begin_with_slow_copies();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		make_due(r);
	}
	for (uint32_t n = 1; n <= 3; n++) {
		cn_bed_run(CN_MS(10));
		assert_int_equal(a->n_snapshots + b->n_snapshots + c->n_snapshots, n);
		cn_bed_run(2 * HOLD - CN_MS(11));
		assert_int_equal(a->n_snapshots + b->n_snapshots + c->n_snapshots, n);
		cn_bed_run(CN_MS(1));
	}
}

static uint64_t snapshot_of(const struct cn_bed_replica *r)
{
	return r->d->log.snapshot.point.index;
}

/** Without that, the claims would keep the snapshots just apart, round after round. */
static void snapshots_that_were_close_spread_again(void **state)
{
	const uint64_t half_share = 100 / 3 / 2;

	(void)state;
	begin_with_slow_copies();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->snapshot_cost = 0;
		make_due(r);
		cn_bed_run(CN_MS(10));
		r->d->host.limits.log_min = bed.limits.log_min;
		write_slowly(1);
	}
	write_slowly(300);
	for (uint32_t i = 0; i < 3; i++) {
		const uint64_t x = snapshot_of(a + i);
		const uint64_t y = snapshot_of(a + (i + 1) % 3);

		assert_true(CN_MAX(x, y) - CN_MIN(x, y) >= half_share);
	}
}

static void let_c_hang_in_its_copy(void)
{
	begin_with_slow_copies();
	c->snapshot_cost = CN_SEC(60);
	make_due(c);
	cn_bed_run(CN_MS(10));
	assert_int_equal(c->n_snapshots, 1);
}

static void let_b_wait_for_c(void)
{
	let_c_hang_in_its_copy();
	make_due(b);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(b->n_snapshots, 0);
}

static void a_hung_peer_delays_a_snapshot_by_five_seconds(void **state)
{
	(void)state;
	let_b_wait_for_c();
	cn_bed_run(CN_MS(3010));
	assert_int_equal(b->n_snapshots, 1);
}

static void a_claim_ends_with_its_process(void **state)
{
	(void)state;
	let_b_wait_for_c();
	cn_bed_stop(c);
	cn_bed_run(CN_MS(500));
	assert_int_equal(b->n_snapshots, 1);
}

static void a_wait_for_a_claim_costs_one_segment(void **state)
{
	(void)state;
	let_b_wait_for_c();
	write_slowly(3);
	assert_int_equal(b->n_snapshots, 0);
	b->d->host.limits.log_min = cn_durable_applied_log_len(b->d) * 3 / 4;
	cn_bed_run(CN_MS(10));
	assert_int_equal(b->n_snapshots, 1);
}

static void a_long_copy_delays_no_turn(void **state)
{
	(void)state;
	let_c_hang_in_its_copy();
	write_slowly(100 / 3);
	make_due(b);
	cn_bed_run(CN_MS(10));
	assert_int_equal(b->n_snapshots, 1);
}

/** A snapshot that is due keeps every backup away. */
static void a_replica_does_not_wait_for_its_own_claim(void **state)
{
	(void)state;
	let_c_hang_in_its_copy();
	cn_bed_run(CN_SEC(61));
	c->snapshot_cost = 0;
	write_slowly(21);
	cn_bed_run(CN_MS(10));
	assert_int_equal(c->n_snapshots, 2);
}

static void a_lack_of_room_ends_the_wait_for_a_claim(void **state)
{
	const struct cn_durable *waiter;

	(void)state;
	let_b_wait_for_c();
	waiter = b->d;
	cn_simfs_set_capacity(b->fs, waiter->log.disk_len + waiter->host.limits.log_min * 15 / 8);
	cn_bed_run(CN_MS(1500));
	assert_int_equal(b->n_snapshots, 1);
}

static void a_requested_snapshot_waits_for_no_claim(void **state)
{
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	(void)state;
	let_b_wait_for_c();
	cn_bed_inject(buf, cn_durable_request_encode(
				   &(struct cn_durable_request){CN_DURABLE_SNAPSHOT, 0, 1}, buf));
	cn_bed_run(CN_MS(10));
	assert_int_equal(b->n_snapshots, 1);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(snapshots_that_are_due_together_follow_each_other),
		TEST(snapshots_that_were_close_spread_again),
		TEST(a_hung_peer_delays_a_snapshot_by_five_seconds),
		TEST(a_claim_ends_with_its_process),
		TEST(a_wait_for_a_claim_costs_one_segment),
		TEST(a_long_copy_delays_no_turn),
		TEST(a_replica_does_not_wait_for_its_own_claim),
		TEST(a_lack_of_room_ends_the_wait_for_a_claim),
		TEST(a_requested_snapshot_waits_for_no_claim),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
