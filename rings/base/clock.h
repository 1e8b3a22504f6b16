/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clocks. Protocol code may not read them: there, time is an argument. Monotonic times can be
 * compared between the processes of a host, as the readers of the daemon's pages do.
 */
#ifndef CN_CLOCK_H
#define CN_CLOCK_H

#include "rings/base/time.h"

#include <time.h>

/** @return a clock that every kernel has, such as CLOCK_REALTIME [ns]. @role any */
static inline cn_ns cn_clock_read(clockid_t id)
{
	struct timespec ts;

	(void)clock_gettime(id, &ts); /* such a clock cannot fail */
	return CN_SEC(ts.tv_sec) + (cn_ns)ts.tv_nsec;
}

/** @return CLOCK_MONOTONIC [ns]; no system call where the vDSO has the clock. @role any */
static inline cn_ns cn_clock_now(void)
{
	return cn_clock_read(CLOCK_MONOTONIC);
}

/** @return a time or a duration as system calls take it. @role any */
static inline struct timespec cn_clock_timespec(cn_ns ns)
{
	return (struct timespec){(time_t)(ns / CN_SEC(1)), (long)(ns % CN_SEC(1))};
}

#endif
