/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Judges the paths of the matrix; see accept.h.
 */
#include "dataplane/detector/choice/accept.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

/** Reasons to refuse a path that is not broken; bits. The last takes the hold-down out of the
 * conditions of admission. */
enum refusal { REFUSE_LOSS = 1, REFUSE_ADMISSION = 2, SPARE_HELD = 4 };

static void classify_paths(struct cn_detector *d)
{
	struct cn_path_classes *p = &d->paths;

	cn_relation_paths(d, CN_HEARS, CN_BOTH_ENDS, p->working);
	cn_relation_paths(d, CN_HOLDS_DOWN, CN_EITHER_END, p->held);
	cn_relation_paths(d, CN_ACCEPTS, CN_BOTH_ENDS, p->accepted);
	cn_relation_paths(d, CN_FINDS_UNSOUND, CN_EITHER_END, p->unsound);
	cn_relation_paths(d, CN_FINDS_LOSSY, CN_EITHER_END, p->lossy);
}

/** @return the members, and the nodes that are agreed to join: others may have that ring already.
 */
static struct cn_node_set admitted_nodes(const struct cn_detector *d)
{
	struct cn_node_set admitted = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&admitted, i, d->node[i].member || d->node[i].agreed);
	}
	return admitted;
}

/** @return a node, and the other ends of its working paths, except those in `refused[idx]`. */
static struct cn_node_set working_except(
	const struct cn_detector *d, uint32_t idx, const struct cn_node_set *refused)
{
	struct cn_node_set ends = d->paths.working[idx];

	cn_node_set_remove(&ends, &refused[idx]);
	cn_node_set_put(&ends, idx, true);
	return ends;
}

/** Between admitted nodes, a path that an end refuses stays refused until it is sound. Otherwise
 * the first nodes to see the blame fade would choose the culprit in place of the others.
 * @return a node, and the other ends of its working paths that are neither lossy nor refused so */
static struct cn_node_set tolerable_paths(
	const struct cn_detector *d, uint32_t idx, const struct cn_node_set *admitted)
{
	struct cn_node_set ends = working_except(d, idx, d->paths.lossy);
	struct cn_node_set refused = d->paths.unsound[idx];

	if (cn_node_set_has(admitted, idx)) {
		cn_node_set_keep(&refused, admitted);
		cn_node_set_remove(&refused, &d->paths.accepted[idx]);
		cn_node_set_remove(&ends, &refused);
	}
	return ends;
}

/** Is node a to blame for its path to b, which is broken, lossy or still refused? */
static bool is_to_blame(const struct cn_detector *d, uint32_t a, uint32_t b,
	const uint16_t *n_unsound, const struct cn_node_set *admitted)
{
	if (!cn_node_set_has(&d->paths.working[a], b)) {
		/* An outsider may be starting, and its paths then appear one by one. */
		return n_unsound[a] > n_unsound[b] && cn_node_set_has(admitted, b);
	}
	if (cn_node_set_has(&d->paths.lossy[a], b)) {
		return n_unsound[a] >= n_unsound[b]; /* both ends, as when a switch fails */
	}
	/* If b could be the reason for the refusal, blame would spread from it. */
	return n_unsound[b] == 1;
}

/**
 * Finds the nodes to blame: for each path that is not tolerable, the end that has more paths that
 * are not sound. A node's paths reach a threshold one by one, and judging the first alone would
 * leave out either of its ends.
 *
 * @param known the nodes whose rows we have
 */
static struct cn_node_set find_culprits(const struct cn_detector *d,
	const struct cn_node_set *known, const struct cn_node_set *admitted)
{
	struct cn_node_set culprits = {0};
	uint16_t n_unsound[CN_NODES_MAX] = {0};

	for (uint32_t a = 0; a < d->n; a++) {
		struct cn_node_set sound = working_except(d, a, d->paths.unsound);

		n_unsound[a] = cn_node_set_has(known, a)
				       ? (uint16_t)cn_node_set_outside(known, &sound)
				       : 0;
	}
	for (uint32_t a = 0; a < d->n; a++) {
		struct cn_node_set tolerable = tolerable_paths(d, a, admitted);
		struct cn_node_set bad = *known;
		/* Blame only decides about paths that lose packets. */
		bool matters = n_unsound[a] > 1 && !cn_node_set_is_empty(&d->paths.unsound[a]);

		cn_node_set_remove(&bad, &tolerable);
		for (uint32_t b; matters && cn_node_set_pop(&bad, &b);) {
			if (is_to_blame(d, a, b, n_unsound, admitted)) {
				cn_node_set_put(&culprits, a, true);
			}
		}
	}
	return culprits;
}

