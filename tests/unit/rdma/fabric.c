/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Devices of the fabric of fabric.h. Calls behave like the libraries': objects are really freed, so
 * that a sanitizer detects later use.
 */
#include "tests/unit/rdma/fabric_parts.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct cn_verbs fabric_verbs;
struct fabric fabric;
struct host fabric_hosts[FABRIC_HOSTS];
struct fake_qp *fabric_qps[QPS];
const struct family *fabric_family = &families[FAMILY_RXE];

/** By key; NULL: free. */
static struct ibv_mr *regions[4 * FABRIC_HOSTS];

bool fabric_is_registered(const struct ibv_context *device, const struct ibv_sge *sge)
{
	const struct ibv_mr *mr = sge->lkey < CN_ARRAY_LEN(regions) ? regions[sge->lkey] : NULL;

	return mr != NULL && mr->context == device && sge->addr >= (uintptr_t)mr->addr &&
	       sge->addr + sge->length <= (uintptr_t)mr->addr + mr->length;
}

bool fabric_fails(enum fabric_call call)
{
	if (fabric.fail[call] == 0) {
		return false;
	}
	fabric.fail[call]--;
	errno = fabric.error != 0 ? fabric.error : EIO;
	if (fabric.no_error) {
		errno = 0;
	}
	return true;
}

void *fabric_make(size_t size)
{
	void *p = calloc(1, size);

	cn_assert(p != NULL);
	fabric.n_open++;
	return p;
}

void fabric_drop(void *p)
{
	cn_assert(fabric.n_open != 0);
	fabric.n_open--;
	free(p);
}

enum ibv_mtu fabric_mtu(uint32_t host)
{
	return fabric.mtu[host] != 0 ? fabric.mtu[host] : IBV_MTU_1024;
}

static uint32_t host_of_context(struct ibv_context *c)
{
	return (uint32_t)(CN_CONTAINER_OF(c->device, struct host, device) - fabric_hosts);
}

/* Objects. */

static struct ibv_context *device_open(struct ibv_device *d)
{
	struct ibv_context *c = fabric_make(sizeof *c);

	c->device = d;
	c->async_fd = -1;
	return c;
}

static int device_close(struct ibv_context *c)
{
	fabric_drop(c);
	return 0;
}

static int device_query(struct ibv_context *c, struct ibv_device_attr *a)
{
	int max_wr = fabric.max_wr != 0 ? fabric.max_wr : (int)RECVS;

	(void)c;
	*a = (struct ibv_device_attr){.max_qp = 64,
		.max_qp_wr = max_wr,
		.max_cqe = fabric.max_cqe != 0 ? fabric.max_cqe : (int)WCS,
		.max_srq_wr = fabric_family->shared_queues ? max_wr : 0,
		.max_mcast_grp = fabric.no_groups ? 0 : 16};
	return 0;
}

static int port_query(struct ibv_context *c, uint8_t port, struct ibv_port_attr *a)
{
	(void)port;
	*a = (struct ibv_port_attr){.state = IBV_PORT_ACTIVE,
		.active_mtu = fabric_mtu(host_of_context(c)),
		.gid_tbl_len = 2,
		.pkey_tbl_len = 1,
		.flags = fabric.infiniband ? IBV_QPF_GRH_REQUIRED : 0,
		.link_layer =
			fabric.infiniband ? IBV_LINK_LAYER_INFINIBAND : IBV_LINK_LAYER_ETHERNET};
	return 0;
}

static int pkey_query(struct ibv_context *c, uint8_t port, int i, __be16 *ret)
{
	(void)c;
	(void)port;
	(void)i;
	*ret = htons(fabric.pkey != 0 ? fabric.pkey : 0xffff);
	return 0;
}

static int gid_query(struct ibv_context *c, uint8_t port, int i, union ibv_gid *ret)
{
	(void)port;
	memset(ret, i, sizeof *ret);
	ret->raw[15] = (uint8_t)host_of_context(c);
	return 0;
}

