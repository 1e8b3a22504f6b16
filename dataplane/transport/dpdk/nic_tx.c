/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending. The headers go in front of the message, in the frame's own mbuf. A long frame for
 * several destinations gets an mbuf of headers for each, and follows by reference where the device
 * takes chains. Packets are queued until the device takes them, one burst a call.
 */
#include "dataplane/transport/dpdk/nic.h"

#include "dataplane/transport/dpdk/pump.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

#include <string.h>

/** Headers and a short message in one mbuf are cheaper than a chain. */
static bool is_small(const struct cn_frame *f)
{
	return f->total <= CN_DPDK_SMALL;
}

static uint32_t ip_len(const struct cn_netflow *flow, const struct cn_frame *f)
{
	return flow->l3_len + CN_NETWIRE_UDP + f->total;
}

/** The device takes chains, or never sees this one: it is cut into fragments. */
static bool can_chain(
	const struct cn_dpdk_port *p, const struct cn_frame *f, const struct cn_netflow *flow)
{
	return p->multi_segs || ip_len(flow, f) > p->tx_mtu;
}

void cn_nic_tx_form(struct cn_dpdk_port *p, bool chains)
{
	p->multi_segs = chains;
	p->tx_mtu = chains ? p->mtu : CN_MIN(p->mtu, p->mem->elem_size);
}

static void sum_of(const struct cn_frame *f, struct cn_netsum *sum, bool *known)
{
	if (*known) {
		return;
	}
	*sum = (struct cn_netsum){.acc = cn_netsum_bytes(f->data, f->len), .odd = f->len % 2 != 0};
	while ((f = f->next) != NULL) {
		cn_netsum_add(sum, f->data, f->len);
	}
	*known = true;
}

/** Hangs the pieces of a frame behind its headers. */
static void refer(struct rte_mbuf *head, struct cn_frame *f)
{
	struct rte_mbuf *last = head;

	for (; f != NULL; f = f->next) {
		struct rte_mbuf *m = cn_dpdk_mbuf(f);
		m->data_off = (uint16_t)(f->data - (uint8_t *)m->buf_addr);
		m->data_len = (uint16_t)f->len;
		rte_mbuf_refcnt_update(m, 1);
		last->next = m;
		last = m;
		head->nb_segs++;
		head->pkt_len += f->len;
	}
}

/** Copies a message behind its headers; a long one goes on in further mbufs, if it may. @return
 * false: no buffer */
static bool copy(
	struct cn_dpdk_port *p, struct rte_mbuf *head, const struct cn_frame *f, bool chain)
{
	struct rte_mbuf *last = head;
	uint32_t off = 0;

	while (off < f->total) {
		uint32_t n = CN_MIN(f->total - off, rte_pktmbuf_tailroom(last));
		if (n != 0) {
			cn_frame_copy(
				f, off, rte_pktmbuf_mtod_offset(last, void *, last->data_len), n);
			last->data_len = (uint16_t)(last->data_len + n);
			head->pkt_len += n;
			off += n;
			continue;
		}
		last->next = chain ? rte_pktmbuf_alloc(p->mem->frames) : NULL;
		if (last->next == NULL) {
			return false;
		}
		last = last->next;
		last->data_off = 0;
		head->nb_segs++;
	}
	p->stats.tx_copied++;
	return true;
}

/**
 * Spares a copy: the headers go in front of the message, in its own mbuf.
 *
 * @return NULL: the frame is in no single mbuf, or a packet with other headers is still on its way
 */
static struct rte_mbuf *in_place(struct cn_frame *f, const struct cn_netflow *flow)
{
	struct rte_mbuf *m;

	if (!cn_frame_is_for_device(f) || f->next != NULL || f->data != f->buf) {
		return NULL;
	}
	m = cn_dpdk_mbuf(f);
	if (rte_mbuf_refcnt_read(m) != 1) {
		return NULL;
	}
	rte_mbuf_refcnt_set(m, 2);
	m->data_off = (uint16_t)(f->data - (uint8_t *)m->buf_addr - flow->len);
	m->data_len = (uint16_t)(flow->len + f->len);
	m->pkt_len = m->data_len;
	m->ol_flags = 0;
	return m;
}

