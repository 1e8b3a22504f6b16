/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the device; see rdma_port.h.
 */
#include "dataplane/transport/rdma/rdma_port.h"

#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_bulk_mem.h"
#include "dataplane/transport/rdma/rdma_class.h"
#include "dataplane/transport/rdma/rdma_depth.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_prober.h"
#include "dataplane/transport/socket.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void cn_rdma_port_address(const struct cn_rdma_port *p, struct ibv_ah_attr *a)
{
	if (p->conf.gid_index >= 0) {
		a->grh.sgid_index = (uint8_t)p->conf.gid_index;
	}
	if (p->conf.service_level != 0) {
		a->sl = p->conf.service_level;
	}
	if (p->conf.traffic_class != 0) {
		a->grh.traffic_class = p->conf.traffic_class;
	} else if (p->route.traffic_class != 0) { /* an accepted connection has the peer's */
		a->grh.traffic_class = p->route.traffic_class;
	}
}

void cn_rdma_port_control_address(const struct cn_rdma_port *p, struct ibv_ah_attr *a)
{
	cn_rdma_port_address(p, a);
	if (p->multicast && p->conf.control_service_level != 0) {
		a->sl = p->conf.control_service_level;
	}
	if (p->multicast && p->conf.control_traffic_class != 0) {
		a->grh.traffic_class = p->conf.control_traffic_class;
	}
}

/* Finding it. */

/** A driver, a device or an address that is missing may still come; see cn_rdma_port_open(). */
static int start_error(int err)
{
	return err == ENODEV || err == ENOENT || err == ENXIO ? -EADDRNOTAVAIL : -err;
}

static int no_manager(int err, char *errbuf, uint32_t errlen)
{
	if (err == EACCES || err == EPERM) {
		(void)snprintf(errbuf, errlen,
			"/dev/infiniband/rdma_cm: %s: the daemon needs read and write permission "
			"there and for /dev/infiniband/uverbs*",
			strerrordesc_np(err));
	} else {
		(void)snprintf(errbuf, errlen,
			"RDMA's connection manager cannot be opened (%s): load the module "
			"rdma_ucm, and the driver of the device",
			strerrordesc_np(err));
	}
	return start_error(err);
}

static int no_device(const struct cn_rdma_port *p, int err, char *errbuf, uint32_t errlen)
{
	char path[64];

	if (p->v->denied(path, sizeof path)) { /* the library does not list such a device */
		(void)snprintf(errbuf, errlen,
			"%s: %s: the daemon needs read and write permission there", path,
			strerrordesc_np(EACCES));
		return -EACCES;
	}
	(void)snprintf(errbuf, errlen,
		"no RDMA device has the address of this node (%s)%s%s: see `rdma link`; the "
		"address must be on the network device of the RDMA port",
		strerrordesc_np(err), p->conf.device != NULL ? "; rdma.device is " : "",
		p->conf.device != NULL ? p->conf.device : "");
	return start_error(err);
}

static int bind_address(
	struct cn_rdma_port *p, const struct cn_addr *local, char *errbuf, uint32_t errlen)
{
	struct sockaddr_storage a;

	p->channel = p->channel != NULL ? p->channel : p->v->channel_open();
	if (p->channel == NULL) {
		return no_manager(cn_verbs_error(), errbuf, errlen);
	}
	if (p->v->id_create(p->channel, &p->listener, NULL, RDMA_PS_TCP) != 0) {
		p->listener = NULL;
		return no_manager(cn_verbs_error(), errbuf, errlen);
	}
	if (cn_socket_address(local, &a) == 0) {
		(void)snprintf(errbuf, errlen, "the local node has no address");
		return -EINVAL;
	}
	if (p->v->bind(p->listener, (struct sockaddr *)&a) != 0) {
		if (errno == EADDRINUSE) {
			(void)snprintf(errbuf, errlen,
				"RDMA port %u of this address is in use by another program",
				local->port);
			return -EADDRINUSE;
		}
		return no_device(p, cn_verbs_error(), errbuf, errlen);
	}
	if (p->listener->verbs == NULL) {
		return no_device(p, ENODEV, errbuf, errlen);
	}
	/* librdmacm shares the listener's context with the whole process, and each event of a
	 * context goes to one reader. There, the port would take an embedding application's events.
	 */
	p->ctx = p->v->device_open(p->listener->verbs->device);
	if (p->ctx == NULL) {
		int err = cn_verbs_error();

		(void)snprintf(errbuf, errlen, "%s cannot be opened: %s; see the kernel's log",
			p->listener->verbs->device->name, strerrordesc_np(err));
		return start_error(err);
	}
	p->number = p->listener->port_num;
	return 0;
}

