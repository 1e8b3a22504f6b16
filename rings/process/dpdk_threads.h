/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * DPDK's control threads in this process, found by their names. That needs no DPDK, so it also
 * finds one that is linked statically. DPDK has no call that gets or sets their CPUs.
 */
#ifndef CN_DPDK_THREADS_H
#define CN_DPDK_THREADS_H

#include <sched.h>
#include <sys/types.h>

/** @return the id of the interrupt thread, which every running DPDK has; or 0. @role any */
pid_t cn_dpdk_threads_find(void);

/** Moves the threads of a DPDK without worker lcores to these CPUs, if it may. @role any */
void cn_dpdk_threads_move(const cpu_set_t *cpus);

#endif
