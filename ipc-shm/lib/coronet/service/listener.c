/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica's sockets for clients; see listener.h. The server decides when there is time for
 * handshakes. Until then epoll reports a port or a new connection only once, so that a crowd of
 * them does not hide the clients that are being served.
 */
#include "ipc-shm/lib/coronet/service/listener.h"

#include "ipc-shm/lib/coronet/service/listen_clients.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

/** Sockets that one poll handles: the least, and one more for each such time since the last. */
#define BATCH_MIN   64u
#define BATCH_MAX   1024u
#define SOCKET_TIME CN_US(20)
/** A replica without connections asks for the first so often, and after each sleep. */
#define ACCEPT_INTERVAL CN_MS(1)

#define READABLE (EPOLLIN | EPOLLRDHUP)
/** How a balancer's health check begins. No TLS record and no frame does. */
#define PROBE "GET /ready "

struct connection {
	struct cn_service_connection base;
	struct cn_tls tls;
	enum { AWAITS_FIRST_BYTES, SHAKES_HANDS, OPEN } stage;
	uint32_t events;      /**< that epoll watches; in `handshakes`, that it has reported */
	struct cn_list ready; /**< in `handshakes` */
};

static struct cn_service_listener *listener_of(const struct connection *c)
{
	return c->base.server->host.env;
}

static bool watch(struct connection *c, int op, uint32_t events)
{
	c->events = events;
	return epoll_ctl(listener_of(c)->epoll_fd, op, c->tls.fd,
		       &(struct epoll_event){.events = events, .data.u64 = (uintptr_t)c}) == 0;
}

/** A port's event has its number, which is no address of a connection. */
static bool watch_port(const struct cn_service_listener *l, int op, unsigned i)
{
	return epoll_ctl(l->epoll_fd, op, l->ports.fds[i],
		       &(struct epoll_event){.events = EPOLLIN | EPOLLONESHOT, .data.u64 = i}) == 0;
}

/* Connections that are open. */

static void host_transmit(struct cn_service_connection *base)
{
	struct connection *c = (struct connection *)base;
	const uint32_t watched = c->events;
	uint32_t events;

	if (c->stage != OPEN) {
		return;
	}
	cn_tls_send(&c->tls, &base->output);
	/* A close with unread input would reset the connection, and destroy the GOODBYE. */
	if (base->phase == CN_CONNECTION_CLOSING && base->output.len == 0 && !base->lingers) {
		cn_tls_shut_down(&c->tls); /* or else the timeout closes it */
	}
	events = (cn_server_wants_input(base) && !base->lingers ? READABLE : 0) |
		 (c->tls.is_blocked || c->tls.error != CS_OK ? EPOLLOUT : 0);
	if (events != watched && !watch(c, EPOLL_CTL_MOD, events)) {
		c->events = watched;
	}
}

static void host_close(struct cn_service_connection *base)
{
	struct connection *c = (struct connection *)base;

	/* A child of fork() would keep the socket in the set. */
	(void)watch(c, EPOLL_CTL_DEL, 0);
	cn_list_del(&c->ready);
	cn_tls_close(&c->tls);
	free(c);
}

static cn_ns host_clock(void *env)
{
	(void)env;
	return cn_clock_now();
}

static void host_refused(struct cn_service_connection *base, enum cn_service_goodbye why)
{
	const struct connection *c = (struct connection *)base;
	char cause[CN_REFUSAL_TEXT_MAX];

	cn_listen_client_cause(&c->tls, why, cause, sizeof cause);
	cn_refusals_note(&listener_of(c)->refusals, base->address, cause,
		cn_clock_read(CLOCK_REALTIME) / CN_SEC(1));
}

static bool host_send_page(void *env, const struct cn_session_page *page, size_t len)
{
	const struct cn_service_listener *l = env;

	return cn_replica_send_parts(l->group, CN_SESSION_LIST_KIND, CORONET_AGREED,
		(struct cn_replica_part[]){{page, len}, {NULL, 0}});
}

/** @return false if the connection is gone */
static bool receive(struct connection *c, uint32_t events)
{
	const size_t len = c->base.input.len;

	if (cn_server_wants_input(&c->base)) {
		cn_tls_receive(&c->tls, &c->base.input);
	}
	if (c->base.input.len == len &&
		(c->tls.error != CS_OK || (events & (EPOLLERR | EPOLLHUP)))) {
		cn_server_drop(&c->base, c->tls.error == CS_ERR_SECURITY);
		return false;
	}
	cn_server_notify(&c->base, c->base.input.len != len);
	return true;
}

