/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which a lease must end in time, or last.
 */
#include "tests/sim/quorum/plays/steps.h"

/** Node 3 is outvoted while it is frozen. When it wakes, node 1 has lost that quorum, and is slow
 * to form a ring. Its heartbeats must not back node 3's old quorum. */
static void play_outvoted(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_freeze(u, NODE_3, 3 * token);
	pass(u, 2 * token);
	cn_untidy_kill(u, NODE_2, 3 * token);
	pass(u, token - u->sim->opt.interval);
	cn_untidy_hang(u, NODE_1, token * 3 / 4);
}

/** The same, but node 1 was no member of node 3's ring. */
static void play_outvoted_by_outsider(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cut(u, NODE_1, NODE_2, 3 * token);
	cut(u, NODE_1, NODE_3, 3 * token);
	pass(u, token * 11 / 4);
	play_outvoted(u);
}

/** Node 2 gives up the tie breaker, whose only heartbeat to get through crosses that news. */
static void play_crossed_waiver(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	cn_untidy_lose(u, NODE_1, NODE_2, 100, 3 * s->opt.silence);
	pass(u, s->opt.silence - 2 * s->opt.interval);
	AWAIT(u, !cn_detector_says(detector(u, NODE_2), NODE_2, NODE_1, CN_PATH_CHOSEN));
	cn_untidy_lose(u, NODE_1, NODE_2, 0, s->opt.interval);
	beat_now(u, NODE_1);
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 2 * s->opt.silence);
	cn_untidy_freeze(u, NODE_2, cn_rng_below(&u->rng, s->opt.interval / 3));
}

/** Node 3 loses its second path just before it would give up the first. */
static void play_cut_in_steps(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cut(u, NODE_1, NODE_3, 3 * token);
	pass(u, token * 3 / 4);
	cut(u, NODE_2, NODE_3, 2 * token);
}

/** Node 3 goes unheard, but hears the others until just before they give it up. */
static void play_unheard(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_lose(u, NODE_3, NODE_1, 100, token);
	cn_untidy_lose(u, NODE_3, NODE_2, 100, token);
	pass(u, token * 3 / 4);
	isolate(u, NODE_3, 2 * token);
}

/** Node 3 is cut off while it is frozen, with renewals in its receive queue. */
static void play_queued_renewal(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->node[NODE_3].thawed_alone = true;
	cn_untidy_freeze(u, NODE_3, token * 3 / 4);
	pass(u, 2 * u->sim->opt.interval);
	isolate(u, NODE_3, 3 * token);
}

/** Node 3 is cut off, and then runs only between freezes. */
static void play_repeated_freezes(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->node[NODE_3].thawed_alone = true;
	isolate(u, NODE_3, 16 * o->silence);
	for (uint32_t i = 0; i < 40; i++) {
		cn_untidy_freeze(u, NODE_3, o->silence / 3);
		pass(u, o->silence / 3 + o->interval / 3);
	}
}

/** All nodes are frozen for longer than their leases, like guests of one host. */
static void play_all_frozen(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	for (uint32_t i = NODE_1; i <= NODE_3; i++) {
		cn_untidy_freeze(u, i, u->sim->opt.silence);
	}
}

/** The network returns before the leases end, but after the last periodic heartbeat in them. Only
 * that heartbeat ends a silence of multicast, so there the network returns before it. */
static void play_short_outage(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	isolate(u, NODE_1, o->silence);
	isolate(u, NODE_2, o->silence);
	AWAIT(u, detector(u, NODE_1)->awake_at + o->interval * (o->unicast ? 5 : 9) / 8 >
			 detector(u, NODE_1)->node[NODE_2].lease.held_until);
	isolate(u, NODE_1, 0);
	isolate(u, NODE_2, 0);
}

