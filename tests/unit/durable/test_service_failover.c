/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of a client that looks for its group. With the arguments MUTANT PLAY it runs one.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/service_steps.h"

/* A backlog. */

/** X has 1,500 replies to work off, at 10 ms each, and a session of 2 s. */
static void begin_with_backlog(void)
{
	begin_service();
	x->event_cost = CN_MS(10);
	for (uint32_t i = 0; i < 1500; i++) {
		submit(x, REQUEST(0));
	}
	cn_bed_serve(CN_MS(300));
}

static void assert_backlog_is_worked_off(void)
{
	cn_bed_serve(CN_SEC(32));
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	assert_int_equal(x->n_replies, 1500);
	assert_int_equal(x->n_done, 1500);
}

static void busy_client_leaves_a_dead_replica(void **state)
{
	(void)state;
	begin_with_backlog();
	cn_bed_stop(a);
	assert_backlog_is_worked_off();
}

static void busy_client_leaves_a_hung_replica(void **state)
{
	(void)state;
	begin_with_backlog();
	a->hangs = true;
	assert_backlog_is_worked_off();
}

/** A's GOODBYE lies behind the backlog, and each of A's sweeps finds a new request unread. */
static void busy_client_leaves_after_a_goodbye(void **state)
{
	(void)state;
	begin_with_backlog();
	a->runs_alone = true;
	cn_bed_cut_off(a, true);
	while (report(a).clients != 0 && bed.now < CN_SEC(10)) {
		cn_bed_serve(CN_MS(10));
	}
	cn_bed_cut_off(a, false);
	assert_int_equal(of(x)->n_connections, 1);
	for (uint32_t i = 0; i < 100; i++) {
		submit(x, REQUEST(0));
		cn_sim_port_spend(&bed.ports[0], CN_MS(10));
		cn_bed_serve(CN_MS(10));
	}
	assert_int_equal(of(x)->n_connections, 2);
}

static void busy_client_stays_with_a_sound_replica(void **state)
{
	(void)state;
	begin_with_backlog();
	assert_backlog_is_worked_off();
	assert_int_equal(of(x)->n_connections, 1);
}

static void handshake_does_not_wait_for_dones(void **state)
{
	(void)state;
	begin_with_backlog();
	while (of(x)->n_applied < of(x)->requests.n_done + 300 && bed.now < CN_SEC(40)) {
		cn_bed_serve(MOMENT);
	}
	assert_true(of(x)->n_applied >= of(x)->requests.n_done + 300);
	cn_bed_stop(a);
	assert_backlog_is_worked_off();
}

static void backlog_comes_before_the_final_error(void **state)
{
	(void)state;
	begin_with_backlog();
	connect_to(y, b, CONFIG(.name = "x", .resume = true));
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(32));
	assert_int_equal(x->n_replies, 1500);
	assert_int_equal(of(x)->error, CS_ERR_EXIST);
}

static void slow_follower_leaves_a_hung_replica(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	a->config.retention = b->config.retention = c->config.retention = 1u << 30;
	start_all();
	bed.ports[0].window = 8u << 20;
	connect_to(x, a, CONFIG());
	write_some(a, 160, 200000);
	x->event_cost = CN_MS(100);
	assert_int_equal(cn_service_client_follow(of(x), CORONET_FOLLOW_OLDEST), CS_OK);
	cn_bed_serve(CN_MS(1500));
	assert_in_range(of(x)->input.len, 23u << 20, 33u << 20);
	a->hangs = true;
	cn_bed_serve(CN_SEC(20));
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	assert_int_equal(x->n_writes, 160);
}

/* An owner that falls behind. */

/** A is away for so many writes that it needs a snapshot. */
static void restore_a(void)
{
	const uint32_t n_restores = a->n_restores;

	cn_bed_cut_off(a, true);
	cn_bed_serve(MOMENT);
	write_some(b, 100, 4000);
	cn_bed_cut_off(a, false);
	cn_bed_serve(MOMENT);
	assert_int_equal(a->n_restores, n_restores + 1);
}

static void restores_prolong_no_session(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, a, CONFIG(.session_timeout_ms = 6000));
	y->polls = false;
	for (uint32_t i = 0; i < 2; i++) {
		cn_bed_serve(CN_MS(2500));
		restore_a();
	}
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(APPLIED(b, SESSION_END), 1);
	assert_works(x);
}

/* Slow queries. */

static void slow_query_is_answered(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, a, CONFIG(.session_timeout_ms = 10000));
	ask(y, 0);
	ask(y, CN_MS(3500));
	ask(y, 0);
	cn_bed_serve(CN_SEC(10));
	assert_int_equal(y->n_answers, 3);
	assert_int_equal(y->n_timeouts, 0);
	assert_in_range(service.n_slow_queries, 1, 2);
}

static void endless_query_fails_alone(void **state)
{
	(void)state;
	begin_service();
	for (uint32_t i = 0; i < 20; i++) {
		ask(x, i == 10 ? CN_SEC(3) : 0);
	}
	cn_bed_serve(CN_SEC(20));
	assert_int_equal(x->n_answers, 20);
	assert_int_equal(x->n_timeouts, 1);
	assert_int_equal(service.n_slow_queries, 3);
	assert_works(x);
}

