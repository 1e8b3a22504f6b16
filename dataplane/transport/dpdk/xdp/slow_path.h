/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies of the packets that the kernel gets from the port's interface, and the port needs too:
 * ARP, ICMP and IGMP, fragments, and the ring's datagrams from a queue without an AF_XDP socket.
 * They come through the mapped ring of a packet socket, so polling takes no system call, and the
 * host's firewall has no say. Without an AF_XDP socket the port also sends its packets here.
 */
#ifndef CN_XDP_SLOW_PATH_H
#define CN_XDP_SLOW_PATH_H

#include "dataplane/transport/dpdk/xdp/packet.h"

/** Packets that the ring holds; the kernel drops further copies. */
#define CN_XDP_SLOW_PATH_SLOTS 1024u

struct cn_xdp_slow_path {
	int fd; /**< readable while a packet waits; -1: closed */
	uint8_t *slots;
	uint32_t slot_len;
	uint32_t next;
	struct cn_xdp_batch batch;
	uint16_t vlan_tci;                /**< of the last slot, and so of the batch */
	uint8_t whole[UINT16_MAX + 128u]; /**< a batch, or a packet that is too long for its slot */
};

/**
 * Opens the socket, and lets the port's multicast groups through the card's filter.
 *
 * @param s   cn_xdp_slow_path_close() is due on failure too
 * @param mtu longest IP packet
 * @return 0; -errno
 * @role control, or helper
 */
CN_MUST_CHECK int cn_xdp_slow_path_open(struct cn_xdp_slow_path *s, unsigned if_index,
	const struct cn_netwire_self *self, uint32_t mtu);

/** Closes the socket. @role control, or helper */
void cn_xdp_slow_path_close(struct cn_xdp_slow_path *s);

/**
 * Copies the waiting packets into mbufs, one for each datagram of a GSO or GRO batch.
 *
 * @param ret [max]
 * @return number
 * @role data, or the port's own thread
 */
uint32_t cn_xdp_slow_path_rx(
	struct cn_xdp_slow_path *s, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max);

/** Sends a packet. @return false: it is lost. @role data, or the port's own thread */
bool cn_xdp_slow_path_send(const struct cn_xdp_slow_path *s, const struct rte_mbuf *m);

/**
 * Also clears the error that keeps the descriptor readable after the interface was down.
 *
 * @return packets that the kernel has dropped since the last call
 * @role control, or helper
 */
uint32_t cn_xdp_slow_path_missed(const struct cn_xdp_slow_path *s);

#endif
