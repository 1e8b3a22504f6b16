/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a configuration to a running data plane. The order matters: memory first, then the
 * transport, whose limits decide what this node announces to others, then the layers above it.
 *
 * Frames: each of two windows (the ring's, and that of a ring being recovered) may hold
 * window_frames; more are needed for a burst that is being received, and as a reserve for tokens
 * and membership packets. The control plane's pool holds what it sends again in a recovery, and its
 * own packets.
 */
#include "controlplane/host/setup/dataplane_setup.h"

#include "controlplane/config/apply/conf_timers.h"
#include "controlplane/engine_runtime/engine_runtime.h"
#include "controlplane/host/setup/core_ops.h"
#include "controlplane/host/setup/cpg_setup.h"
#include "controlplane/host/setup/detector_setup.h"
#include "controlplane/log/log.h"
#include "dataplane/core/demotion.h"
#include "dataplane/core/senders.h"
#include "dataplane/sync/sync.h"
#include "dataplane/transport/crypto/crypto.h"
#include "dataplane/transport/socket.h"
#include "dataplane/transport/xstats_page.h"
#include "ipc-shm/proto/shared.h"
#include "ipc-shm/server/desk_item.h"
#include "rings/base/assert.h"
#include "rings/base/prefault.h"
#include "rings/base/release.h"
#include "rings/ring/pool.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Frames received, queued or looped at any moment beyond the windows. */
#define FRAMES_UNDER_WAY 2048u
/** Frames that only tokens and membership packets may take. */
#define FRAMES_RESERVE 256u
/** Frames of the control plane beyond what it sends again. */
#define FRAMES_CONTROL 512u
/** Rotations after which the ring is given up for a frame that nobody has. */
#define HOLE_ROTATIONS 50u
/** Corosync's limits, used with nodes that announce nothing. */
#define COROSYNC_WINDOW   50u
#define COROSYNC_MESSAGES 17u
/** Frames after the token that a switch can buffer if all arrive at one port. */
#define ACCELERATED_MULTICAST 15u
/** So many clients of an embedded node are always polled. A parked one would make a system call to
 * wake its own thread. */
#define EMBEDDED_UNPARKED 4u
/** Real-time priority of the poll thread; the control thread has one more. */
#define POLL_PRIORITY 98

_Static_assert(CN_CONF_WINDOW_MAX == CN_TOTEM_WINDOW_MAX, "what the file may ask for is used");

/* What the data plane's modules ask of each other. */

static void sync_done(void *env, const struct cn_limits *limits)
{
	struct cn_planes *p = env;

	cn_core_sync_done(p->core, limits);
	if ((limits->features & CN_FEATURE_BACKPRESSURE) != 0) {
		cn_desk_backpressure_start(p->desk);
	}
}

static void sync_installed(void *env, uint64_t ring_seq)
{
	struct cn_planes *p = env;

	cn_core_all_installed(p->core, ring_seq);
}

static void sync_gate(void *env, bool closed)
{
	struct cn_planes *p = env;

	cn_desk_gate(p->desk, closed ? CN_GATE_SYNC : CN_GATE_OPEN);
}

static void sync_forward(void *env, const struct cn_sync_event *ev)
{
	struct cn_planes *p = env;

	cn_relay_put(cn_office_relay(p->office), ev);
}

static const struct cn_out *sync_state(void *env, uint16_t turn, bool *ret_done)
{
	struct cn_planes *p = env;

	return cn_office_state(p->office, turn, ret_done);
}

static void sync_state_sent(void *env)
{
	struct cn_planes *p = env;

	cn_office_state_sent(p->office);
}

static const struct cn_sync_ops sync_ops = {
	.installed = sync_installed,
	.done = sync_done,
	.gate = sync_gate,
	.forward = sync_forward,
	.state = sync_state,
	.state_sent = sync_state_sent,
};

static bool desk_event(void *env, const struct cn_desk_item *it)
{
	struct cn_planes *p = env;
	struct cn_channel_item event = cn_planes_ipc_wrap(CN_PLANES_EVT_IPC, it);
	bool sent = cn_core_event(p->core, &event);

	if (sent && it->kind == CN_DESK_EVT_CUT) {
		cn_recorder_note(p->recorder_data, cn_core_now(p->core), CN_REC_CUT_OFF, it->why, 0,
			it->backlog);
	}
	return sent;
}

/* Memory. */

int cn_planes_page_open(const char *name, size_t size, struct cn_planes_page *ret)
{
	int rc = cn_shm_create(name, size, CN_HUGEPAGES_NO, &ret->shm);

	if (rc == 0) {
		rc = cn_shm_map(&ret->shm, true, &ret->map);
	}
	if (rc == 0) {
		rc = cn_shm_seal(&ret->shm); /* from here on others can only read it */
	}
	if (rc != 0) {
		cn_planes_page_close(ret);
	}
	return rc;
}

void cn_planes_page_close(struct cn_planes_page *p)
{
	if (p->map.base != NULL) {
		cn_shm_unmap(&p->map);
		cn_shm_close(&p->shm);
	}
}

/** Counters of the synchronisation behind those of the core. @return place of the first */
static uint32_t name_sync_stats(struct cn_stats_page *page)
{
	uint32_t at = page->n;

#define NAME(name, help) (void)cn_stats_page_add(page, "sync.", #name); /* one behind the other */
	CN_SYNC_STATS(NAME)
#undef NAME
	return at;
}

static uint32_t frame_size_of(const struct cn_conf *conf)
{
	uint32_t want = conf->totem.netmtu + 64;

	return want <= CN_POOL_ELEM ? CN_POOL_ELEM : CN_ALIGN_UP(want, CN_CACHE_LINE);
}

static struct cn_recorder *take_recorder(struct cn_arena *arena)
{
	size_t size = cn_recorder_size(CN_PLANES_RECORDS);

	return cn_recorder_init(cn_arena_carve(arena, size, CN_CACHE_LINE), CN_PLANES_RECORDS);
}

/** The cards' own counters are many, so only a transport that has them gets their space. */
static size_t stats_page_size(const struct cn_planes *p)
{
	return sizeof(struct cn_senders_page) +
	       (p->uplink.ops->xstats_share != NULL ? sizeof(struct cn_xstats_page) : 0);
}

static int take_memory(
	struct cn_planes *p, const struct cn_planes_conf *conf, char *errbuf, size_t errlen)
{
	struct cn_pool_conf data = {.n = 2 * p->conf->totem.window_frames + FRAMES_UNDER_WAY,
		.n_reserve = FRAMES_RESERVE,
		.elem_size = frame_size_of(p->conf),
		.home = CN_PLANE_DATA};
	struct cn_pool_conf control = {.n = p->conf->totem.window_frames + FRAMES_CONTROL,
		.n_reserve = 1,
		.home = CN_PLANE_CONTROL};
	int rc = cn_uplink_prepare(&p->uplink, p->conf,
		&(struct cn_uplink_want){.exact_bind = conf->exact_bind,
			.watched = conf->watched,
			.await_device = conf->await_device,
			.priority = p->realtime ? POLL_PRIORITY : 0},
		&data, errbuf, errlen);
	size_t size;

	if (rc != 0) {
		return rc;
	}
	control.elem_size = data.elem_size; /* the device may carry longer packets */
	size = cn_pool_size(&data) + cn_pool_size(&control) + cn_sync_size() +
	       2 * cn_recorder_size(CN_PLANES_RECORDS) + 16 * CN_CACHE_LINE;
	rc = cn_arena_open(size, cn_uplink_hugepages(p->conf), &p->arena);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "memory for frames: %s",
			rc == -ENOTSUP ? "ipc.hugepages is yes, and too few hugepages are free"
				       : strerrordesc_np(-rc));
		return rc;
	}
	p->n_frames_data = data.n;
	p->n_frames_control = control.n;
	p->frame_size = data.elem_size;
	p->pool_data =
		cn_pool_init(cn_arena_carve(p->arena, cn_pool_size(&data), CN_CACHE_LINE), &data);
	p->pool_control = cn_pool_init(
		cn_arena_carve(p->arena, cn_pool_size(&control), CN_CACHE_LINE), &control);
	p->recorder_data = take_recorder(p->arena);
	p->recorder_control = take_recorder(p->arena);
	rc = cn_planes_page_open("coronet-stats", stats_page_size(p), &p->stats);
	if (rc == 0) {
		rc = cn_planes_page_open("coronet-ipc", CN_IPC_PAGE_SIZE, &p->ipc);
	}
	if (rc == 0) {
		struct cn_ipc_page *ipc = p->ipc.map.base;
		ipc->node = p->conf->nodes[p->conf->local].nodeid;
		ipc->size = sizeof *ipc;
		ipc->gate = CN_GATE_SYNC;
		cn_stats_init(p->stats.map.base);
		p->sync_stats_at = name_sync_stats(p->stats.map.base);
	}
	return rc;
}

