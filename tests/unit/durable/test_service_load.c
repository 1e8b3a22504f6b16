/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of a service under load. With the arguments MUTANT PLAY it runs one. */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/service_steps.h"

#define CROWD   500u
#define PATIENT CONFIG(.session_timeout_ms = 10000)
#define MIB(n)  ((size_t)(n) << 20)

static struct cn_bed_client *const crowd = &service.clients[3];

static uint64_t n_elections(void)
{
	return a->d->counters.elections + b->d->counters.elections + c->d->counters.elections;
}

/** @return how long a client waits until a count of its own grows; at most 250 ms */
static cn_ns wait_for(const uint64_t *count)
{
	const uint64_t before = *count;
	const cn_ns began = bed.now;

	while (*count == before && bed.now < began + CN_MS(250)) {
		cn_bed_serve(1);
	}
	return bed.now - began;
}

/** @return the longest of 20 requests, one at a time */
static cn_ns longest_request(struct cn_bed_client *client)
{
	cn_ns longest = 0;

	for (uint32_t i = 0; i < 20 && longest < CN_MS(250); i++) {
		cn_ns wait;

		submit(client, REQUEST(0));
		wait = wait_for(&client->n_done);
		longest = CN_MAX(longest, wait);
	}
	return longest;
}

static void start_crowd(uint32_t n, const struct cn_bed_replica *r, uint32_t timeout_ms)
{
	for (uint32_t i = 0; i < n; i++) {
		cn_bed_client_start(&crowd[i], r, CONFIG(.session_timeout_ms = timeout_ms));
	}
	cn_bed_serve(MOMENT);
}

/* A slow apply(). */

static void eager_clients_delay_nobody(void **state)
{
	uint64_t elections;

	(void)state;
	begin_service();
	elections = n_elections();
	for (struct cn_bed_client *eager = y; eager <= z; eager++) {
		connect_to(eager, a, CONFIG());
		eager->request = REQUEST(.cost = CN_MS(1));
		eager->is_eager = true;
	}
	cn_bed_serve(CN_SEC(1));
	assert_in_range(longest_request(x), 0, CN_MS(50));
	connect_to(crowd, a, CONFIG());
	assert_int_equal(of(crowd)->phase, CN_PHASE_READY);
	cn_bed_serve(CN_SEC(3));
	/* Of what apply() could have taken since the replicas' first second. */
	assert_in_range(y->n_done + z->n_done, (bed.now - CN_SEC(1)) / CN_MS(1) * 8 / 10, 10000);
	assert_in_range(y->n_done, z->n_done * 9 / 10, z->n_done * 12 / 10);
	assert_int_equal(n_elections(), elections);
	assert_int_equal(of(x)->n_connections + of(y)->n_connections + of(z)->n_connections, 3);
}

static void apply_stays_busy_on_slow_disks(void **state)
{
	(void)state;
	begin_service();
	a->disk_delay = b->disk_delay = c->disk_delay = CN_MS(30);
	x->request = REQUEST(.cost = CN_US(200));
	x->is_eager = true;
	cn_bed_serve(CN_SEC(4));
	assert_in_range(x->n_done, 16000, 20000);
}

static void hung_peer_slows_nobody(void **state)
{
	uint64_t n_done;

	(void)state;
	begin_service();
	x->request = REQUEST(.cost = CN_MS(1));
	x->is_eager = true;
	cn_bed_serve(CN_MS(200));
	cn_sim_port_spend(&bed.ports[2], CN_MS(500));
	while (!c->d->pace.lags && bed.now < CN_SEC(5)) {
		cn_bed_serve(1);
	}
	cn_bed_serve(CN_MS(20));
	assert_true(c->d->pace.lags);
	c->hangs = true;
	cn_bed_serve(CN_SEC(3));
	n_done = x->n_done;
	cn_bed_serve(CN_SEC(1));
	assert_in_range(x->n_done - n_done, 900, 1010);
}

/** A burst that was admitted while apply() was fast. */
static void backlog_causes_no_election(void **state)
{
	const struct cn_bed_request slow = {.cost = CN_MS(10)};
	uint64_t elections;

	(void)state;
	begin_service();
	elections = n_elections();
	for (uint32_t i = 0; i < 60; i++) {
		assert_int_equal(cn_durable_write(a->d, &slow, sizeof slow, NULL), CS_OK);
	}
	ask(x, 0);
	cn_bed_serve(CN_MS(400));
	assert_in_range(APPLIED(a, PLAIN), 30, 45);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(n_elections(), elections);
	assert_int_equal(of(x)->n_connections, 1);
}

