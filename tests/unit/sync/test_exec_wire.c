/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The executive header: who, what, how long.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/sync/exec_wire.h"

#include <stdlib.h>
#include <string.h>

static void exec_wire_decode__table__verdicts(void **state)
{
	static const struct {
		uint32_t id, size, len;
		enum cn_verdict v;
	} row[] = {
		{0x00020003, 20, 20, CN_OK},
		{0x0028ffff, 16, 16, CN_OK},
		{0x003f0000, 16, 16, CN_OK},
		{0x00400000, 16, 16, CN_DROP_SERVICE},
		{0x75300000, 16, 16, CN_DROP_SERVICE},
		{0xffff0000, 16, 16, CN_DROP_SERVICE},
		{0x00020003, 19, 20, CN_DROP_BODY},
		{0x00020003, 21, 20, CN_DROP_BODY},
		{0x00020003, 0, 20, CN_DROP_BODY},
		{0x00020003, 0xffffffff, 20, CN_DROP_BODY},
		{0x00020003, 15, 15, CN_DROP_BODY},
		{0x00020003, 0, 0, CN_DROP_BODY},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(row); i++) {
		uint8_t bytes[32] = {0};
		uint8_t *exact = malloc(row[i].len + 1);
		struct cn_exec_header h;

		assert_non_null(exact);
		memset(bytes + 4, 0xaa, 4); /* padding is whatever the sender had there */
		memcpy(bytes, &row[i].id, 4);
		memcpy(bytes + 8, &row[i].size, 4);
		memcpy(exact + 1, bytes, row[i].len);
		assert_int_equal(cn_exec_wire_decode(exact + 1, row[i].len, false, &h), row[i].v);
		if (row[i].v == CN_OK) {
			assert_int_equal(h.service, row[i].id >> 16);
			assert_int_equal(h.function, row[i].id & 0xffff);
			assert_int_equal(h.size, row[i].len);
		}
		free(exact);
	}
}

static void exec_wire_put__header__bytes_in_either_order(void **state)
{
	static const uint8_t want[16] = {3, 0, 2, 0, 0, 0, 0, 0, 16};
	static const uint8_t other[16] = {0, 2, 0, 3, 0, 0, 0, 0, 0, 0, 0, 16};
	uint8_t got[16];
	struct cn_wr w = cn_wr_init(got, sizeof got);
	struct cn_exec_header h;

	(void)state;
	cn_exec_wire_put(&w, CN_EXEC_CPG, 3, 16);
	assert_ptr_equal(w.p, got + CN_EXEC_WIRE_LEN);
	assert_memory_equal(got, want, sizeof want);
	assert_int_equal(cn_exec_wire_decode(other, sizeof other, true, &h), CN_OK);
	assert_int_equal(h.service, CN_EXEC_CPG);
	assert_int_equal(h.function, 3);
}

static void exec_wire_put__service_or_size_impossible__asserts(void **state)
{
	uint8_t got[16];
	struct cn_wr w = cn_wr_init(got, sizeof got);

	(void)state;
	expect_assert_failure(cn_exec_wire_put(&w, CN_SERVICES_MAX, 0, 16));
	expect_assert_failure(cn_exec_wire_put(&w, 0, 0x10000, 16));
	expect_assert_failure(cn_exec_wire_put(&w, 0, 0, 15));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(exec_wire_decode__table__verdicts),
		cmocka_unit_test(exec_wire_put__header__bytes_in_either_order),
		cmocka_unit_test(exec_wire_put__service_or_size_impossible__asserts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