/** Is it the one that the configuration names? */
static int check_named(const struct cn_rdma_port *p, char *errbuf, uint32_t errlen)
{
	const char *name = p->ctx->device->name;

	if (p->conf.device != NULL && strcmp(p->conf.device, name) != 0) {
		(void)snprintf(errbuf, errlen,
			"rdma.device is %s, but this node's address is on %s: name that one, or "
			"give %s the address",
			p->conf.device, name, p->conf.device);
		return -ENODEV;
	}
	if (p->conf.port != 0 && p->conf.port != p->number) {
		(void)snprintf(errbuf, errlen,
			"rdma.port is %u, but this node's address is on port %u of %s",
			p->conf.port, p->number, name);
		return -ENODEV;
	}
	return 0;
}

static int find_pkey(struct cn_rdma_port *p, int n, char *errbuf, uint32_t errlen)
{
	struct ibv_qp_attr a = {.qp_state = IBV_QPS_INIT};
	int mask = 0;
	__be16 key;

	if (p->conf.pkey < 0) {
		/* The one of the address's network device, which connections use. */
		if (p->v->qp_attr(p->listener, &a, &mask) == 0 && (mask & IBV_QP_PKEY_INDEX) != 0) {
			p->pkey_index = a.pkey_index;
		}
		return 0;
	}
	for (int i = 0; i < n; i++) {
		if (p->v->pkey_query(p->ctx, p->number, i, &key) == 0 &&
			ntohs(key) == (uint16_t)p->conf.pkey) {
			p->pkey_index = (uint16_t)i;
			return 0;
		}
	}
	(void)snprintf(errbuf, errlen,
		"port %u of %s has no partition key 0x%04x: the subnet manager assigns them",
		p->number, p->ctx->device->name, (unsigned)p->conf.pkey);
	return -EADDRNOTAVAIL;
}

/** The configured one, or the address's own. @return false: the port has no such index */
static bool find_gid(struct cn_rdma_port *p, int n)
{
	static const union ibv_gid none;
	int index = CN_MAX(p->conf.gid_index, 0);

	p->gid = p->listener->route.addr.addr.ibaddr.sgid;
	if (p->conf.gid_index < 0 && memcmp(&p->gid, &none, sizeof none) != 0) {
		return true;
	}
	return index < n && p->v->gid_query(p->ctx, p->number, index, &p->gid) == 0;
}

/** The port's MTU, limited by the existing buffers. */
static uint32_t mtu_of(const struct cn_rdma_port *p, const struct ibv_port_attr *a)
{
	uint32_t mtu = 128u << a->active_mtu;

	while (p->mem != NULL && mtu > p->mem->elem_size) {
		mtu /= 2;
	}
	return mtu;
}