static void write_eagerly(struct cn_bed_replica *r)
{
	const struct cn_bed_request slow = {.cost = CN_MS(1)};

	while (r == a && cn_durable_write(a->d, &slow, sizeof slow, NULL) == CS_OK) {
	}
}

static void eager_program_delays_no_client_for_long(void **state)
{
	(void)state;
	begin_service();
	bed.after_turn = write_eagerly;
	cn_bed_serve(CN_MS(500));
	assert_in_range(longest_request(x), 0, CN_MS(200));
}

static void slow_timers_delay_no_client(void **state)
{
	(void)state;
	begin_service();
	service.timer_cost = CN_MS(1);
	for (uint32_t i = 0; i < 3000; i++) {
		submit(x, REQUEST(.delay = CN_SEC(1)));
	}
	cn_bed_serve(CN_MS(2500));
	assert_in_range(APPLIED(a, TIMER), 1, 2000);
	assert_in_range(longest_request(x), 0, CN_MS(50));
}

/* Many clients that wait. */

/** Each of n clients keeps one request open. @return how many were done */
static uint64_t serve_queue(uint32_t n, cn_ns cost, cn_ns duration)
{
	const uint64_t before = APPLIED(a, REQUEST);

	for (const cn_ns until = bed.now + duration; bed.now < until; cn_bed_serve(CN_MS(5))) {
		for (uint32_t i = 0; i < n; i++) {
			if (cn_service_client_n_open(of(&crowd[i])) == 0) {
				submit(&crowd[i], REQUEST(.cost = cost));
			}
		}
	}
	return APPLIED(a, REQUEST) - before;
}

/** Without pauses, the PONGs of CROWD clients would take 16 % of the replica's time. */
static void begin_queue(uint32_t n, cn_ns cost)
{
	begin_service();
	bed.ports[0].pong_cost = CN_US(40);
	start_crowd(n, a, 10000);
	(void)serve_queue(n, cost, CN_SEC(2));
}

/** A hangs, and each of these clients that waits leaves it in time. */
static void assert_all_leave(uint32_t n, cn_ns within)
{
	a->hangs = true;
	cn_bed_serve(within + CN_MS(20));
	for (uint32_t i = 0; i < n; i++) {
		assert_true(cn_service_client_n_open(of(&crowd[i])) == 0 ||
			    of(&crowd[i])->address != 0);
	}
}

static cn_ns usual_failover(void)
{
	return of(x)->failover + CN_CLIENT_PROBE_AFTER(of(x)->failover);
}

static void waiting_crowd_leaves_time_for_apply(void **state)
{
	(void)state;
	begin_queue(CROWD, CN_MS(2));
	assert_in_range(serve_queue(CROWD, CN_MS(2), CN_SEC(3)), 1350, 1510);
	for (uint32_t i = 0; i < CROWD; i++) {
		assert_int_equal(of(&crowd[i])->n_connections, 1);
	}
	assert_all_leave(CROWD, CN_MS(640) + of(x)->failover);
}

static void few_waiting_clients_fail_over_as_fast(void **state)
{
	(void)state;
	begin_queue(30, CN_MS(20));
	assert_all_leave(30, usual_failover());
}

static void failover_is_fast_again_behind_a_queue(void **state)
{
	(void)state;
	begin_queue(CROWD, CN_MS(2));
	while (cn_durable_n_open_calls(a->d) + bed.ports[0].server->n_requesting != 0) {
		cn_bed_serve(MOMENT);
	}
	(void)serve_queue(100, 0, CN_MS(200));
	for (uint32_t i = 0; i < 100; i++) {
		submit(&crowd[i], REQUEST(0));
	}
	assert_all_leave(100, usual_failover());
}

/* Long replies. */

static void assert_long_replies_arrive(size_t len, uint32_t n)
{
	const uint64_t n_done = x->n_done;
	struct {
		struct cn_bed_request head;
		uint8_t padding[1000];
	} request = {.head.reply_len = len};

	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(cn_service_client_call(
					 of(x), CN_SERVICE_REQUEST, &request, sizeof request, NULL),
			CS_OK);
	}
	while (x->n_done < n_done + n && of(x)->error == CS_OK && bed.now < CN_SEC(60)) {
		cn_bed_serve(MOMENT);
	}
	assert_int_equal(x->n_done, n_done + n);
	assert_int_equal(of(x)->n_connections, 1);
}

