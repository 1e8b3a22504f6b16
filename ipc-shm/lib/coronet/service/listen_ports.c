/* SPDX-License-Identifier: BSD-3-Clause */
/* Binds the addresses of `listen`; see listen_ports.h. */
#include "ipc-shm/lib/coronet/service/listen_ports.h"

#include "ipc-shm/lib/coronet/service/tls.h"
#include "rings/base/descriptor.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

/** @return the listening socket, or -errno */
static int listen_at(const struct addrinfo *a)
{
	const int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int rc;

	if (fd < 0) {
		return -errno;
	}
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int)); /* not for IPv4 */
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
		bind(fd, a->ai_addr, a->ai_addrlen) == 0 && listen(fd, SOMAXCONN) == 0) {
		return fd;
	}
	rc = -errno;
	(void)close(fd); /* nothing to flush */
	return rc;
}

static bool is_loopback(const struct addrinfo *a)
{
	const void *address = a->ai_addr;

	return a->ai_family == AF_INET6
		       ? IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)address)->sin6_addr)
		       : ntohl(((const struct sockaddr_in *)address)->sin_addr.s_addr) >> 24 ==
				 IN_LOOPBACKNET;
}

/** @return whether the host part says by itself that it is loopback */
static bool names_loopback(const char *address)
{
	return address[0] == '[' || strncmp(address, "127.", 4) == 0 ||
	       strstr(address, "localhost") != NULL;
}

/** /etc/hosts may list an address twice. */
static bool is_repeated(const struct addrinfo *list, const struct addrinfo *a)
{
	for (; list != a; list = list->ai_next) {
		if (list->ai_addrlen == a->ai_addrlen &&
			memcmp(list->ai_addr, a->ai_addr, a->ai_addrlen) == 0) {
			return true;
		}
	}
	return false;
}

/**
 * @param family of the addresses to take, or AF_UNSPEC
 * @return 0, or the -errno of the last address that has failed. Only EADDRINUSE ends the walk,
 *   since a name may have addresses of other hosts, or of a family that this one lacks
 */
static int listen_at_all(const struct addrinfo *list, int family, struct cn_listen_ports *ports)
{
	int rc = 0;

	for (const struct addrinfo *a = list;
		a != NULL && rc != -EADDRINUSE && ports->n < CN_LISTEN_PORTS_MAX; a = a->ai_next) {
		int fd;

		if ((family != AF_UNSPEC && a->ai_family != family) || is_repeated(list, a)) {
			continue;
		}
		fd = listen_at(a);
		rc = fd < 0 ? fd : rc;
		if (fd >= 0) {
			ports->fds[ports->n++] = fd;
			ports->is_loopback_by_name &= is_loopback(a);
		}
	}
	return rc;
}

cs_error_t cn_listen_ports_open(
	const char *address, struct cn_listen_ports *ret, char *why, size_t why_len)
{
	struct addrinfo *list;
	int rc = 0;

	*ret = (struct cn_listen_ports){.is_loopback_by_name = !names_loopback(address)};
	if (cn_tls_resolve(address, &list, why, why_len) != CS_OK) {
		return CS_ERR_INVALID_PARAM;
	}
	/* The wildcard of IPv6 covers IPv4 too, so it is tried first. */
	if (address[0] == ':') {
		rc = listen_at_all(list, AF_INET6, ret);
	}
	if (ret->n == 0 && rc != -EADDRINUSE) {
		rc = listen_at_all(list, AF_UNSPEC, ret);
	}
	freeaddrinfo(list);
	if (ret->n != 0 && rc != -EADDRINUSE) {
		return CS_OK;
	}
	errno = -rc;
	(void)snprintf(why, why_len, "The replica cannot listen on %s: %m.", address);
	return rc == -EADDRINUSE ? CS_ERR_BUSY : CS_ERR_ACCESS;
}

void cn_listen_ports_close(struct cn_listen_ports *ports)
{
	while (ports->n != 0) {
		cn_descriptor_close(&ports->fds[--ports->n]);
	}
}
