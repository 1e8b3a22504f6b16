/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the software of the RDMA transport costs a frame: TSC cycles of a post and of a completion,
 * over a device that takes everything and does nothing, so that no driver and no wire is in the
 * figure. Connections are made over the fabric of the unit tests, whose functions of the data path
 * are replaced then. The median of many runs; what the device itself costs is measured beside it.
 */
#include "dataplane/transport/rdma/rdma.h"
#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_open.h"
#include "dataplane/transport/rdma/rdma_ops.h"
#include "perf/percentile.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"
#include "rings/ring/pool.h"
#include "tests/unit/rdma/fabric.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** Frames of a burst, and runs unless told otherwise. */
#define BURST  32u
#define RUNS   2000u
#define N_POOL 1024u
#define N_IDS  4096u
#define TOKEN  57u
#define DATA   979u

/** One node of the fabric. */
struct node {
	struct cn_transport *t;
	struct cn_pool *pool;
	void *mem;
};

/** The device that does nothing: what was posted, and what it says of it. */
static struct {
	uint64_t recv[N_IDS]; /**< receive buffers, in order */
	uint32_t recv_head;
	uint32_t recv_tail;
	uint32_t n_wc;
	uint32_t wc_at;
	struct ibv_wc wc[4 * BURST];
} device;

static struct node nodes[2];

/** The TSC on x86-64. Elsewhere a cycle is a nanosecond, as the last line of the output shows. */
static inline uint64_t cycles(void)
{
#if defined(__x86_64__)
	return __builtin_ia32_rdtsc();
#else
	return (uint64_t)cn_clock_now();
#endif
}

_Noreturn void cn_assert_fail(const char *expr, const char *file, int line)
{
	(void)fprintf(stderr, "%s:%d: broken invariant: %s\n", file, line, expr);
	abort();
}

static _Noreturn void give_up(const char *why)
{
	(void)fprintf(stderr, "rdma-cost: %s\n", why);
	exit(1);
}

/* The device. */

static int fast_send(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad)
{
	(void)bad;
	for (; wr != NULL; wr = wr->next) {
		if ((wr->send_flags & IBV_SEND_SIGNALED) != 0) {
			device.wc[device.n_wc++] = (struct ibv_wc){
				.wr_id = wr->wr_id, .opcode = IBV_WC_SEND, .qp_num = qp->qp_num};
		}
	}
	return 0;
}

static int fast_recv(struct ibv_srq *s, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad)
{
	(void)s;
	(void)bad;
	for (; wr != NULL; wr = wr->next) {
		device.recv[device.recv_head++ % N_IDS] = wr->wr_id;
	}
	return 0;
}

static int fast_poll(struct ibv_cq *cq, int n, struct ibv_wc *ret)
{
	uint32_t k = CN_MIN((uint32_t)n, device.n_wc - device.wc_at);

	(void)cq;
	memcpy(ret, device.wc + device.wc_at, k * sizeof ret[0]);
	device.wc_at += k;
	if (device.wc_at == device.n_wc) {
		device.wc_at = 0;
		device.n_wc = 0;
	}
	return (int)k;
}

/** Receives that the device reports next. */
static void arrive(uint32_t n, uint32_t len, bool datagram)
{
	const struct cn_transport *t = nodes[0].t;

	for (uint32_t i = 0; i < n; i++) {
		if (device.recv_tail == device.recv_head) {
			give_up("no receive buffer is left");
		}
		device.wc[device.n_wc++] =
			(struct ibv_wc){.wr_id = device.recv[device.recv_tail++ % N_IDS],
				.opcode = IBV_WC_RECV,
				.byte_len = len + (datagram ? CN_RDMA_GRH : 0),
				.qp_num = datagram ? t->port->ud_qpn : t->peer[0].link->qpn,
				.imm_data = datagram ? htonl(2) : 0,
				.wc_flags = datagram ? IBV_WC_WITH_IMM : 0};
	}
}

/** Receive buffers go the other way: what the fabric holds is what the transport has posted. */
static void replace_device(void)
{
	struct cn_transport *t = nodes[0].t;

	fabric_verbs.send = fast_send;
	fabric_verbs.recv = fast_recv;
	fabric_verbs.poll = fast_poll;
	/* Those posted so far stay with the fabric; as many others are given to the new device. */
	t->srq_posted = 0;
}

/* The transport. */

static struct cn_addr address_of(uint32_t node)
{
	return (struct cn_addr){
		.family = CN_FAMILY_IPV4, .port = 5405, .bytes = {10, 0, 0, (uint8_t)node}};
}

static void open_node(uint32_t node)
{
	struct node *b = &nodes[node - 1];
	struct cn_rdma_conf rc = {.data = CN_RDMA_DATA_AUTO,
		.gid_index = -1,
		.pkey = -1,
		.ack_timeout = 14,
		.retry_count = 5,
		.stepped = true,
		.hugepages = CN_HUGEPAGES_NO,
		.window = 256};
	struct cn_peer peers[2] = {
		{.node = 1, .addr = address_of(1)}, {.node = 2, .addr = address_of(2)}};
	struct cn_transport_conf tc = {.size = sizeof tc,
		.me = node,
		.local = address_of(node),
		.group = {.family = CN_FAMILY_IPV4, .port = 5405, .bytes = {239, 1, 1, 1}},
		.peers = peers,
		.n_peers = 2,
		.rdma = &rc};
	struct cn_pool_conf pc = {
		.n = N_POOL, .n_reserve = 64, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	char err[512] = "";

	cn_rdma_open_verbs(&fabric_verbs);
	if (cn_rdma_ops->memory(&tc, &pc, err, sizeof err) != 0) {
		give_up(err);
	}
	b->mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc));
	if (b->mem == NULL) {
		give_up("no memory");
	}
	b->pool = cn_pool_init(b->mem, &pc);
	tc.pool = b->pool;
	if (cn_rdma_ops->open(&tc, &b->t, err, sizeof err) != 0) {
		give_up(err);
	}
}

