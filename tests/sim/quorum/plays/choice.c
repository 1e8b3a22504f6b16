/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which the nodes see different faults or rules, and must agree on a ring.
 */
#include "tests/sim/cluster/net.h"
#include "tests/sim/quorum/plays/steps.h"

/** Nodes 1 and 2 agree on a ring without node 3, but node 2 dies before it forms. */
static void play_agreed_in_vain(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_3;
	cut(u, NODE_2, NODE_3, 3 * token);
	pass(u, token * 3 / 4);
	cn_untidy_hang(u, NODE_2, token);
	AWAIT(u, state(u, NODE_1) != CN_STATE_OPERATIONAL);
	pass(u, u->sim->opt.interval / 16);
	cn_untidy_kill(u, NODE_2, 3 * token);
}

/** The window of last_man_standing ends only on node 3, as if the others had joined later. They
 * still need the lossy path that it could now do without. */
static void play_lone_window(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	cn_untidy_kill(u, NODE_4, 8 * token);
	pass(u, token / 2);
	u->votes.voter[NODE_1].last_man_at = 0;
	u->votes.voter[NODE_2].last_man_at = 0;
	lose_in_bursts(u, NODE_2, NODE_3, 5 * token);
}

/** Node 4 loses its path to node 1. The others choose a ring without it, which cannot form: node 1
 * has just stopped hearing node 3, and is then cut off. */
static void play_doomed_choice(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_2 | 1u << NODE_3 | 1u << NODE_4;
	cut(u, NODE_1, NODE_4, 4 * token);
	pass(u, token * 7 / 8);
	cn_untidy_lose(u, NODE_3, NODE_1, 100, 3 * token);
	pass(u, token * 3 / 8);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 3 * token);
	pass(u, token / 4);
	cut(u, NODE_1, NODE_2, 3 * token);
	cut(u, NODE_1, NODE_3, 3 * token);
}

/** Node 1's paths are doubtful. One is lossy for a moment, which node 2 does not hear. */
static void play_unseen_loss(struct cn_untidy *u)
{
	cn_ns interval = u->sim->opt.interval;

	u->keepers = 1u << NODE_2 | 1u << NODE_3;
	report_loss(u, NODE_1, NODE_2, 40);
	report_loss(u, NODE_1, NODE_3, 40);
	pass(u, interval / 8);
	cn_untidy_lose(u, NODE_1, NODE_2, 100, interval / 2);
	report_loss(u, NODE_3, NODE_1, 60);
	pass(u, interval / 8);
	report_loss(u, NODE_3, NODE_1, 40);
}

/** All of node 1's paths lose packets, and that to node 3 crosses the threshold first. */
static void play_lossy_node(struct cn_untidy *u)
{
	u->kind = CN_UNTIDY_CULPRIT;
	u->culprit = NODE_1;
	report_loss(u, NODE_1, NODE_2, 40);
	pass(u, u->sim->opt.interval / 8);
	report_loss(u, NODE_1, NODE_3, 70);
}

/** Node 1 can form a half with either end of a broken path, and one end is the tie breaker. The
 * ring does not wait for the other end to withdraw. */
static void play_tie(struct cn_untidy *u)
{
	cn_untidy_kill(u, NODE_3, 3 * u->sim->opt.silence);
	cut(u, NODE_2, NODE_4, 3 * u->sim->opt.silence);
	AWAIT(u, cn_node_set_count(&detector(u, NODE_1)->choice) == 2);
	expect_ring(u, u->sim->opt.interval / 4);
}

/** Node 4 loses its path to node 1, and agrees with two held outsiders on a set without the votes.
 * Node 3 still chooses the silent node 2, and needs node 4 when node 1 dies too. */
static void play_agreed_minority(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_3 | 1u << NODE_4;
	for (uint32_t i = 0; i < 2; i++) {
		isolate(u, NODE_5, token * 3 / 2);
		isolate(u, NODE_6, token * 3 / 2);
		pass(u, 2 * token);
	}
	cn_untidy_lose(u, NODE_4, NODE_1, 100, 3 * token);
	pass(u, token * 5 / 8); /* so node 2 is not yet doubtful when node 4 is given up */
	isolate(u, NODE_2, 3 * token);
	AWAIT(u, detector(u, NODE_4)->node[NODE_5].agreed);
	pass(u, u->sim->opt.interval);
	cn_untidy_kill(u, NODE_1, 2 * token);
}

/** The tie breaker refuses nodes 4 and 5, since a half with nodes 2 and 3 would do. Those four
 * choose a majority instead. Once it has rejoined them, it must not refuse the same paths again. */
static void play_lossy_tie_breaker(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_6, 3 * o->silence);
	pass(u, o->interval);
	cn_untidy_hang(u, NODE_2, o->interval / 2);
	report_loss(u, NODE_4, NODE_5, 90);
	cn_untidy_lose(u, NODE_4, NODE_1, 0, o->interval);
	detector(u, NODE_1)->node[NODE_4].loss.share = CN_LOSS_ONE / 100 * 90;
	report_loss(u, NODE_5, NODE_1, 90);
	pass(u, o->interval / 4);
	u->keepers = 1u << NODE_1;
}

