/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arithmetic of votes: whole clusters of it, played against rules written down independently.
 * Every combination of the options is split in every way, and merged again.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "controlplane/engines/votequorum/vote.h"
#include "controlplane/engines/votequorum/vote_outlook.h"

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#define NODES 8u

static struct cn_vote cluster[NODES];
static uint32_t n_nodes;

/** Starts n nodes that do not know each other. */
static void start(uint32_t n, const struct cn_vote_conf *conf)
{
	n_nodes = n;
	for (uint32_t i = 0; i < n; i++) {
		cn_vote_init(&cluster[i], i + 1, conf, 0);
	}
}

static uint32_t size_of(uint32_t mask)
{
	return (uint32_t)__builtin_popcount(mask);
}

/** Everybody in the mask says what it is, to everybody in it, in one order. */
static void talk(uint32_t mask)
{
	for (uint32_t i = 0; i < n_nodes; i++) {
		struct cn_vote_info info;
		uint32_t device;

		if ((mask >> i & 1) == 0) {
			continue;
		}
		info = (struct cn_vote_info){.node = i + 1,
			.votes = cn_vote_self(&cluster[i])->votes,
			.expected = cn_vote_self(&cluster[i])->expected,
			.flags = cn_vote_self(&cluster[i])->flags};
		device = cluster[i].device;
		for (uint32_t j = 0; j < n_nodes; j++) {
			if ((mask >> j & 1) != 0) {
				cn_vote_hear(&cluster[j], &info);
				cn_vote_hear_device(&cluster[j], i + 1, device);
			}
		}
	}
}

/** The nodes of the mask form a ring. @return mask of those whose last-man window runs */
static uint32_t meet(uint32_t mask)
{
	uint32_t ids[NODES];
	uint32_t n = 0;
	uint32_t windows = 0;

	for (uint32_t i = 0; i < n_nodes; i++) {
		if ((mask >> i & 1) != 0) {
			ids[n++] = i + 1;
		}
	}
	for (uint32_t i = 0; i < n_nodes; i++) {
		if ((mask >> i & 1) != 0 && cn_vote_view(&cluster[i], ids, n)) {
			windows |= 1u << i;
		}
	}
	talk(mask);
	for (uint32_t i = 0; i < n_nodes; i++) {
		if ((mask >> i & 1) != 0) {
			cn_vote_activate(&cluster[i]);
		}
	}
	return windows;
}

static uint32_t all(void)
{
	return (1u << n_nodes) - 1;
}

/** All members of a partition agree, and that is what they say. */
static bool quorate(uint32_t mask)
{
	uint32_t yes = 0;

	for (uint32_t i = 0; i < n_nodes; i++) {
		if ((mask >> i & 1) != 0 && cluster[i].quorate) {
			yes++;
		}
	}
	assert_true(yes == 0 || yes == size_of(mask));
	return yes != 0;
}

/* The table: every option, every split. */

enum device { NO_DEVICE, DEVICE, DEVICE_MASTER, N_DEVICES };

struct combination {
	struct cn_vote_conf conf;
	enum device device;
	uint32_t n;
	uint32_t side; /**< mask: with the device, if there is one */
};

/** What the options promise a partition after a split of a whole cluster. */
static bool expected(const struct combination *c, uint32_t mask, bool voted_for)
{
	uint32_t n = size_of(mask);
	uint32_t votes = n + (voted_for ? c->conf.device_votes : 0);
	uint32_t of = c->n + c->conf.device_votes;
	uint32_t gone = c->n - n;

	if (votes * 2 > of || (c->conf.two_node && n + (voted_for ? 1 : 0) <= 2)) {
		return true;
	}
	if (voted_for && c->device == DEVICE_MASTER) {
		return true;
	}
	if (votes != of / 2 || gone >= of / 2 + 1) {
		return false;
	}
	switch (c->conf.tie) {
	case CN_VOTE_TIE_LOWEST:
		return (mask & 1) != 0;
	case CN_VOTE_TIE_HIGHEST:
		return (mask >> (c->n - 1) & 1) != 0;
	case CN_VOTE_TIE_LIST: /* "9 3 1": 9 was never there */
		return c->n >= 3 ? (mask >> 2 & 1) != 0 : (mask & 1) != 0;
	case CN_VOTE_TIE_NONE:
		break;
	}
	return false;
}

