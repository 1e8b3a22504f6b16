/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Kernel UDP sockets; see socket.h.
 */
#include "dataplane/transport/socket.h"

#include "rings/process/cancel.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

/** Assumed if the interface does not say. */
#define MTU_DEFAULT 1500u
/** What the kernel charges a socket for a datagram of an Ethernet link [bytes]. */
#define SKB_ORDINARY 2368u

socklen_t cn_socket_address(const struct cn_addr *a, struct sockaddr_storage *ret)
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

struct cn_addr cn_socket_source(const struct sockaddr_storage *from)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)from;
	struct cn_addr a = {.port = ntohs(in->sin_port)}; /* at the same place in both families */

	if (from->ss_family == AF_INET) {
		a.family = CN_FAMILY_IPV4;
		memcpy(a.bytes, &in->sin_addr, sizeof in->sin_addr);
	} else {
		a.family = CN_FAMILY_IPV6;
		memcpy(a.bytes, &((const struct sockaddr_in6 *)from)->sin6_addr, sizeof a.bytes);
	}
	return a;
}

void cn_socket_scope(struct sockaddr_storage *a, unsigned ifindex)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)a;

	if (a->ss_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr)) {
		in6->sin6_scope_id = ifindex;
	}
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

/** How well an interface suits an own address. */
enum match {
	MATCH_NONE,
	MATCH_LOOPBACK, /**< all of 127.0.0.0/8 is ours without being listed */
	MATCH_ADDRESS,
	MATCH_INDEX, /**< link-local, and the zone's index: a number, or a renamed interface */
	MATCH_NAME   /**< link-local, and its home */
};

/** Several interfaces may have the same link-local address, each for its own link. */
static enum match match_link_local(
	const struct cn_addr *local, const char *zone, const char *home, const struct ifaddrs *ifa)
{
	if (strcmp(ifa->ifa_name, zone[0] != '\0' ? zone : home) == 0) {
		return MATCH_NAME;
	}
	if (scope_of(ifa->ifa_addr) == local->scope) {
		return MATCH_INDEX;
	}
	if (strcmp(ifa->ifa_name, home) == 0 && local->scope != 0) {
		return MATCH_ADDRESS; /* the zone was a number, or an alternative name */
	}
	return zone[0] == '\0' && local->scope == 0 ? MATCH_ADDRESS : MATCH_NONE;
}

static enum match match(
	const struct cn_addr *local, const char *zone, const char *home, const struct ifaddrs *ifa)
{
	uint8_t family = local->family;
	size_t n = family == CN_FAMILY_IPV4 ? 4 : 16;
	const uint8_t *own = local->bytes;

	if (ifa->ifa_addr == NULL || ifa->ifa_netmask == NULL || (ifa->ifa_flags & IFF_UP) == 0 ||
		ifa->ifa_addr->sa_family != (family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6)) {
		return MATCH_NONE;
	}
	if (memcmp(addr_bytes(ifa->ifa_addr, family), own, n) == 0) {
		return cn_socket_is_link_local(local) ? match_link_local(local, zone, home, ifa)
						      : MATCH_ADDRESS;
	}
	if ((ifa->ifa_flags & IFF_LOOPBACK) != 0 &&
		same_network(addr_bytes(ifa->ifa_addr, family), own,
			addr_bytes(ifa->ifa_netmask, family), n)) {
		return MATCH_LOOPBACK;
	}
	return MATCH_NONE;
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

int cn_socket_find(
	const struct cn_addr *local, const char *zone, struct cn_socket_interface *interface)
{
	struct ifaddrs *list;
	const struct ifaddrs *found = NULL;
	enum match best = MATCH_NONE;

	if (getifaddrs(&list) != 0) {
		return -EAGAIN;
	}
	for (const struct ifaddrs *ifa = list; ifa != NULL; ifa = ifa->ifa_next) {
		enum match m = match(local, zone, interface->home, ifa);

		if (m > best) {
			best = m;
			found = ifa;
		}
	}
	if (found != NULL) {
		interface->index = if_nametoindex(found->ifa_name);
		interface->mtu = interface_mtu(found->ifa_name);
		if (interface->home[0] == '\0' || best > MATCH_ADDRESS) {
			(void)snprintf(
				interface->home, sizeof interface->home, "%s", found->ifa_name);
		}
		interface->is_away = cn_socket_is_link_local(local) &&
				     strcmp(interface->home, found->ifa_name) != 0;
	}
	freeifaddrs(list);
	return found != NULL ? 0 : -ENOENT;
}

/* Sockets. */

int cn_socket_option(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof value) == 0 ? 0 : -errno;
}

