/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Memory of the DPDK transport. The pool of frames counts what the data plane holds; around it
 * there are mbufs that lie in devices and queues, so that the mempool below never runs dry before
 * the pool does:
 *
 *     frames  = pool + a port's (receive descriptors of two queues + transmit descriptors
 *               + segments * (queue of built packets + receive burst + that of the token's queue
 *               + fragments being put together)) + segments * a second port's rings and bursts of
 *               its thread + what threads keep at hand + 64
 *     headers = a port's (transmit descriptors + queue) + a second port's ring and burst
 *               + what threads keep at hand + 64
 *     pieces  = (segments + 1) * (a port's (transmit descriptors + queue) + a second port's ring
 *               and burst) + what threads keep at hand + 64
 *
 * Segments are the mbufs of the longest packet: a port's mtu may be above the size of a frame.
 * Pieces are what fragments refer to messages by: one for each mbuf that a fragment has a part of.
 *
 * Receive queues are as deep as the devices offer, or as dpdk.memory allows. The af_xdp driver
 * takes a fixed number of buffers for each of its queues.
 *
 * They lie on the NUMA node of port 0's device, which DPDK has found by now: the ring's own port. A
 * window's frames are one pool, whichever port they came by.
 */
#include "dataplane/transport/dpdk/mempool.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/ethdev.h"
#include "rings/process/numa.h"

#include <errno.h>
#include <rte_errno.h>
#include <rte_mbuf_pool_ops.h>
#include <rte_version.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/** Threads that take and give mbufs: the poll thread, the one that opens, the one that resets, and
 * a second port's. */
#define THREADS (2u + CN_DPDK_PORTS)
/** A cache is flushed when it holds half as much again. */
#define CACHE_MAX (CN_DPDK_CACHE * 3u / 2u)
#define SPARE     64u
/** The private area of an mbuf is padded, so that received packets begin on a cache line [bytes].
 */
#define FRAME_PRIV CN_ALIGN_UP(sizeof(struct cn_frame), (size_t)RTE_CACHE_LINE_SIZE)
/** Where a frame that is made here begins in its buffer. With IPv4 and no VLAN its packet then
 * begins on a cache line, from where devices and drivers read fastest [bytes]. */
#define FRAME_AT (RTE_CACHE_LINE_MIN_SIZE + CN_NETWIRE_ETH + CN_NETWIRE_IPV4 + CN_NETWIRE_UDP)
_Static_assert(
	FRAME_AT >= CN_NETWIRE_HDR_MAX && FRAME_AT <= RTE_PKTMBUF_HEADROOM, "any headers fit");
/** Part of dpdk.memory that deep queues leave to DPDK, the drivers and reassembly [bytes]. */
#define MEMORY_RESERVE (24u << 20)
/** What a guest needs beyond its buffers: for caches, queues and reassembly [bytes]. */
#define GUEST_RESERVE (3 * sizeof(struct rte_mempool_cache) * RTE_MAX_LCORE + (6u << 20))
/** Longest buffer: DPDK counts it in 16 bits, with the room in front [bytes]. */
#define ELEM_MAX ((UINT16_MAX - RTE_PKTMBUF_HEADROOM) / CN_CACHE_LINE * CN_CACHE_LINE)

/** Buffers that DPDK's af_xdp driver takes for a receive queue, whatever the queue's length. */
#define AF_XDP_FILL_BUFFERS 2048u
/** Its longest buffer, whose mbuf fits a page of 4 KiB. Every AF_XDP port keeps to that, so that a
 * dpdk.memory suffices with either driver [bytes]. */
#define AF_XDP_BUFFER_MAX 3584u

/** An application may poll the node from each of its lcores in turn, and every one of them keeps a
 * cache. @return mbufs of a pool that may lie in caches */
static uint32_t cached(void)
{
	return (THREADS + (cn_eal_is_guest() ? rte_lcore_count() : 0)) * CACHE_MAX;
}

static bool is_xdp(const struct cn_dpdk_port_conf *port)
{
	return cn_device_name_is_xdp(port->device);
}

static bool is_af_xdp_driver(const struct cn_dpdk_port_conf *port)
{
	return port->xdp == NULL && is_xdp(port);
}

static struct cn_frame *source_take(void *env)
{
	const struct cn_dpdk_memory *mem = env;
	struct rte_mbuf *m = rte_mbuf_raw_alloc(mem->frames); /* nic_tx.c sets what is sent */
	struct cn_frame *f;

