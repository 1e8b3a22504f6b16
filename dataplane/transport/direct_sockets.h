/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sockets from which tx_direct() sends, one for each destination, so that the kernel keeps a
 * queue for each. A node that is slow, or does not answer ARP, fills only its own buffer and never
 * the ring's. They have the address and port of the ring's socket, which firewalls know, but a
 * lower priority and flow hashes of their own, so that queueing disciplines let the ring's packets
 * pass. Each is opened at its first use.
 */
#ifndef CN_DIRECT_SOCKETS_H
#define CN_DIRECT_SOCKETS_H

#include "dataplane/transport/offload.h"
#include "dataplane/transport/socket.h"
#include "dataplane/transport/transport_tx.h"

/** Most sockets of one local address; further destinations share them. */
#define CN_DIRECT_SOCKETS 16u
/**
 * Send buffer that each asks for, and the kernel doubles [bytes]. In a plain FIFO the token waits
 * behind that: 20 ms for each destination at 100 Mbit/s.
 */
#define CN_DIRECT_SOCKET_BUF (128u << 10)

/** The sockets of one local address. Zeroed: none is open. */
struct cn_direct_sockets {
	unsigned ifindex;
	uint8_t dscp;
	uint32_t n;
	struct {
		uint32_t node;
		int fd;
		uint32_t credit; /**< at least so much of its buffer is free [bytes] */
	} open[CN_DIRECT_SOCKETS];
};

/** Where datagrams go. */
struct cn_direct_target {
	uint32_t node;
	struct sockaddr_storage *addr;
	socklen_t addr_len;
	int ring_fd; /**< from which the ring sends there; it serves if no other can be opened */
};

/** Takes the settings of the ring's socket. None may be open. @role owner */
void cn_direct_sockets_init(struct cn_direct_sockets *s, unsigned ifindex, uint8_t dscp);

/** Closes those that are open. @role owner */
void cn_direct_sockets_close(struct cn_direct_sockets *s);

/**
 * As direct_room(). A full socket is the device's fault if there are others, and none is empty.
 * Asks the kernel only when the buffer may be full.
 *
 * @return as there
 * @role owner
 */
struct cn_room cn_direct_sockets_room(
	struct cn_direct_sockets *s, const struct cn_burst *b, uint32_t node);

/**
 * Sends datagrams in order, up to the first that the kernel does not take.
 *
 * @param d       [n] one buffer each
 * @param offload whether neighbours of one length become one send
 * @param calls   counts the system calls
 * @return how many were sent
 * @role owner
 */
uint32_t cn_direct_sockets_send(struct cn_direct_sockets *s, const struct cn_direct_target *to,
	const struct iovec *d, uint32_t n, struct cn_offload *offload, uint64_t *calls);

#endif
