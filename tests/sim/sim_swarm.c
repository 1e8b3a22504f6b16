/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_swarm: many runs, each from the next seed, on several processes. Prints the seeds that failed
 * and how to see each again, what the runs have been through, and whether that was enough.
 */
#include "rings/base/assert.h"
#include "tests/sim/mutants.h"
#include "tests/sim/sim.h"
#include "tests/sim/swarm.h"

#include <getopt.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define JOBS_MAX 64u
/** Failing seeds after which a worker stops. */
#define FAILURES_MAX 10u
/** Blocks of this size go back to the system when they are freed [bytes]. A node's pools are
 * larger: in the heap each run would lay them elsewhere, until all of it has been touched. */
#define OWN_MAPPING (1 << 20)

/** What a worker tells its parent, in shared memory: it may die at any moment. */
struct worker {
	uint64_t seed; /**< that runs, or is next */
	uint64_t failures;
	bool found;    /**< the predicate looked for */
	char why[256]; /**< last words */
	struct cn_cover cover;
};

struct settings {
	uint64_t first, n, step;
	uint32_t jobs;
	struct cn_swarm_wish wish;
	const char *wish_args; /**< for the command that shows a run again */
	const char *until;     /**< a predicate: end when it is violated; success only then */
	bool coverage;         /**< missing coverage is a failure */
};

static struct worker *me;

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	if (me != NULL) {
		(void)snprintf(
			me->why, sizeof me->why, "assertion failed: %s (%s:%d)", expr, file, line);
	}
	_exit(3);
}

static void report(const struct settings *s, uint64_t seed, const char *id, const char *text)
{
	printf("seed %" PRIu64 ": %s: %s\n    again: sim_run --seed %" PRIu64 "%s --transcript\n",
		seed, id, text, seed, s->wish_args);
}

static void run_one(const struct settings *s, uint64_t seed)
{
	struct cn_sim_options o;
	struct cn_sim *sim;

	cn_swarm_draw(seed, &s->wish, &o);
	sim = cn_sim_open(&o);
	cn_sim_run(sim);
	if (sim->check.n != 0) {
		me->failures++;
		report(s, seed, sim->check.v[0].id, sim->check.v[0].text);
	}
	if (s->until != NULL && cn_check_has(&sim->check, s->until)) {
		printf("seed %" PRIu64 " violates %s\n", seed, s->until);
		me->found = true;
	}
	cn_cover_add(&me->cover, &sim->cover);
	cn_sim_close(sim);
}

static void work(const struct settings *s, struct worker *w)
{
	me = w;
	while (w->seed < s->first + s->n * s->step &&
		(s->until != NULL || w->failures < FAILURES_MAX) && !w->found) {
		run_one(s, w->seed);
		w->seed += s->jobs * s->step;
	}
	_exit(0);
}

static pid_t spawn(const struct settings *s, struct worker *w)
{
	pid_t pid = fork();

	if (pid == 0) {
		work(s, w);
	}
	return pid;
}

/** A worker has died in a run: says so, and lets another go on behind it. */
static pid_t succeed(const struct settings *s, struct worker *w, int status)
{
	char text[320];

	if (w->why[0] == 0) {
		(void)snprintf(w->why, sizeof w->why, "killed by signal %d", WTERMSIG(status));
	}
	(void)snprintf(text, sizeof text, "%s", w->why);
	report(s, w->seed, "crash", text);
	if (s->until != NULL && strcmp(s->until, "crash") == 0) {
		w->found = true;
	}
	w->why[0] = 0;
	w->failures++;
	w->seed += s->jobs * s->step;
	if (w->found || w->seed >= s->first + s->n * s->step ||
		(s->until == NULL && w->failures >= FAILURES_MAX)) {
		return -1;
	}
	return spawn(s, w);
}

static void stop_all(const pid_t *pid, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		if (pid[i] > 0) {
			(void)kill(pid[i], SIGTERM);
		}
	}
}

static void run_all(const struct settings *s, struct worker *w)
{
	pid_t pid[JOBS_MAX] = {0};
	uint32_t alive = 0;

	for (uint32_t i = 0; i < s->jobs; i++) {
		w[i].seed = s->first + i * s->step;
		pid[i] = spawn(s, &w[i]);
		alive += pid[i] > 0;
	}
	while (alive != 0) {
		int status;
		pid_t done = wait(&status);
		for (uint32_t i = 0; i < s->jobs && done > 0; i++) {
			if (pid[i] != done) {
				continue;
			}
			bool died = !(WIFEXITED(status) && WEXITSTATUS(status) == 0) &&
				    !(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM);
			pid[i] = died ? succeed(s, &w[i], status) : -1;
			alive -= pid[i] <= 0;
			if (w[i].found) {
				stop_all(pid, s->jobs);
			}
		}
	}
}

