/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One node: its daemon's objects, its two planes as actors, its disk and its clock. Of the protocol
 * it knows only the message by which a node announces what it can do, to keep that back.
 */
#include "tests/sim/cluster/node.h"

#include "dataplane/sync/exec_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/knet/knet_net.h"
#include "tests/sim/quorum/votes.h"
#include "tests/sim/sim.h"
#include "tests/unit/support/fault.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

/** Frames that only tokens and membership packets may take. */
#define RESERVE 96u
/** Frames beyond the windows: a burst that was received, a visit that is being sent. */
#define SLACK 288u
/** Commands and events of the modules that may be under way. */
#define N_OTHER 256u
/** Work that one turn of the control plane does at most. */
#define CONTROL_BURST 64u

/* The clock. */

static cn_ns local_time(const struct cn_node *n, cn_ns t)
{
	cn_ns rate = (cn_ns)((int64_t)CN_PPM + n->drift_ppm);

	return t / CN_PPM * rate + t % CN_PPM * rate / CN_PPM + n->clock_offset;
}

/** The first moment at which the node's clock shows at least `local`. */
static cn_ns global_time(const struct cn_node *n, cn_ns local)
{
	if (local <= n->clock_offset) {
		return 0;
	}
	cn_ns rate = (cn_ns)((int64_t)CN_PPM + n->drift_ppm);
	cn_ns run = local - n->clock_offset;

	return run / rate * CN_PPM + (run % rate * CN_PPM + rate - 1) / rate;
}

cn_ns cn_node_clock(const struct cn_node *n)
{
	return local_time(n, n->sim->now);
}

/* The planes. */

static void data_turn(struct cn_node *n)
{
	cn_ns at;

	if (cn_core_step(n->core, cn_node_clock(n)) != 0) {
		cn_node_wake(n, CN_PLANE_DATA);
		return;
	}
	at = cn_core_deadline(n->core);
	if (at != CN_NEVER) {
		at = CN_MAX(global_time(n, at), n->sim->now + CN_US(1));
		if (at < n->step_at[CN_PLANE_DATA]) {
			n->step_at[CN_PLANE_DATA] = at;
			cn_sim_at(n->sim, at, cn_node_turn, n, CN_PLANE_DATA);
		}
	}
}

static void control_turn(struct cn_node *n)
{
	cn_ns now = cn_node_clock(n);
	uint32_t burst = CONTROL_BURST;
	cn_ns at;

	cn_disk_report(n, now);
	if (!n->sim->opt.steady) {
		burst = (uint32_t)cn_rng_range(&n->rng, 1, CONTROL_BURST);
	}
	cn_load_control(n->load);
	if (cn_effects_poll(n->effects, now, burst) != 0) {
		cn_node_wake(n, CN_PLANE_CONTROL);
		return;
	}
	at = cn_effects_deadline(n->effects);
	if (at != CN_NEVER) {
		at = CN_MAX(global_time(n, at), n->sim->now + CN_US(1));
		if (at < n->step_at[CN_PLANE_CONTROL]) {
			n->step_at[CN_PLANE_CONTROL] = at;
			cn_sim_at(n->sim, at, cn_node_turn, n, CN_PLANE_CONTROL);
		}
	}
}

static void finish_leave(struct cn_node *n);

void cn_node_turn(void *env, uint64_t plane)
{
	struct cn_node *n = env;
	cn_ns resumes = CN_MAX(n->paused_until, plane == CN_PLANE_CONTROL ? n->hung_until : 0);

	if (!n->up || n->step_at[plane] != n->sim->now) {
		return; /* an earlier turn has been found meanwhile, or the node is down */
	}
	resumes = CN_MAX(resumes, n->cpu.busy_until);
	if (resumes > n->sim->now) {
		n->step_at[plane] = resumes;
		cn_sim_at(n->sim, resumes, cn_node_turn, n, plane);
		return;
	}
	n->step_at[plane] = CN_NEVER;
	n->cpu.work.steps++;
	cn_cpu_spend(&n->cpu, n->sim->opt.cpu.step_ns, n->sim->now);
	cn_observe_enter(n);
	if (plane == CN_PLANE_DATA) {
		data_turn(n);
	} else {
		control_turn(n);
	}
	cn_observe_leave(n);
	if (n->leaving && cn_effects_left(n->effects)) {
		finish_leave(n);
	}
}

