/* SPDX-License-Identifier: BSD-3-Clause */
/* Which report of a durable group a node remembers, and for how many groups. */
#include "dataplane/cpg/cpg.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct cn_cpg engine;

static int begin(void **state)
{
	(void)state;
	memset(&engine, 0, sizeof engine);
	cn_cpg_groups_init(&engine.groups);
	return 0;
}

/** Orders a report in the group whose name is this number. */
static void report(uint32_t name, const uint64_t id[2], uint64_t epoch, bool is_copy)
{
	const struct cn_replica_report r = {.state = CN_REPLICA_REPORT_READY,
		.durable = true,
		.is_copy = is_copy,
		.commit = {.group = {id[0], id[1]}, .epoch = epoch},
		.clock_ns = 1};
	struct cn_cpg_group g = {.name.len = sizeof name};
	uint8_t buf[CN_REPLICA_REPORT_MAX];
	const struct cn_short_msg m = {.part = CN_CPG_PART_CONTINUED,
		.msg_len = CN_NATIVE_KIND_LEN + CN_NATIVE_KIND_REPORT,
		.data = buf,
		.len = (uint32_t)cn_replica_report_encode(&r, buf)};

	memcpy(g.name.value, &name, sizeof name);
	cn_list_init(&g.locals);
	assert_true(cn_cpg_reports_take(&engine, &g, &m, 1, 1));
}

static uint64_t kept_epoch(uint32_t idx)
{
	return engine.reports.kept[idx].report.commit.epoch;
}

static void earlier_or_replaced_history__not_kept(void **state)
{
	const uint64_t old[2] = {11, 12};
	const uint64_t other[2] = {21, 22};
	uint64_t successor[2] = {11, 12};

	(void)state;
	cn_group_id_derive(successor, 7);
	report(0, old, 5, false);
	report(0, old, 4, true);
	report(0, other, 9, false);
	assert_int_equal(kept_epoch(0), 5);
	report(0, successor, 3, false);
	report(0, old, 6, true);
	assert_int_equal(kept_epoch(0), 3);
	report(0, other, 1, true);
	assert_int_equal(kept_epoch(0), 1);
}

static void too_many_groups__the_longest_silent_is_forgotten(void **state)
{
	const uint64_t id[2] = {11, 12};

	(void)state;
	for (uint32_t name = 0; name < CN_CPG_REPORTS_KEPT; name++) {
		report(name, id, 1, true);
	}
	report(0, id, 1, true);
	report(CN_CPG_REPORTS_KEPT, id, 2, true);
	assert_int_equal(engine.reports.n, CN_CPG_REPORTS_KEPT);
	assert_int_equal(kept_epoch(0), 1);
	assert_int_equal(kept_epoch(1), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(earlier_or_replaced_history__not_kept, begin),
		cmocka_unit_test_setup(too_many_groups__the_longest_silent_is_forgotten, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
