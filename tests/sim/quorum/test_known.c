/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which violations a sweep of sim_quorum excuses. This is sim_quorum itself, but the linker routes
 * three of its calls through this file, which plants a harm at the end of a run.
 */
#include "tests/sim/quorum/untidy.h"
#include "tests/sim/seeds.h"

#include <getopt.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* Runs without a violation, in which one node has a lasting fault. */
#define PATIENT_LOSS   700009874u
#define PATIENT_FLAPS  700009034u
#define IMPATIENT_LOSS 700010294u
#define HANG           700009384u
/* The runs that the manual's limits describe. */
#define NEARLY_MUTE    700009013u
#define LOSSY_TWO_NODE 700163615u

static const struct cn_seeds_program *sim_quorum;
static uint64_t chosen_seed;
static void (*plant)(struct cn_untidy *u, struct cn_untidy_node *sound);

void __real_cn_untidy_run(struct cn_untidy *u, uint64_t seed);
void __wrap_cn_untidy_run(struct cn_untidy *u, uint64_t seed);
void __wrap_cn_operator_play(struct cn_untidy *u, uint64_t seed);
int __real_cn_seeds_main(int argc, char **argv, const struct cn_seeds_program *program);
int __wrap_cn_seeds_main(int argc, char **argv, const struct cn_seeds_program *program);

/* The harms are planted among the run's first faults, so no operator may follow those. */
void __wrap_cn_operator_play(struct cn_untidy *u, uint64_t seed)
{
	(void)u, (void)seed;
}

void __wrap_cn_untidy_run(struct cn_untidy *u, uint64_t seed)
{
	(void)seed;
	__real_cn_untidy_run(u, chosen_seed);
	if (plant != NULL) {
		assert_int_equal(u->sim->check.n, 0);
		for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
			if (i != u->culprit) {
				plant(u, &u->node[i]);
			}
		}
		cn_check_quorum_end(u);
	}
	assert_int_not_equal(u->sim->check.n, 0);
}

/** @return whether a sweep of two new seeds passes, if both are this run with this harm */
static bool is_excused(uint64_t seed, void (*harm)(struct cn_untidy *, struct cn_untidy_node *))
{
	char *argv[] = {(char[]){"sim_quorum"}, (char[]){"--first=1000000"}, (char[]){"--seeds=2"}};

	optind = 0;
	chosen_seed = seed;
	plant = harm;
	return __real_cn_seeds_main(CN_ARRAY_LEN(argv), argv, sim_quorum) == 0;
}

static void no_ring(struct cn_untidy *u, struct cn_untidy_node *sound)
{
	sound->ringless_for = (3 + u->n_flaps) * u->sim->opt.patience;
}

static void no_ring_for_long(struct cn_untidy *u, struct cn_untidy_node *sound)
{
	sound->ringless_for = 9 * u->sim->opt.patience;
}

static void many_changes(struct cn_untidy *u, struct cn_untidy_node *sound)
{
	no_ring(u, sound);
	sound->changes = 100;
}

static void no_quorum(struct cn_untidy *u, struct cn_untidy_node *sound)
{
	sound->wronged_at = u->begin + u->sim->opt.patience;
}

static void no_quorum_earlier(struct cn_untidy *u, struct cn_untidy_node *sound)
{
	sound->wronged_at = u->begin - 1;
}

static void no_quorum_later(struct cn_untidy *u, struct cn_untidy_node *sound)
{
	sound->wronged_at = u->end + 2 * u->sim->opt.patience;
}

static void sweep__harm_of_heavy_loss__is_excused(void **state)
{
	(void)state;
	assert_true(is_excused(NEARLY_MUTE, NULL));
	assert_true(is_excused(LOSSY_TWO_NODE, NULL));
	assert_true(is_excused(PATIENT_LOSS, no_ring));
	assert_true(is_excused(PATIENT_LOSS, no_quorum));
}

static void sweep__same_harm_of_another_fault__fails(void **state)
{
	(void)state;
	assert_false(is_excused(PATIENT_FLAPS, no_ring));
	assert_false(is_excused(PATIENT_FLAPS, no_quorum));
	assert_false(is_excused(HANG, no_quorum));
	assert_false(is_excused(IMPATIENT_LOSS, no_ring));
}

static void sweep__another_harm_beside_heavy_loss__fails(void **state)
{
	(void)state;
	assert_false(is_excused(PATIENT_LOSS, many_changes));
	assert_false(is_excused(PATIENT_LOSS, no_ring_for_long));
	assert_false(is_excused(PATIENT_LOSS, no_quorum_earlier));
	assert_false(is_excused(PATIENT_LOSS, no_quorum_later));
}

int __wrap_cn_seeds_main(int argc, char **argv, const struct cn_seeds_program *program)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sweep__harm_of_heavy_loss__is_excused),
		cmocka_unit_test(sweep__same_harm_of_another_fault__fails),
		cmocka_unit_test(sweep__another_harm_beside_heavy_loss__fails),
	};

	(void)argc;
	(void)argv;
	sim_quorum = program;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
