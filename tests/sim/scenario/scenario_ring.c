/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios of rings: how they form, lose a member, part and meet. Called by sim_scenario.
 */
#include "dataplane/totem/wire.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/scenario/scenario.h"

/** The token rests soon, so that a transcript need not show it going round. */
static void rest_soon(struct cn_sim_options *o)
{
	o->seqno_unchanged = 3;
}

static void members_only(struct cn_sim_options *o)
{
	rest_soon(o);
	o->unicast = true;
}

/** Nodes 1 and 3 are as Corosync. */
static void members_only_mixed(struct cn_sim_options *o)
{
	members_only(o);
	o->silent = 1 | 1 << 2;
}

static void play_alone(struct cn_sim *s)
{
	cn_scenario_begin(s);
	cn_node_start_at(s->node[0], 0);
	cn_scenario_wait(s, CN_MS(20));
}

static void play_form(struct cn_sim *s)
{
	cn_scenario_begin(s);
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_node_start_at(s->node[i], 0);
	}
	cn_scenario_wait(s, CN_MS(24));
}

static void play_join(struct cn_sim *s)
{
	cn_node_start_at(s->node[0], 0);
	cn_node_start_at(s->node[2], 0);
	cn_scenario_wait(s, CN_MS(200));
	cn_scenario_begin(s);
	cn_node_start_at(s->node[1], s->now);
	cn_scenario_wait(s, CN_MS(100));
}

static void play_crash(struct cn_sim *s)
{
	cn_scenario_form(s);
	(void)cn_scenario_client(s, 1);
	(void)cn_scenario_client(s, 3);
	cn_scenario_wait(s, CN_MS(20));
	cn_scenario_begin(s);
	cn_node_crash(s->node[2]);
	cn_scenario_wait(s, CN_MS(400));
	cn_scenario_say(s, "node 3 is started again");
	cn_node_start_at(s->node[2], s->now);
	cn_scenario_wait(s, CN_MS(100));
}

static void play_pause(struct cn_sim *s)
{
	cn_scenario_form(s);
	cn_scenario_begin(s);
	cn_scenario_say(s, "node 1 stands still");
	cn_node_pause(s->node[0], s->now + CN_MS(600));
	cn_scenario_wait(s, CN_MS(600));
	cn_scenario_say(s, "node 1 runs again");
	cn_scenario_wait(s, CN_MS(150));
}

static void play_leave(struct cn_sim *s)
{
	cn_scenario_form(s);
	(void)cn_scenario_client(s, 1);
	(void)cn_scenario_client(s, 3);
	cn_scenario_wait(s, CN_MS(20));
	cn_scenario_begin(s);
	cn_node_leave(s->node[2]);
	cn_scenario_wait(s, CN_MS(100));
}

static void play_partition(struct cn_sim *s)
{
	uint32_t pid[4];

	cn_scenario_form(s);
	for (uint32_t id = 1; id <= 4; id++) {
		pid[id - 1] = cn_scenario_client(s, id);
	}
	cn_scenario_wait(s, CN_MS(50));
	cn_scenario_begin(s);
	cn_scenario_part(s, "aabb");
	cn_scenario_wait(s, CN_MS(400));
	cn_scenario_send(s, 1, pid[0], 100, false);
	cn_scenario_send(s, 4, pid[3], 100, false);
	cn_scenario_wait(s, CN_MS(50));
	cn_scenario_part(s, NULL);
	cn_scenario_wait(s, CN_MS(150));
	cn_scenario_send(s, 2, pid[1], 100, false);
	cn_scenario_wait(s, CN_MS(50));
}

/** Ordered frames go to members only, and no side is at rest until they have met. */
static void busy_halves(struct cn_sim *s, uint32_t one, uint32_t other)
{
	uint32_t pid[2];

	cn_scenario_form(s);
	pid[0] = cn_scenario_client(s, one);
	pid[1] = cn_scenario_client(s, other);
	cn_scenario_wait(s, CN_MS(50));
	cn_scenario_part(s, "aabb");
	cn_scenario_wait(s, CN_MS(400));
	cn_scenario_begin(s);
	for (uint32_t turn = 0; turn < 12; turn++) {
		if (turn == 4) {
			cn_scenario_part(s, NULL);
		}
		cn_scenario_send(s, one, pid[0], 100, false);
		cn_scenario_send(s, other, pid[1], 100, false);
		cn_scenario_wait(s, CN_MS(10));
	}
}

static void play_busy(struct cn_sim *s)
{
	busy_halves(s, 1, 3);
}

static void play_busy_mixed(struct cn_sim *s)
{
	busy_halves(s, 2, 4);
}

/** A JOIN in the name of node `from`, alone, which only node `to` hears. */
static void forge_join(struct cn_sim *s, uint32_t from, uint32_t to, uint64_t ring_seq)
{
	struct cn_join j = {.nodeid = from, .system_from = from, .ring_seq = ring_seq, .n_proc = 1};
	uint8_t bytes[CN_WIRE_JOIN_MAX];

	j.proc[0] = from;
	cn_net_forge(s->net, to - 1, bytes, (uint32_t)cn_wire_join_encode(&j, bytes, sizeof bytes));
}

static void play_lie(struct cn_sim *s)
{
	cn_node_start_at(s->node[0], 0);
	cn_node_start_at(s->node[1], 0);
	cn_scenario_wait(s, CN_MS(200));
	cn_scenario_begin(s);
	forge_join(s, 3, 1, ((uint64_t)1 << 40) + 9);
	cn_scenario_wait(s, CN_MS(800));
	cn_scenario_say(s, "node 3 is started");
	cn_node_start_at(s->node[2], s->now);
	cn_scenario_wait(s, CN_MS(100));
}

const struct cn_scenario cn_scenario_ring[] = {
	{"alone", "A node that hears nobody makes a ring of itself.", 1, true, rest_soon,
		play_alone},
	{"form", "Three nodes start at once and become one ring.", 3, true, rest_soon, play_form},
	{"join", "A node starts beside a ring of two.", 3, false, rest_soon, play_join},
	{"crash", "A member dies, the others go on without it; later it is back.", 3, false,
		rest_soon, play_crash},
	{"pause", "A member stands still, and believes nothing that was said meanwhile.", 3, false,
		rest_soon, play_pause},
	{"leave", "A member leaves in good order: nobody waits for a timeout.", 3, false, rest_soon,
		play_leave},
	{"partition", "Four nodes are parted two and two, go on on both sides, and meet again.", 4,
		false, rest_soon, play_partition},
	{"busy", "Two halves find each other although neither is ever at rest.", 4, false,
		members_only, play_busy},
	{"busy_mixed", "The same with a silent representative on each side, as Corosync is.", 4,
		false, members_only_mixed, play_busy_mixed},
	{"lie", "One member hears of a ring number that nobody has; all go on from there.", 3,
		false, rest_soon, play_lie},
};

const uint32_t cn_scenario_ring_n = CN_ARRAY_LEN(cn_scenario_ring);
