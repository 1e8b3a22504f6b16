/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The wd engine with a file as its watchdog: what is tickled when, and what stops it.
 */
#include "controlplane/engines/wd/wd_action.h"
#include "controlplane/engines/wd/wd_device.h"
#include "tests/unit/resources/bed.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define P77 "resources.process.77."

static char path[64];
static int n_resets;
static int n_offs;

int cn_wd_action(bool off)
{
	n_resets += !off;
	n_offs += off;
	return -EPERM;
}

static int setup(void **state)
{
	int fd;

	(void)snprintf(path, sizeof path, "/tmp/cn_wd_XXXXXX");
	fd = mkstemp(path);
	assert_true(fd >= 0);
	(void)close(fd);
	n_resets = n_offs = 0;
	return bed_open(state);
}

static int teardown(void **state)
{
	int rc = bed_close(state);

	(void)unlink(path);
	return rc;
}

/** What was written to the device: a dot for each tickle. */
static const char *written(void)
{
	static char buf[256];
	FILE *f = fopen(path, "rb");
	size_t n;

	assert_non_null(f);
	n = fread(buf, 1, sizeof buf - 1, f);
	(void)fclose(f);
	for (size_t i = 0; i < n; i++) {
		buf[i] = buf[i] == '\0' ? '.' : buf[i];
	}
	buf[n] = '\0';
	return buf;
}

static void start_with_device(void)
{
	assert_int_equal(cn_map_set_str(bed_keys, "resources.watchdog_device", path), 0);
	assert_int_equal(cn_map_set_u32(bed_keys, "resources.watchdog_timeout", 4), 0);
	bed_start();
	assert_string_equal(written(), ""); /* nobody tickles until the loop runs */
	bed_pass(0);
	assert_true(bed_logged("does not support the watchdog ioctls"));
	assert_string_equal(written(), ".");
}

static void set(const char *name, const char *value)
{
	char key[64];

	(void)snprintf(key, sizeof key, P77 "%s", name);
	assert_int_equal(cn_map_set_str(bed_keys, key, value), 0);
}

static void beat(void)
{
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "last_updated", bed_now), 0);
}

static void process(const char *recovery)
{
	set("recovery", recovery);
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "poll_period", 1000), 0);
	set("state", "stopped");
	bed_pass(20000); /* registered, not started: nobody waits for its beats */
	beat();
	set("state", "running");
}

static void init__no_device__timeout_is_told(void **state)
{
	(void)state;
	bed_start();
	assert_int_equal(cn_map_u32(bed_keys, "resources.watchdog_timeout", 0), 6);
	bed_pass(20000);
	bed_stop();
	assert_int_equal(cn_map_set_u32(bed_keys, "resources.watchdog_timeout", 121), 0);
	assert_int_equal(cn_map_set_str(bed_keys, "resources.watchdog_device", "off"), 0);
	bed_start();
	assert_true(bed_logged("121 is not between 2 and 120"));
	bed_stop();
	assert_int_equal(
		cn_map_set_str(bed_keys, "resources.watchdog_device", "/nowhere/at/all"), 0);
	bed_start();
	bed_pass(0);
	assert_true(bed_logged("Cannot open watchdog"));
}

static void device__all_is_well__tickled_twice_a_timeout_and_closed(void **state)
{
	(void)state;
	start_with_device();
	bed_pass(1999);
	assert_string_equal(written(), ".");
	bed_pass(4001);
	assert_string_equal(written(), "....");
	bed_stop();
	assert_string_equal(written(), "....V");
}

static void process__silent_while_running__not_tickled_any_more(void **state)
{
	size_t n;

	(void)state;
	start_with_device();
	process("watchdog");
	for (unsigned i = 0; i < 20; i++) {
		bed_pass(900);
		beat();
	}
	assert_false(bed_logged("failed"));
	bed_pass(1499);
	assert_false(bed_logged("failed"));
	bed_pass(1100);
	assert_true(bed_logged(
		"Resource resources.process.77 has failed; its recovery action is watch"));
	bed_pass(2000);
	n = strlen(written());
	bed_pass(60000);
	assert_int_equal(strlen(written()), n);
	assert_int_equal(n_resets + n_offs, 0);
}

static void process__host_stands_still__has_one_more_period(void **state)
{
	(void)state;
	start_with_device();
	process("reboot");
	bed_now += CN_SEC(62);
	bed_pass(500);
	beat();
	bed_pass(1000);
	assert_int_equal(n_resets, 0);
	bed_now += CN_SEC(62);
	bed_pass(500);
	assert_int_equal(n_resets, 0);
	bed_pass(600);
	assert_int_equal(n_resets, 1);
}

static void process__without_period__only_its_word_counts(void **state)
{
	(void)state;
	start_with_device();
	process("quit");
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "poll_period", 0), 0);
	bed_pass(60000);
	assert_false(bed_logged("failed"));
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "poll_period", 1000), 0);
	bed_pass(900);
	beat();
	bed_pass(1000);
	assert_false(bed_logged("failed"));
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "poll_period", 0), 0);
	bed_pass(60000);
	assert_false(bed_logged("failed"));
	set("state", "failed");
	assert_true(bed_logged("its recovery action is quit"));
}