static int judge(const struct settings *s, const struct worker *w, double seconds)
{
	static struct cn_cover all;
	uint64_t failures = 0;
	bool found = false;
	uint32_t missing;

	for (uint32_t i = 0; i < s->jobs; i++) {
		cn_cover_add(&all, &w[i].cover);
		failures += w[i].failures;
		found = found || w[i].found;
	}
	if (s->until != NULL) {
		printf("%s: %s after %" PRIu64 " runs\n", s->until, found ? "found" : "NOT found",
			all.runs);
		return found ? 0 : 1;
	}
	missing = cn_cover_report(&all, s->coverage, stdout);
	printf("%s: %" PRIu64 " seeds from %" PRIu64 ", %" PRIu64
	       " failed, %u things not covered, %.1f s\n",
		failures == 0 && (missing == 0 || !s->coverage) ? "ok" : "FAILED", all.runs,
		s->first, failures, missing, seconds);
	return failures != 0 || (s->coverage && missing != 0);
}

static int usage(void)
{
	fputs("usage: sim_swarm --seeds N [--first S] [--jobs J] [--mode safety|liveness|corrupt]\n"
	      "                 [--nodes A-B] [--no-coverage] [--until PREDICATE] [--mutant NAME]\n"
	      "Runs N seeds from S on, or with --step K every Kth.\n"
	      "--no-coverage: do not fail for what the runs have not seen.\n"
	      "--until: stop at the first run that violates the predicate; fail if there is "
	      "none.\n"
	      "--mutant: switch on one of the deliberate faults of tests/sim/mutants/.\n",
		stderr);
	return 2;
}

static bool parse(int argc, char **argv, struct settings *s)
{
	static const struct option longs[] = {{"seeds", required_argument, NULL, 's'},
		{"first", required_argument, NULL, 'f'}, {"jobs", required_argument, NULL, 'j'},
		{"mode", required_argument, NULL, 'm'}, {"nodes", required_argument, NULL, 'n'},
		{"no-coverage", no_argument, NULL, 'c'}, {"until", required_argument, NULL, 'u'},
		{"mutant", required_argument, NULL, 'x'}, {"step", required_argument, NULL, 't'},
		{NULL, 0, NULL, 0}};
	static char args[128];
	int c;

	while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
		size_t len = strlen(args);
		if (c == 's') {
			s->n = strtoull(optarg, NULL, 0);
		} else if (c == 'f') {
			s->first = strtoull(optarg, NULL, 0);
		} else if (c == 't') {
			s->step = strtoull(optarg, NULL, 0);
		} else if (c == 'j') {
			s->jobs = (uint32_t)strtoul(optarg, NULL, 0);
		} else if (c == 'c') {
			s->coverage = false;
		} else if (c == 'u') {
			s->until = optarg;
		} else if (c == 'm') {
			for (int m = CN_SIM_CORRUPT; m >= 0; m--) {
				if (strcmp(optarg, cn_swarm_mode((enum cn_sim_mode)m)) == 0) {
					s->wish.mode = m;
				}
			}
			(void)snprintf(args + len, sizeof args - len, " --mode %s", optarg);
		} else if (c == 'n') {
			(void)sscanf(optarg, "%" SCNu32 "-%" SCNu32, &s->wish.min_nodes,
				&s->wish.max_nodes); /* checked below */
			(void)snprintf(args + len, sizeof args - len, " --nodes %s", optarg);
		} else if (c == 'x' && cn_sim_mutant_choose(optarg)) {
			(void)snprintf(args + len, sizeof args - len, " --mutant %s", optarg);
		} else {
			return false;
		}
	}
	s->wish_args = args;
	return optind == argc && s->n != 0 && s->step != 0 && s->jobs != 0 && s->jobs <= JOBS_MAX &&
	       s->wish.min_nodes <= s->wish.max_nodes && s->wish.max_nodes <= CN_SIM_NODES_MAX &&
	       (s->wish.max_nodes == 0 || s->wish.min_nodes != 0);
}

int main(int argc, char **argv)
{
	struct settings s = {.first = 1, .step = 1, .jobs = 1, .wish.mode = -1, .coverage = true};
	struct timespec a;
	struct timespec b;
	struct worker *w;

	if (!parse(argc, argv, &s)) {
		return usage();
	}
	/* Workers are forked, and end with _exit(): nothing may wait in the buffer. */
	(void)setvbuf(stdout, NULL, _IOLBF, BUFSIZ);
	(void)mallopt(M_MMAP_THRESHOLD, OWN_MAPPING); /* else more memory is used, no harm */
	w = mmap(NULL, JOBS_MAX * sizeof *w, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		0);
	if (w == MAP_FAILED) {
		perror("mmap");
		return 2;
	}
	(void)clock_gettime(CLOCK_MONOTONIC, &a); /* cannot fail */
	run_all(&s, w);
	(void)clock_gettime(CLOCK_MONOTONIC, &b);
	return judge(&s, w, (double)(b.tv_sec - a.tv_sec) + (double)(b.tv_nsec - a.tv_nsec) / 1e9);
}
