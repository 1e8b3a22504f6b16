/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The duplicate window: which of a sender's latest messages have been delivered. It drops the
 * copies that come by further links. Totem tolerates a duplicate but not a long run of losses, so
 * the window forgets whenever it is in doubt. It is no protection against replays. Pure.
 */
#ifndef CN_KNET_WINDOW_H
#define CN_KNET_WINDOW_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** Sequence numbers that are remembered. */
#define CN_KNET_WINDOW 4096u

/** After so long without anything new, the sender may have restarted, or its 16-bit counter may
 * have gone round unseen. */
#define CN_KNET_WINDOW_LIFE CN_MS(250)

/** Empty if zeroed. */
struct cn_knet_window {
	uint64_t newest; /**< a position; 0: there is none */
	bool empty;      /**< the next number starts afresh */
	cn_ns news_at;   /**< when something that was no duplicate last came */
	uint64_t delivered[CN_KNET_WINDOW / 64];
};

/** Forgets all numbers. @role owner */
void cn_knet_window_clear(struct cn_knet_window *w);

/**
 * Looks a sequence number up. One that is not within the window counts as the newest.
 *
 * @return 0 if that message was delivered; else its position, which no other message of this
 *         sender has, however often the counter wraps or the window is cleared
 * @role owner
 */
uint64_t cn_knet_window_admit(struct cn_knet_window *w, uint16_t seq, cn_ns now);

/** Marks the message that was admitted last as delivered. @role owner */
static inline void cn_knet_window_mark(struct cn_knet_window *w, uint64_t position)
{
	w->delivered[position % CN_KNET_WINDOW / 64] |= UINT64_C(1) << position % 64;
}

#endif
