/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The office, with two engines of the control plane: the ordered stream and the turns of a
 * synchronisation, their messages, their clients, their clocks. The test is the data plane, the
 * server and the loop.
 */
#include "controlplane/engine_runtime/engine_runtime.h"

#include "dataplane/sync/exec_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define BACKLOG (16u << 20)

static char dir[64];
static char text[4096];
static size_t text_len;
static struct cn_office *office;
static struct cn_loader *l;
static cn_ns now;
static int stopped;
static struct cn_desk_item events[64];
static unsigned n_events;

static void put(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
static void put(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	text_len += (size_t)vsnprintf(text + text_len, sizeof text - text_len, fmt, ap);
	va_end(ap);
	assert_true(text_len < sizeof text);
}

static void expect(const char *what)
{
	assert_string_equal(text, what);
	text_len = 0;
	text[0] = '\0';
}

/* What engines ask. */

static void op_notes(void *env)
{
	(void)env;
}

static void op_log(void *env, int priority, const char *line)
{
	(void)env;
	(void)priority;
	put("%s\n", line);
}

static cn_ns op_now(void *env)
{
	(void)env;
	return now;
}

static void op_stop(void *env, int status)
{
	(void)env;
	stopped = status;
}

static bool op_send(void *env, const struct cn_loader_msg *m)
{
	(void)env;
	return cn_office_send(office, m);
}

static bool op_sync_send(void *env, const struct cn_loader_msg *m)
{
	(void)env;
	return cn_office_sync_send(office, m);
}

static void op_sync_done(void *env, uint16_t service)
{
	(void)env;
	cn_office_sync_done(office, service);
}

static const struct cn_loader_ops loader_ops = {.notes = op_notes,
	.log = op_log,
	.now = op_now,
	.stop = op_stop,
	.send = op_send,
	.sync_send = op_sync_send,
	.sync_done = op_sync_done};

/* What the office asks. */

static void on_event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	assert_true(n_events < CN_ARRAY_LEN(events));
	events[n_events++] = *it;
}

static cn_ns cost; /**< of a look at the clock: each request is followed by less than one */

static cn_ns on_clock(void *env)
{
	(void)env;
	now += cost;
	return now;
}

static void on_change(void *env, bool transitional, const struct cn_view *v)
{
	(void)env;
	put("host %s %u\n", transitional ? "transitional" : "regular", v->n_members);
}

static const char *const names[] = {"one", "two"};

static void module_path(char *buf, size_t cap, const char *base, const char *name)
{
	(void)snprintf(buf, cap, "%s/office_%s.so", base, name);
}

static int setup(void **state)
{
	struct cn_office_conf conf = {.size = sizeof conf,
		.n_clients = 4,
		.backlog = BACKLOG,
		.patience = CN_MS(100),
		.clock = on_clock,
		.event = on_event,
		.change = on_change};
	struct cn_loader_conf lc = {
		.size = sizeof lc, .dir = dir, .node = 3, .clients = &cn_desk_api};
	char err[256] = "";

	(void)state;
	(void)snprintf(dir, sizeof dir, "/tmp/cn_office_XXXXXX");
	assert_non_null(mkdtemp(dir));
	for (unsigned i = 0; i < 2; i++) {
		char from[512];
		char to[128];
		module_path(from, sizeof from, MODULE_DIR, names[i]);
		module_path(to, sizeof to, dir, names[i]);
		assert_int_equal(symlink(from, to), 0);
	}
	text_len = 0;
	text[0] = '\0';
	now = 1000;
	cost = 0;
	stopped = -1;
	n_events = 0;
	assert_int_equal(cn_office_open(&conf, &office), 0);
	assert_int_equal(cn_loader_open(&lc, &loader_ops, NULL, &l, err, sizeof err), 0);
	assert_int_equal(cn_office_engines(office, l), 0);
	expect("one runs\ntwo runs\n");
	assert_true(cn_office_services(office) == (1ull << 7 | 1ull << 12));
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_office_close(office);
	cn_loader_close(l);
	cn_office_close(NULL);
	for (unsigned i = 0; i < 2; i++) {
		char to[128];
		module_path(to, sizeof to, dir, names[i]);
		(void)unlink(to);
	}
	(void)rmdir(dir);
	return 0;
}

/* The data plane. */