/**
 * @param trusted the nodes between which a doubtful path is used
 * @return a node, and the other ends of its paths that are not refused for their loss
 */
static struct cn_node_set good_enough(
	const struct cn_detector *d, uint32_t idx, const struct cn_node_set *trusted)
{
	struct cn_node_set ends = working_except(d, idx, d->paths.unsound);
	struct cn_node_set doubtful = tolerable_paths(d, idx, trusted);

	cn_node_set_keep(&doubtful, trusted);
	if (cn_node_set_has(trusted, idx)) {
		cn_node_set_add(&ends, &doubtful);
	}
	return ends;
}

/** A member refuses an outsider that lacks a path to another member that it keeps. So outsiders
 * replace no member, and the members do not change rings one by one as their hold-downs end. */
static void require_all_members(struct cn_detector *d)
{
	struct cn_graph *g = &d->graph;
	struct cn_node_set members = cn_detector_members(d);

	for (uint32_t outsider = 0; outsider < d->n; outsider++) {
		struct cn_node_set reached = g->connected[outsider];
		struct cn_node_set asked = reached;

		if (d->node[outsider].member || cn_node_set_outside(&members, &reached) == 0) {
			continue;
		}
		cn_node_set_keep(&asked, &members);
		for (uint32_t i; cn_node_set_pop(&asked, &i);) {
			struct cn_node_set lacking = g->connected[i];

			cn_node_set_keep(&lacking, &members);
			cn_node_set_remove(&lacking, &reached);
			if (!cn_node_set_is_empty(&lacking)) {
				cn_node_set_put(&g->connected[i], outsider, false);
				cn_node_set_put(&g->connected[outsider], i, false);
			}
		}
	}
}

static void connect_usable(
	struct cn_detector *d, const struct cn_node_set *trusted, uint32_t refusals)
{
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_node_set *usable = &d->graph.connected[i];

		*usable = (refusals & REFUSE_LOSS) != 0 ? good_enough(d, i, trusted)
							: d->paths.working[i];
		if ((refusals & (REFUSE_ADMISSION | SPARE_HELD)) == REFUSE_ADMISSION) {
			cn_node_set_remove(usable, &d->paths.held[i]);
		}
		cn_node_set_put(usable, i, true);
	}
	if ((refusals & REFUSE_ADMISSION) != 0) {
		require_all_members(d);
	}
}

/** The device's vote cannot be foreseen, but a ring that has quorum keeps it while it keeps its
 * members. A patient ring therefore sits its short hold-down out. A node that returned sooner could
 * content its sbd while it is being fenced. */
static bool keeps_device_vote(const struct cn_detector *d, const struct cn_node_set *nodes)
{
	struct cn_node_set members = cn_detector_members(d);

	return cn_detector_is_patient(d) && d->rule.quorate && d->rule.device_votes != 0 &&
	       !cn_node_set_is_empty(&d->paths.held[d->me]) &&
	       cn_node_set_outside(&members, nodes) == 0;
}

/* Paths return one by one. Outsiders with the votes would be admitted as soon as they reach one
 * member, in the place of a member that hears them a moment later. While they yield (rival.h)
 * they report no quorum, so their other paths get half of the patience. They get no more, since
 * they would have quorum if their paths to us broke again. */
