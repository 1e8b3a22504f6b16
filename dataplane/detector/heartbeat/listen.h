/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the passing of time does to our row: silence, loss and hold-downs of other nodes, pauses of
 * this one, and a control thread that hangs.
 */
#ifndef CN_LISTEN_H
#define CN_LISTEN_H

#include "rings/base/time.h"

/** A path that fails has set `overdue_at` within so many heartbeat intervals without a pause. */
#define CN_OUTAGE_INTERVALS 3u

struct cn_detector;

/** The last ping to this node's control thread, without which no ring forms. */
enum cn_ping_state {
	CN_PING_ANSWERED,
	CN_PING_DUE,
	CN_PING_SENT,
	CN_PING_TIMED_OUT /**< the thread hangs, and this node accepts no other */
};

/** Updates whom our row calls heard and held, and `refresh_at`. O(n). @role owner */
void cn_listen_refresh(struct cn_detector *d, cn_ns now);

/** Once an interval: updates the loss in our row and `overdue_at`, and looks after the pings. O(n).
 * @role owner */
void cn_listen_periodic(struct cn_detector *d, cn_ns now);

/** What the node has said no longer counts. @role owner */
void cn_listen_forget(struct cn_detector *d, uint32_t idx);

/** After a new choice: asks for another refresh if more paths count now. O(n). @role owner */
void cn_listen_review(struct cn_detector *d, cn_ns now);

/** Counts the node's newest heartbeat, and those that are missing before it. @role owner */
void cn_listen_count(struct cn_detector *d, uint32_t idx);

/** A member is heard after a long silence, so a patient ring gives the other paths time to return.
 * O(n). @role owner */
void cn_listen_outage_ends(struct cn_detector *d, cn_ns now);

#endif
