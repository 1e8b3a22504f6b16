/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which a node goes and returns: after a crash or an outage, without its disk, or as a
 * guest that was saved.
 */
#include "tests/sim/cluster/net.h"
#include "tests/sim/quorum/plays/steps.h"

/** Each node in turn crashes and returns, from at once to just within the patience. */
static void play_restarts(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	for (uint32_t turn = 0; turn < 6; turn++) {
		uint32_t idx = turn % o->n_nodes;
		cn_ns away = CN_MS(1) + (o->patience - 3 * o->interval) * turn / 5;

		u->keepers = all_nodes(u) & ~(1ul << idx);
		cn_untidy_restart(u, idx, away, turn != 3);
		pass(u, away + o->silence + 2 * o->interval);
		expect_quorum(u, all_nodes(u));
	}
}

/** Two daemons crash together, and return apart. */
static void play_two_restarts(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = all_nodes(u) & ~(1u << NODE_1 | 1u << NODE_2);
	cn_untidy_restart(u, NODE_1, o->interval, true);
	cn_untidy_restart(u, NODE_2, o->silence, true);
	pass(u, 3 * o->silence);
	expect_quorum(u, all_nodes(u));
}

/** Node 2 crashes for good, and node 3 returns. The quorum needs it, and it never hears node 2. */
static void play_restart_beside_crash(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = 1u << NODE_1;
	cn_untidy_kill(u, NODE_2, 2 * o->patience);
	cn_untidy_restart(u, NODE_3, o->silence / 2, true);
	pass(u, o->patience + 3 * o->interval);
	expect_quorum(u, 1u << NODE_1 | 1u << NODE_3);
}

/** Node 3 crashes again whenever it is about to rejoin. The others do not wait for their
 * consensus timeout. */
static void play_crashes_before_rejoining(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const uint64_t before = u->votes.voter[NODE_1].ring_seq;

	u->together = u->keepers = 1u << NODE_1 | 1u << NODE_2;
	for (cn_ns until = u->sim->now + o->patience + o->silence / 4; u->sim->now < until;) {
		cn_untidy_kill(u, NODE_3, o->interval);
		pass(u, o->silence / 4);
	}
	if (u->votes.voter[NODE_1].ring_seq == before) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 1 still waits for a ring");
	}
}

/** The others have dropped the last node, which returns now. They take it in no sooner than
 * Corosync could. */
static void expect_slow_return(struct cn_untidy *u)
{
	pass(u, u->sim->opt.silence / 2);
	if (u->votes.voter[NODE_1].members == all_nodes(u)) {
		cn_check_fail(&u->sim->check, "Q11", CN_TRACE_NONE, "a node is taken in too soon");
	}
	expect_ring(u, u->sim->opt.silence);
}

static void play_late_restart(struct cn_untidy *u)
{
	cn_untidy_kill(u, u->sim->opt.n_nodes - 1, u->sim->opt.patience * 5 / 4);
	pass(u, u->sim->opt.patience * 5 / 4);
	expect_slow_return(u);
}

static void play_late_return(struct cn_untidy *u)
{
	isolate(u, u->sim->opt.n_nodes - 1, u->sim->opt.patience * 3 / 2);
	pass(u, u->sim->opt.patience * 3 / 2);
	expect_slow_return(u);
}

/** The new daemon has the votes by itself, and a later ring than the node that runs on. */
static void play_restart_with_quorum(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->votes.conf.wait_for_all = false;
	u->together = u->keepers = 1u << NODE_1;
	cn_untidy_restart(u, NODE_2, o->silence / 2, true);
	pass(u, 2 * o->silence);
	expect_quorum(u, all_nodes(u));
}

/** As before, but by its weight, so that no option warns of a second quorum. */
static void play_restart_with_most_votes(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = all_nodes(u) & ~(1ul << NODE_1);
	cn_untidy_restart(u, NODE_1, o->silence / 2, true);
	pass(u, 2 * o->silence);
	expect_quorum(u, all_nodes(u));
}

static void play_restart_beside_corosync(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cn_untidy_restart(u, NODE_3, o->silence / 4, true);
	pass(u, 2 * o->silence);
	expect_quorum(u, all_nodes(u));
}

static void one_corosync(struct cn_sim_options *o)
{
	patient(o);
	o->silent = 1u << NODE_1;
}

static void two_corosyncs(struct cn_sim_options *o)
{
	patient(o);
	o->silent = 1u << NODE_1 | 1u << NODE_2;
}