void cn_node_wake(struct cn_node *n, enum cn_plane plane)
{
	struct cn_sim *s = n->sim;
	cn_ns at = s->now + CN_US(1) + cn_rng_below(&s->sched, s->opt.plane_delay + 1);

	if (!n->up) {
		return;
	}
	if (s->opt.stall_ppm != 0 && cn_rng_chance(&s->sched, s->opt.stall_ppm) &&
		(s->opt.mode == CN_SIM_SAFETY || s->now < s->opt.heal_at)) {
		s->cover.fault[CN_FAULT_STALL]++;
		at += cn_rng_below(&s->sched, s->opt.stall_max + 1);
	}
	at = CN_MAX(at, n->cpu.busy_until);
	if (at < n->step_at[plane]) {
		n->step_at[plane] = at;
		cn_sim_at(s, at, cn_node_turn, n, plane);
	}
}

/* What the control plane asks of the host. */

static void op_trace(void *env, const struct cn_memb_trace *t)
{
	cn_observe_state(env, t);
}

static void op_installing(void *env, const struct cn_install *in)
{
	cn_observe_install(env, in);
}

static void op_event(void *env, const struct cn_channel_item *it)
{
	(void)env;
	(void)it; /* this node's modules send none */
}

static void op_suspension(void *env, bool suspended)
{
	struct cn_node *n = env;

	if (n->sim->votes != NULL) {
		cn_votes_suspend(n->sim->votes, n, suspended);
	}
}

static void op_link_state(void *env, uint32_t state)
{
	struct cn_node *n = env;

	cn_trace_note(&n->sim->trace, n->proc, "interface %s", state == CN_LINK_UP ? "up" : "down");
}

static const struct cn_effects_ops effects_ops = {
	.persist = cn_disk_write,
	.trace = op_trace,
	.installing = op_installing,
	.event = op_event,
	.suspension = op_suspension,
	.link_state = op_link_state,
};

/* Delivery: what the core hands up, written down on its way to synchronisation. */

static bool dl_ready(void *env)
{
	return cn_sync_ready(((struct cn_node *)env)->sync);
}

static void dl_message(void *env, const struct cn_msg *m)
{
	struct cn_node *n = env;

	cn_observe_message(n, m);
	cn_sync_message(n->sync, m);
	cn_sync_check(n->sync);
}

static void dl_conf(void *env, const struct cn_conf_change *c)
{
	struct cn_node *n = env;

	cn_observe_conf(n, c);
	if (c->kind == CN_CONF_REGULAR) {
		n->n_members = c->n_members;
		n->n_rings++;
	}
	n->open_ring = true;
	for (uint32_t i = 0; i < c->n_members; i++) {
		n->open_ring &= !cn_sim_mask_has(n->sim->opt.silent, c->members[i] - 1);
	}
	n->cut |= c->kind == CN_CONF_TRANSITIONAL && n->tail_open && !cn_sync_running(n->sync);
	if (c->kind == CN_CONF_REGULAR && n->tail_open && n->out[CN_OUT_SYNC] != NULL) {
		n->outdated = true;
	}
	if (c->kind == CN_CONF_REGULAR && n->sim->votes != NULL) {
		cn_votes_view(n->sim->votes, n, c->ring, c->members, c->n_members);
	} else if (c->kind == CN_CONF_REGULAR && n->sim->opt.counts_votes) { /* a majority */
		bool sent = cn_channel_command(n->channel,
			&(struct cn_channel_item){.kind = CN_CMD_QUORATE,
				.quorum_rule = {.ring_seq = (uint32_t)c->ring.seq,
					.quorate = c->n_members > n->sim->opt.n_nodes / 2}});
		cn_assert(sent);
	}
	cn_sync_conf_change(n->sync, c);
	cn_sync_check(n->sync);
}

