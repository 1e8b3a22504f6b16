/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A token's queue of its own, over a device that has two and gives back what it is given: the order
 * in which both are read. One environment a process: all cases share the port.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/steer.h"

static struct cn_dpdk_memory memory;
static struct cn_dpdk_port port = {.mem = &memory, .n_queues = 2, .late_len = UINT64_MAX};

static int start(void **state)
{
	static const struct cn_dpdk_conf dc = {.memory_mib = 64,
		.hugepages = CN_DPDK_HUGEPAGES_NO,
		.n_ports = 1,
		.port[0] = {.device = "net_ring0", .mtu = 1500}};
	struct cn_pool_conf pc = {.n = 64, .elem_size = CN_POOL_ELEM};
	struct rte_eth_conf conf = {0};
	char err[512] = "";

	(void)state;
	if (cn_eal_start(&dc, err, sizeof err) != 0 ||
		cn_mempool_open(&dc, &pc, &memory, err, sizeof err) != 0) {
		print_message("%s\n", err);
		return -1;
	}
	assert_int_equal(rte_eth_dev_get_port_by_name(dc.port[0].device, &port.id), 0);
	assert_int_equal(rte_eth_dev_configure(port.id, 2, 2, &conf), 0);
	for (uint16_t q = 0; q < 2; q++) {
		assert_int_equal(rte_eth_rx_queue_setup(port.id, q, 64, 0, NULL, memory.frames), 0);
		assert_int_equal(rte_eth_tx_queue_setup(port.id, q, 64, 0, NULL), 0);
	}
	return rte_eth_dev_start(port.id);
}

static int stop(void **state)
{
	(void)state;
	assert_int_equal(rte_eth_dev_stop(port.id), 0);
	assert_int_equal(rte_eth_dev_close(port.id), 0);
	cn_mempool_close(&memory);
	cn_eal_stop();
	return 0;
}

/** A frame of so many bytes in one of the device's queues. */
static void wire(uint16_t queue, uint32_t len)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(memory.frames);

	assert_non_null(m);
	assert_non_null(rte_pktmbuf_append(m, (uint16_t)len));
	assert_int_equal(rte_eth_tx_burst(port.id, queue, &m, 1), 1);
}

static void poll__two_queues__the_token_behind_what_came_before_it(void **state)
{
	struct rte_mbuf *m[6 + CN_DPDK_BURST];

	(void)state;
	wire(CN_STEER_TOKEN, 70);
	for (uint32_t i = 0; i < 6; i++) {
		wire(CN_STEER_REST, 100 + i);
	}
	/* Not while something of before may wait. */
	assert_int_equal(cn_nic_poll(&port, m, 4), 4);
	assert_int_equal(m[3]->pkt_len, 103);
	assert_int_equal(cn_nic_poll(&port, m + 4, 4), 2);
	assert_false(cn_nic_wait_arm(&port));
	assert_int_equal(cn_nic_poll(&port, m + 6, CN_DPDK_BURST), 1);
	assert_int_equal(m[5]->pkt_len, 105);
	assert_int_equal(m[6]->pkt_len, 70);
	rte_pktmbuf_free_bulk(m, 7);
	assert_int_equal(cn_nic_poll(&port, m, 4), 0);
	/* But not for ever, if there is always more. */
	wire(CN_STEER_TOKEN, 70);
	for (uint32_t i = 0; i <= CN_DPDK_TOKEN_WAITS; i++) {
		for (uint32_t k = 0; k < 4; k++) {
			wire(CN_STEER_REST, 100);
		}
		assert_int_equal(cn_nic_poll(&port, m, 4), 4);
		assert_int_equal(m[3]->pkt_len, i < CN_DPDK_TOKEN_WAITS ? 100 : 70);
		rte_pktmbuf_free_bulk(m, 4);
	}
	assert_int_equal(cn_nic_poll(&port, m, 4), 1);
	rte_pktmbuf_free_bulk(m, 1);
}

static eth_rx_burst_t whole_burst;

/** As drivers do that receive by vectors. */
static uint16_t rounded_burst(void *queue, struct rte_mbuf **m, uint16_t n)
{
	return whole_burst(queue, m, n / 32 * 32);
}

static void poll__driver_rounds_the_burst_down__the_token_comes(void **state)
{
	struct rte_mbuf *m[1 + CN_DPDK_BURST];

	(void)state;
	whole_burst = rte_eth_fp_ops[port.id].rx_pkt_burst;
	rte_eth_fp_ops[port.id].rx_pkt_burst = rounded_burst;
	wire(CN_STEER_TOKEN, 70);
	wire(CN_STEER_REST, 100);
	assert_int_equal(cn_nic_poll(&port, m, 3), 0); /* this burst does not show the data */
	assert_int_equal(cn_nic_poll(&port, m, CN_DPDK_BURST), 1);
	assert_int_equal(cn_nic_poll(&port, m + 1, CN_DPDK_BURST), 1);
	assert_int_equal(m[1]->pkt_len, 70);
	rte_eth_fp_ops[port.id].rx_pkt_burst = whole_burst;
	rte_pktmbuf_free_bulk(m, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(poll__two_queues__the_token_behind_what_came_before_it),
		cmocka_unit_test(poll__driver_rounds_the_burst_down__the_token_comes),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
