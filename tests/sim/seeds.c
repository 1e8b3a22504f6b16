/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the seeds that the command line names, and reports violations and coverage. */
#include "tests/sim/seeds.h"

#include "rings/base/assert.h"
#include "tests/sim/mutants.h"
#include "tests/unit/support/quick.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** Seeds with --full, or CORONET_TEST_FULL=1, unless the program has its own number. */
#define SEEDS_FULL 10000u
#define MARKS_MAX  160u
/** The ceiling on runs with known violations: so many, and one more for so many seeds. */
#define KNOWN_LEAST 2u
#define KNOWN_EVERY 1500u

static uint64_t seed = 1;
static uint64_t step = 1;

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("seed %" PRIu64 ": assertion failed: %s (%s:%d)\n", seed, expr, file, line);
	(void)fflush(stdout);
	abort();
}

static int usage(const char *name)
{
	(void)fprintf(stderr,
		"usage: %s [--first N] [--step N] [--seeds N | --full] [--until PREDICATE]\n"
		"           [--no-coverage] [--mutant NAME]\n"
		"       %s --seed N [--transcript] [--mutant NAME]\n"
		"       %s --excuses\n"
		"Exit status 0: nothing is wrong, or with --until, a seed violates PREDICATE.\n",
		name, name, name);
	return 2;
}

/** @return whether the run violates this predicate, or any if it is NULL */
static bool report(const struct cn_check *check, const char *predicate)
{
	for (uint32_t i = 0; i < check->n && i < CN_CHECK_MAX; i++) {
		if (predicate == NULL) {
			printf("violated: %s: seed %" PRIu64 ": %s\n", check->v[i].id, seed,
				check->v[i].text);
		} else if (strcmp(check->v[i].id, predicate) == 0) {
			printf("seed %" PRIu64 " violates %s\n", seed, predicate);
			return true;
		}
	}
	return predicate == NULL && check->n != 0;
}

static bool is_known(const struct cn_seeds_known *known, const struct cn_violation *v)
{
	while (known->id != NULL &&
		(strcmp(known->id, v->id) != 0 || strstr(v->text, known->text) == NULL)) {
		known++;
	}
	return known->id != NULL;
}

/** @return whether the run has violations, and only known ones; it then prints the first */
static bool report_known(const struct cn_seeds_known *known, const struct cn_check *check)
{
	if (known == NULL || check->n == 0 || check->n > CN_CHECK_MAX) {
		return false;
	}
	for (uint32_t i = 0; i < check->n; i++) {
		if (!is_known(known, &check->v[i])) {
			return false;
		}
	}
	printf("known: %s: seed %" PRIu64 ": %s\n", check->v[0].id, seed, check->v[0].text);
	return true;
}

/** @return whether the runs with known violations exceed their ceiling */
static bool judge_known(uint64_t n_known, uint64_t n_seeds)
{
	const uint64_t ceiling = KNOWN_LEAST + n_seeds / KNOWN_EVERY;

	if (n_known != 0) {
		printf("%sknown: %" PRIu64 " of %" PRIu64 " runs; ceiling %" PRIu64 "\n",
			n_known > ceiling ? "EXCEEDED: " : "", n_known, n_seeds, ceiling);
	}
	return n_known > ceiling;
}

/** @return how many of the marks were never seen */
static uint32_t report_marks(
	const struct cn_seeds_program *program, const uint64_t *marks, uint64_t n_seeds)
{
	uint32_t n_due = program->n_marks -
			 (n_seeds < 10 * program->n_seeds ? program->n_rare : program->n_optional);
	uint32_t n_missing = 0;

	for (uint32_t i = 0; i < program->n_marks; i++) {
		bool missing = marks[i] == 0 && i < n_due;

		printf("%s%9" PRIu64 " %s\n", missing ? "MISSING:" : "", marks[i],
			program->marks[i]);
		n_missing += missing;
	}
	return n_missing;
}

