/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the memory resident that a node has taken while it opened, so that its poll thread takes
 * no page fault. Transports, engines, DPDK and OpenSSL each allocate their own, so that memory is
 * found by comparing the process's mappings before and after.
 *
 * The older mappings of an embedded node's process are the application's, and may be huge. They are
 * left alone, except for the small segments of its loaded programs and libraries.
 */
#ifndef CN_RESIDENT_H
#define CN_RESIDENT_H

#include "rings/base/bits.h"

#include <stdbool.h>

struct cn_resident;

/**
 * Notes the mappings that are not the node's.
 *
 * @param owns_process the node is a daemon, whose heap has begun before this call
 * @param ret          to be given to cn_resident_end()
 * @return 0; -errno: /proc/self/maps cannot be read
 * @role control
 */
CN_MUST_CHECK int cn_resident_begin(bool owns_process, struct cn_resident **ret);

/**
 * Maps the pages of the node's memory and of the process's code, and frees `r`.
 *
 * @param r     NULL is fine
 * @param touch false: only frees it
 * @return 0; -errno: /proc/self/maps cannot be read
 * @role control
 */
int cn_resident_end(struct cn_resident *r, bool touch);

#endif
