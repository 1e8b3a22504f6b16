/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Queue pairs of connections; see rdma_qp.h.
 */
#include "dataplane/transport/rdma/rdma_qp.h"

#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_class.h"
#include "dataplane/transport/rdma/rdma_depth.h"
#include "dataplane/transport/rdma/rdma_hello.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_repair.h"
#include "dataplane/transport/rdma/rdma_sq.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

/** Repetitions while the peer has no receive buffer: unlimited, because it may be paused. */
#define RNR_ENDLESS 7U
/** Time that a peer without receive buffers asks us to wait: 0.64 ms. */
#define RNR_TIMER 12U

/**
 * On RoCE the path MTU is that of the node that connects, whatever the other port carries. Both
 * ends of a connection must use the same one, so both lower it to the smaller port's.
 */
static void fit_path_mtu(
	const struct cn_rdma_port *p, struct cn_rdma_link *l, struct ibv_qp_attr *a)
{
	uint32_t limit = CN_MIN(p->mtu, l->mtu);

	while (a->path_mtu > IBV_MTU_256 && 128U << a->path_mtu > limit) {
		a->path_mtu--;
	}
	l->path_mtu = 128U << a->path_mtu;
}

/** Counts and reports a call on a queue pair that failed with errno. @return false */
static bool refused(struct cn_rdma_cm *m, const struct cn_rdma_link *l, const char *verb)
{
	m->stats.qp_failed++;
	cn_rdma_report_add(&m->report, "%s cannot %s a queue pair for %snode %u: %s",
		m->port->ctx->device->name, verb,
		l->main_serial != 0 ? "replicas' streams to " : "", l->node,
		strerrordesc_np(cn_verbs_error()));
	return false;
}

/** Gives the path of a main connection the level and class of data. */
static void use_data_class(const struct cn_rdma_port *p, struct ibv_ah_attr *a)
{
	/* That path has the control class already, and data may have none. */
	if (p->multicast && p->conf.control_traffic_class != 0) {
		a->grh.traffic_class = 0;
		cn_rdma_class_use(p, a);
	}
	cn_rdma_port_address(p, a);
}

/** @param id whose path it takes: its own, or its main one's. @return 0; otherwise errno is set */
static int modify(struct cn_rdma_cm *m, struct cn_rdma_link *l, struct rdma_cm_id *id,
	enum ibv_qp_state state)
{
	struct cn_rdma_port *p = m->port;
	struct ibv_qp_attr a = {.qp_state = state};
	int mask = 0;

	if (p->v->qp_attr(id, &a, &mask) != 0) {
		return -1;
	}
	if (state == IBV_QPS_INIT && p->conf.pkey >= 0) {
		a.pkey_index = p->pkey_index;
	}
	if (state == IBV_QPS_RTR) {
		if (l->main_serial != 0) {
			a.dest_qp_num = l->peer_qpn;
			use_data_class(p, &a.ah_attr);
		} else {
			cn_rdma_port_control_address(p, &a.ah_attr);
		}
		fit_path_mtu(p, l, &a);
		a.min_rnr_timer = RNR_TIMER;
	}
	if (state == IBV_QPS_RTS) {
		a.timeout = p->conf.ack_timeout;
		a.retry_cnt = p->conf.retry_count;
		a.rnr_retry = RNR_ENDLESS;
	}
	errno = p->v->qp_modify(l->qp, &a, mask);
	return errno;
}

/** The address handles of the peer. */
static void find_ah(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	struct ibv_qp_attr a = {.qp_state = IBV_QPS_RTR};
	struct ibv_ah_attr data;
	int mask = 0;

	if (m->port->ud == NULL || m->port->v->qp_attr(l->id, &a, &mask) != 0) {
		return;
	}
	data = a.ah_attr;
	cn_rdma_port_control_address(m->port, &a.ah_attr);
	l->ah = cn_rdma_ah_renew(m, &a.ah_attr);
	if (!m->port->multicast) {
		return;
	}
	use_data_class(m->port, &data);
	l->direct_ah =
		data.sl == a.ah_attr.sl && data.grh.traffic_class == a.ah_attr.grh.traffic_class
			? l->ah
			: cn_rdma_ah_renew(m, &data);
}

static bool make(struct cn_rdma_cm *m, struct cn_rdma_link *l, struct rdma_cm_id *id,
	struct ibv_srq *srq, uint32_t depth)
{
	struct cn_rdma_port *p = m->port;

	l->qp = cn_rdma_port_qp(p, srq, depth);
	if (l->qp == NULL ||
		cn_rdma_sq_init(&l->sq, l->qp, l->sq.serial, depth, p->inline_max) != 0 ||
		modify(m, l, id, IBV_QPS_INIT) != 0) {
		return refused(m, l, "create");
	}
	l->qpn = l->qp->qp_num;
	l->rq_depth = p->rq_depth;
	return true;
}

