/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives each attempt of a client a socket, with the addresses and keys that are valid by then. */
#include "ipc-shm/lib/coronet/service/client_connection.h"

#include "ipc-shm/replication/service/times.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

/* The socket. */

void cn_client_connection_close(struct coronet_client *c)
{
	if (c->watched != 0) {
		/* A child of fork() would keep the socket in the set. */
		(void)epoll_ctl(c->alarm.fd, EPOLL_CTL_DEL, c->tls.fd, NULL);
	}
	c->watched = 0;
	c->stage = CN_ATTEMPT_NONE;
	cn_tls_close(&c->tls);
}

static void open_socket(struct coronet_client *c, struct cn_tls_offer offer)
{
	const struct sockaddr *to = &c->target.to.any;

	c->stage = CN_ATTEMPT_OPEN;
	if (to->sa_family == AF_UNSPEC) {
		c->tls.error = CS_ERR_TRY_AGAIN;
		return;
	}
	cn_tls_open(&c->tls, socket(to->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
		&c->keys, c->addresses.hosts[c->target.host].address.host, offer);
	if (c->tls.error == CS_OK && connect(c->tls.fd, to, sizeof c->target.to) != 0 &&
		errno != EINPROGRESS) {
		c->tls.error = CS_ERR_TRY_AGAIN;
		c->tls.cause = errno;
	}
}

void cn_client_connection_arm(struct coronet_client *c)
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

/* Attempts. */

/** A file that is bad, as while it is being written, leaves the keys as they are. */
static void read_keys_again(struct coronet_client *c)
{
	if (c->key_file.can_change &&
		cn_service_keys_read(c->key_file.paths[0], CN_KEY_LATER_READING, &c->keys.full,
			c->key_fault, sizeof c->key_fault)) {
		c->key_fault[0] = '\0';
	}
	if (cn_watched_files_changed(&c->keys.certificates.files)) {
		cn_certificates_reload(&c->keys.certificates);
	}
}

/** Whoever holds a key or a CA that is withdrawn could go on posing as the replica. */
static void follow_files(struct coronet_client *c, cn_ns now)
{
	if (now < c->check_at || !c->tls.is_secure || c->tls.error != CS_OK) {
		return;
	}
	c->check_at = now + CN_SERVER_FILES_INTERVAL;
	if (cn_watched_files_due(&c->key_file, now)) {
		read_keys_again(c);
	}
	if (cn_watched_files_due(&c->keys.certificates.files, now)) {
		cn_certificates_reload(&c->keys.certificates);
	}
	if (cn_tls_has_lost_trust(&c->tls)) {
		c->tls.error = CS_ERR_TRY_AGAIN;
		c->tls.reason = "its key or CA has been replaced";
	}
}

/** Opens the socket, unless the target's name is still worth waiting for. */
static void begin_attempt(struct coronet_client *c, cn_ns now)
{
	struct cn_service_client *p = &c->protocol;
	struct cn_address_list *l = &c->addresses;
	uint32_t next = p->address;

	if (cn_address_list_update(l, &next)) {
		cn_service_client_set_addresses(p, l->n_targets, next);
	}
	c->attempt = p->attach.attempt;
	c->target = l->targets[p->address];
	if (l->hosts[c->target.host].rc == EAI_INPROGRESS &&
		(now < c->names_due || cn_address_list_is_unresolved(l, false))) {
		c->stage = CN_ATTEMPT_RESOLVING;
		c->wake_at = cn_ns_min(c->wake_at,
			now + 1 + CN_CLIENT_LOOKUP_CHECK(now - l->hosts[c->target.host].asked_at));
		return;
	}
	if (c->attempt > 1) {
		read_keys_again(c);
	}
	open_socket(c, (struct cn_tls_offer){0});
}

static void end_attempt(struct coronet_client *c, cn_ns now)
{
	cn_client_connection_close(c);
	c->lost = c->target;
	if (c->protocol.phase != CN_PHASE_ENDED) {
		cn_address_list_refresh(&c->addresses, c->target.host, now);
	}
}

/** A handshake consumes no output, so the protocol sees one attempt for all keys and hashes. */
static bool try_next_offer(struct coronet_client *c)
{
	struct cn_tls_offer next;

	if (!cn_tls_next_offer(&c->tls, &next)) {
		return false;
	}
	cn_client_connection_close(c);
	open_socket(c, next);
	return true;
}

static void explain_handshake(struct coronet_client *c)
{
	const struct cn_tls *t = &c->tls;
	const bool is_certified = c->keys.certificates.context != NULL;
	char fault[160];

	if (t->peer.verify_error != 0) {
		(void)snprintf(c->cause, sizeof c->cause, "the replica's certificate %s",
			cn_tls_peer_fault(&t->peer, false, fault, sizeof fault));
	} else if (is_certified && cn_tls_peer_objection(t->alert) != NULL) {
		(void)snprintf(c->cause, sizeof c->cause,
			"the replica refuses this client's certificate, which %s",
			cn_tls_peer_objection(t->alert));
	} else if (cn_tls_is_allowed(c->cause, sizeof c->cause)) {
		(void)snprintf(c->cause, sizeof c->cause,
			"the TLS handshake has failed (%s): the replica %s, or its OpenSSL forbids "
			"the handshake or this host's Ciphersuites or Groups",
			t->reason != NULL ? t->reason : "no reason",
			is_certified ? "takes no certificates"
				     : "has another key, only certificates, or `cleartext`");
	}
}

static const char *cause_of_loss(struct coronet_client *c)
{
	if (c->target.to.any.sa_family == AF_UNSPEC) {
		return "the name has no address";
	}
	if (c->tls.error == CS_ERR_SECURITY) {
		explain_handshake(c);
		return c->cause;
	}
	if (c->tls.reason != NULL) {
		(void)snprintf(c->cause, sizeof c->cause, "TLS has failed (%s)", c->tls.reason);
		return c->cause;
	}
	if (c->tls.ssl == NULL && c->tls.has_sent && c->protocol.phase == CN_PHASE_GREETING) {
		return "the replica has hung up at once; it may expect a key or a certificate";
	}
	return c->tls.cause != 0 ? strerror_r(c->tls.cause, c->cause, sizeof c->cause)
				 : "the replica has hung up";
}

static void note_refusal(struct coronet_client *c)
{
	const struct cn_service_client *p = &c->protocol;

	/* That one replica is not ready says less than that another denies access. */
	if (p->refusal == CS_ERR_ACCESS && p->n_refusals == 0) {
		return;
	}
	(void)snprintf(c->refusal, sizeof c->refusal, "%s", c->protocol.why);
	c->refuser = c->target;
}

/* Polling. */

/** Takes from the socket what the protocol asks for. */
static void read_socket(struct coronet_client *c, cn_ns now)
{
	struct cn_service_client *p = &c->protocol;
	enum cn_service_reading reading =
		c->stage == CN_ATTEMPT_OPEN ? cn_service_client_reading(p, now) : CN_READ_NOTHING;

	while (reading != CN_READ_NOTHING) {
		const size_t len = p->input.len;

		cn_tls_receive(&c->tls, &p->input);
		reading = reading == CN_READ_ALL && p->input.len != len
				  ? cn_service_client_reading(p, now)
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
	const bool is_behind = p->session != 0 && p->phase == CN_PHASE_READY &&
			       (p->requests.n_done < p->n_applied ||
				       cn_service_scan(&p->input) != CN_SCAN_INCOMPLETE);
	size_t n = 0;

	read_socket(c, now);
	/* A failover begins in this poll, since the caller may work for long on the next event. */
	if (is_behind && c->tls.error != CS_OK) {
		cn_service_client_lose(p, now, c->tls.error, cause_of_loss(c));
		if (!cn_service_client_is_up(p)) {
			return 0;
		}
	}
	while (n < max &&
		cn_service_client_next(p, now, &events[n], writes != NULL ? &writes[n] : NULL)) {
		n++;
	}
	if (was_up && !cn_service_client_is_up(p)) {
		note_refusal(c);
	} else if (was_up && c->tls.error != CS_OK && !try_next_offer(c)) {
		cn_service_client_lose(p, now, c->tls.error, cause_of_loss(c));
		if (c->tls.error == CS_ERR_SECURITY) {
			note_refusal(c);
		}
	}
	if (p->phase == CN_PHASE_READY || p->phase == CN_PHASE_ENDED) {
		c->refusal[0] = '\0';
	}
	return n;
}

static void transmit(struct coronet_client *c, cn_ns now)
{
	struct cn_service_client *p = &c->protocol;

	c->wake_at = cn_service_client_tick(p, now);
	if (c->stage != CN_ATTEMPT_NONE &&
		(!cn_service_client_is_up(p) || c->attempt != p->attach.attempt)) {
		end_attempt(c, now);
	}
	if (cn_service_client_is_up(p) && c->stage != CN_ATTEMPT_OPEN) {
		begin_attempt(c, now);
	}
	if (c->stage == CN_ATTEMPT_OPEN) {
		follow_files(c, now);
		cn_tls_send(&c->tls, &p->output);
	}
	if (c->tls.error != CS_OK || p->phase == CN_PHASE_ENDED) {
		c->wake_at = now;
	}
}

size_t cn_client_connection_run(
	struct coronet_client *c, cn_ns deadline, struct coronet_client_event *events, size_t max)
{
	struct cn_service_client *p = &c->protocol;
	const bool connects = p->n_connections == 0;
	cn_ns now = cn_clock_now();
	/* A caller that works for long between polls would otherwise need one for each round trip.
	 */
	const cn_ns defers_until = cn_ns_min(deadline, now + p->failover);

	for (;; now = cn_clock_now()) {
		struct pollfd socket;
		cn_ns wait;
		size_t n;

		p->defers_events = now < defers_until;
		n = receive(c, now, events, max);
		transmit(c, now);
		if (p->defers_events && p->requests.n_done < p->n_applied) {
			c->wake_at = cn_ns_min(c->wake_at, n != 0 ? now : defers_until);
		}
		if (n != 0 || now >= deadline || p->phase == CN_PHASE_ENDED ||
			(connects && (p->n_connections != 0 ||
					     cn_address_list_is_unresolved(&c->addresses, true)))) {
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