static int async_get(struct ibv_context *c, struct ibv_async_event *ret)
{
	struct host *h = &fabric_hosts[host_of_context(c)];

	if (c == &h->context && fabric.n_foreign_events != 0) {
		fabric.n_foreign_events--;
		*ret = (struct ibv_async_event){.event_type = IBV_EVENT_CQ_ERR};
		return 0;
	}
	if (h->n_async == 0) {
		errno = EAGAIN;
		return -1;
	}
	*ret = h->async[0];
	h->n_unacked++;
	h->n_async--;
	memmove(h->async, h->async + 1, h->n_async * sizeof h->async[0]);
	return 0;
}

/** It does not say whose event it is: one host's managers take and acknowledge one at a time. */
static void async_ack(struct ibv_async_event *ev)
{
	(void)ev;
	for (uint32_t i = 0; i < FABRIC_HOSTS; i++) {
		fabric_hosts[i].n_unacked = 0;
	}
}

void fabric_async(uint32_t host, enum ibv_event_type type)
{
	struct host *h = &fabric_hosts[host];

	h->async[h->n_async++] =
		(struct ibv_async_event){.element.port_num = 1, .event_type = type};
}

static bool denied(char *ret, size_t cap)
{
	(void)snprintf(ret, cap, "/dev/infiniband/uverbs0");
	return fabric.denied;
}

static struct ibv_pd *make_pd(struct ibv_context *c, bool lockless)
{
	struct fake_pd *pd = fabric_make(sizeof *pd);

	pd->pd.context = c;
	pd->lockless = lockless;
	return &pd->pd;
}

static bool is_lockless(struct ibv_pd *pd)
{
	return CN_CONTAINER_OF(pd, struct fake_pd, pd)->lockless;
}

static struct ibv_pd *pd_open(struct ibv_context *c)
{
	if (fabric.dead[host_of_context(c)]) {
		errno = EIO;
		return NULL;
	}
	return fabric_fails(FABRIC_PD) ? NULL : make_pd(c, false);
}

static struct ibv_td *td_open(struct ibv_context *c)
{
	(void)c;
	errno = EOPNOTSUPP;
	return fabric_family->thread_domains ? fabric_make(sizeof(struct ibv_td)) : NULL;
}

static int td_close(struct ibv_td *td)
{
	fabric_drop(td);
	return 0;
}

static struct ibv_pd *parent_open(struct ibv_pd *pd, struct ibv_td *td)
{
	return fabric_fails(FABRIC_PARENT) ? NULL : make_pd(pd->context, td != NULL);
}

static int pd_close(struct ibv_pd *pd)
{
	fabric_drop(pd);
	return 0;
}

static struct ibv_mr *mr_open(struct ibv_pd *pd, void *mem, size_t len, unsigned access)
{
	bool relaxed = (access & IBV_ACCESS_RELAXED_ORDERING) != 0;
	struct ibv_mr *mr;

	if (relaxed && (fabric.no_relaxed_ordering || fabric.fail[FABRIC_MR] != 0)) {
		errno = EINVAL;
		return NULL;
	}
	mr = fabric_fails(FABRIC_MR) ? NULL : fabric_make(sizeof *mr);
	if (mr != NULL) {
		*mr = (struct ibv_mr){.context = pd->context, .pd = pd, .addr = mem, .length = len};
		while (regions[mr->lkey] != NULL) {
			mr->lkey++;
		}
		regions[mr->lkey] = mr;
		fabric.last_access = access;
	}
	return mr;
}

static int mr_close(struct ibv_mr *mr)
{
	regions[mr->lkey] = NULL;
	fabric_drop(mr);
	return 0;
}

static struct ibv_comp_channel *bell_open(struct ibv_context *c)
{
	struct fake_bell *b = fabric_fails(FABRIC_BELL) ? NULL : fabric_make(sizeof *b);

	(void)c;
	if (b == NULL) {
		return NULL;
	}
	b->channel.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC | EFD_SEMAPHORE);
	cn_assert(b->channel.fd >= 0);
	return &b->channel;
}

static int bell_close(struct ibv_comp_channel *b)
{
	(void)close(b->fd);
	fabric_drop(CN_CONTAINER_OF(b, struct fake_bell, channel));
	return 0;
}

