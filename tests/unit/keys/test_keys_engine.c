/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The engine of replicated keys on rings that the bed makes: what clients are told, when, and what
 * becomes of what was under way.
 */
#include "tests/sim/mutants.h"
#include "tests/unit/keys/bed.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

static const uint32_t together[BED_NODES];
static int rc;
static int rc2;
static int rc3;
static int rc4;

static uint32_t pick_none(uint32_t below)
{
	(void)below;
	return 0;
}

static void start(uint32_t n)
{
	bed_open(n);
	for (uint32_t i = 1; i <= n; i++) {
		bed_start(i);
	}
	bed_together();
	bed_settle();
}

static void write__ring_with_quorum__everywhere_and_answered(void **state)
{
	(void)state;
	start(3);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	assert_int_equal(rc, BED_WAITS);
	assert_null(bed_get(1, "shared.a")); /* not before its turn in the order */
	bed_settle();
	assert_int_equal(rc, 0);
	bed_check_equal();
	assert_string_equal(bed_get(3, "shared.a"), "one");
	assert_int_equal(bed_engine(2)->table.version.pos, 1);
	assert_int_equal(access(bed_file(2), R_OK), 0);
}

static void write__no_ring_or_no_quorum__refused(void **state)
{
	static const uint32_t apart[BED_NODES] = {0, 0, 1};

	(void)state;
	bed_open(3);
	bed_start(1);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), -EAGAIN);
	bed_start(2);
	bed_start(3);
	bed_rings(apart, true, pick_none);
	assert_int_equal(bed_set(3, "shared.a", "x", &rc), -EACCES);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_settle();
	bed_together();
	assert_string_equal(bed_get(3, "shared.a"), "one");
	bed_rings(together, false, pick_none);
	assert_int_equal(bed_set(1, "shared.a", "two", &rc2), -EAGAIN);
	bed_together();
	bed_full(1, true);
	assert_int_equal(bed_set(1, "shared.a", "two", &rc2), -EAGAIN);
}

static void write__member_without_these_keys__read_only_until_it_goes(void **state)
{
	(void)state;
	start(2);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_settle();
	bed_stranger(true);
	bed_together();
	assert_int_equal(bed_set(1, "shared.a", "two", &rc), -EACCES);
	assert_non_null(strstr(bed_log(1), "read-only"));
	bed_stranger(false);
	bed_together();
	assert_int_equal(bed_set(1, "shared.a", "two", &rc), 0);
	bed_settle();
	assert_int_equal(rc, 0);
	assert_non_null(strstr(bed_log(1), "again"));
	bed_check_equal();
}

/** Every node drops such a message, and with it the answer. */
static void write__nothing_of_some_length__refused_at_once(void **state)
{
	const struct cn_map_value odd = {.type = CN_MAP_NONE, .len = 3, .data = "abc"};
	const struct cn_map_value text = {.type = CN_MAP_STR, .len = 2, .data = "a"};
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SET, .key = "shared.a", .value = odd};

	(void)state;
	start(1);
	assert_int_equal(bed_write(1, &w, &rc), -EINVAL);
	w.kind = CN_MAP_WRITE_SWAP;
	assert_int_equal(bed_write(1, &w, &rc), -EINVAL);
	w.value = text;
	w.expected = odd;
	assert_int_equal(bed_write(1, &w, &rc), -EINVAL);
	w.expected.len = 0;
	assert_int_equal(bed_write(1, &w, &rc), 0);
	bed_settle();
	assert_int_equal(rc, 0);
}

static void write__ring_changes_before_its_turn__sent_again_for_the_new_one(void **state)
{
	(void)state;
	start(3);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_together();
	assert_int_equal(rc, BED_WAITS);
	bed_settle();
	assert_int_equal(rc, 0);
	bed_check_equal();
	assert_string_equal(bed_get(2, "shared.a"), "one");
	/* And where the new ring has no quorum, it is told. */
	assert_int_equal(bed_set(1, "shared.b", "one", &rc), 0);
	bed_rings((const uint32_t[BED_NODES]){0, 1, 1}, true, pick_none);
	bed_settle();
	assert_int_equal(rc, -EACCES);
	assert_null(bed_get(1, "shared.b"));
}

