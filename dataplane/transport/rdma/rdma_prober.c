/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The queue pair for long probes; see rdma_prober.h. The first probe opens it, and one that does
 * not complete closes it.
 */
#include "dataplane/transport/rdma/rdma_prober.h"

#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_port.h"

#include <arpa/inet.h>
#include <time.h>

/** The completion is polled so often, with this pause. */
#define POLLS 40U
#define PAUSE CN_US(200)

void cn_rdma_prober_close(struct cn_rdma_port *p)
{
	/* What a device fails to close stays open until the process ends. */
	if (p->probe_qp != NULL) {
		(void)p->v->qp_close(p->probe_qp);
		p->probe_qp = NULL;
	}
	if (p->probe_cq != NULL) {
		(void)p->v->cq_close(p->probe_cq);
		p->probe_cq = NULL;
	}
}

static bool open_queues(struct cn_rdma_port *p)
{
	struct ibv_qp_init_attr a = {.qp_type = IBV_QPT_UD,
		.cap = {.max_send_wr = 1, .max_recv_wr = 1, .max_send_sge = 1, .max_recv_sge = 1}};

	p->probe_cq = p->v->cq_open(p->ctx, 2, NULL, NULL, 0);
	a.send_cq = p->probe_cq;
	a.recv_cq = p->probe_cq;
	p->probe_qp = p->probe_cq != NULL ? p->v->qp_open(p->pd, &a) : NULL;
	return p->probe_qp != NULL && cn_rdma_port_start_datagrams(p, p->probe_qp) == 0;
}

static bool post(const struct cn_rdma_cm *m, const struct cn_rdma_note *n)
{
	const struct cn_rdma_buf *b = n->p;
	struct ibv_sge sge = {
		.addr = (uintptr_t)b->frame.buf, .length = n->a, .lkey = m->port->lkey};
	struct ibv_send_wr wr = {.sg_list = &sge,
		.num_sge = 1,
		.opcode = IBV_WR_SEND_WITH_IMM,
		.send_flags = IBV_SEND_SIGNALED,
		.imm_data = htonl(m->me),
		.wr.ud = {.ah = n->ah, .remote_qpn = n->b, .remote_qkey = RDMA_UDP_QKEY}};
	struct ibv_send_wr *bad;

	return m->port->v->send(m->port->probe_qp, &wr, &bad) == 0;
}

static bool completes(const struct cn_rdma_port *p)
{
	struct ibv_wc wc;
	int n = p->v->poll(p->probe_cq, 1, &wc);

	/* While the manager is stepped by hand, nothing happens in a pause. */
	for (uint32_t i = 0; n == 0 && i < POLLS && !p->conf.stepped; i++) {
		(void)nanosleep(&(struct timespec){.tv_nsec = (long)PAUSE}, NULL); /* or shorter */
		n = p->v->poll(p->probe_cq, 1, &wc);
	}
	return n == 1 && wc.status == IBV_WC_SUCCESS;
}

void cn_rdma_prober_send(struct cn_rdma_cm *m, const struct cn_rdma_note *n)
{
	struct cn_rdma_port *p = m->port;

	if (m->repair == CN_RDMA_WORKS &&
		!((p->probe_qp != NULL || open_queues(p)) && post(m, n) && completes(p))) {
		cn_rdma_prober_close(p);
	}
	cn_rdma_note_put(
		&m->t->to_data, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_PROBED, .p = n->p});
}
