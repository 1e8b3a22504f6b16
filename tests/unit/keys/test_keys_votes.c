/* SPDX-License-Identifier: BSD-3-Clause */
/* Which shared keys a ring may change, under each kind of quorum. */
#include "tests/sim/mutants.h"
#include "tests/unit/keys/bed.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
/* cmocka.h needs the headers above. */
#include <cmocka.h>

#define RECORD "shared.coronet.groups.0123456789abcdef"

static uint32_t pick_none(uint32_t below)
{
	(void)below;
	return 0;
}

/** @return the client's result */
static int set(uint32_t node, const char *key)
{
	static int rc;

	(void)bed_set(node, key, "x", &rc); /* the result is in rc */
	bed_settle();
	return rc;
}

static void start(uint32_t n, const struct cn_vote_conf *conf)
{
	bed_open(n);
	bed_quorum(conf);
	for (uint32_t node = 1; node <= n; node++) {
		bed_start(node);
	}
	bed_together();
	assert_int_equal(set(1, "shared.first"), 0);
}

/** Nodes 1 to n form one ring, and the others another. */
static void split_after(uint32_t n)
{
	uint32_t group[BED_NODES];

	for (uint32_t i = 0; i < BED_NODES; i++) {
		group[i] = i >= n;
	}
	bed_rings(group, true, pick_none);
	bed_settle();
}

static void write__halves_of_a_pair__only_records(void **state)
{
	struct cn_keys_version before;

	(void)state;
	start(2, &(struct cn_vote_conf){.two_node = true});
	before = bed_engine(1)->table.version;
	split_after(1);
	for (uint32_t node = 1; node <= 2; node++) {
		assert_true(bed_quorate(node));
		assert_int_equal(cn_keys_version_cmp(&bed_engine(node)->table.version, &before), 0);
		assert_int_equal(set(node, "shared.lock"), -EACCES);
		assert_int_equal(set(node, "shared.coronet.groups.mine"), -EACCES);
		assert_int_equal(set(node, RECORD), 0);
	}
	bed_together();
	assert_int_equal(set(2, "shared.lock"), 0);
}

static void write__refused_twice__logged_once(void **state)
{
	const char *line;

	(void)state;
	start(2, &(struct cn_vote_conf){.two_node = true});
	split_after(1);
	assert_null(strstr(bed_log(1), "refused"));
	assert_int_equal(set(1, "shared.a"), -EACCES);
	assert_int_equal(set(1, "shared.b"), -EACCES);
	line = strstr(bed_log(1), "refused: the missing nodes");
	assert_non_null(line);
	assert_null(strstr(line + 1, "refused"));
}

static void write__under_way_when_a_pair_splits__refused(void **state)
{
	static int rc;

	(void)state;
	start(2, &(struct cn_vote_conf){.two_node = true});
	assert_int_equal(bed_set(1, "shared.lock", "mine", &rc), 0);
	split_after(1);
	assert_int_equal(rc, -EACCES);
	assert_null(bed_get(1, "shared.lock"));
}

static void write__four_nodes_and_a_device__needs_three(void **state)
{
	(void)state;
	start(4, &(struct cn_vote_conf){.device_votes = 1});
	split_after(3);
	assert_int_equal(set(1, "shared.a"), 0);
	split_after(2);
	assert_true(bed_quorate(1));
	assert_int_equal(set(1, "shared.b"), -EACCES);
}

static void write__no_provider__needs_all(void **state)
{
	(void)state;
	start(3, NULL);
	split_after(2);
	assert_int_equal(set(1, "shared.a"), -EACCES);
	assert_non_null(strstr(bed_log(1), "provider: corosync_votequorum"));
	assert_int_equal(set(1, RECORD), -EACCES);
	bed_together();
	assert_int_equal(set(3, RECORD), 0);
}

static void record__half_of_a_pair_has_lost_its_file__the_other_keeps_its_keys(void **state)
{
	(void)state;
	start(2, &(struct cn_vote_conf){.two_node = true});
	bed_stop(2);
	assert_int_equal(unlink(bed_file(2)), 0);
	bed_start(2);
	split_after(1);
	assert_true(bed_quorate(2));
	assert_int_equal(set(2, RECORD), -EACCES);
	bed_together();
	assert_non_null(bed_get(2, "shared.first"));
	split_after(1);
	assert_int_equal(set(2, RECORD), 0);
}

static void record__the_whole_pair_had_no_keys__a_half_writes_it(void **state)
{
	(void)state;
	bed_open(2);
	bed_quorum(&(struct cn_vote_conf){.two_node = true});
	bed_start(1);
	bed_start(2);
	bed_together();
	split_after(1);
	assert_int_equal(set(2, RECORD), 0);
}

static void write__no_provider_and_no_nodelist__only_records(void **state)
{
	struct cn_map *map;

	(void)state;
	start(1, NULL);
	map = bed_engine(1)->host->keys;
	assert_int_equal(map->ops->del(map, "nodelist.node.0.nodeid"), 0);
	assert_int_equal(set(1, "shared.a"), -EACCES);
	assert_int_equal(set(1, RECORD), 0);
}

static void write__a_member_sends_no_synced__the_own_disk_decides(void **state)
{
	(void)state;
	start(2, &(struct cn_vote_conf){.two_node = true});
	bed_engine(1)->peers[1].reports_syncs = false;
	bed_full(2, true);
	bed_engine(2)->peers[1].reports_syncs = false;
	assert_int_equal(set(1, "shared.a"), 0);
}

int main(int argc, char **argv)
{
#define CASE(f) cmocka_unit_test_teardown(f, bed_close)
	const struct CMUnitTest tests[] = {
		CASE(write__halves_of_a_pair__only_records),
		CASE(write__refused_twice__logged_once),
		CASE(write__under_way_when_a_pair_splits__refused),
		CASE(write__four_nodes_and_a_device__needs_three),
		CASE(write__no_provider__needs_all),
		CASE(record__half_of_a_pair_has_lost_its_file__the_other_keeps_its_keys),
		CASE(record__the_whole_pair_had_no_keys__a_half_writes_it),
		CASE(write__a_member_sends_no_synced__the_own_disk_decides),
		CASE(write__no_provider_and_no_nodelist__only_records),
	};
#undef CASE

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
