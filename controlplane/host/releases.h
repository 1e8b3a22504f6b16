/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What each member of the ring runs, and the one check for a daemon that is too old. Pure.
 *
 * A false refusal would stop a working node, so only evidence counts: the member names an old
 * release, or its announcement or heartbeats lack something that every accepted release sends with
 * any settings. Corosync announces nothing, and is never refused.
 *
 * The side that runs the cluster stays. A node is *established* once it has had quorum in a ring
 * with others, none of them too old. Until then it exits if the cluster needs its old members, and
 * does not need this node. In all other cases the old daemon is told to end.
 */
#ifndef CN_RELEASES_H
#define CN_RELEASES_H

#include "controlplane/status/status_collect.h"
#include "dataplane/sync/sync_wire.h"

/** All zero at first. */
struct cn_releases {
	bool is_established;
	uint64_t ring_seq;
	uint32_t n;
	struct cn_releases_member {
		uint32_t id;
		uint32_t release;  /**< 0: it has named none */
		uint64_t features; /**< 0: it has announced nothing */
		bool is_refused;
	} member[CN_NODES_MAX]; /**< [n] by ascending id */
};

/** What to do about a member that is too old. */
enum cn_releases_action {
	CN_RELEASES_NONE,
	CN_RELEASES_EXIT, /**< this node ends */
	CN_RELEASES_KILL, /**< this node tells the member to end */
	CN_RELEASES_WAIT  /**< another node does that */
};

/** A ring begins at this place in the order. @param ids [n] ascending. @role control */
void cn_releases_ring(struct cn_releases *r, uint64_t ring_seq, const uint32_t *ids, uint32_t n);

/** A member has announced itself in that ring. @role control */
void cn_releases_announced(struct cn_releases *r, uint32_t node, const struct cn_announce *a);

/**
 * Finds the next member that is too old. Each is found once in a ring.
 *
 * @param s        the newest status; it may still be of an earlier ring
 * @param ret_node the member, unless the result is CN_RELEASES_NONE
 * @return what this node does about it
 * @role control; O(n^2)
 */
enum cn_releases_action cn_releases_check(struct cn_releases *r, const struct cn_snapshot *snap,
	const struct cn_status *s, uint32_t *ret_node);

/** Fills s->releases, if s is of the same ring. @role control */
void cn_releases_collect(const struct cn_releases *r, struct cn_status *s);

#endif