/* New connections. */

/** Answers a health check in HTTP, which needs no key. @return false if it is none */
static bool answer_probe(struct connection *c)
{
	char request[2048];
	const char *answer;

	if (recv(c->tls.fd, request, sizeof PROBE - 1, MSG_PEEK) != sizeof PROBE - 1 ||
		memcmp(request, PROBE, sizeof PROBE - 1) != 0) {
		return false;
	}
	answer = cn_server_probe(c->base.server)
			 ? "HTTP/1.0 200 OK\r\nContent-Length: 6\r\n\r\nready\n"
			 : "HTTP/1.0 503 Service Unavailable\r\nContent-Length: 10\r\n\r\nnot "
			   "ready\n";
	/* Unread input would reset the connection. If either call fails, the check does. */
	(void)recv(c->tls.fd, request, sizeof request, 0);
	(void)send(c->tls.fd, answer, strlen(answer), MSG_NOSIGNAL);
	return true;
}

static void note_expiry(struct cn_service_listener *l, const struct cn_tls *t)
{
	if (t->peer.expires_at != 0 &&
		(l->next_expiry == 0 || t->peer.expires_at < l->next_expiry)) {
		l->next_expiry = t->peer.expires_at;
	}
}

static void step_handshake(struct connection *c, uint32_t events)
{
	/* When thousands fail over at once, many give up in the port's backlog. */
	if (c->stage == AWAITS_FIRST_BYTES &&
		(answer_probe(c) || (c->tls.ssl != NULL && (events & EPOLLRDHUP)))) {
		cn_server_drop(&c->base, false);
		return;
	}
	if (!receive(c, events)) {
		return;
	}
	c->stage = c->tls.ssl == NULL || c->tls.is_secure ? OPEN : SHAKES_HANDS;
	if (c->stage == OPEN) {
		cn_listen_client_identify(&c->tls, &c->base);
		note_expiry(listener_of(c), &c->tls);
	}
	/* The files may have changed since the handshake began. */
	if (cn_tls_has_lost_trust(&c->tls)) {
		cn_server_drop(&c->base, false);
		return;
	}
	if (!watch(c, EPOLL_CTL_MOD,
		    c->stage == OPEN
			    ? READABLE
			    : READABLE | EPOLLONESHOT | (c->tls.is_blocked ? EPOLLOUT : 0))) {
		cn_server_drop(&c->base, true);
	}
}

/** Leaves a port to epoll; or, since it stays readable without descriptors or memory, to a pause.
 */
static void rest_port(struct cn_service_listener *l, unsigned i, bool is_empty)
{
	l->callers &= ~(1u << i);
	if (!is_empty || !watch_port(l, EPOLL_CTL_MOD, i)) {
		l->paused |= 1u << i;
		l->paused_until = cn_clock_now() + l->server.host.limits.sweep;
	}
}

static void accept_one(struct cn_service_listener *l, unsigned i)
{
	struct connection *c = calloc(1, sizeof *c);
	struct pollfd socket = {-1, POLLIN | POLLRDHUP, 0};
	struct sockaddr_storage from;
	socklen_t from_len = sizeof from;

	if (c != NULL) {
		socket.fd = accept4(l->ports.fds[i], (struct sockaddr *)&from, &from_len,
			SOCK_NONBLOCK | SOCK_CLOEXEC);
	}
	if (socket.fd < 0) {
		rest_port(l, i, errno == EAGAIN || errno == ECONNABORTED);
		free(c);
		return;
	}
	cn_list_init(&c->ready);
	cn_tls_open(&c->tls, socket.fd, &l->keys.keys, NULL, (struct cn_tls_offer){0});
	cn_listen_client_address((struct sockaddr *)&from, from_len, c->base.address);
	cn_server_accept(&l->server, &c->base);
	if (c->tls.error != CS_OK || !watch(c, EPOLL_CTL_ADD, READABLE | EPOLLONESHOT)) {
		cn_server_drop(&c->base, true);
	} else if (poll(&socket, 1, 0) == 1) {
		/* Accepting faster than handshakes go would push the oldest of those out. */
		step_handshake(c, (uint32_t)socket.revents);
	}
}

_Static_assert(POLLRDHUP == EPOLLRDHUP && POLLERR == EPOLLERR && POLLHUP == EPOLLHUP,
	"step_handshake() takes the events of either");