static void forward(enum cn_sync_event_kind kind, uint16_t service, uint16_t round)
{
	static const uint32_t members[] = {1, 3};
	struct cn_view v = {.rep = 1, .ring_seq = 8u * round, .n_members = 2, .members = members};
	bool view = kind == CN_SYNC_EV_TRANSITIONAL || kind == CN_SYNC_EV_REGULAR;

	assert_true(cn_relay_has_room(cn_office_relay(office)));
	cn_relay_put(cn_office_relay(office), &(struct cn_sync_event){.kind = kind,
						      .service = service,
						      .turn = (uint16_t)(round * 64 + service),
						      .view = view ? &v : NULL});
}

static void forward_message(uint16_t service, uint16_t function, const char *body)
{
	uint8_t buf[64] = {0};
	struct cn_svc_msg m = {.data = buf,
		.len = CN_SVC_HEADER + (uint32_t)strlen(body),
		.node = 1,
		.function = function};

	memcpy(buf + CN_SVC_HEADER, body, strlen(body));
	cn_relay_put(cn_office_relay(office),
		&(struct cn_sync_event){.kind = CN_SYNC_EV_MESSAGE, .service = service, .msg = &m});
}

static void expect_message(
	const struct cn_out *out, uint16_t service, uint16_t fn, const char *body)
{
	struct cn_pack_body b;
	struct cn_exec_header h;

	assert_non_null(out);
	assert_int_equal(cn_pack_wire_group_decode(out->head, out->head_len, false, &b), CN_OK);
	assert_int_equal(b.groups, CN_PACK_GROUP_A);
	assert_int_equal(cn_exec_wire_decode(b.data, b.len, false, &h), CN_OK);
	assert_int_equal(h.service, service);
	assert_int_equal(h.function, fn);
	assert_int_equal(b.len, CN_EXEC_WIRE_LEN + strlen(body));
	assert_memory_equal(b.data + CN_EXEC_WIRE_LEN, body, strlen(body));
}

static void poll_all(void)
{
	while (cn_office_poll(office, now) != 0) {
	}
}

/* Cases. */

static void office__one_synchronisation__engines_have_their_turns(void **state)
{
	bool done = false;

	(void)state;
	forward(CN_SYNC_EV_TRANSITIONAL, 0, 0);
	forward(CN_SYNC_EV_REGULAR, 0, 1);
	forward(CN_SYNC_EV_PROCESS, 7, 1);
	poll_all();
	expect("host transitional 2\none transitional 2\ntwo transitional 2\n"
	       "host regular 2\none regular 2\ntwo regular 2\none init 8\ntwo init 8\n"
	       "one process\n");
	expect_message(cn_office_state(office, 1 * 64 + 7, &done), 7, 5, "state");
	assert_false(done);
	cn_office_state_sent(office);
	assert_null(cn_office_state(office, 1 * 64 + 7, &done));
	assert_true(done);
	done = false;
	assert_null(cn_office_state(office, 1 * 64 + 7, &done));
	assert_false(done); /* said once, however often the engine says it */
	forward(CN_SYNC_EV_ACTIVATE, 7, 1);
	forward_message(12, 3, "hello");
	forward_message(12, 9, "what");
	forward(CN_SYNC_EV_DONE, 0, 1);
	poll_all();
	expect("one activate\ntwo message 3 of 1: hello\ntwo message 9 of 1: what\n"
	       "one rests\ntwo rests\n");
	assert_int_equal(cn_loader_refused(l), 1);
}

static void office__change_interrupts__what_was_sent_for_the_old_round_is_thrown_away(void **state)
{
	bool done = false;

	(void)state;
	forward(CN_SYNC_EV_REGULAR, 0, 1);
	forward(CN_SYNC_EV_PROCESS, 7, 1);
	poll_all();
	forward(CN_SYNC_EV_TRANSITIONAL, 0, 1);
	forward(CN_SYNC_EV_REGULAR, 0, 2);
	forward(CN_SYNC_EV_PROCESS, 7, 2);
	forward(CN_SYNC_EV_ACTIVATE, 7, 2);
	forward(CN_SYNC_EV_PROCESS, 12, 2);
	text_len = 0;
	poll_all();
	expect("one abort\ntwo abort\nhost transitional 2\none transitional 2\n"
	       "two transitional 2\nhost regular 2\none regular 2\ntwo regular 2\n"
	       "one init 16\ntwo init 16\none process\none activate\ntwo process\n");
	/* Of round 1: state and the word that it is all. Of round 2: the same, of both. */
	expect_message(cn_office_state(office, 2 * 64 + 7, &done), 7, 5, "state");
	cn_office_state_sent(office);
	assert_null(cn_office_state(office, 2 * 64 + 7, &done));
	assert_true(done);
	done = false;
	expect_message(cn_office_state(office, 2 * 64 + 12, &done), 12, 5, "state");
	cn_office_state_sent(office);
	assert_null(cn_office_state(office, 2 * 64 + 12, &done));
	assert_true(done);
	forward(CN_SYNC_EV_TRANSITIONAL, 0, 2);
	poll_all();
	expect("two abort\nhost transitional 2\none transitional 2\ntwo transitional 2\n");
}

