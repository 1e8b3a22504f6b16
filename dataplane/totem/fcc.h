/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This node's part in fcc, the token's count of the frames sent in the last rotation: repair of a
 * wrong count, and backpressure by an inflated one. The arithmetic is in flow.h.
 */
#ifndef CN_FCC_H
#define CN_FCC_H

#include "dataplane/totem/instance.h"
#include "dataplane/totem/wire.h"

/** Frames that a visit may repeat even if flow control allows none: a node that slows the ring to a
 * stop must not keep others from getting what they miss. */
#define CN_FCC_RETRANSMIT_MIN 4u

/** Corrects tok->fcc where it cannot be true; called before anything depends on it. @role owner of
 * t */
void cn_fcc_repair(struct cn_totem *t, struct cn_token *tok, cn_ns now);

/**
 * This visit's contribution to fcc: the frames sent, and more while this node applies backpressure.
 * While frames are requested some of the window stays free, because Corosync nodes retransmit only
 * what fits it.
 *
 * @return at least sent [frames]
 * @role owner of t
 */
uint32_t cn_fcc_share(const struct cn_totem *t, const struct cn_token *tok, uint32_t sent);

/**
 * The part of the window that we leave unused: what receivers ask for, or more once half of our own
 * window waits for them; at three quarters of it the ring stands. If it ran full, frames would be
 * dropped, and their absence would look as if we could not hear the others. A synchronisation is
 * not slowed by receivers: its messages are few, and everybody waits for them.
 *
 * @return part of the window that this node leaves unused [1/CN_SLOW_ALL]
 * @role owner of t
 */
static inline uint32_t cn_fcc_slowness(const struct cn_totem *t)
{
	uint32_t undelivered = t->ring->aru - t->ring->high_delivered;
	uint32_t half = t->ring->win.max_held / 2;
	uint32_t slow = t->sync_active ? 0 : t->slow;

	if (CN_LIKELY(undelivered <= half) || t->conf.recovery) {
		return slow;
	}
	undelivered = (undelivered - half) * CN_SLOW_ALL / CN_MAX(half / 2, 1u);
	return CN_MAX(slow, CN_MIN(undelivered, CN_SLOW_ALL));
}

#endif
