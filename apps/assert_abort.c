/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a broken invariant does in our programs: says where, and aborts. Linked by each of them but
 * the daemon, which has its own.
 */
#include "rings/base/assert.h"

#include <stdio.h>
#include <stdlib.h>

void cn_assert_fail(const char *expr, const char *file, int line)
{
	(void)fprintf(stderr, "%s:%d: internal error, assertion failed: %s\n", file, line, expr);
	abort();
}