	if (m == NULL) {
		return NULL;
	}
	f = cn_dpdk_frame(m);
	f->buf = (uint8_t *)m->buf_addr + FRAME_AT;
	f->cap = mem->elem_size;
	f->idx = 0;
	f->home = CN_PLANE_DATA;
	return f;
}

static void source_give(void *env, struct cn_frame *f)
{
	(void)env;
	/* If the device has not sent it yet, it is the device that frees it. */
	cn_dpdk_piece_free(f);
}

/** A pool to be made. */
struct pool_want {
	const char *name;
	uint32_t n;
	uint32_t room; /**< for data [bytes] */
	uint16_t priv; /**< private area [bytes] */
	int socket;    /**< NUMA node; SOCKET_ID_ANY: wherever */
	bool any_page; /**< a buffer may lie across the end of a page */
};

/** A stack hands out the buffers that were freed last, and so are in the CPU's cache; DPDK's
 * default ring cycles through all. Some devices want a kind of pool of their own, and dpdk.eal_args
 * may name one. The application's choice is not for us: it may be for one thread only.
 * @return 0; -errno */
static int choose_ops(struct rte_mempool *m)
{
	bool is_named = !cn_eal_is_guest() && rte_mbuf_user_mempool_ops() != NULL;

	if (!is_named && rte_mbuf_platform_mempool_ops() == NULL &&
		rte_mempool_set_ops_byname(m, "lf_stack", NULL) == 0) {
		return 0;
	}
	return rte_mempool_set_ops_byname(m, rte_mbuf_best_mempool_ops(), NULL);
}

static void init_mbuf(struct rte_mempool *m, void *unused, void *mbuf, unsigned idx)
{
	rte_pktmbuf_init(m, unused, mbuf, idx);
	memset(rte_mbuf_to_priv(mbuf), 0, rte_pktmbuf_priv_size(m));
}

static struct rte_mempool *make_at(const struct pool_want *w, int socket)
{
	struct rte_pktmbuf_pool_private sizes = {
		.mbuf_data_room_size = (uint16_t)w->room, .mbuf_priv_size = w->priv};
	char name[RTE_MEMPOOL_NAMESIZE];
	struct rte_mempool *m;
	int rc;

	/* An application's pools share the names with ours. */
	(void)snprintf(name, sizeof name, "coronet_%s", w->name);
	m = rte_mempool_create_empty(name, w->n,
		(uint32_t)sizeof(struct rte_mbuf) + w->priv + w->room, CN_DPDK_CACHE, sizeof sizes,
		socket, w->any_page ? RTE_MEMPOOL_F_NO_IOVA_CONTIG : 0);
	if (m == NULL) {
		return NULL;
	}
	rte_pktmbuf_pool_init(m, &sizes);
	rc = choose_ops(m);
	rc = rc == 0 ? rte_mempool_populate_default(m) : rc;
	if (rc < 0) {
		rte_mempool_free(m);
		rte_errno = -rc;
		return NULL;
	}
	(void)rte_mempool_obj_iter(m, init_mbuf, NULL); /* it returns their number */
	return m;
}

static struct rte_mempool *make(const struct pool_want *w, char *errbuf, uint32_t errlen)
{
	struct rte_mempool *m = make_at(w, w->socket);

	if (m == NULL && w->socket != SOCKET_ID_ANY) {
		m = make_at(w, SOCKET_ID_ANY); /* memory that is far is better than none */
	}
	if (m == NULL && rte_errno == EINVAL && rte_mbuf_user_mempool_ops() != NULL) {
		(void)snprintf(errbuf, errlen,
			"the mempool driver %s of --mbuf-pool-ops-name makes no pool for %s",
			rte_mbuf_user_mempool_ops(), w->name);
	} else if (m == NULL) {
		(void)snprintf(errbuf, errlen,
			"%u buffers of %u bytes for %s: %s; raise dpdk.memory, or lower "
			"totem.window_frames",
			w->n, w->room, w->name, rte_strerror(rte_errno));
	}
	return m;
}

/** Only a real device has to find a buffer's bytes side by side in physical memory; net_af_xdp
 * hands buffers to one. On plain pages that costs a page a buffer. */
static bool is_any_page(const struct cn_dpdk_conf *conf)
{
	bool real = cn_eal_has_hugepages();

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		real = real || cn_bond_args_has_hardware(conf->port[i].device) ||
		       is_af_xdp_driver(&conf->port[i]);
	}
	return !real;
}

