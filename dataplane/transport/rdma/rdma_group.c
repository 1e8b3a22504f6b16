/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The multicast group; see rdma_group.h. It is joined anew after whatever may have made the fabric
 * forget it: the port came back, its addresses or the subnet manager changed. The poll thread tells
 * peers whether we hear it.
 */
#include "dataplane/transport/rdma/rdma_group.h"

#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_class.h"
#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_qp.h"
#include "dataplane/transport/rdma/rdma_repair.h"

#include <string.h>

/** Back-off between attempts to join, and between those to revive datagrams. */
#define BACKOFF_MIN CN_MS(50)
#define BACKOFF_MAX CN_SEC(5)
/** Attempts to revive datagrams, after which the whole port is reopened. */
#define REVIVE_ATTEMPTS 5u
/** Longest wait for the last receive of the datagrams' queue pair; see cn_rdma_qp_stop(). */
#define DRAIN_MAX CN_MS(50)
/** A fallback is logged once it has lasted so long: each join and each connection begins with one.
 */
#define FALLBACK_REPORT_DELAY CN_SEC(3)

/** The kernel's own ENOTSUPP, with which it refuses a join over RoCE v2 and IPv6. */
#define KERNEL_ENOTSUPP 524

static bool is_unsupported(const struct cn_rdma_group *g)
{
	return g->refusal == KERNEL_ENOTSUPP || g->refusal == EOPNOTSUPP;
}

static void tell(struct cn_rdma_cm *m, const struct cn_rdma_note *n)
{
	cn_rdma_note_put(&m->t->to_data, n);
}

static void try_later(struct cn_rdma_cm *m, cn_ns now)
{
	struct cn_rdma_group *g = &m->group;

	g->asked = false;
	g->next_at = now + g->backoff;
	g->backoff = CN_MIN(2 * g->backoff, BACKOFF_MAX);
}

static void leave(struct cn_rdma_cm *m)
{
	struct cn_rdma_group *g = &m->group;
	const struct cn_verbs *v = m->port->v;

	if (g->joined) {
		g->joined = false;
		tell(m, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_GROUP});
		(void)v->detach(m->port->ud, &g->attr.grh.dgid, g->attr.dlid);
	}
	if (g->id != NULL) {
		(void)v->leave(g->id, (struct sockaddr *)&g->addr); /* goes with the id, too */
		(void)v->id_destroy(g->id);
		g->id = NULL;
	}
	g->asked = false;
}

static void join(struct cn_rdma_cm *m, cn_ns now)
{
	struct cn_rdma_group *g = &m->group;
	const struct cn_verbs *v = m->port->v;
	struct sockaddr_storage local = m->local;
	int rc;

	((struct sockaddr_in *)(void *)&local)->sin_port = 0; /* at the same place in IPv6 */
	rc = v->id_create(m->port->channel, &g->id, NULL, RDMA_PS_UDP);
	if (rc != 0) {
		g->id = NULL;
	} else {
		rc = v->bind(g->id, (struct sockaddr *)&local);
	}
	if (rc == 0) {
		rc = v->join(g->id, (struct sockaddr *)&g->addr, NULL);
	}
	g->refusal = rc != 0 ? cn_verbs_error() : 0;
	g->asked = true;
	if (rc != 0) {
		m->stats.join_failed++;
		leave(m);
		try_later(m, now);
	}
	if (is_unsupported(g)) {
		g->next_at = CN_NEVER; /* until the port changes */
	}
}

static void find_class(struct cn_rdma_cm *m)
{
	struct cn_rdma_port *p = m->port;
	int rc = cn_rdma_class_find(p, &m->local);

	if (rc != 0 && !p->route.is_known && !p->route.is_reported && p->conf.traffic_class == 0) {
		p->route.is_reported = true;
		cn_rdma_report_add(&m->report,
			"%s cannot find its default traffic class (%s), so multicasts have none: "
			"on a lossless fabric, set rdma.traffic_class",
			p->ctx->device->name, strerrordesc_np(-rc));
	}
}