/* Transport. */

static int open_transport(struct cn_planes *p, char *errbuf, size_t errlen)
{
	int rc = cn_uplink_open(&p->uplink, p->pool_data, &p->transport, errbuf, errlen);

	p->transport_ops = p->uplink.ops;
	if (rc == 0) {
		p->transport_ops->caps(p->transport, &p->caps);
		if (p->transport_ops->page_names != NULL) {
			p->transport_ops->page_names(p->transport, p->stats.map.base);
		}
		if (p->transport_ops->xstats_share != NULL) {
			p->transport_ops->xstats_share(p->transport,
				(void *)((struct cn_senders_page *)p->stats.map.base + 1));
		}
	}
	return rc;
}

/* Protocol. */

/** The configured window or Corosync's; after a reload it may exceed what the transport takes. */
static uint32_t window_of(const struct cn_planes *p)
{
	uint32_t window = p->conf->totem.window_size;

	window = window != 0 ? window : COROSYNC_WINDOW;
	return p->caps.window != 0 ? CN_MIN(window, p->caps.window) : window;
}

/**
 * Frames that may follow the token. If each node gets its own copy, the senders spread their copies
 * over the receivers, and no link is overloaded for long. With multicast the packets of several
 * senders reach each receiver at once, and wait in the switch.
 */
