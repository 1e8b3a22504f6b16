/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The client byte ring between two honest sides, and each single lie that a peer can tell. Random
 * lies are in test_hostile.c.
 */
#include "rings/ring/spsc_var.h"

#include "rings/arena/shm.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define CAP 4096u

static struct cn_shm shm;
static struct cn_shm_map map;
static struct cn_spsc_var_ctl ctl;
static struct cn_spsc_var_prod prod;
static struct cn_spsc_var_cons cons;

static int setup(void **state)
{
	(void)state;
	assert_int_equal(cn_shm_create("test", CAP, CN_HUGEPAGES_NO, &shm), 0);
	assert_int_equal(cn_shm_map_twice(&shm, true, &map), 0);
	memset(&ctl, 0, sizeof ctl);
	cn_spsc_var_prod_init(&prod, &ctl, map.base, CAP);
	cn_spsc_var_cons_init(&cons, &ctl, map.base, CAP);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_shm_unmap(&map);
	cn_shm_close(&shm);
	return 0;
}

/* Commits a record of len bytes that all have the given value. */
static void send(uint32_t len, uint8_t value)
{
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&prod, len, &p), 0);
	assert_int_equal((uintptr_t)p % CN_SPSC_VAR_ALIGN, 0);
	memset(p, value, len);
	cn_spsc_var_commit(&prod, len, value, 3);
}

/* Expects such a record at the cursor. */
static void expect(uint64_t *cursor, uint32_t len, uint8_t value)
{
	struct cn_spsc_var_rec rec = {0};

	assert_int_equal(cn_spsc_var_next(&cons, cursor, &rec), 1);
	assert_int_equal(rec.len, len);
	assert_int_equal(rec.type, value);
	assert_int_equal(rec.flags, 3);
	for (uint32_t i = 0; i < len; i++) {
		assert_int_equal(rec.data[i], value);
	}
}

static void init__bad_arguments__asserts(void **state)
{
	(void)state;
	expect_assert_failure(cn_spsc_var_prod_init(&prod, &ctl, map.base, CAP + 8));
	expect_assert_failure(cn_spsc_var_prod_init(&prod, &ctl, map.base, 2048));
	expect_assert_failure(cn_spsc_var_prod_init(&prod, &ctl, (uint8_t *)map.base + 4, CAP));
	expect_assert_failure(cn_spsc_var_cons_init(&cons, &ctl, map.base, 0));
}

static void publish__two_commits__both_seen_at_once(void **state)
{
	(void)state;
	uint64_t cursor = cn_spsc_var_released(&cons);
	struct cn_spsc_var_rec rec = {0};

	send(5, 1);
	send(0, 2);
	assert_int_equal(cn_spsc_var_next(&cons, &cursor, &rec), 0);
	assert_int_equal(cn_spsc_var_pending(&cons, cursor), 0);
	assert_int_equal(cn_spsc_var_publish(&prod), 24);
	assert_int_equal(cn_spsc_var_pending(&cons, cursor), 24);
	expect(&cursor, 5, 1);
	expect(&cursor, 0, 2);
	assert_int_equal(cursor, 24);
	assert_int_equal(cn_spsc_var_next(&cons, &cursor, &rec), 0);
	assert_int_equal(cn_spsc_var_publish(&prod), 24);
}

static void commit__shorter_than_claimed__takes_less_room(void **state)
{
	(void)state;
	uint64_t cursor = 0;
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&prod, 1000, &p), 0);
	memset(p, 9, 10);
	cn_spsc_var_commit(&prod, 10, 9, 3);
	assert_int_equal(cn_spsc_var_publish(&prod), 24);
	expect(&cursor, 10, 9);
}

static void commit__longer_than_claimed__asserts(void **state)
{
	(void)state;
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&prod, 8, &p), 0);
	expect_assert_failure(cn_spsc_var_commit(&prod, 9, 0, 0));
	expect_assert_failure(assert_int_equal(cn_spsc_var_claim(&prod, 8, &p), 0));
}

static void abort__open_claim__leaves_no_record(void **state)
{
	(void)state;
	uint64_t cursor = 0;
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&prod, 100, &p), 0);
	cn_spsc_var_abort(&prod);
	cn_spsc_var_abort(&prod);
	expect_assert_failure(cn_spsc_var_commit(&prod, 1, 0, 0));
	send(3, 4);
	assert_int_equal(cn_spsc_var_publish(&prod), 16);
	expect(&cursor, 3, 4);
}

