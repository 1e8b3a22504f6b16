/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet dpdk` over a page that a daemon might have written.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/coronet/status/dpdk_ports.h"

static struct cn_stats_page before;
static struct cn_stats_page now;
static char said[4096];

static void add(const char *prefix, const char *name, uint64_t was, uint64_t is)
{
	uint32_t at = cn_stats_page_add(&before, prefix, name);

	(void)cn_stats_page_add(&now, prefix, name);
	cn_stats_page_set(&before, at, &was, 1);
	cn_stats_page_set(&now, at, &is, 1);
}

static int fill(void **state)
{
	(void)state;
	memset(&before, 0, sizeof before);
	memset(&now, 0, sizeof now);
	cn_stats_page_init(&before);
	cn_stats_page_init(&now);
	add("core.", "steps", 1, 2);
	add("dpdk.0.", "link_up", 1, 1);
	add("dpdk.0.", "link_used", 0, 1);
	add("dpdk.1.", "link_ready", 0, 1);
	add("dpdk.0.", "mac", 0, 0x02000000002aU);
	add("dpdk.0.", "polls", 1000, 2000);
	add("dpdk.0.", "polls_busy", 10, 260);
	add("dpdk.0.", "drop_mac", 0, 3);
	add("dpdk.0.", "drop_short", 0, 4);
	add("dpdk.0.", "sleeps", 0, 0);
	add("dpdk.1.", "link_up", 1, 0);
	add("dpdk.1.", "polls", 7, 7);
	return 0;
}

static FILE *open_said(void)
{
	FILE *f = fmemopen(said, sizeof said, "w");

	said[0] = '\0'; /* nothing written leaves it as it is */
	assert_non_null(f);
	return f;
}

static void cn_dpdk_ports_print__bond__a_line_for_each_member(void **state)
{
	FILE *f = open_said();

	(void)state;
	add("dpdk.0.", "speed_mbps", 0, 25000);
	add("dpdk.0.member.0.", "link_up", 0, 0);
	add("dpdk.0.member.1.", "link_up", 0, 1);
	add("dpdk.0.member.1.", "active", 0, 1);
	add("dpdk.0.member.1.", "pci", 0, 0x13b11);
	add("dpdk.0.member.1.", "fec", 0, 4);
	assert_int_equal(cn_dpdk_ports_print(&before, &now, f), 2);
	(void)fclose(f);
	assert_non_null(
		strstr(said, ", speed 25000 Mbit/s\n  member 0: link down, not active\n"
			     "  member 1 (0001:3b:02.1): link up, active, FEC rs\nport 1:"));
}

static void cn_dpdk_ports_print__two_ports__a_line_each(void **state)
{
	FILE *f = open_said();
	char *second;

	(void)state;
	assert_int_equal(cn_dpdk_ports_print(&before, &now, f), 2);
	(void)fclose(f);
	second = strstr(said, "port 1:");
	assert_non_null(second);
	assert_non_null(strstr(second, "link down, ready"));
	assert_non_null(strstr(second, "asleep"));
	*second = '\0';
	assert_non_null(strstr(said, "port 0: link up, used, MAC 02:00:00:00:00:2a"));
	assert_non_null(strstr(said, "dropped 7,"));
	assert_non_null(strstr(said, "busy 25.0 %"));
}

static void cn_dpdk_ports_print__no_port__nothing(void **state)
{
	FILE *f = open_said();

	(void)state;
	now.n = 1;
	assert_int_equal(cn_dpdk_ports_print(&now, &now, f), 0);
	(void)fclose(f);
	assert_string_equal(said, "");
}

static void cn_dpdk_ports_print_stats__port__without_the_zeros(void **state)
{
	FILE *f = open_said();

	(void)state;
	assert_true(cn_dpdk_ports_print_stats(&now, 0, f));
	assert_false(cn_dpdk_ports_print_stats(&now, 2, f));
	(void)fclose(f);
	assert_non_null(strstr(said, "drop_mac "));
	assert_null(strstr(said, "sleeps"));
	assert_null(strstr(said, "steps"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(cn_dpdk_ports_print__two_ports__a_line_each, fill),
		cmocka_unit_test_setup(cn_dpdk_ports_print__bond__a_line_for_each_member, fill),
		cmocka_unit_test_setup(cn_dpdk_ports_print__no_port__nothing, fill),
		cmocka_unit_test_setup(cn_dpdk_ports_print_stats__port__without_the_zeros, fill),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
