/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_quorum: runs with untidy faults and votequorum (untidy.h), one for each seed. It exits with 0
 * if all are clean; with --until, if one violates that predicate.
 */
#include "rings/base/assert.h"
#include "tests/sim/mutants.h"
#include "tests/sim/transcript.h"
#include "tests/sim/untidy.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Seeds of the short form, which has each kind of run with each option twice, and of the long. */
#define SEEDS_SHORT (2u * CN_UNTIDY_N * CN_UNTIDY_OPTION_N)
#define SEEDS_FULL  5000u

struct request {
	uint64_t first, n_seeds;
	bool transcript;
	const char *until; /**< the predicate at whose first violation to stop; NULL: none */
};

static uint64_t running_seed;

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("assertion failed: seed %lu: %s (%s:%d)\n", (unsigned long)running_seed, expr, file,
		line);
	(void)fflush(stdout);
	abort();
}

/** @return false if the command line is wrong. */
static bool parse(int argc, char **argv, struct request *r)
{
	static const struct option options[] = {{"seed", required_argument, NULL, 's'},
		{"seeds", required_argument, NULL, 'n'}, {"first", required_argument, NULL, 'f'},
		{"transcript", no_argument, NULL, 't'}, {"until", required_argument, NULL, 'u'},
		{"mutant", required_argument, NULL, 'm'}, {0}};

	for (int c; (c = getopt_long(argc, argv, "", options, NULL)) != -1;) {
		if (c == '?' || (c == 'm' && !cn_sim_mutant_choose(optarg))) {
			return false;
		}
		r->first = c == 's' || c == 'f' ? strtoull(optarg, NULL, 10) : r->first;
		r->n_seeds = c == 's' ? 1 : c == 'n' ? strtoull(optarg, NULL, 10) : r->n_seeds;
		r->transcript |= c == 't';
		r->until = c == 'u' ? optarg : r->until;
	}
	return optind == argc;
}

/** Prints each predicate that the run violates, once. @return true if `until` is one of them */
static bool report(const struct cn_untidy *u, const char *until)
{
	static const char *const kinds[CN_UNTIDY_N] = {
		"any", "cascade", "spare", "culprit", "lasting", "outages"};
	const struct cn_check *check = &u->sim->check;
	bool found = false;

	for (uint32_t i = 0; i < CN_MIN(check->n, CN_CHECK_MAX); i++) {
		if (i == 0 || strcmp(check->v[i].id, check->v[i - 1].id) != 0) {
			printf("violated: %s: %s, seed %lu, %u nodes, option %u: %s\n",
				check->v[i].id, kinds[u->kind], (unsigned long)running_seed,
				u->sim->opt.n_nodes, u->option, check->v[i].text);
		}
		found |= until != NULL && strcmp(check->v[i].id, until) == 0;
	}
	return found;
}

int main(int argc, char **argv)
{
	static struct cn_untidy run;
	const char *full = getenv("CORONET_TEST_FULL");
	struct request r = {
		.n_seeds = full != NULL && strcmp(full, "1") == 0 ? SEEDS_FULL : SEEDS_SHORT};
	uint64_t worst_pct = 0;
	uint32_t n_failed = 0;
	bool found = false;

	if (!parse(argc, argv, &r)) {
		(void)fputs("usage: sim_quorum [--seeds N] [--first N] [--until PREDICATE] "
			    "[--mutant NAME]\n       sim_quorum --seed N [--transcript]\n",
			stderr);
		return 2;
	}
	for (running_seed = r.first; running_seed < r.first + r.n_seeds && !found; running_seed++) {
		memset(&run, 0, sizeof run);
		cn_untidy_run(&run, running_seed);
		if (r.transcript) {
			cn_transcript_print(&run.sim->trace, 0, false, &run.sim->check, stdout);
		}
		found = report(&run, r.until);
		n_failed += run.sim->check.n != 0;
		worst_pct = CN_MAX(worst_pct, run.worst_overlap * 100 / run.sim->opt.interval);
		cn_sim_close(run.sim);
	}
	if (found) {
		printf("seed %lu violates %s\n", (unsigned long)running_seed - 1, r.until);
	}
	printf("%u of %lu runs failed; two sides had quorum for at most %lu %% of an interval\n",
		n_failed, (unsigned long)(running_seed - r.first), (unsigned long)worst_pct);
	return r.until != NULL ? !found : n_failed != 0;
}
