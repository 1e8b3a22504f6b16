/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What votequorum makes of the keys: votes of the list of nodes, and what is read once.
 */
#include "controlplane/engines/votequorum/vq_conf.h"

#include "controlplane/cmap/cmap_store.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cmap_store *store;
static struct cn_map *keys;

/** Three nodes; this is the first. */
static int setup(void **state)
{
	char key[64];

	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	keys = cn_cmap_store_map(store);
	for (uint32_t i = 0; i < 3; i++) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.ring0_addr", i);
		assert_int_equal(cn_map_set_str(keys, key, "10.1.1.1"), 0);
	}
	assert_int_equal(cn_map_set_u32(keys, "nodelist.local_node_pos", 0), 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_cmap_store_close(store);
	return 0;
}

static void read__tie_breaker__as_it_stands_at_the_start(void **state)
{
	struct cn_vq_conf conf;
	struct cn_vq_conf later;

	(void)state;
	assert_int_equal(cn_map_set_u8(keys, "quorum.auto_tie_breaker", 1), 0);
	assert_int_equal(cn_map_set_u8(keys, "quorum.wait_for_all", 1), 0);
	assert_int_equal(cn_map_set_str(keys, "quorum.auto_tie_breaker_node", "3 1"), 0);
	assert_null(cn_vq_conf_read(keys, NULL, &conf));
	assert_int_equal(conf.vote.tie, CN_VOTE_TIE_LIST);
	assert_int_equal(conf.vote.n_list, 2);
	assert_int_equal(cn_map_set_u8(keys, "quorum.auto_tie_breaker", 0), 0);
	assert_null(cn_vq_conf_read(keys, &conf, &later));
	assert_int_equal(later.vote.tie, CN_VOTE_TIE_LIST);
	assert_int_equal(later.vote.list[0], 3);
	assert_null(cn_vq_conf_read(keys, NULL, &conf));
	assert_int_equal(conf.vote.tie, CN_VOTE_TIE_NONE);
	assert_non_null(conf.warning);
}

static void read__sections_without_an_address__others_keep_their_votes(void **state)
{
	struct cn_vq_conf conf;

	(void)state;
	/* The second of four sections is empty, the third has no address, and there is an 11th. */
	assert_int_equal(keys->ops->del(keys, "nodelist.node.1.ring0_addr"), 0);
	assert_int_equal(keys->ops->del(keys, "nodelist.node.2.ring0_addr"), 0);
	assert_int_equal(cn_map_set_u32(keys, "nodelist.node.2.nodeid", 3), 0);
	assert_int_equal(cn_map_set_str(keys, "nodelist.node.3.ring0_addr", "10.1.1.4"), 0);
	assert_int_equal(cn_map_set_str(keys, "nodelist.node.10.ring0_addr", "10.1.1.9"), 0);
	assert_int_equal(cn_map_set_u32(keys, "nodelist.node.10.quorum_votes", 3), 0);
	assert_int_equal(cn_map_set_u32(keys, "nodelist.local_node_pos", 10), 0);
	assert_null(cn_vq_conf_read(keys, NULL, &conf));
	assert_int_equal(conf.vote.expected, 5);
	assert_int_equal(conf.vote.votes, 3);
}

static void read__any_set_of_links__each_node_counts_once(void **state)
{
	struct cn_vq_conf conf;

	(void)state;
	assert_int_equal(keys->ops->del(keys, "nodelist.node.0.ring0_addr"), 0);
	assert_int_equal(cn_map_set_str(keys, "nodelist.node.0.ring3_addr", "10.1.3.1"), 0);
	assert_int_equal(cn_map_set_str(keys, "nodelist.node.0.ring7_addr", "10.1.7.1"), 0);
	assert_int_equal(cn_map_set_str(keys, "nodelist.node.1.ring1_addr", "10.1.2.2"), 0);
	assert_null(cn_vq_conf_read(keys, NULL, &conf));
	assert_int_equal(conf.vote.expected, 3);
}

static void read__two_node_beside_a_device__what_is_at_work_stays(void **state)
{
	struct cn_vq_conf conf;
	struct cn_vq_conf later;

	(void)state;
	assert_int_equal(keys->ops->del(keys, "nodelist.node.2.ring0_addr"), 0);
	assert_int_equal(cn_map_set_str(keys, "quorum.device.model", "net"), 0);
	assert_null(cn_vq_conf_read(keys, NULL, &conf));
	assert_int_equal(conf.vote.device_votes, 1);
	assert_int_equal(conf.vote.expected, 3);
	assert_int_equal(cn_map_set_u8(keys, "quorum.two_node", 1), 0);
	for (int works = 0; works < 2; works++) {
		conf.device_works = works;
		assert_non_null(cn_vq_conf_read(keys, &conf, &later));
		assert_int_equal(later.vote.device_votes, works ? 1 : 0);
		assert_int_equal(later.vote.expected, works ? 3 : 2);
		assert_true(later.vote.two_node == !works);
		assert_true(later.vote.wait_for_all == !works);
	}
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(read__tie_breaker__as_it_stands_at_the_start),
		T(read__sections_without_an_address__others_keep_their_votes),
		T(read__any_set_of_links__each_node_counts_once),
		T(read__two_node_beside_a_device__what_is_at_work_stays),
	};

	return cmocka_run_group_tests_name("vq_conf", tests, NULL, NULL);
}
