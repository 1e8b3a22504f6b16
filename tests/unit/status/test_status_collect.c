/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's state in, a struct cn_status out. The loader is a fake with three engines.
 */
#include "controlplane/status/status_collect.h"
#include "tests/unit/status/snapshot_fixture.h"

#include "controlplane/cmap/cmap_store.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NOW CN_SEC(1000)

static size_t two_lines(void *e, char *buf, size_t cap)
{
	(void)e;
	return (size_t)snprintf(buf, cap, "all is well\nsecond line");
}

static const struct cn_engine_control control = {.status = two_lines};
static const struct cn_engine engines[] = {{.name = "one", .service = 2, .control = &control},
	{.name = "two", .service = 9},
	{.name = "three", .service = 11, .plane = CN_PLANE_CONTROL, .control = &control}};
static const struct cn_loader_engine running[] = {{.engine = &engines[0]}, {.engine = &engines[1]}};

static char address[] = "10.0.0.1";
static char name[] = "berta";
static struct cn_conf_node nodes[CN_NODES_MAX];
static struct cn_conf conf;
static struct cn_quorum quorum;
static struct cn_stats_page counters;
static struct cn_ipc_stats ipc;
static struct cn_hearing hearing;
static struct cn_recent recent;
static struct cn_cmap_store *keys;
static struct cn_status_source src;
static struct cn_status s;
static struct cn_matrix_history history;

uint32_t cn_loader_count(const struct cn_loader *l)
{
	(void)l;
	return CN_ARRAY_LEN(running);
}

const struct cn_loader_engine *cn_loader_get(const struct cn_loader *l, uint32_t idx)
{
	(void)l;
	return &running[idx];
}

const struct cn_engine *cn_loader_idle(const struct cn_loader *l, uint32_t n)
{
	(void)l;
	return n == 0 ? &engines[2] : NULL;
}

/** One more than there is space for. */
uint32_t cn_loader_slow_readers(const struct cn_loader *l, struct cn_slow_reader *ret, uint32_t cap)
{
	(void)l;
	for (uint32_t i = 0; i < cap; i++) {
		ret[i] = (struct cn_slow_reader){.node = 3, .pid = 100 + i, .group = "locks"};
	}
	return cap + 1;
}

const struct cn_quorum *cn_loader_quorum(const struct cn_loader *l)
{
	(void)l;
	return &quorum;
}

static int setup(void **state)
{
	(void)state;
	assert_int_equal(cn_cmap_store_open(&keys), 0);
	memset(&counters, 0, sizeof counters);
	memset(&hearing, 0, sizeof hearing);
	snap.n = 0;
	nodes[0] = (struct cn_conf_node){.nodeid = 1, .ring[0].text = address};
	nodes[1] = (struct cn_conf_node){.nodeid = 2, .name = name, .ring[0].text = address};
	conf = (struct cn_conf){.nodes = nodes, .n_nodes = 2};
	src = (struct cn_status_source){.conf = &conf,
		.keys = cn_cmap_store_map(keys),
		.counters = &counters,
		.ipc = &ipc,
		.hearing = &hearing,
		.recent = &recent,
		.snapshot = &snap,
		.history = &history,
		.version = "V",
		.memory = "much",
		.me = 1,
		.rx_capacity = 900,
		.window_offer = 512,
		.state = CN_STATE_OPERATIONAL,
		.link_up = true,
		.ring = {.rep = 1, .seq = 20},
		.n_members = 3,
		.members = {1, 2, 77},
		.limits = {.window_size = 450, .max_messages = 225, .features = CN_FEATURE_SAFE},
		.n_clients = 3,
		.delivery_fill = 12,
		.submit_fill = 34};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_cmap_store_close(keys);
	return 0;
}

static const struct cn_status *collect(void)
{
	cn_status_collect(&src, NOW, &s);
	assert_null(cn_status_check(&s));
	return &s;
}

static void set_counter(const char *counter, uint64_t value)
{
	cn_stats_page_set(&counters, cn_stats_page_add(&counters, "", counter), &value, 1);
}

