/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The token: one visit in its fixed order, and the token that we keep, send again or release.
 * Called by the dispatch of frames and timers in totem.c.
 */
#ifndef CN_TOKEN_H
#define CN_TOKEN_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "rings/base/frame.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

#include <stdbool.h>

/**
 * A token arrived.
 *
 * @param f lent
 * @return CN_OK: accepted (the ring may be given up by it); a drop otherwise
 * @role owner of t
 * @source Corosync 3.1.7 exec/totemsrp.c, message_handler_orf_token()
 */
CN_MUST_CHECK enum cn_verdict cn_token_receive(
	struct cn_totem *t, const struct cn_frame *f, cn_ns now);

/** The representative makes the ring's first token and sends it. @role owner of t */
void cn_token_first(struct cn_totem *t, bool retrans_flg, cn_ns now);

/**
 * Passes the stored token, if any, to the next member, and then sends the frames that were to
 * follow it. @role owner of t
 */
void cn_token_pass(struct cn_totem *t, cn_ns now);

/** The retransmit timer has come: sends the stored token, if any, again. @role owner of t */
void cn_token_repeat(struct cn_totem *t, cn_ns now);

/** As representative: sends a token that we keep, at once. @role owner of t */
void cn_token_release(struct cn_totem *t, cn_ns now);

/** Tells the representative, as another member, not to keep the token. @role owner of t */
void cn_token_hold_cancel(struct cn_totem *t);

#endif