/** Is this how a node tells others what it can do? */
static bool is_announcement(const struct cn_out *out)
{
	struct cn_pack_body body;
	struct cn_exec_header h;

	return out != NULL && out->head_len != 0 &&
	       cn_pack_wire_group_decode(out->head, out->head_len, false, &body) == CN_OK &&
	       (body.groups & CN_PACK_GROUP_A) != 0 &&
	       cn_exec_wire_decode(body.data, body.len, false, &h) == CN_OK &&
	       h.service == CN_EXEC_CORONET;
}

static const struct cn_out *dl_sync_next(void *env)
{
	struct cn_node *n = env;

	n->out[CN_OUT_SYNC] = cn_sync_next(n->sync);
	if (cn_sim_mask_has(n->sim->opt.silent, n->idx) && is_announcement(n->out[CN_OUT_SYNC])) {
		cn_sync_sent(n->sync);
		n->out[CN_OUT_SYNC] = cn_sync_next(n->sync);
	}
	return n->out[CN_OUT_SYNC];
}

static void dl_sync_sent(void *env)
{
	struct cn_node *n = env;

	if (!n->outdated) { /* nobody gets a message of the synchronisation that a change cut */
		(void)cn_observe_sent(n, n->out[CN_OUT_SYNC]);
	}
	n->outdated = false;
	n->out[CN_OUT_SYNC] = NULL;
	cn_sync_sent(n->sync);
}

static uint32_t dl_sync_backlog(void *env)
{
	return cn_sync_backlog(((struct cn_node *)env)->sync);
}

static void dl_command(void *env, const struct cn_channel_item *it)
{
	cn_load_command(((struct cn_node *)env)->load, it);
}

static enum cn_traffic dl_traffic(void *env, bool has_datagrams, cn_ns now)
{
	return cn_sync_traffic(((struct cn_node *)env)->sync, has_datagrams, now);
}

static const struct cn_delivery_ops delivery_ops = {
	.ready = dl_ready,
	.message = dl_message,
	.conf = dl_conf,
	.sync_next = dl_sync_next,
	.sync_sent = dl_sync_sent,
	.sync_backlog = dl_sync_backlog,
	.command = dl_command,
	.traffic = dl_traffic,
};

static uint64_t features_of(const struct cn_node *n)
{
	const struct cn_sim_options *o = &n->sim->opt;
	bool polls = o->hot != 0 && !cn_sim_mask_has(o->sleeps | o->classic, n->idx);
	bool shares = !cn_sim_mask_has(o->uncontrolled, n->idx);
	uint64_t hot = CN_FEATURE_HOT |
		       (cn_sim_mask_has(o->no_hot_safe, n->idx) ? 0 : CN_FEATURE_HOT_SAFE);

	return CN_FEATURE_SAFE | CN_FEATURE_RESTART | CN_FEATURE_ACCELERATED | CN_FEATURE_OWED |
	       CN_FEATURE_BACKPRESSURE | CN_FEATURE_SHORT_HEADERS |
	       (o->lease != 0 ? CN_FEATURE_PARK | CN_FEATURE_FRAME_HANDOVER : 0) |
	       (polls ? hot : 0) | (shares ? CN_FEATURE_CONGESTION | CN_FEATURE_INTERLEAVE : 0);
}

static void sync_op_done(void *env, const struct cn_limits *limits)
{
	struct cn_node *n = env;
	struct cn_trace_rec *r = cn_trace_add(&n->sim->trace, CN_TR_SYNCED, n->proc);

	n->announced = n->open_ring; /* what the limits should say */
	r->a = limits->window_size;
	r->b = limits->max_messages;
	r->c = n->announced;
	r->hash = limits->features;
	n->sim->cover.mark[CN_MARK_SILENT] += !n->announced;
	n->cut = n->cut && !n->short_ring; /* such a message is restarted in any ring */
	n->short_ring = (limits->features & CN_FEATURE_SHORT_HEADERS) != 0;
	cn_core_sync_done(n->core, limits);
	if ((limits->features & CN_FEATURE_BACKPRESSURE) != 0) {
		cn_load_backpressure_start(n->load);
	}
	if (n->sim->votes != NULL) {
		cn_votes_activate(n->sim->votes, n);
	}
}

