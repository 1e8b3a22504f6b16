/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios of messages: their way round the ring, through loss, and through configuration changes.
 * Called by sim_scenario.
 */
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/scenario/scenario.h"

static void rest_soon(struct cn_sim_options *o)
{
	o->seqno_unchanged = 3;
}

/** Few frames a visit: a long message takes many of them. */
static void slowly(struct cn_sim_options *o)
{
	rest_soon(o);
	o->window_size = 6;
	o->max_messages = 2;
}

/** A frame that is missed is asked for at the second visit. */
static void ask_soon(struct cn_sim_options *o)
{
	rest_soon(o);
	o->miss_count = 2;
}

static void parking(struct cn_sim_options *o)
{
	rest_soon(o);
	o->lease = CN_MS(2);
}

/** A ring at rest with a client at each node, all in one group. ret_pid: [n_nodes] */
static void ready(struct cn_sim *s, uint32_t *ret_pid)
{
	cn_scenario_form(s);
	for (uint32_t id = 1; id <= s->opt.n_nodes; id++) {
		ret_pid[id - 1] = cn_scenario_client(s, id);
	}
	cn_scenario_wait(s, CN_MS(50));
	cn_scenario_begin(s);
}

static void play_agreed(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_send(s, 2, pid[1], 100, false);
	cn_scenario_wait(s, CN_MS(6));
}

static void play_safe(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_send(s, 2, pid[1], 100, true);
	cn_scenario_send(s, 2, pid[1], 100, false);
	cn_scenario_wait(s, CN_MS(6));
}

static void play_lost(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_say(s, "node 3 hears nothing of node 1 for a moment");
	cn_scenario_send(s, 1, pid[0], 100, false);
	cn_net_block(s->net, 0, 2, true);
	cn_scenario_wait(s, CN_MS(1));
	cn_net_block(s->net, 0, 2, false);
	cn_scenario_wait(s, CN_MS(6));
}

static void play_fragments(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_send(s, 1, pid[0], 4000, false);
	cn_scenario_send(s, 1, pid[0], 50, false);
	cn_scenario_wait(s, CN_MS(6));
}

/** Runs until node 1 has sent so many frames more. */
static void until_sent(struct cn_sim *s, uint32_t frames)
{
	uint32_t tail = s->node[0]->tail_seq + frames;

	while (s->node[0]->tail_seq != tail) {
		cn_scenario_wait(s, CN_US(10));
	}
}

static void play_straddle(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_send(s, 1, pid[0], 12000, false);
	until_sent(s, 4);
	cn_scenario_say(s, "node 3 is cut off in the middle of the message");
	cn_scenario_part(s, "aab");
	cn_scenario_wait(s, CN_MS(400));
	cn_scenario_part(s, NULL);
	cn_scenario_wait(s, CN_MS(150));
}

static void play_orphan(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_send(s, 1, pid[0], 12000, false);
	until_sent(s, 4);
	cn_scenario_say(s, "its sender dies in the middle of the message");
	cn_node_crash(s->node[0]);
	cn_scenario_wait(s, CN_MS(400));
	cn_scenario_send(s, 2, pid[1], 60, false);
	cn_scenario_wait(s, CN_MS(10));
}

static void play_unstable(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_say(s, "node 3 hears nothing of node 1");
	cn_net_block(s->net, 0, 2, true);
	cn_scenario_send(s, 1, pid[0], 100, true);
	until_sent(s, 1);
	cn_scenario_part(s, "aab");
	cn_scenario_wait(s, CN_MS(400));
}

static void play_parked(struct cn_sim *s)
{
	uint32_t pid[3];

	ready(s, pid);
	cn_scenario_say(s, "a steady sender");
	for (uint32_t i = 0; i < 4; i++) {
		cn_scenario_send(s, 2, pid[1], 100, false);
		cn_scenario_wait(s, CN_US(400));
	}
	cn_scenario_say(s, "a SAFE message");
	cn_scenario_send(s, 2, pid[1], 100, true);
	cn_scenario_wait(s, CN_US(400));
	cn_scenario_say(s, "two take turns, until the token leaves with the message");
	for (uint32_t i = 0; i < 7; i++) {
		cn_scenario_send(s, 1 + i % 2, pid[i % 2], 100, false);
		cn_scenario_wait(s, CN_US(400));
	}
}

const struct cn_scenario cn_scenario_message[] = {
	{"agreed", "An AGREED message goes round a ring whose token rests.", 3, true, rest_soon,
		play_agreed},
	{"safe", "A SAFE message waits until all have it, and what is behind it waits too.", 3,
		true, rest_soon, play_safe},
	{"lost", "A frame does not reach a member, which asks for it.", 3, true, ask_soon,
		play_lost},
	{"fragments", "A message that is longer than a frame, and a short one behind it.", 3, true,
		rest_soon, play_fragments},
	{"straddle", "A long message is cut by a configuration change and starts again.", 3, false,
		slowly, play_straddle},
	{"orphan", "The sender of half a message is gone: nobody delivers it.", 3, false, slowly,
		play_orphan},
	{"unstable", "A SAFE message that not all have when a member is lost.", 3, false, rest_soon,
		play_unstable},
	{"parked", "The token stays with the sender, and goes directly to the next.", 3, true,
		parking, play_parked},
};

const uint32_t cn_scenario_message_n = CN_ARRAY_LEN(cn_scenario_message);
