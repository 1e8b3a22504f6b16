/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Datagrams on real devices: two nodes on those of two addresses of this host. While they cannot be
 * connected one must hear the other, and answer it. Then one names memory that is not its own, and
 * the device stops its queue pair: it must hear multicasts again, and be heard.
 * With --no-srq the devices seem to have no shared receive queue, and connections must carry more
 * frames than their own queues hold. tests/vm/test_rdma.py runs it on soft RoCE.
 */
#include "dataplane/transport/rdma/rdma.h"
#include "dataplane/transport/rdma/rdma_open.h"
#include "dataplane/transport/rdma/rdma_ops.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PORT    5498u
#define SECONDS 30
/** Too long to be sent inside the work request. */
#define LEN 900u
#define GOT 64u

struct node {
	struct cn_transport *t;
	struct cn_pool *pool;
	uint32_t n_got;
};

static struct cn_verbs verbs;
static bool spoil; /**< the next datagram */
static bool apart; /**< no connection can be made; atomic */
static struct node nodes[2];

static int spoiling_send(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad)
{
	if (spoil && qp->qp_type == IBV_QPT_UD) {
		spoil = false;
		wr->sg_list->lkey = ~wr->sg_list->lkey;
	}
	return cn_verbs_system.send(qp, wr, bad);
}

static int failing_connect(struct rdma_cm_id *id, struct rdma_conn_param *p)
{
	return __atomic_load_n(&apart, __ATOMIC_RELAXED) ? -1 : cn_verbs_system.connect(id, p);
}

static int query_without_srq(struct ibv_context *c, struct ibv_device_attr *ret)
{
	int rc = cn_verbs_system.device_query(c, ret);

	ret->max_srq_wr = 0;
	return rc;
}

static _Noreturn void give_up(const char *why)
{
	(void)fprintf(stderr, "rdma-heal: %s\n", why);
	exit(1);
}

static struct cn_addr address(const char *text)
{
	struct cn_addr a = {.family = CN_FAMILY_IPV4, .port = PORT};

	if (inet_pton(AF_INET, text, a.bytes) != 1) {
		give_up("not an IPv4 address");
	}
	return a;
}

static void open_node(uint32_t i, const struct cn_peer peers[2])
{
	static const struct cn_rdma_conf rc = {.data = CN_RDMA_DATA_MULTICAST,
		.gid_index = -1,
		.pkey = -1,
		.ack_timeout = 14,
		.retry_count = 5,
		.hugepages = CN_HUGEPAGES_NO,
		.window = 64};
	struct cn_transport_conf tc = {.size = sizeof tc,
		.me = peers[i].node,
		.local = peers[i].addr,
		.group = address("239.192.7.7"),
		.peers = peers,
		.n_peers = 2,
		.rdma = &rc};
	struct cn_pool_conf pc = {
		.n = 256, .n_reserve = 16, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	char err[512];
	void *mem;

	if (cn_rdma_ops->memory(&tc, &pc, err, sizeof err) != 0) {
		give_up(err);
	}
	mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc)); /* lives as long as the process */
	if (mem == NULL) {
		give_up("out of memory");
	}
	nodes[i].pool = cn_pool_init(mem, &pc);
	tc.pool = nodes[i].pool;
	if (cn_rdma_ops->open(&tc, &nodes[i].t, err, sizeof err) != 0) {
		give_up(err);
	}
}

/** Lets both receive what is there. */
static void turn(void)
{
	struct timespec ms = {.tv_nsec = 1000000};

	for (uint32_t i = 0; i < 2; i++) {
		struct cn_frame *f[GOT];
		uint32_t n = cn_rdma_ops->rx(nodes[i].t, f, GOT);
		nodes[i].n_got += n;
		while (n != 0) {
			cn_pool_put(nodes[i].pool, f[--n]);
		}
	}
	(void)nanosleep(&ms, NULL);
}

static void send_to(struct node *n, uint32_t to)
{
	struct cn_frame *f = cn_pool_alloc(n->pool, LEN, CN_POOL_NORMAL);
	struct cn_tx tx = {.frame = f, .to = to};

	if (f == NULL) {
		give_up("no frame");
	}
	memset(f->data, 7, LEN);
	(void)cn_rdma_ops->tx(n->t, &tx, 1); /* whether it arrives is what is asked */
	cn_pool_put(n->pool, f);
}

