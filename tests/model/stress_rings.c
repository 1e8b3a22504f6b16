/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rings and wake-ups between two real threads, as ThreadSanitizer wants to see them: every element
 * arrives once and in order, nobody sleeps over work. Also run without it. The sides of the client
 * ring are threads here because the sanitizer sees no race between processes.
 */
#include "rings/arena/shm.h"
#include "rings/base/assert.h"
#include "rings/ring/spsc.h"
#include "rings/ring/spsc_var.h"
#include "rings/wake/bell.h"
#include "rings/wake/wake.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
/* after those that it wants before it */
#include <cmocka.h>

#define N   100000u
#define CAP 4096u

/* What both threads of a test share. */
struct shared {
	struct cn_spsc *spsc;
	uint64_t armed __attribute__((aligned(2 * CN_CACHE_LINE)));
	struct cn_wake wake;
	struct cn_spsc_var_ctl ctl;
	struct cn_shm shm;
	struct cn_shm_map map;
	int sock[2]; /* daemon's end, client's end */
};

static struct shared sh;

/* state: capacity of the ring of fixed-size elements, or nothing */
static int setup(void **state)
{
	uint32_t cap = *state != NULL ? *(const uint32_t *)*state : 64;

	memset(&sh, 0, sizeof sh);
	sh.spsc = cn_spsc_init(aligned_alloc(CN_CACHE_LINE, cn_spsc_size(cap, sizeof(uint64_t))),
		cap, sizeof(uint64_t));
	assert_int_equal(cn_wake_open(&sh.wake, &sh.armed), 0);
	assert_int_equal(cn_shm_create("stress", CAP, CN_HUGEPAGES_NO, &sh.shm), 0);
	assert_int_equal(cn_shm_map_twice(&sh.shm, true, &sh.map), 0);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sh.sock), 0);
	cn_bell_init(&sh.ctl.armed);
	assert_int_equal(send(sh.sock[0], "", 1, 0), 1);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	free(sh.spsc);
	cn_wake_close(&sh.wake);
	cn_shm_unmap(&sh.map);
	cn_shm_close(&sh.shm);
	(void)close(sh.sock[0]);
	(void)close(sh.sock[1]);
	return 0;
}

/* Sends 1 to N in bursts of changing length, and wakes the consumer. */
static void *spsc_producer(void *arg)
{
	uint64_t next = 1;

	(void)arg;
	while (next <= N) {
		uint64_t burst[40];
		uint32_t n = (uint32_t)CN_MIN(1 + next % 40, N + 1 - next);
		for (uint32_t i = 0; i < n; i++) {
			burst[i] = next + i;
		}
		n = cn_spsc_enqueue(sh.spsc, burst, n);
		next += n;
		if (n == 0) {
			(void)sched_yield(); /* cannot fail */
		} else {
			(void)cn_wake_ring(&sh.wake); /* whether it slept is no matter */
		}
	}
	return NULL;
}

static void spsc__sleeping_consumer__all_in_order(void **state)
{
	(void)state;
	pthread_t thread;
	uint64_t want = 1;
	uint32_t n_sleeps = 0;

	assert_int_equal(pthread_create(&thread, NULL, spsc_producer, NULL), 0);
	while (want <= N) {
		uint64_t got[16];
		uint32_t n = cn_spsc_dequeue(sh.spsc, got, CN_ARRAY_LEN(got));
		for (uint32_t i = 0; i < n; i++) {
			assert_int_equal(got[i], want);
			want++;
		}
		if (n != 0) {
			continue;
		}
		cn_wake_arm(&sh.wake);
		if (cn_spsc_count(sh.spsc) != 0) {
			cn_wake_disarm(&sh.wake);
			continue;
		}
		struct pollfd p = {.fd = cn_wake_fd(&sh.wake), .events = POLLIN};
		assert_int_equal(poll(&p, 1, 20000), 1); /* else a wake-up was lost */
		(void)cn_wake_clear(&sh.wake);           /* poll has told already */
		n_sleeps++;
	}
	assert_int_equal(pthread_join(thread, NULL), 0);
	print_message("%u sleeps\n", n_sleeps);
}

