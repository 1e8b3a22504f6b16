/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages of synchronisation: barriers, service lists, announcements, each both ways.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/sync/sync_wire.h"

#include <stdlib.h>
#include <string.h>

static uint8_t bytes[1024];

static const struct cn_sync_msg barrier = {.kind = CN_SYNC_BARRIER, .ring = {.rep = 1, .seq = 5}};
static const struct cn_sync_msg build = {
	.kind = CN_SYNC_BUILD, .ring = {.rep = 1, .seq = 5}, .services = 0x2d};
static const struct cn_announce announce = {.version = 2,
	.release = 0x10203,
	.oldest = 0x900,
	.features = UINT64_C(0x8000000000000003),
	.window = 400,
	.rx_frames = 180};

static void put32(uint32_t off, uint32_t v)
{
	memcpy(bytes + off, &v, sizeof v);
}

/** The verdict on a copy in memory of exactly that size. */
static enum cn_verdict decode(size_t len, struct cn_sync_msg *ret)
{
	uint8_t *exact = malloc(len + 1);
	enum cn_verdict v;

	assert_non_null(exact);
	memcpy(exact + 1, bytes, len);
	v = cn_sync_wire_decode(exact + 1, len, false, ret);
	free(exact);
	return v;
}

static void sync_wire_encode__barrier__known_bytes(void **state)
{
	static const uint8_t want[32] = {[8] = 32, [16] = 1, [20] = 5};
	struct cn_sync_msg m;

	(void)state;
	assert_int_equal(cn_sync_wire_encode(&barrier, bytes, sizeof bytes), 32);
	assert_memory_equal(bytes, want, sizeof want);
	assert_int_equal(decode(32, &m), CN_OK);
	assert_int_equal(m.kind, CN_SYNC_BARRIER);
	assert_true(cn_ring_id_equal(&m.ring, &barrier.ring));
	assert_int_equal(m.services, 0);
}

static void sync_wire_encode__list__ids_ascending_rest_zero(void **state)
{
	static const uint32_t ids[5] = {0, 2, 3, 5, 0};
	struct cn_sync_msg m;

	(void)state;
	memset(bytes, 0xee, sizeof bytes);
	assert_int_equal(cn_sync_wire_encode(&build, bytes, sizeof bytes), 552);
	assert_int_equal(bytes[0], 1);
	assert_int_equal(bytes[32], 4);
	assert_memory_equal(bytes + 40, ids, sizeof ids);
	assert_int_equal(bytes[551], 0);
	assert_int_equal(bytes[552], 0xee);
	assert_int_equal(decode(552, &m), CN_OK);
	assert_int_equal(m.kind, CN_SYNC_BUILD);
	assert_int_equal(m.services, 0x2d);
}

static void sync_wire_decode__list_fields__verdicts(void **state)
{
	static const struct {
		uint32_t off, value;
		enum cn_verdict v;
	} row[] = {
		{32, 0, CN_OK}, {32, 128, CN_OK}, {32, 129, CN_DROP_BODY},
		{32, 0xffffffffu, CN_DROP_BODY}, {40, 63, CN_OK}, {40, 64, CN_DROP_BODY},
		{44, 1000000, CN_DROP_BODY}, {44, 0xffffffffu, CN_DROP_BODY},
		{56, 1000000, CN_OK}, /* behind the fourth entry nobody looks */
		{8, 551, CN_DROP_BODY}, {8, 32, CN_DROP_BODY}, {4, 0x1234, CN_OK}, /* padding */
		{0, 2, CN_DROP_SERVICE}, {0, 7, CN_DROP_SERVICE},
		{0, 0, CN_DROP_BODY}, /* a barrier of 552 bytes */
	};
	struct cn_sync_msg m;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(row); i++) {
		(void)cn_sync_wire_encode(&build, bytes, sizeof bytes);
		put32(row[i].off, row[i].value);
		assert_int_equal(decode(552, &m), row[i].v);
	}
}

