/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles: found, not found, removed while in use, used by many threads.
 */
#include "ipc-shm/client/handle.h"

#include <errno.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define MANY 1000u

static atomic_uint destroyed;

static void destroy(void *obj)
{
	atomic_fetch_add(&destroyed, 1);
	free(obj);
}

static struct cn_handle_table table = CN_HANDLE_TABLE(destroy);

static uint64_t add(int **ret)
{
	uint64_t h = 0;

	*ret = malloc(sizeof **ret);
	assert_non_null(*ret);
	assert_int_equal(cn_handle_add(&table, *ret, &h), 0);
	assert_true(h >> 32 != 0 && h >> 63 == 0);
	return h;
}

static int setup(void **state)
{
	(void)state;
	atomic_store(&destroyed, 0);
	return 0;
}

static void get__any_number__object_or_null(void **state)
{
	(void)state;
	int *obj;
	uint64_t h = add(&obj);

	assert_ptr_equal(cn_handle_get(&table, h), obj);
	cn_handle_put(&table, h);
	for (unsigned bit = 0; bit < 64; bit++) {
		assert_null(cn_handle_get(&table, h ^ (1ull << bit)));
	}
	assert_null(cn_handle_get(&table, 0));
	assert_null(cn_handle_get(&table, UINT64_MAX));
	assert_null(cn_handle_get(&table, h | (uint64_t)UINT32_MAX << 32));
	assert_null(cn_handle_get(&table, h & UINT32_MAX));
	assert_int_equal(cn_handle_remove(&table, h ^ 1ull << 40), -EBADF);
	assert_int_equal(cn_handle_remove(&table, UINT64_MAX), -EBADF);
	assert_int_equal(cn_handle_remove(&table, h), 0);
	assert_int_equal(atomic_load(&destroyed), 1);
}

static void remove__in_use__object_lives_until_last_put(void **state)
{
	(void)state;
	int *obj;
	uint64_t h = add(&obj);

	assert_non_null(cn_handle_get(&table, h));
	assert_non_null(cn_handle_get(&table, h));
	assert_int_equal(cn_handle_remove(&table, h), 0);
	assert_int_equal(cn_handle_remove(&table, h), -EBADF);
	assert_null(cn_handle_get(&table, h));
	cn_handle_put(&table, h);
	assert_int_equal(atomic_load(&destroyed), 0);
	*obj = 1;
	cn_handle_put(&table, h);
	assert_int_equal(atomic_load(&destroyed), 1);
}

static void add__place_used_again__old_handle_stays_bad(void **state)
{
	(void)state;
	int *obj;
	uint64_t old = add(&obj);
	uint64_t h;

	assert_int_equal(cn_handle_remove(&table, old), 0);
	h = add(&obj);
	assert_int_equal((uint32_t)h, (uint32_t)old);
	assert_true(h != old);
	assert_null(cn_handle_get(&table, old));
	assert_int_equal(cn_handle_remove(&table, h), 0);
}

static void add__many__all_found(void **state)
{
	(void)state;
	static uint64_t h[MANY];
	static int *obj[MANY];

	for (unsigned i = 0; i < MANY; i++) {
		h[i] = add(&obj[i]);
	}
	for (unsigned i = 0; i < MANY; i++) {
		assert_ptr_equal(cn_handle_get(&table, h[i]), obj[i]);
		assert_int_equal(cn_handle_remove(&table, h[i]), 0);
		cn_handle_put(&table, h[i]);
	}
	assert_int_equal(atomic_load(&destroyed), MANY);
}

static atomic_uint_fast64_t shared;

static void *use(void *arg)
{
	(void)arg;
	for (unsigned i = 0; i < 20000; i++) {
		uint64_t h = atomic_load(&shared);
		int *obj = cn_handle_get(&table, h);
		if (obj != NULL) {
			assert_int_equal(*obj, 42);
			cn_handle_put(&table, h);
		}
	}
	return NULL;
}

static void any__threads_use_what_another_removes__never_freed_memory(void **state)
{
	(void)state;
	pthread_t t[2];

	for (int i = 0; i < 2; i++) {
		assert_int_equal(pthread_create(&t[i], NULL, use, NULL), 0);
	}
	for (unsigned i = 0; i < 5000; i++) {
		int *obj = malloc(sizeof *obj);
		uint64_t h;

		*obj = 42;
		assert_int_equal(cn_handle_add(&table, obj, &h), 0);
		atomic_store(&shared, h);
		assert_int_equal(cn_handle_remove(&table, h), 0);
	}
	for (int i = 0; i < 2; i++) {
		(void)pthread_join(t[i], NULL);
	}
	assert_int_equal(atomic_load(&destroyed), 5000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(get__any_number__object_or_null, setup),
		cmocka_unit_test_setup(remove__in_use__object_lives_until_last_put, setup),
		cmocka_unit_test_setup(add__place_used_again__old_handle_stays_bad, setup),
		cmocka_unit_test_setup(add__many__all_found, setup),
		cmocka_unit_test_setup(
			any__threads_use_what_another_removes__never_freed_memory, setup),
	};

	return cmocka_run_group_tests_name("handle", tests, NULL, NULL);
}