static int bell_get(struct ibv_comp_channel *b, struct ibv_cq **cq, void **context)
{
	struct fake_bell *bell = CN_CONTAINER_OF(b, struct fake_bell, channel);
	uint64_t one;

	if (bell->n == 0) {
		errno = EAGAIN;
		return -1;
	}
	bell->n--;
	cn_assert(read(b->fd, &one, sizeof one) == sizeof one);
	*cq = &bell->cq->cq;
	*context = NULL;
	bell->cq->unacked++;
	return 0;
}

static void bell_ack(struct ibv_cq *cq, unsigned n)
{
	struct fake_cq *c = CN_CONTAINER_OF(cq, struct fake_cq, cq);

	cn_assert(n <= c->unacked);
	c->unacked -= n;
}

static struct ibv_cq *cq_open(
	struct ibv_context *c, int n, void *context, struct ibv_comp_channel *bell, int vector)
{
	struct fake_cq *cq = fabric_fails(FABRIC_CQ) ? NULL : fabric_make(sizeof *cq);

	(void)c;
	(void)context;
	(void)vector;
	if (cq != NULL) {
		cq->cq.cqe = n;
		cn_assert((uint32_t)n <= WCS);
	}
	if (cq != NULL && bell != NULL) {
		cq->bell = CN_CONTAINER_OF(bell, struct fake_bell, channel);
		cq->bell->cq = cq;
	}
	return cq != NULL ? &cq->cq : NULL;
}

static int cq_close(struct ibv_cq *cq)
{
	/* The library waits for acknowledgements, forever if need be. */
	cn_assert(CN_CONTAINER_OF(cq, struct fake_cq, cq)->unacked == 0);
	fabric_drop(CN_CONTAINER_OF(cq, struct fake_cq, cq));
	return 0;
}

static int cq_resize(struct ibv_cq *cq, int n)
{
	if (fabric_fails(FABRIC_CQ_RESIZE)) {
		return errno;
	}
	cn_assert(n <= (int)WCS);
	cq->cqe = n;
	return 0;
}

static struct ibv_srq *srq_open(struct ibv_pd *pd, struct ibv_srq_init_attr *a)
{
	struct fake_srq *s = fabric_fails(FABRIC_SRQ) ? NULL : fabric_make(sizeof *s);

	/* Closing a queue pair edits it while the poll thread posts, so it needs its lock. */
	cn_assert(fabric_family->shared_queues && !is_lockless(pd));
	if (s != NULL) {
		s->srq.context = pd->context;
		s->cap = a->attr.max_wr;
	}
	return s != NULL ? &s->srq : NULL;
}

static int srq_close(struct ibv_srq *s)
{
	fabric_drop(CN_CONTAINER_OF(s, struct fake_srq, srq));
	return 0;
}

static bool refuses_qp(struct ibv_pd *pd, const struct ibv_qp_init_attr *a)
{
	uint32_t max = fabric.inline_max != 0 ? fabric.inline_max : fabric_family->inline_max;
	uint32_t max_wr = fabric.max_wr != 0 ? (uint32_t)fabric.max_wr : RECVS;

	if (is_lockless(pd) && fabric_fails(FABRIC_LOCKLESS_QP)) {
		return true;
	}
	if (fabric_fails(FABRIC_QP)) {
		fabric.fail[FABRIC_QP] += a->cap.max_inline_data != 0 || is_lockless(pd);
		return true;
	}
	if (a->cap.max_inline_data > max || a->cap.max_send_wr > max_wr ||
		a->cap.max_recv_wr > max_wr) {
		errno = fabric_family->keeps_errno ? errno : EINVAL;
		return true;
	}
	return false;
}

static struct ibv_qp *qp_open(struct ibv_pd *pd, struct ibv_qp_init_attr *a)
{
	struct fake_qp *q;
	uint32_t i = 0;

	if (refuses_qp(pd, a)) {
		return NULL;
	}
	fabric.n_lockless += is_lockless(pd);
	while (i < QPS && fabric_qps[i] != NULL) {
		i++;
	}
	if (i == QPS) {
		errno = ENOMEM;
		return NULL;
	}
	q = fabric_make(sizeof *q);
	q->qp.qp_num = FIRST + i;
	q->qp.qp_type = a->qp_type;
	q->qp.context = pd->context;
	q->host = host_of_context(pd->context);
	q->cq = CN_CONTAINER_OF(a->send_cq, struct fake_cq, cq);
	q->srq = a->srq != NULL ? CN_CONTAINER_OF(a->srq, struct fake_srq, srq) : &q->own;
	q->own.srq.context = pd->context;
	q->own.cap = a->cap.max_recv_wr;
	q->inline_max = a->cap.max_inline_data;
	fabric_qps[i] = q;
	return &q->qp;
}

