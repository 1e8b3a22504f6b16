/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AF_XDP sockets; see xsk.h. Of each ring's two indexes the kernel writes one and the owner the
 * other; every acquire here pairs with the kernel's release of its index.
 */
#include "dataplane/transport/dpdk/xdp/xsk.h"

#include "dataplane/transport/dpdk/xdp/packet.h"
#include "dataplane/transport/socket.h"
#include "rings/base/assert.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <linux/if_xdp.h>
#include <rte_mbuf.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>

/* Packets in several buffers, since Linux 6.6. */
#ifndef XDP_USE_SG
#define XDP_USE_SG    (1 << 4)
#define XDP_PKT_CONTD (1 << 0)
#endif

/** Longest IP packet in several buffers, of which the kernel allows 17 [bytes]. */
#define MULTI_BUFFER_MTU 16384u
/** Most packets that the kernel sends in one call. */
#define KERNEL_BATCH 32u
/** Longest busy poll [us]. */
#define BUSY_POLL_US 20

/* Opening. */

static int register_umem(struct cn_xsk *s, uint32_t n_buffers)
{
	size_t len = (size_t)n_buffers * CN_XSK_BUFFER_LEN;
	void *umem = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct xdp_umem_reg reg;

	if (umem == MAP_FAILED) {
		return -errno;
	}
	s->umem = umem;
	s->umem_len = len;
	(void)madvise(umem, len, MADV_HUGEPAGE); /* normal pages are only slower */
	(void)madvise(umem, len, MADV_DONTFORK); /* a fork would copy the pinned pages */
	memset(&reg, 0, sizeof reg);             /* later kernels read its padding */
	reg.addr = (uintptr_t)umem;
	reg.len = len;
	reg.chunk_size = CN_XSK_BUFFER_LEN;
	return setsockopt(s->fd, SOL_XDP, XDP_UMEM_REG, &reg, sizeof reg) == 0 ? 0 : -errno;
}

static int map_rings(struct cn_xsk *s, uint32_t n_rx)
{
	struct xdp_mmap_offsets at;
	const struct {
		struct cn_xsk_ring *ring;
		const struct xdp_ring_offset *at;
		int option;
		uint32_t n;
		off_t page;
		size_t entry_len;
	} rings[] = {
		{&s->rx, &at.rx, XDP_RX_RING, n_rx, XDP_PGOFF_RX_RING, sizeof(struct xdp_desc)},
		{&s->tx, &at.tx, XDP_TX_RING, CN_XSK_TX_BUFFERS, XDP_PGOFF_TX_RING,
			sizeof(struct xdp_desc)},
		{&s->fill, &at.fr, XDP_UMEM_FILL_RING, n_rx, XDP_UMEM_PGOFF_FILL_RING,
			sizeof(uint64_t)},
		{&s->completion, &at.cr, XDP_UMEM_COMPLETION_RING, CN_XSK_TX_BUFFERS,
			XDP_UMEM_PGOFF_COMPLETION_RING, sizeof(uint64_t)}};

	if (getsockopt(s->fd, SOL_XDP, XDP_MMAP_OFFSETS, &at, &(socklen_t){sizeof at}) != 0) {
		return -errno;
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(rings); i++) {
		size_t len = rings[i].at->desc + rings[i].n * rings[i].entry_len;
		int rc = cn_socket_option(s->fd, SOL_XDP, rings[i].option, (int)rings[i].n);
		void *map;

		if (rc != 0) {
			return rc;
		}
		map = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, s->fd,
			rings[i].page);
		if (map == MAP_FAILED) {
			return -errno;
		}
		*rings[i].ring =
			(struct cn_xsk_ring){.producer = RTE_PTR_ADD(map, rings[i].at->producer),
				.consumer = RTE_PTR_ADD(map, rings[i].at->consumer),
				.flags = RTE_PTR_ADD(map, rings[i].at->flags),
				.entries = RTE_PTR_ADD(map, rings[i].at->desc),
				.mask = rings[i].n - 1,
				.map = map,
				.map_len = len};
	}
	return 0;
}