/* Clients. */

static struct cn_fake_client f;

static void attach(void)
{
	cn_fake_client_open(&f, 1ull << 32, 7);
	assert_int_equal(
		cn_desk_doorbell_add(cn_office_desk(office), cn_wake_fd(&f.c->doorbell), f.c->id),
		0);
	cn_desk_command(cn_office_desk(office),
		&(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN, .client = f.c});
	assert_int_equal(n_events, 0); /* not from within the server's call */
	poll_all();
	assert_int_equal(n_events, 1);
	assert_int_equal(events[0].kind, CN_DESK_EVT_OPENED);
	assert_int_equal(events[0].refusal, 0);
	assert_int_equal(cn_office_stats(office)->clients, 1);
}

static void detach(void)
{
	cn_desk_command(cn_office_desk(office),
		&(struct cn_desk_item){.kind = CN_DESK_CMD_GONE, .client = f.c});
	poll_all();
	assert_int_equal(events[n_events - 1].kind, CN_DESK_EVT_RELEASED);
	cn_fake_client_close(&f);
	assert_non_null(strstr(text, "one closed\n"));
	text_len = 0;
	text[0] = '\0';
}

static uint32_t answers_of(const struct cn_fake_client *k)
{
	return __atomic_load_n(&k->c->shared->reply[CN_SHARED_DATA].seq, __ATOMIC_ACQUIRE);
}

static uint32_t n_answers(void)
{
	return answers_of(&f);
}

static void office__client_sends__message_leaves_and_its_event_comes(void **state)
{
	const struct cn_out *out;

	(void)state;
	attach();
	assert_true(cn_fake_client_put(&f, 1, "echo", 4));
	assert_true(cn_fake_client_put(&f, 2, "to all", 6));
	poll_all();
	assert_int_equal(n_answers(), 2);
	assert_int_equal(f.c->shared->reply[CN_SHARED_DATA].error, CN_CS_OK);
	out = cn_port_next(cn_office_port(office));
	expect_message(out, 7, 3, "to all");
	assert_false(out->safe);
	cn_port_sent(cn_office_port(office));
	assert_true(cn_port_empty(cn_office_port(office)));
	assert_int_equal(cn_fake_client_take(&f), 0);
	forward_message(7, 3, "to all");
	poll_all();
	assert_int_equal(cn_fake_client_take(&f), 1);
	detach();
}

static void office__port_is_full__client_is_told_to_try_again(void **state)
{
	static uint8_t body[30000];
	uint32_t n = 0;

	(void)state;
	attach();
	do {
		assert_true(cn_fake_client_put(&f, 2, body, sizeof body));
		poll_all();
		assert_true(++n < 1000);
	} while (f.c->shared->reply[CN_SHARED_DATA].error == CN_CS_OK);
	assert_int_equal(f.c->shared->reply[CN_SHARED_DATA].error, CN_CS_TRY_AGAIN);
	assert_int_equal(n_answers(), n);
	detach();
}

static void office__clients_flood__each_call_ends_in_time_and_all_have_their_turn(void **state)
{
	struct cn_fake_client k[3];
	uint32_t n = 0;
	uint32_t served = 0;

	(void)state;
	attach();
	for (unsigned i = 0; i < CN_ARRAY_LEN(k); i++) {
		cn_fake_client_open(&k[i], (i + 2ull) << 32 | (i + 1), 7);
		cn_desk_command(cn_office_desk(office),
			&(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN, .client = k[i].c});
	}
	poll_all();
	for (unsigned i = 0; i < 500 * CN_ARRAY_LEN(k); i++) {
		assert_true(cn_fake_client_put(&k[i % CN_ARRAY_LEN(k)], 1, "x", 1));
	}
	cost = CN_US(600); /* two clients' turns are a call */
	for (unsigned call = 1; call <= 30; call++) {
		(void)cn_office_poll(office, now); /* there is work */
		n = 0;
		for (unsigned i = 0; i < CN_ARRAY_LEN(k); i++) {
			n += answers_of(&k[i]);
		}
		assert_true(n > served && n <= served + 16);
		served = n;
	}
	for (unsigned i = 0; i < CN_ARRAY_LEN(k); i++) {
		assert_in_range(answers_of(&k[i]), n / 3 - 8, n / 3 + 8);
	}
	cost = 0;
	poll_all();
	for (unsigned i = 0; i < CN_ARRAY_LEN(k); i++) {
		assert_int_equal(answers_of(&k[i]), 500);
		cn_desk_command(cn_office_desk(office),
			&(struct cn_desk_item){.kind = CN_DESK_CMD_GONE, .client = k[i].c});
		poll_all();
		cn_fake_client_close(&k[i]);
	}
	/* The last one that is left has every turn. */
	for (unsigned i = 0; i < 100; i++) {
		assert_true(cn_fake_client_put(&f, 1, "x", 1));
	}
	cost = CN_MS(2);
	poll_all();
	cost = 0;
	assert_int_equal(n_answers(), 100);
	detach();
}