/** Handshakes that have begun come before new ones. */
static bool host_shake_hands(void *env)
{
	struct cn_service_listener *l = env;

	if (!cn_list_empty(&l->handshakes)) {
		struct connection *c =
			CN_CONTAINER_OF(l->handshakes.next, struct connection, ready);

		cn_list_del(&c->ready);
		step_handshake(c, c->events);
	} else if (l->callers != 0) {
		do {
			l->last_port = (l->last_port + 1) % l->ports.n;
		} while (!(l->callers >> l->last_port & 1));
		accept_one(l, l->last_port);
	}
	return !cn_list_empty(&l->handshakes) || l->callers != 0;
}

static void report_handshakes(const struct cn_service_listener *l)
{
	const struct cn_listen_keys *k = &l->keys;
	const struct cn_certificates *c = &k->keys.certificates;
	enum cn_handshakes which = k->is_forbidden ? CN_HANDSHAKES_NONE : CN_HANDSHAKES_ALL;

	if (!k->is_forbidden && k->certificates_fail) {
		which = cn_certificates_may_work(c) || k->keys.full.n != 0 ? CN_HANDSHAKES_SOME
									   : CN_HANDSHAKES_NONE;
	}
	cn_durable_note_handshakes(l->server.replica, which,
		c->context != NULL ? (uint64_t)CN_MAX(c->validity.valid_until, 1) : 0);
}

/**
 * A connection ends with its key, its CA or its certificate's lifetime, since its holder could
 * otherwise write for ever. The session stays: a client that has the new files resumes it, and any
 * other is refused and logged.
 */
static void follow_files(struct cn_service_listener *l, cn_ns now)
{
	const unsigned changes = cn_listen_keys_refresh(&l->keys, now);
	const time_t date = time(NULL);

	if ((changes & CN_LISTEN_NEW_TRUST) || (l->next_expiry != 0 && date > l->next_expiry)) {
		l->next_expiry = 0;
		CN_LIST_FOREACH_SAFE (struct cn_service_connection, c, &l->server.all, all) {
			const struct cn_tls *t = &((struct connection *)c)->tls;

			if (cn_tls_has_lost_trust(t) ||
				(t->peer.expires_at != 0 && date > t->peer.expires_at)) {
				cn_server_drop(c, false);
			} else {
				note_expiry(l, t);
			}
		}
	}
	if (changes & CN_LISTEN_NEW_ACCESS) {
		cn_server_set_access(&l->server, &l->keys.access);
	}
}

size_t cn_service_listener_poll(struct cn_service_listener *l, cn_ns now)
{
	struct epoll_event events[BATCH_MAX];
	const int max = (int)CN_MIN(BATCH_MIN + (now - l->polled_at) / SOCKET_TIME, BATCH_MAX);
	int n;

	if (l->epoll_fd < 0 || (l->server.n_connections == 0 && now < l->poll_at)) {
		return 0;
	}
	n = epoll_wait(l->epoll_fd, events, max, 0);
	l->polled_at = now;
	l->poll_at = now + ACCEPT_INTERVAL;
	for (int i = 0; i < n; i++) {
		struct connection *c = events[i].data.ptr;

		if (events[i].data.u64 < CN_LISTEN_PORTS_MAX) {
			l->callers |= 1u << events[i].data.u64;
		} else if (c->stage == OPEN) {
			(void)receive(c, events[i].events);
		} else {
			cn_assert(cn_list_empty(&c->ready));
			c->events = events[i].events;
			cn_list_add_tail(&l->handshakes, &c->ready);
		}
	}
	return n > 0 ? (size_t)n : 0;
}

void cn_service_listener_tick(struct cn_service_listener *l, cn_ns now)
{
	follow_files(l, now);
	report_handshakes(l);
	cn_refusals_tick(&l->refusals, now);
	if (l->paused != 0 && now >= l->paused_until) {
		l->callers |= l->paused;
		l->paused = 0;
	}
	if (!cn_list_empty(&l->handshakes) || l->callers != 0) {
		cn_server_expect_handshakes(&l->server, now);
	}
}

