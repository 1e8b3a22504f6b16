/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packets in mbufs; see packet.h.
 */
#include "dataplane/transport/dpdk/xdp/packet.h"

#include "rings/base/assert.h"

#include <rte_mbuf.h>

#define IPV4_FRAGMENT_MASK 0x3fffu

bool cn_xdp_packet_parse(const uint8_t *frame, uint32_t len, struct cn_xdp_headers *ret)
{
	uint16_t l3 = CN_NETWIRE_ETH;
	const uint8_t *ip;
	uint16_t type;

	if (len < CN_NETWIRE_ETH + CN_NETWIRE_TAG) {
		return false;
	}
	if (cn_netsum_get16(frame + l3 - sizeof type) == CN_NETWIRE_TYPE_VLAN) {
		l3 += CN_NETWIRE_TAG;
	}
	ip = frame + l3;
	type = cn_netsum_get16(ip - sizeof type);
	if (type == CN_NETWIRE_TYPE_IPV4 && len >= l3 + CN_NETWIRE_IPV4 &&
		ip[9] == CN_NETWIRE_PROTO_UDP) {
		*ret = (struct cn_xdp_headers){.src = ip + 12,
			.dst = ip + 16,
			.family = CN_FAMILY_IPV4,
			.tos = ip[1],
			.is_fragment = (cn_netsum_get16(ip + 6) & IPV4_FRAGMENT_MASK) != 0,
			.len = (uint16_t)(l3 + (ip[0] & 0x0fu) * 4 + CN_NETWIRE_UDP)};
	} else if (type == CN_NETWIRE_TYPE_IPV6 && len >= l3 + CN_NETWIRE_IPV6 &&
		   (ip[6] == CN_NETWIRE_PROTO_UDP || ip[6] == CN_NETWIRE_PROTO_FRAG)) {
		*ret = (struct cn_xdp_headers){.src = ip + 8,
			.dst = ip + 24,
			.family = CN_FAMILY_IPV6,
			.tos = (uint8_t)(cn_netsum_get16(ip) >> 4),
			.is_fragment = ip[6] == CN_NETWIRE_PROTO_FRAG,
			.len = (uint16_t)(l3 + CN_NETWIRE_IPV6 + CN_NETWIRE_UDP)};
	} else {
		return false;
	}
	ret->has_priority = l3 != CN_NETWIRE_ETH && frame[CN_NETWIRE_ETH] >> 5 != 0;
	ret->is_fragment = ret->is_fragment || len < ret->len;
	ret->port = ret->is_fragment ? 0 : cn_netsum_get16(frame + ret->len - CN_NETWIRE_UDP + 2);
	return true;
}

struct rte_mbuf *cn_xdp_packet_append(
	struct rte_mempool *pool, struct rte_mbuf *m, const uint8_t *data, uint32_t len)
{
	struct rte_mbuf *last = m != NULL ? rte_pktmbuf_lastseg(m) : (m = rte_pktmbuf_alloc(pool));

	while (last != NULL) {
		uint16_t n = (uint16_t)CN_MIN(len, rte_pktmbuf_tailroom(last));

		memcpy(rte_pktmbuf_mtod_offset(last, void *, last->data_len), data, n);
		last->data_len += n;
		m->pkt_len += n;
		if (n == len) {
			return m;
		}
		data += n;
		len -= n;
		last->next = rte_pktmbuf_alloc(pool);
		last = last->next;
		m->nb_segs = (uint16_t)(m->nb_segs + (last != NULL));
	}
	rte_pktmbuf_free(m);
	return NULL;
}

uint32_t cn_xdp_packet_iov(const struct rte_mbuf *m, uint32_t skip, struct iovec *ret)
{
	uint32_t n = 0;

	for (; m != NULL; m = m->next, skip = 0) {
		if (m->data_len > skip) {
			cn_assert(n < CN_XDP_PACKET_SEGMENTS);
			ret[n++] = (struct iovec){
				rte_pktmbuf_mtod_offset(m, void *, skip), m->data_len - skip};
		}
	}
	return n;
}

void cn_xdp_batch_address(
	struct cn_xdp_batch *b, const struct cn_addr *from, const struct cn_addr *to)
{
	/* Every port accepts this destination, and none takes it for a neighbour's or its own. */
	static const struct cn_netwire_mac broadcast = {{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
	struct cn_netwire_self sender = {.mac = broadcast, .local = *from};

	cn_netflow_init(&b->flow, &sender, from->port, to, &broadcast, 1);
}

struct rte_mbuf *cn_xdp_batch_next(struct cn_xdp_batch *b, struct rte_mempool *pool)
{
	uint32_t len = CN_MIN(b->len, b->segment);
	uint8_t headers[CN_NETWIRE_HDR_MAX];
	struct rte_mbuf *m;

	cn_netflow_write(&b->flow, headers, len, 0, CN_NETFLOW_OFFLOAD, NULL);
	m = cn_xdp_packet_append(pool, NULL, headers, b->flow.len);
	m = m != NULL ? cn_xdp_packet_append(pool, m, b->data, len) : NULL;
	if (m != NULL) {
		/* The kernel checks a datagram before it joins it to others, or delivers it. */
		m->ol_flags = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
		b->data += len;
		b->len -= len;
	}
	return m;
}