static int query(struct cn_rdma_port *p, char *errbuf, uint32_t errlen)
{
	struct ibv_port_attr a = {0};
	int rc = p->v->device_query(p->ctx, &p->attr);

	if (rc == 0) {
		rc = p->v->port_query(p->ctx, p->number, &a);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "port %u of %s cannot be queried: %s", p->number,
			p->ctx->device->name, strerrordesc_np(rc));
		return -rc;
	}
	p->iwarp = p->ctx->device->transport_type == IBV_TRANSPORT_IWARP;
	p->ethernet = a.link_layer == IBV_LINK_LAYER_ETHERNET;
	p->global = (a.flags & IBV_QPF_GRH_REQUIRED) != 0;
	p->active = a.state == IBV_PORT_ACTIVE;
	p->mtu = mtu_of(p, &a);
	if (!find_gid(p, a.gid_tbl_len)) {
		(void)snprintf(errbuf, errlen, "port %u of %s has no GID index %d: it has %d",
			p->number, p->ctx->device->name, CN_MAX(p->conf.gid_index, 0),
			a.gid_tbl_len);
		return -ENOENT;
	}
	rc = find_pkey(p, a.pkey_tbl_len, errbuf, errlen);
	if (rc == 0) {
		/* Without a table, as with iWARP, it stays 0. */
		(void)p->v->pkey_query(p->ctx, p->number, p->pkey_index, &p->pkey);
	}
	return rc;
}

/** Is the address where it was? */
static bool has_address(const struct cn_rdma_port *p, const struct cn_addr *local)
{
	struct sockaddr_storage a;
	struct rdma_cm_id *id;
	bool has;

	if (p->v->id_create(p->channel, &id, NULL, RDMA_PS_TCP) != 0) {
		return true; /* that does not tell */
	}
	(void)cn_socket_address(local, &a);               /* the port was found by it */
	((struct sockaddr_in *)(void *)&a)->sin_port = 0; /* at the same place in IPv6 */
	has = p->v->bind(id, (struct sockaddr *)&a) == 0 && id->verbs == p->listener->verbs &&
	      id->port_num == p->number;
	(void)p->v->id_destroy(id); /* nothing came of it */
	return has;
}

bool cn_rdma_port_differs(const struct cn_rdma_port *p, const struct cn_addr *local)
{
	struct ibv_port_attr a = {0};
	__be16 key = 0;

	if (p->v->port_query(p->ctx, p->number, &a) != 0 || a.state != IBV_PORT_ACTIVE) {
		return false; /* checked again when it is up */
	}
	return mtu_of(p, &a) < p->mtu || !has_address(p, local) ||
	       (p->v->pkey_query(p->ctx, p->number, p->pkey_index, &key) == 0 && key != p->pkey);
}

/** Finds the device by the address, and queries it. */
static int find_device(
	struct cn_rdma_port *p, const struct cn_addr *local, char *errbuf, uint32_t errlen)
{
	struct sockaddr_storage own;
	int rc = bind_address(p, local, errbuf, errlen);

	if (rc != 0) {
		return rc;
	}
	cn_assert(p->ctx != NULL);
	rc = check_named(p, errbuf, errlen);
	rc = rc == 0 ? query(p, errbuf, errlen) : rc;
	if (rc == 0) {
		p->route = (struct cn_rdma_own_route){0}; /* it may be of another device */
		(void)cn_socket_address(local, &own);     /* the port was found by it */
		(void)cn_rdma_class_find(p, &own);        /* each join tries again, and reports */
	}
	return rc;
}

/** Asks for a shared receive queue: the kernel may report what an older provider lacks. */
static bool has_shared_queue(const struct cn_rdma_port *p)
{
	struct ibv_srq_init_attr a = {.attr = {.max_wr = CN_RDMA_RESERVE, .max_sge = 1}};
	struct ibv_srq *srq = p->attr.max_srq_wr != 0 ? p->v->srq_open(p->pd, &a) : NULL;

	if (srq == NULL) {
		return false;
	}
	(void)p->v->srq_close(srq); /* nothing uses it */
	return true;
}

int cn_rdma_port_open(const struct cn_verbs *v, const struct cn_transport_conf *conf,
	struct cn_rdma_port **ret, char *errbuf, uint32_t errlen)
{
	struct cn_rdma_port *p = calloc(1, sizeof *p);
	int rc;

