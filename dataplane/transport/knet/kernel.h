/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The internals of the transport that drives a knet endpoint over kernel sockets, one for each
 * link; for its own files only. kernel.c implements the interface and keeps the sockets open,
 * kernel_tx.c and kernel_rx.c move batches.
 */
#ifndef CN_KNET_KERNEL_H
#define CN_KNET_KERNEL_H

#include "dataplane/transport/direct_sockets.h"
#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/offload.h"
#include "dataplane/transport/socket.h"

/** Datagrams, or coalesced runs of them, that are read at a time; at least one a link. */
#define CN_KNET_KERNEL_RX_BATCH CN_LINKS_MAX
/** Bytes of one receive buffer: the longest datagram, or the longest run the kernel coalesces. */
#define CN_KNET_KERNEL_RX_BUF 65536u
/** Sends handed to the kernel by one call. */
#define CN_KNET_KERNEL_TX_BATCH 64u

/** One link. */
struct cn_knet_socket {
	struct cn_addr local; /**< family NONE: there is no such link */
	char zone[CN_ZONE_BYTES];
	int fd;        /**< -1: its address has not been there yet */
	bool present;  /**< its address was there at the last look */
	bool in_doubt; /**< its interface is to be looked up again */
	struct cn_offload offload;
	struct cn_direct_sockets direct;
	struct cn_socket_interface interface;
	unsigned bound_index; /**< of the interface, when the socket was bound */
};

/** One send to the kernel: datagrams of one length, but for the last. */
struct cn_knet_send {
	struct cn_knet_out *out;
	uint32_t n;
	struct iovec bytes; /**< of all of them */
	struct sockaddr_storage to;
	_Alignas(struct cmsghdr) char control[CN_SOCKET_SEGMENT_SPACE];
};

struct cn_transport {
	struct cn_knet *endpoint;
	struct cn_decompress *decompress;
	struct cn_pool *pool;
	struct cn_transport_stats stats;
	uint8_t dscp;
	bool offload;
	uint32_t buffer_wanted; /**< [bytes] */
	uint32_t rcvbuf;        /**< granted [bytes] */
	uint32_t n_peers;
	cn_ns look_at;   /**< when the interfaces are looked up again; CN_NEVER: all is well */
	cn_ns looked_at; /**< when they last were */
	struct cn_knet_socket link[CN_LINKS_MAX];

	/* Receiving: what has been read and not yet given to the endpoint. */
	uint32_t rx_n;     /**< messages */
	uint32_t rx_at;    /**< message that is being cut */
	uint32_t rx_off;   /**< bytes of it that have been */
	uint32_t rx_empty; /**< reads in a row that found nothing, up to a limit */
	struct mmsghdr rx_msgs[CN_KNET_KERNEL_RX_BATCH];
	struct iovec rx_iov[CN_KNET_KERNEL_RX_BATCH];
	struct sockaddr_storage rx_from[CN_KNET_KERNEL_RX_BATCH];
	uint8_t rx_link[CN_KNET_KERNEL_RX_BATCH];
	_Alignas(struct cmsghdr) char rx_control[CN_KNET_KERNEL_RX_BATCH][64];
	uint8_t (*rx_buf)[CN_KNET_KERNEL_RX_BUF]; /**< [CN_KNET_KERNEL_RX_BATCH] */

	/* Sending: one batch, of one link. */
	uint32_t tx_n;
	struct mmsghdr tx_msgs[CN_KNET_KERNEL_TX_BATCH];
	struct cn_knet_send tx_sends[CN_KNET_KERNEL_TX_BATCH];
};

/** The endpoint's cn_knet_send_fn; env is the transport. @role data */
void cn_knet_kernel_send(void *env, struct cn_knet_out *out, uint32_t n);

/** As rx(), without the timers. *ret_now is the time after reading. @return as there. @role data */
uint32_t cn_knet_kernel_receive(
	struct cn_transport *t, struct cn_frame **ret, uint32_t max, cn_ns *ret_now);

/** As discard(). @return as there. @role data */
uint32_t cn_knet_kernel_discard(struct cn_transport *t);

/**
 * A link does not work. Has its interface looked up again soon, if that can help: a lookup
 * allocates and may wait for the kernel, while the ring runs on the other links.
 *
 * @param too_long a datagram was refused for its length, so the MTU may be lower now
 * @role data
 */
void cn_knet_kernel_doubt(struct cn_transport *t, struct cn_knet_socket *s, bool too_long);

#endif
