/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The window of one ring: received frames by sequence number, until all members have them. O(1), no
 * allocation; a fixed circle of CN_WINDOW_SLOTS places, of which the first `max_held` may be
 * filled. That bounds the distance, not the number of frames, so one that fills a hole always has
 * its place.
 */
#ifndef CN_WINDOW_H
#define CN_WINDOW_H

#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stdint.h>

/** Sequence numbers that a window spans. @source Corosync's sort queue of 16384 */
#define CN_WINDOW_SLOTS 16384u

/** One place. */
struct cn_window_slot {
	struct cn_frame *frame; /**< NULL: not received */
	uint32_t misses;        /**< token visits at which it was missing */
	uint32_t resent_at;     /**< see cn_window_resend() */
};

/** The window. Seqs low+1 .. low+CN_WINDOW_SLOTS-1 can be held. */
struct cn_window {
	struct cn_window_slot *slots; /**< [CN_WINDOW_SLOTS], the ring owner's memory */
	uint32_t low;                 /**< everything up to this seq has been released */
	uint32_t n_held;              /**< frames in it */
	uint32_t max_held;            /**< totem.window_frames [frames], below CN_WINDOW_SLOTS */
	bool missed;                  /**< a miss was counted since the last reset */
};

/**
 * Makes an empty window. slots: [CN_WINDOW_SLOTS], cleared here; max_held: at least 1.
 *
 * @role owner
 */
void cn_window_init(struct cn_window *w, struct cn_window_slot *slots, uint32_t max_held);

/**
 * Empties the window without giving frames back (it must hold none) and starts at low.
 *
 * @role owner
 */
void cn_window_reset(struct cn_window *w, uint32_t low);

/** @return true if seq lies in low+1 .. low+CN_WINDOW_SLOTS-1. @role owner */
static inline bool cn_window_in_bounds(const struct cn_window *w, uint32_t seq)
{
	return (uint32_t)(seq - w->low - 1u) < CN_WINDOW_SLOTS - 1u;
}

/** @return the place of a seq that is in bounds. @role owner */
static inline struct cn_window_slot *cn_window_slot(const struct cn_window *w, uint32_t seq)
{
	return &w->slots[seq % CN_WINDOW_SLOTS];
}

/**
 * Stores a frame.
 *
 * @param seq [frames, wraps mod 2^32]
 * @param f   taken on CN_OK, otherwise still the caller's
 * @return CN_OK; CN_DROP_DUP; CN_DROP_BOUNDS; CN_DROP_FULL: in bounds, but above low + max_held
 * @role owner; O(1)
 */
CN_MUST_CHECK static inline enum cn_verdict cn_window_put(
	struct cn_window *w, uint32_t seq, struct cn_frame *f)
{
	struct cn_window_slot *s = cn_window_slot(w, seq);

	if (!cn_window_in_bounds(w, seq)) {
		return CN_DROP_BOUNDS;
	}
	if (s->frame != NULL) {
		return CN_DROP_DUP;
	}
	if ((uint32_t)(seq - w->low) > w->max_held) {
		return CN_DROP_FULL;
	}
	s->frame = f;
	s->misses = 0;
	w->n_held++;
	cn_dassert(w->n_held <= w->max_held);
	return CN_OK;
}

/** @return the frame with this seq, still the window's; NULL if not held or out of bounds. @role
 * owner */
static inline struct cn_frame *cn_window_get(const struct cn_window *w, uint32_t seq)
{
	return cn_window_in_bounds(w, seq) ? cn_window_slot(w, seq)->frame : NULL;
}

/** Takes a frame out. @return the frame with this seq; NULL if not held. @role owner */
static inline struct cn_frame *cn_window_take(struct cn_window *w, uint32_t seq)
{
	struct cn_frame *f = cn_window_get(w, seq);

	if (f != NULL) {
		cn_window_slot(w, seq)->frame = NULL;
		cn_dassert(w->n_held != 0);
		w->n_held--;
	}
	return f;
}

/** Counts one more visit at which seq, in bounds, was missing. @return the count. @role owner */
uint32_t cn_window_miss(struct cn_window *w, uint32_t seq);

/**
 * Looks a frame up for retransmission, unless it was looked up so a moment ago.
 *
 * @param now   time in any unit [wraps mod 2^32]
 * @param pause shortest time between two retransmissions, in that unit
 * @return the frame, still the window's; NULL: not held, or too soon
 * @role owner
 */
struct cn_frame *cn_window_resend(struct cn_window *w, uint32_t seq, uint32_t now, uint32_t pause);

/** Raises low to seq; every slot up to it has been taken out before. @role owner */
void cn_window_advance(struct cn_window *w, uint32_t seq);

#endif
