/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Headers to be sent; see netflow.h. Called for every packet; no allocation, no system call.
 */
#include "dataplane/transport/dpdk/netflow.h"

#include "rings/base/assert.h"

#include <string.h>

/** IPv4: the packet may not be fragmented. */
#define DONT 0x4000u
/** The parts in which headers are copied [bytes]. */
#define HDR_TAIL 32u
#define HDR_HEAD (CN_NETWIRE_HDR_MAX - HDR_TAIL)

_Static_assert(CN_NETWIRE_ETH + CN_NETWIRE_IPV4 + CN_NETWIRE_UDP >= HDR_HEAD, "the shortest");

uint32_t cn_netflow_eth(uint8_t *out, const struct cn_netwire_mac *dst,
	const struct cn_netwire_mac *src, uint16_t vlan, uint16_t type)
{
	memcpy(out, dst->b, 6);
	memcpy(out + 6, src->b, 6);
	if (vlan == 0) {
		cn_netsum_put16(out + 12, type);
		return CN_NETWIRE_ETH;
	}
	cn_netsum_put16(out + 12, CN_NETWIRE_TYPE_VLAN);
	cn_netsum_put16(out + 14, vlan);
	cn_netsum_put16(out + 16, type);
	return CN_NETWIRE_ETH + CN_NETWIRE_TAG;
}

void cn_netflow_ipv4(uint8_t *out, const uint8_t *src, const uint8_t *dst, uint8_t proto,
	uint8_t ttl, uint32_t len)
{
	uint16_t sum;

	memset(out, 0, CN_NETWIRE_IPV4);
	out[0] = 0x45;
	cn_netsum_put16(out + 2, CN_NETWIRE_IPV4 + len);
	cn_netsum_put16(out + 6, DONT);
	out[8] = ttl;
	out[9] = proto;
	memcpy(out + 12, src, 4);
	memcpy(out + 16, dst, 4);
	sum = cn_netsum_end(cn_netsum_bytes(out, CN_NETWIRE_IPV4));
	memcpy(out + 10, &sum, sizeof sum);
}

void cn_netflow_ipv6(uint8_t *out, const uint8_t *src, const uint8_t *dst, uint8_t proto,
	uint8_t ttl, uint32_t len)
{
	memset(out, 0, 8);
	out[0] = 0x60;
	cn_netsum_put16(out + 4, len);
	out[6] = proto;
	out[7] = ttl;
	memcpy(out + 8, src, 16);
	memcpy(out + 24, dst, 16);
}

void cn_netflow_init(struct cn_netflow *f, const struct cn_netwire_self *self, uint16_t src_port,
	const struct cn_addr *dst, const struct cn_netwire_mac *mac, uint8_t ttl)
{
	bool v4 = dst->family == CN_FAMILY_IPV4;
	uint8_t *udp;

	cn_assert(dst->family == self->local.family);
	*f = (struct cn_netflow){
		.family = dst->family, .l3_len = v4 ? CN_NETWIRE_IPV4 : CN_NETWIRE_IPV6};
	f->l2_len = (uint8_t)cn_netflow_eth(f->hdr, mac, &self->mac, self->vlan,
		v4 ? CN_NETWIRE_TYPE_IPV4 : CN_NETWIRE_TYPE_IPV6);
	f->len = (uint8_t)(f->l2_len + f->l3_len + CN_NETWIRE_UDP);
	if (v4) {
		uint8_t *ip = f->hdr + f->l2_len;
		cn_netflow_ipv4(ip, self->local.bytes, dst->bytes, CN_NETWIRE_PROTO_UDP, ttl, 0);
		ip[1] = (uint8_t)(self->dscp << 2);
		/* Length, fragment and checksum are each frame's own. */
		memset(ip + 2, 0, 2);
		memset(ip + 6, 0, 2);
		memset(ip + 10, 0, 2);
		f->ip_sum = cn_netsum_bytes(ip, CN_NETWIRE_IPV4);
	} else {
		cn_netflow_ipv6(f->hdr + f->l2_len, self->local.bytes, dst->bytes,
			CN_NETWIRE_PROTO_UDP, ttl, 0);
		cn_netsum_put16(f->hdr + f->l2_len, 6u << 12 | (uint32_t)self->dscp << 6);
	}
	udp = f->hdr + f->l2_len + f->l3_len;
	cn_netsum_put16(udp, src_port);
	cn_netsum_put16(udp + 2, dst->port);
	f->udp_sum = cn_netwire_pseudo(
			     f->family, self->local.bytes, dst->bytes, CN_NETWIRE_PROTO_UDP, 0) +
		     cn_netsum_header(udp, 4);
}

void cn_netflow_write(const struct cn_netflow *f, uint8_t *out, uint32_t len, uint16_t id,
	uint32_t flags, const struct cn_netsum *payload)
{
	uint8_t *ip = out + f->l2_len;
	uint8_t *udp = ip + f->l3_len;
	uint32_t udp_len = CN_NETWIRE_UDP + len;
	uint16_t sum;

	/* Two copies of constant lengths overlap, and cover headers of any length. */
	memcpy(out, f->hdr, HDR_HEAD);
	memcpy(out + f->len - HDR_TAIL, f->hdr + f->len - HDR_TAIL, HDR_TAIL);
	cn_netsum_put16(udp + 4, udp_len);
	if (f->family == CN_FAMILY_IPV4) {
		uint32_t frag = (flags & CN_NETFLOW_DF) != 0 ? DONT : 0;
		cn_netsum_put16(ip + 2, CN_NETWIRE_IPV4 + udp_len);
		cn_netsum_put16(ip + 4, id);
		cn_netsum_put16(ip + 6, frag);
		sum = cn_netsum_end(f->ip_sum + cn_netsum_number(CN_NETWIRE_IPV4 + udp_len) +
				    cn_netsum_number(id) + cn_netsum_number(frag));
		memcpy(ip + 10, &sum, sizeof sum);
	} else {
		cn_netsum_put16(ip + 4, udp_len);
	}
	if ((flags & CN_NETFLOW_OFFLOAD) != 0) {
		/* A device goes on from the sum of the pseudo header. */
		sum = cn_netsum_fold(
			f->udp_sum - cn_netsum_header(udp, 4) + cn_netsum_number(udp_len));
	} else {
		sum = cn_netsum_end(f->udp_sum + 2 * cn_netsum_number(udp_len) + payload->acc);
		if (sum == 0) {
			sum = UINT16_MAX; /* 0 says that there is none */
		}
	}
	memcpy(udp + 6, &sum, sizeof sum);
}

void cn_netflow_mark(const struct cn_netflow *f, uint8_t *out, uint8_t dscp, uint8_t priority)
{
	uint8_t *ip = out + f->l2_len;
	uint16_t sum;

	if (f->l2_len != CN_NETWIRE_ETH) {
		out[CN_NETWIRE_ETH] |= (uint8_t)(priority << 5);
	}
	if (f->family != CN_FAMILY_IPV4) {
		cn_netsum_put16(ip, 6u << 12 | (uint32_t)dscp << 6);
		return;
	}
	ip[1] = (uint8_t)(dscp << 2);
	memset(ip + 10, 0, sizeof sum);
	sum = cn_netsum_end(cn_netsum_bytes(ip, CN_NETWIRE_IPV4));
	memcpy(ip + 10, &sum, sizeof sum);
}
