/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The wording of the status. Several phrases are also values in `coronet status --json`, where
 * programs may compare them.
 */
#include "apps/coronet/status/status_text.h"

#include "apps/coronet/status/gcm_output.h"
#include "apps/coronet/status/links_output.h"
#include "apps/coronet/status/matrix_output.h"
#include "controlplane/engines/quorum_device.h"
#include "controlplane/membership/membership.h"
#include "rings/base/time.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

/** Nodes that a phrase or a folded list names; the others are counted, or given as ranges. */
#define NODES_NAMED 8u

void cn_phrase_append(struct cn_phrase *p, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(p->text + p->len, sizeof p->text - p->len, fmt, ap);
	va_end(ap);
	p->len = CN_MIN(p->len + (size_t)CN_MAX(n, 0), sizeof p->text - 1);
}

static void print_ring(const struct cn_status *s, enum cn_detail detail, FILE *out)
{
	(void)fprintf(out, "state: %s\n", cn_status_text_state(s));
	(void)fprintf(out, "ring: %s\n", cn_status_text_ring(s).text);
	(void)fprintf(out, "members: %u\n", s->members.n);
	if (cn_fold_applies(s, detail)) {
		(void)fprintf(out, "member ids: %s\n", cn_status_text_ranges(&s->members).text);
	}
	for (const uint32_t *id = s->members.id; id < s->members.id + s->members.n; id++) {
		if (!cn_fold_applies(s, detail) || *id == s->node_id) {
			(void)fprintf(out, "member: %s\n", cn_status_text_member(s, *id).text);
		}
	}
	(void)fprintf(out, "safe delivery (runtime.coronet.safe): %u\n", s->safe_delivery);
	if (!s->safe_delivery) {
		(void)fputs("no safe delivery: not every member supports it, so SAFE is delivered "
			    "as AGREED\n",
			out);
	}
	if (s->hot_ring) {
		(void)fputs("hot ring: yes, every member polls\n", out);
	}
	if (s->unwatched.n != 0) {
		(void)fprintf(out, "crash reports: would not arrive from %s\n",
			cn_status_text_nodes(&s->unwatched).text);
	}
}

static void print_congestion(const struct cn_status *s, FILE *out)
{
	static const char *const limits[CN_WINDOW_LIMIT_N] = {
		[CN_WINDOW_FLOW_CONTROL] = "the window above",
		[CN_WINDOW_DEMAND] = "demand, and grows with it",
		[CN_WINDOW_DELAY] = "queueing delay",
		[CN_WINDOW_LOSS] = "packet loss",
		[CN_WINDOW_SHARING] = "other clients' short messages",
	};

	if (s->congestion_limit != CN_WINDOW_UNCONTROLLED) {
		(void)fprintf(out, "congestion window: %u frames; limited by %s\n",
			s->congestion_window, limits[s->congestion_limit]);
	}
}

static void print_missing(const struct cn_status *s, enum cn_detail detail, FILE *out)
{
	struct cn_status_ids missing = cn_status_text_missing(s);

	if (cn_fold_applies(s, detail) && missing.n > NODES_NAMED) {
		(void)fprintf(out, "missing ids: %s\n", cn_status_text_ranges(&missing).text);
		return;
	}
	for (const uint32_t *id = missing.id; id < missing.id + missing.n; id++) {
		(void)fprintf(out, "missing: %u %s\n", *id, cn_status_text_name(s, *id));
	}
}

/** The lines that a healthy cluster does not have. */
static void print_faults(const struct cn_status *s, FILE *out)
{
	for (const struct cn_status_one_way *w = s->one_way; w < s->one_way + s->n_one_way; w++) {
		(void)fprintf(out,
			"unheard: node %u does not hear node %u, seen %" PRIu64 " times, %" PRIu64
			" s ago\n",
			w->receiver, w->sender, w->times, cn_status_seconds_since(s, w->last_ns));
	}
	if (s->sync_waits_for.n != 0) {
		(void)fprintf(out, "synchronisation: %s\n", cn_status_text_sync(s).text);
	}
	for (const struct cn_status_recent *r = s->recent; r < s->recent + s->n_recent; r++) {
		(void)fprintf(out, "recent: %s %" PRIu64 " %s\n", cn_status_error_name(r->kind),
			r->count, cn_status_str(s, r->description));
	}
	for (uint32_t i = 0; i < s->n_write_errors; i++) {
		(void)fprintf(out, "unwritable: %s: %s\n", cn_status_str(s, s->write_error[i].path),
			cn_status_str(s, s->write_error[i].cause));
	}
	for (uint32_t i = 0; i < s->n_slow_readers; i++) {
		const struct cn_status_slow_reader *r = &s->slow_reader[i];

		(void)fprintf(out, "slow reader: process %u on node %u, group %s\n", r->pid,
			r->node, cn_status_str(s, r->group));
	}
	if (s->n_slow_readers_omitted != 0) {
		(void)fprintf(out, "slow reader: %u more\n", s->n_slow_readers_omitted);
	}
	if (s->n_strings_omitted != 0) {
		(void)fprintf(out, "omitted: %u names and addresses beyond %u KiB, shown as ?\n",
			s->n_strings_omitted, CN_STATUS_STRINGS_CAP / 1024);
	}
}

