/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The desk, step by step in one thread: life of clients, turns, parking, slow receivers, the events
 * that the control half gets.
 */
#include "ipc-shm/server/desk.h"

#include "ipc-shm/server/port.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N_CLIENTS 8u
#define N_EVENTS  256u
#define BACKLOG   (8u << 20)
#define PATIENCE  CN_MS(100)

static struct cn_ipc_page page;
static struct cn_port *port;
static struct cn_desk *desk;
static struct cn_fake_service svc;
static struct cn_fake_client f[N_CLIENTS];
static unsigned n_clients;
static struct cn_desk_item events[N_EVENTS];
static unsigned n_events;
static unsigned refused; /**< events that find no room */
static cn_ns now;

static bool event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	if (refused != 0) {
		refused--;
		return false;
	}
	if (it->kind == CN_DESK_EVT_CHUNK) {
		cn_flow_chunk_free(it->chunk);
	}
	assert_true(n_events < N_EVENTS);
	events[n_events++] = *it;
	return true;
}

static void command(enum cn_desk_cmd kind, void *p, uint32_t n_chunks)
{
	struct cn_desk_item it = {.kind = (uint16_t)kind, .n_chunks = n_chunks};

	if (kind == CN_DESK_CMD_CHUNK) {
		it.chunk = p;
	} else {
		it.client = p;
	}
	cn_desk_command(desk, &it);
}

/* Polls, and answers what the desk wants. */
static uint32_t poll_desk(void)
{
	uint32_t work = cn_desk_poll(desk, now);

	cn_desk_check(desk);
	for (unsigned i = 0; i < n_events; i++) {
		for (; events[i].kind == CN_DESK_EVT_WANT && events[i].n_chunks != 0;
			events[i].n_chunks--) {
			command(CN_DESK_CMD_CHUNK, cn_flow_chunk_alloc(), 0);
		}
	}
	return work;
}

/* Events of one kind so far; the last one. */
static unsigned seen(enum cn_desk_evt kind, struct cn_desk_item *ret)
{
	unsigned n = 0;

	for (unsigned i = 0; i < n_events; i++) {
		if (events[i].kind == kind) {
			n++;
			*ret = events[i];
		}
	}
	return n;
}

static struct cn_fake_client *attach(void)
{
	struct cn_fake_client *c = &f[n_clients];

	cn_fake_client_open(c, 1ull << 32 | n_clients, CN_SERVICE_CPG);
	assert_int_equal(cn_desk_doorbell_add(desk, cn_wake_fd(&c->c->doorbell), c->c->id), 0);
	n_clients++;
	command(CN_DESK_CMD_OPEN, c->c, 0);
	return c;
}

static int64_t on_idle(void *env)
{
	(void)env;
	return 1000000;
}

static const struct cn_reply_idle idle = {.fn = on_idle};

static int setup(void **state)
{
	struct cn_desk_conf conf = {.size = sizeof conf,
		.n_clients = N_CLIENTS,
		.backlog = BACKLOG,
		.patience = PATIENCE,
		.page = &page,
		.event = event};

	(void)state;
	memset(&page, 0, sizeof page);
	n_events = 0;
	n_clients = 0;
	refused = 0;
	now = CN_SEC(1);
	svc = (struct cn_fake_service){.api = &cn_desk_api};
	assert_int_equal(cn_port_open(&port), 0);
	conf.port = port;
	assert_int_equal(cn_desk_open(&conf, &desk), 0);
	assert_int_equal(cn_desk_service(desk, CN_SERVICE_CPG, &cn_fake_service_ops, &svc), 0);
	(void)poll_desk();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_desk_close(desk);
	for (unsigned i = 0; i < n_clients; i++) {
		cn_fake_client_close(&f[i]);
	}
	cn_port_close(port);
	return 0;
}