static void joined(struct cn_rdma_cm *m, const struct rdma_ud_param *p, cn_ns now)
{
	struct cn_rdma_group *g = &m->group;
	struct ibv_ah_attr a = p->ah_attr;
	struct ibv_ah *ah;

	find_class(m);
	cn_rdma_class_use(m->port, &a);
	cn_rdma_port_address(m->port, &a);
	g->attr = a;
	ah = cn_rdma_ah_find(m->port, &a);
	m->stats.ah_failed += ah == NULL;
	if (ah == NULL || m->port->v->attach(m->port->ud, &a.grh.dgid, a.dlid) != 0) {
		m->stats.join_failed++;
		leave(m);
		try_later(m, now);
		return;
	}
	m->stats.joins++;
	g->asked = false;
	g->joined = true;
	g->backoff = BACKOFF_MIN;
	cn_rdma_port_control_address(m->port, &a);
	tell(m, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_GROUP,
			.p = ah,
			.ah = cn_rdma_ah_find(m->port, &a),
			.a = p->qp_num,
			.b = p->qkey});
}

void cn_rdma_group_event(struct cn_rdma_cm *m, const struct rdma_cm_event *ev, cn_ns now)
{
	if (ev->event == RDMA_CM_EVENT_MULTICAST_JOIN && ev->status == 0) {
		if (!m->group.joined) {
			joined(m, &ev->param.ud, now);
		}
	} else if (ev->event == RDMA_CM_EVENT_MULTICAST_JOIN ||
		   ev->event == RDMA_CM_EVENT_MULTICAST_ERROR ||
		   ev->event == RDMA_CM_EVENT_DEVICE_REMOVAL ||
		   ev->event == RDMA_CM_EVENT_ADDR_CHANGE) {
		bool lost = m->group.joined;
		m->stats.join_failed += !lost;
		leave(m);
		if (lost) {
			m->group.next_at = now;
		} else {
			try_later(m, now);
		}
	}
}

void cn_rdma_group_halt(struct cn_rdma_cm *m, cn_ns now)
{
	struct ibv_qp_attr a = {.qp_state = IBV_QPS_ERR};

	if (m->halted || m->repair != CN_RDMA_WORKS) {
		return;
	}
	m->halted = true;
	m->revive_at = CN_NEVER;
	m->n_revive_failed = 0;
	m->stats.device_errors++;
	leave(m);
	m->unstopped = m->port->v->qp_modify(m->port->ud, &a, IBV_QP_STATE) != 0;
	m->drain_at = m->port->shared ? now + DRAIN_MAX : now;
}

void cn_rdma_group_revive(struct cn_rdma_cm *m, cn_ns now)
{
	if (m->repair != CN_RDMA_WORKS) {
		return; /* it gets a new one */
	}
	if (cn_rdma_port_revive(m->port) != 0) {
		m->revive_at = now + BACKOFF_MIN;
		/* irdma accepts the reset of a failed queue pair, but leaves it in error. */
		if (++m->n_revive_failed == REVIVE_ATTEMPTS) {
			cn_rdma_report_add(&m->report,
				"%s cannot restart its queue pair for datagrams: the port is "
				"reopened",
				m->port->ctx->device->name);
			m->revive_at = CN_NEVER;
			cn_rdma_repair_begin(m, now);
		}
		return;
	}
	m->halted = false;
	m->drained = false;
	m->group.next_at = now;
	tell(m, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_REVIVED});
}

