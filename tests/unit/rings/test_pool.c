/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The frame pool, case by case.
 */
#include "rings/ring/pool.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N    8u
#define ELEM 128u

static void *mem;
static struct cn_pool *pool;

static int setup(void **state)
{
	(void)state;
	const struct cn_pool_conf conf = {
		.n = N, .n_reserve = 2, .elem_size = ELEM, .home = CN_PLANE_CONTROL};

	assert_int_equal(cn_pool_size(&conf) % CN_CACHE_LINE, 0);
	mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&conf));
	assert_non_null(mem);
	memset(mem, 0x5a, cn_pool_size(&conf));
	pool = cn_pool_init(mem, &conf);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)cn_pool_fini(pool); /* what a test keeps is not its point */
	free(mem);
	return 0;
}

static struct cn_pool_stats stats(void)
{
	struct cn_pool_stats s;

	cn_pool_check(pool);
	cn_pool_stats(pool, &s);
	return s;
}

static void init__bad_conf__asserts(void **state)
{
	(void)state;
	struct cn_pool_conf conf = {.n = N, .n_reserve = N, .elem_size = ELEM};

	expect_assert_failure(cn_pool_init(mem, &conf));
	conf = (struct cn_pool_conf){.n = 0, .elem_size = ELEM};
	expect_assert_failure(cn_pool_init(mem, &conf));
	conf = (struct cn_pool_conf){.n = N, .elem_size = 100};
	expect_assert_failure(cn_pool_init(mem, &conf));
}

static void alloc__fits_one_buffer__one_piece(void **state)
{
	(void)state;
	struct cn_frame *f = cn_pool_alloc(pool, ELEM, CN_POOL_NORMAL);

	assert_non_null(f);
	assert_ptr_equal(f->data, f->buf);
	assert_int_equal(f->len, ELEM);
	assert_int_equal(f->cap, ELEM);
	assert_int_equal(cn_frame_len(f), ELEM);
	assert_int_equal(f->home, CN_PLANE_CONTROL);
	assert_int_equal(f->flags, 0);
	assert_null(f->next);
	assert_null(f->priv);
	memset(f->data, 1, ELEM);
	assert_int_equal(stats().n_used, 1);
	cn_pool_put(pool, f);
	assert_int_equal(stats().n_used, 0);
	assert_int_equal(stats().n_peak, 1);
}

static void alloc__empty__one_empty_piece(void **state)
{
	(void)state;
	struct cn_frame *f = cn_pool_alloc(pool, 0, CN_POOL_NORMAL);

	assert_non_null(f);
	assert_int_equal(f->len, 0);
	assert_int_equal(f->total, 0);
	cn_pool_put(pool, f);
}

static void alloc__longer_than_a_buffer__chain(void **state)
{
	(void)state;
	struct cn_frame *f = cn_pool_alloc(pool, 2 * ELEM + 1, CN_POOL_NORMAL);
	uint8_t out[2 * ELEM + 1];

	assert_non_null(f);
	assert_int_equal(f->total, 2 * ELEM + 1);
	assert_int_equal(f->len, ELEM);
	assert_int_equal(f->next->len, ELEM);
	assert_int_equal(f->next->next->len, 1);
	assert_null(f->next->next->next);
	for (struct cn_frame *piece = f; piece != NULL; piece = piece->next) {
		memset(piece->data, 7, piece->len);
	}
	cn_frame_copy(f, 0, out, sizeof out);
	assert_int_equal(out[2 * ELEM], 7);
	assert_int_equal(stats().n_used, 3);
	cn_pool_put(pool, f);
	assert_int_equal(stats().n_free, N);
}

static void alloc__normal__leaves_the_reserve(void **state)
{
	(void)state;
	struct cn_frame *big = cn_pool_alloc(pool, 5 * ELEM, CN_POOL_NORMAL);
	struct cn_frame *last;
	struct cn_frame *token;

	assert_non_null(big);
	assert_null(cn_pool_alloc(pool, ELEM + 1, CN_POOL_NORMAL));
	last = cn_pool_alloc(pool, ELEM, CN_POOL_NORMAL);
	assert_non_null(last);
	assert_null(cn_pool_alloc(pool, 1, CN_POOL_NORMAL));
	token = cn_pool_alloc(pool, 2 * ELEM, CN_POOL_RESERVE);
	assert_non_null(token);
	assert_null(cn_pool_alloc(pool, 1, CN_POOL_RESERVE));
	assert_null(cn_pool_alloc(pool, 1, CN_POOL_NORMAL));
	assert_int_equal(stats().n_free, 0);
	assert_int_equal(stats().n_failed[CN_POOL_NORMAL], 3);
	assert_int_equal(stats().n_failed[CN_POOL_RESERVE], 1);
	cn_pool_put(pool, last);
	assert_null(cn_pool_alloc(pool, 1, CN_POOL_NORMAL));
	cn_pool_put(pool, token);
	cn_pool_put(pool, big);
	assert_int_equal(stats().n_free, N);
}

static void alloc__longest_message__refused_not_wrapped(void **state)
{
	(void)state;
	assert_null(cn_pool_alloc(pool, UINT32_MAX, CN_POOL_RESERVE));
	assert_null(cn_pool_alloc(pool, CN_FRAME_MAX, CN_POOL_NORMAL));
}

