/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sockets of the kernel UDP transport. Called when the transport opens and when its interface
 * changes, never in steady state.
 *
 * @source Corosync 3 exec/totemudp.c, exec/totemudpu.c: which socket is bound where
 */
#include "dataplane/transport/udp/udp.h"

#include "rings/base/assert.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/udp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/** Assumed if the interface does not say. */
#define MTU_DEFAULT 1500u
/** What the kernel queues for a neighbour that does not answer, for some seconds, charged to the
 * sending socket (net.ipv4.neigh.default.unres_qlen_bytes) [bytes]. */
#define NEIGH_QUEUE 212992u
/** Nobody listens there (RFC 863). */
#define PORT_DISCARD 9

socklen_t cn_udp_sock_addr(const struct cn_addr *a, struct sockaddr_storage *ret)
{
	memset(ret, 0, sizeof *ret);
	if (a->family == CN_FAMILY_IPV4) {
		struct sockaddr_in *in = (struct sockaddr_in *)ret;
		in->sin_family = AF_INET;
		in->sin_port = htons(a->port);
		memcpy(&in->sin_addr, a->bytes, sizeof in->sin_addr);
		return sizeof *in;
	}
	if (a->family == CN_FAMILY_IPV6) {
		struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)ret;
		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons(a->port);
		in6->sin6_scope_id = a->scope;
		memcpy(&in6->sin6_addr, a->bytes, sizeof in6->sin6_addr);
		return sizeof *in6;
	}
	return 0;
}

/* The interface. */

/** True if the n-byte addresses are equal under the mask. */
static bool same_network(const uint8_t *a, const uint8_t *b, const uint8_t *mask, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (((a[i] ^ b[i]) & mask[i]) != 0) {
			return false;
		}
	}
	return true;
}

static const uint8_t *addr_bytes(const struct sockaddr *sa, uint8_t family)
{
	if (family == CN_FAMILY_IPV4) {
		return (const uint8_t *)&((const struct sockaddr_in *)(const void *)sa)->sin_addr;
	}
	return (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)sa)->sin6_addr;
}

static uint32_t scope_of(const struct sockaddr *sa)
{
	return ((const struct sockaddr_in6 *)(const void *)sa)->sin6_scope_id;
}

/** 3: the interface has our address, and is that of its zone; 2: it has our address; 1: our address
 * is of its network and it is loopback; 0: none of these. */
static int match(const struct cn_transport *t, const struct ifaddrs *ifa)
{
	uint8_t family = t->conf.local.family;
	size_t n = family == CN_FAMILY_IPV4 ? 4 : 16;
	const uint8_t *own = t->conf.local.bytes;

	if (ifa->ifa_addr == NULL || ifa->ifa_netmask == NULL || (ifa->ifa_flags & IFF_UP) == 0 ||
		ifa->ifa_addr->sa_family != (family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6)) {
		return 0;
	}
	if (memcmp(addr_bytes(ifa->ifa_addr, family), own, n) == 0) {
		/* Several may have the same one, each for its link. */
		return family == CN_FAMILY_IPV6 && scope_of(ifa->ifa_addr) == t->conf.local.scope
			       ? 3
			       : 2;
	}
	/* All of 127.0.0.0/8 is ours without being listed. */
	return (ifa->ifa_flags & IFF_LOOPBACK) != 0 &&
	       same_network(addr_bytes(ifa->ifa_addr, family), own,
		       addr_bytes(ifa->ifa_netmask, family), n);
}

static uint32_t interface_mtu(const char *name)
{
	struct ifreq req = {0};
	uint32_t mtu = MTU_DEFAULT;
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0) {
		return mtu;
	}
	strncpy(req.ifr_name, name, sizeof req.ifr_name - 1);
	if (ioctl(fd, SIOCGIFMTU, &req) == 0 && req.ifr_mtu > 0) {
		mtu = (uint32_t)req.ifr_mtu;
	}
	(void)close(fd); /* nothing was written */
	return mtu;
}