/** Waits until both are connected, and know of each other that they have joined so often. */
static void wait_joined(uint64_t first, uint64_t second)
{
	const uint64_t want[2] = {first, second};
	time_t until = time(NULL) + SECONDS;
	uint32_t ready;

	do {
		ready = 0;
		turn();
		for (uint32_t i = 0; i < 2; i++) {
			const struct cn_transport *t = nodes[i].t;
			ready += __atomic_load_n(&t->cm.shown.joins, __ATOMIC_RELAXED) == want[i] &&
				 t->peer[0].link != NULL && t->peer[0].in_group && t->group != NULL;
		}
		if (time(NULL) > until) {
			give_up("the nodes do not join the group");
		}
	} while (ready != 2);
}

/** A message to all or to the other arrives there, and as a datagram. */
static void check_heard(struct node *from, struct node *by, uint32_t to)
{
	uint64_t connections = from->t->rdma.tx_rc;
	time_t until = time(NULL) + SECONDS;

	by->n_got = 0;
	while (by->n_got == 0) {
		send_to(from, to); /* again: a datagram may be lost */
		for (uint32_t i = 0; i < 20 && by->n_got == 0; i++) {
			turn();
		}
		if (time(NULL) > until) {
			give_up("a node does not hear the other's datagrams");
		}
	}
	if (from->t->rdma.tx_rc != connections) {
		give_up("it came over the connection");
	}
}

/** Frames over the connection arrive, more of them than any receive queue has buffers. */
static void check_connection(struct node *from, struct node *by, uint32_t to)
{
	uint64_t before = by->t->rdma.rx_rc;
	time_t until = time(NULL) + SECONDS;

	for (uint32_t sent = GOT; sent <= 16 * GOT; sent += GOT) {
		for (uint32_t i = 0; i < GOT; i++) {
			send_to(from, to);
		}
		while (by->t->rdma.rx_rc - before < sent) {
			turn();
			if (time(NULL) > until) {
				give_up("frames over the connection do not arrive");
			}
		}
	}
}

int main(int argc, char **argv)
{
	struct cn_peer peers[2];
	bool no_srq = argc == 4 && strcmp(argv[3], "--no-srq") == 0;

	if (argc != 3 && !no_srq) {
		give_up("usage: rdma-heal ADDRESS ADDRESS [--no-srq]");
	}
	verbs = cn_verbs_system;
	verbs.device_query = no_srq ? query_without_srq : verbs.device_query;
	verbs.send = spoiling_send;
	verbs.connect = failing_connect;
	apart = true;
	cn_rdma_open_verbs(&verbs);
	for (uint32_t i = 0; i < 2; i++) {
		peers[i] = (struct cn_peer){.node = i + 1, .addr = address(argv[i + 1])};
	}
	open_node(0, peers);
	open_node(1, peers);
	check_heard(&nodes[0], &nodes[1], CN_TO_ALL);
	check_heard(&nodes[1], &nodes[0], peers[0].node);
	check_heard(&nodes[0], &nodes[1], peers[1].node);
	__atomic_store_n(&apart, false, __ATOMIC_RELAXED);
	wait_joined(1, 1);
	check_heard(&nodes[0], &nodes[1], CN_TO_ALL);
	check_heard(&nodes[1], &nodes[0], CN_TO_ALL);
	spoil = true;
	send_to(&nodes[0], CN_TO_ALL);
	wait_joined(2, 1);
	check_heard(&nodes[0], &nodes[1], CN_TO_ALL);
	check_heard(&nodes[1], &nodes[0], CN_TO_ALL);
	check_connection(&nodes[0], &nodes[1], peers[1].node);
	check_connection(&nodes[1], &nodes[0], peers[0].node);
	(void)printf(
		"heard again after %llu failed sends; %u buffers in a connection's own queue\n",
		(unsigned long long)nodes[0].t->rdma.wc_send_errors, nodes[0].t->face.rq_depth);
	cn_rdma_ops->close(nodes[0].t);
	cn_rdma_ops->close(nodes[1].t);
	return 0;
}