static void set_device(const struct combination *c)
{
	uint32_t has = CN_VOTE_REGISTERED | CN_VOTE_ALIVE |
		       (c->device == DEVICE_MASTER ? CN_VOTE_MASTER : 0u);

	for (uint32_t i = 0; c->device != NO_DEVICE && i < c->n; i++) {
		bool voted = (c->side >> i & 1) != 0;

		cn_vote_master_wins(&cluster[i], c->device == DEVICE_MASTER);
		(void)cn_vote_flags(
			&cluster[i], has | (voted ? CN_VOTE_CAST : 0u), voted ? 0u : CN_VOTE_CAST);
	}
}

static void fail_with(const struct combination *c, const char *what, uint32_t mask)
{
	fail_msg("%s: n %u side %x mask %x two %d wfa %d lms %d down %d track %d tie %d dev %d",
		what, c->n, c->side, mask, c->conf.two_node, c->conf.wait_for_all, c->conf.last_man,
		c->conf.downscale, c->conf.tracking, (int)c->conf.tie, (int)c->device);
}

static void check_side(const struct combination *c, uint32_t mask, bool voted_for)
{
	if (mask != 0 && quorate(mask) != expected(c, mask, voted_for)) {
		fail_with(c, "after the split", mask);
	}
}

/** The window of last_man_standing passes: a quorate side expects itself alone. */
static void pass_window(const struct combination *c, uint32_t windows)
{
	for (uint32_t i = 0; i < c->n; i++) {
		bool before = cluster[i].quorate;

		if ((windows >> i & 1) == 0) {
			continue;
		}
		cn_vote_last_man(&cluster[i]);
		if (before && c->conf.tie == CN_VOTE_TIE_NONE &&
			cn_vote_self(&cluster[i])->expected !=
				cluster[i].now.n + (cluster[i].device > 0 ? 1 : 0)) {
			fail_with(c, "after the window", 1u << i);
		}
		if (c->conf.downscale && c->conf.tie != CN_VOTE_TIE_NONE &&
			cluster[i].now.n * 2 == c->n) {
			/* The barrier of allow_downscale stays, the tie is over: it gives up. */
			continue;
		}
		if (before != cluster[i].quorate) {
			fail_with(c, "the window has changed the quorum", 1u << i);
		}
	}
}

static void play(const struct combination *c)
{
	uint32_t windows;

	start(c->n, &c->conf);
	for (uint32_t i = 0; i < c->n; i++) {
		(void)meet(1u << i);
		if (c->conf.wait_for_all && c->n > 1 && quorate(1u << i)) {
			fail_with(c, "alone", 1u << i);
		}
	}
	(void)meet(all()); /* nobody has left: a window would change nothing */
	(void)meet(all());
	if (c->conf.wait_for_all && c->device != NO_DEVICE) {
		struct combination whole = *c; /* the device is one of those it waits for */

		whole.side = all();
		set_device(&whole);
		(void)meet(all());
	}
	if (!quorate(all())) {
		fail_with(c, "together", all());
	}
	set_device(c);
	windows = c->side != 0 ? meet(c->side) : 0;
	if ((all() & ~c->side) != 0) {
		windows |= meet(all() & ~c->side);
	}
	check_side(c, c->side, c->device != NO_DEVICE);
	check_side(c, all() & ~c->side, false);
	if (!c->conf.two_node && c->side != 0 && c->side != all() && quorate(c->side) &&
		quorate(all() & ~c->side) && c->device != DEVICE_MASTER) {
		fail_with(c, "both sides are quorate", all());
	}
	if (c->conf.last_man && c->device == NO_DEVICE) {
		pass_window(c, windows);
	}
	(void)meet(all());
	(void)meet(all());
	if (c->device == NO_DEVICE && !quorate(all())) {
		fail_with(c, "merged", all());
	}
}

