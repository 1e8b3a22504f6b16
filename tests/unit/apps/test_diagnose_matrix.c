/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a detector's snapshot to the words of `coronet diagnose` and `coronet status`. Each case
 * compares the whole output, so a sound path that is blamed fails it.
 */
#include "apps/coronet/diagnose/diagnose.h"
#include "apps/coronet/status/matrix_output.h"
#include "controlplane/status/matrix_collect.h"
#include "tests/unit/apps/status_fixture.h"
#include "tests/unit/status/snapshot_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HEALTHY       "Nothing is wrong as far as this node can tell.\n"
#define MISSING(id)   "Node " #id " n is configured but not in the ring."
#define ELSEWHERE(id) MISSING(id) " It is running, in a ring without this node.\n"
#define PASS          " are running: check that the network and the firewalls pass UDP port 5405 "
#define LEFT_OUT(why)                                    \
	"This node is left out of the ring of node " why \
	". It rejoins automatically once that is resolved.\n"
#define IGMP                                                                                 \
	", although unicast arrives: check the switches' IGMP snooping and querier and the " \
	"firewalls, or use transport: udpu.\n"
#define MTU(where)                                                                              \
	"The MTU " where " is only 1400 bytes, so all members use shorter frames: raise it on " \
	"the interfaces and switch ports there.\n"
#define DIFFERS(who, keys, remedy)                                                              \
	"The configuration of " who " differs from this node's in " keys ". To fix it, " remedy \
	", and reload or restart.\n"

static struct cn_matrix_history history;
static const struct cn_conf conf = {.link[0].port = 5405};

/** Makes the status of this moment. The members are those that the local node has chosen. */
static void collect(void)
{
	cn_status_init(&s);
	s.written_ns = snap.at;
	s.node_id = snap.me + 1;
	s.interface_up = 1;
	s.state = CN_STATE_OPERATIONAL;
	s.quorum = CN_STATUS_QUORUM_UNCOUNTED;
	for (uint32_t id = 1; id <= snap.n; id++) {
		add_node(id, "n", id == s.node_id || (says(s.node_id, id)->flags & CN_PATH_CHOSEN));
	}
	cn_matrix_collect(&history, &snap, &conf, &s);
	assert_null(cn_status_check(&s));
}

/** @return the findings once the snapshot has been the same for so long */
static const char *after(cn_ns time)
{
	FILE *out = capture();

	history.n = 0;
	collect();
	snap.at += time;
	collect();
	(void)cn_diagnose_print(&s, CN_DETAIL_ALL, out);
	assert_int_equal(fclose(out), 0);
	return output;
}

static void expect(const char *findings)
{
	assert_string_equal(after(CN_SEC(1)), findings);
}

static void expect_among(const char *finding)
{
	if (strstr(after(CN_SEC(1)), finding) == NULL) {
		fail_msg("\"%s\" is not in \"%s\"", finding, output);
	}
}

static void one_direction__any_node__the_pair(void **state)
{
#define BROKEN "Node 1 does not hear node 3, although both" PASS "from node 3 to node 1.\n"
	(void)state;
	for (uint32_t me = 1; me <= 3; me++) {
		sound_cluster(3, me);
		expect(HEALTHY);
		leave_out(3);
		cut(3, 1);
		expect(me != 3 ? MISSING(3) " It is running, but node 1 does not hear node "
					    "3.\n" BROKEN
			       : ELSEWHERE(1) ELSEWHERE(2)
					 LEFT_OUT("1, because node 1 does not hear node 3") BROKEN);
		assert_int_equal(s.n_one_way, 1);
		assert_true(s.one_way[0].receiver == 1 && s.one_way[0].sender == 3);
	}
#undef BROKEN
}

static void both_directions__third_node__one_line(void **state)
{
	(void)state;
	sound_cluster(3, 3);
	leave_out(2);
	cut(1, 2);
	cut(2, 1);
	expect(MISSING(2) " It is running, but node 1 does not hear node 2.\n"
			  "Node 1 and node 2 do not hear each other, although both" PASS
			  "between node 1 and node 2.\n");
}

static void firewall__in_or_out__the_node(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	leave_out(3);
	cut(1, 3);
	cut(2, 3);
	expect(MISSING(3) " It is running, but node 3 does not hear node 1.\n"
			  "Node 3 hears no other node, although they are running: check that its "
			  "firewall and its switch port let UDP port 5405 in.\n");
	sound_cluster(3, 3);
	leave_out(3);
	cut(3, 1);
	cut(3, 2);
	expect_among(
		"\nNo other node hears node 3, although it is running: check that the firewalls");
	cut(1, 3);
	cut(2, 3);
	expect_among("\nThis node hears no other node. If they are running, reload them");
	assert_int_equal(s.n_one_way, 0);
}

