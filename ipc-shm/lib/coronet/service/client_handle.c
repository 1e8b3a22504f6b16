/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of coronet/client.h: gives the client of ipc-shm/replication/service a socket. */
#include "ipc-shm/lib/coronet/service/client_handle.h"

#include "ipc-shm/lib/coronet/alarm.h"
#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/lib/coronet/service/tls.h"
#include "ipc-shm/replication/service/times.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <unistd.h>

/** Events of one poll. */
#define BATCH_MAX ((size_t)2 * CORONET_OPEN_MAX)
/** Calls that have gathered leave without a poll once they fill a TLS record [bytes]. */
#define GATHER_MAX 16384u

#define DEFAULT_SESSION_TIMEOUT_MS 10000u
#define DEFAULT_FAILOVER_MS        500u
#define DEFAULT_CONNECT_TIMEOUT_MS 5000u

union address {
	struct sockaddr any;
	struct sockaddr_in6 in6;
};

struct coronet_client {
	struct cn_service_client protocol;
	struct cn_tls tls;
	uint64_t attempt; /**< that the socket is for; 0: there is none */
	cn_ns wake_at;
	cn_ns connect_timeout;
	struct cn_alarm alarm;   /**< closed until coronet_client_fd() */
	uint32_t watched;        /**< the socket's events in it */
	struct cn_buffer writes; /**< room for those of a poll's events */
	struct cn_tls_keys keys;
	union address addresses[CN_CLIENT_ADDRESSES_MAX];
	uint32_t n_addresses;
	/** The last reason that a replica has given, which says more than a closed port. */
	const char *refusal;
	uint32_t refusal_address;
	char cause[64], why[512];
};

struct cn_service_client *cn_service_client_of(coronet_client_t client)
{
	return &client->protocol;
}

/* The connection. */

static void close_socket(struct coronet_client *c)
{
	if (c->watched != 0) {
		/* A child of fork() would keep the socket in the set. */
		(void)epoll_ctl(c->alarm.fd, EPOLL_CTL_DEL, c->tls.fd, NULL);
	}
	c->watched = 0;
	c->attempt = 0;
	cn_tls_close(&c->tls);
}

