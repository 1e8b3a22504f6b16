/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receivers that do not keep up: buffered, then they slow the ring, then they are cut off with a
 * reason. The ring of the tiny service stands still while the desk asks it to be slow.
 */
#include "tests/integration/ipc/ipc_world.h"

#include <corosync/cpg.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define MIB (1u << 20)
/** A patience that is to end. Who takes his events is not kept from it for so long [ms]. */
#define SHORT_MS 3000

/** A member of the group; sees numbered messages. */
struct member {
	cpg_handle_t h;
	uint32_t next;
	unsigned n_changes;
};

/** Sends numbered messages of mixed sizes. */
struct flood {
	cpg_handle_t h;
	uint64_t bytes; /**< to send */
	uint32_t size;  /**< of each, at most */
	uint32_t sent;
	pthread_t thread;
};

static void on_deliver(cpg_handle_t h, const struct cpg_name *group, uint32_t nodeid, uint32_t pid,
	void *msg, size_t len)
{
	struct member *m;
	void *ctx;
	uint32_t n;

	(void)group;
	(void)nodeid;
	(void)pid;
	assert_int_equal(cpg_context_get(h, &ctx), CS_OK);
	m = ctx;
	assert_true(len >= sizeof n);
	memcpy(&n, msg, sizeof n);
	assert_int_equal(n, m->next);
	for (size_t i = sizeof n; i < len; i += 97) {
		assert_int_equal(((uint8_t *)msg)[i], (uint8_t)(n + i));
	}
	m->next++;
}

static void on_change(cpg_handle_t h, const struct cpg_name *group,
	const struct cpg_address *members, size_t n_members, const struct cpg_address *left,
	size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	struct member *m;
	void *ctx;

	(void)group;
	(void)members;
	(void)n_members;
	(void)left;
	(void)n_left;
	(void)joined;
	(void)n_joined;
	assert_int_equal(cpg_context_get(h, &ctx), CS_OK);
	m = ctx;
	m->n_changes++;
}

static void join(struct member *m)
{
	cpg_model_v1_data_t model = {
		.model = CPG_MODEL_V1, .cpg_deliver_fn = on_deliver, .cpg_confchg_fn = on_change};
	struct cpg_name g = {.length = 5, .value = "crowd"};

	memset(m, 0, sizeof *m);
	assert_int_equal(
		cpg_model_initialize(&m->h, CPG_MODEL_V1, (cpg_model_data_t *)(void *)&model, m),
		CS_OK);
	assert_int_equal(cpg_join(m->h, &g), CS_OK);
	while (m->n_changes == 0) {
		assert_int_equal(cpg_dispatch(m->h, CS_DISPATCH_ONE), CS_OK);
	}
}

static void *send_flood(void *arg)
{
	struct flood *f = arg;
	uint8_t *buf = malloc(f->size);
	uint64_t sent = 0;

	assert_non_null(buf);
	while (sent < f->bytes) {
		uint32_t len = 4 + (f->sent * 2654435761u >> 3) % (f->size - 4);
		struct iovec iov = {.iov_base = buf, .iov_len = len};
		cs_error_t err;

		memcpy(buf, &f->sent, sizeof f->sent);
		for (size_t i = sizeof f->sent; i < len; i += 97) {
			buf[i] = (uint8_t)(f->sent + i);
		}
		do {
			err = cpg_mcast_joined(f->h, CPG_TYPE_AGREED, &iov, 1);
			if (err == CS_ERR_TRY_AGAIN) {
				(void)usleep(200);
			}
		} while (err == CS_ERR_TRY_AGAIN);
		assert_int_equal(err, CS_OK);
		sent += len;
		f->sent++;
	}
	free(buf);
	return NULL;
}

static uint64_t now_ms(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts);
	return (uint64_t)ts.tv_sec * 1000 + (uint64_t)ts.tv_nsec / 1000000;
}

static void start(struct flood *f, struct member *from, uint64_t bytes, uint32_t size)
{
	*f = (struct flood){.h = from->h, .bytes = bytes, .size = size};
	assert_int_equal(pthread_create(&f->thread, NULL, send_flood, f), 0);
}

/* Takes what is there until the flood has been seen whole. */
static void follow(struct member *m, struct flood *f)
{
	(void)pthread_join(f->thread, NULL);
	while (m->next < f->sent) {
		assert_int_equal(cpg_dispatch(m->h, CS_DISPATCH_ONE), CS_OK);
	}
}

static struct cn_ipc_world *crowd(struct member *m, unsigned n, uint64_t backlog, cn_ns patience)
{
	struct cn_ipc_world *w = cn_ipc_world_open(
		&(struct cn_ipc_world_conf){.backlog = backlog, .patience = patience});

	for (unsigned i = 0; i < n; i++) {
		join(&m[i]);
	}
	return w;
}

