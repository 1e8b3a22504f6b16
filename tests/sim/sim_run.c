/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_run: one run, from its seed. Says what it found; shows the course of it if asked to.
 */
#include "rings/base/assert.h"
#include "tests/sim/mutants.h"
#include "tests/sim/sim.h"
#include "tests/sim/swarm.h"
#include "tests/sim/transcript.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cn_sim *current;
static bool want_transcript;
static bool want_frames;

static void show(void)
{
	if (current != NULL && want_transcript) {
		cn_transcript_print(&current->trace, 0, want_frames, &current->check, stdout);
	}
}

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	show();
	printf("assertion failed: %s (%s:%d)\n", expr, file, line);
	(void)fflush(stdout);
	abort();
}

static int usage(void)
{
	fputs("usage: sim_run --seed N [--transcript | --frames] [--mode safety|liveness|corrupt]\n"
	      "               [--nodes A-B] [--coverage] [--mutant NAME]\n"
	      "One run of the simulator. --transcript prints what happened, --frames every packet\n"
	      "too. Exit status 0: nothing wrong; 1: a predicate is violated.\n"
	      "--mutant switches on one of the deliberate faults of tests/sim/mutants/.\n",
		stderr);
	return 2;
}

static int mode_of(const char *name)
{
	for (int m = CN_SIM_SAFETY; m <= CN_SIM_CORRUPT; m++) {
		if (strcmp(name, cn_swarm_mode((enum cn_sim_mode)m)) == 0) {
			return m;
		}
	}
	return -1;
}

static void print_options(const struct cn_sim_options *o)
{
	printf("seed %" PRIu64 ", %s, %" PRIu32 " nodes, %" PRIu64 " ms; token %" PRIu64
	       " us, latency %" PRIu64 "+%" PRIu64 " us, loss %" PRIu32 " ppm, faults %#" PRIx32
	       ", window %" PRIu32 "/%" PRIu32 "/%" PRIu32 ", base %#" PRIx32 "\n",
		o->seed, cn_swarm_mode(o->mode), o->n_nodes, o->end / 1000000, o->token / 1000,
		o->latency / 1000, o->jitter / 1000, o->loss_ppm, o->faults, o->window_size,
		o->max_messages, o->window_frames, o->seq_base);
}

static int run(const struct cn_sim_options *o, bool coverage)
{
	int failed;

	print_options(o);
	current = cn_sim_open(o);
	current->trace.packets = want_frames;
	cn_sim_run(current);
	show();
	for (uint32_t i = 0; i < current->check.n && i < CN_CHECK_MAX; i++) {
		const struct cn_violation *v = &current->check.v[i];
		printf("violated: %s: %s\n", v->id, v->text);
	}
	if (coverage) {
		(void)cn_cover_report(
			&current->cover, false, stdout); /* one run need not be enough */
	}
	failed = current->check.n != 0;
	printf("%s: %" PRIu32 " violations, %" PRIu64 " events, %" PRIu32 " records\n",
		failed ? "FAILED" : "ok", current->check.n, current->n_events,
		current->trace.rec.n);
	cn_sim_close(current);
	current = NULL;
	return failed;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"seed", required_argument, NULL, 's'},
		{"transcript", no_argument, NULL, 't'}, {"frames", no_argument, NULL, 'f'},
		{"mode", required_argument, NULL, 'm'}, {"nodes", required_argument, NULL, 'n'},
		{"coverage", no_argument, NULL, 'c'}, {"mutant", required_argument, NULL, 'x'},
		{NULL, 0, NULL, 0}};
	struct cn_swarm_wish wish = {.mode = -1};
	struct cn_sim_options o;
	const char *seed = NULL;
	bool coverage = false;
	int c;

	while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
		if (c == 's') {
			seed = optarg;
		} else if (c == 't' || c == 'f') {
			want_transcript = true;
			want_frames = want_frames || c == 'f';
		} else if (c == 'm' && (wish.mode = mode_of(optarg)) >= 0) {
			continue;
		} else if (c == 'n' &&
			   sscanf(optarg, "%" SCNu32 "-%" SCNu32, &wish.min_nodes,
				   &wish.max_nodes) == 2 &&
			   wish.min_nodes > 0 && wish.max_nodes <= CN_SIM_NODES_MAX) {
			continue;
		} else if (c == 'c') {
			coverage = true;
		} else if (c == 'x') {
			if (!cn_sim_mutant_choose(optarg)) {
				return 2;
			}
		} else {
			return usage();
		}
	}
	if (seed == NULL || optind != argc) {
		return usage();
	}
	cn_swarm_draw(strtoull(seed, NULL, 0), &wish, &o);
	return run(&o, coverage);
}
