/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The client's connection and its dispatch loop against a daemon that the test plays, in one
 * thread.
 */
#include "ipc-shm/client/dispatch.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/conn_state.h"
#include "rings/base/clock.h"
#include "rings/wake/bell.h"

#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** The daemon's side. */
static struct {
	int fd;
	struct cn_shm_map map[CN_ATTACH_DOORBELL];
	struct cn_shared *shared;
	struct cn_spsc_var_prod deliver;
	struct cn_spsc_var_cons submit;
	struct cn_wake doorbell;
	uint64_t cursor;
	uint32_t n_given;
	uint32_t replies[CN_SHARED_PLANES];
	unsigned bells;
} d;

static struct cn_ipc_page page;
static struct cn_conn *conn;
static unsigned n_seen;
static uint16_t seen[64];
static bool quiet; /**< what comes is not kept */
static cs_error_t answer;
static void (*hook)(void);
static bool no_memory;

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);

void *__wrap_malloc(size_t size)
{
	return no_memory ? NULL : __real_malloc(size);
}

static void map_one(unsigned i, size_t size, bool twice)
{
	struct cn_shm shm;

	assert_int_equal(cn_shm_create("test", size, CN_HUGEPAGES_NO, &shm), 0);
	assert_int_equal(
		twice ? cn_shm_map_twice(&shm, true, &d.map[i]) : cn_shm_map(&shm, true, &d.map[i]),
		0);
	assert_int_equal(twice ? cn_shm_map_twice(&shm, true, &conn->map[i])
			       : cn_shm_map(&shm, true, &conn->map[i]),
		0);
	cn_shm_close(&shm);
}

static int setup(void **state)
{
	int sock[2];

	(void)state;
	memset(&d, 0, sizeof d);
	memset(&page, 0, sizeof page);
	n_seen = 0;
	quiet = false;
	answer = CS_OK;
	hook = NULL;
	conn = cn_conn_alloc();
	assert_non_null(conn);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sock), 0);
	map_one(CN_ATTACH_SHARED, CN_SHARED_SIZE, false);
	map_one(CN_ATTACH_SUBMIT, CN_SHARED_RING, true);
	map_one(CN_ATTACH_DELIVER, CN_SHARED_RING, true);
	d.fd = sock[0];
	d.shared = d.map[CN_ATTACH_SHARED].base;
	cn_bell_init(&d.shared->deliver.armed);
	assert_int_equal(send(d.fd, "", 1, 0), 1);
	d.bells = 1;
	assert_int_equal(cn_wake_open(&d.doorbell, &d.shared->submit.armed), 0);
	cn_spsc_var_prod_init(
		&d.deliver, &d.shared->deliver, d.map[CN_ATTACH_DELIVER].base, CN_SHARED_RING);
	cn_spsc_var_cons_init(
		&d.submit, &d.shared->submit, d.map[CN_ATTACH_SUBMIT].base, CN_SHARED_RING);
	conn->fd = sock[1];
	conn->shared = conn->map[CN_ATTACH_SHARED].base;
	conn->page = &page;
	cn_spsc_var_prod_init(&conn->common->submit, &conn->shared->submit,
		conn->map[CN_ATTACH_SUBMIT].base, CN_SHARED_RING);
	cn_spsc_var_cons_init(&conn->common->deliver, &conn->shared->deliver,
		conn->map[CN_ATTACH_DELIVER].base, CN_SHARED_RING);
	cn_wake_adopt(&conn->doorbell, &conn->shared->submit.armed, dup(d.doorbell.fd));
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_conn_free(conn);
	cn_conn_free(NULL);
	cn_wake_close(&d.doorbell);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&d.map[i]);
	}
	if (d.fd >= 0) {
		(void)close(d.fd);
	}
	return 0;
}

/* The daemon gives an event, and rings as it must. */
static void give(uint16_t type)
{
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&d.deliver, 16, &p), 0);
	memset(p, type, 16);
	cn_spsc_var_commit(&d.deliver, 16, type, 0);
	d.n_given++;
	if (cn_bell_ring(&d.shared->deliver.armed, cn_spsc_var_publish(&d.deliver))) {
		assert_int_equal(send(d.fd, "", 1, 0), 1);
		d.bells++;
	}
}

static bool readable(void)
{
	struct pollfd p = {.fd = cn_dispatch_fd(conn), .events = POLLIN};

	return poll(&p, 1, 0) == 1;
}

