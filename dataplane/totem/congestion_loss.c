/* SPDX-License-Identifier: BSD-3-Clause */
/* The window that loss allows; see congestion_loss.h. */
#include "dataplane/totem/congestion_loss.h"

#include "dataplane/totem/seq.h"
#include "rings/base/bits.h"

#define SHARE_ALL 65536u
/** Loss below this share and this count is not worth a reduction. */
#define SHARE_IGNORED  (SHARE_ALL / 256)
#define FRAMES_IGNORED 3u
/** More loss than this is no background loss: even the smallest window may overflow a buffer. */
#define SHARE_SEVERE (SHARE_ALL / 8)
/** A period has so many round trips and frames, so that probing loses less than 1 % of them. */
#define PERIOD_TRIPS  48u
#define PERIOD_FRAMES 512u
/** Background loss is forgotten after so many retransmissions, which may be our own overflows. */
#define BACKGROUND_FRAMES 16384u

/** How a period has ended. SEVERE is loss at the window's floor, or in a trial SHARE_SEVERE. */
enum verdict { CLEAN, LOSSY, SEVERE, VERDICT_N };
enum action { KEEP, GROW, REDUCE, TRY, RESUME, REOPEN };

/** For each state, what follows CLEAN, LOSSY and SEVERE. */
static const struct transition {
	enum action action;
	enum cn_congestion_loss_state next;
} transitions[][VERDICT_N] = {
	[CN_LOSS_DEEP] = {{GROW, CN_LOSS_DEEP}, {REDUCE, CN_LOSS_DEEP}, {REDUCE, CN_LOSS_HOLDING}},
	[CN_LOSS_HOLDING] = {{KEEP, CN_LOSS_DEEP}, {TRY, CN_LOSS_TRIAL}, {TRY, CN_LOSS_TRIAL}},
	[CN_LOSS_TRIAL] = {{RESUME, CN_LOSS_SHALLOW}, {REOPEN, CN_LOSS_DEEP},
		{KEEP, CN_LOSS_TRIAL}},
	[CN_LOSS_SHALLOW] = {{GROW, CN_LOSS_SHALLOW}, {REDUCE, CN_LOSS_SHALLOW},
		{TRY, CN_LOSS_TRIAL}},
};

void cn_congestion_loss_init(struct cn_congestion_loss *l, uint32_t ceiling, uint32_t stable)
{
	*l = (struct cn_congestion_loss){.window = ceiling, .ceiling = ceiling, .from = stable};
}

static void begin_period(struct cn_congestion_loss *l, uint32_t from)
{
	l->from = from;
	l->retransmits = l->peak = 0;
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

/** @param share of the period's frames that were lost. @return true for a reduction */
static bool end_period(struct cn_congestion_loss *l, bool is_lossy, uint32_t floor, uint32_t share)
{
	/* The pipe is an estimate, so a window just above it counts as the same. */
	const bool is_severe =
		l->state == CN_LOSS_TRIAL ? share > SHARE_SEVERE : l->window <= floor + floor / 4;
	const struct transition to =
		transitions[l->state][is_lossy ? (is_severe ? SEVERE : LOSSY) : CLEAN];

	switch (to.action) {
	case KEEP:
		break;
	case GROW:
		grow(l, share);
		break;
	case REDUCE:
		l->window = CN_MAX(CN_MIN(l->window, l->peak) * 2 / 3, CN_MIN(floor, l->window));
		break;
	case TRY:
		l->before_trial = l->window;
		l->window = floor;
		break;
	case RESUME:
		l->window = CN_MAX(l->before_trial / 2, floor);
		break;
	case REOPEN:
		l->window = l->ceiling;
		l->background = share;
		l->age = 0;
		break;
	}
	l->state = to.next;
	return to.action == REDUCE;
}

bool cn_congestion_loss_update(
	struct cn_congestion_loss *l, uint32_t flight, uint32_t pipe, uint32_t stable, uint32_t seq)
{
	const bool is_holding = l->state == CN_LOSS_HOLDING;
	const bool seeks_cause = is_holding || l->state == CN_LOSS_TRIAL;
	const uint32_t floor = CN_MAX(l->state == CN_LOSS_DEEP ? pipe : 0, l->least);
	const uint32_t frames = stable - l->from;
	/* The holding may be an overflow, so it is short, and its share varies more by chance. */
	const uint32_t trips = is_holding ? PERIOD_TRIPS / 4 : PERIOD_TRIPS;
	const uint32_t share_tolerated = (2 * l->background + SHARE_IGNORED) * (is_holding ? 2 : 1);
	uint32_t length, share, tolerated;
	bool is_reduced = false;

	/* The repair of frames from before the period says nothing about its window. */
	l->retransmits = l->peak != 0 ? l->retransmits : 0;
	if (cn_seq_lte(stable, l->from)) {
		return false;
	}
	l->peak = CN_MAX(l->peak, flight);
	/* The pipe counts lost frames too, and would grow with them. */
	if (l->state == CN_LOSS_DEEP && l->retransmits == 0) {
		l->window = CN_MAX(l->window, floor);
	}
	length = CN_MAX(trips * CN_MIN(l->peak, l->window), PERIOD_FRAMES);
	share = (uint32_t)((uint64_t)CN_MIN(l->retransmits, frames) * SHARE_ALL / frames);
	tolerated = (uint32_t)((uint64_t)length * share_tolerated / SHARE_ALL);
	if (seeks_cause) {
		/* A small window costs rate, so evident loss ends its period after a quarter. */
		if (frames >= (l->retransmits > tolerated ? length / 4 : length)) {
			end_period(l, share > share_tolerated, floor, share);
			begin_period(l, seq);
		}
	} else if (l->peak == 0) {
		begin_period(l, stable);
	} else if (frames >= length || l->retransmits > FRAMES_IGNORED + tolerated) {
		is_reduced = end_period(l, frames < length, floor, share);
		begin_period(l, frames < length ? seq : stable);
	}
	return is_reduced;
}
