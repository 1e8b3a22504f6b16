/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport over DPDK poll-mode drivers, in the forms of the kernel transports (udp, udpu,
 * knet) and with the same bytes on the wire: nodes of both share one ring.
 */
#include "dataplane/transport/dpdk/dpdk.h"

#include "dataplane/transport/dpdk/card_stats.h"
#include "dataplane/transport/dpdk/dpdk_knet.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/eal_guest.h"
#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/eal_memory.h"
#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/pump.h"
#include "dataplane/transport/dpdk/trunk.h"
#include "dataplane/transport/knet/decompress.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <rte_errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Longest packet that is sent without being told to; a larger totem.netmtu says so. */
#define AUTO_MTU_MAX 1500u
/** The frames of a burst, their source and their copies fit the CPU's second-level cache. */
#define BURST_BYTES 65536u
/** Fewer frames are sent faster one by one. */
#define RUN_MIN 4u
/** Receive bursts of one discard() at most. */
#define DISCARD_BURSTS 1024u

_Static_assert(CN_DPDK_PORTS == 2, "dpdk_rx() reads both");

/** The memory is taken before the transport is opened, for the pool that open() gets. */
static struct cn_dpdk_memory memory;
/** The ports for which it was taken, with what an AF_XDP port learns from the kernel. */
static struct cn_dpdk_conf prepared;

static void release_interfaces(void)
{
	for (uint32_t i = 0; i < prepared.n_ports; i++) {
		cn_xdp_close(prepared.port[i].xdp);
		prepared.port[i].xdp = NULL;
	}
}

static int take_interfaces(const struct cn_transport_conf *conf, char *errbuf, uint32_t errlen)
{
	release_interfaces(); /* of an embedded node whose start has failed */
	prepared = *conf->dpdk;
	for (uint32_t i = 0; i < prepared.n_ports; i++) {
		int rc = cn_xdp_open(conf, i, &prepared.port[i], errbuf, errlen);
		if (rc != 0) {
			cn_eal_blame(&prepared, prepared.port[i].line, errbuf, errlen);
			return rc;
		}
	}
	return 0;
}

/** The ports go first, because their queues may hold buffers. */
static void dpdk_release(void)
{
	release_interfaces();
	cn_eal_guest_leave(memory.frames);
	cn_mempool_release(&memory);
}

static int dpdk_memory(const struct cn_transport_conf *conf, struct cn_pool_conf *pool,
	char *errbuf, uint32_t errlen)
{
	int rc;

	if (cn_eal_has_ended()) {
		memory = (struct cn_dpdk_memory){0}; /* pools that were kept have ended too */
		(void)snprintf(errbuf, errlen,
			"DPDK has been ended by rte_eal_cleanup(), and starts only once in a "
			"process; "
			"open and close the node before that call");
		return -ESHUTDOWN;
	}
	/* The pools of a node that was closed go before a card is probed, which maps all memory. */
	cn_mempool_release(&memory);
	rc = take_interfaces(conf, errbuf, errlen);
	if (rc == 0) {
		rc = cn_eal_start(&prepared, errbuf, errlen);
	}
	if (rc == 0) {
		rc = memory.frames != NULL
			     ? cn_mempool_reuse(&prepared, pool, &memory, errbuf, errlen)
			     : cn_mempool_open(&prepared, pool, &memory, errbuf, errlen);
	}
	if (rc == 0) {
		memory.is_lent = memory.is_lent || cn_eal_guest_borrows();
		cn_mempool_describe(&memory, errbuf, errlen);
	} else {
		dpdk_release();
	}
	return rc;
}

static int check_peers(const struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	if (n > CN_NODES_MAX) {
		return -E2BIG;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (p[i].node == 0 || p[i].addr.family != t->conf.local.family ||
			(t->dpdk.n_ports > 1 &&
				p[i].link[1].family != t->dpdk.port[1].local.family)) {
			return -EINVAL;
		}
	}
	return 0;
}

static int set_peers(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	int rc =
		t->knet != NULL ? cn_knet_peers_set(t->knet->endpoint, p, n) : check_peers(t, p, n);

	if (rc == 0) {
		cn_trunk_peers(t, p, n);
	}
	return rc;
}

static void set_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n)
{
	if (t->knet != NULL) {
		cn_knet_members(t->knet->endpoint, nodes, n);
	} else {
		cn_trunk_members(t, nodes, n);
	}
}