static void one_failover_keeps_queries_pipelined(void **state)
{
	(void)state;
	begin_service();
	a->hangs = true;
	for (uint32_t i = 0; i < 500; i++) {
		ask(x, 0);
	}
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(x->n_answers, 500);
}

/* An absent group. */

static void clients_back_off_apart(void **state)
{
	uint64_t n_attempts;

	(void)state;
	begin_service();
	connect_to(y, a, CONFIG(.session_timeout_ms = 10000));
	connect_to(z, a, CONFIG(.session_timeout_ms = 10000));
	cn_bed_stop(b);
	cn_bed_stop(c);
	cn_bed_serve(CN_SEC(5));
	n_attempts = of(y)->attach.attempt;
	cn_bed_serve(CN_SEC(10));
	assert_in_range(of(y)->attach.attempt - n_attempts, 27, 63);
	assert_true(CN_MAX(of(y)->deadline, of(z)->deadline) >
		    cn_ns_min(of(y)->deadline, of(z)->deadline) + CN_MS(5));
	start(b);
	cn_bed_serve(CN_SEC(2));
	assert_works(y);
	assert_works(z);
}

/* Other groups, keys and histories. */

static void client_passes_another_group_over(void **state)
{
	(void)state;
	begin_service();
	bed.ports[1].is_foreign = true;
	cn_bed_client_start(y, b, CONFIG());
	memcpy(of(y)->group_name, "sim", sizeof "sim");
	cn_bed_serve(MOMENT);
	assert_int_equal(of(y)->welcome.replica, 3);
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(1));
	assert_works(x);
	assert_int_equal(of(x)->welcome.replica, 3);
}

static void running_client_waits_for_its_group(void **state)
{
	(void)state;
	begin_service();
	for (uint32_t seconds = 1; seconds <= 3; seconds += 2) {
		bed.ports[0].is_foreign = bed.ports[1].is_foreign = bed.ports[2].is_foreign = true;
		cn_sim_caller_hang_up(&x->caller);
		cn_bed_serve(CN_SEC(seconds));
		bed.ports[2].is_foreign = false;
		cn_bed_serve(CN_MS(300));
		assert_int_equal(of(x)->error, seconds == 1 ? CS_OK : CS_ERR_FAILED_OPERATION);
	}
}

static void client_of_no_listed_group_ends(void **state)
{
	(void)state;
	begin_service();
	cn_bed_client_start(y, a, CONFIG());
	memcpy(of(y)->group_name, "simple", sizeof "simple");
	cn_bed_serve(MOMENT);
	assert_int_equal(of(y)->error, CS_ERR_FAILED_OPERATION);
}

static void refused_client_ends_with_its_session(void **state)
{
	(void)state;
	begin_service();
	for (uint32_t seconds = 1; seconds <= 5; seconds += 4) {
		x->caller.has_read_key = true;
		cn_sim_caller_hang_up(&x->caller);
		cn_bed_serve(CN_SEC(seconds));
		x->caller.has_read_key = false;
		cn_bed_serve(CN_MS(500));
		assert_int_equal(of(x)->error, seconds == 1 ? CS_OK : CS_ERR_ACCESS);
	}
}

static void position_names_its_history(void **state)
{
	struct cn_log_point kept;
	struct cn_log_point lost;
	struct cn_simfs *backup;

	(void)state;
	begin_service();
	write_some(a, 5, 8);
	kept = a->d->apply.point;
	cn_bed_stop(a);
	backup = cn_bed_back_up(a);
	cn_bed_serve(CN_SEC(2));
	write_some(b, 5, 8);
	lost = b->d->apply.point;
	wipe(b);
	wipe(c);
	cn_bed_restore(a, backup);
	cn_bed_recover(a, UINT32_MAX);
	a->config.retention = 1u << 30;
	start(a);
	cn_bed_serve(CN_SEC(1));
	write_some(a, 20, 8);
	connect_to(y, a, CONFIG(.read_only = true));
	connect_to(z, a, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow_after(of(y), lost.index, lost.chain), CS_OK);
	assert_int_equal(cn_service_client_follow_after(of(z), kept.index, kept.chain), CS_OK);
	cn_bed_serve(2 * MOMENT);
	assert_int_equal(of(y)->error, CS_ERR_FAILED_OPERATION);
	assert_int_equal(y->n_writes, 0);
	assert_int_equal(z->n_writes, 20);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(busy_client_leaves_a_dead_replica),
		PLAY(busy_client_leaves_a_hung_replica),
		PLAY(busy_client_leaves_after_a_goodbye),
		PLAY(busy_client_stays_with_a_sound_replica),
		PLAY(handshake_does_not_wait_for_dones),
		PLAY(backlog_comes_before_the_final_error),
		DIRECT_PLAY(slow_follower_leaves_a_hung_replica),
		PLAY(restores_prolong_no_session),
		PLAY(slow_query_is_answered),
		PLAY(endless_query_fails_alone),
		PLAY(one_failover_keeps_queries_pipelined),
		PLAY(clients_back_off_apart),
		PLAY(client_passes_another_group_over),
		PLAY(running_client_waits_for_its_group),
		PLAY(client_of_no_listed_group_ends),
		PLAY(refused_client_ends_with_its_session),
		PLAY(position_names_its_history),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
