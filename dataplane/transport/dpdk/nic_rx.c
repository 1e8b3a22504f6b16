/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receiving: a burst of the device becomes frames of the pool in place. What is a host's business
 * is answered at once; what is for nobody is counted by cause.
 */
#include "dataplane/transport/dpdk/nic.h"

#include "rings/base/assert.h"

#include <string.h>

static __attribute__((cold, noinline)) void drop(
	struct cn_dpdk_port *p, struct rte_mbuf *m, enum cn_netwire_kind cause)
{
	p->stats.drop[cause]++;
	rte_pktmbuf_free(m);
}

/** @return place of the node with that address; n_peers: none */
static uint32_t find_source(struct cn_dpdk_port *p, const struct cn_netwire_packet *pk)
{
	if (p->last_peer < p->n_peers &&
		cn_netwire_addr_equal(pk->family, p->peers[p->last_peer].addr.bytes, pk->src)) {
		return p->last_peer;
	}
	for (uint32_t i = 0; i < p->n_peers; i++) {
		if (cn_netwire_addr_equal(pk->family, p->peers[i].addr.bytes, pk->src)) {
			p->last_peer = i;
			return i;
		}
	}
	return p->n_peers;
}

/** Notes that the node that sent a packet is there. @return its place; n_peers: it is no node's */
static uint32_t hear(struct cn_dpdk_port *p, const struct cn_netwire_packet *pk)
{
	uint32_t from = find_source(p, pk);

	if (from < p->n_peers) {
		p->peers[from].heard_at = p->now;
	}
	return from;
}

/** What concerns the host; such frames are short, so that a copy costs nothing. */
static CN_NOINLINE void to_host(
	struct cn_dpdk_port *p, struct rte_mbuf *m, const struct cn_netwire_packet *pk)
{
	uint8_t buf[CN_NETHOST_FRAME_MAX];
	uint8_t out[CN_NETHOST_FRAME_MAX];
	const uint8_t *frame = NULL;
	uint32_t len = 0;

	if (pk->end <= sizeof buf) {
		frame = rte_pktmbuf_read(m, 0, pk->end, buf);
	}
	if (frame != NULL) {
		len = cn_nethost_input(&p->host, pk, frame, p->now, out);
		if (p->host.answered) {
			p->peers[find_source(p, pk)].answer_at = p->now;
		}
	} else {
		p->host.stats.icmp_other++; /* too long to be answered */
	}
	rte_pktmbuf_free(m);
	if (len != 0 && cn_nic_tx_room(p) != 0) {
		cn_nic_tx_raw(p, out, len);
	}
}

/** @return the UDP checksum of the packet is right, or there is none */
static bool is_sum_right(
	const struct rte_mbuf *m, const struct cn_netwire_packet *pk, const uint8_t *udp)
{
	struct cn_netsum s;
	uint32_t off = pk->l4;
	uint32_t left = pk->end - pk->l4;

	if (cn_netsum_get16(udp + 6) == 0) {
		return true; /* allowed by IPv4, and refused for IPv6 before */
	}
	s = (struct cn_netsum){
		.acc = cn_netwire_pseudo(pk->family, pk->src, pk->dst, CN_NETWIRE_PROTO_UDP, left)};
	if (CN_LIKELY(pk->end <= m->data_len)) {
		return cn_netsum_end(s.acc + cn_netsum_bytes(udp, left)) == 0;
	}
	for (; m != NULL && left != 0; m = m->next) {
		uint32_t n;
		if (off >= m->data_len) {
			off -= m->data_len;
			continue;
		}
		n = CN_MIN(left, m->data_len - off);
		cn_netsum_add(&s, rte_pktmbuf_mtod_offset(m, const uint8_t *, off), n);
		left -= n;
		off = 0;
	}
	return left == 0 && cn_netsum_end(s.acc) == 0;
}