static void report_fallbacks(struct cn_rdma_cm *m, cn_ns now)
{
	struct cn_rdma_group *g = &m->group;
	uint32_t n = __atomic_load_n(&g->n_fallbacks, __ATOMIC_RELAXED);
	const char *device = m->port->ctx->device->name;

	if (n == g->n_reported || !m->port_up) {
		g->report_at = 0;
		return;
	}
	if (g->report_at == 0) {
		g->report_at = now + FALLBACK_REPORT_DELAY;
	}
	if (now < g->report_at) {
		return;
	}
	g->n_reported = n;
	g->report_at = 0;
	if (n == 0) {
		cn_rdma_report_add(&m->report, "%s no longer falls back from multicast", device);
		return;
	}
	if (g->refusal != 0) {
		cn_rdma_report_add(&m->report,
			"%s sends data to %u of the nodes by connection, because this host cannot "
			"join the multicast group (%s): %s",
			device, n, strerrordesc_np(is_unsupported(g) ? EOPNOTSUPP : g->refusal),
			is_unsupported(g) ? "Linux has no multicast on RoCE v2 with IPv6, so use "
					    "IPv4, or set rdma.data: rc"
					  : "see the kernel's log");
		return;
	}
	cn_rdma_report_add(&m->report,
		"%s sends data to %u of the nodes by connection, because %s: check %s", device, n,
		g->joined ? "multicast does not reach them" : "it cannot join the multicast group",
		m->port->ethernet
			? "the switches' IGMP snooping and querier"
			: "that each port has the rate and MTU of the subnet manager's group");
}

cn_ns cn_rdma_group_keep(struct cn_rdma_cm *m, cn_ns now)
{
	struct cn_rdma_group *g = &m->group;

	report_fallbacks(m, now);
	if (m->drain_at != 0) {
		if (!m->drained && m->drain_at > now) {
			return m->drain_at;
		}
		m->drain_at = 0;
		if (m->unstopped && !m->drained) {
			cn_rdma_repair_unstopped(m, now);
		}
		tell(m, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_HALTED});
	}
	if (m->halted && m->revive_at <= now) {
		cn_rdma_group_revive(m, now);
	}
	if (m->halted) {
		return m->revive_at;
	}
	if (!m->port->groups || g->joined || g->asked || !m->port_up) {
		return CN_NEVER;
	}
	if (g->backoff == 0) {
		g->backoff = BACKOFF_MIN;
	}
	if (g->next_at <= now) {
		join(m, now);
	}
	return g->asked ? CN_NEVER : g->next_at;
}

/** An address as the GID that RoCE makes of it. */
static union ibv_gid gid_of(const struct sockaddr_storage *a)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)a;
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)a;
	union ibv_gid gid = {.raw = {[10] = 0xff, [11] = 0xff}};

	if (a->ss_family == AF_INET) {
		memcpy(gid.raw + 12, &in->sin_addr, 4);
	} else {
		memcpy(gid.raw, &in6->sin6_addr, 16);
	}
	return gid;
}

/** What differs from the group's: RoCE has the node's address, InfiniBand the port it came from. */
static struct ibv_ah *address_of(
	struct cn_rdma_cm *m, const struct cn_rdma_conn *c, const struct cn_rdma_note *n)
{
	struct ibv_ah_attr a = m->group.attr;

	if (m->port->ethernet) {
		a.grh.dgid = gid_of(&c->addr);
		a.dlid = 0;
	} else if (m->port->global) {
		a.grh.dgid = n->gid;
		a.dlid = (uint16_t)n->c;
	} else {
		memset(&a.grh, 0, sizeof a.grh);
		a.is_global = 0;
		a.dlid = (uint16_t)n->c;
	}
	cn_rdma_port_control_address(m->port, &a);
	return cn_rdma_ah_renew(m, &a);
}

void cn_rdma_group_heard(struct cn_rdma_cm *m, const struct cn_rdma_note *n, cn_ns now)
{
	struct cn_rdma_note ret = {.kind = CN_RDMA_NOTE_ADDRESS, .a = n->a, .b = n->b};

	for (uint32_t i = 0; i < m->n_conns; i++) {
		struct cn_rdma_conn *c = &m->conn[i];
		if (c->node == n->a) {
			c->next_at = now;
			ret.p = m->group.joined ? address_of(m, c, n) : NULL;
		}
	}
	tell(m, &ret);
}

