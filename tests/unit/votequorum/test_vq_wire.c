/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages of votequorum: there and back, in both byte orders, and all that is malformed. */
#include "controlplane/engines/votequorum/vq_wire.h"

#include "controlplane/engines/engine.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static const uint32_t bodies[CN_VQ_WIRE_FN_N] = {16, 16, 264, 512};

static uint8_t msg[CN_SVC_HEADER + CN_VQ_WIRE_BODY_MAX + 1];

static uint32_t put(const struct cn_vq_wire *w)
{
	memset(msg, 0, sizeof msg);
	return CN_SVC_HEADER + cn_vq_wire_encode(w, msg + CN_SVC_HEADER);
}

static void encode__every_function__comes_back(void **state)
{
	static const struct cn_vq_wire all[] = {
		{.fn = CN_VQ_WIRE_NODEINFO, .node = 7, .votes = 2, .expected = 5, .flags = 0x171},
		{.fn = CN_VQ_WIRE_RECONFIGURE, .node = 7, .value = 0xfffffffe, .param = 2},
		{.fn = CN_VQ_WIRE_QDEVICE_REG, .value = 1, .name = "device"},
		{.fn = CN_VQ_WIRE_QDEVICE_RECONFIGURE, .name = "old", .other = "a newer name"}};
	struct cn_vq_wire got;

	(void)state;
	for (unsigned i = 0; i < CN_ARRAY_LEN(all); i++) {
		uint32_t len = put(&all[i]);

		assert_int_equal(len, CN_SVC_HEADER + bodies[i]);
		assert_int_equal(cn_vq_wire_decode(all[i].fn, msg, len, false, &got), CN_OK);
		assert_memory_equal(&got, &all[i], sizeof got);
	}
}

static void encode__nodeinfo__as_on_the_wire(void **state)
{
	struct cn_vq_wire w = {
		.fn = CN_VQ_WIRE_NODEINFO, .node = 1, .votes = 2, .expected = 3, .flags = 4};

	(void)state;
	(void)put(&w);
	assert_memory_equal(msg + CN_SVC_HEADER, "\1\0\0\0\2\0\0\0\3\0\0\0\4\0\0\0", 16);
}

static void decode__other_byte_order__numbers_turned(void **state)
{
	struct cn_vq_wire got;

	(void)state;
	memset(msg, 0, sizeof msg);
	memcpy(msg + CN_SVC_HEADER, "\0\0\0\7\0\0\0\2\0\0\0\5\0\0\0\1", 16);
	assert_int_equal(
		cn_vq_wire_decode(CN_VQ_WIRE_NODEINFO, msg, CN_SVC_HEADER + 16, true, &got), CN_OK);
	assert_int_equal(got.node, 7);
	assert_int_equal(got.votes, 2);
	assert_int_equal(got.expected, 5);
	assert_int_equal(got.flags, 1);
}

static void decode__every_wrong_length__dropped(void **state)
{
	struct cn_vq_wire got;

	(void)state;
	memset(msg, 0, sizeof msg);
	for (uint32_t fn = 0; fn < CN_VQ_WIRE_FN_N; fn++) {
		for (uint32_t len = 0; len <= sizeof msg; len++) {
			uint32_t right = CN_SVC_HEADER + bodies[fn];
			enum cn_verdict want = len < right   ? CN_DROP_SHORT
					       : len > right ? CN_DROP_LONG
							     : CN_OK;

			assert_int_equal(
				cn_vq_wire_decode((uint16_t)fn, msg, len, false, &got), want);
		}
	}
	assert_int_equal(cn_vq_wire_decode(CN_VQ_WIRE_FN_N, msg, 32, false, &got), CN_DROP_SERVICE);
}

static void decode__name_without_an_end__dropped(void **state)
{
	struct cn_vq_wire got;

	(void)state;
	memset(msg, 'x', sizeof msg);
	assert_int_equal(
		cn_vq_wire_decode(CN_VQ_WIRE_QDEVICE_REG, msg, CN_SVC_HEADER + 264, false, &got),
		CN_DROP_BODY);
	assert_int_equal(cn_vq_wire_decode(CN_VQ_WIRE_QDEVICE_RECONFIGURE, msg, CN_SVC_HEADER + 512,
				 false, &got),
		CN_DROP_BODY);
	msg[CN_SVC_HEADER + 254] = '\0'; /* the first of the two has an end */
	assert_int_equal(cn_vq_wire_decode(CN_VQ_WIRE_QDEVICE_RECONFIGURE, msg, CN_SVC_HEADER + 512,
				 false, &got),
		CN_DROP_BODY);
	msg[CN_SVC_HEADER + 255 + 254] = '\0';
	assert_int_equal(cn_vq_wire_decode(CN_VQ_WIRE_QDEVICE_RECONFIGURE, msg, CN_SVC_HEADER + 512,
				 false, &got),
		CN_OK);
	assert_int_equal(strlen(got.other), 254);
}

static void extra__lengths_and_byte_orders__checked(void **state)
{
	static uint8_t big[CN_SVC_HEADER + CN_VQ_WIRE_EXTRA_BODY_MAX + 1];
	const struct cn_vq_wire_extra sent = {.node = 7, .len = 3, .data = "abc"};
	const uint32_t swapped[] = {__builtin_bswap32(7), __builtin_bswap32(3)};
	uint32_t len = CN_SVC_HEADER + cn_vq_wire_extra_encode(&sent, big + CN_SVC_HEADER);
	struct cn_vq_wire_extra got;

	(void)state;
	assert_int_equal(len, 24 + 3);
	for (uint32_t n = 0; n <= sizeof big; n++) {
		enum cn_verdict want = n < len           ? CN_DROP_SHORT
				       : n == sizeof big ? CN_DROP_LONG
							 : CN_OK;

		assert_int_equal(cn_vq_wire_extra_decode(big, n, false, &got), want);
	}
	assert_int_equal(cn_vq_wire_extra_decode(big, len, true, &got), CN_DROP_SHORT);
	memcpy(big + CN_SVC_HEADER, swapped, sizeof swapped);
	assert_int_equal(cn_vq_wire_extra_decode(big, len, true, &got), CN_OK);
	assert_int_equal(got.node, 7);
	assert_int_equal(got.len, 3);
	assert_memory_equal(got.data, "abc", 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(encode__every_function__comes_back),
		cmocka_unit_test(encode__nodeinfo__as_on_the_wire),
		cmocka_unit_test(decode__other_byte_order__numbers_turned),
		cmocka_unit_test(decode__every_wrong_length__dropped),
		cmocka_unit_test(decode__name_without_an_end__dropped),
		cmocka_unit_test(extra__lengths_and_byte_orders__checked),
	};

	return cmocka_run_group_tests_name("vq_wire", tests, NULL, NULL);
}
