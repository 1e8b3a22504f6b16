/* SPDX-License-Identifier: BSD-3-Clause */
/* The members' releases; see releases.h. */
#include "controlplane/host/releases.h"

#include "dataplane/sync/sync.h"
#include "rings/base/release.h"

#include <stdio.h>
#include <string.h>

/** The text for a member that names no release. No other is longer. */
#define UNNAMED "Coronet 0.9.0 or earlier"

enum age {
	AGE_ACCEPTED,
	AGE_OPEN, /**< its heartbeats have yet to tell */
	AGE_TOO_OLD
};

void cn_releases_ring(struct cn_releases *r, uint64_t ring_seq, const uint32_t *ids, uint32_t n)
{
	r->ring_seq = ring_seq;
	r->n = n;
	for (uint32_t i = 0; i < n; i++) {
		r->member[i] = (struct cn_releases_member){.id = ids[i]};
	}
}

void cn_releases_announced(struct cn_releases *r, uint32_t node, const struct cn_announce *a)
{
	for (struct cn_releases_member *m = r->member; m < r->member + r->n; m++) {
		if (m->id == node) {
			m->features = a->features;
			m->release = a->release;
		}
	}
}

/** @return true if the ring stands, and all announcements have come. */
static bool is_synchronised(const struct cn_releases *r, const struct cn_status *s)
{
	return s->ring_seq == r->ring_seq && s->state == CN_STATE_OPERATIONAL &&
	       s->window_size != 0;
}

/** A heartbeat may be that of the member's previous daemon, from before its upgrade. So only one
 * from this ring counts. */
static enum age age_by_heartbeat(
	const struct cn_releases *r, const struct cn_snapshot *snap, uint32_t id)
{
	const uint32_t idx = cn_snapshot_index(snap, id);
	const struct cn_snapshot_node *node = snap->node + idx;

	if (idx == snap->n || node->state == CN_NODE_CLASSIC || node->head.grants_patience) {
		return AGE_ACCEPTED;
	}
	return node->state == CN_NODE_HEARD && node->head.ring.seq == r->ring_seq ? AGE_TOO_OLD
										  : AGE_OPEN;
}

static enum age age_of(const struct cn_releases *r, const struct cn_snapshot *snap,
	const struct cn_releases_member *m)
{
	if (m->release != 0 || m->features == 0) {
		return m->release != 0 && m->release < CN_RELEASE_OLDEST ? AGE_TOO_OLD
									 : AGE_ACCEPTED;
	}
	if ((m->features & CN_SYNC_FEATURES_ALWAYS) != CN_SYNC_FEATURES_ALWAYS) {
		return AGE_TOO_OLD;
	}
	return age_by_heartbeat(r, snap, m->id);
}

/** Only one member kills. A second message would wait for the next ring, and could end the node's
 * next daemon there. */
static bool is_killer(const struct cn_releases *r, uint32_t me)
{
	const struct cn_releases_member *m = r->member;

	while (m->id != me && m->release < CN_RELEASE_OLDEST) {
		m++;
	}
	return m->id == me;
}

/** Without a quorum provider, most of the configured nodes stand for the cluster. */
static bool is_the_cluster(const struct cn_releases *r, const struct cn_status *s)
{
	return r->n > 1 &&
	       (s->quorum == CN_STATUS_QUORUM_UNCOUNTED ? 2 * r->n > s->n_nodes
							: s->quorum == CN_STATUS_QUORUM_YES);
}

/** Whether the cluster runs without this node, and would not without its old members. */
static bool must_exit(const struct cn_releases *r, const struct cn_status *s, uint32_t n_accepted)
{
	return !r->is_established && 2 * (r->n - 1) >= s->n_nodes && 2 * n_accepted <= s->n_nodes;
}

enum cn_releases_action cn_releases_check(struct cn_releases *r, const struct cn_snapshot *snap,
	const struct cn_status *s, uint32_t *ret_node)
{
	struct cn_releases_member *old = NULL;
	uint32_t n_accepted = 0;

	if (!is_synchronised(r, s)) {
		return CN_RELEASES_NONE;
	}
	for (struct cn_releases_member *m = r->member; m < r->member + r->n; m++) {
		const enum age age = m->is_refused ? AGE_OPEN : age_of(r, snap, m);

		n_accepted += age == AGE_ACCEPTED;
		old = age == AGE_TOO_OLD ? m : old;
	}
	r->is_established |= n_accepted == r->n && is_the_cluster(r, s);
	if (old == NULL) {
		return CN_RELEASES_NONE;
	}
	old->is_refused = true;
	*ret_node = old->id;
	if (must_exit(r, s, n_accepted)) {
		return CN_RELEASES_EXIT;
	}
	return is_killer(r, s->node_id) ? CN_RELEASES_KILL : CN_RELEASES_WAIT;
}

void cn_releases_collect(const struct cn_releases *r, struct cn_status *s)
{
	char text[CN_NODES_MAX * sizeof UNNAMED ","] = "";
	char *end = text;

	for (uint32_t i = 0; i < r->n && s->ring_seq == r->ring_seq; i++) {
		const struct cn_releases_member *m = &r->member[i];

		if (m->release != 0) {
			end += sprintf(
				end, "Coronet " CN_RELEASE_FORMAT, CN_RELEASE_ARGS(m->release));
		} else if (m->features != 0) {
			end = stpcpy(end, UNNAMED);
		} else if (s->window_size != 0) { /* all announcements have come */
			end = stpcpy(end, "Corosync");
		}
		end = stpcpy(end, ",");
	}
	s->releases = cn_status_add_str(s, text);
}