static void collect__a_ring__its_values(void **state)
{
	(void)state;
	ipc.backlog = 5000;
	collect();
	assert_string_equal(cn_status_str(&s, s.daemon_version), "V");
	assert_string_equal(cn_status_str(&s, s.memory), "much");
	assert_true(s.written_ns == NOW && s.node_id == 1 && s.interface_up && s.safe_delivery);
	assert_true(s.state == CN_STATE_OPERATIONAL && s.ring_rep == 1 && s.ring_seq == 20);
	assert_true(s.members.n == 3 && s.members.id[2] == 77);
	assert_true(s.window_size == 450 && s.max_messages == 225 && s.rx_capacity == 900);
	assert_true(s.n_clients == 3 && s.delivery_fill == 12 && s.submit_fill == 34);
	assert_int_equal(s.client_backlog, 5000);
	assert_true(
		s.n_slow_readers == CN_STATUS_SLOW_READERS_CAP && s.n_slow_readers_omitted == 1);
	assert_true(s.slow_reader[1].node == 3 && s.slow_reader[1].pid == 101);
	assert_string_equal(cn_status_str(&s, s.slow_reader[1].group), "locks");
	assert_int_equal(s.n_nodes, 2);
	assert_string_equal(cn_status_str(&s, s.node[0].name), address);
	assert_string_equal(cn_status_str(&s, s.node[1].name), name);
	assert_true(s.change.at_ns == 0 && s.n_one_way == 0 && s.sync_waits_for.n == 0);
}

static void collect__engines__first_line_of_those_that_run(void **state)
{
	(void)state;
	assert_int_equal(collect()->n_engines, 3);
	assert_string_equal(cn_status_str(&s, s.engine[0].state), "all is well");
	assert_true(s.engine[1].service == 9 && s.engine[1].on_data_plane);
	assert_true(s.engine[1].is_configured);
	assert_string_equal(cn_status_str(&s, s.engine[2].name), "three");
	assert_string_equal(cn_status_str(&s, s.engine[2].state), "");
	assert_true(!s.engine[2].is_configured && !s.engine[2].on_data_plane);
}

static void collect__window__what_bounds_it(void **state)
{
	(void)state;
	assert_int_equal(collect()->window_bound, CN_STATUS_BOUND_BUFFER);
	src.limits.window_size = 512;
	assert_int_equal(collect()->window_bound, CN_STATUS_BOUND_OFFER);
	src.limits.features = 0;
	assert_int_equal(collect()->window_bound, CN_STATUS_BOUND_COROSYNC);
	assert_false(s.safe_delivery);
	conf.totem.window_size = 50;
	assert_int_equal(collect()->window_bound, CN_STATUS_BOUND_CONFIG);
	src.limits.window_size = 0;
	assert_int_equal(collect()->window_bound, CN_STATUS_BOUND_PENDING);
}

static void collect__quorum__only_once_the_provider_has_decided(void **state)
{
	(void)state;
	assert_int_equal(collect()->quorum, CN_STATUS_QUORUM_UNCOUNTED);
	src.counts_votes = true;
	quorum.quorate = true;
	assert_int_equal(collect()->quorum, CN_STATUS_QUORUM_NO);
	quorum.view.n_members = 3;
	assert_int_equal(collect()->quorum, CN_STATUS_QUORUM_YES);
	quorum.quorate = false;
	assert_int_equal(cn_map_set_u32(src.keys, "runtime.coronet.votes.total", 2), 0);
	assert_int_equal(cn_map_set_u32(src.keys, "runtime.coronet.votes.expected", 5), 0);
	assert_int_equal(cn_map_set_u32(src.keys, "runtime.coronet.votes.quorum", 3), 0);
	assert_int_equal(collect()->quorum, CN_STATUS_QUORUM_NO);
	assert_true(s.votes == 2 && s.expected_votes == 5 && s.quorum_votes == 3);
}

