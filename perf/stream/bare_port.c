/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts DPDK and one port; see bare_port.h. */
#include "perf/stream/bare_port.h"

#include "perf/stream/stream.h"

#include <rte_eal.h>
#include <stdio.h>

#define MBUFS       4095u
#define MBUF_CACHE  256u
#define DESCRIPTORS 1024u

static void start_dpdk(void)
{
	static char words[][256] = {"stream", "--no-huge", "--no-shconf", "--no-pci",
		"--no-telemetry", "-m", "64", "--log-level=3", "--vdev", ""};
	char *argv[RTE_DIM(words)];

	if (stream_option("hugepages") != NULL) {
		(void)snprintf(words[1], sizeof *words, "--in-memory");
	}
	(void)snprintf(words[RTE_DIM(words) - 1], sizeof *words, "%s", stream_required("device"));
	for (size_t i = 0; i < RTE_DIM(words); i++) {
		argv[i] = words[i];
	}
	if (rte_eal_init(RTE_DIM(argv), argv) < 0) {
		stream_fail("DPDK", "it does not start");
	}
}

struct rte_mempool *bare_port_start(uint32_t packet_max)
{
	const struct rte_eth_conf conf = {0};
	struct rte_mempool *pool;

	start_dpdk();
	pool = rte_pktmbuf_pool_create("packets", MBUFS, MBUF_CACHE, 0,
		(uint16_t)(RTE_PKTMBUF_HEADROOM + packet_max), SOCKET_ID_ANY);
	if (pool == NULL || rte_eth_dev_configure(0, 1, 1, &conf) != 0 ||
		rte_eth_rx_queue_setup(0, 0, DESCRIPTORS, 0, NULL, pool) != 0 ||
		rte_eth_tx_queue_setup(0, 0, DESCRIPTORS, 0, NULL) != 0 ||
		rte_eth_dev_start(0) != 0) {
		stream_fail(stream_required("device"), "it does not start");
	}
	return pool;
}