void cn_service_listener_describe(
	const struct cn_service_listener *l, struct cn_durable_status *ret)
{
	/* A report has one warning. These can last for weeks, and must not hide a failed
	 * revocation. */
	const bool is_minor = ret->warning == CN_WARNING_CLOCK ||
			      ret->warning == CN_WARNING_FALLBACK ||
			      ret->warning == CN_WARNING_UNSTORED;
	const bool is_urgent = l->keys.access_fault[0] != '\0' ||
			       l->keys.certificate_fault[0] != '\0' || l->keys.is_forbidden;

	cn_server_describe(&l->server, &ret->service);
	/* A slow disk only costs time, so each of the following warnings takes precedence over
	 * it. */
	if (ret->warning != CN_WARNING_NONE && ret->warning != CN_WARNING_SLOW_DISK &&
		!(is_minor && is_urgent)) {
		return;
	}
	if (l->keys.access_fault[0] != '\0') {
		ret->warning = CN_WARNING_ACCESS_FILE;
		ret->service_fault = l->keys.access_fault;
	} else if (l->keys.certificate_fault[0] != '\0') {
		ret->warning = CN_WARNING_CERTIFICATE;
		ret->service_fault = l->keys.certificate_fault;
	} else if (l->keys.is_forbidden) {
		ret->warning = CN_WARNING_TLS;
		ret->service_fault = l->keys.prohibition;
	} else if (l->keys.key_fault[0] != '\0') {
		ret->warning = CN_WARNING_KEY_FILE;
		ret->service_fault = l->keys.key_fault;
	} else if (l->loopback[0] != '\0') {
		ret->warning = CN_WARNING_LOOPBACK;
		ret->service_fault = l->loopback;
	} else if (l->keys.expiry[0] != '\0') {
		ret->warning = CN_WARNING_EXPIRY;
		ret->service_fault = l->keys.expiry;
	}
}

/* Opening. */

static cs_error_t open_ports(struct cn_service_listener *l, const char *address, struct cn_group *g)
{
	const cs_error_t err = cn_listen_ports_open(address, &l->ports, g->why, sizeof g->why);
	bool is_watched;

	if (err != CS_OK) {
		return err;
	}
	if (l->ports.is_loopback_by_name) {
		(void)snprintf(l->loopback, sizeof l->loopback, "%s", address);
	}
	l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	is_watched = l->epoll_fd >= 0;
	for (unsigned i = 0; i < l->ports.n && is_watched; i++) {
		is_watched = watch_port(l, EPOLL_CTL_ADD, i);
	}
	return is_watched ? CS_OK
			  : cn_replica_refuse(
				    g, CS_ERR_NO_RESOURCES, "The replica gets no epoll set: %m.");
}

/** Clients leave a quarter of the process's descriptors to the log and the program. */
static struct cn_server_limits own_limits(const struct coronet_replica_config *config)
{
	struct cn_server_limits limits = CN_SERVER_LIMITS;
	struct rlimit files;

	limits.results = config->listen != NULL && config->publishes ? limits.results : 0;
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		limits.clients = (uint32_t)CN_MIN(limits.clients, files.rlim_cur / 8 * 5);
		limits.unwelcome = (uint32_t)CN_MIN(limits.unwelcome, files.rlim_cur / 8 + 1);
	}
	return limits;
}

cs_error_t cn_service_listener_open(struct cn_replica_base *r, struct cn_durable *protocol,
	const char *name, struct cn_service_listener **ret)
{
	const struct cn_server_limits limits = own_limits(&r->config);
	struct cn_service_listener *l = calloc(1, sizeof *l + limits.recent);
	cs_error_t err;

	*ret = l;
	if (l == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	l->epoll_fd = -1;
	l->group = r->group;
	cn_list_init(&l->handshakes);
	cn_server_init(&l->server, protocol,
		&(struct cn_server_host){.limits = limits,
			.name = name,
			.transmit = host_transmit,
			.close = host_close,
			.shake_hands = host_shake_hands,
			.env = l,
			.clock = host_clock,
			.refused = host_refused,
			.send_page = host_send_page},
		l->recent);
	err = cn_listen_keys_open(&r->config, &l->keys);
	if (err != CS_OK) {
		return cn_replica_refuse(r->group, err, "%s", l->keys.fault);
	}
	if (r->config.cert_file != NULL) {
		cn_durable_want_identities(protocol);
		cn_server_set_access(&l->server, &l->keys.access);
	}
	return r->config.listen != NULL ? open_ports(l, r->config.listen, r->group) : CS_OK;
}

void cn_service_listener_close(struct cn_service_listener *l)
{
	if (l == NULL) {
		return;
	}
	cn_listen_ports_close(&l->ports);
	cn_server_fini(&l->server);
	cn_descriptor_close(&l->epoll_fd);
	cn_listen_keys_close(&l->keys);
	free(l);
}
