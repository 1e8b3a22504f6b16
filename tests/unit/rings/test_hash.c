/* SPDX-License-Identifier: BSD-3-Clause */
/* The hash against the published test vectors of FNV-1a: stored shared keys depend on them. */
#include "rings/base/hash.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void hash__published_vectors__match(void **state)
{
	(void)state;
	assert_int_equal(cn_hash(CN_HASH_INIT, "", 0), 0xcbf29ce484222325ull);
	assert_int_equal(cn_hash(CN_HASH_INIT, "a", 1), 0xaf63dc4c8601ec8cull);
	assert_int_equal(cn_hash(CN_HASH_INIT, "foobar", 6), 0x85944171f73967e8ull);
}

static void hash__in_two_parts__same_as_in_one(void **state)
{
	(void)state;
	assert_int_equal(cn_hash(cn_hash(CN_HASH_INIT, "foo", 3), "bar", 3),
		cn_hash(CN_HASH_INIT, "foobar", 6));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hash__published_vectors__match),
		cmocka_unit_test(hash__in_two_parts__same_as_in_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
