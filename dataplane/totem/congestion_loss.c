/* SPDX-License-Identifier: BSD-3-Clause */
/* The window that loss allows; see congestion_loss.h. */
#include "dataplane/totem/congestion_loss.h"

#include "rings/base/bits.h"

/** The share of all frames. */
#define ALL 65536u
/** Loss below this share and this count is not worth a reduction. */
#define SHARE_IGNORED  (ALL / 256)
#define FRAMES_IGNORED 3u
/** A period has so many round trips and frames, so that probing loses less than 1 % of them. */
#define PERIOD_TRIPS  32u
#define PERIOD_FRAMES 512u
/** Background loss is forgotten after so many retransmissions, since overflows of our own may have
 * taken its place. */
#define BACKGROUND_FRAMES 16384u

void cn_congestion_loss_init(struct cn_congestion_loss *l, uint32_t ceiling, uint32_t stable)
{
	*l = (struct cn_congestion_loss){.window = ceiling, .ceiling = ceiling, .from = stable};
}

static void end_clean_period(struct cn_congestion_loss *l, uint32_t share)
{
	l->age += l->retransmits;
	/* Only loss at the pipe proves much background loss; here it may be our own overflow. */
	share = CN_MIN((l->background + share) / 2, CN_MAX(l->background, 2 * SHARE_IGNORED));
	l->background = l->age < BACKGROUND_FRAMES ? share : 0;
	l->age = l->background != 0 ? l->age : 0;
	if (2 * l->peak >= l->window) { /* a window that was not used has not been tested */
		l->window = CN_MIN(l->window + l->window / 8 + 1, l->ceiling);
	}
}

/* The oldest frames are retransmitted first, so the count belongs to those that became stable. */
static void end_period(struct cn_congestion_loss *l, uint32_t stable)
{
	const uint32_t frames = CN_MAX(stable - l->from, 1u);
	const uint32_t share = (uint32_t)((uint64_t)CN_MIN(l->retransmits, frames) * ALL / frames);

	if (l->state == CN_LOSS_IRREDUCIBLE) {
		l->window = l->ceiling;
		l->background = share;
		l->age = 0;
	} else if (l->state == CN_LOSS_COUNTING && l->peak != 0) {
		end_clean_period(l, share);
	}
	l->state = CN_LOSS_COUNTING;
	l->from = stable;
	l->retransmits = 0;
	l->peak = 0;
}

bool cn_congestion_loss_update(
	struct cn_congestion_loss *l, uint32_t flight, uint32_t pipe, uint32_t stable, uint32_t seq)
{
	const uint32_t least = CN_MAX(pipe, CN_LOSS_WINDOW_MIN);
	uint64_t length;

	l->peak = CN_MAX(l->peak, flight);
	l->window = CN_MAX(l->window, least);
	length = CN_MAX(PERIOD_TRIPS * l->peak, PERIOD_FRAMES);
	if (l->state != CN_LOSS_COUNTING) {
		if (stable - l->from >= l->until - l->from) {
			end_period(l, stable);
		}
	} else if (l->peak == 0 || stable - l->from >= length) {
		end_period(l, stable);
	} else if (l->retransmits >
		   FRAMES_IGNORED + length * (2 * l->background + SHARE_IGNORED) / ALL) {
		/* The pipe is an estimate, so a window just above it counts as the same. */
		l->state = l->window > least + least / 4 ? CN_LOSS_REDUCED : CN_LOSS_IRREDUCIBLE;
		l->until = seq;
		l->window = CN_MAX(CN_MIN(l->window, l->peak) * 2 / 3, least);
		return true;
	}
	return false;
}
