/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of sessions, timers and followers. With the arguments MUTANT PLAY it runs one. */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/service_steps.h"

/** Holds back what the client sends next. @return that socket, which stays for two seconds */
static struct cn_sim_socket *delay_next(struct cn_bed_client *client)
{
	client->caller.socket->up_hangs = true;
	cn_bed_client_poll(client);
	assert_int_not_equal(client->caller.socket->up.len, 0);
	return client->caller.socket;
}

static struct cn_sim_socket *delay_attach(
	struct cn_bed_client *client, struct coronet_client_config config)
{
	cn_bed_client_start(client, a, config);
	cn_bed_client_poll(client);
	cn_bed_run(0);
	return delay_next(client);
}

static void let_arrive(struct cn_sim_socket *late)
{
	const uint64_t logged = cn_bed_status(b).base.logged;

	late->up_hangs = false;
	cn_bed_serve(MOMENT);
	assert_true(cn_bed_status(b).base.logged > logged);
}

/** @return the code of the GOODBYE that waits in a socket, or 0 */
static uint16_t goodbye_in(struct cn_sim_socket *s)
{
	for (cn_bed_run(0); cn_service_scan(&s->down) == CN_SCAN_WHOLE; cn_bed_run(0)) {
		if (cn_service_front(&s->down)->kind == CN_SERVICE_GOODBYE) {
			return cn_service_front(&s->down)->code;
		}
		cn_service_pop(&s->down);
	}
	return 0;
}

/* The beginning. */

static void sessions_wait_for_a_replica_without_service(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	c->config.service = false;
	start_all();
	connect_to(x, a, CONFIG());
	write_some(c, 1, 8);
	assert_int_equal(report(a).state, CN_SERVICE_WAITING);
	assert_int_equal(of(x)->n_connections, 0);
	cn_bed_stop(c);
	c->config.service = true;
	start(c);
	cn_bed_serve(CN_SEC(1));
	assert_works(x);
}

static void sessions_wait_for_an_absent_voter(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	c->config.service = false;
	start_all();
	cn_bed_stop(c);
	cn_bed_serve(CN_SEC(2));
	write_some(a, 1, 8);
	assert_int_equal(report(a).state, CN_SERVICE_WAITING);
}

static void program_without_service_ends(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	cn_bed_stop(c);
	c->config.service = false;
	start(c);
	cn_bed_serve(MOMENT);
	assert_reason(c, SETTINGS);
	assert_int_equal(c->n_applied, 0);
}

/* Exactly once. */

static void lost_reply_comes_from_another_replica(void **state)
{
	(void)state;
	begin_service();
	x->caller.socket->down_hangs = true;
	submit(x, REQUEST(0));
	cn_bed_serve(MOMENT);
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(APPLIED(b, REQUEST), 1);
	assert_int_equal(x->n_replies, 1);
	assert_int_equal(x->n_done, 1);
}

static void late_request_is_fenced(void **state)
{
	(void)state;
	begin_service();
	submit(x, REQUEST(0));
	cn_bed_client_poll(x);
	(void)cn_sim_port_step(&bed.ports[0], SIZE_MAX);
	cn_bed_cut_off(a, true);
	connect_to(x, b, CONFIG(.name = "x", .resume = true));
	assert_int_equal(of(x)->requests.n_made, 0);
	cn_bed_cut_off(a, false);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(APPLIED(b, REQUEST), 0);
	assert_int_not_equal(cn_durable_sessions(b->d)->voids.len, 0);
	assert_works(x);
}

static void late_attach_is_void(void **state)
{
	struct cn_sim_socket *late;

	(void)state;
	begin_service();
	late = delay_attach(y, CONFIG());
	cn_bed_serve(CN_SEC(1));
	let_arrive(late);
	assert_works(y);
	assert_int_equal(of(y)->n_connections, 1);
}

static void late_resume_is_void(void **state)
{
	struct cn_sim_socket *late;

	(void)state;
	begin_service();
	late = delay_attach(x, CONFIG(.name = "x", .resume = true));
	connect_to(x, b, CONFIG(.name = "x", .resume = true));
	let_arrive(late);
	assert_works(x);
}

