/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the transports over kernel UDP sockets share: finding an interface, binding, buffer sizes,
 * and the control messages of segmentation offload.
 */
#ifndef CN_SOCKET_H
#define CN_SOCKET_H

#include "dataplane/transport/address.h"
#include "rings/base/bits.h"

#include <netinet/in.h>
#include <sys/socket.h>

/** Buffer that a Corosync node has at least [bytes]; ours ask for the same. */
#define CN_SOCKET_BUF_DEFAULT 2179072u
/** What the kernel queues for a neighbour that does not answer, for some seconds, charged to the
 * sending socket (net.ipv4.neigh.default.unres_qlen_bytes) [bytes]. */
#define CN_SOCKET_NEIGHBOUR_QUEUE 212992u
/** Least that the kernel charges a socket for a message: its bookkeeping [bytes]. */
#define CN_SOCKET_SKB_OVERHEAD 768u

/** Datagrams in one send with segmentation offload, and their bytes together. */
#define CN_SOCKET_SEGMENTS  64u
#define CN_SOCKET_GSO_BYTES 65000u
/** Bytes of the control message that asks for it. */
#define CN_SOCKET_SEGMENT_SPACE CMSG_SPACE(sizeof(uint16_t))

/** A network interface. */
struct cn_socket_interface {
	unsigned index;
	uint32_t mtu; /**< [bytes] */
	/** Name of the interface where a link-local address belongs: its zone, or else the first
	 * that had it. An interface that is created again keeps its name, but not its index. */
	char home[CN_ZONE_BYTES];
	bool is_away; /**< a link-local address without a zone was found on another interface */
};

/** Buffers as the kernel reports them: twice what it has granted [bytes]. */
struct cn_socket_buffers {
	uint32_t receive;
	uint32_t send;
};

/** Converts an address. @return bytes of ret that count; 0: no address. @role any */
socklen_t cn_socket_address(const struct cn_addr *a, struct sockaddr_storage *ret);

/** @return the source of a datagram, without its scope. @role any */
struct cn_addr cn_socket_source(const struct sockaddr_storage *from);

/**
 * Puts a link-local address on an interface: its zone may be missing, or be the old index of an
 * interface that was created again.
 *
 * @role any
 */
void cn_socket_scope(struct sockaddr_storage *a, unsigned ifindex);

/**
 * Finds the interface that has an own address, and is up. Allocates.
 *
 * @param zone      of a link-local address: no other interface counts; empty: none
 * @param interface as the last call for this address left it, or zeroed; unchanged on failure
 * @return 0; -ENOENT: there is none; another -errno: the system cannot tell now
 * @role any
 */
CN_MUST_CHECK int cn_socket_find(
	const struct cn_addr *local, const char *zone, struct cn_socket_interface *interface);

/** @return true for an address of fe80::/10. @role any */
static inline bool cn_socket_is_link_local(const struct cn_addr *a)
{
	return a->family == CN_FAMILY_IPV6 && a->bytes[0] == 0xfe && (a->bytes[1] & 0xc0) == 0x80;
}

/** Sets an option that is an int. @return 0; -errno. @role any */
int cn_socket_option(int fd, int level, int name, int value);

/**
 * Opens a socket that does not block, and binds it.
 *
 * @param ifindex for a link-local address
 * @param dscp    of its packets; 0 to 63
 * @param reuse   other sockets may have the same address and port
 * @return its descriptor; -errno
 * @role any
 */
CN_MUST_CHECK int cn_socket_bind(
	const struct cn_addr *at, unsigned ifindex, uint8_t dscp, bool reuse);

/** Asks for a receive buffer, beyond the limit if we may. @return as reported. @role any */
uint32_t cn_socket_receive_buffer(int fd, uint32_t want);

/**
 * Same for a send buffer, with room for the other nodes when n_peers are switched off.
 *
 * @return as reported
 * @role any
 */
uint32_t cn_socket_send_buffer(int fd, uint32_t want, uint32_t n_peers);

/** @return the buffers that a socket would get; zeros if none can be opened. @role any */
struct cn_socket_buffers cn_socket_measure(enum cn_family family, uint32_t want);

/** Writes a remark to errbuf[errlen] if a buffer is less than half of `want`. @role any */
void cn_socket_remark(
	struct cn_socket_buffers granted, uint32_t want, char *errbuf, uint32_t errlen);

/** @return how many datagrams of `len` bytes a receive buffer holds, at least 1. @role any */
uint32_t cn_socket_capacity(uint32_t rcvbuf, uint32_t len);

/**
 * Makes a message a run of datagrams of `segment` bytes; the last may be shorter.
 *
 * @param control [CN_SOCKET_SEGMENT_SPACE] aligned for a struct cmsghdr; lives as long as h
 * @role any
 */
void cn_socket_segment(struct msghdr *h, char *control, uint16_t segment);

/** @return false if the error of a segmented send would be that of its datagrams too. @role any */
bool cn_socket_may_blame_offload(int error);

/** @return the length of the datagrams that a message was coalesced from, or its own. @role any */
uint32_t cn_socket_segment_of(struct mmsghdr *m);

/** Sends by the cheapest system call, without waiting. @return as sendmmsg(). @role any */
int cn_socket_send(int fd, struct mmsghdr *m, uint32_t n);

/** Receives likewise; each message has one buffer. @return as recvmmsg(). @role any */
int cn_socket_receive(int fd, struct mmsghdr *m, uint32_t n);

#endif