static void fill(struct combination *c, uint32_t options)
{
	c->conf = (struct cn_vote_conf){.votes = 1,
		.expected = c->n,
		.two_node = (options & 1) != 0,
		.wait_for_all = (options & 2) != 0,
		.last_man = (options & 4) != 0,
		.downscale = (options & 8) != 0,
		.tracking = (options & 16) != 0,
		.tie = (enum cn_vote_tie)(options >> 5 & 3),
		.n_list = 3,
		.list = {9, 3, 1}};
	if (c->device != NO_DEVICE) {
		c->conf.device_votes = c->n - 1;
		c->conf.expected += c->n - 1;
	}
}

/** Combinations that are refused when the configuration is read. */
static bool conflicts(const struct combination *c)
{
	if (c->conf.two_node && (c->conf.tie != CN_VOTE_TIE_NONE || c->n > 2)) {
		return true;
	}
	return c->device != NO_DEVICE &&
	       (c->n == 1 || c->conf.two_node || c->conf.last_man || c->conf.downscale ||
		       c->conf.tie != CN_VOTE_TIE_NONE);
}

/** Every split of n nodes. @return combinations played */
static uint32_t play_splits(uint32_t options, enum device device, uint32_t n)
{
	uint32_t played = 0;

	for (uint32_t side = 1; side < 1u << n; side++) {
		struct combination c = {.device = device, .n = n, .side = side};

		fill(&c, options);
		if (!conflicts(&c)) {
			play(&c);
			played++;
		}
	}
	return played;
}

static void vote_table__every_option_and_split__the_promised_side_is_quorate(void **state)
{
	uint32_t played = 0;

	(void)state;
	for (uint32_t options = 0; options < 128; options++) {
		for (uint32_t device = 0; device < N_DEVICES; device++) {
			for (uint32_t n = 1; n <= 5; n++) {
				played += play_splits(options, (enum device)device, n);
			}
		}
	}
	assert_true(played > 3000);
}

static void vote_table__eight_nodes__every_size_of_a_split(void **state)
{
	(void)state;
	for (uint32_t options = 0; options < 128; options++) {
		for (uint32_t k = 0; k <= 8; k++) {
			struct combination c = {.n = 8, .side = (1u << k) - 1};

			fill(&c, options);
			if (!conflicts(&c)) {
				play(&c);
			}
		}
	}
}

/* Known runs. */

static void vote_last_man__five_nodes_go_one_by_one__quorate_down_to_two(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 5, .last_man = true};

	(void)state;
	start(5, &conf);
	(void)meet(all());
	for (uint32_t n = 4; n >= 2; n--) {
		uint32_t mask = (1u << n) - 1;

		assert_true(meet(mask) == mask);
		assert_true(quorate(mask));
		for (uint32_t i = 0; i < n; i++) {
			cn_vote_last_man(&cluster[i]);
			assert_int_equal(cn_vote_self(&cluster[i])->expected, n);
		}
		assert_true(quorate(mask));
	}
	(void)meet(1);
	assert_false(quorate(1));
}

static void vote_hear__clean_leave_with_downscale__not_below_the_barrier(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 4, .downscale = true, .tracking = true};
	uint32_t mask = 15;

	(void)state;
	start(4, &conf);
	(void)meet(15);
	for (uint32_t leaver = 4; leaver >= 3; leaver--) {
		struct cn_vote_info info = {.node = leaver,
			.votes = 1,
			.expected = cn_vote_self(&cluster[leaver - 1])->expected,
			.flags = CN_VOTE_QUORATE | CN_VOTE_LEAVING};

		for (uint32_t i = 0; i < leaver; i++) {
			cn_vote_hear(&cluster[i], &info);
		}
		assert_int_equal(cn_vote_node(&cluster[0], leaver)->state, CN_VOTE_GOING);
		mask &= ~(1u << (leaver - 1));
		(void)meet(mask);
		assert_int_equal(cluster[0].quorum, 3);
		assert_int_equal(quorate(mask), leaver == 4);
	}
}

