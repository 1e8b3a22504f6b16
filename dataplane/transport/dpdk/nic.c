/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One port: its timers, its nodes, and how its poll thread may sleep.
 */
#include "dataplane/transport/dpdk/nic.h"

#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/ethdev.h"
#include "dataplane/transport/dpdk/pump.h"
#include "dataplane/transport/dpdk/steer.h"
#include "rings/base/assert.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <rte_cycles.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

/* Opening. */

/** Takes over the device's MAC address. A reset may change that of a virtual function, and an
 * AF_XDP port follows its interface. */
static void set_identity(struct cn_dpdk_port *p, struct cn_nethost_conf *host)
{
	struct cn_netwire_self *self = &host->self;
	uint64_t mac = __atomic_load_n(&p->said.mac, __ATOMIC_RELAXED);

	memcpy(self->mac.b, &mac, sizeof self->mac.b);
	if (p->conf->xdp != NULL) {
		self->vlan = __atomic_load_n(&p->conf->xdp->state.vlan, __ATOMIC_RELAXED);
		host->shares_address =
			__atomic_load_n(&p->conf->xdp->state.shares_address, __ATOMIC_RELAXED);
	}
	if (p->is_group) {
		struct cn_netwire_mac to =
			cn_netwire_group_mac(self->group.family, self->group.bytes);
		cn_netflow_init(&p->group, self, (uint16_t)(self->local.port - 1), &self->group,
			&to, p->ttl);
	}
}

static void open_host(struct cn_dpdk_port *p, const struct cn_addr *group)
{
	struct cn_nethost_conf hc = {
		.prefix_len = p->conf->prefix_len, .gateway = p->conf->gateway};

	hc.self.vlan = p->conf->vlan;
	hc.self.dscp = p->dscp;
	hc.self.local = p->conf->local;
	hc.self.group = *group;
	set_identity(p, &hc);
	cn_nethost_init(&p->host, &hc, p->now);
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
	p->ns_per_tsc = 1e9 / (double)rte_get_tsc_hz();
	p->tick_len = (uint64_t)((double)CN_DPDK_TICK / p->ns_per_tsc);
	p->late_len = (uint64_t)((double)CN_DPDK_LATE / p->ns_per_tsc);
	p->now = cn_nic_clock(p);
	rc = cn_ethdev_open(p, group, errbuf, errlen);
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
	cn_devwatch_ask_link(p);
	open_host(p, group);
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
	cn_descriptor_close(&p->intr_fd);
	cn_ethdev_close(p);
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
		bool is_known = e != NULL && e->known;

		/* At the kernel's address the device fills in the kernel's next hop. */
		peer->ready = is_known || (p->host.conf.shares_address &&
						  peer->addr.family == self->local.family);
		if (peer->ready) {
			cn_netflow_init(&peer->flow, self, from, &peer->addr,
				is_known ? &e->mac : &(struct cn_netwire_mac){0}, CN_DPDK_TTL);
		}
	}
	p->neigh_version = p->host.neigh.version;
}

