/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Traffic of the fabric of fabric.h: posts, packets and completions.
 */
#include "tests/unit/rdma/fabric_parts.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** Ticks that hardware takes to finish the receives of a queue pair in the error state. */
#define STOP_TICKS 4U

/* Completions. */

static void add_completion(struct fake_cq *cq, const struct ibv_wc *wc)
{
	uint64_t one = 1;

	cn_assert(cq->n < (uint32_t)cq->cq.cqe); /* an overrun ends a real device */
	cq->wc[cq->n++] = *wc;
	if (cq->armed && cq->bell != NULL) {
		ssize_t rc = write(cq->bell->channel.fd, &one, sizeof one);
		cn_assert(rc == sizeof one);
		cq->bell->n++;
		cq->armed = false;
	}
}

static void complete(struct fake_qp *q, uint64_t id, enum ibv_wc_status status)
{
	add_completion(q->cq, &(struct ibv_wc){.wr_id = id,
				      .status = status,
				      .opcode = IBV_WC_SEND,
				      .qp_num = q->qp.qp_num});
}

static bool receives(const struct fake_qp *q)
{
	return q->state == IBV_QPS_RTR || q->state == IBV_QPS_RTS;
}

/** The header in front of a datagram: InfiniBand's with the sender's GID, or IPv4's at its end. */
static void put_head(uint8_t *head, uint32_t from)
{
	memset(head, 0xee, 40);
	if (fabric.infiniband) {
		head[offsetof(struct ibv_grh, sgid)] = 0xfe;
		head[offsetof(struct ibv_grh, sgid) + 15] = (uint8_t)(from + 1);
		return;
	}
	head[20] = 0x45;
	memcpy(head + 32, (uint8_t[]){10, 0, 0, (uint8_t)(from + 1)}, 4);
}

bool fabric_receive(struct fake_qp *q, const struct packet *p, uint32_t from)
{
	struct fake_srq *s = q->srq;
	uint32_t head = q->qp.qp_type == IBV_QPT_UD ? 40 : 0;
	uint8_t *to;

	if (s->n == 0) {
		return false;
	}
	cn_assert(s->sge[s->first].length >= head + p->len);
	to = (uint8_t *)(uintptr_t)s->sge[s->first].addr; // NOLINT(performance-no-int-to-ptr)
	if (head != 0) {
		put_head(to, from);
	}
	memcpy(to + head, p->data, p->len);
	if (fabric.tap != NULL) {
		fabric.tap(q->host, head != 0, to + head, p->len);
	}
	add_completion(q->cq, &(struct ibv_wc){.wr_id = s->id[s->first],
				      .opcode = IBV_WC_RECV,
				      .byte_len = head + p->len,
				      .qp_num = q->qp.qp_num,
				      .src_qp = p->from_qpn,
				      .imm_data = p->imm_data,
				      .wc_flags = (p->imm ? (unsigned)IBV_WC_WITH_IMM : 0U) |
						  (head != 0 ? IBV_WC_GRH : 0)});
	s->n--;
	s->first = fake_srq_slot(s, 1);
	return true;
}

struct fake_qp *fabric_find_qp(uint32_t qpn)
{
	return qpn >= FIRST && qpn < FIRST + QPS ? fabric_qps[qpn - FIRST] : NULL;
}

static void drop_first(struct fake_qp *q)
{
	struct packet *p = q->first;

	q->first = p->next;
	if (p->ah != NULL) {
		p->ah->n_packets--;
	}
	free(p);
}

/** Flushes the receives of a queue pair in the error state. */
static void finish_receives(struct fake_qp *q)
{
	struct host *h = &fabric_hosts[q->host];

	if (q->half) {
		q->half = false;
		complete(q, q->half_id, IBV_WC_WR_FLUSH_ERR);
	}
	for (uint32_t i = 0; i < q->own.n; i++) {
		complete(q, q->own.id[fake_srq_slot(&q->own, i)], IBV_WC_WR_FLUSH_ERR);
	}
	q->own.n = 0;
	if (q->srq != &q->own && !fabric.no_last_wqe) {
		cn_assert(h->n_async < CN_ARRAY_LEN(h->async));
		h->async[h->n_async++] = (struct ibv_async_event){
			.element.qp = &q->qp, .event_type = IBV_EVENT_QP_LAST_WQE_REACHED};
	}
}

void fabric_fail_qp(struct fake_qp *q, enum ibv_wc_status first)
{
	bool stops = q->state != IBV_QPS_ERR && !fabric.dead[q->host];

	q->state = IBV_QPS_ERR;
	while (q->first != NULL) {
		complete(q, q->first->wr_id, first);
		first = IBV_WC_WR_FLUSH_ERR;
		drop_first(q);
	}
	if (stops && fabric_family->hardware) {
		q->stops_in = STOP_TICKS;
	} else if (stops) {
		finish_receives(q);
	}
}

