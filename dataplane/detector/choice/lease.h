/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Leases bound the time for which two sides have quorum. Votequorum changes its mind only in a new
 * ring, so a node that is left out must form one, although it may not hear that it is left out.
 *
 *   The grantor  A node proposes no ring without a member, or a node that it accepted, until that
 *                one has decided on another ring or a timeout has passed since its last heartbeat.
 *                Nor does Totem form one: a node on its failed list has its lease revoked first.
 *   The holder   A heartbeat whose sender has heard us lately renews our lease from it. A node with
 *                quorum whose leases no longer add up to one withdraws into a ring of its own.
 *
 * Any two quorums share a node, so one side waits until the other has withdrawn. Leases run by the
 * clock, also while their holder is not scheduled.
 *
 * @source docs/internals/protocol.md, "Leases"
 */
#ifndef CN_LEASE_H
#define CN_LEASE_H

#include "dataplane/detector/node_set.h"
#include "rings/base/time.h"

struct cn_detector;

/** Whether leases back this node's quorum. */
enum cn_standing {
	CN_STANDING_BACKED,   /**< they do, or it has no quorum */
	CN_STANDING_UNBACKED, /**< for less than the grace period, in which others may answer */
	CN_STANDING_WITHDRAWN /**< it accepts nobody until it has lost quorum */
};

/** Between this node and one other. All zero: there is none either way. */
struct cn_lease {
	cn_ns held_until;    /**< ours from that node */
	cn_ns granted_until; /**< that node's from us */
	cn_ns waived_at;     /**< of our last heartbeat that did not count on that node */
	bool granted;        /**< our heartbeats still renew it */
	bool extended;       /**< `held_until` was moved for a pause, which happens once */
	bool revoked;        /**< that node is on our failed list, so `granted_until` is final */
	bool waived;         /**< that node may believe that we do not count on it */
};

/** The node's newest heartbeat is in the matrix. @role owner */
void cn_lease_renew(struct cn_detector *d, uint32_t idx, cn_ns now);

/** @return true if a heartbeat that we send now renews the node's lease. @role owner */
bool cn_lease_is_renewed(const struct cn_detector *d, uint32_t idx, cn_ns now);

/** A heartbeat leaves with our present row. O(n). @role owner */
void cn_lease_sending(struct cn_detector *d, cn_ns now);

/** This node was not scheduled: leases last until their grantors could answer. @role owner */
void cn_lease_resume(struct cn_detector *d, cn_ns now);

/** @return true if the node is to be asked for a heartbeat, as our lease runs out or is
 * missing. @role owner */
bool cn_lease_is_running_out(const struct cn_detector *d, uint32_t idx, cn_ns now);

/** Sets CN_PATH_EXPIRED in our row, and `renew_at`. O(n). @role owner */
void cn_lease_expire(struct cn_detector *d, cn_ns now);

/** Updates `standing` from the leases and the choice. O(n). @role owner */
void cn_lease_judge(struct cn_detector *d, cn_ns now);

/** Totem has formed a ring of these nodes; `member` still describes the last. @role owner */
void cn_lease_ring(struct cn_detector *d, const struct cn_node_set *members);

/** @return the members that Totem's failed list must not remove yet. O(n). @role owner */
struct cn_node_set cn_lease_holders(struct cn_detector *d, cn_ns now);

/** @return true if no lease that we have granted forbids this proposal. O(n). @role owner */
bool cn_lease_permits(struct cn_detector *d, const struct cn_node_set *proposal, cn_ns now);

#endif
