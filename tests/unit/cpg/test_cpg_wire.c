/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages of the cpg engines: lengths and counts that lie, both byte orders, exact layouts.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/cpg/cpg_wire.h"
#include "tests/unit/support/wire_walk.h"

#include <stdlib.h>
#include <string.h>

#define BYTES_MAX (CN_CPG_WIRE_JOINLIST_LEN + CN_CPG_WIRE_ENTRY_LEN * (CN_CPG_JOINLIST_MAX + 1))

static uint8_t bytes[BYTES_MAX];
static struct cn_wire_walk walk;

static const uint32_t functions[] = {CN_CPG_FN_PROCJOIN, CN_CPG_FN_PROCLEAVE, CN_CPG_FN_JOINLIST,
	CN_CPG_FN_MCAST, CN_CPG_FN_DOWNLIST, CN_CPG_FN_PARTIAL_MCAST};

static void put32(uint32_t off, uint32_t v)
{
	memcpy(bytes + off, &v, sizeof v);
}

static uint32_t get32(uint32_t off)
{
	uint32_t v;

	memcpy(&v, bytes + off, sizeof v);
	return v;
}

/** Writes a message of one kind; returns its length. */
static size_t make(uint32_t fn)
{
	const struct cn_cpg_wire_name name = {.len = 6, .value = "trades"};
	struct cn_cpg_wire_proc proc = {.group = name, .pid = 77, .reason = 1};
	struct cn_cpg_wire_entry e = {.pid = 77, .group = name};
	struct cn_cpg_wire_mcast m = {
		.group = name, .pid = 77, .nodeid = 2, .msg_len = 5, .len = 5};
	static const struct cn_cpg_wire_downlist d = {.old_members = 3, .count = 2, .left = {2, 3}};
	size_t n;

	memset(bytes, 0, 4096);
	switch (fn) {
	case CN_CPG_FN_PROCJOIN:
	case CN_CPG_FN_PROCLEAVE:
		return cn_cpg_wire_proc_encode((enum cn_cpg_fn)fn, &proc, bytes, sizeof bytes);
	case CN_CPG_FN_JOINLIST:
		n = cn_cpg_wire_joinlist_encode(2, bytes, sizeof bytes);
		n += cn_cpg_wire_entry_encode(&e, bytes + n, sizeof bytes - n);
		e.pid = 78;
		return n + cn_cpg_wire_entry_encode(&e, bytes + n, sizeof bytes - n);
	case CN_CPG_FN_DOWNLIST:
		return cn_cpg_wire_downlist_encode(&d, bytes, sizeof bytes);
	default:
		if (fn == CN_CPG_FN_PARTIAL_MCAST) {
			m.part = CN_CPG_PART_FIRST;
			m.msg_len = 12;
		}
		n = cn_cpg_wire_mcast_encode(&m, bytes, sizeof bytes);
		memcpy(bytes + n, "hello", 5);
		return n + 5;
	}
}

/** The verdict of the decoder for fn, on a copy in memory of exactly that size. */
static enum cn_verdict decode(uint32_t fn, size_t len)
{
	static struct cn_cpg_wire_downlist down;
	struct cn_cpg_wire_proc proc;
	struct cn_cpg_wire_joinlist list;
	struct cn_cpg_wire_mcast m;
	uint8_t *exact = malloc(len + 1);
	enum cn_verdict v;

	assert_non_null(exact);
	memcpy(exact + 1, bytes, len);
	switch (fn) {
	case CN_CPG_FN_PROCJOIN:
	case CN_CPG_FN_PROCLEAVE:
		v = cn_cpg_wire_proc_decode(exact + 1, len, false, &proc);
		break;
	case CN_CPG_FN_JOINLIST:
		v = cn_cpg_wire_joinlist_decode(exact + 1, len, false, &list);
		break;
	case CN_CPG_FN_MCAST:
		v = cn_cpg_wire_mcast_decode(exact + 1, len, false, &m);
		break;
	case CN_CPG_FN_DOWNLIST:
		v = cn_cpg_wire_downlist_decode(exact + 1, len, false, &down);
		break;
	default:
		v = cn_cpg_wire_partial_decode(exact + 1, len, false, &m);
		break;
	}
	free(exact);
	return v;
}