/** What pick_script() answers one after the other, and then 0: how many tries to find a message
 * that is under way; for each whose, who else has it, and whether not all; then for each node, if
 * all have it, whether it comes behind the transitional configuration. */
static uint32_t script[16];
static uint32_t script_at;

static uint32_t pick_script(uint32_t below)
{
	return script_at == CN_ARRAY_LEN(script) ? 0 : script[script_at++] % below;
}

/** The last node's ring breaks off, and the others' goes on. */
static void part_last(const uint32_t *how, uint32_t n)
{
	memset(script, 0, sizeof script);
	memcpy(script, how, n * sizeof *how);
	script_at = 0;
	bed_rings((const uint32_t[BED_NODES]){0, 0, 1}, true, pick_script);
	bed_settle();
}

static void write__carried_out_in_a_minority__nobody_knows_and_overwritten(void **state)
{
	static const uint32_t alone[] = {3, 2, 0, 1, 2, 0, 1, 2, 0, 1};

	(void)state;
	start(3);
	assert_int_equal(bed_set(1, "shared.a", "agreed", &rc2), 0);
	bed_settle();
	assert_int_equal(bed_set(3, "shared.b", "alone", &rc4), 0);
	assert_int_equal(bed_set(3, "shared.a", "alone", &rc), 0);
	assert_int_equal(bed_set(3, "shared.b", "alone too", &rc3), 0);
	part_last(alone, CN_ARRAY_LEN(alone));
	assert_string_equal(bed_get(3, "shared.a"), "alone");
	assert_int_equal(rc, -EIO);
	bed_together();
	bed_settle();
	bed_check_equal();
	/* Three changes alone are less than one with quorum, and than a ring with quorum. */
	assert_string_equal(bed_get(3, "shared.a"), "agreed");
	assert_null(bed_get(3, "shared.b"));
	assert_non_null(strstr(bed_log(3), "Shared keys updated"));
}

static void write__carried_out_in_a_minority_and_by_the_others__stands(void **state)
{
	static const uint32_t all[] = {1, 2, 0, 0, 0, 0, 1};

	(void)state;
	start(3);
	assert_int_equal(bed_set(3, "shared.lock", "mine", &rc), 0);
	part_last(all, CN_ARRAY_LEN(all));
	assert_string_equal(bed_get(1, "shared.lock"), "mine");
	assert_int_equal(rc, -EIO); /* not -EACCES, which says that it is not done */
}

static void write__first_ever_and_in_a_minority__nobody_knows_and_stands(void **state)
{
	static const uint32_t alone[] = {1, 2, 0, 1};

	(void)state;
	start(3);
	assert_int_equal(bed_set(3, "shared.lock", "mine", &rc), 0);
	part_last(alone, CN_ARRAY_LEN(alone));
	assert_null(bed_get(1, "shared.lock"));
	assert_int_equal(rc, -EIO);
	/* The others had no keys, and so no mark that would make theirs the later ones. */
	bed_together();
	bed_settle();
	bed_check_equal();
	assert_string_equal(bed_get(1, "shared.lock"), "mine");
}

static void sync__node_that_lost_everything__has_it_all_again(void **state)
{
	char key[32];

	(void)state;
	start(3);
	for (unsigned i = 0; i < 200; i++) {
		static char value[4000];
		(void)snprintf(key, sizeof key, "shared.%u", i);
		memset(value, 'a' + (int)(i % 26), sizeof value - 1);
		assert_int_equal(bed_set(1 + i % 3, key, value, &rc), 0);
		bed_settle();
		assert_int_equal(rc, 0);
	}
	bed_stop(2);
	assert_int_equal(unlink(bed_file(2)), 0);
	bed_start(2);
	bed_together();
	bed_settle();
	bed_check_equal();
	assert_int_equal(bed_engine(2)->table.n, 200);
	bed_stop(2);
	bed_start(2); /* from its own file */
	assert_int_equal(bed_engine(2)->table.n, 200);
	bed_together();
	bed_check_equal();
}

