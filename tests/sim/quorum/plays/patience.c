/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays with Corosync's patience, on all nodes or on some.
 */
#include "dataplane/totem/instance.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/quorum/plays/steps.h"

static void patient_but_node_3(struct cn_sim_options *o)
{
	o->patience = 8 * o->silence;
	o->impatient = 1u << NODE_3;
}

static void patient_and_busy(struct cn_sim_options *o)
{
	patient(o);
	o->load_period = o->silence / 32;
	o->load_budget = 2000;
}

static void patient_and_soon_missing(struct cn_sim_options *o)
{
	patient(o);
	miss_frames_soon(o);
}

static void soon_missing_without_knet(struct cn_sim_options *o)
{
	patient_and_soon_missing(o);
	o->knet = NULL;
}

static void short_on_node_3(struct cn_sim_options *o)
{
	patient(o);
	o->impatient = 1u << NODE_3;
}

static void fail_switch(struct cn_untidy *u, cn_ns length)
{
	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		isolate(u, i, length);
	}
}

/** One node pauses for longer than totem.token, as for a snapshot. */
static void play_snapshot(struct cn_untidy *u)
{
	u->together = u->keepers = all_nodes(u);
	cn_untidy_freeze(u, NODE_3, u->sim->opt.silence * 5 / 3);
}

/** All nodes pause for longer than their patience, and wake one by one. */
static void play_staggered_thaw(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = all_nodes(u);
	for (uint32_t i = NODE_1; i <= NODE_3; i++) {
		cn_untidy_freeze(u, i, 2 * o->patience + i * o->silence / 3);
	}
}

/** The switch fails again and again, and no client is told. */
static void play_switch_outages(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_kill(u, NODE_4, 21 * token);
	pass(u, token / 2);
	u->together = u->keepers = 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3;
	for (uint32_t i = 0; i < 7; i++) {
		fail_switch(u, 2 * token);
		pass(u, token * 11 / 4);
	}
}

/** Node 3's port fails again and again, mostly for longer than it works. */
static void flap(struct cn_untidy *u, cn_ns down, cn_ns up)
{
	u->together = u->keepers = all_nodes(u);
	for (cn_ns until = u->sim->now + 10 * u->sim->opt.patience; u->sim->now < until;) {
		isolate(u, NODE_3, down);
		pass(u, down + up);
	}
}

static void play_long_flaps(struct cn_untidy *u)
{
	flap(u, u->sim->opt.silence * 3 / 2, u->sim->opt.silence / 2);
}

static void play_short_flaps(struct cn_untidy *u)
{
	flap(u, 8 * u->sim->opt.interval, 4 * u->sim->opt.interval);
}

/** Node 3 loses node 1, and the others just before they would leave it out. */
static void play_patient_steps(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cut(u, NODE_1, NODE_3, 4 * o->patience);
	pass(u, o->patience - 3 * o->interval);
	isolate(u, NODE_3, 3 * o->patience);
}

/** Node 3 is cut off. The others restart, and so have quorum long before its patience ends. */
static void play_outvoted_early(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	isolate(u, NODE_3, 2 * o->patience);
	cn_untidy_kill(u, NODE_1, o->interval);
	cn_untidy_kill(u, NODE_2, o->interval);
}

/** Node 1 goes unheard just after node 3 has joined again, and must not keep its long leases. */
static void play_patience_falls(struct cn_untidy *u)
{
	cn_ns token = u->sim->opt.silence;

	cn_untidy_kill(u, NODE_3, token);
	pass(u, token);
	u->end += token;
	AWAIT(u, u->votes.voter[NODE_1].members == all_nodes(u));
	cn_untidy_lose(u, NODE_1, NODE_2, 100, token);
	cn_untidy_lose(u, NODE_1, NODE_3, 100, token);
	pass(u, token * 3 / 4);
	isolate(u, NODE_1, 2 * token);
}

