/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lines for the log; see rdma_report.h.
 */
#include "dataplane/transport/rdma/rdma_report.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void cn_rdma_report_add(struct cn_rdma_report *r, const char *format, ...)
{
	char line[CN_RDMA_REPORT_LEN] = "";
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line, sizeof line, format, args);
	va_end(args);
	(void)pthread_mutex_lock(&r->mutex);
	if (r->head - r->tail < CN_RDMA_REPORT_LINES &&
		strcmp(line, r->line[(r->head - 1) % CN_RDMA_REPORT_LINES]) != 0) {
		memcpy(r->line[r->head++ % CN_RDMA_REPORT_LINES], line, sizeof line);
	}
	(void)pthread_mutex_unlock(&r->mutex);
}

bool cn_rdma_report_take(struct cn_rdma_report *r, char *ret, uint32_t cap)
{
	bool any;

	(void)pthread_mutex_lock(&r->mutex);
	any = r->tail != r->head;
	if (any) {
		(void)snprintf(ret, cap, "%s", r->line[r->tail++ % CN_RDMA_REPORT_LINES]);
	}
	(void)pthread_mutex_unlock(&r->mutex);
	return any;
}