/* Sends the next message; whose it is, by its first byte; 0: there is none. */
static char send_one(void)
{
	const struct cn_out *out = cn_desk_next(desk);
	char first;

	if (out == NULL) {
		return 0;
	}
	assert_ptr_equal(cn_desk_next(desk), out);
	first = (char)(out->head_len != 0 ? out->head[0] : out->body[0]);
	cn_desk_sent(desk);
	cn_desk_check(desk);
	return first;
}

/* ---- life ---- */

static void open__bad_settings__refused(void **state)
{
	(void)state;
	struct cn_desk_conf conf = {
		.size = sizeof conf, .n_clients = 0, .page = &page, .event = event};
	struct cn_desk *d = NULL;

	assert_int_equal(cn_desk_open(&conf, &d), -EINVAL);
	conf.n_clients = 1;
	conf.event = NULL;
	assert_int_equal(cn_desk_open(&conf, &d), -EINVAL);
	assert_null(d);
	cn_desk_close(NULL);
	assert_int_equal(
		cn_desk_service(desk, CN_SERVICE_CPG, &cn_fake_service_ops, &svc), -EEXIST);
	assert_int_equal(cn_desk_service(desk, 64, &cn_fake_service_ops, &svc), -EINVAL);
	assert_int_equal(cn_desk_service(desk, 1, NULL, &svc), -EINVAL);
}

static void open_client__taken_or_refused__told(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *c = attach();

	assert_int_equal(seen(CN_DESK_EVT_OPENED, &it), 1);
	assert_ptr_equal(it.client, c->c);
	assert_int_equal(it.refusal, 0);
	assert_int_equal(page.stats.clients, 1);
	svc.refuse = -ENOMEM;
	c = attach();
	assert_int_equal(seen(CN_DESK_EVT_OPENED, &it), 2);
	assert_int_equal(it.refusal, ENOMEM);
	command(CN_DESK_CMD_GONE, c->c, 0);
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 1);
	assert_ptr_equal(it.client, c->c);
	assert_int_equal(svc.n_closed, 0); /* it was never opened */
}

static void client_gone__requests_left__sent_before_farewells_and_closing(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *c = attach();

	svc.farewells = 2;
	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "1", 1));
	assert_true(cn_fake_client_put(c, CN_FAKE_DONE, "x", 1));
	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "2", 1));
	command(CN_DESK_CMD_GONE, c->c, 0);
	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "late", 4));
	(void)poll_desk();
	assert_int_equal(send_one(), '1');
	(void)poll_desk();
	assert_int_equal(send_one(), '2');
	assert_int_equal(send_one(), 0);
	(void)poll_desk();
	assert_true(cn_desk_backlog(desk) != 0);
	assert_int_equal(send_one(), 'b');
	assert_int_equal(send_one(), 'b');
	assert_int_equal(svc.n_closed, 1);
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 0);
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 1);
	assert_int_equal(svc.n_requests, 3);
	assert_int_equal(page.stats.clients, 0);
}

static void client_gone__while_its_message_is_half_sent__waits_for_it(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *c = attach();
	const struct cn_out *out;

	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "1", 1));
	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "2", 1));
	(void)poll_desk();
	out = cn_desk_next(desk);
	assert_non_null(out);
	c->c->shared->submit.published = 3; /* and it broke the rules */
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_CUT, &it), 1);
	assert_int_equal(it.why, CN_DESK_CUT_PROTOCOL);
	command(CN_DESK_CMD_GONE, c->c, 0);
	(void)poll_desk();
	assert_ptr_equal(cn_desk_next(desk), out);
	assert_memory_equal(out->body, "1", 1);
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 0);
	cn_desk_sent(desk);
	cn_desk_check(desk);
	assert_null(cn_desk_next(desk)); /* the second one is dropped */
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 1);
}

