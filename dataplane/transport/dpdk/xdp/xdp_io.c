/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The data path of the device of xdp.h: polls its sockets, and chooses one for each packet.
 */
#include "dataplane/transport/dpdk/xdp/xdp.h"

#include "dataplane/transport/dpdk/nic.h"

/** From so many datagrams for one destination on, one segmented send costs less than AF_XDP, which
 * in copy mode allocates and transmits each packet alone. */
#define BURST_MIN 4u
/** Reading the UDP sockets is a system call. So once they have been idle for UDP_IDLE, a thread
 * that does not sleep reads them only every UDP_POLL. */
#define UDP_IDLE CN_SEC(2)
#define UDP_POLL CN_MS(2)

static uint32_t n_sockets(const struct cn_xdp *x)
{
	/* Pairs with the release in bypass.c. */
	return __atomic_load_n(&x->bypass.n_sockets, __ATOMIC_ACQUIRE);
}

static uint32_t card_mtu(const struct cn_xdp *x)
{
	return __atomic_load_n(&x->state.card_mtu, __ATOMIC_RELAXED);
}

static bool parse(const struct rte_mbuf *m, struct cn_xdp_headers *ret)
{
	return cn_xdp_packet_parse(rte_pktmbuf_mtod(m, const uint8_t *), m->data_len, ret);
}

static void flush(struct cn_xdp *x)
{
	x->needs_flush = x->needs_flush && !cn_xsk_flush(x->bypass.sockets[0]) && card_mtu(x) != 0;
}

/* Receiving. */

/** Tells a path how its peer is heard. @return false: the packet has evaded IPsec */
static bool is_admitted(struct cn_xdp *x, const struct rte_mbuf *m, bool through_kernel)
{
	struct cn_xdp_headers h;
	struct cn_xdp_path *p = parse(m, &h) ? cn_xdp_paths_find(&x->paths, h.family, h.src) : NULL;
	const struct cn_xdp_path *group;

	if (p == NULL) {
		return true;
	}
	/* Multicasts have a route of their own, which the peer's policy seldom covers. */
	group = cn_xdp_paths_find(&x->paths, h.family, h.dst);
	if ((group == NULL || cn_xdp_paths_route(group).kind != CN_XDP_ROUTE_IPSEC) &&
		cn_netwire_addr_equal(h.family, h.dst, x->udp_conf.self.group.bytes)) {
		return true;
	}
	/* A fragment may be any traffic of the host, so it says nothing of the ring. */
	return h.is_fragment ? !cn_xdp_paths_route(p).is_ipsec_inbound
			     : cn_xdp_paths_heard(p, through_kernel, x->now);
}

/** @return how many of m[n] are left */
static uint32_t admit(struct cn_xdp *x, struct rte_mbuf **m, uint32_t n, bool through_kernel)
{
	uint32_t kept = 0;

	if (n == 0 || !__atomic_load_n(&x->state.needs_kernel, __ATOMIC_RELAXED)) {
		return n;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (is_admitted(x, m[i], through_kernel)) {
			m[kept++] = m[i];
		} else {
			rte_pktmbuf_free(m[i]);
			CN_FIGURE_ADD(x->counters.rx_clear, 1);
		}
	}
	return kept;
}

static uint32_t read_card(
	struct cn_xdp *x, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t slow_path = n_sockets(x);
	uint32_t source = CN_MIN(x->first_source, slow_path);
	uint32_t n = 0;

	/* A full burst ends the round, and the next poll goes on from there: no queue starves. */
	for (uint32_t i = 0; i <= slow_path && n < max; i++) {
		uint32_t k;

		if (source < slow_path) {
			k = cn_xsk_rx(x->bypass.sockets[source++], pool, ret + n, max - n);
			CN_FIGURE_ADD(x->counters.rx_bypass, k);
		} else {
			k = cn_xdp_slow_path_rx(&x->slow_path, pool, ret + n, max - n);
			CN_FIGURE_ADD(x->counters.rx_slow, k);
			source = 0;
		}
		n += k;
	}
	x->first_source = source;
	return admit(x, ret, n, false);
}

