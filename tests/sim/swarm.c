/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Draws a run's options from its seed. Times follow from the network's: a token's timeout is a
 * number of rotations, everything else a share of it, so that runs cost about the same however slow
 * their network is.
 */
#include "tests/sim/swarm.h"

#include "rings/base/bits.h"
#include "tests/sim/cluster/disk.h"

#include <string.h>

const char *cn_swarm_mode(enum cn_sim_mode mode)
{
	static const char *const names[] = {"safety", "liveness", "corrupt"};

	return names[mode];
}

/** Runs with nodes that announce nothing [ppm]. */
#define SILENT_SHARE 80000u
/** Runs that may park the token, and those of them with a classic node [ppm]. */
#define PARK_SHARE    700000u
#define CLASSIC_SHARE 150000u
/** Longest that the failure detector keeps a node out that has flapped [token timeouts]. */
#define HOLD_DOWN_TOKENS 16u
/** Runs with narrow paths [ppm]. */
#define NARROW_SHARE 80000u
/** Safety runs and liveness runs with slow readers [ppm]. */
#define SLOW_SHARE_SAFETY   30000u
#define SLOW_SHARE_LIVENESS 200000u

static bool half(struct cn_rng *r)
{
	return cn_rng_chance(r, CN_PPM / 2);
}

static void enable(struct cn_sim_options *o, enum cn_cover_fault f)
{
	o->faults |= 1u << f;
}

/** Each kind of fault is there in this share of the runs [ppm]. */
static void draw_faults(struct cn_rng *r, struct cn_sim_options *o)
{
	static const struct {
		enum cn_cover_fault kind;
		uint32_t ppm;
	} share[] = {
		{CN_FAULT_LOSS, 500000},
		{CN_FAULT_TOKEN_LOSS, 250000},
		{CN_FAULT_DUPLICATE, 400000},
		{CN_FAULT_REORDER, 400000},
		{CN_FAULT_STALL, 300000},
		{CN_FAULT_DAMAGE, 200000},
		{CN_FAULT_TX_AGAIN, 150000},
		{CN_FAULT_PARTITION, 500000},
		{CN_FAULT_ONE_WAY, 250000},
		{CN_FAULT_CRASH, 450000},
		{CN_FAULT_RESTART_LOST, 60000},
		{CN_FAULT_LEAVE, 250000},
		{CN_FAULT_PAUSE, 350000},
		{CN_FAULT_IFACE, 60000},
		{CN_FAULT_SUSPECT, 150000},
		{CN_FAULT_DRIFT, 300000},
		{CN_FAULT_SLOW_DISK, 200000},
		{CN_FAULT_TINY, 200000},
		{CN_FAULT_WRAP, 200000},
		{CN_FAULT_MIXED_MTU, 250000},
	};

	for (uint32_t i = 0; i < sizeof share / sizeof share[0]; i++) {
		if (cn_rng_chance(r, share[i].ppm)) {
			enable(o, share[i].kind);
		}
	}
	if ((o->faults & (1u << CN_FAULT_PARTITION | 1u << CN_FAULT_CRASH |
				 1u << CN_FAULT_LEAVE)) == 0) {
		enable(o, half(r) ? CN_FAULT_PARTITION : CN_FAULT_CRASH);
	}
	if (cn_disk_fails_in_run(o->seed)) {
		enable(o, CN_FAULT_BAD_DISK);
	}
}

static bool has(const struct cn_sim_options *o, enum cn_cover_fault f)
{
	return (o->faults >> f & 1) != 0;
}

static uint32_t rate(
	struct cn_rng *r, const struct cn_sim_options *o, enum cn_cover_fault f, uint32_t max)
{
	return has(o, f) ? (uint32_t)cn_rng_scale(r, max) : 0;
}