static void client_gone__another_always_has_a_message__ends_all_the_same(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *a = attach();
	struct cn_fake_client *b = attach();

	svc.farewells = 1;
	assert_true(cn_fake_client_put(a, CN_FAKE_SEND, "a", 1));
	(void)poll_desk();
	assert_non_null(cn_desk_next(desk)); /* the frame was full: it stays on offer */
	command(CN_DESK_CMD_GONE, b->c, 0);
	assert_true(cn_fake_client_put(a, CN_FAKE_SEND, "a", 1));
	(void)poll_desk();
	assert_int_equal(send_one(), 'a');
	assert_int_equal(send_one(), 'b');
	assert_int_equal(svc.n_closed, 1);
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 1);
	assert_ptr_equal(it.client, b->c);
	assert_int_equal(send_one(), 'a');
}

static void event__no_room__sent_later_in_order(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *c;

	refused = 3;
	c = attach();
	assert_int_equal(seen(CN_DESK_EVT_OPENED, &it), 0);
	c->c->shared->submit.published = 3;
	(void)poll_desk();
	assert_int_equal(cn_desk_deadline(desk), now + CN_MS(1));
	command(CN_DESK_CMD_GONE, c->c, 0);
	(void)poll_desk();
	(void)poll_desk();
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_OPENED, &it), 1);
	assert_int_equal(seen(CN_DESK_EVT_CUT, &it), 1);
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 1);
	assert_int_equal(events[n_events - 1].kind == CN_DESK_EVT_RELEASED ||
				 events[n_events - 2].kind == CN_DESK_EVT_RELEASED,
		1);
	assert_int_equal(cn_desk_deadline(desk), CN_NEVER);
}

static void command__unknown__asserts(void **state)
{
	(void)state;
	struct cn_desk_item it = {.kind = UINT16_MAX};

	expect_assert_failure(cn_desk_command(desk, &it));
}

/* ---- requests and turns ---- */

static void reply__ahead_of_what_waits__in_the_slot(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();
	char body[8] = "";
	struct cn_reply_buf buf = {.data = body, .cap = sizeof body};

	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "1", 1));
	assert_true(cn_fake_client_put(c, CN_FAKE_REPLY, "answer", 6));
	(void)poll_desk();
	assert_int_equal(
		cn_reply_wait(&c->c->shared->reply[CN_SHARED_DATA],
			&c->c->shared->sleeping[CN_SHARED_DATA].word, 1, c->peer, &buf, &idle),
		7);
	assert_int_equal(buf.len, 6);
	assert_memory_equal(body, "answer", 6);
	assert_int_equal(cn_desk_backlog(desk), 16 + 16); /* the room of both */
	assert_int_equal(cn_desk_api.pid(c->c), c->c->pid);
	assert_int_equal(send_one(), '1');
	assert_int_equal(cn_desk_backlog(desk), 16);
	assert_int_equal(send_one(), 0); /* finds the answered one and passes over it */
	assert_int_equal(cn_desk_backlog(desk), 0);
}

static void next__clients_in_turn__by_bytes_after_the_port(void **state)
{
	(void)state;
	struct cn_fake_client *a = attach();
	struct cn_fake_client *b = attach();
	static char big[10001];
	char small[500] = "b";
	unsigned n_a = 0;
	unsigned n_b = 0;

	big[0] = 'a';
	for (unsigned i = 0; i < 100; i++) {
		assert_true(cn_fake_client_put(a, CN_FAKE_SEND, big, 10000));
	}
	for (unsigned i = 0; i < 2000; i++) {
		assert_true(cn_fake_client_put(b, CN_FAKE_SEND, small, 500));
	}
	for (unsigned i = 0; i < 10; i++) {
		(void)poll_desk();
	}
	assert_true(cn_port_send(port, "p", 1, NULL, 0, false));
	assert_int_equal(send_one(), 'p');
	for (unsigned bytes = 0; bytes < 800000;) {
		char who = send_one();
		n_a += who == 'a';
		n_b += who == 'b';
		bytes += who == 'a' ? 10000 : 500;
	}
	assert_true(n_a >= 32 && n_a <= 48);
	assert_true(n_b >= 640 && n_b <= 960);
	while (send_one() != 0) {
	}
	assert_int_equal(svc.n_sent, 2100);
	assert_int_equal(cn_desk_backlog(desk), 0);
}

