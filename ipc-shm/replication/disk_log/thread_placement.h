/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The CPUs and the scheduling policy of the disk's threads. They must not inherit the caller's: on
 * the CPU of a thread that busy-polls under SCHED_FIFO they would never run.
 */
#ifndef CN_THREAD_PLACEMENT_H
#define CN_THREAD_PLACEMENT_H

#include "rings/base/bits.h"

#include <pthread.h>

/** The environment variable with a list of CPUs, such as "0,4-7". */
#define CN_DISK_CPUS_VARIABLE "CORONET_DISK_CPUS"

/**
 * Takes a new thread out of a real-time policy, and gives it the CPUs of that variable. The default
 * is the CPUs of an embedded node's control thread, unless that shares the caller's only CPU.
 * Otherwise it is those with which the process started; all, if that is one and the caller is
 * real-time.
 *
 * @return 0; -EINVAL: the variable is no list of CPUs, or the process may use none of them
 * @role any
 */
CN_MUST_CHECK int cn_thread_placement_apply(pthread_t thread);

#endif
