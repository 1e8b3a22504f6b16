/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The quick form of a C test, for `tests/run --quick` and the sanitizers' short run. It plays every
 * kind of case, but with fewer seeds or delays.
 */
#ifndef CN_TEST_QUICK_H
#define CN_TEST_QUICK_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/** @return the step through a range of seeds or delays: 5 with CORONET_TEST_QUICK=1, else 1 */
static inline uint32_t cn_test_step(void)
{
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes its environment meanwhile */
	const char *quick = getenv("CORONET_TEST_QUICK");

	return quick != NULL && strcmp(quick, "1") == 0 ? 5 : 1;
}

#endif
