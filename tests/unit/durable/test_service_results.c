/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of results and their subscribers. With the arguments MUTANT PLAY it runs one. */
#include "tests/unit/durable/restart_steps.h"
#include "tests/unit/durable/service_steps.h"

#define COMPARED CN_SEC(6)

static void subscribe(struct cn_bed_client *client, const struct cn_bed_replica *r, uint64_t from)
{
	connect_to(client, r, CONFIG(.read_only = true, .session_timeout_ms = 60000));
	assert_int_equal(
		cn_service_client_subscribe(of(client), (struct cn_result_point){.index = from}),
		CS_OK);
	cn_bed_serve(MOMENT);
}

/** X's requests have a result each, and Y has the first from A. */
static void begin_results(void)
{
	begin_service();
	a->result_len = b->result_len = c->result_len = 8;
	subscribe(y, a, CORONET_FOLLOW_NEW);
	assert_works(x);
	assert_int_equal(y->n_results, 1);
}

static void restart_all(void)
{
	cn_bed_stop(a);
	cn_bed_stop(b);
	cn_bed_stop(c);
	start_all();
	cn_bed_serve(COMPARED);
}

static void a_replay_fills_the_buffer_again(void **state)
{
	(void)state;
	begin_results();
	y->polls = false;
	cn_sim_caller_hang_up(&y->caller);
	assert_works(x);
	assert_works(x);
	y->polls = true;
	restart_all();
	assert_int_equal(y->n_results, 3);
}

/** Y has heard that the writes in the snapshots had no results. Z has not. */
static void quiet_subscriber_outlasts_snapshots(void **state)
{
	(void)state;
	begin_results();
	subscribe(z, b, CORONET_FOLLOW_OLDEST);
	z->polls = false;
	for (uint32_t i = 0; a->n_snapshots == 0 || b->n_snapshots == 0 || c->n_snapshots == 0;
		i++) {
		assert_in_range(i, 0, 100);
		write_some(a, 160, 1);
		cn_bed_serve(MOMENT);
	}
	cn_bed_serve(CN_SEC(1));
	z->polls = true;
	restart_all();
	assert_works(x);
	assert_int_equal(y->n_results, 2);
	assert_int_equal(of(z)->error, CS_ERR_NO_SECTIONS);
}

static void subscriber_that_reads_nothing_holds_nothing_up(void **state)
{
	const size_t len = CORONET_REQUEST_MAX;

	(void)state;
	begin_results();
	a->result_len = b->result_len = c->result_len = len;
	y->polls = false;
	for (size_t n = 0; n < bed.server_limits.results / len + 32; n++) {
		assert_works(x);
		assert_in_range(y->caller.socket->connection.output.len, 0,
			bed.server_limits.output + len + 64);
	}
	y->polls = true;
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(of(y)->error, CS_ERR_NO_SECTIONS);
	assert_in_range(y->n_results, 2, 32);
}

/** B and C run the program of before. They must not outvote A, nor pose as its successors. */
static void only_subscribers_notice_other_results(void **state)
{
	(void)state;
	begin_service();
	a->result_len = 8;
	subscribe(y, a, CORONET_FOLLOW_NEW);
	assert_works(x);
	cn_bed_serve(COMPARED);
	assert_reason(a, NONE);
	assert_int_equal(y->n_results, 1);
	cn_bed_stop(a);
	cn_bed_serve(COMPARED);
	assert_int_equal(of(y)->error, CS_ERR_FAILED_OPERATION);
}

/** A has not published yet, and tells Y that it has all. B has the result that Y lacks. */
static void the_next_replica_goes_on_behind_the_last_result(void **state)
{
	(void)state;
	begin_service();
	b->result_len = c->result_len = 8;
	subscribe(y, a, CORONET_FOLLOW_NEW);
	assert_works(x);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(y->n_results, 0);
	cn_bed_stop(a);
	cn_bed_serve(COMPARED);
	assert_int_equal(y->n_results, 1);
}

static void old_replicas_are_passed_over(void **state)
{
	(void)state;
	begin_results();
	bed.ports[0].is_old = bed.ports[1].is_old = true;
	subscribe(z, a, CORONET_FOLLOW_OLDEST);
	assert_int_equal(z->n_results, 1);
	assert_int_equal(of(z)->welcome.replica, 3);
	assert_int_equal(report(a).refused + report(b).refused, 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(a_replay_fills_the_buffer_again),
		DIRECT_PLAY(quiet_subscriber_outlasts_snapshots),
		DIRECT_PLAY(subscriber_that_reads_nothing_holds_nothing_up),
		DIRECT_PLAY(only_subscribers_notice_other_results),
		DIRECT_PLAY(the_next_replica_goes_on_behind_the_last_result),
		DIRECT_PLAY(old_replicas_are_passed_over),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