void fabric_forget(struct fake_qp *q)
{
	uint32_t n = 0;

	while (q->first != NULL) {
		drop_first(q);
	}
	q->own.n = 0;
	q->half = false;
	q->stops_in = 0;
	for (uint32_t i = 0; i < q->cq->n; i++) {
		if (!fabric_family->cleans_cq || q->cq->wc[i].qp_num != q->qp.qp_num) {
			q->cq->wc[n++] = q->cq->wc[i];
		}
	}
	q->cq->n = n;
}

bool fabric_carries(uint32_t a, uint32_t b)
{
	return a / FABRIC_SECOND == b / FABRIC_SECOND && !fabric.cut[a] && !fabric.cut[b] &&
	       !fabric.dropping[a] && !fabric.dropping[b];
}

static bool is_addressed(const struct fake_qp *to, const struct packet *p)
{
	if (p->ah->group) {
		return to->in_group && !fabric.deaf[to->host];
	}
	return to->qp.qp_num == p->to_qpn && to->host == p->ah->host &&
	       fabric.mac[to->host] == p->ah->mac;
}

static bool passes_switches(uint32_t from, uint32_t to, uint32_t len)
{
	return (fabric.narrow[from] == 0 || len <= fabric.narrow[from]) &&
	       (fabric.narrow[to] == 0 || len <= fabric.narrow[to]);
}

static bool is_lost(uint32_t from, uint32_t to)
{
	fabric.loss_state = fabric.loss_state * 6364136223846793005U + 1442695040888963407U;
	return (fabric.loss_state >> 33) % 100 < CN_MAX(fabric.loss[from], fabric.loss[to]);
}

/** Both ports must carry each packet, and both ends must cut a message at the same places. */
static bool path_carries(const struct fake_qp *q, const struct fake_qp *to, uint32_t len)
{
	uint32_t packet = CN_MIN(len, q->path_mtu);

	return packet <= 128U << CN_MIN(fabric_mtu(q->host), fabric_mtu(to->host)) &&
	       packet == CN_MIN(len, to->path_mtu);
}

static bool datagram_passes(uint32_t from, uint32_t to, uint32_t len)
{
	return fabric_carries(from, to) && passes_switches(from, to, len) && !is_lost(from, to);
}

static void send_datagram(struct fake_qp *q, const struct packet *p)
{
	for (uint32_t i = 0; i < QPS; i++) {
		struct fake_qp *to = fabric_qps[i];
		bool meant = to != NULL && to->qp.qp_type == IBV_QPT_UD && receives(to) &&
			     is_addressed(to, p) && !(to == q && q->blocks_own);
		if (meant && (to == q || datagram_passes(q->host, to->host, p->len))) {
			(void)fabric_receive(to, p, q->host); /* without a buffer it is lost */
		}
	}
}

/** @return false: it waits for a receive buffer or a retry, or the queue pair has failed */
static bool send_connected(struct fake_qp *q, const struct packet *p)
{
	struct fake_qp *to = fabric_find_qp(q->peer_qpn);

	/* A queue pair that is joined to another one expects other sequence numbers. */
	if (to == NULL || !receives(to) || to->peer_qpn != q->qp.qp_num || fabric.cut[q->host] ||
		fabric.cut[to->host] || !path_carries(q, to, p->len)) {
		fabric_fail_qp(q, IBV_WC_RETRY_EXC_ERR);
		return false;
	}
	if (!passes_switches(q->host, to->host, CN_MIN(p->len, q->path_mtu))) {
		fabric.n_too_long++;
		fabric_fail_qp(q, IBV_WC_RETRY_EXC_ERR);
		return false;
	}
	if (q->repeats_in == 0 && is_lost(q->host, to->host)) {
		q->repeats_in = CN_MAX(fabric.repeat_ticks, 1U);
	}
	if (q->repeats_in != 0 || !fabric_carries(q->host, to->host)) {
		return false;
	}
	if (fabric_receive(to, p, q->host)) {
		return true;
	}
	if (fabric.rnr_fatal || fabric.iwarp) {
		fabric_fail_qp(q, IBV_WC_RNR_RETRY_EXC_ERR);
	}
	return false;
}

static bool is_paced(const struct fake_qp *q)
{
	return fabric.datagrams_a_tick != 0 && fabric_family->hardware &&
	       q->qp.qp_type == IBV_QPT_UD;
}

static void pump(struct fake_qp *q, uint32_t max)
{
	for (uint32_t i = 0; i < max && q->first != NULL && q->state == IBV_QPS_RTS; i++) {
		struct packet *p = q->first;
		const struct ibv_ah_attr *path = p->ah != NULL ? &p->ah->attr : &q->path;

		fabric.last_class = path->grh.traffic_class;
		fabric.last_level = path->sl;
		if (q->qp.qp_type == IBV_QPT_UD && fabric.repeats_long &&
			!passes_switches(q->host, q->host, p->len)) {
			return;
		}
		if (q->qp.qp_type == IBV_QPT_UD) {
			send_datagram(q, p);
		} else if (!send_connected(q, p)) {
			return;
		}
		if (p->signalled) {
			complete(q, p->wr_id, IBV_WC_SUCCESS);
		}
		drop_first(q);
	}
	if (q->state == IBV_QPS_ERR) {
		fabric_fail_qp(q, IBV_WC_WR_FLUSH_ERR);
	}
}

