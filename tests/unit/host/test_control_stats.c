/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clients in the map of statistics: their keys come and go with them. The clients are numbers,
 * the map counts.
 */
#include "controlplane/host/control_internal.h"
#include "dataplane/core/recorder.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N_CLIENTS 20000u
/** Keys of one client. */
#define N_KEYS 13u

static struct cn_control c;
static struct cn_stats_page pages[2];
static uint32_t n_clients;
static uint32_t generation[N_CLIENTS]; /**< [n_clients] of who has the slot */
static unsigned n_appeared;            /**< clients */
static unsigned n_deleted;             /**< keys of clients */
static uint64_t active;
static uint64_t closed;

/* ---- the daemon ---- */

void cn_server_each(const struct cn_server *s,
	void (*fn)(void *env, const struct cn_server_client *c), void *env)
{
	(void)s;
	for (uint32_t i = 0; i < n_clients; i++) {
		struct cn_server_client one = {.id = (uint64_t)generation[i] << 32 | i};
		fn(env, &one);
	}
}

uint32_t cn_recorder_read(const struct cn_recorder *r, struct cn_record *ret, uint32_t max)
{
	(void)r;
	(void)ret;
	(void)max;
	return 0;
}

int cn_cmap_stats_open(const struct cn_cmap_stats_ops *ops, void *env, struct cn_cmap_stats **ret)
{
	(void)ops;
	(void)env;
	(void)ret;
	return 0;
}

bool cn_cmap_stats_is_observed(const struct cn_cmap_stats *s)
{
	(void)s;
	return true;
}

void cn_cmap_stats_close(struct cn_cmap_stats *s)
{
	assert_null(s);
}

static int set(struct cn_map *m, const char *key, const struct cn_map_value *v)
{
	(void)m;
	n_appeared += strstr(key, ".procname") != NULL;
	if (strcmp(key, "stats.ipcs.global.active") == 0) {
		memcpy(&active, v->data, sizeof active);
	} else if (strcmp(key, "stats.ipcs.global.closed") == 0) {
		memcpy(&closed, v->data, sizeof closed);
	}
	return 0;
}

static int del(struct cn_map *m, const char *key)
{
	(void)m;
	n_deleted += strncmp(key, "stats.ipcs.", 11) == 0;
	return strncmp(key, "stats.ipcs.", 11) == 0 ? 0 : -ENOENT;
}

static const struct cn_map_ops map_ops = {.size = sizeof map_ops, .set = set, .del = del};
static struct cn_map map = {.ops = &map_ops};

static void look(void)
{
	c.now += CN_SEC(1);
	n_appeared = 0;
	n_deleted = 0;
	cn_control_stats_ops.refresh(&c, &map);
}

static int setup(void **state)
{
	(void)state;
	memset(&c, 0, sizeof c);
	c.planes.stats.map.base = &pages[0];
	c.counters.map.base = &pages[1];
	c.server = (struct cn_server *)(void *)&c; /* nobody looks inside */
	for (uint32_t i = 0; i < N_CLIENTS; i++) {
		generation[i] = 1;
	}
	return cn_control_stats_open(&c);
}

static int teardown(void **state)
{
	(void)state;
	cn_control_stats_close(&c);
	return 0;
}

static void refresh__clients_come_and_go__so_do_their_keys(void **state)
{
	(void)state;
	n_clients = 40;
	look();
	assert_int_equal(n_appeared, 40);
	assert_int_equal(active, 40);
	look();
	assert_int_equal(n_appeared + n_deleted, 0);
	generation[7] = 2; /* its slot has another one already */
	n_clients = 38;
	look();
	assert_int_equal(n_appeared, 1);
	assert_int_equal(n_deleted, 3 * N_KEYS);
	assert_int_equal(active, 38);
	assert_int_equal(closed, 3);
}

static void refresh__client_comes_right_after_a_look__has_its_keys(void **state)
{
	(void)state;
	n_clients = 3;
	look();
	n_clients = 4;
	cn_control_stats_ops.refresh(&c, &map);
	assert_int_equal(n_appeared, 4);
	cn_control_stats_ops.refresh(&c, &map);
	assert_int_equal(n_appeared, 4);
	n_clients = 3;
	look();
	assert_int_equal(n_deleted, N_KEYS);
}

/* It is the control thread's time: with a search for each client this would take minutes. */
static void clear__many_clients__time_grows_with_their_number(void **state)
{
	(void)state;
	n_clients = N_CLIENTS;
	look();
	assert_int_equal(active, N_CLIENTS);
	for (unsigned i = 0; i < 1000; i++) {
		assert_int_equal(cn_control_stats_ops.clear(&c, "ipc"), 0);
	}
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(refresh__clients_come_and_go__so_do_their_keys),
		T(refresh__client_comes_right_after_a_look__has_its_keys),
		T(clear__many_clients__time_grows_with_their_number),
	};

	return cmocka_run_group_tests_name("control_stats", tests, NULL, NULL);
}
