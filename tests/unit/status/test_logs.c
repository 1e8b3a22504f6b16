/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log lines about membership and about dropped packets, captured in a buffer.
 */
#include "controlplane/status/detector_log.h"
#include "controlplane/status/drop_log.h"
#include "controlplane/status/membership_log.h"

#include "controlplane/log/log.h"
#include "dataplane/core/stats.h"
#include "tests/unit/status/snapshot_fixture.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static char lines[4096];
static struct cn_stats_page page;
static struct cn_memb_stats memb;

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	size_t at = strlen(lines);
	va_list ap;

	(void)subsys;
	if (priority == LOG_DEBUG) {
		return;
	}
	va_start(ap, fmt);
	(void)vsnprintf(lines + at, sizeof lines - at - 1, fmt, ap);
	va_end(ap);
	(void)strcat(lines, "\n");
}

static int setup(void **state)
{
	(void)state;
	lines[0] = '\0';
	memset(&page, 0, sizeof page);
	memset(&memb, 0, sizeof memb);
	cn_stats_init(&page);
	return 0;
}

static void log_ring__changes__who_came_and_went(void **state)
{
	static struct cn_install in = {.trans = {.n_left = 1, .left = {9}},
		.regular = {.ring = {.rep = 2, .seq = 0x20}, .n_joined = 2, .joined = {3, 4}}};

	(void)state;
	cn_membership_log_ring(&in);
	assert_string_equal(lines, "A new membership (2.20) was formed. Members joined: 3 4 "
				   "Members left: 9\n");
	lines[0] = '\0';
	in.trans.n_left = 0;
	in.regular.n_joined = CN_NODES_MAX; /* more than a line takes: cut */
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		in.regular.joined[i] = 4000000000u + i;
	}
	cn_membership_log_ring(&in);
	assert_true(strlen(lines) < 1200);
}

static void log_state__ring_ends__says_why(void **state)
{
	(void)state;
	cn_membership_log_state(&(struct cn_memb_trace){.from = CN_STATE_OPERATIONAL,
		.state = CN_STATE_GATHER,
		.cause = CN_CAUSE_TOKEN_LOST});
	cn_membership_log_state(&(struct cn_memb_trace){
		.from = CN_STATE_GATHER, .state = CN_STATE_COMMIT, .cause = CN_CAUSE_CONSENSUS});
	cn_membership_log_state(&(struct cn_memb_trace){.from = CN_STATE_OPERATIONAL,
		.state = CN_STATE_GATHER,
		.cause = CN_CAUSE_JOIN_OPERATIONAL,
		.a = 5});
	assert_string_equal(lines, "Re-forming the ring (token lost).\n"
				   "A processor failed, forming new configuration.\n"
				   "Re-forming the ring (JOIN from a member, node 5).\n");
}

static void log_state__disk_is_late__told_as_gathering_begins(void **state)
{
	(void)state;
	cn_membership_log_state(&(struct cn_memb_trace){
		.from = CN_STATE_RECOVERY, .state = CN_STATE_GATHER, .cause = CN_CAUSE_DISK_LATE});
	cn_membership_log_state(&(struct cn_memb_trace){
		.from = CN_STATE_GATHER, .state = CN_STATE_GATHER, .cause = CN_CAUSE_DISK_DONE});
	assert_string_equal(lines, "Writing the ring id is slow: this node cannot join a ring "
				   "until it is on disk. Check the disk of system.state_dir.\n");
}

static void log_status__a_ring__one_line(void **state)
{
	static const struct cn_status status = {.node_id = 2,
		.interface_up = 1,
		.state = CN_STATE_OPERATIONAL,
		.ring_rep = 1,
		.ring_seq = 20,
		.window_size = 50,
		.n_clients = 3,
		.members = {2, {1, 2}}};

	(void)state;
	cn_membership_log_status(&status);
	assert_string_equal(lines,
		"State: node 2, interface up, OPERATIONAL, ring 1.14, no quorum, "
		"window 50, 3 clients, 2 members: 1 2\n");
}

static void set(const char *name, uint64_t value)
{
	for (uint32_t i = 0; i < page.n; i++) {
		if (strcmp(page.stat[i].name, name) == 0) {
			page.stat[i].value = value;
			return;
		}
	}
	fail();
}

static void drop_log__wrong_packets__by_cause_once_a_minute(void **state)
{
	struct cn_drop_log d = {0};

	(void)state;
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(1)), 0);
	set("srp.rx_drop_magic", 5);
	set("srp.rx_drop_dup", 1000); /* the ordinary course of a ring */
	set("transport.rx_drop_source", 2);
	memb.verdict[CN_DROP_MAGIC] = 2;
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(2)), 2);
	assert_string_equal(lines,
		"7 packets were dropped: not a Totem message of this protocol.\n"
		"2 packets were dropped: sent from an address that is not configured.\n");
	lines[0] = '\0';
	set("srp.rx_drop_magic", 8);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(61)), 0);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(62)), 1);
	assert_string_equal(
		lines, "3 packets were dropped: not a Totem message of this protocol.\n");
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(200)), 0);
}

