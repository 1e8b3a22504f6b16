/* SPDX-License-Identifier: BSD-3-Clause */
/* Part of a deliberately bad tree: a lint is tested on it and must complain. */
#include <stdio.h>

int main(void)
{
	int *p = NULL;

	return *p;
}
