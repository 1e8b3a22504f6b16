/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parses ADDRESS:PORT and listens there; see listener.h. No name is ever looked up.
 */
#include "apps/coronet/serve/listener.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/** getaddrinfo() would take a sign, and wrap around above 65535. */
static bool is_port(const char *text)
{
	size_t digits = strspn(text, "0123456789");

	return digits != 0 && text[digits] == '\0' && strtoul(text, NULL, 10) <= UINT16_MAX;
}

/** @return to be freed with freeaddrinfo(); NULL: the text is malformed */
static struct addrinfo *parse(const char *text)
{
	const char *colon = strrchr(text, ':');
	struct addrinfo hints = {.ai_family = AF_INET,
		.ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	struct addrinfo *found = NULL;
	char host[NI_MAXHOST];

	if (colon == NULL || colon == text || !is_port(colon + 1)) {
		return NULL;
	}
	if (text[0] == '[' && colon[-1] == ']') {
		hints.ai_family = AF_INET6;
		(void)snprintf(host, sizeof host, "%.*s", (int)(colon - text - 2), text + 1);
	} else {
		(void)snprintf(host, sizeof host, "%.*s", (int)(colon - text), text);
	}
	if (getaddrinfo(strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, colon + 1, &hints,
		    &found) != 0) {
		return NULL;
	}
	return found;
}

/** @return the socket; -errno */
static int listen_at(const struct addrinfo *a)
{
	int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int on = 1;
	int rc;

	if (fd < 0) {
		return -errno;
	}
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
		bind(fd, a->ai_addr, a->ai_addrlen) == 0 && listen(fd, SOMAXCONN) == 0) {
		return fd;
	}
	rc = -errno;
	(void)close(fd);
	return rc;
}

static struct cn_listener describe(int fd)
{
	struct cn_listener l = {.fd = fd};
	union address a = {0};
	socklen_t len = sizeof a;
	char host[NI_MAXHOST] = "?";
	char port[sizeof "65535"] = "?";
	bool is_v6;

	(void)getsockname(fd, &a.any, &len); /* it cannot fail for a socket that is bound */
	(void)getnameinfo(
		&a.any, len, host, sizeof host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV);
	is_v6 = a.any.sa_family == AF_INET6;
	l.is_loopback = is_v6 ? IN6_IS_ADDR_LOOPBACK(&a.v6.sin6_addr)
			      : ntohl(a.v4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
	(void)snprintf(
		l.url, sizeof l.url, is_v6 ? "http://[%s]:%s/" : "http://%s:%s/", host, port);
	return l;
}

int cn_listener_open(const char *text, struct cn_listener *ret, char *errbuf, size_t errlen)
{
	struct addrinfo *address = parse(text);
	int fd;

	if (address == NULL) {
		(void)snprintf(errbuf, errlen,
			"--listen %s: expected a numeric address and a port up to 65535, such "
			"as " CN_LISTENER_DEFAULT " or [::1]:9405",
			text);
		return -EINVAL;
	}
	fd = listen_at(address);
	freeaddrinfo(address);
	if (fd < 0) {
		(void)snprintf(errbuf, errlen,
			"cannot listen on %s: %s. Choose another address or port with --listen.",
			text, strerrordesc_np(-fd));
		return fd;
	}
	*ret = describe(fd);
	return 0;
}
