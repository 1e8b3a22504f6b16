/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the failure detector tells membership. It only decides which ring is tried: no guarantee of
 * delivery rests on it, but the bound of choice/lease.h does.
 */
#ifndef CN_PROPOSAL_H
#define CN_PROPOSAL_H

#include "rings/base/limits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** The lists are ascending, and include this node. */
struct cn_proposal {
	cn_ns silence_ns;   /**< a chosen node may take so long to propose the same */
	cn_ns stay_ns;      /**< cn_lease_stay_in_recovery() */
	uint32_t n_awaited; /**< leases that have held a proposal up since the last ring */
	bool suspended;     /**< not for membership: this node yields; see choice/rival.h */
	uint32_t n_chosen;
	uint32_t n_watched;
	uint32_t chosen[CN_NODES_MAX];  /**< the members that this node's ring should have */
	uint32_t watched[CN_NODES_MAX]; /**< nodes that send heartbeats, or did when last heard */
};

#endif
