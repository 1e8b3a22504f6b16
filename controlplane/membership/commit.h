/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * COMMIT: the agreed members form a ring. A commit token goes round twice; on the first round each
 * member writes down what it brings, on the second all of them learn it.
 */
#ifndef CN_COMMIT_H
#define CN_COMMIT_H

#include "controlplane/membership/memb_state.h"

/**
 * Makes the commit token of a new ring, as its representative, and enters COMMIT.
 *
 * @param wanted the members, of which we are the lowest
 * @return nothing
 * @role control
 * @source Corosync, commit token creation
 */
void cn_commit_create(struct cn_memb *m, const struct cn_proc_set *wanted);

/**
 * Sends m->commit to our successor and starts its retransmit timer.
 *
 * @return nothing
 * @role control
 */
void cn_commit_send(struct cn_memb *m);

/**
 * Tells whether the commit token in m->in is of our ring and later than the one that we sent last.
 * In a ring of one it is our own, which has come back.
 *
 * @return true if so
 * @role control
 * @source a race in Corosync: a repeated token of the first round must not end the second
 */
bool cn_commit_newer(const struct cn_memb *m);

/**
 * Handlers: a commit token in GATHER, in COMMIT; a JOIN and the timers in COMMIT.
 *
 * @return CN_OK, or why the frame was dropped
 * @role control
 */
enum cn_verdict cn_commit_first(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_commit_second(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_commit_join(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_commit_time(struct cn_memb *m, const struct cn_memb_event *ev);

#endif
