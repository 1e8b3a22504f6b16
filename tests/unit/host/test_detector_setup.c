/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a configuration file to the failure detector's link delay and start delay.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/host/setup/detector_setup.h"
#include "tests/unit/support/fake_host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
/* after those that it wants before it */
#include <cmocka.h>

#define NODE(id, more)      "node {\nnodeid: " #id "\nname: n" #id "\n" more "}\n"
#define ON_LINK(n, address) "ring" #n "_addr: " address "\n"
#define TWO                 NODE(1, ON_LINK(0, "127.0.0.1")) NODE(2, ON_LINK(0, "10.1.1.2"))
#define THREE               TWO NODE(3, ON_LINK(0, "10.1.1.3"))
#define TWO_LINKS                                               \
	NODE(1, ON_LINK(0, "127.0.0.1") ON_LINK(1, "10.1.1.9")) \
	NODE(2, ON_LINK(0, "10.1.1.2") ON_LINK(1, "10.1.2.2"))
#define PINGS(link, interval, count)                                         \
	"interface {\nlinknumber: " #link "\nknet_ping_interval: " #interval \
	"\nknet_pong_count: " #count "\n}\n"

static struct cn_detector_conf settings(const char *totem, const char *nodes)
{
	struct cn_detector_conf dc = {.incarnation = 1};
	struct cn_conf_diags d = {0};
	struct cn_conf_tree t = {0};
	struct cn_conf_env host;
	struct cn_conf conf;
	char text[1024];

	(void)snprintf(text, sizeof text,
		"totem {\nversion: 2\ncluster_name: a\n%s}\nnodelist {\n%s}\n", totem, nodes);
	cn_fake_host(&host);
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_int_equal(cn_conf_apply(&t, &host, &d, &conf), 0);
	cn_detector_setup_update(&conf, &dc);
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	return dc;
}

static uint64_t delay_ms(const char *totem, const char *nodes)
{
	return settings(totem, nodes).link_delay_ns / CN_MS(1);
}

static void start_delay__any_transport__is_no_longer_than_its_pings(void **state)
{
	(void)state;
	assert_int_equal(settings("", THREE).start_delay_ns, CN_MS(2736));
	assert_int_equal(settings(PINGS(0, 200, 2), TWO).start_delay_ns, CN_MS(600));
	assert_int_equal(settings("token: 30000\n", TWO).start_delay_ns, CN_SEC(10));
	assert_int_equal(settings("transport: udpu\n", THREE).start_delay_ns, 0);
	assert_int_equal(settings("transport: udp\n", THREE).start_delay_ns, 0);
}

static void link_delay__knet__follows_the_pings_of_the_first_link_to_come_up(void **state)
{
	(void)state;
	assert_int_equal(delay_ms("", THREE), 2736);
	assert_int_equal(delay_ms(PINGS(0, 700, 5), TWO), 4200);
	assert_int_equal(delay_ms(PINGS(0, 700, 5) PINGS(1, 1000, 2), TWO_LINKS), 3000);
}

static void link_delay__quick_or_no_pings__leaves_pacemaker_its_time(void **state)
{
	(void)state;
	assert_int_equal(delay_ms("", TWO), 2500);
	assert_int_equal(delay_ms("token: 30000\n" PINGS(0, 200, 2), TWO), 2500);
	assert_int_equal(delay_ms("token: 30000\ntransport: udpu\n", TWO), 2500);
}

static void link_delay__long_token__ends_before_pacemaker_elects(void **state)
{
	(void)state;
	assert_int_equal(delay_ms("token: 30000\n", TWO), 10000);
}

static void link_delay__short_timeouts__ends_before_corosync_gives_up(void **state)
{
	(void)state;
	assert_int_equal(delay_ms("token: 1000\n", TWO), 1650);
	assert_int_equal(delay_ms("consensus: 200\n", TWO), 2400);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(start_delay__any_transport__is_no_longer_than_its_pings),
		cmocka_unit_test(link_delay__knet__follows_the_pings_of_the_first_link_to_come_up),
		cmocka_unit_test(link_delay__quick_or_no_pings__leaves_pacemaker_its_time),
		cmocka_unit_test(link_delay__long_token__ends_before_pacemaker_elects),
		cmocka_unit_test(link_delay__short_timeouts__ends_before_corosync_gives_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
