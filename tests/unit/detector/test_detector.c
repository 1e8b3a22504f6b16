/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Detectors by themselves, on a network without delay: what the simulator's runs do not reach.
 */
#include "dataplane/detector/choice/propose.h"
#include "dataplane/detector/detector_state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define NODES 64u
/** Ethernet, IPv4 and UDP [bytes]. */
#define HEADERS 42u

static struct cn_detector *node[NODES + 1]; /* by id */
static uint32_t ids[NODES];
static uint64_t bytes_sent;
static cn_ns now;
static uint32_t cut_off; /* id; 0: none */
static uint32_t to_lose; /* the next so many datagrams */

static void send_packet(
	void *env, const uint8_t *data, uint32_t len, const uint32_t *to, uint32_t n)
{
	uint32_t from = *(uint32_t *)env;

	for (uint32_t i = 0; i < n; i++) {
		bytes_sent += len + HEADERS;
		if (to_lose != 0) {
			to_lose--;
		} else if (node[to[i]] != NULL && from != cut_off && to[i] != cut_off) {
			cn_detector_on_packet(node[to[i]], data, len, now);
		}
	}
}

static void start_with(uint32_t id, uint32_t n_configured, uint32_t token_ms)
{
	struct cn_detector_conf conf = {.me = id,
		.incarnation = now,
		.interval_ns = CN_MS(token_ms) / 10,
		.patience_ns = CN_MS(token_ms),
		.short_patience_ns = CN_MS(token_ms),
		.token_ns = CN_MS(token_ms),
		.counts_votes = true,
		.votes = 1,
		.digest = {[CN_HEARTBEAT_LIST_DIGESTS] = (uint16_t)token_ms}};

	free(node[id]);
	node[id] =
		cn_detector_init(calloc(1, cn_detector_size()), &conf, send_packet, &ids[id - 1]);
	cn_detector_nodes(node[id], ids, n_configured);
}

static void start(uint32_t id, uint32_t n_configured)
{
	start_with(id, n_configured, 3000);
}

static void pass(cn_ns time)
{
	for (cn_ns end = now + time; now < end; now += CN_MS(5)) {
		for (uint32_t id = 1; id <= NODES; id++) {
			if (node[id] != NULL && !cn_detector_wake(node[id], now) &&
				now >= cn_detector_deadline(node[id])) {
				cn_detector_on_time(node[id], now);
			}
		}
	}
}

/** @return how many nodes are proposed; 0 if that has not changed */
static uint32_t proposed(uint32_t id)
{
	static struct cn_proposal p;

	return cn_detector_propose(node[id], &p) ? p.n_chosen : 0;
}

/** Installs a ring of the nodes from `first` to `last` on each of them. */
static void install(uint32_t first, uint32_t last, bool quorate)
{
	for (uint32_t id = first; id <= last; id++) {
		cn_detector_ring(node[id], (struct cn_ring_id){first, now}, &ids[first - 1],
			last - first + 1, now);
		cn_detector_quorum(node[id],
			&(struct cn_quorum_rule){.ring_seq = (uint32_t)now, .quorate = quorate});
	}
}

/** Cuts the last of n nodes off, until both sides have rings. The other side has quorum. */
static void cut_last(uint32_t n, bool quorate)
{
	cut_off = n;
	pass(CN_SEC(4));
	assert_int_equal(proposed(1), n - 1);
	install(1, n - 1, true);
	install(n, n, quorate);
	pass(CN_SEC(1));
	cut_off = 0;
}

static int reset(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= NODES; id++) {
		free(node[id]);
		node[id] = NULL;
		ids[id - 1] = id;
	}
	now = CN_SEC(1);
	cut_off = 0;
	return 0;
}

static void sixty_four_nodes_send_compact_rows(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= NODES; id++) {
		start(id, NODES);
	}
	pass(CN_SEC(3));
	assert_int_equal(proposed(NODES), NODES);
	bytes_sent = 0;
	pass(CN_SEC(6));
	assert_in_range(bytes_sent * 8 / 6 / NODES, 100000, 330000);
}

/* The last node's rows have other indices than the others': it does not list node 1. */
static void a_large_cluster_hears_a_node_with_another_list(void **state)
{
	(void)state;
	for (uint32_t id = NODES - 2; id <= NODES; id++) {
		start(id, NODES);
	}
	cn_detector_nodes(node[NODES], &ids[1], NODES - 1);
	pass(CN_SEC(2));
	assert_int_equal(proposed(NODES), 3);
	install(NODES - 2, NODES, false);
	for (uint32_t id = NODES - 2; id < NODES; id++) {
		cn_detector_nodes(node[id], &ids[1], NODES - 1);
		pass(CN_SEC(4));
		assert_int_equal(proposed(id), 3);
		assert_false(cn_detector_ends_ring(node[id]));
		assert_int_equal(cn_detector_stats(node[id])->silent, 0);
	}
}

