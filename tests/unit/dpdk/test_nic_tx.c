/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which mbuf a packet is sent from. The device keeps what it is given until the test takes it, as
 * a card does until it has sent it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/nic.h"
#include "tests/unit/dpdk/oneport.h"

#include <string.h>

#define HEADERS (CN_NETWIRE_ETH + CN_NETWIRE_IPV4 + CN_NETWIRE_UDP)
#define LONG    1000u

static struct oneport one;

/** Sets the node list to the first n of three, and lets the port learn node 2's MAC address. */
static void set_nodes(uint32_t n)
{
	struct cn_peer peers[] = {{.node = 1, .addr = one.self.local},
		{.node = 2, .addr = one.peer.local}, {.node = 3, .addr = one.peer.local}};
	struct cn_frame *f;

	peers[2].addr.bytes[3]++;
	assert_int_equal(one.ops->peers_set(one.t, peers, n), 0);
	assert_int_equal(one.ops->rx(one.t, &f, 1), 0);
	cn_nic_tick(&one.t->port[0]);
	assert_true(cn_nic_tx_flush(&one.t->port[0]));
	oneport_clear(&one);
}

/** Sends a frame twice, and checks both packets. @param ret [2] they are the caller's */
static struct cn_frame *send_twice(uint32_t len, struct rte_mbuf **ret)
{
	struct cn_frame *f = cn_pool_alloc(one.pool, len, CN_POOL_NORMAL);
	const struct cn_tx tx[] = {{.frame = f, .to = 2}, {.frame = f, .to = 2}};

	memset(f->data, 0x5a, len);
	assert_int_equal(one.ops->tx(one.t, tx, 2), 2);
	assert_int_equal(rte_eth_rx_burst(one.t->port[0].id, 0, ret, 2), 2);
	for (uint32_t i = 0; i < 2; i++) {
		const struct rte_mbuf *m = ret[i];
		struct cn_netwire_packet p;
		uint8_t message[LONG];

		assert_int_equal(cn_netwire_classify(&one.peer, rte_pktmbuf_mtod(m, uint8_t *),
					 m->data_len, m->pkt_len, &p, 0),
			CN_NETWIRE_DATAGRAM);
		assert_int_equal(m->pkt_len, HEADERS + len);
		assert_memory_equal(rte_pktmbuf_read(m, HEADERS, len, message), f->data, len);
	}
	return f;
}

static void tx__one_destination__in_place_and_a_retransmit_as_a_copy(void **state)
{
	static const uint32_t lens[] = {CN_DPDK_SMALL, LONG};

	(void)state;
	set_nodes(2);
	for (size_t i = 0; i < CN_ARRAY_LEN(lens); i++) {
		struct rte_mbuf *m[2];
		struct cn_frame *f = send_twice(lens[i], m);

		assert_ptr_equal(m[0], cn_dpdk_mbuf(f));
		assert_int_equal(m[1]->nb_segs, 1);
		cn_pool_put(one.pool, f);
		assert_int_equal(rte_mbuf_refcnt_read(m[0]), 1); /* the device's */
		rte_pktmbuf_free_bulk(m, 2);
	}
}

static void tx__long_frame_and_several_destinations__by_reference(void **state)
{
	struct rte_mbuf *m[2];
	struct cn_frame *f;

	(void)state;
	set_nodes(3);
	f = send_twice(LONG, m);
	assert_ptr_equal(m[0]->next, cn_dpdk_mbuf(f));
	assert_ptr_equal(m[1]->next, cn_dpdk_mbuf(f));
	rte_pktmbuf_free_bulk(m, 2);
	cn_pool_put(one.pool, f);
}

static int open_port(void **state)
{
	int rc = oneport_open(&one);

	(void)state;
	if (rc == 0) {
		cn_nic_tx_form(&one.t->port[0], true);
	}
	return rc;
}

static int close_port(void **state)
{
	(void)state;
	oneport_close(&one);
	return 0;
}

static void direct_room__device_is_full__none_until_it_has_sent(void **state)
{
	struct cn_burst b = {.n = 1,
		.frame = {cn_pool_alloc(one.pool, 100, CN_POOL_NORMAL)},
		.n_to = 1,
		.to = {2}};
	struct rte_mbuf *m;
	uint32_t n = 0;

	(void)state;
	set_nodes(2);
	for (; one.ops->direct_room(one.t, &b, 2).n != 0; n++) {
		assert_int_equal(one.ops->tx_direct(one.t, &b), 1);
	}
	assert_true(one.ops->direct_room(one.t, &b, 2).device);
	assert_true(cn_nic_tx_room(&one.t->port[0]) >= CN_DPDK_TXQ / 2);
	uint32_t mark = one.ops->direct_room(one.t, &b, 2).mark;
	for (; n != 0; n--) {
		assert_int_equal(rte_eth_rx_burst(one.t->port[0].id, 0, &m, 1), 1);
		rte_pktmbuf_free(m);
		assert_int_not_equal(one.ops->direct_room(one.t, &b, 2).n, 0);
	}
	assert_int_not_equal(one.ops->direct_room(one.t, &b, 2).mark, mark);
	cn_pool_put(one.pool, b.frame[0]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(tx__one_destination__in_place_and_a_retransmit_as_a_copy),
		cmocka_unit_test(tx__long_frame_and_several_destinations__by_reference),
		cmocka_unit_test(direct_room__device_is_full__none_until_it_has_sent),
	};

	return cmocka_run_group_tests(tests, open_port, close_port);
}
