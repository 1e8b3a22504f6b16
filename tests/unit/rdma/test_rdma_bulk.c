/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Bulk connections on the fake fabric: what they carry, how they end and return, and what happens
 * where there are none. Node 1 sends.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/totem/wire.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_bundle.h"
#include "dataplane/transport/rdma/rdma_page.h"
#include "rings/base/stats_page.h"
#include "tests/unit/rdma/bed.h"

#include <stdlib.h>
#include <string.h>

#define LONG CN_RDMA_BUNDLE_DATAGRAM
/** Sets of receivers. */
enum { TO_2 = 1, TO_3 = 2, TO_BOTH = 3 };

static struct cn_gcm_shared settings[FABRIC_HOSTS];

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	fabric.hold = false;
	bed_end();
	return 0;
}

static void form(void)
{
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	bed_connect_bulk();
}

/** Datagram i has the value i + 1. */
static struct cn_burst burst_of(uint32_t set, uint32_t n, uint32_t len)
{
	struct cn_burst b = {
		.n = n, .n_to = set == TO_BOTH ? 2 : 1, .to = {set == TO_3 ? 3 : 2, 3}};

	for (uint32_t i = 0; i < n; i++) {
		b.frame[i] = bed_direct(1, len, (uint8_t)(i + 1));
	}
	return b;
}

static void put(const struct cn_burst *b)
{
	for (uint32_t i = 0; i < b->n; i++) {
		cn_pool_put(bed[0].pool, b->frame[i]);
	}
}

/** @return as tx_direct() */
static uint32_t send_burst(uint32_t set, uint32_t n, uint32_t len)
{
	struct cn_burst b = burst_of(set, n, len);
	uint32_t sent = bed_ops->tx_direct(bed[0].t, &b);

	put(&b);
	return sent;
}

static struct cn_room room(uint32_t set, uint32_t node)
{
	struct cn_burst b = burst_of(set, 4, LONG);
	struct cn_room r = bed_ops->direct_room(bed[0].t, &b, node);

	put(&b);
	return r;
}

static void expect_burst(uint32_t node, uint32_t n, uint32_t len)
{
	static uint8_t bytes[LONG];
	const struct bed_node *b = &bed[node - 1];

	assert_int_equal(b->n_got, n);
	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(b->got[i]->total, len);
		cn_frame_copy(b->got[i], 0, bytes, len);
		for (uint32_t k = CN_PACKET_KIND_AT + 1; k < len; k++) {
			assert_int_equal(bytes[k], i + 1);
		}
	}
	bed_clear(node);
}

/** A burst reaches both whole. @return the work requests that it took */
static uint32_t pass(uint32_t n, uint32_t len)
{
	uint32_t before = fabric.n_requests;
	uint32_t requests;

	assert_int_equal(send_burst(TO_BOTH, n, len), 2 * n);
	requests = fabric.n_requests - before;
	bed_turn(3);
	expect_burst(2, n, len);
	expect_burst(3, n, len);
	return requests;
}

static void assert_logged(uint32_t node, const char *text)
{
	char line[CN_RDMA_REPORT_LEN] = "";

	while (strstr(line, text) == NULL) {
		assert_true(bed_ops->next_log(bed[node - 1].t, line, sizeof line));
	}
}

static uint32_t direct_max(void)
{
	struct cn_transport_caps caps;

	bed_ops->caps(bed[0].t, &caps);
	return caps.direct_max;
}

static void all_is_well(void)
{
	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(bed[node - 1].n_lost, 0);
		assert_int_equal(bed_connected(node), 2);
		bed_nothing_leaked(node);
	}
}

/* What they carry. */