/** A clean stop costs no patience. */
static void play_clean_restart(struct cn_untidy *u)
{
	cn_untidy_stop(u, NODE_3, u->sim->opt.interval);
	pass(u, u->sim->opt.interval);
	if (u->votes.voter[NODE_1].members == all_nodes(u)) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 1 still waits for a ring");
	}
	expect_slow_return(u);
}

/** Each node but the first is stopped an interval after the one before it has started again. */
static void play_rolling_restart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = 1u << NODE_1;
	for (uint32_t idx = NODE_2; idx < o->n_nodes; idx++) {
		cn_untidy_stop(u, idx, o->interval);
		pass(u, 2 * o->interval);
		expect_quorum(u, all_nodes(u));
	}
}

/** Node 3 is stopped while node 2 stays alone after a crash. Node 1 waits for node 2's vote. */
static void play_stop_beside_restart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = 1u << NODE_1;
	for (uint32_t turn = 0; turn < 4; turn++) {
		cn_untidy_kill(u, NODE_2, o->interval);
		pass(u, o->interval * (3 + 2 * turn) / 2);
		cn_untidy_stop(u, NODE_3, turn % 2 == 0 ? o->interval : o->silence);
		pass(u, 2 * o->silence);
		expect_quorum(u, all_nodes(u));
	}
}

static void without_knet(struct cn_sim_options *o)
{
	patient(o);
	o->knet = NULL;
	o->starts_at_once = true;
}

/** The last host dies, and node 3 restarts while Totem's timeouts still run for that host. The
 * survivors wait for those timeouts once, and node 3 does not form ring after ring meanwhile. */
static void play_restart_beside_dead_host(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	struct cn_untidy_node *survivor = &u->node[NODE_2];
	struct cn_node *restarted = u->sim->node[NODE_3];

	for (uint32_t turn = 0; turn < 8; turn++) {
		survivor->ringless_for = 0;
		restarted->n_rings = 0;
		isolate(u, NODE_5, 3 * o->patience);
		cn_untidy_kill(u, NODE_5, 3 * o->patience);
		pass(u, o->silence * 2 / 3);
		cn_untidy_stop(u, NODE_3, o->interval + o->consensus * turn / 8);
		pass(u, 2 * o->patience);
		if (survivor->ringless_for > o->consensus * 5 / 4 || restarted->n_rings > 3) {
			cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE,
				"node 2 has no ring for %lu ms, and node 3 has %u rings",
				ms(survivor->ringless_for), restarted->n_rings);
		}
		expect_quorum(u, all_nodes(u) & ~(1ul << NODE_5));
		pass(u, 2 * o->patience);
	}
}

/** As before, but two daemons restart. They have a ring when the survivors' JOINs reach them. */
static void play_restarts_beside_dead_host(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->node[NODE_2].ringless_for = 0;
	isolate(u, NODE_7, 4 * o->patience);
	cn_untidy_kill(u, NODE_7, 4 * o->patience);
	for (uint32_t idx = NODE_3; idx <= NODE_4; idx++) {
		cn_untidy_stop(u, idx, o->interval);
	}
	for (uint32_t i = 0; i < NODE_7; i++) {
		if (i != NODE_3 && i != NODE_4) {
			cut(u, i, NODE_3, o->consensus / 2);
			cut(u, i, NODE_4, o->consensus / 2);
		}
	}
	pass(u, 3 * o->patience);
	if (u->node[NODE_2].ringless_for > o->consensus * 5 / 4) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 2 has no ring for %lu ms",
			ms(u->node[NODE_2].ringless_for));
	}
	expect_quorum(u, all_nodes(u) & ~(1ul << NODE_7));
}

/** Two Corosyncs return as a ring, and only one of them is still held down. The other's JOIN names
 * it, so the rings merge at the first attempt. */
static void play_held_corosync_is_named(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	for (uint32_t i = 0; i < NODE_4; i++) {
		cut(u, i, NODE_4, 2 * o->patience);
		cut(u, i, NODE_5, 2 * o->patience);
	}
	pass(u, 2 * o->patience - 1);
	for (uint32_t i = 0; i < NODE_4; i++) {
		detector(u, i)->node[NODE_5].hold_down.retry_at = CN_NEVER;
	}
	pass(u, o->consensus);
	expect_quorum(u, all_nodes(u));
}