static bool start(struct cn_rdma_cm *m, struct cn_rdma_link *l, struct rdma_cm_id *id)
{
	return (modify(m, l, id, IBV_QPS_RTR) == 0 && modify(m, l, id, IBV_QPS_RTS) == 0) ||
	       refused(m, l, "start");
}

bool cn_rdma_qp_make(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	return make(m, l, l->id, m->port->srq, m->port->sq_depth);
}

bool cn_rdma_qp_start(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	if (!m->port->iwarp && !start(m, l, l->id)) {
		return false;
	}
	find_ah(m, l);
	return true;
}

bool cn_rdma_qp_make_bulk(
	struct cn_rdma_cm *m, struct cn_rdma_link *bulk, const struct cn_rdma_link *l)
{
	struct cn_rdma_port *p = m->port;
	/* Every main connection, one that replaces another, and this one. */
	uint32_t n = m->n_conns + 2;

	for (uint32_t i = 0; i < m->n_conns; i++) {
		n += m->conn[i].link != NULL && m->conn[i].link->attempts.serial != 0;
	}
	if (cn_rdma_depth_grow(p, n) != 0) {
		errno = ENOSPC;
		return refused(m, bulk, "create");
	}
	return make(m, bulk, l->id, p->bulk_srq, p->sq_depth / 2);
}

bool cn_rdma_qp_start_bulk(
	struct cn_rdma_cm *m, struct cn_rdma_link *bulk, const struct cn_rdma_link *l)
{
	return start(m, bulk, l->id);
}

uint8_t cn_rdma_qp_traffic_class(const struct cn_rdma_port *p)
{
	struct ibv_ah_attr a = {0};

	cn_rdma_port_control_address(p, &a);
	return a.grh.traffic_class;
}

bool cn_rdma_qp_greet(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	const struct cn_rdma_port *p = m->port;
	struct cn_rdma_hello h;
	struct rdma_conn_param param = {.private_data = &h,
		.private_data_len = sizeof h,
		.retry_count = p->conf.retry_count,
		.rnr_retry_count = RNR_ENDLESS,
		.srq = p->shared,
		.qp_num = l->qpn};

	cn_rdma_hello_write(m, &h);
	return (l->active ? p->v->connect(l->id, &param) : p->v->accept(l->id, &param)) == 0;
}

void cn_rdma_qp_stop(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	struct ibv_qp_attr a = {.qp_state = IBV_QPS_ERR};

	l->unstopped = m->port->v->qp_modify(l->qp, &a, IBV_QP_STATE) != 0;
	m->n_draining++;
}

void cn_rdma_qp_drained(struct cn_rdma_cm *m, const struct ibv_qp *qp)
{
	m->drained = m->drained || qp == m->port->ud;
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		if (m->link[i] != NULL && m->link[i]->qp == qp) {
			m->link[i]->drained = true;
		}
	}
}

void cn_rdma_qp_report(struct cn_rdma_cm *m, const struct cn_rdma_note *n)
{
	const char *status = ibv_wc_status_str((enum ibv_wc_status)n->b);

	if (n->kind == CN_RDMA_NOTE_BULK_ERROR) {
		cn_rdma_report_add(&m->report,
			"the RDMA connection for replicas' streams to node %u failed (%s, vendor "
			"error 0x%x): they use a slower way until it is re-established",
			n->a, status, n->c);
	} else if (n->a != 0) {
		cn_rdma_report_add(&m->report,
			"the RDMA connection to node %u failed (%s, vendor error 0x%x) and is "
			"being re-established",
			n->a, status, n->c);
	} else {
		cn_rdma_report_add(&m->report,
			"an RDMA datagram failed (%s, vendor error 0x%x): its queue pair is reset",
			status, n->c);
	}
}

cn_ns cn_rdma_qp_keep(struct cn_rdma_cm *m, cn_ns now)
{
	/* The buffers of a connection's own queue, and of a port that is shut, are taken back. */
	bool waits = m->port->shared && m->repair == CN_RDMA_WORKS;
	cn_ns at = CN_NEVER;

	for (uint32_t i = 0; i < CN_RDMA_LINKS && m->n_draining != 0; i++) {
		struct cn_rdma_link *l = m->link[i];

		if (l == NULL || l->stage != CN_RDMA_DRAINING) {
			continue;
		}
		if (waits && !l->drained && l->deadline > now) {
			at = cn_ns_min(at, l->deadline);
			continue;
		}
		if (l->unstopped && !l->drained) {
			cn_rdma_repair_unstopped(m, now);
		}
		cn_rdma_states_manage(l, CN_RDMA_STAGE_DRAIN);
		m->n_draining--;
		cn_rdma_note_put(&m->t->to_data,
			&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_STOPPED, .p = l});
	}
	return at;
}