static void draw_network(struct cn_rng *r, struct cn_sim_options *o)
{
	o->latency = CN_US(20) + cn_rng_scale(r, CN_US(2000));
	o->jitter = cn_rng_below(r, o->latency + 1);
	o->plane_delay = cn_rng_scale(r, CN_US(400));
	o->loss_ppm = rate(r, o, CN_FAULT_LOSS, 150000);
	o->token_loss_ppm = rate(r, o, CN_FAULT_TOKEN_LOSS, 100000);
	o->dup_ppm = rate(r, o, CN_FAULT_DUPLICATE, 200000);
	o->reorder_ppm = rate(r, o, CN_FAULT_REORDER, 200000);
	o->again_ppm = rate(r, o, CN_FAULT_TX_AGAIN, 100000);
	o->damage_ppm = rate(r, o, CN_FAULT_DAMAGE, 50000);
	o->rx_queue = (uint32_t)cn_rng_range(r, 128, 1024);
}

static cn_ns times(cn_ns t, uint64_t num, uint64_t den)
{
	return t * num / den + 1;
}

static void draw_times(struct cn_rng *r, struct cn_sim_options *o)
{
	cn_ns hop = o->latency + o->jitter / 2 + o->plane_delay + CN_US(10);
	cn_ns rotation = hop * o->n_nodes;

	o->token = rotation * cn_rng_range(r, 10, o->n_nodes > 9 ? 12 : 24);
	o->retransmit = times(o->token, 5, 21);
	o->hold = times(o->retransmit, cn_rng_range(r, 4, 8), 10);
	o->join = times(o->token, 1, o->n_nodes > 9 ? 8 : cn_rng_range(r, 8, 30));
	o->send_join = half(r) ? 0 : cn_rng_below(r, o->join);
	o->consensus = times(o->token, 12, 10);
	o->merge = times(o->token, 1, cn_rng_range(r, 3, 10));
	o->seqno_unchanged = (uint32_t)cn_rng_range(r, 2, 30);
	o->miss_count = (uint32_t)cn_rng_range(r, 1, 5);
	o->fail_recv = (uint32_t)(half(r) ? cn_rng_range(r, 20, 60) : 2500);
	o->hole_rotations = (uint32_t)cn_rng_range(r, 20, 50);
	o->reorder_delay = cn_rng_below(r, rotation * 2) + 1;
	if (has(o, CN_FAULT_STALL)) {
		o->stall_ppm = (uint32_t)cn_rng_scale(r, 5000);
		o->stall_max = cn_rng_scale(r, o->token * 2);
	}
	o->drift_ppm = has(o, CN_FAULT_DRIFT) ? (int32_t)cn_rng_scale(r, 100000) : 0;
	o->disk_delay = has(o, CN_FAULT_SLOW_DISK) ? cn_rng_scale(r, o->token * 2) : o->token / 50;
	o->fault_period = times(o->token, cn_rng_range(r, 2, 6), 1);
	o->fault_length = times(o->token, cn_rng_range(r, 1, 6), 1);
}

static void draw_queues(struct cn_rng *r, struct cn_sim_options *o)
{
	o->window_frames = (uint32_t)cn_rng_range(r, 200, 1024);
	if (half(r)) {
		o->window_size = (uint32_t)cn_rng_range(r, 20, 200);
		o->max_messages = (uint32_t)cn_rng_range(r, 5, 60);
	}
	if (has(o, CN_FAULT_TINY)) {
		o->window_size = (uint32_t)cn_rng_scale(r, 20);
		o->max_messages = (uint32_t)cn_rng_scale(r, 8);
		o->window_frames = (uint32_t)cn_rng_range(r, 8, 64);
		o->rx_queue = (uint32_t)cn_rng_range(r, 24, 128);
	}
	if (has(o, CN_FAULT_WRAP)) {
		uint32_t edge = half(r) ? 0 : 0x80000000u;
		o->seq_base = edge - (uint32_t)cn_rng_scale(r, 400);
	}
	for (uint32_t i = 0; i < o->n_nodes; i++) {
		static const uint32_t sizes[] = {250, 600, 1410, 1427, 1455, 4000, 8937};
		o->mtu[i] = has(o, CN_FAULT_MIXED_MTU) ? sizes[cn_rng_below(r, 7)] : 1427;
	}
}

