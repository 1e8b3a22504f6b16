/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses this node's ring from the matrix.
 *
 * A node sees only the rows of those that it hears, so it cannot work out everybody's ring. It
 * picks the best fully connected set that includes itself, without the nodes that have already
 * agreed on a better one. The best set of all is seen whole by its members and is agreed first, the
 * best of the remaining nodes next, and so on.
 *
 * The proposal grows only by agreement, so that all members try the same ring at the same time. It
 * shrinks as soon as it is no longer fully connected, so that a node which is left out gives its
 * ring up no later than the others.
 */
#include "dataplane/detector/detector_state.h"
#include "rings/base/mutant.h"

/** The hold-down doubles with each point of penalty, from one token timeout to 2^4. */
#define DOUBLINGS_MAX 4u
/** A penalty is forgotten after so many token timeouts without a loss. */
#define FORGET_TOKENS 100u

void cn_choose_penalize(
	struct cn_detector *d, struct cn_detector_node *node, enum cn_penalty penalty, cn_ns now)
{
	if (now - node->penalty_at > FORGET_TOKENS * d->conf.token_ns) {
		node->penalty = 0;
	}
	node->penalty = CN_MIN(node->penalty + penalty, CN_PENALTY_FREE + DOUBLINGS_MAX);
	node->penalty_at = now;
}

/** Does our ring keep outsiders away? One without quorum has more to gain than to lose. */
static bool is_protected(const struct cn_detector *d)
{
	return d->quorate || !d->conf.counts_votes;
}

void cn_choose_forgive(struct cn_detector *d, const uint32_t *members, uint32_t n)
{
	uint32_t before = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		before += d->node[i].member;
	}
	if (is_protected(d) && 2 * before >= n) {
		return;
	}
	for (uint32_t k = 0; k < n; k++) {
		uint32_t idx = cn_detector_index(d, members[k]);

		if (idx != d->n && !d->node[idx].member) {
			d->node[idx].penalty = 0;
		}
	}
}

cn_ns cn_choose_held_until(
	const struct cn_detector *d, const struct cn_detector_node *node, cn_ns since)
{
	if (node->member || CN_MUTANT(no_hold_down)) {
		return 0;
	}
	if (node->penalty < CN_PENALTY_FREE || !is_protected(d) ||
		since > node->penalty_at + FORGET_TOKENS * d->conf.token_ns) {
		return node->held_until;
	}
	return CN_MAX(
		node->held_until, CN_MAX(since, node->penalty_at) +
					  (d->conf.token_ns << (node->penalty - CN_PENALTY_FREE)));
}

/** Do both nodes say this of each other? */
static bool both_say(const struct cn_detector *d, uint32_t a, uint32_t b, uint8_t flag)
{
	if (CN_MUTANT(one_way_suffices)) {
		return ((d->node[a].row[b].flags | d->node[b].row[a].flags) & flag) != 0;
	}
	return (d->node[a].row[b].flags & d->node[b].row[a].flags & flag) != 0;
}

/** Does the node reach, and is it reached by, every member that we have not lost? Nor may one
 * hold the other out, or members would change rings one by one as their hold-downs end. */
static bool reaches_members(const struct cn_detector *d, uint32_t idx)
{
	for (uint32_t i = 0; i < d->n; i++) {
		uint8_t either = d->node[idx].row[i].flags | d->node[i].row[idx].flags;

		if (d->node[i].member && i != d->me && both_say(d, d->me, i, CN_PATH_HEARD) &&
			(!both_say(d, idx, i, CN_PATH_HEARD) || (either & CN_PATH_HELD) != 0)) {
			return false;
		}
	}
	return true;
}

/** Sets or clears a flag in what we say of a node. */
static void say(struct cn_detector *d, uint32_t idx, uint8_t flag, bool on)
{
	struct cn_path *p = &d->node[d->me].row[idx];
	uint8_t flags = (uint8_t)(on ? p->flags | flag : p->flags & ~flag);

	d->changed |= flags != p->flags;
	p->flags = flags;
}

