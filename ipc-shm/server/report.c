/* SPDX-License-Identifier: BSD-3-Clause */
/* The server's lines in the log; see report.h. */
#include "ipc-shm/server/report.h"

#include "ipc-shm/server/server.h"

#include <stdarg.h>
#include <stdio.h>
#include <syslog.h>

#define LINE_MAX_BYTES 256
#define QUIET          CN_SEC(1)

void cn_report(struct cn_report *r, int priority, const char *fmt, ...)
{
	char text[LINE_MAX_BYTES];
	va_list ap;

	if (r->ops->log == NULL) {
		return;
	}
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof text, fmt, ap); /* a longer line is cut */
	va_end(ap);
	r->ops->log(r->env, priority, text);
}

void cn_report_refusal(struct cn_report *r, cn_ns now, const char *fmt, ...)
{
	uint32_t n_omitted = cn_ratelimit_take_omitted(&r->refusals, now);
	char text[LINE_MAX_BYTES];
	va_list ap;

	if (!cn_ratelimit_admit(&r->refusals, now, QUIET, 1)) {
		return;
	}
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof text, fmt, ap); /* same */
	va_end(ap);
	if (n_omitted > 0) {
		cn_report(r, LOG_WARNING, "%s (%u more were refused since the last such line)",
			text, n_omitted);
	} else {
		cn_report(r, LOG_WARNING, "%s", text);
	}
}
