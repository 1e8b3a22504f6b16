/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ethernet, VLAN, IPv4, IPv6 and UDP as bytes: what a received frame is. Called by the DPDK
 * transport, which has no kernel to do it. No device, clock or memory of its own; everything that
 * comes in is hostile.
 */
#ifndef CN_NETWIRE_H
#define CN_NETWIRE_H

#include "dataplane/transport/dpdk/netsum.h"
#include "dataplane/transport/transport.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Header lengths [bytes]. */
#define CN_NETWIRE_ETH  14u
#define CN_NETWIRE_TAG  4u
#define CN_NETWIRE_IPV4 20u
#define CN_NETWIRE_IPV6 40u
#define CN_NETWIRE_UDP  8u
/** Longest header in front of a message: tagged Ethernet, IPv6, UDP [bytes]. */
#define CN_NETWIRE_HDR_MAX (CN_NETWIRE_ETH + CN_NETWIRE_TAG + CN_NETWIRE_IPV6 + CN_NETWIRE_UDP)

/** EtherTypes. */
#define CN_NETWIRE_TYPE_IPV4 0x0800u
#define CN_NETWIRE_TYPE_ARP  0x0806u
#define CN_NETWIRE_TYPE_VLAN 0x8100u
#define CN_NETWIRE_TYPE_IPV6 0x86ddu

/** IP protocols. */
#define CN_NETWIRE_PROTO_HOPOPTS 0u
#define CN_NETWIRE_PROTO_ICMP    1u
#define CN_NETWIRE_PROTO_IGMP    2u
#define CN_NETWIRE_PROTO_UDP     17u
#define CN_NETWIRE_PROTO_FRAG    44u
#define CN_NETWIRE_PROTO_ICMP6   58u

/* Why a received frame is dropped: name, help */
#define CN_NETWIRE_DROPS(X)                                                      \
	X(short, "frames shorter than their headers say")                        \
	X(mac, "frames to another MAC address")                                  \
	X(echo, "own frames that came back")                                     \
	X(vlan, "frames of another VLAN")                                        \
	X(ethertype, "frames of a protocol that is not spoken here")             \
	X(ip_header, "packets with a malformed IP header")                       \
	X(ip_sum, "packets with a wrong IPv4 header checksum")                   \
	X(ip_dst, "packets to another address")                                  \
	X(ip_proto, "packets of a transport protocol that is not used")          \
	X(udp_header, "datagrams whose length and packet disagree")              \
	X(udp_tiny, "datagrams with less in their first fragment than a header") \
	X(udp_sum, "datagrams with a wrong or, over IPv6, missing checksum")     \
	X(udp_port, "datagrams to another port")                                 \
	X(source, "datagrams from an address that is not configured")

/** What a received frame is. Everything below CN_NETWIRE_USES is examined further. */
enum cn_netwire_kind {
	CN_NETWIRE_DATAGRAM, /**< UDP for us, unfragmented; checksum and ports not looked at yet */
	CN_NETWIRE_FRAGMENT, /**< fragment of a packet for us */
	CN_NETWIRE_ARP,      /**< ARP */
	CN_NETWIRE_CONTROL,  /**< ICMP, ICMPv6 or IGMP for us */
	CN_NETWIRE_USES,
#define CN_NETWIRE_DROP_ENUM(name, help) CN_NETWIRE_DROP_##name,
	CN_NETWIRE_DROPS(CN_NETWIRE_DROP_ENUM)
#undef CN_NETWIRE_DROP_ENUM
		CN_NETWIRE_KIND_N
};

/** The address of a station. */
struct cn_netwire_mac {
	uint8_t b[6];
};

/** Who we are on this segment. */
struct cn_netwire_self {
	struct cn_netwire_mac mac;
	uint16_t vlan;        /**< 1 to 4094; 0: untagged */
	struct cn_addr local; /**< own address and receiving port */
	struct cn_addr group; /**< multicast group or limited broadcast with port; family NONE */
	uint8_t dscp;         /**< of UDP packets sent, 0 to 63 */
};

/** The received IPv4 header checksum is known to be right, or no longer there. */
#define CN_NETWIRE_IP_SUM_GOOD 0x1u
/** The device has removed the VLAN tag, which was the right one. */
#define CN_NETWIRE_UNTAGGED 0x2u