static void sync__two_nodes_missed_different_changes__only_their_buckets_travel(void **state)
{
	static int results[200];
	char key[32], value[1000] = "";
	uint64_t sent;

	(void)state;
	start(5);
	memset(value, 'v', sizeof value - 1);
	for (uint32_t i = 0; i < 200; i++) {
		(void)snprintf(key, sizeof key, "shared.k%u", i);
		assert_int_equal(bed_set(1, key, value, &results[i]), 0);
		bed_deliver(BED_MESSAGES, pick_none);
	}
	bed_settle();
	bed_stop(5);
	bed_together();
	assert_int_equal(bed_set(1, "shared.k7", "changed", &rc), 0);
	bed_settle();
	bed_stop(4);
	bed_together();
	assert_int_equal(bed_set(1, "shared.new", "added", &results[0]), 0);
	assert_int_equal(
		bed_write(1,
			&(struct cn_map_write){.kind = CN_MAP_WRITE_DELETE, .key = "shared.k9"},
			&rc),
		0);
	bed_settle();
	sent = bed_sync_bytes(1);
	bed_start(4);
	bed_start(5);
	bed_together();
	bed_check_equal();
	assert_int_equal(bed_engine(5)->table.n, 200);
	assert_null(bed_get(5, "shared.k9"));
	assert_in_range(bed_sync_bytes(1) - sent, 1, 12 * sizeof value);
}

static void sync__same_keys_and_an_older_version__only_that_is_taken_over(void **state)
{
	struct cn_keys_version later;

	(void)state;
	start(3);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_settle();
	bed_stop(3);
	bed_together(); /* marks a new version */
	bed_settle();
	later = bed_engine(1)->table.version;
	bed_start(3);
	assert_true(cn_keys_version_cmp(&bed_engine(3)->table.version, &later) < 0);
	bed_together();
	bed_check_equal();
	assert_null(strstr(bed_log(1), "sending this node's"));
	bed_stop(3);
	bed_start(3); /* from its own file */
	assert_int_equal(cn_keys_version_cmp(&bed_engine(3)->table.version, &later), 0);
	assert_string_equal(bed_get(3, "shared.a"), "one");
}

static void sync__no_room_for_the_snapshot__goes_on_when_there_is(void **state)
{
	(void)state;
	start(2);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_settle();
	bed_stop(2);
	assert_int_equal(unlink(bed_file(2)), 0);
	bed_start(2);
	bed_full(1, true);
	bed_rings(together, false, pick_none);
	bed_full(1, false);
	bed_together();
	bed_check_equal();
	assert_string_equal(bed_get(2, "shared.a"), "one");
}

static void sync__snapshot_is_not_what_it_says__file_keeps_what_it_had(void **state)
{
	struct cn_keys_version before;

	(void)state;
	start(3);
	assert_int_equal(bed_set(1, "shared.a", "old", &rc), 0);
	bed_settle();
	before = bed_engine(3)->table.version;
	bed_stop(3);
	bed_together();
	assert_int_equal(bed_set(1, "shared.a", "new", &rc2), 0);
	bed_settle();
	bed_engine(1)->table.digest ^= 1;
	bed_engine(2)->table.digest ^= 1;
	bed_start(3);
	bed_may_leave(3);
	bed_together();
	assert_non_null(strstr(bed_log(3), "exiting"));
	/* It hears the others until it has left. */
	assert_int_equal(bed_set(1, "shared.b", "new", &rc3), 0);
	bed_settle();
	if (bed_runs(3)) {
		bed_stop(3);
	}
	bed_start(3);
	assert_string_equal(bed_get(3, "shared.a"), "old");
	assert_int_equal(cn_keys_version_cmp(&bed_engine(3)->table.version, &before), 0);
}

