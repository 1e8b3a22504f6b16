/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which Totem's own timeouts and its failed list meet the detector.
 */
#include "controlplane/membership/memb_state.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/quorum/plays/steps.h"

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

/** Node 3 gets no frame of node 1 and declares itself failed. The others can do without it. */
static void play_resignation(struct cn_untidy *u)
{
	cn_untidy_lose(u, NODE_1, NODE_3, 100, 2 * u->sim->opt.silence);
	AWAIT(u, state(u, NODE_3) != CN_STATE_OPERATIONAL);
	expect_ring(u, u->sim->opt.silence / 3);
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

/** The quorum needs node 3, whose JOINs are lost, or an outsider with a doubtful path. */
static void play_failed_beside_spare(struct cn_untidy *u)
{
	struct cn_sim *s = u->sim;

	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cut(u, NODE_3, NODE_4, 4 * s->opt.silence + s->opt.consensus);
	pass(u, 2 * s->opt.silence);
	filter_joins(u, NODE_3, false, s->opt.silence + s->opt.consensus);
	end_ring(u, NODE_1, CN_DOWN_TOKEN_LOSS);
	pass(u, s->opt.consensus - s->opt.interval);
	report_loss(u, NODE_4, NODE_1, 40);
}

/** Three nodes die in turn. Node 1 misses each notice, and alone waits for their leases. */
static void play_leases_in_turn(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3 | 1u << NODE_4;
	for (uint32_t i = NODE_5; i <= NODE_7; i++) {
		cut(u, NODE_1, i, 4 * token);
		cn_untidy_kill(u, i, 4 * token);
		pass(u, token * 7 / 8);
	}
}

/** As play_missed_frames(), but the frames are those of a recovery. */
static void play_missed_recovery(struct cn_untidy *u)
{

	play_missed_frames(u);
	pass(u, u->sim->opt.silence / 8);
	end_ring(u, NODE_2, CN_DOWN_TOKEN_LOSS);
}

/** Two neighbours miss the frames of node 5, and their retransmissions too. */
static void play_shared_loss(struct cn_untidy *u)
{
	const struct cn_voter *v = &u->votes.voter[NODE_1];
	cn_ns token = u->sim->opt.silence;
	uint64_t before = v->forming.seq;

	cn_untidy_lose(u, NODE_5, NODE_3, 100, token / 2);
	cn_untidy_lose(u, NODE_5, NODE_4, 100, token / 2);
	end_ring(u, NODE_1, CN_DOWN_TOKEN_LOSS);
	pass(u, token / 2);
	if (v->forming.seq > before + 32) { /* each attempt adds 4 */
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "one ring follows the other");
	}
}

/** Node 1 gets no JOIN of node 2, and later none at all, so it gives up node 2 alone. It dies as
 * soon as its failed list has reached the others. */
static void play_deaf_accuser(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = all_nodes(u) & ~(1u << NODE_1);
	cn_untidy_filter(u, NODE_2, NODE_1, CN_FILTER_JOINS, 2 * o->consensus);
	end_ring(u, NODE_1, CN_DOWN_TOKEN_LOSS);
	pass(u, o->consensus / 2);
	filter_joins(u, NODE_1, true, 2 * o->consensus);
	AWAIT(u, detector(u, NODE_1)->node[NODE_2].hold_down.failed);
	pass(u, o->latency + o->jitter + o->plane_delay);
	cn_untidy_kill(u, NODE_1, 2 * o->consensus);
	pass(u, o->consensus);
	expect_quorum(u, u->keepers);
}

/** Node 4 starts, and none of its JOINs reaches node 1. The members stay together. */
static void play_unheard_joiner(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = all_nodes(u) & ~(1u << NODE_4);
	cn_untidy_stop(u, NODE_4, o->silence);
	cn_untidy_filter(u, NODE_4, NODE_1, CN_FILTER_JOINS, 4 * (o->token + o->consensus));
	pass(u, 4 * (o->token + o->consensus));
}

/** Node 1 is gone. Node 2 gives its commit token up and creates another, and its JOIN in between
 * does not take node 3 out of COMMIT. When a daemon stops, that JOIN can overtake the first token.
 */
static void play_abandoned_commit(struct cn_untidy *u)
{
	static struct cn_join join = {.nodeid = 3, .system_from = 3, .n_proc = 2, .proc = {2, 3}};
	const struct cn_sim_options *o = &u->sim->opt;
	uint8_t bytes[CN_WIRE_JOIN_MAX];
	uint32_t len;

	u->keepers = 1u << NODE_2 | 1u << NODE_3;
	cn_untidy_kill(u, NODE_1, 3 * o->token);
	AWAIT(u, state(u, NODE_2) == CN_STATE_COMMIT);
	cn_untidy_filter(u, NODE_2, NODE_3, CN_FILTER_JOINS, o->interval);
	join.ring_seq = cn_effects_memb(u->sim->node[NODE_2]->effects)->ring_id.seq;
	len = (uint32_t)cn_wire_join_encode(&join, bytes, sizeof bytes);
	bytes[offsetof(struct cn_wire_layout_header, encapsulated)] = CN_MARK_CHOSEN;
	cn_net_forge(u->sim->net, NODE_2, bytes, len);
	cn_net_forge(u->sim->net, NODE_2, bytes, len);
	pass(u, o->token / 2);
	if (u->votes.voter[NODE_2].members != u->keepers) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 2 still waits for a ring");
	}
}

static const struct cn_directed plays[] = {
	CN_PLAY(missed_frames, 4, CN_UNTIDY_MAJORITY, miss_frames_soon),
	CN_PLAY(missed_frames, 4, CN_UNTIDY_DEVICE, miss_frames_soon),
	CN_PLAY(failed_and_cut, 5, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(failed_but_heard, 5, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(resignation, 3, CN_UNTIDY_MAJORITY, miss_frames_soon),
	CN_PLAY(stuck_recovery, 3, CN_UNTIDY_WAIT_FOR_ALL, short_consensus),
	CN_PLAY(late_lease, 3, CN_UNTIDY_MAJORITY, short_consensus),
	CN_PLAY(passing_minority, 4, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(failed_beside_spare, 4, CN_UNTIDY_MAJORITY, long_consensus),
	CN_PLAY(leases_in_turn, 7, CN_UNTIDY_MAJORITY, short_consensus),
	CN_PLAY(missed_recovery, 4, CN_UNTIDY_MAJORITY, miss_frames_soon),
	CN_PLAY(shared_loss, 5, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(deaf_accuser, 4, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(unheard_joiner, 4, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(abandoned_commit, 3, CN_UNTIDY_MAJORITY, NULL),
};

const struct cn_plays cn_plays_of_membership = {plays, CN_ARRAY_LEN(plays)};