static void end(struct cn_ipc_world *w, struct member *m, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		assert_int_equal(cpg_finalize(m[i].h), CS_OK);
	}
	assert_true(cn_ipc_world_wait_clients(w, 0));
	cn_ipc_world_close(w);
}

static void receiver__sleeps_within_its_backlog__loses_nothing(void **state)
{
	(void)state;
	struct member m[2];
	struct cn_ipc_world *w = crowd(m, 2, 32 * MIB, CN_SEC(10));
	struct cn_ipc_stats s;
	struct flood f;

	/* The sender is the first; both sleep until all is sent. */
	start(&f, &m[0], 12 * MIB, 3000);
	(void)pthread_join(f.thread, NULL);
	do {
		cn_ipc_world_stats(w, &s);
	} while (s.messages < f.sent);
	assert_true(s.buffered > 1000);
	assert_true(s.backlog_peak > 8 * MIB && s.backlog_peak < 16 * MIB);
	for (int i = 0; i < 2; i++) {
		while (m[i].next < f.sent) {
			assert_int_equal(cpg_dispatch(m[i].h, CS_DISPATCH_ONE), CS_OK);
		}
	}
	cn_ipc_world_stats(w, &s);
	assert_int_equal(s.slowed, 0);
	assert_int_equal(s.cut_slow + s.cut_backlog + s.cut_memory + s.cut_protocol, 0);
	end(w, m, 2);
}

static void receiver__sleeps_beyond_it__slows_the_ring_and_loses_nothing(void **state)
{
	(void)state;
	struct member m[2];
	struct cn_ipc_world *w = crowd(m, 2, 8 * MIB, CN_SEC(10));
	struct cn_ipc_stats s;
	struct flood f;

	start(&f, &m[0], 30 * MIB, 40000);
	do {
		cn_ipc_world_stats(w, &s);
		assert_int_equal(cpg_dispatch(m[0].h, CS_DISPATCH_ALL), CS_OK);
	} while (s.slowed < 20);
	/* It stands still: the sender's ring is full, the backlog within its bound. */
	for (uint64_t until = now_ms() + 100; now_ms() < until;) {
		assert_int_equal(cpg_dispatch(m[0].h, CS_DISPATCH_ALL), CS_OK);
	}
	cn_ipc_world_stats(w, &s);
	assert_true(s.backlog_peak <= 10 * MIB);
	assert_true(s.messages < 30 * MIB / 40000 * 2);
	/* Both take now, in turns: the sender must not become the slow one. */
	for (bool done = false; !done;) {
		struct cn_ipc_stats before = s;
		assert_int_equal(cpg_dispatch(m[0].h, CS_DISPATCH_ALL), CS_OK);
		assert_int_equal(cpg_dispatch(m[1].h, CS_DISPATCH_ALL), CS_OK);
		cn_ipc_world_stats(w, &s);
		done = s.messages == before.messages && m[0].next == m[1].next &&
		       s.message_bytes >= 30ull * MIB;
	}
	follow(&m[0], &f);
	follow(&m[1], &f);
	cn_ipc_world_stats(w, &s);
	assert_int_equal(s.cut_slow + s.cut_backlog + s.cut_memory + s.cut_protocol, 0);
	end(w, m, 2);
}

static void sender__tries_again_and_never_dispatches__holds_nobody_up(void **state)
{
	(void)state;
	struct member m;
	struct cn_ipc_world *w = crowd(&m, 1, 8 * MIB, CN_MS(SHORT_MS));
	struct cn_ipc_stats s;
	struct flood f;

	start(&f, &m, 30 * MIB, 40000);
	follow(&m, &f);
	cn_ipc_world_stats(w, &s);
	assert_int_equal(s.cut_slow + s.cut_backlog + s.cut_memory + s.cut_protocol, 0);
	end(w, &m, 1);
}

static void sender__tries_again_at_a_closed_gate__events_go_out(void **state)
{
	(void)state;
	struct member m[2];
	struct cn_ipc_world *w = crowd(m, 2, 32 * MIB, CN_SEC(10));
	struct iovec iov = {0};
	struct cn_ipc_stats s;
	struct flood f;
	uint64_t until;

	start(&f, &m[0], 12 * MIB, 3000);
	(void)pthread_join(f.thread, NULL);
	do {
		cn_ipc_world_stats(w, &s);
	} while (s.messages < f.sent);
	cn_ipc_world_gate(w, true);
	until = now_ms() + 20000;
	do {
		for (int i = 0; i < 2; i++) {
			assert_int_equal(cpg_mcast_joined(m[i].h, CPG_TYPE_AGREED, &iov, 1),
				CS_ERR_TRY_AGAIN);
		}
		cn_ipc_world_stats(w, &s);
	} while (s.backlog != 0 && now_ms() < until);
	assert_int_equal(s.backlog, 0);
	cn_ipc_world_gate(w, false);
	for (int i = 0; i < 2; i++) {
		while (m[i].next < f.sent) {
			assert_int_equal(cpg_dispatch(m[i].h, CS_DISPATCH_ONE), CS_OK);
		}
	}
	end(w, m, 2);
}

