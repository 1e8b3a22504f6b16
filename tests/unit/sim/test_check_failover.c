/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checker of F1 to F4, with traces written by hand. Three nodes have a ring from time 10; at
 * 1000 node 3 is cut off.
 */
#include "tests/sim/check/check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/** When things happen; 0: never. */
struct story {
	cn_ns early_change; /* all three form another ring */
	cn_ns two_give_up, third_gives_up;
	cn_ns two_have_ring, two_have_another;
};

static struct cn_trace t;

static void install(cn_ns at, uint32_t n)
{
	static struct cn_conf_change c = {.kind = CN_CONF_REGULAR, .members = {1, 2, 3}};

	t.now = at;
	c.ring = (struct cn_ring_id){.rep = 1, .seq = at};
	c.n_members = n;
	for (uint32_t id = 1; id <= n && at != 0; id++) {
		cn_trace_conf_change(&t, cn_trace_proc(&t, id, 0), &c);
	}
}

static void give_up(cn_ns at, uint32_t id)
{
	t.now = at;
	(void)cn_trace_add(&t, CN_TR_RELEASE, cn_trace_proc(&t, id, 0));
}

/** @return the first predicate that the story violates; "": none */
static const char *judge(struct story s)
{
	static const uint64_t broken[] = {4, 4, 3};
	static struct cn_check c;
	const struct cn_check_failover goal = {.n_nodes = 3,
		.broken = broken,
		.at = 1000,
		.majority = true,
		.earliest = 270,
		.bound = 330,
		.changes = 1,
		.lag = 30};

	c.n = 0;
	cn_trace_init(&t);
	install(10, 3);
	install(s.early_change, 3);
	give_up(s.two_give_up, 1);
	give_up(s.two_give_up, 2);
	give_up(s.third_gives_up, 3);
	install(s.two_have_ring, 2);
	install(s.two_have_another, 2);
	cn_check_failover(&t, &goal, &c);
	cn_trace_fini(&t);
	return c.n != 0 ? c.v[0].id : "";
}

static void each_predicate_tells_good_from_bad(void **state)
{
	(void)state;
	assert_string_equal(judge((struct story){0, 1280, 1300, 1310, 0}), "");
	assert_string_equal(judge((struct story){0, 1280, 1300, 0, 0}), "F1");
	assert_string_equal(judge((struct story){0, 1280, 1300, 1340, 0}), "F1");
	assert_string_equal(judge((struct story){0, 1280, 1300, 1310, 1320}), "F1");
	assert_string_equal(judge((struct story){700, 1280, 1300, 1310, 0}), "F2");
	assert_string_equal(judge((struct story){0, 1280, 1311, 1320, 0}), "F3");
	assert_string_equal(judge((struct story){0, 1200, 1200, 1210, 0}), "F4");
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(each_predicate_tells_good_from_bad)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
