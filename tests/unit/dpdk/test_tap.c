/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The copies of a capture: which packets get one, what it holds, and whose buffers it takes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/nic.h"
#include "rings/ring/spsc.h"
#include "tests/unit/dpdk/oneport.h"
#include "tests/unit/dpdk/segment.h"

/** Words of an Enhanced Packet Block. */
enum { TYPE, LEN, CAPTURED_LEN = 5, ORIGINAL_LEN, DATA };

static struct oneport one;
static struct cn_tap tap;

static void start(uint32_t snap_len)
{
	const struct cn_capture_request r = {.port = CN_CAPTURE_ALL_PORTS, .snap_len = snap_len};

	assert_int_equal(cn_tap_start(&tap, one.t->port, 1, &r, 1600), 0);
}

static int stop(void **state)
{
	(void)state;
	cn_tap_stop(&tap, one.t->port, 1);
	cn_tap_free(&tap);
	oneport_clear(&one);
	return one.t->port[0].is_direct ? 0 : -1;
}

/** @return the next block, which is valid until the next packet is copied */
static const uint32_t *take_block(void)
{
	struct rte_mbuf *m;
	const uint32_t *block;

	assert_int_equal(cn_spsc_dequeue(tap.copies, &m, 1), 1);
	block = rte_pktmbuf_mtod(m, const uint32_t *);
	assert_int_equal(block[TYPE], CN_CAPTURE_PACKET);
	assert_int_equal(block[LEN], m->data_len);
	assert_int_equal(block[block[LEN] / 4 - 1], block[LEN]);
	rte_pktmbuf_free(m);
	return block;
}

static struct rte_mbuf *make_packet(uint16_t len, uint8_t fill)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(one.t->mem->frames);

	memset(rte_pktmbuf_append(m, len), fill, len);
	return m;
}

static void rx__frame_is_changed_in_place__copy_has_the_wire(void **state)
{
	uint8_t wire[SEGMENT_FRAME];
	uint32_t len = segment_datagram(&one.self, false, 1001, wire);
	const uint32_t *block;
	struct cn_frame *f;

	(void)state;
	one.t->port[0].tick_tsc = UINT64_MAX; /* so the host sends nothing of its own */
	start(0);
	oneport_wire(&one, wire, len);
	assert_int_equal(one.ops->rx(one.t, &f, 1), 1);
	memset(f->data, 'p', f->len);
	cn_pool_put(one.pool, f);
	block = take_block();
	assert_int_equal(block[CAPTURED_LEN], len);
	assert_memory_equal(&block[DATA], wire, len);
}

static void rx__chain_with_a_stripped_tag__has_both_lengths_right(void **state)
{
	struct rte_mbuf *m = make_packet(50, 1);
	const uint32_t *block;

	(void)state;
	assert_int_equal(rte_pktmbuf_chain(m, make_packet(200, 2)), 0);
	m->ol_flags = RTE_MBUF_F_RX_VLAN_STRIPPED | RTE_MBUF_F_RX_RSS_HASH;
	m->vlan_tci = 7;
	start(101);
	cn_tap_rx(&tap, &one.t->port[0], &m, 1);
	rte_pktmbuf_free(m);
	block = take_block();
	assert_int_equal(block[CAPTURED_LEN], 105);
	assert_int_equal(block[ORIGINAL_LEN], 254);
	assert_memory_equal(&block[DATA + 3], "\x81\0\0\7", 4);
	assert_int_equal(((const uint8_t *)&block[DATA])[104], 2);
}

static void rx__nobody_reads__drops_copies_and_takes_no_buffer_of_the_ring(void **state)
{
	struct rte_mbuf *m = make_packet(1600, 1);
	unsigned n_free = rte_mempool_avail_count(one.t->mem->frames);

	(void)state;
	start(0);
	for (uint32_t i = 0; i < CN_TAP_COPIES; i++) {
		cn_tap_rx(&tap, &one.t->port[0], &m, 1);
	}
	assert_int_equal(tap.port[0].copied, tap.pool->size);
	assert_int_equal(tap.port[0].dropped, CN_TAP_COPIES - tap.pool->size);
	assert_in_range(tap.port[0].copied, 8000, 9000);
	assert_int_equal(rte_mempool_avail_count(one.t->mem->frames), n_free);
	assert_int_equal(rte_mbuf_refcnt_read(m), 1);
	rte_pktmbuf_free(m);
}

static void tx__device_takes_nothing__each_packet_is_copied_once(void **state)
{
	struct cn_dpdk_port *p = &one.t->port[0];

	(void)state;
	start(0);
	p->paused = true;
	for (uint8_t i = 1; i <= 4; i++) {
		p->txq[p->n_txq++] = make_packet(60, i);
		assert_false(cn_nic_tx_flush(p));
		if (i == 2) {
			cn_nic_tx_give_up(p);
		}
	}
	p->paused = false;
	assert_true(cn_nic_tx_flush(p));
	assert_int_equal(tap.port[0].copied, 4);
	for (uint8_t i = 1; i <= 4; i++) {
		assert_int_equal(take_block()[DATA], i * 0x01010101u);
	}
}

static int open_port(void **state)
{
	int rc = oneport_open(&one);

	(void)state;
	if (rc == 0) {
		oneport_clear(&one);
	}
	return rc;
}

static int close_port(void **state)
{
	(void)state;
	oneport_close(&one);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(rx__frame_is_changed_in_place__copy_has_the_wire, stop),
		cmocka_unit_test_teardown(
			rx__chain_with_a_stripped_tag__has_both_lengths_right, stop),
		cmocka_unit_test_teardown(
			rx__nobody_reads__drops_copies_and_takes_no_buffer_of_the_ring, stop),
		cmocka_unit_test_teardown(
			tx__device_takes_nothing__each_packet_is_copied_once, stop),
	};

	return cmocka_run_group_tests(tests, open_port, close_port);
}