static uint32_t read_udp(
	struct cn_xdp *x, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t n = x->udp != NULL ? cn_kernel_udp_rx(x->udp, pool, ret, max) : 0;

	x->udp_poll_at = x->now + UDP_POLL;
	if (n != 0) {
		x->udp_idle_at = x->now + UDP_IDLE;
		CN_FIGURE_ADD(x->counters.rx_slow, n);
	}
	return admit(x, ret, n, true);
}

uint32_t cn_xdp_rx(
	struct cn_xdp *x, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max, cn_ns now)
{
	/* Going first now and then, the UDP sockets do not starve beside a busy card. */
	bool udp_is_due = now >= x->udp_poll_at && !x->has_slept;
	uint32_t n;

	x->now = now;
	flush(x);
	n = udp_is_due ? read_udp(x, pool, ret, max) : 0;
	n += read_card(x, pool, ret + n, max - n);
	if (!udp_is_due && n < max && (now < x->udp_idle_at || (x->has_slept && n == 0))) {
		n += read_udp(x, pool, ret + n, max - n);
	}
	x->has_slept = false;
	return n;
}

bool cn_xdp_may_sleep(struct cn_xdp *x)
{
	x->has_slept = true;
	return x->slow_path.batch.len == 0;
}

/* Sending. */

bool cn_xdp_fragments(const struct cn_xdp *x, uint32_t mtu)
{
	return __atomic_load_n(&x->state.needs_kernel, __ATOMIC_RELAXED) || card_mtu(x) < mtu;
}

static uint32_t ip_len(const struct cn_xdp *x, const struct rte_mbuf *m)
{
	return m->pkt_len - CN_NETWIRE_ETH - (x->udp_conf.self.vlan != 0 ? CN_NETWIRE_TAG : 0);
}

static bool fits_xsk(const struct cn_xdp *x, const struct rte_mbuf *m)
{
	return n_sockets(x) != 0 &&
	       ip_len(x, m) <= CN_MIN(card_mtu(x), x->bypass.sockets[0]->max_len);
}

/** Sends a packet as it is. @return false: the card's queue is full */
static bool to_card(struct cn_xdp *x, struct rte_mbuf *m)
{
	if ((m->ol_flags & RTE_MBUF_F_TX_L4_MASK) != 0) {
		cn_nic_tx_finish_checksum(m);
	}
	if (fits_xsk(x, m)) {
		bool is_queued = cn_xsk_put(x->bypass.sockets[0], m);

		x->needs_flush = true;
		CN_FIGURE_ADD(x->counters.tx_bypass, is_queued);
		return is_queued;
	}
	flush(x);
	if (x->slow_path.fd >= 0 && cn_xdp_slow_path_send(&x->slow_path, m)) {
		CN_FIGURE_ADD(x->counters.tx_slow, 1);
	} else {
		CN_FIGURE_ADD(
			x->counters.tx_errors, x->slow_path.fd >= 0); /* a tunnel needs no ARP */
	}
	return true;
}

static void route(struct cn_xdp *x, struct rte_mbuf *m, struct cn_kernel_udp_datagram *d)
{
	const struct cn_xdp_headers *h = &d->headers;
	struct cn_xdp_path *p;

	*d = (struct cn_kernel_udp_datagram){
		.packet = m, .path = CN_XDP_PATHS_MAX, .way = CN_XDP_WAY_CARD};
	if (x->udp == NULL || !parse(m, &d->headers)) {
		return;
	}
	p = cn_xdp_paths_get(&x->paths, h->family, h->dst, h->port);
	d->way = CN_XDP_WAY_KERNEL_ONLY;
	if (p != NULL) {
		d->path = (uint32_t)(p - x->paths.path);
		d->way = cn_xdp_paths_choose(p, rte_pktmbuf_mtod(m, uint8_t *), x->now);
	}
	if (d->way == CN_XDP_WAY_CARD && ip_len(x, m) > card_mtu(x)) {
		d->way = CN_XDP_WAY_KERNEL;
	}
	/* A token with a priority of its own is meant to overtake, and a socket would lose its tag.
	 */
	if (d->way == CN_XDP_WAY_EITHER && h->has_priority) {
		d->way = CN_XDP_WAY_CARD;
	}
	/* A UDP socket takes no fragment. The port stops making them once a route needs the kernel.
	 */
	if (h->is_fragment && d->way != CN_XDP_WAY_NONE) {
		d->way = d->way == CN_XDP_WAY_KERNEL_ONLY ? CN_XDP_WAY_NONE : CN_XDP_WAY_CARD;
	}
}