static void draw_load(struct cn_rng *r, struct cn_sim_options *o)
{
	o->load_budget = (uint32_t)cn_rng_range(r, 30, 600 / o->n_nodes + 60);
	o->load_period = times(o->token, cn_rng_range(r, 1, 8), 4);
	o->load_max = (uint32_t)(cn_rng_chance(r, CN_PPM / 8) ? 130000 : cn_rng_scale(r, 12000));
	o->burst_max = (uint32_t)cn_rng_range(r, 1, 40);
	if (o->window_size != 0 && o->window_size < 8) { /* a frame every other rotation */
		o->load_max = CN_MIN(o->load_max, 600u);
		o->burst_max = CN_MIN(o->burst_max, 5u);
	}
	o->safe_ppm = half(r) ? (uint32_t)cn_rng_below(r, CN_PPM) : 100000;
	o->churn_ppm = (uint32_t)cn_rng_below(r, 300000);
	o->n_groups = (uint32_t)cn_rng_range(r, 1, 3);
	o->n_clients = (uint32_t)cn_rng_range(r, 1, 3);
}

static uint32_t draw_nodes(struct cn_rng *r, const struct cn_swarm_wish *wish)
{
	if (wish->max_nodes != 0) {
		return (uint32_t)cn_rng_range(r, wish->min_nodes, wish->max_nodes);
	}
	if (cn_rng_chance(r, CN_PPM / 100)) {
		return cn_rng_chance(r, CN_PPM / 4)
			       ? CN_SIM_NODES_MAX
			       : (uint32_t)cn_rng_range(r, 10, CN_SIM_NODES_MAX);
	}
	return (uint32_t)cn_rng_range(r, 3, 9);
}

static enum cn_sim_mode draw_mode(struct cn_rng *r, const struct cn_swarm_wish *wish)
{
	uint64_t roll = cn_rng_below(r, 100);

	if (wish->mode >= 0) {
		return (enum cn_sim_mode)wish->mode;
	}
	return roll < 70 ? CN_SIM_SAFETY : roll < 94 ? CN_SIM_LIVENESS : CN_SIM_CORRUPT;
}

/** Some runs have nodes that announce nothing: all, or some. Drawn apart, so that other seeds stay
 * what they are. */
static void draw_silent(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 5);

	if (cn_rng_chance(&r, SILENT_SHARE)) {
		o->silent = half(&r) ? UINT64_MAX
				     : cn_rng_u64(&r) | 1ul << cn_rng_below(&r, o->n_nodes);
	}
}

/** In some runs a node cannot exchange long frames with the others. Drawn apart as well. */
static void draw_narrow(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 8);

	if (cn_rng_chance(&r, NARROW_SHARE)) {
		o->narrow = 1ul << cn_rng_below(&r, o->n_nodes);
		/* Until then its frames are sent again in each rotation: events without end. */
		o->fail_recv = CN_MIN(o->fail_recv, 60u);
	}
}

/** In half of the runs frames follow the token. Drawn apart as well. */
static void draw_accelerated(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 2864);

	if (half(&r)) {
		o->accelerated_window = half(&r) ? UINT32_MAX : (uint32_t)cn_rng_scale(&r, 20);
	}
}

/** In one run of eight a parked token's holder sends short bursts. Drawn apart as well. */
static void draw_burst(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 6553);

	if (cn_rng_below(&r, 8) == 0) {
		o->burst = (uint32_t)cn_rng_range(&r, 1, 16);
	}
}

/** In one run of sixteen frames are paced. Drawn apart as well. */
static void draw_pacing(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 4711);

	if (cn_rng_below(&r, 16) == 0) {
		o->pacing_mbit = (uint32_t)cn_rng_range(&r, 1000, 10000);
	}
}

