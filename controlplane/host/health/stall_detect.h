/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Detects that the poll core hangs, by the time that it publishes. Pure; used by the control loop.
 * Role control.
 */
#ifndef CN_STALL_DETECT_H
#define CN_STALL_DETECT_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** Looks in a row without news after which it hangs: it publishes at least every 10 s. */
#define CN_PULSE_LOOKS 20u

/** What has been seen so far. Zeroed: nothing. Treat the fields as private. */
struct cn_pulse {
	cn_ns seen;
	uint32_t n_silent; /**< looks since that has changed */
};

/**
 * Looks at it; to be called once a second. It counts looks, not time: after a pause of the process
 * or its host the published time is old although nothing hangs.
 *
 * @param published when the poll core published last; 0: never
 * @return true: it hangs
 * @role control
 */
CN_MUST_CHECK bool cn_pulse_look(struct cn_pulse *p, cn_ns published);

#endif
