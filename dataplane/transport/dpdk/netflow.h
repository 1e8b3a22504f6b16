/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Headers of packets to be sent: Ethernet, VLAN, IPv4, IPv6, UDP. Those of a destination are
 * prepared once; a frame costs a copy of them and a few fields. Called by the DPDK transport.
 */
#ifndef CN_NETFLOW_H
#define CN_NETFLOW_H

#include "dataplane/transport/dpdk/netsum.h"
#include "dataplane/transport/dpdk/netwire.h"

/** Headers of one destination, complete but for what changes from frame to frame. */
struct cn_netflow {
	uint8_t hdr[CN_NETWIRE_HDR_MAX];
	uint8_t len;      /**< bytes of hdr */
	uint8_t l2_len;   /**< Ethernet with tag [bytes] */
	uint8_t l3_len;   /**< IP [bytes] */
	uint8_t family;   /**< enum cn_family */
	uint64_t ip_sum;  /**< of the IPv4 header, without length, identification and fragment */
	uint64_t udp_sum; /**< of pseudo header and ports, without lengths */
};

/** The IPv4 packet may not be fragmented on its way. */
#define CN_NETFLOW_DF 0x1u
/** The device computes the checksums. */
#define CN_NETFLOW_OFFLOAD 0x2u

/**
 * Writes an Ethernet header.
 *
 * @param out  [CN_NETWIRE_ETH + CN_NETWIRE_TAG bytes]
 * @param dst  station it goes to
 * @param src  own station
 * @param vlan tag; 0: none
 * @param type EtherType of what follows
 * @return bytes written
 * @role any
 */
uint32_t cn_netflow_eth(uint8_t *out, const struct cn_netwire_mac *dst,
	const struct cn_netwire_mac *src, uint16_t vlan, uint16_t type);

/**
 * Prepares the headers to one destination.
 *
 * @param f    filled
 * @param self source: station, tag, address
 * @param src_port UDP source port
 * @param dst  destination address and port, of self's family
 * @param mac  station it goes to
 * @param ttl  hop limit
 * @role any
 */
void cn_netflow_init(struct cn_netflow *f, const struct cn_netwire_self *self, uint16_t src_port,
	const struct cn_addr *dst, const struct cn_netwire_mac *mac, uint8_t ttl);

/**
 * Writes the headers of one frame.
 *
 * @param f       destination
 * @param out     [f->len bytes], right before the payload
 * @param len     bytes of payload; with the headers at most 65,535
 * @param id      IPv4 identification
 * @param flags   CN_NETFLOW_DF, CN_NETFLOW_OFFLOAD
 * @param payload sum of the payload; not read with CN_NETFLOW_OFFLOAD
 * @role any
 */
void cn_netflow_write(const struct cn_netflow *f, uint8_t *out, uint32_t len, uint16_t id,
	uint32_t flags, const struct cn_netsum *payload);

/**
 * Changes the traffic class in headers that cn_netflow_write() has written.
 *
 * @param f        destination
 * @param out      [f->len bytes] the headers
 * @param dscp     0 to 63
 * @param priority 0 to 7; ignored without a VLAN tag
 * @role data
 */
void cn_netflow_mark(const struct cn_netflow *f, uint8_t *out, uint8_t dscp, uint8_t priority);

/**
 * Writes an IPv4 header without options, checksum included.
 *
 * @param out   [CN_NETWIRE_IPV4 bytes]
 * @param src   [4 bytes]
 * @param dst   [4 bytes]
 * @param proto CN_NETWIRE_PROTO_*
 * @param ttl   time to live
 * @param len   bytes behind the header
 * @role any
 */
void cn_netflow_ipv4(uint8_t *out, const uint8_t *src, const uint8_t *dst, uint8_t proto,
	uint8_t ttl, uint32_t len);

/**
 * Writes an IPv6 header. Parameters as for cn_netflow_ipv4().
 *
 * @role any
 */
void cn_netflow_ipv6(uint8_t *out, const uint8_t *src, const uint8_t *dst, uint8_t proto,
	uint8_t ttl, uint32_t len);

#endif
