/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Link probes on the fake fabric, whose ports have an MTU of 4096: what becomes of the failure
 * detector's probes, what the log says, and what a peer without probes gets. tests/sim/rdma has the
 * rest. Node 1 sends.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "rings/base/packet.h"
#include "tests/unit/rdma/bed.h"

#include <string.h>

/** What an Ethernet MTU of 1500 leaves. */
#define NARROW 1444U

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	bed_elem = 4096;
	for (uint32_t i = 0; i < FABRIC_HOSTS; i++) {
		fabric.mtu[i] = IBV_MTU_4096;
	}
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

static void form(void)
{
	bed_form(2, CN_RDMA_DATA_AUTO);
	bed_turn(200);
}

static void search(void)
{
	cn_rdma_mtu_check(bed[0].t, 2);
	bed_turn(200);
}

/** Sends a probe of the failure detector to node 2. @return whether it arrives */
static bool detector_probe_arrives(uint32_t len)
{
	struct cn_tx tx = {.frame = bed_direct(1, len, 1), .to = 2};
	bool arrived;

	tx.frame->data[CN_PACKET_KIND_AT] = CN_PACKET_PROBE;
	assert_int_equal(bed_ops->tx(bed[0].t, &tx, 1), 1);
	cn_pool_put(bed[0].pool, tx.frame);
	bed_turn(5);
	arrived = bed[1].n_got != 0;
	bed_clear(2);
	return arrived;
}

static bool logs(const char *text)
{
	char line[CN_RDMA_REPORT_LEN];
	bool found = false;

	while (bed_ops->next_log(bed[0].t, line, sizeof line)) {
		found = found || strstr(line, text) != NULL;
	}
	return found;
}

static void port_narrows__no_probe_of_the_detector_ends_the_connection(void **state)
{
	(void)state;
	form();
	fabric.narrow[1] = NARROW;
	assert_true(detector_probe_arrives(4096));
	assert_int_equal(fabric.n_too_long, 0);
	bed_ops->path_check(bed[0].t, 2);
	bed_turn(200);
	assert_false(detector_probe_arrives(NARROW + 1));
	assert_true(detector_probe_arrives(NARROW));
}

static void netmtu_above_a_datagram__detectors_probe_fails_only_on_a_narrow_path(void **state)
{
	(void)state;
	bed_netmtu = 9000;
	form();
	assert_true(detector_probe_arrives(9000));
	fabric.narrow[1] = NARROW;
	search();
	assert_false(detector_probe_arrives(9000));
	assert_false(detector_probe_arrives(NARROW + 1));
	assert_true(detector_probe_arrives(NARROW));
}

static void probes__do_not_hide_that_multicast_fails(void **state)
{
	(void)state;
	form();
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(bed_ops->check(bed[1].t, false), CN_LINK_UP);
		assert_true(detector_probe_arrives(100));
		search();
	}
	assert_int_equal(bed[1].t->peer[0].unheard, bed[1].t->port->multicast);
}

static void narrow_and_wide_again__the_log_says_both(void **state)
{
	(void)state;
	fabric.narrow[1] = NARROW;
	form();
	assert_true(logs("to node 2 carries 1444 bytes in a packet, although the ports take 4096"));
	fabric.narrow[1] = 0;
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_UP);
	bed_turn(200);
	assert_true(logs("to node 2 carries full packets again"));
}

static void vlan_and_path_are_narrow__long_frames_avoid_the_group(void **state)
{
	(void)state;
	fabric.route_mtu = IBV_MTU_1024;
	fabric.narrow[1] = NARROW;
	form();
	assert_int_equal(bed_send(1, CN_TO_ALL, 3000, 1), 1);
	bed_turn(5);
	bed_expect(2, 3000, 1);
	assert_true(logs("to node 2 carries 1444 bytes in a packet, although the ports take 4096"));
	assert_int_equal(bed[0].t->peer[0].link->piece, bed[0].t->peer[0].link->elem);
}

static void no_datagram_passes__the_last_result_stays(void **state)
{
	(void)state;
	fabric.narrow[1] = NARROW;
	form();
	fabric.mac[1]++; /* datagrams go astray, and the connection works */
	cn_rdma_link_fail(bed[0].t, bed[0].t->peer[0].link);
	fabric.fail[FABRIC_AH] = 1000;
	bed_turn(3000);
	fabric.fail[FABRIC_AH] = 0;
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed[0].t->peer[0].link->piece, NARROW);
}