static void vote_list__node_three_was_there_before__side_of_one_loses(void **state)
{
	struct cn_vote_conf conf = {
		.votes = 1, .expected = 4, .tie = CN_VOTE_TIE_LIST, .n_list = 2, .list = {3, 1}};

	(void)state;
	start(4, &conf);
	(void)meet(15);
	(void)meet(3);
	(void)meet(12);
	assert_false(quorate(3));
	assert_true(quorate(12));
}

static void vote_list__losing_half_makes_its_ring_anew__still_loses(void **state)
{
	struct cn_vote_conf conf = {
		.votes = 1, .expected = 4, .tie = CN_VOTE_TIE_LIST, .n_list = 2, .list = {3, 1}};

	(void)state;
	start(4, &conf);
	(void)meet(15);
	for (unsigned i = 0; i < 3; i++) {
		(void)meet(3);
		(void)meet(12);
		assert_false(quorate(3));
		assert_true(quorate(12));
	}
	/* With one more it is the larger part, whoever had quorum before. */
	(void)meet(7);
	assert_true(quorate(7));
}

static void vote_tie__one_of_three_left_in_two_steps__loses_however_often_it_is_alone(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 3, .tie = CN_VOTE_TIE_LOWEST};

	(void)state;
	start(3, &conf);
	(void)meet(7);
	for (unsigned i = 0; i < 3; i++) {
		(void)meet(1);
		assert_false(quorate(1));
	}
}

static void vote_master_wins__alone_of_four__quorate_until_withdrawn(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 7, .device_votes = 3};

	(void)state;
	start(4, &conf);
	(void)meet(15);
	(void)meet(1);
	assert_false(quorate(1));
	assert_true(cn_vote_flags(&cluster[0], CN_VOTE_CAST | CN_VOTE_ALIVE | CN_VOTE_MASTER, 0));
	assert_false(cn_vote_flags(&cluster[0], CN_VOTE_CAST, 0));
	cn_vote_master_wins(&cluster[0], true);
	talk(1);
	assert_true(quorate(1));
	(void)cn_vote_flags(&cluster[0], 0, CN_VOTE_MASTER | CN_VOTE_CAST);
	cn_vote_master_wins(&cluster[0], false);
	talk(1);
	assert_false(quorate(1));
}

/* The failure detector withdraws a node from a ring whose quorum the outlook does not explain. */
static void vote_outlook__master_wins__the_device_is_worth_a_quorum(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 6, .device_votes = 1};

	(void)state;
	start(5, &conf);
	(void)meet(31);
	assert_int_equal(cn_vote_outlook(&cluster[0]).needed, 4);
	assert_int_equal(cn_vote_outlook(&cluster[0]).device, 1);
	cn_vote_master_wins(&cluster[0], true);
	assert_int_equal(cn_vote_outlook(&cluster[0]).device, 4);
}

static void vote_wait_for_all__join_fails_midway__still_waits(void **state)
{
	static const uint32_t view[] = {1, 3, 4, 5};

	(void)state;
	start(5, &(struct cn_vote_conf){.votes = 1, .expected = 5, .wait_for_all = true});
	(void)meet(all());
	for (uint32_t i = 2; i < 5; i++) {
		(void)meet(1u << i);
		assert_false(cn_vote_view(&cluster[i], view, 4));
		talk(1u | 1u << i);
		assert_false(cluster[i].waiting);
	}
	(void)meet(0x1c);
	assert_false(quorate(0x1c));
}

static void vote_wait_for_all__lost_and_back__waits_again(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 3, .wait_for_all = true};

	(void)state;
	start(3, &conf);
	(void)meet(3);
	assert_false(quorate(3));
	assert_true(cluster[0].waiting);
	(void)meet(7);
	assert_true(quorate(7));
	assert_false(cluster[0].waiting);
	(void)meet(1);
	assert_true(cluster[0].waiting);
	(void)meet(6);
	assert_true(quorate(6));
	(void)meet(1);
	(void)cn_vote_take(&cluster[0]);
	cn_vote_stop_waiting(&cluster[0]);
	assert_false(quorate(1));
	assert_true((cn_vote_take(&cluster[0]) & CN_VOTE_EV_WAITING) != 0);
	assert_int_equal(cn_vote_take(&cluster[0]), 0);
}