/** @return mbufs of the longest packet */
static uint32_t segments_of(const struct cn_dpdk_conf *conf, const struct cn_pool_conf *pool)
{
	uint32_t mtu = 0;

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		mtu = CN_MAX(mtu, conf->port[i].mtu);
	}
	return (mtu + CN_NETWIRE_ETH + CN_NETWIRE_TAG + pool->elem_size - 1) / pool->elem_size;
}

static bool has_port(const struct cn_dpdk_conf *conf, bool (*is)(const struct cn_dpdk_port_conf *))
{
	bool found = false;

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		found = found || is(&conf->port[i]);
	}
	return found;
}

static void put_if_registered(struct rte_mempool *m, void *unused, void *mbuf, unsigned idx)
{
	size_t each = m->header_size + m->elt_size + m->trailer_size;
	size_t at = RTE_PTR_DIFF(mbuf, STAILQ_FIRST(&m->mem_list)->addr) - m->header_size;

	(void)unused;
	(void)idx;
	if (at <= each * (m->size - 1)) {
		rte_mempool_generic_put(m, &mbuf, 1, NULL);
	}
}

/** Before DPDK 24.07, af_xdp registers a pool with the kernel as if it had no gaps at the ends of
 * pages. A packet in a buffer beyond that range would be lost, so those leave the pool. */
static void withhold_unregistered(struct rte_mempool *m)
{
	void *mbuf;

	while (rte_mempool_generic_get(m, &mbuf, 1, NULL) == 0) {
	}
	(void)rte_mempool_obj_iter(m, put_if_registered, NULL); /* it returns their number */
}

/** @return descriptors of one queue of the least depth on every card */
static uint32_t descriptors_of(const struct cn_dpdk_conf *conf)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		n += cn_bond_args_n_cards(conf->port[i].device) * CN_DPDK_DESCRIPTORS;
	}
	return n;
}

uint32_t cn_mempool_frames(const struct cn_dpdk_conf *conf, const struct cn_pool_conf *pool)
{
	uint32_t ring = CN_DPDK_PUMP_RING + CN_DPDK_BURST;
	uint32_t packets = CN_DPDK_TXQ + CN_DPDK_BURST + CN_DPDK_TOKENS +
			   CN_DPDK_FRAG_PACKETS * RTE_LIBRTE_IP_FRAG_MAX_FRAG;
	uint32_t segments = segments_of(conf, pool);

	return pool->n + 3 * descriptors_of(conf) + conf->n_ports * segments * packets +
	       (conf->n_ports - 1) * 2 * segments * ring + cached() + SPARE;
}

/** @return estimated memory of a pool [bytes] */
static uint64_t bytes_of(const struct pool_want *w)
{
	uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);
	uint64_t each = rte_mempool_calc_obj_size(
		(uint32_t)sizeof(struct rte_mbuf) + w->priv + w->room, 0, NULL);

	if (!w->any_page && !cn_eal_has_hugepages()) {
		each = each < page ? page / (page / each) : CN_ALIGN_UP(each, page);
	}
	return (each + 2 * sizeof(void *)) * w->n; /* with its slots in the pool's ring */
}

/** @return mbufs that receive queues of `depth` descriptors take beyond cn_mempool_frames() */
static uint32_t extra_frames(const struct cn_dpdk_conf *conf, uint32_t depth)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		const struct cn_dpdk_port_conf *port = &conf->port[i];
		n += cn_bond_args_n_cards(port->device) * CN_MAX(port->queues, 1u) *
		     (CN_MIN(depth, cn_ethdev_rx_depth(port)) - CN_DPDK_DESCRIPTORS);
		if (is_af_xdp_driver(port) && depth > CN_DPDK_DESCRIPTORS) {
			n += AF_XDP_FILL_BUFFERS; /* if memory is short, reassembly goes without */
		}
	}
	return n;
}

/** @return the greatest depth with which the frames fit beside `others` bytes of other pools */
static uint32_t choose_depth(
	const struct cn_dpdk_conf *conf, const struct pool_want *least, uint64_t others)
{
	struct pool_want frames = *least;
	uint32_t depth = CN_DPDK_RX_DESCRIPTORS_MAX;

	for (; depth > CN_DPDK_DESCRIPTORS; depth /= 2) {
		frames.n = least->n + extra_frames(conf, depth);
		if (bytes_of(&frames) + others + MEMORY_RESERVE <= (uint64_t)conf->memory_mib
									   << 20) {
			break;
		}
	}
	return depth;
}