/** A received IP packet. Offsets are from the start of the frame [bytes]. */
struct cn_netwire_packet {
	uint16_t l3;     /**< IP header */
	uint16_t l4;     /**< what follows the IP header and its extensions */
	uint32_t end;    /**< end of the packet; what is behind is padding */
	uint8_t family;  /**< enum cn_family */
	uint8_t proto;   /**< CN_NETWIRE_PROTO_* */
	bool to_group;   /**< it was sent to our group */
	bool from_node;  /**< a configured node sent it; set by the caller */
	uint8_t src[16]; /**< network order; IPv4 uses the first four */
	uint8_t dst[16];
};

/**
 * Bytes of an address.
 *
 * @param family enum cn_family
 * @return 4, 16 or 0
 * @role any
 */
uint32_t cn_netwire_addr_len(uint8_t family);

/** @return true if two addresses of IPv4 or IPv6 are equal. @role any */
static inline bool cn_netwire_addr_equal(uint8_t family, const uint8_t *a, const uint8_t *b)
{
	return family == CN_FAMILY_IPV4 ? memcmp(a, b, 4) == 0 : memcmp(a, b, 16) == 0;
}

/**
 * Sum of the pseudo header that UDP and ICMPv6 checksum.
 *
 * @param family enum cn_family of both addresses
 * @param src    [4 or 16 bytes]
 * @param dst    [4 or 16 bytes]
 * @param proto  CN_NETWIRE_PROTO_*
 * @param len    of the packet behind the IP header [bytes]
 * @return sum, to start a cn_netwire_sum with
 * @role any
 */
uint64_t cn_netwire_pseudo(
	uint8_t family, const uint8_t *src, const uint8_t *dst, uint8_t proto, uint32_t len);

/**
 * The station address that frames to a multicast address, or to the limited broadcast, go to.
 *
 * @param family enum cn_family
 * @param group  [4 or 16 bytes]
 * @return station address
 * @role any
 */
struct cn_netwire_mac cn_netwire_group_mac(uint8_t family, const uint8_t *group);

/**
 * The group that questions for the station of an IPv6 address are sent to.
 *
 * @param addr [16 bytes]
 * @param ret  [16 bytes]
 * @role any
 */
void cn_netwire_solicited(const uint8_t *addr, uint8_t *ret);

/**
 * The link-local IPv6 address that follows from a station address.
 *
 * @param mac station
 * @param ret [16 bytes]
 * @role any
 */
void cn_netwire_link_local(const struct cn_netwire_mac *mac, uint8_t *ret);

/**
 * Says what a received frame is. Of a DATAGRAM and a CONTROL packet the IP header is right and the
 * packet lies within the frame; nothing behind the IP header has been looked at.
 *
 * @param self  who we are
 * @param head  [head_len bytes] the beginning of the frame, from the Ethernet header on
 * @param head_len bytes at head
 * @param len   bytes of the whole frame, at least head_len
 * @param flags CN_NETWIRE_IP_SUM_GOOD, CN_NETWIRE_UNTAGGED
 * @param ret   filled for DATAGRAM, FRAGMENT and CONTROL; for ARP only l3
 * @return what it is, or why it is dropped
 * @role data
 */
CN_MUST_CHECK enum cn_netwire_kind cn_netwire_classify(const struct cn_netwire_self *self,
	const uint8_t *head, uint32_t head_len, uint32_t len, struct cn_netwire_packet *ret,
	uint32_t flags);

/**
 * Checks the UDP header of a datagram: its length and its destination port. The checksum is the
 * caller's.
 *
 * @param self who we are
 * @param p    packet, DATAGRAM
 * @param udp  [8 bytes] UDP header
 * @return CN_NETWIRE_DATAGRAM; CN_NETWIRE_DROP_udp_header, CN_NETWIRE_DROP_udp_port,
 * CN_NETWIRE_DROP_udp_sum (IPv6 without one)
 * @role data
 */
CN_MUST_CHECK enum cn_netwire_kind cn_netwire_check_udp(
	const struct cn_netwire_self *self, const struct cn_netwire_packet *p, const uint8_t *udp);

#endif
