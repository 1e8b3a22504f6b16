/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays a struct cn_path_setup; see path_play.h. */
#include "tests/sim/scenario/path_play.h"

#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/scenario/sharing_load.h"

#include <stdlib.h>
#include <string.h>

#define SHORT_LEN 64u
#define LONG_LEN  65536u
/** Messages that a flooding client keeps in its queue. */
#define QUEUED 32u
/** What a frame carries, and the largest window [bytes]. */
#define PAYLOAD      1372u
#define WINDOW_BYTES (512u * PAYLOAD)
/** A slow path is measured for so many windows, or single messages would decide its rate. */
#define WINDOWS_MEASURED 8u
/** Corosync's window, and its part of a visit [frames]. */
#define COROSYNC_WINDOW 50u
#define COROSYNC_VISIT  17u
/** A first ring that takes longer counts as a lost member. */
#define FORMING_MOST CN_SEC(10)
/** The other flow has so many pieces in the queue. As with TCP they grow, and then fall back. */
#define FOREIGN_PIECES 32u
#define FOREIGN_CYCLE  (24u * FOREIGN_PIECES)

struct play {
	const struct cn_path_setup *path;
	struct cn_sim *sim;
	struct cn_rng rng;
	uint32_t flooder[CN_SIM_NODES_MAX]; /**< process ids; 0: the node does not flood */
	uint32_t sender;                    /**< that of the short messages */
	uint32_t n_rings;                   /**< of node 1, before the impairments */
	uint32_t n_pieces;                  /**< that the other flow has sent */

	/** When each short message was sent; for the first `n_short`, how long it has taken. */
	CN_TRACE_VEC(cn_ns) short_ns;
	bool lost_member;

	/* What the last node has delivered, up to the record `n_read` of the trace. */
	uint32_t n_read;
	uint64_t bytes;
	uint32_t n_short;
	cn_ns delivered_at;
	cn_ns silence;
};

static uint32_t copies_of(const struct cn_path_setup *path)
{
	return path->links.no_multicast ? path->n_nodes - 1 : 1;
}

static bool are_hosts_slowest(const struct cn_path_setup *path)
{
	return path->links.sender_mbit / copies_of(path) < path->links.port_mbit;
}

cn_ns cn_path_window_time(const struct cn_path_setup *path)
{
	const cn_ns bits = (cn_ns)WINDOW_BYTES * 8000;

	return CN_MAX(path->rtt, are_hosts_slowest(path)
					 ? bits * copies_of(path) / path->links.sender_mbit
					 : bits / path->links.port_mbit);
}

cn_ns cn_path_allowance(const struct cn_path_setup *path)
{
	const uint32_t mbit =
		are_hosts_slowest(path) ? path->links.sender_mbit : path->links.port_mbit;
	const cn_ns foreign = (cn_ns)path->foreign_bytes * 8000 / mbit;

	/* The other flow's queue is part of each round trip, but counts for only half of it. */
	return CN_MAX(CN_SEC(2), 50 * (path->rtt + foreign / 2));
}

static void lose_towards(struct play *p, uint32_t to, uint32_t ppm, cn_ns time)
{
	for (uint32_t from = 0; from < p->path->n_nodes; from++) {
		cn_net_lose(p->sim->net, from, to, ppm, p->sim->now + time);
	}
}

static void block_last_node(void *env, uint64_t on)
{
	struct play *p = env;
	const struct cn_path_setup *path = p->path;

	if (p->sim->closing) {
		return;
	}
	for (uint32_t from = 0; from + 1 < path->n_nodes; from++) {
		cn_net_block(p->sim->net, from, path->n_nodes - 1, on);
	}
	cn_sim_at(p->sim, p->sim->now + (on ? path->outage : path->outage_period - path->outage),
		block_last_node, p, !on);
}