static uint32_t accelerated_of(const struct cn_planes *p)
{
	if (p->conf->totem.accelerated_window >= 0) {
		return (uint32_t)p->conf->totem.accelerated_window;
	}
	return p->caps.multicast ? ACCELERATED_MULTICAST : UINT32_MAX;
}

/** Frames that the holder of a parked token sends at a time; they fill the cipher's lanes. */
static uint32_t burst_of(const struct cn_planes *p)
{
	return CN_ALIGN_UP(p->caps.burst_bytes / p->caps.mcast_max, CN_CRYPTO_LANES);
}

static void fill_totem(struct cn_planes *p)
{
	const struct cn_conf_totem *t = &p->conf->totem;

	p->totem = (struct cn_totem_conf){.size = sizeof p->totem,
		.me = p->conf->nodes[p->conf->local].nodeid,
		.token_ns = CN_MS(CN_MAX(t->silence_ms, p->conf->detector.loss_min_ms)),
		.warn_ns = t->token_warning_percent != 0
				   ? CN_MS(CN_MAX(t->token_ms, p->conf->detector.loss_min_ms)) /
					     100 * t->token_warning_percent
				   : CN_NEVER,
		.retransmit_ns = CN_MS(t->token_retransmit_ms),
		.hold_ns = CN_MS(t->hold_ms),
		.merge_ns = CN_MS(t->merge_ms),
		.lease_ns = CN_MS(t->lease_ms),
		.hot_ns = CN_TOTEM_HOT_NS,
		.merge_busy = !p->caps.multicast,
		.multicast = p->caps.multicast && !p->caps.falls_back,
		.window_size = window_of(p),
		.max_messages = t->max_messages != 0 ? t->max_messages : COROSYNC_MESSAGES,
		.accelerated_window = accelerated_of(p),
		.burst = burst_of(p),
		.pacing_mbit = p->conf->totem.pacing_mbit,
		.miss_count = t->miss_count,
		.miss_count_adapts = !t->has_miss_count,
		.seqno_unchanged = t->seqno_unchanged_rotations,
		.fail_recv = t->fail_recv_rotations,
		.hole_rotations = HOLE_ROTATIONS,
		.mcast_max = CN_MIN(p->caps.mcast_max, p->frame_size - 64)};
}

