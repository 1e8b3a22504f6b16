/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends an endpoint's datagrams. Neighbours of one length become one send with segmentation
 * offload, a shorter one such as the token its last segment; all sends of a link go to the kernel
 * together.
 */
#include "dataplane/transport/knet/kernel.h"

#include "rings/base/clock.h"

#include <errno.h>

/** @return how many of d[n] one send can carry */
static uint32_t run_length(const struct iovec *d, uint32_t n, size_t *ret_bytes)
{
	size_t bytes = d[0].iov_len;
	uint32_t i = 1;

	while (i < CN_MIN(n, CN_SOCKET_SEGMENTS) && d[i - 1].iov_len == d[0].iov_len &&
		d[i].iov_len <= d[0].iov_len && bytes + d[i].iov_len <= CN_SOCKET_GSO_BYTES &&
		d[i].iov_base == (uint8_t *)d[0].iov_base + bytes) {
		bytes += d[i++].iov_len;
	}
	*ret_bytes = bytes;
	return i;
}

/** Adds one send that begins with datagram `at` of `out`. @return datagrams in it */
static uint32_t add_send(struct cn_transport *t, struct cn_knet_out *out, uint32_t at)
{
	struct cn_knet_socket *s = &t->link[out->link];
	const struct iovec *d = out->datagram + at;
	struct cn_knet_send *send = &t->tx_sends[t->tx_n];
	struct msghdr *h = &t->tx_msgs[t->tx_n++].msg_hdr;

	send->out = out;
	send->n = run_length(
		d, s->offload.state == CN_OFFLOAD_ON ? out->n - at : 1, &send->bytes.iov_len);
	send->bytes.iov_base = d->iov_base;
	*h = (struct msghdr){.msg_name = &send->to,
		.msg_namelen = cn_socket_address(out->to, &send->to),
		.msg_iov = &send->bytes,
		.msg_iovlen = 1};
	cn_socket_scope(&send->to, s->interface.index);
	if (send->n > 1) {
		cn_socket_segment(h, send->control, (uint16_t)d->iov_len);
		s->offload.n_batches++;
	}
	return send->n;
}

static void advance(const struct cn_knet_send *send)
{
	send->out->datagram += send->n;
	send->out->n -= send->n;
}

/** Sends the datagrams of send i one by one. After a failure only the last is tried, which may be a
 * shorter token. @return how many were not sent */
static uint32_t send_apart(struct cn_transport *t, int fd, uint32_t i)
{
	const struct cn_knet_send *send = &t->tx_sends[i];
	const struct msghdr *h = &t->tx_msgs[i].msg_hdr;
	uint32_t failed = 0;

	for (uint32_t k = 0; k < send->n; k++) {
		const struct iovec *d = &send->out->datagram[k];

		if (failed != 0 && k + 1 < send->n) {
			failed++;
			continue;
		}
		t->stats.tx_calls++;
		failed += sendto(fd, d->iov_base, d->iov_len, MSG_DONTWAIT, h->msg_name,
				  h->msg_namelen) < 0;
	}
	return failed;
}

/** Send i has failed, which does not concern those to other nodes. */
static void fail(struct cn_transport *t, struct cn_knet_socket *s, uint32_t i, int error)
{
	const struct cn_knet_send *send = &t->tx_sends[i];
	uint32_t failed = send->n;

	if (send->n > 1 && cn_socket_may_blame_offload(error)) {
		failed = send_apart(t, s->fd, i);
	}
	if (failed == 0) {
		t->stats.offload_pauses += s->offload.state == CN_OFFLOAD_ON;
		cn_offload_refused(&s->offload, cn_clock_now());
	}
	send->out->n_failed += failed;
	advance(send);
	if (failed != 0) {
		/* Older kernels refuse segments that are too long with EINVAL. */
		cn_knet_kernel_doubt(t, s, error == EMSGSIZE || (send->n > 1 && error == EINVAL));
	}
}

/** Gives the batch to the kernel and empties it. @return false: the socket's buffer is full */
static bool flush(struct cn_transport *t, struct cn_knet_socket *s)
{
	uint32_t n = t->tx_n;
	uint32_t at = 0;

	t->tx_n = 0;
	while (at < n) {
		int k = cn_socket_send(s->fd, &t->tx_msgs[at], n - at);

		t->stats.tx_calls++;
		if (k < 0 && (errno == EAGAIN || errno == ENOBUFS)) {
			return false;
		}
		if (k < 0 && errno != EINTR) {
			fail(t, s, at++, errno);
		}
		for (; k > 0; k--) {
			advance(&t->tx_sends[at++]);
		}
	}
	return true;
}

static void send_on_link(struct cn_transport *t, uint32_t link, struct cn_knet_out *out, uint32_t n)
{
	struct cn_knet_socket *s = &t->link[link];

	if (s->offload.state == CN_OFFLOAD_PAUSED) {
		cn_offload_on_time(&s->offload, cn_clock_now());
	}
	for (uint32_t i = 0; i < n; i++) {
		uint32_t queued = 0;

		while (out[i].link == link && queued < out[i].n) {
			queued += add_send(t, &out[i], queued);
			if (t->tx_n < CN_KNET_KERNEL_TX_BATCH) {
				continue;
			}
			if (!flush(t, s)) {
				return;
			}
			queued = 0;
		}
	}
	(void)flush(t, s); /* `out` shows what is left */
}

static void send_direct(struct cn_transport *t, struct cn_knet_out *out)
{
	struct cn_knet_socket *s = &t->link[out->link];
	struct sockaddr_storage addr;
	struct cn_direct_target to = {.node = out->node,
		.addr = &addr,
		.addr_len = cn_socket_address(out->to, &addr),
		.ring_fd = s->fd};
	uint32_t sent;

	cn_socket_scope(&addr, s->interface.index);
	sent = cn_direct_sockets_send(
		&s->direct, &to, out->datagram, out->n, &s->offload, &t->stats.tx_calls);
	out->datagram += sent;
	out->n -= sent;
}

void cn_knet_kernel_send(void *env, struct cn_knet_out *out, uint32_t n)
{
	uint32_t done = 0; /* a set of links */

	for (uint32_t i = 0; i < n; i++) {
		if (out[i].direct) {
			send_direct(env, &out[i]);
		} else if ((done >> out[i].link & 1) == 0) {
			done |= 1u << out[i].link;
			send_on_link(env, out[i].link, out + i, n - i);
		}
	}
}