/** Beside Corosync only the pid file shows a crash. A daemon that is back early stays alone, and
 * one that is back just within Totem's timeouts does not. Neither is dropped. */
static void play_restarts_with_stale_pid(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->sim->opt.has_stale_pids = true;
	play_restart_beside_corosync(u);
	u->sim->node[NODE_2]->n_rings = 0;
	cn_untidy_kill(u, NODE_3, o->token + o->consensus - o->silence / 2);
	pass(u, 2 * o->patience);
	if (u->sim->node[NODE_2]->n_rings != 1) {
		cn_check_fail(&u->sim->check, "Q11", CN_TRACE_NONE, "node 3 has been dropped");
	}
}

/** A deaf Corosync has a quorum of its own. No hold-down prolongs that once it hears again. */
static void play_deaf_corosync(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const cn_ns until = u->sim->now + 6 * o->patience;

	cn_untidy_lose(u, NODE_2, NODE_1, 100, 6 * o->patience);
	while (u->sim->now < until && step(u)) {
		if (cn_hold_down_until(detector(u, NODE_2), NODE_1) != 0) {
			cn_check_fail(&u->sim->check, "Q5", CN_TRACE_NONE, "node 1 is held down");
			return;
		}
	}
}

static void corosync_on_4_and_5(struct cn_sim_options *o)
{
	without_knet(o);
	o->silent = 1u << NODE_4 | 1u << NODE_5;
}

static void one_corosync_without_knet(struct cn_sim_options *o)
{
	without_knet(o);
	o->silent = 1u << NODE_1;
}

/** While a new daemon is alone, only dlm waits with its joins. Pacemaker must be back by then. */
static void play_joins_after_restart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_restart(u, NODE_3, o->interval, true);
	pass(u, 3 * o->interval);
	for (uint32_t i = 0; i < 4; i++) {
		if (cn_detector_merge_prospect(detector(u, NODE_3)) != CN_MERGE_LATER) {
			cn_check_fail(&u->sim->check, "Q9", CN_TRACE_NONE,
				"joins wait at the wrong time");
		}
		pass(u, o->silence / 8);
	}
}

/** The tie breaker restarts, and the merge after its link delay is slow. */
static void play_slow_merge_after_restart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = 1u << NODE_1;
	cn_untidy_restart(u, NODE_2, o->silence / 2, true);
	filter_joins(u, NODE_1, true, o->silence * 3 / 2);
	pass(u, 3 * o->silence);
	expect_quorum(u, all_nodes(u));
}

/** Two new daemons have quorum each, and their first heartbeats cross. Each yields once at most. */
static void play_newcomers_cross(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->votes.conf.wait_for_all = false;
	u->losers = all_nodes(u);
	cn_untidy_kill(u, NODE_1, o->interval);
	cn_untidy_kill(u, NODE_2, o->interval);
	cut(u, NODE_1, NODE_2, o->silence);
	pass(u, o->interval * 5 / 2);
	repair(u, NODE_1, NODE_2);
	beat_now(u, NODE_1);
	beat_now(u, NODE_2);
	pass(u, 2 * o->silence);
	for (uint32_t i = 0; i < o->n_nodes; i++) {
		if (detector(u, i)->stats.suspended > 1) {
			cn_check_fail(&u->sim->check, "Q6", CN_TRACE_NONE,
				"node %u gains and loses quorum %lu times", i + 1,
				(unsigned long)detector(u, i)->stats.suspended);
		}
	}
	expect_quorum(u, all_nodes(u));
}

/** A guest is saved until the others have dropped it. Its clock stands still, so it knows of no
 * pause. It rejoins without a ring of its own, also if packets have waited for it. */
static void play_saved_guest(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const cn_ns saved = o->patience * 3 / 2;

	u->keepers = all_nodes(u);
	for (uint32_t idx = 0; idx < o->n_nodes; idx++) {
		struct cn_node *guest = u->sim->node[idx];

		if (guest->clock_offset < saved) { /* a clock cannot be set back that far */
			continue;
		}
		cn_untidy_freeze(u, idx, saved);
		guest->clock_offset -= saved;
		if (idx != NODE_2) {
			isolate(u, idx, saved);
		}
		pass(u, 2 * o->patience);
	}
}

/** A node wakes after it was dropped, beside a busy host. The merged ring takes most of an interval
 * to form, and several to synchronise. The node keeps its quorum and its place, as on Corosync. */
