/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_links: whole nodes over knet's links (knet_net.h), under load. Links lose any share of their
 * packets, in one direction or both, steadily or in bursts, and the faults move from link to link.
 * Between any two nodes one link is always sound. Beside the usual predicates it checks:
 *
 *   N1  no node leaves the ring while one of its links is sound
 *   N2  every message is delivered by every node
 */
#include "tests/sim/cluster/node.h"
#include "tests/sim/knet/knet_net.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/seeds.h"
#include "tests/sim/swarm.h"
#include "tests/sim/transcript.h"

#include <stdio.h>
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

/** Seeds vary the link mode, the parked token and the failure detector. */
static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	static const enum cn_link_mode modes[] = {
		CN_LINK_PASSIVE, CN_LINK_RR, CN_LINK_PASSIVE, CN_LINK_PASSIVE, CN_LINK_ACTIVE};
	static struct run r;
	const uint64_t variant = seed - 1;
	struct cn_sim_options o;

	(void)marks;
	r = (struct run){
		.rng = cn_rng_init(variant, 0), .links.mode = modes[variant % CN_ARRAY_LEN(modes)]};
	r.links.n_links = 2 + (below(&r, 4) == 0);
	cn_swarm_quiet(2 + below(&r, 4), &o);
	o.seed = variant;
	o.knet = &r.links;
	o.unicast = true;
	o.jitter = CN_US(20) * below(&r, 2);
	o.token = TOKEN;
	o.retransmit = TOKEN * 10 / 42; /* the daemon's defaults */
	o.hold = o.retransmit * 8 / 10;
	o.consensus = TOKEN * 12 / 10;
	o.silence = below(&r, 4) != 0 ? TOKEN : 0;
	o.lease = variant % 3 != 0 ? CN_MS(5) : 0;
	r.sim = cn_sim_open(&o);
	r.sim->max_events *= 10; /* a token that never parks */
	play(&r);
	cn_sim_check(r.sim);
	if (verbose) {
		cn_transcript_print(&r.sim->trace, 0, true, &r.sim->check, stdout);
	}
	*ret = r.sim->check;
	cn_sim_close(r.sim);
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_links",
			.n_seeds = SEEDS,
			.n_full = SEEDS_FULL,
			.run = run_seed});
}
