/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which a node from outside the ring joins it, or is needed for its quorum.
 */
#include "tests/sim/quorum/plays/steps.h"

/** Node 3 is left out for its lossy path from node 1, and then waits for all. */
static void make_outsider(struct cn_untidy *u)
{
	lose_in_bursts(u, NODE_1, NODE_3, 6 * u->sim->opt.silence);
}

/** Nodes 1 and 2 both ask for the outsider, which must join the one that it hears well. */
static void play_waiting_outsider(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_2;
	make_outsider(u);
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 3 * u->sim->opt.silence);
}

/** Node 2 blames node 1 and chooses the outsider. The outsider's loss fades while node 1's lease is
 * awaited, and with it the blame; but node 1 is cut off. */
static void play_fading_blame(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_2;
	make_outsider(u);
	cut(u, NODE_1, NODE_2, 3 * u->sim->opt.silence);
}

/** Node 1 is the last to install the ring with node 3, whose path turns doubtful meanwhile. */
static void play_late_installer(struct cn_untidy *u)
{
	const struct cn_sim *s = u->sim;
	cn_ns token = s->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cn_untidy_kill(u, NODE_3, token);
	pass(u, token);
	AWAIT(u, u->votes.voter[NODE_3].vote.now.n == 3 && u->votes.voter[NODE_3].syncing);
	cn_untidy_hang(u, NODE_1, token * 3 / 4);
	cn_untidy_lose(u, NODE_3, NODE_1, 100, token * 2 / 3);
}

/** Node 4 returns with two votes, and is the last to learn that node 1 hears it. */
static void play_heavy_outsider(struct cn_untidy *u)
{
	cn_ns interval = u->sim->opt.interval;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	u->votes.weight[NODE_4] = 2;
	cn_untidy_kill(u, NODE_4, interval);
	cn_untidy_lose(u, NODE_4, NODE_1, 100, 4 * interval);
	pass(u, 4 * interval);
	cn_untidy_lose(u, NODE_1, NODE_4, 100, 3 * interval);
}

/** The quorum needs a node that is held down, and slow to form a ring. */
static void play_needed_spare(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_1;
	hold_node_3_down(u);
	cn_untidy_hang(u, NODE_3, 2 * u->sim->opt.interval);
	cn_untidy_kill(u, NODE_2, u->sim->opt.silence);
}

/** The same with a spare that is ready: the ring does not wait for the last resort. */
static void play_ready_spare(struct cn_untidy *u)
{
	hold_node_3_down(u);
	cn_untidy_kill(u, NODE_2, u->sim->opt.silence);
	expect_ring(u, u->sim->opt.interval / 4);
}

/** The same, but node 2's tokens still vouch for it when its lease ends. */
static void play_tokens_without_lease(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_1;
	hold_node_3_down(u);
	cn_untidy_filter(u, NODE_2, NODE_1, CN_FILTER_HEARTBEATS, 2 * u->sim->opt.silence);
}

/** The ring of nodes 1 to 3 has two outsiders, each without a path to one member. Node 3 turns
 * lossy, and node 1 does not hear that the outsider which should replace it is willing. */
static void play_last_resort(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cut(u, NODE_3, NODE_4, 3 * token);
	cut(u, NODE_2, NODE_5, 3 * token);
	pass(u, token * 5 / 2);
	u->keepers = 1u << NODE_1;
	report_loss(u, NODE_1, NODE_3, 70);
	cn_untidy_lose(u, NODE_4, NODE_1, 100, token / 3);
	report_loss(u, NODE_2, NODE_3, 40);
}

/** Node 4 returns while the ring without it forms, and node 2 installs that ring long before the
 * others. */
static void play_early_return(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	cn_untidy_freeze(u, NODE_4, o->silence + 2 * o->interval);
	AWAIT(u, state(u, NODE_3) == CN_STATE_RECOVERY);
	cn_untidy_hang(u, NODE_1, u->end - u->sim->now + o->interval / 2);
	AWAIT(u, state(u, NODE_2) == CN_STATE_OPERATIONAL);
	cn_untidy_hang(u, NODE_1, 2 * o->interval);
	cn_untidy_hang(u, NODE_3, 2 * o->interval);
}

