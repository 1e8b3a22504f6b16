/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Locked memory and real-time scheduling of the daemon, where the system allows them and they harm
 * nobody else. The control thread asks for both at start, before it allocates memory.
 */
#ifndef CN_REALTIME_H
#define CN_REALTIME_H

#include <stdbool.h>
#include <stddef.h>

struct cn_conf;

/** Locks memory as it is touched. Where that is not allowed it only logs a warning. @return
 * nothing. @role control */
void cn_realtime_lock_memory(void);

/**
 * Releases the pages that lie within [len bytes], locked or not; they read as zeros and are
 * allocated again when written to.
 *
 * @return nothing. @role control
 */
void cn_realtime_drop_memory(void *mem, size_t len);

/**
 * Makes the calling thread real-time, if the configuration asks for it and the poll thread either
 * sleeps when idle or has a CPU of its own and no real-time budget; logs why not. Where it is not
 * wanted or not allowed, it sets the nice value, and asks for a short time slice if the poll thread
 * sleeps. To be called before other threads are made, which inherit this.
 *
 * @return true: it is; the poll thread may be as well, below it. @role control
 */
bool cn_realtime_enter(const struct cn_conf *conf);

#endif
