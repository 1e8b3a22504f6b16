/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shared keys in rings whose number some members cannot store.
 */
#include "tests/unit/keys/bed.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* cmocka.h needs the headers above. */
#include <cmocka.h>

/** Changes a key and delivers everything. @return the client's result */
static int set(uint32_t node, const char *value)
{
	static int rc;

	(void)bed_set(node, "shared.a", value, &rc); /* the result is in rc */
	bed_settle();
	return rc;
}

static void form_ring(void)
{
	bed_together();
	bed_settle();
}

/** Three nodes with a key; then node 1 can no longer store ring numbers. */
static int setup(void **state)
{
	(void)state;
	bed_open(3);
	for (uint32_t node = 1; node <= 3; node++) {
		bed_start(node);
	}
	form_ring();
	assert_int_equal(set(1, "old"), 0);
	bed_ring_disk_failed(1, true);
	return 0;
}

static void forge(uint32_t from, const struct cn_keys_wire *m)
{
	uint8_t buf[CN_KEYS_WIRE_WRITE_MAX];

	bed_forge(from, CN_KEYS_WIRE_FN, buf, cn_keys_wire_encode(m, buf, sizeof buf));
}

static void version__later_quorum_has_a_lower_number__its_change_stays(void **state)
{
	(void)state;
	bed_stop(3);
	bed_next_ring_seq(5000);
	form_ring();
	bed_stop(1);
	bed_stop(2);

	bed_ring_disk_failed(1, false);
	bed_start(1);
	bed_start(3);
	bed_next_ring_seq(1000);
	form_ring();
	assert_int_equal(set(3, "new"), 0);

	bed_start(2);
	bed_next_ring_seq(6000);
	form_ring();
	bed_check_equal();
	assert_string_equal(bed_get(3, "shared.a"), "new");
}

static void write__one_of_three_disks_failed__accepted(void **state)
{
	(void)state;
	form_ring();
	assert_int_equal(set(2, "new"), 0);
	assert_null(strstr(bed_log(2), "read-only"));
}

static void write__failed_member_has_most_votes__refused(void **state)
{
	(void)state;
	bed_votes(1, 3);
	form_ring();
	assert_int_equal(set(2, "new"), -EACCES);
}

static void write__one_of_two_disks_failed__refused_until_it_recovers(void **state)
{
	uint64_t ring_seq;

	(void)state;
	bed_stop(3);
	form_ring();
	ring_seq = bed_engine(2)->ring_seq;
	assert_int_equal(set(1, "new"), -EACCES);
	assert_int_equal(set(2, "new"), -EACCES);
	assert_non_null(strstr(
		bed_log(2), "1 of 2 members cannot store the ring id (the first is node 1)"));
	assert_true(bed_engine(2)->table.version.ring_seq < ring_seq);

	bed_full(1, true); /* STORED has to be sent again */
	bed_ring_disk_failed(1, false);
	bed_full(1, false);
	bed_settle();
	assert_non_null(strstr(bed_log(2), "writable again"));
	assert_int_equal(bed_engine(2)->table.version.ring_seq, ring_seq);
	assert_int_equal(set(2, "new"), 0);
	bed_check_equal();
}

static void stored__of_another_ring__ignored(void **state)
{
	(void)state;
	bed_stop(3);
	form_ring();
	forge(1, &(struct cn_keys_wire){.kind = CN_KEYS_WIRE_STORED,
			 .rep = 1,
			 .ring_seq = bed_engine(2)->ring_seq - 4});
	assert_int_equal(set(2, "new"), -EACCES);
}

/** The rule binds senders only: a member that skipped a change would differ. */
static void write__delivered_although_read_only__applied(void **state)
{
	(void)state;
	bed_stop(3);
	form_ring();
	forge(2, &(struct cn_keys_wire){.kind = CN_KEYS_WIRE_WRITE,
			 .rep = 1,
			 .ring_seq = bed_engine(2)->ring_seq,
			 .write = {.kind = CN_MAP_WRITE_DELETE, .key = "shared.a"}});
	assert_null(bed_get(1, "shared.a"));
	bed_check_equal();
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, bed_close)
	const struct CMUnitTest tests[] = {
		CASE(version__later_quorum_has_a_lower_number__its_change_stays),
		CASE(write__one_of_three_disks_failed__accepted),
		CASE(write__failed_member_has_most_votes__refused),
		CASE(write__one_of_two_disks_failed__refused_until_it_recovers),
		CASE(stored__of_another_ring__ignored),
		CASE(write__delivered_although_read_only__applied),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