/** Two nodes that wait for all replace two members at once, so node 2 needs both their reports. */
static void play_two_spares(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_2;
	for (uint32_t i = 0; i < 3; i++) {
		isolate(u, NODE_3, 2 * token);
		isolate(u, NODE_4, 2 * token);
		pass(u, 2 * token);
		filter_joins(u, NODE_3, true, 2 * u->sim->opt.interval); /* so both stay alone */
		pass(u, 2 * u->sim->opt.interval);
		u->votes.first_report = i + 1;
		cn_untidy_kill(u, NODE_1, token);
		cn_untidy_kill(u, NODE_5, token);
		pass(u, u->sim->opt.interval);
		if (!u->votes.voter[NODE_3].quorate || !u->votes.voter[NODE_4].quorate) {
			cn_check_fail(
				&u->sim->check, "Q2", CN_TRACE_NONE, "a spare still waits for all");
		}
		pass(u, 2 * token);
	}
}

/** Node 1 gives up node 2 and turns to an outsider. Then one more heartbeat of node 2 arrives, too
 * early to end the waiver. */
static void play_heard_once_more(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	struct cn_detector *d = detector(u, NODE_1);

	u->keepers = 1u << NODE_1;
	hold_node_3_down(u);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 2 * o->silence);
	AWAIT(u, d->awake_at + o->interval / 4 > d->node[NODE_2].lease.held_until);
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 2 * o->silence);
	AWAIT(u, d->node[NODE_2].lease.waived_at == d->sent_at);
	cn_untidy_hang(u, NODE_3, 2 * o->interval);
	cn_untidy_lose(u, NODE_2, NODE_1, 0, o->interval);
	d->node[NODE_2].loss = (struct cn_loss){0}; /* no blame decides for the outsider */
	beat_now(u, NODE_2);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 2 * o->silence);
}

/** Node 3 hangs, and its heartbeats go on. Before the next ring has formed, node 4's lease ends,
 * some time ahead of its silence. The outsider must replace it. */
static void play_expiry_beside_hung(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;
	cn_ns length = 6 * token + CN_SEC(3);

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cut(u, NODE_4, NODE_5, length);
	pass(u, 2 * token);
	filter_joins(u, NODE_4, false, length);
	cn_untidy_hang(u, NODE_3, length);
	AWAIT(u, state(u, NODE_1) != CN_STATE_OPERATIONAL);
	cn_untidy_lose(u, NODE_1, NODE_4, 100, token);
	cn_untidy_lose(u, NODE_2, NODE_4, 100, token);
	pass(u, token / 3);
	isolate(u, NODE_4, 2 * token);
}

/** Node 1 needs the held outsider some time before node 2 knows that it does too. */
static void play_spare_needed_in_turn(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_1;
	hold_node_3_down(u);
	cn_untidy_lose(u, NODE_1, NODE_4, 100, 3 * u->sim->opt.silence);
	pass(u, 2 * u->sim->opt.interval);
	cut(u, NODE_2, NODE_4, 3 * u->sim->opt.silence);
}

/** Node 3 has installed the ring that admits it, but node 1 has not when node 2 dies. */
static void play_missed_ring(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1;
	cn_untidy_kill(u, NODE_3, o->silence);
	pass(u, o->silence);
	AWAIT(u, u->votes.voter[NODE_3].vote.now.n == 3 && u->votes.voter[NODE_3].syncing);
	cn_untidy_hang(u, NODE_1, 2 * o->interval);
	cn_untidy_kill(u, NODE_2, o->silence);
}

/** last_man_standing has lowered the quorum to two. Node 2 then needs node 3, which has a ring of
 * two without quorum. */
static void play_lowered_offer(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_2;
	cut(u, NODE_3, NODE_4, token * 15 / 2);
	cut(u, NODE_1, NODE_4, 10 * token);
	cut(u, NODE_2, NODE_4, 10 * token);
	pass(u, 6 * token);
	cut(u, NODE_1, NODE_3, 4 * token);
	pass(u, 2 * token);
	cn_untidy_kill(u, NODE_1, 2 * token);
}