static cs_error_t on_event(void *env, const struct cn_dispatch_event *ev)
{
	assert_ptr_equal(env, &d);
	assert_int_equal(ev->len, 16);
	assert_int_equal((uintptr_t)ev->body % 8, 0);
	assert_int_equal(((uint8_t *)ev->body)[15], ev->type);
	((uint8_t *)ev->body)[15] = 0; /* allowed */
	if (!quiet) {
		seen[n_seen++] = ev->type;
	}
	if (hook != NULL) {
		void (*h)(void) = hook;
		hook = NULL;
		h();
	}
	return answer;
}

static cs_error_t dispatch(cs_dispatch_flags_t flags)
{
	return cn_dispatch(conn, flags, on_event, &d);
}

static void dispatch__nothing_there__by_flag(void **state)
{
	(void)state;
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_ERR_TRY_AGAIN);
	assert_int_equal(dispatch((cs_dispatch_flags_t)0), CS_ERR_INVALID_PARAM);
	assert_int_equal(dispatch((cs_dispatch_flags_t)5), CS_ERR_INVALID_PARAM);
	assert_false(readable());
}

static void dispatch__some_there__readable_until_the_last(void **state)
{
	(void)state;
	for (uint16_t i = 1; i <= 4; i++) {
		give(i);
	}
	assert_int_equal(d.bells, 1);
	assert_true(readable());
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(n_seen, 1);
	assert_true(readable());
	assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_OK);
	assert_int_equal(n_seen, 2);
	assert_true(readable());
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(n_seen, 4);
	assert_false(readable());
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	give(9);
	assert_true(readable());
	assert_int_equal(d.bells, 2);
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_false(readable());
}

static void dispatch__descriptor_not_asked_for__one_bell_until_a_wait(void **state)
{
	(void)state;
	for (uint16_t i = 1; i <= 4; i++) {
		give(i);
		assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
		assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	}
	assert_int_equal(n_seen, 4);
	assert_int_equal(d.bells, 1);
	assert_false(readable()); /* right from the moment that it is asked for */
	give(5);
	assert_true(readable());
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_false(readable());
	assert_int_equal(d.bells, 2);
}

static void give_more(void)
{
	give(50);
}

static void dispatch__event_comes_while_a_callback_runs__taken_or_readable(void **state)
{
	(void)state;
	give(1);
	hook = give_more;
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(n_seen, 1);
	assert_true(readable());
	hook = give_more;
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(n_seen, 3);
	assert_false(readable());
}

static void dispatch_inside(void)
{
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	/* Only the third event takes room, neither this one nor the outer one. */
	assert_true(cn_spsc_var_room(&d.deliver) >= CN_SHARED_RING - CN_SPSC_VAR_BYTES(16));
}

static void dispatch__inside_a_callback__order_kept_and_room_given_back(void **state)
{
	(void)state;
	give(1);
	give(2);
	give(3);
	hook = dispatch_inside;
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(n_seen, 3);
	for (uint16_t i = 0; i < 3; i++) {
		assert_int_equal(seen[i], i + 1);
	}
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	assert_false(readable());
}

static void dispatch__library_says_no__ends_with_it(void **state)
{
	(void)state;
	give(1);
	give(2);
	answer = CS_ERR_NO_MEMORY;
	assert_int_equal(dispatch(CS_DISPATCH_BLOCKING), CS_ERR_NO_MEMORY);
	assert_int_equal(n_seen, 1);
	assert_true(readable());
}

static cs_error_t collect(struct cn_assembly_table *table, struct cn_dispatch_event *ev)
{
	assert_ptr_equal(table, &conn->common->assemblies);
	/* Nobody else can take the next one meanwhile. */
	assert_int_equal(cn_lock_try(&conn->common->dispatch_lock), -EBUSY);
	assert_null(ev->whole);
	return ev->type == 3 ? CS_ERR_NO_MEMORY : CS_OK;
}

static void collect__each_event__in_order_and_before_it_is_dealt_with(void **state)
{
	(void)state;
	cn_dispatch_collect(conn, collect);
	for (uint16_t i = 1; i <= 4; i++) {
		give(i);
	}
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_ERR_NO_MEMORY);
	assert_int_equal(n_seen, 2);
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(n_seen, 3);
	assert_int_equal(seen[2], 4);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	assert_false(readable());
}

static void shut_inside(void)
{
	cn_conn_shut(conn);
}

