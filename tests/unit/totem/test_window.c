/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The window, one line a case: what becomes of each number, given what is held.
 */
#include "dataplane/totem/window.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_window_slot slots[CN_WINDOW_SLOTS];
static struct cn_frame frame;

static void window_put__any_number__taken_once_if_in_bounds(void **state)
{
	static const struct {
		uint32_t low, max_held, seq;
		enum cn_verdict first, second;
	} cases[] = {
		{0, 100, 0, CN_DROP_BOUNDS, CN_DROP_BOUNDS},
		{0, 100, 1, CN_OK, CN_DROP_DUP},
		{0, 100, 100, CN_OK, CN_DROP_DUP},
		{0, 100, 101, CN_DROP_FULL, CN_DROP_FULL},
		{0, 100, 16383, CN_DROP_FULL, CN_DROP_FULL},
		{0, 16383, 16383, CN_OK, CN_DROP_DUP},
		{0, 16384, 16383, CN_OK, CN_DROP_DUP},
		{0, 16384, 16384, CN_DROP_BOUNDS, CN_DROP_BOUNDS},
		{0, 100, 0xFFFFFFFF, CN_DROP_BOUNDS, CN_DROP_BOUNDS},
		{50, 100, 50, CN_DROP_BOUNDS, CN_DROP_BOUNDS},
		{50, 100, 51, CN_OK, CN_DROP_DUP},
		{50, 100, 150, CN_OK, CN_DROP_DUP},
		{50, 100, 151, CN_DROP_FULL, CN_DROP_FULL},
		{0xFFFFFFF0, 100, 0xFFFFFFF0, CN_DROP_BOUNDS, CN_DROP_BOUNDS},
		{0xFFFFFFF0, 100, 0xFFFFFFF1, CN_OK, CN_DROP_DUP},
		{0xFFFFFFF0, 100, 0, CN_OK, CN_DROP_DUP},
		{0xFFFFFFF0, 100, 84, CN_OK, CN_DROP_DUP},
		{0xFFFFFFF0, 100, 85, CN_DROP_FULL, CN_DROP_FULL},
		{0xFFFFFFF0, 100, 16367, CN_DROP_FULL, CN_DROP_FULL},
		{0xFFFFFFF0, 100, 16368, CN_DROP_BOUNDS, CN_DROP_BOUNDS},
		{0x80000000, 100, 0x80000001, CN_OK, CN_DROP_DUP},
		{0x7FFFFFFF, 100, 0x80000000, CN_OK, CN_DROP_DUP},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		struct cn_window w;

		cn_window_init(&w, slots, cases[i].max_held);
		cn_window_reset(&w, cases[i].low);
		assert_int_equal(cn_window_put(&w, cases[i].seq, &frame), cases[i].first);
		assert_int_equal(cn_window_put(&w, cases[i].seq, &frame), cases[i].second);
		assert_int_equal(w.n_held, cases[i].first == CN_OK);
		assert_ptr_equal(
			cn_window_get(&w, cases[i].seq), cases[i].first == CN_OK ? &frame : NULL);
		assert_int_equal(
			cn_window_in_bounds(&w, cases[i].seq), cases[i].first != CN_DROP_BOUNDS);
	}
}

static void window_take__held__once(void **state)
{
	struct cn_window w;

	(void)state;
	cn_window_init(&w, slots, 10);
	assert_null(cn_window_take(&w, 3));
	assert_int_equal(cn_window_put(&w, 3, &frame), CN_OK);
	assert_ptr_equal(cn_window_take(&w, 3), &frame);
	assert_null(cn_window_take(&w, 3));
	assert_null(cn_window_get(&w, 3));
	assert_int_equal(w.n_held, 0);
}

static void window_miss__counts__until_it_is_there(void **state)
{
	struct cn_window w;

	(void)state;
	cn_window_init(&w, slots, 10);
	for (uint32_t i = 1; i <= 5; i++) {
		assert_int_equal(cn_window_miss(&w, 2), i);
	}
	assert_int_equal(cn_window_put(&w, 2, &frame), CN_OK);
	assert_ptr_equal(cn_window_take(&w, 2), &frame);
	assert_int_equal(cn_window_miss(&w, 2), 1);
}

static void window_advance__reused_place__counts_from_zero(void **state)
{
	struct cn_window w;

	(void)state;
	cn_window_init(&w, slots, 10);
	assert_int_equal(cn_window_miss(&w, 2), 1);
	cn_window_advance(&w, 2);
	assert_int_equal(w.low, 2);
	cn_window_advance(&w, 2 + CN_WINDOW_SLOTS - 1);
	cn_window_advance(&w, 2 + CN_WINDOW_SLOTS - 1);
	assert_int_equal(cn_window_put(&w, 2 + CN_WINDOW_SLOTS, &frame), CN_OK);
	(void)cn_window_take(&w, 2 + CN_WINDOW_SLOTS); /* it is frame */
	assert_int_equal(cn_window_miss(&w, 2 + CN_WINDOW_SLOTS), 1);
}

static void window_advance__too_far__asserts(void **state)
{
	struct cn_window w;

	(void)state;
	cn_window_init(&w, slots, 10);
	expect_assert_failure(cn_window_advance(&w, CN_WINDOW_SLOTS));
}

static void window_reset__misses_were_counted__forgotten(void **state)
{
	struct cn_window w;

	(void)state;
	cn_window_init(&w, slots, 10);
	for (uint32_t round = 0; round < 3; round++) {
		assert_int_equal(cn_window_miss(&w, 5), 1);
		assert_int_equal(cn_window_miss(&w, 5), 2);
		cn_window_reset(&w, round);
	}
}

static void window_reset__holds_frames__asserts(void **state)
{
	struct cn_window w;

	(void)state;
	cn_window_init(&w, slots, 10);
	assert_int_equal(cn_window_put(&w, 1, &frame), CN_OK);
	expect_assert_failure(cn_window_reset(&w, 7));
	expect_assert_failure(cn_window_init(&w, slots, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(window_put__any_number__taken_once_if_in_bounds),
		cmocka_unit_test(window_take__held__once),
		cmocka_unit_test(window_miss__counts__until_it_is_there),
		cmocka_unit_test(window_advance__reused_place__counts_from_zero),
		cmocka_unit_test(window_advance__too_far__asserts),
		cmocka_unit_test(window_reset__misses_were_counted__forgotten),
		cmocka_unit_test(window_reset__holds_frames__asserts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
