/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices that retransmissions do not help, so that the transport can try to send in another way
 * (transport/offload.h). Ordinary loss is repaired too quickly to count. Pure.
 */
#ifndef CN_CORE_STALL_H
#define CN_CORE_STALL_H

#include "dataplane/totem/totem.h"

/** Frames were retransmitted in so many steps, for so long, and none became stable. */
#define CN_STALL_RETRANSMITS 3U
#define CN_STALL_TIME        CN_MS(20)
/** Or in so many, however fast. If two members miss a frame, each sees its request come back as if
 * unanswered, and ends the ring after 50 rotations. */
#define CN_STALL_RETRANSMITS_MAX 32U

/** Zeroed at first. */
struct cn_stall {
	uint64_t token_retx; /**< the ordering core's counters at the last look */
	uint64_t mcast_retx;
	uint32_t stable;        /**< the ring's at the last retransmission */
	uint32_t n_retransmits; /**< since `stable` last moved */
	cn_ns first_at;         /**< of those */
	cn_ns ringless_since;   /**< 0: there is a ring */
};

/**
 * Looks at the ordering core, once in each step.
 *
 * @param ring          NULL: there is none
 * @param retransmit_ns totem.token_retransmit
 * @return true if frames were retransmitted in vain, or if for retransmit_ns the token has stayed
 *         away or no ring has formed
 * @role data
 */
bool cn_stall_look(struct cn_stall *s, const struct cn_totem_stats *stats,
	const struct cn_ring *ring, cn_ns retransmit_ns, cn_ns now);

/** @return false: cn_stall_look() has nothing to do, as in most steps. @role data */
static inline bool cn_stall_has_news(
	const struct cn_stall *s, const struct cn_totem_stats *stats, const struct cn_ring *ring)
{
	return ring == NULL || (s->ringless_since | (stats->token_retx ^ s->token_retx) |
				       (stats->mcast_retx ^ s->mcast_retx)) != 0;
}

#endif