	if (p == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	p->v = v;
	p->conf = *conf->rdma;
	rc = find_device(p, &conf->local, errbuf, errlen);
	if (rc == 0) {
		p->groups = !p->iwarp && conf->group.family != CN_FAMILY_NONE &&
			    p->attr.max_mcast_grp != 0;
		p->multicast = p->groups && p->conf.data != CN_RDMA_DATA_RC;
		if (p->conf.data == CN_RDMA_DATA_MULTICAST && !p->multicast) {
			(void)snprintf(errbuf, errlen,
				"rdma.data is multicast, and %s has no multicast groups: set it to "
				"rc",
				p->ctx->device->name);
			rc = -ENOTSUP;
		}
	}
	if (rc == 0 && (p->pd = v->pd_open(p->ctx)) == NULL) {
		rc = -cn_verbs_error();
		(void)snprintf(errbuf, errlen, "%s: no protection domain: %s", p->ctx->device->name,
			strerrordesc_np(-rc));
	}
	if (rc == 0) {
		p->shared = has_shared_queue(p);
		rc = cn_rdma_depth_settle(p, conf->n_peers, errbuf, errlen);
	}
	if (rc != 0) {
		cn_rdma_port_close(p);
		return rc;
	}
	*ret = p;
	return 0;
}

int cn_rdma_port_plan(const struct cn_rdma_port *like, const struct cn_transport_conf *conf,
	struct cn_rdma_port **ret, char *errbuf, uint32_t errlen)
{
	struct cn_rdma_port *p = malloc(sizeof *p);

	cn_assert(like->mem == NULL && like->cq == NULL);
	if (p == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	*p = *like;
	p->conf = *conf->rdma;
	p->listener = NULL;
	p->ctx = NULL;
	p->pd = NULL;
	p->number = 0;
	p->active = false;
	p->gid = (union ibv_gid){0};
	p->groups = p->groups && conf->group.family != CN_FAMILY_NONE;
	p->multicast = p->multicast && p->groups;
	p->channel = p->v->channel_open();
	if (p->channel == NULL) {
		int rc = no_manager(cn_verbs_error(), errbuf, errlen);

		free(p);
		return rc;
	}
	*ret = p;
	return 0;
}

/* Its queues. */

/** A queue pair for datagrams to which its own multicasts do not return. NULL: refused */
static struct ibv_qp *open_without_loopback(struct cn_rdma_port *p, struct ibv_qp_init_attr *a)
{
	struct ibv_qp_init_attr_ex ex = {.send_cq = a->send_cq,
		.recv_cq = a->recv_cq,
		.srq = a->srq,
		.cap = a->cap,
		.qp_type = a->qp_type,
		.comp_mask = IBV_QP_INIT_ATTR_PD | IBV_QP_INIT_ATTR_CREATE_FLAGS,
		.pd = p->pd,
		.create_flags = IBV_QP_CREATE_BLOCK_SELF_MCAST_LB};
	struct ibv_qp *qp = p->v->qp_open_ex(p->ctx, &ex);

	if (qp != NULL) {
		a->cap = ex.cap;
	}
	return qp;
}

/**
 * Only trying shows how much a device can send inside a work request. Any refusal may mean "less":
 * bnxt_re leaves errno as it was.
 */
static struct ibv_qp *make_qp(struct cn_rdma_port *p, struct ibv_pd *pd, enum ibv_qp_type type,
	struct ibv_srq *srq, uint32_t depth)
{
	static const uint32_t inline_sizes[] = {CN_RDMA_INLINE, 128, 96, 64, 48, 32, 0};
	bool ud = type == IBV_QPT_UD;