static void late_creation_is_void(void **state)
{
	struct cn_sim_socket *late;

	(void)state;
	begin_service();
	late = delay_attach(y, CONFIG(.name = "y"));
	cn_bed_serve(CN_SEC(1));
	assert_works(y);
	cn_service_client_close(of(y));
	cn_bed_serve(MOMENT);
	assert_int_equal(service.cause, CORONET_SESSION_CLOSED);
	let_arrive(late);
	connect_to(y, b, CONFIG(.name = "y", .resume = true));
	assert_int_equal(of(y)->error, CS_ERR_NOT_EXIST);
}

static void name_has_one_client(void **state)
{
	(void)state;
	begin_service();
	of(x)->keep = 2;
	assert_works(x);
	assert_works(x);
	assert_works(x);
	cn_bed_serve(CN_SEC(1));
	connect_to(y, b, CONFIG(.name = "x"));
	assert_int_equal(of(y)->error, CS_ERR_EXIST);
	connect_to(y, b, CONFIG(.name = "x", .resume = true));
	assert_int_equal(of(x)->error, CS_ERR_EXIST);
	assert_int_equal(of(y)->requests.n_made, 3);
	assert_int_equal(y->n_replies, 2);
}

static void query_sees_own_requests(void **state)
{
	(void)state;
	begin_service();
	submit(x, REQUEST(0));
	assert_int_equal(cn_service_client_call(of(x), CN_SERVICE_QUERY, NULL, 0, NULL), CS_OK);
	cn_bed_client_poll(x);
	(void)cn_sim_port_step(&bed.ports[0], SIZE_MAX);
	/* A new epoch takes the read at once, and the request only behind its first commit. */
	cn_bed_cut_off(a, true);
	cn_bed_cut_off(a, false);
	a->disk_delay = b->disk_delay = c->disk_delay = CN_MS(10);
	while (x->n_answers == 0 && bed.now < CN_SEC(5)) {
		cn_bed_serve(1);
	}
	assert_int_equal(x->n_answers, 1);
	assert_int_equal(x->count, 1);
}

static void recovered_group_is_noticed(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	cn_bed_stop(a);
	wipe(b);
	wipe(c);
	cn_bed_recover(a, UINT32_MAX);
	start(a);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(of(x)->error, CS_ERR_FAILED_OPERATION);
}

static void close_outlives_its_connection(void **state)
{
	(void)state;
	begin_service();
	x->caller.socket->down_hangs = true;
	submit(x, REQUEST(0));
	cn_service_client_close(of(x));
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(of(x)->phase, CN_PHASE_ENDED);
	assert_int_equal(of(x)->error, CS_OK);
	assert_int_equal(x->n_done, 1);
}

/* Time. */

static void expired_session_gets_an_error(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	x->polls = false;
	cn_bed_serve(CN_MS(1900));
	assert_int_equal(APPLIED(b, SESSION_END), 0);
	cn_bed_serve(CN_MS(300));
	assert_int_equal(service.cause, CORONET_SESSION_EXPIRED);
	submit(x, REQUEST(0));
	cn_sim_caller_hang_up(&x->caller);
	x->polls = true;
	connect_to(y, b, CONFIG(.name = "x", .resume = true));
	assert_int_equal(of(x)->error, CS_ERR_NOT_EXIST);
	assert_int_equal(of(y)->error, CS_ERR_NOT_EXIST);
	assert_int_equal(APPLIED(b, REQUEST), 1);
}

static void idle_session_writes_nothing(void **state)
{
	uint64_t logged;

	(void)state;
	begin_service();
	connect_to(y, b, CONFIG());
	logged = cn_bed_status(b).base.logged;
	cn_bed_serve(CN_SEC(10));
	assert_int_equal(cn_bed_status(b).base.logged, logged);
	assert_works(x);
}