static void collect__interface_down__own_link_down_and_peer_missing(void **state)
{
	(void)state;
	src.link_up = false;
	src.n_members = 1;
	assert_int_equal(collect()->node[0].link[0].state, CN_STATUS_LINK_DOWN);
	assert_int_equal(s.node[0].link[1].state, CN_STATUS_LINK_NONE);
	assert_int_equal(s.node[1].link[0].state, CN_STATUS_LINK_NO_PEER);
	assert_true(!s.interface_up && s.node[0].is_member && !s.node[1].is_member);
}

static void collect__second_port_fails__only_its_links(void **state)
{
	(void)state;
	nodes[0].ring[1].text = nodes[1].ring[1].text = address;
	set_counter("dpdk.1.link_silent", 1);
	assert_int_equal(collect()->node[0].link[1].state, CN_STATUS_LINK_SILENT);
	assert_int_equal(s.node[1].link[1].state, CN_STATUS_LINK_SILENT);
	set_counter("dpdk.1.link_up", 0);
	assert_int_equal(collect()->node[0].link[1].state, CN_STATUS_LINK_DOWN);
	assert_int_equal(s.node[1].link[1].state, CN_STATUS_LINK_DOWN);
	assert_int_equal(s.node[1].link[0].state, CN_STATUS_LINK_UP);
}

static void collect__faults__only_current_ones(void **state)
{
	(void)state;
	hearing.pair[0] = (struct cn_hearing_pair){.deaf = 9, .mute = 8, .times = 1};
	hearing.pair[1] = (struct cn_hearing_pair){
		.deaf = 2, .mute = 1, .times = 3, .at = NOW - CN_HEARING_FORGET};
	src.sync_service = "cpg";
	src.sync_waits_for = (struct cn_status_ids){1, {2}};
	set_counter("srp.aru_node", 7);
	set_counter("srp.late_behind", 4);
	assert_int_equal(collect()->n_one_way, 1);
	assert_true(s.one_way[0].receiver == 2 && s.one_way[0].sender == 1);
	assert_int_equal(s.one_way[0].times, 3);
	assert_true(s.sync_waits_for.n == 1 && s.sync_waits_for.id[0] == 2);
	assert_string_equal(cn_status_str(&s, s.sync_service), "cpg");
	assert_true(s.late_behind == 4 && s.slow_node == 0); /* the data plane has no ring */
	set_counter("ring.window_size", 50);
	assert_int_equal(collect()->slow_node, 7);
}

static void collect_ring__several_causes__the_first_with_who_came_and_went(void **state)
{
	static const struct cn_install in = {
		.trans = {.n_left = 1, .left = {9}}, .regular = {.n_joined = 2, .joined = {3, 4}}};

	(void)state;
	cn_status_collect_cause(&src, &(struct cn_memb_trace){.from = CN_STATE_OPERATIONAL,
					      .state = CN_STATE_GATHER,
					      .cause = CN_CAUSE_SUSPECT,
					      .a = 9});
	cn_status_collect_cause(&src, &(struct cn_memb_trace){.from = CN_STATE_GATHER,
					      .state = CN_STATE_GATHER,
					      .cause = CN_CAUSE_JOIN,
					      .a = 3});
	src.sync_waits_for.n = 1;
	cn_status_collect_ring(&src, &in, CN_SEC(1));
	assert_int_equal(collect()->change.at_ns, CN_SEC(1));
	assert_true(s.change.cause == CN_CAUSE_SUSPECT && s.change.node == 9);
	assert_true(s.change.joined.n == 2 && s.change.joined.id[1] == 4);
	assert_true(s.change.left.n == 1 && s.change.left.id[0] == 9);
	assert_true(s.sync_waits_for.n == 0 && s.window_bound == CN_STATUS_BOUND_PENDING);
}

