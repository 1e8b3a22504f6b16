/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays a struct cn_sharing_setup, and reads its result from the trace. */
#include "tests/sim/scenario/sharing_load.h"

#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/swarm.h"

#include <stdlib.h>

#define SHORT_LEN 64u
#define LONG_LEN  65536u
/** What a flooding client keeps in its queue, and what a frame carries of it [bytes]. */
#define QUEUED  (1024u * 1024u)
#define PAYLOAD 1372u
/** Short messages come after so many steps on average. */
#define STEPS_PER_SHORT 8u
/** A flood that has not ended after so many steps for each frame is starved. */
#define STEPS_PER_FRAME 16u

struct run {
	const struct cn_sharing_setup *setup;
	struct cn_sim *sim;
	struct cn_rng rng;
	uint32_t flooder[CN_SIM_NODES_MAX]; /**< process ids; 0: the node does not flood */
	uint32_t sender;                    /**< that of the short messages */
	uint32_t flood_len;
	cn_ns step; /**< the slowest link's time for eight frames */
	cn_ns stall_at;
};

/** Sums over all nodes. */
struct counts {
	uint64_t frames, datagrams, drops, unparked;
	uint32_t rings;
};

static struct counts count(const struct cn_sim *s)
{
	struct counts sum = {.drops = cn_net_switch_drops(s->net), .rings = s->node[0]->n_rings};

	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		const struct cn_totem_stats *stats = cn_core_totem_stats(s->node[i]->core);

		sum.frames += stats->mcast_tx - stats->mcast_interleaved;
		sum.unparked += stats->token_unparked;
		sum.datagrams += s->node[i]->cpu.work.datagrams;
	}
	return sum;
}

void cn_sharing_options(uint32_t n_nodes, bool hot, struct cn_sim_options *ret)
{
	cn_swarm_quiet(n_nodes, ret);
	ret->latency = hot ? CN_US(3) : CN_US(30);
	ret->hot = hot ? CN_TOTEM_HOT_NS : 0;
	ret->lease = CN_MS(5);
	ret->token = CN_MS(3000);
	ret->retransmit = CN_MS(714);
	ret->hold = CN_MS(561);
	ret->consensus = CN_MS(3600);
	ret->rx_queue = 1024;
	ret->window_frames = 4096;
	ret->unicast = true;
	ret->accelerated_window = UINT32_MAX;
}

static struct cn_sim *open_sim(const struct cn_sharing_setup *setup, enum cn_sharing_window window)
{
	struct cn_sim_options o;

	cn_sharing_options(setup->n_nodes, setup->hot, &o);
	o.net_switch = setup->links;
	o.net_switch.no_multicast = true;
	o.uncontrolled = window != CN_SHARING_CONTROLLED;
	if (window >= CN_SHARING_BY_HAND) {
		o.window_size = window == CN_SHARING_BY_HAND ? 36 : 50;
		o.max_messages = window == CN_SHARING_BY_HAND ? 12 : 17;
	}
	return cn_sim_open(&o);
}

static void send_short(struct run *r)
{
	for (uint32_t i = 0; i < r->setup->n_short; i++) {
		cn_scenario_send(r->sim, 1, r->sender, SHORT_LEN, false);
	}
}

/** A fast link carries a whole play between two reviews, so the clients show themselves first. */
static void start(struct run *r)
{
	struct cn_sim *s = r->sim;

	s->max_events = UINT32_MAX;
	cn_scenario_form(s);
	r->sender = cn_scenario_client(s, 1);
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		if (r->setup->flood == CN_FLOOD_ALL || i == (r->setup->flood == CN_FLOOD_OTHER)) {
			r->flooder[i] = cn_scenario_client(s, i + 1);
			cn_scenario_wait(s, CN_MS(5));
			cn_scenario_send(s, i + 1, r->flooder[i], LONG_LEN / 4, false);
		}
	}
	send_short(r);
	cn_scenario_wait(s, CN_MS(30));
	s->opt.latency = CN_MAX(s->opt.latency, r->setup->rtt / 2);
	s->opt.loss_ppm = r->setup->loss_ppm;
	s->opt.reorder_ppm = r->setup->late_ppm;
	s->opt.reorder_delay = r->setup->rtt * 3 / 10;
}