static void a_compact_row_decodes_whole_or_not_at_all(void **state)
{
	static struct cn_heartbeat sent = {.n = CN_NODES_MAX,
		.head = {.nodeid = 1,
			.incarnation = 1,
			.list_hash = 7,
			.flags = CN_HEARTBEAT_TRAILER | CN_HEARTBEAT_LIST_HASH |
				 CN_HEARTBEAT_COMPACT},
		.path = {[1] = {.flags = 3},
			[2] = {.flags = 3, .loss_pct = 40},
			[3] = {.flags = 3, .rtt_us = CN_PATH_RTT_SLOW},
			[5] = {.flags = 3, .rtt_us = CN_PATH_RTT_SLOW},
			[383] = {.flags = 1, .mtu = 900}}};
	static struct cn_heartbeat got;
	uint8_t bytes[CN_HEARTBEAT_MAX];
	uint32_t len = cn_heartbeat_encode(&sent, bytes);
	uint64_t row_hash;

	(void)state;
	for (uint32_t cut = 0; cut < len; cut++) {
		assert_int_not_equal(cn_heartbeat_decode(bytes, cut, &got), CN_OK);
	}
	assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_OK);
	assert_memory_equal(got.path, sent.path, sizeof sent.path);
	assert_int_equal(got.head.list_hash, 7);
	row_hash = got.row_hash;
	sent.path[2].loss_pct++;
	assert_int_equal(
		cn_heartbeat_decode(bytes, cn_heartbeat_encode(&sent, bytes), &got), CN_OK);
	assert_int_not_equal(got.row_hash, row_hash);
	bytes[101] += 3; /* the length of the first run */
	assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_DROP_COUNT);
}

/* Node 3's lease is renewed, so the proposed ring without it must not form. */
static void a_member_that_is_chosen_again_is_proposed_at_once(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= 3; id++) {
		start(id, 3);
	}
	pass(CN_SEC(1));
	install(1, 3, true);
	pass(CN_SEC(1));
	node[1]->node[2].chosen = false;
	cn_node_set_put(&node[1]->choice, 1, false); /* node 2's lease forbids that */
	cn_propose(node[1], now);
	assert_int_equal(proposed(1), 3);
}

static void a_changed_node_list_keeps_the_ring(void **state)
{
	const uint32_t members[] = {2, 3, 4};

	(void)state;
	for (uint32_t id = 2; id <= 4; id++) {
		start(id, 0);
		cn_detector_nodes(node[id], members, 3);
	}
	pass(CN_SEC(1));
	for (uint32_t id = 2; id <= 4; id++) {
		cn_detector_ring(node[id], (struct cn_ring_id){2, 8}, members, 3, now);
		assert_int_equal(proposed(id), 3);
	}
	start(1, 4);
	for (uint32_t id = 2; id <= 4; id++) { /* node 1 joins only once all have it listed */
		pass(CN_SEC(1));
		(void)proposed(2);
		assert_false(cn_detector_ends_ring(node[2]));
		cn_detector_nodes(node[id], ids, 4);
	}
	pass(CN_SEC(1));
	assert_int_equal(proposed(2), 4);
	assert_true(cn_detector_ends_ring(node[2]));
	cn_detector_nodes(node[2], members, 3);
	pass(CN_MS(5));
	assert_int_equal(proposed(2), 3);
}

static void two_rings_with_quorum_merge_at_once(void **state)
{
	(void)state;
	start(1, 2);
	start(2, 2);
	pass(CN_SEC(1));
	for (int i = 0; i < 3; i++) {
		install(1, 2, true);
		cut_last(2, true);
		pass(CN_MS(500));
		assert_int_equal(proposed(1), 2);
	}
}

static void a_node_that_flapped_keeps_no_sound_node_out(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= 3; id++) {
		start(id, 3);
	}
	pass(CN_SEC(1));
	install(1, 3, true);
	for (uint32_t tokens = 1; tokens <= 8; tokens *= 8) {
		cut_last(3, false);
		pass(tokens * CN_SEC(3) - CN_MS(100));
		assert_int_equal(proposed(1), 0);
		pass(CN_SEC(1));
		assert_int_equal(proposed(1), 3);
		install(1, 3, true);
	}
	cn_detector_leave(node[1]);
	pass(CN_SEC(1));
	assert_int_equal(proposed(2), 2);
	install(2, 3, true);
	start(1, 3);
	pass(CN_SEC(1));
	assert_int_equal(proposed(2), 3);
}

