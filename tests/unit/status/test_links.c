/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is made of the transport's reports on knet's links: log lines, and the keys stats.knet.*.
 */
#include "controlplane/status/link_log.h"
#include "controlplane/status/link_stats.h"
#include "controlplane/status/wrong_key.h"

#include "controlplane/cmap/cmap_store.h"
#include "controlplane/log/log.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define ME 1u

static char lines[8192];
static struct cn_conf conf;
static struct cn_links_report report;
static struct cn_link_log link_log;
static struct cn_link_stats stats;
static struct cn_cmap_store *store;
static cn_ns now;

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	size_t at = strlen(lines);
	va_list ap;

	(void)priority;
	assert_int_equal(subsys, CN_LOG_KNET);
	va_start(ap, fmt);
	at += (size_t)vsnprintf(lines + at, sizeof lines - at, fmt, ap);
	va_end(ap);
	assert_true(at + 1 < sizeof lines);
	memcpy(lines + at, "\n", 2);
}

/** Two links to node 2, both down. */
static int setup(void **state)
{
	(void)state;
	conf = (struct cn_conf){.link = {{.knet_link_priority = 5}, {.knet_link_priority = 1}}};
	memset(&link_log, 0, sizeof link_log);
	memset(&report, 0, sizeof report);
	report.n = 2;
	report.row[0] = (struct cn_link_status){.node = 2, .link = 0, .mtu = 469};
	report.row[1] = (struct cn_link_status){.node = 2, .link = 1, .mtu = 469};
	report.mtu = 469;
	return cn_cmap_store_open(&store);
}

static int teardown(void **state)
{
	(void)state;
	cn_link_stats_fini(&stats);
	cn_cmap_store_close(store);
	return 0;
}

static const char *logged(void)
{
	lines[0] = '\0';
	cn_link_log_report(&link_log, &report, &conf, now);
	return lines;
}

static void set_link(uint32_t idx, bool up, bool carries_data)
{
	report.row[idx].down_count += report.row[idx].up && !up;
	report.row[idx].up = up;
	report.row[idx].carries_data = carries_data;
}

static void link_log__links_come_and_fail__one_line_for_each_change(void **state)
{
	(void)state;
	assert_string_equal(logged(), "");
	set_link(0, true, true);
	report.row[0].mtu = report.mtu = 1397;
	assert_string_equal(logged(),
		"rx: host: 2 link: 0 is up\n"
		"pmtud: PMTUD link change for host: 2 link: 0 from 469 to 1397\n"
		"host: host: 2 (passive) best link: 0 (pri: 5)\n"
		"pmtud: Global data MTU changed to: 1397\n");
	assert_string_equal(logged(), "");
	set_link(0, false, false);
	set_link(1, true, true);
	assert_string_equal(logged(), "link: host: 2 link: 0 is down\nrx: host: 2 link: 1 is up\n"
				      "host: host: 2 (passive) best link: 1 (pri: 1)\n");
	set_link(1, false, true);
	assert_string_equal(
		logged(), "link: host: 2 link: 1 is down\nhost: host: 2 has no active links\n");
	conf.totem.link_mode = CN_CONF_ACTIVE;
	set_link(0, true, true);
	set_link(1, true, true);
	assert_non_null(strstr(logged(), "host: host: 2 has 2 active links\n"));
}

static void link_log__down_and_up_between_reports__both_lines(void **state)
{
	(void)state;
	set_link(1, true, true);
	(void)logged();
	set_link(1, false, false);
	set_link(1, true, true);
	assert_string_equal(logged(), "link: host: 2 link: 1 is down\nrx: host: 2 link: 1 is up\n");
}

static void link_log__flapping__limited_and_counted(void **state)
{
	uint32_t n_lines = 0;

	(void)state;
	set_link(0, true, true);
	(void)logged(); /* three lines */
	for (uint32_t i = 0; i < 100; i++) {
		set_link(1, i % 2 == 0, false);
		n_lines += logged()[0] != '\0';
	}
	assert_int_equal(n_lines, 2 * CN_LINK_LOG_LINES - 3);
	now += CN_LINK_LOG_PERIOD;
	assert_non_null(strstr(logged(), "Links changed 63 more times"));
}

static void link_log__flapping_link_removed__the_other_is_still_logged(void **state)
{
	(void)state;
	set_link(0, true, true);
	for (uint32_t i = 0; i <= CN_LINK_LOG_LINES; i++) {
		set_link(1, i % 2 == 0, false);
		(void)logged();
	}
	report.n = 1;
	set_link(0, false, false);
	assert_non_null(strstr(logged(), "link: 0 is down"));
	now += CN_LINK_LOG_PERIOD;
	assert_string_equal(logged(), "");
}