static void dispatch__shut_in_a_callback__bad_handle(void **state)
{
	(void)state;
	give(1);
	give(2);
	hook = shut_inside;
	assert_int_equal(dispatch(CS_DISPATCH_BLOCKING), CS_ERR_BAD_HANDLE);
	assert_int_equal(n_seen, 1);
	assert_true(cn_conn_is_shut(conn));
}

static void dispatch__daemon_gone__rest_of_the_events_then_library(void **state)
{
	(void)state;
	give(1);
	give(2);
	(void)close(d.fd);
	d.fd = -1;
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_ERR_LIBRARY);
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_ERR_LIBRARY);
	assert_true(cn_conn_is_dead(conn, false));
}

static void dispatch__socket_closed_beside_a_heartbeat__library(void **state)
{
	const int fd = cn_dispatch_fd(conn); /* this reads the bell's byte, so no recv() fails */
	bool is_fresh = false;

	(void)state;
	conn->fd = dup(fd);
	(void)close(conn->fd);
	/* A call that spins outlasts every heartbeat. A busy host makes it outlast only some. */
	for (int i = 0; i < 50 && !is_fresh; i++) {
		page.heartbeat_ns = cn_clock_read(CLOCK_MONOTONIC_COARSE) + CN_MS(10);
		assert_int_equal(dispatch(CS_DISPATCH_BLOCKING), CS_ERR_LIBRARY);
		is_fresh = cn_clock_read(CLOCK_MONOTONIC_COARSE) <= page.heartbeat_ns;
	}
	conn->fd = fd;
	assert_true(is_fresh);
}

/* An edge-triggered loop hears of the hang-up once, and asks once. */
static void dispatch__daemon_gone_a_moment_after_it_was_there__library(void **state)
{
	(void)state;
	(void)cn_dispatch_fd(conn);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	}
	(void)close(d.fd);
	d.fd = -1;
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_ERR_LIBRARY);
}

static void give_long(uint32_t len)
{
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&d.deliver, len, &p), 0);
	memset(p, 9, len);
	cn_spsc_var_commit(&d.deliver, len, 9, 0);
	(void)cn_spsc_var_publish(&d.deliver);
}

static cs_error_t on_long_event(void *env, const struct cn_dispatch_event *ev)
{
	const uint8_t *body = ev->body;

	assert_null(env);
	assert_int_equal((uintptr_t)body % 8, 0);
	assert_int_equal(body[0], 9);
	assert_int_equal(body[ev->len - 1], 9);
	n_seen++;
	return CS_OK;
}

static void dispatch__no_memory_for_a_long_event__stays_for_later(void **state)
{
	(void)state;
	give_long(100);
	give_long(20000);
	give_long(10000);
	no_memory = true;
	assert_int_equal(cn_dispatch(conn, CS_DISPATCH_ALL, on_long_event, NULL), CS_ERR_NO_MEMORY);
	assert_int_equal(n_seen, 1);
	no_memory = false;
	assert_int_equal(cn_dispatch(conn, CS_DISPATCH_ALL, on_long_event, NULL), CS_OK);
	assert_int_equal(n_seen, 3);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
}

static void dispatch__broken_ring__library(void **state)
{
	(void)state;
	d.shared->deliver.published = 12345; /* no event ends there */
	assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_ERR_LIBRARY);
}

static void give_until_half_full(void)
{
	while (cn_spsc_var_room(&d.deliver) >= CN_SHARED_RING / 2) {
		give((uint16_t)(d.n_given % 60 + 1));
	}
}

static void aside__ring_half_full__moved_out_and_served_first(void **state)
{
	(void)state;
	uint32_t n;

	give(1);
	assert_true(cn_aside_relieve(conn) > 100000000); /* no hurry */
	assert_true(cn_list_empty(&conn->aside));
	give_until_half_full();
	n = d.n_given;
	assert_true(cn_aside_relieve(conn) <= 1000000);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	give(2);
	assert_true(readable());
	quiet = true;
	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
		assert_true(readable());
	}
	assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_OK);
	assert_false(readable());
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	/* What is aside at the end goes with the connection. */
	give_until_half_full();
	(void)cn_aside_relieve(conn);
	assert_false(cn_list_empty(&conn->aside));
}

static void fill_inside(void)
{
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	give_until_half_full();
	(void)cn_aside_relieve(conn);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
}

/* A callback may send for long, and what comes back must find room. */
static void aside__inside_a_callback__all_room_given_back(void **state)
{
	(void)state;
	give(7);
	hook = fill_inside;
	assert_int_equal(dispatch(CS_DISPATCH_ONE), CS_OK);
	assert_null(hook);
	assert_int_equal(seen[0], 7);
	quiet = true;
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	assert_false(readable());
}

