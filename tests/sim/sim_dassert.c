/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that the protocol code linked into the simulator has its per-packet assertions: calls it
 * against a precondition that only cn_dassert guards. Exits with 0 if that assertion fails.
 */
#include "dataplane/totem/window.h"
#include "rings/base/assert.h"

#include <stdio.h>
#include <stdlib.h>

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("cn_dassert is on: %s:%d: %s\n", file, line, expr);
	exit(0);
}

int main(void)
{
	static struct cn_window window;

	/* The window starts above 0, so 0 is out of its bounds. */
	(void)cn_window_miss(&window, 0);
	puts("cn_dassert is off in the simulator: configure the build with -Ddassert=on");
	return 1;
}
