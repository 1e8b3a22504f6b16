/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One device: opened with what it offers, its timers, its nodes, and how its poll thread may sleep.
 */
#include "dataplane/transport/dpdk/nic.h"

#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/igmp.h"
#include "dataplane/transport/dpdk/steer.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <rte_cycles.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/** Names of devices as DPDK keeps them [bytes]. */
#define NAME_MAX_LEN 64u

/* Opening. */

/** @return DPDK's number of a device; UINT16_MAX: no driver has taken it */
static uint16_t find_device(const char *device)
{
	char name[NAME_MAX_LEN];
	char full[NAME_MAX_LEN + 5];
	size_t n = strcspn(device, ",");
	uint16_t id = UINT16_MAX;

	(void)snprintf(name, sizeof name, "%.*s", (int)CN_MIN(n, sizeof name - 1), device);
	(void)snprintf(full, sizeof full, "0000:%s", name);
	if (rte_eth_dev_get_port_by_name(name, &id) != 0 &&
		(!cn_eal_is_pci(name) || rte_eth_dev_get_port_by_name(full, &id) != 0)) {
		return UINT16_MAX;
	}
	return id;
}

int cn_nic_socket(const struct cn_dpdk_port_conf *conf)
{
	uint16_t id = find_device(conf->device);

	return id == UINT16_MAX ? SOCKET_ID_ANY : rte_eth_dev_socket_id(id);
}

/** An MTU above the usual that a real device does not offer is an error; virtual ones carry more
 * than they say. */
static int choose_mtu(struct cn_dpdk_port *p, const struct rte_eth_dev_info *info,
	struct rte_eth_conf *conf, char *errbuf, uint32_t errlen)
{
	p->mtu = p->conf->mtu;
	if (p->mtu <= CN_DPDK_MTU) {
		return 0;
	}
	if (p->mtu <= info->max_mtu &&
		p->mtu + RTE_ETHER_HDR_LEN + RTE_ETHER_CRC_LEN <= info->max_rx_pktlen) {
		conf->rxmode.mtu = p->mtu;
		return 0;
	}
	if (cn_eal_is_pci(p->conf->device)) {
		(void)snprintf(errbuf, errlen, "device %s: it carries an mtu of %u at most, not %u",
			p->conf->device, info->max_mtu, p->mtu);
		return -EINVAL;
	}
	return 0;
}

static int configure(struct cn_dpdk_port *p, char *errbuf, uint32_t errlen)
{
	struct rte_eth_dev_info info;
	struct rte_eth_conf conf = {0};
	int rc = rte_eth_dev_info_get(p->id, &info);

	if (rc == 0) {
		rc = choose_mtu(p, &info, &conf, errbuf, errlen);
		if (rc != 0) {
			return rc;
		}
		conf.txmode.offloads =
			info.tx_offload_capa &
			(RTE_ETH_TX_OFFLOAD_MULTI_SEGS | RTE_ETH_TX_OFFLOAD_IPV4_CKSUM |
				RTE_ETH_TX_OFFLOAD_UDP_CKSUM);
		conf.rxmode.offloads = info.rx_offload_capa & (RTE_ETH_RX_OFFLOAD_IPV4_CKSUM |
								      RTE_ETH_RX_OFFLOAD_UDP_CKSUM);
		if (p->mtu + RTE_ETHER_HDR_LEN + CN_NETWIRE_TAG > p->mem->elem_size) {
			conf.rxmode.offloads |= info.rx_offload_capa & RTE_ETH_RX_OFFLOAD_SCATTER;
		}
		/* One queue can wake us, so with two the thread naps. */
		conf.intr_conf.rxq = p->conf->idle == CN_DPDK_IDLE_BLOCK && p->n_queues == 1;
		p->n_queues = CN_MIN(p->n_queues, info.max_rx_queues);
		rc = rte_eth_dev_configure(p->id, p->n_queues, 1, &conf);
	}
	if (rc != 0 && conf.intr_conf.rxq != 0) {
		conf.intr_conf.rxq = 0;
		rc = rte_eth_dev_configure(p->id, p->n_queues, 1, &conf);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "device %s: it cannot be configured: %s",
			p->conf->device, strerrordesc_np(-rc));
		return rc;
	}
	p->open = true;
	cn_nic_tx_form(p, (conf.txmode.offloads & RTE_ETH_TX_OFFLOAD_MULTI_SEGS) != 0);
	/* A virtual device hands the sum on unfinished, and who receives it is not always told. */
	p->tx_offload = (conf.txmode.offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0 &&
			cn_eal_is_pci(p->conf->device);
	p->intr_wanted = conf.intr_conf.rxq != 0;
	return 0;
}