static void cpg_wire_encode__each_kind__length_and_id(void **state)
{
	static const uint32_t want[] = {168, 168, 24 + 288, 184 + 5, 1568, 200 + 5};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(functions); i++) {
		assert_int_equal(make(functions[i]), want[i]);
		assert_int_equal(get32(0), 0x20000u | functions[i]);
		assert_int_equal(get32(8), want[i]);
		assert_int_equal(decode(functions[i], want[i]), CN_OK);
	}
}

static void cpg_wire_decode__every_other_length__drop_body(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(functions); i++) {
		size_t n = make(functions[i]);

		for (size_t len = 0; len < n + 200; len++) {
			if (len == n) {
				continue;
			}
			/* Neither with the old size in the header, nor with one that agrees. */
			put32(8, (uint32_t)n);
			assert_int_equal(decode(functions[i], len), CN_DROP_BODY);
			put32(8, (uint32_t)len);
			if (functions[i] != CN_CPG_FN_JOINLIST || (len + 120) % 144 != 0) {
				assert_int_equal(decode(functions[i], len), CN_DROP_BODY);
			}
		}
	}
}

static void cpg_wire_decode__another_kind__drop_body(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(functions); i++) {
		size_t n = make(functions[i]);

		for (uint32_t fn = 0; fn < 10; fn++) {
			bool same = fn == functions[i] || (fn <= 1 && functions[i] <= 1);

			put32(0, 0x20000u | fn);
			assert_int_equal(decode(functions[i], n), same ? CN_OK : CN_DROP_BODY);
		}
		put32(0, 0x30000u | functions[i]);
		assert_int_equal(decode(functions[i], n), CN_DROP_BODY);
	}
}

static void cpg_wire_decode__fields_that_lie__drop_body(void **state)
{
	static const struct {
		uint32_t fn, off, value;
		enum cn_verdict v;
	} row[] = {
		/* Names. */
		{CN_CPG_FN_PROCJOIN, 16, 128, CN_OK},
		{CN_CPG_FN_PROCJOIN, 16, 129, CN_DROP_BODY},
		{CN_CPG_FN_PROCJOIN, 16, 200, CN_DROP_BODY},
		{CN_CPG_FN_PROCLEAVE, 16, 0x7fffffff, CN_DROP_BODY},
		{CN_CPG_FN_MCAST, 16, 0xffffffffu, CN_DROP_BODY},
		{CN_CPG_FN_PARTIAL_MCAST, 16, 129, CN_DROP_BODY},
		{CN_CPG_FN_JOINLIST, 32, 129, CN_DROP_BODY},
		{CN_CPG_FN_JOINLIST, 32 + 144, 0x7fffffff, CN_DROP_BODY},
		/* Payload lengths. */
		{CN_CPG_FN_MCAST, 152, 4, CN_DROP_BODY},
		{CN_CPG_FN_MCAST, 152, 6, CN_DROP_BODY},
		{CN_CPG_FN_MCAST, 152, 500000, CN_DROP_BODY},
		{CN_CPG_FN_MCAST, 152, 0x7ff00000, CN_DROP_BODY},
		{CN_CPG_FN_MCAST, 152, 0xffffff00u, CN_DROP_BODY},
		{CN_CPG_FN_PARTIAL_MCAST, 160, 4, CN_DROP_BODY},
		{CN_CPG_FN_PARTIAL_MCAST, 160, 0xffffffffu, CN_DROP_BODY},
		{CN_CPG_FN_PARTIAL_MCAST, 152, 4, CN_DROP_BODY},
		{CN_CPG_FN_PARTIAL_MCAST, 152, 5, CN_OK},
		{CN_CPG_FN_PARTIAL_MCAST, 176, 0, CN_DROP_BODY},
		{CN_CPG_FN_PARTIAL_MCAST, 176, 2, CN_OK},
		{CN_CPG_FN_PARTIAL_MCAST, 176, 3, CN_OK},
		{CN_CPG_FN_PARTIAL_MCAST, 176, 4, CN_DROP_BODY},
		/* Lists. */
		{CN_CPG_FN_DOWNLIST, 24, 384, CN_OK},
		{CN_CPG_FN_DOWNLIST, 24, 385, CN_DROP_BODY},
		{CN_CPG_FN_DOWNLIST, 24, 1000000, CN_DROP_BODY},
		/* Padding is whatever the sender had there. */
		{CN_CPG_FN_MCAST, 4, 0xdeadbeef, CN_OK},
		{CN_CPG_FN_MCAST, 20, 0xdeadbeef, CN_OK},
		{CN_CPG_FN_PARTIAL_MCAST, 156, 0xdeadbeef, CN_OK},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(row); i++) {
		size_t n = make(row[i].fn);

		put32(row[i].off, row[i].value);
		assert_int_equal(decode(row[i].fn, n), row[i].v);
	}
}