static void vote_set_expected__seven_on_three__quorum_is_four(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 3};
	struct cn_vote *v = &cluster[0];

	(void)state;
	start(3, &conf);
	(void)meet(7);
	assert_int_equal(v->quorum, 2);
	assert_false(cn_vote_may_expect(v, 7));
	assert_true(cn_vote_may_expect(v, 4));
	(void)cn_vote_take(v);
	cn_vote_set_expected(v, 7);
	assert_int_equal(v->quorum, 4);
	assert_false(v->quorate);
	assert_true((cn_vote_take(v) & (CN_VOTE_EV_QUORATE | CN_VOTE_EV_EXPECTED)) ==
		    (CN_VOTE_EV_QUORATE | CN_VOTE_EV_EXPECTED));
	cn_vote_set_expected(v, 0);
	assert_int_equal(v->quorum, 4);
	cn_vote_set_expected(v, 3);
	assert_true(v->quorate);
}

static void vote_may_expect__without_quorum__any_number_from_the_votes_present(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 5};
	struct cn_vote *v = &cluster[0];

	(void)state;
	start(2, &conf);
	(void)meet(3);
	assert_false(v->quorate);
	for (uint32_t expected = 0; expected <= 9; expected++) {
		assert_int_equal(cn_vote_may_expect(v, expected), expected >= 2);
	}
}

static void vote_set_votes__known_unknown_and_device__counted_or_ignored(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 3};
	struct cn_vote *v = &cluster[0];

	(void)state;
	start(3, &conf);
	(void)meet(7);
	assert_true(cn_vote_may_weigh(v, 2, 3));
	assert_false(cn_vote_may_weigh(v, 77, 1));
	cn_vote_set_votes(v, 77, 5);
	cn_vote_set_votes(v, 2, 3);
	assert_int_equal(cn_vote_node(v, 2)->votes, 3);
	assert_int_equal(cn_vote_sum(v, cn_vote_self(v)).total, 5);
	assert_int_equal(cn_vote_sum(v, cn_vote_self(v)).highest, 5);
	assert_int_equal(v->quorum, 3);
	cn_vote_set_votes(v, 0, 4);
	assert_int_equal(v->device, 4);
	assert_null(cn_vote_node(v, 77));
}

static void vote_configure__more_expected__barrier_follows(void **state)
{
	struct cn_vote_conf conf = {
		.votes = 1, .expected = 2, .two_node = true, .wait_for_all = true};

	(void)state;
	start(2, &conf);
	(void)meet(3);
	(void)cn_vote_take(&cluster[0]);
	conf.expected = 3;
	conf.two_node = false;
	conf.wait_for_all = false;
	cn_vote_configure(&cluster[0], &conf);
	assert_int_equal(cluster[0].barrier, 3);
	assert_false(cluster[0].conf.wait_for_all);
	assert_true((cn_vote_take(&cluster[0]) & CN_VOTE_EV_BARRIER) != 0);
	cn_vote_activate(&cluster[0]);
	assert_int_equal(cluster[0].quorum, 2);
}

static void vote_hear__more_nodes_than_places__the_dead_are_forgotten(void **state)
{
	struct cn_vote_conf conf = {.votes = 1, .expected = 3};
	struct cn_vote *v = &cluster[0];
	uint32_t ids[] = {1, 2};

	(void)state;
	start(1, &conf);
	assert_false(cn_vote_view(v, ids, 2));
	for (uint32_t id = 2; id < 2 + 2 * CN_VOTE_NODES_MAX; id++) {
		cn_vote_hear(
			v, &(struct cn_vote_info){.node = id, .votes = UINT32_MAX, .expected = 3});
	}
	assert_int_equal(v->n, CN_VOTE_NODES_MAX);
	assert_false(cn_vote_view(v, ids, 1)); /* 2 is dead now, and makes place */
	cn_vote_hear(v, &(struct cn_vote_info){.node = 900000, .votes = 1, .expected = 3});
	assert_non_null(cn_vote_node(v, 900000));
	assert_null(cn_vote_node(v, 2));
}

