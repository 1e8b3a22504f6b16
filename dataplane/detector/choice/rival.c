/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two rings with quorum; see rival.h.
 */
#include "dataplane/detector/choice/rival.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"

/** Rings that meet again get so many heartbeat intervals to merge, before one has to yield. */
#define MERGE_INTERVALS 3u

/** Is the node a member that has counted no quorum without us since? It may not have installed our
 * ring yet, or have installed the next one before us. */
static bool is_on_our_side(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return node->member && node->head.quorum_seq <= d->node[d->me].head.ring.seq;
}

/** A patient ring keeps the last heartbeat of a silent member, but must not act on it for long. */
static bool is_current(struct cn_detector *d, const struct cn_detector_node *node, cn_ns now)
{
	cn_ns until = CN_MAX(node->heartbeat_at, d->resumed_at) + d->conf.short_patience_ns;

	return node->unicast_at != 0 && cn_detector_awaits(d, until, now);
}

/** A node that hears nobody may be unable to fence or to serve, so no ring yields to it. */
static bool is_deaf(const struct cn_detector *d, uint32_t idx)
{
	bool hears = false;

	for (uint32_t i = 0; i < d->n && !hears; i++) {
		hears = (d->node[idx].row[i].flags & (CN_PATH_UNICAST | CN_PATH_HEARD)) != 0;
	}
	return !hears;
}

/** A node whose control thread hangs serves no client of libquorum, and cannot yield or merge.
 * It is left to fencing, as a frozen node is. */
static bool is_rival(const struct cn_detector *d, const struct cn_detector_node *node)
{
	bool hangs = (node->head.flags & CN_HEARTBEAT_HUNG) != 0;

	return node->unicast_at != 0 && !hangs && !is_on_our_side(d, node) &&
	       (cn_heartbeat_claims_quorum(&node->head) || node->head.ring_claims);
}

/** RANK. A ring with a member that sends no heartbeats, or is not listed, cannot yield. Otherwise
 * the later ring prevails, as it does over the nodes that it has outvoted. */
static bool outranks(const struct cn_heartbeat_head *a, const struct cn_heartbeat_head *b)
{
	if (a->can_yield != b->can_yield) {
		return b->can_yield;
	}
	return a->ring.seq != b->ring.seq ? a->ring.seq > b->ring.seq : a->ring.rep < b->ring.rep;
}

static void watch_node(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	/* A ring whose votes are not counted yet may be the one that merges both sides. */
	bool counted = node->head.quorum_seq == node->head.ring.seq || node->head.ring_claims;
	/* A ring that we have left is over, and the node is about to find that out. */
	bool over = node->head.ring.seq <= node->left_seq;

	if (!is_rival(d, node)) {
		node->rival = CN_RIVAL_NONE;
	} else if (node->rival == CN_RIVAL_NONE) {
		node->rival = CN_RIVAL_HEARD;
		node->rival_since = now;
	} else if (counted && !over &&
		   node->heartbeat_at >=
			   node->rival_since + MERGE_INTERVALS * d->conf.interval_ns) {
		bool prevails = outranks(&node->head, &d->node[d->me].head) && !is_deaf(d, idx);

		node->rival = prevails ? CN_RIVAL_PREVAILS : CN_RIVAL_LASTING;
	}
	if (node->rival == CN_RIVAL_LASTING && is_deaf(d, idx)) {
		node->rival_since = now; /* the time to merge begins when it hears again */
	}
}

/** What the members' heartbeats say, ours included. */
struct ring_report {
	bool can_yield;      /**< all are heard, and so follow these rules */
	bool claims;         /**< one reports quorum, perhaps still that of its previous ring */
	bool peer_claims;    /**< another one reports quorum in this ring */
	enum cn_rival rival; /**< the strongest that another one hears */
};

static struct ring_report ask_members(struct cn_detector *d, cn_ns now)
{
	struct ring_report r = {.can_yield = !d->has_unconfigured_members};

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];
		bool claims = cn_heartbeat_claims_quorum(&node->head);
		bool current = is_current(d, node, now);

		r.can_yield &= !node->member ||
			       (node->kind == CN_KIND_WATCHED && node->head.patience_ms != 0);
		r.claims |= claims && (i == d->me || (current && is_on_our_side(d, node)));
		if (current && cn_ring_id_equal(&node->head.ring, &d->node[d->me].head.ring)) {
			r.peer_claims |= claims && node->head.quorum_seq == node->head.ring.seq;
			r.rival = CN_MAX(r.rival, node->head.rival);
		}
	}
	return r;
}

/** Plain majorities only report a rival, such as one with lowered expected votes. But a new daemon
 * with most of the votes has quorum while it stays alone, beside peers that still count on its
 * predecessor. Unless it yielded, they would have to give their quorum up. */
static bool may_yield(const struct cn_detector *d)
{
	return d->rule.may_split || (d->rejoin.is_new && d->rule.quorate);
}

/** @return true if we yield */
static bool weigh_rivals(struct cn_detector *d, cn_ns now)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;
	struct ring_report ring = d->rule.may_split ? ask_members(d, now) : (struct ring_report){0};
	enum cn_rival rival = CN_RIVAL_NONE;

	head->can_yield = ring.can_yield;
	head->ring_claims = ring.peer_claims;
	for (uint32_t i = 0; i < d->n; i++) {
		watch_node(d, i, now);
		rival = may_yield(d) ? CN_MAX(rival, d->node[i].rival) : CN_RIVAL_NONE;
	}
	d->row_unsent |= rival != head->rival;
	head->rival = rival;
	rival = CN_MAX(rival, ring.rival);
	if (head->suspended && d->rule.quorate && !cn_detector_is_counted(d)) {
		return true; /* clients still have the view that has yielded */
	}
	/* Two new daemons that have yielded to each other would both claim again, without end. */
	if (head->suspended && d->rejoin.awaited) {
		return true;
	}
	/* A daemon that stays alone has the later ring, but its rival runs the resources. */
	ring.claims &= !d->rejoin.awaited;
	return ring.claims ? rival == CN_RIVAL_PREVAILS : rival != CN_RIVAL_NONE;
}

void cn_rival_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;

	if (weigh_rivals(d, now) != head->suspended) {
		head->suspended = !head->suspended;
		d->row_unsent |= head->reports_quorum;
		d->proposal_untaken = true;
		d->stats.suspended += head->reports_quorum && head->suspended;
	}
	if (!cn_heartbeat_claims_quorum(head)) {
		d->claimed_at = 0;
	} else if (d->claimed_at == 0) {
		d->claimed_at = now;
	}
}

bool cn_rival_is_second_quorum(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];
	bool beside_ours =
		d->claimed_at != 0 &&
		node->heartbeat_at >= d->claimed_at + MERGE_INTERVALS * d->conf.interval_ns;

	return node->rival >= CN_RIVAL_LASTING && beside_ours;
}

/* LOYALTY. With plain majorities the set with the outsiders would lack the votes anyway. */
bool cn_rival_is_among_members(const struct cn_detector *d)
{
	struct cn_node_set available;
	struct cn_node_set apart = {0};

	if (!d->rule.may_split || !d->rule.quorate) {
		return false;
	}
	available = cn_foresee_available(d);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&apart, i,
			d->node[i].member && d->node[i].end == CN_END_NONE &&
				!cn_node_set_has(&available, i));
	}
	return cn_foresee_quorum(d, &apart) == CN_FORESEE_YES;
}