static void collect__largest_cluster__whole_or_the_omission_is_counted(void **state)
{
	static char longest_dns_name[254];
	const struct cn_status_node *last = &s.node[CN_NODES_MAX - 1];

	(void)state;
	memset(longest_dns_name, 'n', sizeof longest_dns_name - 1);
	conf.n_nodes = CN_NODES_MAX;
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		nodes[i] = (struct cn_conf_node){.nodeid = i + 1,
			.name = longest_dns_name,
			.ring[0].text = longest_dns_name};
	}
	assert_int_equal(collect()->n_strings_omitted, 0);
	assert_string_equal(cn_status_str(&s, last->link[0].address), longest_dns_name);
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		nodes[i].ring[1].text = longest_dns_name;
	}
	assert_int_not_equal(collect()->n_strings_omitted, 0);
	assert_true(s.n_nodes == CN_NODES_MAX && last->id == CN_NODES_MAX);
	assert_string_equal(cn_status_str(&s, last->name), "?");
}

static void is_failure__by_what_ended_the_ring__not_a_stop_or_a_join(void **state)
{
	(void)state;
	src.n_members = 2;
	src.members[0] = 1;
	src.members[1] = 2;
	sound_cluster(3, 1);
	assert_false(cn_status_collect_is_failure(&src));
	lose(2, CN_END_STOPPED);
	assert_false(cn_status_collect_is_failure(&src));
	lose(2, CN_END_NONE);
	assert_true(cn_status_collect_is_failure(&src));
	sound_cluster(3, 1);
	node_of(2)->end = CN_END_DIED; /* and it is back already */
	assert_true(cn_status_collect_is_failure(&src));
	sound_cluster(3, 1);
	snap.paused_at = src.change.at_ns + 1;
	assert_true(cn_status_collect_is_failure(&src));
}

static void collect_ring__members_left__failed_unless_they_said_so(void **state)
{
	static struct cn_install in = {.trans = {.n_left = 3, .left = {2, 3, 4}}};

	(void)state;
	sound_cluster(4, 1);
	lose(2, CN_END_STOPPED);
	lose(3, CN_END_DIED);
	cn_hearing_leave(&hearing, 4);
	cn_status_collect_ring(&src, &in, CN_SEC(1));
	assert_int_equal(src.failed.n, 1);
	assert_int_equal(src.failed.id[0], 3);
}

static void collect_ring__more_changes_than_fit__the_newest_are_remembered(void **state)
{
	static struct cn_install in = {.trans = {.n_left = 40, .left = {2, 3}}};
	const uint64_t n = CN_STATUS_HISTORY_CAP + 2;
	const struct cn_status_history *h = &s.history;

	(void)state;
	for (uint64_t i = 0; i < n; i++) {
		in.regular.ring.seq = i;
		src.forming_ns = CN_SEC(i);
		cn_status_collect_ring(&src, &in, CN_SEC(i) + CN_MS(3));
	}
	assert_int_equal(collect()->history.n_changes, n);
	assert_true(h->change[1].ring_seq == n - 1 && h->change[2].ring_seq == 2);
	assert_int_equal(h->change[1].formation_ns, CN_MS(3));
	assert_true(h->change[1].left.n == 40 && h->change[1].left.id[1] == 3);
	assert_int_equal(h->formation.sum_ns, n * CN_MS(3));
}

/** A counter that may exist already. */
static void change_counter(const char *counter, uint64_t value)
{
	for (uint32_t i = 0; i < counters.n; i++) {
		if (strcmp(counters.stat[i].name, counter) == 0) {
			cn_stats_page_set(&counters, i, &value, 1);
			return;
		}
	}
	set_counter(counter, value);
}

/** Two RDMA links that are up, and a standby whose multicast does not reach the other node. */
static void use_standby_without_multicast(void)
{
	conf.totem.transport = CN_CONF_RDMA;
	conf.link[1].has_addresses = true;
	nodes[0].ring[1].text = nodes[1].ring[1].text = address;
	set_counter("rdma.link_up", 1);
	set_counter("rdma.link1.link_up", 1);
	set_counter("rdma.link1.ethernet", 1);
	set_counter("rdma.link1.group", 1);
	set_counter("rdma.link1.connected", 1);
	set_counter("rdma.link1.group_fallbacks", 1);
}