static void device_repeats_a_long_datagram__short_ones_pass_after_the_search(void **state)
{
	(void)state;
	fabric.repeats_long = true;
	form();
	fabric.narrow[0] = NARROW;
	assert_int_equal(bed_send(1, CN_TO_ALL, 3000, 1), 1);
	search();
	bed_turn(200);
	bed_clear(2);
	assert_int_equal(bed[0].t->peer[0].narrow, NARROW);
	assert_int_equal(bed_send(1, CN_TO_ALL, 100, 2), 1);
	bed_turn(5);
	bed_expect(2, 100, 2);
}

static void first_search_runs__long_frames_avoid_the_group(void **state)
{
	(void)state;
	fabric.narrow[1] = NARROW;
	bed_form(2, CN_RDMA_DATA_AUTO);
	assert_true(bed[0].t->peer[0].link->search.is_first);
	assert_int_equal(bed_send(1, CN_TO_ALL, 3000, 1), 1);
	bed_turn(5);
	bed_expect(2, 3000, 1);
}

static void narrow_node_has_left__long_frames_take_the_group_again(void **state)
{
	(void)state;
	fabric.narrow[2] = NARROW;
	bed_form(3, CN_RDMA_DATA_AUTO);
	bed_turn(400);
	assert_int_equal(bed[0].t->narrowest, NARROW);
	bed_kill(3);
	bed_turn(100);
	assert_int_equal(bed_send(1, CN_TO_ALL, 4000, 1), 1);
	assert_int_equal(bed[0].t->rdma.tx_group, bed[0].t->port->multicast);
}

static void own_port_narrows__no_other_connection_dies(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_AUTO);
	bed_turn(200);
	fabric.narrow[0] = NARROW;
	search();
	assert_int_equal(bed_send(1, CN_TO_ALL, 4000, 1), 1);
	bed_turn(5);
	bed_expect(3, 4000, 1);
	assert_int_equal(fabric.n_too_long, 0);
}

static void idle_without_heartbeats__a_sound_path_is_searched_once(void **state)
{
	(void)state;
	bed_detector = false;
	form();
	bed_now += 2 * CN_RDMA_MTU_INTERVAL;
	bed_turn(20);
	assert_int_equal(bed[0].t->rdma.tx_probes, 1);
}

static void peer_without_probes__gets_no_probe_and_full_pieces(void **state)
{
	(void)state;
	fabric.no_probes_flag = true;
	bed_dual_hosts = 3;
	form();
	bed_turn(7000);
	for (uint32_t link = 0; link < 2; link++) {
		const struct cn_transport *t = bed[0].rail[link];

		assert_int_equal(t->peer[0].link->piece, t->peer[0].link->elem);
		assert_int_equal(t->peer[0].link->search.step, CN_RDMA_SEARCH_IDLE);
		assert_int_equal(bed[1].rail[link]->rdma.rx_ud, 0);
		assert_int_equal(t->rdma.unheard, 0);
	}
}

static void answer_without_a_question__ignored(void **state)
{
	(void)state;
	form();
	assert_true(cn_rdma_tx_word(bed[1].t, bed[1].t->peer[0].link, CN_RDMA_WORD_ANSWER | 1200));
	cn_rdma_tx_flush(bed[1].t);
	bed_turn(5);
	assert_int_equal(bed[0].t->peer[0].narrow, 0);
	assert_int_equal(bed[0].t->peer[0].link->search.step, CN_RDMA_SEARCH_IDLE);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		CASE(port_narrows__no_probe_of_the_detector_ends_the_connection),
		CASE(netmtu_above_a_datagram__detectors_probe_fails_only_on_a_narrow_path),
		CASE(probes__do_not_hide_that_multicast_fails),
		CASE(vlan_and_path_are_narrow__long_frames_avoid_the_group),
		CASE(narrow_and_wide_again__the_log_says_both),
		CASE(no_datagram_passes__the_last_result_stays),
		CASE(device_repeats_a_long_datagram__short_ones_pass_after_the_search),
		CASE(first_search_runs__long_frames_avoid_the_group),
		CASE(narrow_node_has_left__long_frames_take_the_group_again),
		CASE(own_port_narrows__no_other_connection_dies),
		CASE(idle_without_heartbeats__a_sound_path_is_searched_once),
		CASE(peer_without_probes__gets_no_probe_and_full_pieces),
		CASE(answer_without_a_question__ignored),
	};
#undef CASE

	return BED_RUN(tests);
}
