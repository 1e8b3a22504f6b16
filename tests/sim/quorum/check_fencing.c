/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Q1, the bound on two sides with quorum on which fencing rests; see untidy.h. It goes by the
 * views in effect, and reads no detector's state.
 */
#include "controlplane/engines/votequorum/vote_outlook.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/untidy.h"

/** @return the rule with only that node of auto_tie_breaker_node which the detector is told. */
static const struct cn_vote *with_one_tie_breaker(const struct cn_vote *rule)
{
	static struct cn_vote vote;

	vote = *rule;
	vote.conf.list[0] = cn_vote_outlook(rule).tie_node;
	vote.conf.n_list = CN_MIN(vote.conf.n_list, 1u);
	return &vote;
}

static bool has_quorum_with(const struct cn_untidy *u, const struct cn_voter *v, uint64_t nodes)
{
	return cn_votes_would_have(
		&u->votes, with_one_tie_breaker(v->syncing ? &v->settled : &v->vote), nodes);
}

/** Can the node's quorum rest on leases that the winner's daemons have forgotten by a restart? */
static bool is_unleased(
	const struct cn_untidy *u, const struct cn_voter *v, const struct cn_voter *winner)
{
	uint64_t waited = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		cn_ns started_at = u->votes.voter[i].started_at;
		bool expired = started_at + u->sim->opt.patience < u->sim->now;

		waited |= (uint64_t)(started_at < v->activated_at || expired) << i;
	}
	waited &= v->members & winner->members;
	return waited == 0 || has_quorum_with(u, v, v->members & ~waited);
}

void cn_check_fencing_view(struct cn_untidy *u, uint32_t idx)
{
	struct cn_untidy_node *node = &u->node[idx];

	u->marks[CN_SEEN_MERGED] += node->merged;
	u->marks[CN_SEEN_FROZEN] += node->frozen;
	node->merged = false;
	node->frozen = false;
	node->outvoted_by = 0;
	node->outvoted_for = 0;
}

void cn_check_fencing_claim(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_voter *winner = &u->votes.voter[idx];

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		struct cn_untidy_node *node = &u->node[i];
		const struct cn_voter *v = &u->votes.voter[i];

		if ((winner->members >> i & 1) != 0 || !u->sim->node[i]->up || !v->quorate) {
			continue;
		}
		if (u->sole_quorum && cn_voter_claims(v) && (v->members & winner->members) == 0) {
			cn_check_fail(&u->sim->check, "Q1", CN_TRACE_NONE,
				"at %lu ms node %u reports a second quorum", ms(u->sim->now),
				idx + 1);
		}
		if (CN_MAX(v->ring_seq, node->outvoted_by) >= winner->ring_seq) {
			continue;
		}
		if (u->option == CN_UNTIDY_DEVICE) {
			u->marks[CN_SEEN_DEVICE]++;
		} else if (has_quorum_with(u, v, all_nodes(u) & ~winner->members)) {
			u->marks[CN_SEEN_TWO_QUORUMS]++;
		} else {
			node->unleased =
				node->outvoted_by != 0 ? node->unleased : is_unleased(u, v, winner);
			u->marks[CN_SEEN_OVERLAP] += node->outvoted_by == 0;
			node->outvoted_by = winner->ring_seq;
			node->winners = winner->members;
		}
	}
}

/** Has the node installed one ring with all that have outvoted it? They are one side again, though
 * loss may delay that ring's view. */
static bool has_merged(const struct cn_untidy *u, uint32_t idx)
{
	uint32_t n_winners = 0;
	uint32_t n_merged = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *v = &u->votes.voter[i];

		if (v->quorate && v->ring_seq >= u->node[idx].outvoted_by) {
			n_winners++;
			n_merged += cn_ring_id_equal(&v->forming, &u->votes.voter[idx].forming);
		}
	}
	return n_winners != 0 && n_merged == n_winners;
}

/** The node tells its clients in a few turns of its planes. */
static cn_ns short_bound(const struct cn_untidy *u, cn_ns step)
{
	return u->sim->opt.interval * 3 / 2 + 2 * step;
}

/** @return a lease of the node's ring: the shortest patience among its members. */
static cn_ns lease_of(const struct cn_untidy *u, uint32_t idx)
{
	const struct cn_sim_options *o = &u->sim->opt;

	return (u->votes.voter[idx].members & o->impatient) != 0 ? o->silence : o->patience;
}

