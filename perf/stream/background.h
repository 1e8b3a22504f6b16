/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Long messages on a second group or stream, beside the short ones of arrivals.h.
 *
 *     background=N       the host that sends them
 *     background_size=N  their length [bytes]
 *     background_rate=N  how many a second, evenly spaced; 0: as many as get through
 */
#ifndef PERF_BACKGROUND_H
#define PERF_BACKGROUND_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Called by contender_open() once the second stream stands. @p send is as contender_send(). */
void background_open(bool (*send)(const void *data, size_t len));

/** Called by contender_poll() with each long message of the other host. */
void background_received(const void *data, size_t len);

/** Begins a case at this time. */
void background_start(cn_ns start);

/** Sends at most one message, if one is due on this host. */
void background_send(void);

/** @return what this host has received since the start [MB/s] */
double background_mb_per_second(void);

#endif