static void sync_op_installed(void *env, uint64_t ring_seq)
{
	cn_core_all_installed(((struct cn_node *)env)->core, ring_seq);
}

static void sync_op_gate(void *env, bool closed)
{
	cn_load_gate(((struct cn_node *)env)->load, closed);
}

/** No engine of the control plane is loaded: nobody has state, nobody listens. */
static void sync_op_forward(void *env, const struct cn_sync_event *ev)
{
	(void)env;
	(void)ev;
}

static const struct cn_sync_ops sync_ops = {
	.installed = sync_op_installed,
	.done = sync_op_done,
	.gate = sync_op_gate,
	.forward = sync_op_forward,
};

/* Start and stop. */

static void *aligned(size_t size)
{
	void *p = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(size, (size_t)CN_CACHE_LINE));

	cn_assert(p != NULL);
	return p;
}

/** Buffers hold what this node sends first; longer frames of others are chains. */
static void open_pools(struct cn_node *n)
{
	const struct cn_sim_options *o = &n->sim->opt;
	struct cn_pool_conf conf = {.n = 2 * o->window_frames + SLACK + RESERVE,
		.n_reserve = RESERVE,
		.elem_size = CN_ALIGN_UP(CN_MAX(o->mtu[n->idx], 600u), CN_CACHE_LINE)};

	for (enum cn_plane p = CN_PLANE_DATA; p <= CN_PLANE_CONTROL; p++) {
		conf.home = p;
		n->pool_mem[p] = aligned(cn_pool_size(&conf));
		n->pool[p] = cn_pool_init(n->pool_mem[p], &conf);
	}
}

static void totem_conf(const struct cn_node *n, struct cn_totem_conf *ret)
{
	const struct cn_sim_options *o = &n->sim->opt;

	cn_totem_conf_default(ret);
	ret->me = n->id;
	ret->token_ns = o->token;
	ret->retransmit_ns = o->retransmit;
	ret->hold_ns = o->hold;
	ret->merge_ns = o->merge;
	ret->lease_ns = o->lease;
	ret->hot_ns = o->hot;
	ret->merge_busy = o->unicast && !cn_sim_mask_has(o->silent, n->idx);
	ret->multicast = !o->unicast;
	ret->window_size = o->window_size != 0 ? o->window_size : 50;
	ret->max_messages = o->max_messages != 0 ? o->max_messages : 17;
	ret->fail_recv = o->fail_recv;
	ret->seqno_unchanged = o->seqno_unchanged;
	ret->accelerated_window = o->accelerated_window;
	ret->burst = o->burst;
	ret->pacing_mbit = o->pacing_mbit;
	ret->miss_count = o->miss_count;
	ret->miss_count_adapts = o->miss_count == 5; /* the default */
	ret->hole_rotations = o->hole_rotations;
	ret->mcast_max = o->mtu[n->idx];
}

static void memb_conf(
	const struct cn_node *n, const struct cn_totem_conf *t, struct cn_memb_conf *ret)
{
	const struct cn_sim_options *o = &n->sim->opt;

	cn_memb_conf_default(ret);
	ret->totem = *t;
	ret->ring_seq = n->disk.stored;
	ret->join_ns = o->join;
	ret->send_join_ns = o->send_join;
	ret->consensus_ns = o->consensus;
	ret->window_frames = o->window_frames;
	ret->seed = o->seed * CN_SIM_NODES_MAX + n->idx + n->born;
}

