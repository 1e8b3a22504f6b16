/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of results, and of replies to many sessions. With the arguments MUTANT PLAY it
 * runs one.
 */
#include "tests/unit/durable/restart_steps.h"
#include "tests/unit/durable/service_steps.h"

#define COMPARED CN_SEC(6)
/** Clients at A, and the writes that go to them all. */
#define CROWD  200u
#define WRITES 40u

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

/** A batch has two results. With a pause behind each, Z would get a third of them. */
static void backlog_gets_the_idle_time(void **state)
{
	(void)state;
	begin_service();
	a->result_len = CORONET_REQUEST_MAX;
	for (uint32_t i = 0; i < 160; i++) {
		submit(x, REQUEST(0));
	}
	cn_bed_serve(CN_SEC(1));
	bed.ports[0].send_cost = CN_MS(1);
	subscribe(z, a, CORONET_FOLLOW_OLDEST);
	cn_bed_serve(2 * MOMENT);
	assert_int_equal(z->n_results, 160);
}

/* Crowds. Sending to all takes as long as eight writes. */

static void gather_crowd(bool read_only)
{
	cn_bed_service_open(3);
	start_all();
	for (uint32_t i = 0; i < CROWD; i++) {
		cn_bed_client_start(&service.clients[i], a,
			CONFIG(.read_only = read_only, .session_timeout_ms = 60000));
	}
	cn_bed_serve(CN_SEC(1));
	bed.ports[0].send_cost = 8 * CN_MS(1) / CROWD;
}

/** @return how many sends they have taken */
static uint64_t write_to_crowd(struct cn_bed_request request)
{
	const uint64_t n_sends = bed.ports[0].n_sends;

	request.cost = CN_MS(1);
	for (uint32_t i = 0; i < WRITES; i++) {
		assert_int_equal(cn_durable_write(b->d, &request, sizeof request, NULL), CS_OK);
		cn_bed_run(CN_MS(1));
	}
	cn_bed_serve(2 * MOMENT);
	return bed.ports[0].n_sends - n_sends;
}

static void subscribe_crowd(void)
{
	gather_crowd(true);
	a->result_len = 8;
	for (struct cn_bed_client *client = x; client < x + CROWD; client++) {
		assert_int_equal(
			cn_service_client_subscribe(of(client), (struct cn_result_point){0}),
			CS_OK);
	}
	cn_bed_serve(2 * MOMENT);
}

/** Unasked, each would probe eight times a second. The cost of their PONGs allows four. */
static void quiet_crowd_probes_seldom(void **state)
{
	(void)state;
	subscribe_crowd();
	cn_bed_serve(CN_SEC(3));
	bed.ports[0].n_sends = 0;
	cn_bed_serve(CN_SEC(2));
	assert_in_range(bed.ports[0].n_sends, CROWD, 2 * 5 * CROWD);
	assert_int_equal(of(x)->n_connections, 1);
}

static void results_leave_in_batches(void **state)
{
	(void)state;
	subscribe_crowd();
	assert_in_range(write_to_crowd(REQUEST(0)), CROWD, CROWD * WRITES / 8);
	for (const struct cn_bed_client *client = x; client < x + CROWD; client++) {
		assert_int_equal(client->n_results, WRITES);
	}
}

static void replies_to_many_leave_in_batches(void **state)
{
	(void)state;
	gather_crowd(false);
	assert_in_range(write_to_crowd(REQUEST(.to = CN_BED_TO_ALL)), CROWD, CROWD * WRITES / 4);
	for (const struct cn_bed_client *client = x; client < x + CROWD; client++) {
		assert_int_equal(client->n_replies, WRITES);
	}
}

static void assert_no_reply_waits(struct cn_bed_replica *r)
{
	assert_true(r != a || cn_list_empty(&bed.ports[0].server->replied));
}

static void full_batches_of_replies_do_not_wait(void **state)
{
	(void)state;
	gather_crowd(false);
	bed.after_turn = assert_no_reply_waits;
	(void)write_to_crowd(REQUEST(.to = CN_BED_TO_ALL, .reply_len = 16384));
	assert_in_range(x->n_replies, 2, WRITES);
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
		DIRECT_PLAY(backlog_gets_the_idle_time),
		DIRECT_PLAY(quiet_crowd_probes_seldom),
		DIRECT_PLAY(results_leave_in_batches),
		DIRECT_PLAY(replies_to_many_leave_in_batches),
		DIRECT_PLAY(full_batches_of_replies_do_not_wait),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
