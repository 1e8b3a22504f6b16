/* SPDX-License-Identifier: BSD-3-Clause */
/* The window that loss allows; see congestion_loss.h. */
#include "dataplane/totem/congestion_loss.h"

#include "dataplane/totem/seq.h"
#include "rings/base/bits.h"

/** Loss below this share and this count is not worth a reduction. */
#define SHARE_IGNORED  (CN_LOSS_ALL / 256)
#define FRAMES_IGNORED 3u
/** A period has so many round trips and frames, so that probing loses less than 1 % of them. The
 * holding may be an overflow, and so takes only a quarter of the round trips. */
#define PERIOD_TRIPS  32u
#define PERIOD_FRAMES 512u
/** A trial divides the window by so much. */
#define TRIAL_DIVISOR 16u
/** Background loss is forgotten after so many retransmissions, since overflows of our own may have
 * taken its place. */
#define BACKGROUND_FRAMES 16384u

void cn_congestion_loss_init(struct cn_congestion_loss *l, uint32_t ceiling, uint32_t stable)
{
	*l = (struct cn_congestion_loss){.window = ceiling, .ceiling = ceiling, .from = stable};
}

/** The holding is short, so its share varies more by chance. */
static uint32_t share_tolerated(const struct cn_congestion_loss *l)
{
	return (2 * l->background + SHARE_IGNORED) * (l->state == CN_LOSS_HOLDING ? 2 : 1);
}

static uint32_t period_length(const struct cn_congestion_loss *l)
{
	const uint32_t trips = l->state == CN_LOSS_HOLDING ? PERIOD_TRIPS / 4 : PERIOD_TRIPS;
	const uint32_t flight = CN_MIN(l->peak, l->window);

	return CN_MAX(trips * flight, PERIOD_FRAMES);
}

static void begin_period(struct cn_congestion_loss *l, uint32_t from)
{
	l->from = from;
	l->retransmits = 0;
	l->peak = 0;
}

static void grow(struct cn_congestion_loss *l, uint32_t share)
{
	/* Only a trial proves much background loss; here it may be our own overflow. Since the
	 * estimate can then only fall, it follows twice the share, or chance would wear it down. */
	share = CN_MIN(l->background / 2 + share, CN_MAX(l->background, 2 * SHARE_IGNORED));
	l->age += l->retransmits;
	l->background = l->age < BACKGROUND_FRAMES ? share : 0;
	l->age = l->background != 0 ? l->age : 0;
	if (2 * l->peak >= l->window) { /* a window that was not used has not been tested */
		l->window = CN_MIN(l->window + l->window / 8 + 1, l->ceiling);
	}
}

static void reduce(struct cn_congestion_loss *l, uint32_t least)
{
	/* The pipe is an estimate, so a window just above it counts as the same. */
	if (l->window <= least + least / 4) {
		l->state = l->state == CN_LOSS_DEEP ? CN_LOSS_HOLDING : CN_LOSS_TRIAL;
	}
	l->window = CN_MAX(CN_MIN(l->window, l->peak) * 2 / 3, CN_MIN(least, l->window));
}

/** Ends a period of CN_LOSS_HOLDING or CN_LOSS_TRIAL. */
static void find_cause(struct cn_congestion_loss *l, uint32_t share)
{
	const bool is_lossy = share > share_tolerated(l);

	if (l->state == CN_LOSS_HOLDING && !is_lossy) {
		l->state = CN_LOSS_DEEP;
	} else if (l->state == CN_LOSS_HOLDING) {
		l->state = CN_LOSS_TRIAL;
		l->window = CN_MAX(l->window / TRIAL_DIVISOR, CN_LOSS_WINDOW_MIN);
	} else if (!is_lossy) {
		l->state = CN_LOSS_SHALLOW;
		l->floor = l->window;
		l->window = CN_MIN(l->window * TRIAL_DIVISOR / 2, l->ceiling);
	} else {
		l->state = CN_LOSS_DEEP;
		l->window = l->ceiling;
		l->background = share;
		l->age = 0;
	}
}

bool cn_congestion_loss_update(
	struct cn_congestion_loss *l, uint32_t flight, uint32_t pipe, uint32_t stable, uint32_t seq)
{
	const bool seeks_cause = l->state == CN_LOSS_HOLDING || l->state == CN_LOSS_TRIAL;
	const uint32_t least =
		l->state == CN_LOSS_DEEP ? CN_MAX(pipe, CN_LOSS_WINDOW_MIN) : l->floor;
	const uint32_t frames = stable - l->from;
	uint32_t length, share, tolerated;

	/* The repair of frames from before the period says nothing about its window. */
	if (l->peak == 0) {
		l->retransmits = 0;
	}
	if (cn_seq_lte(stable, l->from)) {
		return false;
	}
	l->peak = CN_MAX(l->peak, flight);
	/* The pipe counts lost frames too, and would grow with them. */
	if (l->state == CN_LOSS_DEEP && l->retransmits == 0) {
		l->window = CN_MAX(l->window, least);
	}
	length = period_length(l);
	share = (uint32_t)((uint64_t)CN_MIN(l->retransmits, frames) * CN_LOSS_ALL / frames);
	tolerated = (uint32_t)((uint64_t)length * share_tolerated(l) / CN_LOSS_ALL);
	if (seeks_cause) {
		/* A small window costs rate, and more frames cannot undo too much loss. A quarter
		 * of the period is then enough to estimate the share. */
		if (frames >= (l->retransmits > tolerated ? length / 4 : length)) {
			find_cause(l, share);
			begin_period(l, seq);
		}
	} else if (l->peak == 0) {
		begin_period(l, stable);
	} else if (frames >= length) {
		grow(l, share);
		begin_period(l, stable);
	} else if (l->retransmits > FRAMES_IGNORED + tolerated) {
		reduce(l, least);
		begin_period(l, seq);
		return true;
	}
	return false;
}