/** A kernel on the same machine, as behind a veth, leaves the checksum to a card that the packet
 * never passes, and XDP has no flag for that. Such a packet has the sum of its pseudo header. */
static bool is_sum_deferred(const struct cn_netwire_packet *pk, const uint8_t *udp)
{
	uint16_t pseudo = cn_netsum_fold(cn_netwire_pseudo(
		pk->family, pk->src, pk->dst, CN_NETWIRE_PROTO_UDP, pk->end - pk->l4));

	return memcmp(udp + 6, &pseudo, sizeof pseudo) == 0;
}

static CN_NOINLINE void free_segment(struct rte_mbuf *m)
{
	rte_pktmbuf_free_seg(m);
}

/** Makes frames of a chain of mbufs: len bytes of it from `off` on. @return the first */
static struct cn_frame *to_frame(
	struct cn_dpdk_port *p, struct rte_mbuf *m, uint32_t off, uint32_t len)
{
	struct cn_frame *first = NULL;
	struct cn_frame **link = &first;
	uint32_t left = len;

	while (m != NULL) {
		struct rte_mbuf *next = m->next;
		uint32_t skip = CN_MIN(off, m->data_len);
		uint32_t n = CN_MIN(left, (uint32_t)m->data_len - skip);
		off -= skip;
		/* Sent again, each piece is linked anew. */
		m->next = NULL;
		m->nb_segs = 1;
		if (n == 0 && (first != NULL || next != NULL)) {
			free_segment(m); /* only headers or only padding */
		} else {
			struct cn_frame *f = cn_dpdk_frame(m);
			*f = (struct cn_frame){.data = rte_pktmbuf_mtod_offset(m, uint8_t *, skip),
				.len = n,
				.cap = p->mem->elem_size,
				.home = CN_PLANE_DATA,
				.link = (uint8_t)p->number,
				.flags = CN_FRAME_WIRED,
				.buf = (uint8_t *)m->buf_addr + RTE_PKTMBUF_HEADROOM};
			left -= n;
			*link = f;
			link = &f->next;
		}
		m = next;
	}
	cn_assert(first != NULL);
	first->total = len;
	return first;
}

/** @return the frame of a datagram; NULL: dropped and counted */
static struct cn_frame *take_datagram(
	struct cn_dpdk_port *p, struct rte_mbuf *m, const struct cn_netwire_packet *pk)
{
	const uint8_t *udp = rte_pktmbuf_mtod_offset(m, const uint8_t *, pk->l4);
	uint64_t sum_flags = m->ol_flags & RTE_MBUF_F_RX_L4_CKSUM_MASK;
	struct cn_netwire_mac station;
	enum cn_netwire_kind k;
	uint32_t from;

	if (pk->l4 + CN_NETWIRE_UDP > m->data_len) {
		drop(p, m, CN_NETWIRE_DROP_udp_header);
		return NULL;
	}
	if (m->data_len < CN_MIN(pk->end, pk->l4 + CN_NETWIRE_UDP + CN_FRAME_HEAD_MIN)) {
		drop(p, m, CN_NETWIRE_DROP_udp_tiny);
		return NULL;
	}
	k = cn_netwire_check_udp(&p->host.conf.self, pk, udp);
	if (k == CN_NETWIRE_DATAGRAM && (sum_flags == RTE_MBUF_F_RX_L4_CKSUM_BAD ||
						(sum_flags == RTE_MBUF_F_RX_L4_CKSUM_UNKNOWN &&
							!(p->is_xdp && is_sum_deferred(pk, udp)) &&
							!is_sum_right(m, pk, udp)))) {
		k = CN_NETWIRE_DROP_udp_sum;
	}
	if (k != CN_NETWIRE_DATAGRAM) {
		drop(p, m, k);
		return NULL;
	}
	from = hear(p, pk);
	if (from < p->n_peers && p->peers[from].neigh != CN_NEIGH_NONE) {
		memcpy(station.b, rte_pktmbuf_mtod_offset(m, const uint8_t *, 6), sizeof station.b);
		cn_neigh_confirm(&p->host.neigh, p->peers[from].neigh, &station, p->now);
	}
	if (from == p->n_peers && p->only_listed) {
		drop(p, m, CN_NETWIRE_DROP_source);
		return NULL;
	}
	struct cn_frame *f =
		to_frame(p, m, pk->l4 + CN_NETWIRE_UDP, pk->end - pk->l4 - CN_NETWIRE_UDP);
	f->priv = from < p->n_peers ? &p->peers[from] : NULL;
	return f;
}