	for (uint32_t i = 0; i < CN_ARRAY_LEN(inline_sizes); i++) {
		struct ibv_qp_init_attr a = {.send_cq = p->cq,
			.recv_cq = p->cq,
			.srq = srq,
			.qp_type = type,
			.cap = {.max_send_wr = depth,
				.max_send_sge = 1,
				.max_inline_data = inline_sizes[i]}};
		struct ibv_qp *qp;

		if (!p->shared) {
			a.cap.max_recv_wr = ud ? p->srq_depth : p->rq_depth;
			a.cap.max_recv_sge = 1;
		}
		qp = ud && p->groups ? open_without_loopback(p, &a) : NULL;
		if (qp == NULL) {
			errno = 0;
			qp = p->v->qp_open(pd, &a);
		}
		if (qp != NULL) { /* the poll thread shows it */
			__atomic_store_n(&p->inline_max,
				CN_MIN(a.cap.max_inline_data, CN_RDMA_INLINE), __ATOMIC_RELAXED);
			return qp;
		}
	}
	return NULL;
}

struct ibv_qp *cn_rdma_port_qp(struct cn_rdma_port *p, struct ibv_srq *srq, uint32_t depth)
{
	struct ibv_qp *qp = NULL;

	if (cn_rdma_depth_grow(p, p->n_qps + 1) != 0) {
		errno = ENOSPC;
		return NULL;
	}
	if (p->lockless != NULL) {
		qp = make_qp(p, p->lockless, IBV_QPT_RC, srq, depth);
	}
	if (qp == NULL) {
		qp = make_qp(p, p->pd, IBV_QPT_RC, srq, depth);
	}
	p->n_qps += qp != NULL;
	return qp;
}

void cn_rdma_port_qp_close(struct cn_rdma_port *p, struct ibv_qp *qp)
{
	(void)p->v->qp_close(qp); /* if it fails, the end of the process closes it */
	p->n_qps--;
}

int cn_rdma_port_start_datagrams(const struct cn_rdma_port *p, struct ibv_qp *qp)
{
	struct ibv_qp_attr a = {.qp_state = IBV_QPS_INIT,
		.pkey_index = p->pkey_index,
		.port_num = p->number,
		.qkey = RDMA_UDP_QKEY};
	int rc = p->v->qp_modify(
		qp, &a, IBV_QP_STATE | IBV_QP_PKEY_INDEX | IBV_QP_PORT | IBV_QP_QKEY);

	a.qp_state = IBV_QPS_RTR;
	if (rc == 0) {
		rc = p->v->qp_modify(qp, &a, IBV_QP_STATE);
	}
	a.qp_state = IBV_QPS_RTS;
	return rc != 0 ? rc : p->v->qp_modify(qp, &a, IBV_QP_STATE | IBV_QP_SQ_PSN);
}

int cn_rdma_port_revive(struct cn_rdma_port *p)
{
	struct ibv_qp_attr a = {.qp_state = IBV_QPS_RESET};
	int rc = p->v->qp_modify(p->ud, &a, IBV_QP_STATE);

	return rc != 0 ? -rc : -cn_rdma_port_start_datagrams(p, p->ud);
}

/**
 * A thread domain lets the provider post to connections without a lock: the manager touches one
 * only before the poll thread may send on it, and after it has stopped. All other queues keep their
 * locks, because the manager uses them at any time: closing a queue pair edits the completion queue
 * and the shared receive queue, and a device event stops the datagrams' queue pair.
 */
static void open_thread_domain(struct cn_rdma_port *p)
{
	p->td = p->shared ? p->v->td_open(p->ctx) : NULL;
	p->lockless = p->td != NULL ? p->v->parent_open(p->pd, p->td) : NULL;
}

int cn_rdma_port_queues(struct cn_rdma_port *p, char *errbuf, uint32_t errlen)
{
	struct ibv_srq_init_attr sa = {.attr = {.max_wr = p->srq_depth, .max_sge = 1}};
	const char *what = "completion channel";
	int rc = 0;

	if (p->conf.block) {
		p->bell = p->v->bell_open(p->ctx);
	}
	if (!p->conf.block || p->bell != NULL) {
		what = "completion queue";
		p->cq = p->v->cq_open(p->ctx, (int)p->cq_depth, NULL, p->bell, 0);
	}
	if (p->cq != NULL && p->shared) {
		what = "shared receive queue";
		p->srq = p->v->srq_open(p->pd, &sa);
	}
	if (p->cq == NULL || (p->shared && p->srq == NULL)) {
		rc = cn_verbs_error();
	} else if (!p->iwarp) {
		what = "queue pair for datagrams";
		p->ud = make_qp(p, p->pd, IBV_QPT_UD, p->srq, p->ud_depth);
		rc = p->ud != NULL ? cn_rdma_port_start_datagrams(p, p->ud) : cn_verbs_error();
	}
	p->ud_qpn = p->ud != NULL ? p->ud->qp_num : UINT32_MAX;
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "%s: %s: %s", p->ctx->device->name, what,
			strerrordesc_np(rc));
		return -rc;
	}
	open_thread_domain(p);
	cn_rdma_bulk_mem_open(p);
	return 0;
}