void fabric_pump(void)
{
	for (uint32_t i = 0; i < QPS; i++) {
		if (fabric_qps[i] != NULL) {
			pump(fabric_qps[i], UINT32_MAX);
		}
	}
}

void fabric_tick(void)
{
	for (uint32_t i = 0; i < QPS; i++) {
		struct fake_qp *q = fabric_qps[i];

		if (q != NULL && q->stops_in != 0 && --q->stops_in == 0) {
			finish_receives(q);
		}
		if (q != NULL && q->repeats_in != 0 && --q->repeats_in == 0) {
			pump(q, UINT32_MAX);
		}
		if (q != NULL && is_paced(q)) {
			pump(q, fabric.datagrams_a_tick);
		}
	}
}

/* The data path. */

static int do_send(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad)
{
	struct fake_qp *q = CN_CONTAINER_OF(qp, struct fake_qp, qp);
	uint32_t n = 0;

	for (; wr != NULL; wr = wr->next) {
		struct packet *p;
		if (fabric.refuse_after != 0 && n++ == fabric.refuse_after) {
			fabric.refuse_after = 0;
			fabric.fail[FABRIC_SEND] = 1;
		}
		if (fabric_fails(FABRIC_SEND)) {
			*bad = wr;
			return errno;
		}
		p = calloc(1, sizeof *p + wr->sg_list->length);
		cn_assert(p != NULL);
		cn_assert(wr->opcode == IBV_WR_SEND || !fabric.iwarp);
		*p = (struct packet){.wr_id = wr->wr_id,
			.signalled = (wr->send_flags & IBV_SEND_SIGNALED) != 0,
			.imm = wr->opcode == IBV_WR_SEND_WITH_IMM,
			.imm_data = wr->imm_data,
			.from_qpn = qp->qp_num,
			.len = wr->sg_list->length};
		cn_assert((wr->send_flags & IBV_SEND_INLINE) == 0 || p->len <= q->inline_max);
		cn_assert((wr->send_flags & IBV_SEND_INLINE) != 0 ||
			  fabric_is_registered(qp->context, wr->sg_list));
		fabric.n_requests++;
		memcpy(p->data, (const void *)(uintptr_t)wr->sg_list->addr, p->len); // NOLINT
		if (qp->qp_type == IBV_QPT_UD) {
			p->ah = CN_CONTAINER_OF(wr->wr.ud.ah, struct fake_ah, ah);
			p->ah->n_packets++;
			p->to_qpn = wr->wr.ud.remote_qpn;
			cn_assert(p->len <= 4096);
		}
		if (q->first == NULL) {
			q->first = p;
		} else {
			q->last->next = p;
		}
		q->last = p;
	}
	if (!fabric.hold && !is_paced(q)) {
		pump(q, UINT32_MAX);
	}
	return 0;
}

static int do_recv(struct ibv_srq *srq, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad)
{
	struct fake_srq *s = CN_CONTAINER_OF(srq, struct fake_srq, srq);

	for (; wr != NULL; wr = wr->next) {
		if (fabric_fails(FABRIC_RECV)) {
			s->refused = true;
			*bad = wr;
			return errno;
		}
		cn_assert(s->n < s->cap && fabric_is_registered(srq->context, wr->sg_list));
		s->id[fake_srq_slot(s, s->n)] = wr->wr_id;
		s->sge[fake_srq_slot(s, s->n++)] = *wr->sg_list;
	}
	return 0;
}

static int do_qp_recv(struct ibv_qp *qp, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad)
{
	struct fake_qp *q = CN_CONTAINER_OF(qp, struct fake_qp, qp);

	cn_assert(q->srq == &q->own && (q->state != IBV_QPS_RESET || fabric.dead[q->host]));
	return do_recv(&q->own.srq, wr, bad);
}

static int do_poll(struct ibv_cq *cq, int n, struct ibv_wc *ret)
{
	struct fake_cq *c = CN_CONTAINER_OF(cq, struct fake_cq, cq);
	uint32_t k = CN_MIN((uint32_t)n, c->n);

	memcpy(ret, c->wc, k * sizeof *ret);
	c->n -= k;
	memmove(c->wc, c->wc + k, c->n * sizeof c->wc[0]);
	return (int)k;
}

static int do_arm(struct ibv_cq *cq, int solicited)
{
	(void)solicited;
	fabric.n_armed++;
	if (fabric.pump_at_arm) {
		fabric_pump(); /* too early for the bell: only another poll finds it */
	}
	CN_CONTAINER_OF(cq, struct fake_cq, cq)->armed = true;
	return 0;
}

void fabric_wire_fill(struct cn_verbs *v)
{
	v->poll = do_poll;
	v->arm = do_arm;
	v->send = do_send;
	v->recv = do_recv;
	v->qp_recv = do_qp_recv;
}