/** The other flow sends a piece whenever one has left the queue, as acknowledgements let TCP. */
static void send_foreign(void *env, uint64_t arg)
{
	struct play *p = env;
	const struct cn_path_setup *path = p->path;
	const uint32_t most = path->foreign_bytes / FOREIGN_PIECES;
	const uint32_t len =
		most - most / 3 + most / 3 * (p->n_pieces++ % FOREIGN_CYCLE) / FOREIGN_CYCLE;

	if (!p->sim->closing) {
		cn_sim_at(p->sim,
			p->sim->now + (are_hosts_slowest(path)
						      ? cn_net_fill_uplink(p->sim->net, 0, len)
						      : cn_net_fill_port(p->sim->net,
								path->n_nodes - 1, len)),
			send_foreign, p, arg);
	}
}

static void send_short(void *env, uint64_t arg)
{
	struct play *p = env;

	if (p->sim->closing) {
		return;
	}
	if (cn_load_waiting_of(p->sim->node[0]->load, p->sender) < QUEUED) {
		cn_scenario_send(p->sim, 1, p->sender, SHORT_LEN, false);
		*CN_TRACE_PUSH(&p->short_ns) = p->sim->now;
	}
	cn_sim_at(p->sim, p->sim->now + cn_rng_below(&p->rng, CN_SEC(2) / p->path->short_rate),
		send_short, p, arg);
}

static void read_trace(struct play *p)
{
	const struct cn_trace *t = &p->sim->trace;
	const uint32_t proc = p->sim->node[p->path->n_nodes - 1]->proc;

	for (; p->n_read < t->rec.n; p->n_read++) {
		const struct cn_trace_rec *rec = &t->rec.at[p->n_read];

		if (rec->kind == CN_TR_CONF && p->n_rings != 0) {
			const struct cn_trace_conf *conf = &t->conf.at[rec->conf];

			p->lost_member |=
				conf->kind == CN_CONF_REGULAR && conf->members.n < p->path->n_nodes;
		}
		if (rec->kind != CN_TR_DELIVER || rec->proc != proc) {
			continue;
		}
		p->silence = CN_MAX(p->silence, rec->at - p->delivered_at);
		p->delivered_at = rec->at;
		if (t->msg.at[rec->msg].len > SHORT_LEN * 16) {
			p->bytes += t->msg.at[rec->msg].len;
		} else if (t->msg.at[rec->msg].pid == p->sender &&
			   t->msg.at[rec->msg].what == CN_TRACE_MCAST) {
			p->short_ns.at[p->n_short++] = rec->at - t->msg.at[rec->msg].submitted;
		}
	}
}

/** Floods until so many windows have been delivered, or the time is over. */
static void flood(struct play *p, uint64_t windows, cn_ns time)
{
	struct cn_sim *s = p->sim;
	const uint64_t bytes = p->bytes + windows * WINDOW_BYTES;
	const cn_ns end = s->now + time;

	while (p->bytes < bytes && s->now < end) {
		for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
			while (p->flooder[i] != 0 &&
				cn_load_waiting_of(s->node[i]->load, p->flooder[i]) < QUEUED) {
				cn_scenario_send(s, i + 1, p->flooder[i], LONG_LEN, false);
			}
		}
		cn_scenario_wait(s, cn_path_window_time(p->path) / 8);
		read_trace(p);
	}
}

static void flood_alone(struct play *p, uint64_t windows)
{
	const uint32_t first = (uint32_t)__builtin_ctzll(p->path->flooders);
	uint32_t all[CN_SIM_NODES_MAX];

	memcpy(all, p->flooder, sizeof all);
	memset(p->flooder, 0, sizeof all);
	p->flooder[first] = all[first];
	flood(p, windows, cn_path_allowance(p->path));
	memcpy(p->flooder, all, sizeof all);
}

static bool is_formed(const struct cn_sim *s)
{
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		if (s->node[i]->n_members < s->opt.n_nodes || cn_sync_running(s->node[i]->sync)) {
			return false;
		}
	}
	return true;
}

