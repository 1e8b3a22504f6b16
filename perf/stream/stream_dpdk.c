/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A virtual device of DPDK, named by the option device, as a contender of stream.h, for the round
 * trip without any protocol. A packet is as long as the message's UDP datagram would be, but its
 * headers are neither built nor read.
 */
#include "perf/stream/stream.h"

#include <rte_eal.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <string.h>

/** Of Ethernet, IPv4 and UDP [bytes]. */
#define HEADERS     42u
#define MBUFS       8191u
#define MBUF_CACHE  256u
#define DESCRIPTORS 1024u
#define BURST       32u

static struct rte_mempool *pool;

static void start_dpdk(void)
{
	static char words[][256] = {"stream", "--no-huge", "--no-shconf", "--no-pci",
		"--no-telemetry", "-m", "64", "--log-level=3", "--vdev", ""};
	char *argv[RTE_DIM(words)];

	(void)snprintf(words[RTE_DIM(words) - 1], sizeof *words, "%s", stream_required("device"));
	for (size_t i = 0; i < RTE_DIM(words); i++) {
		argv[i] = words[i];
	}
	if (rte_eal_init(RTE_DIM(argv), argv) < 0) {
		stream_fail("DPDK", "it does not start");
	}
}

void contender_open(void)
{
	const struct rte_eth_conf conf = {0};

	start_dpdk();
	pool = rte_pktmbuf_pool_create(
		"packets", MBUFS, MBUF_CACHE, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
	if (pool == NULL || rte_eth_dev_configure(0, 1, 1, &conf) != 0 ||
		rte_eth_rx_queue_setup(0, 0, DESCRIPTORS, 0, NULL, pool) != 0 ||
		rte_eth_tx_queue_setup(0, 0, DESCRIPTORS, 0, NULL) != 0 ||
		rte_eth_dev_start(0) != 0) {
		stream_fail(stream_required("device"), "it does not start");
	}
}

bool contender_send(const void *data, size_t len)
{
	struct rte_mbuf *packet = rte_pktmbuf_alloc(pool);

	if (packet == NULL || HEADERS + len > rte_pktmbuf_tailroom(packet)) {
		stream_fail("a message", "no mbuf takes it");
	}
	memcpy(rte_pktmbuf_append(packet, (uint16_t)(HEADERS + len)) + HEADERS, data, len);
	if (rte_eth_tx_burst(0, 0, &packet, 1) == 0) {
		rte_pktmbuf_free(packet);
		return false;
	}
	return true;
}

bool contender_poll(void)
{
	struct rte_mbuf *packets[BURST];
	uint16_t n = rte_eth_rx_burst(0, 0, packets, BURST);

	for (uint16_t i = 0; i < n; i++) {
		stream_received(rte_pktmbuf_mtod(packets[i], char *) + HEADERS,
			rte_pktmbuf_data_len(packets[i]) - HEADERS);
		rte_pktmbuf_free(packets[i]);
	}
	return n != 0;
}

void contender_sleep(void)
{
	stream_fail("idle=sleep", "the bare device is only polled");
}