static struct ibv_qp *qp_open_ex(struct ibv_context *c, struct ibv_qp_init_attr_ex *ex)
{
	struct ibv_qp_init_attr a = {
		.send_cq = ex->send_cq, .srq = ex->srq, .cap = ex->cap, .qp_type = ex->qp_type};
	struct ibv_qp *qp;

	cn_assert(c == ex->pd->context && (ex->comp_mask & IBV_QP_INIT_ATTR_CREATE_FLAGS) != 0);
	if (!fabric_family->hardware || fabric.must_loop_back || fabric.fail[FABRIC_QP] != 0) {
		errno = EOPNOTSUPP;
		return NULL;
	}
	qp = qp_open(ex->pd, &a);
	if (qp != NULL) {
		CN_CONTAINER_OF(qp, struct fake_qp, qp)->blocks_own =
			ex->create_flags == IBV_QP_CREATE_BLOCK_SELF_MCAST_LB;
	}
	return qp;
}

static int qp_close(struct ibv_qp *qp)
{
	struct fake_qp *q = CN_CONTAINER_OF(qp, struct fake_qp, qp);
	struct host *h = &fabric_hosts[q->host];
	uint32_t n = 0;

	cn_assert(h->n_unacked == 0); /* a real one waits for that */
	fabric_forget(q);
	for (uint32_t i = 0; i < h->n_async; i++) {
		if (h->async[i].element.qp != qp) {
			h->async[n++] = h->async[i];
		}
	}
	h->n_async = n;
	fabric_qps[qp->qp_num - FIRST] = NULL;
	fabric_drop(q);
	return 0;
}

static int qp_modify(struct ibv_qp *qp, struct ibv_qp_attr *a, int mask)
{
	struct fake_qp *q = CN_CONTAINER_OF(qp, struct fake_qp, qp);

	if (fabric_fails(FABRIC_MODIFY)) {
		return errno;
	}
	/* One way leads out of an error, in one order: soft RoCE allows more, and is deaf then. */
	if ((q->state == IBV_QPS_ERR && a->qp_state > IBV_QPS_RESET &&
		    a->qp_state != IBV_QPS_ERR) ||
		(a->qp_state == IBV_QPS_RTR && q->state != IBV_QPS_INIT)) {
		return EINVAL;
	}
	if (q->state == IBV_QPS_ERR && a->qp_state == IBV_QPS_RESET && fabric.stays_in_error) {
		return 0;
	}
	if (a->qp_state == IBV_QPS_ERR) {
		fabric_fail_qp(q, IBV_WC_WR_FLUSH_ERR);
	}
	q->state = a->qp_state;
	if ((mask & IBV_QP_PKEY_INDEX) != 0) {
		q->pkey_index = a->pkey_index;
	}
	q->started += a->qp_state == IBV_QPS_RTR;
	if (a->qp_state == IBV_QPS_RESET) {
		fabric_forget(q);
	}
	if (a->qp_state == IBV_QPS_RTR && qp->qp_type == IBV_QPT_RC) {
		q->peer_qpn = a->dest_qp_num;
		q->peer_host = a->ah_attr.dlid;
		q->path = a->ah_attr;
		q->path_mtu = 128u << a->path_mtu;
	}
	return 0;
}

void fabric_join_qps(uint32_t qpn, uint32_t other)
{
	struct fake_qp *a = fabric_find_qp(qpn);
	struct fake_qp *b = fabric_find_qp(other);

	cn_assert(a != NULL && b != NULL);
	/* Either may send at once, and a message that finds no buffer ends the connection. */
	cn_assert((a->srq->n != 0 || a->srq->refused) && (b->srq->n != 0 || b->srq->refused));
	a->state = IBV_QPS_RTS;
	a->peer_qpn = other;
	b->state = IBV_QPS_RTS;
	b->peer_qpn = qpn;
}

