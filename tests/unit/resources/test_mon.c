/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The mon engine: its keys, limits that come, change and go, and when it looks.
 */
#include "tests/unit/resources/bed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define MEMORY "resources.system.memory_used."
#define LOAD   "resources.system.load_15min."

/** The next /proc/meminfo; NULL: the host's own. */
static const char *meminfo;

FILE *__real_fopen64(const char *path, const char *mode);
FILE *__wrap_fopen64(const char *path, const char *mode);

FILE *__wrap_fopen64(const char *path, const char *mode)
{
	return meminfo != NULL ? fmemopen((void *)(uintptr_t)meminfo, strlen(meminfo), "r")
			       : __real_fopen64(path, mode);
}

static void init__no_limits__keys_and_nothing_else(void **state)
{
	struct cn_map_value v;

	(void)state;
	bed_start();
	assert_string_equal(bed_text(MEMORY "state"), "stopped");
	assert_string_equal(bed_text(LOAD "state"), "stopped");
	assert_int_equal(bed_keys->ops->get(bed_keys, MEMORY "current", &v), 0);
	assert_int_equal(v.type, CN_MAP_I32);
	assert_int_equal(bed_keys->ops->get(bed_keys, LOAD "current", &v), 0);
	assert_int_equal(v.type, CN_MAP_DOUBLE);
	assert_int_equal(cn_map_u64(bed_keys, MEMORY "poll_period", 0), 3000);
	assert_int_equal(cn_map_u64(bed_keys, MEMORY "last_updated", 1), 0);
	bed_pass(10000);
	assert_int_equal(cn_map_u64(bed_keys, MEMORY "last_updated", 1), 0);
}

static void limit__from_the_start__measured_every_period(void **state)
{
	uint64_t first;

	(void)state;
	assert_int_equal(cn_map_set_str(bed_keys, MEMORY "max", "101"), 0);
	assert_int_equal(cn_map_set_u64(bed_keys, MEMORY "poll_period", 500), 0);
	bed_start();
	assert_string_equal(bed_text(MEMORY "state"), "running");
	first = cn_map_u64(bed_keys, MEMORY "last_updated", 0);
	assert_true(first == bed_now);
	assert_in_range(cn_map_u32(bed_keys, MEMORY "current", 1000), 0, 100);
	bed_pass(499);
	assert_true(cn_map_u64(bed_keys, MEMORY "last_updated", 0) == first);
	bed_pass(1);
	assert_true(cn_map_u64(bed_keys, MEMORY "last_updated", 0) == first + CN_MS(500));
	assert_string_equal(bed_text(LOAD "state"), "stopped");
}

static void memory_used__cached_files__are_free(void **state)
{
	(void)state;
	meminfo = "MemTotal:    1000 kB\nMemFree:      100 kB\nMemAvailable: 900 kB\n"
		  "Cached:       600 kB\nSwapCached:    50 kB\nSwapTotal:   1000 kB\n"
		  "SwapFree:     800 kB\nHugePages_Total:  70\n";
	assert_int_equal(cn_map_set_str(bed_keys, MEMORY "max", "80"), 0);
	bed_start();
	meminfo = NULL;
	assert_int_equal(cn_map_u32(bed_keys, MEMORY "current", 1000), 25);
	assert_string_equal(bed_text(MEMORY "state"), "running");
}

static void limit__changes_and_goes__state_follows(void **state)
{
	(void)state;
	bed_start();
	assert_int_equal(cn_map_set_str(bed_keys, LOAD "max", "-1"), 0);
	assert_string_equal(bed_text(LOAD "state"), "failed");
	assert_true(bed_logged("load_15min is above its limit"));
	assert_int_equal(cn_map_set_str(bed_keys, LOAD "max", "1e9"), 0);
	assert_string_equal(bed_text(LOAD "state"), "running");
	assert_true(bed_logged("within its limit"));
	bed_pass(3000);
	assert_false(bed_logged("limit"));
	assert_int_equal(cn_map_set_str(bed_keys, LOAD "max", "many"), 0);
	assert_string_equal(bed_text(LOAD "state"), "stopped");
	assert_true(bed_logged("is not a number"));
	assert_int_equal(cn_map_set_str(bed_keys, LOAD "max", "-1"), 0);
	assert_string_equal(bed_text(LOAD "state"), "failed");
	assert_int_equal(bed_keys->ops->del(bed_keys, LOAD "max"), 0);
	assert_string_equal(bed_text(LOAD "state"), "stopped");
	assert_true(bed_logged("no longer checked"));
}

static void period__out_of_range__said_and_the_old_one_holds(void **state)
{
	uint64_t last;

	(void)state;
	assert_int_equal(cn_map_set_str(bed_keys, LOAD "max", "1e9"), 0);
	bed_start();
	assert_int_equal(cn_map_set_u64(bed_keys, LOAD "poll_period", 499), 0);
	assert_true(bed_logged("is not between 500 and 120000"));
	/* The wd engine goes by the key. */
	assert_int_equal(cn_map_u64(bed_keys, LOAD "poll_period", 0), 3000);
	assert_false(bed_logged("is not between"));
	last = cn_map_u64(bed_keys, LOAD "last_updated", 0);
	bed_pass(2999);
	assert_true(cn_map_u64(bed_keys, LOAD "last_updated", 0) == last);
	assert_int_equal(cn_map_set_u64(bed_keys, LOAD "poll_period", 500), 0);
	bed_pass(1);
	assert_true(cn_map_u64(bed_keys, LOAD "last_updated", 0) == last + CN_MS(3000));
	bed_pass(500);
	assert_true(cn_map_u64(bed_keys, LOAD "last_updated", 0) == last + CN_MS(3500));
}

static void period__out_of_range_from_the_start__key_says_what_holds(void **state)
{
	(void)state;
	assert_int_equal(cn_map_set_u64(bed_keys, MEMORY "poll_period", 100), 0);
	bed_start();
	assert_true(bed_logged("memory_used: a poll_period of 100 ms is not between"));
	assert_int_equal(cn_map_u64(bed_keys, MEMORY "poll_period", 0), 3000);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, bed_open, bed_close)
	const struct CMUnitTest tests[] = {
		CASE(init__no_limits__keys_and_nothing_else),
		CASE(limit__from_the_start__measured_every_period),
		CASE(memory_used__cached_files__are_free),
		CASE(limit__changes_and_goes__state_follows),
		CASE(period__out_of_range__said_and_the_old_one_holds),
		CASE(period__out_of_range_from_the_start__key_says_what_holds),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
