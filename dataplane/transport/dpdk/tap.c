/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The copies of a capture, and their pool; see tap.h.
 */
#include "dataplane/transport/dpdk/tap.h"

#include "dataplane/transport/dpdk/dpdk.h"
#include "rings/base/assert.h"
#include "rings/ring/spsc.h"

#include <errno.h>
#include <rte_cycles.h>
#include <rte_errno.h>
#include <rte_pcapng.h>
#include <rte_version.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/** What the library puts behind a packet at most: padding, options and a length [bytes]. */
#define TRAILER 64u
/** Longest copy; an mbuf's length has 16 bits. DPDK 22.11 makes a wrong block of a chain. */
#define SNAP_MAX (UINT16_MAX - RTE_PKTMBUF_HEADROOM - TRAILER - 7u)

/** How pcapng's Enhanced Packet Block begins. */
struct packet_block {
	uint32_t type;
	uint32_t len;
	uint32_t interface;
	uint32_t time_high;
	uint32_t time_low;
	uint32_t captured_len;
	uint32_t original_len;
};

/* The library's interface is marked as experimental before DPDK 23.11, and has changed twice. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
static struct rte_mbuf *make_block(
	const struct cn_tap *tap, const struct rte_mbuf *m, enum rte_pcapng_direction direction)
{
#if RTE_VERSION >= RTE_VERSION_NUM(23, 11, 0, 0)
	return rte_pcapng_copy(0, 0, m, tap->pool, tap->snap_len, direction, NULL);
#elif RTE_VERSION >= RTE_VERSION_NUM(23, 3, 0, 0)
	return rte_pcapng_copy(0, 0, m, tap->pool, tap->snap_len, rte_rdtsc(), direction, NULL);
#else
	return rte_pcapng_copy(0, 0, m, tap->pool, tap->snap_len, rte_rdtsc(), direction);
#endif
}
#pragma GCC diagnostic pop

/* The poll thread's side. */

/**
 * Completes a block. The time is the system's: the library's comes from an estimate of the TSC's
 * rate, and drifts away from other captures and from the log.
 */
static void complete(const struct cn_tap *tap, struct rte_mbuf *copy, const struct rte_mbuf *m,
	uint32_t interface, uint64_t now_ns)
{
	struct packet_block *b = rte_pktmbuf_mtod(copy, struct packet_block *);
	/* The library puts a stripped VLAN tag back, but counts it in one length only. */
	uint32_t tags = b->captured_len - CN_MIN(m->pkt_len, tap->snap_len);

	b->interface = interface;
	b->time_high = (uint32_t)(now_ns >> 32);
	b->time_low = (uint32_t)now_ns;
	b->original_len = m->pkt_len + tags;
}

