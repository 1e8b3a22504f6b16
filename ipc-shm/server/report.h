/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the server writes to the daemon's log. Anybody on this machine can connect to the socket, so
 * there is at most one line a second on clients that are turned away; it counts those left out.
 */
#ifndef CN_SERVER_REPORT_H
#define CN_SERVER_REPORT_H

#include "rings/base/ratelimit.h"
#include "rings/base/time.h"

#include <stdint.h>

struct cn_server_ops;

struct cn_report {
	const struct cn_server_ops *ops; /**< `log` is called, if not NULL */
	void *env;                       /**< handed to it */
	struct cn_ratelimit refusals;
};

/**
 * Writes a line.
 *
 * @param r        report
 * @param priority as in syslog
 * @param fmt      as printf(); a line above 255 bytes is cut
 * @return nothing
 * @role control
 */
void cn_report(struct cn_report *r, int priority, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/**
 * Writes a warning about a client that is turned away, or counts it.
 *
 * @param r   report
 * @param now time
 * @param fmt as printf()
 * @return nothing
 * @role control
 */
void cn_report_refusal(struct cn_report *r, cn_ns now, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

#endif
