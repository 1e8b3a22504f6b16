/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A port on an interface that the kernel goes on using. DPDK's af_xdp driver carries the ring's
 * datagrams, which filter.bpf.c picks out. This adds what the driver lacks: all receive queues, the
 * packets of slow_path.h, the link state, and descriptors to sleep on.
 */
#ifndef CN_XDP_H
#define CN_XDP_H

#include "dataplane/transport/dpdk/xdp/interface.h"
#include "dataplane/transport/dpdk/xdp/slow_path.h"
#include "dataplane/transport/dpdk/xdp/xsk.h"

/** Buffers that the driver takes for each receive queue, whatever the queue's length. */
#define CN_XDP_FILL_BUFFERS 2048u
/** Longest buffer whose mbuf fits a page of 4 KiB, as the kernel demands [bytes]. */
#define CN_XDP_BUFFER_MAX 3584u

struct cn_xdp {
	struct cn_xdp_interface interface;
	char devargs[CN_DPDK_DEVICE_MAX + 1]; /**< the device, as DPDK gets it */
	bool copies;                          /**< the card never touches our buffers */
	int lock_fd;                          /**< keeps a second node off the card */
	int udp_fd;                           /**< holds the ring's port and group in the kernel */
	int program_fd;
	struct cn_xsk sockets[CN_XDP_QUEUES_MAX];
	bool is_gone; /**< the interface was deleted, and that is logged */
	/* Of the thread that drives the device: */
	struct cn_xdp_slow_path slow_path;
	uint32_t first_queue; /**< of the next poll; n_queues stands for the slow path */
	uint64_t rx_slow;     /**< packets from the slow path; atomic */
};

/**
 * Prepares a port before DPDK starts. Does nothing for other drivers, or with CN_XDP_UNFILTERED.
 *
 * @param conf       the transport's
 * @param number     of the port
 * @param buffer_len of a frame, at most CN_XDP_BUFFER_MAX
 * @param port       completed from the kernel's settings. `xdp` is set, also on some failures
 * @param errbuf     [errlen] the obstacle and its remedy, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_xdp_open(const struct cn_transport_conf *conf, uint32_t number,
	uint32_t buffer_len, struct cn_dpdk_port_conf *port, char *errbuf, uint32_t errlen);

/** Frees what cn_xdp_open() has made, once the device is closed; takes NULL. @role control */
void cn_xdp_close(struct cn_xdp *x);

/** Makes an epoll instance readable while a packet waits. @return false: failed. @role control */
CN_MUST_CHECK bool cn_xdp_watch(const struct cn_xdp *x, int epfd);

/** @return whether the interface has a carrier; may block. @role control, or helper */
bool cn_xdp_link_up(struct cn_xdp *x);

/**
 * Receives from all queues and the slow path.
 *
 * @param id  DPDK's number of the device
 * @param ret [max]
 * @return number
 * @role data, or the port's own thread
 */
uint32_t cn_xdp_rx(struct cn_xdp *x, uint16_t id, struct rte_mempool *pool, struct rte_mbuf **ret,
	uint32_t max);

#endif