/* ---- requests ---- */

static uint16_t taken(char *ret, size_t cap)
{
	struct cn_spsc_var_rec rec = {0};

	if (cn_spsc_var_next(&d.submit, &d.cursor, &rec) != 1) {
		return 0;
	}
	memset(ret, 0, cap);
	memcpy(ret, rec.data, CN_MIN((size_t)rec.len, cap - 1));
	cn_spsc_var_release(&d.submit, d.cursor);
	return rec.type;
}

static void post__pieces__one_record_and_a_ring(void **state)
{
	(void)state;
	char a[] = "one ";
	char b[] = "record";
	struct iovec iov[3] = {{a, 4}, {NULL, 0}, {b, 6}};
	struct cn_conn_req r = {.type = 5, .flags = 2, .iov = iov, .n_iov = 3, .len = 10};
	struct pollfd p = {.fd = d.doorbell.fd, .events = POLLIN};
	char got[32];

	cn_wake_arm(&d.doorbell);
	assert_int_equal(cn_conn_post(conn, &r), CS_OK);
	assert_int_equal(poll(&p, 1, 0), 1);
	assert_int_equal(taken(got, sizeof got), 5);
	assert_string_equal(got, "one record");
}

static void post__full_or_too_large__told(void **state)
{
	(void)state;
	static char block[1 << 20];
	struct iovec iov = {block, sizeof block};
	struct cn_conn_req r = {.type = 5, .iov = &iov, .n_iov = 1, .len = sizeof block};

	assert_int_equal(cn_conn_post(conn, &r), CS_OK);
	assert_int_equal(cn_conn_post(conn, &r), CS_ERR_TRY_AGAIN);
	r.len = 1u << 22;
	assert_int_equal(cn_conn_post(conn, &r), CS_ERR_TOO_BIG);
	cn_conn_shut(conn);
	r.len = 0;
	r.n_iov = 0;
	assert_int_equal(cn_conn_post(conn, &r), CS_ERR_BAD_HANDLE);
}

/* A program that tries again and does not dispatch must not hold up the ring that it waits for. */
static void post__full_and_events_wait__moved_out(void **state)
{
	(void)state;
	static char block[1 << 20];
	struct iovec iov = {block, sizeof block};
	struct cn_conn_req r = {.type = 5, .iov = &iov, .n_iov = 1, .len = sizeof block};

	give_until_half_full();
	assert_int_equal(cn_conn_post(conn, &r), CS_OK);
	assert_true(cn_list_empty(&conn->aside));
	assert_int_equal(cn_conn_post(conn, &r), CS_ERR_TRY_AGAIN);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
	assert_true(readable());
}

static void call__answered__body_and_error(void **state)
{
	(void)state;
	struct cn_conn_req r = {.type = 4};
	char body[16] = "";
	struct cn_reply_buf buf = {.data = body, .cap = sizeof body};
	char got[8];

	/* The answer is there before it is waited for. */
	cn_reply_post(&d.shared->reply[CN_SHARED_DATA], &d.shared->sleeping[CN_SHARED_DATA].word,
		&d.replies[CN_SHARED_DATA], CN_CS_EXIST, "body", 4);
	assert_int_equal(cn_conn_call(conn, &r, &buf), CS_ERR_EXIST);
	assert_string_equal(body, "body");
	assert_int_equal(taken(got, sizeof got), 4);
}

static void ask__answered_by_the_other_plane__over_the_socket(void **state)
{
	(void)state;
	struct cn_ask_hdr hdr;
	char got[8] = "";

	cn_reply_post(&d.shared->reply[CN_SHARED_CONTROL],
		&d.shared->sleeping[CN_SHARED_CONTROL].word, &d.replies[CN_SHARED_CONTROL],
		CN_CS_OK, NULL, 0);
	assert_int_equal(cn_conn_ask(conn, 3, "hello", 5, NULL), CS_OK);
	assert_int_equal(recv(d.fd, &hdr, sizeof hdr, 0), sizeof hdr);
	assert_int_equal(hdr.type, 3);
	assert_int_equal(hdr.len, 5);
	assert_int_equal(recv(d.fd, got, 5, 0), 5);
	assert_string_equal(got, "hello");
	assert_false(readable());
}

