/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_links: whole nodes over knet's links (knet_net.h), under load. Links lose any share of their
 * packets, in one direction or both, steadily or in bursts, and the faults move from link to link.
 * Between any two nodes one link is always sound. Beside the usual predicates it checks:
 *
 *   N1  no node leaves the ring while one of its links is sound
 *   N2  every message is delivered by every node
 */
#include "rings/base/assert.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/knet/knet_net.h"
#include "tests/sim/mutants.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/swarm.h"
#include "tests/sim/transcript.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TOKEN      CN_MS(400)
#define SEEDS      9U
#define SEEDS_FULL 1200U
/** Faults of one run, and token timeouts that each lasts at most. */
#define FAULTS         3U
#define FAULT_TIMEOUTS 8U
#define IDLE_TIMEOUTS  75U

struct run {
	struct cn_sim *sim;
	struct cn_knet_net_conf links;
	struct cn_rng rng;
	uint32_t pid[CN_SIM_NODES_MAX]; /**< of each node's client */
	uint32_t n_sent;
};

/** Lossy links of one node, or of all. */
struct fault {
	uint32_t node;  /**< index; n_nodes: all */
	uint32_t sound; /**< the link that stays sound */
	uint32_t out_ppm, in_ppm;
};

static uint32_t below(struct run *r, uint32_t n)
{
	return (uint32_t)cn_rng_below(&r->rng, n);
}

/** Clients send at random, so that the token both rotates and parks. */
static void load(struct run *r, cn_ns span)
{
	for (cn_ns end = r->sim->now + span; r->sim->now < end;) {
		uint32_t i = below(r, r->sim->opt.n_nodes);

		cn_scenario_send(r->sim, i + 1, r->pid[i], 64 + below(r, 3000), false);
		r->n_sent++;
		cn_scenario_wait(r->sim, cn_rng_scale(&r->rng, CN_MS(80)));
	}
}

/** @param f NULL: all links are sound */
static void set_losses(struct run *r, const struct fault *f)
{
	uint32_t n = r->sim->opt.n_nodes;

	memset(r->links.loss_ppm, 0, sizeof r->links.loss_ppm);
	for (uint32_t i = 0; f != NULL && i < n * n * r->links.n_links; i++) {
		uint32_t from = i % n, to = i / n % n, link = i / n / n;

		if (link != f->sound && (f->node == from || f->node == n)) {
			r->links.loss_ppm[from][to][link] = f->out_ppm;
		} else if (link != f->sound && f->node == to) {
			r->links.loss_ppm[from][to][link] = f->in_ppm;
		}
	}
}

static void play_fault(struct run *r, uint32_t sound)
{
	static const uint32_t percent[] = {5, 20, 40, 50, 60, 60, 70, 80, 90, 100};
	uint32_t ppm = percent[below(r, CN_ARRAY_LEN(percent))] * (CN_PPM / 100);
	uint32_t directions = 1 + below(r, 3);
	struct fault f = {.node = below(r, r->sim->opt.n_nodes + 1),
		.sound = sound,
		.out_ppm = (directions & 1) != 0 ? ppm : 0,
		.in_ppm = (directions & 2) != 0 ? ppm : 0};
	cn_ns end = r->sim->now + (1 + below(r, FAULT_TIMEOUTS)) * TOKEN;
	cn_ns burst = below(r, 3) == 0 ? cn_rng_range(&r->rng, CN_MS(5), TOKEN) : 0;

	cn_trace_note(&r->sim->trace, CN_TRACE_NONE,
		"links but %u of node %u lose %u ppm out, %u in; bursts of %lu ms", f.sound,
		f.node + 1, f.out_ppm, f.in_ppm, (unsigned long)(burst / CN_MS(1)));
	while (r->sim->now < end) {
		set_losses(r, &f);
		load(r, burst != 0 ? burst : end - r->sim->now);
		set_losses(r, NULL);
		load(r, burst / (1 + below(r, 4)));
	}
}

/** N1 and N2, for the records from `first` on. */
static void check_ring(struct run *r, uint32_t first)
{
	const struct cn_trace *t = &r->sim->trace;
	uint32_t changes = 0;
	uint32_t received = 0;

	for (const struct cn_trace_rec *rec = &t->rec.at[first]; rec < &t->rec.at[t->rec.n];
		rec++) {
		changes += rec->kind == CN_TR_CONF;
		received += rec->kind == CN_TR_RECEIVE;
	}
	if (changes != 0) {
		cn_check_fail(
			&r->sim->check, "N1", CN_TRACE_NONE, "%u configuration changes", changes);
	}
	if (received != r->n_sent * r->sim->opt.n_nodes) {
		cn_check_fail(&r->sim->check, "N2", CN_TRACE_NONE, "%u deliveries of %u messages",
			received, r->n_sent);
	}
}