static void a_clean_restart_ends_a_hold_down(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= 3; id++) {
		start(id, 3);
	}
	pass(CN_SEC(1));
	install(1, 3, true);
	cut_last(3, false);
	pass(CN_SEC(1));
	assert_int_equal(proposed(1), 0);
	cn_detector_leave(node[3]);
	start(3, 3);
	pass(CN_SEC(1));
	assert_int_equal(proposed(1), 3);
}

static void a_node_with_a_much_shorter_token_hears_the_others(void **state)
{
	(void)state;
	start(1, 3);
	start(2, 3);
	start_with(3, 3, 100);
	pass(CN_SEC(1));
	install(1, 3, true);
	pass(CN_SEC(3));
	assert_int_equal(cn_detector_stats(node[3])->silent, 0);
	assert_int_equal(proposed(3), 3);
}

static void a_heartbeat_survives_the_wire_and_no_part_of_it_does(void **state)
{
	static struct cn_heartbeat sent = {.head = {.nodeid = 2, .incarnation = 9, .votes = 3},
		.n = 3,
		.node = {1, 200, UINT32_MAX},
		.path = {[2] = {.flags = CN_PATH_HEARD, .rtt_us = 80, .mtu = 1372}}};
	static struct cn_heartbeat got;
	static uint8_t bytes[CN_HEARTBEAT_MAX];
	uint32_t len = cn_heartbeat_encode(&sent, bytes);

	(void)state;
	assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_OK);
	assert_memory_equal(got.node, sent.node, 3 * sizeof sent.node[0]);
	assert_true(got.head.votes == 3 && got.path[2].rtt_us == 80 && got.path[2].mtu == 1372);
	while (len-- != 0) {
		assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_DROP_SHORT);
	}
}

static void a_heartbeat_reports_its_worst_losses(void **state)
{
	static struct cn_heartbeat sent = {.head = {.nodeid = 99,
						   .incarnation = 9,
						   .flags = CN_HEARTBEAT_TRAILER,
						   .beat = 7,
						   .needed = 193,
						   .tentative = true,
						   .reports_quorum = true,
						   .ring.seq = (1ull << 40) + 300,
						   .quorum_seq = 1ull << 40},
		.n = 40};
	static struct cn_heartbeat got;
	static uint8_t bytes[CN_HEARTBEAT_MAX];
	uint32_t n_reported = 0;
	uint32_t len;

	(void)state;
	for (uint32_t i = 0; i < sent.n; i++) {
		sent.node[i] = i + 1;
		sent.path[i].loss_pct = i == 39 ? 100 : 5;
	}
	len = cn_heartbeat_encode(&sent, bytes);
	assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_OK);
	for (uint32_t i = 0; i < got.n; i++) {
		n_reported += got.path[i].loss_pct != 0;
	}
	assert_int_equal(n_reported, CN_HEARTBEAT_LOSSES_MAX);
	assert_int_equal(got.path[39].loss_pct, 100);
	assert_int_equal(got.head.beat, 7);
	assert_int_equal(got.head.needed, 193);
	assert_true(got.head.tentative && got.head.reports_quorum);
	assert_int_equal(got.head.quorum_seq, 1ull << 40);
	bytes[len - 1] = 101;
	assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_DROP_FIELD);
	while (len-- != 0) {
		assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_DROP_SHORT);
	}
}

/* A daemon that is too old is recognised by this, so its heartbeat must not be dropped. */
static void only_a_heartbeat_with_the_flag_grants_its_patience(void **state)
{
	static struct cn_heartbeat sent = {.head = {.nodeid = 2,
						   .incarnation = 9,
						   .flags = CN_HEARTBEAT_TRAILER,
						   .patience_ms = 8000,
						   .grants_patience = true}};
	static struct cn_heartbeat got;
	static uint8_t bytes[CN_HEARTBEAT_MAX];
	const uint32_t len = cn_heartbeat_encode(&sent, bytes);

	(void)state;
	assert_int_equal(cn_heartbeat_decode(bytes, len, &got), CN_OK);
	assert_true(got.head.patience_ms == 8000 && got.head.grants_patience);
	assert_int_equal(cn_heartbeat_decode(bytes, len - 1, &got), CN_OK);
	assert_true(got.head.patience_ms == 8000 && !got.head.grants_patience);
}

