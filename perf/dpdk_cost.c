/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the software of the DPDK transport costs a frame: TSC cycles of a received and of a sent
 * one, over a device that lives in the process (net_ring), so that no driver and no wire is in the
 * figure. The median of many runs; what the device's own ring costs is measured beside it.
 *
 * Called as dpdk-cost [RUNS [BYTES]]: messages of one length alone. tests/perf/test_dpdk.py counts
 * instructions by it: valgrind --tool=callgrind --toggle-collect=receive, or =transmit.
 */
#include "dataplane/transport/dpdk/arp.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/nic.h"
#include "perf/percentile.h"
#include "tests/unit/dpdk/segment.h"

#include <inttypes.h>
#include <rte_cycles.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Frames of a burst, and runs unless told otherwise. */
#define BURST  32u
#define RUNS   2000u
#define N_POOL 2048u

static struct cn_transport *t;
static struct cn_pool *pool;
static struct cn_netwire_self self;

_Noreturn void cn_assert_fail(const char *expr, const char *file, int line)
{
	(void)fprintf(stderr, "%s:%d: broken invariant: %s\n", file, line, expr);
	abort();
}

static void give_up(const char *why)
{
	(void)fprintf(stderr, "dpdk-cost: %s\n", why);
	exit(1);
}

/** Puts a burst of one frame on the wire. */
static void put(const uint8_t *frame, uint32_t len, uint32_t n)
{
	struct rte_mbuf *m[BURST];

	for (uint32_t i = 0; i < n; i++) {
		m[i] = rte_pktmbuf_alloc(t->mem->frames);
		if (m[i] == NULL) {
			give_up("no buffer is left");
		}
		memcpy(rte_pktmbuf_append(m[i], (uint16_t)len), frame, len);
	}
	if (rte_eth_tx_burst(t->port[0].id, 0, m, (uint16_t)n) != n) {
		give_up("the ring is full");
	}
}

static uint32_t take(struct rte_mbuf **m)
{
	return rte_eth_rx_burst(t->port[0].id, 0, m, BURST);
}

static void open_all(void)
{
	static struct cn_peer peers[2];
	struct cn_netwire_self peer = segment_peer(CN_FAMILY_IPV4, 0);
	struct cn_dpdk_conf dc = {
		.memory_mib = 64, .hugepages = CN_DPDK_HUGEPAGES_AUTO, .n_ports = 1};
	struct cn_pool_conf pc = {
		.n = N_POOL, .n_reserve = 20, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_transport_conf tc = {
		.size = sizeof tc, .me = 1, .peers = peers, .n_peers = 2, .dpdk = &dc};
	struct rte_mbuf *m[BURST];
	struct cn_frame *f[BURST];
	uint8_t arp[CN_ARP_FRAME_MAX];
	char err[256] = "";

	self = segment_self(CN_FAMILY_IPV4, 0);
	tc.local = self.local;
	peers[0] = (struct cn_peer){.node = 1, .addr = self.local};
	peers[1] = (struct cn_peer){.node = 2, .addr = peer.local};
	dc.port[0] = (struct cn_dpdk_port_conf){
		.device = "net_ring0", .local = self.local, .prefix_len = 24, .mtu = 1500};
	/* For hugepages DPDK reserves more address space than valgrind grants. */
	if (secure_getenv("DPDK_COST_NO_HUGEPAGES") != NULL) {
		dc.hugepages = CN_DPDK_HUGEPAGES_NO;
	}
	if (cn_dpdk_ops->memory(&tc, &pc, err, sizeof err) != 0) {
		give_up(err);
	}
	pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc)), &pc);
	tc.pool = pool;
	if (cn_dpdk_ops->open(&tc, &t, err, sizeof err) != 0) {
		give_up(err);
	}
	self.mac = t->port[0].host.conf.self.mac;
	put(arp, cn_arp_announce(&peer, arp), 1);
	while (cn_dpdk_ops->rx(t, f, BURST) != 0) {
	}
	cn_nic_tick(&t->port[0]);
	for (uint32_t n; (n = take(m)) != 0;) {
		rte_pktmbuf_free_bulk(m, n);
	}
	t->port[0].tick_tsc = UINT64_MAX; /* timers would stand in the figures */
}

/* By name, so that callgrind finds them. */
uint32_t receive(struct cn_frame **f);
uint32_t transmit(const struct cn_tx *tx);

__attribute__((noinline)) uint32_t receive(struct cn_frame **f)
{
	return cn_dpdk_ops->rx(t, f, BURST);
}

__attribute__((noinline)) uint32_t transmit(const struct cn_tx *tx)
{
	return cn_dpdk_ops->tx(t, tx, BURST);
}

static double median(uint64_t *v, uint32_t n)
{
	return (double)percentile(v, n, 50) / BURST;
}

static void measure(uint32_t len, uint32_t runs, uint64_t *rx, uint64_t *tx, uint64_t *bare)
{
	uint8_t buf[SEGMENT_FRAME];
	uint32_t size = segment_datagram(&self, false, len, buf);

	for (uint32_t r = 0; r < runs; r++) {
		struct cn_frame *f[BURST];
		struct rte_mbuf *m[BURST];
		struct cn_tx out[BURST];
		uint64_t at[4];
		put(buf, size, BURST);
		at[0] = rte_rdtsc();
		if (receive(f) != BURST) {
			give_up("a frame was lost");
		}
		at[1] = rte_rdtsc();
		for (uint32_t i = 0; i < BURST; i++) {
			out[i] = (struct cn_tx){.frame = f[i], .to = 2};
		}
		at[2] = rte_rdtsc();
		if (transmit(out) != BURST) {
			give_up("a frame was not taken");
		}
		at[3] = rte_rdtsc();
		rx[r] = at[1] - at[0];
		tx[r] = at[3] - at[2];
		at[0] = rte_rdtsc();
		if (take(m) != BURST) {
			give_up("a sent frame is not there");
		}
		bare[r] = rte_rdtsc() - at[0];
		rte_pktmbuf_free_bulk(m, BURST);
		for (uint32_t i = 0; i < BURST; i++) {
			cn_pool_put(pool, f[i]);
		}
	}
}

int main(int argc, char **argv)
{
	static const uint32_t lens[] = {64, 1400};
	uint32_t runs = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : RUNS;
	uint32_t only = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : 0;
	uint64_t *v = calloc(3, runs * sizeof *v);

	if (v == NULL || runs == 0) {
		give_up("usage: dpdk-cost [RUNS [BYTES]]");
	}
	open_all();
	for (size_t i = 0; i < CN_ARRAY_LEN(lens); i++) {
		if (only != 0 && only != lens[i]) {
			continue;
		}
		measure(lens[i], runs, v, v + runs, v + 2 * (size_t)runs);
		(void)printf("%u bytes: received %.0f, sent %.0f TSC cycles a frame; of these the "
			     "device's ring %.0f each\n",
			lens[i], median(v, runs), median(v + runs, runs),
			median(v + 2 * (size_t)runs, runs));
	}
	(void)printf(
		"%.0f cycles a microsecond, bursts of %u\n", (double)rte_get_tsc_hz() / 1e6, BURST);
	cn_dpdk_ops->close(t);
	(void)cn_pool_fini(pool); /* the end */
	free(pool);
	free(v);
	cn_eal_stop();
	return 0;
}
