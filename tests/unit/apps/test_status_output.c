/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A struct cn_status as text, as JSON and as metrics.
 */
#include "apps/coronet/status/status_json.h"
#include "apps/coronet/status/status_metrics.h"
#include "apps/coronet/status/status_text.h"
#include "tests/unit/apps/status_fixture.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const char *text(void)
{
	FILE *out = capture();

	cn_status_text_print(&s, CN_DETAIL_ALL, s.written_ns + CN_MS(300), out);
	assert_int_equal(fclose(out), 0);
	return output;
}

/** Expects these keys of the JSON form to have these values. An apostrophe stands for a quote. */
static void expect_json(const char *keys)
{
	json_t *got = cn_status_json(&s, CN_DETAIL_ALL);
	const char *key;
	json_t *value;
	json_t *want;

	(void)snprintf(output, sizeof output, "{%s}", keys);
	for (char *at = strchr(output, '\''); at != NULL; at = strchr(at, '\'')) {
		*at = '"';
	}
	want = json_loads(output, 0, NULL);
	assert_non_null(want);
	json_object_foreach(want, key, value)
	{
		if (!json_equal(value, json_object_get(got, key))) {
			(void)json_dumpf(got, stderr, JSON_INDENT(2));
			fail_msg("%s differs", key);
		}
	}
	json_decref(want);
	json_decref(got);
}

/** A status in which every optional part is there. */
static void add_everything(void)
{
	s.daemon_version = cn_status_add_str(&s, "V");
	s.memory = cn_status_add_str(&s, "much");
	s.ring_rep = 10;
	s.ring_seq = 20;
	s.members.id[s.members.n++] = 77;
	add_node(3, "clara", false);
	s.node[0].link[1] =
		(struct cn_status_link){CN_STATUS_LINK_SILENT, cn_status_add_str(&s, "fe80::1")};
	s.safe_delivery = 0;
	s.quorum = CN_STATUS_QUORUM_NO;
	s.votes = 2;
	s.expected_votes = 5;
	s.quorum_votes = 3;
	s.change = (struct cn_status_change){.at_ns = CN_SEC(496),
		.cause = CN_CAUSE_TOKEN_LOST,
		.node = 9,
		.joined = {2, {2, 77}},
		.left = {1, {3}}};
	s.one_way[s.n_one_way++] = (struct cn_status_one_way){
		.receiver = 2, .sender = 1, .times = 3, .last_ns = CN_SEC(471)};
	s.sync_service = cn_status_add_str(&s, "cpg");
	s.sync_waits_for = (struct cn_status_ids){2, {2, 77}};
	add_recent(CN_STATUS_ERROR_DROPPED, 4, "packets: of another protocol");
	s.n_write_errors = 1;
	s.write_error[0] = (struct cn_status_write_error){.error = 5,
		.path = cn_status_add_str(&s, "/state/a"),
		.cause = cn_status_add_str(&s, "Input/output error")};
	s.window_bound = CN_STATUS_BOUND_OFFER;
	s.window_size = 512;
	s.max_messages = 256;
	s.rx_capacity = 900;
	s.slow_node = 2;
	s.n_clients = 3;
	s.delivery_fill = 12;
	s.submit_fill = 34;
	s.client_backlog = 5000;
	s.engine[s.n_engines++] = (struct cn_status_engine){
		2, 1, 1, cn_status_add_str(&s, "cpg"), cn_status_add_str(&s, "1 groups")};
	s.engine[s.n_engines++] = (struct cn_status_engine){
		.service = 6, .is_configured = 1, .name = cn_status_add_str(&s, "mon")};
	s.engine[s.n_engines++] =
		(struct cn_status_engine){.service = 7, .name = cn_status_add_str(&s, "wd")};
}

static void text__everything__the_lines_of_0_1_0(void **state)
{
	(void)state;
	add_everything();
	assert_string_equal(text(),
		"version: V\nnode: 1\ninterface: up\nstate: OPERATIONAL\nring: a.14\nmembers: 3\n"
		"member: 1 anna (local)\nmember: 2 berta\nmember: 77 not in the node list\n"
		"safe delivery (runtime.coronet.safe): 0\n"
		"no safe delivery: not every member supports it, so SAFE is delivered as AGREED\n"
		"written: 0.3 s ago\nquorum: no\n"
		"link: 0 of this node at 10.0.0.1: up\n"
		"link: 1 of this node at fe80::1: silent\n"
		"link: 0 to node 2 at 10.0.0.2: in the ring\n"
		"link: 0 to node 3 at 10.0.0.3: not in the ring\n"
		"change: 4 s ago: token lost, node 9; joined: 2 77; left: 3\n"
		"missing: 3 clara\n"
		"unheard: node 2 does not hear node 1, seen 3 times, 29 s ago\n"
		"synchronisation: cpg waits for node 2, 77\n"
		"recent: dropped 4 packets: of another protocol\n"
		"unwritable: /state/a: Input/output error\n"
		"window: 512 frames per rotation, 256 per node; limited by this node's maximum\n"
		"receive buffer: 900 frames\nmemory: much\nclients: 3\n"
		"fullest delivery queue (%): 12\nfullest submit queue (%): 34\n"
		"engine: cpg (service 2, data plane): 1 groups\n"
		"engine: mon (service 6, control plane)\n"
		"engine: wd (service 7, control plane) is not configured\n");
}