void cn_nic_peers(struct cn_dpdk_port *p, const struct cn_peer *peers, uint32_t n)
{
	cn_assert(n <= CN_NODES_MAX);
	cn_neigh_release(&p->host.neigh);
	for (uint32_t i = 0; i < n; i++) {
		const struct cn_addr *a = p->number == 0 ? &peers[i].addr : &peers[i].link[1];
		bool absent = a->family != p->conf->local.family; /* knet allows that */
		bool me = memcmp(a->bytes, p->conf->local.bytes, 16) == 0;
		p->peers[i] = (struct cn_dpdk_peer){.node = peers[i].node, .addr = *a};
		p->peers[i].neigh =
			me || absent ? CN_NEIGH_NONE : cn_nethost_route(&p->host, a->bytes, p->now);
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

/** A reset may be over before the link was seen down, so the port announces itself in any case. */
static void check_resets(struct cn_dpdk_port *p)
{
	/* Pairs with the release in devwatch.c, after which the MAC address is the new one. */
	uint64_t resets = __atomic_load_n(&p->said.resets, __ATOMIC_ACQUIRE);
	uint64_t mac = __atomic_load_n(&p->said.mac, __ATOMIC_RELAXED);
	/* The kernel changes an interface's MAC address without a reset. */
	bool has_new_mac = p->conf->xdp != NULL &&
			   memcmp(&mac, &p->host.conf.self.mac, sizeof p->host.conf.self.mac) != 0;

	if (resets != p->stats.resets || has_new_mac) {
		p->stats.resets = resets;
		set_identity(p, &p->host.conf);
		refresh_flows(p);
		cn_nethost_restart(&p->host, p->now);
	}
}

/** A bond announces the port again whenever other members carry its frames. */
static void check_paths(struct cn_dpdk_port *p)
{
	uint64_t changes = __atomic_load_n(&p->bond.path_changes, __ATOMIC_RELAXED);

	if (changes != p->bond.announced) {
		p->bond.announced = changes;
		cn_nethost_restart(&p->host, p->now);
	}
}

void cn_nic_tick(struct cn_dpdk_port *p)
{
	uint8_t out[CN_NETHOST_FRAME_MAX];
	uint32_t len;

	p->now = cn_nic_clock(p);
	p->tick_tsc = rte_rdtsc() + p->tick_len;
	check_resets(p);
	check_paths(p);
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

/** One poll in so many is timed: reading the TSC takes as long as an empty burst. A prime, so that
 * no rhythm of the traffic picks them. */
#define TIMED_POLLS UINT64_C(31)

/** A vector driver may return nothing if it is asked for fewer packets than this. */
#define VECTOR_MAX 32u

/** The token behind what was sent before it, which lies in the other queue by now. A queue that
 * does not become empty is no ring's: then the token goes first. Only an empty burst shows that the
 * queue is empty, since drivers limit the length of a burst (ixgbe to 32). */
static CN_NOINLINE uint32_t poll_two(struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max)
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
	bool is_empty = n == 0 && room >= VECTOR_MAX;
	k = is_empty || p->token_waits == CN_DPDK_TOKEN_WAITS ? CN_MIN(max - n, p->n_tokens) : 0;
	memcpy(ret + n, p->tokens, k * sizeof *ret);
	p->n_tokens -= k;
	memmove(p->tokens, p->tokens + k, p->n_tokens * sizeof *ret);
	p->token_waits += p->token_waits < CN_DPDK_TOKEN_WAITS;
	return n + k;
}

static bool is_resetting(const struct cn_dpdk_port *p)
{
	return __atomic_load_n(&p->reset.phase, __ATOMIC_RELAXED) != CN_RESET_NONE;
}

/** Hands the device to the watch thread for a reset, and takes it back; see devwatch.h. */
static __attribute__((cold, noinline)) void follow_reset(struct cn_dpdk_port *p)
{
	/* Pairs with the release of CN_RESET_DONE in devwatch.c. */
	uint32_t phase = __atomic_load_n(&p->reset.phase, __ATOMIC_ACQUIRE);

	if (phase == CN_RESET_REQUESTED) {
		p->paused = true;
		p->intr_armed = false;
		p->intr_there = false;
		__atomic_store_n(&p->reset.phase, CN_RESET_PAUSED, __ATOMIC_RELEASE);
	} else if (phase == CN_RESET_DONE) {
		p->paused = false;
		__atomic_store_n(&p->intr_look, true, __ATOMIC_RELAXED); /* its descriptor is new */
		__atomic_store_n(&p->reset.phase, CN_RESET_NONE, __ATOMIC_RELEASE);
	}
}

/** The card masks its interrupt each time it fires, so enabling it once would not be enough. */
static __attribute__((noinline)) void renew_interrupt(struct cn_dpdk_port *p, uint64_t tsc)
{
	if (tsc >= p->intr_renew_tsc) {
		p->intr_renew_tsc = tsc + (uint64_t)((double)CN_DPDK_INTR_RENEW / p->ns_per_tsc);
		p->intr_renew = rte_eth_dev_rx_intr_enable(p->id, 0) == 0;
	}
}

/** A bond has no receive interrupt, so its thread naps instead of sleeping, and comes here often
 * enough for LACP. @return false: the bond has no member to read */
static bool serve_bond(struct cn_dpdk_port *p, uint64_t tsc)
{
	if (tsc >= p->bond.serve_tsc) {
		cn_bond_serve(p, tsc);
	}
	return !p->paused;
}

static CN_ALWAYS_INLINE uint32_t poll_device(
	struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max)
{
	uint64_t tsc = rte_rdtsc();
	uint32_t n = 0;

	if (is_resetting(p)) {
		follow_reset(p);
		p->polled_tsc = 0;
		return 0;
	}
	if (p->is_bond && !serve_bond(p, tsc)) {
		return 0;
	}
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
	} else if (p->is_xdp && p->conf->xdp != NULL) {
		n = cn_xdp_rx(p->conf->xdp, p->mem->frames, ret, max,
			(cn_ns)((double)tsc * p->ns_per_tsc));
	} else if (p->n_queues == 1) {
		n = rte_eth_rx_burst(p->id, 0, ret, (uint16_t)max);
	} else {
		n = poll_two(p, ret, max);
	}
	if (n == 0 && p->intr_renew) {
		renew_interrupt(p, tsc);
	}
	CN_FIGURE_ADD(p->polled.polls, 1);
	CN_FIGURE_ADD(p->polled.busy, n != 0);
	p->polled_tsc = tsc;
	if (p->polled.polls % TIMED_POLLS == 1) {
		CN_FIGURE_ADD(
			p->polled.tsc, (rte_rdtsc() - tsc) * CN_MIN(p->polled.polls, TIMED_POLLS));
	}
	return n;
}

uint32_t cn_nic_poll(struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max)
{
	return poll_device(p, ret, max);
}

/** Reading the TSC takes as long as an empty burst, and a poll in this thread has just done so. */
static uint64_t tsc_of_poll(const struct cn_dpdk_port *p)
{
	return p->pump == NULL && p->polled_tsc != 0 ? p->polled_tsc : rte_rdtsc();
}

/** Receives from the port's own thread, or for a capture too. */
static CN_NOINLINE uint32_t receive_indirectly(
	struct cn_dpdk_port *p, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t n = p->pump != NULL ? cn_pump_take(p->pump, ret, max) : cn_nic_poll(p, ret, max);
	struct cn_tap *tap = n != 0 ? __atomic_load_n(&p->tap, __ATOMIC_RELAXED) : NULL;

	if (tap != NULL) {
		cn_tap_rx(tap, p, ret, n);
	}
	return n;
}

uint32_t cn_nic_rx(struct cn_dpdk_port *p, struct cn_frame **ret, uint32_t max, bool *more)
{
	uint32_t want = CN_MIN(max, CN_DPDK_BURST);
	uint32_t n;

	if (p->pump_armed) {
		p->pump_armed = false;
		cn_pump_disarm(p->pump);
	}
	n = __atomic_load_n(&p->is_direct, __ATOMIC_RELAXED)
		    ? poll_device(p, p->burst, want)
		    : receive_indirectly(p, p->burst, want);
	if (tsc_of_poll(p) >= p->tick_tsc) {
		cn_nic_tick(p);
	}
	*more = n == want;
	return n != 0 ? cn_nic_take(p, p->burst, n, ret) : 0;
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
	cn_eal_log_mute(true); /* many virtual devices have none */
	fd = rte_eth_dev_rx_intr_ctl_q_get_fd(p->id, 0);
	cn_eal_log_mute(false);
	p->intr_there =
		fd >= 0 && (epoll_ctl(p->intr_fd, EPOLL_CTL_ADD, fd, &ev) == 0 || errno == EEXIST);
	p->intr_misses = 0;
}

int cn_nic_wait_fd(const struct cn_dpdk_port *p)
{
	const struct cn_xdp *x = p->conf->xdp;

	if (x != NULL) {
		return !p->paused && x->epoll_fd >= 0 && !x->needs_flush ? x->epoll_fd : -ENOTSUP;
	}
	return p->intr_there && p->intr_misses < CN_DPDK_INTR_MISSES ? p->intr_fd : -ENOTSUP;
}

bool cn_nic_wait_arm(struct cn_dpdk_port *p)
{
	struct epoll_event ev;

	if (is_resetting(p)) {
		follow_reset(p);
		return p->paused;
	}
	if (p->rxq_at < p->n_rxq || p->n_tokens != 0) {
		return false;
	}
	p->polled_tsc = 0;
	if (p->conf->xdp != NULL) { /* its sockets are readable for as long as a packet waits */
		CN_FIGURE_ADD(p->polled.sleeps, cn_nic_wait_fd(p) >= 0);
		return cn_xdp_may_sleep(p->conf->xdp);
	}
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
