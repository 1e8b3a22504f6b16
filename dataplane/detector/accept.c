/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Judges the paths of the matrix; see accept.h.
 */
#include "dataplane/detector/accept.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/foresee.h"
#include "rings/base/mutant.h"

/** A path in both directions. The first three are also the classes of its worse direction. */
enum path_state {
	PATH_SOUND = CN_LOSS_SOUND,
	PATH_DOUBTFUL = CN_LOSS_DOUBTFUL,
	PATH_LOSSY = CN_LOSS_LOSSY,
	PATH_BROKEN
};

/** Reasons to refuse a path that is not broken; bits. */
enum refusal { REFUSE_LOSS = 1, REFUSE_ADMISSION = 2 };

static bool hears(const struct cn_detector *d, uint32_t receiver, uint32_t sender)
{
	return cn_detector_says(d, receiver, sender, CN_PATH_HEARD) &&
	       !cn_detector_says(d, receiver, sender, CN_PATH_EXPIRED) &&
	       !cn_detector_announces(d, receiver, CN_HEARTBEAT_WITHDRAWN | CN_HEARTBEAT_HUNG);
}

static enum path_state state_of(const struct cn_detector *d, uint32_t a, uint32_t b)
{
	uint8_t loss_pct = CN_MAX(d->node[a].row[b].loss_pct, d->node[b].row[a].loss_pct);
	bool works = CN_MUTANT(one_way_suffices) ? hears(d, a, b) || hears(d, b, a)
						 : hears(d, a, b) && hears(d, b, a);

	if (!works) {
		return PATH_BROKEN;
	}
	return CN_MUTANT(loss_ignored) ? PATH_SOUND : (enum path_state)cn_loss_class(loss_pct);
}

/**
 * Finds the nodes to blame: for each path that is lossy or broken, the end that has more paths that
 * are not sound. A node's paths reach a threshold one by one, and judging the first alone would
 * leave out either of its ends. A lossy path with equal ends blames both, as when a switch fails.
 *
 * @param known the nodes whose rows we have
 */
static struct cn_node_set find_culprits(
	const struct cn_detector *d, const struct cn_node_set *known)
{
	struct cn_node_set culprits = {0};
	uint16_t n_unsound[CN_NODES_MAX] = {0};

	for (uint32_t a = 0; a < d->n; a++) {
		for (uint32_t b = 0; b < a && cn_node_set_has(known, a); b++) {
			bool unsound = cn_node_set_has(known, b) && state_of(d, a, b) != PATH_SOUND;

			n_unsound[a] += unsound;
			n_unsound[b] += unsound;
		}
	}
	for (uint32_t a = 0; a < d->n && !CN_MUTANT(nobody_blamed); a++) {
		for (uint32_t b = 0; b < d->n && n_unsound[a] > 1; b++) {
			enum path_state state =
				b != a && n_unsound[b] != 0 ? state_of(d, a, b) : PATH_SOUND;

			if ((state == PATH_LOSSY && n_unsound[a] >= n_unsound[b]) ||
				(state == PATH_BROKEN && n_unsound[a] > n_unsound[b])) {
				cn_node_set_put(&culprits, a, true);
			}
		}
	}
	return culprits;
}

/** Nodes that hear different rows may blame different nodes. One that relied on a path between two
 * others that these refuse would keep the outsider away that they need for a quorum. */
static bool is_refused_by_an_end(const struct cn_detector *d, uint32_t a, uint32_t b)
{
	return a != d->me && b != d->me &&
	       (!cn_detector_says(d, a, b, CN_PATH_ACCEPTED) ||
		       !cn_detector_says(d, b, a, CN_PATH_ACCEPTED));
}

static bool is_usable(const struct cn_detector *d, uint32_t a, uint32_t b,
	const struct cn_node_set *culprits, uint32_t refusals)
{
	enum path_state state = state_of(d, a, b);
	bool to_outsider = !d->node[a].member || !d->node[b].member;
	bool blamed = cn_node_set_has(culprits, a) || cn_node_set_has(culprits, b);

	if ((refusals & REFUSE_ADMISSION) != 0 &&
		(cn_detector_says(d, a, b, CN_PATH_HELD) ||
			cn_detector_says(d, b, a, CN_PATH_HELD))) {
		return false;
	}
	if ((refusals & REFUSE_LOSS) == 0) {
		return state != PATH_BROKEN;
	}
	return state == PATH_SOUND || (state == PATH_DOUBTFUL && !blamed && !to_outsider &&
					      !is_refused_by_an_end(d, a, b));
}

