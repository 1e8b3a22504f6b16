/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of what a replica measures: elections by cause, times, and the rate of commits. */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/steps.h"

static struct cn_report_sections before[CN_BED_REPLICAS];
/** The time that apply() takes, and that every `slow_every`th call takes instead. */
static cn_ns apply_cost, slow_cost;
static uint64_t slow_every;

static struct cn_report_sections measured(const struct cn_bed_replica *r)
{
	struct cn_report_sections s = {0};

	if (r->d != NULL) {
		cn_durable_report_meter(r->d, &s);
	}
	return s;
}

static void mark(void)
{
	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		before[i] = measured(&bed.replicas[i]);
	}
}

static uint64_t elections(enum cn_election_cause cause)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		if (bed.replicas[i].d != NULL) {
			n += measured(&bed.replicas[i]).activity.elections[cause] -
			     before[i].activity.elections[cause];
		}
	}
	return n;
}

/** Since the last mark, the running replicas have counted n elections, all of one cause. */
static void expect_elections(enum cn_election_cause cause, uint64_t n)
{
	for (enum cn_election_cause each = 0; each < CN_ELECT_N; each++) {
		assert_int_equal(
			100 * each + elections(each), 100 * each + (each == cause ? n : 0));
	}
	mark();
}

/** @return the durations since the last mark that are above `least` and at most `most` */
static uint64_t timed(
	const struct cn_bed_replica *r, enum cn_replica_time time, cn_ns least, cn_ns most)
{
	const struct cn_report_sections now = measured(r);
	uint64_t n = 0;

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		if (cn_durations_bound(i) > least && cn_durations_bound(i) <= most) {
			n += now.times[time].count[i] - before[r - a].times[time].count[i];
		}
	}
	return n;
}

static void costly_apply(void *context, const struct coronet_write *write)
{
	struct cn_bed_replica *r = context;
	cn_ns *busy_until = &bed.ports[r - a].busy_until;

	(void)write;
	r->n_applied++;
	*busy_until = CN_MAX(*busy_until, bed.now) +
		      (slow_every != 0 && r->n_applied % slow_every == 0 ? slow_cost : apply_cost);
}

/** A, B and C, with A as the sequencer if epochs are direct. */
static void begin_three(void)
{
	apply_cost = slow_every = 0;
	begin(3);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->d->config.apply = costly_apply;
		r->n_applied = 0;
	}
	cn_bed_run(CN_SEC(1));
	mark();
}

static void submit(struct cn_bed_replica *r, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(cn_durable_write(r->d, "write", 5, NULL), CS_OK);
	}
}

/* Elections. */

static void a_leave_and_a_join_count_once_each(void **state)
{
	(void)state;
	begin_three();
	cn_bed_stop(c);
	cn_bed_run(CN_SEC(2));
	expect_elections(CN_ELECT_LEAVE, 1);
	start(c);
	cn_bed_run(CN_SEC(2));
	assert_in_range(elections(CN_ELECT_JOIN), 1, 3);
	/* A joiner's first proposal is an ordered one. */
	assert_in_range(elections(CN_ELECT_MODE), 0, cn_bed_datagram_max != 0);
	assert_int_equal(elections(CN_ELECT_TIMEOUT) + elections(CN_ELECT_SUSPICION) +
				 elections(CN_ELECT_LEAVE) + elections(CN_ELECT_RING),
		0);
}

static void a_new_ring_counts_once_although_all_propose(void **state)
{
	(void)state;
	begin_three();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_durable_transitional(r->d);
		cn_durable_regular(r->d);
	}
	cn_bed_run(CN_SEC(2));
	expect_elections(CN_ELECT_RING, 1);
}

static void a_hung_majority_is_a_timeout(void **state)
{
	(void)state;
	begin_three();
	b->hangs = c->hangs = true;
	submit(a, 1);
	cn_bed_run(CN_MS(1500));
	expect_elections(CN_ELECT_TIMEOUT, 1);
}

static void a_hung_sequencer_is_a_suspicion(void **state)
{
	(void)state;
	begin_three();
	a->hangs = true;
	submit(b, 1);
	cn_bed_run(CN_SEC(3));
	expect_elections(CN_ELECT_SUSPICION, 1);
}

static void a_planned_stop_is_counted_by_one_survivor(void **state)
{
	(void)state;
	begin_three();
	assert_int_not_equal(cn_durable_hand_over(a->d), 0);
	cn_bed_stop(a);
	cn_bed_run(CN_SEC(2));
	expect_elections(CN_ELECT_HAND_OVER, 1);
}

static void the_only_writer_takes_over(void **state)
{
	(void)state;
	begin_three();
	for (uint32_t i = 0; i < 100; i++) {
		submit(b, 1);
		cn_bed_run(CN_MS(2));
	}
	expect_elections(CN_ELECT_TAKEOVER, 1);
}

static void a_sequencer_with_a_slow_disk_resigns(void **state)
{
	(void)state;
	begin_three();
	a->disk_delay = CN_SEC(20);
	submit(b, 1);
	cn_bed_run(CN_SEC(5));
	expect_elections(CN_ELECT_RESIGN, 1);
}

