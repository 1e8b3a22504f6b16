/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies of packets that the XDP program has passed to the kernel, but that the port needs too:
 * ARP, ICMP and IGMP, fragments, and the ring's datagrams from a queue without an AF_XDP socket.
 * They come through the mapped ring of a packet socket, so polling takes no system call.
 */
#ifndef CN_XDP_SLOW_PATH_H
#define CN_XDP_SLOW_PATH_H

#include "dataplane/transport/dpdk/netwire.h"

struct rte_mbuf;
struct rte_mempool;

/** Packets that the ring holds; the kernel drops further copies. */
#define CN_XDP_SLOW_PATH_SLOTS 1024u

struct cn_xdp_slow_path {
	int fd; /**< readable while a packet waits; -1: closed */
	uint8_t *slots;
	uint32_t slot_len;
	uint32_t next;
};

/**
 * Opens the socket, and lets the port's multicast groups through the card's filter.
 *
 * @param s   cn_xdp_slow_path_close() is due on failure too
 * @param mtu longest IP packet
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_xdp_slow_path_open(struct cn_xdp_slow_path *s, unsigned if_index,
	const struct cn_netwire_self *self, uint32_t mtu);

/** Closes the socket. @role control */
void cn_xdp_slow_path_close(struct cn_xdp_slow_path *s);

/**
 * Copies the waiting packets into mbufs. Packets wait on while the pool is empty.
 *
 * @param ret [max]
 * @return number
 * @role data, or the port's own thread
 */
uint32_t cn_xdp_slow_path_rx(
	struct cn_xdp_slow_path *s, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max);

/** Clears the error that keeps the descriptor readable after the interface was down. @role any */
void cn_xdp_slow_path_clear_error(const struct cn_xdp_slow_path *s);

#endif
