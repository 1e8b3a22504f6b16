/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the simulator stands on: the tables of a trace, its hashes, its random numbers, and the
 * judgement whether a swarm has been through enough.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/check/trace.h"
#include "tests/sim/cover.h"
#include "tests/sim/rng.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void trace_map_set__many_keys__found_again(void **state)
{
	struct cn_trace_map m = {0};

	(void)state;
	assert_int_equal(cn_trace_map_get(&m, 7), CN_TRACE_NONE);
	for (uint32_t i = 0; i < 1000; i++) {
		cn_trace_map_set(&m, (uint64_t)i << 32, i);
	}
	cn_trace_map_set(&m, 0, 4711);
	assert_int_equal(m.n, 1000);
	assert_int_equal(cn_trace_map_get(&m, 0), 4711);
	assert_int_equal(cn_trace_map_get(&m, (uint64_t)999 << 32), 999);
	assert_int_equal(cn_trace_map_get(&m, 1), CN_TRACE_NONE);
	cn_trace_map_fini(&m);
}

static void trace_bytes__one_bit__another_hash(void **state)
{
	uint8_t data[19] = {0};
	uint64_t h = cn_trace_bytes(0, data, sizeof data);

	(void)state;
	for (uint32_t i = 0; i < 8 * sizeof data; i++) {
		data[i / 8] ^= (uint8_t)(1u << i % 8);
		assert_true(cn_trace_bytes(0, data, sizeof data) != h);
		data[i / 8] ^= (uint8_t)(1u << i % 8);
	}
	assert_true(cn_trace_bytes(0, data, sizeof data - 1) != h);
	assert_true(cn_trace_bytes(1, data, sizeof data) != h);
	assert_true(cn_trace_bytes(0, data, sizeof data) == h);
}

static void trace_msg__equal_ids__one_index(void **state)
{
	struct cn_trace t;
	struct cn_trace_msg m = {.id = 5, .sender = 2};
	uint32_t i;

	(void)state;
	cn_trace_init(&t);
	assert_int_equal(cn_trace_msg_find(&t, 5), CN_TRACE_NONE);
	i = cn_trace_msg(&t, &m);
	assert_int_equal(cn_trace_msg(&t, &m), i);
	assert_int_equal(cn_trace_msg_find(&t, 5), i);
	m.id = 6;
	assert_int_not_equal(cn_trace_msg(&t, &m), i);
	cn_trace_fini(&t);
}

static void trace_conf_change__equal_ones__one_index(void **state)
{
	struct cn_trace t;
	static struct cn_conf_change c;
	uint32_t p;
	uint32_t q;

	(void)state;
	cn_trace_init(&t);
	p = cn_trace_proc(&t, 1, 0);
	q = cn_trace_proc(&t, 2, 0);
	c = (struct cn_conf_change){.kind = CN_CONF_REGULAR,
		.ring = {.rep = 1, .seq = 4},
		.n_members = 2,
		.members = {1, 2}};
	cn_trace_conf_change(&t, p, &c);
	cn_trace_conf_change(&t, q, &c);
	assert_int_equal(t.last_conf[p], t.last_conf[q]);
	c.n_members = 1;
	cn_trace_conf_change(&t, p, &c);
	assert_int_not_equal(t.last_conf[p], t.last_conf[q]);
	cn_trace_fail(&t, q, true);
	assert_int_equal(t.last_conf[q], CN_TRACE_NONE);
	cn_trace_fini(&t);
}

static void rng__same_seed__same_numbers(void **state)
{
	struct cn_rng a = cn_rng_init(4711, 1);
	struct cn_rng b = cn_rng_init(4711, 1);
	struct cn_rng c = cn_rng_init(4711, 2);
	uint32_t hits = 0;

	(void)state;
	assert_true(cn_rng_u64(&a) == cn_rng_u64(&b));
	assert_true(cn_rng_u64(&a) != cn_rng_u64(&c));
	for (uint32_t i = 0; i < 10000; i++) {
		assert_in_range(cn_rng_range(&a, 3, 9), 3, 9);
		assert_in_range(cn_rng_scale(&a, 1000), 1, 1000);
		hits += cn_rng_chance(&a, CN_PPM / 4);
	}
	assert_in_range(hits, 2300, 2700);
}

/** What a report finds missing; ret_text: malloc'ed. */
static uint32_t report(const struct cn_cover *c, bool full, char **ret_text)
{
	size_t size;
	FILE *f = open_memstream(ret_text, &size);
	uint32_t n;

	assert_non_null(f);
	n = cn_cover_report(c, full, f);
	(void)fclose(f); /* of memory */
	return n;
}

static void cover_report__means_of_a_seed__printed_and_demanded(void **state)
{
	static const struct {
		uint64_t confs, deliveries;
		uint32_t missing;
	} cases[] = {{50, 5000, 0}, {49, 5000, 1}, {50, 4999, 1}, {49, 4999, 2}, {0, 0, 2}};
	static struct cn_cover c;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char *text;
		c = (struct cn_cover){.runs = 10};
		c.mark[CN_MARK_CONF] = cases[i].confs;
		c.mark[CN_MARK_DELIVERY] = cases[i].deliveries;
		assert_int_equal(report(&c, false, &text), cases[i].missing);
		assert_int_equal(strstr(text, "MISSING: ") != NULL, cases[i].missing != 0);
		if (i == 0) {
			assert_non_null(
				strstr(text, "a seed: 5.0 configuration changes, 500 deliveries"));
		}
		free(text);
	}
}

static void cover_report__everything_seen_but_one__missing(void **state)
{
	static struct cn_cover c;
	char *text;

	(void)state;
	memset(&c, 0, sizeof c);
	c.runs = 1;
	for (uint32_t i = 0; i < CN_FAULT_N; i++) {
		c.fault[i] = 1;
	}
	for (uint32_t i = 0; i < CN_MARK_N; i++) {
		c.mark[i] = 1000;
	}
	for (uint32_t s = 0; s < CN_STATE_N; s++) {
		for (uint32_t e = 0; e < CN_COVER_EVENT_N; e++) {
			c.cell[s][e] = 1;
		}
	}
	assert_int_equal(report(&c, true, &text), 0);
	free(text);
	c.fault[CN_FAULT_PARTITION] = 0;
	c.mark[CN_MARK_WIDEST] = 0;
	c.cell[CN_STATE_GATHER][CN_COVER_JOIN] = 0;
	assert_int_equal(report(&c, true, &text), 3);
	assert_non_null(strstr(text, "MISSING: partition\n"));
	assert_non_null(strstr(text, "MISSING: configurations of 64 nodes\n"));
	assert_non_null(strstr(text, "GATHER: MISSING: join\n"));
	free(text);
	assert_int_equal(report(&c, false, &text), 0);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(trace_map_set__many_keys__found_again),
		cmocka_unit_test(trace_bytes__one_bit__another_hash),
		cmocka_unit_test(trace_msg__equal_ids__one_index),
		cmocka_unit_test(trace_conf_change__equal_ones__one_index),
		cmocka_unit_test(rng__same_seed__same_numbers),
		cmocka_unit_test(cover_report__means_of_a_seed__printed_and_demanded),
		cmocka_unit_test(cover_report__everything_seen_but_one__missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
