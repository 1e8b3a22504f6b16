/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the daemon tells people: log lines go to a notebook here, engines are two of paper.
 */
#include "controlplane/status/report.h"

#include "controlplane/log/log.h"
#include "controlplane/membership/hearing.h"
#include "dataplane/core/stats.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static char lines[4096];
static struct cn_status_text text;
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

static size_t paper_status(void *e, char *buf, size_t cap)
{
	(void)e;
	return (size_t)snprintf(buf, cap, "all is well\nsecond line");
}

static const struct cn_engine_control paper_control = {.status = paper_status};
static const struct cn_engine paper[] = {
	{.name = "one", .service = 2, .control = &paper_control}, {.name = "two", .service = 9}};
static const struct cn_loader_engine loaded[] = {{.engine = &paper[0]}, {.engine = &paper[1]}};

uint32_t cn_loader_count(const struct cn_loader *l)
{
	(void)l;
	return 2;
}

const struct cn_engine *cn_loader_idle(const struct cn_loader *l, uint32_t n)
{
	static const struct cn_engine idle = {
		.name = "three", .service = 11, .plane = CN_PLANE_CONTROL};

	(void)l;
	return n == 0 ? &idle : NULL;
}

const struct cn_loader_engine *cn_loader_get(const struct cn_loader *l, uint32_t idx)
{
	(void)l;
	return &loaded[idx];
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

static char address_of_1[] = "10.0.0.1";
static char name_of_2[] = "berta";
static struct cn_conf_node nodes[2] = {
	{.nodeid = 1, .ring[0].text = address_of_1}, {.nodeid = 2, .name = name_of_2}};
static struct cn_conf conf = {.nodes = nodes, .n_nodes = 2};
static const struct cn_report report = {.conf = &conf,
	.version = "V",
	.memory = "much",
	.me = 1,
	.rx_capacity = 900,
	.window_offer = 512,
	.n_clients = 3,
	.fill_to = 12,
	.state = CN_STATE_OPERATIONAL,
	.link_up = true,
	.ring = {.rep = 1, .seq = 0x14},
	.n_members = 3,
	.members = {1, 2, 77},
	.limits = {.window_size = 450, .max_messages = 225, .features = CN_FEATURE_SAFE}};

static bool says(const char *line)
{
	return memmem(text.text, text.len, line, strlen(line)) != NULL;
}

static void report_status__a_ring__all_of_it(void **state)
{
	(void)state;
	cn_report_status(&report, NULL, &text);
	assert_true(says("version: V\nnode: 1\ninterface: up\nstate: OPERATIONAL\nring: 1.14\n"));
	assert_true(says("members: 3\nmember: 1 10.0.0.1 (local)\nmember: 2 berta\n"
			 "member: 77 not in the node list\n"));
	assert_true(says("safe delivery (runtime.coronet.safe): 1\n"));
	assert_true(says("receive buffer: 900 frames\nmemory: much\nclients: 3\n"
			 "fullest ring to a client (%): 12\nfullest ring from a client (%): 0\n"));
	assert_true(
		says("engine: one (service 2, data plane): all is well\nengine: two (service 9, "
		     "data plane)\n"
		     "engine: three (service 11, control plane) is not configured\n"));
	assert_false(says("second line"));
}

static void report_status__window__value_and_what_bounds_it(void **state)
{
	struct cn_report r = report;

	(void)state;
	cn_report_status(&r, NULL, &text);
	assert_true(says("window: 450 frames a rotation, 225 a visit; bounded by half of the "
			 "smallest receive buffer"));
	r.limits.window_size = 512;
	cn_report_status(&r, NULL, &text);
	assert_true(says("window: 512 frames a rotation, 225 a visit; bounded by what this node"));
	r.limits = (struct cn_limits){.window_size = 50, .max_messages = 17};
	cn_report_status(&r, NULL, &text);
	assert_true(says("window: 50 frames a rotation, 17 a visit; bounded by Corosync's"));
	assert_true(says("safe delivery (runtime.coronet.safe): 0\nno safe delivery: not every"));
	conf.totem.window_size = 50;
	cn_report_status(&r, NULL, &text);
	assert_true(says("bounded by the configuration\n"));
	conf.totem.window_size = 0;
	r.limits.window_size = 0;
	cn_report_status(&r, NULL, &text);
	assert_true(says("window: being agreed on\n"));
}

static void report_status__quorum_and_links__lines_of_their_own(void **state)
{
	struct cn_report r = report;

	(void)state;
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nquorum: yes, nobody counts votes\n"));
	assert_true(says("\nlink: 0 of this node at 10.0.0.1: up\n"));
	assert_false(says("missing: "));
	assert_false(says("change: "));
	assert_false(says("synchronisation: "));
	nodes[1].ring[0].text = address_of_1;
	r.votes = true;
	r.n_members = 1;
	r.link_up = false;
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nquorum: no\n"));
	assert_true(says("\nlink: 0 of this node at 10.0.0.1: down\n"));
	assert_true(says("\nlink: 0 to node 2 at 10.0.0.1: not in the ring\n"));
	assert_true(says("\nmissing: 2 berta\n"));
	r.n_members = 3;
	r.link_up = true;
	r.quorate = true;
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nquorum: yes\n"));
	assert_true(says("\nlink: 0 to node 2 at 10.0.0.1: in the ring\n"));
	nodes[1].ring[0].text = NULL;
}

static void report_status__second_link_dead__only_that_is_told(void **state)
{
	struct cn_report r = report;
	uint64_t one = 1;

	(void)state;
	r.counters = &page;
	nodes[0].ring[1].text = address_of_1;
	nodes[1].ring[0].text = nodes[1].ring[1].text = address_of_1;
	cn_stats_page_set(&page, cn_stats_page_add(&page, "dpdk.", "0.link_up"), &one, 1);
	(void)cn_stats_page_add(&page, "dpdk.", "1.link_up");
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nlink: 0 of this node at 10.0.0.1: up\n"
			 "link: 1 of this node at 10.0.0.1: down\n"
			 "link: 0 to node 2 at 10.0.0.1: in the ring\n"
			 "link: 1 to node 2 at 10.0.0.1: down\n"));
	cn_stats_page_set(&page, page.n - 1, &one, 1);
	cn_stats_page_set(&page, cn_stats_page_add(&page, "dpdk.", "1.link_silent"), &one, 1);
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nlink: 1 of this node at 10.0.0.1: silent\n"));
	assert_true(says("\nlink: 0 to node 2 at 10.0.0.1: in the ring\n"
			 "link: 1 to node 2 at 10.0.0.1: silent\n"));
	nodes[0].ring[1].text = nodes[1].ring[0].text = nodes[1].ring[1].text = NULL;
}