static void claim__no_room__again_after_release(void **state)
{
	(void)state;
	uint64_t cursor = 0;
	uint8_t *p = NULL;

	assert_int_equal(cn_spsc_var_claim(&prod, CAP - 7, &p), -EMSGSIZE);
	assert_int_equal(cn_spsc_var_claim(&prod, UINT32_MAX, &p), -EMSGSIZE);
	assert_int_equal(cn_spsc_var_room(&prod), CAP);
	send(CAP - 8, 1);
	assert_int_equal(cn_spsc_var_room(&prod), 0);
	assert_int_equal(cn_spsc_var_claim(&prod, 0, &p), -EAGAIN);
	(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
	expect(&cursor, CAP - 8, 1);
	assert_int_equal(cn_spsc_var_claim(&prod, 0, &p), -EAGAIN);
	cn_spsc_var_release(&cons, cursor);
	assert_int_equal(cn_spsc_var_room(&prod), CAP);
	send(CAP - 8, 2);
	(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
	expect(&cursor, CAP - 8, 2);
}

static void next__record_over_the_end__in_one_piece(void **state)
{
	(void)state;
	uint64_t cursor = 0;

	for (uint32_t i = 0; i < 50; i++) {
		send(1000 + i, (uint8_t)i);
		(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
		expect(&cursor, 1000 + i, (uint8_t)i);
		cn_spsc_var_release(&cons, cursor);
	}
}

static void next__read_ahead__released_in_part(void **state)
{
	(void)state;
	uint64_t ahead = 0;
	uint64_t behind = 0;

	for (uint8_t i = 0; i < 4; i++) {
		send(1016, i);
	}
	(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
	for (uint8_t i = 0; i < 4; i++) {
		expect(&ahead, 1016, i);
	}
	expect(&behind, 1016, 0);
	cn_spsc_var_release(&cons, behind);
	assert_int_equal(cn_spsc_var_released(&cons), 1024);
	assert_int_equal(cn_spsc_var_room(&prod), 1024);
	expect(&behind, 1016, 1);
	expect_assert_failure(cn_spsc_var_release(&cons, 0));
	expect_assert_failure(cn_spsc_var_release(&cons, ahead + 8));
	expect_assert_failure(cn_spsc_var_release(&cons, behind + 4));
	cn_spsc_var_release(&cons, ahead);
	assert_int_equal(cn_spsc_var_room(&prod), CAP);
}

/* Every index that an honest producer cannot publish. One record of 16 bytes was released. */
static void next__lying_index__refused_for_good(void **state)
{
	static const uint64_t lies[] = {
		0, 8, 17, 20, 16 + CAP + 8, UINT64_MAX, UINT64_MAX - 7, 1ull << 63};

	for (size_t i = 0; i < CN_ARRAY_LEN(lies); i++) {
		struct cn_spsc_var_rec rec = {0};
		uint64_t cursor = 0;

		(void)teardown(state);
		(void)setup(state);
		send(8, 1);
		(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
		expect(&cursor, 8, 1);
		cn_spsc_var_release(&cons, cursor);
		ctl.published = lies[i];
		assert_int_equal(cn_spsc_var_next(&cons, &cursor, &rec), -EPROTO);
		ctl.published = 16;
		assert_int_equal(cn_spsc_var_next(&cons, &cursor, &rec), -EPROTO);
		assert_int_equal(cn_spsc_var_pending(&cons, cursor), 0);
		assert_int_equal(cursor, 16);
	}
}

/* Every length that reaches behind the 32 published bytes. */
static void next__lying_length__refused_for_good(void **state)
{
	static const uint32_t lies[] = {25, 32, CAP, UINT32_MAX, UINT32_MAX - 7, UINT32_MAX - 8};

	for (size_t i = 0; i < CN_ARRAY_LEN(lies); i++) {
		struct cn_spsc_var_rec rec = {0};
		uint64_t cursor = 0;

		(void)teardown(state);
		(void)setup(state);
		send(24, 1);
		(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
		memcpy(map.base, &lies[i], sizeof lies[i]);
		assert_int_equal(cn_spsc_var_next(&cons, &cursor, &rec), -EPROTO);
		memset(map.base, 0, 8);
		assert_int_equal(cn_spsc_var_next(&cons, &cursor, &rec), -EPROTO);
		assert_int_equal(cursor, 0);
	}
}

/* Every index that an honest consumer cannot release: 64 published bytes, 16 of them released. */
static void claim__lying_index__refused_for_good(void **state)
{
	static const uint64_t lies[] = {0, 8, 17, 72, UINT64_MAX, UINT64_MAX - 7, 64 + CAP};

	for (size_t i = 0; i < CN_ARRAY_LEN(lies); i++) {
		uint8_t *p = NULL;

		(void)teardown(state);
		(void)setup(state);
		send(56, 1);
		(void)cn_spsc_var_publish(&prod); /* nobody sleeps here */
		ctl.released = 16;
		assert_int_equal(cn_spsc_var_room(&prod), CAP - 48);
		send(100, 1);
		ctl.released = lies[i];
		assert_int_equal(cn_spsc_var_claim(&prod, CAP - 64, &p), -EPROTO);
		ctl.released = 64;
		assert_int_equal(cn_spsc_var_claim(&prod, 8, &p), -EPROTO);
		assert_int_equal(cn_spsc_var_room(&prod), 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(init__bad_arguments__asserts, setup, teardown),
		cmocka_unit_test_setup_teardown(
			publish__two_commits__both_seen_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			commit__shorter_than_claimed__takes_less_room, setup, teardown),
		cmocka_unit_test_setup_teardown(
			commit__longer_than_claimed__asserts, setup, teardown),
		cmocka_unit_test_setup_teardown(
			abort__open_claim__leaves_no_record, setup, teardown),
		cmocka_unit_test_setup_teardown(
			claim__no_room__again_after_release, setup, teardown),
		cmocka_unit_test_setup_teardown(
			next__record_over_the_end__in_one_piece, setup, teardown),
		cmocka_unit_test_setup_teardown(
			next__read_ahead__released_in_part, setup, teardown),
		cmocka_unit_test_setup_teardown(
			next__lying_index__refused_for_good, setup, teardown),
		cmocka_unit_test_setup_teardown(
			next__lying_length__refused_for_good, setup, teardown),
		cmocka_unit_test_setup_teardown(
			claim__lying_index__refused_for_good, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