/** The outsider lacks a path to node 2, and must replace it. Node 4 has no reason of its own to
 * drop the conditions of admission. */
static void play_disputed_admission(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cut(u, NODE_2, NODE_3, 8 * token);
	pass(u, 4 * token);
	cn_untidy_lose(u, NODE_4, NODE_2, 100, 4 * token);
}

/** Node 2 needs node 3 at the moment when that one withdraws. */
static void play_withdrawn_spare(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_2;
	cut(u, NODE_1, NODE_3, 2 * token);
	AWAIT(u, detector(u, NODE_3)->standing == CN_STANDING_WITHDRAWN);
	cn_untidy_kill(u, NODE_1, token);
}

/** Node 4 has given way to a ring that never forms. It is needed again, but late to agree. */
static void play_recalled_member(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1;
	u->losers = 1u << NODE_4;
	cut(u, NODE_3, NODE_4, 3 * o->silence);
	pass(u, o->silence * 3 / 4);
	cn_untidy_hang(u, NODE_3, o->silence);
	AWAIT(u, !detector(u, NODE_1)->node[NODE_4].head.reports_quorum);
	cn_untidy_lose(u, NODE_2, NODE_4, 100, o->interval);
	cn_untidy_kill(u, NODE_3, o->silence);
}

/** Node 2 blames node 1 and turns to the outsider, which has just been cut off. */
static void play_silent_spare(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	lose_in_bursts(u, NODE_3, NODE_1, 6 * token);
	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	report_loss(u, NODE_3, NODE_1, 70);
	pass(u, u->sim->opt.interval / 8);
	isolate(u, NODE_3, 2 * token);
	report_loss(u, NODE_1, NODE_2, 40);
}

/** Node 3 is outvoted while it is frozen. Node 1 needs it as it wakes, and their ring is slow. */
static void play_outvoted_spare(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1;
	cn_untidy_freeze(u, NODE_3, 2 * o->silence);
	pass(u, 2 * o->silence + o->interval / 8);
	filter_joins(u, NODE_3, false, 2 * o->interval);
	cn_untidy_kill(u, NODE_2, o->silence);
}

/** last_man_standing lowers the quorum to as many votes as the outsiders have. They lack paths to
 * node 3, and must not replace it. */
static void play_lowered_beside_outsiders(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	isolate(u, NODE_4, 2 * token);
	isolate(u, NODE_5, 2 * token);
	cut(u, NODE_3, NODE_4, 7 * token);
	cut(u, NODE_3, NODE_5, 7 * token);
}

/** last_man_standing has lowered the quorum. Three outsiders return, which are a majority by their
 * own rule, so node 1 must join them once it has waited for their paths to node 2. */
static void play_lowered_beside_majority(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_kill(u, NODE_4, 6 * token);
	cn_untidy_kill(u, NODE_5, 6 * token);
	pass(u, 5 * token);
	cn_untidy_kill(u, NODE_3, token);
	for (uint32_t i = NODE_3; i <= NODE_5; i++) {
		cut(u, NODE_2, i, 3 * token);
	}
	pass(u, token);
	expect_ring(u, token);
}

static const struct cn_directed plays[] = {
	CN_PLAY(waiting_outsider, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(fading_blame, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(late_installer, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(heavy_outsider, 4, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(needed_spare, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(ready_spare, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(tokens_without_lease, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(last_resort, 5, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(early_return, 4, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(two_spares, 5, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(heard_once_more, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(expiry_beside_hung, 5, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(spare_needed_in_turn, 4, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(missed_ring, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(lowered_offer, 4, CN_UNTIDY_LAST_MAN, NULL),
	CN_PLAY(disputed_admission, 4, CN_UNTIDY_DEVICE, long_consensus),
	CN_PLAY(withdrawn_spare, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(recalled_member, 4, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(silent_spare, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(outvoted_spare, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(lowered_beside_outsiders, 5, CN_UNTIDY_LAST_MAN, NULL),
	CN_PLAY(lowered_beside_majority, 5, CN_UNTIDY_LAST_MAN, NULL),
};

const struct cn_plays cn_plays_of_outsiders = {plays, CN_ARRAY_LEN(plays)};
