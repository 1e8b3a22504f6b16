/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The offer that was open when its ring ended (dataplane/totem/offer.h). Used inside the folder
 * only.
 *
 * The holder may have accepted it, and members that are gone may have delivered it. Sending the
 * message again in the new ring would give it to them twice once they merge. So its sender sends
 * the offer in recovery. If recovery brings a frame with its number or a higher one, that settles
 * it. Otherwise all who come along deliver it last, in the transitional configuration.
 *
 * One member may complete such a recovery and deliver the offer while its sender is interrupted.
 * The sender then *owes* the offer. It must neither send the message again nor deliver it at
 * another position. So it takes no other frame from that number on, and if a later recovery brings
 * one, it installs a ring of its own first.
 *
 * If one member delivers a SAFE offer, all that came along must, also if they lose its sender. So
 * whoever has told an interrupted recovery that it has everything *keeps* a SAFE offer, and owes
 * it like its sender. The sender cannot know who has, so it owes a SAFE offer once it has sent it.
 */
#ifndef CN_OPEN_OFFER_H
#define CN_OPEN_OFFER_H

#include "controlplane/membership/memb_state.h"

/**
 * Takes over our offer, if it is open, once the data plane has handed m->old over.
 * @role control
 */
void cn_open_offer_begin(struct cn_memb *m);

/** @return true if our offer on the old ring, or one that we keep, is still open. @role control */
bool cn_open_offer_exists(const struct cn_memb *m);

/** @return true if it is, and an earlier recovery may have delivered it. @role control */
bool cn_open_offer_is_owed(const struct cn_memb *m);

/**
 * @param h a frame of the old ring
 * @return true if it shows that the open offer was not accepted
 * @role control
 */
bool cn_open_offer_is_refuted(const struct cn_memb *m, const struct cn_mcast_hdr *h);

/**
 * Keeps the offer that an interrupted recovery has brought, if we owe it from now on.
 *
 * @param f the recovery frame with the offer that follows the old ring's highest frame; lent
 * @role control
 */
void cn_open_offer_keep(struct cn_memb *m, const struct cn_frame *f);

/** @return the recovery frame that carries the open offer; NULL: no memory. @role control */
struct cn_frame *cn_open_offer_frame(struct cn_memb *m);

/**
 * @param f a recovery frame
 * @return true if it carries an open offer, and no frame of an old ring
 * @role any
 */
static inline bool cn_open_offer_is_in(const struct cn_frame *f)
{
	return f->len >= 2 * CN_WIRE_MCAST_LEN &&
	       cn_packet_is_open_offer(f->data + CN_WIRE_MCAST_LEN, CN_WIRE_MCAST_LEN);
}

#endif