/** Which limits the configuration file sets. @return CN_SYNC_FIXED_* */
static uint32_t limits_fixed(const struct cn_conf_totem *t)
{
	return (t->window_size != 0 ? CN_SYNC_FIXED_WINDOW : 0) |
	       (t->max_messages != 0 ? CN_SYNC_FIXED_MESSAGES : 0);
}

static enum cn_idle idle_of(const struct cn_conf *conf)
{
	bool dpdk = conf->totem.transport == CN_CONF_DPDK;

	switch (dpdk ? conf->dpdk.port[0].idle : conf->totem.idle) {
	case CN_CONF_SPIN:
		return CN_IDLE_SPIN;
	case CN_CONF_YIELD:
		return CN_IDLE_YIELD;
	case CN_CONF_BLOCK:
	default:
		return CN_IDLE_BLOCK;
	}
}

/** A hot ring's token stays with the last sender, so it needs heartbeats to try the other paths. */
static bool wants_hot_ring(const struct cn_conf *conf)
{
	return conf->totem.hot_ring && idle_of(conf) != CN_IDLE_BLOCK &&
	       conf->detector.mode != CN_CONF_CLASSIC;
}

static int open_sync(struct cn_planes *p)
{
	struct cn_sync_service services[CN_SERVICES_MAX];
	uint32_t n = cn_loader_count(p->loader);
	struct cn_sync_conf sc = {.size = sizeof sc,
		.me = p->totem.me,
		.corosync = {.window_size = p->totem.window_size,
			.max_messages = p->totem.max_messages},
		.fixed = limits_fixed(&p->conf->totem),
		.features = CN_SYNC_FEATURES_ALWAYS | (p->caps.links > 1 ? CN_FEATURE_LINKS : 0),
		.window = CN_PLANES_WINDOW_OFFER,
		.rx_capacity = p->caps.rx_capacity,
		.release = CN_RELEASE(CN_VERSION_MAJOR, CN_VERSION_MINOR, CN_VERSION_PATCH),
		.oldest = CN_RELEASE_OLDEST};
	void *mem = cn_arena_carve(p->arena, cn_sync_size(), CN_CACHE_LINE);

	if (mem == NULL) {
		return -ENOMEM;
	}
	if (cn_loader_find(p->loader, CN_SERVICE_CORONET) != NULL) {
		sc.features |= CN_FEATURE_KEYS;
	}
	if (cn_loader_find(p->loader, CN_SERVICE_CPG) != NULL) {
		sc.features |= CN_FEATURE_BACKPRESSURE | CN_FEATURE_SHORT_HEADERS |
			       CN_FEATURE_PROGRESS | CN_FEATURE_DIRECT;
	}
	if (p->conf->totem.congestion_control) {
		sc.features |= CN_FEATURE_CONGESTION | CN_FEATURE_INTERLEAVE;
	}
	if (wants_hot_ring(p->conf)) {
		sc.features |= CN_FEATURE_HOT | CN_FEATURE_HOT_SAFE;
	}
	for (uint32_t i = 0; i < n; i++) {
		const struct cn_loader_engine *e = cn_loader_get(p->loader, i);
		services[i] = (struct cn_sync_service){.engine = e->engine, .e = e->e};
	}
	p->sync = cn_sync_init(mem, &sc, services, n, &sync_ops, p);
	return 0;
}

static int open_desk(struct cn_planes *p, uint32_t n_clients)
{
	const struct cn_engine_backpressure *backpressure = cn_cpg_setup_backpressure(p->loader);
	struct cn_desk_conf dc = {.size = sizeof dc,
		.n_clients = n_clients,
		.backlog = (uint64_t)p->conf->ipc.client_backlog_mib << 20,
		.patience = CN_MS(p->conf->ipc.client_patience_ms),
		.page = p->ipc.map.base,
		.port = cn_office_port(p->office),
		.park_above = p->embedded ? EMBEDDED_UNPARKED : 0,
		.never_sleeps = idle_of(p->conf) != CN_IDLE_BLOCK,
		.backpressure = backpressure != NULL ? backpressure->clients : NULL,
		.batches = cn_cpg_setup_batches(p->loader),
		.event = desk_event,
		.env = p};

	return cn_desk_open(&dc, &p->desk);
}