static struct ibv_ah *ah_open(struct ibv_pd *pd, struct ibv_ah_attr *a)
{
	bool refused = fabric_fails(FABRIC_AH) || (fabric.infiniband && !a->is_global);
	struct fake_ah *ah = refused ? NULL : fabric_make(sizeof *ah);

	(void)pd;
	if (ah != NULL) {
		ah->attr = *a;
		ah->group = a->grh.dgid.raw[0] == 0xff;
		ah->host = (a->grh.dgid.raw[15] - 1u) % FABRIC_HOSTS;
		ah->mac = fabric.mac[ah->host];
	}
	return ah != NULL ? &ah->ah : NULL;
}

static int ah_close(struct ibv_ah *ah)
{
	cn_assert(CN_CONTAINER_OF(ah, struct fake_ah, ah)->n_packets == 0);
	fabric_drop(CN_CONTAINER_OF(ah, struct fake_ah, ah));
	return 0;
}

static int attach(struct ibv_qp *qp, const union ibv_gid *gid, uint16_t lid)
{
	(void)gid;
	(void)lid;
	if (fabric_fails(FABRIC_ATTACH)) {
		return errno;
	}
	CN_CONTAINER_OF(qp, struct fake_qp, qp)->in_group = true;
	return 0;
}

static int detach(struct ibv_qp *qp, const union ibv_gid *gid, uint16_t lid)
{
	(void)gid;
	(void)lid;
	CN_CONTAINER_OF(qp, struct fake_qp, qp)->in_group = false;
	return 0;
}

/* What tests do to it. */

void fabric_kill(uint32_t host)
{
	fabric_hosts[host].listener = NULL;
	for (uint32_t i = 0; i < QPS; i++) {
		if (fabric_qps[i] != NULL && fabric_qps[i]->host == host) {
			fabric_qps[i]->state = IBV_QPS_RESET;
			fabric_qps[i]->in_group = false;
		}
	}
}

void fabric_fatal(uint32_t host)
{
	fabric.dead[host] = true;
	fabric.cut[host] = true;
	for (uint32_t i = 0; i < QPS; i++) {
		if (fabric_qps[i] != NULL && fabric_qps[i]->host == host) {
			fabric_forget(fabric_qps[i]);
			fabric_qps[i]->state = IBV_QPS_RESET;
		}
	}
	fabric_async(host, IBV_EVENT_DEVICE_FATAL);
}

void fabric_break(uint32_t host, enum ibv_wc_status status)
{
	for (uint32_t i = 0; i < QPS; i++) {
		if (fabric_qps[i] != NULL && fabric_qps[i]->host == host) {
			fabric_fail_qp(fabric_qps[i], status);
		}
	}
}

static void inject(struct fake_qp *q, uint32_t from, const void *data, uint32_t len, bool has_imm,
	uint32_t imm)
{
	struct packet *p = calloc(1, sizeof *p + len);

	cn_assert(p != NULL);
	*p = (struct packet){.imm = has_imm, .imm_data = htonl(imm), .len = len};
	memcpy(p->data, data, len);
	(void)fabric_receive(q, p, from);
	free(p);
}

static struct fake_qp *first_qp(uint32_t host, enum ibv_qp_type type)
{
	for (uint32_t i = 0; i < QPS; i++) {
		if (fabric_qps[i] != NULL && fabric_qps[i]->host == host &&
			fabric_qps[i]->qp.qp_type == type) {
			return fabric_qps[i];
		}
	}
	cn_assert(false);
	return NULL;
}

void fabric_inject(
	uint32_t from, uint32_t host, const void *data, uint32_t len, bool has_imm, uint32_t imm)
{
	inject(first_qp(host, IBV_QPT_UD), from, data, len, has_imm, imm);
}

void fabric_inject_rc(uint32_t host, const void *data, uint32_t len)
{
	inject(first_qp(host, IBV_QPT_RC), host, data, len, false, 0);
}

/** A bulk connection does not receive from the queue that datagrams do. */
static struct fake_qp *first_bulk(uint32_t host)
{
	const struct fake_srq *shared = first_qp(host, IBV_QPT_UD)->srq;
	struct fake_qp **q = fabric_qps;

