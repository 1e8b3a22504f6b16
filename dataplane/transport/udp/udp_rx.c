/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receiving in batches. One call of the kernel brings several runs of datagrams, each run coalesced
 * by the receive offload into one buffer; they are cut into frames of the pool.
 */
#include "dataplane/transport/udp/udp.h"

#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

/** After so many empty reads the caller is busy-polling, and what comes next will be alone. Asking
 * for one message then saves the kernel's attempt at a second. */
#define BUSY_POLL_READS 4u
/** The most multicasts that go ahead of a waiting unicast: twice the default window. A token that
 * overtakes more costs only retransmissions. */
#define GROUP_AHEAD_MAX 1024u

/** The kernel overwrites the lengths in the header of each message that it has filled. */
static void reset_header(struct cn_transport *t, uint32_t i)
{
	t->rx_msgs[i].msg_hdr = (struct msghdr){.msg_name = &t->rx_from[i],
		.msg_namelen = sizeof t->rx_from[i],
		.msg_iov = &t->rx_iov[i],
		.msg_iovlen = 1,
		.msg_control = t->rx_control[i],
		.msg_controllen = t->conf.offload ? sizeof t->rx_control[i] : 0};
}

void cn_udp_rx_init(struct cn_transport *t)
{
	for (uint32_t i = 0; i < CN_UDP_RX_BATCH; i++) {
		t->rx_iov[i] = (struct iovec){.iov_base = t->rx_buf + (size_t)i * CN_UDP_RX_BUF,
			.iov_len = CN_UDP_RX_BUF};
		reset_header(t, i);
	}
}

static bool same_address(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	if (a->ss_family != b->ss_family) {
		return false;
	}
	if (a->ss_family == AF_INET) {
		return ((const struct sockaddr_in *)a)->sin_addr.s_addr ==
		       ((const struct sockaddr_in *)b)->sin_addr.s_addr;
	}
	return memcmp(&((const struct sockaddr_in6 *)a)->sin6_addr,
		       &((const struct sockaddr_in6 *)b)->sin6_addr, 16) == 0;
}

static bool is_listed(struct cn_transport *t, const struct sockaddr_storage *from)
{
	if (t->last_peer < t->n_peers && same_address(from, &t->peers[t->last_peer].addr)) {
		return true;
	}
	for (uint32_t i = 0; i < t->n_peers; i++) {
		if (same_address(from, &t->peers[i].addr)) {
			t->last_peer = i;
			return true;
		}
	}
	return false;
}

static uint16_t source_port(const struct sockaddr_storage *from)
{
	/* The port lies at the same place in both families. */
	return ntohs(((const struct sockaddr_in *)from)->sin_port);
}

/** Our own multicast, which the kernel loops back when several nodes share a host. */
static bool is_own_echo(const struct cn_transport *t, const struct sockaddr_storage *from)
{
	struct sockaddr_storage own;

	if (!t->rx_group || source_port(from) != (uint16_t)(t->conf.local.port - 1)) {
		return false;
	}
	(void)cn_socket_address(&t->conf.local, &own); /* family was checked at open */
	return same_address(from, &own);
}

/** Datagrams that message i was coalesced from. */
static uint32_t datagrams_in(struct mmsghdr *m)
{
	uint32_t segment = cn_socket_segment_of(m);

	return segment == 0 ? 1 : (m->msg_len + segment - 1) / segment;
}

/** Reads at most max messages of one socket. @return false: it has none */
static bool read_socket(struct cn_transport *t, enum cn_udp_fd which, uint32_t max)
{
	int k;

	for (; t->rx_n != 0; t->rx_n--) {
		reset_header(t, t->rx_n - 1);
	}
	t->rx_at = 0;
	k = cn_socket_receive(t->fd[which], t->rx_msgs, max);
	t->stats.rx_calls++;
	t->rx_empty = k > 0 ? 0 : CN_MIN(t->rx_empty + 1, BUSY_POLL_READS);
	if (k > 0) {
		t->rx_n = (uint32_t)k;
		t->rx_off = 0;
		t->rx_group = which == CN_UDP_FD_GROUP;
		return true;
	}
	if (k < 0 && errno != EAGAIN && errno != EINTR) {
		t->stats.rx_errors++; /* an ICMP error of a datagram we sent; read on later */
	}
	return false;
}

/**
 * Reads what has come. A token must not overtake the multicasts that were sent before it and come
 * by another socket, so its socket is polled first and read last. That has a limit, or a flood to
 * the group would starve the token and the heartbeats.
 */