/** Every data-plane engine with clients becomes a service of the desk. */
static int add_services(struct cn_planes *p)
{
	for (uint32_t i = 0; i < cn_loader_count(p->loader); i++) {
		const struct cn_loader_engine *e = cn_loader_get(p->loader, i);
		int rc = 0;
		if (e->engine->plane == CN_PLANE_DATA && e->engine->clients != NULL) {
			rc = cn_desk_service(p->desk, e->engine->service, e->engine->clients, e->e);
		}
		if (rc != 0) {
			return rc;
		}
	}
	return 0;
}

uint64_t cn_planes_prefault_budget(const struct cn_conf *conf)
{
	return idle_of(conf) != CN_IDLE_BLOCK ? (uint64_t)conf->ipc.prefault_budget_mib << 20 : 0;
}

static int open_core(struct cn_planes *p)
{
	struct cn_core_conf cc = {.size = sizeof cc,
		.totem = p->totem,
		.detector = p->detector,
		.nodes = {.n = p->uplink.tc.n_peers, .peers = p->uplink.peers},
		.transport_ops = p->transport_ops,
		.transport = p->transport,
		.pool = p->pool_data,
		.channel = p->channel,
		.delivery = &cn_core_ops_delivery,
		.delivery_env = p,
		.source = &cn_core_ops_source,
		.source_env = p->desk,
		.progress = cn_cpg_setup_progress(p->loader, &p->core),
		.direct = cn_cpg_setup_direct(p->loader, &p->core),
		.recorder = p->recorder_data,
		.page = p->stats.map.base,
		.latency = &((struct cn_senders_page *)p->stats.map.base)->latency,
		.idle = idle_of(p->conf),
		.linger_ns = CN_US(p->conf->totem.busy_poll_us),
		.demotion = p->demotion,
		/* The kernel takes as long to send a token as to wake all clients. */
		.show_first = p->realtime && strcmp(p->transport_ops->name, "udp") == 0,
		.send_first = p->embedded,
		.multicast = p->caps.multicast,
		.check_ns = CN_MS(p->conf->totem.downcheck_ms)};

	p->snapshots = cc.snapshots = cn_snapshots_alloc();
	return p->snapshots == NULL ? -ENOMEM : cn_core_open(&cc, &p->core);
}

static int open_channel(struct cn_planes *p, uint32_t n_clients)
{
	struct cn_channel_conf lc = {.size = sizeof lc,
		.n_frames = 2 * (p->n_frames_data + p->n_frames_control),
		.n_other = 4 * n_clients,
		.wakeups = true};

	return cn_channel_open(&lc, &p->channel);
}

/* Open, start, stop, close. */

static int open_engines(
	struct cn_planes *p, const struct cn_planes_conf *conf, char *errbuf, size_t errlen)
{
	struct cn_loader_conf lc = {.size = sizeof lc,
		.dir = conf->engine_dir,
		.node = p->totem.me,
		.clients = &cn_desk_api,
		.keys = conf->keys,
		.stats = conf->stats,
		.manage = conf->manage,
		.state_dir = conf->conf->state_dir};

	return cn_loader_open(&lc, conf->loader_ops, conf->loader_env, &p->loader, errbuf, errlen);
}

/** The watcher sends UDP through the kernel, which has a DPDK port's address only with AF_XDP. */
static bool kernel_reaches_peers(const struct cn_planes *p)
{
	struct cn_socket_interface interface = {0};

	if (strcmp(p->transport_ops->name, "dpdk") == 0) {
		/* Without a prefix length the port waits for the kernel to get the address. */
		return p->uplink.dpdk.port[0].prefix_len == 0 ||
		       cn_socket_find(&p->uplink.tc.local, "", &interface) == 0;
	}
	return strcmp(p->transport_ops->name, "rdma") != 0;
}

