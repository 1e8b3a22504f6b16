/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How the protocol's timers grow with the cluster. A change makes each of n nodes send to all
 * others, so answers take time in proportion to n. Retransmissions at a fixed pace would overtake
 * those answers, and add to the load that delays them.
 *
 * @source docs/internals/protocol.md, "Large clusters"
 */
#ifndef CN_SCALE_H
#define CN_SCALE_H

#include <stdbool.h>
#include <stdint.h>

/** Timers are made for so many nodes, and serve for up to twice as many. */
#define CN_SCALE_NODES 16u

/** @return true if the rules for large clusters apply to so many nodes. @role any */
static inline bool cn_scale_is_large(uint32_t n_nodes)
{
	return n_nodes >= 2 * CN_SCALE_NODES;
}

/** @return how many times longer an answer may take among so many nodes; from 1. @role any */
static inline uint32_t cn_scale_factor(uint32_t n_nodes)
{
	return cn_scale_is_large(n_nodes) ? n_nodes / CN_SCALE_NODES : 1;
}

#endif