static void broken_paths__large_cluster__few_lines(void **state)
{
	(void)state;
	sound_cluster(64, 1);
	for (uint32_t id = 10; id < 20; id++) {
		cut(5, id);
	}
	expect("Node 5 is not heard by nodes 10, 11, 12, 13, 14, 15, 16, 17 and 2 more, although "
	       "all" PASS "from node 5 to nodes 10, 11, 12, 13, 14, 15, 16, 17 and 2 more.\n");
	sound_cluster(CN_NODES_MAX, 1);
	for (uint32_t id = 2; id < CN_NODES_MAX; id += 2) {
		cut(id, id + 1);
	}
	expect_among("\n183 more paths have the same fault: coronet status shows them.\n");
	assert_int_equal(s.n_one_way, CN_STATUS_ONE_WAY_CAP);
}

static void dead_host__others_notice_later__no_path_is_blamed(void **state)
{
#define SILENT(s)                                                                     \
	MISSING(3)                                                                    \
	" It has been silent for " #s " s: its host is down, frozen or unreachable. " \
	"Check the host and its network.\n"
	(void)state;
	sound_cluster(3, 1);
	leave_out(3);
	cut(3, 1);
	assert_string_equal(after(CN_MS(800)), SILENT(4));
	node_of(2)->head.digest[CN_CONF_GROUP_TOKEN] = 1; /* so node 2 may wait for longer */
	expect(SILENT(5) DIFFERS("node 2", "totem.token", "give all nodes the same file"));
	sound_cluster(3, 1);
	cut(2, 3);
	node_of(3)->fresh = false; /* its row is from before node 2 started */
	expect(HEALTHY);
#undef SILENT
}

static void absent_node__by_its_end__the_cause(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	lose(3, CN_END_DIED);
	says(2, 3)->flags = CN_PATH_UNICAST | CN_PATH_HEARD; /* node 2 has missed the notice */
	node_of(3)->lost_at = snap.at;
	expect_among("crashed or was killed 1 s ago");
	assert_int_equal(s.n_one_way, 0);
	sound_cluster(3, 1);
	lose(3, CN_END_DIED);
	expect(MISSING(3) " Its daemon crashed or was killed 5 s ago, while its host was up: read "
			  "its log, and start it.\n");
	node_of(3)->end = CN_END_STOPPED;
	expect(MISSING(3) " Its daemon was stopped 6 s ago, and nothing was heard from it since: "
			  "start it, or read its log.\n");
	node_of(1)->head.config_version = node_of(2)->head.config_version = 8;
	node_of(3)->head.config_version = 7;
	expect(MISSING(3) " Its daemon stopped 7 s ago with config_version 7, which is lower than "
			  "8 here: copy the file to it, and start it.\n");
	node_of(3)->state = CN_NODE_UNKNOWN;
	expect(MISSING(3) " No heartbeat was received from it: start its daemon, or check that its "
			  "node list has this node and that the network passes UDP port 5405.\n");
	node_of(3)->state = CN_NODE_CLASSIC;
	expect(MISSING(3) "\n");
}

static void multicast__one_node_or_all__said_so(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	leave_out(3);
	says(3, 1)->flags = says(3, 2)->flags = CN_PATH_UNICAST;
	expect(MISSING(3) " It is running, but node 3 does not hear node 1.\n"
			  "Multicast is lost from nodes 1, 2 to node 3" IGMP);
	node_of(3)->head.digest[CN_CONF_GROUP_TRANSPORT] = 1;
	expect(MISSING(3) " It is running, but its configuration differs.\n" DIFFERS("node 3",
		"totem.transport or the multicast address", "give all nodes the same file"));
	sound_cluster(3, 1);
	for (uint32_t i = 0; i < 9; i++) {
		snap.path[i].flags &= CN_PATH_UNICAST;
	}
	expect_among("node 2.\n" MISSING(3) " It is running, but node 1 does not hear node 3.\n"
					    "Multicast is lost between all nodes" IGMP);
}

static void small_mtu__path_port_or_network__named(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	says(2, 3)->mtu = 1372;
	expect(MTU("from node 2 to node 3"));
	says(1, 3)->mtu = says(3, 1)->mtu = says(3, 2)->mtu = 1372;
	expect(MTU("between node 3 and nodes 1, 2"));
	says(1, 2)->mtu = says(2, 1)->mtu = 1372;
	expect(MTU("between all nodes"));
	assert_int_equal(s.n_one_way, 0);
}

