/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds /status.json and /timeline.json; see documents.h.
 */
#include "apps/coronet/serve/documents.h"

#include "apps/coronet/diagnose/diagnose.h"
#include "apps/coronet/status/status_json.h"
#include "controlplane/membership/membership.h"

static json_t *some_ids_json(const struct cn_status_some_ids *ids)
{
	return cn_json_ids(ids->id, CN_MIN(ids->n, CN_STATUS_HISTORY_IDS));
}

static uint32_t n_unnamed(const struct cn_status_some_ids *ids)
{
	return ids->n - CN_MIN(ids->n, CN_STATUS_HISTORY_IDS);
}

static json_t *change_json(const struct cn_status_past_change *c, cn_ns epoch_ns)
{
	json_t *change = json_object();

	cn_json_set_number(change, "time_ms", (epoch_ns + c->at_ns) / CN_MS(1));
	cn_json_set_number(change, "formation_us", c->formation_ns / CN_US(1));
	cn_json_set_number(change, "ring_rep", c->ring_rep);
	cn_json_set_number(change, "ring_seq", c->ring_seq);
	cn_json_set_number(change, "members", c->n_members);
	cn_json_set_number(change, "cause", c->cause);
	cn_json_set_string(change, "cause_text", cn_memb_cause_name(c->cause));
	json_object_set_new(change, "node", cn_json_nonzero(c->node));
	json_object_set_new(change, "joined", some_ids_json(&c->joined));
	json_object_set_new(change, "left", some_ids_json(&c->left));
	json_object_set_new(change, "failed", some_ids_json(&c->failed));
	cn_json_set_number(change, "omitted", n_unnamed(&c->joined) + n_unnamed(&c->left));
	return change;
}

/** Newest first. */
static json_t *changes_json(const struct cn_status_history *h, cn_ns epoch_ns)
{
	json_t *array = json_array();

	for (uint64_t age = 1; age <= CN_MIN(h->n_changes, CN_STATUS_HISTORY_CAP); age++) {
		json_array_append_new(
			array, change_json(&h->change[(h->n_changes - age) % CN_STATUS_HISTORY_CAP],
				       epoch_ns));
	}
	return array;
}

static json_t *senders_json(const struct cn_status *s, const struct cn_timeline *t)
{
	json_t *array = json_array();

	for (const uint32_t *id = s->members.id; id < s->members.id + s->members.n; id++) {
		struct cn_render_flow flow = cn_timeline_flow(t, *id);

		json_array_append_new(array,
			json_pack("{s:I, s:f, s:f}", "node", (json_int_t)*id, "messages_per_second",
				flow.messages, "bytes_per_second", flow.bytes));
	}
	return array;
}

static json_t *unsound_json(const struct cn_status *s)
{
	json_t *array = json_array();

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		if (!cn_fold_node_is_sound(s, n)) {
			json_array_append_new(array, json_integer(n->id));
		}
	}
	return array;
}

json_t *cn_documents_status(const struct cn_reader *r, const struct cn_timeline *t,
	enum cn_detail detail, cn_ns epoch_ns)
{
	json_t *doc;

	if (!r->up) {
		return json_pack("{s:b, s:o}", "up", false, "error", cn_json_string(r->error));
	}
	doc = cn_status_json(&r->status, detail);
	json_object_set_new(doc, "up", json_true());
	json_object_set_new(
		doc, "token_holder", cn_json_nonzero((uint32_t)t->latest.totals.holder));
	json_object_set_new(doc, "diagnose", cn_diagnose_json(&r->status, detail));
	json_object_set_new(doc, "changes", changes_json(&r->status.history, epoch_ns));
	json_object_set_new(doc, "senders", senders_json(&r->status, t));
	json_object_set_new(doc, "unsound", unsound_json(&r->status));
	return doc;
}

static json_t *measured_or_null(double value)
{
	return value > 0 ? json_real(value) : json_null();
}

static json_t *point_json(const struct cn_timeline_point *p, cn_ns epoch_ns)
{
	const struct cn_render_rates *r = &p->rates;

	return json_pack("{s:I, s:f, s:f, s:f, s:f, s:f, s:f, s:o, s:o, s:o}", "time_ms",
		(json_int_t)((epoch_ns + p->at_ns) / CN_MS(1)), "delivered", r->messages, "sent",
		r->sent, "rx_bytes", r->rx_bytes, "tx_bytes", r->tx_bytes, "retransmits",
		r->retransmits, "rotations", r->rotations, "latency_mean_us",
		measured_or_null(p->latency_mean_us), "latency_p99_us",
		measured_or_null(p->latency_p99_us), "latency_max_us",
		measured_or_null(p->latency_max_us));
}

json_t *cn_documents_timeline(const struct cn_timeline *t, cn_ns epoch_ns, cn_ns now)
{
	json_t *points = json_array();

	for (uint64_t i = t->n_points - CN_MIN(t->n_points, CN_TIMELINE_CAP); i < t->n_points;
		i++) {
		json_array_append_new(points, point_json(&t->point[i % CN_TIMELINE_CAP], epoch_ns));
	}
	return json_pack("{s:I, s:o}", "time_ms", (json_int_t)((epoch_ns + now) / CN_MS(1)),
		"points", points);
}