/** A member refuses an outsider that lacks a path to another member that it keeps. So outsiders
 * replace no member, and the members do not change rings one by one as their hold-downs end. */
static void require_all_members(struct cn_detector *d)
{
	struct cn_graph *g = &d->graph;
	struct cn_node_set members = cn_detector_members(d);

	for (uint32_t outsider = 0; outsider < d->n; outsider++) {
		struct cn_node_set reached = g->connected[outsider];

		for (uint32_t i = 0; i < d->n && !d->node[outsider].member; i++) {
			struct cn_node_set kept = g->connected[i];

			cn_node_set_keep(&kept, &members);
			if (d->node[i].member && cn_node_set_outside(&kept, &reached) != 0) {
				cn_node_set_put(&g->connected[i], outsider, false);
				cn_node_set_put(&g->connected[outsider], i, false);
			}
		}
	}
}

static void connect_usable(
	struct cn_detector *d, const struct cn_node_set *culprits, uint32_t refusals)
{
	for (uint32_t a = 0; a < d->n; a++) {
		d->graph.connected[a] = (struct cn_node_set){0};
		for (uint32_t b = 0; b <= a; b++) {
			bool usable = b == a || is_usable(d, a, b, culprits, refusals);

			cn_node_set_put(&d->graph.connected[a], b, usable);
			cn_node_set_put(&d->graph.connected[b], a, usable);
		}
	}
	if ((refusals & REFUSE_ADMISSION) != 0) {
		require_all_members(d);
	}
}

/** Does the graph give us a set with quorum, and leave none to the nodes that it refuses? With
 * `two_node` those would be a second side with quorum. */
static bool has_sole_quorum(struct cn_detector *d)
{
	struct cn_node_set refused = {0};
	struct cn_clique best;

	d->stats.search_cut += !cn_clique_search(&d->graph, &d->graph.connected[d->me], &best);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&refused, i,
			cn_node_set_has(&d->reachable, i) && !cn_node_set_has(&best.nodes, i));
	}
	return cn_foresee_quorum(d, &best.nodes) == CN_FORESEE_YES &&
	       cn_foresee_quorum(d, &refused) != CN_FORESEE_YES;
}

/** @return the refusals that remain when the least important one is dropped. */
static uint32_t relax(const struct cn_detector *d, uint32_t refusals)
{
	/* Without votes there is no quorum to admit a node for. With a member that sends no
	 * heartbeats its votes are unknown, and Totem's timeouts will make the ring anyway. */
	if (!d->conf.counts_votes || (d->rule.quorate && !cn_detector_watches_all(d)) ||
		CN_MUTANT(held_despite_quorum)) {
		return REFUSE_ADMISSION;
	}
	return (refusals & REFUSE_ADMISSION) != 0 ? REFUSE_LOSS : 0;
}

void cn_accept_nodes(struct cn_detector *d)
{
	const struct cn_node_set *usable = &d->graph.connected[d->me];
	bool guards = cn_detector_is_protected(d) && !d->waives_admission;
	uint32_t refusals = REFUSE_LOSS | (guards ? REFUSE_ADMISSION : 0);
	struct cn_node_set known = {0};
	struct cn_node_set culprits;

	d->reachable = (struct cn_node_set){0};
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&known, i, i == d->me || d->node[i].unicast_at != 0);
		cn_node_set_put(
			&d->reachable, i, i == d->me || state_of(d, d->me, i) != PATH_BROKEN);
	}
	culprits = find_culprits(d, &known);
	connect_usable(d, &culprits, refusals);
	while (relax(d, refusals) != refusals && cn_node_set_outside(&d->reachable, usable) != 0 &&
		!has_sole_quorum(d)) {
		refusals = relax(d, refusals);
		connect_usable(d, &culprits, refusals);
	}
	for (uint32_t i = 0; i < d->n; i++) {
		cn_detector_say(d, i, CN_PATH_ACCEPTED, i != d->me && cn_node_set_has(usable, i));
	}
}