static void merge_slowly(struct cn_untidy *u, uint32_t paused, uint32_t busy)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const struct cn_voter *woken = &u->votes.voter[paused];
	const uint64_t before = woken->forming.seq;

	cn_untidy_freeze(u, paused, o->patience * 3 / 2);
	pass(u, o->patience * 3 / 2);
	cn_untidy_hang(u, busy, o->interval * 3 / 4);
	AWAIT(u, woken->forming.seq != before);
	cn_untidy_hang(u, busy, 3 * o->interval);
	for (uint32_t i = 0; i < 16; i++) {
		pass(u, o->interval / 2);
		expect_quorum(u, all_nodes(u));
	}
}

static void play_slow_merge_after_pause(struct cn_untidy *u)
{
	merge_slowly(u, NODE_1, NODE_2);
}

/** The device has voted for node 1 meanwhile. */
static void play_slow_merge_with_device(struct cn_untidy *u)
{
	merge_slowly(u, NODE_2, NODE_1);
}

/** Node 3 starts, and hears the others, who do not hear it. It has no votes to yield. If it stayed
 * suspended, an operator could not give it quorum by lowering its expected votes. */
static void play_unheard_newcomer(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_lose(u, NODE_3, NODE_1, 100, 3 * o->patience);
	cn_untidy_lose(u, NODE_3, NODE_2, 100, 3 * o->patience);
	cn_untidy_kill(u, NODE_3, o->patience * 3 / 2);
	pass(u, o->patience * 5 / 2);
	if (detector(u, NODE_3)->node[NODE_3].head.suspended) {
		cn_check_fail(
			&u->sim->check, "Q6", CN_TRACE_NONE, "node 3 yields without a quorum");
	}
}

/** Half of the ring pauses until the other half has dropped it, and wakes node by node. Node 3 is
 * the last to hear node 2. All four have quorum soon. */
static void play_half_wakes_apart(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	for (uint32_t turn = 0; turn < 12; turn++) {
		cn_ns first = o->patience + o->interval * (turn % 3 + 1) / 2;
		cn_ns second = first + o->interval * 5 / 3;

		cn_untidy_freeze(u, NODE_1, first);
		cn_untidy_freeze(u, NODE_2, second);
		pass(u, second - 1);
		if (turn >= 6) {
			cn_untidy_freeze(u, NODE_3, o->interval / (turn < 9 ? 32 : 6));
		} else {
			cn_untidy_lose(u, NODE_2, NODE_3, 100, o->interval / (turn < 3 ? 32 : 6));
		}
		pass(u, 4 * o->interval);
		expect_quorum(u, all_nodes(u));
		pass(u, 2 * o->silence);
	}
}

/** The last node returns without its ring id file, so its own ring has a lower number than the one
 * from which it was dropped. A broken path keeps it out for longer than a lease. */
static void return_without_storage(struct cn_untidy *u, cn_ns away)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const uint32_t last = o->n_nodes - 1;

	u->together = u->keepers = all_nodes(u) & ~(1ul << last);
	cn_untidy_kill(u, last, away);
	cn_node_lose_storage(u->sim->node[last]);
	cut(u, NODE_2, last, 5 * u->timeout);
	pass(u, 5 * u->timeout + 2 * o->silence);
	expect_quorum(u, all_nodes(u));
}

static void play_lost_storage(struct cn_untidy *u)
{
	return_without_storage(u, 2 * u->timeout);
}

/** Node 3 returns without its ring id file, and a hold-down keeps it out for longer than a lease.
 * Its new daemon starts before it is dropped. */
static void play_lost_storage_held_down(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = 1u << NODE_1 | 1u << NODE_2;
	for (uint32_t i = 0; i < 4; i++) {
		cn_untidy_kill(u, NODE_3, o->interval);
		pass(u, 3 * o->silence);
	}
	cn_untidy_kill(u, NODE_3, 1);
	cn_node_lose_storage(u->sim->node[NODE_3]);
	pass(u, 5 * o->silence);
	expect_quorum(u, all_nodes(u));
}

/** Coronet replaces Corosync, with an empty state directory, before Totem has dropped the node. */
static void play_reinstalled(struct cn_untidy *u)
{
	cn_node_crash(u->sim->node[NODE_3]);
	u->sim->opt.silent = 0;
	return_without_storage(u, u->sim->opt.interval);
}

static void last_is_corosync(struct cn_sim_options *o)
{
	patient(o);
	o->silent = 1u << NODE_3;
}