static void orphan_expires(void **state)
{
	(void)state;
	begin_service();
	x->polls = false;
	a->hangs = true;
	cn_bed_serve(CN_SEC(8));
	assert_int_equal(APPLIED(b, SESSION_END), 1);
}

static void outage_expires_nothing(void **state)
{
	(void)state;
	begin_service();
	cn_bed_stop(b);
	cn_bed_stop(c);
	submit(x, REQUEST(0));
	cn_bed_serve(CN_SEC(10));
	x->polls = false;
	start(b);
	cn_bed_serve(CN_SEC(1));
	x->polls = true;
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(x->n_done, 1);
}

static void client_leaves_a_hung_replica(void **state)
{
	(void)state;
	begin_service();
	a->hangs = true;
	submit(x, REQUEST(0));
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(x->n_done, 1);
}

static void client_leaves_a_hung_disk(void **state)
{
	(void)state;
	begin_service();
	a->disk_delay = CN_SEC(100);
	submit(x, REQUEST(0));
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(x->n_done, 1);
}

static bool is_for_a(struct cn_bed_replica *to, void *data, size_t len)
{
	(void)data;
	(void)len;
	return to == a;
}

static void idle_client_leaves_a_hung_daemon(void **state)
{
	(void)state;
	begin_service();
	a->defers = true;
	bed.loses = is_for_a;
	cn_direct_depose(b->d, CN_ELECT_OTHER);
	cn_bed_serve(CN_SEC(2));
	assert_int_not_equal(of(x)->welcome.replica, 1);
	assert_works(x);
}

static void timer_fires_on_time(void **state)
{
	uint64_t set_at;

	(void)state;
	begin_service();
	submit(x, REQUEST(.delay = CN_MS(333)));
	cn_bed_serve(MOMENT);
	set_at = b->time_ns;
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(APPLIED(b, TIMER), 1);
	assert_int_equal(b->time_ns, set_at + CN_MS(333));
	assert_int_equal(cn_durable_sessions(b->d)->voids.len, 0);
}

/** The group's time stands still until the clocks have reached the log's again. */
static void timer_sleeps_while_the_clocks_are_behind(void **state)
{
	(void)state;
	begin_service();
	a->clock_offset = b->clock_offset = c->clock_offset = -(int64_t)CN_SEC(10);
	cn_bed_serve(CN_SEC(3));
	submit(x, REQUEST(.delay = CN_US(1)));
	cn_bed_serve(MOMENT);
	assert_int_equal(APPLIED(b, TIMER), 0);
	assert_true(cn_sim_port_step(&bed.ports[1], SIZE_MAX) > bed.now + CN_US(1));
	cn_bed_serve(CN_SEC(8));
	assert_int_equal(APPLIED(b, TIMER), 1);
}

/** Only a program that cancels timers pays an entry to move the time of an idle log on. */
static void timer_costs_one_entry_unless_it_can_be_cancelled(void **state)
{
	uint64_t entries[2];

	(void)state;
	begin_service();
	for (size_t cancels = 0; cancels < 2; cancels++) {
		for (struct cn_bed_replica *r = a; r <= c; r++) {
			r->d->config.cancels_timers = cancels != 0;
		}
		submit(x, REQUEST(.delay = CN_MS(333)));
		cn_bed_serve(CN_MS(330));
		entries[cancels] = b->d->apply.point.index;
		cn_bed_serve(CN_MS(10));
		entries[cancels] = b->d->apply.point.index - entries[cancels];
		assert_int_equal(APPLIED(b, TIMER), cancels + 1);
	}
	assert_int_equal(entries[0], 1);
	assert_int_equal(entries[1], 2);
}

static void timer_outlives_a_hung_sequencer(void **state)
{
	(void)state;
	begin_service();
	submit(x, REQUEST(.delay = CN_MS(100)));
	cn_bed_serve(MOMENT);
	x->polls = false;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->hangs = cn_durable_standing(r->d).leads;
	}
	cn_bed_serve(CN_MS(500));
	assert_int_equal(APPLIED(a, TIMER) + APPLIED(b, TIMER) + APPLIED(c, TIMER), 2);
}

