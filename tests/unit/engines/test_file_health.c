/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reports of files that cannot be written: log lines, their rate limit, and the list of faults.
 */
#include "controlplane/storage/file_health.h"

#include "controlplane/cmap/cmap_store.h"

#include <stdio.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cmap_store *store;
static struct cn_file_health file;
static struct cn_file_fault faults[4];
static char line[512];
static unsigned n_lines;

static void take_line(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	(void)snprintf(line, sizeof line, "%s", text);
	n_lines++;
}

static uint32_t list_faults(void)
{
	return cn_file_health_faults(file.keys, faults, CN_ARRAY_LEN(faults));
}

static int setup(void **state)
{
	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	file = (struct cn_file_health){.keys = cn_cmap_store_map(store),
		.log = take_line,
		.name = "a",
		.effect = "It is lost.",
		.path = "/state/a"};
	n_lines = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_cmap_store_close(store);
	return 0;
}

static void report__fails_for_long_and_recovers__one_line_each(void **state)
{
	(void)state;
	cn_file_health_report(&file, 0, 0);
	for (unsigned i = 0; i < 100; i++) {
		cn_file_health_report(&file, -ENOSPC, i * CN_FILE_HEALTH_INTERVAL);
	}
	assert_int_equal(n_lines, 1);
	assert_string_equal(line, "Cannot write /state/a: No space left on device. It is lost. "
				  "Free space or inodes on that file system.");
	assert_int_equal(list_faults(), 1);
	assert_string_equal(faults[0].path, "/state/a");
	assert_string_equal(faults[0].effect, "It is lost.");
	assert_int_equal(faults[0].error, ENOSPC);
	cn_file_health_report(&file, 0, 100 * CN_FILE_HEALTH_INTERVAL);
	assert_int_equal(n_lines, 2);
	assert_string_equal(line, "/state/a can be written again.");
	assert_null(file.keys->ops->next(file.keys, CN_FILE_HEALTH_PREFIX, NULL, NULL));
}

static void report__every_other_write_fails__lines_are_limited_and_keys_are_not(void **state)
{
	(void)state;
	for (unsigned i = 0; i <= 100; i++) {
		cn_file_health_report(&file, i % 2 == 0 ? -EIO : 0, CN_SEC(i));
		assert_int_equal(list_faults(), i % 2 == 0);
	}
	assert_int_equal(n_lines, 2 * CN_FILE_HEALTH_LINES);
	cn_file_health_report(&file, -EIO, CN_FILE_HEALTH_INTERVAL);
	assert_int_equal(n_lines, 2 * CN_FILE_HEALTH_LINES + 1);
}

static void faults__two_files_and_one_is_forgotten__the_other_stays(void **state)
{
	struct cn_file_health other = file;

	(void)state;
	other.name = "b";
	cn_file_health_report(&file, -EROFS, 0);
	cn_file_health_report(&other, -ETIMEDOUT, 0);
	assert_int_equal(list_faults(), 2);
	assert_int_equal(cn_file_health_faults(file.keys, faults, 1), 1);
	cn_file_health_forget(&file);
	assert_int_equal(list_faults(), 1);
	assert_int_equal(faults[0].error, ETIMEDOUT);
	assert_int_equal(n_lines, 2);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(report__fails_for_long_and_recovers__one_line_each),
		CASE(report__every_other_write_fails__lines_are_limited_and_keys_are_not),
		CASE(faults__two_files_and_one_is_forgotten__the_other_stays),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
