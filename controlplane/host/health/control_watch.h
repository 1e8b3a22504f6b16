/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A thread that aborts the daemon if its control thread hangs. It counts its own looks, not time.
 * A host that stands still stops both threads, so a pause of any length is not taken for a hang, as
 * it is by a service manager's watchdog.
 */
#ifndef CN_CONTROL_WATCH_H
#define CN_CONTROL_WATCH_H

#include "rings/base/bits.h"

#include <pthread.h>
#include <stdint.h>

/** Looks in a row without progress after which the control thread hangs. */
#define CN_CONTROL_WATCH_LOOKS 60u

/** Treat the fields as private. */
struct cn_control_watch {
	const uint64_t *progress;
	int interval_ms;
	int stop_fd;
	pthread_t thread;
};

/**
 * Starts the thread.
 *
 * @param progress    a word that the control thread changes, atomically, about once in each
 * interval
 * @param interval_ms between two looks
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_control_watch_start(
	struct cn_control_watch *w, const uint64_t *progress, int interval_ms);

/** Ends a thread that was started. @role control */
void cn_control_watch_stop(struct cn_control_watch *w);

#endif