/** Node 3 does not list node 4, so the two exchange nothing. */
static void old_node_list(uint32_t n, uint32_t me)
{
	sound_cluster(n, me);
	leave_out(3);
	for (uint32_t id = 1; id <= n; id++) {
		node_of(id)->head.config_version = id == 3 ? 1 : 2;
		node_of(id)->head.digest[CN_CONF_GROUP_NODES] = id == 3;
		node_of(id)->head.digest[CN_CONF_GROUP_ADDRESSES] = id == 3;
		says(id, 3)->flags |= id != 3 ? CN_PATH_OTHER_NODES : 0;
	}
	if (n == 4) {
		cut(4, 3);
		cut(3, 4);
	}
}

static void old_file__every_side__the_list_and_no_path(void **state)
{
#define KEPT_OUT MISSING(3) " It is running, but its node list differs from that of node 1.\n"
	(void)state;
	old_node_list(4, 1);
	expect(KEPT_OUT DIFFERS("node 3", "the node list; config_version (1 there, 2 here)",
		"copy this node's newer file there"));
	old_node_list(4, 4);
	*node_of(3) =
		(struct cn_snapshot_node){.id = 3, .state = CN_NODE_ENDED, .lost_at = snap.at};
	expect(KEPT_OUT DIFFERS("node 3", "the node list", "give all nodes the same file"));
	old_node_list(3, 3);
	expect(ELSEWHERE(1) ELSEWHERE(2) LEFT_OUT("1, because its node list differs from that of "
						  "node 1")
			DIFFERS("nodes 1, 2", "the node list; config_version (2 there, 1 here)",
				"copy the newer file to this node"));
#undef KEPT_OUT
}

static void other_keys__member__named_unless_a_reload_is_under_way(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	node_of(2)->head.digest[CN_CONF_GROUP_CLUSTER_NAME] = 1;
	node_of(2)->head.digest[CN_CONF_GROUP_TOKEN] = 1;
	assert_string_equal(after(CN_MS(300)), HEALTHY);
	expect(DIFFERS(
		"node 2", "totem.cluster_name; totem.token", "give all nodes the same file"));
}

static void paused_and_held__either_side__the_node(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	node_of(2)->head.paused_ms = 4200;
	expect("Node 2 stalled recently: it was not scheduled for 4200 ms. Find what stalled its "
	       "host "
	       "(swap, a snapshot, a migration), or raise totem.token.\n");
	sound_cluster(3, 1);
	leave_out(3);
	says(1, 3)->flags |= CN_PATH_HELD;
	node_of(3)->held_until = snap.at + CN_SEC(13);
	expect(MISSING(
		3) " It is running, but it is in a hold-down period after a failure.\n"
		   "Node 3 is kept out of the ring for 12 s more, because it failed recently; each "
		   "failure lengthens this hold-down. If that repeats, check its host and its "
		   "network.\n");
	snap.me = 2;
	node_of(3)->held_until = 0;
	expect_among(LEFT_OUT(
		"1, because it is in a hold-down period after a failure") "Node 3 is kept out "
									  "of the ring, because");
}

static void overrules__inferred_link__unless_the_matrix_knows_nothing(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	expect(HEALTHY);
	assert_true(cn_matrix_collect_overrules(&s, 3, 2));
	sound_cluster(4, 1);
	lose(4, CN_END_NONE);
	node_of(4)->state = CN_NODE_CLASSIC;
	(void)after(CN_SEC(1));
	assert_false(cn_matrix_collect_overrules(&s, 4, 2));
	cut(3, 2);
	(void)after(CN_SEC(1));
	assert_true(cn_matrix_collect_overrules(&s, 4, 2));
	assert_false(cn_matrix_collect_overrules(&s, 4, 1));
}

/** @return the matrix without its legend */
static const char *drawn(void)
{
	FILE *out;

	(void)after(CN_SEC(1));
	out = capture();
	cn_matrix_output_print(&s, CN_DETAIL_ALL, out);
	assert_int_equal(fclose(out), 0);
	return strchr(output, '\n') + 1;
}

static void matrix__few_nodes__round_trips_in_text_and_json(void **state)
{
	json_t *want = json_loads(
		"{\"node\": 1, \"heard\": true, \"unicast\": true, \"broken\": "
		"false, \"lossy\": false, \"rtt_us\": 90, \"rtt_capped\": false, \"mtu\": 1400}",
		0, NULL);
	json_t *doc;

	(void)state;
	sound_cluster(4, 1);
	lose(4, CN_END_DIED);
	cut(2, 3);
	says(1, 2)->rtt_us = 85;
	says(2, 1)->rtt_us = 90;
	says(1, 2)->mtu = 1372;
	says(3, 1)->flags = CN_PATH_UNICAST;
	assert_string_equal(drawn(), "matrix:        1      2      3      4\n"
				     "matrix: 1      .     85      +      -\n"
				     "matrix: 2    90<      .      +      -\n"
				     "matrix: 3      u      X      .      -\n"
				     "matrix: 4 (died)\n");
	doc = cn_matrix_output_json(&s, CN_DETAIL_ALL);
	assert_true(json_equal(
		json_array_get(json_object_get(json_array_get(doc, 1), "from"), 0), want));
	assert_string_equal(
		json_string_value(json_object_get(json_array_get(doc, 3), "state")), "died");
	json_decref(doc);
	json_decref(want);
}