static void call__daemon_gone__library_for_good(void **state)
{
	(void)state;
	struct cn_conn_req r = {.type = 4};

	(void)close(d.fd);
	d.fd = -1;
	assert_int_equal(cn_conn_call(conn, &r, NULL), CS_ERR_LIBRARY);
	assert_int_equal(cn_conn_post(conn, &r), CS_ERR_LIBRARY);
	assert_int_equal(cn_conn_ask(conn, 1, "", 0, NULL), CS_ERR_LIBRARY);
}

/* ---- cancellation ---- */

static void cancelled_in_post(void)
{
	struct cn_conn_req r = {.type = 5};

	cn_wake_arm(&d.doorbell);
	assert_int_equal(cn_conn_post(conn, &r), CS_OK);
}

static void cancelled_in_call(void)
{
	struct cn_conn_req r = {.type = 4};

	cn_reply_post(&d.shared->reply[CN_SHARED_DATA], &d.shared->sleeping[CN_SHARED_DATA].word,
		&d.replies[CN_SHARED_DATA], CN_CS_OK, NULL, 0);
	assert_int_equal(cn_conn_call(conn, &r, NULL), CS_OK);
}

static void cancelled_in_ask(void)
{
	cn_reply_post(&d.shared->reply[CN_SHARED_CONTROL],
		&d.shared->sleeping[CN_SHARED_CONTROL].word, &d.replies[CN_SHARED_CONTROL],
		CN_CS_OK, NULL, 0);
	assert_int_equal(cn_conn_ask(conn, 3, "", 0, NULL), CS_OK);
}

static void cancelled_in_fd(void)
{
	assert_int_equal(cn_dispatch_fd(conn), conn->fd); /* takes the bell's byte */
}

static void cancelled_in_dispatch(void)
{
	assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
}

static void *cancelled(void *arg)
{
	void (*const *call)(void) = arg;

	(void)pthread_cancel(pthread_self()); /* takes effect at the first point that lets it */
	(*call)();
	pthread_testcancel();
	return NULL;
}

/* A thread ends in a call, and leaves the connection usable. */
static void cancel_in(void (*call)(void))
{
	struct cn_conn_common *s = conn->common;
	struct cn_lock *locks[] = {&s->call_lock, &s->submit_lock, &s->dispatch_lock};
	pthread_t thread;
	void *ret;

	assert_int_equal(pthread_create(&thread, NULL, cancelled, &call), 0);
	assert_int_equal(pthread_join(thread, &ret), 0);
	assert_ptr_equal(ret, PTHREAD_CANCELED);
	for (unsigned i = 0; i < CN_ARRAY_LEN(locks); i++) {
		assert_int_equal(cn_lock_try(locks[i]), 0);
		cn_lock_release(locks[i]);
	}
}

static void requests__thread_cancelled__lock_given_back(void **state)
{
	(void)state;
	cancel_in(cancelled_in_post);
	cancel_in(cancelled_in_call);
	cancel_in(cancelled_in_ask);
}

static void dispatch__thread_cancelled__lock_given_back(void **state)
{
	(void)state;
	cancel_in(cancelled_in_fd);
	give(1); /* rings again: there is a byte to take */
	cancel_in(cancelled_in_dispatch);
	assert_int_equal(n_seen, 1);
}

static cs_error_t never_back(void *env, const struct cn_dispatch_event *ev)
{
	(void)env;
	(void)ev;
	n_seen++;
	pthread_testcancel();
	return CS_OK;
}

static void cancelled_in_callback(void)
{
	assert_int_equal(cn_dispatch(conn, CS_DISPATCH_ALL, never_back, NULL), CS_OK);
}

/* Its memory, which a sanitizer would miss, is freed, and the other events are there. */
static void dispatch__thread_cancelled_in_a_callback__others_go_on(void **state)
{
	(void)state;
	give_long(20000);
	give_long(20000);
	cancel_in(cancelled_in_callback);
	assert_int_equal(n_seen, 1);
	assert_int_equal(cn_dispatch(conn, CS_DISPATCH_ALL, on_long_event, NULL), CS_OK);
	assert_int_equal(n_seen, 2);
	assert_int_equal(cn_spsc_var_room(&d.deliver), CN_SHARED_RING);
}

static void gate__page_or_none__what_it_says_or_open(void **state)
{
	(void)state;
	assert_int_equal(cn_conn_gate(conn), CN_GATE_OPEN);
	page.gate = CN_GATE_SYNC;
	assert_int_equal(cn_conn_gate(conn), CN_GATE_SYNC);
	conn->page = NULL;
	assert_int_equal(cn_conn_gate(conn), CN_GATE_OPEN);
}