/** Asks for a buffer, beyond the limit if we may; returns what was granted [bytes]. */
static uint32_t set_buffer(int fd, int name, int force_name, uint32_t want)
{
	int granted = 0;
	socklen_t len = sizeof granted;

	if (cn_socket_option(fd, SOL_SOCKET, force_name, (int)want) != 0) {
		(void)cn_socket_option(fd, SOL_SOCKET, name, (int)want); /* the grant below tells */
	}
	(void)getsockopt(fd, SOL_SOCKET, name, &granted, &len); /* 0 on failure */
	return granted > 0 ? (uint32_t)granted : 0;
}

int cn_socket_bind(const struct cn_addr *at, unsigned ifindex, uint8_t dscp, bool reuse)
{
	struct sockaddr_storage ss;
	socklen_t len = cn_socket_address(at, &ss);
	int fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int rc = 0;

	if (fd < 0) {
		return -errno;
	}
	cn_socket_scope(&ss, ifindex);
	if (ss.ss_family == AF_INET6) {
		rc = cn_socket_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
	}
	if (rc == 0 && dscp != 0) { /* before SO_PRIORITY, which IP_TOS overwrites */
		rc = ss.ss_family == AF_INET6
			     ? cn_socket_option(fd, IPPROTO_IPV6, IPV6_TCLASS, dscp << 2)
			     : cn_socket_option(fd, IPPROTO_IP, IP_TOS, dscp << 2);
	}
	if (rc == 0 && reuse) {
		rc = cn_socket_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	}
	if (rc == 0 && bind(fd, (const struct sockaddr *)&ss, len) != 0) {
		rc = -errno;
	}
	if (rc != 0) {
		(void)close(fd); /* never used */
		return rc;
	}
	/* Local queueing only; it may not be allowed. */
	(void)cn_socket_option(fd, SOL_SOCKET, SO_PRIORITY, 6);
	return fd;
}

uint32_t cn_socket_receive_buffer(int fd, uint32_t want)
{
	return set_buffer(fd, SO_RCVBUF, SO_RCVBUFFORCE, want);
}

uint32_t cn_socket_send_buffer(int fd, uint32_t want, uint32_t n_peers)
{
	return set_buffer(
		fd, SO_SNDBUF, SO_SNDBUFFORCE, want + n_peers * CN_SOCKET_NEIGHBOUR_QUEUE);
}

struct cn_socket_buffers cn_socket_measure(enum cn_family family, uint32_t want)
{
	struct cn_socket_buffers granted = {0};
	int fd =
		socket(family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0) {
		granted.receive = cn_socket_receive_buffer(fd, want);
		granted.send = cn_socket_send_buffer(fd, want, 0);
		(void)close(fd); /* never used */
	}
	return granted;
}

/* The receive buffer limits the window; with a small send buffer, bursts wait for the link. */
void cn_socket_remark(
	struct cn_socket_buffers granted, uint32_t want, char *errbuf, uint32_t errlen)
{
	if (granted.receive < want) {
		(void)snprintf(errbuf, errlen,
			"the kernel grants a receive buffer of %u bytes instead of %u, which "
			"limits the window: set net.core.rmem_max to %u%s",
			granted.receive / 2, want, want,
			granted.send < want ? ", and net.core.wmem_max too" : "");
	} else if (granted.send < want) {
		(void)snprintf(errbuf, errlen,
			"the kernel grants a send buffer of %u bytes instead of %u, which delays "
			"bursts: set net.core.wmem_max to %u",
			granted.send / 2, want, want);
	}
}