static int bind_queue(struct cn_xsk *s)
{
	uint16_t mode = s->conf.zero_copy ? XDP_USE_NEED_WAKEUP : XDP_COPY;
	struct sockaddr_xdp at = {.sxdp_family = AF_XDP,
		.sxdp_flags = mode | XDP_USE_SG,
		.sxdp_ifindex = s->conf.if_index,
		.sxdp_queue_id = s->conf.queue};

	/* Most drivers would silently give up zero-copy for XDP_USE_SG. */
	if (!s->conf.zero_copy) {
		int rc = bind(s->fd, (struct sockaddr *)&at, sizeof at) == 0 ? 0 : -errno;

		if (rc != -EINVAL) {
			s->max_len = MULTI_BUFFER_MTU;
			s->takes_fragments = true;
			return rc;
		}
	}
	at.sxdp_flags = mode;
	s->max_len = CN_XSK_ONE_BUFFER_MTU;
	return bind(s->fd, (struct sockaddr *)&at, sizeof at) == 0 ? 0 : -errno;
}

static int set_up(struct cn_xsk *s)
{
	uint32_t n_rx = cn_xsk_rx_buffers(s->conf.mtu);
	uint32_t n_tx = s->conf.sends ? CN_XSK_TX_BUFFERS : 0;
	int rc = register_umem(s, n_rx + n_tx);

	rc = rc == 0 ? map_rings(s, rte_align32pow2(n_rx)) : rc;
	if (rc != 0) {
		return rc;
	}
	for (uint32_t i = 0; i < n_rx; i++) {
		((uint64_t *)s->fill.entries)[i] = (uint64_t)i * CN_XSK_BUFFER_LEN;
	}
	__atomic_store_n(s->fill.producer, n_rx, __ATOMIC_RELEASE);
	for (; s->n_free < n_tx; s->n_free++) {
		s->free[s->n_free] = (uint64_t)(n_rx + s->n_free) * CN_XSK_BUFFER_LEN;
	}
	/* The socket works with whatever the kernel grants of these. */
	(void)cn_socket_send_buffer(s->fd, CN_SOCKET_BUF_DEFAULT, 0);
	if (s->conf.busy_budget != 0) {
		(void)cn_socket_option(s->fd, SOL_SOCKET, SO_PREFER_BUSY_POLL, 1);
		(void)cn_socket_option(s->fd, SOL_SOCKET, SO_BUSY_POLL, BUSY_POLL_US);
		(void)cn_socket_option(
			s->fd, SOL_SOCKET, SO_BUSY_POLL_BUDGET, (int)s->conf.busy_budget);
	}
	return bind_queue(s);
}

int cn_xsk_open(const struct cn_xsk_conf *conf, struct cn_xsk **ret)
{
	struct cn_xsk *s = calloc(1, sizeof *s);
	int rc;

	if (s == NULL) {
		return -ENOMEM;
	}
	s->conf = *conf;
	s->fd = socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0);
	rc = s->fd >= 0 ? set_up(s) : -errno;
	if (rc != 0) {
		cn_xsk_close(s);
		return rc;
	}
	*ret = s;
	return 0;
}

static void unmap(void *map, size_t len)
{
	if (map != NULL) {
		(void)munmap(map, len);
	}
}

void cn_xsk_close(struct cn_xsk *s)
{
	if (s != NULL) {
		unmap(s->rx.map, s->rx.map_len);
		unmap(s->tx.map, s->tx.map_len);
		unmap(s->fill.map, s->fill.map_len);
		unmap(s->completion.map, s->completion.map_len);
		cn_descriptor_close(&s->fd);
		unmap(s->umem, s->umem_len);
		free(s);
	}
}

uint64_t cn_xsk_missed(const struct cn_xsk *s)
{
	struct xdp_statistics stats = {0};

	(void)getsockopt(s->fd, SOL_XDP, XDP_STATISTICS, &stats, &(socklen_t){sizeof stats});
	return stats.rx_dropped + stats.rx_ring_full;
}

/* Receiving. */

