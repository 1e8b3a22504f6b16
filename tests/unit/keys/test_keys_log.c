/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the keys engine makes of a disk that fails and then works again, slowly. The store is
 * played here, so that each write ends when the test says.
 */
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/keys/keys_disk.h"
#include "controlplane/engines/keys/keys_engine.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* The store. */

struct cn_keys_store {
	uint64_t ticket; /**< handed over last */
	uint64_t done;
	int rc;
	unsigned n_whole; /**< tables handed over */
	uint32_t n_keys;  /**< in the last of them */
};

static struct cn_keys_store disk;

int cn_keys_store_open(const char *dir, uint32_t node, struct cn_keys_store **ret,
	uint8_t **ret_data, size_t *ret_len)
{
	(void)dir;
	(void)node;
	disk = (struct cn_keys_store){.ticket = 0};
	*ret = &disk;
	*ret_data = NULL;
	*ret_len = 0;
	return 0;
}

void cn_keys_store_close(struct cn_keys_store *s)
{
	(void)s;
}

int cn_keys_store_append(struct cn_keys_store *s, const void *data, size_t len, uint64_t ticket)
{
	(void)data;
	(void)len;
	s->ticket = ticket;
	return 0;
}

void cn_keys_store_replace(struct cn_keys_store *s, uint8_t *data, size_t len, uint64_t ticket)
{
	struct cn_cmap_store *store;
	struct cn_keys_disk_found found;
	struct cn_keys_table t;

	assert_int_equal(cn_cmap_store_open(&store), 0);
	assert_int_equal(cn_keys_table_init(&t, cn_cmap_store_map(store)), 0);
	assert_int_equal(cn_keys_disk_load(&t, data, len, &found), 0);
	s->n_keys = t.n;
	s->n_whole++;
	s->ticket = ticket;
	cn_cmap_store_close(store);
	free(data);
}

int cn_keys_store_done(struct cn_keys_store *s, uint64_t *ret_ticket)
{
	*ret_ticket = s->done;
	return s->rc;
}

int cn_keys_store_fd(const struct cn_keys_store *s)
{
	(void)s;
	return -1;
}

/** All that was handed over has ended so. */
static void written(int rc)
{
	disk.done = disk.ticket;
	disk.rc = rc;
}

/* The engine. */

static struct cn_cmap_store *store;
static struct cn_host host;
static struct cn_keys k;
static cn_ns now;
static unsigned n_said;

static void host_log(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	(void)text;
	n_said++;
}

static cn_ns host_now(void *env)
{
	(void)env;
	return now;
}

/** One more key. @return its ticket */
static uint64_t add(const char *key)
{
	struct cn_map_write w = {
		.kind = CN_MAP_WRITE_SET, .key = key, .value = {CN_MAP_STR, 2, "x"}};

	assert_int_equal(cn_keys_table_apply(&k.table, &w), 0);
	k.table.version.ring_seq = 8;
	k.table.version.pos++;
	return cn_keys_log_change(&k, key);
}

/** Is this change on disk? @return BUSY: not known yet; otherwise what its client is told */
static int look(uint64_t ticket)
{
	int rc;

	k.wake_at = CN_NEVER; /* as on_time() does */
	return cn_keys_log_poll(&k, &rc) < ticket ? -EBUSY : rc;
}

