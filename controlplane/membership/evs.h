/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Extended virtual synchrony: who is transitional, which old frames count, and what is delivered in
 * which configuration. Used inside the folder only.
 *
 * Where the old configuration ends. All members of a transitional configuration must deliver the
 * same messages in the regular configuration before it, or failure atomicity breaks. After recovery
 * they hold the same frames, so "up to the first hole" is the same place for all. "Up to the first
 * SAFE message that is not known to be stable" would not be the same place if each member used only
 * its own knowledge: one may have seen a token that the others have not. It cannot take back what
 * it has delivered, so the others must deliver that in the regular configuration as well; and they
 * may, because a member delivers a SAFE message only once every member of the old ring has it. So
 * the bound is the highest high_delivered in the commit token among the transitional members: all
 * of them read it from the same token. Nothing is lost by ignoring stability beyond it: whoever
 * knows that a frame is stable has no hole before it and has already delivered it.
 *
 * What is delivered past a hole. A frame after one that nobody has may depend on it, unless its
 * sender took part in this recovery, in which every member sent again all that it held: then the
 * sender has not seen the missing frame either. So frames of the transitional members are
 * delivered, the others' are not. But one member may install the ring and deliver accordingly,
 * while another, which had received everything too, is kept from installing it. That one owes these
 * messages from then on, whoever the members are next time (m->owed). The members of its next ring
 * have to deliver the same, so it marks the frames that it sends again (CN_WIRE_OWED), and each of
 * them owes what any of them does.
 */
#ifndef CN_EVS_H
#define CN_EVS_H

#include "controlplane/membership/memb_state.h"

/**
 * Stores a frame of the old ring that arrived after the ring was given up (m->frame, header in
 * m->in.mcast). It counts as received, since no other node has been told what we hold of the old
 * ring.
 *
 * @return CN_OK: the frame is taken; else what became of it
 * @role control
 */
CN_MUST_CHECK enum cn_verdict cn_evs_store_late(struct cn_memb *m);

/**
 * The members of our old ring that come to the new one from exactly that ring.
 *
 * @param c   commit token with all entries
 * @param ret the transitional members; empty if we come from no ring
 * @return nothing
 * @role control
 * @source Corosync, "enter RECOVERY"; Moser et al., ICDCS 1994, section 5
 */
void cn_evs_transitional(
	const struct cn_memb *m, const struct cn_commit *c, struct cn_proc_set *ret);

/**
 * @return how far any of `trans` delivered the old ring: SAFE messages up to here are stable.
 * @role control
 */
uint32_t cn_evs_safe(
	const struct cn_memb *m, const struct cn_commit *c, const struct cn_proc_set *trans);

/**
 * Moves the old ring's frames that were sent again on `ring` back to the old ring: strips the outer
 * header, and moves those whose place there is free. The others stay in `ring`.
 *
 * @param last look at frames up to this seq of `ring`
 * @return highest seq up to `last` that carried a frame of an old ring; ring->win.low if none did
 * @role control
 * @source Corosync, "enter OPERATIONAL"
 */
uint32_t cn_evs_absorb(struct cn_memb *m, struct cn_ring *ring, uint32_t last);

/**
 * After a complete recovery and cn_evs_absorb(): moves the open offer that follows the old ring's
 * highest frame to that ring, if `ring` carries one up to `last`. See open_offer.h.
 *
 * @role control
 */
void cn_evs_absorb_offer(struct cn_memb *m, struct cn_ring *ring, uint32_t last);

/** After an interrupted recovery and cn_evs_absorb(): keeps that offer, if it is owed. @role
 * control */
void cn_evs_keep_offer(struct cn_memb *m, const struct cn_ring *ring);

/**
 * Fills the install object of the recovered ring. The old ring (m->old) goes with it.
 *
 * @param ring the new ring, as the data plane is to run it
 * @return nothing
 * @role control
 */
void cn_evs_install(struct cn_memb *m, struct cn_install *in, struct cn_ring *ring);

#endif
