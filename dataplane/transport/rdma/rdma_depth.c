/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Depths of the RDMA queues; see rdma_depth.h.
 *
 *     receive queue    = 2 * window + CN_RDMA_RESERVE, one for all peers: what a ring has in flight
 *                        is bounded by its window, once sent and once retransmitted. Up to
 *                        CN_RDMA_DIRECT_RECEIVES more are for direct datagrams, with multicast
 *     send queue       = window + CN_RDMA_RESERVE + CN_RDMA_DIRECT, a power of two; with
 *                        multicast a connection's needs no window
 *     completion queue = all of the above, because a queue pair that fails completes everything
 *
 * Without a shared receive queue the datagrams' queue pair gets that depth, and so does each
 * connection that carries data; one that does not gets the reserve. Connections divide at most
 * RQ_BUFFERS_MAX buffers among them.
 *
 * On a smaller device the connections' queues are halved first, then the window. There are more
 * connections than peers while one replaces another, and after nodes are added, hence SPARE.
 */
#include "dataplane/transport/rdma/rdma_depth.h"

#include <errno.h>
#include <stdio.h>

/** Shortest send queue. */
#define SQ_MIN 64U
/** Shortest receive queue of a connection. */
#define RQ_MIN 8U
/** Bounds of the buffers of all connections' own receive queues. */
#define RQ_BUFFERS_MIN 4096U
#define RQ_BUFFERS_MAX 16384U
/** Smallest window worth starting with [frames]. */
#define WINDOW_MIN 16U
/** Connections beyond the configured nodes that the queues have room for. */
#define SPARE 4U

_Static_assert((CN_NODES_MAX + SPARE) * RQ_MIN <= RQ_BUFFERS_MIN, "buffers for any node list");

/** The smallest power of two from `want` on, or the largest that the device's queues hold. */
static uint32_t send_depth(const struct cn_rdma_port *p, uint32_t want)
{
	uint32_t n = 1;

	while (n < want && 2 * n <= (uint32_t)p->attr.max_qp_wr) {
		n *= 2;
	}
	return n;
}

/** Most completions of n connections and everything else. */
static uint64_t completions(const struct cn_rdma_port *p, uint32_t n)
{
	return (uint64_t)p->srq_depth + p->ud_depth + (uint64_t)n * (p->sq_depth + p->rq_depth);
}

static bool completions_fit(const struct cn_rdma_port *p, uint32_t n)
{
	return completions(p, n) <= (uint64_t)p->attr.max_cqe;
}

static uint32_t cq_depth_for(const struct cn_rdma_port *p, uint32_t n)
{
	return (uint32_t)CN_MIN(completions(p, n + SPARE), (uint64_t)p->attr.max_cqe);
}

void cn_rdma_depth_plan(struct cn_rdma_port *p, uint32_t n_peers)
{
	p->rq_depth = CN_MIN(p->rq_depth, p->rq_buffers / (n_peers + SPARE));
	/* The poll thread reads it for the statistics. */
	__atomic_store_n(&p->cq_depth, cq_depth_for(p, n_peers), __ATOMIC_RELAXED);
}

/** Sets the depths for p->window. @return false: the device cannot hold them */
static bool try_window(struct cn_rdma_port *p, uint32_t n_peers)
{
	uint32_t receives = 2 * p->window + CN_RDMA_RESERVE;

	p->srq_depth = p->shared || !p->iwarp ? receives : 0;
	p->ud_depth =
		send_depth(p, p->window + CN_RDMA_RESERVE + (p->multicast ? CN_RDMA_DIRECT : 0));
	p->sq_depth =
		send_depth(p, (p->multicast ? 0 : p->window) + CN_RDMA_RESERVE + CN_RDMA_DIRECT);
	p->rq_depth = 0;
	p->rq_buffers = 0;
	if (!p->shared) {
		p->rq_depth = p->multicast ? CN_RDMA_RESERVE : receives;
		p->rq_buffers = CN_MAX((n_peers + SPARE) * p->rq_depth, RQ_BUFFERS_MIN);
		p->rq_buffers = CN_MIN(p->rq_buffers, RQ_BUFFERS_MAX);
	}
	cn_rdma_depth_plan(p, n_peers);
	while (!completions_fit(p, n_peers) && p->sq_depth > SQ_MIN) {
		p->sq_depth /= 2;
		p->rq_depth /= p->rq_depth >= 2 * RQ_MIN ? 2 : 1;
	}
	cn_rdma_depth_plan(p, n_peers);
	return completions_fit(p, n_peers) && p->sq_depth >= SQ_MIN &&
	       receives <= (uint32_t)(p->shared ? p->attr.max_srq_wr : p->attr.max_qp_wr);
}

/** Direct datagrams get what the device has left, so that they never shorten the window. */
static void add_direct_receives(struct cn_rdma_port *p, uint32_t n_peers, uint32_t offered)
{
	uint32_t completions_left = (uint32_t)p->attr.max_cqe - p->cq_depth;

	if (p->multicast) {
		p->srq_depth += CN_MIN(
			CN_MIN(offered - p->srq_depth, completions_left), CN_RDMA_DIRECT_RECEIVES);
		cn_rdma_depth_plan(p, n_peers);
	}
}

int cn_rdma_depth_settle(struct cn_rdma_port *p, uint32_t n_peers, char *errbuf, uint32_t errlen)
{
	uint32_t offered = (uint32_t)(p->shared ? p->attr.max_srq_wr : p->attr.max_qp_wr);

	p->window = p->conf.window;
	if (offered >= 2 * WINDOW_MIN + CN_RDMA_RESERVE) {
		p->window = CN_MIN(p->window, (offered - CN_RDMA_RESERVE) / 2);
	}
	while (!try_window(p, n_peers)) {
		if (p->window / 2 < WINDOW_MIN) {
			(void)snprintf(errbuf, errlen,
				"%s is too small for %u nodes, even with a window of %u frames: it "
				"has send queues of %d, receive queues of %u and completion queues "
				"of %d entries",
				p->ctx->device->name, n_peers, p->window, p->attr.max_qp_wr,
				offered, p->attr.max_cqe);
			return -ENOSPC;
		}
		p->window /= 2;
	}
	add_direct_receives(p, n_peers, offered);
	p->rx_capacity = 2 * p->window;
	if (!p->shared && !p->multicast) {
		/* One node may send the whole window; a fifth stays for tokens and membership. */
		p->rx_capacity = CN_MIN(p->rx_capacity, p->rq_depth - p->rq_depth / 5);
	}
	return 0;
}

int cn_rdma_depth_grow(struct cn_rdma_port *p, uint32_t n)
{
	uint32_t depth = cq_depth_for(p, n);

	if (n * p->rq_depth > p->rq_buffers) {
		return -EAGAIN;
	}
	if (completions(p, n) <= p->cq_depth) {
		return 0;
	}
	if (!completions_fit(p, n)) {
		return -ENOSPC;
	}
	if (p->v->cq_resize(p->cq, (int)depth) != 0) {
		return -EAGAIN;
	}
	__atomic_store_n(&p->cq_depth, depth, __ATOMIC_RELAXED);
	return 0;
}