static void each_cause_of_a_drop_is_counted(void **state)
{
	static struct cn_heartbeat m = {.head = {.nodeid = 2, .incarnation = 9}};
	static uint8_t bytes[CN_HEARTBEAT_MAX];
	const struct cn_detector_stats *stats;

	(void)state;
	start(1, 2);
	cn_detector_on_packet(node[1], bytes, cn_heartbeat_encode(&m, bytes) - 1, now);
	cn_detector_on_packet(node[1], bytes, cn_heartbeat_encode(&m, bytes), now);
	cn_ended_encode(&(struct cn_ended){.nodeid = 2, .incarnation = 9}, bytes);
	cn_detector_on_packet(node[1], bytes, CN_ENDED_LEN, now);
	cn_detector_on_packet(node[1], bytes, cn_heartbeat_encode(&m, bytes), now);
	m.head.nodeid = 3;
	cn_detector_on_packet(node[1], bytes, cn_heartbeat_encode(&m, bytes), now);
	stats = cn_detector_stats(node[1]);
	assert_true(
		stats->drop_malformed == 1 && stats->drop_stale == 1 && stats->drop_source == 1);
	assert_int_equal(stats->dropped, 3);
}

static void a_number_that_has_run_ahead_is_given_up(void **state)
{
	(void)state;
	start(1, 2);
	start(2, 2);
	pass(CN_SEC(1));
	node[1]->node[1].head.seq += 1000000;
	pass(CN_SEC(2));
	assert_int_equal(node[1]->node[1].head.seq, node[2]->node[1].head.seq);
}

/* Node 1 has a ring with node 3's new daemon before it hears it. */
static void a_restarted_node_with_quorum_is_left_behind(void **state)
{
	struct cn_detector_node *third;

	(void)state;
	for (uint32_t id = 1; id <= 3; id++) {
		start(id, 3);
	}
	pass(CN_SEC(1));
	install(1, 3, true);
	third = &node[1]->node[2];
	pass(CN_SEC(1));
	cut_off = 3;
	start(3, 3);
	install(1, 3, true);
	pass(CN_MS(5));
	install(1, 2, true);
	third->head = node[3]->node[2].head;
	assert_true(cn_lease_is_left_behind(third));
	third->head.reports_quorum = false;
	assert_false(cn_lease_is_left_behind(third));
}

static void a_sound_cluster_does_not_choose_again(void **state)
{
	uint64_t choices;

	(void)state;
	for (uint32_t id = 1; id <= 5; id++) {
		start(id, 5);
	}
	pass(CN_SEC(1));
	install(1, 5, true);
	pass(CN_SEC(1));
	choices = cn_detector_stats(node[1])->choices;
	pass(CN_SEC(30));
	assert_int_equal(cn_detector_stats(node[1])->choices, choices);
}

static void pauses_in_a_row_put_the_timers_off_only_once(void **state)
{
	(void)state;
	start(1, 2);
	pass(CN_SEC(1));
	for (int i = 0; i < 2; i++) {
		now += CN_SEC(1);
		assert_false(cn_detector_wake(node[1], now));
		assert_int_equal(cn_detector_is_catching_up(node[1], now), i == 0);
	}
}

static void start_ring_of_three(void)
{
	for (uint32_t id = 1; id <= 3; id++) {
		start(id, 3);
	}
	pass(CN_SEC(1));
	install(1, 3, true);
	pass(CN_SEC(1));
}

static void a_ring_without_a_lease_holder_ends_while_the_timers_are_put_off(void **state)
{
	(void)state;
	start_ring_of_three();
	assert_false(cn_detector_ends_ring(node[1]));
	cn_detector_ring_down(node[1]);
	now += CN_MS(500);
	assert_false(cn_detector_wake(node[1], now));
	install(1, 2, true);
	assert_true(cn_detector_is_catching_up(node[1], now));
	assert_true(cn_detector_ends_ring(node[1]));
}

static void a_node_that_chooses_the_others_again_unheard_withdraws(void **state)
{
	(void)state;
	start_ring_of_three();
	assert_true(cn_detector_ping(node[3]));
	while (cn_detector_stats(node[3])->control_hung == 0) {
		pass(CN_MS(5));
	}
	cut_off = 3; /* its last heartbeat has agreed on a ring of its own */
	cn_detector_on_pong(node[3]);
	pass(CN_MS(200));
	assert_int_equal(proposed(1), 2);
	assert_int_equal(cn_detector_stats(node[3])->withdrawn, 1);
}

