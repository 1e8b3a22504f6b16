/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parked token: with little demand the token stops rotating and stays with the sender, who
 * numbers each message at once. Acknowledgements to the holder replace the rotation, and another
 * sender gets the token directly. Contention, backpressure and lasting loss make it rotate again,
 * so the rotating token alone deals with those.
 *
 *   park.c           these calls; the changes between rotating and parked
 *   park_holder.c    what the holder sends, and its lease
 *   park_round.c     rounds of acknowledgements, and what is stable
 *   park_handover.c  asking for the token and handing it over
 *   park_packet.c    sending PARK packets; acknowledging and retransmitting
 *   park_timers.c    retransmit timeouts, and the pace of a hot ring's rounds
 *   offer.c          a message that travels with the request for the token
 *
 * @source docs/internals/protocol.md, "The parked token"
 */
#ifndef CN_PARK_H
#define CN_PARK_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

/** A rotating token was accepted, and its visit begins: it is not parked. @role owner of t */
void cn_park_token_arrived(struct cn_totem *t, const struct cn_token *tok);

/**
 * Ends a visit by parking the token here, unless there is a reason to pass it on.
 *
 * @param tok     as it would leave; our objection to parking is recorded in it
 * @param sent    frames that this visit numbered
 * @param repairs true if this visit retransmitted frames
 * @return true if the token is parked
 * @role owner of t
 */
bool cn_park_try(struct cn_totem *t, struct cn_token *tok, uint32_t sent, bool repairs, cn_ns now);

/**
 * A PARK packet arrived.
 *
 * @param f lent
 * @return CN_OK, or why it was dropped
 * @role owner of t
 */
CN_MUST_CHECK enum cn_verdict cn_park_on_packet(
	struct cn_totem *t, const struct cn_frame *f, cn_ns now);

/**
 * An ordered frame of this ring arrived while the token is parked, and is about to be stored.
 *
 * @param mark its `encapsulated` byte
 * @role owner of t
 */
void cn_park_on_frame(struct cn_totem *t, const struct cn_mcast_hdr *h, uint8_t mark, cn_ns now);

/**
 * A frame with a trailer has been stored: its target takes the token. Copies of the frame are not
 * looked at, since a HANDOVER packet repeats the hand-over.
 *
 * @param f lent
 * @param h its header
 * @role owner of t
 */
void cn_park_on_trailer(
	struct cn_totem *t, const struct cn_frame *f, const struct cn_mcast_hdr *h, cn_ns now);

/**
 * Does whatever is due while the token is parked, and sets t->park.due_at. Also to be called when a
 * message has begun to wait.
 *
 * @role owner of t
 */
void cn_park_run(struct cn_totem *t, cn_ns now);

/**
 * Releases the frames that are stable and delivered. A few may wait for this call, which follows a
 * PARK packet and our own frames: then an answer does not wait for their release.
 *
 * @role owner of t
 */
void cn_park_release(struct cn_totem *t);

/** Asserts the invariants, between two calls and while there is a ring. @role owner of t */
void cn_park_check(const struct cn_totem *t);

#endif
