/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two state machines of a lease's holder: `hold`, for its lease from each peer, and `standing`,
 * for its quorum. lease.c decides which event has happened, and changes a state only through here.
 */
#ifndef CN_LEASE_TABLE_H
#define CN_LEASE_TABLE_H

/** This node's lease from a peer. */
enum cn_hold {
	CN_HOLD_COUNTED,   /**< until `held_until`, while both count on each other */
	CN_HOLD_UNCLAIMED, /**< the outsider may not know that we count on it */
	CN_HOLD_WAIVED     /**< the member may believe that we have returned the lease */
};

/** What can happen to it. A *leaver* is a member that has given way, in a ring of its own. */
enum cn_hold_event {
	CN_HOLD_ON_CLAIM,          /**< it is renewed while we count on the peer */
	CN_HOLD_ON_AGREEMENT,      /**< it is renewed by a peer that has agreed on a ring with us */
	CN_HOLD_ON_MEMBER_WANTED,  /**< we count on the peer, which is a member */
	CN_HOLD_ON_MEMBER_DROPPED, /**< we do not */
	CN_HOLD_ON_LEAVER_WANTED,  /**< the same for a leaver */
	CN_HOLD_ON_LEAVER_DROPPED,
	CN_HOLD_ON_OUTSIDER_WANTED, /**< the same for a node outside our ring */
	CN_HOLD_ON_OUTSIDER_DROPPED,
	CN_HOLD_ON_RING_WITHOUT, /**< the peer was a member, and our new ring lacks it */
	CN_HOLD_ON_N
};

/** Whether leases back this node's quorum. */
enum cn_standing {
	CN_STANDING_BACKED,   /**< they do, or it has no quorum */
	CN_STANDING_UNBACKED, /**< for less than the grace period, in which others may answer */
	CN_STANDING_WITHDRAWN /**< it accepts nobody for a tick, and until it has lost quorum */
};

/** What can happen to that. */
enum cn_standing_event {
	CN_STANDING_ON_ENOUGH,     /**< the leases add up to a quorum, or none is needed */
	CN_STANDING_ON_TOO_FEW,    /**< the node reports a quorum that its leases lack */
	CN_STANDING_ON_GRACE_OVER, /**< that has lasted for the grace period */
	CN_STANDING_ON_N
};

/** @return the next state. Asserts that the event can happen in this one. @role any */
enum cn_hold cn_lease_table_hold(enum cn_hold hold, enum cn_hold_event event);

/** @return the next state. Asserts that the event can happen in this one. @role any */
enum cn_standing cn_lease_table_standing(enum cn_standing standing, enum cn_standing_event event);

#endif