/** @return a frame for the protocol, or NULL: something else, dealt with */
static struct cn_frame *take(struct cn_dpdk_port *p, struct rte_mbuf *m)
{
	const struct cn_netwire_self *self = &p->host.conf.self;
	struct cn_netwire_packet pk;
	uint32_t flags = (m->ol_flags & RTE_MBUF_F_RX_IP_CKSUM_MASK) == RTE_MBUF_F_RX_IP_CKSUM_GOOD
				 ? CN_NETWIRE_IP_SUM_GOOD
				 : 0;
	enum cn_netwire_kind k;

	if ((m->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0) {
		if ((m->vlan_tci & 0x0fff) != self->vlan) {
			drop(p, m, CN_NETWIRE_DROP_vlan);
			return NULL;
		}
		flags |= CN_NETWIRE_UNTAGGED;
	} else if (self->vlan != 0 && p->conf->xdp != NULL &&
		   cn_netsum_get16(rte_pktmbuf_mtod_offset(m, const uint8_t *, 12)) !=
			   CN_NETWIRE_TYPE_VLAN) {
		flags |= CN_NETWIRE_UNTAGGED; /* XDP is not told of a tag that the card has stripped
					       */
	}
	k = cn_netwire_classify(
		self, rte_pktmbuf_mtod(m, const uint8_t *), m->data_len, m->pkt_len, &pk, flags);
	/* A stranger's fragments would take the places of the ring's. */
	if (k == CN_NETWIRE_FRAGMENT && p->only_listed && find_source(p, &pk) == p->n_peers) {
		/* At a shared address they are the host's traffic, and no reason for a warning. */
		k = p->host.conf.shares_address ? CN_NETWIRE_DROP_udp_port : CN_NETWIRE_DROP_source;
	}
	if (k == CN_NETWIRE_FRAGMENT) {
		m = cn_fragment_in(p, m, &pk);
		if (m == NULL) {
			return NULL;
		}
		m->ol_flags = 0;
		/* Joined, its IP header has no right checksum any more. */
		k = cn_netwire_classify(self, rte_pktmbuf_mtod(m, const uint8_t *), m->data_len,
			m->pkt_len, &pk, flags | CN_NETWIRE_IP_SUM_GOOD);
		if (k == CN_NETWIRE_FRAGMENT) {
			k = CN_NETWIRE_DROP_ip_header;
		}
	}
	if (k == CN_NETWIRE_DATAGRAM) {
		return take_datagram(p, m, &pk);
	}
	if (k == CN_NETWIRE_CONTROL) {
		pk.from_node = hear(p, &pk) < p->n_peers;
	}
	if (k == CN_NETWIRE_ARP || k == CN_NETWIRE_CONTROL) {
		to_host(p, m, &pk);
	} else {
		drop(p, m, k);
	}
	return NULL;
}

uint32_t cn_nic_take(
	struct cn_dpdk_port *p, struct rte_mbuf *const *m, uint32_t n, struct cn_frame **ret)
{
	uint32_t kept = 0;

	p->stats.rx_packets += n;
	for (uint32_t i = 0; i < n; i++) {
		struct cn_frame *f = take(p, m[i]);
		if (f != NULL) {
			ret[kept++] = f;
		}
	}
	return kept;
}