static void set_listed(struct cn_transport *t, bool only_listed)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		t->port[i].only_listed = only_listed;
	}
	if (t->knet != NULL) {
		cn_knet_listed_set(t->knet->endpoint, only_listed);
	}
}

static void dpdk_close(struct cn_transport *t)
{
	if (t == NULL) {
		return;
	}
	cn_capture_fini(t);
	(void)cn_loop_drop(&t->loop, t->conf.pool); /* however many there were */
	cn_dpdk_knet_close(t->knet);
	cn_devwatch_stop(&t->watch);
	cn_trunk_close(t);
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		cn_nic_close(&t->port[i]);
	}
	release_interfaces();
	cn_eal_guest_leave(memory.frames);
	free(t);
}

static int open_ports(struct cn_transport *t, char *errbuf, uint32_t errlen)
{
	static const struct cn_addr none;
	bool multicast = t->conf.form == CN_FORM_MULTICAST;

	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		struct cn_dpdk_port *p = &t->port[i];
		int rc;
		p->conf = prepared.port[i].xdp != NULL ? &prepared.port[i] : &t->dpdk.port[i];
		p->number = i;
		p->is_only = t->dpdk.n_ports == 1;
		p->mem = t->mem;
		p->ttl = t->conf.broadcast ? CN_DPDK_TTL : t->conf.ttl;
		p->dscp = t->conf.dscp;
		p->control_dscp = t->dpdk.has_control_dscp ? t->dpdk.control_dscp : p->dscp;
		p->marks_control = p->control_dscp != p->dscp || p->conf->control_priority != 0;
		p->only_listed = t->conf.only_listed;
		rc = cn_nic_open(p,
			!multicast ? &none
			: i == 0   ? &t->conf.group
				   : &p->conf->group,
			errbuf, errlen);
		if (rc != 0) {
			if (rc == -ENOMEM) {
				cn_mempool_ask_for_more(t->mem, errbuf, errlen);
			}
			cn_eal_blame(&t->dpdk, p->conf->line, errbuf, errlen);
			return rc;
		}
	}
	return 0;
}

/** @return longest message that goes to other nodes [bytes] */
static uint32_t longest_message(const struct cn_transport *t)
{
	uint32_t mtu = t->port[0].tx_mtu;
	uint32_t ip = CN_NETWIRE_IPV4;
	uint32_t piece;

	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		mtu = CN_MIN(mtu, t->port[i].tx_mtu);
		ip = t->dpdk.port[i].local.family == CN_FAMILY_IPV4 ? ip : CN_NETWIRE_IPV6;
	}
	if (t->conf.netmtu == 0) {
		return CN_MIN(mtu, AUTO_MTU_MAX) - ip - CN_NETWIRE_UDP;
	}
	/* librte_ip_frag, by which the others receive, puts so many fragments together and no more.
	 * With IPv6 each has a header for it. */
	piece = (mtu - ip - (ip == CN_NETWIRE_IPV6 ? 8 : 0)) / 8 * 8;
	return CN_MIN(CN_MIN(t->conf.netmtu, CN_FRAME_MAX),
		RTE_LIBRTE_IP_FRAG_MAX_FRAG * piece - CN_NETWIRE_UDP);
}

static void remark_netmtu(const struct cn_transport *t, char *errbuf, uint32_t errlen)
{
	uint32_t longest = longest_message(t);
	size_t n = strlen(errbuf);

	if (t->knet == NULL && t->conf.netmtu > longest) {
		(void)snprintf(errbuf + n, errlen - n,
			"%stotem.netmtu is %u, and %u is used: the DPDK transport reassembles at "
			"most %u fragments",
			n != 0 ? "; " : "", t->conf.netmtu, longest, RTE_LIBRTE_IP_FRAG_MAX_FRAG);
	}
}

