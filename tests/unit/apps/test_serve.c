/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What `coronet serve` makes of a status and of counters: metrics, JSON and the timeline.
 */
#include "apps/coronet/serve/documents.h"
#include "apps/coronet/serve/metrics.h"
#include "tests/unit/apps/status_fixture.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct cn_senders_page page;
static struct cn_reader reader;
static struct cn_timeline timeline;

static int setup(void **state)
{
	memset(&page, 0, sizeof page);
	memset(&timeline, 0, sizeof timeline);
	return setup_healthy(state);
}

static const struct cn_reader *read_status(void)
{
	reader.up = true;
	reader.counters = &page;
	reader.status = s;
	return &reader;
}

static const char *metrics(void)
{
	FILE *out = capture();

	cn_metrics_print(read_status(), CN_DETAIL_ALL, s.written_ns, out);
	assert_int_equal(fclose(out), 0);
	return output;
}

static void expect_lines(const char *lines)
{
	if (strstr(metrics(), lines) == NULL) {
		fail_msg("no %s in\n%s", lines, output);
	}
}

static void add_deliveries(uint32_t n, cn_ns duration)
{
	for (uint32_t i = 0; i < n; i++) {
		cn_durations_add(&page.latency.delivery, duration);
	}
}

static void metrics__name_with_any_bytes__escaped_and_utf8(void **state)
{
	(void)state;
	add_node(3, "a\"b\\c\nd\xff\xc3\xa9", false);
	expect_lines("\ncoronet_peer_member{peer=\"3\",peer_name="
		     "\"a\\\"b\\\\c?d?\xc3\xa9\"} 0\n");
}

static void metrics__histogram__cumulative_in_seconds(void **state)
{
	(void)state;
	add_deliveries(2, CN_US(15));
	add_deliveries(1, CN_SEC(20));
	expect_lines("_bucket{le=\"1e-05\"} 0\n"
		     "coronet_delivery_latency_seconds_bucket{le=\"2e-05\"} 2\n");
	expect_lines("_bucket{le=\"10\"} 2\n"
		     "coronet_delivery_latency_seconds_bucket{le=\"+Inf\"} 3\n"
		     "coronet_delivery_latency_seconds_sum 20.000030000\n"
		     "coronet_delivery_latency_seconds_count 3\n");
}

static void metrics__stages__labelled_and_from_100_ns(void **state)
{
	(void)state;
	cn_stage_times_add(&page.latency.stage[CN_STAGE_SEND], 150);
	expect_lines("coronet_stage_duration_seconds_bucket{stage=\"send\",le=\"1e-07\"} 0\n"
		     "coronet_stage_duration_seconds_bucket{stage=\"send\",le=\"2e-07\"} 1\n");
	expect_lines("coronet_stage_duration_seconds_sum{stage=\"send\"} 0.000000150\n");
	expect_lines("coronet_stage_duration_seconds_count{stage=\"wait\"} 0\n");
}

static void metrics__no_votes_heartbeats_or_knet__no_samples_of_them(void **state)
{
	(void)state;
	assert_null(strstr(metrics(), "\ncoronet_votes "));
	assert_null(strstr(output, "\ncoronet_peer_heard{"));
	assert_null(strstr(output, "\ncoronet_link_failures_total{"));
}

static void metrics__knet_link__its_figures(void **state)
{
#define LINK "{peer=\"2\",peer_name=\"berta\",link=\"0\",address=\"10.0.0.2\"} "
	(void)state;
	s.knet[1][0] = (struct cn_status_knet_link){
		.enabled = 1, .connected = 1, .mtu = 1400, .rtt_us = 250, .down_count = 3};
	expect_lines("\ncoronet_link_active" LINK "0\n");
	expect_lines("\ncoronet_link_rtt_seconds" LINK "0.00025\n");
	expect_lines("\ncoronet_link_mtu_bytes" LINK "1400\n");
	expect_lines("counter\ncoronet_link_failures_total" LINK "3\n");
}

static void status__history_wrapped_and_lists_cut__newest_first(void **state)
{
	json_t *doc;
	json_t *changes;
	json_t *newest;

	(void)state;
	s.history.n_changes = CN_STATUS_HISTORY_CAP + 2;
	s.history.change[1] = (struct cn_status_past_change){
		.at_ns = CN_SEC(2), .cause = UINT32_MAX, .left.n = CN_STATUS_HISTORY_IDS + 5};
	doc = cn_documents_status(read_status(), &timeline, CN_DETAIL_ALL, CN_SEC(1000));
	changes = json_object_get(doc, "changes");
	newest = json_array_get(changes, 0);
	assert_int_equal(json_array_size(changes), CN_STATUS_HISTORY_CAP);
	assert_int_equal(json_integer_value(json_object_get(newest, "time_ms")), 1002000);
	assert_int_equal(json_array_size(json_object_get(newest, "left")), CN_STATUS_HISTORY_IDS);
	assert_int_equal(json_integer_value(json_object_get(newest, "omitted")), 5);
	json_decref(doc);
}

static void timeline__two_samples__latency_of_the_interval_alone(void **state)
{
	(void)state;
	add_deliveries(1000, CN_SEC(1));
	cn_timeline_add(&timeline, &page, CN_SEC(1));
	add_deliveries(98, CN_US(10));
	add_deliveries(2, CN_US(160));
	cn_timeline_add(&timeline, &page, CN_SEC(2));
	assert_int_equal(timeline.n_points, 1);
	assert_float_equal(timeline.point[0].latency_mean_us, 13, 0.01);
	assert_float_equal(timeline.point[0].latency_p99_us, 150, 0.01);
	assert_float_equal(timeline.point[0].latency_max_us, 200, 0.01);
}

static void timeline__daemon_restarts_or_is_down__no_false_point(void **state)
{
	(void)state;
	add_deliveries(5, CN_MS(1));
	cn_timeline_add(&timeline, &page, CN_SEC(1));
	memset(&page, 0, sizeof page);
	add_deliveries(1, CN_SEC(1));
	cn_timeline_add(&timeline, &page, CN_SEC(2));
	assert_true(timeline.point[0].latency_mean_us == 0);
	cn_timeline_add(&timeline, NULL, CN_SEC(3));
	cn_timeline_add(&timeline, &page, CN_SEC(4));
	assert_int_equal(timeline.n_points, 1);
}

static void timeline__more_points_than_fit__the_newest_in_order(void **state)
{
	json_t *doc;
	json_t *points;

	(void)state;
	for (uint32_t i = 1; i <= CN_TIMELINE_CAP + 10; i++) {
		cn_timeline_add(&timeline, &page, CN_SEC(i));
	}
	doc = cn_documents_timeline(&timeline, 0, CN_SEC(1000));
	points = json_object_get(doc, "points");
	assert_int_equal(json_array_size(points), CN_TIMELINE_CAP);
	assert_int_equal(
		json_integer_value(json_object_get(json_array_get(points, 0), "time_ms")), 11000);
	json_decref(doc);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup)
	const struct CMUnitTest tests[] = {
		CASE(metrics__name_with_any_bytes__escaped_and_utf8),
		CASE(metrics__histogram__cumulative_in_seconds),
		CASE(metrics__stages__labelled_and_from_100_ns),
		CASE(metrics__no_votes_heartbeats_or_knet__no_samples_of_them),
		CASE(metrics__knet_link__its_figures),
		CASE(status__history_wrapped_and_lists_cut__newest_first),
		CASE(timeline__two_samples__latency_of_the_interval_alone),
		CASE(timeline__daemon_restarts_or_is_down__no_false_point),
		CASE(timeline__more_points_than_fit__the_newest_in_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