void cn_rdma_port_shut(struct cn_rdma_port *p)
{
	const struct cn_verbs *v = p->v;

	/* In reverse; what a device fails to close stays open until the process ends. */
	cn_rdma_prober_close(p);
	if (p->ud != NULL) {
		(void)v->qp_close(p->ud);
		p->ud = NULL;
	}
	cn_rdma_ah_close_all(p);
	cn_rdma_bulk_mem_shut(p);
	if (p->lockless != NULL) {
		(void)v->pd_close(p->lockless);
		p->lockless = NULL;
	}
	if (p->td != NULL) {
		(void)v->td_close(p->td);
		p->td = NULL;
	}
	if (p->srq != NULL) {
		(void)v->srq_close(p->srq);
		p->srq = NULL;
	}
	if (p->cq != NULL) {
		(void)v->cq_close(p->cq);
		p->cq = NULL;
	}
	if (p->bell != NULL) {
		(void)v->bell_close(p->bell);
		p->bell = NULL;
	}
	if (p->mr != NULL) {
		(void)v->mr_close(p->mr);
		p->mr = NULL;
	}
	if (p->pd != NULL) {
		(void)v->pd_close(p->pd);
		p->pd = NULL;
	}
	if (p->ctx != NULL) {
		(void)v->device_close(p->ctx);
		p->ctx = NULL;
	}
	if (p->listener != NULL) {
		(void)v->id_destroy(p->listener);
		p->listener = NULL;
	}
}

/** The kinds and sizes of the queues were settled at the start, perhaps for another device. */
static int reopen_queues(struct cn_rdma_port *p, uint32_t n_peers, char *errbuf, uint32_t errlen)
{
	char why[160];
	int rc;

	cn_rdma_depth_plan(p, n_peers);
	rc = cn_rdma_port_queues(p, why, sizeof why);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"%s; if the daemon started with another model of card, restart the daemon",
			why);
	}
	return rc;
}

int cn_rdma_port_reopen(struct cn_rdma_port *p, const struct cn_addr *local, uint32_t n_peers,
	char *errbuf, uint32_t errlen)
{
	bool was_iwarp = p->iwarp;
	int rc = find_device(p, local, errbuf, errlen);

	if (rc == 0 && p->iwarp != was_iwarp) {
		(void)snprintf(errbuf, errlen,
			"the queues were planned for another kind of device than %s: restart the "
			"daemon",
			p->ctx->device->name);
		rc = -ENOTSUP;
	}
	p->iwarp = was_iwarp;
	if (rc == 0) {
		p->pd = p->v->pd_open(p->ctx);
		rc = p->pd != NULL ? cn_rdma_mem_register(p) : -cn_verbs_error();
		if (rc != 0) {
			(void)snprintf(errbuf, errlen, "%s cannot register the memory: %s",
				p->ctx->device->name, strerrordesc_np(-rc));
		}
	}
	if (rc == 0) {
		rc = reopen_queues(p, n_peers, errbuf, errlen);
	}
	if (rc != 0) {
		cn_rdma_port_shut(p);
	}
	return rc;
}

void cn_rdma_port_close(struct cn_rdma_port *p)
{
	if (p == NULL) {
		return;
	}
	cn_rdma_port_shut(p);
	cn_rdma_mem_close(p);
	cn_arena_close(p->bulk.arena);
	if (p->channel != NULL) {
		p->v->channel_close(p->channel);
	}
	free(p);
}
