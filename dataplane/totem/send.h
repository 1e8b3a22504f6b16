/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending new frames: packs waiting messages, gives each frame the next number of the token, stores
 * it in the window and transmits it. Called at a visit of the token.
 */
#ifndef CN_SEND_H
#define CN_SEND_H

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

/** Sends the frames that are numbered but not sent yet, except for the newest `keep`. @role owner
 * of t */
void cn_send_unsent(struct cn_totem *t, uint32_t keep);

#endif