/** Node 1 has chosen the returning node 3, and is cut off before it hears that node 2 has too. So
 * only node 2 proposes node 3, and takes its patience. */
static void play_impatient_successor(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_3, o->silence);
	pass(u, o->silence);
	u->end += o->silence;
	AWAIT(u, cn_detector_says(detector(u, NODE_1), NODE_2, NODE_3, CN_PATH_ACCEPTED));
	cn_untidy_lose(u, NODE_2, NODE_1, 100, o->silence);
	pass(u, 2 * o->interval);
	isolate(u, NODE_1, 2 * o->patience);
}

/** The ring with node 3 is installed by one of the others only, and that one's patience falls. */
static void play_patience_falls_apart(struct cn_untidy *u)
{
	const struct cn_detector *d[] = {detector(u, NODE_1), detector(u, NODE_2)};
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_3, o->silence);
	pass(u, o->silence);
	u->end += o->silence;
	AWAIT(u, d[NODE_1]->node[NODE_3].member || d[NODE_2]->node[NODE_3].member);
	isolate(u, d[NODE_1]->node[NODE_3].member ? NODE_2 : NODE_1, 2 * o->patience);
}

/** Node 3 loses nearly all packets. That must count as loss, and not as a series of outages. */
static void play_nearly_cut_off(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	for (uint32_t i = NODE_1; i <= NODE_2; i++) {
		cn_untidy_lose(u, NODE_3, i, 92, 3 * o->patience);
	}
	pass(u, 2 * o->patience);
	if (u->votes.voter[NODE_1].members == all_nodes(u)) {
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 3 is not left out");
	}
}

/** Node 3 is unplugged, and hears the others' quorum while they hold it down. */
static void play_replugged(struct cn_untidy *u)
{
	isolate(u, NODE_3, u->sim->opt.patience * 3 / 2);
	pass(u, u->sim->opt.patience * 3 / 2);
	u->sole_quorum = true;
}

/** Nodes pause until the others have dropped them, wake one by one, and rejoin without a ring of
 * their own. So they do a second time. */
static void play_long_pauses(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->keepers = all_nodes(u);
	for (uint32_t turn = 0; turn < 2; turn++) {
		for (uint32_t i = 0; i < o->n_nodes / 2; i++) {
			cn_untidy_freeze(u, i, o->patience * 3 / 2 + i * 2 * o->interval);
		}
		pass(u, 2 * o->patience);
	}
}

/** Node 1 installs the ring with the woken node 3 late, and must not hold that one down again. */
static void play_woken_before_late_member(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const struct cn_ring_id *ring = &detector(u, NODE_3)->node[NODE_3].head.ring;
	const uint64_t before = ring->seq;

	u->together = u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cn_untidy_freeze(u, NODE_3, o->patience * 3 / 2);
	AWAIT(u, ring->seq != before);
	cn_untidy_hang(u, NODE_1, o->interval / 3);
}

/** Node 3 wakes after it was dropped, and cannot rejoin. It must not wait for that. */
static void play_woken_half_cut(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_freeze(u, NODE_3, o->patience * 3 / 2);
	cut(u, NODE_1, NODE_3, 3 * o->patience);
	pass(u, o->patience * 3 / 2 + o->interval * 3 / 2);
	expect_quorum(u, 1u << NODE_1 | 1u << NODE_2);
}

/** Node 3 is cut off, and often waits for a CPU. It gives its quorum up in time all the same. */
static void play_cut_off_and_stalling(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	isolate(u, NODE_3, 2 * o->patience);
	for (uint32_t i = 0; i < 4; i++) {
		cn_untidy_freeze(u, NODE_3, o->patience / 8);
		pass(u, o->patience / 4);
	}
	pass(u, 2 * o->interval);
	expect_quorum(u, 1u << NODE_1 | 1u << NODE_2);
}

