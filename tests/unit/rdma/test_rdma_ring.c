/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rings of the real poll core, membership and RDMA transport, over each family of fake devices.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/rdma/ring_bed.h"

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	return 0;
}

static void load(uint32_t messages)
{
	for (uint32_t i = 0; i < RING_NODES; i++) {
		ring[i].n_waiting += messages;
	}
}

/** All nodes have delivered the same in their present ring, and at least `least` messages. */
static void check_logs_equal(uint32_t least)
{
	uint32_t len = ring[0].n_log - ring[0].ring_at;

	assert_true(len >= least);
	for (uint32_t i = 1; i < RING_NODES; i++) {
		assert_int_equal(ring[i].n_log - ring[i].ring_at, len);
		assert_memory_equal(ring[i].log + ring[i].ring_at, ring[0].log + ring[0].ring_at,
			len * sizeof ring[0].log[0]);
	}
}

/** A node has delivered each message of a sender once, in the order of sending. */
static void check_complete(const struct ring_node *n, uint32_t sender)
{
	uint32_t next = 0;

	for (uint32_t i = 0; i < n->n_log; i++) {
		if (n->log[i].node == sender) {
			assert_int_equal(n->log[i].number, next++);
		}
	}
	assert_int_equal(next, ring[sender - 1].next_number);
}

static void form_and_send(enum cn_rdma_data data)
{
	ring_open(data);
	load(500);
	ring_drain();
	check_logs_equal(RING_NODES * 500);
	for (uint32_t sender = 1; sender <= RING_NODES; sender++) {
		check_complete(&ring[0], sender);
	}
	assert_int_equal(ring_counter("rdma.cm_lost"), 0);
	assert_int_equal(ring_counter("rdma.tx_held"), 0);
	ring_close();
}

static void ring__multicast__forms_and_delivers(void **state)
{
	(void)state;
	form_and_send(CN_RDMA_DATA_MULTICAST);
}

static void ring__connections__forms_and_delivers(void **state)
{
	(void)state;
	form_and_send(CN_RDMA_DATA_RC);
}

static void ring__iwarp__forms_and_delivers(void **state)
{
	(void)state;
	fabric.iwarp = true;
	form_and_send(CN_RDMA_DATA_AUTO);
}

static void ring__infiniband__forms_and_delivers(void **state)
{
	(void)state;
	fabric.infiniband = true;
	form_and_send(CN_RDMA_DATA_AUTO);
}

/** Takes all nodes through a key change under load, each step on one node after the other. */
static void change_key(enum cn_crypto_cipher cipher, enum cn_crypto_hash hash, uint8_t value)
{
	for (uint32_t step = 0; step < 3 * RING_NODES; step++) {
		struct cn_keyring *keys = &bed_keys[step % RING_NODES];

		if (step < RING_NODES) {
			assert_null(cn_keyring_install(
				keys, hash != CN_HASH_NONE ? bed_key(cipher, hash, value) : NULL));
		} else if (step < 2 * RING_NODES) {
			cn_keyring_switch(keys);
		} else {
			cn_crypto_key_free(cn_keyring_retire(keys));
		}
		load(10);
		for (uint32_t i = 0; i < 8; i++) {
			ring_turn(CN_US(100));
		}
	}
}

static void form_and_change_keys(enum cn_rdma_data data)
{
	ring_open(data);
	change_key(CN_CIPHER_AES256, CN_HASH_SHA256, 1);
	change_key(CN_CIPHER_AES128, CN_HASH_SHA512, 2);
	change_key(CN_CIPHER_NONE, CN_HASH_NONE, 0);
	change_key(CN_CIPHER_NONE, CN_HASH_SHA1, 3);
	ring_drain();
	check_logs_equal(RING_NODES * 4 * 90); /* all in the first ring */
	for (uint32_t sender = 1; sender <= RING_NODES; sender++) {
		check_complete(&ring[0], sender);
	}
	assert_true(ring_counter("rdma.tx_sealed") != 0);
	assert_int_equal(ring_counter("rdma.rx_drop_auth"), 0);
	assert_int_equal(ring_counter("rdma.rx_drop_replay"), 0);
	assert_int_equal(ring_counter("rdma.cm_lost"), 0);
	ring_close();
}

static void ring__keys_change_under_load__nothing_is_lost(void **state)
{
	(void)state;
	form_and_change_keys(CN_RDMA_DATA_MULTICAST);
	bed_reset();
	form_and_change_keys(CN_RDMA_DATA_RC);
}

static void ring__with_a_key__forms_and_delivers(void **state)
{
	(void)state;
	bed_share_key(1);
	form_and_send(CN_RDMA_DATA_MULTICAST);
	bed_reset();
	bed_share_key(1);
	fabric.iwarp = true;
	form_and_send(CN_RDMA_DATA_AUTO);
}

/** The token could make a rotation for every datagram that leaves. */
static void token__overtakes_datagrams__nothing_retransmitted(void **state)
{
	(void)state;
	ring_open(CN_RDMA_DATA_MULTICAST);
	uint64_t before = ring_counter("srp.mcast_retx");
	fabric.datagrams_a_tick = 1;
	ring[0].n_waiting = 2000;
	ring_drain();
	check_logs_equal(2000);
	assert_int_equal(ring_counter("srp.mcast_retx"), before);
	assert_int_equal(ring_counter("rdma.tx_held") != 0, fabric_family->hardware);
	ring_close();
}

static void reset_under_load(enum cn_rdma_data data)
{
	ring_open(data);
	load(1000);
	while (ring[0].n_log < 300) {
		ring_turn(CN_US(100));
	}
	assert_true(ring[2].n_waiting != 0);
	fabric_fatal(2);
	ring_wait_members(2);
	load(300);
	ring_drain();
	assert_true(ring_counter("rdma.reopen_failed") != 0);

	fabric.dead[2] = false;
	fabric.cut[2] = false;
	ring_wait_members(RING_NODES);
	load(300);
	ring_drain();
	assert_int_equal(bed[2].t->cm.stats.reopened, 1);
	check_logs_equal(RING_NODES * 300);
	assert_int_equal(ring[0].n_log, ring[1].n_log);
	assert_memory_equal(ring[0].log, ring[1].log, ring[0].n_log * sizeof ring[0].log[0]);
	check_complete(&ring[0], 1);
	check_complete(&ring[0], 2);
	check_complete(&ring[2], 3);
	ring_close();
}

static void device__reset_under_multicast_load__node_returns(void **state)
{
	(void)state;
	reset_under_load(CN_RDMA_DATA_MULTICAST);
}

static void device__reset_under_connection_load__node_returns(void **state)
{
	(void)state;
	reset_under_load(CN_RDMA_DATA_RC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(ring__multicast__forms_and_delivers, set_up),
		cmocka_unit_test_setup(ring__connections__forms_and_delivers, set_up),
		cmocka_unit_test_setup(ring__iwarp__forms_and_delivers, set_up),
		cmocka_unit_test_setup(ring__infiniband__forms_and_delivers, set_up),
		cmocka_unit_test_setup(ring__with_a_key__forms_and_delivers, set_up),
		cmocka_unit_test_setup(ring__keys_change_under_load__nothing_is_lost, set_up),
		cmocka_unit_test_setup(token__overtakes_datagrams__nothing_retransmitted, set_up),
		cmocka_unit_test_setup(device__reset_under_multicast_load__node_returns, set_up),
		cmocka_unit_test_setup(device__reset_under_connection_load__node_returns, set_up),
	};

	return BED_RUN(tests);
}
