/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When the poll core counts as hanging.
 */
#include "controlplane/host/health/stall_detect.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** Looks n times at the same. @return whether any of them says that it hangs */
static bool looks(struct cn_pulse *p, cn_ns published, uint32_t n)
{
	bool hangs = false;

	for (uint32_t i = 0; i < n; i++) {
		hangs = cn_pulse_look(p, published) || hangs;
	}
	return hangs;
}

static void look__nothing_new_for_20_looks__hangs(void **state)
{
	struct cn_pulse p = {0};

	(void)state;
	assert_false(looks(&p, CN_SEC(100), CN_PULSE_LOOKS));
	assert_true(looks(&p, CN_SEC(100), 1));
}

static void look__never_published__hangs_as_well(void **state)
{
	struct cn_pulse p = {0};

	(void)state;
	assert_false(looks(&p, 0, CN_PULSE_LOOKS - 1));
	assert_true(looks(&p, 0, 1));
}

static void look__idle_core__lives(void **state)
{
	struct cn_pulse p = {0};

	(void)state;
	for (cn_ns at = CN_SEC(100); at < CN_SEC(1000); at += CN_SEC(10)) {
		assert_false(looks(&p, at, 11));
	}
}

/** However late it is: both threads go on together, and the next look may come first. */
static void look__process_was_stopped__lives(void **state)
{
	struct cn_pulse p = {0};

	(void)state;
	assert_false(looks(&p, CN_SEC(100), 10));
	assert_false(looks(&p, CN_SEC(100), 2));
	assert_false(looks(&p, CN_SEC(90000), CN_PULSE_LOOKS));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(look__nothing_new_for_20_looks__hangs),
		cmocka_unit_test(look__never_published__hangs_as_well),
		cmocka_unit_test(look__idle_core__lives),
		cmocka_unit_test(look__process_was_stopped__lives),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