/** Node 3 is down, and the daemon of node 2 crashes twice. Only the second time it stays away. */
static void play_needed_node_crashes(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_3, 4 * o->patience);
	pass(u, o->silence);
	u->keepers = 1u << NODE_1;
	cn_untidy_kill(u, NODE_2, o->patience / 2);
	pass(u, o->patience);
	u->keepers = 0;
	cn_untidy_kill(u, NODE_2, 2 * o->patience);
	pass(u, o->patience + o->interval * 3 / 2);
	expect_quorum(u, 0);
	if (detector(u, NODE_1)->node[NODE_2].end != CN_END_DIED) {
		cn_check_fail(
			&u->sim->check, "Q4", CN_TRACE_NONE, "the crash passes for a silence");
	}
}

/** Node 2 crashes while node 3 is down, and node 3 then brings the votes. */
static void play_crashed_node_replaced(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cn_untidy_kill(u, NODE_3, 2 * o->silence);
	pass(u, o->silence * 3 / 2);
	u->keepers = 1u << NODE_1;
	cn_untidy_kill(u, NODE_2, 2 * o->patience);
	expect_ring(u, o->patience + 2 * o->interval);
}

/** Node 3 crashes while nodes 4 and 5 are apart. Only node 1 reaches one of those. */
static void play_crash_beside_outsider(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	for (uint32_t i = NODE_1; i <= NODE_3; i++) {
		cut(u, i, NODE_4, (i == NODE_1 ? 2 : 4) * o->patience);
		cut(u, i, NODE_5, 4 * o->patience);
	}
	pass(u, o->patience * 5 / 2);
	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	cn_untidy_kill(u, NODE_3, o->patience / 4);
	pass(u, o->patience);
	expect_quorum(u, 1u << NODE_1 | 1u << NODE_2 | 1u << NODE_3);
}

/** An outage ends just within the patience, but two of node 3's paths return a second later. */
static void play_late_paths(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = all_nodes(u);
	fail_switch(u, o->patience - 3 * o->interval);
	cut(u, NODE_3, NODE_4, o->patience + o->interval / 3);
	cut(u, NODE_3, NODE_5, o->patience + o->interval / 3);
}

/** After an outage, the path from node 3's successor returns last, as when that host has to wait
 * for its next ARP request. Node 3 gets the token meanwhile, but not the frames that it lacks. */
static void play_late_successor(struct cn_untidy *u)
{
	const cn_ns token = u->sim->opt.silence;

	u->together = u->keepers = all_nodes(u);
	fail_switch(u, token / 2);
	cn_untidy_lose(u, NODE_4, NODE_3, 100, token * 9 / 8);
}

/** That path also fails first, and the outage is longer than node 3 would wait for it. */
static void play_early_and_late_successor(struct cn_untidy *u)
{
	const cn_ns token = u->sim->opt.silence;
	const struct cn_totem *t = u->sim->node[NODE_3]->core->totem;

	u->together = u->keepers = all_nodes(u);
	cn_untidy_lose(u, NODE_4, NODE_3, 100, token);
	AWAIT(u, t->ring->aru_count > 1);
	fail_switch(u, token * 7 / 8);
	cn_untidy_lose(u, NODE_4, NODE_3, 100, token * 3 / 2);
}

/** That path alone fails, and node 3 lacks frames before it lacks a heartbeat. */
static void play_successor_blip(struct cn_untidy *u)
{
	u->together = u->keepers = all_nodes(u);
	cn_untidy_lose(u, NODE_4, NODE_3, 100, detector(u, NODE_3)->conf.link_delay_ns * 3 / 4);
}

/** Node 3 is paused meanwhile, which delays its finding that heartbeats are missing. */
static void play_successor_blip_and_pause(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	play_successor_blip(u);
	AWAIT(u, u->sim->node[NODE_3]->core->totem->ring->aru_count > o->fail_recv);
	cn_untidy_freeze(u, NODE_3, CN_OUTAGE_INTERVALS * o->interval);
}