static void json__everything__the_keys_of_0_1_0(void **state)
{
	(void)state;
	add_everything();
	expect_json(
		"'version': 'V', 'node': 1, 'interface': 'up', 'state': 'OPERATIONAL',"
		"'ring': 'a.14', 'members': 3, 'safe_delivery': 0, 'written_at_ms': 500000,"
		"'no_safe_delivery': 'not every member can, so SAFE is agreed', 'quorum': 'no',"
		"'change': '4 s ago: token lost, node 9; joined: 2 77; left: 3',"
		"'synchronisation': 'cpg waits for node 2, 77', 'receive_buffer': '900 frames',"
		"'window': '512 frames a rotation, 256 a visit; bounded by what this node offers "
		"at most', 'memory': 'much', 'clients': 3,"
		"'fullest_ring_to_a_client': 12, 'fullest_ring_from_a_client': 34,"
		"'member': [{'node': 1, 'name': 'anna', 'local': true},"
		" {'node': 2, 'name': 'berta', 'local': false},"
		" {'node': 77, 'name': 'not in the node list', 'local': false}],"
		"'link': ["
		" {'link': 0, 'address': '10.0.0.1', 'state': 'up', 'up': true, 'local': true},"
		" {'link': 1, 'address': 'fe80::1', 'state': 'silent', 'up': false, 'local': true},"
		" {'link': 0, 'node': 2, 'address': '10.0.0.2', 'state': 'in the ring',"
		"  'up': true, 'local': false},"
		" {'link': 0, 'node': 3, 'address': '10.0.0.3', 'state': 'not in the ring',"
		"  'up': false, 'local': false}],"
		"'missing': [{'node': 3, 'name': 'clara'}],"
		"'unheard': [{'node': 2, 'unheard': 1, 'times': 3, 'seconds_ago': 29}],"
		"'recent': [{'kind': 'dropped', 'counter': 'some.counter', 'count': 4,"
		" 'text': 'packets: of another protocol'}],"
		"'unwritable': [{'path': '/state/a', 'errno': 5, 'text': 'Input/output error'}],"
		"'engine': ["
		" {'name': 'cpg', 'service': 2, 'plane': 'data', 'state': '1 groups',"
		"  'configured': true},"
		" {'name': 'mon', 'service': 6, 'plane': 'control', 'state': '', 'configured': "
		"true},"
		" {'name': 'wd', 'service': 7, 'plane': 'control', 'configured': false}]");
}

static void json__everything__typed_keys(void **state)
{
	(void)state;
	add_everything();
	expect_json("'interface_up': true, 'operational': true, 'ring_rep': 10, 'ring_seq': 20,"
		    "'quorate': false, 'votes': 2, 'expected_votes': 5, 'quorum_votes': 3,"
		    "'last_change': {'seconds_ago': 4, 'cause': 2, 'node': 9, 'joined': [2, 77],"
		    " 'left': [3], 'failed': []}, 'sync_waits_for': [2, 77], 'slow_node': 2,"
		    "'window_size': 512, 'max_messages': 256, 'window_bound': 'local_maximum',"
		    "'receive_buffer_frames': 900, 'client_backlog_bytes': 5000");
}

static void text_and_json__slow_readers__named(void **state)
{
	(void)state;
	s.n_slow_readers = 1;
	s.n_slow_readers_omitted = 2;
	s.slow_reader[0] = (struct cn_status_slow_reader){3, 4711, cn_status_add_str(&s, "locks")};
	expect_json("'slow_readers': [{'node': 3, 'pid': 4711, 'group': 'locks'}],"
		    "'slow_readers_omitted': 2");
	assert_non_null(strstr(text(), "\nslow reader: process 4711 on node 3, group locks\n"
				       "slow reader: 2 more\n"));
}

static void text_and_json__gcm__nodes_by_state(void **state)
{
	(void)state;
	assert_null(strstr(text(), "AES-GCM"));
	add_node(3, "clara", true);
	s.wants_gcm = 1;
	s.gcm[1] = CN_STATUS_GCM_ACTIVE;
	s.gcm[2] = CN_STATUS_GCM_DECLINED;
	expect_json("'gcm': {'wanted': true, 'active': [2], 'pending': [], 'declined': [3],"
		    "'corosync': [], 'no_cipher': []}");
	assert_non_null(strstr(text(), "\nAES-GCM: node 2: in effect\n"
				       "AES-GCM: node 3: not set there\n"));
}