/* Limits. */

static void unread_replies_end_only_their_session(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, a, CONFIG());
	y->sends_only = true;
	for (uint32_t i = 0; i < 170; i++) {
		submit(x, REQUEST(.to = of(y)->session, .reply_len = 100000));
	}
	cn_bed_serve(CN_MS(200));
	assert_int_equal(service.cause, CORONET_SESSION_OVERFLOW);
	assert_int_equal(goodbye_in(y->caller.socket), CN_GOODBYE_OVERFLOW);
	assert_int_equal(report(c).unread_bytes, 0);
	assert_works(x);
}

static void client_that_never_reads_is_refused(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, a, CONFIG());
	y->sends_only = true;
	for (uint32_t i = 0; i < 20; i++) {
		submit(y, REQUEST(.reply_len = 100000));
	}
	cn_bed_serve(CN_SEC(3));
	assert_int_equal(goodbye_in(y->caller.socket), CN_GOODBYE_NOT_READING);
	assert_int_equal(report(a).refused, 1);
	assert_works(x);
}

static void bad_frames_are_refused(void **state)
{
	static const struct cn_service_frame frames[] = {{.kind = 0}, {.kind = CN_SERVICE_PONG},
		{.kind = CN_SERVICE_REQUEST, .number = 2},
		{.kind = CN_SERVICE_REQUEST, .number = 1, .len = CORONET_REQUEST_MAX + 1},
		{.kind = CN_SERVICE_PING, .serial = 1}, {.kind = CN_SERVICE_FOLLOW, .code = 2}};

	(void)state;
	begin_service();
	for (size_t i = 0; i < CN_ARRAY_LEN(frames); i++) {
		connect_to(y, a, CONFIG());
		cn_buffer_add(&y->caller.socket->up, &frames[i], sizeof *frames);
		assert_int_equal(goodbye_in(y->caller.socket), CN_GOODBYE_MALFORMED);
	}
	cn_bed_client_start(y, a, CONFIG());
	y->caller.has_read_key = true;
	cn_bed_serve(2 * MOMENT);
	assert_int_equal(of(y)->error, CS_ERR_ACCESS);
	assert_int_equal(APPLIED(b, REQUEST), 0);
	assert_works(x);
}

static void silent_connections_keep_nobody_out(void **state)
{
	(void)state;
	begin_service();
	for (uint32_t i = 0; i < 1100; i++) {
		struct cn_sim_socket *s = cn_sim_connect(&bed.ports[0]);

		s->up_hangs = s->client_closed = true;
	}
	connect_to(y, a, CONFIG());
	assert_int_equal(of(y)->welcome.replica, 1);
	assert_int_equal(bed.ports[0].server->n_connections, 1025);
	cn_bed_run(CN_MS(5200));
	assert_int_equal(report(a).refused, 1100);
}

static void clients_leave_the_program_room(void **state)
{
	static const uint8_t data[CORONET_REQUEST_MAX];

	(void)state;
	begin_service();
	b->disk_delay = c->disk_delay = CN_MS(100);
	while (cn_service_client_call(of(x), CN_SERVICE_REQUEST, data, sizeof data, NULL) ==
		CS_OK) {
	}
	cn_bed_serve(MOMENT);
	assert_false(cn_list_empty(&bed.ports[0].server->requesting));
	write_some(a, 4, CORONET_WRITE_MAX);
	cn_bed_serve(CN_SEC(5));
	assert_int_equal(x->n_done, 32);
	assert_int_equal(of(x)->n_connections, 1);
}

static long slow_query(void *context, const void *data, size_t len, void *answer)
{
	(void)context;
	memcpy(answer, data, len);
	bed.now += CN_US(400);
	return (long)len;
}

