/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicated disk's records: their stored bytes, and the verdicts on a log of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/disk/record.h"

static void layouts_stay_and_malformed_records_are_refused(void **state)
{
	const uint8_t extent[] = {7, [8] = 2, [16] = 'a', 'b'};
	uint8_t write[] = {
		1, [7] = 0x80, 7, [16] = 2, [24] = 3, [32] = 4, [40] = 5, [48] = 'a', 'b'};
	struct cn_record record = {CN_RECORD_WRITE, 7, 2, 3, 4, 5, "ab"};
	uint8_t bytes[sizeof write];

	(void)state;
	assert_int_equal(cn_record_encode(&record, bytes), sizeof write);
	assert_memory_equal(bytes, write, sizeof write);
	record.kind = CN_RECORD_EXTENT;
	assert_int_equal(cn_record_encode(&record, bytes), sizeof extent);
	assert_memory_equal(bytes, extent, sizeof extent);
	for (size_t len = 0; len <= sizeof write; len++) {
		assert_int_equal(cn_record_decode(write, len, &record), len == 48 || len == 50);
	}
	assert_true(
		record.kind == CN_RECORD_WRITE && record.client == 5 && record.data == write + 48);
	write[0] = CN_N_RECORD_KINDS;
	assert_false(cn_record_decode(write, sizeof write, &record));
}

static void each_rule_decides_a_record(void **state)
{
	static const struct {
		enum cn_record_verdict verdict;
		struct cn_record record;
	} log[] = {
		[1] = {CN_RECORD_ACCEPTED, {CN_RECORD_SIZE, .len = 100}},
		[2] = {CN_RECORD_INVALID, {CN_RECORD_SIZE, .len = 200}},
		[3] = {CN_RECORD_INVALID, {CN_RECORD_SIZE, .offset = 100, .len = 50}},
		[4] = {CN_RECORD_INVALID, {CN_RECORD_EXTENT, .offset = 99, .len = UINT64_MAX}},
		[5] = {CN_RECORD_ACCEPTED, {CN_RECORD_CONNECT, .server = 1}},
		[6] = {CN_RECORD_ACCEPTED, {CN_RECORD_WRITE, .server = 1, .client = 5}},
		[7] = {CN_RECORD_ACCEPTED, {CN_RECORD_CONNECT, .server = 2, .seen = 5}},
		[8] = {CN_RECORD_FENCED, {CN_RECORD_WRITE, .server = 1, .seen = 6, .client = 5}},
		/* A later client of the same server does not hide that fence. */
		[9] = {CN_RECORD_ACCEPTED, {CN_RECORD_CONNECT, .server = 1, .seen = 8}},
		[10] = {CN_RECORD_FENCED, {CN_RECORD_WRITE, .server = 1, .seen = 6, .client = 5}},
		[11] = {CN_RECORD_ACCEPTED, {CN_RECORD_WRITE, .server = 1, .seen = 7, .client = 5}},
		[12] = {CN_RECORD_ACCEPTED, {CN_RECORD_CONNECT_EXCLUSIVE, .server = 2, .seen = 11}},
		[13] = {CN_RECORD_SUPERSEDED,
			{CN_RECORD_WRITE, .server = 1, .seen = 12, .client = 9}},
		/* A dead connection takes the disk from nobody; a live one does. */
		[14] = {CN_RECORD_FENCED, {CN_RECORD_CONNECT_EXCLUSIVE, .server = 3, .seen = 11}},
		[15] = {CN_RECORD_ACCEPTED,
			{CN_RECORD_WRITE, .server = 2, .seen = 11, .client = 12}},
		[16] = {CN_RECORD_ACCEPTED, {CN_RECORD_CONNECT, .server = 3, .seen = 15}},
		[17] = {CN_RECORD_SUPERSEDED,
			{CN_RECORD_WRITE, .server = 2, .seen = 16, .client = 12}},
	};
	uint8_t stored[CN_DISK_STATE_LEN] = {0};

	(void)state;
	for (size_t i = 1; i < sizeof log / sizeof *log; i++) {
		struct cn_disk_state disk = cn_record_decode_state(stored);

		if (cn_record_judge(&disk, &log[i].record, i) != log[i].verdict) {
			fail_msg("record %zu has another verdict", i);
		}
		cn_record_encode_state(&disk, stored);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(layouts_stay_and_malformed_records_are_refused),
		cmocka_unit_test(each_rule_decides_a_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