static void accept_nodes(struct cn_detector *d, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];
		cn_ns held_until = cn_choose_held_until(d, node, node->heard_since);
		bool heard = node->heard_since != 0;
		bool held = heard && now < held_until;

		say(d, i, CN_PATH_HELD, held);
		say(d, i, CN_PATH_ACCEPTED,
			heard && !held &&
				(node->member || !is_protected(d) || reaches_members(d, i)));
		if (held) {
			d->expires_at = cn_ns_min(d->expires_at, held_until);
		}
	}
}

static void build_graph(struct cn_detector *d)
{
	struct cn_graph *g = &d->graph;

	g->n = d->n;
	for (uint32_t i = 0; i < d->n; i++) {
		uint16_t first = 0;

		g->connected[i] = (struct cn_node_set){0};
		for (uint32_t k = 0; k < d->n; k++) {
			cn_node_set_put(
				&g->connected[i], k, k == i || both_say(d, i, k, CN_PATH_ACCEPTED));
		}
		while (first < i && (d->node[i].head.ring.rep == 0 ||
					    !cn_ring_id_equal(&d->node[first].head.ring,
						    &d->node[i].head.ring))) {
			first++;
		}
		g->ring[i] = first;
		g->votes[i] = d->node[i].head.votes;
	}
}

/** The choice that a node has announced. */
static struct cn_clique choice_of(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];
	struct cn_clique c = {
		.votes = node->head.choice_votes, .present = node->head.choice_present};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(
			&c.nodes, i, i == idx || (node->row[i].flags & CN_PATH_CHOSEN) != 0);
	}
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

/** Takes out the nodes that have agreed on a better ring without us. @return true if any had */
static bool drop_taken(
	const struct cn_detector *d, const struct cn_clique *best, struct cn_node_set *among)
{
	bool dropped = false;

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		if (i != d->me && cn_node_set_has(among, i) &&
			(node->head.flags & CN_HEARTBEAT_AGREED) != 0 &&
			(node->row[d->me].flags & CN_PATH_CHOSEN) == 0) {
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

/** Announces the choice. @return true if all its nodes have announced the same */
static bool announce(struct cn_detector *d, const struct cn_clique *choice)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;
	uint16_t flags = CN_HEARTBEAT_AGREED;

	for (uint32_t i = 0; i < d->n; i++) {
		bool in = cn_node_set_has(&choice->nodes, i);

		if (i == d->me) {
			continue;
		}
		say(d, i, CN_PATH_CHOSEN, in);
		if (in) {
			struct cn_clique theirs = choice_of(d, i);

			flags = cn_node_set_compare(&theirs.nodes, &choice->nodes) == 0 ? flags : 0;
		}
	}
	d->changed |= flags != head->flags;
	head->flags = flags;
	head->choice_votes = choice->votes;
	head->choice_present = choice->present;
	return flags != 0;
}

/** Sets the proposal, and compares it with the ring. */
static void propose(struct cn_detector *d, const struct cn_node_set *nodes)
{
	bool all_watched = !d->strangers;
	bool grows = false;
	bool shrinks = d->broken;

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool chosen = cn_node_set_has(nodes, i);

		d->unproposed |= chosen != node->chosen;
		node->tried &= chosen || node->kind != CN_KIND_WATCHED;
		node->chosen = chosen;
		all_watched &= !node->member || node->kind == CN_KIND_WATCHED ||
			       CN_MUTANT(fast_beside_classic);
		grows |= chosen && !node->member;
		shrinks |= !chosen && node->member;
	}
	/* Beside a member without heartbeats, only Totem's own timeouts remove a member. */
	d->ends_ring = grows || (shrinks && all_watched);
	d->ends_ring &= !CN_MUTANT(left_out_waits) || d->node[d->me].head.choice_votes > 1;
}

void cn_choose(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set proposal = {0};
	struct cn_node_set among;
	struct cn_clique choice;
	bool agreed;

	accept_nodes(d, now);
	build_graph(d);
	choice = best_choice(d, &among);
	agreed = announce(d, &choice);
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].agreed = agreed ? cn_node_set_has(&choice.nodes, i) : d->node[i].agreed;
		cn_node_set_put(&proposal, i, d->node[i].agreed);
	}
	if (cn_node_set_outside(&proposal, &among) != 0 ||
		!cn_clique_is_connected(&d->graph, &proposal)) {
		cn_node_set_keep(&proposal, &choice.nodes);
	}
	propose(d, &proposal);
}
