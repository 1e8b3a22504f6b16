/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA transport with two links: what sim_rdma_dual does not play.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/totem/wire.h"
#include "rings/base/packet.h"
#include "rings/base/stats_page.h"
#include "tests/unit/rdma/bed.h"

#include <errno.h>
#include <string.h>

static struct {
	uint32_t len;
	uint8_t bytes[512];
} recorded;

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	bed_dual_hosts = UINT32_MAX;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

static void send_packet(uint32_t to, uint8_t type, uint8_t kind)
{
	struct cn_tx tx = {.frame = bed_direct(1, 100, 0), .to = to, .loop = true};

	tx.frame->data[CN_PACKET_TYPE_AT] = type;
	tx.frame->data[CN_PACKET_KIND_AT] = kind;
	assert_int_equal(bed[0].ops->tx(bed[0].t, &tx, 1), 1);
	cn_pool_put(bed[0].pool, tx.frame);
	bed_turn(1);
}

static void heartbeats_take_both_links(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_AUTO);
	send_packet(2, CN_WIRE_HOLD_CANCEL, CN_PACKET_HEARTBEAT);
	assert_int_equal(bed[1].rail[0]->stats.rx_frames, 1);
	assert_int_equal(bed[1].rail[1]->stats.rx_frames, 1);
}

/* The core recognises the copy of a JOIN by its link. */
static void a_frame_names_the_link_that_it_came_by(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_AUTO);
	send_packet(2, CN_WIRE_HOLD_CANCEL, CN_PACKET_HEARTBEAT);
	assert_int_equal(bed[1].n_got, 2);
	assert_int_equal(bed[1].got[0]->link + bed[1].got[1]->link, 1);
}

static void a_dead_node_is_lost_and_doubles_no_data(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_AUTO);
	bed_close(3);
	bed_turn(10);
	assert_int_not_equal(bed[0].n_lost, 0);
	assert_int_equal(bed[0].lost[0], 3);
	send_packet(CN_TO_ALL, CN_WIRE_MCAST, 0);
	assert_int_equal(bed[1].n_got, 1);
	send_packet(CN_TO_ALL, CN_WIRE_JOIN, 0);
	assert_int_equal(bed[1].rail[1]->stats.rx_frames, 1);
	assert_int_equal(bed[0].n_got, 2); /* each has come back once */
}

static void a_link_that_is_held_down_serves_when_the_other_fails(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.dropping[0] = true;
	bed_turn(600);
	fabric.dropping[0] = false;
	fabric_pump();
	bed_turn(250);
	fabric.dropping[FABRIC_SECOND] = true;
	send_packet(2, CN_WIRE_TOKEN, 0);
	assert_int_equal(bed[1].n_got, 0);
	bed_turn(30);
	assert_int_equal(bed[1].n_got, 1);
}

static void a_hold_cancel_outlasts_an_outage_too_short_for_a_failover(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_AUTO);
	fabric.dropping[0] = true;
	send_packet(CN_TO_ALL, CN_WIRE_HOLD_CANCEL, 0);
	fabric.dropping[0] = false;
	fabric_pump();
	bed_turn(100);
	assert_int_equal(bed[1].n_got, 1);
}

// NOLINTNEXTLINE(readability-non-const-parameter): the fabric's signature
static void record(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	if (host == 1 && datagram) {
		recorded.len = len;
		memcpy(recorded.bytes, data, len);
	}
}

static void a_sealed_message_is_refused_on_the_other_link(void **state)
{
	(void)state;
	bed_share_key(1);
	bed_form(2, CN_RDMA_DATA_AUTO);
	fabric.tap = record;
	send_packet(CN_TO_ALL, CN_WIRE_MCAST, 0);
	fabric_inject(FABRIC_SECOND, FABRIC_SECOND + 1, recorded.bytes, recorded.len, true, 1);
	bed_turn(1);
	assert_int_equal(bed[1].n_got, 1);
	assert_int_equal(bed[1].rail[1]->rdma.rx_drop_replay, 1);
}

static void a_sleeper_wakes_for_both_links_and_for_pings(void **state)
{
	int fds[8];

	(void)state;
	bed_conf.block = true;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed[0].ops->wait_fds(bed[0].t, fds, CN_ARRAY_LEN(fds)), 4);
	assert_true(bed[0].ops->wait_arm(bed[0].t));
	assert_int_equal(fabric.n_armed, 2);
	assert_in_range(bed[0].ops->wait_max(bed[0].t), CN_MS(100), CN_MS(200));
	send_packet(2, CN_WIRE_TOKEN, 0);
	assert_in_range(bed[0].ops->wait_max(bed[0].t), 0, CN_MS(8));
}

