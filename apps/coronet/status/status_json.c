/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds the document of `coronet status --json`, one function for each subject. A key whose value
 * is a phrase has typed keys beside it with the same facts.
 */
#include "apps/coronet/status/status_json.h"

#include "apps/coronet/groups/replica_output.h"
#include "apps/coronet/status/gcm_output.h"
#include "apps/coronet/status/matrix_output.h"
#include "apps/coronet/status/status_text.h"
#include "controlplane/membership/membership.h"
#include "rings/base/time.h"

static void set_flag(json_t *object, const char *key, bool value)
{
	json_object_set_new(object, key, json_boolean(value));
}

/** Sets a key to a number, or to null if the value is not known. */
static void set_optional(json_t *object, const char *key, bool known, uint64_t value)
{
	if (known) {
		cn_json_set_number(object, key, value);
	} else {
		json_object_set_new(object, key, json_null());
	}
}

/** Sets a key to a container, and returns the container, which the object owns. */
static json_t *set_child(json_t *object, const char *key, json_t *child)
{
	json_object_set_new(object, key, child);
	return child;
}

/** Appends an empty object to an array, and returns the object, which the array owns. */
static json_t *add_entry(json_t *array)
{
	json_t *entry = json_object();

	json_array_append_new(array, entry);
	return entry;
}

static void set_ids(json_t *object, const char *key, const struct cn_status_ids *ids)
{
	json_object_set_new(object, key, cn_json_ids(ids->id, ids->n));
}

static void add_daemon(json_t *doc, const struct cn_status *s)
{
	cn_json_set_string(doc, "version", cn_status_str(s, s->daemon_version));
	cn_json_set_string(doc, "cluster_name", cn_status_str(s, s->cluster_name));
	cn_json_set_number(doc, "node", s->node_id);
	cn_json_set_number(doc, "written_at_ms", s->written_ns / CN_MS(1));
	cn_json_set_string(doc, "interface", s->interface_up ? "up" : "down");
	set_flag(doc, "interface_up", s->interface_up);
	cn_json_set_string(doc, "memory", cn_status_str(s, s->memory));
	cn_json_set_number(doc, "strings_omitted", s->n_strings_omitted);
}

static void add_ring(json_t *doc, const struct cn_status *s)
{
	cn_json_set_string(doc, "state", cn_status_text_state(s));
	set_flag(doc, "operational", s->state == CN_STATE_OPERATIONAL);
	cn_json_set_string(doc, "ring", cn_status_text_ring(s).text);
	cn_json_set_number(doc, "ring_rep", s->ring_rep);
	cn_json_set_number(doc, "ring_seq", s->ring_seq);
	cn_json_set_number(doc, "members", s->members.n);
	cn_json_set_number(doc, "safe_delivery", s->safe_delivery);
	if (!s->safe_delivery) {
		cn_json_set_string(
			doc, "no_safe_delivery", "not every member can, so SAFE is agreed");
	}
	set_flag(doc, "hot_ring", s->hot_ring != 0);
	set_ids(doc, "unwatched", &s->unwatched);
	set_optional(doc, "slow_node", s->slow_node != 0, s->slow_node);
}

static void add_quorum(json_t *doc, const struct cn_status *s)
{
	bool counted = s->expected_votes != 0;

	cn_json_set_string(doc, "quorum",
		s->quorum == CN_STATUS_QUORUM_UNCOUNTED ? "yes, nobody counts votes"
							: cn_status_text_quorum(s));
	set_flag(doc, "quorate", s->quorum != CN_STATUS_QUORUM_NO);
	set_optional(doc, "votes", counted, s->votes);
	set_optional(doc, "expected_votes", counted, s->expected_votes);
	set_optional(doc, "quorum_votes", counted, s->quorum_votes);
	set_flag(doc, "quorum_at_risk", s->quorum_at_risk != 0);
	cn_json_set_string(doc, "quorum_device", cn_status_text_device(s));
}

static void add_change(json_t *doc, const struct cn_status *s)
{
	const struct cn_status_change *c = &s->change;
	json_t *change;

	if (c->at_ns == 0) {
		json_object_set_new(doc, "last_change", json_null());
		return;
	}
	cn_json_set_string(doc, "change", cn_status_text_change(s, CN_DETAIL_ALL).text);
	change = set_child(doc, "last_change", json_object());
	cn_json_set_number(change, "seconds_ago", cn_status_seconds_since(s, c->at_ns));
	cn_json_set_number(change, "cause", c->cause);
	set_optional(change, "node", c->node != 0, c->node);
	set_ids(change, "joined", &c->joined);
	set_ids(change, "left", &c->left);
	set_ids(change, "failed", &s->failed);
}

static void add_sync(json_t *doc, const struct cn_status *s)
{
	if (s->sync_waits_for.n != 0) {
		cn_json_set_string(doc, "synchronisation", cn_status_text_sync(s).text);
	}
	set_ids(doc, "sync_waits_for", &s->sync_waits_for);
}