static int print_excuses(const struct cn_seeds_program *program)
{
	for (const struct cn_seeds_known *k = program->known; k != NULL && k->id != NULL; k++) {
		printf("%s: %s with \"%s\", in %u runs of a new range and 1 more in %u\n",
			program->name, k->id, k->text, KNOWN_LEAST, KNOWN_EVERY);
	}
	if (program->print_ceilings != NULL) {
		program->print_ceilings();
	}
	return 0;
}

/** @param jumps true to leave the short form's seeds for a range that the date chooses */
static void next_seed(bool jumps)
{
	seed = jumps ? (uint64_t)time(NULL) * SEEDS_FULL : seed + step;
	if (jumps) {
		printf("going on with --first %" PRIu64 "\n", seed);
	}
}

static bool is_set(const char *variable)
{
	const char *value = getenv(variable);

	return value != NULL && strcmp(value, "1") == 0;
}

/** Sets the step too. @return how many seeds run unless the command line says otherwise */
static uint64_t default_seeds(const struct cn_seeds_program *program, uint64_t n_full)
{
	if (is_set("CORONET_TEST_FULL")) {
		return n_full;
	}
	step = cn_test_step();
	return (program->n_seeds + step - 1) / step;
}

int cn_seeds_main(int argc, char **argv, const struct cn_seeds_program *program)
{
	static const struct option longs[] = {{"seed", required_argument, NULL, 's'},
		{"first", required_argument, NULL, 'f'}, {"seeds", required_argument, NULL, 'n'},
		{"until", required_argument, NULL, 'u'}, {"mutant", required_argument, NULL, 'x'},
		{"transcript", no_argument, NULL, 't'}, {"full", no_argument, NULL, 'l'},
		{"step", required_argument, NULL, 'p'}, {"no-coverage", no_argument, NULL, 'c'},
		{NULL, 0, NULL, 0}};
	const uint64_t n_full = program->n_full != 0 ? program->n_full : SEEDS_FULL;
	uint64_t n_seeds = default_seeds(program, n_full);
	uint64_t marks[MARKS_MAX] = {0};
	const char *until = NULL;
	bool verbose = false;
	bool judges_coverage = true;
	uint32_t n_failed = 0;
	uint64_t n_known = 0;
	struct cn_check check;
	int c;

	cn_assert(program->n_marks <= MARKS_MAX);
	if (argc == 2 && strcmp(argv[1], "--excuses") == 0) {
		return print_excuses(program);
	}
	while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
		if (c == 's' || c == 'f') {
			seed = strtoull(optarg, NULL, 0);
			n_seeds = c == 's' ? 1 : n_seeds;
		} else if (c == 'n') {
			n_seeds = strtoull(optarg, NULL, 0);
		} else if (c == 'p') {
			step = strtoull(optarg, NULL, 0);
		} else if (c == 'l') {
			n_seeds = n_full;
		} else if (c == 'u') {
			until = optarg;
		} else if (c == 't') {
			verbose = true;
		} else if (c == 'c') {
			judges_coverage = false;
		} else if (c != 'x' || !cn_sim_mutant_choose(optarg)) {
			return usage(program->name);
		}
	}
	if (optind != argc || n_seeds == 0 || step == 0) {
		return usage(program->name);
	}
	for (uint64_t i = 0; i < n_seeds && (until == NULL || n_failed == 0); i++) {
		program->run(seed, verbose, marks, &check);
		if (until == NULL && n_seeds > 1 && seed > n_full &&
			report_known(program->known, &check)) {
			n_known++;
		} else {
			n_failed += report(&check, until);
		}
		next_seed(program->explores && n_seeds == n_full && seed == program->n_seeds);
	}
	if (until != NULL) {
		printf("%s is %sviolated\n", until, n_failed != 0 ? "" : "not ");
		return n_failed == 0;
	}
	n_failed += judge_known(n_known, n_seeds);
	if (step == 1 && n_seeds >= program->n_seeds) {
		n_failed += judges_coverage ? report_marks(program, marks, n_seeds) : 0;
		n_failed += program->judge_rates != NULL ? program->judge_rates(marks) : 0;
	}
	printf("%s: %" PRIu64 " seeds, %" PRIu32 " failures\n", n_failed != 0 ? "FAILED" : "ok",
		n_seeds, n_failed);
	return n_failed != 0;
}