void cn_rdma_group_close(struct cn_rdma_cm *m)
{
	leave(m);
}

/* The device. */

/** Whatever the fabric knew of us it may have forgotten. */
static void rejoin(struct cn_rdma_cm *m, cn_ns now)
{
	if (m->group.id != NULL) {
		leave(m);
	}
	m->group.next_at = now;
}

static void port_changed(struct cn_rdma_cm *m, bool up, cn_ns now)
{
	if (up == m->port_up) {
		return;
	}
	m->port_up = up;
	m->stats.port_changes++;
	tell(m, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_PORT, .a = up});
	for (uint32_t i = 0; i < m->n_conns; i++) {
		m->conn[i].next_at = now;
	}
	if (up) {
		rejoin(m, now);
	}
}

static void queue_pair_failed(struct cn_rdma_cm *m, const struct ibv_qp *qp, cn_ns now)
{
	if (qp == m->port->ud) {
		cn_rdma_group_halt(m, now);
	} else {
		m->stats.device_errors++;
		cn_rdma_cm_failed(m, qp, now);
	}
}

static void port_event(struct cn_rdma_cm *m, enum ibv_event_type type, cn_ns now)
{
	if (cn_rdma_port_differs(m->port, &m->t->conf.local)) {
		cn_rdma_repair_begin(m, now); /* peers have to hear of it, too */
	}
	if (m->repair != CN_RDMA_WORKS) {
		return; /* it is looked at when it is opened */
	}
	if (type == IBV_EVENT_PORT_ACTIVE || type == IBV_EVENT_PORT_ERR) {
		port_changed(m, type == IBV_EVENT_PORT_ACTIVE, now);
		return;
	}
	if (type == IBV_EVENT_GID_CHANGE) {
		m->stats.gid_changes++;
	} else {
		m->stats.sm_changes++;
	}
	rejoin(m, now);
}

static void report_event(struct cn_rdma_cm *m, const struct ibv_async_event *ev, const char *then)
{
	cn_rdma_report_add(&m->report, "%s reports \"%s\": %s; see the kernel's log",
		m->port->ctx->device->name, ibv_event_type_str(ev->event_type), then);
}

bool cn_rdma_group_async(struct cn_rdma_cm *m, cn_ns now)
{
	struct ibv_async_event ev;

	if (m->port->ctx == NULL || m->port->v->async_get(m->port->ctx, &ev) != 0) {
		return false;
	}
	m->port->v->async_ack(&ev);   /* first: a queue pair is not closed before */
	switch ((int)ev.event_type) { /* as an int: newer libraries add events */
	case IBV_EVENT_DEVICE_FATAL:
	case IBV_EVENT_CQ_ERR:
	case IBV_EVENT_SRQ_ERR:
		report_event(m, &ev, "the port is reopened");
		m->stats.device_errors++;
		cn_rdma_repair_begin(m, now);
		break;
	case IBV_EVENT_QP_FATAL:
	case IBV_EVENT_QP_REQ_ERR:
	case IBV_EVENT_QP_ACCESS_ERR:
		report_event(m, &ev, "the queue pair is restarted");
		queue_pair_failed(m, ev.element.qp, now);
		break;
	case IBV_EVENT_PORT_ACTIVE:
	case IBV_EVENT_PORT_ERR:
	case IBV_EVENT_GID_CHANGE:
	case IBV_EVENT_SM_CHANGE:
	case IBV_EVENT_CLIENT_REREGISTER:
	case IBV_EVENT_LID_CHANGE:
	case IBV_EVENT_PKEY_CHANGE:
		if (ev.element.port_num == m->port->number) {
			port_event(m, ev.event_type, now);
		}
		break;
	case IBV_EVENT_QP_LAST_WQE_REACHED:
		cn_rdma_qp_drained(m, ev.element.qp);
		break;
	default:
		break; /* nothing that changes what we do */
	}
	return true;
}
