/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages by sender while members come and go.
 */
#include "dataplane/core/senders.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_senders s;

static int setup(void **state)
{
	(void)state;
	memset(&s, 0, sizeof s);
	return 0;
}

static void expect(uint32_t node, uint64_t messages, uint64_t bytes)
{
	const struct cn_sender *e = cn_senders_find(&s, node);

	assert_non_null(e);
	assert_int_equal(e->messages, messages);
	assert_int_equal(e->bytes, bytes);
}

static void senders_count__members__each_its_own(void **state)
{
	(void)state;
	cn_senders_count(&s, 1, 1, 10); /* there is no ring yet */
	cn_senders_members(&s, (const uint32_t[]){2, 5, 9}, 3);
	cn_senders_count(&s, 9, 1, 10);
	cn_senders_count(&s, 9, 1, 10);
	cn_senders_count(&s, 2, 1, 1);
	cn_senders_count(&s, 7, 1, 99);
	expect(2, 1, 1);
	expect(5, 0, 0);
	expect(9, 2, 20);
	assert_null(cn_senders_find(&s, 7));
	assert_null(cn_senders_find(&s, 10));
}

static void senders_members__change__who_stays_keeps_its_figures(void **state)
{
	(void)state;
	cn_senders_members(&s, (const uint32_t[]){2, 5, 9}, 3);
	for (uint32_t node = 2; node < 10; node++) {
		cn_senders_count(&s, node, 1, node);
	}
	cn_senders_members(&s, (const uint32_t[]){1, 3, 5, 9, 11}, 5);
	expect(1, 0, 0);
	expect(3, 0, 0);
	expect(5, 1, 5);
	expect(9, 1, 9);
	expect(11, 0, 0);
	assert_null(cn_senders_find(&s, 2));
	cn_senders_members(&s, (const uint32_t[]){9}, 1);
	expect(9, 1, 9);
	assert_null(cn_senders_find(&s, 5));
	cn_senders_members(&s, (const uint32_t[]){2, 9}, 2);
	expect(2, 0, 0); /* it is new again */
	expect(9, 1, 9);
}

static void senders_members__as_many_as_can_be__all_found(void **state)
{
	static uint32_t members[CN_NODES_MAX];

	(void)state;
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		members[i] = 3 * i + 1;
	}
	cn_senders_members(&s, members, CN_NODES_MAX);
	cn_senders_members(&s, members, CN_NODES_MAX);
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		cn_senders_count(&s, members[i], 1, i);
		expect(members[i], 1, i);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(senders_count__members__each_its_own, setup),
		cmocka_unit_test_setup(senders_members__change__who_stays_keeps_its_figures, setup),
		cmocka_unit_test_setup(senders_members__as_many_as_can_be__all_found, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
