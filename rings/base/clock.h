/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The monotonic clock. Protocol code may not read it: there, time is an argument. Its values can be
 * compared between the processes of a host, as the readers of the daemon's pages do.
 */
#ifndef CN_CLOCK_H
#define CN_CLOCK_H

#include "rings/base/time.h"

#include <time.h>

/** @return CLOCK_MONOTONIC [ns]; no system call where the vDSO has the clock. @role any */
static inline cn_ns cn_clock_now(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts); /* this clock cannot fail */
	return CN_SEC(ts.tv_sec) + (cn_ns)ts.tv_nsec;
}

#endif
