/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sockets of the kernel UDP transport. Called when the transport opens and when its interface
 * changes, never in steady state.
 *
 * @source Corosync 3 exec/totemudp.c, exec/totemudpu.c: which socket is bound where
 */
#include "dataplane/transport/udp/udp.h"

#include "rings/base/assert.h"
#include "rings/base/descriptor.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/udp.h>
#include <string.h>

/** Nobody listens there (RFC 863). */
#define PORT_DISCARD 9

bool cn_udp_sock_probe(struct cn_transport *t)
{
	int rc = cn_socket_find(&t->conf.local, t->conf.zone, &t->interface);

	return rc == 0 ||
	       (rc != -ENOENT && t->state == CN_LINK_UP); /* if we cannot tell: no change */
}

void cn_udp_sock_scope(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		cn_socket_scope(&t->peers[i].addr, t->interface.index);
	}
}

/* Sockets. */

/** A bound socket; port 0: any. @return descriptor, -errno */
static int bound_socket(struct cn_transport *t, const struct cn_addr *at, bool reuse)
{
	int fd = cn_socket_bind(at, t->interface.index, t->conf.dscp, reuse);

	if (fd >= 0) {
		t->rcvbuf = cn_socket_receive_buffer(fd, t->conf.rcvbuf);
	}
	return fd;
}

void cn_udp_sock_room(struct cn_transport *t)
{
	for (uint32_t i = 0; i < CN_UDP_FD_N; i++) {
		if (t->fd[i] >= 0) {
			/* Whatever is granted has to do. */
			(void)cn_socket_send_buffer(t->fd[i], t->conf.rcvbuf, t->n_peers);
		}
	}
}

/** Coalesced receiving, where the kernel has it. */
static void use_gro(struct cn_transport *t, int fd)
{
	t->gro = t->conf.offload && cn_socket_option(fd, IPPROTO_UDP, UDP_GRO, 1) == 0;
}

void cn_udp_sock_gso(struct cn_transport *t)
{
	int fd = t->fd[t->conf.form == CN_FORM_MULTICAST ? CN_UDP_FD_SEND : CN_UDP_FD_OWN];
	uint32_t headers = t->conf.local.family == CN_FAMILY_IPV4 ? 28 : 48;

	t->offload = (struct cn_offload){0};
	if (t->conf.offload && cn_socket_option(fd, IPPROTO_UDP, UDP_SEGMENT, 0) == 0) {
		t->offload.state = CN_OFFLOAD_ON;
		t->gso_max = CN_MIN(t->interface.mtu, UINT16_MAX) - headers;
	}
}

static int join_group4(struct cn_transport *t, int recv_fd, int send_fd)
{
	struct ip_mreqn req = {.imr_ifindex = (int)t->interface.index};
	int rc = 0;

	memcpy(&req.imr_multiaddr, t->conf.group.bytes, 4);
	memcpy(&req.imr_address, t->conf.local.bytes, 4);
	if (t->conf.broadcast) {
		rc = cn_socket_option(recv_fd, SOL_SOCKET, SO_BROADCAST, 1);
		return rc != 0 ? rc : cn_socket_option(send_fd, SOL_SOCKET, SO_BROADCAST, 1);
	}
	if (setsockopt(recv_fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &req, sizeof req) != 0 ||
		setsockopt(send_fd, IPPROTO_IP, IP_MULTICAST_IF, &req, sizeof req) != 0) {
		return -errno;
	}
	rc = cn_socket_option(send_fd, IPPROTO_IP, IP_MULTICAST_TTL, t->conf.ttl);
	/* Several nodes on one host hear each other only through the loop. */
	return rc != 0 ? rc
		       : cn_socket_option(
				 send_fd, IPPROTO_IP, IP_MULTICAST_LOOP, t->conf.exact_bind);
}

static int join_group6(struct cn_transport *t, int recv_fd, int send_fd)
{
	struct ipv6_mreq req = {.ipv6mr_interface = t->interface.index};
	int rc;

	memcpy(&req.ipv6mr_multiaddr, t->conf.group.bytes, 16);
	if (setsockopt(recv_fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &req, sizeof req) != 0) {
		return -errno;
	}
	rc = cn_socket_option(send_fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, (int)t->interface.index);
	if (rc == 0) {
		rc = cn_socket_option(send_fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, t->conf.ttl);
	}
	return rc != 0 ? rc
		       : cn_socket_option(
				 send_fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, t->conf.exact_bind);
}

/** The group's socket and the one everything leaves from, one port below. */
static int open_group(struct cn_transport *t)
{
	struct cn_addr at = t->conf.local;
	int fd;

	if (t->conf.group.family == CN_FAMILY_IPV6) {
		t->conf.group.scope = t->interface.index; /* a link-local one needs it */
	}
	fd = bound_socket(t, &t->conf.group, true);

	if (fd < 0) {
		return fd;
	}
	t->fd[CN_UDP_FD_GROUP] = fd;
	use_gro(t, fd);
	at.port = (uint16_t)(t->conf.local.port - 1);
	fd = bound_socket(t, &at, true);
	if (fd < 0) {
		return fd;
	}
	t->fd[CN_UDP_FD_SEND] = fd;
	t->group.len = cn_socket_address(&t->conf.group, &t->group.addr);
	if (t->conf.local.family == CN_FAMILY_IPV4) {
		return join_group4(t, t->fd[CN_UDP_FD_GROUP], fd);
	}
	return join_group6(t, t->fd[CN_UDP_FD_GROUP], fd);
}

int cn_udp_sock_open(struct cn_transport *t)
{
	bool multicast = t->conf.form == CN_FORM_MULTICAST;
	/* Not shared with a second daemon, which would take our tokens. */
	int fd = bound_socket(t, &t->conf.local, false);
	int rc = 0;

	if (fd < 0) {
		return fd;
	}
	t->fd[CN_UDP_FD_OWN] = fd;
	use_gro(t, fd);
	if (multicast) {
		rc = open_group(t);
	}
	if (rc != 0) {
		cn_udp_sock_close(t);
		return rc;
	}
	cn_udp_sock_scope(t);
	cn_udp_sock_room(t);
	cn_udp_sock_gso(t);
	cn_direct_sockets_init(&t->direct, t->interface.index, t->conf.dscp);
	return 0;
}

void cn_udp_sock_greet(struct cn_transport *t)
{
	int fd = t->fd[CN_UDP_FD_OWN];

	for (uint32_t i = 0; i < t->n_peers; i++) {
		struct sockaddr_storage to = t->peers[i].addr;

		if (to.ss_family == AF_INET) {
			((struct sockaddr_in *)(void *)&to)->sin_port = htons(PORT_DISCARD);
		} else {
			((struct sockaddr_in6 *)(void *)&to)->sin6_port = htons(PORT_DISCARD);
		}
		/* Whether it arrives does not matter: the question for its station does. */
		(void)!sendto(
			fd, "", 0, MSG_DONTWAIT, (const struct sockaddr *)&to, t->peers[i].len);
	}
}

void cn_udp_sock_close(struct cn_transport *t)
{
	for (uint32_t i = 0; i < CN_UDP_FD_N; i++) {
		cn_descriptor_close(&t->fd[i]);
	}
	cn_direct_sockets_close(&t->direct);
	t->rx_at = t->rx_n;
	t->rx_off = 0;
}