/** A fast link carries a whole play between two reviews, so the clients show themselves first. */
static void form(struct play *p)
{
	const struct cn_path_setup *path = p->path;
	struct cn_sim *s = p->sim;
	const cn_ns latency = path->is_new ? path->rtt / 2 : s->opt.latency;
	const cn_ns frame_time = cn_path_window_time(path) / (WINDOW_BYTES / PAYLOAD);
	const cn_ns settled = CN_MS(30) + (4 * latency + frame_time) * path->n_nodes;

	cn_scenario_form(s);
	cn_scenario_wait(s, 16 * settled);
	/* At 1 Mbit/s the first ring can take seconds, and a client cannot join before it stands.
	 */
	while (!is_formed(s) && s->now < FORMING_MOST) {
		cn_scenario_wait(s, 16 * settled);
	}
	p->sender = cn_scenario_client(s, 1);
	for (uint32_t i = 0; i < path->n_nodes; i++) {
		p->flooder[i] =
			cn_sim_mask_has(path->flooders, i) ? cn_scenario_client(s, i + 1) : 0;
	}
	cn_scenario_wait(s, settled);
	for (uint32_t i = 0; i < path->n_nodes; i++) {
		if (p->flooder[i] != 0) {
			cn_scenario_send(s, i + 1, p->flooder[i], LONG_LEN / 4, false);
		}
	}
	if (path->short_rate != 0) {
		send_short(p, 0);
	}
	cn_scenario_wait(s, settled);
}

/** Within a site the latency stays that of a LAN. */
static void set_latency(struct cn_sim *s, const struct cn_path_setup *path, cn_ns latency)
{
	const uint32_t n_near = path->n_nodes - path->n_far;

	s->opt.latency = path->n_far == 0 ? latency : cn_ns_min(s->opt.latency, latency);
	for (uint32_t near = 0; near < n_near; near++) {
		for (uint32_t far = n_near; far < path->n_nodes; far++) {
			cn_net_delay(s->net, near, far, latency - s->opt.latency);
			cn_net_delay(s->net, far, near, latency - s->opt.latency);
		}
	}
}

static void impair(struct play *p)
{
	const struct cn_path_setup *path = p->path;
	struct cn_sim *s = p->sim;

	read_trace(p);
	p->lost_member |= !is_formed(s);
	p->n_rings = s->node[0]->n_rings;
	/* A ring that overflows its buffers is chaotic, so no two plays may begin alike. */
	set_latency(s, path, path->rtt / 2 + cn_rng_below(&p->rng, path->rtt / 64));
	p->n_pieces = (uint32_t)cn_rng_below(&p->rng, FOREIGN_CYCLE);
	s->opt.loss_ppm = path->loss_ppm;
	if (path->outage != 0) {
		cn_sim_at(s, s->now + cn_rng_below(&p->rng, path->outage_period), block_last_node,
			p, true);
	}
	for (uint32_t i = 0; path->foreign_bytes != 0 && i < FOREIGN_PIECES; i++) {
		send_foreign(p, 0);
	}
}

static struct cn_sim *open_sim(const struct cn_path_setup *path, bool is_controlled)
{
	struct cn_sim_options o;
	struct cn_sim *s;

	cn_sharing_options(path->n_nodes, path->hot, &o);
	o.seed = path->seed;
	o.latency = cn_ns_min(o.latency, path->rtt / 2);
	o.join = CN_MS(50);
	o.net_switch = path->links;
	o.unicast = path->links.no_multicast;
	/* The default timeouts, with the short patience: heartbeats wait in the same queues. */
	o.silence = o.token;
	o.starts_at_once = true;
	o.token += CN_MS(650) * (path->n_nodes - 2);
	o.retransmit = o.token * 5 / 21;
	o.hold = o.retransmit * 4 / 5 - CN_MS(10);
	o.consensus = o.token * 6 / 5;
	if (!is_controlled) {
		o.silent = UINT64_MAX;
		o.uncontrolled = UINT64_MAX;
		o.window_size = COROSYNC_WINDOW;
		o.max_messages = COROSYNC_VISIT;
	}
	s = cn_sim_open(&o);
	s->max_events = UINT32_MAX;
	if (path->is_new) {
		set_latency(s, path, path->rtt / 2);
	}
	return s;
}

