/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device of a port on an interface that the kernel goes on using. Like a driver of DPDK it
 * takes and gives Ethernet packets in mbufs. It has three kinds of socket:
 *
 *     bypass.h      AF_XDP sockets    the ring's datagrams on a card
 *     slow_path.h   a packet socket   whatever else arrives on the port's interface
 *     kernel_udp.h  UDP sockets       bursts; other interfaces, tunnels, IPsec
 *
 * The kernel decides the path (paths.h). The helper thread of devwatch.h follows the kernel, in
 * xdp.c. The thread that drives the port, here the owner, moves packets, in xdp_io.c. The helper
 * only adds sockets while the owner runs; it replaces them in a reset of the device.
 */
#ifndef CN_XDP_H
#define CN_XDP_H

#include "dataplane/transport/dpdk/xdp/bypass.h"
#include "dataplane/transport/dpdk/xdp/kernel_udp.h"
#include "dataplane/transport/dpdk/xdp/slow_path.h"

/** What the helper has last found. Each member is atomic. */
struct cn_xdp_state {
	bool is_up;
	bool shares_address;
	bool needs_kernel; /**< the route to some peer does */
	uint16_t vlan;
	uint32_t card_mtu; /**< 0: the card cannot send */
	uint32_t n_queues; /**< whose datagrams bypass the kernel */
};

/** What the owner counts. Each member is atomic. */
struct cn_xdp_counters {
	uint64_t rx_bypass;      /**< packets that came through AF_XDP */
	uint64_t rx_slow;        /**< packets that came through the kernel */
	uint64_t rx_clear;       /**< packets that were dropped for evading IPsec */
	uint64_t tx_bypass;      /**< packets that left through AF_XDP */
	uint64_t tx_slow;        /**< packets that left through the kernel */
	uint64_t tx_unresolved;  /**< packets for a next hop that does not answer */
	uint64_t tx_errors;      /**< packets that no socket took */
	uint64_t offload_pauses; /**< see offload.h */
};

struct cn_xdp {
	struct cn_xdp_state state;
	struct cn_xdp_counters counters;
	bool has_stalled; /**< the ring; the poll thread sets it and the owner clears it; atomic */
	int epoll_fd;     /**< readable while a packet waits; -1: the owner never sleeps */
	struct cn_kernel_udp *udp; /**< NULL: the kernel lacks the address */
	/* The owner's: */
	cn_ns now;         /**< of the running call */
	cn_ns udp_poll_at; /**< next read of idle UDP sockets */
	cn_ns udp_idle_at; /**< until then each poll reads them */
	bool has_slept;
	bool needs_flush;      /**< the AF_XDP socket holds packets that the card has not taken */
	uint32_t first_source; /**< of the next poll */
	struct cn_kernel_udp_datagram outgoing[CN_KERNEL_UDP_DATAGRAMS];
	/* Shared as their headers say: */
	struct cn_xdp_bypass bypass;
	struct cn_xdp_slow_path slow_path;
	struct cn_xdp_paths paths;
	/* The helper's: */
	struct cn_dpdk_port_conf port; /**< as configured */
	struct cn_kernel_udp_conf udp_conf;
	struct cn_xdp_interface interface; /**< that the sockets are on */
	struct cn_rtnetlink_policies policies;
	int changes_fd[CN_RTNETLINK_TOPICS];
	cn_ns refresh_at;    /**< the kernel is asked then, even if it has announced nothing */
	uint32_t n_known;    /**< paths that the helper has seen */
	uint32_t n_outdated; /**< routes that are still to be asked for, from next_path on */
	uint32_t next_path;
	uint64_t n_missed;           /**< but for those of the open AF_XDP sockets */
	char logged[CN_XDP_WHY_MAX]; /**< the last obstacle */
};

/**
 * Opens the device, if it is one of cn_xdp_interface_is_shared(). Needs no DPDK yet.
 *
 * @param conf   the transport's
 * @param number of the port
 * @param port   completed from the kernel's settings. `xdp` is set, also on some failures
 * @param errbuf [errlen] the obstacle and its remedy, on failure
 * @return 0, also if the port has to wait for the host; -errno
 * @role control
 */
CN_MUST_CHECK int cn_xdp_open(const struct cn_transport_conf *conf, uint32_t number,
	struct cn_dpdk_port_conf *port, char *errbuf, uint32_t errlen);

/** Closes and frees; takes NULL. @role control */
void cn_xdp_close(struct cn_xdp *x);

/**
 * Follows the kernel's changes, and logs what they cost. May block.
 *
 * @return false: cn_xdp_reset() is due
 * @role control, or helper
 */
CN_MUST_CHECK bool cn_xdp_follow(struct cn_xdp *x);

/** Opens the sockets again, while the owner pauses. @return 0; -errno: try again. @role helper */
CN_MUST_CHECK int cn_xdp_reset(struct cn_xdp *x);

/** @return packets that the kernel had no space for. @role helper */
uint64_t cn_xdp_missed(const struct cn_xdp *x);

/** Receives from all sockets into ret[max]. @return number. @role owner */
uint32_t cn_xdp_rx(
	struct cn_xdp *x, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max, cn_ns now);

/**
 * Sends and frees packets. At a shared address a datagram may have zeros for its next hop.
 *
 * @param m [n]
 * @return how many were taken, from the front
 * @role owner
 */
uint32_t cn_xdp_tx(struct cn_xdp *x, struct rte_mbuf **m, uint32_t n, cn_ns now);

/** @return true if the kernel, and not the port with this MTU, is to cut long datagrams. @role any
 */
bool cn_xdp_fragments(const struct cn_xdp *x, uint32_t mtu);

/** Precedes a sleep. @return false: a packet waits that epoll_fd does not show. @role owner */
bool cn_xdp_may_sleep(struct cn_xdp *x);

#endif