static void flood(struct run *r, uint32_t frames)
{
	struct cn_sim *s = r->sim;
	const uint64_t end = count(s).frames + frames;

	for (uint32_t n = 0; count(s).frames < end && n < STEPS_PER_FRAME * frames; n++) {
		for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
			while (r->flooder[i] != 0 &&
				cn_load_waiting_of(s->node[i]->load, r->flooder[i]) <=
					QUEUED / r->flood_len) {
				cn_scenario_send(s, i + 1, r->flooder[i], r->flood_len, false);
			}
		}
		if (cn_rng_below(&r->rng, STEPS_PER_SHORT) == 0 &&
			cn_load_waiting_of(s->node[0]->load, r->sender) <= r->setup->n_short) {
			send_short(r);
		}
		if (r->setup->stall != 0 && s->now >= r->stall_at) {
			cn_node_pause(s->node[s->opt.n_nodes - 1], s->now + r->setup->stall);
			r->stall_at = s->now + 10 * r->setup->stall;
		}
		cn_scenario_wait(s, r->step);
	}
}

static int by_time(const void *a, const void *b)
{
	return (*(const cn_ns *)a > *(const cn_ns *)b) - (*(const cn_ns *)a < *(const cn_ns *)b);
}

/** Reads what the last node, which may have the slow port, has delivered since a time.
 * @return the short messages, at least 1 */
static uint32_t read_trace(const struct run *r, cn_ns since, struct cn_sharing_result *ret)
{
	const struct cn_trace *t = &r->sim->trace;
	const uint32_t proc = r->sim->node[r->setup->n_nodes - 1]->proc;
	const cn_ns elapsed = r->sim->now - since;
	CN_TRACE_VEC(cn_ns) times = {0};
	uint64_t bytes = 0;

	for (const struct cn_trace_rec *rec = t->rec.at; rec < t->rec.at + t->rec.n; rec++) {
		if (rec->kind != CN_TR_DELIVER || rec->proc != proc || rec->at < since) {
			continue;
		}
		if (t->msg.at[rec->msg].pid == r->sender) {
			*CN_TRACE_PUSH(&times) = rec->at - t->msg.at[rec->msg].submitted;
		} else {
			bytes += t->msg.at[rec->msg].len;
		}
	}
	if (times.n == 0) {
		*CN_TRACE_PUSH(&times) = r->setup->n_short != 0 ? elapsed : 0;
	}
	qsort(times.at, times.n, sizeof times.at[0], by_time);
	ret->p50_us = (double)times.at[times.n >> 1] / 1e3;
	ret->max_us = (double)times.at[times.n - 1] / 1e3;
	ret->mb_s = (double)bytes * 1e3 / (double)elapsed;
	free(times.at);
	return times.n;
}

void cn_sharing_play(const struct cn_sharing_setup *setup, enum cn_sharing_window window,
	struct cn_sharing_result *ret)
{
	const struct cn_switch_conf *links = &setup->links;
	const uint32_t mbit = CN_MIN(links->sender_mbit / (setup->n_nodes - 1),
		links->slow_mbit != 0 ? links->slow_mbit : links->port_mbit);
	struct run r = {.setup = setup,
		.sim = open_sim(setup, window),
		.rng = cn_rng_init(1, 0),
		.flood_len = setup->flood_len != 0 ? setup->flood_len : LONG_LEN,
		.step = CN_MAX(CN_US(8 * 8 * PAYLOAD) / mbit, setup->rtt / 16)};
	struct counts before, after;
	uint32_t rings;
	cn_ns since;

	start(&r);
	rings = count(r.sim).rings;
	flood(&r, setup->frames / 2);
	before = count(r.sim);
	since = r.sim->now;
	flood(&r, setup->frames);
	after = count(r.sim);
	ret->unparked = (double)(after.unparked - before.unparked) / read_trace(&r, since, ret);
	ret->dropped = 100.0 * (double)(after.drops - before.drops) /
		       (double)(after.datagrams - before.datagrams + 1);
	ret->new_rings = after.rings - rings;
	ret->gave_way =
		cn_core_totem_stats(r.sim->node[0]->core)->congestion_limit == CN_WINDOW_SHARING;
	if (window == CN_SHARING_CONTROLLED) {
		cn_sim_check(r.sim);
	}
	ret->check = r.sim->check;
	cn_sim_close(r.sim);
}
