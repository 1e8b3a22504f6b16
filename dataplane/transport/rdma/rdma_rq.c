/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receive queues; see rdma_rq.h. The id of a receive is its buffer's index, with the buffer's epoch
 * in the upper half: a completion may still be read after its queue pair was destroyed.
 */
#include "dataplane/transport/rdma/rdma_rq.h"

#include "dataplane/transport/rdma/rdma_mem.h"
#include "rings/base/assert.h"

/** @param l NULL: the port's queue */
static uint16_t queue_of(const struct cn_rdma_port *p, const struct cn_rdma_link *l)
{
	return (uint16_t)(p->rail * CN_RDMA_RQ_RAIL +
			  (l != NULL ? CN_RDMA_RQ_LINK + l->sq.serial % CN_RDMA_LINKS
				     : CN_RDMA_RQ_PORT));
}

/**
 * Posts n buffers, at most CN_RDMA_REFILL.
 *
 * @param l connection with a queue of its own; NULL: to the port's queue
 * @return how many the device took
 */
static uint32_t post(struct cn_transport *t, const struct cn_rdma_link *l, uint32_t n)
{
	const struct cn_rdma_port *p = t->port;
	struct cn_rdma_mem *m = t->mem;
	const uint16_t queue = queue_of(p, l);
	const uint32_t lead = l != NULL ? m->rc_lead : m->ud_lead;
	const uint32_t len = m->elem_size + (l != NULL ? 0 : CN_RDMA_GRH);
	struct ibv_recv_wr wr[CN_RDMA_REFILL];
	struct ibv_sge sge[CN_RDMA_REFILL];
	struct ibv_recv_wr *bad = wr;
	int rc;

	if (m->n_free < n) {
		t->rdma.starved++;
		return 0;
	}
	for (uint32_t i = 0; i < n; i++) {
		struct cn_rdma_buf *b = cn_rdma_mem_pop(m);

		b->queue = queue;
		sge[i] = (struct ibv_sge){
			.addr = (uintptr_t)(b->frame.buf - lead), .length = len, .lkey = p->lkey};
		wr[i] = (struct ibv_recv_wr){.wr_id = (uint64_t)b->epoch << 32 | b->frame.idx,
			.next = &wr[i + 1],
			.sg_list = &sge[i],
			.num_sge = 1};
	}
	wr[n - 1].next = NULL;
	rc = p->shared ? p->v->recv(p->srq, wr, &bad)
		       : p->v->qp_recv(l != NULL ? l->sq.qp : p->ud, wr, &bad);
	if (rc == 0) {
		t->rdma.refills++;
		return n;
	}
	uint32_t taken = bad >= wr && bad < wr + n ? (uint32_t)(bad - wr) : 0;
	for (uint32_t i = taken; i < n; i++) {
		struct cn_rdma_buf *b = &m->buf[(uint32_t)wr[i].wr_id];

		b->queue = CN_RDMA_RQ_NONE;
		cn_rdma_mem_give(m, b);
	}
	t->rdma.post_errors++;
	return taken;
}

void cn_rdma_rq_refill_link(struct cn_transport *t, struct cn_rdma_link *l)
{
	uint32_t batch = CN_MIN(l->rq_depth / 8, CN_RDMA_REFILL);

	while (batch != 0 && l->life < CN_RDMA_STOPPING && l->rq_depth - l->rq_posted >= batch) {
		uint32_t taken = post(t, l, batch);

		l->rq_posted += taken;
		t->rq_posted += taken;
		if (taken != batch) {
			t->rq_short = true;
			return;
		}
	}
}

void cn_rdma_rq_refill(struct cn_transport *t)
{
	const struct cn_rdma_port *p = t->port;
	uint32_t taken = CN_RDMA_REFILL;

	if (t->rq_short) {
		t->rq_short = false;
		for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
			if (t->link[i] != NULL) {
				cn_rdma_rq_refill_link(t, t->link[i]);
			}
		}
	}
	/* A failed queue pair would flush each buffer as soon as it is posted. */
	if (t->shut || (t->ud.failed && !p->shared)) {
		return;
	}
	while (taken == CN_RDMA_REFILL && p->srq_depth - t->srq_posted >= CN_RDMA_REFILL) {
		taken = post(t, NULL, CN_RDMA_REFILL);
		t->srq_posted += taken;
	}
}

struct cn_rdma_buf *cn_rdma_rq_complete(struct cn_transport *t, uint64_t wr_id)
{
	struct cn_rdma_buf *b;

	cn_assert((uint32_t)wr_id < t->mem->n);
	b = &t->mem->buf[(uint32_t)wr_id];
	if (b->epoch != wr_id >> 32) {
		return NULL;
	}
	cn_assert(b->queue != CN_RDMA_RQ_NONE);
	if (b->queue == queue_of(t->port, NULL)) {
		t->srq_posted--;
	} else {
		struct cn_rdma_link *l = t->link[b->queue % CN_RDMA_RQ_RAIL - CN_RDMA_RQ_LINK];

		l->rq_posted--;
		t->rq_posted--;
		cn_rdma_rq_refill_link(t, l);
	}
	return b;
}

static void reclaim(struct cn_rdma_port *p, uint16_t queue)
{
	for (uint32_t i = 0; i < p->mem->n; i++) {
		struct cn_rdma_buf *b = &p->mem->buf[i];

		if (b->queue == queue) {
			b->queue = CN_RDMA_RQ_NONE;
			b->epoch++;
			cn_rdma_mem_give(p->mem, b);
		}
	}
}

void cn_rdma_rq_reclaim(struct cn_transport *t)
{
	reclaim(t->port, queue_of(t->port, NULL));
	t->srq_posted = 0;
}

void cn_rdma_rq_reclaim_link(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (l->rq_posted != 0) {
		reclaim(t->port, queue_of(t->port, l));
		t->rq_posted -= l->rq_posted;
		l->rq_posted = 0;
	}
}