static void process__shorter_period__counts_once_the_old_one_is_over(void **state)
{
	(void)state;
	start_with_device();
	process("watchdog");
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "poll_period", 10000), 0);
	bed_pass(1000);
	beat();
	bed_pass(9000);
	assert_int_equal(cn_map_set_u64(bed_keys, P77 "poll_period", 500), 0);
	bed_pass(1000);
	assert_false(bed_logged("failed"));
	for (unsigned i = 0; i < 40; i++) {
		beat();
		bed_pass(500);
	}
	assert_false(bed_logged("failed"));
	bed_pass(1000);
	assert_true(bed_logged("has failed"));
}

static void process__says_that_it_failed__its_recovery(void **state)
{
	(void)state;
	start_with_device();
	process("quit");
	set("state", "failed");
	assert_true(bed_logged("its recovery action is quit"));
	bed_pass(2000);
	assert_true(bed_logged("keepalives stopped"));
}

static void process__recovery_of_the_host__done_once(void **state)
{
	(void)state;
	bed_start();
	process("reboot");
	set("state", "failed");
	set("poll_period_of_another_kind", "x");
	assert_int_equal(n_resets, 1);
	assert_true(bed_logged("cannot be reset"));
	set("state", "running");
	set("recovery", "shutdown");
	bed_pass(5000);
	assert_int_equal(n_offs, 1);
	assert_true(bed_logged("cannot be switched off"));
}

static void process__no_recovery_or_none__nothing_happens(void **state)
{
	(void)state;
	start_with_device();
	set("state", "running");
	assert_true(bed_logged("its recovery key is not set"));
	set("recovery", "none");
	bed_pass(20000);
	assert_true(bed_logged("its recovery action is none"));
	bed_pass(20000);
	assert_false(bed_logged("keepalives stopped"));
	assert_int_equal(n_resets + n_offs, 0);
}

static void process__stopped_or_gone__not_watched(void **state)
{
	(void)state;
	start_with_device();
	process("watchdog");
	set("state", "stopped");
	bed_pass(20000);
	assert_false(bed_logged("failed"));
	beat();
	set("state", "running");
	assert_int_equal(bed_keys->ops->del(bed_keys, P77 "state"), 0);
	bed_pass(20000);
	assert_false(bed_logged("failed"));
}

static void resource__there_before_the_engine__watched(void **state)
{
	(void)state;
	set("recovery", "watchdog");
	set("state", "failed");
	bed_start();
	assert_true(bed_logged("has failed"));
}

static void key__of_other_forms__ignored(void **state)
{
	(void)state;
	bed_start();
	assert_int_equal(cn_map_set_str(bed_keys, "resources.process.state", "failed"), 0);
	assert_int_equal(cn_map_set_str(bed_keys, "resources.system.state", "failed"), 0);
	assert_int_equal(cn_map_set_u8(bed_keys, P77 "state", 1), 0);
	assert_int_equal(cn_map_set_u8(bed_keys, P77 "recovery", 1), 0);
	bed_pass(60000);
	assert_false(bed_logged("failed"));
}

static void resources__more_than_are_watched__told_once(void **state)
{
	char key[64];

	(void)state;
	bed_start();
	for (unsigned i = 0; i < 1100; i++) {
		(void)snprintf(key, sizeof key, "resources.process.%u.state", i);
		assert_int_equal(cn_map_set_str(bed_keys, key, "stopped"), 0);
		assert_true(bed_logged("The limit of 1024 resources is reached") == (i == 1024));
	}
	assert_int_equal(bed_keys->ops->del(bed_keys, P77 "state"), 0);
	set("state", "running"); /* there is room for it again */
	assert_true(bed_logged("its recovery key is not set"));
}

static void exit__other_engines_run__disarmed_first(void **state)
{
	(void)state;
	/* What the others still write to disk may take longer than the watchdog waits. */
	assert_int_equal(cn_engine_v1.priority, UINT16_MAX);
}

static void wd_device__file__tickles_and_the_end(void **state)
{
	struct cn_wd_device d;

	(void)state;
	assert_int_equal(cn_wd_device_open(&d, "/nowhere/at/all", 5), -ENOENT);
	cn_wd_device_close(&d);
	assert_int_equal(cn_wd_device_open(&d, path, 5), 0);
	assert_int_equal(cn_wd_device_seconds(&d), 0);
	assert_int_equal(cn_wd_device_tickle(&d), 0);
	cn_wd_device_close(&d);
	assert_string_equal(written(), ".V");
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(init__no_device__timeout_is_told),
		CASE(device__all_is_well__tickled_twice_a_timeout_and_closed),
		CASE(process__silent_while_running__not_tickled_any_more),
		CASE(process__host_stands_still__has_one_more_period),
		CASE(process__without_period__only_its_word_counts),
		CASE(process__shorter_period__counts_once_the_old_one_is_over),
		CASE(process__says_that_it_failed__its_recovery),
		CASE(process__recovery_of_the_host__done_once),
		CASE(process__no_recovery_or_none__nothing_happens),
		CASE(process__stopped_or_gone__not_watched),
		CASE(resource__there_before_the_engine__watched),
		CASE(key__of_other_forms__ignored),
		CASE(resources__more_than_are_watched__told_once),
		CASE(exit__other_engines_run__disarmed_first),
		CASE(wd_device__file__tickles_and_the_end),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
