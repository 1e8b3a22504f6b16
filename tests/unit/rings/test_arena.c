/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arena and what the host tells of its hugepages. What depends on the host's reservation is
 * tested for either case.
 */
#include "rings/arena/arena.h"

#include "rings/arena/hugepages.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
/* after the four that it wants before it */
#include <cmocka.h>

static void open__plain__zeroed_whole_pages(void **state)
{
	(void)state;
	struct cn_arena *a = NULL;
	const uint8_t *base;

	assert_int_equal(cn_arena_open(10000, CN_HUGEPAGES_NO, &a), 0);
	assert_int_equal(cn_arena_kind(a), CN_HUGEPAGES_PLAIN);
	assert_true(cn_arena_size(a) >= 10000);
	assert_int_equal(cn_arena_size(a) % 4096, 0);
	assert_int_equal(cn_arena_used(a), 0);
	base = cn_arena_base(a);
	for (size_t i = 0; i < cn_arena_size(a); i++) {
		assert_int_equal(base[i], 0);
	}
	cn_arena_close(a);
}

static void open__untouched__not_resident(void **state)
{
	(void)state;
	struct cn_arena *a = NULL;
	unsigned char in[1024];
	unsigned resident = 0;

	assert_int_equal(cn_arena_open(sizeof in * 4096, CN_HUGEPAGES_NO, &a), 0);
	*(uint8_t *)cn_arena_carve(a, 1, 1) = 1;
	assert_int_equal(mincore(cn_arena_base(a), cn_arena_size(a), in), 0);
	for (size_t i = 0; i < sizeof in; i++) {
		resident += in[i] & 1u;
	}
	/* one page, or one transparent hugepage where the host gives them to everybody */
	assert_true(resident == 1 || resident == 512);
	cn_arena_close(a);
}

static void open__too_large__enomem(void **state)
{
	(void)state;
	struct cn_arena *a = NULL;

	assert_int_equal(cn_arena_open(SIZE_MAX, CN_HUGEPAGES_AUTO, &a), -ENOMEM);
	assert_int_equal(cn_arena_open(SIZE_MAX / 2, CN_HUGEPAGES_NO, &a), -ENOMEM);
	assert_int_equal(cn_arena_open(SIZE_MAX / 2, CN_HUGEPAGES_YES, &a), -ENOTSUP);
	assert_null(a);
}

static void open__hugepages__as_the_host_has_them(void **state)
{
	(void)state;
	struct cn_hugepages_info info;
	struct cn_arena *a = NULL;

	cn_hugepages_info(&info);
	if (info.n_free == 0) {
		assert_int_equal(cn_arena_open(1, CN_HUGEPAGES_YES, &a), -ENOTSUP);
		assert_int_equal(cn_arena_open(1, CN_HUGEPAGES_AUTO, &a), 0);
		assert_int_equal(cn_arena_kind(a), CN_HUGEPAGES_PLAIN);
	} else {
		assert_int_equal(cn_arena_open(1, CN_HUGEPAGES_YES, &a), 0);
		assert_int_not_equal(cn_arena_kind(a), CN_HUGEPAGES_PLAIN);
		assert_int_equal(cn_arena_size(a), info.size);
	}
	memset(cn_arena_base(a), 1, cn_arena_size(a));
	cn_arena_close(a);
	cn_arena_close(NULL);
}

static void carve__alignments__kept_until_full(void **state)
{
	(void)state;
	struct cn_arena *a = NULL;
	uint8_t *first;
	uint8_t *second;

	assert_int_equal(cn_arena_open(3 * 4096, CN_HUGEPAGES_NO, &a), 0);
	first = cn_arena_carve(a, 10, 1);
	second = cn_arena_carve(a, 10, 4096);
	assert_ptr_equal(first, cn_arena_base(a));
	assert_ptr_equal(second, first + 4096);
	assert_ptr_equal(cn_arena_carve(a, 1, 1), second + CN_CACHE_LINE);
	assert_int_equal(cn_arena_used(a), 4096 + CN_CACHE_LINE + 1);
	assert_null(cn_arena_carve(a, 4097, 4096));
	assert_null(cn_arena_carve(a, SIZE_MAX, 1));
	assert_non_null(cn_arena_carve(a, 4096, 4096));
	assert_null(cn_arena_carve(a, 1, 1));
	assert_non_null(cn_arena_carve(a, 0, 1));
	expect_assert_failure(assert_null(cn_arena_carve(a, 1, 3)));
	expect_assert_failure(assert_null(cn_arena_carve(a, 1, 8192)));
	cn_arena_close(a);
}

static void name__every_kind__differs(void **state)
{
	(void)state;
	assert_string_equal(cn_hugepages_name(CN_HUGEPAGES_PLAIN), "normal pages");
	assert_string_not_equal(
		cn_hugepages_name(CN_HUGEPAGES_MEMFD), cn_hugepages_name(CN_HUGEPAGES_LIB));
	assert_string_equal(cn_hugepages_name((enum cn_hugepages_kind)99), "?");
}

static void map__odd_size__null(void **state)
{
	(void)state;
	assert_null(cn_hugepages_map(4097));
	cn_hugepages_unmap(NULL, 4097);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(open__plain__zeroed_whole_pages),
		cmocka_unit_test(open__untouched__not_resident),
		cmocka_unit_test(open__too_large__enomem),
		cmocka_unit_test(open__hugepages__as_the_host_has_them),
		cmocka_unit_test(carve__alignments__kept_until_full),
		cmocka_unit_test(name__every_kind__differs),
		cmocka_unit_test(map__odd_size__null),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