static void open_sync(struct cn_node *n, const struct cn_totem_conf *t)
{
	const struct cn_sim_options *o = &n->sim->opt;
	struct cn_sync_conf conf = {.size = sizeof conf,
		.me = n->id,
		.corosync = {.window_size = t->window_size, .max_messages = t->max_messages},
		.fixed = (o->window_size != 0 ? CN_SYNC_FIXED_WINDOW : 0) |
			 (o->max_messages != 0 ? CN_SYNC_FIXED_MESSAGES : 0),
		.features = features_of(n),
		.window = o->rx_queue / 2,
		.rx_capacity = o->rx_queue};
	struct cn_sync_service service;
	uint32_t n_services = cn_load_service(n->load, &service);

	n->sync = cn_sync_init(aligned(cn_sync_size()), &conf, &service, n_services, &sync_ops, n);
}

static cn_ns fault_clock(void *env)
{
	return cn_node_clock(env);
}

/** The node's end of the network, behind faults of their own if the options say so. */
static void open_net(struct cn_node *n)
{
	const struct cn_sim_options *o = &n->sim->opt;
	struct cn_peer peers[CN_NODES_MAX] = {0};
	struct cn_transport_conf opened = {.size = sizeof opened,
		.me = n->id,
		.peers = peers,
		.n_peers = o->n_nodes,
		.pool = n->pool[CN_PLANE_DATA]};
	struct cn_fault_conf conf = {.size = sizeof conf,
		.ops = &cn_net_ops,
		.opened = &opened,
		.seed = o->seed + n->id,
		.now = fault_clock,
		.env = n};

	n->net_ops = &cn_net_ops;
	n->net = cn_net_join(n->sim->net, n->idx, n->proc, n->pool[CN_PLANE_DATA]);
	if (o->knet != NULL) {
		n->net = cn_knet_net_open(n, n->net);
		n->net_ops = &cn_knet_net_ops;
	} else if (o->rx_faults != NULL) {
		for (uint32_t i = 0; i < o->n_nodes; i++) {
			peers[i].node = i + 1;
		}
		conf.inner = n->net;
		int rc = cn_fault_open(&conf, &n->net);
		cn_assert(rc == 0);
		cn_fault_set(n->net, NULL, o->rx_faults);
		n->net_ops = &cn_fault_ops;
	}
}

static cn_ns patience_of(const struct cn_node *n)
{
	const struct cn_sim_options *o = &n->sim->opt;

	return cn_sim_mask_has(o->impatient, n->idx) ? o->silence : CN_MAX(o->patience, o->silence);
}

/** Corosync and a classic node send no heartbeats. peers: [n_nodes], filled in */
static void detector_conf(const struct cn_node *n, struct cn_peer *peers, struct cn_core_conf *ret)
{
	const struct cn_sim_options *o = &n->sim->opt;

	if (o->silence == 0 || cn_sim_mask_has(o->silent | o->classic, n->idx)) {
		return;
	}
	for (uint32_t i = 0; i < o->n_nodes; i++) {
		peers[ret->nodes.n].node = i + 1;
		ret->nodes.n += i + 1 != n->unlisted;
	}
	ret->nodes.peers = peers;
	ret->detector = (struct cn_detector_conf){.me = n->id,
		.incarnation = n->born,
		.interval_ns = o->interval != 0 ? o->interval : o->silence / 10,
		.short_patience_ns = o->silence,
		.patience_ns = patience_of(n),
		.token_ns = o->silence,
		.link_delay_ns = o->silence * 3 / 4,
		.start_delay_ns = o->starts_at_once ? 0 : o->silence * 3 / 4,
		.follows_crash = o->has_stale_pids,
		.multicast = !o->unicast,
		.counts_votes = o->counts_votes,
		.votes = n->sim->votes != NULL ? n->sim->votes->weight[n->idx] : 1};
}

