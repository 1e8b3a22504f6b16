/* SPDX-License-Identifier: BSD-3-Clause */
/* Compiles only with the compilers' default settings. */
#include <time.h>

struct state {
	int clock;
};

int state(struct state *ret);

static inline int clock_id(void)
{
	return CLOCK_MONOTONIC;
}