void cn_status_text_print(
	const struct cn_status *s, enum cn_detail detail, uint64_t now_ns, FILE *out)
{
	(void)fprintf(out, "version: %s\n", cn_status_str(s, s->daemon_version));
	if (s->cluster_name.offset != 0) {
		(void)fprintf(out, "cluster: %s\n", cn_status_str(s, s->cluster_name));
	}
	(void)fprintf(out, "node: %u\n", s->node_id);
	(void)fprintf(out, "interface: %s\n", s->interface_up ? "up" : "down");
	print_ring(s, detail, out);
	(void)fprintf(out, "written: %.1f s ago\n",
		(double)(now_ns - CN_MIN(s->written_ns, now_ns)) / (double)CN_SEC(1));
	(void)fprintf(out, "quorum: %s\n", cn_status_text_quorum(s));
	if (s->device != CN_DEVICE_NONE) {
		(void)fprintf(out, "quorum device: %s\n", cn_status_text_device(s));
	}
	cn_links_output_print(s, detail, out);
	cn_gcm_output_print(s, out);
	cn_matrix_output_print(s, detail, out);
	if (s->change.at_ns != 0) {
		(void)fprintf(out, "change: %s\n", cn_status_text_change(s, detail).text);
	}
	print_missing(s, detail, out);
	print_faults(s, out);
	(void)fprintf(out, "window: %s\n", cn_status_text_window(s).text);
	print_congestion(s, out);
	(void)fprintf(out, "receive buffer: %u frames\n", s->rx_capacity);
	for (unsigned link = 0; link < CN_STATUS_LINKS; link++) {
		const struct cn_status_bypass *b = &s->bypass[link];

		if (b->is_af_xdp) {
			(void)fprintf(out,
				"kernel bypass, link %u: %u queue%s; %u %% of received and %u %% "
				"of sent packets\n",
				link, b->n_queues, b->n_queues == 1 ? "" : "s", b->rx_percent,
				b->tx_percent);
		}
	}
	(void)fprintf(out, "memory: %s\n", cn_status_str(s, s->memory));
	(void)fprintf(out, "clients: %u\n", s->n_clients);
	if (s->hugepage_bytes != 0) {
		(void)fprintf(out, "hugepages of clients: %u of %u MiB\n",
			(unsigned)(s->hugepage_bytes >> 20), (unsigned)(s->hugepage_budget >> 20));
	}
	(void)fprintf(out, "fullest delivery queue (%%): %u\n", s->delivery_fill);
	(void)fprintf(out, "fullest submit queue (%%): %u\n", s->submit_fill);
	for (uint32_t i = 0; i < s->n_engines; i++) {
		(void)fprintf(out, "engine: %s\n", cn_status_text_engine(s, &s->engine[i]).text);
	}
	if (cn_fold_applies(s, detail)) {
		(void)fputs("folded: --all lists every member, link and path\n", out);
	}
}

const char *cn_status_text_state(const struct cn_status *s)
{
	return cn_memb_state_name(s->state);
}

const char *cn_status_text_quorum(const struct cn_status *s)
{
	static const char *const words[CN_STATUS_QUORUM_N] = {
		[CN_STATUS_QUORUM_NO] = "no",
		[CN_STATUS_QUORUM_YES] = "yes",
		[CN_STATUS_QUORUM_UNCOUNTED] = "yes (no quorum provider is configured)",
	};

	return words[s->quorum];
}

const char *cn_status_text_device(const struct cn_status *s)
{
	static const char *const words[CN_DEVICE_N] = {
		[CN_DEVICE_NONE] = "none",
		[CN_DEVICE_UNREGISTERED] = "unregistered",
		[CN_DEVICE_SILENT] = "silent",
		[CN_DEVICE_NO_VOTE] = "not voting",
		[CN_DEVICE_VOTES] = "voting",
	};

	return words[s->device];
}

const char *cn_status_text_name(const struct cn_status *s, uint32_t id)
{
	const struct cn_status_node *n = cn_status_find_node(s, id);

	return n == NULL ? "not in the node list" : cn_status_str(s, n->name);
}

const char *cn_status_text_link(
	const struct cn_status *s, const struct cn_status_node *n, uint32_t link)
{
	static const char *const words[CN_STATUS_LINK_N] = {
		[CN_STATUS_LINK_NONE] = "none",
		[CN_STATUS_LINK_UP] = "up",
		[CN_STATUS_LINK_DOWN] = "down",
		[CN_STATUS_LINK_SILENT] = "silent",
		[CN_STATUS_LINK_NO_PEER] = "not in the ring",
	};
	uint32_t state = n->link[link].state;

	return state == CN_STATUS_LINK_UP && n->id != s->node_id ? "in the ring" : words[state];
}

struct cn_phrase cn_status_text_ring(const struct cn_status *s)
{
	struct cn_phrase p = {0};

	cn_phrase_append(&p, "%x.%" PRIx64, s->ring_rep, s->ring_seq);
	return p;
}