void cn_accept_await_paths(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set members = cn_detector_members(d);
	bool has_peers = cn_node_set_count(&members) > 1;
	struct cn_node_set returning = {0};

	for (uint32_t i = 0; i < d->n && has_peers; i++) {
		const struct cn_detector_node *node = &d->node[i];
		cn_ns since = node->hold_down.contact_since;

		cn_node_set_put(&returning, i,
			!node->member && node->head.suspended && node->head.can_yield &&
				since != 0 &&
				cn_detector_awaits(d, since + d->silence_ns / 2, now));
	}
	if (cn_node_set_compare(&returning, &d->returning) != 0) {
		d->returning = returning;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

/** Does the graph give us a set with quorum, and leave none to the nodes that it refuses? With
 * `two_node` those would be a second side with quorum.
 * @param awaited refused nodes that do not count for that side */
static bool has_sole_quorum(struct cn_detector *d, const struct cn_node_set *awaited)
{
	struct cn_node_set refused = {0};
	struct cn_node_set among = d->graph.connected[d->me];
	struct cn_clique best;

	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].lease.unanswered) {
			cn_node_set_put(&among, i, false);
		}
	}
	d->stats.search_cut += !cn_clique_search(&d->graph, &among, &best);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&refused, i,
			cn_node_set_has(&d->reachable, i) && !cn_node_set_has(&best.nodes, i));
	}
	cn_node_set_remove(&refused, awaited);
	return (cn_foresee_is_undisputed(d, &best.nodes) || keeps_device_vote(d, &best.nodes)) &&
	       !cn_foresee_is_second_side(d, &refused);
}

/** @return the refusals that remain when the least important one is dropped. */
static uint32_t relax(const struct cn_detector *d, uint32_t refusals)
{
	/* Without votes there is no quorum to admit a node for. With a member that sends no
	 * heartbeats its votes are unknown, and Totem's timeouts will make the ring anyway. */
	if (!d->conf.counts_votes || (d->rule.quorate && !cn_detector_watches_all(d))) {
		return REFUSE_ADMISSION;
	}
	return (refusals & REFUSE_ADMISSION) != 0 ? REFUSE_LOSS : 0;
}

/** Connects the nodes that accept each other. */
static void connect_accepted(struct cn_detector *d)
{
	cn_relation_paths(d, CN_ACCEPTS, CN_BOTH_ENDS, d->graph.connected);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&d->graph.connected[i], i, true);
	}
}

/** Has the node given its quorum up for a ring of ours whose votes are not counted yet? */
static bool has_just_left(const struct cn_detector *d, const struct cn_detector_node *node)
{
	if (node->unicast_at == 0 || node->end != CN_END_NONE) {
		return false;
	}
	if (node->member) {
		return cn_detector_gave_way(d, node) ||
		       (node->head.flags & CN_HEARTBEAT_WITHDRAWN) != 0;
	}
	return !cn_detector_is_counted(d) && d->rule.ring_seq == (uint32_t)node->left_seq;
}

/** A chosen node that has lost quorum too waits for the rest of the last quorum (regroup.h). If we
 * refused that rest meanwhile, it would wait in vain, and the ring would then form without it. */
static bool awaits_others(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return cn_detector_is_patient(d) && cn_detector_gave_way(d, node);
}

static bool is_committed(const struct cn_detector *d)
{
	bool gave_way = false;

	for (uint32_t i = 0; i < d->n; i++) {
		if (!cn_node_set_has(&d->choice, i)) {
			gave_way |= has_just_left(d, &d->node[i]);
		} else if (!cn_detector_has_decided(d, i) || d->node[i].hold_down.failed ||
			   awaits_others(d, &d->node[i])) {
			return false;
		}
	}
	return gave_way && d->rule.quorate && d->rule.needed != 0;
}

/** A choice that a member has given way to stands until one of its paths is lossy or refused.
 * Otherwise that member would have lost quorum in vain. */
static bool keeps_choice(struct cn_detector *d)
{
	if (!is_committed(d) || d->standing != CN_STANDING_BACKED ||
		!cn_foresee_is_undisputed(d, &d->choice)) {
		return false;
	}
	connect_usable(d, &d->choice, REFUSE_LOSS);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_keep(&d->graph.connected[i], &d->paths.accepted[i]);
		cn_node_set_put(&d->graph.connected[i], i, true);
	}
	return cn_clique_is_connected(&d->graph, &d->choice);
}