/** A rotating token is all that an idle ring sends, and it has only a few tries. */
static void play_idle_fault(struct run *r)
{
	set_losses(r, &(struct fault){.node = 1, .sound = 1, .out_ppm = CN_PPM / 2});
	cn_scenario_wait(r->sim, IDLE_TIMEOUTS * TOKEN);
}

static void play(struct run *r)
{
	uint32_t first;

	cn_scenario_form(r->sim);
	cn_scenario_wait(r->sim, TOKEN);
	for (uint32_t i = 0; i < r->sim->opt.n_nodes; i++) {
		r->pid[i] = cn_scenario_client(r->sim, i + 1);
	}
	cn_scenario_wait(r->sim, TOKEN);
	first = r->sim->trace.rec.n;
	/* The first fault hits link 0, which passive mode prefers. */
	if (r->sim->opt.lease == 0) {
		play_idle_fault(r);
	}
	for (uint32_t i = 0; i < FAULTS; i++) {
		play_fault(r, i == 0 ? 1 : below(r, r->links.n_links));
	}
	cn_scenario_wait(r->sim, TOKEN);
	check_ring(r, first);
}

/** Seeds vary the link mode, the parked token and the failure detector. @return true if sound */
static bool is_sound(uint32_t seed, bool transcript)
{
	static const enum cn_link_mode modes[] = {
		CN_LINK_PASSIVE, CN_LINK_RR, CN_LINK_PASSIVE, CN_LINK_PASSIVE, CN_LINK_ACTIVE};
	static struct run r;
	struct cn_sim_options o;
	bool sound;

	r = (struct run){
		.rng = cn_rng_init(seed, 0), .links.mode = modes[seed % CN_ARRAY_LEN(modes)]};
	r.links.n_links = 2 + (below(&r, 4) == 0);
	cn_swarm_quiet(2 + below(&r, 4), &o);
	o.seed = seed;
	o.knet = &r.links;
	o.unicast = true;
	o.jitter = CN_US(20) * below(&r, 2);
	o.token = TOKEN;
	o.retransmit = TOKEN * 10 / 42; /* the daemon's defaults */
	o.hold = o.retransmit * 8 / 10;
	o.consensus = TOKEN * 12 / 10;
	o.silence = below(&r, 4) != 0 ? TOKEN : 0;
	o.lease = seed % 3 != 0 ? CN_MS(5) : 0;
	r.sim = cn_sim_open(&o);
	r.sim->max_events *= 10; /* a token that never parks */
	play(&r);
	cn_sim_check(r.sim);
	if (transcript) {
		cn_transcript_print(&r.sim->trace, 0, true, &r.sim->check, stdout);
	}
	for (uint32_t i = 0; i < CN_MIN(r.sim->check.n, CN_CHECK_MAX); i++) {
		printf("violated: %s: links, seed %u: %s\n", r.sim->check.v[i].id, seed,
			r.sim->check.v[i].text);
	}
	sound = r.sim->check.n == 0;
	cn_sim_close(r.sim);
	return sound;
}

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("assertion failed: %s (%s:%d)\n", expr, file, line);
	(void)fflush(stdout);
	abort();
}

int main(int argc, char **argv)
{
	bool mutant = argc == 3 && strcmp(argv[1], "--mutant") == 0;
	const char *full = getenv("CORONET_TEST_FULL"); // NOLINT(concurrency-mt-unsafe): one thread
	uint32_t seeds = mutant || (full != NULL && strcmp(full, "1") == 0) ? SEEDS_FULL : SEEDS;
	uint32_t n_failed = 0;

	if (argc == 3 && strcmp(argv[1], "--seed") == 0) {
		return !is_sound((uint32_t)strtoul(argv[2], NULL, 10), true);
	}
	if (mutant ? !cn_sim_mutant_choose(argv[2]) : argc != 1) {
		(void)fputs("usage: sim_links [--mutant NAME | --seed N]\n", stderr);
		return 2;
	}
	/* A mutant's run ends with the first seed that sees it. */
	for (uint32_t seed = 0; seed < seeds && !(mutant && n_failed != 0); seed++) {
		n_failed += !is_sound(seed, false);
	}
	printf("%u runs failed\n", n_failed);
	return n_failed != 0;
}
