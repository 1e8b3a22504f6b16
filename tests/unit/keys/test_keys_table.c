/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of replicated keys, its digest, and becoming another's.
 */
#include "controlplane/cmap/cmap_index.h"
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/keys/keys_hash.h"
#include "controlplane/engines/keys/keys_table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cmap_store *stores[2];
static struct cn_keys_table t;
static struct cn_keys_table other;

static int setup(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(cn_cmap_store_open(&stores[i]), 0);
	}
	assert_int_equal(cn_keys_table_init(&t, cn_cmap_store_map(stores[0])), 0);
	assert_int_equal(cn_keys_table_init(&other, cn_cmap_store_map(stores[1])), 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		cn_cmap_store_close(stores[i]);
	}
	return 0;
}

static struct cn_map_value text(const char *s)
{
	return s == NULL ? (struct cn_map_value){.type = CN_MAP_NONE}
			 : (struct cn_map_value){
				   .type = CN_MAP_STR, .len = (uint32_t)strlen(s) + 1, .data = s};
}

static int set(struct cn_keys_table *to, const char *key, const char *value)
{
	return cn_keys_table_apply(to,
		&(struct cn_map_write){.kind = CN_MAP_WRITE_SET, .key = key, .value = text(value)});
}

static int del(struct cn_keys_table *to, const char *key)
{
	return cn_keys_table_apply(
		to, &(struct cn_map_write){.kind = CN_MAP_WRITE_DELETE, .key = key});
}

static int swap(const char *key, const char *expected, const char *value)
{
	return cn_keys_table_apply(&t, &(struct cn_map_write){.kind = CN_MAP_WRITE_SWAP,
					       .key = key,
					       .expected = text(expected),
					       .value = text(value)});
}

static void table_apply__same_keys_by_other_ways__same_digest(void **state)
{
	(void)state;
	assert_int_equal(set(&t, "shared.a", "1"), 0);
	assert_int_equal(set(&t, "shared.b", "2"), 0);
	assert_int_equal(set(&other, "shared.b", "3"), 0);
	assert_int_equal(set(&other, "shared.c", "3"), 0);
	assert_int_equal(set(&other, "shared.a", "1"), 0);
	assert_true(t.digest != other.digest);
	assert_int_equal(set(&other, "shared.b", "2"), 0);
	assert_int_equal(del(&other, "shared.c"), 0);
	assert_true(t.digest == other.digest);
	assert_int_equal(t.n, 2);
	assert_int_equal(t.bytes, 2 * (8 + 2));
	assert_int_equal(set(&t, "shared.a", "1"), 0); /* no change */
	assert_true(t.digest == other.digest);
	assert_int_equal(del(&t, "shared.a"), 0);
	assert_int_equal(del(&t, "shared.b"), 0);
	assert_true(t.digest == 0 && t.bytes == 0 && t.n == 0);
}

static void table_apply__wishes__as_the_map_says(void **state)
{
	static char big[CN_MAP_VALUE_MAX + 2];
	struct cn_map_write inc = {.kind = CN_MAP_WRITE_ADJUST, .key = "shared.n", .by = -1};
	uint32_t one = 0;

	(void)state;
	memset(big, 'x', sizeof big - 1);
	assert_int_equal(set(&t, "other.a", "1"), -EINVAL);
	assert_int_equal(set(&t, "shared.a b", "1"), -ENAMETOOLONG);
	assert_int_equal(set(&t, "shared.a", big), -EINVAL);
	assert_int_equal(del(&t, "shared.a"), -ENOENT);
	assert_int_equal(cn_keys_table_apply(&t, &inc), -ENOENT);
	assert_int_equal(cn_keys_table_apply(&t, &(struct cn_map_write){.kind = CN_MAP_WRITE_SET,
							 .key = "shared.n",
							 .value = {CN_MAP_U32, sizeof one, &one}}),
		0);
	assert_int_equal(cn_keys_table_apply(&t, &inc), 0);
	assert_true(cn_map_u32(t.map, "shared.n", 0) == UINT32_MAX);
	assert_int_equal(set(&t, "shared.n", "text"), 0);
	assert_int_equal(cn_keys_table_apply(&t, &inc), -EINVAL);
	assert_int_equal(t.n, 1);
	assert_false(cn_keys_table_is_key("shared"));
	assert_true(cn_keys_table_is_key("shared.x"));
}

