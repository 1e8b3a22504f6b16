/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receives datagrams for an endpoint. One call of the kernel brings several runs of them, each
 * coalesced by the receive offload into one buffer, where they are also decrypted.
 */
#include "dataplane/transport/knet/kernel.h"

#include "dataplane/transport/loop.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <poll.h>

/** After so many empty reads the caller is busy-polling, and what comes next will be alone. Asking
 * for one message then saves the kernel's attempt at a second. */
#define BUSY_POLL_READS 4u

/** Appends at most max messages of one link. */
static void read_link(struct cn_transport *t, uint32_t link, uint32_t max)
{
	int k;

	for (uint32_t i = t->rx_n; i < t->rx_n + max; i++) {
		t->rx_iov[i] =
			(struct iovec){.iov_base = t->rx_buf[i], .iov_len = sizeof *t->rx_buf};
		t->rx_link[i] = (uint8_t)link;
		t->rx_msgs[i].msg_hdr = (struct msghdr){.msg_name = &t->rx_from[i],
			.msg_namelen = sizeof t->rx_from[i],
			.msg_iov = &t->rx_iov[i],
			.msg_iovlen = 1,
			.msg_control = t->rx_control[i],
			.msg_controllen = sizeof t->rx_control[i]};
	}
	k = cn_socket_receive(t->link[link].fd, &t->rx_msgs[t->rx_n], max);
	t->stats.rx_calls++;
	t->stats.rx_errors += k < 0 && errno != EAGAIN && errno != EINTR;
	t->rx_n += k > 0 ? (uint32_t)k : 0;
}

/** Reads what has come. Each link gets its share, so that a flood on one starves no other.
 * @return false: there is nothing */
static bool refill(struct cn_transport *t)
{
	struct pollfd fds[CN_LINKS_MAX];
	uint32_t links[CN_LINKS_MAX];
	uint32_t n = 0;
	int ready = 1;

	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		if (t->link[i].fd >= 0) {
			fds[n] = (struct pollfd){t->link[i].fd, POLLIN, POLLIN};
			links[n++] = i;
		}
	}
	if (n > 1) {
		t->stats.rx_calls++;
		ready = poll(fds, n, 0);
	}
	t->rx_n = 0;
	t->rx_at = 0;
	t->rx_off = 0;
	for (uint32_t i = 0; i < n && ready > 0; i++) {
		if (fds[i].revents != 0) {
			read_link(t, links[i],
				t->rx_empty < BUSY_POLL_READS
					? CN_KNET_KERNEL_RX_BATCH / (uint32_t)ready
					: 1);
		}
	}
	t->rx_empty = t->rx_n != 0 ? 0 : CN_MIN(t->rx_empty + 1, BUSY_POLL_READS);
	return t->rx_n != 0;
}

/**
 * Gives at most max datagrams of the current message to the endpoint, and moves on at its end.
 *
 * @return as cn_knet_rx(), whose `ret` it is
 */
static uint32_t cut_message(struct cn_transport *t, struct cn_frame **ret, uint32_t max, cn_ns now)
{
	struct cn_knet_in in[CN_KNET_RX_BATCH];
	struct mmsghdr *m = &t->rx_msgs[t->rx_at];
	struct cn_addr from = cn_socket_source(&t->rx_from[t->rx_at]);
	uint32_t segment = cn_socket_segment_of(m);
	uint32_t n = 0;

	if ((m->msg_hdr.msg_flags & MSG_TRUNC) != 0) {
		t->stats.rx_drop_trunc++;
		t->rx_off = m->msg_len;
	}
	for (; t->rx_off < m->msg_len && n < CN_MIN(max, CN_KNET_RX_BATCH); n++) {
		in[n] = (struct cn_knet_in){.data = t->rx_buf[t->rx_at] + t->rx_off,
			.len = CN_MIN(segment, m->msg_len - t->rx_off),
			.link = t->rx_link[t->rx_at],
			.from = &from};
		t->rx_off += in[n].len;
	}
	if (t->rx_off >= m->msg_len) {
		t->rx_at++;
		t->rx_off = 0;
	}
	return n == 0 ? 0 : cn_knet_rx(t->endpoint, in, n, ret, now);
}

uint32_t cn_knet_kernel_receive(
	struct cn_transport *t, struct cn_frame **ret, uint32_t max, cn_ns *ret_now)
{
	uint32_t n = cn_loop_take(cn_knet_loop(t->endpoint), ret, max);

	if (t->rx_at == t->rx_n && n < max) {
		(void)refill(t); /* rx_n tells */
	}
	*ret_now = cn_clock_now();
	while (n < max && t->rx_at < t->rx_n) {
		n += cut_message(t, ret + n, max - n, *ret_now);
	}
	return n;
}

uint32_t cn_knet_kernel_discard(struct cn_transport *t)
{
	uint32_t n = cn_loop_drop(cn_knet_loop(t->endpoint), t->pool);
	/* No more than can have waited: what arrives meanwhile is not old. */
	uint32_t old = t->rcvbuf / CN_SOCKET_SKB_OVERHEAD;
	cn_ns now = cn_clock_now();

	do {
		while (t->rx_at < t->rx_n) {
			n += cut_message(t, NULL, CN_KNET_RX_BATCH, now);
		}
	} while (old-- != 0 && refill(t));
	return n;
}
