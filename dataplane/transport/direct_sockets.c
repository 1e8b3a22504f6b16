/* SPDX-License-Identifier: BSD-3-Clause */
/* A sending socket for each destination; see direct_sockets.h. */
#include "dataplane/transport/direct_sockets.h"

#include "rings/base/clock.h"

#include <errno.h>
#include <linux/sock_diag.h>
#include <unistd.h>

/** Nobody sends from there (RFC 863). */
#define PORT_DISCARD 9
/** Most that a packet is charged besides its buffer: the kernel's descriptor, and what knet and a
 * cipher add [bytes]. */
#define PACKET_CHARGE 1024u
/** Most that a buffer of its own holds besides the frame: headers, what knet and a cipher add, and
 * the kernel's list of fragments [bytes]. */
#define BUFFER_EXTRA 576u
/** The kernel's descriptor of such a buffer [bytes]. */
#define DESCRIPTOR 320u

void cn_direct_sockets_init(struct cn_direct_sockets *s, unsigned ifindex, uint8_t dscp)
{
	*s = (struct cn_direct_sockets){.ifindex = ifindex, .dscp = dscp};
}

void cn_direct_sockets_close(struct cn_direct_sockets *s)
{
	while (s->n != 0) {
		(void)close(s->open[--s->n].fd); /* datagrams only: nothing to be flushed */
	}
}

/**
 * Opens a second socket on the address and port of ring_fd, which allows that only for the moment.
 * It is connected to a silent port of its own address, so that ring_fd receives everything.
 *
 * @return its descriptor; negative: none
 */
static int open_beside(const struct cn_direct_sockets *s, int ring_fd)
{
	struct sockaddr_storage silent = {0};
	socklen_t len = sizeof silent;
	struct cn_addr local;
	int reuse = 0;
	int fd;

	if (getsockname(ring_fd, (struct sockaddr *)&silent, &len) != 0 ||
		getsockopt(ring_fd, SOL_SOCKET, SO_REUSEADDR, &reuse, &(socklen_t){sizeof reuse}) !=
			0) {
		return -1;
	}
	local = cn_socket_source(&silent);
	((struct sockaddr_in *)&silent)->sin_port = htons(PORT_DISCARD); /* in both families */
	(void)cn_socket_option(ring_fd, SOL_SOCKET, SO_REUSEADDR, 1);    /* the bind tells */
	fd = cn_socket_bind(&local, s->ifindex, s->dscp, true);
	if (fd >= 0 && connect(fd, (const struct sockaddr *)&silent, len) != 0) {
		(void)close(fd); /* never used */
		fd = -1;
	}
	(void)cn_socket_option(ring_fd, SOL_SOCKET, SO_REUSEADDR, reuse); /* as it just worked */
	return fd;
}

/** @return the place of a node's socket; s->n: it has none yet */
static uint32_t place_of(const struct cn_direct_sockets *s, uint32_t node)
{
	uint32_t i = 0;

	while (i < s->n && s->open[i].node != node) {
		i++;
	}
	return i < CN_DIRECT_SOCKETS ? i : node % CN_DIRECT_SOCKETS;
}

static int socket_for(struct cn_direct_sockets *s, const struct cn_direct_target *to)
{
	uint32_t i = place_of(s, to->node);
	int fd;

	if (i < s->n) {
		return s->open[i].fd;
	}
	fd = open_beside(s, to->ring_fd);
	if (fd < 0) {
		return to->ring_fd;
	}
	/* The socket works with whatever the kernel grants. */
	(void)cn_socket_option(fd, SOL_SOCKET, SO_PRIORITY, 0);
	(void)cn_socket_send_buffer(fd, CN_DIRECT_SOCKET_BUF, 0);
	s->open[s->n].node = to->node;
	s->open[s->n].credit = 0;
	s->open[s->n++].fd = fd;
	return fd;
}

/**
 * A queueing discipline such as tbf cuts a send into packets, and the kernel charges for each. With
 * scatter-gather they share the send's pages. Without it, or if they are sent singly, each has a
 * buffer whose size is a power of two. A burst that costs more than was reserved overfills the
 * socket, which then drops the progress record behind it.
 *
 * @return most that the kernel charges to a socket for a burst, on any device [bytes]
 */