static void burst__in_the_clear_and_with_each_cipher__one_request_for_each_peer(void **state)
{
	/* Who wants AES-GCM, and how often a datagram is then sealed. The first has no key. */
	static const uint32_t gcm[] = {0, 0, 3, 7};
	static const uint32_t seals[] = {0, 1, 2, 1};

	(void)state;
	for (uint32_t turn = 0; turn < CN_ARRAY_LEN(gcm); turn++) {
		uint64_t sealed;

		bed_reset();
		for (uint32_t i = 0; i < 3 && turn != 0; i++) {
			bed_keys[i].send = bed_key(CN_CIPHER_AES256, CN_HASH_SHA512, 1);
			bed_keys[i].shared = &settings[i];
			cn_gcm_want(&settings[i], (gcm[turn] >> i & 1) != 0);
		}
		form();
		sealed = bed[0].t->rdma.tx_sealed;
		assert_int_equal(pass(4, direct_max()), 2);
		assert_int_equal(bed[0].t->rdma.tx_sealed - sealed, 4 * seals[turn]);
		assert_int_equal(bed[1].t->rdma.rx_gcm, gcm[turn] != 0 ? 4 : 0);
		assert_int_equal(pass(1, 40), 2);
		/* Sealing makes this one too long for a bundle. */
		assert_int_equal(pass(CN_BURST_FRAMES, CN_BURST_BYTES / CN_BURST_FRAMES) > 2,
			turn == 1 || turn == 2);
		assert_int_equal(bed[0].t->rdma.tx_unbundled, 0);
		all_is_well();
		bed_end();
	}
}

static void first_datagram__asks_for_one__in_the_class_of_data(void **state)
{
	(void)state;
	bed_conf.traffic_class = 104;
	bed_conf.control_traffic_class = 192;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(bed[0].t->port->n_qps, 2);
	(void)pass(4, LONG);
	assert_int_equal(bed[0].t->rdma.tx_unbundled, 8);
	bed_turn(10);
	assert_int_equal(pass(4, LONG), 2);
	assert_int_equal(fabric.last_class, 104);
	assert_int_equal(bed[1].t->port->n_qps, 3);
}

static void rx__fewer_places_than_datagrams__the_rest_comes_next(void **state)
{
	struct bed_node *b = &bed[1];

	(void)state;
	form();
	assert_int_equal(send_burst(TO_2, 10, 500), 10);
	for (uint32_t i = 0; i < 4; i++) {
		b->n_got += bed_ops->rx(b->t, b->got + b->n_got, 3);
	}
	expect_burst(2, 10, 500);
	all_is_well();
}

static uint8_t tape[CN_RDMA_BUNDLE_MAX];
static uint32_t tape_len;

static void record(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	if (host == 1 && !datagram) {
		tape_len = len;
		memcpy(tape, data, len);
	}
}

static void sealed__repeated_changed_or_in_the_clear__not_taken(void **state)
{
	const struct cn_rdma_stats *counted;

	(void)state;
	bed_share_key(1);
	form();
	fabric.tap = record;
	(void)pass(1, 600);
	fabric.tap = NULL;
	assert_null(memmem(tape, tape_len, (uint8_t[]){1, 1, 1, 1, 1, 1, 1, 1}, 8));
	counted = &bed[1].t->rdma;
	fabric_inject_bulk(1, tape, tape_len);
	fabric_inject_rc(1, tape + 2, tape_len - 2);
	fabric_inject(0, 1, tape + 2, tape_len - 2, true, 1);
	fabric_inject_bulk(1, tape, tape_len - 1);
	fabric_inject_bulk(
		1, (uint8_t[]){0, 6, 0, 0, 0, CN_WIRE_HOLD_CANCEL, CN_PACKET_DIRECT, 0}, 8);
	bed_turn(2);
	assert_int_equal(bed[1].n_got, 0);
	assert_true(counted->rx_drop_replay == 1 && counted->rx_drop_header == 2 &&
		    counted->rx_drop_bundle == 1 && counted->rx_drop_auth == 1);

	/* Nor does a node take it that has forgotten everything. */
	bed_kill(2);
	assert_int_equal(bed_open(2, 3), 0);
	bed_turn(1500);
	bed_connect_bulk();
	fabric_inject_bulk(1, tape, tape_len);
	bed_turn(2);
	assert_int_equal(bed[1].t->rdma.rx_drop_replay, 1);
	assert_int_equal(pass(4, LONG), 2);
}

/* Full queues. */