static void report_status__faults__told(void **state)
{
	static struct cn_hearing hearing = {
		.pair = {{.deaf = 2, .mute = 1, .times = 3, .at = CN_SEC(7)},
			{.deaf = 9, .mute = 8, .times = 1}}};
	static struct cn_recent recent = {.now = {4}};
	struct cn_report r = report;

	(void)state;
	r.hearing = &hearing;
	r.recent = &recent;
	r.now = CN_SEC(9) + CN_HEARING_FORGET - CN_SEC(5);
	(void)snprintf(r.waits, sizeof r.waits, "cpg waits for node 2");
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nwritten at ms: 304000\n"));
	assert_true(says("\nunheard: node 2 does not hear node 1, seen 3 times, 297 s ago\n"));
	assert_false(says("node 9")); /* that is too long ago */
	assert_true(says("\nsynchronisation: cpg waits for node 2\n"));
	assert_true(says("\nrecent: dropped 4 packets: "));
}

static void report_changed__first_cause__with_who_came_and_went(void **state)
{
	static struct cn_install in = {
		.trans = {.n_left = 1, .left = {9}}, .regular = {.n_joined = 2, .joined = {3, 4}}};
	struct cn_memb_trace t = {.from = CN_STATE_OPERATIONAL,
		.state = CN_STATE_GATHER,
		.cause = CN_CAUSE_TOKEN_LOST};
	struct cn_report r = report;

	(void)state;
	cn_report_cause(&r, &t);
	t = (struct cn_memb_trace){
		.from = CN_STATE_GATHER, .state = CN_STATE_GATHER, .cause = CN_CAUSE_JOIN, .a = 3};
	cn_report_cause(&r, &t); /* a consequence */
	cn_report_changed(&r, &in, CN_SEC(1));
	r.now = CN_SEC(5);
	cn_report_status(&r, NULL, &text);
	assert_true(says("\nchange: 4 s ago: token lost; joined: 3 4; left: 9\n"));
	t.from = CN_STATE_OPERATIONAL;
	cn_report_cause(&r, &t);
	in.trans.n_left = 0;
	cn_report_changed(&r, &in, CN_SEC(5));
	cn_report_status(&r, NULL, &text);
	assert_true(says(", node 3; joined: 3 4\n"));
}

static void report_ring__changes__who_came_and_went(void **state)
{
	static struct cn_install in = {.trans = {.n_left = 1, .left = {9}},
		.regular = {.ring = {.rep = 2, .seq = 0x20}, .n_joined = 2, .joined = {3, 4}}};

	(void)state;
	cn_report_ring(&in);
	assert_string_equal(lines, "A new membership (2.20) was formed. Members joined: 3 4 "
				   "Members left: 9\n");
	lines[0] = '\0';
	in.trans.n_left = 0;
	in.regular.n_joined = CN_NODES_MAX; /* more than a line takes: cut */
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		in.regular.joined[i] = 4000000000u + i;
	}
	cn_report_ring(&in);
	assert_true(strlen(lines) < 1200);
}

