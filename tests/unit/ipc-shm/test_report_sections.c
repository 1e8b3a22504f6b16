/* SPDX-License-Identifier: BSD-3-Clause */
/* The sections of a replica's report, as other releases write and cut them. */
#include "ipc-shm/proto/replica_report.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void no_values__no_bytes(void **state)
{
	static const struct cn_report_sections none;
	uint8_t buf[CN_REPORT_SECTIONS_MAX];

	(void)state;
	assert_int_equal(cn_report_sections_encode(&none, buf), 0);
}

static void largest_values__fit_and_come_back(void **state)
{
	struct cn_report_sections sent = {0};
	struct cn_report_sections got;
	uint8_t buf[CN_REPORT_SECTIONS_MAX];

	(void)state;
	memset(sent.times, 0xff, sizeof sent.times);
	sent.damage = (struct cn_damage_report){true, false, true, UINT64_MAX, UINT64_MAX - 1};
	cn_report_sections_decode(buf, cn_report_sections_encode(&sent, buf), &got);
	assert_true(got.damage.is_known && !got.damage.is_waiting && got.damage.is_lost);
	assert_int_equal(got.damage.n_repaired, UINT64_MAX);
	assert_int_equal(got.damage.offset, UINT64_MAX - 1);
	assert_memory_equal(got.times, sent.times, sizeof got.times);
}

static void unknown_type__skipped(void **state)
{
	static const uint8_t data[] = {250, 3, 0, CN_SECTION_TIMES, 1, 0, /* looks like a section */
		CN_SECTION_TIMES, 3, 0, 0x81, 0x01, 7, 251, 1, 0, 9};
	struct cn_report_sections got;

	(void)state;
	cn_report_sections_decode(data, sizeof data, &got);
	assert_int_equal(got.times[0].sum_ns, 129);
	assert_int_equal(got.times[0].count[0], 7);
	assert_int_equal(got.times[0].count[1], 0);
}

static void longer_body__known_fields_are_read(void **state)
{
	uint8_t data[3 + 0x400] = {CN_SECTION_TIMES, 0, 4};
	struct cn_report_sections got;

	(void)state;
	memset(data + 3, 5, sizeof data - 3);
	cn_report_sections_decode(data, sizeof data, &got);
	assert_int_equal(got.times[CN_TIME_N - 1].count[CN_DURATIONS_BUCKETS - 1], 5);
}

static void longest_report_cut_anywhere_in_its_sections__fixed_fields_stay(void **state)
{
	struct cn_replica_report sent = {.state = CN_REPLICA_REPORT_READY,
		.durable = true,
		.replicas = CN_REPLICA_REPORT_VOTERS,
		.clock_ns = 1,
		.service = {.state = CN_SERVICE_BEGUN, .refused = 157}};
	uint8_t buf[CN_REPLICA_REPORT_MAX];
	struct cn_replica_report got;
	size_t len;

	(void)state;
	memset(sent.why, 'x', sizeof sent.why - 1);
	memset(sent.sections.times, 0xff, sizeof sent.sections.times);
	len = cn_replica_report_encode(&sent, buf);
	for (size_t cut = CN_REPLICA_REPORT_FIXED_MAX; cut <= len; cut++) {
		assert_true(cn_replica_report_decode(buf, cut, &got));
		assert_int_equal(got.service.refused, 157);
		assert_int_equal(got.sections.times[0].sum_ns, cut == len ? UINT64_MAX : 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_values__no_bytes),
		cmocka_unit_test(largest_values__fit_and_come_back),
		cmocka_unit_test(unknown_type__skipped),
		cmocka_unit_test(longer_body__known_fields_are_read),
		cmocka_unit_test(longest_report_cut_anywhere_in_its_sections__fixed_fields_stay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