static void poll__message_in_the_port__is_work_until_it_is_counted(void **state)
{
	(void)state;
	(void)cn_desk_poll(desk, 1);
	assert_int_equal(cn_desk_poll(desk, 2), 0);
	assert_true(cn_port_send(port, "p", 1, NULL, 0, true));
	/* Only who has had work asks for the token. */
	assert_int_not_equal(cn_desk_poll(desk, 3), 0);
	assert_int_not_equal(cn_desk_backlog(desk), 0);
	assert_int_equal(cn_desk_poll(desk, 4), 0); /* it waits for its turn now */
	assert_int_equal(send_one(), 'p');
	assert_int_equal(cn_desk_poll(desk, 5), 0);
}

static void next__nothing_to_send_at_its_turn__dropped(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();

	for (unsigned i = 0; i < 5; i++) {
		assert_true(cn_fake_client_put(c, CN_FAKE_SILENT, "s", 1));
	}
	assert_true(cn_fake_client_put(c, CN_FAKE_SEND, "1", 1));
	(void)poll_desk();
	assert_int_equal(send_one(), '1');
	assert_int_equal(page.stats.dropped, 5);
	expect_assert_failure(cn_desk_sent(desk));
}

/* Sends all marked messages; their first bytes. */
static const char *send_marked(void)
{
	static char text[16];
	size_t n = 0;

	while (cn_desk_next_marked(desk) != NULL) {
		assert_true(n + 1 < sizeof text);
		text[n++] = send_one();
	}
	text[n] = '\0';
	return text;
}

/* A message of one byte for each letter. */
static void submit(struct cn_fake_client *c, const char *letters)
{
	for (; *letters != '\0'; letters++) {
		assert_true(cn_fake_client_put(c, CN_FAKE_SEND, letters, 1));
	}
	(void)poll_desk();
}

static void next_marked__messages_before_and_after_the_mark__only_the_earlier(void **state)
{
	(void)state;
	struct cn_fake_client *a = attach();
	struct cn_fake_client *b = attach();
	struct cn_fake_client *late = attach();

	submit(a, "ab");
	submit(b, "cd");
	assert_true(cn_port_send(port, "p", 1, NULL, 0, false));
	assert_true(cn_port_send(port, "q", 1, NULL, 0, false));
	assert_string_equal(send_marked(), "");
	cn_desk_mark(desk);
	submit(a, "x");
	submit(late, "y");
	assert_true(cn_port_send(port, "r", 1, NULL, 0, false));
	assert_string_equal(send_marked(), "pqabcd");
	assert_non_null(cn_desk_next(desk)); /* first in line, and still not marked */
	assert_string_equal(send_marked(), "");
	cn_desk_mark(desk);
	assert_string_equal(send_marked(), "rxy");
	assert_int_equal(cn_desk_backlog(desk), 0);

	/* The last marked request turns out to be no message. */
	submit(a, "a");
	assert_true(cn_fake_client_put(a, CN_FAKE_SILENT, "s", 1));
	(void)poll_desk();
	cn_desk_mark(desk);
	submit(a, "z");
	assert_string_equal(send_marked(), "a");
}

/* ---- sleeping ---- */

static bool rung(void)
{
	struct pollfd p = {.fd = cn_desk_fd(desk), .events = POLLIN};

	return poll(&p, 1, 0) == 1;
}