static void link_log__every_node_replaced__no_overflow(void **state)
{
	(void)state;
	report.n = CN_NODES_MAX;
	for (uint32_t first = 2; first < 4 * CN_NODES_MAX; first += CN_NODES_MAX) {
		for (uint32_t i = 0; i < report.n; i++) {
			report.row[i] = (struct cn_link_status){.node = first + i, .up = i == 0};
		}
		assert_non_null(strstr(logged(), "link: 0 is up"));
		assert_int_equal(link_log.n_nodes, CN_NODES_MAX);
	}
}

/** Publishes the report. @return the value of stats.knet.NAME, which must exist */
static uint64_t value_of(const char *name)
{
	struct cn_map *m = cn_cmap_store_map(store);
	struct cn_map_value v;
	uint64_t number = 0;
	char key[80];

	cn_link_stats_publish(&stats, &report, ME, m);
	(void)snprintf(key, sizeof key, "stats.knet.%s", name);
	assert_int_equal(m->ops->get(m, key, &v), 0);
	memcpy(&number, v.data, v.len); /* little endian */
	return number;
}

static uint32_t count_keys(const char *prefix)
{
	struct cn_map *m = cn_cmap_store_map(store);
	uint32_t n = 0;

	cn_link_stats_publish(&stats, &report, ME, m);
	for (const char *key = NULL; (key = m->ops->next(m, prefix, key, NULL)) != NULL;) {
		n++;
	}
	return n;
}

static void link_stats__links_come_and_go__so_do_their_keys(void **state)
{
	(void)state;
	assert_int_equal(count_keys("stats.knet.handle."), 22);
	assert_int_equal(count_keys("stats.knet.node1."), 39);
	assert_int_equal(count_keys("stats.knet.node2."), 2 * 39);
	assert_int_equal(value_of("node1.link0.connected"), 1);
	assert_int_equal(value_of("node2.link1.connected"), 0);
	report.row[0] = report.row[1];
	report.row[1] = (struct cn_link_status){.node = 3, .link = 1, .up = true};
	assert_int_equal(count_keys("stats.knet.node2.link0."), 0);
	assert_int_equal(count_keys("stats.knet.node2.link1."), 39);
	assert_int_equal(value_of("node3.link1.connected"), 1);
}

static void link_stats__cleared__counters_start_again_and_states_stay(void **state)
{
	(void)state;
	report.row[1].traffic[CN_LINK_DATA].tx_bytes = 1000;
	report.row[1].traffic[CN_LINK_PING].tx_bytes = 80;
	report.stats.tx_sealed = 7;
	assert_int_equal(value_of("node2.link1.tx_total_bytes"), 1080);
	assert_int_equal(value_of("node2.link1.down_count"), 1);
	assert_int_equal(value_of("handle.tx_crypt_packets"), 7);
	cn_link_stats_clear(&stats, &report);
	report.row[1].traffic[CN_LINK_PING].tx_bytes += 80;
	assert_int_equal(value_of("node2.link1.tx_total_bytes"), 80);
	assert_int_equal(value_of("node2.link1.down_count"), 0);
	assert_int_equal(value_of("node2.link1.mtu"), 469);
	assert_int_equal(value_of("handle.tx_crypt_packets"), 0);
}

static void wrong_key__refused_packets__named_unless_it_answers_and_logged_rarely(void **state)
{
	static struct cn_wrong_key w;
	static struct cn_status s = {.n_nodes = 2, .node = {{.id = ME}, {.id = 2}}};
	uint8_t *key = &s.knet[1][0].key;

	(void)state;
	lines[0] = '\0';
	for (now = 0; now < CN_SEC(120); now += CN_SEC(1)) {
		*key = CN_STATUS_KEY_FINE;
		report.row[1].rx_bad_key += now < CN_SEC(50);
		cn_wrong_key_look(&w, &report, 0, now, &s);
		assert_int_equal(*key == CN_STATUS_KEY_WRONG, now < CN_SEC(109));
	}
	assert_non_null(strstr(lines, "Packets from node 2 cannot be authenticated"));
	assert_ptr_equal(strchr(strchr(lines, '\n') + 1, '\n'), lines + strlen(lines) - 1);
	report.row[0].up = true;
	report.row[1].rx_bad_key++;
	cn_wrong_key_look(&w, &report, 0, now, &s);
	assert_int_equal(*key, CN_STATUS_KEY_FINE);
	cn_wrong_key_look(&w, &report, 2, now, &s);
	assert_int_equal(*key, CN_STATUS_KEY_LAGGING);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(link_log__links_come_and_fail__one_line_for_each_change),
		CASE(link_log__down_and_up_between_reports__both_lines),
		CASE(link_log__flapping__limited_and_counted),
		CASE(link_log__flapping_link_removed__the_other_is_still_logged),
		CASE(link_log__every_node_replaced__no_overflow),
		CASE(link_stats__links_come_and_go__so_do_their_keys),
		CASE(link_stats__cleared__counters_start_again_and_states_stay),
		CASE(wrong_key__refused_packets__named_unless_it_answers_and_logged_rarely),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