/** A reference would move the start of the frame's mbuf, which a packet in place still needs. */
static bool is_queued_in_place(struct cn_frame *f)
{
	const struct rte_mbuf *m = cn_dpdk_mbuf(f);

	return rte_mbuf_refcnt_read(m) != 1 && rte_pktmbuf_mtod(m, uint8_t *) != f->data;
}

/** A new mbuf with room for the headers, and the message behind them. NULL: no buffer */
static CN_NOINLINE struct rte_mbuf *build(
	struct cn_dpdk_port *p, struct cn_frame *f, const struct cn_netflow *flow)
{
	bool chain = can_chain(p, f, flow);
	/* By reference: only what lies in mbufs. */
	bool reference =
		!is_small(f) && chain && cn_frame_is_for_device(f) && !is_queued_in_place(f);
	/* af_xdp would copy a packet of another pool once more. */
	struct rte_mbuf *m = rte_pktmbuf_alloc(
		reference || (is_small(f) && !p->is_xdp) ? p->mem->headers : p->mem->frames);

	if (m == NULL) {
		return NULL;
	}
	m->data_off = (uint16_t)(RTE_PKTMBUF_HEADROOM - flow->len);
	m->data_len = flow->len;
	m->pkt_len = flow->len;
	if (reference) {
		refer(m, f);
	} else if (!copy(p, m, f, chain)) {
		rte_pktmbuf_free(m);
		return NULL;
	}
	return m;
}

/** The packet with room for its headers in front, its message behind. NULL: no buffer */
static struct rte_mbuf *packet_of(
	struct cn_dpdk_port *p, struct cn_frame *f, const struct cn_netflow *flow)
{
	/* Only one packet can lie in place. The others are copies, which cost more than chains. */
	bool shares = p->multi_segs && !is_small(f) && p->n_peers > 2 && flow != &p->group;
	bool fits = p->is_only && ip_len(flow, f) <= p->tx_mtu;
	struct rte_mbuf *m = fits && !shares ? in_place(f, flow) : NULL;

	return m != NULL ? m : build(p, f, flow);
}

/** @return true if the queue takes so many packets, after a flush if need be */
static bool has_space(struct cn_dpdk_port *p, uint32_t packets)
{
	if (cn_nic_tx_room(p) >= packets) {
		return true;
	}
	(void)cn_nic_tx_flush(p); /* a partial flush may be enough */
	return cn_nic_tx_room(p) >= packets;
}

bool cn_nic_tx_takes_direct(struct cn_dpdk_port *p)
{
	return has_space(p, CN_DPDK_TXQ / 2);
}

/** Gives a token or membership packet its traffic class. Not inlined: most ports never call it. */
static __attribute__((noinline)) void mark_control(const struct cn_dpdk_port *p,
	const struct cn_frame *f, const struct cn_netflow *flow, struct rte_mbuf *m)
{
	if (cn_vital_class(f->data, f->len) == CN_POOL_RESERVE) {
		cn_netflow_mark(flow, rte_pktmbuf_mtod(m, uint8_t *), p->control_dscp,
			p->conf->control_priority);
	}
}

void cn_nic_tx(struct cn_dpdk_port *p, struct cn_frame *f, const struct cn_netflow *flow,
	struct cn_netsum *sum, bool *known)
{
	bool whole = ip_len(flow, f) <= p->tx_mtu ||
		     (p->conf->xdp != NULL && cn_xdp_fragments(p->conf->xdp, p->tx_mtu));
	uint32_t flags = whole ? CN_NETFLOW_DF : 0;
	struct rte_mbuf *m;

	m = has_space(p, cn_nic_tx_packets(p, f)) ? packet_of(p, f, flow) : NULL;
	if (m == NULL) {
		p->stats.tx_nobuf++;
		return;
	}
	if (whole && __atomic_load_n(&p->tx_offload, __ATOMIC_RELAXED)) {
		flags |= CN_NETFLOW_OFFLOAD;
		m->l2_len = flow->l2_len & 0x7fu;
		m->l3_len = flow->l3_len & 0x1ffu;
		m->ol_flags |=
			RTE_MBUF_F_TX_UDP_CKSUM |
			(flow->family == CN_FAMILY_IPV4 ? RTE_MBUF_F_TX_IPV4 : RTE_MBUF_F_TX_IPV6);
	} else {
		sum_of(f, sum, known);
	}
	cn_netflow_write(flow, rte_pktmbuf_mtod(m, uint8_t *), f->total, p->ip_id, flags, sum);
	if (p->marks_control) {
		mark_control(p, f, flow, m);
	}
	if (!whole) {
		cn_fragment_out(p, m, flow);
		return;
	}
	p->ip_id++;
	p->txq[p->n_txq++] = m;
}

