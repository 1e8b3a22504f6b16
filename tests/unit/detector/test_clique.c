/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule that chooses a ring, against trying every set; and its bound.
 */
#include "dataplane/detector/choice/clique.h"
#include "tests/sim/rng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct cn_graph g;
static struct cn_node_set all;

static void connect_all(uint32_t n)
{
	all = (struct cn_node_set){0};
	g.n = n;
	for (uint32_t i = 0; i < n; i++) {
		cn_node_set_put(&all, i, true);
	}
	for (uint32_t i = 0; i < n; i++) {
		g.connected[i] = all;
		g.votes[i] = 1;
		g.ring[i] = 0;
	}
}

static void cut(uint32_t a, uint32_t b)
{
	cn_node_set_put(&g.connected[a], b, a == b);
	cn_node_set_put(&g.connected[b], a, a == b);
}

static uint64_t chosen(void)
{
	struct cn_clique c;

	assert_true(cn_clique_search(&g, &all, &c));
	return c.nodes.word[0];
}

static void votes_then_present_members_then_ids(void **state)
{
	(void)state;
	connect_all(3);
	cut(0, 2);
	assert_int_equal(chosen(), 0x3);
	g.ring[1] = 1;
	g.ring[2] = 1;
	assert_int_equal(chosen(), 0x6);
	g.votes[0] = 2;
	assert_int_equal(chosen(), 0x3);
}

static void the_search_finds_the_best_of_all_sets(void **state)
{
	struct cn_rng r = cn_rng_init(1, 1);

	(void)state;
	for (uint32_t round = 0; round < 300; round++) {
		struct cn_clique best = {0};

		connect_all((uint32_t)cn_rng_range(&r, 1, 10));
		for (uint32_t i = 0; i < g.n; i++) {
			g.votes[i] = (uint32_t)cn_rng_below(&r, 3);
			g.ring[i] = (uint16_t)cn_rng_below(&r, g.n);
		}
		for (uint64_t k = cn_rng_below(&r, 25); k != 0; k--) {
			uint32_t a = (uint32_t)cn_rng_below(&r, g.n);

			cut(a, (uint32_t)cn_rng_below(&r, g.n));
		}
		for (uint64_t set = 1; set < 1ul << g.n; set++) {
			struct cn_clique c = cn_clique_of(&g, &(struct cn_node_set){.word = {set}});

			if (cn_clique_is_connected(&g, &c.nodes) && cn_clique_beats(&c, &best)) {
				best = c;
			}
		}
		assert_int_equal(chosen(), best.nodes.word[0]);
	}
}

static void beyond_the_bound_a_connected_set_is_found(void **state)
{
	struct cn_clique c;

	(void)state;
	connect_all(CN_NODES_MAX);
	for (uint32_t i = 0; i < CN_NODES_MAX; i += 2) {
		cut(i, i + 1);
	}
	assert_false(cn_clique_search(&g, &all, &c));
	assert_true(cn_clique_is_connected(&g, &c.nodes));
	assert_int_equal(c.votes, CN_NODES_MAX / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(votes_then_present_members_then_ids),
		cmocka_unit_test(the_search_finds_the_best_of_all_sets),
		cmocka_unit_test(beyond_the_bound_a_connected_set_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