/** Sums over all nodes. */
struct counts {
	uint64_t datagrams, frames;
};

static struct counts count(const struct cn_sim *s)
{
	struct counts sum = {0};

	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		sum.datagrams += s->node[i]->cpu.work.datagrams;
		sum.frames += cn_core_totem_stats(s->node[i]->core)->mcast_tx;
	}
	return sum;
}

static int by_time(const void *a, const void *b)
{
	return (*(const cn_ns *)a > *(const cn_ns *)b) - (*(const cn_ns *)a < *(const cn_ns *)b);
}

/** Ends the record of short messages. One that is still under way counts with its age. */
static cn_ns short_p50(struct play *p, uint32_t first)
{
	const uint32_t n = p->short_ns.n - first;

	if (n == 0) {
		return CN_NEVER;
	}
	for (uint32_t i = p->n_short; i < p->short_ns.n; i++) {
		p->short_ns.at[i] = p->sim->now - p->short_ns.at[i];
	}
	qsort(p->short_ns.at + first, n, sizeof(cn_ns), by_time);
	return p->short_ns.at[first + n / 2];
}

/* A repair can release a backlog faster than any link, so only what was also sent counts. */
static struct cn_path_result measure(struct play *p, uint32_t windows)
{
	const struct cn_sim *s = p->sim;
	const struct play before = *p;
	const uint64_t drops = cn_net_switch_drops(s->net);
	const struct counts sent = count(s);
	const cn_ns window_time = cn_path_window_time(p->path), began = s->now;
	const uint64_t n = CN_MAX(2 * windows, p->path->outage_period / window_time);

	flood(p, n, CN_MAX(2 * cn_path_allowance(p->path), WINDOWS_MEASURED * window_time));
	return (struct cn_path_result){.time = s->now - began,
		.mb_s = (double)CN_MIN(p->bytes - before.bytes,
				PAYLOAD * (count(s).frames - sent.frames)) *
			1e3 / (double)(s->now - began),
		.dropped = 100.0 * (double)(cn_net_switch_drops(s->net) - drops) /
			   (double)(count(s).datagrams - sent.datagrams + 1),
		.short_p50 = short_p50(p, before.n_short),
		.lost_member = p->lost_member,
		.is_same_ring = s->node[0]->n_rings == p->n_rings,
		.silence = CN_MAX(p->silence, s->now - p->delivered_at)};
}

struct cn_path_result cn_path_play(const struct cn_path_setup *path, bool is_controlled,
	uint32_t windows, struct cn_check *check)
{
	struct play p = {.path = path,
		.sim = open_sim(path, is_controlled),
		.rng = cn_rng_init(path->seed, 1)};
	struct cn_path_result result;

	form(&p);
	impair(&p);
	if (path->is_staggered) {
		flood_alone(&p, windows / 2);
	}
	if (path->burst != 0) {
		flood(&p, windows / 2, cn_path_allowance(path));
		for (uint32_t to = 0; to < path->n_nodes; to++) {
			lose_towards(&p, to, path->burst_ppm, path->burst);
		}
		flood(&p, UINT32_MAX, path->burst);
	}
	read_trace(&p);
	p.silence = 0;
	p.delivered_at = p.sim->now;
	flood(&p, windows, cn_path_allowance(path));
	result = measure(&p, windows);
	if (check != NULL) {
		cn_sim_check(p.sim);
		*check = p.sim->check;
	}
	cn_sim_close(p.sim);
	free(p.short_ns.at);
	return result;
}