static uint32_t spare_in(uint32_t n, uint32_t mask, struct cn_vote_conf conf)
{
	conf.votes = CN_MAX(conf.votes, 1u);
	conf.expected = n * conf.votes + conf.device_votes;
	start(n, &conf);
	(void)meet(mask);
	return cn_vote_spare(&cluster[0]);
}

static void vote_spare__majority__the_most_that_leaves_no_quorum_outside(void **state)
{
	(void)state;
	for (uint32_t n = 1; n <= NODES; n++) {
		for (uint32_t members = n / 2 + 1; members <= n; members++) {
			uint32_t spare = spare_in(n, (1u << members) - 1, (struct cn_vote_conf){0});

			assert_int_equal(n - members + spare, cluster[0].quorum - 1);
		}
	}
	assert_int_equal(spare_in(3, 7, (struct cn_vote_conf){.votes = 2}), 3);
	assert_int_equal(spare_in(3, 3, (struct cn_vote_conf){0}), 0);
	cn_vote_set_expected(&cluster[0], 2);
	assert_int_equal(cn_vote_spare(&cluster[0]), 0);
}

static bool confirms(uint32_t mask)
{
	return quorate(mask) && !cn_vote_is_contested(&cluster[__builtin_ctz(mask)]);
}

/** A random part of the nodes forms a ring; nodes restart, and a device votes for any ring. */
static uint32_t random_ring(const struct cn_vote_conf *conf, uint64_t *random)
{
	uint32_t mask = 0;
	uint32_t windows;

	while (mask == 0) {
		*random = *random * 6364136223846793005u + 1442695040888963407u;
		mask = (uint32_t)(*random >> 32) & all();
	}
	for (uint32_t i = 0; i < n_nodes; i++) {
		if ((mask >> i & 1) != 0 && (*random >> 48 & 31) == i) {
			cn_vote_init(&cluster[i], i + 1, conf, 0);
		}
		if ((mask >> i & 1) != 0 && conf->device_votes != 0) {
			(void)cn_vote_flags(&cluster[i], CN_VOTE_CAST, 0);
		}
	}
	windows = meet(mask);
	for (uint32_t i = 0; i < n_nodes; i++) {
		if ((windows >> i & 1) != 0) {
			cn_vote_last_man(&cluster[i]);
		}
	}
	return mask;
}

static void vote_is_contested__any_history__each_quorum_meets_each_ring_that_confirms(void **state)
{
	static const struct cn_vote_conf options[] = {{0}, {.two_node = true},
		{.tie = CN_VOTE_TIE_LOWEST}, {.tie = CN_VOTE_TIE_HIGHEST}, {.last_man = true},
		{.last_man = true, .tie = CN_VOTE_TIE_LOWEST}, {.device_votes = 1},
		{.device_votes = 2}, {.expected = 2}};
	uint64_t random = 1;

	(void)state;
	for (uint32_t k = 0; k < 5 * CN_ARRAY_LEN(options); k++) {
		struct cn_vote_conf conf = options[k / 5];
		uint32_t n = 2 + k % 5;
		uint64_t quorums = 0, confirming = 0; /* a bit for each set of nodes */
		int spare[64] = {0};

		conf.votes = 1;
		conf.listed_votes = conf.listed_voters = n;
		conf.expected = conf.expected != 0 ? conf.expected : n;
		start(n, &conf);
		(void)meet(all());
		assert_true(!quorate(all()) || confirms(all()));
		for (uint32_t step = 0; step < 300; step++) {
			uint32_t mask = random_ring(&conf, &random);
			const struct cn_vote *v = &cluster[__builtin_ctz(mask)];

			quorums |= (uint64_t)v->quorate << mask;
			confirming |= (uint64_t)(v->quorate && !cn_vote_is_contested(v)) << mask;
			spare[mask] = CN_MAX(spare[mask], (int)cn_vote_spare(v));
		}
		assert_true(k >= 5 || confirming == quorums); /* a plain majority loses nothing */
		for (uint32_t i = 0; i < 64 * 64; i++) {
			assert_true((quorums >> i / 64 & confirming >> i % 64 & 1) == 0 ||
				    __builtin_popcount(i / 64 & i % 64) > spare[i % 64]);
		}
	}
}

