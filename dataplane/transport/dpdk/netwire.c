/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Headers as bytes: checks them in received frames and writes them into frames to be sent. Called
 * for every packet of a DPDK port; no allocation, no system call.
 */
#include "dataplane/transport/dpdk/netwire.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <string.h>

/** IPv4: fragment offset in units of eight bytes, and the bits above it. */
#define OFFSET_MASK 0x1fffu
#define MORE        0x2000u
#define DONT        0x4000u

static const uint8_t broadcast_mac[6] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

uint32_t cn_netwire_addr_len(uint8_t family)
{
	return family == CN_FAMILY_IPV4 ? 4 : family == CN_FAMILY_IPV6 ? 16 : 0;
}

/* Addresses. */

uint64_t cn_netwire_pseudo(
	uint8_t family, const uint8_t *src, const uint8_t *dst, uint8_t proto, uint32_t len)
{
	uint64_t addresses = family == CN_FAMILY_IPV6
				     ? cn_netsum_header(src, 16) + cn_netsum_header(dst, 16)
				     : cn_netsum_header(src, 4) + cn_netsum_header(dst, 4);

	return addresses + cn_netsum_number(proto) + htobe32(len);
}

struct cn_netwire_mac cn_netwire_group_mac(uint8_t family, const uint8_t *group)
{
	struct cn_netwire_mac m = {{0x33, 0x33}};

	if (family == CN_FAMILY_IPV6) {
		memcpy(m.b + 2, group + 12, 4);
	} else if (group[0] == 0xff) {
		memcpy(m.b, broadcast_mac, sizeof m.b);
	} else {
		m = (struct cn_netwire_mac){
			{0x01, 0x00, 0x5e, group[1] & 0x7f, group[2], group[3]}};
	}
	return m;
}

void cn_netwire_solicited(const uint8_t *addr, uint8_t *ret)
{
	static const uint8_t prefix[13] = {0xff, 0x02, [11] = 0x01, [12] = 0xff};

	memcpy(ret, prefix, sizeof prefix);
	memcpy(ret + 13, addr + 13, 3);
}

void cn_netwire_link_local(const struct cn_netwire_mac *mac, uint8_t *ret)
{
	memset(ret, 0, 16);
	ret[0] = 0xfe;
	ret[1] = 0x80;
	memcpy(ret + 8, mac->b, 3);
	ret[8] ^= 0x02;
	ret[11] = 0xff;
	ret[12] = 0xfe;
	memcpy(ret + 13, mac->b + 3, 3);
}

static bool same(const uint8_t *a, const uint8_t *b, size_t n)
{
	return memcmp(a, b, n) == 0;
}

static bool is_our_group(const struct cn_netwire_self *self, uint8_t family, const uint8_t *dst)
{
	return self->group.family == family &&
	       cn_netwire_addr_equal(family, dst, self->group.bytes);
}

/** Groups that every host of a segment is in: all hosts, and ours for neighbour discovery. */
static CN_NOINLINE bool is_host_group(
	const struct cn_netwire_self *self, uint8_t family, const uint8_t *dst)
{
	static const uint8_t all4[4] = {224, 0, 0, 1};
	static const uint8_t all6[16] = {0xff, 0x02, [15] = 1};
	uint8_t ll[16];
	uint8_t sol[16];

	if (family == CN_FAMILY_IPV4) {
		return same(dst, all4, sizeof all4);
	}
	cn_netwire_solicited(self->local.bytes, sol);
	if (same(dst, all6, sizeof all6) || same(dst, sol, sizeof sol)) {
		return true;
	}
	cn_netwire_link_local(&self->mac, ll);
	cn_netwire_solicited(ll, sol);
	return same(dst, sol, sizeof sol) || same(dst, ll, sizeof ll);
}

/* Received frames. */

static bool is_our_station(const struct cn_netwire_self *self, const uint8_t *dst)
{
	struct cn_netwire_mac group;

	if (same(dst, self->mac.b, 6) || same(dst, broadcast_mac, 6)) {
		return true;
	}
	if ((dst[0] & 1) == 0) {
		return false;
	}
	if (self->group.family != CN_FAMILY_NONE) {
		group = cn_netwire_group_mac(self->group.family, self->group.bytes);
		if (same(dst, group.b, 6)) {
			return true;
		}
	}
	/* The groups of every host; their IP address tells which. */
	return self->local.family == CN_FAMILY_IPV6
		       ? dst[0] == 0x33 && dst[1] == 0x33
		       : same(dst, (const uint8_t[6]){0x01, 0x00, 0x5e, 0, 0, 1}, 6);
}