static void queries_leave_time_for_ticks(void **state)
{
	(void)state;
	begin_service();
	a->d->config.query = slow_query;
	for (uint32_t i = 0; i < 100; i++) {
		assert_int_equal(
			cn_service_client_call(of(x), CN_SERVICE_QUERY, NULL, 0, NULL), CS_OK);
	}
	cn_bed_client_poll(x);
	cn_bed_run(0);
	cn_bed_client_poll(x);
	assert_in_range(x->n_answers, 1, 20);
}

static void readers_leave_room_for_writers(void **state)
{
	(void)state;
	begin_service();
	bed.ports[1].server->host.limits.clients = 2;
	for (struct cn_bed_client *reader = y; reader <= z; reader++) {
		cn_bed_client_start(reader, b, CONFIG(.read_only = true));
		reader->caller.has_read_key = true;
		cn_bed_serve(MOMENT);
	}
	connect_to(x, b, CONFIG());
	assert_int_equal(of(z)->welcome.replica, 3);
	assert_int_equal(of(x)->welcome.replica, 2);
}

static void slow_uplink_causes_no_failover(void **state)
{
	static const uint8_t data[30000];

	(void)state;
	begin_service();
	bed.ports[0].window = 100; /* 20 kB/s */
	assert_int_equal(
		cn_service_client_call(of(x), CN_SERVICE_REQUEST, data, sizeof data, NULL), CS_OK);
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(x->n_done, 1);
	assert_int_equal(of(x)->n_connections, 1);
}

/* Own state. */

static void own_state_needs_its_sessions(void **state)
{
	struct cn_buffer image = {0};

	(void)state;
	cn_bed_service_open(3);
	a->config.own_state = true;
	start_all();
	connect_to(x, b, CONFIG());
	submit(x, REQUEST(.delay = CN_SEC(60)));
	cn_bed_serve(MOMENT);
	assert_int_equal(cn_durable_save_sessions(a->d, &image), CS_OK);
	a->config.state_index = cn_bed_status(a).base.index;
	a->config.sessions = image.data;
	/* None; a damaged one; one of another state. */
	for (size_t i = 0; i < 3; i++) {
		cn_bed_stop(a);
		a->config.sessions_len = i == 0 ? 0 : image.len - (i == 1);
		a->config.state_index += i == 2;
		start(a);
		assert_reason(a, SETTINGS);
	}
	cn_bed_stop(a);
	a->config.state_index--;
	start(a);
	assert_reason(a, NONE);
	assert_int_equal(report(a).timers, 1);
	assert_int_equal(APPLIED(a, REQUEST), 1);
	cn_buffer_free(&image);
}

/* Followers. */

static void follower_gets_only_commits(void **state)
{
	(void)state;
	begin_service();
	write_some(a, 3, 8);
	assert_int_equal(cn_service_client_follow(of(x), 1), CS_OK);
	cn_bed_client_poll(x);
	cn_bed_run(0);
	b->disk_delay = c->disk_delay = CN_MS(500);
	write_some(a, 1, 8);
	cn_bed_serve(MOMENT);
	assert_int_equal(x->n_writes, 3);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(x->n_writes, 4);
}

static void new_follower_misses_no_later_write(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	x->caller.socket->up_hangs = true;
	assert_int_equal(cn_service_client_follow(of(x), CORONET_FOLLOW_NEW), CS_OK);
	write_some(b, 2, 8);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(x->n_writes, 2);
}

static void follower_is_told_what_is_missing(void **state)
{
	(void)state;
	begin_service();
	write_some(a, 100, 4000);
	connect_to(y, a, CONFIG(.read_only = true));
	connect_to(z, a, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow(of(y), 1), CS_OK);
	assert_int_equal(cn_service_client_follow(of(z), 1000), CS_OK);
	cn_bed_serve(2 * MOMENT);
	assert_int_equal(of(y)->error, CS_ERR_NO_SECTIONS);
	assert_true(of(y)->follower.oldest > 1 && y->n_writes == 0);
	assert_int_equal(of(z)->error, CS_ERR_FAILED_OPERATION);
}