static void open__no_daemon__library(void **state)
{
	(void)state;
	struct cn_conn *c = NULL;

	assert_int_equal(setenv(CN_ATTACH_DIR_ENV, "/nonexistent", 1), 0);
	assert_int_equal(cn_conn_open(CN_SERVICE_CPG, &c), CS_ERR_LIBRARY);
	assert_null(c);
}

/* ---- a process that dies in a call ---- */

static enum { SURVIVES, DIES_BEFORE_SEND, DIES_AFTER_SEND } fate;

int __real_sendmmsg(int fd, struct mmsghdr *msgs, unsigned n, int flags);
int __wrap_sendmmsg(int fd, struct mmsghdr *msgs, unsigned n, int flags);

int __wrap_sendmmsg(int fd, struct mmsghdr *msgs, unsigned n, int flags)
{
	int sent = fate == DIES_BEFORE_SEND ? 0 : __real_sendmmsg(fd, msgs, n, flags);

	if (fate != SURVIVES) {
		_exit(0);
	}
	return sent;
}

static void answer_ask(enum cn_cs error)
{
	struct pollfd p = {.fd = d.fd, .events = POLLIN};
	struct cn_ask_hdr hdr;

	assert_int_equal(poll(&p, 1, 20000), 1);
	assert_int_equal(recv(d.fd, &hdr, sizeof hdr, 0), sizeof hdr);
	assert_int_equal(poll(&p, 1, 50), 0); /* one at a time */
	cn_reply_post(&d.shared->reply[CN_SHARED_CONTROL],
		&d.shared->sleeping[CN_SHARED_CONTROL].word, &d.replies[CN_SHARED_CONTROL], error,
		NULL, 0);
}

static void ask__caller_died__next_one_gets_its_own_answer(void **state)
{
	(void)state;
	(void)alarm(60);
	for (unsigned sent = 0; sent < 2; sent++) {
		pid_t pid = fork();
		int status = -1;

		if (pid == 0) {
			fate = sent ? DIES_AFTER_SEND : DIES_BEFORE_SEND;
			_exit((int)cn_conn_ask(conn, 3, "", 0, NULL));
		}
		assert_int_equal(waitpid(pid, &status, 0), pid);
		assert_int_equal(status, 0);
		pid = fork();
		if (pid == 0) {
			(void)alarm(20);
			_exit((int)cn_conn_ask(conn, 3, "", 0, NULL));
		}
		if (sent) {
			answer_ask(CN_CS_EXIST);
		}
		answer_ask(CN_CS_OK);
		assert_int_equal(waitpid(pid, &status, 0), pid);
		assert_int_equal(WEXITSTATUS(status), CS_OK);
	}
	(void)alarm(0);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(dispatch__nothing_there__by_flag),
		T(dispatch__some_there__readable_until_the_last),
		T(dispatch__descriptor_not_asked_for__one_bell_until_a_wait),
		T(dispatch__event_comes_while_a_callback_runs__taken_or_readable),
		T(dispatch__inside_a_callback__order_kept_and_room_given_back),
		T(dispatch__library_says_no__ends_with_it),
		T(collect__each_event__in_order_and_before_it_is_dealt_with),
		T(dispatch__shut_in_a_callback__bad_handle),
		T(dispatch__daemon_gone__rest_of_the_events_then_library),
		T(dispatch__daemon_gone_a_moment_after_it_was_there__library),
		T(dispatch__socket_closed_beside_a_heartbeat__library),
		T(dispatch__no_memory_for_a_long_event__stays_for_later),
		T(dispatch__broken_ring__library),
		T(aside__ring_half_full__moved_out_and_served_first),
		T(aside__inside_a_callback__all_room_given_back),
		T(post__pieces__one_record_and_a_ring),
		T(post__full_or_too_large__told),
		T(post__full_and_events_wait__moved_out),
		T(call__answered__body_and_error),
		T(ask__answered_by_the_other_plane__over_the_socket),
		T(call__daemon_gone__library_for_good),
		T(requests__thread_cancelled__lock_given_back),
		T(ask__caller_died__next_one_gets_its_own_answer),
		T(dispatch__thread_cancelled__lock_given_back),
		T(dispatch__thread_cancelled_in_a_callback__others_go_on),
		T(gate__page_or_none__what_it_says_or_open),
		T(open__no_daemon__library),
	};

	return cmocka_run_group_tests_name("dispatch", tests, NULL, NULL);
}