static void open_daemon(struct cn_node *n)
{
	struct cn_core_conf core = {.size = sizeof core,
		.delivery = &delivery_ops,
		.delivery_env = n,
		.source = &cn_load_source,
		.idle = CN_IDLE_BLOCK,
		.send_first = n->sim->opt.embedded,
		.check_ns = n->sim->opt.token};
	struct cn_effects_conf effects = {.size = sizeof effects};
	struct cn_channel_conf channel = {.size = sizeof channel,
		.n_frames = 4 * (2 * n->sim->opt.window_frames + SLACK + RESERVE),
		.n_other = N_OTHER};
	struct cn_peer peers[CN_NODES_MAX] = {0};
	int rc;

	open_pools(n);
	rc = cn_channel_open(&channel, &n->channel);
	cn_assert(rc == 0);
	open_net(n);
	n->load = cn_load_open(n);
	totem_conf(n, &core.totem);
	detector_conf(n, peers, &core);
	open_sync(n, &core.totem);
	core.transport_ops = n->net_ops;
	core.transport = n->net;
	core.pool = n->pool[CN_PLANE_DATA];
	core.channel = n->channel;
	core.source_env = n->load;
	rc = cn_core_open(&core, &n->core);
	cn_assert(rc == 0);
	memb_conf(n, &core.totem, &effects.memb);
	effects.memb.detector = core.detector.incarnation != 0;
	effects.channel = n->channel;
	effects.pool = n->pool[CN_PLANE_CONTROL];
	rc = cn_effects_open(&effects, &effects_ops, n, &n->effects);
	cn_assert(rc == 0);
}

static void start(void *env, uint64_t arg)
{
	struct cn_node *n = env;

	(void)arg;
	if (n->up || n->retired || n->sim->closing) {
		return;
	}
	n->up = true;
	n->leaving = false;
	n->born++;
	n->joins = 0;
	n->paused_until = 0;
	n->hung_until = 0;
	n->tail_ring = (struct cn_ring_id){0}; /* without its storage, a node reuses ring ids */
	n->tail_open = false;
	n->cut = false;
	n->short_ring = false;
	n->cut_ends = false;
	n->outdated = false;
	n->step_at[CN_PLANE_DATA] = CN_NEVER;
	n->step_at[CN_PLANE_CONTROL] = CN_NEVER;
	n->proc = cn_trace_proc(&n->sim->trace, n->id, n->life);
	cn_trace_start(&n->sim->trace, n->proc);
	cn_disk_start(n);
	if (n->sim->votes != NULL) {
		cn_votes_start(n->sim->votes, n);
	}
	cn_trace_note(&n->sim->trace, n->proc, "starts; ring number on disk: %lu",
		(unsigned long)n->disk.stored);
	cn_observe_enter(n);
	open_daemon(n);
	cn_effects_start(n->effects, cn_node_clock(n));
	cn_observe_leave(n);
	cn_node_wake(n, CN_PLANE_DATA);
	cn_node_wake(n, CN_PLANE_CONTROL);
}

void cn_node_start_at(struct cn_node *n, cn_ns at)
{
	cn_sim_at(n->sim, at, start, n, 0);
}

void cn_node_count(const struct cn_node *n)
{
	struct cn_cover *c = &n->sim->cover;
	const struct cn_totem_stats *t;

	if (!n->up) {
		return;
	}
	t = cn_core_totem_stats(n->core);
	c->mark[CN_MARK_HELD] += t->token_held;
	c->mark[CN_MARK_PARKED] += t->token_parked;
	c->mark[CN_MARK_UNPARKED] += t->token_unparked;
	c->mark[CN_MARK_HANDED_OVER] += t->token_handovers;
	c->mark[CN_MARK_TRAILER] += t->frame_handovers;
	c->mark[CN_MARK_OFFER_ACCEPTED] += t->offers_accepted;
	c->mark[CN_MARK_SAFE_OFFER] += t->safe_offers_accepted;
	c->mark[CN_MARK_ACK_TO_ALL] += t->acks_to_all;
	c->mark[CN_MARK_INTERLEAVED] += t->mcast_interleaved;
	c->mark[CN_MARK_WINDOW_HALVED] += t->congestion_events;
	c->mark[CN_MARK_LOAN] += t->token_loans;
	c->mark[CN_MARK_PARK_AGAIN] += t->park_retx;
	c->mark[CN_MARK_ACCELERATED] += t->mcast_behind;
	c->mark[CN_MARK_TOKEN_AGAIN] += t->token_retx;
	c->mark[CN_MARK_WINDOW_FULL] += t->window_full;
	c->mark[CN_MARK_SYNC_ABORTED] += cn_sync_stats(n->sync)->aborted;
}

