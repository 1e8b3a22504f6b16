/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The list of requests on the token: answering those of others, adding our own. Called by the
 * token's visit.
 */
#ifndef CN_RETRANSMIT_H
#define CN_RETRANSMIT_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

#include <stdbool.h>
#include <stdint.h>

/**
 * Notes whether the incoming token still asks for the first frame that we miss: then nobody has
 * answered the request for a whole rotation.
 *
 * @param tok as received
 * @return true if that has happened so often that the ring has to form anew
 * @role owner of t
 */
bool cn_retransmit_unanswered(struct cn_totem *t, const struct cn_token *tok);

/**
 * Sends frames that others ask for, and takes these requests off the token. Requests that nobody
 * can answer any more (of another ring, of a number that does not exist, of a frame that we have
 * freed because all have it) are taken off as well, so that they do not fill the list for ever.
 *
 * @param tok     its list is rewritten
 * @param allowed frames that may be sent
 * @return frames sent, 0..allowed
 * @role owner of t
 * @source Corosync 3.1.7 exec/totemsrp.c, orf_token_rtr()
 */
uint32_t cn_retransmit_answer(struct cn_totem *t, struct cn_token *tok, uint32_t allowed);

/**
 * Adds what we miss to the token, once it has been missing for cn_congestion_miss_count() visits.
 * Where frames may follow the token, only those that our last token had counted.
 *
 * @param tok its list is added to, up to CN_WIRE_RTR_MAX entries
 * @return nothing
 * @role owner of t; O(frames between our aru and tok->seq), which is 0 without loss
 * @source Corosync 3.1.7 exec/totemsrp.c, orf_token_rtr()
 */
void cn_retransmit_request(struct cn_totem *t, struct cn_token *tok);

#endif