static int setup(void **state)
{
	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	host = (struct cn_host){.log = host_log, .now = host_now, .node = 1};
	now = CN_SEC(100);
	n_said = 0;
	memset(&k, 0, sizeof k);
	k.host = &host;
	assert_int_equal(cn_keys_table_init(&k.table, cn_cmap_store_map(store)), 0);
	assert_int_equal(cn_keys_log_open(&k, "/nowhere"), 0);
	written(0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_keys_log_close(&k);
	cn_cmap_store_close(store);
	return 0;
}

static void log__disk_fails_and_works_slowly__next_change_waits_for_its_own_end(void **state)
{
	uint64_t first = add("shared.a");
	uint64_t second;

	(void)state;
	assert_int_equal(look(first), -EBUSY);
	written(-ENOSPC);
	assert_int_equal(look(first), -ENOSPC);
	assert_int_equal(n_said, 1);
	second = add("shared.b");
	assert_int_equal(look(second), -EBUSY);
	assert_int_equal(look(second), -EBUSY); /* what is known is of the first */
	written(0);
	assert_int_equal(look(second), 0);
	assert_int_equal(n_said, 2);
}

static void log__disk_fails_and_no_more_changes__tried_again_now_and_then(void **state)
{
	uint64_t ticket = add("shared.a");

	(void)state;
	written(-EIO);
	assert_int_equal(look(ticket), -EIO);
	disk.n_whole = 0;
	for (unsigned i = 0; i < 60; i++) {
		written(-EIO);
		(void)look(0);
		assert_true(k.wake_at <= now + CN_SEC(10));
		now += CN_SEC(1);
	}
	assert_in_range(disk.n_whole, 6, 20);
	written(0);
	disk.n_whole = 0;
	for (unsigned i = 0; i < 60; i++) {
		(void)look(0);
		written(0);
		now += CN_SEC(1);
	}
	assert_in_range(disk.n_whole, 0, 1);
	assert_true(k.wake_at == CN_NEVER);
	assert_int_equal(n_said, 2);
}

static void close__file_is_broken__written_once_more(void **state)
{
	uint64_t ticket = add("shared.a");

	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		written(-EIO);
		(void)look(ticket);
	}
	disk.n_whole = 0;
	cn_keys_log_close(&k);
	assert_int_equal(disk.n_whole, 1);
	assert_int_equal(disk.n_keys, 1);
}

/** A part of another node's table: the file keeps what it had. */
static void log__table_of_no_version__not_tried_again(void **state)
{
	(void)add("shared.a");
	(void)state;
	k.table.version = (struct cn_keys_version){0};
	written(-EIO);
	disk.n_whole = 0;
	(void)look(0);
	cn_keys_log_close(&k);
	assert_int_equal(disk.n_whole, 0);
}

static void log__write_hangs__changes_fail_until_it_ends(void **state)
{
	uint64_t ticket = add("shared.a");

	(void)state;
	assert_int_equal(look(ticket), -EBUSY);
	now += CN_FILE_HEALTH_HANG - 1;
	assert_int_equal(look(ticket), -EBUSY);
	now += 1;
	assert_int_equal(look(ticket), -ETIMEDOUT);
	assert_int_equal(look(add("shared.b")), -ETIMEDOUT);
	assert_true(k.wake_at != CN_NEVER);
	written(0);
	ticket = add("shared.c");
	assert_int_equal(look(ticket), -EBUSY);
	written(0);
	assert_int_equal(look(ticket), 0);
	assert_int_equal(n_said, 2);
}

static void log__other_nodes_write_while_the_disk_fails__no_table_for_each(void **state)
{
	(void)state;
	(void)add("shared.a");
	for (unsigned i = 0; i < 2; i++) {
		written(-ENOSPC);
		(void)look(0);
	}
	disk.n_whole = 0;
	for (unsigned i = 0; i < 100; i++) {
		cn_keys_log_background(&k, "shared.a");
		written(-ENOSPC);
		(void)look(0);
	}
	assert_int_equal(disk.n_whole, 0);
	now += CN_SEC(5);
	(void)look(0);
	assert_int_equal(disk.n_whole, 1);
}

static void log__first_empty_file_fails__tried_again(void **state)
{
	(void)state;
	written(-ENOSPC);
	assert_int_equal(look(0), -ENOSPC);
	written(0);
	assert_int_equal(look(0), 0);
	assert_int_equal(disk.n_whole, 2);
	assert_int_equal(n_said, 2);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(log__disk_fails_and_works_slowly__next_change_waits_for_its_own_end),
		CASE(log__disk_fails_and_no_more_changes__tried_again_now_and_then),
		CASE(log__write_hangs__changes_fail_until_it_ends),
		CASE(log__other_nodes_write_while_the_disk_fails__no_table_for_each),
		CASE(log__first_empty_file_fails__tried_again),
		CASE(close__file_is_broken__written_once_more),
		CASE(log__table_of_no_version__not_tried_again),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