/** A directed play has none of the causes for the long bound, but a restart or a freeze. */
static bool has_short_bound(const struct cn_untidy *u, uint32_t idx)
{
	return u->directed && !u->node[idx].unleased && !u->node[idx].thawed_alone;
}

/** The two quorums share a node, so the leases must end the older one. */
static void check_outvoted(struct cn_untidy *u, uint32_t idx, cn_ns step)
{
	const struct cn_voter *v = &u->votes.voter[idx];
	struct cn_untidy_node *node = &u->node[idx];

	if (node->outvoted_by == 0 || !v->quorate || !u->sim->node[idx]->up) {
		return;
	}
	if (!cn_node_runs(u->sim->node[idx])) {
		node->frozen = true;
		return;
	}
	if (has_merged(u, idx)) {
		node->merged = true;
		return;
	}
	node->outvoted_for += step;
	if (node->outvoted_for <=
		short_bound(u, step) + (has_short_bound(u, idx) ? 0 : lease_of(u, idx))) {
		return;
	}
	if (v->vote.conf.last_man && has_quorum_with(u, v, all_nodes(u) & ~node->winners)) {
		u->marks[CN_SEEN_TWO_QUORUMS]++; /* its window has ended meanwhile */
	} else {
		cn_check_fail(&u->sim->check, "Q1", CN_TRACE_NONE,
			"at %lu ms node %u has quorum, %lu ms after ring %lu got it",
			ms(u->sim->now), idx + 1, ms(node->outvoted_for),
			(unsigned long)node->outvoted_by);
	}
	node->outvoted_by = 0;
}

/** @return the running nodes that hear one of these, and are heard by it; these too. */
static uint64_t in_contact(const struct cn_untidy *u, uint64_t nodes)
{
	uint64_t peers = 0;

	for (; nodes != 0; nodes &= nodes - 1) {
		for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
			bool works = u->sound_from[__builtin_ctzl(nodes)][i] <= u->sim->now;

			peers |= (uint64_t)(works && cn_node_runs(u->sim->node[i])) << i;
		}
	}
	return peers;
}

/** @return the node, and those of its ring that can pass news on to it and from it. */
static uint64_t side_of(const struct cn_untidy *u, uint32_t idx)
{
	uint64_t ring = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		ring |= (uint64_t)cn_ring_id_equal(
				&u->votes.voter[i].forming, &u->votes.voter[idx].forming)
			<< i;
	}
	return ring & in_contact(u, 1ul << idx);
}

/** @return a node that reports quorum apart from this one, in a ring that hears ours; or idx. */
static uint32_t find_rival(const struct cn_untidy *u, uint32_t idx)
{
	const struct cn_voter *v = &u->votes.voter[idx];

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		const struct cn_voter *other = &u->votes.voter[i];
		bool apart = (v->members >> i & other->members >> idx & 1) == 0 &&
			     !cn_ring_id_equal(&v->forming, &other->forming);

		if (apart && cn_voter_claims(other) && cn_node_runs(u->sim->node[i]) &&
			(in_contact(u, side_of(u, idx)) & side_of(u, i)) != 0) {
			return i;
		}
	}
	return idx;
}

/** Whatever the votes, two rings that hear each other must not both go on reporting quorum. */
static void check_split(struct cn_untidy *u, uint32_t idx, cn_ns step)
{
	const struct cn_voter *v = u->votes.voter;
	struct cn_untidy_node *node = &u->node[idx];
	bool applies = cn_voter_claims(&v[idx]) && cn_node_runs(u->sim->node[idx]);
	uint32_t rival = applies ? find_rival(u, idx) : idx;

	node->split_for = rival != idx ? node->split_for + step : 0;
	if (node->split_for <= u->sim->opt.silence + short_bound(u, step)) {
		return;
	}
	cn_check_fail(&u->sim->check, "Q1", CN_TRACE_NONE,
		"at %lu ms nodes %u and %u have had two quorums for %lu ms, in rings that "
		"hear each other",
		ms(u->sim->now), idx + 1, rival + 1, ms(node->split_for));
	node->split_for = 0;
}

void cn_check_fencing_step(struct cn_untidy *u, uint32_t idx, cn_ns step)
{
	check_outvoted(u, idx, step);
	check_split(u, idx, step);
}
