/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fills the status, one function for each subject. Values are copied as they are: what they mean
 * for the cluster's health is decided by the rules in apps/coronet/diagnose/diagnose.c.
 */
#include "controlplane/status/status_collect.h"

#include "controlplane/config/sbd.h"
#include "controlplane/status/votes_collect.h"
#include "controlplane/storage/file_health.h"
#include "rings/base/ids.h"

#include <stdio.h>
#include <string.h>

/** Bytes that an engine may write about its state, with the final zero. */
#define ENGINE_STATE_CAP 512u

_Static_assert(CN_CONF_LINKS <= CN_STATUS_LINKS, "every link has a place");
_Static_assert(CN_HEARING_PAIRS <= CN_STATUS_ONE_WAY_CAP, "every pair has a place");

static void set_ids(struct cn_status_ids *ids, const uint32_t *id, uint32_t n)
{
	ids->n = n;
	memcpy(ids->id, id, n * sizeof id[0]);
}

static uint64_t port_value(
	const struct cn_status_source *src, unsigned link, const char *key, uint64_t missing)
{
	char name[CN_STATS_NAME_MAX];

	(void)snprintf(name, sizeof name, "dpdk.%u.%s", link, key);
	return cn_stats_page_value(src->counters, name, missing);
}

static bool link_flag(
	const struct cn_status_source *src, unsigned link, const char *flag, bool missing)
{
	return port_value(src, link, flag, missing) != 0;
}

static uint32_t bypass_percent(const struct cn_status_source *src, unsigned link,
	const char *fast_key, const char *slow_key)
{
	uint64_t fast = port_value(src, link, fast_key, 0);

	return fast != 0 ? (uint32_t)(100 * fast / (fast + port_value(src, link, slow_key, 0))) : 0;
}

static void collect_bypass(const struct cn_status_source *src, struct cn_status *s)
{
	for (unsigned link = 0; link < CN_CONF_PORTS; link++) {
		if (link_flag(src, link, "af_xdp", false)) {
			s->bypass[link] = (struct cn_status_bypass){.is_af_xdp = true,
				.n_queues = (uint32_t)port_value(src, link, "queues", 0),
				.rx_percent =
					bypass_percent(src, link, "rx_bypass", "rx_slow_path"),
				.tx_percent =
					bypass_percent(src, link, "tx_bypass", "tx_slow_path")};
		}
	}
}

static void collect_ring(const struct cn_status_source *src, struct cn_status *s)
{
	s->interface_up = src->link_up;
	s->state = src->state;
	s->ring_rep = src->ring.rep;
	s->ring_seq = src->ring.seq;
	set_ids(&s->members, src->members, src->n_members);
	s->change = src->change;
	s->failed = src->failed;
	s->history = src->past;
	s->safe_delivery = (src->limits.features & CN_FEATURE_SAFE) != 0;
	s->hot_ring = (src->limits.features & CN_FEATURE_HOT) != 0;
	s->stalled_percent =
		(uint32_t)cn_stats_page_value(src->counters, "core.stalled_percent", 0);
	s->late_behind = (uint32_t)cn_stats_page_value(src->counters, "srp.late_behind", 0);
	/* Between two rings srp.aru_node still names a member of the old one. */
	if (cn_stats_page_value(src->counters, "ring.window_size", 0) != 0) {
		s->slow_node = (uint32_t)cn_stats_page_value(src->counters, "srp.aru_node", 0);
		s->congestion_window =
			(uint32_t)cn_stats_page_value(src->counters, "srp.congestion_window", 0);
		s->congestion_limit =
			(uint32_t)cn_stats_page_value(src->counters, "srp.congestion_limit", 0);
	}
	if (src->sync_waits_for.n != 0) {
		s->sync_waits_for = src->sync_waits_for;
		s->sync_service = cn_status_add_str(s, src->sync_service);
	}
}