static int start(struct cn_dpdk_port *p, char *errbuf, uint32_t errlen)
{
	unsigned socket = (unsigned)CN_MAX(rte_eth_dev_socket_id(p->id), 0);
	int rc;

	p->n_rx_desc = CN_DPDK_DESCRIPTORS;
	p->n_tx_desc = CN_DPDK_DESCRIPTORS;
	rc = rte_eth_dev_adjust_nb_rx_tx_desc(p->id, &p->n_rx_desc, &p->n_tx_desc);
	for (uint16_t q = 0; q < p->n_queues && rc == 0; q++) {
		rc = rte_eth_rx_queue_setup(p->id, q, p->n_rx_desc, socket, NULL, p->mem->frames);
	}
	if (rc == 0) {
		rc = rte_eth_tx_queue_setup(p->id, 0, p->n_tx_desc, socket, NULL);
	}
	if (rc == 0) {
		rc = rte_eth_dev_start(p->id);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "device %s: it does not start: %s", p->conf->device,
			strerrordesc_np(-rc));
	}
	return rc;
}

/** A queue of its own for the token, or one for all, which `errbuf` then tells the reason of. */
static int start_queues(struct cn_dpdk_port *p, bool group, char *errbuf, uint32_t errlen)
{
	char why[128] = "it has one queue";
	int rc;

	p->n_queues = CN_MAX(p->conf->queues, 1);
	rc = configure(p, errbuf, errlen);
	if (rc == 0) {
		rc = start(p, errbuf, errlen);
	}
	if (rc != 0 || p->conf->queues < 2 ||
		(p->n_queues == 2 && cn_steer_token(p, group, why, sizeof why) == 0)) {
		return rc;
	}
	(void)rte_eth_dev_stop(p->id); /* it has just been started */
	p->n_queues = 1;
	rc = configure(p, errbuf, errlen);
	if (rc == 0) {
		rc = start(p, errbuf, errlen);
	}
	if (rc == 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: the token gets no queue of its own (%s); all frames share one",
			p->conf->device, why);
	}
	return rc;
}

/** Has the device let multicasts in. Devices without a filter refuse and need not be told. */
static void open_filter(struct cn_dpdk_port *p, const struct cn_netwire_self *self)
{
	struct rte_ether_addr list[CN_IGMP_GROUPS];
	uint8_t groups[CN_IGMP_GROUPS][16];
	uint32_t n = cn_igmp_groups(self, groups);

	for (uint32_t i = 0; i < n; i++) {
		struct cn_netwire_mac mac = cn_netwire_group_mac(self->local.family, groups[i]);
		memcpy(list[i].addr_bytes, mac.b, sizeof mac.b);
	}
	if (n != 0 && rte_eth_dev_set_mc_addr_list(p->id, list, n) != 0 &&
		rte_eth_allmulticast_enable(p->id) != 0) {
		(void)rte_eth_promiscuous_enable(p->id); /* what is left; we filter anyway */
	}
}

static void open_host(struct cn_dpdk_port *p, const struct cn_addr *group)
{
	struct cn_nethost_conf hc = {
		.prefix_len = p->conf->prefix_len, .gateway = p->conf->gateway};
	struct rte_ether_addr mac;
	uint16_t from = p->conf->local.port;

	(void)rte_eth_macaddr_get(p->id, &mac); /* the port is valid */
	memcpy(hc.self.mac.b, mac.addr_bytes, sizeof hc.self.mac.b);
	hc.self.vlan = p->conf->vlan;
	hc.self.dscp = p->dscp;
	hc.self.local = p->conf->local;
	hc.self.group = *group;
	p->is_group = group->family != CN_FAMILY_NONE;
	cn_nethost_init(&p->host, &hc, p->now);
	if (p->is_group) {
		struct cn_netwire_mac to = cn_netwire_group_mac(group->family, group->bytes);
		from = (uint16_t)(from - 1);
		cn_netflow_init(&p->group, &hc.self, from, group, &to, p->ttl);
	}
	open_filter(p, &hc.self);
}