/** Addresses, fragment and protocol decide what an IP packet is. */
static inline enum cn_netwire_kind kind_of(
	const struct cn_netwire_self *self, struct cn_netwire_packet *p, bool fragment)
{
	bool ours = cn_netwire_addr_equal(p->family, p->dst, self->local.bytes);

	p->to_group = is_our_group(self, p->family, p->dst);
	if (!ours && !p->to_group && !is_host_group(self, p->family, p->dst)) {
		return CN_NETWIRE_DROP_ip_dst;
	}
	if (fragment) {
		return CN_NETWIRE_FRAGMENT;
	}
	if (p->proto == CN_NETWIRE_PROTO_UDP) {
		return ours || p->to_group ? CN_NETWIRE_DATAGRAM : CN_NETWIRE_DROP_ip_dst;
	}
	if (p->proto == (p->family == CN_FAMILY_IPV4 ? CN_NETWIRE_PROTO_ICMP
						     : CN_NETWIRE_PROTO_ICMP6) ||
		(p->proto == CN_NETWIRE_PROTO_IGMP && p->family == CN_FAMILY_IPV4)) {
		return CN_NETWIRE_CONTROL;
	}
	return CN_NETWIRE_DROP_ip_proto;
}

static enum cn_netwire_kind classify_ipv4(const struct cn_netwire_self *self, const uint8_t *ip,
	uint32_t room, struct cn_netwire_packet *p, uint32_t flags)
{
	uint32_t hlen = (ip[0] & 0x0fu) * 4u;
	uint32_t total = cn_netsum_get16(ip + 2);
	uint16_t frag = cn_netsum_get16(ip + 6);

	if (ip[0] >> 4 != 4 || hlen < CN_NETWIRE_IPV4 || hlen > room || total < hlen) {
		return CN_NETWIRE_DROP_ip_header;
	}
	if (total > p->end - p->l3) {
		return CN_NETWIRE_DROP_short;
	}
	if ((flags & CN_NETWIRE_IP_SUM_GOOD) == 0 &&
		cn_netsum_end(hlen == CN_NETWIRE_IPV4 ? cn_netsum_header(ip, CN_NETWIRE_IPV4)
						      : cn_netsum_bytes(ip, hlen)) != 0) {
		return CN_NETWIRE_DROP_ip_sum;
	}
	p->family = CN_FAMILY_IPV4;
	p->l4 = (uint16_t)(p->l3 + hlen);
	p->end = p->l3 + total;
	p->proto = ip[9];
	memcpy(p->src, ip + 12, 4);
	memcpy(p->dst, ip + 16, 4);
	return kind_of(self, p, (frag & (MORE | OFFSET_MASK)) != 0);
}

static enum cn_netwire_kind classify_ipv6(const struct cn_netwire_self *self, const uint8_t *ip,
	uint32_t room, struct cn_netwire_packet *p)
{
	uint32_t total = CN_NETWIRE_IPV6 + cn_netsum_get16(ip + 4);
	uint32_t at = CN_NETWIRE_IPV6;

	if (ip[0] >> 4 != 6) {
		return CN_NETWIRE_DROP_ip_header;
	}
	if (total > p->end - p->l3) {
		return CN_NETWIRE_DROP_short;
	}
	p->family = CN_FAMILY_IPV6;
	p->proto = ip[6];
	if (p->proto == CN_NETWIRE_PROTO_HOPOPTS) {
		/* Group queries carry one; nothing in it concerns us. */
		if (at + 8 > CN_MIN(room, total)) {
			return CN_NETWIRE_DROP_ip_header;
		}
		p->proto = ip[at];
		at += 8 + ip[at + 1] * 8u;
	}
	if (at > CN_MIN(room, total)) {
		return CN_NETWIRE_DROP_ip_header;
	}
	p->l4 = (uint16_t)(p->l3 + at);
	p->end = p->l3 + total;
	memcpy(p->src, ip + 8, 16);
	memcpy(p->dst, ip + 24, 16);
	if (p->proto == CN_NETWIRE_PROTO_FRAG && at + 8 > CN_MIN(room, total)) {
		return CN_NETWIRE_DROP_ip_header;
	}
	return kind_of(self, p, p->proto == CN_NETWIRE_PROTO_FRAG);
}

