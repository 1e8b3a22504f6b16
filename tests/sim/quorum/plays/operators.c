/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays in which an operator gives a second quorum to nodes beside the ring that has the device's
 * vote. That ring keeps its quorum, and both merge. In the last play the device gives it instead.
 */
#include "tests/sim/quorum/plays/steps.h"

/** Without the later ring on the other side, the play would show nothing. */
static void expect_later_quorum(struct cn_untidy *u, uint32_t idx)
{
	const struct cn_voter *v = u->votes.voter;

	if (!v[NODE_1].quorate || !v[idx].quorate || v[idx].ring_seq <= v[NODE_1].ring_seq) {
		cn_check_fail(&u->sim->check, "PLAY", CN_TRACE_NONE, "node %u has no later quorum",
			idx + 1);
	}
}

static void play_two_node_replaces_device(struct cn_untidy *u)
{
	struct cn_vote_conf conf = cn_untidy_conf(u, CN_UNTIDY_TWO_NODE);
	const struct cn_votes_file *file;

	conf.wait_for_all = false;
	cn_operator_begin(u);
	file = cn_operator_write(u, &conf);
	u->keepers = 1u << NODE_1;
	cn_operator_restart(u, NODE_2, file, u->sim->opt.silence);
	cn_operator_end(u);
	u->keepers = 0;
	cn_operator_restart(u, NODE_1, file, u->sim->opt.silence);
}

/** Each start takes a later ring number. */
static void restart_twice(struct cn_untidy *u, uint32_t idx)
{
	for (uint32_t i = 0; i < 2; i++) {
		cn_untidy_stop(u, idx, u->sim->opt.interval);
		pass(u, 2 * u->timeout);
	}
}

static void play_deaf_node_gets_vote(struct cn_untidy *u)
{
	cn_operator_begin(u);
	u->keepers = 1u << NODE_1;
	cn_untidy_lose(u, NODE_1, NODE_2, 100, 9 * u->timeout);
	pass(u, 3 * u->timeout);
	restart_twice(u, NODE_2);
	(void)cn_votes_set_votes(&u->votes, u->sim->node[NODE_2], 2); /* the next line checks it */
	expect_later_quorum(u, NODE_2);
}

static void play_deaf_half_expects_less(struct cn_untidy *u)
{
	cn_operator_begin(u);
	u->keepers = 1u << NODE_1 | 1u << NODE_2;
	for (uint32_t i = NODE_1; i <= NODE_2; i++) {
		cn_untidy_lose(u, i, NODE_3, 100, 9 * u->timeout);
		cn_untidy_lose(u, i, NODE_4, 100, 9 * u->timeout);
	}
	pass(u, 3 * u->timeout);
	restart_twice(u, NODE_4);
	(void)cn_votes_set_expected(&u->votes, u->sim->node[NODE_4], 2); /* as above */
	expect_later_quorum(u, NODE_4);
}

/** The device does not tell nodes 1 and 2 that they have lost its vote. They hear nodes 3 and 4,
 * and are not heard, so no merge ends their quorum. */
static void play_device_changes_sides(struct cn_untidy *u)
{
	cn_operator_begin(u);
	for (uint32_t i = NODE_1; i <= NODE_2; i++) {
		cut(u, i, NODE_3, 12 * u->timeout);
		cut(u, i, NODE_4, 12 * u->timeout);
	}
	pass(u, 3 * u->timeout);
	u->votes.device_favours = NODE_3;
	restart_twice(u, NODE_4);
	expect_later_quorum(u, NODE_4);
	for (uint32_t i = NODE_1; i <= NODE_2; i++) {
		cn_untidy_lose(u, NODE_3, i, 0, 0);
		cn_untidy_lose(u, NODE_4, i, 0, 0);
	}
	pass(u, 4 * u->sim->opt.interval);
	expect_quorum(u, 1u << NODE_3 | 1u << NODE_4);
}

static const struct cn_directed plays[] = {
	CN_PLAY(two_node_replaces_device, 2, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(deaf_node_gets_vote, 2, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(deaf_half_expects_less, 4, CN_UNTIDY_DEVICE, patient),
	CN_PLAY(deaf_half_expects_less, 4, CN_UNTIDY_DEVICE, NULL),
	CN_PLAY(device_changes_sides, 4, CN_UNTIDY_DEVICE, patient),
};

const struct cn_plays cn_plays_of_operators = {plays, CN_ARRAY_LEN(plays)};