enum cn_exit_status cn_planes_open(
	const struct cn_planes_conf *conf, struct cn_planes *ret, char *errbuf, size_t errlen)
{
	struct cn_planes *p = ret;
	int rc;

	p->conf = conf->conf;
	p->office = conf->office;
	p->realtime = conf->realtime;
	p->embedded = conf->embedded;
	rc = take_memory(p, conf, errbuf, errlen);
	if (rc != 0) {
		return CN_EXIT_TRANSPORT;
	}
	p->uplink.tc.keyring = conf->keyring;
	rc = open_channel(p, conf->n_clients);
	if (rc == 0) {
		rc = open_transport(p, errbuf, errlen);
	}
	if (rc != 0) {
		return CN_EXIT_TRANSPORT;
	}
	fill_totem(p);
	cn_detector_setup_start(
		p->conf, conf->keys, p->caps.multicast && !p->caps.falls_back, &p->detector);
	p->detector.follows_crash = conf->follows_crash;
	if (p->detector.incarnation != 0 && conf->watched) {
		p->detector.watch =
			CN_WATCH_SENDS_PROBES | (kernel_reaches_peers(p) ? CN_WATCH_USES_LINKS : 0);
	}
	if (open_engines(p, conf, errbuf, errlen) != 0) {
		return CN_EXIT_SERVICE;
	}
	rc = open_sync(p);
	if (rc == 0) {
		rc = open_desk(p, conf->n_clients);
	}
	if (rc == 0) {
		rc = add_services(p);
	}
	if (rc == 0) {
		rc = cn_office_engines(p->office, p->loader);
	}
	if (rc == 0 && p->realtime && idle_of(p->conf) == CN_IDLE_BLOCK &&
		p->conf->totem.busy_poll_us != 0) {
		rc = cn_demotion_open(POLL_PRIORITY, &p->demotion);
	}
	if (rc == 0) {
		rc = open_core(p);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "data plane: %s", strerrordesc_np(-rc));
		return CN_EXIT_SERVICE;
	}
	return CN_EXIT_OK;
}

/* Another configuration. */

/** Settings on their way to the data plane: both commands are answered, the list last. */
struct cn_planes_change {
	struct cn_totem_conf totem;
	struct cn_detector_conf detector;
	struct cn_links_conf links;
	struct cn_peer_list list; /**< its peers follow */
	struct cn_peer peers[];
};

static void send_change(struct cn_planes *p, struct cn_planes_change *ch)
{
	const struct cn_channel_item items[] = {
		{.kind = CN_PLANES_CMD_LIMITS,
			.limits = {.offer = {.window_size = p->totem.window_size,
					   .max_messages = p->totem.max_messages},
				.fixed = limits_fixed(&p->conf->totem)}},
		{.kind = CN_CMD_RECONF,
			.reconf = {.conf = &ch->totem,
				.detector = &ch->detector,
				.check_ns = CN_MS(p->conf->totem.downcheck_ms)}},
		{.kind = CN_CMD_PEERS, .peers = {.list = &ch->list}}};

	p->change = ch;
	/* Only the first may find no room; then everything is sent again later. */
	p->change_again = !cn_channel_command(p->channel, &items[0]);
	for (uint32_t i = 1; i < CN_ARRAY_LEN(items); i++) {
		bool sent = cn_channel_command(p->channel, &items[i]);
		cn_assert(sent);
	}
}

int cn_planes_reconf(struct cn_planes *p, const struct cn_conf *conf)
{
	size_t n = conf->n_nodes;
	struct cn_planes_change *ch = malloc(sizeof *ch + n * sizeof ch->peers[0]);

	if (ch == NULL) {
		return -ENOMEM;
	}
	p->conf = conf;
	fill_totem(p);
	cn_detector_setup_update(conf, &p->detector);
	if (p->change != NULL) {
		free(ch);
		p->change_again = true;
		return 0;
	}
	ch->totem = p->totem;
	ch->detector = p->detector;
	ch->list = (struct cn_peer_list){
		.peers = ch->peers, .links = cn_uplink_links(conf, &ch->links)};
	ch->list.n = cn_uplink_peers(conf, ch->peers, &ch->list.only_listed);
	send_change(p, ch);
	return 0;
}

int cn_planes_changed(struct cn_planes *p, const struct cn_channel_item *it)
{
	int rc = it->peers.rc;

	cn_assert(p->change != NULL && it->peers.list == &p->change->list);
	free(p->change);
	p->change = NULL;
	if (p->change_again) {
		int again = cn_planes_reconf(p, p->conf);
		rc = rc != 0 ? rc : again;
	}
	return rc;
}

/** The poll thread. @role data */
static void *data_main(void *arg)
{
	struct cn_planes *p = arg;

	(void)pthread_setname_np(pthread_self(), "coronet-poll");
	cn_prefault_stack();
	cn_core_run(p->core);
	if (p->demotion != NULL) {
		cn_demotion_end(p->demotion); /* the thread's id may be reused */
	}
	return NULL;
}