/** That path carries heartbeats but no frames, as behind a packet filter. Nothing says that it will
 * return, and the outage before is long over, so node 3 must not stall the ring for it. */
static void play_successor_without_frames(struct cn_untidy *u)
{
	const cn_ns link_delay = detector(u, NODE_3)->conf.link_delay_ns;

	u->keepers = all_nodes(u);
	fail_switch(u, u->sim->opt.silence / 2);
	pass(u, u->sim->opt.silence + link_delay);
	u->keepers &= ~(1u << NODE_3);
	cn_untidy_lose(u, NODE_4, NODE_3, 0, link_delay);
	cn_net_lose_frames(u->sim->net, NODE_4, NODE_3, u->sim->now + link_delay);
	AWAIT(u, u->sim->node[NODE_3]->core->totem->ring->aru_count > u->sim->opt.fail_recv);
	expect_ring(u, (CN_OUTAGE_INTERVALS + 2) * u->sim->opt.interval);
}

/** Node 3 gives the silent node 1 up after totem.token, and node 2 must not keep it waiting. */
static void play_mixed_patience(struct cn_untidy *u)
{
	u->together = u->keepers = 1u << NODE_2 | 1u << NODE_3;
	isolate(u, NODE_1, u->sim->opt.patience);
	pass(u, u->sim->opt.patience - u->sim->opt.interval);
}

/** The ring of nodes 1 and 2 is patient, but would not be with node 3. The hold-down must not
 * depend on that, or node 3 would be chosen and held down in turn. */
static void play_impatient_outsider(struct cn_untidy *u)
{
	uint64_t before;

	hold_node_3_down(u);
	before = u->votes.voter[NODE_1].ring_seq;
	pass(u, 3 * u->sim->opt.silence);
	if (u->votes.voter[NODE_1].ring_seq > before + 16) { /* a ring adds 4 */
		cn_check_fail(&u->sim->check, "Q4", CN_TRACE_NONE, "node 3 costs many rings");
	}
}

/** Of the paths that the token does not take, one breaks and one loses most of its packets. */
static void play_unused_paths(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	u->together = u->keepers = all_nodes(u);
	cut(u, NODE_1, NODE_3, 4 * o->patience);
	lose_in_bursts(u, NODE_2, NODE_4, 4 * o->patience);
}

/** Such a path breaks just before the parked token is handed over it. */
static void play_handover_on_unused_path(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;
	const struct cn_park *holder = &u->sim->node[NODE_1]->core->totem->park;
	const struct cn_park *asker = &u->sim->node[NODE_3]->core->totem->park;

	u->together = u->keepers = all_nodes(u);
	u->end = u->sim->now + 3 * o->patience;
	AWAIT(u,
		holder->state == CN_PARK_HERE && holder->open.at == 0 && asker->want_retry.at != 0);
	cut(u, NODE_1, NODE_3, 2 * o->patience);
}

/** Beside such a path the ring ends for another reason. The next one cannot have both ends of the
 * path, and must not wait to find that out. */
static void play_unused_path_needed(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	cut(u, NODE_1, NODE_3, 3 * o->patience);
	pass(u, o->patience * 3 / 2);
	end_ring(u, NODE_2, CN_DOWN_TOKEN_LOSS);
	expect_ring(u, 2 * o->interval);
}

/** The switch fails for longer than the patience, and its ports return one after the other. */
static void play_slow_port(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	fail_switch(u, 2 * o->patience);
	isolate(u, NODE_3, 2 * o->patience + o->silence / 2);
	pass(u, 2 * o->patience + o->silence / 2);
	if (u->votes.voter[NODE_1].quorate || u->votes.voter[NODE_2].quorate) {
		cn_check_fail(
			&u->sim->check, "Q8", CN_TRACE_NONE, "a quorum goes on without node 3");
	}
}