/** @return the standby's fallbacks in a status that is written so much later than the last */
static uint32_t fallbacks_after(cn_ns time)
{
	cn_status_collect(&src, s.written_ns + time, &s);
	assert_int_equal(s.fallback[0].n_nodes, 0);
	return s.fallback[1].n_nodes;
}

static void collect__rdma_fallback__only_while_it_lasts(void **state)
{
	(void)state;
	use_standby_without_multicast();
	assert_int_equal(collect()->fallback[1].n_nodes, 0);
	assert_int_equal(fallbacks_after(CN_STATUS_FALLBACK_LASTING - 1), 0);
	assert_int_equal(fallbacks_after(1), 1);
	assert_true(s.fallback[1].is_joined && s.fallback[1].is_ethernet);
	change_counter("rdma.link1.group_fallbacks", 0);
	assert_int_equal(fallbacks_after(1), 0);
	change_counter("rdma.link1.group_fallbacks", 1);
	assert_int_equal(fallbacks_after(CN_STATUS_FALLBACK_LASTING), 0);
}

static void collect__rdma_fallback_while_nodes_connect__none(void **state)
{
	(void)state;
	use_standby_without_multicast();
	collect();
	for (uint32_t n = 2; n < 5; n++) {
		change_counter("rdma.link1.connected", n);
		assert_int_equal(fallbacks_after(CN_STATUS_FALLBACK_LASTING - 1), 0);
	}
}

static void collect__rdma_data_by_connections__no_fallback(void **state)
{
	(void)state;
	use_standby_without_multicast();
	change_counter("rdma.link1.group", 0);
	change_counter("rdma.link1.group_fallbacks", 0);
	collect();
	assert_int_equal(fallbacks_after(CN_STATUS_FALLBACK_LASTING), 0);
}

static void collect__rdma_fallback_on_a_link_that_is_down__none(void **state)
{
	static struct cn_links_report links = {.n = 1, .row = {{.node = 2, .link = 1}}};

	(void)state;
	use_standby_without_multicast();
	src.links = &links;
	collect();
	assert_int_equal(fallbacks_after(CN_STATUS_FALLBACK_LASTING), 0);
	src.links = NULL;
	change_counter("rdma.link1.link_up", 0);
	collect();
	assert_int_equal(fallbacks_after(CN_STATUS_FALLBACK_LASTING), 0);
}

static void collect__narrow_rdma_path__mtu_with_the_headers_of_roce(void **state)
{
	(void)state;
	conf.totem.transport = CN_CONF_RDMA;
	sound_cluster(2, 1);
	says(1, 2)->mtu = 1444;
	assert_int_equal(collect()->path[2].mtu, 1500);
	conf.link[0].bind.sa.sa_family = AF_INET6;
	assert_int_equal(collect()->path[2].mtu, 1520);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(collect__a_ring__its_values),
		CASE(collect__engines__first_line_of_those_that_run),
		CASE(collect__window__what_bounds_it),
		CASE(collect__quorum__only_once_the_provider_has_decided),
		CASE(collect__interface_down__own_link_down_and_peer_missing),
		CASE(collect__second_port_fails__only_its_links),
		CASE(collect__rdma_fallback__only_while_it_lasts),
		CASE(collect__rdma_fallback_while_nodes_connect__none),
		CASE(collect__rdma_data_by_connections__no_fallback),
		CASE(collect__rdma_fallback_on_a_link_that_is_down__none),
		CASE(collect__narrow_rdma_path__mtu_with_the_headers_of_roce),
		CASE(collect__faults__only_current_ones),
		CASE(collect_ring__several_causes__the_first_with_who_came_and_went),
		CASE(is_failure__by_what_ended_the_ring__not_a_stop_or_a_join),
		CASE(collect_ring__members_left__failed_unless_they_said_so),
		CASE(collect_ring__more_changes_than_fit__the_newest_are_remembered),
		CASE(collect__largest_cluster__whole_or_the_omission_is_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
