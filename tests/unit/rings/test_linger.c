/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looking on before a sleep: for how long, and when not.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rings/wake/linger.h"

static void linger_turn__no_work__looks_on_until_the_limit(void **state)
{
	struct cn_linger l = {0};
	cn_ns t = CN_SEC(5);

	(void)state;
	assert_true(cn_linger_turn(&l, t, CN_US(50)));
	assert_true(cn_linger_turn(&l, t + CN_US(49), CN_US(50)));
	assert_false(cn_linger_turn(&l, t + CN_US(50), CN_US(50)));
	cn_linger_worked(&l);
	assert_true(cn_linger_turn(&l, t + CN_US(60), CN_US(50)));
	cn_linger_worked(&l);
	assert_false(cn_linger_turn(&l, t + CN_US(70), 0));
}

static void linger_turn__others_want_the_processor__sleep(void **state)
{
	struct cn_linger l = {.alone_at = CN_SEC(6)};

	(void)state;
	assert_false(cn_linger_turn(&l, CN_SEC(5), CN_US(50)));
	assert_false(cn_linger_turn(&l, CN_SEC(6) - 1, CN_SEC(2)));
	assert_true(cn_linger_turn(&l, CN_SEC(6), CN_SEC(2)));
}

static void linger_yielded__late_ones_in_close_succession__sleep_at_once_for_a_while(void **state)
{
	struct cn_linger w = {0};
	cn_ns t = CN_SEC(5);

	(void)state;
	for (int i = 0; i < 10; i++) {
		cn_linger_yielded(&w, t, t + CN_US(400)); /* soon enough */
		t += CN_MS(1);
	}
	for (int i = 0; i < 10; i++) {
		cn_linger_yielded(&w, t, t + CN_MS(3)); /* late, but far apart */
		t += CN_MS(40);
	}
	assert_int_equal(w.alone_at, 0);
	for (int i = 0; i < 2; i++) {
		cn_linger_yielded(&w, t, t + CN_MS(3));
		t += CN_MS(4);
	}
	assert_int_equal(w.alone_at, 0);
	cn_linger_yielded(&w, t, t + CN_MS(3));
	assert_int_equal(w.alone_at, t + CN_MS(3) + CN_MS(50));
}

/** Three late yields from t on. @return for how long others have the processor then */
static cn_ns lose(struct cn_linger *l, cn_ns t)
{
	for (int i = 0; i < 3; i++) {
		t += CN_MS(4);
		cn_linger_yielded(l, t - CN_MS(3), t);
	}
	return l->alone_at - t;
}

static void linger_yielded__lost_again_and_again__sleeps_for_longer(void **state)
{
	static const uint32_t wanted[] = {50, 100, 200, 400, 800, 1000, 1000};
	struct cn_linger l = {0};
	cn_ns t = CN_SEC(5);

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(wanted); i++) {
		assert_int_equal(lose(&l, t), CN_MS(wanted[i]));
		t = l.alone_at + CN_MS(900);
	}
	assert_int_equal(lose(&l, l.alone_at + CN_MS(1000)), CN_MS(50)); /* long forgotten */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(linger_turn__no_work__looks_on_until_the_limit),
		cmocka_unit_test(linger_turn__others_want_the_processor__sleep),
		cmocka_unit_test(
			linger_yielded__late_ones_in_close_succession__sleep_at_once_for_a_while),
		cmocka_unit_test(linger_yielded__lost_again_and_again__sleeps_for_longer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