void cn_mempool_ask_for_more(const struct cn_dpdk_memory *m, char *errbuf, uint32_t errlen)
{
	size_t at = strlen(errbuf);

	if (cn_eal_is_guest()) {
		(void)snprintf(errbuf + at, errlen - at,
			"%sthe application's DPDK has too little free memory: the node needs %u "
			"MiB; give DPDK more (-m, --socket-mem or hugepages), or lower "
			"totem.window_frames",
			at != 0 ? "; " : "", m->need_mib);
	}
}

static uint64_t lacp_bytes(const struct cn_dpdk_conf *conf)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		bytes += cn_bond_lacp_bytes(conf->port[i].device);
	}
	return bytes;
}

/**
 * The NUMA node for the pools: the card's, or else the poll thread's. A virtual device only reports
 * where it was probed. A DPDK that Coronet has started took its memory at the poll thread already.
 */
static int socket_of(const struct cn_dpdk_port_conf *port)
{
	int socket = cn_ethdev_socket(port);
	int preferred = cn_eal_is_guest() ? cn_numa_preferred() : CN_NUMA_NONE;
	bool is_of_card = socket != SOCKET_ID_ANY && cn_bond_args_has_hardware(port->device);

	return is_of_card || preferred == CN_NUMA_NONE ? socket : preferred;
}

/** Sizes the three pools for receive queues of the least depth, and lowers pool->elem_size. */
static void plan(const struct cn_dpdk_conf *conf, struct cn_pool_conf *pool,
	struct pool_want *frames, struct pool_want *headers, struct pool_want *pieces)
{
	uint32_t pumps = conf->n_ports - 1;
	uint32_t ring = CN_DPDK_PUMP_RING + CN_DPDK_BURST;
	uint32_t sent = descriptors_of(conf) + conf->n_ports * CN_DPDK_TXQ + pumps * ring;

	*frames = (struct pool_want){
		.socket = socket_of(&conf->port[0]), .any_page = is_any_page(conf)};
	*headers = *frames;
	*pieces = *frames;
	/* A longer message is a chain. */
	pool->elem_size =
		CN_MIN(pool->elem_size, has_port(conf, is_xdp) ? AF_XDP_BUFFER_MAX : ELEM_MAX);
	frames->name = "frames";
	frames->n = cn_mempool_frames(conf, pool);
	frames->room = RTE_PKTMBUF_HEADROOM + pool->elem_size;
	frames->priv = FRAME_PRIV;
	headers->name = "headers";
	headers->n = sent + cached() + SPARE;
	headers->room = RTE_PKTMBUF_HEADROOM + CN_DPDK_SMALL;
	pieces->name = "pieces";
	pieces->n = (segments_of(conf, pool) + 1) * sent + cached() + SPARE;
}

static bool must_withhold(const struct cn_dpdk_conf *conf)
{
	return has_port(conf, is_af_xdp_driver) && RTE_VERSION < RTE_VERSION_NUM(24, 7, 0, 0);
}

int cn_mempool_open(const struct cn_dpdk_conf *conf, struct cn_pool_conf *pool,
	struct cn_dpdk_memory *ret, char *errbuf, uint32_t errlen)
{
	struct pool_want frames;
	struct pool_want headers;
	struct pool_want pieces;

	plan(conf, pool, &frames, &headers, &pieces);
	*ret = (struct cn_dpdk_memory){
		.source = {.take = source_take, .give = source_give, .env = ret},
		.elem_size = pool->elem_size,
		.rx_depth = choose_depth(
			conf, &frames, bytes_of(&headers) + bytes_of(&pieces) + lacp_bytes(conf)),
		.n_pool = pool->n,
		.is_any_page = frames.any_page,
		.is_withheld = must_withhold(conf)};
	/* The depth rests on an estimate of what EAL has left, so a failure tries a smaller one. */
	for (;; ret->rx_depth /= 2) {
		frames.n = cn_mempool_frames(conf, pool) + extra_frames(conf, ret->rx_depth);
		ret->n_frames = frames.n;
		ret->need_mib =
			(uint32_t)((bytes_of(&frames) + bytes_of(&headers) + bytes_of(&pieces) +
					   lacp_bytes(conf) + GUEST_RESERVE) >>
				   20);
		ret->frames = make(&frames, errbuf, errlen);
		ret->headers = ret->frames != NULL ? make(&headers, errbuf, errlen) : NULL;
		ret->pieces = ret->headers != NULL ? make(&pieces, errbuf, errlen) : NULL;
		if (ret->pieces != NULL) {
			break;
		}
		bool lacks_memory = rte_errno == ENOMEM;
		cn_mempool_close(ret);
		if (ret->rx_depth <= CN_DPDK_DESCRIPTORS) {
			if (lacks_memory && cn_eal_is_guest()) {
				errbuf[0] = '\0'; /* dpdk.memory would not help */
				cn_mempool_ask_for_more(ret, errbuf, errlen);
			}
			return -ENOMEM;
		}
	}
	if (ret->is_withheld) {
		withhold_unregistered(ret->frames);
	}
	pool->source = &ret->source;
	return 0;
}

