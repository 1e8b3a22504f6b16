/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waiting before a sleep; see linger.h. docs/internals/decisions/009 gives the reasons.
 */
#include "rings/wake/linger.h"

#include "rings/base/clock.h"

#include <sched.h>

/** A yield that takes longer has lost the processor. */
#define LATE CN_US(500)
/** So many losses, each so soon after the last, mean that a busy thread wants it. */
#define LATE_MANY 3u
#define LATE_SOON CN_MS(20)
/** How long the processor is left to busy threads: the first time, and at most. A program that
 * starts looks like one for some milliseconds. */
#define ALONE_MIN CN_MS(50)
#define ALONE_MAX CN_SEC(1)
/** A loss so soon after that means that they are still there. */
#define ALONE_AGAIN CN_SEC(1)

void cn_linger_yielded(struct cn_linger *l, cn_ns from, cn_ns to)
{
	if (to - from <= LATE) {
		return;
	}
	l->n_late = from - l->late_at < LATE_SOON ? l->n_late + 1 : 1;
	l->late_at = to;
	if (l->n_late >= LATE_MANY) {
		l->n_late = 0;
		l->alone = to < l->alone_at + ALONE_AGAIN ? cn_ns_min(2 * l->alone, ALONE_MAX)
							  : ALONE_MIN;
		l->alone_at = to + l->alone;
	}
}

bool cn_linger_continues(struct cn_linger *l, cn_ns now, cn_ns limit)
{
	if (l->since == 0) {
		l->since = now;
	}
	return now - l->since < limit && now >= l->alone_at;
}

void cn_linger_yield(struct cn_linger *l, cn_ns now)
{
	(void)sched_yield(); /* cannot fail on Linux */
	cn_linger_yielded(l, now, cn_clock_now());
}

bool cn_linger_turn(struct cn_linger *l, cn_ns now, cn_ns limit)
{
	if (!cn_linger_continues(l, now, limit)) {
		return false;
	}
	cn_linger_yield(l, now);
	return true;
}
