/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a broken invariant does in the daemon and in an engine module: says where, in the terminal
 * and in the system's log, and aborts. The daemon's handler of SIGABRT writes the flight recorders.
 * An engine calls nothing of the daemon by name, so each has this of its own.
 */
#include "rings/base/assert.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <syslog.h>
#include <unistd.h>

static void on_alarm(int signum)
{
	(void)signum;
	abort();
}

void cn_assert_fail(const char *expr, const char *file, int line)
{
	/* A terminal or a log that takes nothing does not keep the process from its end. */
	(void)signal(SIGALRM, on_alarm);
	(void)alarm(1);
	(void)fprintf(stderr, "%s:%d: internal error, assertion failed: %s\n", file, line, expr);
	/* In the background stderr leads nowhere. */
	syslog(LOG_CRIT, "%s:%d: internal error, assertion failed: %s", file, line, expr);
	abort();
}
