/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directed plays; see untidy_directed.h. Each begins with a whole ring that has quorum.
 */
#include "tests/sim/quorum/untidy_directed.h"

#include "dataplane/core/core_state.h"
#include "dataplane/detector/detector_state.h"
#include "tests/sim/cluster/node.h"

/** Each play has so many seeds in a row. */
#define SEEDS_A_PLAY 3u

/** Indices of the nodes with these ids. */
enum { NODE_1, NODE_2, NODE_3, NODE_4, NODE_5, NODE_6 };

static void pass(struct cn_untidy *u, cn_ns time)
{
	cn_sim_until(u->sim, u->sim->now + time);
}

static void cut(struct cn_untidy *u, uint32_t a, uint32_t b, cn_ns length)
{
	cn_untidy_lose(u, a, b, 100, length);
	cn_untidy_lose(u, b, a, 100, length);
}

static void isolate(struct cn_untidy *u, uint32_t idx, cn_ns length)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		if (i != idx) {
			cut(u, i, idx, length);
		}
	}
}

static void filter_joins(struct cn_untidy *u, uint32_t idx, bool inbound, cn_ns length)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		if (i != idx) {
			cn_untidy_filter(
				u, inbound ? i : idx, inbound ? idx : i, CN_FILTER_JOINS, length);
		}
	}
}

static struct cn_detector *detector(const struct cn_untidy *u, uint32_t idx)
{
	return u->sim->node[idx]->core->detector;
}

static enum cn_memb_state state(const struct cn_untidy *u, uint32_t idx)
{
	return cn_memb_state(cn_effects_memb(u->sim->node[idx]->effects));
}

/** Runs to the next event of a wait. A play fails if the wait outlasts its faults. */
static bool step(struct cn_untidy *u)
{
	cn_sim_until(u->sim, u->sim->heap.at[0].at);
	if (u->sim->now >= u->end + u->sim->opt.interval ||
		u->sim->n_events >= u->sim->max_events) {
		cn_check_fail(&u->sim->check, "PLAY", CN_TRACE_NONE, "the play waits in vain");
		return false;
	}
	return true;
}

#define AWAIT(u, condition)               \
	while (!(condition) && step(u)) { \
	}

/** Runs until the node has sent its next periodic heartbeat, which is due now. */
static void beat_now(struct cn_untidy *u, uint32_t idx)
{
	struct cn_detector *d = detector(u, idx);
	uint16_t beat = d->node[idx].head.beat;

	d->periodic_at = 0;
	cn_detector_schedule(d, CN_WORK_NONE);
	cn_node_wake(u->sim->node[idx], CN_PLANE_DATA);
	AWAIT(u, d->node[idx].head.beat != beat);
}

/** The receiver of a path has sampled this much loss, and says so. */
static void report_loss(struct cn_untidy *u, uint32_t from, uint32_t to, uint32_t pct)
{
	cn_untidy_lose(u, from, to, 0, u->sim->opt.interval);
	detector(u, to)->node[from].loss.share = CN_LOSS_ONE / 100 * pct;
	beat_now(u, to);
}

/** Q4: node 1 has no cause to wait any longer for its next ring. */
static void expect_ring(struct cn_untidy *u, cn_ns within)
{
	uint64_t before = u->votes.voter[NODE_1].ring_seq;

	pass(u, within);
	if (u->votes.voter[NODE_1].ring_seq == before) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 1 still waits for a ring");
	}
}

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

/** Makes a path lossy. The loss comes in bursts, since random loss could add up to a silence. */
static void lose_in_bursts(struct cn_untidy *u, uint32_t from, uint32_t to, cn_ns length)
{
	const struct cn_sim *s = u->sim;

	for (cn_ns until = s->now + length; s->now < until;) {
		cn_untidy_lose(u, from, to, 100, 3 * s->opt.interval);
		pass(u, 4 * s->opt.interval);
	}
}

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

