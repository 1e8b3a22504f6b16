/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A ping-pong over a virtual device of DPDK, with nothing of Coronet in its way. A packet is as
 * long as the message's UDP datagram would be, but its headers are neither built nor read.
 *
 * usage: raw-dpdk first|second COUNT DEVICE
 */
#include "perf/embedded/pingpong.h"

#include <rte_eal.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/** Of Ethernet, IPv4 and UDP [bytes]. */
#define HEADERS     42u
#define MBUFS       4095u
#define MBUF_CACHE  256u
#define DESCRIPTORS 1024u
#define BURST       32u

static struct rte_mempool *pool;

void pingpong_send(const struct pingpong_message *m)
{
	struct rte_mbuf *packet = rte_pktmbuf_alloc(pool);

	if (packet == NULL) {
		pingpong_give_up("no mbuf is left");
	}
	memcpy(rte_pktmbuf_append(packet, HEADERS + sizeof *m) + HEADERS, m, sizeof *m);
	if (rte_eth_tx_burst(0, 0, &packet, 1) == 0) {
		rte_pktmbuf_free(packet); /* what is lost is repeated */
	}
}

bool pingpong_receive(struct pingpong_message *ret)
{
	struct rte_mbuf *packets[BURST];
	uint16_t n = rte_eth_rx_burst(0, 0, packets, BURST);

	if (n != 0) {
		memcpy(ret, rte_pktmbuf_mtod(packets[n - 1], char *) + HEADERS, sizeof *ret);
		rte_pktmbuf_free_bulk(packets, n);
	}
	return n != 0;
}

static void open_port(char *program, char *device)
{
	char words[][16] = {"--no-huge", "--no-shconf", "--no-pci", "--no-telemetry", "-m", "64",
		"--log-level=3", "--vdev"};
	char *argv[RTE_DIM(words) + 2] = {program};
	const struct rte_eth_conf conf = {0};

	for (size_t i = 0; i < RTE_DIM(words); i++) {
		argv[i + 1] = words[i];
	}
	argv[RTE_DIM(argv) - 1] = device;
	if (rte_eal_init(RTE_DIM(argv), argv) < 0) {
		pingpong_give_up("DPDK does not start");
	}
	pool = rte_pktmbuf_pool_create(
		"packets", MBUFS, MBUF_CACHE, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
	if (pool == NULL || rte_eth_dev_configure(0, 1, 1, &conf) != 0 ||
		rte_eth_rx_queue_setup(0, 0, DESCRIPTORS, 0, NULL, pool) != 0 ||
		rte_eth_tx_queue_setup(0, 0, DESCRIPTORS, 0, NULL) != 0 ||
		rte_eth_dev_start(0) != 0) {
		pingpong_give_up("the device does not start");
	}
}

int main(int argc, char **argv)
{
	cpu_set_t cpus;
	bool first;

	if (argc != 4 || sched_getaffinity(0, sizeof cpus, &cpus) != 0) {
		pingpong_give_up("usage: raw-dpdk first|second COUNT DEVICE");
	}
	first = strcmp(argv[1], "first") == 0;
	open_port(argv[0], argv[3]);
	(void)sched_setaffinity(0, sizeof cpus, &cpus); /* DPDK has pinned the thread */
	pingpong_pin(first);
	pingpong_run(first, pingpong_count(argv[2]));
	(void)fflush(stdout);
	(void)usleep(first ? 0 : 20000); /* memif unmaps the last answer when its sender ends */
	return 0;
}