/** @return true if d[n] has a batch of datagrams like its middle one, which stands for the bulk */
static bool is_burst(const struct cn_kernel_udp_datagram *d, uint32_t n)
{
	const struct cn_kernel_udp_datagram *middle = &d[n / 2];
	uint32_t alike = 0;

	for (uint32_t i = 0; i < n; i++) {
		alike += d[i].path == middle->path &&
			 d[i].packet->pkt_len == middle->packet->pkt_len;
	}
	return alike >= BURST_MIN;
}

/** Decides for all of d[n] that may go either way, so that none overtakes an earlier datagram. */
static bool prefers_kernel(struct cn_xdp *x, const struct cn_kernel_udp_datagram *d, uint32_t n)
{
	struct cn_offload *offload = &x->udp->offload;

	if (__atomic_load_n(&x->has_stalled, __ATOMIC_RELAXED)) {
		__atomic_store_n(&x->has_stalled, false, __ATOMIC_RELAXED);
		CN_FIGURE_ADD(x->counters.offload_pauses, cn_offload_stalled(offload, x->now));
	}
	cn_offload_on_time(offload, x->now);
	if (offload->state == CN_OFFLOAD_PAUSED || x->needs_flush) {
		return false;
	}
	return (offload->state == CN_OFFLOAD_ON && !x->bypass.conf.zero_copy && is_burst(d, n)) ||
	       cn_kernel_udp_has_queue(x->udp);
}

static void to_kernel(struct cn_xdp *x, struct cn_kernel_udp_datagram *d, uint32_t n)
{
	if (!cn_kernel_udp_send(x->udp, d, n, x->now)) {
		CN_FIGURE_ADD(x->counters.offload_pauses, 1);
	}
	for (uint32_t i = 0; i < n; i++) {
		if (d[i].way == CN_XDP_WAY_BOTH) {
			continue;
		}
		if (d[i].is_sent) {
			CN_FIGURE_ADD(x->counters.tx_slow, 1);
		} else if (d[i].way == CN_XDP_WAY_KERNEL_ONLY || !to_card(x, d[i].packet)) {
			CN_FIGURE_ADD(x->counters.tx_errors, 1);
		}
	}
}

uint32_t cn_xdp_tx(struct cn_xdp *x, struct rte_mbuf **m, uint32_t n, cn_ns now)
{
	struct cn_kernel_udp_datagram *d = x->outgoing;
	uint32_t n_kernel = 0;
	uint32_t taken = 0;
	bool by_kernel;

	x->now = now;
	n = CN_MIN(n, CN_KERNEL_UDP_DATAGRAMS);
	for (uint32_t i = 0; i < n; i++) {
		route(x, m[i], &d[i]);
	}
	by_kernel = x->udp != NULL && prefers_kernel(x, d, n);
	for (; taken < n; taken++) {
		enum cn_xdp_way way = d[taken].way;

		if (way == CN_XDP_WAY_EITHER) {
			by_kernel = by_kernel || !fits_xsk(x, m[taken]);
			way = by_kernel ? CN_XDP_WAY_KERNEL : CN_XDP_WAY_CARD;
		}
		if ((way == CN_XDP_WAY_CARD || way == CN_XDP_WAY_BOTH) && !to_card(x, m[taken])) {
			break;
		}
		if (way == CN_XDP_WAY_NONE) {
			CN_FIGURE_ADD(x->counters.tx_unresolved, 1);
		} else if (way != CN_XDP_WAY_CARD) {
			d[n_kernel++] = d[taken];
		}
	}
	flush(x);
	if (n_kernel != 0) {
		to_kernel(x, d, n_kernel);
		flush(x);
	}
	rte_pktmbuf_free_bulk(m, taken);
	return taken;
}
