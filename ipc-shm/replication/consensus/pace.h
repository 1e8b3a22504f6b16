/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How fast the program applies, and what follows from that. A tick applies for a slice of time,
 * so that a slow apply() holds up no commit and no client. And a service admits only what apply()
 * works off in a few milliseconds: the rest waits outside the log, where it can be taken in turns.
 *
 * Behind the fastest replica's pace, a slower one would fall back for ever. So one that lags says
 * so in its progress record, and the others then keep their apply() idle for half of the time. That
 * costs a group nothing while it is less than half busy, and never more than half of its rate.
 */
#ifndef CN_DURABLE_PACE_H
#define CN_DURABLE_PACE_H

#include "rings/base/time.h"

#include <stdbool.h>

struct cn_durable;

struct cn_durable_pace {
	/* The present tick. */
	cn_ns began;
	uint32_t n_entries, n_calls; /**< that it has applied; and given to apply() */

	cn_ns time; /**< that the last calls of apply() have taken, */
	uint64_t n; /**< and their number; both fade by halves */

	/* How long apply() has nothing to do while an entry is being committed. */
	cn_ns idle;
	uint64_t timed_index; /**< the entry that is being timed; 0: none */
	cn_ns timed_since;    /**< moves on by the time in apply() */

	bool lags;
	cn_ns debt; /**< time in apply() beside a peer that lags, less the idle time since */
	cn_ns debt_at;
	cn_ns yields_until; /**< not 0: clients' backlogs wait, to pay that debt */

	uint64_t allowance; /**< own writes that may be open; at least 1 */
};

/** Own open writes before anything is known of apply(). */
#define CN_PACE_FIRST_ALLOWANCE 4u

/** @return whether this tick may apply another entry; if not, the next is due. @role owner */
bool cn_durable_pace_next(struct cn_durable *d);

/** Ends a tick's slice. @role owner */
void cn_durable_pace_end(struct cn_durable *d);

#endif
