/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The window: a circle of places indexed by the low bits of the sequence number. See window.h for
 * the contract. Distances are taken mod 2^32, so that the window has no blind spot at the wrap.
 */
#include "dataplane/totem/window.h"

#include "rings/base/assert.h"

#include <string.h>

_Static_assert(CN_IS_POW2(CN_WINDOW_SLOTS), "the circle is indexed by a mask");

void cn_window_init(struct cn_window *w, struct cn_window_slot *slots, uint32_t max_held)
{
	cn_assert(max_held != 0 && max_held <= CN_WINDOW_SLOTS);
	memset(slots, 0, CN_WINDOW_SLOTS * sizeof *slots);
	w->slots = slots;
	w->low = 0;
	w->n_held = 0;
	w->missed = false;
	w->max_held = CN_MIN(max_held, CN_WINDOW_SLOTS - 1);
}

void cn_window_reset(struct cn_window *w, uint32_t low)
{
	cn_assert(w->n_held == 0);
	for (uint32_t i = 0; w->missed && i < CN_WINDOW_SLOTS; i++) {
		w->slots[i].misses = 0;
	}
	w->missed = false;
	w->low = low;
}

uint32_t cn_window_miss(struct cn_window *w, uint32_t seq)
{
	cn_dassert(cn_window_in_bounds(w, seq) && cn_window_slot(w, seq)->frame == NULL);
	w->missed = true;
	return ++cn_window_slot(w, seq)->misses;
}

struct cn_frame *cn_window_resend(struct cn_window *w, uint32_t seq, uint32_t now, uint32_t pause)
{
	struct cn_frame *f = cn_window_get(w, seq);

	if (f == NULL || now - cn_window_slot(w, seq)->resent_at < pause) {
		return NULL;
	}
	cn_window_slot(w, seq)->resent_at = now;
	return f;
}

void cn_window_advance(struct cn_window *w, uint32_t seq)
{
	cn_assert((uint32_t)(seq - w->low) < CN_WINDOW_SLOTS);
	while (w->low != seq) {
		struct cn_window_slot *s = cn_window_slot(w, ++w->low);

		cn_dassert(s->frame == NULL);
		s->misses = 0;
	}
}