/**
 * Most runs may park the token, with a lease from a fraction of a round trip to many. In some the
 * clients act that often too, and some have a node without heartbeats. Drawn apart as well.
 */
static void draw_parking(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 21);

	if (!cn_rng_chance(&r, PARK_SHARE)) {
		return;
	}
	o->lease = CN_MIN(o->latency / 2 + cn_rng_below(&r, o->hold), o->hold);
	if (half(&r)) {
		o->burst_max = CN_MIN(o->burst_max, 2u);
		o->load_period = o->lease * cn_rng_range(&r, 1, 2 * (uint64_t)o->n_nodes);
		o->load_budget *= 2;
	}
	if (cn_rng_chance(&r, CLASSIC_SHARE)) {
		o->classic = 1ul << cn_rng_below(&r, o->n_nodes);
	}
}

/**
 * Every fifth seed has a hot ring, and so `--first 5 --step 5` runs only those. Its clients mostly
 * send what can be offered, and often enough for an offer to be open when a fault strikes. In some
 * runs one node sleeps, so that rings turn hot and back as it comes and goes, or lacks SAFE's short
 * path. In half of the runs with short messages, most of those are SAFE.
 */
static void draw_hot(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 75);

	if (seed % 5 != 0) {
		return;
	}
	o->hot = o->latency * cn_rng_range(&r, 1, 10);
	if (o->lasting.kind != CN_LASTING_NONE) {
		o->hot = CN_MAX(o->hot, o->lease / o->n_nodes); /* such a run is long */
		return;
	}
	o->lease = o->hold / cn_rng_range(&r, 1, 3);
	o->classic = 0;
	o->sleeps = cn_rng_below(&r, 4) == 0 ? 1ul << cn_rng_below(&r, o->n_nodes) : 0;
	if (cn_rng_below(&r, 4) != 0) {
		o->burst_max = 1;
		o->load_max = CN_MIN(o->load_max, 1400u);
		o->load_period = o->lease * cn_rng_range(&r, 1, o->n_nodes);
		o->load_budget *= 4;
		o->safe_ppm =
			half(&r) ? CN_MIN(o->safe_ppm, 100000u) : CN_MAX(o->safe_ppm, 500000u);
	}
	o->no_hot_safe = cn_rng_below(&r, 8) == 0 ? 1ul << cn_rng_below(&r, o->n_nodes) : 0;
}

/** In half of the runs the nodes have a failure detector. Drawn apart as well. */
static void draw_detector(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 22);

	if (half(&r) && o->n_nodes <= 16) {
		o->silence = o->token;
	}
}

/** In half of the runs ordered frames go to the ring's members only. Drawn apart as well. */
static void draw_unicast(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 56);

	o->unicast = half(&r);
}

/**
 * Some small clusters have a flooded group with slow readers beside a quiet one. Frames and window
 * are fixed, so that what is in flight has a tight bound. Drawn apart as well.
 */
static void draw_slow_readers(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 18);

	if (o->mode == CN_SIM_CORRUPT || o->n_nodes > 6 ||
		!cn_rng_chance(
			&r, o->mode == CN_SIM_SAFETY ? SLOW_SHARE_SAFETY : SLOW_SHARE_LIVENESS)) {
		return;
	}
	o->slow_readers = true;
	o->classic = 0;
	o->faults &= ~(1u << CN_FAULT_TINY | 1u << CN_FAULT_MIXED_MTU);
	o->window_size = 40;
	o->max_messages = 17;
	o->window_frames = CN_MAX(o->window_frames, 200u);
	o->rx_queue = CN_MAX(o->rx_queue, 128u);
	for (uint32_t i = 0; i < o->n_nodes; i++) {
		o->mtu[i] = 1427;
	}
	o->load_budget = UINT32_MAX;
	o->load_period = times(o->token, 1, 2);
	o->load_max = 400;
	o->burst_max = 3;
	o->churn_ppm /= 3;
	o->n_groups = 2;
	o->n_clients = 3;
}