static void collect_quorum(const struct cn_status_source *src, struct cn_status *s)
{
	const struct cn_quorum *q = cn_loader_quorum(src->engines);

	if (!src->counts_votes) {
		s->quorum = CN_STATUS_QUORUM_UNCOUNTED;
		return;
	}
	/* The view is empty until the provider has decided for the first time. */
	s->quorum =
		q->quorate && q->view.n_members != 0 ? CN_STATUS_QUORUM_YES : CN_STATUS_QUORUM_NO;
	cn_votes_collect(src->keys, src->conf, s);
}

static enum cn_status_bound window_bound(const struct cn_status_source *src)
{
	if (src->limits.window_size == 0) {
		return CN_STATUS_BOUND_PENDING;
	}
	if (src->conf->totem.window_size != 0) {
		return CN_STATUS_BOUND_CONFIG;
	}
	if (src->limits.features == 0) {
		return CN_STATUS_BOUND_COROSYNC;
	}
	return src->limits.window_size == src->window_offer ? CN_STATUS_BOUND_OFFER
							    : CN_STATUS_BOUND_BUFFER;
}

static void collect_window(const struct cn_status_source *src, struct cn_status *s)
{
	s->window_bound = window_bound(src);
	s->window_size = src->limits.window_size;
	s->max_messages = s->window_size == 0 ? 0 : src->limits.max_messages;
	s->rx_capacity = src->rx_capacity;
}

static void collect_clients(const struct cn_status_source *src, struct cn_status *s)
{
	s->n_clients = src->n_clients;
	s->delivery_fill = src->delivery_fill;
	s->submit_fill = src->submit_fill;
	s->hugepage_bytes = src->hugepage_bytes;
	s->hugepage_budget = src->hugepage_budget;
	s->client_backlog = __atomic_load_n(&src->ipc->backlog, __ATOMIC_RELAXED);
}

static void collect_slow_readers(const struct cn_status_source *src, struct cn_status *s)
{
	struct cn_slow_reader readers[CN_STATUS_SLOW_READERS_CAP];
	uint32_t n = cn_loader_slow_readers(src->engines, readers, CN_STATUS_SLOW_READERS_CAP);

	s->n_slow_readers = CN_MIN(n, CN_STATUS_SLOW_READERS_CAP);
	s->n_slow_readers_omitted = n - s->n_slow_readers;
	for (uint32_t i = 0; i < s->n_slow_readers; i++) {
		s->slow_reader[i] = (struct cn_status_slow_reader){.node = readers[i].node,
			.pid = readers[i].pid,
			.group = cn_status_add_str(s, readers[i].group)};
	}
}

static void collect_one_way(const struct cn_status_source *src, struct cn_status *s)
{
	for (size_t i = 0; i < CN_HEARING_PAIRS; i++) {
		const struct cn_hearing_pair *p = &src->hearing->pair[i];

		if (p->times != 0 && s->written_ns <= p->at + CN_HEARING_FORGET &&
			s->n_one_way < CN_STATUS_ONE_WAY_CAP &&
			!cn_matrix_collect_overrules(s, p->deaf, p->mute)) {
			s->one_way[s->n_one_way++] = (struct cn_status_one_way){.last_ns = p->at,
				.times = p->times,
				.receiver = p->deaf,
				.sender = p->mute};
		}
	}
}

/** @param running the engine's instance; NULL: the engine is not configured */
static void add_engine(
	struct cn_status *s, const struct cn_engine *e, const struct cn_loader_engine *running)
{
	char state[ENGINE_STATE_CAP];
	size_t len = 0;

	if (running != NULL && e->control != NULL && e->control->status != NULL) {
		len = e->control->status(running->e, state, sizeof state - 1);
	}
	state[CN_MIN(len, sizeof state - 1)] = '\0';
	state[strcspn(state, "\n")] = '\0';
	cn_assert(s->n_engines < CN_SERVICES_MAX); /* the loader takes no more */
	s->engine[s->n_engines++] = (struct cn_status_engine){.service = e->service,
		.on_data_plane = e->plane == CN_PLANE_DATA,
		.is_configured = running != NULL,
		.name = cn_status_add_str(s, e->name),
		.state = cn_status_add_str(s, state)};
}