/** Node 1 is blamed, and node 3 does not hear that its lossy path has become merely doubtful. */
static void play_unseen_recovery(struct cn_untidy *u)
{
	cn_ns interval = u->sim->opt.interval;

	u->keepers = 1u << NODE_2 | 1u << NODE_3;
	report_loss(u, NODE_1, NODE_2, 40);
	pass(u, interval / 8);
	cn_untidy_hang(u, NODE_1, interval);
	cn_untidy_hang(u, NODE_2, interval);
	report_loss(u, NODE_3, NODE_1, 60);
	pass(u, interval / 8);
	cn_untidy_lose(u, NODE_1, NODE_3, 100, 2 * interval);
	report_loss(u, NODE_3, NODE_1, 40);
}

/** Node 3 has the leases of a quorum, from two nodes that do not hear each other. */
static void play_divided_backers(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_kill(u, NODE_4, 4 * token);
	cut(u, NODE_1, NODE_2, 4 * token);
}

/** The broken path returns when node 4 has given way, before the ring without it has formed. */
static void play_late_repair(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_lose(u, NODE_2, NODE_4, 100, 2 * token);
	AWAIT(u, !u->votes.voter[NODE_4].quorate);
	cn_untidy_lose(u, NODE_2, NODE_4, 0, 0);
	beat_now(u, NODE_2);
}

/** All nodes wait for node 2. When it returns, node 3 still remembers loss that has ended. */
static void play_remembered_loss(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_3, o->silence / 2);
	cn_untidy_kill(u, NODE_2, o->silence);
	pass(u, o->silence - o->interval / 4);
	detector(u, NODE_3)->node[NODE_1].loss.share = CN_LOSS_ONE / 100 * 90;
	beat_now(u, NODE_3);
}

/** Node 1 dies while node 2 misses the heartbeats of node 4, so those two have their ring before
 * they have agreed on it. Then node 3 returns, and node 2 chooses it alone for a moment. */
static void play_ring_before_agreement(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_5, 2 * o->silence);
	cn_untidy_kill(u, NODE_6, 2 * o->silence);
	cn_untidy_kill(u, NODE_3, o->silence);
	pass(u, o->silence - o->interval / 4);
	u->together = 1u << NODE_2 | 1u << NODE_4;
	cn_untidy_filter(u, NODE_4, NODE_2, CN_FILTER_HEARTBEATS, o->interval / 2);
	cn_untidy_kill(u, NODE_1, o->silence);
	pass(u, 2 * o->interval);
	u->together = 0;
}

/** After a short outage, node 2 first gets a heartbeat from node 1's start, which says that it
 * hears nobody. It has waited in the queue of an address on a second link. Another was reordered
 * just before the outage. */
static void play_late_heartbeat(struct cn_untidy *u)
{
	static struct cn_heartbeat late;
	const uint64_t before = u->votes.voter[NODE_2].ring_seq;
	const cn_ns outage = 3 * u->sim->opt.interval;
	uint8_t bytes[CN_HEARTBEAT_MAX];
	uint32_t len;

	late.head = detector(u, NODE_2)->node[NODE_1].head;
	late.head.seq = 1;
	len = cn_heartbeat_encode(&late, bytes);
	u->together = u->keepers = all_nodes(u);
	isolate(u, NODE_2, outage);
	pass(u, outage / 8);
	cn_net_forge(u->sim->net, NODE_2, bytes, len);
	pass(u, outage - outage / 8);
	cn_net_forge(u->sim->net, NODE_2, bytes, len);
	pass(u, u->sim->opt.silence);
	if (u->votes.voter[NODE_2].ring_seq != before) {
		cn_check_fail(
			&u->sim->check, "Q8", CN_TRACE_NONE, "a late heartbeat ends the ring");
	}
}

static const struct cn_directed plays[] = {
	CN_PLAY(agreed_in_vain, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(lone_window, 4, CN_UNTIDY_LAST_MAN, NULL),
	CN_PLAY(doomed_choice, 4, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(unseen_loss, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(lossy_node, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(tie, 4, CN_UNTIDY_TIE_HIGHEST, NULL),
	CN_PLAY(agreed_minority, 6, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(lossy_tie_breaker, 6, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(unseen_recovery, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(divided_backers, 4, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(late_repair, 4, CN_UNTIDY_MAJORITY, slow_hops),
	CN_PLAY(remembered_loss, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL),
	CN_PLAY(ring_before_agreement, 6, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(late_heartbeat, 3, CN_UNTIDY_MAJORITY, NULL),
};

const struct cn_plays cn_plays_of_choice = {plays, CN_ARRAY_LEN(plays)};
