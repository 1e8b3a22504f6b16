/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Virtual time: a heap of things to be done, and one run from its beginning to its end.
 */
#include "tests/sim/sim.h"

#include "dataplane/cpg/cpg_backpressure.h"
#include "ipc-shm/server/watermark.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/reader.h"

#include <stdlib.h>
#include <string.h>

/** Events of one run, for each pair of nodes; one with more is a storm, and ends there. */
#define EVENTS_A_PAIR 25000u
/** And beside these. */
#define EVENTS_MORE 500000u
/** Frames that a node of an idle ring may hold: a last packet, a token, what has just arrived. */
#define FRAMES_AT_REST 24u

static bool earlier(const struct cn_sim_event *a, const struct cn_sim_event *b)
{
	return a->at < b->at || (a->at == b->at && a->tie < b->tie);
}

void cn_sim_at(struct cn_sim *s, cn_ns at, cn_sim_fn fn, void *env, uint64_t arg)
{
	struct cn_sim_event ev = {
		.at = at < s->now ? s->now : at, .tie = s->tie++, .fn = fn, .env = env, .arg = arg};
	uint32_t i = s->heap.n;

	(void)CN_TRACE_PUSH(&s->heap);
	while (i != 0 && earlier(&ev, &s->heap.at[(i - 1) / 2])) {
		s->heap.at[i] = s->heap.at[(i - 1) / 2];
		i = (i - 1) / 2;
	}
	s->heap.at[i] = ev;
}

/** Takes the first event out. */
static struct cn_sim_event pop(struct cn_sim *s)
{
	struct cn_sim_event first = s->heap.at[0];
	struct cn_sim_event last = s->heap.at[--s->heap.n];
	uint32_t i = 0;

	for (;;) {
		uint32_t child = 2 * i + 1;
		if (child >= s->heap.n) {
			break;
		}
		if (child + 1 < s->heap.n && earlier(&s->heap.at[child + 1], &s->heap.at[child])) {
			child++;
		}
		if (!earlier(&s->heap.at[child], &last)) {
			break;
		}
		s->heap.at[i] = s->heap.at[child];
		i = child;
	}
	s->heap.at[i] = last;
	return first;
}

void cn_sim_until(struct cn_sim *s, cn_ns at)
{
	while (s->heap.n != 0 && s->heap.at[0].at <= at && s->n_events < s->max_events) {
		struct cn_sim_event ev = pop(s);

		s->now = ev.at;
		s->trace.now = ev.at;
		s->n_events++;
		ev.fn(ev.env, ev.arg);
	}
	if (s->n_events < s->max_events) {
		s->now = at;
		s->trace.now = at;
	}
}

struct cn_sim *cn_sim_open(const struct cn_sim_options *opt)
{
	struct cn_sim *s = calloc(1, sizeof *s);

	cn_assert(s != NULL && opt->n_nodes != 0 && opt->n_nodes <= CN_NODES_MAX);
	s->opt = *opt;
	s->sched = cn_rng_init(opt->seed, 2);
	s->rng = cn_rng_init(opt->seed, 3);
	s->budget = opt->load_budget;
	s->max_events = EVENTS_MORE + (uint64_t)opt->n_nodes * opt->n_nodes * EVENTS_A_PAIR;
	cn_trace_init(&s->trace);
	s->net = cn_net_open(s);
	for (uint32_t i = 0; i < opt->n_nodes; i++) {
		s->node[i] = cn_node_open(s, i);
	}
	s->faults = cn_faults_open(s);
	return s;
}

/** Events still to come own what they carry: they must run, but do nothing any more. */
static void drain(struct cn_sim *s)
{
	while (s->heap.n != 0) {
		struct cn_sim_event ev = pop(s);
		ev.fn(ev.env, ev.arg);
	}
}

void cn_sim_close(struct cn_sim *s)
{
	if (s == NULL) {
		return;
	}
	s->closing = true;
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_node_retire(s->node[i]);
	}
	drain(s);
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_node_close(s->node[i]);
	}
	cn_faults_close(s->faults);
	cn_net_close(s->net);
	free(s->heap.at);
	cn_trace_fini(&s->trace);
	free(s);
}

/** Once all is quiet no node holds on to frames, and nothing that clients asked for still waits. */
static void check_rest(struct cn_sim *s)
{
	for (uint32_t i = 0; i < s->n_core; i++) {
		const struct cn_node *n = s->node[s->core[i] - 1];
		uint32_t held = n->up ? cn_node_frames(n) : 0;
		if (held > FRAMES_AT_REST) {
			cn_check_fail(&s->check, "LEAK", CN_TRACE_NONE,
				"node %u still has %u frames", n->id, held);
		}
		if (n->up && s->opt.mode == CN_SIM_LIVENESS && cn_load_waiting(n->load) != 0) {
			cn_check_fail(&s->check, "L2", CN_TRACE_NONE,
				"node %u: %u requests of clients wait", n->id,
				cn_load_waiting(n->load));
		}
	}
}

/** Does every node run, and send, as soon as it has something to do? */
static bool is_prompt(const struct cn_sim_options *o)
{
	return o->stall_ppm == 0 && o->again_ppm == 0 && o->pacing_mbit == 0 &&
	       (o->faults >> CN_FAULT_PAUSE & 1) == 0 && o->lasting.kind != CN_LASTING_FREEZES &&
	       o->lasting.kind != CN_LASTING_ALL_FROZEN;
}

