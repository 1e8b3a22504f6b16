/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet rdma` over a page that a daemon might have written.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/coronet/status/rdma_status.h"

#include <string.h>

static struct cn_stats_page page;
static char said[8192];

static void add(const char *name, uint64_t value)
{
	uint32_t at = cn_stats_page_add(&page, "rdma.", name);

	cn_stats_page_set(&page, at, &value, 1);
}

static int fill(void **state)
{
	(void)state;
	memset(&page, 0, sizeof page);
	cn_stats_page_init(&page);
	add("link_up", 1);
	add("ethernet", 1);
	add("mtu", 1024);
	add("datagram", 1000);
	add("gid_high", 0xfe80000000000000u);
	add("gid_low", 0x0000000000000007u);
	add("group", 0);
	add("peers", 3);
	add("connected", 1);
	add("srq_depth", 1280);
	add("srq_posted", 1270);
	add("sq_depth", 256);
	add("cq_depth", 3072);
	add("inline", 236);
	add("buffers", 9000);
	add("buffers_free", 8000);
	add("tx_rc", 12);
	add("tx_ud", 0);
	return 0;
}

static FILE *open_said(void)
{
	FILE *f = fmemopen(said, sizeof said, "w");

	said[0] = '\0'; /* nothing written leaves it as it is */
	assert_non_null(f);
	return f;
}

static void print(void)
{
	FILE *f = open_said();

	assert_true(cn_rdma_status_print(&page, f));
	(void)fclose(f);
}

static void cn_rdma_status_print__port__its_state_and_queues(void **state)
{
	(void)state;
	print();
	assert_non_null(strstr(said, "port: up, RoCE, GID fe80::7, path MTU 1024, datagrams up to "
				     "1000, data by connections\n"));
	assert_non_null(strstr(said, "queues: receive 1270 of 1280, send 256 per node, completion "
				     "3072; buffers: 8000 of 9000 free; inline up to 236 bytes\n"));
	assert_non_null(strstr(said, "nodes: 1 of 3 connected\n"));
	assert_null(strstr(said, "trouble")); /* there is none */
	assert_null(strstr(said, "no shared receive queue"));
	add("rq_depth", 256);
	add("rq_posted", 500);
	print();
	assert_non_null(
		strstr(said, "no shared receive queue: 256 buffers per connection, 500 posted"));
}

static void cn_rdma_status_print__infiniband_with_group__says_so(void **state)
{
	uint64_t no = 0;
	uint64_t yes = 1;

	(void)state;
	cn_stats_page_set(&page, 0, &no, 1);
	cn_stats_page_set(&page, 1, &no, 1);
	cn_stats_page_set(&page, 6, &yes, 1);
	print();
	assert_non_null(strstr(said, "port: down, InfiniBand, "));
	assert_non_null(strstr(said, "data by multicast"));
}

static void cn_rdma_status_print__peers__a_line_each(void **state)
{
	static const uint64_t peers[][2] = {
		{4, 0}, {5, 1}, {6, 2}, {4294967295, 77}, {0, 0}}; /* 77: of another version */
	uint64_t n = 4;
	char name[32];

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(peers); i++) {
		(void)snprintf(name, sizeof name, "peer.%u.node", i);
		add(name, peers[i][0]);
		(void)snprintf(name, sizeof name, "peer.%u.state", i);
		add(name, peers[i][1]);
	}
	cn_stats_page_set(&page, 7, &n, 1);
	print();
	assert_non_null(strstr(said, "node 4: not connected, address unresolved\n"));
	assert_non_null(strstr(said, "node 5: not connected, reached by datagram\n"));
	assert_non_null(strstr(said, "node 6: connected\n"));
	assert_non_null(strstr(said, "node 4294967295: unknown state\n"));
	assert_null(strstr(said, "node 0"));
	assert_null(strstr(said, "more"));
	n = 40; /* than there are places for */
	cn_stats_page_set(&page, 7, &n, 1);
	print();
	assert_non_null(strstr(said, "and 36 more\n"));
}

static void cn_rdma_status_print__device__named(void **state)
{
	uint64_t iwarp = 2;

	(void)state;
	add("device.mlx5_1", 2);
	cn_stats_page_set(&page, 1, &iwarp, 1);
	print();
	assert_non_null(strstr(said, "port 2 of mlx5_1: up, iWARP, GID fe80::7"));
}

static void cn_rdma_status_print__trouble__counters_that_are_not_zero(void **state)
{
	(void)state;
	add("tx_drop_full", 3);
	add("rx_drop_short", 0);
	add("wc_retry", 4);
	add("device_errors", 5);
	print();
	assert_non_null(strstr(said, "trouble: tx_drop_full 3, wc_retry 4, device_errors 5\n"));
}

static void cn_rdma_status_print__no_such_port__nothing(void **state)
{
	FILE *f = open_said();

	(void)state;
	page.n = 0;
	assert_false(cn_rdma_status_print(&page, f));
	assert_false(cn_rdma_status_print_stats(&page, f));
	(void)fclose(f);
	assert_string_equal(said, "");
}

static void cn_rdma_status_print__hostile_page__stays_within(void **state)
{
	FILE *f = open_said();

	(void)state;
	page.n = UINT32_MAX;
	memset(page.stat[CN_STATS_PAGE_CAP - 1].name, 'x', CN_STATS_NAME_MAX); /* no end */
	memcpy(page.stat[CN_STATS_PAGE_CAP - 1].name, "rdma.wc_", 8);
	page.stat[CN_STATS_PAGE_CAP - 1].value = 9;
	assert_true(cn_rdma_status_print(&page, f));
	assert_true(cn_rdma_status_print_stats(&page, f));
	(void)fclose(f);
	assert_non_null(strstr(said, "xxx 9"));
}

static void cn_rdma_status_print_stats__port__without_zeros_and_peers(void **state)
{
	FILE *f = open_said();

	(void)state;
	add("peer.4", 2);
	assert_true(cn_rdma_status_print_stats(&page, f));
	(void)fclose(f);
	assert_non_null(strstr(said, "tx_rc                    12\n"));
	assert_null(strstr(said, "tx_ud"));
	assert_null(strstr(said, "peer.4"));
}

static void cn_rdma_status_print__two_links_fall_back__each_says_why(void **state)
{
	(void)state;
	add("group_fallbacks", 1);
	add("link1.link_up", 1);
	add("link1.device.mlx5_1", 2);
	add("link1.group", 1);
	add("link1.connected", 3);
	add("link1.group_fallbacks", 2);
	add("link1.cm_lost", 4);
	print();
	assert_non_null(strstr(said, "link 0:\nport: up, RoCE"));
	assert_non_null(strstr(said, "connections, because the multicast group is not joined"));
	assert_non_null(strstr(said, "connected\n\nlink 1:\nport 2 of mlx5_1: up, InfiniBand"));
	assert_non_null(strstr(said, "data by connections to 2 of 3 nodes"));
	assert_non_null(strstr(said, "trouble: cm_lost 4\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(cn_rdma_status_print__port__its_state_and_queues, fill),
		cmocka_unit_test_setup(cn_rdma_status_print__infiniband_with_group__says_so, fill),
		cmocka_unit_test_setup(cn_rdma_status_print__peers__a_line_each, fill),
		cmocka_unit_test_setup(
			cn_rdma_status_print__two_links_fall_back__each_says_why, fill),
		cmocka_unit_test_setup(cn_rdma_status_print__device__named, fill),
		cmocka_unit_test_setup(
			cn_rdma_status_print__trouble__counters_that_are_not_zero, fill),
		cmocka_unit_test_setup(cn_rdma_status_print__no_such_port__nothing, fill),
		cmocka_unit_test_setup(cn_rdma_status_print__hostile_page__stays_within, fill),
		cmocka_unit_test_setup(
			cn_rdma_status_print_stats__port__without_zeros_and_peers, fill),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
