/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_scale: reports what the phases of scale_play.h cost at growing sizes, and checks:
 *
 *   G1  each phase ends in the right ring, after few others; also with slow CPUs, with loss, and
 *       with Corosync's patience
 *   G2  a node's datagrams for a change, beside its heartbeats, grow no faster than the cluster
 *   G3  an idle node sends less than 3 Mbit/s for 384 nodes, and in proportion for fewer
 *   G4  a silent host costs totem.token, and at most a tenth more
 *   G5  slow CPUs make a change take longer, but add little to its datagrams
 *   G6  loss adds less than twice totem.token to a change
 */
#include "rings/base/assert.h"
#include "rings/base/scale.h"
#include "tests/sim/mutants.h"
#include "tests/sim/scale/scale_play.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

#define SMALLEST 48U
/** G1: a start has a ring of one, may have a batch, and has the whole ring. */
#define RINGS_MAX 3U
/** G2, G5: a phase is timed by chance against the heartbeats [datagrams for each node]. */
#define CHANCE        3.0
#define IDLE_BITS_MAX 3e6
/** G5: on such a share of a CPU, the periodic heartbeats of SMALLEST nodes take a fifth of it. */
#define SLOW_SHARE 256U
#define LOSS_PPM   5000U

static const char *const names[CN_SCALE_PHASES] = {
	"start", "idle", "kill", "silent", "split", "merge"};

struct run {
	struct cn_scale_conf conf;
	struct cn_scale_cost cost[CN_SCALE_PHASES];
};

static uint32_t n_violations;

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("assertion failed: %s (%s:%d)\n", expr, file, line);
	(void)fflush(stdout);
	abort();
}

static void at_most(const char *predicate, const struct run *r, enum cn_scale_phase phase,
	double value, double bound)
{
	if (value > bound) {
		printf("violated: %s: %s, seed %lu: %.4g instead of at most %.4g\n", predicate,
			names[phase], (unsigned long)r->conf.seed, value, bound);
		n_violations++;
	}
}

static double seconds(cn_ns time)
{
	return (double)time / (double)CN_SEC(1);
}

/** @return how many datagrams a node has sent for each other one. */
static double per_peer(const struct run *r, enum cn_scale_phase phase)
{
	return (double)r->cost[phase].mean.datagrams / (r->conf.n_nodes - 1);
}

/** @return the same without the periodic heartbeats, which depend on the time alone. */
static double beyond_periodic(const struct run *r, enum cn_scale_phase phase)
{
	return per_peer(r, phase) - seconds(r->cost[phase].time) / seconds(CN_SCALE_INTERVAL);
}

/** Plays and reports a run, and checks G1. */
static struct run play(struct cn_scale_conf conf)
{
	static struct cn_check check;
	struct run r = {.conf = conf};

	cn_scale_play(&conf, r.cost, &check);
	printf("%u nodes, 1/%u of a CPU each, loss %u ppm; the mean node (the busiest):\n",
		conf.n_nodes, conf.cpu_share, conf.loss_ppm);
	for (enum cn_scale_phase phase = 0; phase < CN_SCALE_PHASES; phase++) {
		const struct cn_scale_cost *c = &r.cost[phase];

		at_most("G1", &r, phase, seconds(c->time), seconds(CN_SCALE_PATIENCE));
		at_most("G1", &r, phase, c->rings, phase == CN_SCALE_IDLE ? 0 : RINGS_MAX);
		printf("  %-6s %6.3f s %2u rings %6lu (%6lu) datagrams, %4.1f a peer, %5lu (%5lu) "
		       "kB "
		       "%6lu (%6lu) steps\n",
			names[phase], seconds(c->time), c->rings, (unsigned long)c->mean.datagrams,
			(unsigned long)c->most.datagrams, per_peer(&r, phase),
			(unsigned long)c->mean.bytes / 1000, (unsigned long)c->most.bytes / 1000,
			(unsigned long)c->mean.steps, (unsigned long)c->most.steps);
	}
	for (uint32_t i = 0; i < CN_MIN(check.n, CN_CHECK_MAX); i++) {
		printf("violated: %s: %s\n", check.v[i].id, check.v[i].text);
	}
	n_violations += check.n;
	return r;
}