static void collect_engines(const struct cn_status_source *src, struct cn_status *s)
{
	const struct cn_engine *idle;

	for (uint32_t i = 0; i < cn_loader_count(src->engines); i++) {
		const struct cn_loader_engine *running = cn_loader_get(src->engines, i);

		add_engine(s, running->engine, running);
	}
	for (uint32_t i = 0; (idle = cn_loader_idle(src->engines, i)) != NULL; i++) {
		add_engine(s, idle, NULL);
	}
}

static enum cn_status_link_state port_state(const struct cn_status_source *src, unsigned link)
{
	if (!cn_status_collect_link_up(src, link)) {
		return CN_STATUS_LINK_DOWN;
	}
	return link_flag(src, link, "link_silent", false) ? CN_STATUS_LINK_SILENT
							  : CN_STATUS_LINK_UP;
}

/** @param port [CN_CONF_LINKS] the state of the local node's ports */
static void add_node(const struct cn_status_source *src, const struct cn_conf_node *conf,
	const enum cn_status_link_state *port, struct cn_status *s)
{
	struct cn_status_node *n = &s->node[s->n_nodes++];

	n->id = conf->nodeid;
	n->is_member = cn_ids_has(src->members, src->n_members, n->id);
	if (conf->name != NULL) {
		n->name = cn_status_add_str(s, conf->name);
	}
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		if (conf->ring[i].text == NULL) {
			continue;
		}
		n->link[i].state =
			n->is_member || n->id == src->me ? port[i] : CN_STATUS_LINK_NO_PEER;
		n->link[i].address = cn_status_add_str(s, conf->ring[i].text);
		if (n->name.offset == 0) {
			n->name = n->link[i].address;
		}
	}
}

static void collect_nodes(const struct cn_status_source *src, struct cn_status *s)
{
	enum cn_status_link_state port[CN_CONF_LINKS];

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		port[i] = port_state(src, i);
	}
	cn_assert(src->conf->n_nodes <= CN_NODES_MAX); /* the parser takes no more */
	for (size_t i = 0; i < src->conf->n_nodes; i++) {
		add_node(src, &src->conf->nodes[i], port, s);
	}
}

/** The transport may lag behind a reload, so a row counts only if its link is configured. */
static void collect_knet_links(const struct cn_status_source *src, struct cn_status *s)
{
	for (uint32_t i = 0; src->links != NULL && i < src->links->n; i++) {
		const struct cn_link_status *row = &src->links->row[i];
		const struct cn_status_node *n = cn_status_find_node(s, row->node);

		if (n == NULL || n->link[row->link].state == CN_STATUS_LINK_NONE) {
			continue;
		}
		s->knet[n - s->node][row->link] = (struct cn_status_knet_link){.enabled = 1,
			.connected = row->up,
			.carries_data = row->up && row->carries_data,
			.port = cn_conf_is_knet(src->conf) ? src->conf->link[row->link].port : 0,
			.mtu = (uint16_t)CN_MIN(row->ip_mtu, UINT16_MAX),
			.rtt_us = row->rtt_us,
			.down_count = row->down_count};
		s->knet_loss[n - s->node][row->link] =
			(struct cn_status_knet_loss){.percent = row->loss_percent,
				.is_lossy = row->lossy && row->loss_percent != 0};
		s->narrow_links[n - s->node] |= (uint8_t)(row->narrow << row->link);
		if (!row->up) {
			s->node[n - s->node].link[row->link].state = CN_STATUS_LINK_DOWN;
		}
	}
}

static uint64_t rdma_value(const struct cn_status_source *src, unsigned link, const char *key)
{
	char name[CN_STATS_NAME_MAX];

	(void)snprintf(name, sizeof name, "rdma.%s%s", link == 0 ? "" : "link1.", key);
	return cn_stats_page_value(src->counters, name, 0);
}

