/* SPDX-License-Identifier: BSD-3-Clause */
/* What `groups` and `serve` make of the commits, times and elections that replicas report. */
#include "apps/coronet/serve/group_timeline.h"
#include "apps/coronet/serve/metrics_activity.h"
#include "tests/unit/apps/status_fixture.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct cn_report_sections reported[3];
static struct cn_group_timelines timelines;

/** Puts `reported` into the status, as new reports of the ready replicas 1 to 3. */
static void report(void)
{
	s.written_ns += CN_SEC(1);
	s.sections.len = 0;
	for (uint32_t i = 0; i < 3; i++) {
		struct cn_status_span *span = &s.sections.of[i];

		reported[i].activity.is_known = true;
		s.replicas.replica[i].reported_ns = s.written_ns;
		span->at = s.sections.len;
		span->len = (uint32_t)cn_report_sections_encode(
			&reported[i], s.sections.bytes + span->at);
		s.sections.len += span->len;
	}
}

static int begin(void **state)
{
	uint32_t name;

	setup_healthy(state);
	name = cn_status_add_str(&s, "g").offset;
	s.replicas.n = 3;
	for (uint32_t i = 0; i < 3; i++) {
		s.replicas.replica[i] = (struct cn_status_replica){.node = i + 1,
			.pid = 70,
			.group = name,
			.state = CN_REPLICA_REPORT_READY,
			.durable = 1};
	}
	memset(reported, 0, sizeof reported);
	memset(&timelines, 0, sizeof timelines);
	return 0;
}

static const struct cn_group_timeline_point *sample(void)
{
	static cn_ns now;

	cn_group_timelines_add(&timelines, &s, now += CN_SEC(1));
	return &timelines.group[0].point[timelines.group[0].n_points - 1];
}

static void one_replica_catches_up__the_rate_is_the_others(void **state)
{
	(void)state;
	reported[0].activity.commits_per_1000_s = 900000000;
	reported[1].activity.commits_per_1000_s = 1300000;
	reported[2].activity.commits_per_1000_s = 1299000;
	report();
	assert_int_equal(sample()->commits_per_1000_s, 1300000);
	s.written_ns += CN_REPLICA_REPORT_STALE;
	assert_int_equal(sample()->commits_per_1000_s, 0);
}

static void times__are_those_since_the_last_report(void **state)
{
	(void)state;
	cn_durations_add(&reported[1].times[CN_TIME_COMMIT], CN_SEC(3));
	report();
	assert_int_equal(sample()->times[CN_TIME_COMMIT].n, 0);
	cn_durations_add(&reported[1].times[CN_TIME_COMMIT], CN_US(800));
	cn_durations_add(&reported[2].times[CN_TIME_COMMIT], CN_US(80));
	report();
	assert_float_equal(sample()->times[CN_TIME_COMMIT].max_us, 1000, 0.1);
	assert_int_equal(sample()->times[CN_TIME_COMMIT].n, 2); /* no new report has come */
	memset(reported, 0, sizeof reported);                   /* they restart with the same pid */
	report();
	assert_int_equal(sample()->times[CN_TIME_COMMIT].n, 0);
}

static bool exports_node_2(void)
{
	char *all;
	size_t len;
	FILE *out = open_memstream(&all, &len);
	bool found;

	cn_metrics_activity_print(&s, CN_DETAIL_FOLDED, out);
	assert_int_equal(fclose(out), 0);
	found = strstr(all, "{group=\"g\",node=\"2\",pid=\"70\",le=\"0.001\"} 0\n") != NULL;
	free(all);
	return found;
}

static void large_cluster__the_summary_has_own_replicas_only(void **state)
{
	(void)state;
	report();
	s.node_id = 1;
	assert_true(exports_node_2());
	s.n_nodes = CN_FOLD_ABOVE + 1;
	assert_false(exports_node_2());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(one_replica_catches_up__the_rate_is_the_others, begin),
		cmocka_unit_test_setup(times__are_those_since_the_last_report, begin),
		cmocka_unit_test_setup(large_cluster__the_summary_has_own_replicas_only, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