/** What a dead link has not taken is old by now: it would keep us awake, and later frames out. Not
 * every device tells that its link is down, but then it takes nothing. */
static void look_at_queue(struct cn_dpdk_port *p)
{
	if (!p->up || (!cn_nic_tx_flush(p) && p->stats.tx_packets == p->queue_taken)) {
		cn_nic_tx_give_up(p);
	}
	p->queue_taken = p->stats.tx_packets;
}

static void look_at_link(struct cn_dpdk_port *p)
{
	bool up = __atomic_load_n(&p->said.up, __ATOMIC_RELAXED);

	if (up != p->up) {
		__atomic_store_n(&p->up, up, __ATOMIC_RELAXED);
		p->stats.link_changes++;
		if (up) {
			cn_nethost_restart(&p->host, p->now);
			__atomic_store_n(&p->intr_look, true, __ATOMIC_RELAXED);
		}
	}
}

cn_ns cn_nic_clock(const struct cn_dpdk_port *p)
{
	return (cn_ns)((double)rte_rdtsc() * p->ns_per_tsc);
}

int cn_nic_open(struct cn_dpdk_port *p, const struct cn_addr *group, char *errbuf, uint32_t errlen)
{
	int rc;

	p->intr_fd = -1;
	p->id = find_device(p->conf->device);
	if (p->id == UINT16_MAX) {
		(void)snprintf(errbuf, errlen,
			"device %s: no driver of DPDK has taken it; look at its arguments, and "
			"whether the driver is installed",
			p->conf->device);
		return -ENODEV;
	}
	p->ns_per_tsc = 1e9 / (double)rte_get_tsc_hz();
	p->tick_len = (uint64_t)((double)CN_DPDK_TICK / p->ns_per_tsc);
	p->late_len = (uint64_t)((double)CN_DPDK_LATE / p->ns_per_tsc);
	p->now = cn_nic_clock(p);
	rc = start_queues(p, group->family != CN_FAMILY_NONE, errbuf, errlen);
	if (rc != 0) {
		return rc;
	}
	if (p->intr_wanted) {
		p->intr_fd = epoll_create1(EPOLL_CLOEXEC); /* without it the thread naps */
		p->intr_look = true;
	}
	rc = cn_fragment_open(p);
	if (rc != 0) {
		(void)snprintf(
			errbuf, errlen, "device %s: no memory for fragments", p->conf->device);
		return rc;
	}
	open_host(p, group);
	cn_devwatch_ask_link(p);
	look_at_link(p);
	return 0;
}

void cn_nic_close(struct cn_dpdk_port *p)
{
	uint8_t out[CN_NETHOST_FRAME_MAX];
	uint32_t len;

	if (!p->open) {
		return;
	}
	len = p->frag_table != NULL ? cn_nethost_leave(&p->host, out) : 0;
	if (len != 0 && cn_nic_tx_room(p) != 0) {
		cn_nic_tx_raw(p, out, len);
		(void)cn_nic_tx_flush(p); /* a last attempt */
	}
	rte_pktmbuf_free_bulk(p->txq, p->n_txq);
	rte_pktmbuf_free_bulk(p->tokens, p->n_tokens);
	rte_pktmbuf_free_bulk(p->rxq + p->rxq_at, p->n_rxq - p->rxq_at);
	cn_fragment_close(p);
	if (p->intr_fd >= 0) {
		(void)close(p->intr_fd); /* nothing was written */
	}
	(void)rte_eth_dev_stop(p->id);  /* what can be done about it? */
	(void)rte_eth_dev_close(p->id); /* same */
	p->open = false;
}

/* Nodes and time. */

/** Fills the headers to every node whose station is known. */
static void refresh_flows(struct cn_dpdk_port *p)
{
	const struct cn_netwire_self *self = &p->host.conf.self;
	uint16_t from = (uint16_t)(self->local.port - p->is_group);

	for (uint32_t i = 0; i < p->n_peers; i++) {
		struct cn_dpdk_peer *peer = &p->peers[i];
		const struct cn_neigh_entry *e =
			peer->neigh != CN_NEIGH_NONE ? &p->host.neigh.e[peer->neigh] : NULL;
		peer->ready = e != NULL && e->known;
		if (peer->ready) {
			cn_netflow_init(&peer->flow, self, from, &peer->addr, &e->mac, CN_DPDK_TTL);
		}
	}
	p->neigh_version = p->host.neigh.version;
}