bool cn_udp_sock_probe(struct cn_transport *t)
{
	struct ifaddrs *list;
	int best = 0;

	if (getifaddrs(&list) != 0) {
		return t->state == CN_LINK_UP; /* cannot tell now: no change */
	}
	for (const struct ifaddrs *ifa = list; ifa != NULL; ifa = ifa->ifa_next) {
		int m = match(t, ifa);
		if (m > best) {
			best = m;
			t->ifindex = if_nametoindex(ifa->ifa_name);
			t->link_mtu = interface_mtu(ifa->ifa_name);
		}
	}
	freeifaddrs(list);
	return best > 0;
}

/** Puts a link-local address on our interface: its zone may be missing, or be the old index of an
 * interface that was created again. */
static void set_scope(const struct cn_transport *t, struct sockaddr_storage *a)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)a;

	if (a->ss_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr)) {
		in6->sin6_scope_id = t->ifindex;
	}
}

void cn_udp_sock_scope(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		set_scope(t, &t->peers[i].addr);
	}
}

/* Sockets. */

static int set_int(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof value) == 0 ? 0 : -errno;
}

/** Asks for a buffer, beyond the limit if we may; returns what was granted [bytes]. */
static uint32_t set_buffer(int fd, int name, int force_name, uint32_t want)
{
	int granted = 0;
	socklen_t len = sizeof granted;

	if (set_int(fd, SOL_SOCKET, force_name, (int)want) != 0) {
		(void)set_int(fd, SOL_SOCKET, name, (int)want); /* the grant below tells */
	}
	(void)getsockopt(fd, SOL_SOCKET, name, &granted, &len); /* 0 on failure */
	return granted > 0 ? (uint32_t)granted : 0;
}

/** A bound socket; port 0: any. @return descriptor, -errno */
static int bound_socket(struct cn_transport *t, const struct cn_addr *at, bool reuse)
{
	struct sockaddr_storage ss;
	socklen_t len = cn_udp_sock_addr(at, &ss);
	uint32_t want = t->conf.rcvbuf != 0 ? t->conf.rcvbuf : CN_UDP_BUF_DEFAULT;
	int fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int rc = 0;

	if (fd < 0) {
		return -errno;
	}
	set_scope(t, &ss);
	if (ss.ss_family == AF_INET6) {
		rc = set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
	}
	if (rc == 0 && t->conf.dscp != 0) { /* before SO_PRIORITY, which IP_TOS overwrites */
		rc = ss.ss_family == AF_INET6
			     ? set_int(fd, IPPROTO_IPV6, IPV6_TCLASS, t->conf.dscp << 2)
			     : set_int(fd, IPPROTO_IP, IP_TOS, t->conf.dscp << 2);
	}
	if (rc == 0 && reuse) {
		rc = set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	}
	if (rc == 0 && bind(fd, (const struct sockaddr *)&ss, len) != 0) {
		rc = -errno;
	}
	if (rc != 0) {
		(void)close(fd); /* never used */
		return rc;
	}
	t->rcvbuf = set_buffer(fd, SO_RCVBUF, SO_RCVBUFFORCE, want);
	(void)set_int(fd, SOL_SOCKET, SO_PRIORITY, 6); /* local queueing only; may not be allowed */
	return fd;
}

void cn_udp_sock_room(struct cn_transport *t)
{
	uint32_t want = (t->conf.rcvbuf != 0 ? t->conf.rcvbuf : CN_UDP_BUF_DEFAULT) +
			t->n_peers * NEIGH_QUEUE;

	for (uint32_t i = 0; i < CN_UDP_FD_N; i++) {
		if (t->fd[i] >= 0) {
			/* Whatever is granted has to do. */
			(void)set_buffer(t->fd[i], SO_SNDBUF, SO_SNDBUFFORCE, want);
		}
	}
}