static int dpdk_open(const struct cn_transport_conf *conf, struct cn_transport **ret, char *errbuf,
	uint32_t errlen)
{
	struct cn_transport *t = calloc(1, sizeof *t);
	int rc;

	cn_assert(conf->size == sizeof *conf);
	if (t == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	t->conf = *conf;
	t->conf.peers = NULL;
	t->conf.dpdk = NULL;
	t->conf.links = NULL;
	t->dpdk = *conf->dpdk;
	t->mem = &memory;
	rc = open_ports(t, errbuf, errlen);
	if (rc != 0) {
		cn_eal_memory_explain(&t->dpdk, errbuf, errlen);
	} else {
		rc = cn_trunk_open(t, errbuf, errlen);
	}
	if (rc == 0) {
		/* What was left when a bond opened may be gone, and a link may come up at any time.
		 */
		rc = cn_bond_check_memory(t->port, t->dpdk.n_ports, errbuf, errlen);
		if (rc != 0) {
			cn_mempool_ask_for_more(t->mem, errbuf, errlen);
		}
	}
	if (rc == 0) {
		rc = cn_devwatch_start(&t->watch, t->port, t->dpdk.n_ports);
		if (rc != 0) {
			(void)snprintf(errbuf, errlen,
				"cannot start the device monitoring thread: %s",
				strerrordesc_np(-rc));
		}
	}
	if (rc == 0 && conf->links != NULL) {
		rc = cn_dpdk_knet_open(t, conf);
		if (rc != 0) {
			(void)snprintf(
				errbuf, errlen, "knet does not start: %s", strerrordesc_np(-rc));
		}
	}
	if (rc == 0) {
		rc = set_peers(t, conf->peers, conf->n_peers);
		if (rc != 0) {
			(void)snprintf(errbuf, errlen,
				"node list: at most %u nodes, on each link all of the local node's "
				"address family",
				CN_NODES_MAX);
		}
	}
	if (rc != 0) {
		dpdk_close(t);
		return rc;
	}
	cn_capture_init(t);
	remark_netmtu(t, errbuf, errlen);
	cn_eal_remark(conf->dpdk, errbuf, errlen);
	*ret = t;
	return 0;
}

static void dpdk_caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	const struct cn_dpdk_port *p = &t->port[0];
	uint32_t mtu = p->mtu;
	uint32_t rx_capacity = p->rx_capacity;
	uint32_t burst_bytes = p->is_xdp ? 0 : BURST_BYTES; /* AF_XDP sends by system calls */

	for (uint32_t i = 1; i < t->dpdk.n_ports; i++) {
		mtu = CN_MIN(mtu, t->port[i].mtu);
		rx_capacity = CN_MIN(rx_capacity, t->port[i].rx_capacity);
	}
	if (t->knet != NULL) {
		cn_knet_caps(t->knet->endpoint, ret);
		ret->rx_capacity = rx_capacity;
		ret->burst_bytes = burst_bytes;
		return;
	}
	/* A message's recovery fits into a packet, too. */
	*ret = (struct cn_transport_caps){.link_mtu = mtu,
		.mcast_max =
			CN_MAX(longest_message(t), CN_FRAME_MCAST_MIN + CN_FRAME_ENCAPSULATION) -
			CN_FRAME_ENCAPSULATION,
		.rx_capacity = rx_capacity,
		.burst_bytes = burst_bytes,
		.links = t->dpdk.n_ports,
		.multicast = p->is_group};
}

/* Sending. */

static CN_NOINLINE void loop_back(struct cn_transport *t, const struct cn_frame *f)
{
	t->stats.rx_drop_nobuf += !cn_loop_put(&t->loop, t->conf.pool, f);
}

/** @return false: not enough room for it now */
static bool send_one(struct cn_transport *t, const struct cn_tx *tx)
{
	/* No link is asked: a node that is cut off is a ring of its own. */
	if (tx->to == t->conf.me) {
		loop_back(t, tx->frame);
		return true;
	}
	if (!cn_trunk_send(t, tx)) {
		return false;
	}
	if (tx->to == CN_TO_ALL && tx->loop) {
		loop_back(t, tx->frame);
	}
	return true;
}

static uint32_t dpdk_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	uint32_t at = 0;

	if (t->knet != NULL) {
		return cn_dpdk_knet_tx(t, tx, n);
	}
	while (at < n) {
		uint32_t run = n - at >= RUN_MIN ? cn_trunk_send_run(t, tx + at, n - at) : 0;

		if (run == 0 && !send_one(t, &tx[at])) {
			break;
		}
		at += CN_MAX(run, 1u);
	}
	t->stats.tx_again += at < n;
	cn_trunk_flush(t);
	return at;
}

static uint32_t dpdk_tx_direct(struct cn_transport *t, const struct cn_burst *b)
{
	uint32_t sent = t->knet != NULL
				? cn_knet_tx_direct(t->knet->endpoint, b, cn_nic_clock(&t->port[0]))
				: cn_trunk_send_direct(t, b);

	cn_trunk_flush(t);
	return sent;
}