/** Nodes 1 and 2 restart unnoticed and get quorum. They want node 3 back, but no JOIN passes. */
static void play_restarted_grantors(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	for (uint32_t i = NODE_1; i <= NODE_2; i++) {
		cn_untidy_lose(u, NODE_3, i, 100, 3 * o->interval);
		cn_untidy_lose(u, i, NODE_3, 100, 6 * o->interval);
		cn_untidy_filter(u, i, NODE_3, CN_FILTER_JOINS, 3 * o->silence);
		cn_untidy_filter(u, NODE_3, i, CN_FILTER_JOINS, 3 * o->silence);
		cn_untidy_kill(u, i, o->interval);
	}
}

/** Node 3 restarts, and is chosen before it has a ring. */
static void play_slow_start(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	cn_untidy_kill(u, NODE_3, s->opt.silence);
	pass(u, s->opt.silence + s->opt.plane_delay + 1);
	s->node[NODE_3]->hung_until = s->now + CN_MS(5);
}

/** Node 3 has just refused node 2 as lossy when it is cut off, and still counts that lease. Node 2
 * fails to receive, goes alone, and joins node 1. */
static void play_grantor_goes_alone(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	u->losers = 1u << NODE_2;
	cut(u, NODE_1, NODE_3, 3 * s->opt.silence);
	pass(u, s->opt.silence / 3);
	report_loss(u, NODE_2, NODE_3, 100);
	cut(u, NODE_2, NODE_3, 2 * s->opt.silence);
	AWAIT(u, !cn_detector_says(detector(u, NODE_2), NODE_3, NODE_2, CN_PATH_ACCEPTED));
	end_ring(u, NODE_2, CN_DOWN_FAIL_RECV);
}

/** Node 2 has no quorum yet in the ring that it has joined. It turns from node 1, which does not
 * hear that, to node 3, and proposes only itself in between. */
static void play_briefly_alone(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_kill(u, NODE_2, token);
	pass(u, token);
	AWAIT(u, detector(u, NODE_1)->node[NODE_2].member);
	cn_untidy_lose(u, NODE_3, NODE_1, 100, 3 * token);
	pass(u, token * 3 / 4);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 2 * token);
	AWAIT(u, !detector(u, NODE_2)->node[NODE_3].chosen);
	pass(u, u->sim->opt.interval);
	cn_untidy_hang(u, NODE_2, u->sim->opt.interval / 4);
	report_loss(u, NODE_2, NODE_1, 70);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 2 * token);
}

/** The outsider has proposed a ring with node 1, which is slow to form. Meanwhile node 3 begins to
 * count the outsider's lease, and then hears no more. */
static void play_late_holder(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	isolate(u, NODE_2, 2 * token);
	pass(u, token * 3 / 2);
	cn_untidy_lose(u, NODE_3, NODE_1, 100, 4 * token);
	pass(u, token * 3 / 4);
	cn_untidy_lose(u, NODE_1, NODE_3, 100, 3 * token);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, token * 3 / 4);
	pass(u, token * 5 / 8);
	cn_untidy_lose(u, NODE_2, NODE_3, 100, 2 * token);
}

/** Node 2 is outvoted while it is frozen. It then installs a ring with node 1, which does not. */
static void play_stalled_merge(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;
	uint64_t before = u->votes.voter[NODE_2].forming.seq;

	cn_untidy_freeze(u, NODE_2, token * 3 / 2);
	AWAIT(u, u->votes.voter[NODE_2].forming.seq != before);
	cn_untidy_hang(u, NODE_1, token / 2);
}

/** The outsider turns to node 1, and the last that node 2 hears of it is that it is undecided. Only
 * later does node 2 need it too. */
static void play_late_claim(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	hold_node_3_down(u);
	cn_untidy_lose(u, NODE_2, NODE_1, 100, 3 * token);
	pass(u, token / 2);
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 3 * token);
	AWAIT(u, !cn_detector_has_decided(detector(u, NODE_2), NODE_3));
	cut(u, NODE_2, NODE_3, 2 * token);
}

/** The tie breaker, node 2, turns to the outsider, which does not hear that. The outsider renews
 * its lease once more, and then joins the others. */
