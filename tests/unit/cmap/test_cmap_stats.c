/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The map of statistics: computed when it is read, and what of it can be tracked and written.
 */
#include "controlplane/cmap/cmap_stats.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cmap_stats *stats;
static struct cn_map *m;
static cn_ns now;
static uint64_t counter;
static bool client;
static char cleared[32];
static unsigned n_told;
static bool observed; /* in the last refresh */

static void refresh(void *env, struct cn_map *map)
{
	(void)env;
	assert_int_equal(cn_map_set_u64(map, "stats.srp.count", counter), 0);
	observed = cn_cmap_stats_is_observed(stats);
	if (client) {
		assert_int_equal(cn_map_set_u64(map, "stats.ipcs.x", 1), 0);
	} else {
		(void)map->ops->del(map, "stats.ipcs.x");
	}
}

static int clear(void *env, const char *what)
{
	(void)env;
	(void)snprintf(cleared, sizeof cleared, "%s", what);
	counter = 0;
	return strcmp(what, "none") == 0 ? -ENOENT : 0;
}

static cn_ns clock_now(void *env)
{
	(void)env;
	return now;
}

static const struct cn_cmap_stats_ops ops = {.refresh = refresh, .clear = clear, .now = clock_now};

static int setup(void **state)
{
	(void)state;
	now = CN_SEC(1);
	counter = 5;
	client = false;
	n_told = 0;
	assert_int_equal(cn_cmap_stats_open(&ops, NULL, &stats), 0);
	m = cn_cmap_stats_map(stats);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_cmap_stats_close(stats);
	cn_cmap_stats_close(NULL);
	return 0;
}

static void count(void *arg, const struct cn_map_change *c)
{
	(void)arg;
	(void)c;
	(void)cn_map_u64(m, "stats.srp.count", 0); /* reading in there does not turn in circles */
	n_told++;
}

static void stats_get__time_passes__values_of_now(void **state)
{
	(void)state;
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 5);
	counter = 6;
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 5); /* the same moment */
	now += CN_MS(2);
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 6);
	assert_string_equal(m->ops->next(m, "stats.", NULL, NULL), "stats.srp.count");
}

static void stats_get__the_key_just_listed__not_computed_again(void **state)
{
	(void)state;
	assert_string_equal(m->ops->next(m, "stats.", NULL, NULL), "stats.srp.count");
	counter = 6;
	now += CN_MS(2);
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 5);
	now += CN_MS(100);
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 6);
	assert_null(m->ops->next(m, "stats.", "stats.srp.count", NULL));
	counter = 7;
	now += CN_MS(2);
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 7);
}

static void stats_poll__no_tracker__unobserved_until_read_or_cleared(void **state)
{
	(void)state;
	cn_cmap_stats_poll(stats);
	assert_false(observed);
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 5 && observed);
	now += CN_MS(2);
	cn_cmap_stats_poll(stats);
	assert_int_equal(cn_map_set_u64(m, "stats.clear.knet", 1), 0);
	assert_true(observed);
}

static void stats_set__only_clearing__the_rest_is_refused(void **state)
{
	struct cn_map_value v = {.type = CN_MAP_STR, .len = 2, .data = "1"};

	(void)state;
	assert_int_equal(m->ops->set(m, "stats.srp.count", &v), -EACCES);
	assert_int_equal(m->ops->del(m, "stats.srp.count"), -EACCES);
	assert_int_equal(m->ops->adjust(m, "stats.srp.count", 1), -EACCES);
	assert_int_equal(m->ops->may_write(m, "stats.clear.all"), 0);
	assert_int_equal(m->ops->protect(m, "x", false), 0);
	assert_true(cn_map_u64(m, "stats.srp.count", 0) == 5);
	assert_int_equal(m->ops->set(m, "stats.clear.totem", &v), 0);
	assert_string_equal(cleared, "totem");
	assert_true(cn_map_u64(m, "stats.srp.count", 9) == 0);
	assert_int_equal(m->ops->set(m, "stats.clear.none", &v), -ENOENT);
	v.len = 1;
	assert_int_equal(m->ops->set(m, "stats.clear.all", &v), -EINVAL);
}

static void stats_track__prefix_and_key__told_when_looked_at(void **state)
{
	struct cn_map_track t = {.key = "stats.ipcs.",
		.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_PREFIX,
		.fn = count};
	uint64_t id;

	(void)state;
	assert_int_equal(m->ops->track(m, &t, &id), -ENOTSUP);
	t.mask = CN_MAP_ADD | CN_MAP_DELETE | CN_MAP_PREFIX;
	assert_int_equal(m->ops->track(m, &t, &id), 0);
	client = true;
	now += CN_MS(2);
	cn_cmap_stats_poll(stats);
	assert_int_equal(n_told, 1);
	client = false;
	now += CN_MS(2);
	cn_cmap_stats_poll(stats);
	assert_int_equal(n_told, 2);
	assert_int_equal(m->ops->untrack(m, id), 0);
	t = (struct cn_map_track){.key = "stats.srp.count", .mask = CN_MAP_MODIFY, .fn = count};
	assert_int_equal(m->ops->track(m, &t, &id), 0);
	counter++;
	now += CN_MS(2);
	cn_cmap_stats_poll(stats);
	assert_int_equal(n_told, 3);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(stats_get__time_passes__values_of_now),
		CASE(stats_get__the_key_just_listed__not_computed_again),
		CASE(stats_poll__no_tracker__unobserved_until_read_or_cleared),
		CASE(stats_set__only_clearing__the_rest_is_refused),
		CASE(stats_track__prefix_and_key__told_when_looked_at),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
