/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Incoming events: finds the class of the state table that an event belongs to, and decodes the
 * message of a frame into m->in, where the handlers read it. Bad frames are dropped here. Used
 * inside the folder only.
 */
#ifndef CN_MEMB_IN_H
#define CN_MEMB_IN_H

#include "controlplane/membership/memb_state.h"

/** Columns of the state table: events, and frames by their type. */
enum cn_memb_class {
	CN_ON_IFACE,
	CN_ON_RING_DOWN,
	CN_ON_TIME,
	CN_ON_PERSISTED,
	CN_ON_INSTALLED,
	CN_ON_SUSPECT,
	CN_ON_PROPOSAL,
	CN_ON_LEAVE,
	CN_ON_TOKEN,
	CN_ON_MCAST,
	CN_ON_MERGE,
	CN_ON_JOIN,
	CN_ON_COMMIT_TOKEN,
	CN_ON_HOLD_CANCEL,
	CN_ON_N
};

/**
 * Finds the class of an event.
 *
 * @param ret its class; of CN_EV_FRAME the message is decoded into m->in (tokens and hold cancels
 * are not: recovery's ordering core does that itself)
 * @return CN_OK; what is wrong with the frame
 * @role control
 */
CN_MUST_CHECK enum cn_verdict cn_memb_in_class(
	struct cn_memb *m, const struct cn_memb_event *ev, enum cn_memb_class *ret);

/**
 * Why the ring came down, checked against the frame that caused it: CN_DOWN_ORDER if that is
 * missing or does not fit the reason. Decodes the frame into m->in.
 *
 * @param ev a CN_EV_RING_DOWN
 * @return the reason to act on
 * @role control
 */
enum cn_down cn_memb_in_why(struct cn_memb *m, const struct cn_memb_event *ev);

#endif