/** The value of "window". Programs parse it, so its wording must not change. */
static struct cn_phrase window_phrase(const struct cn_status *s)
{
	static const char *const bounds[CN_STATUS_BOUND_N] = {
		[CN_STATUS_BOUND_CONFIG] = "the configuration",
		[CN_STATUS_BOUND_COROSYNC] =
			"Corosync's default: not every member has announced more",
		[CN_STATUS_BOUND_OFFER] = "what this node offers at most",
		[CN_STATUS_BOUND_BUFFER] =
			"half of the smallest receive buffer that a member announced",
	};
	struct cn_phrase p = {0};

	if (s->window_bound == CN_STATUS_BOUND_PENDING) {
		cn_phrase_append(&p, "being agreed on");
	} else {
		cn_phrase_append(&p, "%u frames a rotation, %u a visit; bounded by %s",
			s->window_size, s->max_messages, bounds[s->window_bound]);
	}
	return p;
}

static void add_window(json_t *doc, const struct cn_status *s)
{
	static const char *const bounds[CN_STATUS_BOUND_N] = {
		[CN_STATUS_BOUND_PENDING] = "pending",
		[CN_STATUS_BOUND_CONFIG] = "configuration",
		[CN_STATUS_BOUND_COROSYNC] = "corosync_default",
		[CN_STATUS_BOUND_OFFER] = "local_maximum",
		[CN_STATUS_BOUND_BUFFER] = "receive_buffer",
	};
	static const char *const limits[CN_WINDOW_LIMIT_N] = {
		[CN_WINDOW_UNCONTROLLED] = "off",
		[CN_WINDOW_FLOW_CONTROL] = "window_size",
		[CN_WINDOW_DEMAND] = "demand",
		[CN_WINDOW_DELAY] = "delay",
		[CN_WINDOW_LOSS] = "loss",
		[CN_WINDOW_SHARING] = "sharing",
	};
	bool agreed = s->window_bound != CN_STATUS_BOUND_PENDING;

	cn_json_set_string(doc, "window", window_phrase(s).text);
	set_optional(doc, "window_size", agreed, s->window_size);
	set_optional(doc, "max_messages", agreed, s->max_messages);
	cn_json_set_string(doc, "window_bound", bounds[s->window_bound]);
	set_optional(doc, "congestion_window", s->congestion_window != 0, s->congestion_window);
	cn_json_set_string(doc, "congestion_limit", limits[s->congestion_limit]);
	set_flag(doc, "long_path", false);
	json_object_set_new(doc, "receive_buffer", json_sprintf("%u frames", s->rx_capacity));
	cn_json_set_number(doc, "receive_buffer_frames", s->rx_capacity);
}

static void add_bypass(json_t *doc, const struct cn_status *s)
{
	json_t *array = set_child(doc, "kernel_bypass", json_array());

	for (unsigned link = 0; link < CN_STATUS_LINKS; link++) {
		if (s->bypass[link].is_af_xdp) {
			json_t *entry = add_entry(array);

			cn_json_set_number(entry, "link", link);
			cn_json_set_number(entry, "queues", s->bypass[link].n_queues);
			cn_json_set_number(entry, "received_percent", s->bypass[link].rx_percent);
			cn_json_set_number(entry, "sent_percent", s->bypass[link].tx_percent);
		}
	}
}

static void add_clients(json_t *doc, const struct cn_status *s)
{
	cn_json_set_number(doc, "clients", s->n_clients);
	cn_json_set_number(doc, "fullest_ring_to_a_client", s->delivery_fill);
	cn_json_set_number(doc, "fullest_ring_from_a_client", s->submit_fill);
	cn_json_set_number(doc, "client_backlog_bytes", s->client_backlog);
	cn_json_set_number(doc, "client_hugepage_bytes", s->hugepage_bytes);
	cn_json_set_number(doc, "client_hugepage_budget_bytes", s->hugepage_budget);
}

static json_t *add_node(json_t *array, const struct cn_status *s, uint32_t id)
{
	json_t *entry = add_entry(array);

	cn_json_set_number(entry, "node", id);
	cn_json_set_string(entry, "name", cn_status_text_name(s, id));
	return entry;
}

static void add_knet_link(
	json_t *entry, const struct cn_status_knet_link *l, const struct cn_status_knet_loss *loss)
{
	if (l != NULL) {
		set_flag(entry, "connected", l->connected != 0);
		set_flag(entry, "in_use", l->carries_data != 0);
		cn_json_set_number(entry, "rtt_us", l->rtt_us);
		cn_json_set_number(entry, "mtu", l->mtu);
		cn_json_set_number(entry, "failures", l->down_count);
		set_flag(entry, "lossy", loss->is_lossy != 0);
		cn_json_set_number(entry, "loss_percent", loss->percent);
	}
}