static uint32_t count_held(const struct cn_dpdk_memory *m)
{
	return rte_mempool_in_use_count(m->frames) + rte_mempool_in_use_count(m->headers) +
	       rte_mempool_in_use_count(m->pieces);
}

int cn_mempool_reuse(const struct cn_dpdk_conf *conf, struct cn_pool_conf *pool,
	struct cn_dpdk_memory *m, char *errbuf, uint32_t errlen)
{
	uint32_t extra = extra_frames(conf, m->rx_depth);
	struct pool_want frames;
	struct pool_want headers;
	struct pool_want pieces;
	bool suits;

	plan(conf, pool, &frames, &headers, &pieces);
	suits = pool->elem_size == m->elem_size && frames.n + extra <= m->frames->size &&
		headers.n <= m->headers->size && pieces.n <= m->pieces->size &&
		(frames.any_page || !m->is_any_page) && (m->is_withheld || !must_withhold(conf));
	/* The formula allows for the buffers in the ports' queues, and for no others. */
	if (!suits || rte_mempool_in_use_count(m->frames) > 3 * descriptors_of(conf) + extra) {
		(void)snprintf(errbuf, errlen,
			"%u buffers of the node that was closed are still held by the application "
			"or "
			"a borrowed port, and %s; free them, or close that port with "
			"rte_eth_dev_close()",
			count_held(m),
			suits ? "too few are left" : "their pools do not suit the new settings");
		return -EBUSY;
	}
	m->n_pool = pool->n;
	pool->source = &m->source;
	return 0;
}

static void add_chunk(
	struct rte_mempool *m, void *sum, struct rte_mempool_memhdr *chunk, unsigned idx)
{
	(void)m;
	(void)idx;
	*(size_t *)sum += chunk->len;
}

/** More than buffers are long, where none may lie across the end of a page. */
static size_t size_of(struct rte_mempool *m)
{
	size_t sum = 0;

	(void)rte_mempool_mem_iter(m, add_chunk, &sum); /* how many chunks does not matter */
	return sum;
}

void cn_mempool_describe(const struct cn_dpdk_memory *m, char *buf, uint32_t len)
{
	size_t size = size_of(m->frames) + size_of(m->headers) + size_of(m->pieces);

	(void)snprintf(buf, len,
		"%sDPDK's: (%u in the pool + %u in flight) x %u bytes + %u headers + %u fragments, "
		"%zu KiB of %s",
		cn_eal_is_guest() ? "shared with the application, " : "", m->n_pool,
		m->n_frames - m->n_pool, m->elem_size, m->headers->size, m->pieces->size,
		size / 1024, cn_eal_has_hugepages() ? "hugepages" : "normal pages");
}

static void free_if_frame(struct rte_mempool *m, void *unused, void *mbuf, unsigned idx)
{
	(void)m;
	(void)unused;
	(void)idx;
	if (cn_dpdk_frame(mbuf)->cap != 0) {
		cn_dpdk_piece_free(cn_dpdk_frame(mbuf));
	}
}

void cn_mempool_release(struct cn_dpdk_memory *m)
{
	/* A node closes without returning the frames that were under way. */
	if (m->is_lent) {
		(void)rte_mempool_obj_iter(
			m->frames, free_if_frame, NULL); /* it returns their number */
	}
	if (!m->is_lent || count_held(m) == 0) {
		cn_mempool_close(m);
	}
}

void cn_mempool_close(struct cn_dpdk_memory *m)
{
	rte_mempool_free(m->frames);
	rte_mempool_free(m->headers);
	rte_mempool_free(m->pieces);
	m->frames = NULL;
	m->headers = NULL;
	m->pieces = NULL;
	m->is_lent = false;
}
