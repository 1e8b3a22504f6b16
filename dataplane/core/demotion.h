/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lets a real-time thread busy-poll without starving others. sched_yield() gives way only to equal
 * priorities, so the thread moves to SCHED_OTHER for as long as it wants to give way to all.
 *
 * A demotion lasts at most CN_DEMOTION_MAX unless the thread renews it. After that a watchdog
 * thread restores the priority, whether the demoted thread is waiting for a CPU or is busy.
 */
#ifndef CN_DEMOTION_H
#define CN_DEMOTION_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

/** Longest time for which a thread stays demoted after cn_demotion_renew(). */
#define CN_DEMOTION_MAX CN_MS(2)

struct cn_demotion;

/**
 * Starts the watchdog. It inherits the caller's scheduling, which must be real-time.
 *
 * @param priority the SCHED_RR priority of the one thread that will be demoted
 * @param ret      for cn_demotion_close()
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_demotion_open(int priority, struct cn_demotion **ret);

/**
 * Ends the watchdog and frees d. NULL is fine. No thread may be demoted.
 *
 * @return nothing
 * @role control
 */
void cn_demotion_close(struct cn_demotion *d);

/**
 * Demotes the calling thread, or extends its demotion. Makes system calls at most twice in
 * CN_DEMOTION_MAX.
 *
 * @param now cn_clock_now() [ns]
 * @return nothing
 * @role data
 */
void cn_demotion_renew(struct cn_demotion *d, cn_ns now);

/**
 * Makes the calling thread real-time again and stops the watchdog's timer. No system call if the
 * thread is not demoted.
 *
 * @return nothing
 * @role data
 */
void cn_demotion_end(struct cn_demotion *d);

/**
 * Ends a demotion that has run out, so that the watchdog stops waking for a busy thread.
 *
 * @param now cn_clock_now() [ns]
 * @return nothing
 * @role data
 */
void cn_demotion_expire(struct cn_demotion *d, cn_ns now);

#endif