static void add_links(json_t *links, const struct cn_status *s, const struct cn_status_node *n)
{
	for (uint32_t i = 0; i < CN_STATUS_LINKS; i++) {
		json_t *entry;

		if (n->link[i].state == CN_STATUS_LINK_NONE) {
			continue;
		}
		entry = add_entry(links);
		cn_json_set_number(entry, "link", i);
		if (n->id != s->node_id) {
			cn_json_set_number(entry, "node", n->id);
		}
		cn_json_set_string(entry, "address", cn_status_str(s, n->link[i].address));
		cn_json_set_string(entry, "state", cn_status_text_link(s, n, i));
		set_flag(entry, "up", n->link[i].state == CN_STATUS_LINK_UP);
		set_flag(entry, "local", n->id == s->node_id);
		add_knet_link(entry, cn_status_knet_link(s, n, i), &s->knet_loss[n - s->node][i]);
	}
}

static void add_nodes(json_t *doc, const struct cn_status *s)
{
	json_t *members = set_child(doc, "member", json_array());
	json_t *links = set_child(doc, "link", json_array());
	json_t *missing = set_child(doc, "missing", json_array());

	for (uint32_t i = 0; i < s->members.n; i++) {
		const struct cn_phrase release = cn_status_text_release(s, i);
		json_t *entry = add_node(members, s, s->members.id[i]);

		set_flag(entry, "local", s->members.id[i] == s->node_id);
		if (release.text[0] != '\0') {
			cn_json_set_string(entry, "release", release.text);
		}
	}
	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		add_links(links, s, n);
		if (!n->is_member) {
			add_node(missing, s, n->id);
		}
	}
}

static void add_one_way(json_t *doc, const struct cn_status *s)
{
	json_t *array = set_child(doc, "unheard", json_array());

	for (const struct cn_status_one_way *w = s->one_way; w < s->one_way + s->n_one_way; w++) {
		json_t *entry = add_entry(array);

		cn_json_set_number(entry, "node", w->receiver);
		cn_json_set_number(entry, "unheard", w->sender);
		cn_json_set_number(entry, "times", w->times);
		cn_json_set_number(entry, "seconds_ago", cn_status_seconds_since(s, w->last_ns));
	}
}

static void add_recent(json_t *doc, const struct cn_status *s)
{
	json_t *array = set_child(doc, "recent", json_array());

	for (const struct cn_status_recent *r = s->recent; r < s->recent + s->n_recent; r++) {
		json_t *entry = add_entry(array);

		cn_json_set_string(entry, "kind", cn_status_error_name(r->kind));
		cn_json_set_string(entry, "counter", cn_status_str(s, r->counter));
		cn_json_set_number(entry, "count", r->count);
		cn_json_set_string(entry, "text", cn_status_str(s, r->description));
	}
}

static void add_write_errors(json_t *doc, const struct cn_status *s)
{
	json_t *array = set_child(doc, "unwritable", json_array());

	for (uint32_t i = 0; i < s->n_write_errors; i++) {
		const struct cn_status_write_error *w = &s->write_error[i];
		json_t *entry = add_entry(array);

		cn_json_set_string(entry, "path", cn_status_str(s, w->path));
		cn_json_set_number(entry, "errno", w->error);
		cn_json_set_string(entry, "text", cn_status_str(s, w->cause));
	}
}

static void add_slow_readers(json_t *doc, const struct cn_status *s)
{
	json_t *array = set_child(doc, "slow_readers", json_array());

	for (uint32_t i = 0; i < s->n_slow_readers; i++) {
		const struct cn_status_slow_reader *r = &s->slow_reader[i];
		json_t *entry = add_entry(array);

		cn_json_set_number(entry, "node", r->node);
		cn_json_set_number(entry, "pid", r->pid);
		cn_json_set_string(entry, "group", cn_status_str(s, r->group));
	}
	cn_json_set_number(doc, "slow_readers_omitted", s->n_slow_readers_omitted);
}

static void add_engines(json_t *doc, const struct cn_status *s)
{
	json_t *array = set_child(doc, "engine", json_array());

	for (const struct cn_status_engine *e = s->engine; e < s->engine + s->n_engines; e++) {
		json_t *entry = add_entry(array);

		cn_json_set_string(entry, "name", cn_status_str(s, e->name));
		cn_json_set_number(entry, "service", e->service);
		cn_json_set_string(entry, "plane", e->on_data_plane ? "data" : "control");
		if (e->is_configured) {
			cn_json_set_string(entry, "state", cn_status_str(s, e->state));
		}
		set_flag(entry, "configured", e->is_configured);
	}
}

json_t *cn_status_json(const struct cn_status *s, enum cn_detail detail)
{
	json_t *doc = json_object();

	add_daemon(doc, s);
	add_ring(doc, s);
	add_quorum(doc, s);
	add_change(doc, s);
	add_sync(doc, s);
	add_window(doc, s);
	add_bypass(doc, s);
	add_clients(doc, s);
	add_nodes(doc, s);
	json_object_set_new(doc, "gcm", cn_gcm_output_json(s));
	add_one_way(doc, s);
	json_object_set_new(doc, "matrix", cn_matrix_output_json(s, detail));
	json_object_set_new(doc, "paths", cn_matrix_output_paths_json(s, detail));
	add_recent(doc, s);
	add_write_errors(doc, s);
	add_slow_readers(doc, s);
	cn_replica_output_json(s, doc);
	add_engines(doc, s);
	return doc;
}