static struct cn_room dpdk_direct_room(
	struct cn_transport *t, const struct cn_burst *b, uint32_t to)
{
	if (t->knet == NULL) {
		return cn_trunk_direct_room(t, b, cn_trunk_direct_mask(t), 1);
	}
	return cn_trunk_direct_room(t, b, cn_knet_links_to(t->knet->endpoint, to),
		cn_knet_fragments(t->knet->endpoint, b));
}

/* Receiving. */

/** Ordinary threads have no store of mbufs of their own unless DPDK knows them. */
static void register_thread(struct cn_transport *t)
{
	if (!t->registered) {
		t->registered = true;
		cn_eal_register_thread();
	}
}

static CN_NOINLINE void drop_unadopted(struct cn_transport *t, struct cn_frame *f)
{
	t->stats.rx_drop_nobuf++;
	cn_dpdk_frame_free(f);
}

/** Enters received frames into the pool's books. @return frames that may be held */
static CN_NOINLINE uint32_t adopt(struct cn_transport *t, struct cn_frame **f, uint32_t n)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < n; i++) {
		enum cn_pool_class cls = cn_vital_class(f[i]->data, f[i]->len);
		if (cn_pool_adopt(t->conf.pool, f[i], cls)) {
			t->stats.rx_frames++;
			t->stats.rx_bytes += f[i]->total;
			f[kept++] = f[i];
		} else {
			drop_unadopted(t, f[i]);
		}
	}
	return kept;
}

static CN_ALWAYS_INLINE uint32_t receive_from(
	struct cn_transport *t, struct cn_dpdk_port *p, struct cn_frame **ret, uint32_t max)
{
	uint32_t n = 0;
	bool more = true;

	for (uint32_t b = 0; more && b < CN_DPDK_BURSTS && n < max; b++) {
		uint32_t k = cn_nic_rx(p, ret + n, max - n, &more);

		n += k != 0 ? adopt(t, ret + n, k) : 0;
	}
	if (n != 0) {
		cn_trunk_heard(t, ret, n);
	}
	return n;
}

static CN_NOINLINE uint32_t dpdk_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	register_thread(t);
	if (t->knet != NULL) {
		return cn_dpdk_knet_rx(t, ret, max);
	}
	uint32_t n = cn_loop_take(&t->loop, ret, max);
	n += receive_from(t, &t->port[0], ret + n, max - n);
	if (t->dpdk.n_ports > 1) {
		n += receive_from(t, &t->port[1], ret + n, max - n);
		cn_trunk_look(t);
	}
	cn_trunk_flush(t); /* answers, and what was left */
	return n;
}

static uint32_t dpdk_discard(struct cn_transport *t)
{
	struct cn_frame *f[CN_DPDK_BURST];
	uint32_t n = 0;

	/* Bounded: what arrives while we read is not old. */
	for (uint32_t i = 0; i < DISCARD_BURSTS; i++) {
		uint32_t k = dpdk_rx(t, f, CN_DPDK_BURST);
		if (k == 0) {
			break;
		}
		for (uint32_t j = 0; j < k; j++) {
			cn_pool_put(t->conf.pool, f[j]);
		}
		n += k;
	}
	return n;
}

/* State. */

static enum cn_link_state dpdk_check(struct cn_transport *t, bool rebuild)
{
	(void)rebuild; /* there are no sockets that could have gone stale */
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		if (t->port[i].up) {
			return CN_LINK_UP;
		}
	}
	return CN_LINK_DOWN;
}

static int dpdk_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	int fd = cn_nic_wait_fd(&t->port[0]);

	if (fd < 0 || max < t->dpdk.n_ports) {
		return -ENOTSUP;
	}
	ret[0] = fd;
	for (uint32_t i = 1; i < t->dpdk.n_ports; i++) {
		ret[i] = cn_pump_fd(t->port[i].pump);
	}
	return (int)t->dpdk.n_ports;
}

static bool dpdk_wait_arm(struct cn_transport *t)
{
	bool idle = (t->knet != NULL ? cn_knet_loop(t->knet->endpoint) : &t->loop)->n == 0;

	for (uint32_t i = 0; i < t->dpdk.n_ports && idle; i++) {
		struct cn_dpdk_port *p = &t->port[i];
		if (p->pump != NULL) {
			p->pump_armed = true;
			idle = cn_pump_arm(p->pump);
		} else {
			idle = cn_nic_wait_arm(p);
		}
	}
	return idle;
}