/** Nodes 4 and 5 are cut off, and only node 4 returns. The quorum must not wait for node 5. */
static void play_one_returns(struct cn_untidy *u)
{
	const struct cn_sim_options *o = &u->sim->opt;

	isolate(u, NODE_4, 2 * o->patience);
	isolate(u, NODE_5, 4 * o->patience);
	pass(u, 2 * o->patience);
	expect_ring(u, o->silence + 5 * o->interval); /* after node 4's hold-down */
}

/** On node 3 dlm waits with its joins for as long as the node is held down, and no longer. Other
 * programs wait for a few seconds. */
static void play_join_while_held(struct cn_untidy *u)
{
	const struct cn_detector *d = detector(u, NODE_3);
	const cn_ns step = u->sim->opt.interval / 4;
	cn_ns all_wait_for = 0;
	bool waits = true;

	hold_node_3_down(u);
	for (cn_ns until = u->sim->now + CN_SEC(60);
		!d->node[NODE_1].member && u->sim->now < until;) {
		waits &= cn_detector_merge_prospect(d) != CN_MERGE_UNEXPECTED &&
			 cn_detector_merge_prospect(detector(u, NODE_1)) == CN_MERGE_UNEXPECTED;
		all_wait_for += cn_detector_merge_prospect(d) == CN_MERGE_SOON ? step : 0;
		pass(u, step);
	}
	if (!waits || all_wait_for > CN_SEC(5) ||
		cn_detector_merge_prospect(d) != CN_MERGE_UNEXPECTED) {
		cn_check_fail(&u->sim->check, "Q9", CN_TRACE_NONE, "joins wait at the wrong time");
	}
}

static const struct cn_directed plays[] = {
	CN_PLAY(snapshot, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(staggered_thaw, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(switch_outages, 4, CN_UNTIDY_WAIT_FOR_ALL, patient),
	CN_PLAY(outvoted_early, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(patient_steps, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(patient_steps, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(mixed_patience, 3, CN_UNTIDY_MAJORITY, patient_but_node_3),
	CN_PLAY(impatient_outsider, 3, CN_UNTIDY_MAJORITY, short_on_node_3),
	CN_PLAY(unused_paths, 4, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(handover_on_unused_path, 4, CN_UNTIDY_MAJORITY, patient_and_busy),
	CN_PLAY(unused_path_needed, 4, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(slow_port, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(one_returns, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(join_while_held, 3, CN_UNTIDY_MAJORITY, NULL),
	CN_PLAY(long_flaps, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(short_flaps, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(patience_falls, 3, CN_UNTIDY_MAJORITY, patient_but_node_3),
	CN_PLAY(impatient_successor, 3, CN_UNTIDY_MAJORITY, patient_but_node_3),
	CN_PLAY(replugged, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(patience_falls_apart, 3, CN_UNTIDY_MAJORITY, patient_but_node_3),
	CN_PLAY(nearly_cut_off, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(long_pauses, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(long_pauses, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(woken_half_cut, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(woken_before_late_member, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(needed_node_crashes, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(crashed_node_replaced, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(late_paths, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(cut_off_and_stalling, 3, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(crash_beside_outsider, 5, CN_UNTIDY_MAJORITY, patient),
	CN_PLAY(late_successor, 4, CN_UNTIDY_MAJORITY, patient_and_soon_missing),
	CN_PLAY(early_and_late_successor, 4, CN_UNTIDY_MAJORITY, patient_and_soon_missing),
	CN_PLAY(successor_blip, 4, CN_UNTIDY_MAJORITY, patient_and_soon_missing),
	CN_PLAY(successor_without_frames, 4, CN_UNTIDY_MAJORITY, soon_missing_without_knet),
	CN_PLAY(successor_blip_and_pause, 4, CN_UNTIDY_MAJORITY, patient_and_soon_missing),
};

const struct cn_plays cn_plays_of_patience = {plays, CN_ARRAY_LEN(plays)};