static void follower_waits_for_the_longer_log(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	c->config.retention = 1u << 30;
	start_all();
	write_some(a, 100, 4000);
	cn_bed_stop(c);
	connect_to(y, a, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow(of(y), 1), CS_OK);
	cn_bed_serve(CN_SEC(1));
	start(c);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(y->n_writes, 100);
}

static void stuck_mirror_holds_no_log(void **state)
{
	(void)state;
	begin_service();
	a->n_copies = 1000000;
	connect_to(y, a, CONFIG(.read_only = true, .session_timeout_ms = 60000));
	cn_service_client_mirror(of(y), NULL);
	y->sends_only = true;
	cn_bed_serve(MOMENT);
	assert_int_equal(a->n_snapshots, 1);
	a->n_copies = 0;
	write_some(a, 400, 8000);
	assert_in_range(cn_bed_status(a).disk_len, 1, 1000000);
}

static bool slow_snapshot_begin(void *context)
{
	(void)context;
	bed.now += CN_MS(100);
	a->n_snapshots++;
	return true;
}

/** Has Y ask A for a snapshot, and gives it 30 ms more than the snapshot takes to begin. */
static void fetch_slow_snapshot(void)
{
	a->d->config.snapshot_begin = slow_snapshot_begin;
	connect_to(y, a, CONFIG(.read_only = true));
	cn_service_client_mirror(of(y), NULL);
	cn_bed_client_poll(y);
	cn_bed_run(CN_MS(130));
	cn_bed_client_poll(y);
}

static void slow_snapshot_pauses_followers_briefly(void **state)
{
	(void)state;
	begin_service();
	fetch_slow_snapshot();
	assert_int_equal(of(y)->follower.mode, CN_FOLLOWER_ENTRIES);
}

static void slow_snapshots_take_a_quarter_of_the_time(void **state)
{
	(void)state;
	begin_service();
	for (uint32_t i = 0; i < 3; i++) { /* at 0, 180 and 360 ms */
		fetch_slow_snapshot();
		assert_int_equal(a->n_snapshots, 1);
	}
	fetch_slow_snapshot();
	assert_int_equal(a->n_snapshots, 2);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(sessions_wait_for_a_replica_without_service),
		PLAY(sessions_wait_for_an_absent_voter),
		PLAY(program_without_service_ends),
		PLAY(lost_reply_comes_from_another_replica),
		PLAY(late_request_is_fenced),
		PLAY(late_attach_is_void),
		PLAY(late_resume_is_void),
		PLAY(late_creation_is_void),
		PLAY(name_has_one_client),
		PLAY(query_sees_own_requests),
		PLAY(recovered_group_is_noticed),
		PLAY(close_outlives_its_connection),
		PLAY(expired_session_gets_an_error),
		PLAY(idle_session_writes_nothing),
		PLAY(orphan_expires),
		PLAY(outage_expires_nothing),
		PLAY(client_leaves_a_hung_replica),
		PLAY(client_leaves_a_hung_disk),
		PLAY(idle_client_leaves_a_hung_daemon),
		PLAY(timer_fires_on_time),
		PLAY(timer_sleeps_while_the_clocks_are_behind),
		PLAY(timer_costs_one_entry_unless_it_can_be_cancelled),
		PLAY(timer_outlives_a_hung_sequencer),
		PLAY(unread_replies_end_only_their_session),
		PLAY(client_that_never_reads_is_refused),
		PLAY(bad_frames_are_refused),
		PLAY(silent_connections_keep_nobody_out),
		PLAY(clients_leave_the_program_room),
		PLAY(queries_leave_time_for_ticks),
		PLAY(readers_leave_room_for_writers),
		PLAY(slow_uplink_causes_no_failover),
		PLAY(own_state_needs_its_sessions),
		PLAY(follower_gets_only_commits),
		PLAY(new_follower_misses_no_later_write),
		PLAY(follower_is_told_what_is_missing),
		PLAY(follower_waits_for_the_longer_log),
		PLAY(stuck_mirror_holds_no_log),
		PLAY(slow_snapshot_pauses_followers_briefly),
		PLAY(slow_snapshots_take_a_quarter_of_the_time),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
