/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The choice of the ring, and the agreement on it; see choose.h.
 */
#include "dataplane/detector/choice/choose.h"

#include "dataplane/detector/choice/accept.h"
#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"

/**
 * @param firsts the results for the nodes before this one
 * @return the index of the first node that has the same ring
 */
static uint16_t first_in_ring(const struct cn_detector *d, uint32_t idx, struct cn_node_set *firsts)
{
	const struct cn_ring_id *ring = &d->node[idx].head.ring;
	struct cn_node_set earlier = *firsts;

	/* A representative has the lowest id of its ring. */
	for (uint32_t i;
		ring->rep != d->node[idx].id && ring->rep != 0 && cn_node_set_pop(&earlier, &i);) {
		if (cn_ring_id_equal(&d->node[i].head.ring, ring)) {
			return (uint16_t)i;
		}
	}
	cn_node_set_put(firsts, idx, true);
	return (uint16_t)idx;
}

/** Gives the graph what ranks a set: each node's votes, present ring, and say in a tie. */
static void rank_nodes(struct cn_detector *d)
{
	struct cn_graph *g = &d->graph;
	struct cn_node_set firsts = {0};

	cn_detector_announce(d, CN_HEARTBEAT_TIE_BREAKER, cn_foresee_breaks_ties(d));
	g->n = d->n;
	for (uint32_t i = 0; i < d->n; i++) {
		g->ring[i] = first_in_ring(d, i, &firsts);
		g->votes[i] = d->node[i].head.votes;
		cn_node_set_put(
			&g->tie_breakers, i, cn_detector_announces(d, i, CN_HEARTBEAT_TIE_BREAKER));
	}
}

/** The choice that a node has announced. */
static struct cn_clique choice_of(struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];
	struct cn_clique c = {.nodes = *cn_relation_row(d, idx, CN_CHOOSES),
		.votes = node->head.choice_votes,
		.wins_tie = cn_detector_announces(d, idx, CN_HEARTBEAT_CHOICE_WINS_TIE),
		.present = node->head.choice_present};

	cn_node_set_put(&c.nodes, idx, true);
	return c;
}

/** Searches that reach their bound may differ, so the best that any node has found counts. */
static void consider_others(
	struct cn_detector *d, const struct cn_node_set *among, struct cn_clique *best)
{
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_node_set nodes = choice_of(d, i).nodes;
		struct cn_clique c = cn_clique_of(&d->graph, &nodes);

		if (cn_node_set_has(&nodes, d->me) && cn_node_set_outside(&nodes, among) == 0 &&
			cn_clique_beats(&c, best) && cn_clique_is_connected(&d->graph, &nodes)) {
			*best = c;
		}
	}
	d->stats.search_cut++;
}

/** Takes out the nodes that have decided on a better ring without us. @return true if any had */
static bool drop_taken(
	struct cn_detector *d, const struct cn_clique *best, struct cn_node_set *among)
{
	bool dropped = false;

	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me && cn_node_set_has(among, i) && cn_detector_has_decided(d, i) &&
			!cn_detector_says(d, i, d->me, CN_PATH_CHOSEN)) {
			struct cn_clique theirs = choice_of(d, i);
			bool taken = cn_clique_beats(&theirs, best);

			cn_node_set_put(among, i, !taken);
			dropped |= taken;
		}
	}
	return dropped;
}

/** @param ret_among the nodes that are connected to us and free */
static struct cn_clique best_choice(struct cn_detector *d, struct cn_node_set *ret_among)
{
	struct cn_clique best;

	*ret_among = d->graph.connected[d->me];
	do { /* ends: each turn drops a node */
		if (!cn_clique_search(&d->graph, ret_among, &best)) {
			consider_others(d, ret_among, &best);
		}
	} while (drop_taken(d, &best, ret_among));
	return best;
}

/** A decision waives the leases from all other nodes, which may yet turn to a quorum with us. A
 * node that is alone does not wait for that: the majority's ring waits for its waiver. */
static bool forfeits_quorum(const struct cn_detector *d, const struct cn_node_set *choice)
{
	struct cn_node_set available = cn_foresee_available(d);

	return d->rule.quorate && !d->settles_for_less && cn_node_set_count(choice) > 1 &&
	       cn_foresee_quorum(d, choice) == CN_FORESEE_NO &&
	       cn_foresee_quorum(d, &available) != CN_FORESEE_NO;
}

/** A node of the choice may not hear another, and the ring would then fail to form. So no node
 * with quorum is told to give way before all nodes of the choice have agreed. */
static bool is_tentative(const struct cn_detector *d, const struct cn_node_set *choice)
{
	bool costs_quorum = false;
	bool all_agree = true;

	for (uint32_t i = 0; i < d->n; i++) {
		if (cn_node_set_has(choice, i)) {
			all_agree &= cn_detector_announces(d, i, CN_HEARTBEAT_AGREED);
		} else if (cn_node_set_has(&d->reachable, i)) {
			costs_quorum |= d->node[i].member ? d->rule.quorate
							  : cn_detector_has_quorum(&d->node[i]);
		}
	}
	return d->conf.counts_votes && ((costs_quorum && !all_agree) || forfeits_quorum(d, choice));
}

/** Announces the choice, and whether all its nodes have announced the same. */
static void announce(struct cn_detector *d, const struct cn_clique *choice)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;
	bool agreed = true;
	bool was_tentative = head->tentative;

	for (uint32_t i = 0; i < d->n; i++) {
		bool chosen = i != d->me && cn_node_set_has(&choice->nodes, i);

		if (chosen) {
			struct cn_clique theirs = choice_of(d, i);

			agreed &= cn_node_set_compare(&theirs.nodes, &choice->nodes) == 0;
		}
		cn_detector_say(d, i, CN_PATH_CHOSEN, chosen);
	}
	cn_detector_announce(d, CN_HEARTBEAT_AGREED, agreed);
	cn_detector_announce(d, CN_HEARTBEAT_CHOICE_WINS_TIE, choice->wins_tie);
	head->tentative = agreed && is_tentative(d, &choice->nodes);
	d->row_unsent |= head->tentative != was_tentative;
	head->choice_votes = choice->votes;
	head->choice_present = choice->present;
}

/* Within a timeout each outdated row is replaced or given up. A quorum that is not chosen by then
 * has nodes that do not accept each other, and their leases would back ours without any ring. */
void cn_choose_limit_wait(struct cn_detector *d, cn_ns now)
{
	bool minority = d->rule.quorate && cn_foresee_quorum(d, &d->choice) == CN_FORESEE_NO;
	bool settles = false;

	if (minority) {
		d->minority_at = d->minority_at != 0 ? d->minority_at : now;
		settles = !cn_detector_awaits(d, d->minority_at + d->silence_ns, now);
	} else {
		d->minority_at = 0;
	}
	if (settles != d->settles_for_less) {
		d->settles_for_less = settles;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

void cn_choose(struct cn_detector *d)
{
	struct cn_clique choice;

	rank_nodes(d);
	cn_accept_nodes(d);
	choice = best_choice(d, &d->candidates);
	announce(d, &choice);
	d->choice = choice.nodes;
	d->stats.choices++;
}
