/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The histogram: exactness below its resolution, its error bound above, ranks and merging.
 */
#include "apps/bench/histogram.h"

#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>
#include <string.h>

static struct cn_histogram a;

static int setup(void **state)
{
	(void)state;
	memset(&a, 0, sizeof a);
	return 0;
}

static void percentile__empty__zero(void **state)
{
	(void)state;
	assert_int_equal(cn_histogram_percentile(&a, 500000), 0);
	assert_int_equal(cn_histogram_mean(&a), 0);
}

static void percentile__small_values__exact(void **state)
{
	(void)state;
	for (uint64_t v = 1; v <= 100; v++) {
		cn_histogram_record(&a, v);
	}
	static const struct {
		uint32_t ppm;
		uint64_t value;
	} rows[] = {
		{0, 1},
		{1, 1},
		{10000, 1},
		{10001, 2},
		{500000, 50},
		{500001, 51},
		{990000, 99},
		{990001, 100},
		{999900, 100},
		{1000000, 100},
		{2000000, 100},
	};
	for (size_t i = 0; i < CN_ARRAY_LEN(rows); i++) {
		assert_int_equal(cn_histogram_percentile(&a, rows[i].ppm), rows[i].value);
	}
	assert_int_equal(cn_histogram_mean(&a), 50);
}

static void record__each_power_of_two__error_within_bound(void **state)
{
	(void)state;
	for (uint32_t bit = 0; bit < 64; bit++) {
		for (int64_t delta = -1; delta <= 1; delta++) {
			uint64_t value = ((uint64_t)1 << bit) + (uint64_t)delta;
			setup(NULL);
			cn_histogram_record(&a, value);
			cn_histogram_record(
				&a, UINT64_MAX); /* or the exact maximum would be told */
			uint64_t told = cn_histogram_percentile(&a, 500000);
			assert_true(told >= value);
			assert_true(told - value <= value / CN_HISTOGRAM_SUB);
		}
	}
}

static void record__extremes__kept_exactly(void **state)
{
	(void)state;
	cn_histogram_record(&a, 123456789);
	cn_histogram_record(&a, 987654321);
	assert_int_equal(a.min, 123456789);
	assert_int_equal(a.max, 987654321);
	assert_int_equal(cn_histogram_percentile(&a, CN_HISTOGRAM_PPM), 987654321);
	assert_int_equal(cn_histogram_percentile(&a, 0), 123456789);
	assert_int_equal(cn_histogram_mean(&a), (123456789 + 987654321) / 2);
}

static void percentile__one_outlier_in_ten_thousand__only_beyond_p99_99(void **state)
{
	(void)state;
	for (int i = 0; i < 9999; i++) {
		cn_histogram_record(&a, 100);
	}
	cn_histogram_record(&a, 50000);
	assert_int_equal(cn_histogram_percentile(&a, 999900), 100);
	assert_int_equal(cn_histogram_percentile(&a, 999901), 50000);
}

static const char *printed(const struct cn_histogram *h)
{
	static char text[8192];
	FILE *out = fmemopen(text, sizeof text, "w");

	assert_non_null(out);
	cn_histogram_print(h, out);
	assert_int_equal(fclose(out), 0);
	return text;
}

static void print__three_values__hdr_percentile_distribution(void **state)
{
	(void)state;
	cn_histogram_record(&a, 100);
	cn_histogram_record(&a, 200);
	cn_histogram_record(&a, 30000);
	assert_string_equal(printed(&a),
		"       Value     Percentile TotalCount 1/(1-Percentile)\n\n"
		"       0.100 0.000000000000          1           1.00\n"
		"       0.100 0.100000000000          1           1.11\n"
		"       0.100 0.200000000000          1           1.25\n"
		"       0.100 0.300000000000          1           1.43\n"
		"       0.200 0.400000000000          2           1.67\n"
		"       0.200 0.500000000000          2           2.00\n"
		"       0.200 0.550000000000          2           2.22\n"
		"       0.200 0.600000000000          2           2.50\n"
		"       0.200 0.650000000000          2           2.86\n"
		"      30.000 0.700000000000          3           3.33\n"
		"      30.000 1.000000000000          3\n"
		"#[Mean    =       10.100, StdDeviation   =       14.071]\n"
		"#[Max     =       30.000, Total count    =            3]\n"
		"#[Buckets =           57, SubBuckets     =          256]\n");
}

static void print__empty__heading_and_totals(void **state)
{
	(void)state;
	assert_non_null(strstr(printed(&a),
		"Percentile)\n\n#[Mean    =        0.000, StdDeviation   =        0.000]\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(percentile__empty__zero, setup),
		cmocka_unit_test_setup(percentile__small_values__exact, setup),
		cmocka_unit_test_setup(record__each_power_of_two__error_within_bound, setup),
		cmocka_unit_test_setup(record__extremes__kept_exactly, setup),
		cmocka_unit_test_setup(
			percentile__one_outlier_in_ten_thousand__only_beyond_p99_99, setup),
		cmocka_unit_test_setup(print__three_values__hdr_percentile_distribution, setup),
		cmocka_unit_test_setup(print__empty__heading_and_totals, setup),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
