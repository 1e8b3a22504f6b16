/* SPDX-License-Identifier: BSD-3-Clause */
/* The ring that sim_hot plays on, and what its messages cost; see hot_run.h. */
#include "tests/sim/scenario/hot_run.h"

#include "dataplane/totem/park_wire.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/swarm.h"

#include <math.h>
#include <stdio.h>

#define EVENTS_MAX 5000000U

uint32_t hot_n_failed;

void hot_open(struct hot_run *r, const struct hot_ring *ring)
{
	const uint32_t n_nodes = ring->n_nodes;
	struct cn_sim_options o;

	cn_swarm_quiet(n_nodes, &o);
	o.latency = HOP;
	o.lease = ring->rotates ? 0 : LEASE;
	o.hot = ring->sleeps ? 0 : HOT;
	o.no_hot_safe = ring->no_hot_safe ? 1 : 0;
	o.token = CN_MS(1000);
	o.retransmit = CN_MS(238);
	o.hold = CN_MS(180);
	o.join = CN_MS(50);
	o.consensus = CN_MS(1200);
	o.merge = CN_MS(200);
	o.unicast = !ring->multicast;
	o.embedded = ring->embedded;
	o.silence = o.token;
	r->safe = ring->safe;
	r->sim = cn_sim_open(&o);
	r->sim->max_events = EVENTS_MAX;
	cn_scenario_form(r->sim);
	cn_scenario_wait(r->sim, CN_MS(400));
	for (uint32_t i = 0; i < n_nodes; i++) {
		r->pid[i] = cn_scenario_client(r->sim, i + 1);
	}
	cn_scenario_wait(r->sim, CN_MS(200));
}

void hot_finish(struct hot_run *r, const char *play)
{
	const struct cn_check *check = &r->sim->check;

	cn_sim_check(r->sim);
	for (uint32_t i = 0; i < CN_MIN(check->n, CN_CHECK_MAX); i++) {
		printf("violated: %s: %s, seed 0: %s\n", check->v[i].id, play, check->v[i].text);
	}
	hot_n_failed += check->n != 0;
	cn_sim_close(r->sim);
}

void hot_expect_at_most(
	struct hot_run *r, const char *predicate, const char *unit, double got, double most)
{
	if (got > most) {
		cn_check_fail(&r->sim->check, predicate, CN_TRACE_NONE,
			"%.2f %s among %u nodes, of at most %.2f", got, unit, r->sim->opt.n_nodes,
			most);
	}
}

void hot_submit(struct hot_run *r, uint32_t id)
{
	cn_scenario_send(r->sim, id, r->pid[id - 1], 64, r->safe);
}

double hot_hops_since(struct hot_run *r, uint32_t from, bool most)
{
	const struct cn_trace *t = &r->sim->trace;
	struct cn_trace_map seen = {0};
	double sum = 0;
	double max = 0;
	uint32_t n = 0;

	for (uint32_t i = from; i < t->rec.n; i++) {
		const struct cn_trace_rec *rec = &t->rec.at[i];
		uint32_t count;

		if (rec->kind != CN_TR_DELIVER) {
			continue;
		}
		count = cn_trace_map_get(&seen, rec->msg) + 1; /* CN_TRACE_NONE + 1 is 0 */
		cn_trace_map_set(&seen, rec->msg, count);
		if (count + 1 == r->sim->opt.n_nodes) {
			double hops =
				round((double)(rec->at - t->msg.at[rec->msg].submitted) / HOP);

			sum += hops;
			max = fmax(max, hops);
			n++;
		}
	}
	if (n == 0 || n != seen.n) {
		max = sum = INFINITY; /* a message has not reached everybody */
	}
	cn_trace_map_fini(&seen);
	return most ? max : sum / CN_MAX(n, 1U);
}

uint32_t hot_datagrams_since(const struct hot_run *r, uint32_t from, bool rounds)
{
	const struct cn_trace *t = &r->sim->trace;
	const uint32_t to_all = r->sim->opt.unicast ? r->sim->opt.n_nodes - 1 : 1;
	uint32_t n = 0;

	for (uint32_t i = from; i < t->rec.n; i++) {
		const struct cn_trace_rec *rec = &t->rec.at[i];

		if (rec->kind == CN_TR_FRAME_TX) {
			n += to_all;
		} else if (rec->kind == CN_TR_TOKEN) {
			n++;
		} else if (rec->kind == CN_TR_PARK && rec->b == 0) {
			const struct cn_trace_park *p = &t->park.at[rec->a];
			bool for_token = (p->flags & (CN_PARK_WANT | CN_PARK_HANDOVER)) != 0;
			bool for_one = p->target != 0 && (p->flags & CN_PARK_TO_ALL) == 0;

			if (rounds || for_token) {
				n += for_one ? 1 : to_all;
			}
		}
	}
	return n;
}

struct hot_cost hot_play_arrivals(struct hot_run *r, uint32_t n_senders, cn_ns mean_gap)
{
	struct cn_rng rng = cn_rng_init(1, 0);
	uint32_t from = r->sim->trace.rec.n;
	uint32_t with_rounds;

	for (uint32_t i = 0; i < MESSAGES; i++) {
		double uniform = (double)(cn_rng_below(&rng, CN_PPM) + 1) / CN_PPM;

		hot_submit(r, 1 + (uint32_t)cn_rng_below(&rng, n_senders));
		cn_scenario_wait(r->sim, (cn_ns)(-log(uniform) * (double)mean_gap));
	}
	with_rounds = hot_datagrams_since(r, from, true);
	cn_scenario_wait(r->sim, LEASE);
	return (struct hot_cost){.hops = hot_hops_since(r, from, false),
		.all_datagrams = (double)with_rounds / MESSAGES,
		.datagrams = (double)hot_datagrams_since(r, from, false) / MESSAGES};
}

void hot_lose(struct hot_run *r, uint32_t a, uint32_t b, cn_ns time)
{
	cn_net_lose(r->sim->net, a - 1, b - 1, CN_PPM, r->sim->now + time);
}