static void vote_is_contested__votes_set_by_hand__the_missing_nodes_still_count(void **state)
{
	const struct cn_vote_conf conf = {
		.votes = 1, .expected = 3, .listed_votes = 3, .listed_voters = 3};

	(void)state;
	start(3, &conf);
	(void)meet(0x1);
	cn_vote_set_expected(&cluster[0], 1);
	assert_true(quorate(0x1) && !confirms(0x1));
	(void)meet(0x2);
	cn_vote_set_votes(&cluster[1], 2, 10);
	assert_true(quorate(0x2) && !confirms(0x2));
}

static void vote_spare__quorum_without_a_majority_of_nodes__fewer(void **state)
{
	(void)state;
	assert_int_equal(spare_in(2, 3, (struct cn_vote_conf){.two_node = true}), 0);
	assert_int_equal(spare_in(4, 15, (struct cn_vote_conf){.tie = CN_VOTE_TIE_LOWEST}), 1);
	assert_int_equal(spare_in(4, 15, (struct cn_vote_conf){.last_man = true}), 1);
	assert_int_equal(spare_in(4, 15, (struct cn_vote_conf){.downscale = true}), 2);
	assert_int_equal(spare_in(4, 15, (struct cn_vote_conf){.master_wins = true}), 0);
	assert_int_equal(spare_in(4, 15, (struct cn_vote_conf){.device_votes = 1}), 1);
	assert_int_equal(spare_in(2, 3, (struct cn_vote_conf){.device_votes = 1}), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(vote_table__every_option_and_split__the_promised_side_is_quorate),
		cmocka_unit_test(vote_table__eight_nodes__every_size_of_a_split),
		cmocka_unit_test(vote_last_man__five_nodes_go_one_by_one__quorate_down_to_two),
		cmocka_unit_test(vote_hear__clean_leave_with_downscale__not_below_the_barrier),
		cmocka_unit_test(vote_list__node_three_was_there_before__side_of_one_loses),
		cmocka_unit_test(vote_list__losing_half_makes_its_ring_anew__still_loses),
		cmocka_unit_test(
			vote_tie__one_of_three_left_in_two_steps__loses_however_often_it_is_alone),
		cmocka_unit_test(vote_outlook__master_wins__the_device_is_worth_a_quorum),
		cmocka_unit_test(vote_master_wins__alone_of_four__quorate_until_withdrawn),
		cmocka_unit_test(vote_wait_for_all__join_fails_midway__still_waits),
		cmocka_unit_test(vote_wait_for_all__lost_and_back__waits_again),
		cmocka_unit_test(vote_set_expected__seven_on_three__quorum_is_four),
		cmocka_unit_test(
			vote_may_expect__without_quorum__any_number_from_the_votes_present),
		cmocka_unit_test(vote_set_votes__known_unknown_and_device__counted_or_ignored),
		cmocka_unit_test(vote_spare__majority__the_most_that_leaves_no_quorum_outside),
		cmocka_unit_test(
			vote_is_contested__any_history__each_quorum_meets_each_ring_that_confirms),
		cmocka_unit_test(
			vote_is_contested__votes_set_by_hand__the_missing_nodes_still_count),
		cmocka_unit_test(vote_spare__quorum_without_a_majority_of_nodes__fewer),
		cmocka_unit_test(vote_configure__more_expected__barrier_follows),
		cmocka_unit_test(vote_hear__more_nodes_than_places__the_dead_are_forgotten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
