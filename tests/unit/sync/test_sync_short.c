/* SPDX-License-Identifier: BSD-3-Clause */
/* Short headers in sync: their announcement, their codec in both byte orders, their counters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/sync/short_headers.h"
#include "dataplane/sync/sync.h"

#include <stdlib.h>
#include <string.h>

static struct cn_sync *instance;
static uint64_t agreed; /**< features of the last synchronisation */
static uint32_t n_starts;
static uint32_t n_messages;
static struct cn_short_msg got;
static uint8_t got_payload[16];
static enum cn_verdict verdict;

static void op_start(void *e)
{
	(void)e;
	n_starts++;
}

static enum cn_verdict op_message(void *e, const struct cn_short_msg *m, uint32_t node)
{
	(void)e;
	assert_int_equal(node, 1);
	assert_true(m->len <= sizeof got_payload);
	got = *m;
	memcpy(got_payload, m->data, m->len);
	n_messages++;
	return verdict;
}

static void op_view(void *e, const struct cn_view *v)
{
	(void)e;
	(void)v;
}

static const struct cn_out *op_next(void *e)
{
	(void)e;
	return NULL;
}

static void op_activate(void *e)
{
	(void)e;
}

static void op_done(void *env, const struct cn_limits *limits)
{
	(void)env;
	agreed = limits->features;
}

static void op_gate(void *env, bool closed)
{
	(void)env;
	(void)closed;
}

/** Delivers a copy of exactly len bytes, so that a sanitizer sees a read behind it. */
static void deliver(const void *data, uint32_t len, bool swapped)
{
	uint8_t *copy = malloc(len + (len == 0));

	assert_non_null(copy);
	memcpy(copy, data, len);
	cn_sync_message(instance,
		&(struct cn_msg){.data = copy, .len = len, .node = 1, .swapped = swapped});
	free(copy);
}

/** Node 1 forms a ring by itself. */
static void form_ring(uint64_t features)
{
	static const struct cn_engine_short_headers short_headers = {op_start, op_message};
	static const struct cn_engine_ordered ordered = {
		.sync_init = op_view, .sync_next = op_next, .sync_activate = op_activate};
	static const struct cn_sync_ops ops = {.done = op_done, .gate = op_gate};
	static struct cn_engine engine = {.service = CN_SERVICE_CPG,
		.plane = CN_PLANE_DATA,
		.sync = true,
		.ordered = &ordered,
		.short_headers = &short_headers};
	static struct cn_conf_change c = {.ring = {1, 4}, .n_members = 1, .members = {1}};
	const struct cn_sync_conf conf = {.size = sizeof conf,
		.me = 1,
		.features = features,
		.window = 50,
		.rx_capacity = 100};

	instance = malloc(cn_sync_size());
	assert_non_null(instance);
	(void)cn_sync_init(
		instance, &conf, &(struct cn_sync_service){.engine = &engine}, 1, &ops, NULL);
	c.kind = CN_CONF_REGULAR;
	cn_sync_conf_change(instance, &c);
	for (const struct cn_out *out; (out = cn_sync_next(instance)) != NULL;) {
		cn_sync_sent(instance);
		deliver(out->head, out->head_len, false);
	}
	assert_false(cn_sync_running(instance));
}

static int teardown(void **state)
{
	(void)state;
	free(instance);
	n_starts = 0;
	n_messages = 0;
	verdict = CN_OK;
	return 0;
}

static void feature__all_announce_it__engine_is_started(void **state)
{
	(void)state;
	form_ring(CN_FEATURE_SHORT_HEADERS);
	assert_int_equal(agreed, CN_FEATURE_SHORT_HEADERS);
	assert_int_equal(n_starts, 1);
}

static void feature__not_announced__engine_is_not_started(void **state)
{
	(void)state;
	form_ring(CN_FEATURE_SAFE);
	assert_int_equal(n_starts, 0);
}

static void message__either_byte_order__same_fields_and_counted_as_cpg(void **state)
{
	const bool little = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__;

	(void)state;
	form_ring(CN_FEATURE_SHORT_HEADERS);
	for (uint32_t big = 0; big < 2; big++) {
		bool swapped = (big != 0) == little;
		deliver(big ? "\xC5\0\1\2\3\4xy" : "\xC5\0\2\1\4\3xy", 8, swapped);
		assert_true(got.number == 0x0102 && got.check == 0x0304);
		assert_true(got.part == 0 && got.len == 2 && got.msg_len == 2);
		assert_memory_equal(got_payload, "xy", 2);
		deliver(big ? "\xC5\3\1\2\3\4\5\6\7\10z" : "\xC5\3\2\1\4\3\10\7\6\5z", 11, swapped);
		assert_true(got.number == 0x0102 && got.check == 0x0304);
		assert_true(got.part == 3 && got.len == 1 && got.msg_len == 0x05060708);
		assert_memory_equal(got_payload, "z", 1);
	}
	assert_int_equal(cn_sync_count(instance, CN_SERVICE_CPG, 3).rx, 2);
	assert_int_equal(cn_sync_count(instance, CN_SERVICE_CPG, 6).tx, 2);
}

static void message__malformed_or_refused__counted_by_cause(void **state)
{
	(void)state;
	form_ring(CN_FEATURE_SHORT_HEADERS);
	for (uint32_t len = 1; len < CN_SHORT_PART_LEN; len++) {
		deliver("\xC5\1\1\1\2\2\0\0\0\0", len, false); /* a truncated header */
	}
	deliver("\xC5\0\1\1\2", 5, false);
	deliver("\xC5\4\1\1\2\2\0\0\0\0", 10, false);  /* no such part */
	deliver("\xC5\1\1\1\2\2\0\0\0\0x", 11, false); /* longer than its whole message */
	assert_int_equal(cn_sync_stats(instance)->malformed, 12);
	deliver("", 0, false);
	assert_int_equal(cn_sync_stats(instance)->unknown_group, 1);
	assert_int_equal(n_messages, 0);
	verdict = CN_DROP_STATE;
	deliver("\xC5\0\1\1\2\2", 6, false);
	assert_int_equal(cn_sync_stats(instance)->refused, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, teardown)
	static const struct CMUnitTest tests[] = {
		TEST(feature__all_announce_it__engine_is_started),
		TEST(feature__not_announced__engine_is_not_started),
		TEST(message__either_byte_order__same_fields_and_counted_as_cpg),
		TEST(message__malformed_or_refused__counted_by_cause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