static uint32_t charge_of(const struct cn_burst *b)
{
	uint32_t charge = 0;

	for (uint32_t i = 0; i < b->n; i++) {
		uint32_t len = b->frame[i]->len;
		uint32_t buffer = 1u << (32 - __builtin_clz(len + BUFFER_EXTRA - 1));

		charge += CN_MAX(len + PACKET_CHARGE, buffer + DESCRIPTOR);
	}
	return charge;
}

/** Renews a socket's credit. @return false: it holds nothing, or the kernel does not tell */
static bool is_busy(struct cn_direct_sockets *s, uint32_t i)
{
	uint32_t v[SK_MEMINFO_VARS] = {0};

	(void)getsockopt(s->open[i].fd, SOL_SOCKET, SO_MEMINFO, v, &(socklen_t){sizeof v});
	s->open[i].credit =
		v[SK_MEMINFO_SNDBUF] - CN_MIN(v[SK_MEMINFO_SNDBUF], v[SK_MEMINFO_WMEM_ALLOC]);
	return v[SK_MEMINFO_WMEM_ALLOC] != 0;
}

struct cn_room cn_direct_sockets_room(
	struct cn_direct_sockets *s, const struct cn_burst *b, uint32_t node)
{
	uint32_t charge = charge_of(b);
	uint32_t need = charge + CN_BURST_SPARE * PACKET_CHARGE;
	uint32_t at = place_of(s, node);
	bool device = s->n > 1;

	if (at == s->n) {
		return (struct cn_room){.n = b->n};
	}
	if (s->open[at].credit >= need || !is_busy(s, at) || s->open[at].credit >= need) {
		s->open[at].credit -= CN_MIN(s->open[at].credit, charge);
		return (struct cn_room){.n = b->n};
	}
	for (uint32_t i = 0; i < s->n && device; i++) {
		device = i == at || is_busy(s, i);
	}
	return (struct cn_room){.device = device, .mark = s->open[at].credit};
}

/** @return how many of d[n] one send can carry: only its last segment may be shorter */
static uint32_t segments_of(const struct iovec *d, uint32_t n)
{
	size_t len = d[0].iov_len;
	uint32_t i = 1;

	while (i < CN_MIN(n, CN_SOCKET_SEGMENTS) && d[i - 1].iov_len == len &&
		d[i].iov_len <= len && i * len + d[i].iov_len <= CN_SOCKET_GSO_BYTES) {
		i++;
	}
	return i;
}

/** @return 0; errno */
static int send_segments(
	int fd, const struct cn_direct_target *to, const struct iovec *d, uint32_t n)
{
	_Alignas(struct cmsghdr) char control[CN_SOCKET_SEGMENT_SPACE] = {0};
	struct iovec iov[CN_SOCKET_SEGMENTS];
	struct mmsghdr m = {.msg_hdr = {.msg_name = to->addr,
				    .msg_namelen = to->addr_len,
				    .msg_iov = memcpy(iov, d, n * sizeof *d),
				    .msg_iovlen = n}};

	if (n > 1) {
		cn_socket_segment(&m.msg_hdr, control, (uint16_t)d->iov_len);
	}
	return cn_socket_send(fd, &m, 1) == 1 ? 0 : errno;
}

uint32_t cn_direct_sockets_send(struct cn_direct_sockets *s, const struct cn_direct_target *to,
	const struct iovec *d, uint32_t n, struct cn_offload *offload, uint64_t *calls)
{
	int fd = socket_for(s, to);
	uint32_t sent = 0;
	bool segments;

	if (offload->state == CN_OFFLOAD_PAUSED) {
		cn_offload_on_time(offload, cn_clock_now());
	}
	segments = offload->state == CN_OFFLOAD_ON;
	while (sent < n) {
		uint32_t k = segments ? segments_of(d + sent, n - sent) : 1;
		int error = send_segments(fd, to, d + sent, k);

		(*calls)++;
		if (error == 0) {
			sent += k;
			offload->n_batches += k > 1;
		} else if (k > 1 && error != EAGAIN && cn_socket_may_blame_offload(error)) {
			segments = false; /* only here: the paths to other nodes may take them */
		} else {
			break;
		}
	}
	return sent;
}
