/* SPDX-License-Identifier: BSD-3-Clause */
/* A replica's sockets for clients; see listener.h. */
#include "ipc-shm/lib/coronet/service/listener.h"

#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

/** Sockets that one poll handles. */
#define BATCH 64
/** Handshakes that one poll moves on; each takes as long as dozens of requests. */
#define HANDSHAKES_MAX 2u

struct connection {
	struct cn_service_connection base;
	struct cn_tls tls;
	uint32_t events; /**< that epoll watches */
};

static int epoll_of(const struct connection *c)
{
	return ((const struct cn_service_listener *)c->base.server->host.env)->epoll_fd;
}

static bool watch(int epoll_fd, int op, int fd, uint32_t events, struct connection *c)
{
	return epoll_ctl(epoll_fd, op, fd,
		       &(struct epoll_event){.events = events, .data.ptr = c}) == 0;
}

/* The server's host. */

static void host_transmit(struct cn_service_connection *base)
{
	struct connection *c = (struct connection *)base;
	uint32_t events;

	cn_tls_send(&c->tls, &base->output);
	events = (cn_server_wants_input(base) ? EPOLLIN | EPOLLRDHUP : 0) |
		 (c->tls.is_blocked || c->tls.error != CS_OK ? EPOLLOUT : 0);
	if (events != c->events && watch(epoll_of(c), EPOLL_CTL_MOD, c->tls.fd, events, c)) {
		c->events = events;
	}
	/* A close with unread input would reset the connection, and destroy the GOODBYE. */
	if (base->phase == CN_CONNECTION_CLOSING && base->output.len == 0) {
		cn_tls_shut_down(&c->tls); /* or else the timeout closes it */
	}
}

static void host_close(struct cn_service_connection *base)
{
	struct connection *c = (struct connection *)base;

	/* A child of fork() would keep the socket in the set. */
	(void)watch(epoll_of(c), EPOLL_CTL_DEL, c->tls.fd, 0, NULL);
	cn_tls_close(&c->tls);
	free(c);
}

static cn_ns host_clock(void *env)
{
	(void)env;
	return cn_clock_now();
}

/* Polling. */

static void accept_one(struct cn_service_listener *l, cn_ns now)
{
	struct connection *c = calloc(1, sizeof *c);
	const int fd = c != NULL ? accept4(l->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC) : -1;

	if (fd < 0) {
		/* Without descriptors or memory, the port stays readable. */
		if (errno != EAGAIN && errno != ECONNABORTED &&
			watch(l->epoll_fd, EPOLL_CTL_MOD, l->fd, 0, NULL)) {
			l->paused_until = now + l->server.host.limits.sweep;
		}
		free(c);
		return;
	}
	cn_tls_open(&c->tls, fd, &l->keys, true);
	cn_server_accept(&l->server, &c->base);
	c->events = EPOLLIN | EPOLLRDHUP;
	if (c->tls.error != CS_OK || !watch(l->epoll_fd, EPOLL_CTL_ADD, fd, c->events, c)) {
		cn_server_drop(&c->base, true);
	}
}

static void receive(struct connection *c, uint32_t events)
{
	const size_t len = c->base.input.len;

	if (cn_server_wants_input(&c->base)) {
		cn_tls_receive(&c->tls, &c->base.input);
	}
	c->base.read_only = c->tls.is_read_only;
	if (c->base.input.len == len &&
		(c->tls.error != CS_OK || (events & (EPOLLERR | EPOLLHUP)))) {
		cn_server_drop(&c->base, c->tls.error == CS_ERR_SECURITY);
	} else {
		cn_server_notify(&c->base, c->base.input.len != len);
	}
}

size_t cn_service_listener_poll(struct cn_service_listener *l, cn_ns now)
{
	struct epoll_event events[BATCH];
	const int n = l->epoll_fd >= 0 ? epoll_wait(l->epoll_fd, events, BATCH, 0) : 0;
	unsigned n_handshakes = 0;
	bool has_caller = false;

	if (l->paused_until != 0 && now >= l->paused_until &&
		watch(l->epoll_fd, EPOLL_CTL_MOD, l->fd, EPOLLIN, NULL)) {
		l->paused_until = 0;
	}
	for (int i = 0; i < n; i++) {
		struct connection *c = events[i].data.ptr;

		if (c == NULL) {
			has_caller = true;
		} else if (c->tls.ssl != NULL && !c->tls.has_sent &&
			   (events[i].events & EPOLLRDHUP)) {
			/* When thousands fail over at once, many give up in the port's backlog. */
			cn_server_drop(&c->base, false);
		} else if (c->tls.ssl == NULL || c->tls.is_secure ||
			   n_handshakes++ < HANDSHAKES_MAX) {
			receive(c, events[i].events);
		}
	}
	/* This comes last, since it may close a connection of the batch. */
	if (has_caller && n_handshakes <= HANDSHAKES_MAX) {
		accept_one(l, now);
	}
	return n > 0 ? (size_t)n : 0;
}