static void cpg_wire_decode__other_byte_order__same_fields(void **state)
{
	static uint8_t msg[4096], ours[4096];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(functions); i++) {
		size_t n = make(functions[i]);
		size_t m;

		memcpy(msg, "\1\0\1\0a", 5);
		memcpy(msg + 5, bytes, n);
		assert_int_equal(cn_wire_walk_message(msg, n + 5, false, &walk), CN_OK);
		m = walk.len;
		memcpy(ours, walk.bytes, m);
		assert_memory_equal(ours, msg, n + 5);
		cn_wire_walk_swap_message(msg, n + 5);
		assert_int_equal(cn_wire_walk_message(msg, n + 5, true, &walk), CN_OK);
		assert_int_equal(walk.len, m);
		assert_memory_equal(walk.bytes, ours, m);
	}
}

static void cpg_wire_proc_decode__bytes_behind_name__zeroed(void **state)
{
	struct cn_cpg_wire_proc m;
	size_t n = make(CN_CPG_FN_PROCLEAVE);

	(void)state;
	memset(bytes + 24 + 6, 0xaa, CN_CPG_NAME_MAX - 6);
	put32(160, CN_CPG_REASON_PROCDOWN);
	assert_int_equal(cn_cpg_wire_proc_decode(bytes, n, false, &m), CN_OK);
	assert_int_equal(m.group.len, 6);
	assert_memory_equal(m.group.value, "trades\0\0", 8);
	assert_int_equal(m.group.value[CN_CPG_NAME_MAX - 1], 0);
	assert_int_equal(m.pid, 77);
	assert_int_equal(m.reason, CN_CPG_REASON_PROCDOWN);
}

static void cpg_wire_mcast_decode__payload__in_place(void **state)
{
	struct cn_cpg_wire_mcast m;
	size_t n = make(CN_CPG_FN_MCAST);

	(void)state;
	assert_int_equal(cn_cpg_wire_mcast_decode(bytes, n, false, &m), CN_OK);
	assert_int_equal(m.part, 0);
	assert_int_equal(m.len, 5);
	assert_int_equal(m.nodeid, 2);
	assert_ptr_equal(m.data, bytes + CN_CPG_WIRE_MCAST_LEN);
	put32(152, 0);
	put32(8, CN_CPG_WIRE_MCAST_LEN);
	assert_int_equal(cn_cpg_wire_mcast_decode(bytes, CN_CPG_WIRE_MCAST_LEN, false, &m), CN_OK);
	assert_int_equal(m.len, 0);
}

static void cpg_wire_partial_decode__part__fields(void **state)
{
	struct cn_cpg_wire_mcast m;
	size_t n = make(CN_CPG_FN_PARTIAL_MCAST);

	(void)state;
	assert_int_equal(cn_cpg_wire_partial_decode(bytes, n, false, &m), CN_OK);
	assert_int_equal(m.part, CN_CPG_PART_FIRST);
	assert_int_equal(m.msg_len, 12);
	assert_int_equal(m.len, 5);
	assert_int_equal(m.pid, 77);
	assert_memory_equal(m.data, "hello", 5);
}

