/* SPDX-License-Identifier: BSD-3-Clause */
/* What the server writes to the log. */
#include "ipc-shm/server/report.h"
#include "ipc-shm/server/server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <syslog.h>
/* after the four that it wants before it */
#include <cmocka.h>

static char line[256];
static unsigned n_lines;

static void take(void *env, int priority, const char *text)
{
	(void)env;
	assert_int_equal(priority, LOG_WARNING);
	(void)strcpy(line, text); /* the same room */
	n_lines++;
}

static const struct cn_server_ops ops = {.log = take};

static void report_refusal__many_at_once__one_a_second_that_counts(void **state)
{
	struct cn_report r = {.ops = &ops};
	cn_ns now = CN_SEC(100);

	(void)state;
	n_lines = 0;
	for (unsigned i = 0; i < 1000; i++) {
		cn_report_refusal(&r, now + i, "user %u may not", i);
	}
	assert_int_equal(n_lines, 1);
	assert_string_equal(line, "user 0 may not");
	now += CN_SEC(1);
	cn_report_refusal(&r, now, "user %u may not", 7);
	assert_int_equal(n_lines, 2);
	assert_string_equal(
		line, "user 7 may not (999 more were refused since the last such line)");
	now += CN_SEC(1);
	cn_report_refusal(&r, now, "user %u may not", 8);
	assert_string_equal(line, "user 8 may not");
}

static void report__no_log__nothing(void **state)
{
	static const struct cn_server_ops none;
	struct cn_report r = {.ops = &none};

	(void)state;
	n_lines = 0;
	cn_report(&r, LOG_ERR, "nobody reads it");
	cn_report_refusal(&r, CN_SEC(1), "nor this");
	assert_int_equal(n_lines, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(report_refusal__many_at_once__one_a_second_that_counts),
		cmocka_unit_test(report__no_log__nothing),
	};

	return cmocka_run_group_tests_name("report", tests, NULL, NULL);
}