static void drop_log__token_late__told_once_a_minute(void **state)
{
	struct cn_drop_log d = {0};

	(void)state;
	set("srp.token_late", 3);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(1)), 1);
	assert_string_equal(lines, "The token was late 3 times (totem.token_warning): a node or "
				   "the network stalled. Run coronet diagnose.\n");
	set("srp.token_late", 4);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(60)), 0);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(61)), 1);
}

/** A page as it is with two ports of DPDK. */
static void drop_log__address_claimed__told_once_a_minute(void **state)
{
	struct cn_drop_log d = {0};

	(void)state;
	(void)cn_stats_page_add(&page, "dpdk.0.", "arp_claimed");
	(void)cn_stats_page_add(&page, "dpdk.1.", "arp_claimed");
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(1)), 0);
	set("dpdk.0.arp_claimed", 2);
	set("dpdk.1.arp_claimed", 1);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(2)), 1);
	assert_string_equal(lines, "Duplicate IP address: another host claimed this node's address "
				   "3 times. Change the address of one of them.\n");
	set("dpdk.0.arp_claimed", 3);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(61)), 0);
	assert_int_equal(cn_drop_log_poll(&d, &page, &memb, CN_SEC(62)), 1);
}

static void log_change__nodes_left__why_each(void **state)
{
	static const struct cn_status_change change = {.left = {4, {2, 3, 4, 5}}};
	struct cn_detector_log log = {0};

	(void)state;
	sound_cluster(6, 1);
	lose(2, CN_END_STOPPED);
	lose(3, CN_END_DIED);
	lose(4, CN_END_NONE);
	cut(5, 6);
	cn_detector_log_change(&log, &snap, &change);
	assert_string_equal(lines,
		"Node 2 left the ring: its daemon was stopped.\n"
		"Node 3 left the ring: its daemon crashed or was killed. See its log.\n"
		"Node 4 left the ring: no heartbeat within 3000 ms. Check its host, and "
		"the network from there to this node.\n"
		"Node 5 left the ring: it is running, but node 6 does not hear node 5. Check the "
		"network "
		"and the firewalls in that direction.\n");
	lines[0] = '\0';
	snap.paused_at = snap.at;
	node_of(1)->head.paused_ms = 4000;
	cn_detector_log_change(&log, &snap, &change);
	assert_string_equal(lines,
		"This node was not scheduled for 4000 ms, so its ring has ended. Find what "
		"stalled the host (swap, a snapshot, a migration), or raise totem.token.\n");
}

static void log_faults__lasting_or_too_many__once_and_counted(void **state)
{
	static const struct cn_status_change change = {
		.cause = CN_CAUSE_DETECTOR, .joined = {1, {2}}};
	static struct cn_status s = {.node_id = 1, .n_peers = 2, .peer = {{.id = 1}, {.id = 2}}};
	struct cn_detector_log log = {0};

	(void)state;
	sound_cluster(2, 1);
	s.traffic = cn_status_add_str(&s, "RDMA");
	s.group[0] = cn_status_add_str(&s, "a key");
	s.path[1].fault = CN_STATUS_FAULT_UNHEARD;
	s.peer[1].differs = 1;
	cn_detector_log_faults(&log, &s);
	cn_detector_log_faults(&log, &s);
	assert_string_equal(lines,
		"The path from node 2 to node 1 is broken, although both are running. Check that "
		"the "
		"network and the firewalls pass RDMA.\n"
		"The configuration of node 2 differs from this node's in a key. Give all nodes the "
		"same file.\n");
	for (uint32_t i = 0; i < CN_DETECTOR_LOG_LINES; i++) {
		cn_detector_log_change(&log, &snap, &change);
	}
	assert_non_null(strstr(lines, "Node 2 joined the ring: all members hear each other.\n"));
	lines[0] = '\0';
	s.written_ns = CN_DETECTOR_LOG_PERIOD;
	cn_detector_log_faults(&log, &s);
	assert_string_equal(lines, "2 more lines about nodes and paths were omitted in the last "
				   "minute. Run coronet diagnose.\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(log_ring__changes__who_came_and_went, setup),
		cmocka_unit_test_setup(log_change__nodes_left__why_each, setup),
		cmocka_unit_test_setup(log_faults__lasting_or_too_many__once_and_counted, setup),
		cmocka_unit_test_setup(log_state__ring_ends__says_why, setup),
		cmocka_unit_test_setup(log_state__disk_is_late__told_as_gathering_begins, setup),
		cmocka_unit_test_setup(log_status__a_ring__one_line, setup),
		cmocka_unit_test_setup(drop_log__wrong_packets__by_cause_once_a_minute, setup),
		cmocka_unit_test_setup(drop_log__token_late__told_once_a_minute, setup),
		cmocka_unit_test_setup(drop_log__address_claimed__told_once_a_minute, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