	while (*q == NULL || (*q)->host != host || (*q)->srq == shared) {
		q++;
		cn_assert(q < fabric_qps + QPS);
	}
	return *q;
}

void fabric_inject_bulk(uint32_t host, const void *data, uint32_t len)
{
	inject(first_bulk(host), host, data, len, false, 0);
}

void fabric_break_bulk(uint32_t host)
{
	fabric_fail_qp(first_bulk(host), IBV_WC_RETRY_EXC_ERR);
}

void fabric_half_receive(uint32_t host, enum ibv_qp_type type)
{
	struct fake_qp *q = first_qp(host, type);

	cn_assert(!q->half && q->srq->n != 0);
	q->half = true;
	q->half_id = q->srq->id[fake_srq_slot(q->srq, --q->srq->n)];
}

void fabric_lose_receives(uint32_t host, uint32_t n)
{
	first_qp(host, IBV_QPT_UD)->srq->n -= n;
}

uint32_t fabric_posted(uint32_t host)
{
	uint32_t shared = 0;
	uint32_t n = 0;

	for (uint32_t i = 0; i < QPS; i++) {
		if (fabric_qps[i] != NULL && fabric_qps[i]->host == host) {
			n += fabric_qps[i]->own.n + fabric_qps[i]->half;
			shared = fabric_qps[i]->srq != &fabric_qps[i]->own ? fabric_qps[i]->srq->n
									   : 0;
		}
	}
	return n + shared;
}

uint32_t fabric_started(uint32_t host)
{
	return first_qp(host, IBV_QPT_UD)->started;
}

uint16_t fabric_pkey_index(uint32_t host)
{
	return first_qp(host, IBV_QPT_UD)->pkey_index;
}

void fabric_async_qp(uint32_t host, enum ibv_event_type type, enum ibv_qp_type qp)
{
	struct host *h = &fabric_hosts[host];

	h->async[h->n_async++] =
		(struct ibv_async_event){.element.qp = &first_qp(host, qp)->qp, .event_type = type};
}

void fabric_bad_receive(uint32_t host, enum ibv_wc_status status)
{
	struct fake_qp *q = first_qp(host, IBV_QPT_RC);

	inject(q, host, "x", 1, false, 0);
	q->cq->wc[q->cq->n - 1].status = status;
}

static const struct cn_verbs devices = {
	.denied = denied,
	.device_open = device_open,
	.device_close = device_close,
	.device_query = device_query,
	.port_query = port_query,
	.pkey_query = pkey_query,
	.gid_query = gid_query,
	.async_get = async_get,
	.async_ack = async_ack,
	.pd_open = pd_open,
	.pd_close = pd_close,
	.td_open = td_open,
	.td_close = td_close,
	.parent_open = parent_open,
	.mr_open = mr_open,
	.mr_close = mr_close,
	.bell_open = bell_open,
	.bell_close = bell_close,
	.bell_get = bell_get,
	.bell_ack = bell_ack,
	.cq_open = cq_open,
	.cq_resize = cq_resize,
	.cq_close = cq_close,
	.srq_open = srq_open,
	.srq_close = srq_close,
	.qp_open = qp_open,
	.qp_open_ex = qp_open_ex,
	.qp_close = qp_close,
	.qp_modify = qp_modify,
	.ah_open = ah_open,
	.ah_close = ah_close,
	.attach = attach,
	.detach = detach,
};

void fabric_reset(void)
{
	fabric_verbs = devices;
	fabric_cm_fill(&fabric_verbs);
	fabric_wire_fill(&fabric_verbs);
	memset(&fabric, 0, sizeof fabric);
	memset(fabric_hosts, 0, sizeof fabric_hosts);
	memset(regions, 0, sizeof regions);
	memset(fabric_qps, 0, sizeof fabric_qps);
	for (uint32_t i = 0; i < FABRIC_HOSTS; i++) {
		fabric_hosts[i].context.device = &fabric_hosts[i].device;
		fabric_hosts[i].context.async_fd = -1;
		fabric_hosts[i].device.transport_type = IBV_TRANSPORT_IB;
		memcpy(fabric_hosts[i].device.name, "fake0", 6);
		fabric_hosts[i].device.name[4] = (char)('0' + i);
	}
}