static void table_apply__compare_and_set__only_on_the_expected_value(void **state)
{
	(void)state;
	assert_int_equal(swap("shared.a", "1", "2"), -ENOENT);
	assert_int_equal(swap("shared.a", NULL, NULL), 0);
	assert_int_equal(swap("shared.a", NULL, "1"), 0);
	assert_int_equal(swap("shared.a", NULL, "2"), -EEXIST);
	assert_int_equal(swap("shared.a", "2", "3"), -EEXIST);
	assert_int_equal(swap("shared.a", "1", "2"), 0);
	assert_string_equal(cn_map_str(t.map, "shared.a"), "2");
	assert_int_equal(swap("shared.a", "2", NULL), 0);
	assert_int_equal(t.n, 0);
	assert_true(t.digest == 0);
}

static void table_apply__full__no_space_until_something_goes(void **state)
{
	static char big[CN_MAP_VALUE_MAX];
	char key[32];
	uint32_t n = 0;
	int rc;

	(void)state;
	memset(big, 'x', sizeof big - 1);
	do {
		(void)snprintf(key, sizeof key, "shared.%08u", n++);
		rc = set(&t, key, big);
	} while (rc == 0);
	assert_int_equal(rc, -ENOSPC);
	assert_true(t.bytes + t.n * CN_KEYS_ENTRY <= CN_KEYS_BYTES_MAX);
	assert_true(t.bytes + t.n * CN_KEYS_ENTRY > CN_KEYS_BYTES_MAX - 2 * sizeof big);
	assert_int_equal(set(&t, "shared.00000000", big), 0);
	assert_int_equal(del(&t, "shared.00000000"), 0);
	assert_int_equal(set(&t, key, big), 0);
}

/** Half of the map stays free for the keys of the node, however small the shared ones are. */
static void table_apply__full_of_small_keys__no_space(void **state)
{
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SET, .key = "shared.a", .value = text("x")};

	(void)state;
	assert_true(sizeof(struct cn_cmap_entry) <= CN_KEYS_ENTRY);
	assert_true(CN_KEYS_BYTES_MAX <= CN_CMAP_STORE_ROOM / 2);
	t.n = CN_KEYS_BYTES_MAX / CN_KEYS_ENTRY - 1; /* as if of keys behind this one */
	assert_int_equal(cn_keys_table_apply(&t, &w), 0);
	w.key = "shared.b";
	assert_int_equal(cn_keys_table_apply(&t, &w), -ENOSPC);
	/* What a file has was accepted once. */
	assert_int_equal(cn_keys_table_redo(&t, &w), 0);
	w.key = "own";
	assert_int_equal(cn_keys_table_redo(&t, &w), -EINVAL);
}