static void message__malformed_or_out_of_place__ignored(void **state)
{
	struct cn_keys_wire m = {.kind = CN_KEYS_WIRE_STATE, .ring_seq = 1000, .pos = 1};
	uint8_t buf[CN_KEYS_WIRE_HEAD];

	(void)state;
	start(2);
	bed_forge(1, 1, "", 0);
	bed_forge(1, 5, "x", 1);
	memset(buf, 0xff, sizeof buf);
	bed_forge(1, 1, buf, sizeof buf);
	bed_forge(1, 1, buf, cn_keys_wire_encode(&m, buf, sizeof buf));
	m.kind = CN_KEYS_WIRE_PART;
	bed_forge(1, 1, buf, cn_keys_wire_encode(&m, buf, sizeof buf));
	m.kind = CN_KEYS_WIRE_MARK; /* of another ring */
	bed_forge(1, 1, buf, cn_keys_wire_encode(&m, buf, sizeof buf));
	assert_int_equal(bed_engine(2)->table.version.ring_seq, 0);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_settle();
	assert_int_equal(rc, 0);
	bed_check_equal();
}

static void forget__client_gone__nobody_is_told(void **state)
{
	struct cn_map *m;

	(void)state;
	start(1);
	m = bed_engine(1)->table.map;
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	m->ops->owner(m, "shared.a")->forget(bed_engine(1), &rc);
	bed_settle();
	assert_int_equal(rc, BED_WAITS);
	assert_string_equal(bed_get(1, "shared.a"), "one");
}

static void file__torn_or_foreign__said_and_made_good(void **state)
{
	FILE *f;

	(void)state;
	start(2);
	assert_int_equal(bed_set(1, "shared.a", "one", &rc), 0);
	bed_settle();
	bed_stop(1);
	f = fopen(bed_file(1), "ab");
	assert_non_null(f);
	assert_int_equal(fwrite("torn", 1, 4, f), 4);
	assert_int_equal(fclose(f), 0);
	bed_start(1);
	assert_non_null(strstr(bed_log(1), "a crash interrupted"));
	assert_string_equal(bed_get(1, "shared.a"), "one");
	bed_stop(1);
	f = fopen(bed_file(1), "wb");
	assert_non_null(f);
	assert_int_equal(fwrite("what", 1, 4, f), 4);
	assert_int_equal(fclose(f), 0);
	bed_start(1);
	assert_non_null(strstr(bed_log(1), "is corrupt"));
	bed_together();
	bed_check_equal();
	assert_string_equal(bed_get(1, "shared.a"), "one");
}

/* With the name of a mutant and of a test, it runs that test with that fault. */
int main(int argc, char **argv)
{
#define CASE(f) cmocka_unit_test_teardown(f, bed_close)
	const struct CMUnitTest tests[] = {
		CASE(write__ring_with_quorum__everywhere_and_answered),
		CASE(write__no_ring_or_no_quorum__refused),
		CASE(write__member_without_these_keys__read_only_until_it_goes),
		CASE(write__nothing_of_some_length__refused_at_once),
		CASE(write__ring_changes_before_its_turn__sent_again_for_the_new_one),
		CASE(write__carried_out_in_a_minority__nobody_knows_and_overwritten),
		CASE(write__carried_out_in_a_minority_and_by_the_others__stands),
		CASE(write__first_ever_and_in_a_minority__nobody_knows_and_stands),
		CASE(sync__node_that_lost_everything__has_it_all_again),
		CASE(sync__two_nodes_missed_different_changes__only_their_buckets_travel),
		CASE(sync__same_keys_and_an_older_version__only_that_is_taken_over),
		CASE(sync__no_room_for_the_snapshot__goes_on_when_there_is),
		CASE(sync__snapshot_is_not_what_it_says__file_keeps_what_it_had),
		CASE(message__malformed_or_out_of_place__ignored),
		CASE(forget__client_gone__nobody_is_told),
		CASE(file__torn_or_foreign__said_and_made_good),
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
