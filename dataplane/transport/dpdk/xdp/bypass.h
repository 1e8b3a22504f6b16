/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the XDP program on a card, and an AF_XDP socket on each receive queue on which the ring's
 * datagrams arrive. A queue gets its socket once the program has counted a datagram there, so the
 * card's other queues cost neither memory nor polls.
 *
 * No failure here stops the port: what is not redirected arrives by slow_path.h.
 */
#ifndef CN_XDP_BYPASS_H
#define CN_XDP_BYPASS_H

#include "dataplane/transport/dpdk/netwire.h"
#include "dataplane/transport/dpdk/xdp/interface.h"
#include "dataplane/transport/dpdk/xdp/program.h"
#include "dataplane/transport/dpdk/xdp/xsk.h"

struct cn_xdp_bypass {
	/* The thread that drives the port reads these two. Sockets are only added. */
	uint32_t n_sockets;                         /**< atomic */
	struct cn_xsk *sockets[CN_XDP_RULE_QUEUES]; /**< the first one also sends */
	char obstacle[CN_XDP_WHY_MAX]; /**< why datagrams take the slow path; empty: they do not */
	struct cn_xsk_conf conf;       /**< of the first socket */
	uint32_t end_queue;            /**< the device's arguments allow the queues before this */
	int epoll_fd;
	int lock_fd; /**< tells other nodes that the card's program is in use */
	struct cn_xdp_program program;
	struct cn_rtnetlink_link tried; /**< the card at the last attempt to attach */
	cn_ns bind_at;                  /**< next attempt, after a socket has failed */
	uint32_t n_failed_binds;        /**< in a row */
	bool loses_redirects;
	struct cn_xdp_bypass_queue {
		struct cn_xsk *socket;
		bool is_redirected;
		uint32_t n_matched;  /**< the program's count at the last check */
		uint32_t n_produced; /**< the socket's */
		uint32_t n_losses;   /**< checks since the last arrival that found only the former
					grown */
	} queues[CN_XDP_RULE_QUEUES];
};

/** Begins without a card. @param epoll_fd is to watch the sockets. @role control, or helper */
void cn_xdp_bypass_init(
	struct cn_xdp_bypass *b, const struct cn_dpdk_port_conf *port, int epoll_fd);

/** Leaves the card. No other thread may use the sockets. @role control, or helper */
void cn_xdp_bypass_fini(struct cn_xdp_bypass *b);

/**
 * Attaches the program unless the card has it, or has refused it in the same state.
 *
 * @param i just read; the same card in each call
 * @role control, or helper
 */
void cn_xdp_bypass_attach(struct cn_xdp_bypass *b, const struct cn_xdp_interface *i);

/**
 * Binds the queues that need it, and checks that the redirected datagrams arrive.
 *
 * @param self the datagrams to redirect
 * @param mtu  of the card
 * @role control, or helper
 */
void cn_xdp_bypass_follow(
	struct cn_xdp_bypass *b, const struct cn_netwire_self *self, uint32_t mtu, cn_ns now);

/** @return packets that the sockets had no space for. @role control, or helper */
uint64_t cn_xdp_bypass_missed(const struct cn_xdp_bypass *b);

#endif