static void reader_of_long_replies_gets_backpressure(void **state)
{
	(void)state;
	begin_service();
	x->event_cost = CN_US(1);
	assert_long_replies_arrive(32768, 1200);
}

static void replies_may_grow_at_once(void **state)
{
	(void)state;
	begin_service();
	assert_long_replies_arrive(0, 3900);
	assert_long_replies_arrive(8184, 3900);
	cn_bed_serve(CN_MS(200));
	assert_long_replies_arrive(CORONET_REQUEST_MAX - 8, 300);
}

static void shrink_room_for_replies(void)
{
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_durable_sessions(r->d)->limits.unread /= 16;
		cn_durable_sessions(r->d)->limits.all_unread /= 16;
	}
}

static void slow_readers_share_the_room(void **state)
{
	(void)state;
	begin_service();
	shrink_room_for_replies();
	start_crowd(40, b, 10000);
	for (uint32_t i = 0; i < 40; i++) {
		crowd[i].request = REQUEST(.reply_len = 4000);
		crowd[i].is_eager = true;
		crowd[i].event_cost = CN_MS(20);
	}
	cn_bed_serve(CN_SEC(3));
	assert_in_range(report(a).unread_bytes, MIB(8), MIB(16));
	assert_in_range(longest_request(x), 0, CN_MS(50));
	assert_int_equal(APPLIED(b, SESSION_END), 0);
}

static void read_replies_hold_no_memory(void **state)
{
	(void)state;
	begin_service();
	of(x)->keep = 1;
	assert_long_replies_arrive(100000, 150);
	of(x)->keep = 150;
	cn_bed_serve(CN_SEC(1));
	assert_in_range(cn_sessions_at(cn_durable_sessions(b->d), 0)->unread.cap, 100000, 200000);
}

/* Slow queries. */

static void ask_slowly(struct cn_bed_client *client, const struct cn_bed_replica *r)
{
	connect_to(client, r, PATIENT);
	for (uint32_t i = 0; i < 1000; i++) {
		ask(client, CN_MS(50));
	}
}

static void slow_queries_leave_time_for_requests(void **state)
{
	(void)state;
	begin_service();
	a->disk_delay = b->disk_delay = c->disk_delay = CN_MS(1);
	ask_slowly(y, a);
	assert_in_range(longest_request(x), 0, CN_MS(80));
	assert_int_not_equal(y->n_answers, 0);
}

static void fast_queries_get_their_share_of_time(void **state)
{
	(void)state;
	begin_service();
	ask_slowly(y, a);
	for (uint32_t i = 0; i < 4000; i++) {
		ask(x, CN_US(500));
	}
	cn_bed_serve(CN_SEC(2));
	assert_in_range(x->n_answers, 1200, 2800);
	assert_in_range(y->n_answers, 12, 28);
}

/* A crowd fails over. */

static void crowd_fails_over_beside_slow_queries(void **state)
{
	(void)state;
	begin_service();
	start_crowd(CROWD, a, 2000);
	ask_slowly(y, b);
	ask_slowly(z, c);
	bed.ports[1].handshake_cost = bed.ports[2].handshake_cost = CN_MS(1);
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(report(b).clients + report(c).clients, CROWD + 3);
	assert_int_equal(APPLIED(b, SESSION_END), 0);
}

static void sleep_between_polls(struct cn_bed_replica *r)
{
	cn_sim_port_spend(&bed.ports[r - bed.replicas], CN_MS(20));
}

static void crowd_fails_over_to_busy_programs(void **state)
{
	(void)state;
	begin_service();
	start_crowd(CROWD, a, 2000);
	bed.ports[1].handshake_cost = bed.ports[2].handshake_cost = CN_MS(1);
	cn_bed_stop(a);
	bed.after_turn = sleep_between_polls;
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(report(b).clients + report(c).clients, CROWD + 1);
}

static void crowd_may_take_longer_than_its_timeout(void **state)
{
	(void)state;
	begin_service();
	start_crowd(CROWD, a, 1000);
	x->polls = false;
	bed.ports[1].handshake_cost = bed.ports[2].handshake_cost = CN_MS(6);
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(6));
	assert_int_equal(report(b).clients + report(c).clients, CROWD);
	assert_int_equal(APPLIED(b, SESSION_END), 1);
}

/** Its clients share a process, which is busy with all their handshakes. A dead crowd still ends.
 */
