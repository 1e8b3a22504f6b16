/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Leases bound the time for which two sides have quorum. Votequorum changes its mind only in a new
 * ring, so a node that is left out must form one, although it may not hear that it is left out.
 *
 * The invariant: a node reports quorum only while the leases that it counts add up to one, and a
 * lease ends at most an interval after its grantor has installed a quorum without the holder.
 * Any two quorums share a node, so the old side gives way.
 *
 * lease.c has the rules, under the names that they have in the model. lease_table.c has the
 * holder's transitions.
 *
 * A lease lasts as long as the ring keeps a silent member (timeouts.h). So no running node loses
 * quorum in an outage that would not cost it its members.
 *
 * @source docs/internals/protocol.md, "Leases"; tests/spin/lease.pml
 */
#ifndef CN_LEASE_H
#define CN_LEASE_H

#include "dataplane/detector/choice/lease_table.h"
#include "dataplane/detector/node_set.h"
#include "rings/base/time.h"

struct cn_detector;
struct cn_detector_node;

/** A peer's lease from this node. */
enum cn_grant {
	CN_GRANT_CLOSED, /**< we do not count on the peer; its lease ends at `granted_until` */
	CN_GRANT_OPEN    /**< each heartbeat of the peer moves `granted_until` */
};

/** Between this node and a peer. All zero: there is none either way. */
struct cn_lease {
	enum cn_grant grant;
	enum cn_hold hold;
	cn_ns granted_until, held_until;
	cn_ns renewed_at; /**< of the lease that we hold */
	cn_ns waived_at;  /**< of our last heartbeat that did not count on the peer */
	bool unanswered;  /**< the outsider left our claim open, so no member is refused for it */
	bool failed;      /**< Totem marked the peer failed, and our ring now lacks the votes */
};

/** The node's newest heartbeat is in the matrix. @role owner */
void cn_lease_renew(struct cn_detector *d, uint32_t idx, cn_ns now);

/** @return true if a heartbeat that we send now renews the node's lease. @role owner */
bool cn_lease_is_renewed(const struct cn_detector *d, uint32_t idx, cn_ns now);

/** A heartbeat leaves with our present row. O(n). @role owner */
void cn_lease_sending(struct cn_detector *d, cn_ns now);

/** This node was not scheduled for so long; see RUNNING_TIME. @role owner */
void cn_lease_resume(struct cn_detector *d, cn_ns pause);

/** @return true if the node is to be asked for a heartbeat, as our lease runs out or is
 * missing. @role owner */
bool cn_lease_is_running_out(const struct cn_detector *d, uint32_t idx, cn_ns now);

/** After a new proposal: updates `lease_ns`, and shortens our leases to it. O(n). @role owner */
void cn_lease_follow_patience(struct cn_detector *d, cn_ns now);

/** Sets CN_PATH_EXPIRED in our row, and `renew_at`. O(n). @role owner */
void cn_lease_expire(struct cn_detector *d, cn_ns now);

/** @return true if a member of our ring has had a later quorum without us. O(n). @role owner */
bool cn_lease_is_superseded(const struct cn_detector *d);

/** Updates `standing` from the leases and the choice. O(n). @role owner */
void cn_lease_judge(struct cn_detector *d, cn_ns now);

/** Totem has formed a ring of these nodes; `member` still describes the last. @role owner */
void cn_lease_ring(struct cn_detector *d, const struct cn_node_set *members);

/** @return true if the peer has installed no ring since we left it out, and so takes us for a
 * member. A daemon that is known to have restarted since does not. @role owner */
bool cn_lease_is_left_behind(const struct cn_detector_node *node);

/** @return true if a holder has quorum, and we go on renewing its lease. @role owner */
bool cn_lease_backs_quorum(const struct cn_detector *d, uint32_t idx);

/**
 * @param ret_holders the nodes that may be counting a lease from us
 * @return true if no lease that we have granted forbids this proposal. O(n)
 * @role owner
 */
bool cn_lease_permits(struct cn_detector *d, const struct cn_node_set *proposal, cn_ns now,
	struct cn_node_set *ret_holders);

/** @return as cn_detector_stay(), for a recovery. That follows a fault, so a patient node always
 * allows for a late path. O(n). @role owner */
cn_ns cn_lease_stay_in_recovery(const struct cn_detector *d);

#endif