void cn_nic_tx_raw(struct cn_dpdk_port *p, const uint8_t *frame, uint32_t len)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(p->mem->frames);
	char *at = m != NULL ? rte_pktmbuf_append(m, (uint16_t)len) : NULL;

	if (at == NULL) {
		p->stats.tx_nobuf++;
		rte_pktmbuf_free(m);
		return;
	}
	memcpy(at, frame, len);
	p->txq[p->n_txq++] = m;
}

void cn_nic_tx_finish_checksum(struct rte_mbuf *m)
{
	uint32_t l4 = (uint32_t)(m->l2_len + m->l3_len);
	uint8_t *udp = rte_pktmbuf_mtod_offset(m, uint8_t *, l4);
	struct cn_netsum s = {0};
	uint16_t sum;

	cn_netsum_add(&s, udp, m->data_len - l4);
	for (const struct rte_mbuf *seg = m->next; seg != NULL; seg = seg->next) {
		cn_netsum_add(&s, rte_pktmbuf_mtod(seg, const uint8_t *), seg->data_len);
	}
	sum = cn_netsum_end(s.acc);
	sum = sum != 0 ? sum : UINT16_MAX; /* 0 means that there is no checksum */
	memcpy(udp + 6, &sum, sizeof sum);
	m->ol_flags = 0;
}

/** A device may announce checksum offload and refuse it here, as ena does for IPv6. */
static void prepare(struct cn_dpdk_port *p, struct rte_mbuf **m, uint32_t n)
{
	for (uint32_t at = 0; at < n; at++) {
		at += rte_eth_tx_prepare(p->id, 0, m + at, (uint16_t)(n - at));
		if (at < n && (m[at]->ol_flags & RTE_MBUF_F_TX_L4_MASK) != 0) {
			cn_nic_tx_finish_checksum(m[at]);
			__atomic_store_n(&p->tx_offload, false, __ATOMIC_RELAXED);
		}
	}
}

uint32_t cn_nic_tx_prepared(struct cn_dpdk_port *p, struct rte_mbuf **m, uint32_t n)
{
	uint32_t sent = 0;

	/* Burst by burst, so that little is prepared in vain if the device's queue is full. */
	while (sent < n) {
		uint32_t burst = CN_MIN(n - sent, CN_DPDK_BURST);
		uint32_t taken;
		prepare(p, m + sent, burst);
		taken = rte_eth_tx_burst(p->id, 0, m + sent, (uint16_t)burst);
		sent += taken;
		if (taken < burst) {
			break;
		}
	}
	return sent;
}

/** Offers the queue to the port's own thread, or to a capture too. @return packets taken */
static CN_NOINLINE uint32_t send_indirectly(struct cn_dpdk_port *p)
{
	struct cn_tap *tap = __atomic_load_n(&p->tap, __ATOMIC_RELAXED);

	if (tap != NULL) {
		cn_tap_tx(tap, p);
	}
	return p->pump != NULL ? cn_pump_give(p->pump, p->txq, p->n_txq)
			       : cn_nic_send(p, p->txq, p->n_txq);
}

bool cn_nic_tx_flush(struct cn_dpdk_port *p)
{
	uint32_t n;

	if (p->n_txq == 0) {
		return true;
	}
	n = __atomic_load_n(&p->is_direct, __ATOMIC_RELAXED) ? cn_nic_send(p, p->txq, p->n_txq)
							     : send_indirectly(p);
	p->stats.tx_bursts++;
	p->stats.tx_packets += n;
	p->stats.tx_full += n < p->n_txq;
	p->n_txq -= n;
	if (p->n_txq != 0) {
		memmove(p->txq, p->txq + n, p->n_txq * sizeof p->txq[0]);
	}
	return p->n_txq == 0;
}

void cn_nic_tx_give_up(struct cn_dpdk_port *p)
{
	p->stats.tx_given_up += p->n_txq;
	rte_pktmbuf_free_bulk(p->txq, p->n_txq);
	p->n_txq = 0;
}