/** Strips the tag. @return the EtherType behind it; 0: another VLAN's */
static uint16_t untag(const struct cn_netwire_self *self, const uint8_t *head, uint32_t flags,
	struct cn_netwire_packet *p)
{
	uint16_t type = cn_netsum_get16(head + 12);
	bool expected = self->vlan != 0 && (flags & CN_NETWIRE_UNTAGGED) == 0;

	p->l3 = CN_NETWIRE_ETH;
	if (type != CN_NETWIRE_TYPE_VLAN) {
		return expected ? 0 : type;
	}
	/* A tag of VLAN 0 carries only a priority. */
	if ((cn_netsum_get16(head + 14) & 0x0fff) != (expected ? self->vlan : 0)) {
		return 0;
	}
	p->l3 += CN_NETWIRE_TAG;
	return cn_netsum_get16(head + 16);
}

enum cn_netwire_kind cn_netwire_classify(const struct cn_netwire_self *self, const uint8_t *head,
	uint32_t head_len, uint32_t len, struct cn_netwire_packet *ret, uint32_t flags)
{
	uint16_t type;

	cn_dassert(len >= head_len);
	*ret = (struct cn_netwire_packet){.end = len};
	/* The shortest frame that means anything to us; a wire carries none that is shorter. */
	if (head_len < CN_NETWIRE_ETH + CN_NETWIRE_TAG + 8) {
		return CN_NETWIRE_DROP_short;
	}
	if (same(head + 6, self->mac.b, 6)) {
		return CN_NETWIRE_DROP_echo;
	}
	if (!is_our_station(self, head)) {
		return CN_NETWIRE_DROP_mac;
	}
	type = untag(self, head, flags, ret);
	switch (type) {
	case 0:
		return CN_NETWIRE_DROP_vlan;
	case CN_NETWIRE_TYPE_ARP:
		return self->local.family == CN_FAMILY_IPV4 ? CN_NETWIRE_ARP
							    : CN_NETWIRE_DROP_ethertype;
	case CN_NETWIRE_TYPE_IPV4:
		if (self->local.family != CN_FAMILY_IPV4) {
			return CN_NETWIRE_DROP_ethertype;
		}
		if (head_len < ret->l3 + CN_NETWIRE_IPV4) {
			return CN_NETWIRE_DROP_short;
		}
		return classify_ipv4(self, head + ret->l3, head_len - ret->l3, ret, flags);
	case CN_NETWIRE_TYPE_IPV6:
		if (self->local.family != CN_FAMILY_IPV6) {
			return CN_NETWIRE_DROP_ethertype;
		}
		if (head_len < ret->l3 + CN_NETWIRE_IPV6) {
			return CN_NETWIRE_DROP_short;
		}
		return classify_ipv6(self, head + ret->l3, head_len - ret->l3, ret);
	default:
		return CN_NETWIRE_DROP_ethertype;
	}
}

enum cn_netwire_kind cn_netwire_check_udp(
	const struct cn_netwire_self *self, const struct cn_netwire_packet *p, const uint8_t *udp)
{
	uint16_t port = p->to_group ? self->group.port : self->local.port;

	/* A datagram shorter than its packet is legal but never sent; no room for tricks. */
	if (p->end < p->l4 || cn_netsum_get16(udp + 4) != p->end - p->l4 ||
		p->end - p->l4 < CN_NETWIRE_UDP) {
		return CN_NETWIRE_DROP_udp_header;
	}
	if (cn_netsum_get16(udp + 2) != port) {
		return CN_NETWIRE_DROP_udp_port;
	}
	if (p->family == CN_FAMILY_IPV6 && cn_netsum_get16(udp + 6) == 0) {
		return CN_NETWIRE_DROP_udp_sum;
	}
	return CN_NETWIRE_DATAGRAM;
}
