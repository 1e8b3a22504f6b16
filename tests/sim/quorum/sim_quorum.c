/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_quorum: runs with untidy faults and votequorum (untidy.h), one for each seed. It exits with 0
 * if all are clean; with --until, if one violates that predicate.
 */
#include "rings/base/assert.h"
#include "tests/sim/mutants.h"
#include "tests/sim/quorum/detector_notes.h"
#include "tests/sim/quorum/untidy.h"
#include "tests/sim/quorum/untidy_directed.h"
#include "tests/sim/transcript.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Seeds of the short form, which has each kind of run with each option twice, and of the long. */
#define SEEDS_SHORT (2u * CN_UNTIDY_N * CN_UNTIDY_OPTION_N)
#define SEEDS_FULL  5000u
/** Runs of the directed plays. They come first, unless the command line names a seed. */
#define SEEDS_DIRECTED (4u * CN_DIRECTED_N)

/** Seeds that once failed, played after the directed ones. As in regress.txt,
 * a seed is another run after any change of what nodes send or when. */
static const uint64_t regress[] = {
	421,  /* Q1: a consensus timeout removed a node that was cut off, before its lease ended */
	930,  /* Q1: the same, while its heartbeats still arrived and its lease was renewed */
	648,  /* Q1: a node went alone, forgot the leases it had granted, and joined a new quorum */
	726,  /* Q1: outsiders backed a node that had already installed a ring of one */
	2808, /* Q1: a node that was still in the old ring had its lease renewed */
	16332, /* Q1: the same, by a node that had lost its own quorum since */
	642,   /* Q2: a node relied on a doubtful path that one of its ends refused */
	1044,  /* Q2: a tie breaker gave way to a set that then failed to form */
	1302,  /* Q2: a node kept an outsider away, while its members chose a ring without quorum */
	3026,  /* Q2: outsiders that accepted a node, but had not agreed yet, did not back it */
	4322,  /* Q2: a node left for fail_recv_const, although the quorum needed it */
	4484,  /* Q2: the same, with four nodes */
	1190,  /* STORM: the token spun while such a node stayed */
	2940, /* Q2: a node gave up two members that were stuck in the recovery of a smaller ring */
	792,  /* Q2: a node that waited for all chose a lossy path to a node with quorum */
	1371, /* Q3: the first to install a ring held a node down that all had chosen again */
	12316, /* Q3: a culprit's loss fell below the threshold, and it was chosen again */
	13875, /* Q3: one path stayed refused, but its lossy end was no longer blamed */
	7256,  /* Q2: a node left for fail_recv_const, and took the device's vote with it */
	15535, /* Q2: nodes that waited for a lease marked a sound one failed */
	18494, /* Q2: an outsider decided on a set whose other nodes could not agree */
};

struct request {
	uint64_t n_fixed, first, n_seeds;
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
		r->n_fixed = c == 's' || c == 'f' ? 0 : r->n_fixed;
		r->n_seeds = c == 's' ? 1 : c == 'n' ? strtoull(optarg, NULL, 10) : r->n_seeds;
		r->transcript |= c == 't';
		r->until = c == 'u' ? optarg : r->until;
	}
	return optind == argc;
}

static uint64_t seed_of(const struct request *r, uint64_t run)
{
	if (run >= r->n_fixed) {
		return r->first + run - r->n_fixed;
	}
	return run < SEEDS_DIRECTED ? CN_DIRECTED_FIRST + run : regress[run - SEEDS_DIRECTED];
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
	struct request r = {.n_fixed = SEEDS_DIRECTED + CN_ARRAY_LEN(regress),
		.n_seeds = full != NULL && strcmp(full, "1") == 0 ? SEEDS_FULL : SEEDS_SHORT};
	uint64_t worst_pct = 0;
	uint64_t n_runs = 0;
	uint32_t n_failed = 0;
	bool found = false;

	if (!parse(argc, argv, &r)) {
		(void)fputs("usage: sim_quorum [--seeds N] [--first N] [--until PREDICATE] "
			    "[--mutant NAME]\n       sim_quorum --seed N [--transcript]\n",
			stderr);
		return 2;
	}
	if (r.transcript) {
		cn_detector_notes_begin(&run.sim);
	}
	for (; n_runs < r.n_fixed + r.n_seeds && !found; n_runs++) {
		running_seed = seed_of(&r, n_runs);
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
		printf("seed %lu violates %s\n", (unsigned long)running_seed, r.until);
	}
	printf("%u of %lu runs failed; two sides had quorum for at most %lu %% of an interval\n",
		n_failed, (unsigned long)n_runs, (unsigned long)worst_pct);
	return r.until != NULL ? !found : n_failed != 0;
}
