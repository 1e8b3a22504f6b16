/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A port's counters on the statistics page, as dpdk.<port>.<name>: its state, its bursts, what the
 * device has lost, drops by cause, and what it does as a host.
 */
#include "dataplane/transport/dpdk/nic.h"

#include "rings/base/stats_page.h"

#include <stdio.h>

enum {
#define COUNT(...) +1 // NOLINT(bugprone-macro-parentheses): summed up
	N_VALUES = 0 CN_DPDK_VALUES(COUNT),
	N_STATS = 0 CN_DPDK_STATS(COUNT),
	N_POLLS = 0 CN_DPDK_POLLS(COUNT),
	N_LOSSES = 0 CN_DEVWATCH_LOSSES(COUNT),
	N_DROPS = 0 CN_NETWIRE_DROPS(COUNT),
	N_HOST = 0 CN_NETHOST_STATS(COUNT)
#undef COUNT
};
_Static_assert(CN_NETWIRE_KIND_N - CN_NETWIRE_USES - 1 == N_DROPS, "drops stand side by side");
_Static_assert(sizeof(struct cn_nethost_stats) == N_HOST * sizeof(uint64_t), "only counters");

void cn_nic_stats_names(struct cn_dpdk_port *p, struct cn_stats_page *page, uint32_t number)
{
	char prefix[24];
	char drops[32];

	p->stats_at = page->n;
	(void)snprintf(prefix, sizeof prefix, "dpdk.%u.", number);
	(void)snprintf(drops, sizeof drops, "%sdrop_", prefix);
	/* One behind the other, in the order of the tables. */
#define NAME(name, help)     (void)cn_stats_page_add(page, prefix, #name);
#define LOSS(of, name, help) NAME(name, help)
#define DROP(name, help)     (void)cn_stats_page_add(page, drops, #name);
	CN_DPDK_VALUES(NAME)
	CN_DPDK_STATS(NAME)
	CN_DPDK_POLLS(NAME)
	CN_DEVWATCH_LOSSES(LOSS)
	CN_NETWIRE_DROPS(DROP)
	CN_NETHOST_STATS(NAME)
	cn_stats_page_gauges(page, p->stats_at, N_VALUES);
#undef NAME
#undef LOSS
#undef DROP
}

void cn_nic_stats_publish(const struct cn_dpdk_port *p, struct cn_stats_page *page)
{
	uint64_t stations = 0;
	uint64_t mac = 0;
	uint32_t at = p->stats_at;
	const struct cn_linkset_link *link = &p->links->link[p->number];
	const struct cn_xdp *xdp = p->conf->xdp;
	struct cn_dpdk_stats stats = p->stats;
#define XDP(member) (xdp != NULL ? __atomic_load_n(&xdp->member, __ATOMIC_RELAXED) : 0)
	/* They may be another thread's. */
	uint64_t n_polls = __atomic_load_n(&p->polled.polls, __ATOMIC_RELAXED);
	uint64_t tsc = __atomic_load_n(&p->polled.tsc, __ATOMIC_RELAXED);
	const uint64_t polls[N_POLLS] = {n_polls,
		__atomic_load_n(&p->polled.busy, __ATOMIC_RELAXED),
		__atomic_load_n(&p->polled.late, __ATOMIC_RELAXED),
		__atomic_load_n(&p->polled.sleeps, __ATOMIC_RELAXED), XDP(counters.rx_slow),
		XDP(counters.tx_slow), XDP(counters.rx_bypass), XDP(counters.tx_bypass),
		XDP(counters.rx_clear), link->repeats};

	for (uint32_t i = 0; i < p->host.neigh.n; i++) {
		stations += p->host.neigh.e[i].wanted && p->host.neigh.e[i].known;
	}
	for (uint32_t i = 0; i < sizeof p->host.conf.self.mac.b; i++) {
		mac = mac << 8 | p->host.conf.self.mac.b[i];
	}
	const uint64_t values[N_VALUES] = {p->up, mac, p->mtu, p->n_queues + XDP(state.n_queues),
		xdp != NULL, p->rx_capacity, rte_mempool_avail_count(p->mem->frames),
		p->mem->n_frames, stations, p->n_txq,
		p->knet ? p->up : (cn_linkset_mask(p->links, false) >> p->number) & 1,
		p->links->phase != CN_LINKSET_FIRST && p->up && !link->silent, link->silent,
		n_polls != 0 ? tsc / n_polls : 0};
#define LOSS(of, name, help) __atomic_load_n(&p->said.of, __ATOMIC_RELAXED),
	const uint64_t losses[N_LOSSES] = {CN_DEVWATCH_LOSSES(LOSS)};
#undef LOSS
	stats.tx_unresolved += XDP(counters.tx_unresolved);
#undef XDP
	cn_stats_page_set(page, at, values, N_VALUES);
	at += N_VALUES;
	cn_stats_page_set(page, at, (const uint64_t *)&stats, N_STATS);
	at += N_STATS;
	cn_stats_page_set(page, at, polls, N_POLLS);
	at += N_POLLS;
	cn_stats_page_set(page, at, losses, N_LOSSES);
	at += N_LOSSES;
	cn_stats_page_set(page, at, &p->stats.drop[CN_NETWIRE_USES + 1], N_DROPS);
	at += N_DROPS;
	cn_stats_page_set(page, at, (const uint64_t *)&p->host.stats, N_HOST);
}