void cn_nic_peers(struct cn_dpdk_port *p, const struct cn_peer *peers, uint32_t n)
{
	cn_assert(n <= CN_NODES_MAX);
	cn_neigh_release(&p->host.neigh);
	for (uint32_t i = 0; i < n; i++) {
		const struct cn_addr *a = p->number == 0 ? &peers[i].addr : &peers[i].second;
		bool me = memcmp(a->bytes, p->conf->local.bytes, 16) == 0;
		p->peers[i] = (struct cn_dpdk_peer){.node = peers[i].node, .addr = *a};
		p->peers[i].neigh =
			me ? CN_NEIGH_NONE : cn_nethost_route(&p->host, a->bytes, p->now);
	}
	p->n_peers = n;
	p->last_peer = 0;
	refresh_flows(p);
}

void cn_nic_probe(struct cn_dpdk_port *p, uint32_t peer)
{
	const struct cn_dpdk_peer *to = &p->peers[peer];
	uint8_t out[CN_NETHOST_FRAME_MAX];
	uint32_t len;

	if (!p->up || to->neigh == CN_NEIGH_NONE || cn_nic_tx_room(p) == 0) {
		return;
	}
	len = cn_nethost_ask(&p->host, to->addr.bytes, to->neigh, out);
	if (len != 0) {
		p->now = cn_nic_clock(p);
		cn_nic_tx_raw(p, out, len);
	}
}

cn_ns cn_nic_heard(const struct cn_dpdk_port *p, uint32_t peer)
{
	const struct cn_dpdk_peer *of = &p->peers[peer];

	if (of->neigh == CN_NEIGH_NONE) {
		return 0;
	}
	/* That a gateway is there says nothing of the nodes behind it. */
	return cn_nethost_is_near(&p->host, of->addr.bytes, of->neigh)
		       ? CN_MAX(of->heard_at, p->host.neigh.e[of->neigh].heard_at)
		       : of->heard_at;
}

cn_ns cn_nic_answered(const struct cn_dpdk_port *p, uint32_t peer)
{
	const struct cn_dpdk_peer *of = &p->peers[peer];

	if (of->neigh == CN_NEIGH_NONE) {
		return 0;
	}
	return cn_nethost_is_near(&p->host, of->addr.bytes, of->neigh)
		       ? p->host.neigh.e[of->neigh].answer_at
		       : of->answer_at;
}

void cn_nic_tick(struct cn_dpdk_port *p)
{
	uint8_t out[CN_NETHOST_FRAME_MAX];
	uint32_t len;

	p->now = cn_nic_clock(p);
	p->tick_tsc = rte_rdtsc() + p->tick_len;
	look_at_link(p);
	if (p->now >= p->queue_at) {
		p->queue_at = p->now + CN_DPDK_LINK_CHECK;
		look_at_queue(p);
	}
	while (p->up && cn_nic_tx_room(p) != 0 &&
		(len = cn_nethost_due(&p->host, p->now, out)) != 0) {
		cn_nic_tx_raw(p, out, len);
	}
	if (p->neigh_version != p->host.neigh.version) {
		refresh_flows(p);
	}
}

/* Receiving and sleeping: the thread's that drives the device. */

/** The token behind what was sent before it, which lies in the other queue by now. A queue that
 * does not become empty is no ring's: then the token goes first. */
static uint32_t poll_two(struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t room = max;
	uint32_t n;
	uint32_t k;

	if (p->n_tokens == 0) {
		p->n_tokens = rte_eth_rx_burst(p->id, CN_STEER_TOKEN, p->tokens, CN_DPDK_TOKENS);
		p->token_waits = 0;
	}
	if (p->token_waits == CN_DPDK_TOKEN_WAITS) {
		room -= CN_MIN(max, p->n_tokens);
	}
	n = rte_eth_rx_burst(p->id, CN_STEER_REST, ret, (uint16_t)room);
	k = CN_MIN(max - n, p->n_tokens);
	memcpy(ret + n, p->tokens, k * sizeof *ret);
	p->n_tokens -= k;
	memmove(p->tokens, p->tokens + k, p->n_tokens * sizeof *ret);
	p->token_waits += p->token_waits < CN_DPDK_TOKEN_WAITS;
	return n + k;
}