/** Ends the daemon as its death would: nothing is said to anybody. */
static void stop(struct cn_node *n)
{
	cn_node_count(n);
	n->up = false;
	cn_core_close(n->core);
	cn_effects_close(n->effects);
	n->net_ops->close(n->net);
	cn_channel_close(n->channel);
	cn_load_close(n->load);
	free(n->sync);
	for (enum cn_plane p = CN_PLANE_DATA; p <= CN_PLANE_CONTROL; p++) {
		(void)cn_pool_fini(n->pool[p]); /* a death leaves frames behind */
		free(n->pool_mem[p]);
	}
	cn_trace_map_fini(&n->sent_like);
	cn_trace_map_fini(&n->got_like);
}

void cn_node_crash(struct cn_node *n)
{
	if (n->up) {
		cn_trace_fail(&n->sim->trace, n->proc, false);
		stop(n);
	}
}

void cn_node_lose_storage(struct cn_node *n)
{
	cn_assert(!n->up);
	n->disk = (struct cn_disk){0};
	n->life++;
	n->sim->trace.storage_lost = true;
	cn_observe_storage_lost(n->sim, n->id);
}

void cn_node_leave(struct cn_node *n)
{
	if (n->up && !n->leaving) {
		n->leaving = true;
		cn_trace_note(&n->sim->trace, n->proc, "leaves");
		cn_observe_enter(n);
		cn_effects_leave(n->effects, cn_node_clock(n));
		cn_observe_leave(n);
	}
}

/** The leave message is on its way to the data plane: one more turn sends it, then it all ends. */
static void finish_leave(struct cn_node *n)
{
	cn_observe_enter(n);
	(void)cn_core_step(n->core, cn_node_clock(n)); /* what it did does not matter any more */
	cn_observe_leave(n);
	cn_trace_fail(&n->sim->trace, n->proc, true);
	stop(n);
}

void cn_node_suspect(struct cn_node *n, uint32_t other)
{
	cn_trace_note(&n->sim->trace, n->proc, "is told that node %u is gone", other);
	cn_observe_enter(n);
	cn_effects_suspect(n->effects, other, cn_node_clock(n));
	cn_observe_leave(n);
}

void cn_node_pause(struct cn_node *n, cn_ns until)
{
	n->paused_until = CN_MAX(n->paused_until, until);
}

bool cn_node_runs(const struct cn_node *n)
{
	return n->up && CN_MAX(n->paused_until, n->hung_until) <= n->sim->now;
}

struct cn_node *cn_node_open(struct cn_sim *sim, uint32_t idx)
{
	struct cn_node *n = calloc(1, sizeof *n);
	uint32_t range = (uint32_t)sim->opt.drift_ppm;

	cn_assert(n != NULL);
	n->sim = sim;
	n->idx = idx;
	n->id = idx + 1;
	n->rng = cn_rng_init(sim->opt.seed, 100 + idx);
	if (range != 0) {
		n->drift_ppm = (int32_t)cn_rng_below(&n->rng, 2 * range + 1) - (int32_t)range;
	}
	n->clock_offset = CN_SEC(1) + cn_rng_below(&n->rng, CN_SEC(1000));
	n->proc = cn_trace_proc(&sim->trace, n->id, 0);
	return n;
}

uint32_t cn_node_frames(const struct cn_node *n)
{
	struct cn_pool_stats data;
	struct cn_pool_stats control;

	cn_pool_stats(n->pool[CN_PLANE_DATA], &data);
	cn_pool_stats(n->pool[CN_PLANE_CONTROL], &control);
	return data.n_used + control.n_used;
}

void cn_node_retire(struct cn_node *n)
{
	if (n->up) {
		stop(n);
	}
}

void cn_node_close(struct cn_node *n)
{
	free(n->scratch);
	free(n);
}
