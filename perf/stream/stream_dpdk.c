/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A virtual device of DPDK, named by the option device, as a contender of stream.h, for the round
 * trip without any protocol. A packet is as long as the message's UDP datagram would be, but its
 * headers are neither built nor read.
 */
#include "perf/stream/bare_port.h"
#include "perf/stream/stream.h"

#include <string.h>

/** Of Ethernet, IPv4 and UDP [bytes]. */
#define HEADERS 42u

static struct rte_mempool *pool;

void contender_open(void)
{
	pool = bare_port_start(RTE_MBUF_DEFAULT_DATAROOM);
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
	struct rte_mbuf *packets[BARE_PORT_BURST];
	uint16_t n = rte_eth_rx_burst(0, 0, packets, BARE_PORT_BURST);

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
