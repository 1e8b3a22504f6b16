/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kernel UDP transport's internals; for its own files only. udp.c implements the interface,
 * udp_sock.c opens and binds sockets, udp_tx.c and udp_rx.c move batches.
 */
#ifndef CN_UDP_H
#define CN_UDP_H

#include "dataplane/transport/direct_sockets.h"
#include "dataplane/transport/loop.h"
#include "dataplane/transport/offload.h"
#include "dataplane/transport/socket.h"
#include "dataplane/transport/transport.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/uio.h>

/** Datagrams, or coalesced runs of them, that one receive call takes. */
#define CN_UDP_RX_BATCH 8u
/** Bytes of one receive buffer: the longest datagram, or the longest run the kernel coalesces. */
#define CN_UDP_RX_BUF 65536u
/** Sends handed to the kernel by one call. */
#define CN_UDP_TX_BATCH 64u
/** Pieces of all frames in one batch of sends. */
#define CN_UDP_TX_IOVS 1024u

/** A peer with its address as the kernel wants it. */
struct cn_udp_peer {
	uint32_t node;
	bool outside; /**< not a member of the ring */
	socklen_t len;
	struct sockaddr_storage addr;
};

/** The sockets. Only the first two are read. */
enum cn_udp_fd {
	CN_UDP_FD_OWN,   /**< bound to our address: tokens; with unicast everything */
	CN_UDP_FD_GROUP, /**< bound to the group; multicast form only */
	CN_UDP_FD_SEND,  /**< multicast form: what we send leaves from here */
	CN_UDP_FD_N
};

/** Frames that are sent to each destination with one send. */
struct cn_udp_run {
	uint32_t first;   /**< item */
	uint32_t n;       /**< items to all, of one length but for the last */
	uint32_t segment; /**< that length [bytes] */
	uint32_t start;   /**< place of the peer that gets them first */
	bool ring;        /**< they are for the ring's members only */
	bool tail;        /**< the item behind them goes to one node, in the same send */
};

struct cn_transport {
	struct cn_transport_conf conf; /**< without the list of peers */
	struct cn_transport_stats stats;
	enum cn_link_state state;
	int fd[CN_UDP_FD_N]; /**< -1: closed */
	struct cn_direct_sockets direct;
	struct cn_socket_interface interface;
	uint32_t rcvbuf;  /**< granted [bytes] */
	uint32_t gso_max; /**< longest datagram that offload takes [bytes] */
	struct cn_offload offload;
	bool gro;
	uint32_t last_peer; /**< place of the peer that sent last */
	struct cn_udp_peer group;
	uint32_t n_peers;
	struct cn_udp_peer peers[CN_NODES_MAX];

	/* Receiving: what the last call brought and has not been handed out. */
	uint32_t rx_n;     /**< messages of the last call; the next renews their headers */
	uint32_t rx_at;    /**< message that is being cut */
	uint32_t rx_off;   /**< bytes of it handed out */
	uint32_t rx_empty; /**< reads in a row that found nothing, up to a limit */
	uint32_t rx_ahead; /**< of the group's messages, read while the own socket had one */
	bool rx_group;     /**< they came through the group's socket */
	struct mmsghdr rx_msgs[CN_UDP_RX_BATCH];
	struct iovec rx_iov[CN_UDP_RX_BATCH];
	struct sockaddr_storage rx_from[CN_UDP_RX_BATCH];
	char rx_control[CN_UDP_RX_BATCH][64];
	uint8_t *rx_buf; /**< [CN_UDP_RX_BATCH][CN_UDP_RX_BUF] */

	/* Sending: one batch. */
	struct mmsghdr tx_msgs[CN_UDP_TX_BATCH];
	struct cn_udp_run tx_run[CN_UDP_TX_BATCH]; /**< what the send carries */
	uint32_t tx_dest[CN_UDP_TX_BATCH];         /**< which of the run's destinations */
	uint32_t tx_frames[CN_UDP_TX_BATCH];       /**< datagrams in it */
	char tx_control[CN_UDP_TX_BATCH][CN_SOCKET_SEGMENT_SPACE];
	struct iovec tx_iov[CN_UDP_TX_IOVS];
	uint32_t n_tx_msgs;
	uint32_t n_tx_iovs;

	/* A run that only some destinations had got when the kernel's buffer was full. */
	const struct cn_frame *part_frame; /**< its first frame; NULL: none */
	struct cn_udp_run part;
	uint32_t part_dest; /**< destination to continue with */

	struct cn_loop loop; /**< own frames on their way back to us */
};

/**
 * Looks our address up.
 *
 * @return true if its interface is there and up; fills `interface`
 * @role data
 */
bool cn_udp_sock_probe(struct cn_transport *t);

/** Puts the peers' link-local addresses on the interface that was found. @role data */
void cn_udp_sock_scope(struct cn_transport *t);

/**
 * Asks for send buffers that leave room for the other nodes when some are switched off.
 *
 * @return nothing
 * @role data
 */
void cn_udp_sock_room(struct cn_transport *t);

/**
 * Makes the system ask for the stations of all peers, which so learn ours. In the multicast form
 * they would go on sending tokens to the station of an interface that has been replaced.
 *
 * @return nothing
 * @role data
 */
void cn_udp_sock_greet(struct cn_transport *t);

/** Allows segmented sending if the kernel has it, of segments that fit the link unfragmented.
 * @role data */
void cn_udp_sock_gso(struct cn_transport *t);

/**
 * Opens and binds the sockets of the form.
 *
 * @return 0; -errno, all closed
 * @role data
 */
int cn_udp_sock_open(struct cn_transport *t);
void cn_udp_sock_close(struct cn_transport *t);

/** See struct cn_transport_ops. @return as there. @role data */
uint32_t cn_udp_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n);
uint32_t cn_udp_tx_direct(struct cn_transport *t, const struct cn_burst *b);
/** As direct_room(). @return as there. @role data */
struct cn_room cn_udp_direct_room(struct cn_transport *t, const struct cn_burst *b, uint32_t to);
uint32_t cn_udp_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max);
uint32_t cn_udp_rx_discard(struct cn_transport *t);
/** See struct cn_transport_ops, members(). @role data */
void cn_udp_tx_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n);
/** Points the receive headers at their buffers. @role control */
void cn_udp_rx_init(struct cn_transport *t);
/** @return true if something can be handed out without a system call. @role data */
bool cn_udp_rx_pending(const struct cn_transport *t);

#endif