static void slow_link__waits_for_the_device_and_the_token_passes(void **state)
{
	uint32_t n = 0;

	(void)state;
	form();
	fabric.hold = true;
	for (; room(TO_BOTH, 2).n != 0; n++) {
		assert_int_equal(send_burst(TO_BOTH, 4, LONG), 8);
	}
	assert_true(room(TO_BOTH, 2).device && n * CN_BURST_BYTES > 1U << 20);
	fabric.hold = false;
	assert_int_equal(bed_send(1, 2, 70, CN_WIRE_TOKEN), 1);
	bed_turn(1);
	bed_expect(2, 70, CN_WIRE_TOKEN);
	fabric_pump();
	assert_int_equal(room(TO_BOTH, 2).n, 4);
	bed_turn(3);
	assert_int_equal(bed[2].n_got, 4 * n);
}

static void peer_stops_reading__only_it_has_no_room(void **state)
{
	struct cn_transport *stopped;
	uint32_t n_missed = 0;

	(void)state;
	form();
	stopped = bed[2].t;
	bed[2].t = NULL;
	for (uint32_t i = 0; i < 300; i++) {
		assert_int_equal(room(TO_BOTH, 2).n, 4);
		n_missed += 8 - send_burst(TO_BOTH, 4, LONG);
		bed_turn(1);
		expect_burst(2, 4, LONG);
	}
	assert_true(n_missed != 0 && room(TO_BOTH, 3).n == 0 && !room(TO_BOTH, 3).device);
	bed[2].t = stopped;
	for (uint32_t i = 0; i < 20; i++) {
		bed_turn(1);
		bed_clear(3);
		fabric_pump();
	}
	assert_int_equal(pass(4, LONG), 2);
	all_is_well();
}

/* Ends. */

static void fails_under_load__no_suspicion_and_a_new_one(void **state)
{
	(void)state;
	form();
	fabric.hold = true;
	assert_int_equal(send_burst(TO_2, 4, LONG), 4);
	fabric_break_bulk(0);
	fabric.hold = false;
	bed_turn(100);
	assert_logged(1, "streams to node 2 failed");
	assert_int_equal(bed[1].t->port->n_qps, 2);
	assert_true(pass(4, LONG) > 2);
	bed_turn(300);
	assert_int_equal(pass(4, LONG), 2);
	assert_int_equal(bed[0].t->cm.stats.cm_lost, 0);
	all_is_well();
}

static void device_fails_with_frames_lent__works_after_the_port_is_reopened(void **state)
{
	(void)state;
	form();
	assert_int_equal(send_burst(TO_2, 10, 500), 10);
	bed[1].n_got = bed_ops->rx(bed[1].t, bed[1].got, 3);
	fabric_fatal(1);
	bed_turn(100);
	fabric.dead[1] = fabric.cut[1] = false;
	bed_turn(2000);
	expect_burst(2, 10, 500);
	bed_connect_bulk();
	assert_int_equal(pass(4, LONG), 2);
	bed_nothing_leaked(2);
}

/** Both sides ask, one is refused a queue pair, and a main connection ends, at each step. */
static void handshake__disturbed_at_any_step__succeeds_in_the_end(void **state)
{
	(void)state;
	for (uint32_t turn = 0; turn < 3 * 6; turn++) {
		bed_reset();
		bed_form(3, CN_RDMA_DATA_MULTICAST);
		cn_rdma_bulk_want(bed[0].t, bed[0].t->peer[0].link);
		bed_turn(turn / 3);
		if (turn % 3 == 0) {
			cn_rdma_bulk_want(bed[1].t, bed[1].t->peer[0].link);
		} else if (turn % 3 == 1) {
			fabric.fail[FABRIC_MODIFY] = 1;
		} else {
			fabric_async_qp(1, IBV_EVENT_QP_FATAL, IBV_QPT_RC);
		}
		bed_turn(200);
		bed_connect_bulk();
		assert_int_equal(pass(4, LONG), 2);
		bed_turn(100);
		assert_int_equal(bed[0].t->port->n_qps, 4);
		bed_end();
	}
}

