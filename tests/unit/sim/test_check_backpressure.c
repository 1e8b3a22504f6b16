/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Predicates B1 to B4, each with a trace that breaks it and a similar one that does not. A trace is
 * of one node with one client; each word is a letter and a number:
 *
 *   @T time from here on    y1, y0 a synchronisation ends with, without backpressure
 *   bN backlog of N bytes   sG, dG a message to group G is submitted, delivered
 *   l1, l3 the client is announced as slow, as caught up      x0 the daemon crashes
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rings/base/bits.h"
#include "tests/sim/check/check.h"

#include <stdlib.h>

#define NODE 1u
#define PID  5u

static void add_word(struct cn_trace *t, uint32_t proc, char letter, uint32_t n)
{
	struct cn_trace_msg m = {.id = t->rec.n + 1u, .sender = NODE, .pid = PID};
	struct cn_trace_rec *r;

	if (letter == '@') {
		t->now = n;
	} else if (letter == 'x') {
		cn_trace_fail(t, proc, false);
	} else if (letter == 'y') {
		cn_trace_add(t, CN_TR_SYNCED, proc)->hash = n != 0 ? CN_FEATURE_BACKPRESSURE : 0;
	} else if (letter == 'd' || letter == 'l') {
		m.what = letter == 'd' ? CN_TRACE_MCAST : CN_TRACE_OTHER;
		m.lag = letter == 'l' ? (uint8_t)n : CN_TRACE_NO_LAG;
		cn_trace_deliver(t, proc, cn_trace_msg(t, &m), 1);
	} else {
		r = cn_trace_add(t, letter == 'b' ? CN_TR_BACKLOG : CN_TR_SUBMIT, proc);
		r->a = PID;
		r->b = n;
		r->c = n;
	}
}

/** @return the first predicate that the trace violates, or "" */
static const char *judge(const char *words)
{
	static const uint32_t core[] = {NODE};
	static const struct cn_check_goal goal = {.core = core, .n_core = 1, .healed = 10};
	static const struct cn_check_readers limits = {
		.slow_group = 0, .bound = 1000, .high = 500, .overshoot = 100, .latency = 20};
	static struct cn_check check;
	struct cn_trace t;
	uint32_t proc;

	cn_trace_init(&t);
	proc = cn_trace_proc(&t, NODE, 0);
	cn_trace_start(&t, proc);
	while (*words != '\0') {
		char *end;
		add_word(&t, proc, *words, (uint32_t)strtoul(words + 1, &end, 10));
		words = end + (*end == ' ');
	}
	check = (struct cn_check){0};
	cn_check_backpressure(&t, &limits, &goal, &check);
	cn_trace_fini(&t);
	return check.v[0].id;
}

static void check_backpressure__bad_and_good_traces__told_apart(void **state)
{
	static const struct {
		const char *id;
		const char *bad;
		const char *good;
	} rows[] = {
		{"B1", "y0 b1001", "y0 b1000"},
		{"B1", "y1 @11 b490 b601", "y1 @11 b490 b600"},
		{"B1", "y1 @11 b490 b900", "y0 @11 b490 b900"},
		{"B1", "y1 b490 b700 @11 b801", "y1 b490 b700 @11 b800"},
		{"B2", "y1 @10 s1 @31 d1", "y1 @10 s1 @30 d1"},
		{"B2", "y1 @10 s1 @31 d1", "y1 @10 s0 @31 d0"},
		{"B2", "y1 @10 s1 @99", "y1 @9 s1 @99 d1"},
		{"B2", "y1 b625 @10 s1 @31 d1", "y1 b626 @10 s1 @31 d1"},
		{"B2", "y1 b626 @10 s1 @40 b0 @61 d1", "y1 b626 @10 s1 @40 b0 @60 d1"},
		{"B2", "b626 x0 y1 @10 s1 @31 d1", "b626 y1 @10 s1 @31 d1"},
		{"B3", "y1 s0 s0 d0", "y1 s0 s0 d0 d0"},
		{"B3", "s0 y1", "s0 x0 y1"},
		{"B4", "y1 b500 l1", "y1 b500 l1 l3"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(rows); i++) {
		assert_string_equal(judge(rows[i].bad), rows[i].id);
		assert_string_equal(judge(rows[i].good), "");
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(check_backpressure__bad_and_good_traces__told_apart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