/**
 * The limits of docs/internals/decisions/008-announcement.md: a configured value always holds.
 * Without one they are Corosync's 50 and 17. Once all members have announced themselves, the window
 * may be half of a receive buffer, and a visit may use half of the window. All nodes have the same
 * settings.
 */
static struct cn_check_limits limits_of(const struct cn_sim_options *o)
{
	struct cn_check_rate plain = {.window = 50, .max_messages = 17};
	struct cn_check_rate raised = {.window = CN_MAX(o->rx_queue / 2, 50u)};

	if (o->window_size != 0) {
		plain.window = o->window_size;
		raised.window = o->window_size;
	}
	raised.max_messages = CN_MAX(CN_MIN(o->rx_queue / 2, raised.window) / 2, 17u);
	if (o->max_messages != 0) {
		plain.max_messages = o->max_messages;
		raised.max_messages = o->max_messages;
	}
	return (struct cn_check_limits){.plain = plain,
		.raised = raised,
		/* By a slow clock, and with timestamps that are rounded. */
		.lease = o->lease * CN_PPM / (CN_PPM - (uint32_t)o->drift_ppm) + CN_US(4),
		.lateness = is_prompt(o) ? 2 * o->plane_delay + CN_US(10) : CN_NEVER};
}

/**
 * Beyond the watermark a reader may get what three rotations carry until every node knows of it,
 * and two rounds from each node. A token timeout is at least ten rotations.
 */
static struct cn_check_readers reader_limits_of(const struct cn_sim_options *o)
{
	return (struct cn_check_readers){.slow_group = CN_READER_GROUP,
		.bound = CN_READER_BOUND,
		.high = cn_watermark_high(CN_READER_BOUND),
		.overshoot = 3 * o->window_size * o->mtu[0] +
			     2 * o->n_nodes * (CN_CPG_ROUND_CREDIT + CN_READER_PAYLOAD_MAX),
		.latency = 2 * o->token};
}

void cn_sim_check(struct cn_sim *s)
{
	struct cn_check_limits limits = limits_of(&s->opt);
	struct cn_check_readers readers = reader_limits_of(&s->opt);
	struct cn_check_goal goal = {.core = s->core,
		.n_core = s->n_core,
		.healed = s->opt.heal_at,
		.bound = s->opt.bound,
		.quiet = s->opt.quiet_at,
		.deliver = s->opt.end - s->opt.quiet_at,
		.damaged = s->opt.mode == CN_SIM_CORRUPT};

	if (s->n_events >= s->max_events) {
		cn_check_fail(&s->check, "STORM", CN_TRACE_NONE, "more than %lu events in %lu ms",
			(unsigned long)s->max_events, (unsigned long)(s->now / 1000000));
		return;
	}
	if (s->opt.mode != CN_SIM_CORRUPT) {
		cn_check_evs(&s->trace, &s->check);
		cn_check_graph(&s->trace, &s->check);
		cn_check_order(&s->trace, &limits, &s->check);
		cn_check_cpg(&s->trace, &s->check);
	}
	if (s->opt.lasting.kind != CN_LASTING_NONE) {
		struct cn_check_failover failover;

		cn_lasting_goal(s, &failover);
		cn_check_failover(&s->trace, &failover, &s->check);
	}
	if (s->opt.slow_readers) {
		cn_check_backpressure(&s->trace, &readers,
			s->opt.mode == CN_SIM_LIVENESS ? &goal : NULL, &s->check);
	}
	if (s->opt.mode != CN_SIM_SAFETY) {
		check_rest(s);
		cn_check_live(&s->trace, &goal, &s->check);
	}
}

/** Faults that are there all the time count once a run. */
static void count_settings(struct cn_sim *s)
{
	const struct cn_sim_options *o = &s->opt;

	for (uint32_t i = 1; i < o->n_nodes; i++) {
		if (o->mtu[i] != o->mtu[0]) {
			s->cover.fault[CN_FAULT_MIXED_MTU] = 1;
		}
	}
	s->cover.fault[CN_FAULT_DRIFT] = o->drift_ppm != 0;
	s->cover.fault[CN_FAULT_TINY] = (o->faults >> CN_FAULT_TINY & 1) != 0;
	s->cover.fault[CN_FAULT_WRAP] = o->seq_base != 0;
	s->cover.fault[CN_FAULT_MANY_NODES] = o->n_nodes > 9;
}

void cn_sim_run(struct cn_sim *s)
{
	bool lasting = s->opt.lasting.kind != CN_LASTING_NONE;

	count_settings(s);
	s->cover.mark[CN_MARK_LASTING] += lasting;
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_ns at = cn_rng_below(&s->rng, lasting ? s->opt.silence / 10 : s->opt.token);
		cn_node_start_at(s->node[i], at);
	}
	if (lasting) {
		cn_lasting_begin(s);
	} else {
		cn_faults_begin(s->faults);
	}
	cn_sim_until(s, s->opt.end);
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_node_count(s->node[i]);
	}
	s->cover.runs = 1;
	s->cover.events = s->n_events;
	cn_cover_trace(&s->cover, &s->trace);
	cn_sim_check(s);
	s->cover.mark[CN_MARK_HOLE] += s->check.past_hole;
}