static void receiver__never_takes_anything__cut_off_after_its_patience(void **state)
{
	(void)state;
	struct member m[3];
	struct cn_ipc_world *w = crowd(m, 3, 8 * MIB, CN_MS(SHORT_MS));
	struct cn_ipc_stats s;
	struct flood f;
	char line[256];

	start(&f, &m[0], 40 * MIB, 20000);
	do {
		assert_int_equal(cpg_dispatch(m[0].h, CS_DISPATCH_ALL), CS_OK);
		assert_int_equal(cpg_dispatch(m[1].h, CS_DISPATCH_ALL), CS_OK);
		cn_ipc_world_stats(w, &s);
	} while (s.cut_slow == 0);
	do {
		assert_int_equal(cpg_dispatch(m[0].h, CS_DISPATCH_ALL), CS_OK);
		assert_int_equal(cpg_dispatch(m[1].h, CS_DISPATCH_ALL), CS_OK);
		cn_ipc_world_stats(w, &s);
	} while (s.message_bytes < 40ull * MIB);
	follow(&m[0], &f);
	follow(&m[1], &f);
	assert_int_equal(m[0].n_changes, 4); /* three joins and the leave */
	assert_int_equal(cn_ipc_world_log(w, line, sizeof line), 1);
	assert_non_null(strstr(line, "read too slowly"));
	/* It finds out, with what was in its ring, and nothing hangs. */
	while (cpg_dispatch(m[2].h, CS_DISPATCH_ONE) == CS_OK) {
	}
	assert_int_equal(cpg_finalize(m[2].h), CS_ERR_LIBRARY);
	end(w, m, 2);
}

static void receiver__without_patience__cut_off_at_the_bound(void **state)
{
	(void)state;
	struct member m[2];
	struct cn_ipc_world *w = crowd(m, 2, 4 * MIB, CN_NEVER);
	uint8_t buf[5000];
	struct cn_ipc_stats s;

	/* Each message is taken before the next is sent: only the other one lags. */
	for (uint32_t n = 0; n < 2000; n++) {
		struct iovec iov = {.iov_base = buf, .iov_len = sizeof buf};

		memcpy(buf, &n, sizeof n);
		for (size_t i = sizeof n; i < sizeof buf; i += 97) {
			buf[i] = (uint8_t)(n + i);
		}
		assert_int_equal(cpg_mcast_joined(m[0].h, CPG_TYPE_AGREED, &iov, 1), CS_OK);
		while (m[0].next <= n) {
			assert_int_equal(cpg_dispatch(m[0].h, CS_DISPATCH_ONE), CS_OK);
		}
	}
	cn_ipc_world_stats(w, &s);
	assert_int_equal(s.cut_backlog, 1);
	assert_int_equal(s.slowed, 0);
	assert_true(s.backlog_peak < 4 * MIB + 8192);
	assert_int_equal(cpg_finalize(m[1].h), CS_ERR_LIBRARY);
	end(w, m, 1);
}

static void largest_events__in_the_backlog__whole_and_in_order(void **state)
{
	(void)state;
	struct member m[2];
	struct cn_ipc_world *w = crowd(m, 2, 64 * MIB, CN_SEC(10));
	struct cn_ipc_stats s;
	struct flood f;

	start(&f, &m[0], 30 * MIB, 1047552);
	(void)pthread_join(f.thread, NULL);
	do {
		cn_ipc_world_stats(w, &s);
	} while (s.messages < f.sent);
	assert_true(s.backlog_peak > 25 * MIB);
	for (int i = 0; i < 2; i++) {
		while (m[i].next < f.sent) {
			assert_int_equal(cpg_dispatch(m[i].h, CS_DISPATCH_ONE), CS_OK);
		}
	}
	end(w, m, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(receiver__sleeps_within_its_backlog__loses_nothing),
		cmocka_unit_test(receiver__sleeps_beyond_it__slows_the_ring_and_loses_nothing),
		cmocka_unit_test(sender__tries_again_and_never_dispatches__holds_nobody_up),
		cmocka_unit_test(sender__tries_again_at_a_closed_gate__events_go_out),
		cmocka_unit_test(receiver__never_takes_anything__cut_off_after_its_patience),
		cmocka_unit_test(receiver__without_patience__cut_off_at_the_bound),
		cmocka_unit_test(largest_events__in_the_backlog__whole_and_in_order),
	};

	return cmocka_run_group_tests_name("slow client", tests, NULL, NULL);
}
