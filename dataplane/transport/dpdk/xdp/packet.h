/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Converts between the port's Ethernet packets in mbufs and what the kernel's sockets carry: plain
 * bytes, or a batch of datagrams with one header.
 */
#ifndef CN_XDP_PACKET_H
#define CN_XDP_PACKET_H

#include "dataplane/transport/dpdk/netflow.h"

#include <sys/uio.h>

struct rte_mbuf;
struct rte_mempool;

/** Most mbufs of a packet: its headers, and 64 KiB in the shortest buffers. */
#define CN_XDP_PACKET_SEGMENTS 64u

/** The headers of a UDP packet. */
struct cn_xdp_headers {
	const uint8_t *src; /**< address */
	const uint8_t *dst;
	uint8_t family; /**< enum cn_family */
	uint8_t tos;
	bool has_priority; /**< in its VLAN tag */
	bool is_fragment;
	uint16_t port; /**< of the destination; not of a fragment */
	uint16_t len;  /**< offset of the payload */
};

/** Received datagrams of one sender, side by side. Zeroed: empty. */
struct cn_xdp_batch {
	struct cn_netflow flow; /**< the headers that each gets */
	const uint8_t *data;
	uint32_t len;     /**< what is left [bytes] */
	uint32_t segment; /**< length of each but the last [bytes] */
};

/** Reads frame[len]. @return false: it is neither UDP nor a fragment of that. @role any */
CN_MUST_CHECK bool cn_xdp_packet_parse(
	const uint8_t *frame, uint32_t len, struct cn_xdp_headers *ret);

/**
 * Copies bytes to the end of a packet.
 *
 * @param m NULL: a new one
 * @return the packet; NULL: the pool is empty, and the packet is freed
 * @role any
 */
struct rte_mbuf *cn_xdp_packet_append(
	struct rte_mempool *pool, struct rte_mbuf *m, const uint8_t *data, uint32_t len);

/**
 * Lists a packet's bytes.
 *
 * @param skip bytes of the first mbuf to leave out
 * @param ret  [CN_XDP_PACKET_SEGMENTS]
 * @return number
 * @role any
 */
uint32_t cn_xdp_packet_iov(const struct rte_mbuf *m, uint32_t skip, struct iovec *ret);

/** Gives a batch its headers. @role any */
void cn_xdp_batch_address(
	struct cn_xdp_batch *b, const struct cn_addr *from, const struct cn_addr *to);

/** Cuts the next datagram off a batch. @return its packet; NULL: the pool is empty. @role any */
struct rte_mbuf *cn_xdp_batch_next(struct cn_xdp_batch *b, struct rte_mempool *pool);

#endif