/**
 * In a sixth of the runs some clients send in bulk, so that faults meet interleaved frames and a
 * congestion window in use. Some runs have a node that has turned both off. Drawn apart as well.
 */
static void draw_sharing(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_rng r = cn_rng_init(seed, 1618);

	if (cn_rng_below(&r, 8) == 0) {
		o->uncontrolled = 1ul << cn_rng_below(&r, o->n_nodes);
	}
	if (cn_rng_below(&r, 6) == 0 && o->n_nodes <= 9 && !o->slow_readers &&
		!has(o, CN_FAULT_TINY)) {
		o->bulk_len = (uint32_t)cn_rng_range(&r, 9000, 40000);
		o->n_clients = 3;
		o->burst_max = CN_MIN(o->burst_max, 2u);
		o->load_period = o->load_period / 4 + 1;
	}
}

void cn_swarm_draw(uint64_t seed, const struct cn_swarm_wish *wish, struct cn_sim_options *ret)
{
	struct cn_rng r = cn_rng_init(seed, 0);
	struct cn_sim_options *o = ret;
	uint64_t turns;

	memset(o, 0, sizeof *o);
	o->seed = seed;
	o->mode = draw_mode(&r, wish);
	o->n_nodes = draw_nodes(&r, wish);
	if (o->mode == CN_SIM_SAFETY && o->n_nodes >= 3 && o->n_nodes <= 9 && seed % 4 == 0) {
		cn_lasting_draw(seed, o->n_nodes, o);
		draw_hot(seed, o);
		return;
	}
	draw_faults(&r, o);
	if (o->mode == CN_SIM_CORRUPT) {
		enable(o, CN_FAULT_DAMAGE);
	}
	draw_network(&r, o);
	draw_times(&r, o);
	draw_queues(&r, o);
	draw_load(&r, o);
	draw_silent(seed, o);
	draw_narrow(seed, o);
	draw_accelerated(seed, o);
	draw_burst(seed, o);
	draw_unicast(seed, o);
	draw_pacing(seed, o);
	draw_parking(seed, o);
	draw_hot(seed, o);
	draw_detector(seed, o);
	draw_slow_readers(seed, o);
	draw_sharing(seed, o);
	turns = o->n_nodes > 9 ? 24 : cn_rng_range(&r, 45, 75);
	o->end = o->token * turns;
	o->quiet_at = o->end;
	if (o->mode != CN_SIM_SAFETY) {
		o->heal_at = o->token * (turns / 2);
		o->bound = o->token * 15;
		o->bound += o->silence * HOLD_DOWN_TOKENS;
		o->quiet_at = o->heal_at + o->bound;
		o->end = o->quiet_at + o->token * 15;
	}
}

void cn_swarm_quiet(uint32_t n_nodes, struct cn_sim_options *ret)
{
	struct cn_sim_options *o = ret;

	memset(o, 0, sizeof *o);
	o->n_nodes = n_nodes;
	o->steady = true;
	o->latency = CN_US(100);
	o->rx_queue = 512;
	o->reorder_delay = CN_US(1);
	o->token = CN_MS(100);
	o->retransmit = CN_MS(24);
	o->hold = CN_MS(18);
	o->join = CN_MS(5);
	o->consensus = CN_MS(120);
	o->merge = CN_MS(20);
	o->window_frames = 1024;
	o->fail_recv = 2500;
	o->seqno_unchanged = 30;
	o->miss_count = 5;
	o->hole_rotations = 50;
	o->fault_period = CN_SEC(1);
	o->fault_length = CN_SEC(1);
	o->load_period = CN_SEC(1);
	o->burst_max = 1;
	o->n_groups = 1;
	for (uint32_t i = 0; i < n_nodes; i++) {
		o->mtu[i] = 1427;
	}
}