static void copy_all(struct cn_tap *tap, struct cn_tap_port *port, struct rte_mbuf *const *m,
	uint32_t n, enum rte_pcapng_direction direction)
{
	uint64_t left = __atomic_load_n(&tap->left, __ATOMIC_RELAXED);
	struct timespec now;

	(void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail */
	for (uint32_t i = 0; i < n && left != 0; i++) {
		struct rte_mbuf *copy = make_block(tap, m[i], direction);
		uint32_t queued;

		if (copy == NULL) {
			CN_FIGURE_ADD(port->dropped, 1);
			continue;
		}
		complete(tap, copy, m[i], port->interface,
			(uint64_t)now.tv_sec * CN_SEC(1) + (uint64_t)now.tv_nsec);
		queued = cn_spsc_enqueue(tap->copies, &copy, 1);
		cn_assert(queued == 1); /* the queue holds the whole pool */
		CN_FIGURE_ADD(port->copied, 1);
		left--;
	}
	__atomic_store_n(&tap->left, left, __ATOMIC_RELAXED);
}

/** Each side stores its flag and then loads the other's, sequentially consistent. So either this
 * thread sees that the tap is off, or cn_tap_stop() sees that it copies. */
static bool enter(struct cn_tap *tap, const struct cn_dpdk_port *p)
{
	__atomic_store_n(&tap->is_copying, true, __ATOMIC_SEQ_CST);
	/* The caller may have loaded p->tap during an earlier capture, of another port. */
	return __atomic_load_n(&tap->is_on, __ATOMIC_SEQ_CST) &&
	       __atomic_load_n(&p->tap, __ATOMIC_RELAXED) != NULL;
}

static void leave(struct cn_tap *tap)
{
	__atomic_store_n(&tap->is_copying, false, __ATOMIC_RELEASE);
}

void cn_tap_rx(
	struct cn_tap *tap, const struct cn_dpdk_port *p, struct rte_mbuf *const *m, uint32_t n)
{
	if (enter(tap, p)) {
		copy_all(tap, &tap->port[p->number], m, n, RTE_PCAPNG_DIRECTION_IN);
	}
	leave(tap);
}

void cn_tap_tx(struct cn_tap *tap, const struct cn_dpdk_port *p)
{
	if (enter(tap, p)) {
		struct cn_tap_port *port = &tap->port[p->number];
		/* A packet leaves the queue in one of these two ways, so this numbers the first. */
		uint64_t first = p->stats.tx_packets + p->stats.tx_given_up;
		uint32_t offered = (uint32_t)CN_MIN(CN_MAX(port->tx_next, first) - first, p->n_txq);

		copy_all(tap, port, p->txq + offered, p->n_txq - offered, RTE_PCAPNG_DIRECTION_OUT);
		port->tx_next = first + p->n_txq;
	}
	leave(tap);
}

/* The helper's side. */

static int make_pool(struct cn_tap *tap)
{
	struct rte_pktmbuf_pool_private layout = {
		.mbuf_data_room_size = (uint16_t)(RTE_PKTMBUF_HEADROOM + tap->snap_len + TRAILER)};
	uint32_t size = (uint32_t)sizeof(struct rte_mbuf) + layout.mbuf_data_room_size;
	unsigned flags = RTE_MEMPOOL_F_SC_GET | RTE_MEMPOOL_F_NO_IOVA_CONTIG;
	/* Alignment may cost the space of one. */
	uint32_t n = CN_TAP_BYTES / rte_mempool_calc_obj_size(size, flags, NULL) - 1;
	char name[RTE_MEMPOOL_NAMESIZE];
	int rc;

	/* The address keeps the name apart from those of an application and of other nodes. */
	(void)snprintf(name, sizeof name, "cn_tap_%" PRIxPTR, (uintptr_t)tap);
	tap->pool = rte_mempool_create_empty(
		name, CN_MIN(n, CN_TAP_COPIES), size, 0, sizeof layout, SOCKET_ID_ANY, flags);
	if (tap->pool == NULL) {
		return -ENOMEM;
	}
	rc = rte_mempool_set_ops_byname(tap->pool, "ring_mp_sc", NULL);
	if (rc != 0) {
		return rc;
	}
	rte_pktmbuf_pool_init(tap->pool, &layout);
	rc = rte_mempool_populate_iova(
		tap->pool, tap->memory, RTE_BAD_IOVA, CN_TAP_BYTES, NULL, NULL);
	if (rc <= 0) {
		return -ENOMEM;
	}
	(void)rte_mempool_obj_iter(tap->pool, rte_pktmbuf_init, NULL); /* it returns the count */
	return 0;
}

/** Every page is touched here, so that the poll thread takes no page fault. */
static int allocate(struct cn_tap *tap)
{
	size_t size = cn_spsc_size(CN_TAP_COPIES + 1, sizeof(struct rte_mbuf *));
	void *queue = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(size, CN_CACHE_LINE));
	void *memory;

	if (queue == NULL) {
		return -ENOMEM;
	}
	explicit_bzero(queue, size);
	tap->copies = cn_spsc_init(queue, CN_TAP_COPIES + 1, sizeof(struct rte_mbuf *));
	memory = mmap(NULL, CN_TAP_BYTES, PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
	if (memory == MAP_FAILED) {
		return -ENOMEM;
	}
	tap->memory = memory;
	return make_pool(tap);
}

int cn_tap_start(struct cn_tap *tap, struct cn_dpdk_port *ports, uint32_t n,
	const struct cn_capture_request *r, uint32_t longest)
{
	uint32_t interface = 0;
	int rc;

	tap->snap_len = CN_MIN(CN_MIN(r->snap_len != 0 ? r->snap_len : longest, longest), SNAP_MAX);
	tap->left = r->count != 0 ? r->count : UINT64_MAX;
	rc = allocate(tap);
	if (rc != 0) {
		return rc;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (cn_tap_wants(r, i)) {
			tap->port[i] = (struct cn_tap_port){.interface = interface++};
			__atomic_store_n(&ports[i].tap, tap, __ATOMIC_RELAXED);
			__atomic_store_n(&ports[i].is_direct, false, __ATOMIC_RELAXED);
		}
	}
	__atomic_store_n(&tap->is_on, true, __ATOMIC_SEQ_CST);
	return 0;
}

void cn_tap_stop(struct cn_tap *tap, struct cn_dpdk_port *ports, uint32_t n)
{
	__atomic_store_n(&tap->is_on, false, __ATOMIC_SEQ_CST);
	for (uint32_t i = 0; i < n; i++) {
		__atomic_store_n(&ports[i].tap, NULL, __ATOMIC_RELAXED);
		__atomic_store_n(&ports[i].is_direct, ports[i].pump == NULL, __ATOMIC_RELAXED);
	}
	/* Pairs with the release in leave(). */
	while (__atomic_load_n(&tap->is_copying, __ATOMIC_SEQ_CST)) {
		(void)usleep(100); /* a shorter sleep only repeats the check */
	}
}

void cn_tap_free(struct cn_tap *tap)
{
	rte_mempool_free(tap->pool);
	if (tap->memory != NULL) {
		(void)munmap(tap->memory, CN_TAP_BYTES); /* it is mapped */
	}
	free(tap->copies);
	tap->pool = NULL;
	tap->memory = NULL;
	tap->copies = NULL;
}