static void report_state__ring_ends__says_why(void **state)
{
	(void)state;
	cn_report_state(&(struct cn_memb_trace){.from = CN_STATE_OPERATIONAL,
		.state = CN_STATE_GATHER,
		.cause = CN_CAUSE_TOKEN_LOST});
	cn_report_state(&(struct cn_memb_trace){
		.from = CN_STATE_GATHER, .state = CN_STATE_COMMIT, .cause = CN_CAUSE_CONSENSUS});
	cn_report_state(&(struct cn_memb_trace){.from = CN_STATE_OPERATIONAL,
		.state = CN_STATE_GATHER,
		.cause = CN_CAUSE_JOIN_OPERATIONAL,
		.a = 5});
	assert_string_equal(lines, "The membership ends (token lost).\n"
				   "The membership ends (a member gathers, node 5).\n");
}

static void report_state__disk_is_late__told_as_gathering_begins(void **state)
{
	(void)state;
	cn_report_state(&(struct cn_memb_trace){
		.from = CN_STATE_RECOVERY, .state = CN_STATE_GATHER, .cause = CN_CAUSE_DISK_LATE});
	cn_report_state(&(struct cn_memb_trace){
		.from = CN_STATE_GATHER, .state = CN_STATE_GATHER, .cause = CN_CAUSE_DISK_DONE});
	assert_string_equal(lines, "The disk is slow to write the ring id: this node joins no ring "
				   "until it is written.\n");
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

static void report_drops__wrong_packets__by_cause_once_a_minute(void **state)
{
	struct cn_report_drops d = {0};

	(void)state;
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(1)), 0);
	set("srp.rx_drop_magic", 5);
	set("srp.rx_drop_dup", 1000); /* the ordinary course of a ring */
	set("transport.rx_drop_source", 2);
	memb.verdict[CN_DROP_MAGIC] = 2;
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(2)), 2);
	assert_string_equal(lines,
		"7 packets were dropped: not a Totem message of this protocol.\n"
		"2 packets were dropped: sent from an address that is not configured.\n");
	lines[0] = '\0';
	set("srp.rx_drop_magic", 8);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(61)), 0);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(62)), 1);
	assert_string_equal(
		lines, "3 packets were dropped: not a Totem message of this protocol.\n");
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(200)), 0);
}

static void report_drops__token_late__told_once_a_minute(void **state)
{
	struct cn_report_drops d = {0};

	(void)state;
	set("srp.token_late", 3);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(1)), 1);
	assert_string_equal(
		lines, "The token came late 3 times: a node, or the network, was held up.\n");
	set("srp.token_late", 4);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(60)), 0);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(61)), 1);
}

/** A page as it is with two ports of DPDK. */
static void report_drops__address_claimed__told_once_a_minute(void **state)
{
	struct cn_report_drops d = {0};

	(void)state;
	(void)cn_stats_page_add(&page, "dpdk.0.", "arp_claimed");
	(void)cn_stats_page_add(&page, "dpdk.1.", "arp_claimed");
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(1)), 0);
	set("dpdk.0.arp_claimed", 2);
	set("dpdk.1.arp_claimed", 1);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(2)), 1);
	assert_string_equal(lines, "Another station claimed an address of this node 3 times: two "
				   "hosts have it.\n");
	set("dpdk.0.arp_claimed", 3);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(61)), 0);
	assert_int_equal(cn_report_drops(&d, &page, &memb, CN_SEC(62)), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(report_status__a_ring__all_of_it, setup),
		cmocka_unit_test_setup(report_status__window__value_and_what_bounds_it, setup),
		cmocka_unit_test_setup(report_status__quorum_and_links__lines_of_their_own, setup),
		cmocka_unit_test_setup(report_status__second_link_dead__only_that_is_told, setup),
		cmocka_unit_test_setup(report_status__faults__told, setup),
		cmocka_unit_test_setup(report_changed__first_cause__with_who_came_and_went, setup),
		cmocka_unit_test_setup(report_ring__changes__who_came_and_went, setup),
		cmocka_unit_test_setup(report_state__ring_ends__says_why, setup),
		cmocka_unit_test_setup(report_state__disk_is_late__told_as_gathering_begins, setup),
		cmocka_unit_test_setup(report_drops__wrong_packets__by_cause_once_a_minute, setup),
		cmocka_unit_test_setup(report_drops__token_late__told_once_a_minute, setup),
		cmocka_unit_test_setup(report_drops__address_claimed__told_once_a_minute, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
