/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA transport with its threads: a poll thread for all nodes, which is the test's own, and a
 * connection manager each. Connections and the queue pair for datagrams fail again and again, and
 * lists of nodes change, so that all kinds of notes cross while frames are sent. For
 * ThreadSanitizer above all. The fabric between the nodes is one thread's, so it has a lock here.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_open.h"
#include "dataplane/transport/rdma/rdma_page.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/rdma/rdma_thread.h"
#include "rings/base/stats_page.h"
#include "tests/unit/rdma/bed.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define NODES  3u
#define ROUNDS 25u
/** Whatever else the machine does. */
#define SECONDS 120

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct cn_verbs locked;

/* A call of the fabric under the lock: result, name, parameters, arguments. */
#define CALLS(X)                                                                              \
	X(int, event_get, (struct rdma_event_channel * a, struct rdma_cm_event * *b), (a, b)) \
	X(int, event_ack, (struct rdma_cm_event * a), (a))                                    \
	X(int, id_create,                                                                     \
		(struct rdma_event_channel * a, struct rdma_cm_id * *b, void *c,              \
			enum rdma_port_space d),                                              \
		(a, b, c, d))                                                                 \
	X(int, id_destroy, (struct rdma_cm_id * a), (a))                                      \
	X(int, bind, (struct rdma_cm_id * a, struct sockaddr * b), (a, b))                    \
	X(int, listen, (struct rdma_cm_id * a, int b), (a, b))                                \
	X(int, resolve_addr,                                                                  \
		(struct rdma_cm_id * a, struct sockaddr * b, struct sockaddr * c, int d),     \
		(a, b, c, d))                                                                 \
	X(int, resolve_route, (struct rdma_cm_id * a, int b), (a, b))                         \
	X(int, connect, (struct rdma_cm_id * a, struct rdma_conn_param * b), (a, b))          \
	X(int, accept, (struct rdma_cm_id * a, struct rdma_conn_param * b), (a, b))           \
	X(int, reject, (struct rdma_cm_id * a, const void *b, uint8_t c), (a, b, c))          \
	X(int, establish, (struct rdma_cm_id * a), (a))                                       \
	X(int, notify, (struct rdma_cm_id * a, enum ibv_event_type b), (a, b))                \
	X(int, disconnect, (struct rdma_cm_id * a), (a))                                      \
	X(int, qp_attr, (struct rdma_cm_id * a, struct ibv_qp_attr * b, int *c), (a, b, c))   \
	X(int, join, (struct rdma_cm_id * a, struct sockaddr * b, void *c), (a, b, c))        \
	X(int, async_get, (struct ibv_context * a, struct ibv_async_event * b), (a, b))       \
	X(int, cq_resize, (struct ibv_cq * a, int b), (a, b))                                 \
	X(struct ibv_qp *, qp_open, (struct ibv_pd * a, struct ibv_qp_init_attr * b), (a, b)) \
	X(int, qp_close, (struct ibv_qp * a), (a))                                            \
	X(int, qp_modify, (struct ibv_qp * a, struct ibv_qp_attr * b, int c), (a, b, c))      \
	X(struct ibv_ah *, ah_open, (struct ibv_pd * a, struct ibv_ah_attr * b), (a, b))      \
	X(int, ah_close, (struct ibv_ah * a), (a))                                            \
	X(int, qp_recv, (struct ibv_qp * a, struct ibv_recv_wr * b, struct ibv_recv_wr * *c), \
		(a, b, c))                                                                    \
	X(int, attach, (struct ibv_qp * a, const union ibv_gid *b, uint16_t c), (a, b, c))    \
	X(int, detach, (struct ibv_qp * a, const union ibv_gid *b, uint16_t c), (a, b, c))    \
	X(int, poll, (struct ibv_cq * a, int b, struct ibv_wc *c), (a, b, c))                 \
	X(int, arm, (struct ibv_cq * a, int b), (a, b))                                       \
	X(int, send, (struct ibv_qp * a, struct ibv_send_wr * b, struct ibv_send_wr * *c),    \
		(a, b, c))                                                                    \
	X(int, recv, (struct ibv_srq * a, struct ibv_recv_wr * b, struct ibv_recv_wr * *c),   \
		(a, b, c))

#define DEFINE(type, name, params, args)            \
	static type locked_##name params            \
	{                                           \
		type r;                             \
		(void)pthread_mutex_lock(&mutex);   \
		r = fabric_verbs.name args;         \
		(void)pthread_mutex_unlock(&mutex); \
		return r;                           \
	}
