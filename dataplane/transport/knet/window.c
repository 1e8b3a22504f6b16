/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The duplicate window; see window.h. The low 16 bits of a position are its sequence number.
 */
#include "dataplane/transport/knet/window.h"

#include <string.h>

#define CYCLE (UINT64_C(1) << 16)

void cn_knet_window_clear(struct cn_knet_window *w)
{
	w->empty = true;
}

static void advance(struct cn_knet_window *w, uint64_t by)
{
	uint64_t at = w->newest + 1;

	w->newest += by;
	if (by >= CN_KNET_WINDOW) {
		memset(w->delivered, 0, sizeof w->delivered);
		return;
	}
	while (at <= w->newest) {
		uint64_t *word = &w->delivered[at % CN_KNET_WINDOW / 64];

		if (at % 64 == 0 && w->newest - at >= 63) {
			*word = 0;
			at += 64;
		} else {
			*word &= ~(UINT64_C(1) << at % 64);
			at++;
		}
	}
}

uint64_t cn_knet_window_admit(struct cn_knet_window *w, uint16_t seq, cn_ns now)
{
	uint16_t behind = (uint16_t)(w->newest - seq);
	uint64_t position;

	if (w->empty || w->newest == 0 || now > w->news_at + CN_KNET_WINDOW_LIFE) {
		advance(w, 2 * CYCLE - behind);
		w->empty = false;
		behind = 0;
	} else if (behind >= CN_KNET_WINDOW) {
		advance(w, CYCLE - behind);
		behind = 0;
	}
	position = w->newest - behind;
	if ((w->delivered[position % CN_KNET_WINDOW / 64] >> position % 64 & 1) != 0) {
		return 0;
	}
	w->news_at = now;
	return position;
}
