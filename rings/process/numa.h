/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The NUMA node from which a thread takes its pages. It is only preferred, so a full node fails no
 * allocation. The threads that a thread starts inherit its preference.
 */
#ifndef CN_NUMA_H
#define CN_NUMA_H

#include "rings/base/bits.h"

#include <sched.h>
#include <stddef.h>

#define CN_NUMA_NONE (-1)

/** @return the node that has all these CPUs, on a host with several; or CN_NUMA_NONE. @role any */
int cn_numa_node_of(const cpu_set_t *cpus);

/**
 * Lets the calling thread prefer a node, unless it has inherited a policy that names nodes.
 *
 * @return 0; -errno
 * @role any
 */
CN_MUST_CHECK int cn_numa_prefer(int node);

/** @return the node that the calling thread prefers, or CN_NUMA_NONE. @role any */
int cn_numa_preferred(void);

/**
 * Gives the calling thread's preference, if it has one, to a memfd on normal pages. It then holds
 * whichever process touches a page first.
 *
 * @role any
 */
void cn_numa_share_preference(int fd, size_t len);

/** Moves the process's private pages to the node that the calling thread prefers. @role any */
void cn_numa_move_process(void);

#endif