CALLS(DEFINE)
#undef DEFINE

static void locked_async_ack(struct ibv_async_event *ev)
{
	(void)pthread_mutex_lock(&mutex);
	fabric_verbs.async_ack(ev);
	(void)pthread_mutex_unlock(&mutex);
}

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	locked = fabric_verbs;
#define ENTER(type, name, params, args) locked.name = locked_##name;
	CALLS(ENTER)
#undef ENTER
	locked.async_ack = locked_async_ack;
	cn_rdma_open_verbs(&locked);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

/** One turn of the poll thread; and managers wake, whom the fabric does not ring. */
static void turn(void)
{
	static struct cn_stats_page page;
	struct timespec us = {.tv_nsec = 100000};
	uint64_t one = 1;

	for (uint32_t i = 1; i <= NODES; i++) {
		struct bed_node *b = &bed[i - 1];
		ssize_t rc = write(b->t->to_cm.fd, &one, sizeof one);
		(void)rc; /* a counter that is full is readable, too */
		b->n_got += bed_ops->rx(b->t, b->got + b->n_got, BED_GOT - b->n_got);
		b->n_lost = bed_ops->lost(b->t, b->lost, BED_GOT);
		bed_clear(i);
		if (page.n == 0) {
			cn_stats_page_init(&page);
			cn_rdma_page_names(b->t, &page);
		}
	}
	cn_rdma_page_publish(bed[0].t, &page);
	(void)pthread_mutex_lock(&mutex);
	fabric_tick();
	(void)pthread_mutex_unlock(&mutex);
	(void)nanosleep(&us, NULL);
}

/** @return true: all are connected, also for bulk where the device can, and hear the group */
static bool settled(void)
{
	for (uint32_t i = 0; i < NODES; i++) {
		const struct cn_transport *t = bed[i].t;
		if (t->group == NULL || t->ud.failed || bed_connected(i + 1) != NODES - 1) {
			return false;
		}
		for (uint32_t k = 0; k < t->n_peers; k++) {
			if (!t->peer[k].in_group ||
				(t->face.bulk && cn_rdma_bulk_of(t->peer[k].link) == NULL)) {
				return false;
			}
		}
	}
	return true;
}

static void set_peers(uint32_t node, uint32_t n)
{
	struct cn_peer p[NODES] = {0};

	for (uint32_t i = 0; i < n; i++) {
		p[i] = (struct cn_peer){.node = i + 1,
			.addr = {.family = CN_FAMILY_IPV4,
				.port = 5405,
				.bytes = {10, 0, 0, (uint8_t)(i + 1)}}};
	}
	assert_int_equal(bed_ops->peers_set(bed[node - 1].t, p, n), 0);
}

static void send_direct(uint32_t from)
{
	struct cn_burst b = {.n = 1, .n_to = 2, .to = {from % NODES + 1, (from + 1) % NODES + 1}};

	b.frame[0] = bed_direct(from, 900, 1);
	(void)bed_ops->tx_direct(bed[from - 1].t, &b); /* a peer may be away */
	cn_pool_put(bed[from - 1].pool, b.frame[0]);
}

static void threads__everything_fails_in_turn__all_connected_again(void **state)
{
	time_t until = time(NULL) + SECONDS;

	(void)state;
	bed_form(NODES, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < NODES; i++) {
		assert_int_equal(cn_rdma_thread_start(bed[i].t), 0);
	}
	for (uint32_t k = 0; k < ROUNDS; k++) {
		struct cn_transport *t = bed[k % NODES].t;
		if (k % 4 == 0) {
			cn_rdma_sq_fail(t, &t->ud);
		} else if (k % 4 == 1) {
			set_peers(1, NODES - 1);
			set_peers(1, NODES);
		} else if (k % 8 == 2 && t->face.bulk) {
			cn_rdma_link_fail(t, cn_rdma_bulk_of(t->peer[0].link));
		} else {
			cn_rdma_link_fail(t, t->peer[k % 2].link);
		}
		do {
			assert_true(time(NULL) < until);
			assert_int_equal(bed_send(k % NODES + 1, CN_TO_ALL, 900, 1), 1);
			for (uint32_t i = 1; i <= NODES; i++) {
				send_direct(i);
			}
			turn();
		} while (!settled());
	}
	for (uint32_t i = 0; i < NODES; i++) {
		cn_rdma_thread_stop(bed[i].t);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(
		threads__everything_fails_in_turn__all_connected_again, set_up, tear_down)};

	return BED_RUN(tests);
}