static bool refill(struct cn_transport *t)
{
	struct pollfd fds[2];
	uint32_t max = t->rx_empty < BUSY_POLL_READS ? CN_UDP_RX_BATCH : 1;

	if (t->fd[CN_UDP_FD_OWN] < 0) {
		return false;
	}
	if (t->fd[CN_UDP_FD_GROUP] < 0) {
		return read_socket(t, CN_UDP_FD_OWN, max);
	}
	/* Polled in this order: a token that is there came before the group was seen empty. */
	fds[0] = (struct pollfd){.fd = t->fd[CN_UDP_FD_OWN], .events = POLLIN};
	fds[1] = (struct pollfd){.fd = t->fd[CN_UDP_FD_GROUP], .events = POLLIN};
	t->stats.rx_calls++;
	if (poll(fds, 2, 0) <= 0) {
		t->rx_empty = CN_MIN(t->rx_empty + 1, BUSY_POLL_READS);
		return false;
	}
	if (t->rx_ahead >= GROUP_AHEAD_MAX && read_socket(t, CN_UDP_FD_OWN, CN_UDP_RX_BATCH)) {
		t->rx_ahead = 0;
		return true;
	}
	if (fds[1].revents != 0 && read_socket(t, CN_UDP_FD_GROUP, max)) {
		t->rx_ahead = fds[0].revents != 0 ? t->rx_ahead + t->rx_n : 0;
		return true;
	}
	t->rx_ahead = 0;
	/* Only one: later ones may have come after the look at the group. */
	return fds[0].revents != 0 && read_socket(t, CN_UDP_FD_OWN, 1);
}

/** Whether the current message may be used at all; counts why not. */
static bool is_wanted(struct cn_transport *t)
{
	struct mmsghdr *m = &t->rx_msgs[t->rx_at];

	if ((m->msg_hdr.msg_flags & MSG_TRUNC) != 0) {
		t->stats.rx_drop_trunc++;
		return false;
	}
	if (is_own_echo(t, &t->rx_from[t->rx_at])) {
		t->stats.rx_own += datagrams_in(m);
		return false;
	}
	if (t->conf.only_listed && !is_listed(t, &t->rx_from[t->rx_at])) {
		t->stats.rx_drop_source += datagrams_in(m);
		return false;
	}
	return true;
}

/** Copies len bytes into a new frame. NULL: no buffer, counted. */
static struct cn_frame *cut_frame(struct cn_transport *t, const uint8_t *data, uint32_t len)
{
	struct cn_frame *f = cn_pool_alloc(t->conf.pool, len, cn_vital_class(data, len));

	if (f == NULL) {
		t->stats.rx_drop_nobuf++;
		return NULL;
	}
	for (struct cn_frame *p = f; p != NULL; p = p->next) {
		memcpy(p->data, data, p->len);
		data += p->len;
	}
	return f;
}

/** Cuts frames out of the current message, and moves on at its end. @return how many */
static uint32_t cut_message(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	struct mmsghdr *m = &t->rx_msgs[t->rx_at];
	const uint8_t *buf = t->rx_iov[t->rx_at].iov_base;
	uint32_t n = 0;

	if (t->rx_off == 0 && !is_wanted(t)) {
		t->rx_off = m->msg_len;
	}
	uint32_t segment = cn_socket_segment_of(m);
	while (t->rx_off < m->msg_len && n < max) {
		uint32_t len = CN_MIN(segment, m->msg_len - t->rx_off);
		struct cn_frame *f = cut_frame(t, buf + t->rx_off, len);
		t->rx_off += len;
		if (f != NULL) {
			t->stats.rx_frames++;
			t->stats.rx_bytes += len;
			ret[n++] = f;
		}
	}
	if (t->rx_off >= m->msg_len) {
		t->rx_at++;
		t->rx_off = 0;
	}
	return n;
}

uint32_t cn_udp_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	uint32_t n = cn_loop_take(&t->loop, ret, max);

	if (t->rx_at == t->rx_n && n < max && !refill(t)) {
		return n;
	}
	while (n < max && t->rx_at < t->rx_n) {
		n += cut_message(t, ret + n, max - n);
	}
	return n;
}

bool cn_udp_rx_pending(const struct cn_transport *t)
{
	return t->loop.n != 0 || t->rx_at < t->rx_n;
}

uint32_t cn_udp_rx_discard(struct cn_transport *t)
{
	enum cn_udp_fd which = t->conf.form == CN_FORM_MULTICAST ? CN_UDP_FD_GROUP : CN_UDP_FD_OWN;
	uint32_t n = cn_loop_drop(&t->loop, t->conf.pool);
	uint32_t old = t->rx_n - t->rx_at + t->rcvbuf / CN_SOCKET_SKB_OVERHEAD;
	uint32_t seen = 0;

	/* No more messages than can have waited: those that arrive meanwhile are not old. */
	do {
		for (; t->rx_at < t->rx_n; t->rx_at++) {
			n += datagrams_in(&t->rx_msgs[t->rx_at]);
			seen++;
		}
	} while (seen <= old && t->fd[which] >= 0 && read_socket(t, which, CN_UDP_RX_BATCH));
	t->rx_at = t->rx_n;
	t->rx_off = 0;
	return n;
}