/** Returns the buffers before `end` to the kernel. The fill ring has space for all buffers. */
static void refill(struct cn_xsk *s, uint32_t end)
{
	const struct xdp_desc *descs = s->rx.entries;
	uint64_t *fill = s->fill.entries;
	uint32_t filled = *s->fill.producer;

	for (uint32_t i = *s->rx.consumer; i != end; i++) {
		fill[filled++ & s->fill.mask] = descs[i & s->rx.mask].addr;
	}
	__atomic_store_n(s->rx.consumer, end, __ATOMIC_RELEASE);
	__atomic_store_n(s->fill.producer, filled, __ATOMIC_RELEASE);
}

static bool needs_wakeup(const struct cn_xsk *s)
{
	return s->conf.busy_budget != 0 ||
	       (s->conf.zero_copy && (__atomic_load_n(s->fill.flags, __ATOMIC_RELAXED) &
					     XDP_RING_NEED_WAKEUP) != 0);
}

uint32_t cn_xsk_rx(struct cn_xsk *s, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max)
{
	const struct xdp_desc *descs = s->rx.entries;
	uint32_t end = cn_xsk_produced(s);
	uint32_t done = *s->rx.consumer;
	struct rte_mbuf *m = NULL;
	uint32_t n = 0;

	for (uint32_t i = done; i != end && n < max; i++) {
		const struct xdp_desc *d = &descs[i & s->rx.mask];

		m = cn_xdp_packet_append(pool, m, s->umem + d->addr, d->len);
		if (m == NULL) {
			break;
		}
		if ((d->options & XDP_PKT_CONTD) == 0) {
			ret[n++] = m;
			m = NULL;
			done = i + 1;
		}
	}
	rte_pktmbuf_free(m); /* a part of a packet is read again with its rest */
	if (n != 0) {
		refill(s, done);
	} else if (needs_wakeup(s)) {
		(void)syscall(SYS_recvfrom, s->fd, NULL, 0L, MSG_DONTWAIT, NULL, NULL);
	}
	return n;
}

/* Sending. */

static void reclaim(struct cn_xsk *s)
{
	const uint64_t *sent = s->completion.entries;
	uint32_t end = __atomic_load_n(s->completion.producer, __ATOMIC_ACQUIRE);

	for (uint32_t i = *s->completion.consumer; i != end; i++) {
		cn_assert(s->n_free < CN_XSK_TX_BUFFERS);
		s->free[s->n_free++] = sent[i & s->completion.mask];
	}
	__atomic_store_n(s->completion.consumer, end, __ATOMIC_RELEASE);
}

bool cn_xsk_put(struct cn_xsk *s, const struct rte_mbuf *m)
{
	struct xdp_desc *descs = s->tx.entries;
	uint32_t end = *s->tx.producer;

	reclaim(s);
	if (s->n_free * CN_XSK_BUFFER_LEN < m->pkt_len) {
		return false;
	}
	for (uint32_t at = 0; at < m->pkt_len; at += CN_XSK_BUFFER_LEN) {
		uint32_t len = CN_MIN(m->pkt_len - at, CN_XSK_BUFFER_LEN);
		uint64_t addr = s->free[--s->n_free];
		/* DPDK copies only bytes that lie in several mbufs. */
		const void *bytes = rte_pktmbuf_read(m, at, len, s->umem + addr);

		if (bytes != s->umem + addr) {
			memcpy(s->umem + addr, bytes, len);
		}
		descs[end++ & s->tx.mask] = (struct xdp_desc){.addr = addr,
			.len = len,
			.options = at + len < m->pkt_len ? XDP_PKT_CONTD : 0};
	}
	__atomic_store_n(s->tx.producer, end, __ATOMIC_RELEASE);
	return true;
}

static uint32_t n_unsent(const struct cn_xsk *s)
{
	return *s->tx.producer - __atomic_load_n(s->tx.consumer, __ATOMIC_RELAXED);
}

bool cn_xsk_flush(struct cn_xsk *s)
{
	/* The calls are counted, since many kernels show their progress only at the queue's end. */
	for (uint32_t n = n_unsent(s) / KERNEL_BATCH + 1; n != 0 && n_unsent(s) != 0; n--) {
		(void)syscall(SYS_sendto, s->fd, NULL, 0L, MSG_DONTWAIT, NULL, 0L);
	}
	return n_unsent(s) == 0;
}
