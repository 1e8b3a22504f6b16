/* SPDX-License-Identifier: BSD-3-Clause */
/* Input of selftest.py: the lint for new files must refuse it. */
#include <string.h>

int same(const char *a, const char *b)
{
	return strcmp(a, b) == -1;
}