static void check_growth(const struct run *r, const struct run *smallest)
{
	const struct cn_scale_cost *idle = &r->cost[CN_SCALE_IDLE];

	for (enum cn_scale_phase phase = 0; phase < CN_SCALE_PHASES; phase++) {
		at_most("G2", r, phase, beyond_periodic(r, phase),
			beyond_periodic(smallest, phase) + CHANCE);
	}
	at_most("G3", r, CN_SCALE_IDLE, 8 * (double)idle->mean.bytes / seconds(idle->time),
		IDLE_BITS_MAX * r->conf.n_nodes / CN_NODES_MAX);
	at_most("G3", r, CN_SCALE_IDLE, 8 * (double)idle->most.bytes / seconds(idle->time),
		IDLE_BITS_MAX);
	at_most("G4", r, CN_SCALE_SILENT, seconds(r->cost[CN_SCALE_SILENT].time),
		1.1 * seconds(CN_SCALE_TOKEN));
}

static void check_all(uint32_t largest, uint64_t seed)
{
	struct run smallest = play((struct cn_scale_conf){SMALLEST, seed, .cpu_share = 1});
	struct run r = play((struct cn_scale_conf){SMALLEST, seed, .cpu_share = SLOW_SHARE});

	for (enum cn_scale_phase phase = 0; phase < CN_SCALE_PHASES; phase++) {
		at_most("G5", &r, phase, beyond_periodic(&r, phase),
			1.5 * beyond_periodic(&smallest, phase) + CHANCE);
	}
	r = play((struct cn_scale_conf){
		CN_SIM_NODES_MAX + 2, seed, .cpu_share = 1, .loss_ppm = LOSS_PPM});
	for (enum cn_scale_phase phase = 0; phase < CN_SCALE_PHASES; phase++) {
		at_most("G6", &r, phase, seconds(r.cost[phase].time),
			seconds(smallest.cost[phase].time) + 2 * seconds(CN_SCALE_TOKEN));
	}
	(void)play(
		(struct cn_scale_conf){2 * CN_SCALE_NODES, seed, .cpu_share = 1, .patient = true});
	check_growth(&smallest, &smallest);
	if (largest > SMALLEST) {
		r = play((struct cn_scale_conf){largest, seed, .cpu_share = 1});
		check_growth(&r, &smallest);
	}
}

/** @return false if the command line is wrong. */
static bool parse(int argc, char **argv, struct cn_scale_conf *conf, bool *ret_once)
{
	static const struct option options[] = {{"nodes", required_argument, NULL, 'n'},
		{"seed", required_argument, NULL, 's'}, {"cpu-share", required_argument, NULL, 'c'},
		{"loss", required_argument, NULL, 'l'}, {"transcript", no_argument, NULL, 't'},
		{"mutant", required_argument, NULL, 'm'}, {0}};

	for (int c; (c = getopt_long(argc, argv, "", options, NULL)) != -1;) {
		uint32_t value = optarg != NULL ? (uint32_t)strtoul(optarg, NULL, 10) : 0;

		if (c == '?' || (c == 'm' && !cn_sim_mutant_choose(optarg))) {
			return false;
		}
		conf->n_nodes = c == 'n' ? value : conf->n_nodes;
		conf->seed = c == 's' ? value : conf->seed;
		conf->cpu_share = c == 'c' ? value : conf->cpu_share;
		conf->loss_ppm = c == 'l' ? value : conf->loss_ppm;
		conf->transcript |= c == 't';
		*ret_once |= c == 'c' || c == 'l' || c == 't';
	}
	return optind == argc && conf->n_nodes >= 8 && conf->n_nodes <= CN_NODES_MAX &&
	       conf->n_nodes % 2 == 0;
}

int main(int argc, char **argv)
{
	struct cn_scale_conf conf = {.n_nodes = SMALLEST, .seed = 1, .cpu_share = 1};
	bool once = false;

	if (!parse(argc, argv, &conf, &once)) {
		(void)fputs(
			"usage: sim_scale [--nodes N] [--seed N] [--mutant NAME]\n"
			"Checks growth from 48 to N nodes, an even number up to 384. With one of\n"
			"--cpu-share N, --loss PPM and --transcript it plays only that cluster.\n",
			stderr);
		return 2;
	}
	if (once) {
		(void)play(conf); /* it reports by itself */
	} else {
		check_all(conf.n_nodes, conf.seed);
	}
	printf("%u violations\n", n_violations);
	return n_violations != 0;
}