static const struct cn_directed plays[] = {
	CN_PLAY(restarts, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(restarts, 2, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(restarts, 4, CN_UNTIDY_WAIT_FOR_ALL, patient),
	CN_PLAY(two_restarts, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(restart_beside_crash, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(crashes_before_rejoining, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(joins_after_restart, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(saved_guest, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(saved_guest, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(late_restart, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(clean_restart, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(late_restart, 2, CN_UNTIDY_TWO_NODE, patient),
	CN_PLAY(late_restart, 2, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(late_return, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(restart_with_quorum, 2, CN_UNTIDY_TWO_NODE, patient),
	CN_PLAY(restart_with_quorum, 2, CN_UNTIDY_TIE_HIGHEST, patient),
	CN_PLAY(restart_beside_corosync, 3, CN_UNTIDY_MAJORITY, one_corosync),
	CN_PLAY(restart_beside_corosync, 3, CN_UNTIDY_MAJORITY, two_corosyncs),
	CN_PLAY(slow_merge_after_restart, 2, CN_UNTIDY_TIE_LIST, patient),
	CN_PLAY(newcomers_cross, 2, CN_UNTIDY_TWO_NODE, patient),
	CN_PLAY(late_return, 2, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(late_return, 4, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(late_return, 2, CN_UNTIDY_TIE_LOWEST, patient),
	CN_PLAY(late_return, 4, CN_UNTIDY_TIE_LOWEST, patient),
	CN_PLAY(late_return, 4, CN_UNTIDY_LAST_MAN, patient),
	CN_PLAY(restart_with_most_votes, 2, CN_UNTIDY_HEAVY_FIRST, patient),
	CN_PLAY(restart_with_most_votes, 3, CN_UNTIDY_HEAVY_FIRST, patient),
	CN_PLAY(slow_merge_after_pause, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(slow_merge_after_pause, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(slow_merge_with_device, 2, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(unheard_newcomer, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(half_wakes_apart, 4, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(lost_storage, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(lost_storage, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(lost_storage_held_down, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(reinstalled, 3, CN_UNTIDY_MAJORITY, last_is_corosync),
	CN_PLAY(restarts, 2, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(rolling_restart, 3, CN_UNTIDY_MAJORITY, without_knet),
	CN_PLAY(stop_beside_restart, 3, CN_UNTIDY_MAJORITY, without_knet),
	CN_PLAY(restarts, 3, CN_UNTIDY_MAJORITY, without_knet),
	CN_PLAY(restarts, 2, CN_UNTIDY_DEVICE, without_knet),
	CN_PLAY(two_restarts, 3, CN_UNTIDY_MAJORITY, without_knet),
	CN_PLAY(restart_beside_crash, 3, CN_UNTIDY_MAJORITY, without_knet),
	CN_PLAY(joins_after_restart, 3, CN_UNTIDY_MAJORITY, without_knet),
	CN_PLAY(restart_with_quorum, 2, CN_UNTIDY_TWO_NODE, without_knet),
	CN_PLAY(restart_with_quorum, 2, CN_UNTIDY_TIE_HIGHEST, without_knet),
	CN_PLAY(restart_with_most_votes, 3, CN_UNTIDY_HEAVY_FIRST, without_knet),
	CN_PLAY(restart_beside_dead_host, 5, CN_UNTIDY_MAJORITY, one_corosync),
	CN_PLAY(restart_beside_dead_host, 5, CN_UNTIDY_MAJORITY, one_corosync_without_knet),
	CN_PLAY(restart_beside_dead_host, 5, CN_UNTIDY_MAJORITY, last_is_corosync),
	CN_PLAY(restarts_beside_dead_host, 7, CN_UNTIDY_MAJORITY, one_corosync_without_knet),
	CN_PLAY(held_corosync_is_named, 5, CN_UNTIDY_MAJORITY, corosync_on_4_and_5),
	CN_PLAY(restarts_with_stale_pid, 3, CN_UNTIDY_MAJORITY, one_corosync_without_knet),
	CN_PLAY(deaf_corosync, 2, CN_UNTIDY_TWO_NODE, one_corosync_without_knet),
	CN_PLAY(restarts_beside_dead_host, 7, CN_UNTIDY_MAJORITY, corosync_on_4_and_5),
};

const struct cn_plays cn_plays_of_restarts = {plays, CN_ARRAY_LEN(plays)};
