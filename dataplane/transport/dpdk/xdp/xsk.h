/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The AF_XDP sockets of DPDK's driver. The port needs their descriptors to sleep on, but the driver
 * reveals none. So a queue's socket is found as the one that the queue's setup adds to the process.
 */
#ifndef CN_XSK_H
#define CN_XSK_H

#include "rings/base/bits.h"

#include <sys/types.h>

struct rte_mempool;

struct cn_xsk {
	int fd;
	ino_t inode; /**< 0: the socket was not found */
};

/** As rte_eth_rx_queue_setup(). @param ret zeroed @return 0; -errno. @role control, or helper */
CN_MUST_CHECK int cn_xsk_setup(
	uint16_t id, uint16_t queue, uint16_t n_desc, struct rte_mempool *pool, struct cn_xsk *ret);

/**
 * Releases what is left of the socket once the device is closed. DPDK 22.11 leaves all sockets
 * open, and all but the first mapped, so an embedded node could not bind their queues again.
 *
 * @role control
 */
void cn_xsk_release(const struct cn_xsk *s);

#endif