static void sync_wire_decode__every_other_length__drop_body(void **state)
{
	struct cn_sync_msg m;

	(void)state;
	(void)cn_sync_wire_encode(&build, bytes, sizeof bytes);
	for (size_t len = 0; len < 600; len++) {
		assert_int_equal(decode(len, &m), len == 552 ? CN_OK : CN_DROP_BODY);
	}
	(void)cn_sync_wire_encode(&barrier, bytes, sizeof bytes);
	for (size_t len = 0; len < 64; len++) {
		assert_int_equal(decode(len, &m), len == 32 ? CN_OK : CN_DROP_BODY);
	}
}

static void sync_wire_announce_encode__fields__decode_again(void **state)
{
	struct cn_announce m;

	(void)state;
	assert_int_equal(cn_sync_wire_announce_encode(&announce, bytes, sizeof bytes),
		CN_SYNC_WIRE_ANNOUNCE_LEN);
	assert_memory_equal(bytes, "\0\0\x28\0\0\0\0\0\x30\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0", 24);
	assert_int_equal(cn_sync_wire_announce_decode(bytes, 48, false, &m), CN_OK);
	assert_int_equal(m.version, 2);
	assert_true(m.features == announce.features);
	assert_int_equal(m.window, 400);
	assert_int_equal(m.rx_frames, 180);
	assert_true(m.release == 0x10203 && m.oldest == 0x900);
	put32(8, 40);
	put32(16, 1); /* version 1 ends before them */
	assert_int_equal(cn_sync_wire_announce_decode(bytes, 40, false, &m), CN_OK);
	assert_true(m.release == 0 && m.oldest == 0);
}

static void sync_wire_announce_decode__fields_and_lengths__verdicts(void **state)
{
	static const struct {
		uint32_t off, value, len;
		enum cn_verdict v;
	} row[] = {
		{16, 1, 40, CN_OK},
		{16, 0, 40, CN_DROP_BODY}, /* version */
		{32, 0, 48, CN_DROP_BODY}, /* window */
		{36, 0, 48, CN_DROP_BODY}, /* capacity */
		{16, 1, 39, CN_DROP_BODY},
		{16, 1, 16, CN_DROP_BODY},
		{16, 1, 48, CN_DROP_BODY},
		{16, 3, 56, CN_OK}, /* a later version with more behind */
		{16, 2, 40, CN_DROP_BODY},
		{0, 0x00280001, 40, CN_DROP_SERVICE},
		{0, 0x00020000, 40, CN_DROP_SERVICE},
	};
	struct cn_announce m;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(row); i++) {
		memset(bytes, 0, sizeof bytes);
		(void)cn_sync_wire_announce_encode(&announce, bytes, sizeof bytes);
		put32(8, row[i].len);
		put32(row[i].off, row[i].value);
		assert_int_equal(
			cn_sync_wire_announce_decode(bytes, row[i].len, false, &m), row[i].v);
	}
}

static void sync_wire_encode__impossible__asserts(void **state)
{
	struct cn_announce a = announce;

	(void)state;
	expect_assert_failure((void)cn_sync_wire_encode(&barrier, bytes, 31));
	expect_assert_failure((void)cn_sync_wire_encode(&build, bytes, 551));
	a.window = 0;
	expect_assert_failure((void)cn_sync_wire_announce_encode(&a, bytes, sizeof bytes));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sync_wire_encode__barrier__known_bytes),
		cmocka_unit_test(sync_wire_encode__list__ids_ascending_rest_zero),
		cmocka_unit_test(sync_wire_decode__list_fields__verdicts),
		cmocka_unit_test(sync_wire_decode__every_other_length__drop_body),
		cmocka_unit_test(sync_wire_announce_encode__fields__decode_again),
		cmocka_unit_test(sync_wire_announce_decode__fields_and_lengths__verdicts),
		cmocka_unit_test(sync_wire_encode__impossible__asserts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