/** Narrows a set to its best part that is connected, with us. @return true if that has the votes */
static bool narrow_to_quorum(struct cn_detector *d, struct cn_node_set *among)
{
	struct cn_clique best;

	cn_node_set_keep(among, &d->graph.connected[d->me]);
	d->stats.search_cut += !cn_clique_search(&d->graph, among, &best);
	*among = best.nodes;
	return cn_foresee_quorum(d, among) != CN_FORESEE_NO;
}

/** A node without quorum has nothing to lose. If the nodes that it would accept give it none, it
 * accepts exactly a set in which it saves the quorum of a node that asks for it. */
static void follow_offer(struct cn_detector *d, struct cn_node_set *accepted)
{
	struct cn_node_set among = *accepted;
	struct cn_node_set willing = d->reachable;
	uint32_t asker = d->n;

	for (uint32_t i = d->n; i-- != 0;) {
		if (i != d->me && !cn_detector_says(d, i, d->me, CN_PATH_ACCEPTED)) {
			cn_node_set_put(&willing, i, false);
		}
		asker = cn_node_set_has(&willing, i) && d->node[i].head.reports_quorum ? i : asker;
	}
	if (asker == d->n) {
		return;
	}
	connect_accepted(d);
	d->graph.connected[d->me] = willing;
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&d->graph.connected[i], d->me, cn_node_set_has(&willing, i));
	}
	if (!narrow_to_quorum(d, &among)) {
		among = d->graph.connected[asker];
		*accepted = narrow_to_quorum(d, &among) ? among : *accepted;
	}
}

void cn_accept_nodes(struct cn_detector *d)
{
	const struct cn_node_set *usable = &d->graph.connected[d->me];
	bool guards = cn_detector_is_protected(d) && !d->drops_admission;
	uint32_t refusals = REFUSE_LOSS | (guards ? REFUSE_ADMISSION : 0);
	struct cn_node_set trusted = admitted_nodes(d);
	struct cn_node_set members = cn_detector_members(d);
	struct cn_node_set known = {0};
	struct cn_node_set culprits;
	struct cn_node_set accepted;

	classify_paths(d);
	d->reachable = d->paths.working[d->me];
	cn_node_set_put(&d->reachable, d->me, true);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&known, i, i == d->me || d->node[i].unicast_at != 0);
	}
	culprits = find_culprits(d, &known, &trusted);
	cn_node_set_remove(&trusted, &culprits);
	connect_usable(d, &trusted, refusals);
	/* We wait for the paths of a second side, but not for its hold-down. A member that waits no
	 * longer would meanwhile go with that side and leave us out. */
	if (!cn_node_set_is_empty(&d->returning) && !has_sole_quorum(d, &(struct cn_node_set){0})) {
		connect_usable(d, &trusted, refusals | SPARE_HELD);
	}
	while (relax(d, refusals) != refusals && cn_node_set_outside(&d->reachable, usable) != 0 &&
		!has_sole_quorum(d, &d->returning)) {
		refusals = relax(d, refusals);
		connect_usable(d, &trusted, refusals);
	}
	d->joined_with_loss = refusals == 0 && (!d->rule.quorate || d->joined_with_loss);
	accepted = *usable;
	if (!cn_detector_is_protected(d)) {
		follow_offer(d, &accepted);
	} else if (keeps_choice(d)) {
		accepted = d->choice;
		refusals = REFUSE_LOSS;
	}
	if (cn_rival_is_among_members(d) || cn_rejoin_refuses_all(&d->rejoin)) {
		cn_node_set_keep(&accepted, &members);
	}
	for (uint32_t i = 0; i < d->n; i++) {
		cn_detector_say(
			d, i, CN_PATH_ACCEPTED, i != d->me && cn_node_set_has(&accepted, i));
	}
	connect_accepted(d);
	/* An outsider accepts the members one by one, and must not replace the last by its votes.
	 * Other nodes cannot see this filter, so members that have to agree on a new ring do
	 * without it. */
	if ((refusals & REFUSE_ADMISSION) != 0 && cn_clique_is_connected(&d->graph, &members)) {
		require_all_members(d);
	}
}