static void crowd_may_be_late_as_a_whole(void **state)
{
	(void)state;
	begin_service();
	start_crowd(CROWD, a, 1000);
	cn_bed_stop(a);
	for (uint32_t i = 0; i < CROWD; i++) {
		crowd[i].busy_until = bed.now + CN_SEC(2);
		crowd[i].polls = i < 100;
	}
	cn_bed_serve(CN_SEC(3));
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	cn_bed_serve(CN_SEC(4));
	assert_int_equal(APPLIED(b, SESSION_END), CROWD - 100);
}

/* Dead and live clients of a replica that comes and goes. */

static void dead_session_ends_despite_restarts(void **state)
{
	(void)state;
	begin_service();
	a->runs_alone = true;
	x->polls = false;
	for (uint32_t i = 0; i < 3; i++) {
		cn_bed_cut_off(a, true);
		cn_bed_serve(CN_MS(700));
		cn_bed_cut_off(a, false);
		cn_bed_serve(CN_MS(700));
	}
	assert_int_equal(APPLIED(b, SESSION_END), 1);
}

static void live_session_outlasts_restarts(void **state)
{
	(void)state;
	begin_service();
	a->runs_alone = true;
	for (uint32_t i = 0; i < 40; i++) {
		cn_bed_cut_off(a, true);
		cn_bed_serve(CN_MS(150));
		cn_bed_cut_off(a, false);
		cn_bed_serve(CN_MS(700));
	}
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	assert_int_equal(of(x)->n_connections, 1);
}

static void dead_session_ends_despite_slow_polls(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, a, PATIENT);
	connect_to(z, a, PATIENT);
	y->polls = false;
	for (uint32_t i = 0; i < 100; i++) {
		ask(z, CN_MS(300));
	}
	cn_bed_serve(CN_SEC(12));
	assert_int_equal(APPLIED(b, SESSION_END), 1);
}

/* A balancer. */

static const struct cn_bed_replica *with_least_connections(void)
{
	const struct cn_bed_replica *least = a;

	for (const struct cn_bed_replica *r = b; r <= c; r++) {
		if (bed.ports[r - bed.replicas].server->n_connections <
			bed.ports[least - bed.replicas].server->n_connections) {
			least = r;
		}
	}
	return least;
}

static void balancer_passes_a_cut_off_replica_over(void **state)
{
	(void)state;
	begin_service();
	a->runs_alone = true;
	for (uint32_t i = 0; i < 9; i++) {
		cn_bed_client_start(&crowd[i], a, CONFIG());
		cn_service_client_set_addresses(of(&crowd[i]), 1, 0);
		crowd[i].balancer = with_least_connections;
	}
	cn_bed_serve(MOMENT);
	assert_true(cn_server_probe(bed.ports[0].server));
	cn_bed_cut_off(a, true);
	cn_bed_serve(CN_SEC(4));
	assert_false(cn_server_probe(bed.ports[0].server));
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	assert_int_equal(report(b).clients + report(c).clients, 10);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(eager_clients_delay_nobody),
		PLAY(apply_stays_busy_on_slow_disks),
		PLAY(hung_peer_slows_nobody),
		PLAY(backlog_causes_no_election),
		PLAY(eager_program_delays_no_client_for_long),
		PLAY(slow_timers_delay_no_client),
		DIRECT_PLAY(waiting_crowd_leaves_time_for_apply),
		DIRECT_PLAY(few_waiting_clients_fail_over_as_fast),
		DIRECT_PLAY(failover_is_fast_again_behind_a_queue),
		DIRECT_PLAY(reader_of_long_replies_gets_backpressure),
		DIRECT_PLAY(replies_may_grow_at_once),
		DIRECT_PLAY(slow_readers_share_the_room),
		DIRECT_PLAY(read_replies_hold_no_memory),
		PLAY(slow_queries_leave_time_for_requests),
		PLAY(fast_queries_get_their_share_of_time),
		PLAY(crowd_fails_over_beside_slow_queries),
		PLAY(crowd_fails_over_to_busy_programs),
		PLAY(crowd_may_take_longer_than_its_timeout),
		PLAY(crowd_may_be_late_as_a_whole),
		PLAY(dead_session_ends_despite_restarts),
		PLAY(live_session_outlasts_restarts),
		PLAY(dead_session_ends_despite_slow_polls),
		PLAY(balancer_passes_a_cut_off_replica_over),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
