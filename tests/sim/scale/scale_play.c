/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The phases of a large cluster's life; see scale_play.h.
 */
#include "tests/sim/scale/scale_play.h"

#include "dataplane/detector/heartbeat/heartbeat.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/knet/knet_net.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/transcript.h"

#include <stdio.h>

/** One way through a switch. */
#define HOP CN_US(10)
/** The nodes start in so many waves. Each lasts a tenth of the time to the next. */
#define WAVES    5U
#define WAVE_GAP CN_MS(750)
/** Small datagrams that the daemon's default receive buffer holds. */
#define RX_QUEUE 4096U
/** Ethernet, IP and UDP; the IV, half a block of padding, the replay trailer and the HMAC. */
#define DATAGRAM_OVERHEAD (42U + 16U + 8U + 16U + 32U)

static struct cn_sim *open_cluster(const struct cn_scale_conf *conf)
{
	static const struct cn_knet_net_conf one_link = {.n_links = 1, .mode = CN_LINK_PASSIVE};
	struct cn_sim_options o;

	cn_lasting_options(conf->n_nodes, CN_SCALE_TOKEN, HOP, (struct cn_lasting){0}, &o);
	o.seed = conf->seed;
	o.patience = conf->patient ? 2 * CN_SCALE_TOKEN : o.patience;
	o.knet = &one_link;
	o.rx_queue = RX_QUEUE;
	o.window_frames = RX_QUEUE;
	o.loss_ppm = conf->loss_ppm;
	o.cpu = (struct cn_cpu_speed){.step_ns = conf->cpu_share * CN_US(1) / 2,
		.datagram_ns = conf->cpu_share * CN_US(2),
		.kilobyte_ns = conf->cpu_share * CN_US(1)};
	return cn_sim_open(&o);
}

/** The nodes with even and with odd indices lose each other, or find each other again. */
static void cut_in_halves(struct cn_sim *s, bool cut)
{
	for (uint32_t from = 0; from < s->opt.n_nodes; from++) {
		for (uint32_t to = 1 - from % 2; to < s->opt.n_nodes; to += 2) {
			cn_net_block(s->net, from, to, cut);
		}
	}
}

static void kill_daemon(struct cn_sim *s, struct cn_node *node)
{
	uint8_t notice[CN_ENDED_LEN];

	cn_node_crash(node);
	cn_ended_encode(&(struct cn_ended){.nodeid = node->id, .incarnation = node->born}, notice);
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_net_forge(s->net, i, notice, sizeof notice);
	}
}

/** @return the size of the rings that must form. */
static uint32_t begin(struct cn_sim *s, enum cn_scale_phase phase)
{
	uint32_t n = s->opt.n_nodes;

	switch (phase) {
	case CN_SCALE_START:
		for (uint32_t i = 0; i < n; i++) {
			cn_node_start_at(s->node[i],
				i % WAVES * WAVE_GAP + cn_rng_below(&s->rng, WAVE_GAP / 10));
		}
		cn_scenario_wait(s, (WAVES - 1) * WAVE_GAP + WAVE_GAP / 10);
		return n;
	case CN_SCALE_IDLE:
		cn_scenario_wait(s, 3 * CN_SCALE_INTERVAL);
		return n;
	case CN_SCALE_KILL:
		kill_daemon(s, s->node[0]); /* the representative */
		return n - 1;
	case CN_SCALE_SILENT:
		cn_node_crash(s->node[n - 1]);
		return n - 2;
	case CN_SCALE_SPLIT:
		cut_in_halves(s, true);
		return n / 2 - 1;
	case CN_SCALE_MERGE:
	case CN_SCALE_PHASES:
		break;
	}
	cut_in_halves(s, false);
	return n - 2;
}

static bool has_formed(const struct cn_sim *s, uint32_t n_members)
{
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		const struct cn_node *node = s->node[i];

		if (node->up && (node->n_members != n_members || cn_sync_running(node->sync))) {
			return false;
		}
	}
	return true;
}

static void add_up(const struct cn_sim *s, struct cn_scale_cost *cost)
{
	struct cn_cpu_work sum = {0};
	uint32_t n = s->opt.n_nodes;

	for (uint32_t i = 0; i < n; i++) {
		struct cn_cpu_work w = s->node[i]->cpu.work;

		w.bytes += w.datagrams * DATAGRAM_OVERHEAD;
		sum = (struct cn_cpu_work){
			sum.steps + w.steps, sum.datagrams + w.datagrams, sum.bytes + w.bytes};
		cost->most = (struct cn_cpu_work){CN_MAX(cost->most.steps, w.steps),
			CN_MAX(cost->most.datagrams, w.datagrams),
			CN_MAX(cost->most.bytes, w.bytes)};
		cost->rings = CN_MAX(cost->rings, s->node[i]->n_rings);
		cost->mean = (struct cn_cpu_work){sum.steps / n, sum.datagrams / n, sum.bytes / n};
	}
}

static struct cn_scale_cost play(struct cn_sim *s, enum cn_scale_phase phase)
{
	struct cn_scale_cost cost = {0};
	cn_ns began = s->now;
	uint32_t n_members;

	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		s->node[i]->cpu.work = (struct cn_cpu_work){0};
		s->node[i]->n_rings = 0;
	}
	n_members = begin(s, phase);
	while (!has_formed(s, n_members) && s->now < began + CN_SCALE_PATIENCE &&
		s->n_events < s->max_events) {
		cn_scenario_wait(s, CN_MS(1));
	}
	cost.time = has_formed(s, n_members) ? s->now - began : CN_NEVER;
	add_up(s, &cost);
	return cost;
}

void cn_scale_play(
	const struct cn_scale_conf *conf, struct cn_scale_cost *ret, struct cn_check *ret_check)
{
	struct cn_sim *s = open_cluster(conf);
	bool formed = true;

	for (enum cn_scale_phase phase = 0; phase < CN_SCALE_PHASES; phase++) {
		ret[phase] = formed ? play(s, phase) : (struct cn_scale_cost){.time = CN_NEVER};
		formed = ret[phase].time != CN_NEVER;
		cn_scenario_wait(s,
			formed ? CN_SCALE_INTERVAL + cn_rng_below(&s->rng, CN_SCALE_INTERVAL) : 0);
	}
	if (conf->n_nodes <= CN_SIM_NODES_MAX) {
		cn_sim_check(s);
	}
	if (conf->transcript) {
		cn_transcript_print(&s->trace, 0, false, &s->check, stdout);
	}
	*ret_check = s->check;
	cn_sim_close(s);
}