static void connect_nodes(void)
{
	for (uint32_t k = 0; k < 100; k++) {
		for (uint32_t i = 0; i < 2; i++) {
			struct cn_frame *f[BURST];
			(void)cn_rdma_cm_step(&nodes[i].t->cm, CN_SEC(1) + CN_MS(k));
			(void)cn_rdma_ops->rx(nodes[i].t, f, BURST); /* nobody sends yet */
		}
	}
	if (nodes[0].t->peer[0].link == NULL || nodes[0].t->group == NULL) {
		give_up("the nodes are not connected");
	}
	replace_device();
}

static void close_nodes(void)
{
	for (uint32_t i = 0; i < 2; i++) {
		cn_rdma_ops->close(nodes[i].t);
		(void)cn_pool_fini(nodes[i].pool); /* the end */
		free(nodes[i].mem);
	}
}

/* Figures. */

static double median(uint64_t *v, uint32_t runs, uint32_t n)
{
	return (double)percentile(v, runs, 50) / n;
}

/** What is measured [runs], cycles of a burst. */
struct times {
	uint64_t *post;
	uint64_t *done;    /**< the completions of the sends */
	uint64_t *receive; /**< and of receives, with the buffers given back to the device */
	uint64_t *bare;    /**< the device, for a poll */
};

/** One burst of frames of a length: posted, completed, received. */
static void burst(uint32_t n, uint32_t len, bool all, struct times *v, uint32_t r)
{
	struct cn_tx out[BURST];
	struct cn_frame *f[BURST];
	struct ibv_wc wc[BURST];
	uint64_t at[4];

	for (uint32_t i = 0; i < n; i++) {
		struct cn_frame *p = cn_pool_alloc(nodes[0].pool, len, CN_POOL_NORMAL);
		if (p == NULL) {
			give_up("no frame is left");
		}
		out[i] = (struct cn_tx){.frame = p, .to = all ? CN_TO_ALL : 2};
	}
	at[0] = cycles();
	if (cn_rdma_ops->tx(nodes[0].t, out, n) != n) {
		give_up("a frame was not taken");
	}
	at[1] = cycles();
	if (cn_rdma_ops->rx(nodes[0].t, f, BURST) != 0) {
		give_up("a frame came out of nowhere");
	}
	v->done[r] = cycles() - at[1];
	v->post[r] = at[1] - at[0];
	for (uint32_t i = 0; i < n; i++) {
		cn_pool_put(nodes[0].pool, out[i].frame);
	}
	arrive(n, len, all);
	at[2] = cycles();
	if (cn_rdma_ops->rx(nodes[0].t, f, BURST) != n) {
		give_up("a frame was lost");
	}
	at[3] = cycles();
	v->receive[r] = at[3] - at[2];
	for (uint32_t i = 0; i < n; i++) {
		cn_pool_put(nodes[0].pool, f[i]);
	}
	device.n_wc = n;
	at[0] = cycles();
	if (fast_poll(NULL, BURST, wc) != (int)n) {
		give_up("a completion was lost");
	}
	v->bare[r] = cycles() - at[0];
}

static void measure(
	const char *what, uint32_t n, uint32_t len, bool all, struct times *v, uint32_t runs)
{
	for (uint32_t r = 0; r < runs; r++) {
		burst(n, len, all, v, r);
	}
	(void)printf("%-32s %8.0f %8.0f %8.0f %8.0f\n", what, median(v->post, runs, n),
		median(v->done, runs, n), median(v->receive, runs, n), median(v->bare, runs, n));
}

static double cycles_a_microsecond(void)
{
	struct timespec a;
	struct timespec b;
	uint64_t from = cycles();

	(void)clock_gettime(CLOCK_MONOTONIC, &a); /* cannot fail with this clock */
	do {
		(void)clock_gettime(CLOCK_MONOTONIC, &b);
	} while ((b.tv_sec - a.tv_sec) * 1000000000 + b.tv_nsec - a.tv_nsec < 50000000);
	return (double)(cycles() - from) / 50000;
}

int main(int argc, char **argv)
{
	uint32_t runs = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : RUNS;
	uint64_t *mem = runs != 0 ? calloc(4, runs * sizeof *mem) : NULL;
	struct times v;

	if (mem == NULL) {
		give_up("usage: rdma-cost [RUNS]");
	}
	v = (struct times){.post = mem,
		.done = mem + runs,
		.receive = mem + 2 * (size_t)runs,
		.bare = mem + 3 * (size_t)runs};
	fabric_reset();
	open_node(1);
	open_node(2);
	connect_nodes();
	(void)printf("%-32s %8s %8s %8s %8s\n", "TSC cycles a frame", "posted", "sent", "received",
		"device");
	measure("a token, by connection", 1, TOKEN, false, &v, runs);
	measure("32 tokens", BURST, TOKEN, false, &v, runs);
	measure("a message, by multicast", 1, DATA, true, &v, runs);
	measure("32 messages", BURST, DATA, true, &v, runs);
	(void)printf("%.0f cycles a microsecond\n", cycles_a_microsecond());
	close_nodes();
	free(mem);
	return 0;
}