uint32_t cn_socket_capacity(uint32_t rcvbuf, uint32_t len)
{
	uint32_t cost = len + CN_SOCKET_SKB_OVERHEAD <= SKB_ORDINARY
				? SKB_ORDINARY
				: CN_ALIGN_UP(len + CN_SOCKET_SKB_OVERHEAD, 4096u);

	return CN_MAX(rcvbuf / cost, 1u);
}

/* Segmentation offload. */

void cn_socket_segment(struct msghdr *h, char *control, uint16_t segment)
{
	struct cmsghdr *c;

	h->msg_control = control;
	h->msg_controllen = CN_SOCKET_SEGMENT_SPACE;
	c = CMSG_FIRSTHDR(h);
	c->cmsg_level = IPPROTO_UDP;
	c->cmsg_type = UDP_SEGMENT;
	c->cmsg_len = CMSG_LEN(sizeof segment);
	memcpy(CMSG_DATA(c), &segment, sizeof segment);
}

bool cn_socket_may_blame_offload(int error)
{
	/* A device refuses with EIO, a narrow path with EINVAL or EMSGSIZE, a filter with EPERM. */
	return error != ENETUNREACH && error != EHOSTUNREACH && error != ENETDOWN &&
	       error != EHOSTDOWN;
}

uint32_t cn_socket_segment_of(struct mmsghdr *m)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(&m->msg_hdr); c != NULL;
		c = CMSG_NXTHDR(&m->msg_hdr, c)) {
		if (c->cmsg_level == IPPROTO_UDP && c->cmsg_type == UDP_GRO) {
			int size;
			memcpy(&size, CMSG_DATA(c), sizeof size);
			return size > 0 ? (uint32_t)size : m->msg_len;
		}
	}
	return m->msg_len;
}

/*
 * Sending and receiving. A single datagram is usually latency-critical, so it takes the system call
 * for which the kernel copies the least. The calls are libc's, since a preloaded socket library
 * need not replace syscall(). They are cancellation points, so cancellation is deferred: an
 * embedded node whose step ended halfway could be neither polled nor closed.
 */

/** @return the result of a call for one message, as sendmmsg() and recvmmsg() give it. */
static int one_message(struct mmsghdr *m, long len)
{
	if (len < 0) {
		return -1;
	}
	m->msg_len = (uint32_t)len;
	return 1;
}

static int send_messages(int fd, struct mmsghdr *m, uint32_t n)
{
	const struct msghdr *h = &m->msg_hdr;

	if (n != 1 || h->msg_iovlen != 1 || h->msg_controllen != 0) {
		return sendmmsg(fd, m, n, MSG_DONTWAIT);
	}
	return one_message(m, sendto(fd, h->msg_iov->iov_base, h->msg_iov->iov_len, MSG_DONTWAIT,
				      h->msg_name, h->msg_namelen));
}

static int receive_messages(int fd, struct mmsghdr *m, uint32_t n)
{
	struct msghdr *h = &m->msg_hdr;
	long room = (long)h->msg_iov->iov_len;
	long len;

	if (n != 1) {
		return recvmmsg(fd, m, n, MSG_DONTWAIT, NULL);
	}
	if (h->msg_controllen != 0) {
		return one_message(m, recvmsg(fd, h, MSG_DONTWAIT));
	}
	len = recvfrom(fd, h->msg_iov->iov_base, (size_t)room, MSG_DONTWAIT | MSG_TRUNC,
		h->msg_name, &h->msg_namelen);
	h->msg_flags = len > room ? MSG_TRUNC : 0;
	return one_message(m, CN_MIN(len, room));
}

int cn_socket_send(int fd, struct mmsghdr *m, uint32_t n)
{
	int before = cn_cancel_off();
	int rc = send_messages(fd, m, n);

	cn_cancel_on(before);
	return rc;
}

int cn_socket_receive(int fd, struct mmsghdr *m, uint32_t n)
{
	int before = cn_cancel_off();
	int rc = receive_messages(fd, m, n);

	cn_cancel_on(before);
	return rc;
}
