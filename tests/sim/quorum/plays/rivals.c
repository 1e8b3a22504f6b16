/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which an option of votequorum gives the votes to two rings that share no node.
 */
#include "tests/sim/quorum/plays/steps.h"

static void multicast(struct cn_sim_options *o)
{
	o->unicast = false;
	o->knet = NULL;
}

static void node_3_is_classic(struct cn_sim_options *o)
{
	o->classic = 1u << NODE_3;
}

/** last_man_standing lowers the quorum of nodes 1, 3 and 4 to two. Node 4 is left out next, and
 * would have two votes with the outsider. */
static void play_two_broken_paths(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->sole_quorum = true;
	u->keepers = 1u << NODE_1 | 1u << NODE_3;
	cut(u, NODE_1, NODE_2, 12 * token);
	pass(u, 8 * token);
	cut(u, NODE_3, NODE_4, 4 * token);
}

/** Nodes 1 and 4 are unplugged one after the other, so each half has a tie breaker: node 2 is that
 * of the last quorum, and node 1 still takes itself for it. */
static void part_tie_breakers(struct cn_untidy *u, cn_ns length)
{
	cn_ns token = u->sim->opt.silence;

	isolate(u, NODE_1, 4 * token + length);
	pass(u, 2 * token);
	isolate(u, NODE_4, 2 * token + length);
	pass(u, 2 * token);
}

/** Both return, twice. No hold-down keeps them apart from the others. */
static void play_returning_half(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_2 | 1u << NODE_3;
	for (uint32_t i = 0; i < 2; i++) {
		part_tie_breakers(u, 0);
		pass(u, 6 * u->sim->opt.interval);
		expect_quorum(u, all_nodes(u));
	}
}

/** Nodes 1 and 4 meet when node 1 already hears the ring with quorum. */
static void play_late_half(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->sole_quorum = true;
	u->keepers = 1u << NODE_2 | 1u << NODE_3;
	part_tie_breakers(u, 4 * token);
	repair(u, NODE_1, NODE_3);
	pass(u, token);
	repair(u, NODE_1, NODE_4);
	pass(u, 2 * token);
	u->keepers = 0;
}

/** Nodes 1 and 4 meet, form the later ring, and then reach this node of the other half. */
static void reach_other_half(struct cn_untidy *u, uint32_t idx)
{
	repair(u, NODE_1, NODE_4);
	for (uint32_t i = 0; i < 4; i++) {
		pass(u, u->sim->opt.silence / 4);
		end_ring(u, NODE_1, CN_DOWN_TOKEN_LOSS);
	}
	repair(u, idx, NODE_4);
}

/** Both halves have quorum when one path between them returns. Its ends are no tie breakers. */
static void play_one_path_between(struct cn_untidy *u)
{
	part_tie_breakers(u, 5 * u->sim->opt.silence);
	reach_other_half(u, NODE_3);
}

/** The same, but the earlier ring has a classic member. So it drops a node later, and cannot
 * yield. */
static void play_classic_rival(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	isolate(u, NODE_1, 13 * token);
	pass(u, 4 * token);
	isolate(u, NODE_4, 9 * token);
	pass(u, 4 * token);
	reach_other_half(u, NODE_2);
}

/** Two nodes hear each other again, and form no ring. When the one that prevails dies, the other
 * one's quorum returns. */
static void play_rival_dies(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	uint32_t winner;

	cut(u, NODE_1, NODE_2, 2 * o->silence);
	filter_joins(u, NODE_2, false, 4 * o->silence);
	pass(u, 3 * o->silence);
	winner = cn_voter_claims(&u->votes.voter[NODE_1]) ? NODE_1 : NODE_2;
	expect_quorum(u, 1u << winner);
	cn_untidy_kill(u, winner, 2 * o->silence);
	pass(u, o->silence * 3 / 2);
	expect_quorum(u, all_nodes(u) & ~(1u << winner));
}

/** Node 2 forms the later ring while the link is cut. When that returns, its control thread hangs,
 * and it goes on announcing its quorum. */
static void play_hung_rival(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1;
	cut(u, NODE_1, NODE_2, 4 * token + CN_SEC(5));
	pass(u, 2 * token);
	end_ring(u, NODE_2, CN_DOWN_TOKEN_LOSS);
	pass(u, token / 2);
	cn_untidy_hang(u, NODE_2, 3 * token + CN_SEC(5));
}

/** Node 3 cannot yield, as if its file lacked the option. It thaws outvoted and deaf, and goes on
 * announcing its old quorum. */
static void play_thawed_rival(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	detector(u, NODE_3)->rule.may_split = false;
	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	u->node[NODE_3].thawed_alone = true;
	cn_untidy_freeze(u, NODE_3, 2 * token);
	cn_untidy_lose(u, NODE_1, NODE_3, 100, 4 * token);
	cn_untidy_lose(u, NODE_2, NODE_3, 100, 4 * token);
}