/** Pins the thread if configured. Lack of permission is no error; the caller tried real-time. */
static void place_thread(struct cn_planes *p)
{
	int core = p->conf->totem.transport == CN_CONF_DPDK ? p->conf->dpdk.port[0].poll_core
							    : p->conf->totem.poll_core;
	int rc;

	if (core >= 0) {
		cpu_set_t set;
		CPU_ZERO(&set);
		CPU_SET((unsigned)core, &set);
		rc = pthread_setaffinity_np(p->thread, sizeof set, &set);
		if (rc != 0) {
			cn_log(CN_LOG_MAIN, LOG_WARNING,
				"Cannot pin the poll thread to CPU %d (%s). Check totem.poll_core "
				"and the daemon's cpuset.",
				core, strerrordesc_np(rc));
		}
	}
	if (p->realtime) {
		struct sched_param sp = {.sched_priority = POLL_PRIORITY};
		(void)pthread_setschedparam(p->thread, SCHED_RR, &sp); /* tried before */
	}
}

int cn_planes_start(struct cn_planes *p)
{
	int rc = p->embedded ? 0 : cn_thread_start(&p->thread, NULL, data_main, p);

	p->running = rc == 0;
	if (p->running && !p->embedded) {
		place_thread(p);
	}
	return rc;
}

void cn_planes_stop(struct cn_planes *p)
{
	bool sent;

	if (!p->running) {
		return;
	}
	sent = cn_channel_command(p->channel, &(struct cn_channel_item){.kind = CN_CMD_QUIT});
	cn_assert(sent);
	if (!p->embedded) {
		(void)pthread_join(p->thread, NULL);
	}
	p->running = false;
}

void cn_planes_close_desk(struct cn_planes *p)
{
	cn_assert(!p->running);
	cn_core_close(p->core);
	cn_demotion_close(p->demotion);
	cn_desk_close(p->desk);
	p->core = NULL;
	p->demotion = NULL;
	p->desk = NULL;
}

void cn_planes_close(struct cn_planes *p)
{
	free(p->change);
	p->change = NULL;
	cn_planes_close_desk(p);
	cn_loader_close(p->loader);
	if (p->transport != NULL) {
		p->transport_ops->close(p->transport);
	}
	cn_channel_close(p->channel);
	free(p->snapshots);
	/* Frames that were under way between the planes die with their pools. */
	if (p->pool_data != NULL) {
		(void)cn_pool_fini(p->pool_data);
	}
	if (p->pool_control != NULL) {
		(void)cn_pool_fini(p->pool_control);
	}
	cn_uplink_fini(&p->uplink);
	cn_planes_page_close(&p->stats);
	cn_planes_page_close(&p->ipc);
	cn_arena_close(p->arena);
	memset(p, 0, sizeof *p);
}

void cn_planes_describe(const struct cn_planes *p, char *buf, size_t cap)
{
	bool elsewhere = p->uplink.memory[0] != '\0'; /* the data plane's frames */
	uint32_t n = p->n_frames_control + (elsewhere ? 0 : p->n_frames_data);
	char count[96];

	if (elsewhere) {
		(void)snprintf(count, sizeof count, "%u for the control plane", n);
	} else {
		(void)snprintf(count, sizeof count,
			"(2 x %u per window + %u in flight + %u for the control plane)",
			p->conf->totem.window_frames, FRAMES_UNDER_WAY, p->n_frames_control);
	}
	(void)snprintf(buf, cap,
		"frames: %s x %u bytes = %zu KiB; with other buffers %zu KiB of %s%s%s", count,
		p->frame_size, (size_t)n * p->frame_size / 1024, cn_arena_size(p->arena) / 1024,
		cn_hugepages_name(cn_arena_kind(p->arena)), elsewhere ? "; " : "",
		p->uplink.memory);
}

bool cn_planes_lacks_hugepages(const struct cn_planes *p)
{
	return p->conf->ipc.hugepages != CN_CONF_HUGEPAGES_NO &&
	       cn_arena_kind(p->arena) == CN_HUGEPAGES_PLAIN;
}
