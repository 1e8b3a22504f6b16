/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordinary UDP sockets of an AF_XDP port whose address is the kernel's. They send bursts, which
 * the kernel or the card segments, and reach the peers whose route is not plain. They receive only
 * what slow_path.h cannot see, so that each datagram arrives once.
 */
#ifndef CN_XDP_KERNEL_UDP_H
#define CN_XDP_KERNEL_UDP_H

#include "dataplane/transport/dpdk/xdp/packet.h"
#include "dataplane/transport/dpdk/xdp/paths.h"
#include "dataplane/transport/offload.h"

/** Most datagrams of one cn_kernel_udp_send(). */
#define CN_KERNEL_UDP_DATAGRAMS 1024u

enum cn_kernel_udp_socket {
	CN_KERNEL_UDP_NODE,   /**< on the node's address and port */
	CN_KERNEL_UDP_GROUP,  /**< with multicast: on the group's */
	CN_KERNEL_UDP_SENDER, /**< with multicast: on the port below, from which that form sends */
	CN_KERNEL_UDP_SOCKETS
};

struct cn_kernel_udp_conf {
	struct cn_netwire_self self;
	unsigned if_index; /**< for the group, and for link-local addresses */
	uint32_t n_peers;
	uint8_t ttl; /**< of multicasts */
	bool broadcast;
	bool offload;
};

/** A datagram to be sent. */
struct cn_kernel_udp_datagram {
	struct rte_mbuf *packet;
	struct cn_xdp_headers headers;
	uint32_t path; /**< index of its destination; CN_XDP_PATHS_MAX: it has none */
	enum cn_xdp_way way;
	bool is_sent; /**< the result */
};

struct cn_kernel_udp {
	struct cn_kernel_udp_conf conf;
	int fd[CN_KERNEL_UDP_SOCKETS]; /**< -1: there is none */
	int send_fd;                   /**< one of them */
	bool may_have_queue;           /**< the kernel was not seen to finish the last send */
	struct cn_offload offload;
	uint8_t received[UINT16_MAX];
};

/** Opens the sockets. @return 0; -errno. @role control, or helper */
CN_MUST_CHECK int cn_kernel_udp_open(
	const struct cn_kernel_udp_conf *conf, struct cn_kernel_udp **ret);

/** Closes and frees; takes NULL. @role control, or helper */
void cn_kernel_udp_close(struct cn_kernel_udp *u);

/**
 * Leaves what arrives on an interface to the slow path, except from the peers under IPsec, which
 * only the kernel can read.
 *
 * @role control, or helper
 */
void cn_kernel_udp_ignore(
	const struct cn_kernel_udp *u, unsigned if_index, const struct cn_xdp_paths *paths);

/** Receives into ret[max], with headers as if from the card. @return number. @role owner */
uint32_t cn_kernel_udp_rx(
	struct cn_kernel_udp *u, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max);

/**
 * Sends d[n], in order for each destination, and sets `is_sent`.
 *
 * @return false: the kernel has refused a batch, so offload pauses
 * @role owner
 */
bool cn_kernel_udp_send(
	struct cn_kernel_udp *u, struct cn_kernel_udp_datagram *d, uint32_t n, cn_ns now);

/** @return true while a datagram that AF_XDP would overtake may still be queued. @role owner */
bool cn_kernel_udp_has_queue(struct cn_kernel_udp *u);

#endif
