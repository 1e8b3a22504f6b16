/* SPDX-License-Identifier: BSD-3-Clause */
/* Which violations fail a sweep of seeds, with a simulator that reports what it is told to. */
#include "rings/base/bits.h"
#include "tests/sim/seeds.h"

#include <getopt.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NEW_SEEDS "1000000"

static const char *text;
static const char *second_id;
static uint32_t n_left;

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	(void)seed;
	(void)verbose;
	marks[0]++;
	*ret = (struct cn_check){0};
	if (n_left != 0) {
		n_left--;
		cn_check_fail(ret, "Q4", 0, "%s", text);
		if (second_id != NULL) {
			cn_check_fail(ret, second_id, 0, "%s", text);
		}
	}
}

/** @return the exit status of a sweep in which so many runs violate Q4 */
static int sweep(char *first, char *n_seeds, uint32_t n_violating)
{
	static const struct cn_seeds_known known[] = {{"Q4", "too long"}, {NULL, NULL}};
	char *argv[] = {(char[]){"sim"}, (char[]){"--first"}, first, (char[]){"--seeds"}, n_seeds};

	optind = 0;
	n_left = n_violating;
	return cn_seeds_main(CN_ARRAY_LEN(argv), argv,
		&(struct cn_seeds_program){.name = "sim", .run = run_seed, .known = known});
}

#define SWEEP(first, n_seeds, n_violating) sweep((char[]){first}, (char[]){n_seeds}, n_violating)

static int reset(void **state)
{
	(void)state;
	text = "it took too long";
	second_id = NULL;
	return 0;
}

static void sweep__known_violations_in_new_seeds__fail_above_the_ceiling(void **state)
{
	(void)state;
	assert_int_equal(SWEEP(NEW_SEEDS, "1500", 3), 0);
	assert_int_equal(SWEEP(NEW_SEEDS, "1500", 4), 1);
}

static void sweep__fixed_seeds_or_a_single_one__is_strict(void **state)
{
	(void)state;
	assert_int_equal(SWEEP("1", "1500", 1), 1);
	assert_int_equal(SWEEP(NEW_SEEDS, "1", 1), 1);
}

static void sweep__another_violation__fails(void **state)
{
	(void)state;
	second_id = "Q1";
	assert_int_equal(SWEEP(NEW_SEEDS, "1500", 1), 1);
	second_id = NULL;
	text = "something else";
	assert_int_equal(SWEEP(NEW_SEEDS, "1500", 1), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
			sweep__known_violations_in_new_seeds__fail_above_the_ceiling, reset),
		cmocka_unit_test_setup(sweep__fixed_seeds_or_a_single_one__is_strict, reset),
		cmocka_unit_test_setup(sweep__another_violation__fails, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