static void park__idle_for_its_time__rings_and_is_polled_again(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();

	(void)poll_desk();
	assert_int_equal(page.stats.parks, 0);
	now += CN_DESK_PARK_NS + 1;
	(void)poll_desk();
	assert_int_equal(page.stats.parks, 1);
	assert_true(cn_desk_arm(desk));
	assert_false(rung());
	assert_true(cn_fake_client_put(c, CN_FAKE_DONE, "", 0));
	assert_true(rung());
	cn_desk_disarm(desk, true);
	assert_int_equal(poll_desk(), 1);
	assert_int_equal(svc.n_requests, 1);
	assert_int_equal(page.stats.wakes, 1);
	assert_false(rung()); /* taken */
	/* Without a sleep it is found by looking. */
	now += CN_DESK_PARK_NS + 1;
	(void)poll_desk();
	assert_int_equal(page.stats.parks, 2);
	assert_true(cn_fake_client_put(c, CN_FAKE_DONE, "", 0));
	assert_int_equal(poll_desk(), 1);
	cn_desk_doorbell_del(desk, cn_wake_fd(&c->c->doorbell));
}

static void poll__many_parked_and_no_sleep__found_by_the_doorbell(void **state)
{
	(void)state;
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		(void)attach();
	}
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		now += CN_DESK_PARK_NS + 1;
		(void)poll_desk();
	}
	assert_int_equal(page.stats.parks, N_CLIENTS);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		assert_true(cn_fake_client_put(&f[i], CN_FAKE_DONE, "", 0));
		/* A poll takes long enough: looking at all of them takes four. */
		for (unsigned polls = 0; polls < 2; polls++) {
			now += CN_DESK_PARK_NS + 1;
			(void)poll_desk();
		}
		assert_int_equal(svc.n_requests, i + 1);
	}
}

static void arm__hot_client_commits__rings_or_keeps_awake(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();

	(void)poll_desk();
	assert_true(cn_desk_arm(desk));
	assert_true(cn_fake_client_put(c, CN_FAKE_DONE, "", 0));
	assert_true(rung());
	cn_desk_disarm(desk, true);
	assert_int_equal(poll_desk(), 1);
	assert_true(cn_fake_client_put(c, CN_FAKE_DONE, "", 0));
	assert_false(rung());
	assert_false(cn_desk_arm(desk));
	cn_desk_disarm(desk, true);
	svc.wait = true;
	assert_true(cn_fake_client_put(c, CN_FAKE_WAIT, "", 0));
	(void)poll_desk();
	assert_true(cn_desk_arm(desk)); /* what waits for us is no reason to stay awake */
	cn_desk_disarm(desk, true);
}

/* ---- events ---- */

static void give(struct cn_fake_client *c, uint16_t type, uint32_t len)
{
	void *p = cn_desk_api.event_claim(c->c, type, len);

	if (p != NULL) {
		memset(p, 0x5a, len);
		cn_desk_api.event_commit(c->c);
	}
}

static void event_commit__client_still_attaches__no_byte(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();
	char byte;

	give(c, 1, 100);
	(void)poll_desk();
	assert_int_equal(recv(c->peer, &byte, 1, MSG_DONTWAIT), -1);
}

static void event_commit__resting_client__one_byte_for_all(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();
	char byte[4];

	c->c->shared->deliver.armed = 1;
	for (uint16_t i = 1; i <= 3; i++) {
		give(c, i, 100);
	}
	assert_int_equal(cn_fake_client_take(c), 0); /* not shown yet */
	assert_true(poll_desk() != 0);
	assert_int_equal(recv(c->peer, byte, sizeof byte, MSG_DONTWAIT), 1);
	for (uint16_t i = 1; i <= 3; i++) {
		assert_int_equal(cn_fake_client_take(c), i);
	}
	assert_int_equal(page.stats.bells, 1);
}