static void office__request_too_long_or_to_be_sent__client_is_cut_off(void **state)
{
	static uint8_t body[64u << 10];

	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		n_events = 0;
		attach();
		assert_true(cn_fake_client_put(&f, i == 0 ? 1 : 6, body, i == 0 ? sizeof body : 1));
		poll_all();
		assert_int_equal(events[1].kind, CN_DESK_EVT_CUT);
		assert_int_equal(events[1].why, CN_DESK_CUT_PROTOCOL);
		assert_int_equal(n_answers(), 0);
		detach();
	}
}

static void office__client_takes_nothing__events_are_kept(void **state)
{
	unsigned n = 0;

	(void)state;
	attach();
	for (unsigned i = 0; i < 3000; i++) {
		static uint8_t big[1024];
		struct cn_svc_msg m = {.data = big, .len = sizeof big, .node = 1};
		cn_relay_put(cn_office_relay(office),
			&(struct cn_sync_event){
				.kind = CN_SYNC_EV_MESSAGE, .service = 7, .msg = &m});
		text_len = 0;
		poll_all();
	}
	assert_true(cn_office_stats(office)->buffered != 0);
	for (unsigned i = 0; i < 10; i++) {
		while (cn_fake_client_take(&f) == 1) {
			n++;
		}
		poll_all();
	}
	assert_int_equal(n, 3000);
	detach();
}

static void office__one_call_tells_much__all_that_may_wait_is_kept(void **state)
{
	const struct cn_ipc_stats *stats = cn_office_stats(office);
	const uint32_t len = 100000;
	void *event;

	(void)state;
	attach();
	while ((event = cn_desk_api.event_claim(f.c, 1, len)) != NULL) {
		memset(event, 0, len);
		cn_desk_api.event_commit(f.c);
	}
	assert_int_equal(stats->cut_memory, 0);
	assert_int_equal(stats->cut_backlog, 1);
	assert_in_range(stats->backlog_peak, BACKLOG, BACKLOG + len + 1000);
	detach();
}

static void office_arm__request_waits__no_sleep(void **state)
{
	(void)state;
	attach();
	assert_true(cn_office_arm(office));
	assert_true(cn_fake_client_put(&f, 1, "x", 1));
	cn_office_disarm(office);
	assert_false(cn_office_arm(office));
	cn_office_disarm(office);
	poll_all();
	assert_int_equal(n_answers(), 1);
	assert_true(cn_office_arm(office));
	cn_office_disarm(office);
	assert_true(cn_office_fd(office) >= 0);
	detach();
}

static void office__engine_asks_for_the_end__told_to_the_host(void **state)
{
	(void)state;
	attach();
	assert_true(cn_fake_client_put(&f, 3, NULL, 0));
	poll_all();
	assert_int_equal(stopped, 7);
	detach();
}

static void office__engine_takes_its_time__done_when_its_clock_says(void **state)
{
	bool done = false;

	(void)state;
	attach();
	assert_true(cn_fake_client_put(&f, 4, NULL, 0));
	poll_all();
	assert_true(cn_office_deadline(office) == CN_NEVER);
	forward(CN_SYNC_EV_REGULAR, 0, 1);
	forward(CN_SYNC_EV_PROCESS, 7, 1);
	poll_all();
	expect_message(cn_office_state(office, 1 * 64 + 7, &done), 7, 5, "state");
	cn_office_state_sent(office);
	assert_null(cn_office_state(office, 1 * 64 + 7, &done));
	assert_false(done);
	assert_true(cn_office_deadline(office) == now + 10);
	now += 10;
	poll_all();
	assert_null(cn_office_state(office, 1 * 64 + 7, &done));
	assert_true(done);
	assert_true(cn_office_deadline(office) == CN_NEVER);
	detach();
}