static void open_socket(struct coronet_client *c)
{
	const union address *to = &c->addresses[c->protocol.address];
	const int fd = socket(to->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	c->attempt = c->protocol.attach.attempt;
	cn_tls_open(&c->tls, fd, &c->keys, false);
	if (c->tls.error == CS_OK && connect(fd, &to->any, sizeof *to) != 0 &&
		errno != EINPROGRESS) {
		c->tls.error = CS_ERR_TRY_AGAIN;
		c->tls.cause = errno;
	}
}

static const char *cause_of_loss(struct coronet_client *c)
{
	if (c->tls.error == CS_ERR_SECURITY) {
		return "the TLS handshake has failed: the replica has another key, or `cleartext`";
	}
	if (c->tls.ssl == NULL && c->tls.has_sent && c->protocol.phase == CN_PHASE_GREETING) {
		return "the replica has hung up at once; it may expect a key";
	}
	return c->tls.cause != 0 ? strerror_r(c->tls.cause, c->cause, sizeof c->cause)
				 : "the replica has hung up";
}

/** Has the descriptor of coronet_client_fd() show when the next poll is due. */
static void arm(struct coronet_client *c)
{
	struct epoll_event e = {.events = EPOLLIN | (c->tls.is_blocked ? EPOLLOUT : 0)};

	if (c->alarm.fd < 0) {
		return;
	}
	/* If this fails, the protocol's timeouts still cause polls. */
	if (c->tls.fd >= 0 && e.events != c->watched &&
		epoll_ctl(c->alarm.fd, c->watched != 0 ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, c->tls.fd,
			&e) == 0) {
		c->watched = e.events;
	}
	cn_alarm_set(&c->alarm, c->wake_at);
}

/** Takes from the socket what the protocol asks for. */
static void read_socket(struct coronet_client *c, cn_ns now)
{
	struct cn_service_client *p = &c->protocol;
	enum cn_service_reading reading = cn_service_client_reading(p);

	while (reading != CN_READ_NOTHING) {
		const size_t len = p->input.len;

		cn_tls_receive(&c->tls, &p->input);
		reading = reading == CN_READ_ALL && p->input.len != len
				  ? cn_service_client_reading(p)
				  : CN_READ_NOTHING;
	}
	if (cn_service_client_is_up(p) && c->tls.has_heard) {
		c->tls.has_heard = false;
		cn_service_client_hear(p, now);
	}
}

/** @return the number of events */
static size_t receive(
	struct coronet_client *c, cn_ns now, struct coronet_client_event *events, size_t max)
{
	struct cn_service_client *p = &c->protocol;
	const bool was_up = cn_service_client_is_up(p);
	struct coronet_write *writes = (void *)c->writes.data;
	size_t n = 0;

	read_socket(c, now);
	while (n < max &&
		cn_service_client_next(p, now, &events[n], writes != NULL ? &writes[n] : NULL)) {
		n++;
	}
	if (was_up && !cn_service_client_is_up(p)) {
		c->refusal = p->why;
		c->refusal_address = p->lost_address;
	} else if (was_up && c->tls.error != CS_OK) {
		cn_service_client_lose(p, now, c->tls.error, cause_of_loss(c));
		if (c->tls.error == CS_ERR_SECURITY) {
			c->refusal = p->why;
			c->refusal_address = p->lost_address;
		}
	}
	c->refusal = p->phase == CN_PHASE_READY || p->phase == CN_PHASE_ENDED ? NULL : c->refusal;
	return n;
}

static void transmit(struct coronet_client *c, cn_ns now)
{
	struct cn_service_client *p = &c->protocol;

	c->wake_at = cn_service_client_tick(p, now);
	if (!cn_service_client_is_up(p) || c->attempt != p->attach.attempt) {
		close_socket(c);
	}
	if (cn_service_client_is_up(p)) {
		if (c->attempt == 0) {
			open_socket(c);
		}
		cn_tls_send(&c->tls, &p->output);
	}
	if (c->tls.error != CS_OK || p->phase == CN_PHASE_ENDED) {
		c->wake_at = now;
	}
}

/**
 * Runs the protocol until it has events, has first connected or has ended, or until the deadline or
 * a signal.
 *
 * @return the number of events
 */
static size_t run(
	struct coronet_client *c, cn_ns deadline, struct coronet_client_event *events, size_t max)
{
	struct cn_service_client *p = &c->protocol;
	const bool connects = p->n_connections == 0;

	for (;;) {
		const cn_ns now = cn_clock_now();
		const size_t n = receive(c, now, events, max);
		struct pollfd socket;
		cn_ns wait;

		transmit(c, now);
		if (n != 0 || now >= deadline || p->phase == CN_PHASE_ENDED ||
			(connects && p->n_connections != 0)) {
			return n;
		}
		socket = (struct pollfd){c->tls.fd, POLLIN | (c->tls.is_blocked ? POLLOUT : 0), 0};
		wait = CN_MAX(cn_ns_min(deadline, c->wake_at), now) - now;
		if (poll(&socket, 1,
			    (int)((cn_ns_min(wait, CN_SEC(60)) + CN_MS(1) - 1) / CN_MS(1))) < 0) {
			return 0;
		}
	}
}

CN_PUBLIC cs_error_t coronet_client_poll(coronet_client_t client, int timeout_ms,
	struct coronet_client_event *events, size_t max, size_t *n)
{
	if (client == NULL || events == NULL || max == 0 || n == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	*n = 0;
	max = CN_MIN(max, BATCH_MAX);
	if (client->protocol.follower.mode != CN_FOLLOWER_OFF &&
		cn_buffer_reserve(&client->writes, max * sizeof(struct coronet_write)) == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	cn_service_client_release(&client->protocol, false);
	*n = run(client, timeout_ms < 0 ? CN_NEVER : cn_clock_now() + CN_MS(timeout_ms), events,
		max);
	arm(client);
	return *n != 0 ? CS_OK : client->protocol.error;
}

/* Calls. */

/** Sends now, or has an event loop poll for that. */
static cs_error_t flush(struct coronet_client *c, cs_error_t err)
{
	struct cn_service_client *p = &c->protocol;

	if (err != CS_OK || p->phase != CN_PHASE_READY) {
		return err;
	}
	if (!c->tls.is_blocked &&
		(cn_service_client_n_open(p) <= 1 || p->output.len >= GATHER_MAX)) {
		cn_tls_send(&c->tls, &p->output);
	}
	if (c->alarm.fd >= 0 && c->wake_at != 0) {
		c->wake_at = p->output.len != 0
				     ? 0
				     : cn_ns_min(c->wake_at,
					       cn_clock_now() + CN_CLIENT_PROBE_AFTER(p->failover));
		arm(c);
	}
	return CS_OK;
}

static cs_error_t call(struct coronet_client *c, enum cn_service_frame_kind kind, const void *data,
	size_t len, uint64_t *number)
{
	return c == NULL || (data == NULL && len != 0)
		       ? CS_ERR_INVALID_PARAM
		       : flush(c, cn_service_client_call(&c->protocol, kind, data, len, number));
}

CN_PUBLIC cs_error_t coronet_submit(
	coronet_client_t client, const void *data, size_t len, uint64_t *number)
{
	return call(client, CN_SERVICE_REQUEST, data, len, number);
}

CN_PUBLIC cs_error_t coronet_query(
	coronet_client_t client, const void *data, size_t len, uint64_t *number)
{
	return call(client, CN_SERVICE_QUERY, data, len, number);
}

CN_PUBLIC cs_error_t coronet_follow(coronet_client_t client, uint64_t from)
{
	return client != NULL ? flush(client, cn_service_client_follow(&client->protocol, from))
			      : CS_ERR_INVALID_PARAM;
}

CN_PUBLIC cs_error_t coronet_client_keep(coronet_client_t client, uint64_t serial)
{
	if (client == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	client->protocol.keep = serial;
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_client_fd(coronet_client_t client, int *fd)
{
	if (client == NULL || fd == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (client->alarm.fd < 0 && !cn_alarm_open(&client->alarm)) {
		cn_alarm_close(&client->alarm);
		client->alarm = CN_ALARM_CLOSED;
		return CS_ERR_NO_RESOURCES;
	}
	client->wake_at = 0; /* for the calls so far */
	arm(client);
	*fd = client->alarm.fd;
	return CS_OK;
}

/* Status. */

CN_PUBLIC cs_error_t coronet_client_status(
	coronet_client_t client, struct coronet_client_info *info)
{
	if (client == NULL || info == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	*info = (struct coronet_client_info){.session = client->protocol.session,
		.submitted = client->protocol.requests.n_made,
		.done = client->protocol.requests.n_done,
		.connections = client->protocol.n_connections,
		.replica = client->protocol.phase == CN_PHASE_READY
				   ? client->protocol.welcome.replica
				   : 0};
	return CS_OK;
}

CN_PUBLIC const char *coronet_client_explain(coronet_client_t client)
{
	const struct cn_service_client *p = client != NULL ? &client->protocol : NULL;
	const union address *at;
	char host[INET6_ADDRSTRLEN + 16] = "";
	char port[8] = "";
	char more[96] = "";

	if (p == NULL || p->phase == CN_PHASE_READY) {
		return "";
	}
	at = &client->addresses[client->refusal != NULL ? client->refusal_address
							: p->lost_address];
	(void)getnameinfo(&at->any, sizeof *at, host, sizeof host, port, sizeof port,
		NI_NUMERICHOST | NI_NUMERICSERV);
	if (p->error == CS_ERR_NO_SECTIONS) {
		(void)snprintf(more, sizeof more,
			": index %" PRIu64 " is next, and the log begins at %" PRIu64,
			p->follower.next, p->follower.oldest);
	}
	(void)snprintf(client->why, sizeof client->why, "%s%s port %s: %s%s.",
		p->phase == CN_PHASE_ENDED ? "" : "No replica serves this client. ", host, port,
		client->refusal != NULL ? client->refusal : p->why, more);
	return client->why;
}

/* The client's life. */

/** @return what is wrong with the settings, or NULL */
static const char *fault_of(const struct coronet_client_config *c)
{
	if (c == NULL || c->size != sizeof *c) {
		return "The settings' `size` is not one that this library knows.";
	}
	if (c->addresses == NULL || c->addresses[strspn(c->addresses, ", ")] == '\0') {
		return "`addresses` is empty.";
	}
	if ((c->key_file != NULL) == c->cleartext) {
		return "Set either `key_file` or `cleartext`.";
	}
	if (c->name != NULL ? c->read_only || strlen(c->name) - 1 >= CORONET_SESSION_NAME_MAX
			    : c->resume) {
		return "A `name` has 1 to 64 bytes. `resume` needs one, and `read_only` takes "
		       "none.";
	}
	return c->session_timeout_ms != 0 && !cn_session_timeout_is_valid(c->session_timeout_ms)
		       ? "`session_timeout_ms` must be 100 to 86400000."
		       : NULL;
}

/** A host that does not resolve is left out, as one that is down would be. */
static cs_error_t resolve(struct coronet_client *c, const char *addresses)
{
	char *copy = strdup(addresses);
	cs_error_t err = CS_ERR_NO_MEMORY;

	for (char *rest = copy; rest != NULL && err != CS_ERR_INVALID_PARAM;) {
		const char *address = strsep(&rest, ", ");
		struct addrinfo *list = NULL;

		err = address[0] != '\0' ? cn_tls_resolve(address, &list, c->why, sizeof c->why)
					 : err;
		for (const struct addrinfo *a = list;
			a != NULL && c->n_addresses < CN_CLIENT_ADDRESSES_MAX; a = a->ai_next) {
			memcpy(&c->addresses[c->n_addresses++], a->ai_addr, a->ai_addrlen);
		}
		if (list != NULL) {
			freeaddrinfo(list);
		}
	}
	free(copy);
	return err == CS_ERR_INVALID_PARAM || c->n_addresses == 0 ? err : CS_OK;
}

static cs_error_t start(struct coronet_client *c, struct coronet_client_config config)
{
	struct cn_service_client *p = &c->protocol;
	const cs_error_t err = resolve(c, config.addresses);
	uint64_t random;
	cn_ns deadline;

	if (err != CS_OK) {
		return err;
	}
	if (!config.cleartext &&
		!cn_service_keys_read(config.key_file, &c->keys.full, c->why, sizeof c->why)) {
		return CS_ERR_ACCESS;
	}
	if (getentropy(&random, sizeof random) != 0) {
		(void)snprintf(c->why, sizeof c->why, "The kernel gives no random numbers: %m.");
		return CS_ERR_NO_RESOURCES;
	}
	config.session_timeout_ms = config.session_timeout_ms != 0 ? config.session_timeout_ms
								   : DEFAULT_SESSION_TIMEOUT_MS;
	config.failover_ms = config.failover_ms != 0 ? config.failover_ms : DEFAULT_FAILOVER_MS;
	c->connect_timeout = CN_MS(config.connect_timeout_ms != 0 ? config.connect_timeout_ms
								  : DEFAULT_CONNECT_TIMEOUT_MS);
	cn_service_client_init(p, &config, c->n_addresses, random | 1);
	deadline = cn_clock_now() + c->connect_timeout;
	while (p->n_connections == 0 && p->error == CS_OK && cn_clock_now() < deadline) {
		(void)run(c, deadline, &(struct coronet_client_event){0}, 1);
	}
	(void)coronet_client_explain(c);
	if (p->n_connections != 0 || p->error != CS_OK) {
		return p->error;
	}
	/* Those that have answered have all refused the client's key or version. */
	return p->refusal != CS_OK && p->refusal != CS_ERR_FAILED_OPERATION ? p->refusal
									    : CS_ERR_TIMEOUT;
}

static void destroy(struct coronet_client *c)
{
	close_socket(c);
	cn_alarm_close(&c->alarm);
	cn_service_client_fini(&c->protocol);
	cn_buffer_free(&c->writes);
	explicit_bzero(&c->keys, sizeof c->keys);
	free(c);
}

CN_PUBLIC cs_error_t coronet_connect(const struct coronet_client_config *config,
	coronet_client_t *client, char *why, size_t why_len)
{
	const char *fault = client != NULL ? fault_of(config) : "`client` is NULL.";
	struct coronet_client *c = fault == NULL ? calloc(1, sizeof *c) : NULL;
	cs_error_t err = fault != NULL ? CS_ERR_INVALID_PARAM : CS_ERR_NO_MEMORY;

	if (c != NULL) {
		c->tls.fd = -1;
		c->alarm = CN_ALARM_CLOSED;
		err = start(c, *config);
		fault = err != CS_OK ? c->why : "";
		*client = err == CS_OK ? c : NULL;
	}
	if (why != NULL) {
		(void)snprintf(why, why_len, "%s",
			err == CS_ERR_NO_MEMORY ? "There is no memory." : fault);
	}
	if (c != NULL && err != CS_OK) {
		destroy(c);
	}
	return err;
}

CN_PUBLIC cs_error_t coronet_disconnect(coronet_client_t client, bool keep_session)
{
	struct cn_service_client *p = client != NULL ? &client->protocol : NULL;
	struct coronet_client_event events[64];
	cs_error_t err;
	size_t n;

	if (p == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	err = p->error;
	if (p->session != 0 && !keep_session) {
		const cn_ns deadline = cn_clock_now() + client->connect_timeout;

		cn_service_client_close(p);
		while (err == CS_OK && p->phase != CN_PHASE_ENDED) {
			err = cn_clock_now() < deadline ? coronet_client_poll(client, 10, events,
								  CN_ARRAY_LEN(events), &n)
							: CS_ERR_TIMEOUT;
		}
		err = err != CS_OK ? err : p->error;
	} else if (p->phase == CN_PHASE_READY) {
		cn_service_client_release(p, true);
		cn_tls_send(&client->tls, &p->output);
	}
	destroy(client);
	return err;
}