/** The quorum needs all three nodes that run. Node 3 gets the token but no frame of node 1, for
 * less than a timeout. */
static void play_missed_frames(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	cn_untidy_kill(u, NODE_4, 3 * token);
	pass(u, token / 2);
	cn_untidy_lose(u, NODE_1, NODE_3, 100, token * 2 / 3);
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

	cn_untidy_freeze(u, NODE_3, token * 3 / 4);
	pass(u, 2 * u->sim->opt.interval);
	isolate(u, NODE_3, 3 * token);
}

/** Node 3 is cut off, and then runs only between freezes. */
static void play_repeated_freezes(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	isolate(u, NODE_3, 4 * o->silence);
	for (uint32_t i = 0; i < 10; i++) {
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

/** The network returns before the leases end, but after the last periodic heartbeat in them. */
static void play_short_outage(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	isolate(u, NODE_1, o->silence);
	isolate(u, NODE_2, o->silence);
	AWAIT(u, detector(u, NODE_1)->awake_at + o->interval * 5 / 8 >
			 detector(u, NODE_1)->node[NODE_2].lease.held_until);
	isolate(u, NODE_1, 0);
	isolate(u, NODE_2, 0);
}

/** Node 3 flaps twice, and is then held down for several timeouts. */
static void hold_node_3_down(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	for (uint32_t i = 0; i < 2; i++) {
		isolate(u, NODE_3, token * 3 / 2);
		pass(u, 2 * token);
	}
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

/** Node 5 dies, and node 3's JOINs are lost until just before the consensus timeout. Node 3 has
 * heard the first JOINs, so its own consensus timeout blames nobody. */
static void fail_node_3(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	cn_ns length = 2 * o->consensus + 3 * o->silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_4;
	cn_untidy_kill(u, NODE_5, length);
	filter_joins(u, NODE_3, false, length);
	pass(u, o->silence);
	filter_joins(u, NODE_3, true, length);
	pass(u, o->consensus - o->silence - o->interval);
}

/** A node on the failed list is cut off with a whole lease. */
static void play_failed_and_cut(struct cn_untidy *u)
{
	fail_node_3(u);
	isolate(u, NODE_3, 2 * u->sim->opt.silence);
}

/** A node on the failed list gets heartbeats, and only node 2 installs the ring without it. */
static void play_failed_but_heard(struct cn_untidy *u)
{
	fail_node_3(u);
	AWAIT(u, !detector(u, NODE_2)->node[NODE_3].member);
	cn_untidy_hang(u, NODE_1, u->sim->opt.interval);
	cn_untidy_hang(u, NODE_4, u->sim->opt.interval);
	expect_ring(u, u->sim->opt.silence / 3);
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

/** Node 3 gets no frame of node 1 and declares itself failed. The others can do without it. */
static void play_resignation(struct cn_untidy *u)
{
	cn_untidy_lose(u, NODE_1, NODE_3, 100, 2 * u->sim->opt.silence);
	AWAIT(u, state(u, NODE_3) != CN_STATE_OPERATIONAL);
	expect_ring(u, u->sim->opt.silence / 3);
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

/** Nodes 1 and 2 take node 3 back while the recovery of their ring of two is stuck. */
static void play_stuck_recovery(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cn_untidy_kill(u, NODE_3, u->sim->opt.interval);
	cn_untidy_filter(u, NODE_2, NODE_1, CN_FILTER_TOKENS, 3 * token);
	expect_ring(u, token * 6 / 5);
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

/** Node 2 is late to decide against node 3, whose lease then outlasts node 1's consensus timeout.
 */
static void play_late_lease(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cut(u, NODE_1, NODE_3, 4 * token);
	AWAIT(u, !cn_detector_says(detector(u, NODE_1), NODE_1, NODE_3, CN_PATH_CHOSEN));
	cn_untidy_filter(u, NODE_1, NODE_2, CN_FILTER_HEARTBEATS, token / 4);
	pass(u, token / 4);
	cut(u, NODE_2, NODE_3, 3 * token);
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

/** Node 3 restarts, and is chosen before it has a ring. */
static void play_slow_start(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	cn_untidy_kill(u, NODE_3, s->opt.silence);
	pass(u, s->opt.silence + s->opt.plane_delay + 1);
	s->node[NODE_3]->hung_until = s->now + CN_MS(5);
}

/** No JOIN passes to or from node 3, whose consensus timeout comes first. Its ring of one ends
 * before votequorum has seen it. */
static void play_passing_minority(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_4, 2 * o->consensus);
	filter_joins(u, NODE_3, true, 2 * o->consensus);
	filter_joins(u, NODE_3, false, 2 * o->consensus);
	cn_untidy_hang(u, NODE_1, o->silence / 2);
	cn_untidy_hang(u, NODE_2, o->silence / 2);
	AWAIT(u, !detector(u, NODE_3)->node[NODE_1].member);
	pass(u, o->interval * 3 / 2);
	if (u->votes.voter[NODE_3].quorate) {
		cn_check_fail(&u->sim->check, "Q1", CN_TRACE_NONE, "node 3 has quorum by itself");
	}
}

/** Node 3 has just refused node 2 as lossy when it is cut off, and still counts that lease. Node 2
 * fails to receive, goes alone, and joins node 1. */
static void play_grantor_goes_alone(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	cut(u, NODE_1, NODE_3, 3 * s->opt.silence);
	pass(u, s->opt.silence / 3);
	report_loss(u, NODE_2, NODE_3, 100);
	cut(u, NODE_2, NODE_3, 2 * s->opt.silence);
	AWAIT(u, !cn_detector_says(detector(u, NODE_2), NODE_3, NODE_2, CN_PATH_ACCEPTED));
	cn_totem_order_down(s->node[NODE_2]->core->totem, CN_DOWN_FAIL_RECV);
	cn_node_wake(s->node[NODE_2], CN_PLANE_DATA);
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

/** Two nodes that wait for all replace two members at once, so node 2 needs both their reports. */
static void play_two_spares(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_2;
	for (uint32_t i = 0; i < 3; i++) { /* the order of the reports differs from ring to ring */
		isolate(u, NODE_3, 2 * token);
		isolate(u, NODE_4, 2 * token);
		pass(u, 2 * token + 2 * u->sim->opt.interval);
		cn_untidy_kill(u, NODE_1, token);
		cn_untidy_kill(u, NODE_5, token);
		pass(u, 2 * token);
	}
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
	pass(u, token / 2);
	isolate(u, NODE_2, 3 * token);
	AWAIT(u, detector(u, NODE_4)->node[NODE_5].agreed);
	pass(u, u->sim->opt.interval);
	cn_untidy_kill(u, NODE_1, 2 * token);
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

/** The quorum needs node 3, whose JOINs are lost, or an outsider with a doubtful path. */
static void play_failed_beside_spare(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cut(u, NODE_3, NODE_4, 4 * s->opt.silence + s->opt.consensus);
	pass(u, 2 * s->opt.silence);
	filter_joins(u, NODE_3, false, s->opt.silence + s->opt.consensus);
	cn_totem_order_down(s->node[NODE_1]->core->totem, CN_DOWN_TOKEN_LOSS);
	cn_node_wake(s->node[NODE_1], CN_PLANE_DATA);
	pass(u, s->opt.consensus - s->opt.interval);
	report_loss(u, NODE_4, NODE_1, 40);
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

/** Node 1 needs the held outsider some time before node 2 knows that it does too. */
static void play_spare_needed_in_turn(struct cn_untidy *u)
{
	u->keepers = 1u << NODE_1;
	hold_node_3_down(u);
	cn_untidy_lose(u, NODE_1, NODE_4, 100, 3 * u->sim->opt.silence);
	pass(u, 2 * u->sim->opt.interval);
	cut(u, NODE_2, NODE_4, 3 * u->sim->opt.silence);
}

static void long_consensus(struct cn_sim_options *o)
{
	o->consensus = 3 * o->silence;
}

/** As where the file sets `consensus`, which is then part of the silence. */
static void short_consensus(struct cn_sim_options *o)
{
	o->consensus = o->silence / 2;
	o->token = 3 * o->silence;
}

static void miss_frames_soon(struct cn_sim_options *o)
{
	o->fail_recv = 100;
	o->load_period = o->silence / 32;
	o->load_budget = 1000;
}

static const struct cn_directed plays[] = {
	{play_outvoted, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_agreed_in_vain, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL},
	{play_waiting_outsider, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL},
	{play_missed_frames, 4, CN_UNTIDY_MAJORITY, miss_frames_soon},
	{play_fading_blame, 3, CN_UNTIDY_WAIT_FOR_ALL, NULL},
	{play_outvoted_by_outsider, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_late_installer, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_lone_window, 4, CN_UNTIDY_LAST_MAN, NULL},
	{play_doomed_choice, 4, CN_UNTIDY_MAJORITY, NULL},
	{play_crossed_waiver, 2, CN_UNTIDY_TIE_LOWEST, NULL},
	{play_heavy_outsider, 4, CN_UNTIDY_MAJORITY, NULL},
	{play_cut_in_steps, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_unheard, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_queued_renewal, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_repeated_freezes, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_all_frozen, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_short_outage, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_needed_spare, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_tokens_without_lease, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_failed_and_cut, 5, CN_UNTIDY_MAJORITY, long_consensus},
	{play_failed_but_heard, 5, CN_UNTIDY_MAJORITY, long_consensus},
	{play_last_resort, 5, CN_UNTIDY_MAJORITY, NULL},
	{play_resignation, 3, CN_UNTIDY_MAJORITY, miss_frames_soon},
	{play_restarted_grantors, 3, CN_UNTIDY_MAJORITY, long_consensus},
	{play_stuck_recovery, 3, CN_UNTIDY_WAIT_FOR_ALL, short_consensus},
	{play_early_return, 4, CN_UNTIDY_MAJORITY, NULL},
	{play_late_lease, 3, CN_UNTIDY_MAJORITY, short_consensus},
	{play_lossy_node, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_slow_start, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_missed_frames, 4, CN_UNTIDY_DEVICE, miss_frames_soon},
	{play_passing_minority, 4, CN_UNTIDY_MAJORITY, long_consensus},
	{play_grantor_goes_alone, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_ready_spare, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_unseen_loss, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_tie, 4, CN_UNTIDY_TIE_HIGHEST, NULL},
	{play_two_spares, 5, CN_UNTIDY_WAIT_FOR_ALL, NULL},
	{play_agreed_minority, 6, CN_UNTIDY_TIE_LOWEST, NULL},
	{play_heard_once_more, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_failed_beside_spare, 4, CN_UNTIDY_MAJORITY, long_consensus},
	{play_lossy_tie_breaker, 6, CN_UNTIDY_TIE_LOWEST, NULL},
	{play_briefly_alone, 3, CN_UNTIDY_MAJORITY, long_consensus},
	{play_late_holder, 3, CN_UNTIDY_MAJORITY, long_consensus},
	{play_expiry_beside_hung, 5, CN_UNTIDY_MAJORITY, long_consensus},
	{play_unseen_recovery, 3, CN_UNTIDY_MAJORITY, NULL},
	{play_spare_needed_in_turn, 4, CN_UNTIDY_WAIT_FOR_ALL, NULL},
};

uint64_t cn_directed_seeds(void)
{
	return SEEDS_A_PLAY * CN_ARRAY_LEN(plays);
}

const struct cn_directed *cn_directed_of(uint64_t seed)
{
	return seed - 1 < cn_directed_seeds() ? &plays[(seed - 1) / SEEDS_A_PLAY] : NULL;
}
