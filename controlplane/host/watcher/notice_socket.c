/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives the notices of the peers' watchers; see notice_socket.h. */
#include "controlplane/host/watcher/notice_socket.h"

#include "controlplane/config/apply/conf_watch.h"
#include "controlplane/host/watcher/notice_wire.h"
#include "controlplane/log/log.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

/** Datagrams a second: all notices of the largest cluster. A flood gets no more of this thread. */
#define BUDGET (4 * CN_NODES_MAX)
/** Datagrams that are read before the thread's other work. */
#define BURST        32u
#define LOG_INTERVAL CN_SEC(60)

static union cn_conf_sockaddr address_of(
	const struct cn_notice_socket *s, const struct cn_conf *conf, const struct cn_conf_node *n)
{
	return s->conf.is_standby ? cn_conf_watch_standby(conf, n) : cn_conf_watch_addr(conf, n);
}

static int watch(const struct cn_notice_socket *s, int op, uint32_t events)
{
	return epoll_ctl(s->conf.epfd, op, s->fd,
		&(struct epoll_event){.events = events, .data.u32 = s->conf.tag});
}

static void close_socket(struct cn_notice_socket *s)
{
	if (s->fd >= 0) {
		/* A close alone would not do if a child of the application has the socket too. */
		(void)watch(s, EPOLL_CTL_DEL, 0);
		cn_descriptor_close(&s->fd);
	}
}

/** The address need not be on an interface yet, and may leave it. */
static void open_socket(struct cn_notice_socket *s)
{
	char text[INET6_ADDRSTRLEN];
	int error;

	s->fd = socket(s->local.sa.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (s->fd >= 0 && setsockopt(s->fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)) == 0 &&
		bind(s->fd, &s->local.sa, sizeof s->local) == 0 &&
		watch(s, EPOLL_CTL_ADD, EPOLLIN) == 0) {
		return;
	}
	error = errno;
	cn_descriptor_close(&s->fd);
	if (!s->has_failed) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot listen on the watch address %s (%s). Until that works, this node "
			"notices a killed daemon only after totem.token. Free the ring's UDP port "
			"there.",
			cn_conf_addr_text(&s->local, text, sizeof text), strerrordesc_np(error));
	}
	s->has_failed = true;
}

void cn_notice_socket_start(struct cn_notice_socket *s, const struct cn_notice_socket_conf *how,
	const struct cn_conf *conf)
{
	*s = (struct cn_notice_socket){.conf = *how, .fd = -1};
	cn_notice_socket_poll(s, conf);
}

void cn_notice_socket_poll(struct cn_notice_socket *s, const struct cn_conf *conf)
{
	const union cn_conf_sockaddr local = address_of(s, conf, &conf->nodes[conf->local]);

	if (s->conf.channel == NULL) {
		return;
	}
	if (!cn_conf_addr_equal(&local, &s->local) || local.in.sin_port != s->local.in.sin_port) {
		close_socket(s);
		s->local = local;
		s->has_failed = false;
	}
	if (s->fd < 0 && local.sa.sa_family != AF_UNSPEC) {
		open_socket(s);
	} else if (s->fd >= 0 && s->budget == 0) {
		(void)watch(s, EPOLL_CTL_MOD, EPOLLIN);
	}
	s->budget = BUDGET;
}

/** @return NULL if the datagram is a notice that counts; else why not */
static const char *judge(const struct cn_notice_socket *s, const struct cn_conf *conf,
	const struct cn_crypto_buf *datagram, const union cn_conf_sockaddr *from,
	struct cn_ended *ret)
{
	const struct cn_rekey *keys = s->conf.keys;
	const bool has_next = keys->next != NULL || keys->phase == CN_KEYRING_INSTALLED;
	const struct cn_conf_node *node;
	union cn_conf_sockaddr expected;

	/* During a key change a peer may have switched first, also to clear traffic. */
	if (!cn_notice_wire_open(keys->sealer, datagram->data, datagram->len, ret) &&
		(!has_next ||
			!cn_notice_wire_open(keys->next, datagram->data, datagram->len, ret))) {
		return "it is no notice under this node's key";
	}
	node = cn_conf_find_node(conf, ret->nodeid);
	if (node == NULL) {
		return "its node is not in the nodelist";
	}
	expected = address_of(s, conf, node);
	return cn_conf_addr_equal(&expected, from) ? NULL : "that is not its node's watch address";
}

/**
 * A probe may leave its sender before a key change, and be read here after the switch. That is no
 * fault, and a warning would hide a real one for LOG_INTERVAL.
 */
static bool is_probe_under_previous_key(
	const struct cn_rekey *keys, const struct cn_crypto_buf *datagram)
{
	struct cn_ended m;

	return keys->phase == CN_KEYRING_SWITCHED &&
	       cn_notice_wire_open(keys->previous, datagram->data, datagram->len, &m) &&
	       m.incarnation == CN_ENDED_PROBE;
}

/* A probe from an unexpected address is not logged, since the nodes reload one after the other. If
 * it lasts, the probes are missed, and that is logged. */
static void take(struct cn_notice_socket *s, const struct cn_conf *conf,
	const struct cn_crypto_buf *datagram, const union cn_conf_sockaddr *from, cn_ns now)
{
	char text[INET6_ADDRSTRLEN];
	struct cn_ended m = {.incarnation = ~(uint64_t)CN_ENDED_PROBE};
	const char *why = judge(s, conf, datagram, from, &m);

	if (why == NULL) {
		/* If the channel is full, the next copy of the notice tries again. */
		(void)!cn_channel_command(s->conf.channel,
			&(struct cn_channel_item){.kind = CN_CMD_ENDED,
				.ended = {.nodeid = m.nodeid, .incarnation = m.incarnation}});
	} else if (m.incarnation != CN_ENDED_PROBE &&
		   !is_probe_under_previous_key(s->conf.keys, datagram) &&
		   cn_ratelimit_admit(&s->refusals, now, LOG_INTERVAL, 1)) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"A datagram from %s to the watch address is ignored: %s. If a node has "
			"sent it, compare the keys and nodelists.",
			cn_conf_addr_text(from, text, sizeof text), why);
	}
}

void cn_notice_socket_read(struct cn_notice_socket *s, const struct cn_conf *conf, cn_ns now)
{
	for (uint32_t i = 0; i < BURST && s->fd >= 0 && s->budget != 0; i++) {
		uint8_t data[CN_NOTICE_WIRE_MAX + 1]; /* so a longer datagram stays too long */
		union cn_conf_sockaddr from = {0};
		const ssize_t len =
			recvfrom(s->fd, data, sizeof data, 0, &from.sa, &(socklen_t){sizeof from});

		if (len < 0) {
			return;
		}
		take(s, conf, &(struct cn_crypto_buf){data, (uint32_t)len}, &from, now);
		if (--s->budget == 0) {
			(void)watch(s, EPOLL_CTL_MOD, 0);
		}
	}
}

void cn_notice_socket_stop(struct cn_notice_socket *s)
{
	if (s->conf.channel != NULL) {
		close_socket(s);
	}
	*s = (struct cn_notice_socket){0};
}