static uint32_t len_of(uint32_t i)
{
	return (i * 37) % 300;
}

/* The daemon: records in batches, each published batch followed by the bell. */
static void *var_producer(void *arg)
{
	struct cn_spsc_var_prod p;
	uint32_t i = 0;

	(void)arg;
	cn_spsc_var_prod_init(&p, &sh.ctl, sh.map.base, CAP);
	while (i < N) {
		uint32_t batch = 1 + i % 7;
		bool stuck = false;
		for (uint32_t k = 0; k < batch && i < N && !stuck; k++) {
			uint8_t *room = NULL;
			int err = cn_spsc_var_claim(&p, len_of(i), &room);
			stuck = err == -EAGAIN;
			cn_assert(err == 0 || stuck);
			if (!stuck) {
				memset(room, (int)(i % 256), len_of(i));
				cn_spsc_var_commit(&p, len_of(i), (uint16_t)i, 0);
				i++;
			}
		}
		if (cn_bell_ring(&sh.ctl.armed, cn_spsc_var_publish(&p))) {
			cn_assert(send(sh.sock[0], "!", 1, MSG_DONTWAIT) == 1);
		}
		if (stuck) {
			(void)sched_yield(); /* cannot fail */
		}
	}
	return NULL;
}

/* The client's side of the ring, as the bell's surroundings. */
struct client {
	struct cn_spsc_var_cons cons;
	uint64_t cursor;
};

static bool more(void *env, uint64_t pos)
{
	return cn_spsc_var_pending(&((struct client *)env)->cons, pos) != 0;
}

static int take(void *env)
{
	char byte;

	(void)env;
	return recv(sh.sock[1], &byte, 1, 0) == 1 ? 0 : -ENOTCONN;
}

static bool readable(int timeout_ms)
{
	struct pollfd p = {.fd = sh.sock[1], .events = POLLIN};

	return poll(&p, 1, timeout_ms) == 1;
}

/* One event at a time, and back to poll after each: the descriptor must always tell the truth. */
static void spsc_var__polling_client__all_in_order(void **state)
{
	(void)state;
	static const struct cn_bell_ops ops = {.more = more, .take = take};
	struct client c = {.cursor = 0};
	pthread_t thread;

	cn_spsc_var_cons_init(&c.cons, &sh.ctl, sh.map.base, CAP);
	assert_int_equal(cn_bell_rest(&sh.ctl.armed, 0, &ops, &c), 0);
	assert_int_equal(pthread_create(&thread, NULL, var_producer, NULL), 0);
	for (uint32_t i = 0; i < N; i++) {
		struct cn_spsc_var_rec rec = {0};
		assert_true(readable(20000)); /* else a bell was lost */
		assert_int_equal(cn_spsc_var_next(&c.cons, &c.cursor, &rec), 1);
		assert_int_equal(rec.len, len_of(i));
		assert_int_equal(rec.type, (uint16_t)i);
		for (uint32_t k = 0; k < rec.len; k++) {
			assert_int_equal(rec.data[k], i % 256);
		}
		if (i % 5 == 0 || !more(&c, c.cursor)) {
			cn_spsc_var_release(&c.cons, c.cursor);
		}
		if (!more(&c, c.cursor)) {
			assert_true(cn_bell_rest(&sh.ctl.armed, c.cursor, &ops, &c) >= 0);
		}
	}
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_false(readable(0));
}

int main(void)
{
	static uint32_t large = 2048; /* begun anew whenever the consumer is quick */
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			spsc__sleeping_consumer__all_in_order, setup, teardown),
		{"spsc__begun_anew__all_in_order", spsc__sleeping_consumer__all_in_order, setup,
			teardown, &large},
		cmocka_unit_test_setup_teardown(
			spsc_var__polling_client__all_in_order, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