void cn_udp_sock_measure(struct cn_transport *t)
{
	uint32_t want = t->conf.rcvbuf != 0 ? t->conf.rcvbuf : CN_UDP_BUF_DEFAULT;
	int fd = socket(t->conf.local.family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6,
		SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0) {
		t->rcvbuf = set_buffer(fd, SO_RCVBUF, SO_RCVBUFFORCE, want);
		t->sndbuf = set_buffer(fd, SO_SNDBUF, SO_SNDBUFFORCE, want);
		(void)close(fd); /* never used */
	}
}

/** Coalesced receiving, where the kernel has it. */
static void use_gro(struct cn_transport *t, int fd)
{
	t->gro = t->conf.offload && set_int(fd, IPPROTO_UDP, UDP_GRO, 1) == 0;
}

void cn_udp_sock_gso(struct cn_transport *t)
{
	int fd = t->fd[t->conf.form == CN_FORM_MULTICAST ? CN_UDP_FD_SEND : CN_UDP_FD_OWN];
	uint32_t headers = t->conf.local.family == CN_FAMILY_IPV4 ? 28 : 48;

	t->gso_max = 0;
	t->gso_at = CN_NEVER;
	if (t->conf.offload && set_int(fd, IPPROTO_UDP, UDP_SEGMENT, 0) == 0) {
		t->gso_max = CN_MIN(t->link_mtu, UINT16_MAX) - headers;
	}
}

static int join_group4(struct cn_transport *t, int recv_fd, int send_fd)
{
	struct ip_mreqn req = {.imr_ifindex = (int)t->ifindex};
	int rc = 0;

	memcpy(&req.imr_multiaddr, t->conf.group.bytes, 4);
	memcpy(&req.imr_address, t->conf.local.bytes, 4);
	if (t->conf.broadcast) {
		rc = set_int(recv_fd, SOL_SOCKET, SO_BROADCAST, 1);
		return rc != 0 ? rc : set_int(send_fd, SOL_SOCKET, SO_BROADCAST, 1);
	}
	if (setsockopt(recv_fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &req, sizeof req) != 0 ||
		setsockopt(send_fd, IPPROTO_IP, IP_MULTICAST_IF, &req, sizeof req) != 0) {
		return -errno;
	}
	rc = set_int(send_fd, IPPROTO_IP, IP_MULTICAST_TTL, t->conf.ttl);
	/* Several nodes on one host hear each other only through the loop. */
	return rc != 0 ? rc : set_int(send_fd, IPPROTO_IP, IP_MULTICAST_LOOP, t->conf.exact_bind);
}

static int join_group6(struct cn_transport *t, int recv_fd, int send_fd)
{
	struct ipv6_mreq req = {.ipv6mr_interface = t->ifindex};
	int rc;

	memcpy(&req.ipv6mr_multiaddr, t->conf.group.bytes, 16);
	if (setsockopt(recv_fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &req, sizeof req) != 0) {
		return -errno;
	}
	rc = set_int(send_fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, (int)t->ifindex);
	if (rc == 0) {
		rc = set_int(send_fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, t->conf.ttl);
	}
	return rc != 0 ? rc
		       : set_int(send_fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, t->conf.exact_bind);
}

/** The group's socket and the one everything leaves from, one port below. */
static int open_group(struct cn_transport *t)
{
	struct cn_addr at = t->conf.local;
	int fd;

	if (t->conf.group.family == CN_FAMILY_IPV6) {
		t->conf.group.scope = t->ifindex; /* a link-local one needs it */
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
	t->group.len = cn_udp_sock_addr(&t->conf.group, &t->group.addr);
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
		if (t->fd[i] >= 0) {
			(void)close(t->fd[i]); /* datagrams only: nothing to be flushed */
			t->fd[i] = -1;
		}
	}
	t->rx_n = 0;
	t->rx_at = 0;
	t->rx_off = 0;
}