static void matrix__64_nodes__a_character_for_each_path(void **state)
{
	static const char begins[] =
		"matrix:    1          11         21         31         41         51         61\n"
		"matrix:  1 .+++++++++ ++++++++++ ++++++++++ ++++++++++ ++++++++++ ++++++++++ ++++"
		"  70-250 (40)\n"
		"matrix:  2 +.++++++++ +X++++++++ ++++++++++ ++++++++++ ++++++++++ ++++++++++ "
		"++++\n";

	(void)state;
	sound_cluster(64, 1);
	cut(12, 2);
	says(1, 7)->rtt_us = 70;
	says(1, 40)->rtt_us = 250;
	assert_memory_equal(drawn(), begins, sizeof begins - 1);
}

static void loss__lasting__the_node_that_the_paths_share(void **state)
{
	(void)state;
	for (uint32_t me = 1; me <= 3; me++) {
		sound_cluster(3, me);
		says(1, 3)->loss_pct = 40;
		says(2, 3)->loss_pct = 50;
		says(2, 1)->loss_pct = 5;
		expect(HEALTHY); /* as after one short outage */
		assert_string_equal(after(CN_SEC(4)),
			"Link 0 loses packets from node 3 to nodes 1, 2: about 45 %. Check the "
			"interface, cable and switch port at node 3.\n");
	}
}

static void stall__heartbeats_late_and_probes_slow__the_host_and_no_path(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	node_of(3)->head.flags |= 9 << CN_HEARTBEAT_STALL_SHIFT;
	says(1, 3)->loss_pct = says(2, 3)->loss_pct = 40;
	says(3, 1)->rtt_us = CN_STATUS_RTT_CAPPED;
	says(1, 2)->rtt_us = 80;
	assert_string_equal(after(CN_SEC(20)),
		"Node 3 holds up the ring: its daemon has not run for 90 % of the last seconds. "
		"Check "
		"its host for load, CPU limits, swapping and a busy hypervisor.\n");
}

static void round_trip__capped__exact_if_local_and_a_fault_unless_everywhere(void **state)
{
	(void)state;
	sound_cluster(3, 1);
	for (uint32_t id = 1; id <= 2; id++) {
		says(id, 3)->rtt_us = says(3, id)->rtt_us = CN_STATUS_RTT_CAPPED;
	}
	node_of(3)->rtt_ns = CN_MS(300);
	assert_string_equal(drawn(), "matrix:        1      2      3\n"
				     "matrix: 1      .      + 300000\n"
				     "matrix: 2      +      . >65535\n"
				     "matrix: 3 300000 >65535      .\n");
	assert_string_equal(after(CN_SEC(20)), HEALTHY);
	says(1, 2)->rtt_us = 80;
	assert_non_null(strstr(after(CN_SEC(20)), "trip between node 3 and nodes 1, 2 is above"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_direction__any_node__the_pair),
		cmocka_unit_test(both_directions__third_node__one_line),
		cmocka_unit_test(firewall__in_or_out__the_node),
		cmocka_unit_test(broken_paths__large_cluster__few_lines),
		cmocka_unit_test(dead_host__others_notice_later__no_path_is_blamed),
		cmocka_unit_test(absent_node__by_its_end__the_cause),
		cmocka_unit_test(multicast__one_node_or_all__said_so),
		cmocka_unit_test(small_mtu__path_port_or_network__named),
		cmocka_unit_test(old_file__every_side__the_list_and_no_path),
		cmocka_unit_test(other_keys__member__named_unless_a_reload_is_under_way),
		cmocka_unit_test(paused_and_held__either_side__the_node),
		cmocka_unit_test(overrules__inferred_link__unless_the_matrix_knows_nothing),
		cmocka_unit_test(matrix__few_nodes__round_trips_in_text_and_json),
		cmocka_unit_test(matrix__64_nodes__a_character_for_each_path),
		cmocka_unit_test(loss__lasting__the_node_that_the_paths_share),
		cmocka_unit_test(stall__heartbeats_late_and_probes_slow__the_host_and_no_path),
		cmocka_unit_test(round_trip__capped__exact_if_local_and_a_fault_unless_everywhere),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
