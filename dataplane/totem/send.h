/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending new frames: packs waiting messages, gives each frame the next number of the token, stores
 * it in the window and transmits it. Called at a visit of the token, and by a parked holder.
 */
#ifndef CN_SEND_H
#define CN_SEND_H

#include "dataplane/totem/park_wire.h"
#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

/** @return frames that wait to be sent by this node, roughly. @role owner of t */
uint32_t cn_send_backlog(struct cn_totem *t);

/**
 * Numbers and sends new frames. On an accelerated ring the last ones stay unsent until
 * cn_send_unsent(), so that they follow the token.
 *
 * @param tok  its seq grows by one a frame
 * @param room most frames to number
 * @return frames numbered
 * @role owner of t
 */
uint32_t cn_send_new(struct cn_totem *t, struct cn_token *tok, uint32_t room);

/**
 * Numbers new frames of a parked holder. All stay unsent until cn_send_unsent(). If they take the
 * last message, the ring's backlog `cbl` becomes 0.
 *
 * @param seq  the token's; grows by one a frame
 * @param room most frames to number
 * @param set  CN_OUT_NORMAL or CN_OUT_MARKED
 * @return frames numbered
 * @role owner of t
 */
uint32_t cn_send_parked(struct cn_totem *t, uint32_t *seq, uint32_t room, enum cn_out_set set);

/**
 * Numbers a frame with another member's message. It stays unsent until cn_send_unsent().
 *
 * @param seq the token's; grows by one
 * @param m   that member's offer
 * @return false if it leaves no room for a trailer, or no frame is free
 * @role owner of t
 */
CN_MUST_CHECK bool cn_send_offered(
	struct cn_totem *t, uint32_t *seq, const struct cn_park_packet *m);

/** Sends the frames that are numbered but not sent yet, except for the newest `keep`. @role owner
 * of t */
void cn_send_unsent(struct cn_totem *t, uint32_t keep);

#endif
