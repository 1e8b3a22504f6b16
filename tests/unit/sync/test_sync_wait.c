/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whom a synchronisation waits for: sets of any size, and what clears them.
 */
#include "dataplane/sync/sync_wait.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static uint32_t count(const uint64_t set[CN_SYNC_WAIT_WORDS])
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		n += cn_sync_wait_has(set, i);
	}
	return n;
}

static void wait__any_number_of_members__all_silent_until_heard(void **state)
{
	static const uint32_t sizes[] = {1, 2, 63, 64, 65, 128, 383, 384};

	(void)state;
	for (unsigned i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		struct cn_sync_wait w = {0};
		struct cn_sync_wait seen;
		cn_sync_wait_begin(&w, 8, sizes[i]);
		seen = cn_sync_wait_look(&w);
		assert_int_equal(count(seen.silent), sizes[i]);
		assert_int_equal(count(seen.plain), sizes[i]);
		assert_int_equal(seen.service, CN_SYNC_WAIT_LISTS);
		for (uint32_t k = 0; k < sizes[i]; k++) {
			cn_sync_wait_heard(&w, k);
			cn_sync_wait_announced(&w, k);
			seen = cn_sync_wait_look(&w);
			assert_false(cn_sync_wait_has(seen.silent, k));
			assert_int_equal(count(seen.silent), sizes[i] - k - 1);
		}
		cn_sync_wait_next(&w, 5);
		seen = cn_sync_wait_look(&w);
		assert_int_equal(seen.service, 5);
		assert_int_equal(count(seen.silent), sizes[i]);
		assert_int_equal(count(seen.plain), 0);
		assert_int_equal(seen.ring_seq, 8);
		cn_sync_wait_progress(&w);
		assert_true(cn_sync_wait_look(&w).progress == seen.progress + 1);
		cn_sync_wait_end(&w);
		assert_int_equal(cn_sync_wait_look(&w).ring_seq, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(wait__any_number_of_members__all_silent_until_heard),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