/** @return how many members a link reaches. A connection outlasts the failure of its path. */
static uint32_t count_reached(const struct cn_status *s, unsigned link)
{
	uint32_t n_reached = 0;

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		n_reached += n->id != s->node_id && n->link[link].state == CN_STATUS_LINK_UP;
	}
	return n_reached;
}

static void collect_fallback(struct cn_status_source *src, unsigned link, struct cn_status *s)
{
	struct cn_fallback_history *h = &src->fallback[link];
	uint64_t n_fallbacks = rdma_value(src, link, "group_fallbacks");
	uint64_t n_connected = rdma_value(src, link, "connected");
	uint32_t n = (uint32_t)CN_MIN(n_fallbacks, count_reached(s, link));

	/* The short fallbacks of nodes that start one after the other must not add up. */
	if (n == 0 || h->since == 0 || n_connected != h->n_connected) {
		h->since = n != 0 ? s->written_ns : 0;
		h->n_connected = n_connected;
	} else if (s->written_ns >= h->since + CN_STATUS_FALLBACK_LASTING) {
		s->fallback[link] = (struct cn_status_fallback){.n_nodes = n,
			.is_joined = rdma_value(src, link, "group") != 0,
			.is_ethernet = rdma_value(src, link, "ethernet") != 0};
	}
}

static void collect_write_errors(const struct cn_status_source *src, struct cn_status *s)
{
	struct cn_file_fault faults[CN_STATUS_WRITE_ERRORS_CAP];

	s->n_write_errors = cn_file_health_faults(src->keys, faults, CN_ARRAY_LEN(faults));
	for (uint32_t i = 0; i < s->n_write_errors; i++) {
		struct cn_status_write_error *w = &s->write_error[i];

		w->error = (uint32_t)faults[i].error;
		w->path = cn_status_add_str(s, faults[i].path);
		w->cause = cn_status_add_str(s, cn_file_health_cause(faults[i].error));
		w->effect = cn_status_add_str(s, faults[i].effect);
		w->remedy = cn_status_add_str(s, cn_file_health_remedy(faults[i].error));
	}
}

static void collect_file(const struct cn_status_source *src, struct cn_status *s)
{
	const char *path = cn_map_str(src->keys, "runtime.coronet.config_file");
	const char *refusal = cn_map_str(src->keys, "config.reload_error_message");

	s->file.digest = src->file_digest;
	if (path != NULL) {
		s->file.path = cn_status_add_str(s, path);
	}
	if (refusal != NULL) {
		s->file.refusal = cn_status_add_str(s, refusal);
	}
}

void cn_status_collect(struct cn_status_source *src, cn_ns now, struct cn_status *ret)
{
	cn_status_init(ret);
	ret->written_ns = now;
	ret->node_id = src->me;
	ret->daemon_version = cn_status_add_str(ret, src->version);
	ret->memory = cn_status_add_str(ret, src->memory);
	if (src->conf->totem.cluster_name != NULL) {
		ret->cluster_name = cn_status_add_str(ret, src->conf->totem.cluster_name);
	}
	if (src->conf->hazard != NULL) {
		ret->hazard = cn_status_add_str(ret, src->conf->hazard);
	}
	ret->is_patience_short = cn_sbd_is_patience_short(src->conf);
	collect_file(src, ret);
	collect_ring(src, ret);
	collect_bypass(src, ret);
	collect_window(src, ret);
	collect_clients(src, ret);
	collect_slow_readers(src, ret);
	cn_matrix_collect(src->history, src->snapshot, src->conf, ret);
	collect_quorum(src, ret);
	collect_one_way(src, ret);
	cn_recent_collect(src->recent, ret);
	collect_write_errors(src, ret);
	collect_engines(src, ret);
	collect_nodes(src, ret); /* last, as only its strings can exceed the capacity */
	collect_knet_links(src, ret);
	for (unsigned link = 0; link < CN_ARRAY_LEN(src->fallback); link++) {
		collect_fallback(src, link, ret);
	}
}