static void play_lost_claim(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const struct cn_detector *d = detector(u, NODE_2);

	hold_node_3_down(u);
	cut(u, NODE_1, NODE_2, 4 * o->silence);
	pass(u, o->silence / 3);
	cut(u, NODE_2, NODE_4, 4 * o->silence);
	pass(u, o->silence / 2);
	cn_untidy_lose(u, NODE_4, NODE_3, 100, o->silence);
	AWAIT(u, d->awake_at + o->interval / 4 > d->node[NODE_4].lease.held_until);
	cn_untidy_lose(u, NODE_2, NODE_3, 100, 2 * o->silence);
	AWAIT(u, d->node[NODE_3].lease.hold == CN_HOLD_COUNTED ||
			 d->standing == CN_STANDING_WITHDRAWN);
	cn_untidy_lose(u, NODE_3, NODE_2, 100, 2 * o->silence);
	cn_untidy_lose(u, NODE_4, NODE_3, 0, 0);
}

/** Nodes 1 and 2 withdraw at the same time. Each needs one ring alone, and one to merge. */
static void play_both_withdraw(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const struct cn_voter *v = &u->votes.voter[NODE_1];

	cn_untidy_filter(u, NODE_1, NODE_2, CN_FILTER_TOKENS, o->interval / 2);
	cn_untidy_kill(u, NODE_3, o->silence);
	cn_untidy_kill(u, NODE_4, o->silence);
	for (uint32_t i = 0; i < 2; i++) {
		uint64_t before = v->ring_seq;

		AWAIT(u, v->ring_seq != before);
	}
	if (v->members != (1u << NODE_1 | 1u << NODE_2)) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 1 is alone once more");
	}
}

/** As play_outvoted(), but only the node that dies has counted the votes of the ring of two. */
static void play_outvoted_unawares(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const struct cn_voter *v = u->votes.voter;
	cn_ns wakes_at = u->sim->now + 4 * o->silence;
	uint32_t counted;
	uint32_t other;

	cn_untidy_freeze(u, NODE_3, 4 * o->silence);
	AWAIT(u, v[NODE_1].ring_seq != v[NODE_2].ring_seq);
	counted = v[NODE_1].ring_seq > v[NODE_2].ring_seq ? NODE_1 : NODE_2;
	other = NODE_1 + NODE_2 - counted;
	cn_untidy_freeze(u, other, o->silence * 5 / 4); /* which empties its receive queue */
	cn_untidy_kill(u, counted, 5 * o->silence);
	pass(u, wakes_at - o->interval - u->sim->now);
	cn_untidy_hang(u, other, o->silence * 3 / 4);
}

/** Nodes 1 and 2 have got the device's vote while node 4 was frozen. It wakes without a path to
 * node 1. Node 3 backs it, and those two would have quorum if the device voted for them. */
static void play_outvoted_by_device(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cut(u, NODE_1, NODE_3, 5 * o->patience);
	cut(u, NODE_2, NODE_3, 5 * o->patience);
	cut(u, NODE_1, NODE_4, 5 * o->patience);
	cn_untidy_freeze(u, NODE_4, 3 * o->patience);
	pass(u, 3 * o->patience + 3 * o->interval);
	expect_quorum(u, u->keepers);
}

static const struct cn_directed plays[] = {
	CN_PLAY(outvoted, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(outvoted_by_outsider, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(crossed_waiver, 2, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(cut_in_steps, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(unheard, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(queued_renewal, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(repeated_freezes, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(all_frozen, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(short_outage, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(restarted_grantors, 3, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(slow_start, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(grantor_goes_alone, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(briefly_alone, 3, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(late_holder, 3, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(stalled_merge, 2, CN_UNTIDY_TIE_LOWEST, NULL),
	CN_PLAY(late_claim, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(lost_claim, 4, CN_UNTIDY_TIE_LIST, NULL),
	CN_PLAY(both_withdraw, 4, CN_UNTIDY_MAJORITY, slow_hops),
	CN_PLAY(outvoted_unawares, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(outvoted_by_device, 4, CN_UNTIDY_DEVICE, patient),
};

const struct cn_plays cn_plays_of_leases = {plays, CN_ARRAY_LEN(plays)};