/* Opening. */

static cs_error_t read_keys(struct cn_service_listener *l, const struct cn_replica_base *r)
{
	const struct coronet_replica_config *c = &r->config;
	struct cn_group *g = r->group;

	if ((c->key_file != NULL &&
		    !cn_service_keys_read(c->key_file, &l->keys.full, g->why, sizeof g->why)) ||
		(c->read_key_file != NULL && !cn_service_keys_read(c->read_key_file,
						     &l->keys.read_only, g->why, sizeof g->why))) {
		return CS_ERR_ACCESS;
	}
	for (unsigned i = 0; i < l->keys.full.n; i++) {
		if (cn_service_keys_find(&l->keys.read_only, l->keys.full.at[i].identity) != NULL) {
			return cn_replica_refuse(g, CS_ERR_INVALID_PARAM,
				"`key_file` and `read_key_file` hold the same key.");
		}
	}
	return CS_OK;
}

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

static cs_error_t open_port(struct cn_service_listener *l, const char *address, struct cn_group *g)
{
	struct addrinfo *list;

	if (cn_tls_resolve(address, &list, g->why, sizeof g->why) != CS_OK) {
		return CS_ERR_INVALID_PARAM;
	}
	/* The wildcard of IPv6 covers IPv4 too, so it is tried first. */
	for (int pass = address[0] == ':' ? 0 : 1; pass < 2; pass++) {
		for (const struct addrinfo *a = list;
			a != NULL && l->fd < 0 && l->fd != -EADDRINUSE; a = a->ai_next) {
			l->fd = pass == 1 || a->ai_family == AF_INET6 ? listen_at(a) : l->fd;
		}
	}
	freeaddrinfo(list);
	if (l->fd < 0) {
		errno = -l->fd;
		return cn_replica_refuse(g, l->fd == -EADDRINUSE ? CS_ERR_BUSY : CS_ERR_ACCESS,
			"The replica cannot listen on %s: %m.", address);
	}
	l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	return l->epoll_fd >= 0 && watch(l->epoll_fd, EPOLL_CTL_ADD, l->fd, EPOLLIN, NULL)
		       ? CS_OK
		       : cn_replica_refuse(
				 g, CS_ERR_NO_RESOURCES, "The replica gets no epoll set: %m.");
}

/** Clients leave a quarter of the process's descriptors to the log and the program. */
static struct cn_server_limits own_limits(void)
{
	struct cn_server_limits limits = CN_SERVER_LIMITS;
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		limits.clients = (uint32_t)CN_MIN(limits.clients, files.rlim_cur / 8 * 5);
		limits.unwelcome = (uint32_t)CN_MIN(limits.unwelcome, files.rlim_cur / 8 + 1);
	}
	return limits;
}

cs_error_t cn_service_listener_open(struct cn_replica_base *r, struct cn_durable *protocol,
	const char *name, struct cn_service_listener **ret)
{
	const struct cn_server_limits limits = own_limits();
	struct cn_service_listener *l = calloc(1, sizeof *l + limits.recent);
	cs_error_t err;

	*ret = l;
	if (l == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	l->epoll_fd = l->fd = -1;
	cn_server_init(&l->server, protocol,
		&(struct cn_server_host){.limits = limits,
			.name = name,
			.transmit = host_transmit,
			.close = host_close,
			.env = l,
			.clock = host_clock},
		l->recent);
	err = read_keys(l, r);
	return err == CS_OK && r->config.listen != NULL ? open_port(l, r->config.listen, r->group)
							: err;
}

void cn_service_listener_close(struct cn_service_listener *l)
{
	if (l == NULL) {
		return;
	}
	cn_descriptor_close(&l->fd);
	cn_server_fini(&l->server);
	cn_descriptor_close(&l->epoll_fd);
	explicit_bzero(&l->keys, sizeof l->keys);
	free(l);
}