struct cn_phrase cn_status_text_member(const struct cn_status *s, uint32_t id)
{
	struct cn_phrase p = {0};

	cn_phrase_append(
		&p, "%u %s%s", id, cn_status_text_name(s, id), id == s->node_id ? " (local)" : "");
	return p;
}

struct cn_phrase cn_status_text_release(const struct cn_status *s, uint32_t i)
{
	const char *text = cn_status_str(s, s->releases);
	struct cn_phrase p = {0};

	for (; i != 0 && *text != '\0'; text++) {
		i -= *text == ',';
	}
	cn_phrase_append(&p, "%.*s", (int)strcspn(text, ","), text);
	return p;
}

struct cn_phrase cn_status_text_engine(const struct cn_status *s, const struct cn_status_engine *e)
{
	const char *state = cn_status_str(s, e->state);
	struct cn_phrase p = {0};

	cn_phrase_append(&p, "%s (service %u, %s plane)", cn_status_str(s, e->name), e->service,
		e->on_data_plane ? "data" : "control");
	if (!e->is_configured) {
		cn_phrase_append(&p, " is not configured");
	} else if (state[0] != '\0') {
		cn_phrase_append(&p, ": %s", state);
	}
	return p;
}

struct cn_phrase cn_status_text_window(const struct cn_status *s)
{
	static const char *const bounds[CN_STATUS_BOUND_N] = {
		[CN_STATUS_BOUND_CONFIG] = "the configuration",
		[CN_STATUS_BOUND_COROSYNC] =
			"Corosync's default, as not every member supports more",
		[CN_STATUS_BOUND_OFFER] = "this node's maximum",
		[CN_STATUS_BOUND_BUFFER] = "half of the smallest member's receive buffer",
	};
	struct cn_phrase p = {0};

	if (s->window_bound == CN_STATUS_BOUND_PENDING) {
		cn_phrase_append(&p, "being negotiated");
	} else {
		cn_phrase_append(&p, "%u frames per rotation, %u per node; limited by %s",
			s->window_size, s->max_messages, bounds[s->window_bound]);
	}
	return p;
}

struct cn_phrase cn_status_text_ranges(const struct cn_status_ids *ids)
{
	struct cn_phrase p = {0};

	for (uint32_t first = 0, last = 0; first < ids->n; first = ++last) {
		while (last + 1 < ids->n && ids->id[last + 1] == ids->id[last] + 1) {
			last++;
		}
		cn_phrase_append(&p, "%s%u", first == 0 ? "" : ", ", ids->id[first]);
		if (last != first) {
			cn_phrase_append(&p, "-%u", ids->id[last]);
		}
	}
	return p;
}

struct cn_status_ids cn_status_text_missing(const struct cn_status *s)
{
	struct cn_status_ids missing = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		if (!n->is_member) {
			missing.id[missing.n++] = n->id;
		}
	}
	return missing;
}

static void append_ids(
	struct cn_phrase *p, const char *title, const struct cn_status_ids *ids, bool folds)
{
	if (folds && ids->n != 0) {
		cn_phrase_append(p, "%s %s", title, cn_status_text_ranges(ids).text);
		return;
	}
	for (uint32_t i = 0; i < ids->n; i++) {
		cn_phrase_append(p, "%s %u", i == 0 ? title : "", ids->id[i]);
	}
}

struct cn_phrase cn_status_text_change(const struct cn_status *s, enum cn_detail detail)
{
	bool folds = cn_fold_applies(s, detail);
	const struct cn_status_change *c = &s->change;
	struct cn_phrase p = {0};

	cn_phrase_append(&p, "%" PRIu64 " s ago: %s", cn_status_seconds_since(s, c->at_ns),
		cn_memb_cause_name(c->cause));
	if (c->node != 0) {
		cn_phrase_append(&p, ", node %u", c->node);
	}
	append_ids(&p, "; joined:", &c->joined, folds);
	append_ids(&p, "; left:", &c->left, folds);
	append_ids(&p, "; failed:", &s->failed, folds);
	return p;
}

static void append_some_ids(struct cn_phrase *p, const struct cn_status_ids *ids)
{
	for (uint32_t i = 0; i < CN_MIN(ids->n, NODES_NAMED); i++) {
		cn_phrase_append(p, "%s %u", i == 0 ? "" : ",", ids->id[i]);
	}
	if (ids->n > NODES_NAMED) {
		cn_phrase_append(p, " and %u more", ids->n - NODES_NAMED);
	}
}

struct cn_phrase cn_status_text_nodes(const struct cn_status_ids *ids)
{
	struct cn_phrase p = {0};

	cn_phrase_append(&p, "%s", ids->n == 1 ? "node" : "nodes");
	append_some_ids(&p, ids);
	return p;
}

struct cn_phrase cn_status_text_sync(const struct cn_status *s)
{
	const struct cn_status_ids *ids = &s->sync_waits_for;
	struct cn_phrase p = {0};

	cn_phrase_append(&p, "%s waits for node", cn_status_str(s, s->sync_service));
	append_some_ids(&p, ids);
	return p;
}