static void a_node_needs_one_device_and_names_the_other(void **state)
{
	static struct cn_stats_page page;
	char line[512];

	(void)state;
	fabric.absent[0] = true;
	fabric.absent[FABRIC_SECOND] = true;
	assert_int_equal(bed_open(1, 2), -EADDRNOTAVAIL);
	assert_non_null(strstr(bed_errbuf, "link 1: no RDMA device"));
	fabric.absent[FABRIC_SECOND] = false;
	assert_int_equal(bed_open(1, 2), 0);
	bed_turn(1);
	assert_int_equal(bed[0].ops->check(bed[0].t, false), CN_LINK_UP);
	assert_true(bed[0].ops->next_log(bed[0].t, line, sizeof line));
	assert_non_null(strstr(line, "link 0: "));
	page.n = 0;
	bed[0].ops->page_names(bed[0].t, &page);
	bed[0].ops->page_publish(bed[0].t, &page);
	assert_int_equal(cn_stats_page_value(&page, "rdma.link_up", 9), 0);
	assert_int_equal(cn_stats_page_value(&page, "rdma.link1.link_up", 9), 1);
}

static void a_node_starts_beside_a_broken_card(void **state)
{
	(void)state;
	fabric.fail[FABRIC_PD] = 1;
	assert_int_equal(bed_open(1, 2), 0);
	bed_turn(1);
	assert_int_equal(bed[0].ops->check(bed[0].t, false), CN_LINK_UP);
}

static void start_beside_refusal(enum fabric_call call, const char *logged)
{
	char line[512];

	fabric.fail[call] = 1;
	assert_int_equal(bed_open(1, 2), 0);
	fabric.fail[call] = 1;
	bed_turn(1);
	assert_false(bed[0].rail[0]->up);
	assert_int_equal(bed[0].ops->check(bed[0].t, false), CN_LINK_UP);
	do {
		assert_true(bed[0].ops->next_log(bed[0].t, line, sizeof line));
	} while (strstr(line, logged) == NULL);
	bed_turn(1000);
	assert_true(bed[0].rail[0]->up);
}

static void a_card_that_refuses_the_memory_is_opened_later(void **state)
{
	(void)state;
	start_beside_refusal(FABRIC_MR, "cannot register the memory");
}

static void a_card_that_refuses_a_queue_is_opened_later(void **state)
{
	(void)state;
	start_beside_refusal(FABRIC_CQ, "completion queue");
}

static void too_little_locked_memory_stops_the_start(void **state)
{
	(void)state;
	fabric.fail[FABRIC_MR] = 1;
	fabric.error = ENOMEM;
	assert_int_equal(bed_open(1, 2), -ENOMEM);
	assert_non_null(strstr(bed_errbuf, "KiB of memory"));
}

static void a_node_starts_beside_an_unreadable_device(void **state)
{
	(void)state;
	fabric.absent[0] = true;
	fabric.denied = true;
	assert_int_equal(bed_open(1, 2), 0);
}

static void a_wrong_device_name_stops_the_start(void **state)
{
	(void)state;
	bed_conf.device = "other";
	assert_int_equal(bed_open(1, 2), -ENODEV);
}

static void a_late_port_that_refuses_the_queues_names_the_remedy(void **state)
{
	char line[512];

	(void)state;
	fabric.absent[0] = true;
	assert_int_equal(bed_open(1, 2), 0);
	fabric.absent[0] = false;
	fabric.fail[FABRIC_CQ] = 100;
	bed_turn(1);
	do {
		assert_true(bed[0].ops->next_log(bed[0].t, line, sizeof line));
	} while (strstr(line, "restart the daemon") == NULL);
}

static void a_failed_start_leaves_nothing_open(void **state)
{
	static const enum fabric_call calls[] = {FABRIC_PD, FABRIC_MR, FABRIC_CQ, FABRIC_QP};

	(void)state;
	for (uint32_t i = 0; i < 2 * CN_ARRAY_LEN(calls); i++) {
		fabric.absent[0] = i % 2 != 0; /* the call then fails on link 1 */
		fabric.fail[calls[i / 2]] = 100;
		/* If neither port opens, the missing one is waited for. */
		assert_int_equal(bed_open(1, 2),
			fabric.absent[0] && calls[i / 2] == FABRIC_PD ? -EADDRNOTAVAIL : -EIO);
		assert_int_equal(fabric.n_open, 0);
		fabric.fail[calls[i / 2]] = 0;
	}
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(heartbeats_take_both_links),
		CASE(a_frame_names_the_link_that_it_came_by),
		CASE(a_dead_node_is_lost_and_doubles_no_data),
		CASE(a_link_that_is_held_down_serves_when_the_other_fails),
		CASE(a_hold_cancel_outlasts_an_outage_too_short_for_a_failover),
		CASE(a_sealed_message_is_refused_on_the_other_link),
		CASE(a_sleeper_wakes_for_both_links_and_for_pings),
		CASE(a_node_needs_one_device_and_names_the_other),
		CASE(a_node_starts_beside_a_broken_card),
		CASE(a_card_that_refuses_the_memory_is_opened_later),
		CASE(a_card_that_refuses_a_queue_is_opened_later),
		CASE(too_little_locked_memory_stops_the_start),
		CASE(a_node_starts_beside_an_unreadable_device),
		CASE(a_wrong_device_name_stops_the_start),
		CASE(a_late_port_that_refuses_the_queues_names_the_remedy),
		CASE(a_failed_start_leaves_nothing_open),
	};

	return BED_RUN(tests);
}
