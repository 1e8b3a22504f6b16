/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The token between two visits: the stored copy that this node forwards, retransmits, or holds on
 * an idle ring. Called by the token's visit and by the timers in totem.c.
 */
#ifndef CN_TOKEN_FORWARD_H
#define CN_TOKEN_FORWARD_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

/**
 * Stores a token for retransmission and restarts the token timers.
 *
 * @param forward send it to the next member now; false: hold it
 * @role owner of t
 */
void cn_token_store(struct cn_totem *t, struct cn_token *tok, bool forward, cn_ns now);

/** The representative makes the ring's first token and sends it. @role owner of t */
void cn_token_first(struct cn_totem *t, bool retrans_flg, cn_ns now);

/**
 * Passes the stored token, if any, to the next member, and then sends the frames that were to
 * follow it. @role owner of t
 */
void cn_token_pass(struct cn_totem *t, cn_ns now);

/** A new token has come: measures the rotation, for the retransmit timeout. @role owner of t */
void cn_token_returned(struct cn_totem *t, cn_ns now);

/** The retransmit timer has come: sends the stored token, if any, again. @role owner of t */
void cn_token_repeat(struct cn_totem *t, cn_ns now);

/** As representative: sends a token that we keep, at once. @role owner of t */
void cn_token_release(struct cn_totem *t, cn_ns now);

/** Tells the representative, as another member, not to keep the token. @role owner of t */
void cn_token_hold_cancel(struct cn_totem *t);

#endif
