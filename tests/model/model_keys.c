/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replicated keys through random rings: nodes write, rings break with messages under way, nodes end
 * and come back. Members of a ring always end up with equal keys; what was answered with success
 * stands in every ring with quorum from then on; what was refused never does; and a counter is at
 * least what was added with success, and at most that and what nobody knows of.
 */
#include "tests/model/rnd.h"
#include "tests/unit/keys/bed.h"
#include "tests/unit/support/quick.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define WISHES 3000u
#define STEPS  220u
#define SEEDS  32u

/** A key that is set once, or with `adds` one that all add to. */
struct wish {
	uint32_t node;
	bool adds;
	int rc;
};

static struct wish wishes[WISHES];
static uint32_t n_wishes;
static struct cn_rnd rnd;
static uint32_t agreed_checks;

static uint32_t pick(uint32_t below)
{
	return cn_rnd_below(&rnd, below);
}

static const char *key_of(uint32_t i)
{
	static char key[32];

	(void)snprintf(key, sizeof key, "shared.w%u", i);
	return key;
}

static void wish(uint32_t n)
{
	struct wish *w = &wishes[n_wishes];
	uint32_t node = pick(n) + 1;
	struct cn_map_write add = {.kind = CN_MAP_WRITE_ADJUST, .key = "shared.sum", .by = 1};

	if (!bed_runs(node) || n_wishes == WISHES) {
		return;
	}
	w->node = node;
	w->adds = pick(4) == 0;
	if (w->adds) {
		(void)bed_write(node, &add, &w->rc); /* its answer is in rc */
	} else {
		(void)bed_set(node, key_of(n_wishes), "x", &w->rc);
	}
	n_wishes++;
}

/** A node ends: its clients are never answered, and what they wanted is done or not. */
static void stop(uint32_t node)
{
	bed_stop(node);
	for (uint32_t i = 0; i < n_wishes; i++) {
		if (wishes[i].node == node && wishes[i].rc == BED_WAITS) {
			wishes[i].rc = -EIO;
		}
	}
}

static bool refused(int rc)
{
	return rc == -EAGAIN || rc == -EACCES;
}

static void check_wishes(uint32_t node)
{
	uint32_t least = 0;
	uint32_t most = 0;
	uint32_t sum;

	for (uint32_t i = 0; i < n_wishes; i++) {
		const struct wish *w = &wishes[i];
		if (w->adds) {
			least += w->rc == 0;
			most += !refused(w->rc) && w->rc != -ENOENT;
		} else if (w->rc == 0) {
			assert_non_null(bed_get(node, key_of(i)));
		} else if (refused(w->rc)) {
			assert_null(bed_get(node, key_of(i)));
		}
	}
	sum = cn_map_u32(bed_engine(node)->table.map, "shared.sum", 0);
	assert_in_range(sum, least, most);
	agreed_checks++;
}

static void check(uint32_t n)
{
	bed_check_equal();
	for (uint32_t i = 1; i <= n; i++) {
		if (bed_runs(i) && bed_quorate(i)) {
			check_wishes(i);
		}
	}
}

static void break_up(uint32_t n)
{
	uint32_t group[BED_NODES];
	uint32_t groups = 1 + pick(3);

	for (uint32_t i = 0; i < n; i++) {
		if (pick(10) == 0 && bed_runs(i + 1)) {
			stop(i + 1);
		} else if (!bed_runs(i + 1) && pick(2) == 0) {
			bed_start(i + 1);
		}
		group[i] = pick(groups);
	}
	while (pick(4) == 0) {
		bed_rings(group, false, pick);
		group[pick(n)] = pick(groups);
	}
	bed_rings(group, true, pick);
}

static void begin(uint32_t n)
{
	uint32_t zero = 0;
	int rc;

	bed_open(n);
	n_wishes = 0;
	for (uint32_t i = 1; i <= n; i++) {
		bed_start(i);
	}
	bed_together();
	assert_int_equal(bed_write(1,
				 &(struct cn_map_write){.kind = CN_MAP_WRITE_SET,
					 .key = "shared.sum",
					 .value = {CN_MAP_U32, sizeof zero, &zero}},
				 &rc),
		0);
	bed_settle();
	assert_int_equal(rc, 0);
}

static void keys__random_rings__equal_and_nothing_agreed_is_lost(void **state)
{
	const uint32_t seeds = SEEDS / cn_test_step();
	uint32_t done = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= seeds; seed++) {
		uint32_t n = 3 + (uint32_t)(seed % 3);
		rnd.x = seed * 0x9e3779b97f4a7c15ull;
		begin(n);
		for (uint32_t step = 0; step < STEPS; step++) {
			for (uint32_t k = pick(12); k != 0; k--) {
				wish(n);
			}
			bed_deliver(pick(8), pick);
			if (pick(3) == 0) {
				break_up(n);
			}
			if (pick(4) == 0) {
				bed_settle();
				check(n);
			}
		}
		bed_settle();
		check(n);
		for (uint32_t i = 0; i < n_wishes; i++) {
			done += wishes[i].rc == 0;
		}
		assert_int_equal(bed_close(NULL), 0);
	}
	print_message("%u wishes carried out, %u times checked\n", done, agreed_checks);
	assert_true(done > 100 * seeds && agreed_checks > 10 * seeds);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys__random_rings__equal_and_nothing_agreed_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