uint32_t cn_nic_poll(struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max)
{
	uint64_t tsc = rte_rdtsc();
	uint32_t n = 0;

	if (p->polled_tsc != 0 && tsc - p->polled_tsc > p->late_len) {
		CN_FIGURE_ADD(p->polled.late, 1);
	}
	if (p->intr_armed) {
		cn_nic_wait_end(p);
	}
	if (p->rxq_at < p->n_rxq) {
		for (; n < max && p->rxq_at < p->n_rxq; n++) {
			ret[n] = p->rxq[p->rxq_at++];
		}
	} else if (p->n_queues == 1) {
		n = rte_eth_rx_burst(p->id, 0, ret, (uint16_t)max);
	} else {
		n = poll_two(p, ret, max);
	}
	CN_FIGURE_ADD(p->polled.polls, 1);
	CN_FIGURE_ADD(p->polled.busy, n != 0);
	p->polled_tsc = rte_rdtsc();
	CN_FIGURE_ADD(p->polled.tsc, p->polled_tsc - tsc);
	return n;
}

/** Puts the device's descriptor into our own, so that its edge can be waited for. Where the wire is
 * another process, the descriptor comes with the connection, and goes with it. */
static void find_interrupt(struct cn_dpdk_port *p)
{
	struct epoll_event ev = {.events = EPOLLIN | EPOLLET};
	int fd;

	if (p->intr_fd < 0 || !__atomic_exchange_n(&p->intr_look, false, __ATOMIC_RELAXED)) {
		return;
	}
	fd = rte_eth_dev_rx_intr_ctl_q_get_fd(p->id, 0);
	p->intr_there =
		fd >= 0 && (epoll_ctl(p->intr_fd, EPOLL_CTL_ADD, fd, &ev) == 0 || errno == EEXIST);
	p->intr_misses = 0;
}

int cn_nic_wait_fd(const struct cn_dpdk_port *p)
{
	return p->intr_there && p->intr_misses < CN_DPDK_INTR_MISSES ? p->intr_fd : -ENOTSUP;
}

bool cn_nic_wait_arm(struct cn_dpdk_port *p)
{
	struct epoll_event ev;

	if (p->rxq_at < p->n_rxq) {
		return false;
	}
	p->polled_tsc = 0;
	find_interrupt(p);
	if (cn_nic_wait_fd(p) < 0) {
		return true;
	}
	/* An event that came while we were awake. Some drivers (mlx5) must take it off the
	 * descriptor, or arming has no effect: they would ask for the event that has been already.
	 */
	if (epoll_wait(p->intr_fd, &ev, 1, 0) > 0) {
		(void)rte_eth_dev_rx_intr_disable(p->id, 0); /* as it is, but for that */
	}
	if (rte_eth_dev_rx_intr_enable(p->id, 0) != 0) {
		p->intr_misses = CN_DPDK_INTR_MISSES;
		return true;
	}
	p->intr_armed = true;
	/* What came before the interrupt was armed does not ring it. */
	p->rxq_at = 0;
	p->n_rxq = rte_eth_rx_burst(p->id, 0, p->rxq, CN_DPDK_BURST);
	if (p->n_rxq != 0) {
		(void)rte_eth_dev_rx_intr_disable(p->id, 0); /* it was enabled just now */
		p->intr_armed = false;
		return false;
	}
	CN_FIGURE_ADD(p->polled.sleeps, 1);
	return true;
}

void cn_nic_wait_end(struct cn_dpdk_port *p)
{
	struct epoll_event ev;
	bool rang;

	p->intr_armed = false;
	/* In this order: an event that comes in between is still read by the driver. */
	rang = epoll_wait(p->intr_fd, &ev, 1, 0) > 0;
	(void)rte_eth_dev_rx_intr_disable(p->id, 0); /* it was enabled */
	p->rxq_at = 0;
	p->n_rxq = rte_eth_rx_burst(p->id, 0, p->rxq, CN_DPDK_BURST);
	if (rang) {
		p->intr_seen++;
		p->intr_misses = 0;
	} else if (p->n_rxq != 0 && p->intr_seen == 0) {
		/* Something came and nothing rang. Some devices' descriptors never do. */
		p->intr_misses++;
	}
}