/** An END names no queue pair, so one that has crossed an OFFER ends the offered one. */
static void handshake__late_end_at_any_step__settles_after_a_few_attempts(void **state)
{
	(void)state;
	for (uint32_t turn = 0; turn < 6; turn++) {
		bed_reset();
		bed_form(3, CN_RDMA_DATA_MULTICAST);
		struct cn_rdma_link *l = bed[0].t->peer[0].link;

		cn_rdma_bulk_want(bed[0].t, l);
		bed_turn(turn);
		assert_true(cn_rdma_bulk_take_word(bed[0].t, l, CN_RDMA_WORD_BULK_END));
		bed_turn(3000);
		assert_in_range(bed[0].t->cm.stats.bulk_attempts, 1, 4);
		bed_end();
	}
}

static void peer_gets_no_queue_pair__says_so_and_backs_off(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	cn_rdma_bulk_want(bed[0].t, bed[0].t->peer[0].link);
	bed_turn(1);
	fabric.fail[FABRIC_QP] = 1000;
	bed_turn(10000);
	assert_in_range(1000 - fabric.fail[FABRIC_QP], 2, 8);
	assert_logged(1, "node 2 has not accepted");
	assert_logged(2, "cannot create a queue pair for replicas' streams to node 1");
	(void)pass(4, LONG);
	all_is_well();
}

static void port_is_down__the_page_shows_no_connection(void **state)
{
	struct cn_stats_page *page = calloc(1, sizeof *page);

	(void)state;
	form();
	bed_ops->page_names(bed[0].t, page);
	bed_ops->page_publish(bed[0].t, page);
	assert_int_equal(cn_stats_page_value(page, "rdma.bulk_connected", 9), 2);
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(2);
	bed_ops->page_publish(bed[0].t, page);
	assert_int_equal(cn_stats_page_value(page, "rdma.connected", 9), 0);
	assert_int_equal(cn_stats_page_value(page, "rdma.bulk_connected", 9), 0);
	assert_int_not_equal(
		cn_stats_page_value(page, "rdma.peer.0.state", 9), CN_RDMA_PAGE_CONNECTED);
	free(page);
}

/* Without them. */

static void not_offered__datagrams_remain_and_the_log_says_why(void **state)
{
	(void)state;
	fabric.plain_cards = fabric_family->shared_queues;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(direct_max(), 0);
	(void)pass(5, 700);
	bed_turn(20);
	(void)pass(5, 700);
	assert_true(bed[0].t->rdma.tx_ud == 20 && bed[0].t->rdma.tx_unbundled == 20);
	assert_logged(1, fabric.plain_cards ? "that node offers none" : "no shared receive queues");
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest with[] = {
		CASE(burst__in_the_clear_and_with_each_cipher__one_request_for_each_peer),
		CASE(first_datagram__asks_for_one__in_the_class_of_data),
		CASE(rx__fewer_places_than_datagrams__the_rest_comes_next),
		CASE(sealed__repeated_changed_or_in_the_clear__not_taken),
		CASE(slow_link__waits_for_the_device_and_the_token_passes),
		CASE(peer_stops_reading__only_it_has_no_room),
		CASE(fails_under_load__no_suspicion_and_a_new_one),
		CASE(device_fails_with_frames_lent__works_after_the_port_is_reopened),
		CASE(handshake__disturbed_at_any_step__succeeds_in_the_end),
		CASE(handshake__late_end_at_any_step__settles_after_a_few_attempts),
		CASE(peer_gets_no_queue_pair__says_so_and_backs_off),
		CASE(port_is_down__the_page_shows_no_connection),
	};
	const struct CMUnitTest without[] = {
		CASE(not_offered__datagrams_remain_and_the_log_says_why),
	};
#undef CASE
	int failed = BED_RUN(without);

	for (fabric_family = families; fabric_family < families + FAMILY_N; fabric_family++) {
		if (fabric_family->shared_queues) {
			failed +=
				cmocka_run_group_tests_name(fabric_family->name, with, NULL, NULL);
		}
	}
	return failed;
}
