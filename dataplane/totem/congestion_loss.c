/* SPDX-License-Identifier: BSD-3-Clause */
/* The window that loss allows; see congestion_loss.h. */
#include "dataplane/totem/congestion_loss.h"

#include "rings/base/bits.h"

/** The share of all frames. */
#define ALL 65536u
/** Loss below this share and this count is not worth half of the window. */
#define SHARE_IGNORED  (ALL / 256)
#define FRAMES_IGNORED 3u
/** So much loss may survive two halvings only because the window was many times too large. */
#define SHARE_HEAVY (ALL / 4)
/** A period has so many round trips and frames, so that probing loses less than 1 % of them. */
#define PERIOD_TRIPS  32u
#define PERIOD_FRAMES 512u
/** Lossy periods in a row that show background loss: the third had a quarter of the window. */
#define LOSSY_PERIODS 3u
/** After so many clean periods the window is past where it last lost frames, and doubles. */
#define CAREFUL_PERIODS 8u
/** Background loss is forgotten after so many periods: our own loss may have taken its place. */
#define BACKGROUND_PERIODS 64u

void cn_congestion_loss_init(struct cn_congestion_loss *l, uint32_t ceiling, uint32_t stable)
{
	*l = (struct cn_congestion_loss){.window = ceiling, .ceiling = ceiling, .from = stable};
}

static void end_clean_period(struct cn_congestion_loss *l, uint32_t share)
{
	/* Loss that the halving has hardly lowered was no overflow, so the window may double. */
	if (l->n_lossy != 0 && share > l->last_share / 4 * 3) {
		l->n_clean = CAREFUL_PERIODS;
	}
	l->n_lossy = 0;
	l->background = ++l->age % BACKGROUND_PERIODS != 0 ? (3 * l->background + share) / 4 : 0;
	if (2 * l->peak >= l->window) { /* a window that was not used has not been tested */
		const uint32_t step = l->n_clean < CAREFUL_PERIODS ? l->window / 8 + 1 : l->window;

		l->window = CN_MIN(l->window + step, l->ceiling);
		l->n_clean++;
	}
}

static void end_lossy_period(struct cn_congestion_loss *l, uint32_t share)
{
	const bool has_fallen = share < l->last_share / 2;
	const bool may_fall = share >= SHARE_HEAVY && l->window > CN_LOSS_WINDOW_MIN;

	l->n_clean = 0;
	if (++l->n_lossy >= LOSSY_PERIODS && !has_fallen && !may_fall) {
		l->window = l->ceiling;
		l->background = share;
		l->n_lossy = 0;
		l->age = 0;
	}
}

/* The oldest frames are retransmitted first, so the count belongs to those that became stable. */
static void end_period(struct cn_congestion_loss *l, uint32_t stable)
{
	const uint32_t frames = CN_MAX(stable - l->from, 1u);
	const uint32_t share = (uint32_t)((uint64_t)CN_MIN(l->retransmits, frames) * ALL / frames);

	if (l->state == CN_LOSS_REPAIRING) {
		end_lossy_period(l, share);
	} else if (l->peak != 0) {
		end_clean_period(l, share);
	}
	l->state = CN_LOSS_COUNTING;
	l->last_share = share;
	l->from = stable;
	l->retransmits = 0;
	l->peak = 0;
}

bool cn_congestion_loss_update(
	struct cn_congestion_loss *l, uint32_t flight, uint32_t stable, uint32_t seq)
{
	uint64_t length;

	l->peak = CN_MAX(l->peak, flight);
	length = CN_MAX(PERIOD_TRIPS * l->peak, PERIOD_FRAMES);
	if (l->state == CN_LOSS_REPAIRING) {
		if (stable - l->from >= l->until - l->from) {
			end_period(l, stable);
		}
	} else if (l->peak == 0 || stable - l->from >= length) {
		end_period(l, stable);
	} else if (l->retransmits >
		   FRAMES_IGNORED + length * (2 * l->background + SHARE_IGNORED) / ALL) {
		l->window = CN_MAX(CN_MIN(l->window, l->peak) / 2, CN_LOSS_WINDOW_MIN);
		l->state = CN_LOSS_REPAIRING;
		l->until = seq;
		return true;
	}
	return false;
}
