/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formatted log lines for the engines of this tree. The engine ABI takes only finished text.
 */
#ifndef CN_HOST_LOG_H
#define CN_HOST_LOG_H

#include "controlplane/engines/engine.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>

/** Writes a line to the daemon's log, with a priority of syslog. @role control */
__attribute__((format(printf, 3, 4))) static inline void cn_host_log(
	const struct cn_host *host, int priority, const char *fmt, ...)
{
	char text[PATH_MAX + 256];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof text, fmt, ap); /* cut short if need be */
	va_end(ap);
	host->log(host->env, priority, text);
}

#endif
