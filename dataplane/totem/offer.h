/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Offers: in a hot ring a short message travels with the request for the token. It reaches the
 * holder in one hop, and all other members in two.
 *
 * A frame still gets its sequence number when it is made. A member that has every frame up to s
 * offers its first waiting message as frame s + 1. The holder accepts only if its own number is
 * still s. It then sends the frame to all in that member's name, with the token for that member in
 * the trailer. Otherwise the offer is a plain request, so a late or repeated offer does nothing.
 *
 * The message stays in its queue while the offer is *open*, which is until its sender has a frame
 * above s. Since an accepted offer brings the token, no frame can follow it without its sender's
 * knowledge. So any other frame above s shows that the offer was not accepted.
 *
 * Only one member may offer a number: the one that frame s *invites*. If the ring ends while an
 * offer is open, the holder may have delivered it, so the sender's side has to deliver it too
 * (controlplane/membership/open_offer.h). With two open offers that side could not know which one
 * the holder has delivered right behind frame s, and any order might contradict the holder's.
 *
 * An accepted SAFE message is acknowledged like any other. One whose offer stays open is delivered
 * in the transitional configuration, and so is never confirmed.
 *
 * tests/spin/offer.pml and safe.pml are the models.
 */
#ifndef CN_OFFER_H
#define CN_OFFER_H

#include "dataplane/totem/instance.h"
#include "dataplane/totem/park_wire.h"

/**
 * Opens an offer of the first waiting message, if this node is invited and the message qualifies.
 *
 * @param m our request for the token; it gets the message
 * @return false if there is no offer to make
 * @role owner of t
 */
CN_MUST_CHECK bool cn_offer_make(struct cn_totem *t, struct cn_park_packet *m);

/**
 * The holder has an offer, and has noted its sender's request. Accepts it, if it may.
 *
 * @role owner of t
 */
void cn_offer_receive(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now);

/**
 * Makes the holder's newest frame, which is still unsent, invite a member.
 *
 * @param node the member, which may be this node
 * @role owner of t
 */
void cn_offer_invite(struct cn_totem *t, uint32_t node);

/**
 * Ends the open offer of a ring that has got a frame with its number, or with a higher one.
 *
 * @param r the running ring, or the old one of an install object
 * @role owner of t
 */
void cn_offer_settle(struct cn_totem *t, struct cn_ring *r);

/**
 * A hot ring has stored a received frame that is newer than all others.
 *
 * @param h its header
 * @role owner of t
 */
static inline void cn_offer_on_frame(
	struct cn_totem *t, const struct cn_frame *f, const struct cn_mcast_hdr *h)
{
	struct cn_ring *r = t->ring;

	if (CN_UNLIKELY(r->offer.state == CN_OFFER_OPEN)) {
		cn_offer_settle(t, r);
	}
	r->offer.state =
		!h->foreign && cn_park_wire_invited(f) == r->me ? CN_OFFER_INVITED : CN_OFFER_NONE;
}

/**
 * Must a hand-over wait for a frame? The token may be the answer to our open offer. Whoever took it
 * without that frame would number the offered message a second time.
 *
 * @param m a HANDOVER
 * @role owner of t
 */
static inline bool cn_offer_awaits_frame(const struct cn_totem *t, const struct cn_park_packet *m)
{
	return t->ring->offer.state == CN_OFFER_OPEN && m->seq == t->ring->offer.seq;
}

#endif
