/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_quorum: runs with untidy faults and votequorum (untidy.h), one for each seed. The linker
 * routes two of the daemon's calls through this file.
 */
#include "dataplane/core/core_state.h"
#include "dataplane/totem/park_wire.h"
#include "tests/sim/quorum/detector_notes.h"
#include "tests/sim/quorum/plays/plays.h"
#include "tests/sim/quorum/rates.h"
#include "tests/sim/quorum/untidy.h"
#include "tests/sim/seeds.h"
#include "tests/sim/transcript.h"

#include <stdio.h>
#include <string.h>

static struct cn_untidy run;
static bool takes_notes;

void __real_cn_detector_check(const struct cn_detector *d);
void __wrap_cn_detector_check(const struct cn_detector *d);
bool __real_cn_detect_receive(struct cn_core *c, const struct cn_frame *f);
bool __wrap_cn_detect_receive(struct cn_core *c, const struct cn_frame *f);

/* A detector calls this after each change. */
void __wrap_cn_detector_check(const struct cn_detector *d)
{
	if (takes_notes) {
		cn_detector_note(run.sim, d);
	}
	cn_check_quorum_detector(&run, d);
	__real_cn_detector_check(d);
}

/* Each received packet passes here, above knet. */
bool __wrap_cn_detect_receive(struct cn_core *c, const struct cn_frame *f)
{
	if (c->detector == NULL) { /* Corosync, whose packets no play filters */
		return __real_cn_detect_receive(c, f);
	}
	return !cn_untidy_is_filtered(&run, c->conf.detector.me - 1, f->data, f->len) &&
	       __real_cn_detect_receive(c, f);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	memset(&run, 0, sizeof run);
	run.marks = marks;
	takes_notes = verbose;
	cn_untidy_run(&run, seed);
	if (verbose) {
		const struct cn_sim_options *o = &run.sim->opt;

		if (cn_directed_of(seed) != NULL) {
			printf("play %s: ", cn_directed_of(seed)->name);
		}
		printf("kind %u, option %u, %u nodes, token %lu ms, hop %lu us%s%s\n", run.kind,
			run.option, o->n_nodes, (unsigned long)(o->silence / CN_MS(1)),
			(unsigned long)(o->latency / CN_US(1)), o->unicast ? "" : ", multicast",
			o->knet != NULL ? ", knet" : "");
		printf("patience %lu ms, short on nodes 0x%lx\n", ms(o->patience), o->impatient);
		cn_transcript_print(&run.sim->trace, 0, false, &run.sim->check, stdout);
	}
	*ret = run.sim->check;
	cn_sim_close(run.sim);
}

int main(int argc, char **argv)
{
#define MARK_TEXT(name, text) text,
	static const char *const marks[] = {CN_UNTIDY_MARKS(MARK_TEXT)};
	static const struct cn_seeds_known known[] = {
		{"Q2", CN_UNTIDY_HEAVY_LOSS}, {"Q4", CN_UNTIDY_HEAVY_LOSS}, {NULL, NULL}};

	/* The short form has the directed plays, and each kind of run with each option twice. */
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_quorum",
			.n_seeds = cn_directed_seeds() + 2ul * CN_UNTIDY_N * CN_UNTIDY_OPTION_N,
			.explores = true,
			.n_marks = CN_SEEN_N,
			.n_rare = CN_SEEN_N - CN_SEEN_LARGE,
			.n_optional = CN_SEEN_N - CN_SEEN_LARGE - 1,
			.marks = marks,
			.run = run_seed,
			.judge_rates = cn_rates_judge,
			.print_ceilings = cn_rates_print_ceilings,
			.known = known});
}