bool cn_status_collect_is_failure(const struct cn_status_source *src)
{
	const struct cn_snapshot *snap = src->snapshot;

	for (uint32_t i = 0; i < snap->n; i++) {
		const struct cn_snapshot_node *node = &snap->node[i];
		bool chosen = (cn_snapshot_path(snap, snap->me, i)->flags & CN_PATH_CHOSEN) != 0;

		if (i != snap->me && node->state != CN_NODE_CLASSIC &&
			cn_ids_has(src->members, src->n_members, node->id) &&
			(node->end == CN_END_DIED || (node->end == CN_END_NONE && !chosen))) {
			return true;
		}
	}
	return src->n_members > 1 && snap->paused_at > src->change.at_ns;
}

/** Either notice of a clean leave may be lost, or overtaken by the new ring. */
static bool left_cleanly(const struct cn_status_source *src, uint32_t node)
{
	uint32_t idx = cn_snapshot_index(src->snapshot, node);

	return cn_proc_set_has(&src->hearing->leaving, node) ||
	       (idx != src->snapshot->n && src->snapshot->node[idx].end == CN_END_STOPPED);
}

void cn_status_collect_cause(struct cn_status_source *src, const struct cn_memb_trace *t)
{
	bool first = t->from == CN_STATE_OPERATIONAL || t->from == CN_STATE_START;

	if (first && t->state == CN_STATE_GATHER) {
		src->cause = (enum cn_memb_cause)t->cause;
		src->cause_node = t->a;
	}
}

static struct cn_status_some_ids some_ids(const struct cn_status_ids *ids)
{
	struct cn_status_some_ids some = {.n = ids->n};

	memcpy(some.id, ids->id, CN_MIN(ids->n, CN_STATUS_HISTORY_IDS) * sizeof ids->id[0]);
	return some;
}

/** Adds the last change to the history, in place of the oldest. */
static void remember_change(struct cn_status_source *src)
{
	const struct cn_status_change *c = &src->change;
	struct cn_status_history *h = &src->past;
	cn_ns formation_ns = c->at_ns - src->forming_ns;

	h->change[h->n_changes++ % CN_STATUS_HISTORY_CAP] = (struct cn_status_past_change){
		.at_ns = c->at_ns,
		.formation_ns = formation_ns,
		.ring_seq = src->ring.seq,
		.ring_rep = src->ring.rep,
		.n_members = src->n_members,
		.cause = c->cause,
		.node = c->node,
		.joined = some_ids(&c->joined),
		.left = some_ids(&c->left),
		.failed = some_ids(&src->failed),
	};
	cn_durations_add(&h->formation, formation_ns);
}

void cn_status_collect_ring(struct cn_status_source *src, const struct cn_install *in, cn_ns now)
{
	src->ring = in->regular.ring;
	src->n_members = in->regular.n_members;
	memcpy(src->members, in->regular.members, src->n_members * sizeof src->members[0]);
	src->limits.window_size = 0; /* until the new ring's synchronisation has ended */
	src->sync_waits_for.n = 0;
	src->change.at_ns = now;
	src->change.cause = src->cause;
	src->change.node = src->cause_node;
	set_ids(&src->change.joined, in->regular.joined, in->regular.n_joined);
	set_ids(&src->change.left, in->trans.left, in->trans.n_left);
	src->failed.n = 0;
	for (uint32_t i = 0; i < in->trans.n_left; i++) {
		if (!left_cleanly(src, in->trans.left[i])) {
			src->failed.id[src->failed.n++] = in->trans.left[i];
		}
	}
	remember_change(src);
}

bool cn_status_collect_link_up(const struct cn_status_source *src, unsigned link)
{
	if (src->conf->totem.transport == CN_CONF_RDMA && src->conf->link[1].has_addresses) {
		return rdma_value(src, link, "link_up") != 0;
	}
	return link_flag(src, link, "link_up", src->link_up);
}