/* Its ring has ended because it receives no frames, but heartbeats still arrive. */
static void a_node_that_has_resigned_withdraws(void **state)
{
	(void)state;
	start_ring_of_three();
	cn_detector_ring_down(node[3]);
	cn_detector_resign(node[3], now);
	pass(CN_MS(400));
	assert_int_equal(cn_detector_stats(node[3])->withdrawn, 1);
	assert_int_equal(proposed(3), 1);
	assert_int_equal(proposed(1), 2);
}

/* Its ring number starts anew, so the others take it for a node that is still in their old ring. */
static void a_member_without_a_lease_asks_for_one(void **state)
{
	(void)state;
	start_ring_of_three();
	cn_detector_leave(node[3]);
	pass(CN_MS(500));
	install(1, 2, true);
	for (uint64_t beats = cn_detector_stats(node[1])->heartbeat_tx;
		cn_detector_stats(node[1])->heartbeat_tx == beats;) {
		pass(CN_MS(5)); /* the next periodic heartbeat is then an interval away */
	}
	start(3, 3);
	cn_detector_ring(node[3], (struct cn_ring_id){3, 4}, &ids[2], 1, now);
	pass(CN_MS(50));
	assert_int_equal(proposed(3), 3);
	install(1, 3, true);
	pass(CN_SEC(1));
	assert_int_equal(cn_detector_stats(node[3])->withdrawn, 0);
}

static void a_clean_stop_is_noticed_although_datagrams_are_lost(void **state)
{
	(void)state;
	start_ring_of_three();
	to_lose = 4;
	cn_detector_leave(node[3]);
	pass(CN_MS(50));
	assert_int_equal(proposed(1), 2);
}

/** Nodes 1 and 2 put node 3 on their failed lists. @return how long node 1 waits for its lease */
static cn_ns wait_for_failed_node(bool hears_of_it)
{
	const uint32_t failed = 3;
	cn_ns begin;

	start_ring_of_three();
	cut_off = hears_of_it ? 0 : failed;
	for (uint32_t id = 1; id <= 2; id++) {
		cn_detector_on_failed_list(node[id], id, &failed, 1, now);
	}
	for (begin = now; proposed(1) != 2 && now < begin + CN_SEC(10);) {
		pass(CN_MS(5));
	}
	return now - begin;
}

static void a_failed_node_keeps_its_lease_to_the_end(void **state)
{
	(void)state;
	assert_in_range(wait_for_failed_node(false), CN_MS(2600), CN_MS(3200));
}

static void a_node_that_hears_that_it_has_failed_is_not_waited_for(void **state)
{
	(void)state;
	assert_in_range(wait_for_failed_node(true), 0, CN_MS(200));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(sixty_four_nodes_send_compact_rows, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_large_cluster_hears_a_node_with_another_list, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_compact_row_decodes_whole_or_not_at_all, reset, reset),
		cmocka_unit_test_setup_teardown(a_changed_node_list_keeps_the_ring, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_member_that_is_chosen_again_is_proposed_at_once, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_member_without_a_lease_asks_for_one, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_clean_stop_is_noticed_although_datagrams_are_lost, reset, reset),
		cmocka_unit_test_setup_teardown(two_rings_with_quorum_merge_at_once, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_node_that_flapped_keeps_no_sound_node_out, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_node_with_a_much_shorter_token_hears_the_others, reset, reset),
		cmocka_unit_test_setup_teardown(a_clean_restart_ends_a_hold_down, reset, reset),
		cmocka_unit_test_setup_teardown(
			only_a_heartbeat_with_the_flag_grants_its_patience, reset, reset),
		cmocka_unit_test_setup_teardown(each_cause_of_a_drop_is_counted, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_number_that_has_run_ahead_is_given_up, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_restarted_node_with_quorum_is_left_behind, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_sound_cluster_does_not_choose_again, reset, reset),
		cmocka_unit_test_setup_teardown(
			pauses_in_a_row_put_the_timers_off_only_once, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_ring_without_a_lease_holder_ends_while_the_timers_are_put_off, reset,
			reset),
		cmocka_unit_test_setup_teardown(
			a_node_that_chooses_the_others_again_unheard_withdraws, reset, reset),
		cmocka_unit_test_setup_teardown(a_node_that_has_resigned_withdraws, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_failed_node_keeps_its_lease_to_the_end, reset, reset),
		cmocka_unit_test_setup_teardown(
			a_node_that_hears_that_it_has_failed_is_not_waited_for, reset, reset),
		cmocka_unit_test(a_heartbeat_reports_its_worst_losses),
		cmocka_unit_test(a_heartbeat_survives_the_wire_and_no_part_of_it_does),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