static void a_reloaded_directory_names_the_disk(void **state)
{
	(void)state;
	begin_three();
	cn_simfs_fail_sync(c->fs, 0);
	submit(a, 1);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(c->d->counters.disk_failures, 1);
	expect_elections(CN_ELECT_DISK, 1);
}

static bool lose_to_c(struct cn_bed_replica *to, void *data, size_t len)
{
	(void)data;
	(void)len;
	return to == c;
}

static void a_fallback_and_its_end_are_changes_of_the_mode(void **state)
{
	(void)state;
	begin_three();
	bed.loses = lose_to_c;
	submit(a, 1);
	cn_bed_run(CN_SEC(5));
	assert_int_equal(cn_bed_status(b).mode, CN_MODE_ORDERED);
	assert_int_equal(elections(CN_ELECT_MODE), 1);
	mark();
	bed.loses = NULL;
	cn_bed_run(CN_SEC(40));
	expect_elections(CN_ELECT_MODE, a->d->counters.fallbacks + c->d->counters.fallbacks);
}

/* Times. */

static void each_write_is_timed_from_its_own_start(void **state)
{
	cn_ns waited = 0;

	(void)state;
	begin_three();
	a->disk_delay = b->disk_delay = c->disk_delay = CN_MS(3);
	submit(a, 1);
	cn_bed_run(CN_MS(100));
	assert_int_equal(timed(a, CN_TIME_COMMIT, CN_MS(2), CN_MS(5)), 1);
	assert_int_equal(timed(b, CN_TIME_SYNC, CN_MS(2), CN_MS(5)), 1);
	assert_int_equal(timed(b, CN_TIME_COMMIT, 0, CN_NEVER), 0);
	mark();
	/* The majority stands still for 0.4 s, in which a write is made every 0.1 ms. */
	for (uint32_t i = 0; i < 8000; i++) {
		b->hangs = c->hangs = i < 4000;
		submit(a, i < 4000);
		cn_bed_run(CN_US(100));
		waited += (a->d->window.n_written - a->d->window.n_done) * CN_US(100);
	}
	assert_int_equal(timed(a, CN_TIME_COMMIT, 0, CN_NEVER), 4000);
	assert_in_range(timed(a, CN_TIME_COMMIT, CN_MS(100), CN_MS(200)), 900, 1100);
	assert_in_range(
		measured(a).times[CN_TIME_COMMIT].sum_ns - before[0].times[CN_TIME_COMMIT].sum_ns,
		waited, waited + waited / 32);
}

static void one_slow_apply_among_fast_ones_is_seen(void **state)
{
	(void)state;
	begin_three();
	apply_cost = 300;
	slow_cost = CN_MS(30);
	slow_every = 5003;
	for (uint32_t i = 0; i < 20; i++) {
		submit(a, 1000);
		cn_bed_run(CN_MS(40));
	}
	assert_int_equal(timed(b, CN_TIME_APPLY, 0, CN_NEVER), 20000);
	assert_int_equal(timed(b, CN_TIME_APPLY, CN_MS(20), CN_MS(50)), 3);
	assert_in_range(timed(b, CN_TIME_APPLY, 0, CN_US(1)), 19990, 19997);
	assert_int_equal(
		measured(b).times[CN_TIME_APPLY].sum_ns, 3 * slow_cost + (20000 - 3) * apply_cost);
}

static void calls_of_equal_length_share_a_bucket(void **state)
{
	(void)state;
	begin_three();
	apply_cost = CN_US(4);
	submit(a, 1600);
	cn_bed_run(CN_MS(100));
	assert_in_range(timed(b, CN_TIME_APPLY, CN_US(2), CN_US(5)), 1600 - 16, 1600);
}

static void the_rate_counts_commits_and_no_replay(void **state)
{
	(void)state;
	begin_three();
	for (uint32_t i = 0; i < 100; i++) {
		submit(a, 13);
		cn_bed_run(CN_MS(10));
	}
	assert_in_range(measured(b).activity.commits_per_1000_s, 1280000, 1320000);
	assert_int_equal(measured(b).activity.commits, 10 + 1300);
	cn_bed_stop(b);
	start(b);
	cn_bed_run(CN_SEC(2));
	assert_reason(b, NONE);
	assert_int_equal(measured(b).activity.commits, 0);
	assert_int_equal(measured(b).activity.epoch, cn_bed_status(a).base.epoch);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_leave_and_a_join_count_once_each),
		TEST(a_new_ring_counts_once_although_all_propose),
		TEST(a_hung_majority_is_a_timeout),
		DIRECT(a_hung_sequencer_is_a_suspicion),
		DIRECT(a_planned_stop_is_counted_by_one_survivor),
		DIRECT(the_only_writer_takes_over),
		DIRECT(a_sequencer_with_a_slow_disk_resigns),
		TEST(a_reloaded_directory_names_the_disk),
		DIRECT(a_fallback_and_its_end_are_changes_of_the_mode),
		DIRECT(each_write_is_timed_from_its_own_start),
		DIRECT(one_slow_apply_among_fast_ones_is_seen),
		DIRECT(calls_of_equal_length_share_a_bucket),
		TEST(the_rate_counts_commits_and_no_replay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
