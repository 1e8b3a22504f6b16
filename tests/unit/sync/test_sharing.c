/* SPDX-License-Identifier: BSD-3-Clause */
/* Which traffic makes a ring count as shared. */
#include "dataplane/sync/sharing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
/* after the three that it wants before it */
#include <cmocka.h>

static struct cn_sharing sharing;
static cn_ns now;

/** What a client sends between two reviews. */
struct load {
	uint32_t n, bytes;
};

static const struct load none = {0, 0}, few = {40, 70}, many = {4000, 70}, one_long = {1, 65536};

static int setup(void **state)
{
	(void)state;
	sharing = (struct cn_sharing){0};
	now = CN_MS(20);
	return 0;
}

/** Two clients send for so many reviews. @return at how many the ring was shared */
static uint32_t play(uint32_t reviews, struct load first, struct load second)
{
	uint32_t shared = 0;

	for (; reviews != 0; reviews--, now += CN_MS(20)) {
		for (uint32_t i = 0; i < first.n + second.n; i++) {
			cn_sharing_count(&sharing, i < first.n ? 1 : 2,
				i < first.n ? first.bytes : second.bytes);
		}
		shared += cn_sharing_review(&sharing, false, now) == CN_TRAFFIC_MIXED;
	}
	return shared;
}

static void review__clients_of_one_kind__not_shared(void **state)
{
	(void)state;
	assert_int_equal(play(50, few, few), 0);
	assert_int_equal(play(50, none, none), 0);
	assert_int_equal(play(50, many, one_long), 0);
	assert_int_equal(play(10, few, one_long), 0); /* a flood that falters */
	assert_int_equal(play(100, none, few), 0);    /* the same client's short messages */
}

static void review__short_beside_bulk__shared_until_either_ends(void **state)
{
	(void)state;
	assert_int_equal(play(50, few, many), 50);
	assert_in_range(play(50, none, many), 20, 25);
	assert_int_equal(play(1, few, one_long), 1);
	assert_in_range(play(1000, few, none), 450, 500);
}

static void review__a_stray_message__shared_briefly(void **state)
{
	(void)state;
	assert_in_range(play(1, few, many) + play(50, none, many), 1, 6);
}

static void review__direct_datagrams__count_as_short_messages(void **state)
{
	(void)state;
	assert_int_equal(cn_sharing_review(&sharing, true, now), CN_TRAFFIC_LIGHT);
	assert_int_equal(play(1, none, many), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(review__clients_of_one_kind__not_shared, setup),
		cmocka_unit_test_setup(review__short_beside_bulk__shared_until_either_ends, setup),
		cmocka_unit_test_setup(review__a_stray_message__shared_briefly, setup),
		cmocka_unit_test_setup(review__direct_datagrams__count_as_short_messages, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