/** Node 1 hears nobody. Its ring ranks higher, but node 2 must stay able to fence it. */
static void play_deaf_rival(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_2;
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 4 * u->sim->opt.silence);
}

/** The last that node 3 hears of node 1 is that a rival prevails. The ring does without their path,
 * and that word must not keep node 3 without quorum. */
static void play_stale_report(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->losers = 1u << NODE_3;
	cut(u, NODE_1, NODE_3, 3 * o->patience);
	pass(u, o->interval);
	detector(u, NODE_3)->node[NODE_1].head.rival = CN_RIVAL_PREVAILS;
	cn_detector_schedule(detector(u, NODE_3), CN_WORK_REFRESH);
	pass(u, o->silence / 2);
	expect_quorum(u, all_nodes(u) & ~u->losers);
	pass(u, o->silence);
	expect_quorum(u, all_nodes(u));
}

/** The switch stops forwarding multicast. Both nodes still hear each other, so one must yield. */
static void play_rivals_without_multicast(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_filter(u, NODE_1, NODE_2, CN_FILTER_MULTICAST, 4 * token);
	cn_untidy_filter(u, NODE_2, NODE_1, CN_FILTER_MULTICAST, 4 * token);
	pass(u, 3 * token);
	expect_quorum(u, 1u << (cn_voter_claims(&u->votes.voter[NODE_1]) ? NODE_1 : NODE_2));
}

/** Nodes 1 and 4 return, and hear each other a moment before they hear the quorum. */
static void play_early_half(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->sole_quorum = true;
	isolate(u, NODE_1, 4 * o->patience + o->silence / 2);
	pass(u, 2 * o->patience);
	isolate(u, NODE_4, 2 * o->patience + o->silence / 2);
	pass(u, 2 * o->patience);
	repair(u, NODE_1, NODE_4);
}

/** Nodes 2 and 4 have been left out as in play_two_broken_paths(), and have a ring without quorum.
 * Their paths return a moment apart. The three nodes that are connected first must not take the
 * quorum from the fourth. */
static void play_paths_return_apart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1 | 1u << NODE_3;
	cut(u, NODE_1, NODE_2, 12 * o->patience);
	pass(u, 6 * o->patience);
	cut(u, NODE_3, NODE_4, 6 * o->patience + 2 * o->interval);
}

/** The same outsiders lose their other paths too. They reach node 1 again, and node 3 just before
 * node 1 stops waiting for that. Node 3 must not be left out while it would hold them down. */
static void play_members_reached_apart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const cn_ns away = 6 * o->patience;
	const cn_ns apart = o->patience / 2 - 2 * o->interval;
	uint64_t before;

	u->keepers = 1u << NODE_1 | 1u << NODE_3;
	cut(u, NODE_1, NODE_2, 3 * away);
	pass(u, away);
	cut(u, NODE_3, NODE_4, 2 * away + apart);
	pass(u, away);
	cut(u, NODE_1, NODE_4, away);
	cut(u, NODE_3, NODE_2, away + apart);
	before = u->votes.voter[NODE_1].forming.seq;
	u->end += o->patience;
	AWAIT(u, u->votes.voter[NODE_1].forming.seq != before);
	if (!detector(u, NODE_1)->node[NODE_3].member) {
		cn_check_fail(&u->sim->check, "Q8", CN_TRACE_NONE, "node 1 leaves node 3 out");
	}
}

static const struct cn_directed plays[] = {
	CN_PLAY(two_broken_paths, 4, CN_UNTIDY_LAST_MAN, NULL),
	CN_PLAY(returning_half, 4, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(late_half, 4, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(one_path_between, 4, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(classic_rival, 4, CN_UNTIDY_TIE_LOWEST, node_3_is_classic),
	CN_PLAY(rival_dies, 2, CN_UNTIDY_TWO_NODE, NULL),
	CN_PLAY(deaf_rival, 2, CN_UNTIDY_TWO_NODE, NULL),
	CN_PLAY(stale_report, 4, CN_UNTIDY_TIE_LOWEST, patient),
	CN_PLAY(thawed_rival, 3, CN_UNTIDY_DOWNSCALE, NULL),
	CN_PLAY(hung_rival, 2, CN_UNTIDY_TWO_NODE, NULL),
	CN_PLAY(rivals_without_multicast, 2, CN_UNTIDY_TWO_NODE, multicast),
	CN_PLAY(early_half, 4, CN_UNTIDY_TIE_LOWEST, patient),
	CN_PLAY(paths_return_apart, 4, CN_UNTIDY_LAST_MAN, NULL),
	CN_PLAY(paths_return_apart, 4, CN_UNTIDY_LAST_MAN, patient),
	CN_PLAY(members_reached_apart, 4, CN_UNTIDY_LAST_MAN, patient),
};

const struct cn_plays cn_plays_of_rivals = {plays, CN_ARRAY_LEN(plays)};