static void office__we_come_late__what_a_client_said_in_time_counts(void **state)
{
	(void)state;
	attach();
	assert_true(cn_fake_client_put(&f, 7, NULL, 0));
	poll_all();
	assert_true(cn_office_deadline(office) == now + 10);
	expect("");
	assert_true(cn_fake_client_put(&f, 7, NULL, 0));
	now += 15;
	poll_all();
	expect("");
	assert_true(cn_office_deadline(office) == now + 10);
	now += 10;
	poll_all();
	expect("one time\n");
	detach();
}

/** Fills the port for state to the last byte. */
static void fill_state(void)
{
	static uint8_t body[64u << 10];
	struct cn_loader_msg m = {.service = 7, .function = 5, .body = body, .len = sizeof body};

	for (unsigned i = 0; cn_office_sync_send(office, &m); i++) {
		assert_true(i < 1000);
	}
	while (!cn_office_sync_send(office, &m)) {
		assert_true(m.len-- != 0);
	}
}

static void office__done_had_no_room_and_the_ring_changes__not_said_of_the_new_turn(void **state)
{
	bool done = false;

	(void)state;
	attach();
	assert_true(cn_fake_client_put(&f, 4, NULL, 0));
	poll_all();
	forward(CN_SYNC_EV_REGULAR, 0, 1);
	forward(CN_SYNC_EV_PROCESS, 7, 1);
	poll_all();
	fill_state();
	cn_office_sync_done(office, 7);
	assert_null(cn_office_state(office, 2 * 64 + 7, &done));
	forward(CN_SYNC_EV_TRANSITIONAL, 0, 1);
	forward(CN_SYNC_EV_REGULAR, 0, 2);
	forward(CN_SYNC_EV_PROCESS, 7, 2);
	poll_all();
	expect_message(cn_office_state(office, 2 * 64 + 7, &done), 7, 5, "state");
	cn_office_state_sent(office);
	assert_null(cn_office_state(office, 2 * 64 + 7, &done));
	assert_false(done);
	now += 10;
	poll_all();
	assert_null(cn_office_state(office, 2 * 64 + 7, &done));
	assert_true(done);
	detach();
}

static void office__provider_of_quorum_speaks__all_engines_hear(void **state)
{
	(void)state;
	assert_true(cn_loader_quorum(l)->quorate); /* without a word of anybody */
	attach();
	assert_true(cn_fake_client_put(&f, 5, NULL, 0));
	poll_all();
	expect("one inquorate of 1, asked 0\ntwo inquorate of 1, asked 0\n");
	assert_int_equal(cn_loader_quorum(l)->view.members[0], 4);
	detach();
}

static void office__quorum_is_suspended__engines_have_none_and_the_votes_stand(void **state)
{
	(void)state;
	attach();
	cn_loader_suspend_quorum(l, true);
	assert_true(cn_fake_client_put(&f, 8, NULL, 0));
	poll_all();
	expect("one inquorate of 1, asked 0\ntwo inquorate of 1, asked 0\n");
	assert_true(cn_loader_has_votes(l));
	cn_loader_suspend_quorum(l, false);
	expect("one quorate of 1, asked 1\ntwo quorate of 1, asked 1\n");
	cn_loader_suspend_quorum(l, true);
	expect("one inquorate of 1, asked 0\ntwo inquorate of 1, asked 0\n");
	detach();
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(office__one_synchronisation__engines_have_their_turns),
		CASE(office__change_interrupts__what_was_sent_for_the_old_round_is_thrown_away),
		CASE(office__client_sends__message_leaves_and_its_event_comes),
		CASE(office__port_is_full__client_is_told_to_try_again),
		CASE(office__clients_flood__each_call_ends_in_time_and_all_have_their_turn),
		CASE(office__request_too_long_or_to_be_sent__client_is_cut_off),
		CASE(office__client_takes_nothing__events_are_kept),
		CASE(office__one_call_tells_much__all_that_may_wait_is_kept),
		CASE(office_arm__request_waits__no_sleep),
		CASE(office__engine_asks_for_the_end__told_to_the_host),
		CASE(office__engine_takes_its_time__done_when_its_clock_says),
		CASE(office__we_come_late__what_a_client_said_in_time_counts),
		CASE(office__done_had_no_room_and_the_ring_changes__not_said_of_the_new_turn),
		CASE(office__provider_of_quorum_speaks__all_engines_hear),
		CASE(office__quorum_is_suspended__engines_have_none_and_the_votes_stand),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
