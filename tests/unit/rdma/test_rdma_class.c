/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hosts' default traffic class on the fake fabric, which gives it to routes and not to joins.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/totem/wire.h"
#include "rings/base/packet.h"
#include "tests/unit/rdma/bed.h"

#include <string.h>

enum { LOSSLESS = 106, SECOND = 138, CONFIGURED = 72, CONTROL = 192 };

/** The classes that each host is to receive, and how many packets had them or another. */
static struct {
	uint8_t data[FABRIC_HOSTS];
	uint8_t control; /**< 0: that of data */
	uint32_t n_right[FABRIC_HOSTS];
	uint32_t n_wrong;
} seen;

// NOLINTNEXTLINE(readability-non-const-parameter): the fabric's signature
static void count(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	(void)datagram;
	(void)data;
	(void)len;
	if (fabric.last_class == seen.data[host] ||
		(seen.control != 0 && fabric.last_class == seen.control)) {
		seen.n_right[host]++;
	} else {
		seen.n_wrong++;
	}
}

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	memset(&seen, 0, sizeof seen);
	for (uint32_t host = 0; host < FABRIC_HOSTS; host++) {
		seen.data[host] = host < FABRIC_SECOND ? LOSSLESS : SECOND;
		fabric.default_tos[host] = seen.data[host];
	}
	fabric.maps_levels = true;
	fabric.tap = count;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

static void send_packet(uint32_t from, uint32_t to, uint8_t type)
{
	struct cn_tx tx = {.frame = bed_direct(from, 100, 0), .to = to};
	const struct bed_node *b = &bed[from - 1];

	tx.frame->data[CN_PACKET_TYPE_AT] = type;
	tx.frame->data[CN_PACKET_KIND_AT] = 0;
	assert_int_equal(b->ops->tx(b->t, &tx, 1), 1);
	cn_pool_put(b->pool, tx.frame);
}

static void send_direct(uint32_t from, uint32_t to)
{
	const struct bed_node *b = &bed[from - 1];
	struct cn_burst burst = {
		.frame = {bed_direct(from, 700, 1)}, .n = 1, .to = {to}, .n_to = 1};

	assert_int_equal(b->ops->tx_direct(b->t, &burst), 1);
	cn_pool_put(b->pool, burst.frame[0]);
}

static void assert_class_of_data(uint8_t class)
{
	assert_int_equal(fabric.last_class, class);
	assert_int_equal(fabric.last_level, class / 32);
}

/** Two nodes send packets of each kind. Without bulk connections, direct ones are datagrams. */
static void check_one_link(uint8_t data, uint8_t control)
{
	for (uint32_t bulk = 0; bulk <= fabric_family->shared_queues; bulk++) {
		fabric.plain_cards = bulk == 0;
		bed_form(2, CN_RDMA_DATA_MULTICAST);
		if (bulk != 0) {
			bed_connect_bulk();
		}
		for (uint32_t from = 1; from <= 2; from++) {
			bed_turn(10);
			send_packet(from, 3 - from, CN_WIRE_TOKEN);
			assert_int_equal(fabric.last_class, control);
			send_packet(from, CN_TO_ALL, CN_WIRE_JOIN);
			assert_int_equal(fabric.last_class, control);
			send_packet(from, CN_TO_ALL, CN_WIRE_MCAST);
			assert_class_of_data(data);
			send_direct(from, 3 - from);
			assert_class_of_data(data);
		}
		bed_turn(500);
		bed_close(1);
		bed_close(2);
	}
	assert_int_equal(seen.n_wrong, 0);
}

static void no_class_configured__every_packet_has_the_default(void **state)
{
	(void)state;
	check_one_link(LOSSLESS, LOSSLESS);
}

static void only_the_control_class_configured__data_has_the_default(void **state)
{
	(void)state;
	bed_conf.control_traffic_class = seen.control = CONTROL;
	check_one_link(LOSSLESS, CONTROL);
}

static void a_class_configured__it_wins(void **state)
{
	(void)state;
	bed_conf.traffic_class = CONFIGURED;
	memset(seen.data, CONFIGURED, sizeof seen.data);
	check_one_link(CONFIGURED, CONFIGURED);
}

static void hosts_differ__an_accepted_connection_has_the_own_default(void **state)
{
	(void)state;
	fabric.default_tos[1] = SECOND;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t from = 1; from <= 2; from++) {
		send_packet(from, 3 - from, CN_WIRE_TOKEN);
		assert_int_equal(fabric.last_class, fabric.default_tos[from - 1]);
	}
}

static void two_links__each_has_the_default_of_its_port(void **state)
{
	(void)state;
	bed_dual_hosts = UINT32_MAX;
	fabric.absent[FABRIC_SECOND] = true; /* this port is planned after the other */
	bed_conf.data = CN_RDMA_DATA_MULTICAST;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	fabric.absent[FABRIC_SECOND] = false;
	bed_turn(5000);
	send_packet(1, CN_TO_ALL, CN_WIRE_MCAST);
	assert_class_of_data(LOSSLESS);
	fabric.cut[0] = true;
	bed_turn(500);
	send_packet(1, CN_TO_ALL, CN_WIRE_MCAST);
	assert_class_of_data(SECOND);
	assert_int_not_equal(seen.n_right[FABRIC_SECOND + 1], 0);
	assert_int_equal(seen.n_wrong, 0);
}

static void default_not_found__starts_and_says_so_and_the_next_join_finds_it(void **state)
{
	char log[1024] = "";

	(void)state;
	fabric.no_own_route = true;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	send_packet(1, CN_TO_ALL, CN_WIRE_MCAST);
	assert_class_of_data(0);
	assert_true(bed_ops->next_log(bed[0].t, log, sizeof log));
	assert_non_null(strstr(log, "set rdma.traffic_class"));
	fabric.no_own_route = false;
	fabric_async(0, IBV_EVENT_GID_CHANGE);
	bed_turn(500);
	send_packet(1, CN_TO_ALL, CN_WIRE_MCAST);
	assert_class_of_data(LOSSLESS);
}

int main(void)
{
#define ON_A_FABRIC(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		ON_A_FABRIC(no_class_configured__every_packet_has_the_default),
		ON_A_FABRIC(only_the_control_class_configured__data_has_the_default),
		ON_A_FABRIC(a_class_configured__it_wins),
		ON_A_FABRIC(hosts_differ__an_accepted_connection_has_the_own_default),
		ON_A_FABRIC(two_links__each_has_the_default_of_its_port),
		ON_A_FABRIC(default_not_found__starts_and_says_so_and_the_next_join_finds_it),
	};
	return BED_RUN(tests);
}
