/* SPDX-License-Identifier: BSD-3-Clause */
/* The rate limit of log lines: bursts, periods, and the count of omitted lines. */
#include "rings/base/ratelimit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define PERIOD CN_SEC(60)
#define BURST  3u

static uint32_t admitted(struct cn_ratelimit *r, cn_ns now, uint32_t n_lines)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < n_lines; i++) {
		n += cn_ratelimit_admit(r, now, PERIOD, BURST);
	}
	return n;
}

static void admit__flood__one_burst_per_period_from_its_first_line(void **state)
{
	struct cn_ratelimit r = {0};
	cn_ns first = CN_SEC(59);

	(void)state;
	assert_int_equal(admitted(&r, first, 1), 1);
	assert_int_equal(admitted(&r, first + PERIOD - 1, 10), BURST - 1);
	assert_int_equal(admitted(&r, first + PERIOD, 10), BURST);
}

static void take_omitted__period_has_ended__reports_once(void **state)
{
	struct cn_ratelimit r = {0};

	(void)state;
	assert_int_equal(admitted(&r, 0, 10), BURST);
	assert_int_equal(cn_ratelimit_take_omitted(&r, PERIOD - 1), 0);
	assert_int_equal(cn_ratelimit_take_omitted(&r, PERIOD), 10 - BURST);
	assert_int_equal(cn_ratelimit_take_omitted(&r, PERIOD), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(admit__flood__one_burst_per_period_from_its_first_line),
		cmocka_unit_test(take_omitted__period_has_ended__reports_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
