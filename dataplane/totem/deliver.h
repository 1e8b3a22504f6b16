/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Delivery: what may be given to the layers above, and when a frame is no longer needed. AGREED
 * messages are delivered as soon as nothing before them is missing; a SAFE one, and all behind it,
 * when all members are known to have it. Called by the token's visit, by frames that arrive, and by
 * install.
 */
#ifndef CN_DELIVER_H
#define CN_DELIVER_H

#include "dataplane/totem/ring.h"
#include "dataplane/totem/totem.h"
#include "rings/base/frame.h"

#include <stdbool.h>
#include <stdint.h>

/** @return true if the layers above can take a delivery now. @role owner of t */
bool cn_deliver_ready(struct cn_totem *t);

/**
 * Delivers all that may be delivered: first the rest of a configuration change, then the ring's
 * frames. Does nothing in recovery.
 *
 * @return nothing
 * @role owner of t; bounded by the frames held
 */
void cn_deliver_run(struct cn_totem *t);

/**
 * Delivers the messages of one frame of t->at; of a recovery frame none. The frame stays in its
 * window.
 *
 * @role owner of t
 * @source Corosync 3.1.7 exec/totemsrp.c, messages_deliver_to_app()
 */
void cn_deliver_frame(struct cn_totem *t, uint32_t seq, const struct cn_frame *f);

/**
 * @return true if f is SAFE, under the rules in effect on t->at, and seq is not stable yet
 * @role owner of t
 */
bool cn_deliver_must_wait(
	const struct cn_totem *t, uint32_t seq, const struct cn_frame *f, uint32_t stable);

/** @return the node that first sent the frame, as the obligation to deliver names it. @role any */
uint32_t cn_deliver_sender(const struct cn_frame *f);

/** @return true if the frame carries a message of an older ring. @role any */
bool cn_deliver_is_recovery(const struct cn_frame *f);

/**
 * A token was accepted: computes what is stable, and frees frames that are no longer needed.
 *
 * Stable is what the aru covered when we sent the token last and still covers now. A member that
 * lacked some of it at its visit in between would have lowered the aru, and only that member raises
 * it again, at its next visit.
 *
 * Freed is, as in Corosync, what has been delivered here and what the aru covered at two visits as
 * received. That is up to a rotation later, so one wrong token does not cost a frame that a member
 * still needs.
 *
 * @param aru of the token as received; ring->last_aru is still that of the visit before, and is
 * replaced
 * @role owner of t
 * @source Totem SRP, ACM TOCS 13(4) 1995, section 4; Corosync 3.1.7 exec/totemsrp.c,
 *         messages_free()
 */
void cn_deliver_token(struct cn_totem *t, uint32_t aru);

/**
 * Frees every frame of the ring's window up to seq, and raises the window to it.
 *
 * @role owner of r
 */
void cn_deliver_free(struct cn_totem *t, struct cn_ring *r, uint32_t seq);

/**
 * cn_deliver_free() for the frames of the running ring up to seq, which no member needs. Those of
 * an unfinished long message stay while the window has ample room, which spares it a copy.
 *
 * @role owner of t
 */
void cn_deliver_release(struct cn_totem *t, uint32_t seq);

#endif