static void slow_client__takes_nothing__slows_then_cut(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *c = attach();
	cn_ns begin;

	while (page.stats.backlog_peak < BACKLOG / 2 + (1u << 20)) {
		assert_true(cn_desk_ready(desk));
		give(c, 9, 100000);
		(void)poll_desk();
	}
	assert_true(cn_desk_slow(desk) > 0);
	assert_true(page.stats.backlog > BACKLOG / 2);
	assert_int_equal(cn_desk_deadline(desk), now + CN_MS(1));
	begin = now;
	while (seen(CN_DESK_EVT_CUT, &it) == 0) {
		now += CN_MS(10);
		(void)poll_desk();
	}
	assert_true(now - begin >= PATIENCE - CN_MS(10) && now - begin <= PATIENCE + CN_MS(20));
	assert_int_equal(it.why, CN_DESK_CUT_SLOW);
	assert_true(it.backlog > BACKLOG / 2);
	(void)poll_desk();
	assert_int_equal(cn_desk_slow(desk), 0);
	assert_int_equal(page.stats.backlog, 0);
	assert_null(cn_desk_api.event_claim(c->c, 1, 1));
	command(CN_DESK_CMD_GONE, c->c, 0);
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_RELEASED, &it), 1);
	for (unsigned i = 0; i < 50; i++) {
		(void)poll_desk();
	}
	assert_true(seen(CN_DESK_EVT_CHUNK, &it) > 0); /* memory goes back */
}

/* A client for whom there is always more takes an event of 10,000 bytes each `pause`, for five
 * times the patience. True: it still may. */
static bool bears_with(cn_ns pause)
{
	struct cn_fake_client *c = attach();

	for (cn_ns end = now + 5 * PATIENCE; now < end && page.stats.cut_slow == 0; now += pause) {
		while (page.stats.cut_slow == 0 && cn_desk_slow(desk) < CN_SLOW_ALL / 2) {
			give(c, 9, 10000);
			(void)poll_desk();
		}
		assert_int_equal(cn_fake_client_take(c), 9);
		(void)poll_desk();
	}
	return page.stats.cut_slow == 0;
}

static void slow_client__takes_steadily__slows_and_is_never_cut(void **state)
{
	(void)state;
	assert_true(bears_with(CN_MS(1)));
	assert_true(page.stats.slowed != 0);
}

static void slow_client__trickles__cut_all_the_same(void **state)
{
	(void)state;
	assert_false(bears_with(CN_MS(9)));
}

static void slow_client__more_slow_near_the_bound__monotone(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();
	uint32_t last = 0;

	while (page.stats.backlog_peak < BACKLOG / 4 * 3 - 200000) {
		give(c, 9, 100000);
		(void)poll_desk();
		assert_true(cn_desk_slow(desk) >= last);
		last = cn_desk_slow(desk);
	}
	/* It still moves. */
	assert_true(last > CN_SLOW_ALL / 2 && last < CN_SLOW_ALL);
	while (page.stats.cut_backlog == 0) {
		give(c, 9, 100000);
		(void)poll_desk();
	}
	assert_true(page.stats.backlog_peak <= BACKLOG + 110000);
}

static void limits__without_patience__cut_at_the_bound(void **state)
{
	(void)state;
	struct cn_desk_item limits = {
		.kind = CN_DESK_CMD_LIMITS, .backlog = 1u << 20, .patience_ms = 0};
	struct cn_fake_client *c = attach();

	cn_desk_command(desk, &limits);
	while (page.stats.cut_backlog == 0) {
		give(c, 9, 100000);
		(void)poll_desk();
		assert_int_equal(cn_desk_slow(desk), 0);
	}
	assert_true(page.stats.backlog_peak <= (1u << 20) + 110000);
}