static void cpg_wire_entry__longest_list__each_in_place(void **state)
{
	struct cn_cpg_wire_joinlist list;
	struct cn_cpg_wire_entry e = {.group = {.len = 1, .value = "g"}};
	size_t n = cn_cpg_wire_joinlist_encode(CN_CPG_JOINLIST_MAX, bytes, sizeof bytes);

	(void)state;
	for (uint32_t i = 0; i < CN_CPG_JOINLIST_MAX; i++) {
		e.pid = i;
		n += cn_cpg_wire_entry_encode(&e, bytes + n, sizeof bytes - n);
	}
	assert_int_equal(cn_cpg_wire_joinlist_decode(bytes, n, false, &list), CN_OK);
	assert_int_equal(list.count, CN_CPG_JOINLIST_MAX);
	cn_cpg_wire_entry(&list, CN_CPG_JOINLIST_MAX - 1, &e);
	assert_int_equal(e.pid, CN_CPG_JOINLIST_MAX - 1);
	assert_int_equal(e.group.len, 1);
	expect_assert_failure(cn_cpg_wire_entry(&list, CN_CPG_JOINLIST_MAX, &e));

	/* One more is a list that nobody sends. */
	put32(8, (uint32_t)n + CN_CPG_WIRE_ENTRY_LEN);
	memset(bytes + n, 0, CN_CPG_WIRE_ENTRY_LEN);
	assert_int_equal(
		cn_cpg_wire_joinlist_decode(bytes, n + CN_CPG_WIRE_ENTRY_LEN, false, &list),
		CN_DROP_BODY);
}

static void cpg_wire_downlist_decode__leftovers__not_read(void **state)
{
	static struct cn_cpg_wire_downlist d;
	size_t n = make(CN_CPG_FN_DOWNLIST);

	(void)state;
	put32(32 + 8, 99);
	assert_int_equal(cn_cpg_wire_downlist_decode(bytes, n, false, &d), CN_OK);
	assert_int_equal(d.old_members, 3);
	assert_int_equal(d.count, 2);
	assert_int_equal(d.left[1], 3);
	assert_int_equal(d.left[2], 0);
}

static void cpg_wire_encode__beyond_limits__asserts(void **state)
{
	struct cn_cpg_wire_proc proc = {.group = {.len = CN_CPG_NAME_MAX + 1}};
	struct cn_cpg_wire_mcast m = {.msg_len = 5, .len = 4};
	static const struct cn_cpg_wire_downlist d = {.count = CN_CPG_DOWNLIST_MAX + 1};

	(void)state;
	expect_assert_failure(
		(void)cn_cpg_wire_proc_encode(CN_CPG_FN_PROCJOIN, &proc, bytes, sizeof bytes));
	proc.group.len = 1;
	expect_assert_failure(
		(void)cn_cpg_wire_proc_encode(CN_CPG_FN_MCAST, &proc, bytes, sizeof bytes));
	expect_assert_failure((void)cn_cpg_wire_mcast_encode(&m, bytes, sizeof bytes));
	m.len = m.msg_len = CN_CPG_PAYLOAD_MAX + 1;
	expect_assert_failure((void)cn_cpg_wire_mcast_encode(&m, bytes, sizeof bytes));
	expect_assert_failure((void)cn_cpg_wire_downlist_encode(&d, bytes, sizeof bytes));
	expect_assert_failure((void)cn_cpg_wire_joinlist_encode(0, bytes, sizeof bytes));
	expect_assert_failure(
		(void)cn_cpg_wire_joinlist_encode(CN_CPG_JOINLIST_MAX + 1, bytes, sizeof bytes));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cpg_wire_encode__each_kind__length_and_id),
		cmocka_unit_test(cpg_wire_decode__every_other_length__drop_body),
		cmocka_unit_test(cpg_wire_decode__another_kind__drop_body),
		cmocka_unit_test(cpg_wire_decode__fields_that_lie__drop_body),
		cmocka_unit_test(cpg_wire_decode__other_byte_order__same_fields),
		cmocka_unit_test(cpg_wire_proc_decode__bytes_behind_name__zeroed),
		cmocka_unit_test(cpg_wire_mcast_decode__payload__in_place),
		cmocka_unit_test(cpg_wire_partial_decode__part__fields),
		cmocka_unit_test(cpg_wire_entry__longest_list__each_in_place),
		cmocka_unit_test(cpg_wire_downlist_decode__leftovers__not_read),
		cmocka_unit_test(cpg_wire_encode__beyond_limits__asserts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