static void json__nothing_known__null_and_empty_lists(void **state)
{
	json_t *doc = cn_status_json(&s, CN_DETAIL_ALL);

	(void)state;
	assert_null(json_object_get(doc, "change"));
	assert_null(json_object_get(doc, "synchronisation"));
	assert_null(json_object_get(doc, "no_safe_delivery"));
	json_decref(doc);
	s.quorum = CN_STATUS_QUORUM_UNCOUNTED;
	expect_json("'quorum': 'yes, nobody counts votes', 'quorate': true, 'votes': null,"
		    "'window': 'being agreed on', 'window_size': null, 'window_bound': 'pending',"
		    "'last_change': null, 'slow_node': null, 'sync_waits_for': [], 'missing': [],"
		    "'unheard': [], 'recent': [], 'unwritable': [], 'engine': []");
}

/** Another process writes the page, so a name there may be unfiltered. */
static void add_raw_node(uint32_t id, const char *name)
{
	add_node(id, name, false);
	memcpy(s.strings + s.node[s.n_nodes - 1].name.offset, name, strlen(name));
}

static void json__names_that_are_not_utf8__those_bytes_as_latin1(void **state)
{
	(void)state;
	add_raw_node(3, "\xe2\x82\xac \xe9t\xe9 \"\\\x01");
	add_raw_node(4, "\xed\xa0\x80"); /* a surrogate */
	add_raw_node(5, "\xe0\x80\xaf"); /* overlong */
	add_raw_node(6, "\xf0\x9f\x98\x80\xf0\x9f");
	expect_json("'missing': [{'node': 3, 'name': '\\u20ac \\u00e9t\\u00e9 \\'\\\\\\u0001'},"
		    "{'node': 4, 'name': '\\u00ed\\u00a0\\u0080'},"
		    "{'node': 5, 'name': '\\u00e0\\u0080\\u00af'},"
		    "{'node': 6, 'name': '\\ud83d\\ude00\\u00f0\\u009f'}]");
}

static void text__largest_lists__nothing_is_cut_silently(void **state)
{
	(void)state;
	s.change = (struct cn_status_change){.at_ns = 1, .cause = CN_CAUSE_JOIN_RECOVERY};
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		s.change.joined.id[s.change.joined.n++] = 4000000000u + i;
		s.change.left.id[s.change.left.n++] = 4100000000u + i;
		s.sync_waits_for.id[s.sync_waits_for.n++] = i + 1;
	}
	s.n_strings_omitted = 5;
	assert_non_null(strstr(text(), " 4000000383; left: 4100000000 "));
	assert_non_null(strstr(output, " 4100000383\n"));
	assert_non_null(strstr(output, "node 1, 2, 3, 4, 5, 6, 7, 8 and 376 more\n"));
	assert_non_null(strstr(output, "\nomitted: 5 names and addresses"));
	expect_json("'strings_omitted': 5");
}

static void print_gauge(void *out, const char *name, uint64_t value)
{
	(void)fprintf(out, "%s=%" PRIu64 " ", name, value);
}

static const char *metrics(void)
{
	FILE *out = capture();

	cn_status_metrics(&s, s.written_ns + CN_SEC(7), print_gauge, out);
	assert_int_equal(fclose(out), 0);
	return output;
}

static void metrics__with_and_without_votes__gauges(void **state)
{
	(void)state;
	assert_string_equal(metrics(),
		"status.age_seconds=7 status.operational=1 "
		"status.missing_nodes=0 status.quorate=1 status.unwritable_files=0 ");
	add_everything();
	s.state = CN_STATE_GATHER;
	assert_string_equal(metrics(),
		"status.age_seconds=7 status.operational=0 status.missing_nodes=1 status.quorate=0 "
		"status.unwritable_files=1 "
		"status.votes=2 status.expected_votes=5 status.quorum_votes=3 ");
}

static void text__rdma_multicast_fails__at_the_local_link(void **state)
{
	(void)state;
	s.fallback[0].n_nodes = 1;
	assert_non_null(strstr(text(),
		"link: 0 of this node at 10.0.0.1: up, multicast does not reach 1 of the nodes\n"
		"link: 0 to node 2 at 10.0.0.2: in the ring\n"));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup_healthy)
	const struct CMUnitTest tests[] = {
		CASE(text__everything__the_lines_of_0_1_0),
		CASE(text__rdma_multicast_fails__at_the_local_link),
		CASE(json__everything__the_keys_of_0_1_0),
		CASE(json__everything__typed_keys),
		CASE(text_and_json__slow_readers__named),
		CASE(text_and_json__gcm__nodes_by_state),
		CASE(json__nothing_known__null_and_empty_lists),
		CASE(json__names_that_are_not_utf8__those_bytes_as_latin1),
		CASE(text__largest_lists__nothing_is_cut_silently),
		CASE(metrics__with_and_without_votes__gauges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