static void ready__no_chunks_come__waits_then_the_slowest_pays(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *a = attach();
	struct cn_fake_client *b = attach();

	/* Nobody answers what the desk wants now. */
	while (cn_desk_ready(desk)) {
		give(a, 9, 100000);
		give(b, 9, page.stats.buffered == 0 ? 100000 : 50000);
		(void)cn_desk_poll(desk, now);
	}
	command(CN_DESK_CMD_STARVED, NULL, 1000);
	(void)cn_desk_poll(desk, now);
	assert_int_equal(seen(CN_DESK_EVT_CUT, &it), 1);
	assert_ptr_equal(it.client, a->c);
	assert_int_equal(it.why, CN_DESK_CUT_MEMORY);
	assert_true(cn_desk_ready(desk));
	(void)b;
}

static void reply__events_before_it__found_at_once(void **state)
{
	struct cn_fake_client *all[] = {attach(), attach()};

	(void)state;
	(void)poll_desk();
	for (unsigned i = 0; i < 2; i++) {
		memcpy(cn_desk_api.event_claim(all[i]->c, 3, 4), "abcd", 4);
		cn_desk_api.event_commit(all[i]->c);
		assert_int_equal(cn_fake_client_take(all[i]), 0);
	}
	cn_desk_api.reply(all[0]->c, 1, NULL, 0);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(cn_fake_client_take(all[i]), 3);
	}
}

static void event_claim__no_chunk_at_all__cut(void **state)
{
	(void)state;
	struct cn_fake_client *c = attach();

	while (page.stats.cut_memory == 0) {
		give(c, 9, 1u << 20);
	}
	assert_null(cn_desk_api.event_claim(c->c, 9, 10));
}

static void event_claim__client_lies__cut(void **state)
{
	(void)state;
	struct cn_desk_item it;
	struct cn_fake_client *c = attach();

	c->c->shared->deliver.released = 5;
	while (page.stats.cut_protocol == 0) {
		give(c, 9, 1u << 19);
	}
	(void)poll_desk();
	assert_int_equal(seen(CN_DESK_EVT_CUT, &it), 1);
	assert_int_equal(it.why, CN_DESK_CUT_PROTOCOL);
}

static void gate__set__in_the_page(void **state)
{
	(void)state;
	cn_desk_gate(desk, CN_GATE_SYNC);
	assert_int_equal(page.gate, CN_GATE_SYNC);
	cn_desk_gate(desk, CN_GATE_OPEN);
	assert_int_equal(page.gate, CN_GATE_OPEN);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(open__bad_settings__refused),
		T(open_client__taken_or_refused__told),
		T(client_gone__requests_left__sent_before_farewells_and_closing),
		T(client_gone__while_its_message_is_half_sent__waits_for_it),
		T(client_gone__another_always_has_a_message__ends_all_the_same),
		T(event__no_room__sent_later_in_order),
		T(command__unknown__asserts),
		T(reply__ahead_of_what_waits__in_the_slot),
		T(next__clients_in_turn__by_bytes_after_the_port),
		T(poll__message_in_the_port__is_work_until_it_is_counted),
		T(next__nothing_to_send_at_its_turn__dropped),
		T(next_marked__messages_before_and_after_the_mark__only_the_earlier),
		T(park__idle_for_its_time__rings_and_is_polled_again),
		T(poll__many_parked_and_no_sleep__found_by_the_doorbell),
		T(arm__hot_client_commits__rings_or_keeps_awake),
		T(event_commit__client_still_attaches__no_byte),
		T(event_commit__resting_client__one_byte_for_all),
		T(slow_client__takes_nothing__slows_then_cut),
		T(slow_client__takes_steadily__slows_and_is_never_cut),
		T(slow_client__trickles__cut_all_the_same),
		T(slow_client__more_slow_near_the_bound__monotone),
		T(limits__without_patience__cut_at_the_bound),
		T(ready__no_chunks_come__waits_then_the_slowest_pays),
		T(reply__events_before_it__found_at_once),
		T(event_claim__no_chunk_at_all__cut),
		T(event_claim__client_lies__cut),
		T(gate__set__in_the_page),
	};

	return cmocka_run_group_tests_name("desk", tests, NULL, NULL);
}