static cn_ns dpdk_wait_max(const struct cn_transport *t)
{
	return cn_ns_min(
		cn_trunk_wait_max(t), t->knet != NULL ? cn_dpdk_knet_wait_max(t) : CN_NEVER);
}

static void dpdk_links(struct cn_transport *t, enum cn_links what)
{
	if (t->knet == NULL) {
		cn_trunk_links(t, what);
	}
}

static int dpdk_links_set(struct cn_transport *t, const struct cn_links_conf *conf)
{
	return t->knet != NULL ? cn_dpdk_knet_links_set(t, conf) : -ENOTSUP;
}

static bool dpdk_links_changed(struct cn_transport *t)
{
	return t->knet != NULL && cn_knet_links_changed(t->knet->endpoint);
}

static const struct cn_links_report *dpdk_links_report(struct cn_transport *t)
{
	return t->knet != NULL ? cn_knet_links_report(t->knet->endpoint) : NULL;
}

static void dpdk_path_check(struct cn_transport *t, uint32_t node)
{
	if (t->knet != NULL) {
		cn_knet_path_check(t->knet->endpoint, node);
	}
}

static void dpdk_stalled(struct cn_transport *t, cn_ns now)
{
	(void)now; /* the ports have a clock of their own */
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		if (t->port[i].conf->xdp != NULL) {
			__atomic_store_n(
				&t->port[i].conf->xdp->has_stalled, true, __ATOMIC_RELAXED);
		}
	}
}

static void dpdk_stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	*ret = t->stats;
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		const struct cn_dpdk_port *p = &t->port[i];
		ret->rx_calls += __atomic_load_n(&p->polled.polls, __ATOMIC_RELAXED);
		ret->tx_calls += p->stats.tx_bursts;
		ret->rx_drop_source += p->stats.drop[CN_NETWIRE_DROP_source];
		ret->rx_own += p->stats.drop[CN_NETWIRE_DROP_echo];
		ret->tx_errors += p->stats.tx_nobuf;
		if (p->conf->xdp != NULL) {
			ret->offload_pauses += __atomic_load_n(
				&p->conf->xdp->counters.offload_pauses, __ATOMIC_RELAXED);
		}
	}
}

static bool dpdk_next_log(struct cn_transport *t, char *ret, uint32_t cap)
{
	return (t->knet != NULL && cn_decompress_load(t->knet->decompress, ret, cap)) ||
	       cn_eal_log_take(ret, cap);
}

static void dpdk_page_names(struct cn_transport *t, struct cn_stats_page *p)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		cn_nic_stats_names(&t->port[i], p, i);
		cn_card_stats_names(&t->port[i], p);
	}
	if (t->knet != NULL) {
		cn_knet_page_names(t->knet->endpoint, p);
	}
}

static void dpdk_page_publish(struct cn_transport *t, struct cn_stats_page *p)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		cn_nic_stats_publish(&t->port[i], p);
		cn_card_stats_publish(&t->port[i], p);
	}
	if (t->knet != NULL) {
		cn_knet_page_publish(t->knet->endpoint, p);
	}
}

static const struct cn_transport_ops ops = {
	.name = "dpdk",
	.memory = dpdk_memory,
	.release = dpdk_release,
	.open = dpdk_open,
	.close = dpdk_close,
	.caps = dpdk_caps,
	.peers_set = set_peers,
	.members = set_members,
	.listed_set = set_listed,
	.tx = dpdk_tx,
	.tx_direct = dpdk_tx_direct,
	.direct_room = dpdk_direct_room,
	.rx = dpdk_rx,
	.discard = dpdk_discard,
	.check = dpdk_check,
	.wait_fds = dpdk_wait_fds,
	.wait_arm = dpdk_wait_arm,
	.wait_max = dpdk_wait_max,
	.links = dpdk_links,
	.links_set = dpdk_links_set,
	.links_changed = dpdk_links_changed,
	.links_report = dpdk_links_report,
	.path_check = dpdk_path_check,
	.stalled = dpdk_stalled,
	.stats = dpdk_stats,
	.next_log = dpdk_next_log,
	.page_names = dpdk_page_names,
	.page_publish = dpdk_page_publish,
	.xstats_share = cn_xstats_share,
	.capture = cn_capture_serve,
};

const struct cn_transport_ops *const cn_dpdk_ops = &ops;
