/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The PARK packet's bytes in both byte orders, what its decoder refuses, and its timestamps.
 */
#include "dataplane/totem/park_wire.h"

#include "dataplane/totem/wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define LEN      CN_PARK_WIRE_BYTES(2)
#define COUNT_AT (CN_PARK_WIRE_BYTES(0) - 4)

#define LE(n) n, 0, 0, 0
#define BE(n) 0, 0, 0, n

static const struct cn_park_packet packet = {.nodeid = 1,
	.target = 2,
	.ring = {.rep = 3, .seq = 4},
	.flags = CN_PARK_HOLDER | CN_PARK_ACK,
	.token_seq = 6,
	.seq = 7,
	.aru = 8,
	.stable = 9,
	.stamp = 10,
	.echo = 11,
	.n_missing = 2,
	.missing = {12, 13}};
static const uint8_t little[LEN] = {0x70, 0xC0, 3, 5, 3, LE(1), LE(2), LE(3), LE(4), LE(0), LE(5),
	LE(6), LE(7), LE(8), LE(9), LE(10), LE(11), LE(2), LE(12), LE(13)};
static const uint8_t big[LEN] = {0xC0, 0x70, 3, 5, 3, BE(1), BE(2), BE(3), BE(0), BE(4), BE(5),
	BE(6), BE(7), BE(8), BE(9), BE(10), BE(11), BE(2), BE(12), BE(13)};
static const uint8_t *const native = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? little : big;

static void codec__either_byte_order__same_packet(void **state)
{
	const uint8_t *const orders[] = {little, big};
	uint8_t bytes[LEN];

	(void)state;
	cn_park_wire_encode(&packet, bytes);
	assert_memory_equal(bytes, native, LEN);
	for (size_t i = 0; i < CN_ARRAY_LEN(orders); i++) {
		struct cn_park_packet m;
		struct cn_hold_cancel old;

		assert_int_equal(cn_park_wire_decode(orders[i], LEN, &m), CN_OK);
		cn_park_wire_encode(&m, bytes);
		assert_memory_equal(bytes, native, LEN);
		/* What a node without the feature makes of it. */
		assert_int_equal(cn_wire_hold_cancel_decode(orders[i], LEN, &old), CN_OK);
		assert_true(cn_ring_id_equal(&old.ring, &packet.ring));
	}
}

static void decode__cut_anywhere__short(void **state)
{
	struct cn_park_packet m;

	(void)state;
	for (size_t len = 0; len < LEN; len++) {
		assert_int_equal(cn_park_wire_decode(little, len, &m), CN_DROP_SHORT);
		assert_int_equal(cn_park_wire_decode(big, len, &m), CN_DROP_SHORT);
	}
}

static void decode__count_or_type_wrong__refused(void **state)
{
	static const struct {
		size_t at;
		uint8_t byte;
		enum cn_verdict verdict;
	} rows[] = {
		{COUNT_AT, 0, CN_OK}, /* with trailing bytes */
		{COUNT_AT, CN_WIRE_RTR_MAX, CN_OK},
		{COUNT_AT, CN_WIRE_RTR_MAX + 1, CN_DROP_COUNT},
		{COUNT_AT + 3, 0xFF, CN_DROP_COUNT},
		{3, CN_WIRE_MCAST, CN_DROP_TYPE},
		{4, 0, CN_DROP_TYPE},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(rows); i++) {
		uint8_t bytes[CN_PARK_WIRE_BYTES(CN_WIRE_RTR_MAX + 1)] = {0};
		struct cn_park_packet m;

		memcpy(bytes, little, LEN);
		bytes[rows[i].at] = rows[i].byte;
		assert_int_equal(cn_park_wire_decode(bytes, sizeof bytes, &m), rows[i].verdict);
	}
}

static void decode__offer__ends_the_packet_and_is_in_host_order(void **state)
{
	const uint8_t *const orders[] = {little, big};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(orders); i++) {
		uint8_t bytes[LEN + 4 + 3 + 1] = {0};
		size_t low = orders[i] == little ? 0 : 3;
		struct cn_park_packet m;

		memcpy(bytes, orders[i], LEN);
		bytes[CN_WIRE_HOLD_CANCEL_LEN + low] |= CN_PARK_OFFER;
		assert_int_equal(cn_park_wire_decode(bytes, LEN, &m), CN_DROP_SHORT);
		assert_int_equal(cn_park_wire_decode(bytes, LEN + 4, &m), CN_DROP_FIELD);
		bytes[LEN + low] = 3;
		assert_int_equal(cn_park_wire_decode(bytes, LEN + 4 + 2, &m), CN_DROP_FIELD);
		assert_int_equal(cn_park_wire_decode(bytes, LEN + 4 + 4, &m), CN_DROP_FIELD);
		assert_int_equal(cn_park_wire_decode(bytes, LEN + 4 + 3, &m), CN_OK);
		assert_ptr_equal(m.offer, orders[i] == native ? bytes + LEN + 4 : NULL);
	}
}

static void stamp_time__any_stamp__never_later_than_it_was_taken(void **state)
{
	const cn_ns unit = 1u << CN_PARK_STAMP_SHIFT;
	const cn_ns wrap = unit << 32;

	(void)state;
	assert_int_equal(cn_park_stamp_time(cn_park_stamp(5 * unit + 1), 9 * unit), 5 * unit);
	assert_int_equal(cn_park_stamp_time(cn_park_stamp(wrap - 1), wrap + unit), wrap - unit);
	/* One from the future is of the last wrap, or of none. */
	assert_int_equal(cn_park_stamp_time(10, wrap + 9 * unit), 10 * unit);
	assert_int_equal(cn_park_stamp_time(10, 9 * unit), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(codec__either_byte_order__same_packet),
		cmocka_unit_test(decode__cut_anywhere__short),
		cmocka_unit_test(decode__count_or_type_wrong__refused),
		cmocka_unit_test(decode__offer__ends_the_packet_and_is_in_host_order),
		cmocka_unit_test(stamp_time__any_stamp__never_later_than_it_was_taken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
