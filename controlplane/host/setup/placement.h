/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a node's other threads off its poll cores, and its memory on the poll thread's NUMA node.
 * Both are preferences: what the host refuses is logged, and stops no start.
 */
#ifndef CN_PLACEMENT_H
#define CN_PLACEMENT_H

#include <stdbool.h>

struct cn_conf;

/**
 * Places the calling thread and the log's. Later threads inherit that, so call it before the node
 * starts any, or allocates its buffers. No thread of an application is changed.
 *
 * @param is_embedded the calling thread has the CPUs and policy of the one that opens the node
 * @role control, at start
 */
void cn_placement_apply(const struct cn_conf *conf, bool is_embedded);

#endif