static void spill__over_half_in_use__the_frame_moves_to_the_heap(void **state)
{
	(void)state;
	struct cn_frame *kept[N + 2];
	uint8_t in[2 * ELEM + 1], out[sizeof in];

	for (uint32_t i = 0; i < N + 2; i++) {
		struct cn_frame *f = cn_pool_alloc(pool, sizeof in, CN_POOL_NORMAL);

		assert_non_null(f);
		memset(in, (int)i, sizeof in);
		cn_frame_fill(f, 0, in, sizeof in);
		kept[i] = cn_pool_spill(pool, f);
		/* The first leaves half of the pool free, and the last finds the heap's limit. */
		assert_int_equal(kept[i] == f, i == 0 || i == N + 1);
		assert_int_equal(kept[i]->next->len, ELEM);
	}
	assert_null(cn_pool_alloc(pool, 1, CN_POOL_NORMAL));
	for (uint32_t i = 0; i < N + 2; i++) {
		memset(in, (int)i, sizeof in);
		cn_frame_copy(kept[i], 0, out, cn_frame_len(kept[i]));
		assert_memory_equal(in, out, sizeof in);
		cn_pool_put(pool, i == 3 ? NULL : kept[i]);
	}
	assert_int_equal(stats().n_free, N);
	assert_int_equal(cn_pool_fini(pool), 1);
}

static void put__null__nothing(void **state)
{
	(void)state;
	cn_pool_put(pool, NULL);
	assert_int_equal(stats().n_free, N);
}

static void put__frame_of_another_plane__asserts(void **state)
{
	(void)state;
	struct cn_frame *f = cn_pool_alloc(pool, 1, CN_POOL_NORMAL);

	assert_non_null(f);
	f->home = CN_PLANE_DATA;
	expect_assert_failure(cn_pool_put(pool, f));
	f->home = CN_PLANE_CONTROL;
	cn_pool_put(pool, f);
}

static void fini__frames_out__counted(void **state)
{
	(void)state;
	assert_non_null(cn_pool_alloc(pool, 3 * ELEM, CN_POOL_NORMAL));
	assert_int_equal(cn_pool_fini(pool), 3);
	assert_int_equal(cn_pool_fini(NULL), 0);
}

/** A source of four frames that counts what is out. */
static struct cn_frame stock[4];
static uint32_t n_taken;

static struct cn_frame *stock_take(void *env)
{
	static uint8_t buf[4][ELEM];
	uint32_t i = n_taken;

	(void)env;
	if (i == CN_ARRAY_LEN(stock)) {
		return NULL;
	}
	n_taken++;
	stock[i].buf = buf[i];
	stock[i].cap = ELEM;
	stock[i].home = CN_PLANE_DATA;
	return &stock[i];
}

static void stock_give(void *env, struct cn_frame *f)
{
	(void)env;
	(void)f;
	n_taken--;
}

static void source__alloc_adopt_put__counted_by_the_pool(void **state)
{
	static const struct cn_pool_source source = {.take = stock_take, .give = stock_give};
	struct cn_pool_conf conf = {.n = 4,
		.n_reserve = 1,
		.elem_size = ELEM,
		.home = CN_PLANE_DATA,
		.source = &source};
	static _Alignas(CN_CACHE_LINE) uint8_t room[1024];
	struct cn_pool *p;
	struct cn_frame *f;
	struct cn_frame *g;
	struct cn_pool_stats s;

	(void)state;
	n_taken = 0;
	assert_true(cn_pool_size(&conf) <= sizeof room);
	p = cn_pool_init(room, &conf);
	f = cn_pool_alloc(p, 2 * ELEM, CN_POOL_NORMAL);
	assert_non_null(f);
	assert_int_equal(n_taken, 2);
	g = stock_take(NULL); /* as a device does */
	assert_true(cn_pool_adopt(p, g, CN_POOL_NORMAL));
	assert_false(cn_pool_adopt(p, g, CN_POOL_NORMAL)); /* the reserve */
	assert_true(cn_pool_adopt(p, g, CN_POOL_RESERVE));
	cn_pool_stats(p, &s);
	assert_int_equal(s.n_used, 4);
	assert_int_equal(s.n_peak, 4);
	assert_int_equal(s.n_failed[CN_POOL_NORMAL], 1);
	cn_pool_check(p);
	cn_pool_put(p, f);
	assert_int_equal(n_taken, 1);
	cn_pool_put(p, g);
	cn_pool_put(p, g);
	assert_int_equal(cn_pool_fini(p), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(init__bad_conf__asserts, setup, teardown),
		cmocka_unit_test_setup_teardown(alloc__fits_one_buffer__one_piece, setup, teardown),
		cmocka_unit_test_setup_teardown(alloc__empty__one_empty_piece, setup, teardown),
		cmocka_unit_test_setup_teardown(
			alloc__longer_than_a_buffer__chain, setup, teardown),
		cmocka_unit_test_setup_teardown(alloc__normal__leaves_the_reserve, setup, teardown),
		cmocka_unit_test_setup_teardown(
			alloc__longest_message__refused_not_wrapped, setup, teardown),
		cmocka_unit_test_setup_teardown(
			spill__over_half_in_use__the_frame_moves_to_the_heap, setup, teardown),
		cmocka_unit_test_setup_teardown(put__null__nothing, setup, teardown),
		cmocka_unit_test_setup_teardown(
			put__frame_of_another_plane__asserts, setup, teardown),
		cmocka_unit_test_setup_teardown(fini__frames_out__counted, setup, teardown),
		cmocka_unit_test(source__alloc_adopt_put__counted_by_the_pool),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
