/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the keys of the nodes in the test bed; see bed_check_equal() in bed.h. */
#include "tests/unit/keys/bed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* cmocka.h needs the headers above. */
#include <cmocka.h>

static void check_digest(const struct cn_keys *k)
{
	struct cn_map *m = k->table.map;
	struct cn_map_value v;
	uint64_t bytes = 0;
	uint32_t keys = 0;

	for (const char *key = m->ops->next(m, CN_KEYS_PREFIX, NULL, &v); key != NULL;
		key = m->ops->next(m, CN_KEYS_PREFIX, key, &v)) {
		bytes += strlen(key) + v.len;
		keys++;
	}
	assert_int_equal(k->table.n, keys);
	assert_true(k->table.bytes == bytes);
}

static void check_same(const struct cn_keys *x, const struct cn_keys *y)
{
	struct cn_map *m = x->table.map;
	struct cn_map *o = y->table.map;
	struct cn_map_value v;
	struct cn_map_value w;

	assert_int_equal(x->table.n, y->table.n);
	assert_true(x->table.digest == y->table.digest);
	assert_int_equal(cn_keys_version_cmp(&x->table.version, &y->table.version), 0);
	for (const char *key = m->ops->next(m, CN_KEYS_PREFIX, NULL, &v); key != NULL;
		key = m->ops->next(m, CN_KEYS_PREFIX, key, &v)) {
		assert_int_equal(o->ops->get(o, key, &w), 0);
		assert_int_equal(v.type, w.type);
		assert_int_equal(v.len, w.len);
		assert_memory_equal(v.data, w.data, v.len);
	}
}

void bed_check_equal(void)
{
	for (uint32_t i = 1; i <= BED_NODES; i++) {
		if (bed_ring_of(i) == 0) {
			continue;
		}
		check_digest(bed_engine(i));
		for (uint32_t k = i + 1; k <= BED_NODES; k++) {
			if (bed_ring_of(k) == bed_ring_of(i)) {
				check_same(bed_engine(i), bed_engine(k));
			}
		}
	}
}
