/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the device reports while the daemon runs, as lines for the log. The connection manager
 * writes them and the control thread reads them.
 */
#ifndef CN_RDMA_REPORT_H
#define CN_RDMA_REPORT_H

#include "rings/base/bits.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/** Most lines that wait; further ones are dropped, and only counted in the statistics. */
#define CN_RDMA_REPORT_LINES 8U
#define CN_RDMA_REPORT_LEN   320U

struct cn_rdma_report {
	pthread_mutex_t mutex; /**< PTHREAD_MUTEX_INITIALIZER */
	uint32_t head;
	uint32_t tail;
	char line[CN_RDMA_REPORT_LINES][CN_RDMA_REPORT_LEN];
};

/** Adds a line, unless it repeats the previous one. @role helper */
void cn_rdma_report_add(struct cn_rdma_report *r, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/** Takes the oldest line into ret [cap]. @return false: there is none. @role control */
bool cn_rdma_report_take(struct cn_rdma_report *r, char *ret, uint32_t cap);

#endif