static void table_install__other_table__becomes_equal_and_counts(void **state)
{
	static const struct cn_keys_version version = {.ring_seq = 8, .pos = 3};
	struct cn_keys_install in;
	struct cn_map_value v;
	const char *key = NULL;

	(void)state;
	assert_int_equal(set(&t, "shared.a", "1"), 0);
	assert_int_equal(set(&t, "shared.c", "3"), 0);
	assert_int_equal(set(&t, "shared.e", "5"), 0);
	assert_int_equal(set(&other, "shared.b", "2"), 0);
	assert_int_equal(set(&other, "shared.c", "3"), 0);
	assert_int_equal(set(&other, "shared.e", "x"), 0);
	cn_keys_table_install_begin(&in, &t, (const bool[CN_KEYS_BUCKETS]){0});
	while ((key = other.map->ops->next(other.map, CN_KEYS_PREFIX, key, &v)) != NULL) {
		assert_int_equal(cn_keys_table_install(&in, key, &v), 0);
	}
	v = text("x");
	assert_int_equal(cn_keys_table_install(&in, "shared.e", &v), -EINVAL); /* not in order */
	assert_int_equal(cn_keys_table_install(&in, "other", &v), -EINVAL);
	assert_int_equal(cn_keys_table_install_end(&in, &version), 3); /* a, b and e */
	assert_true(t.digest == other.digest && t.n == 3);
	assert_int_equal(cn_keys_version_cmp(&t.version, &version), 0);
	cn_keys_table_install_begin(&in, &t, (const bool[CN_KEYS_BUCKETS]){0});
	assert_int_equal(cn_keys_table_install_end(&in, &version), 3);
	assert_int_equal(t.n, 0);
}

static void table_install__own_keys_leave_no_room__taken_over_all_the_same(void **state)
{
	static const struct cn_keys_version version = {.ring_seq = 8, .pos = 3};
	struct cn_map_value v = text("x");
	struct cn_keys_install in;

	(void)state;
	t.bytes = CN_KEYS_BYTES_MAX; /* as if of keys behind this one */
	cn_keys_table_install_begin(&in, &t, (const bool[CN_KEYS_BUCKETS]){0});
	assert_int_equal(cn_keys_table_install(&in, "shared.a", &v), 0);
	assert_int_equal(cn_keys_table_install_end(&in, &version), 1);
	assert_non_null(cn_map_str(t.map, "shared.a"));
}

static void table_init__keys_of_a_file__deleted(void **state)
{
	struct cn_keys_table again;

	(void)state;
	assert_int_equal(cn_map_set_str(t.map, "shared.a", "1"), 0);
	assert_int_equal(cn_map_set_str(t.map, "shared.b", "1"), 0);
	assert_int_equal(cn_map_set_str(t.map, "sharedish", "1"), 0);
	assert_int_equal(cn_keys_table_init(&again, t.map), 2);
	assert_non_null(cn_map_str(t.map, "sharedish"));
}

static void version_cmp__ring_then_position__ordered(void **state)
{
	static const struct cn_keys_version v[] = {{0, 0}, {0, 9}, {4, 0}, {4, 1}, {8, 0}};

	(void)state;
	for (int i = 0; i < 5; i++) {
		for (int k = 0; k < 5; k++) {
			assert_int_equal(cn_keys_version_cmp(&v[i], &v[k]), (i > k) - (i < k));
		}
	}
}

static void hash_entry__any_bit__other_hash(void **state)
{
	struct cn_map_value v = text("value");
	uint64_t h = cn_keys_hash_entry("shared.a", &v);
	uint64_t n = 7;

	(void)state;
	assert_true(h != cn_keys_hash_entry("shared.b", &v));
	v.type = CN_MAP_BIN;
	assert_true(h != cn_keys_hash_entry("shared.a", &v));
	v = text("valuf");
	assert_true(h != cn_keys_hash_entry("shared.a", &v));
	assert_true(cn_keys_hash_num(1, &(struct cn_map_value){CN_MAP_U64, 8, &n}) !=
		    cn_hash(1, &n, 7));
	assert_true(cn_keys_hash_mix(1) != cn_keys_hash_mix(2));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(table_apply__same_keys_by_other_ways__same_digest),
		CASE(table_apply__wishes__as_the_map_says),
		CASE(table_apply__compare_and_set__only_on_the_expected_value),
		CASE(table_apply__full__no_space_until_something_goes),
		CASE(table_apply__full_of_small_keys__no_space),
		CASE(table_install__other_table__becomes_equal_and_counts),
		CASE(table_install__own_keys_leave_no_room__taken_over_all_the_same),
		CASE(table_init__keys_of_a_file__deleted),
		CASE(version_cmp__ring_then_position__ordered),
		CASE(hash_entry__any_bit__other_hash),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
