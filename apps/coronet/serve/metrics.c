/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The series of /metrics that describe the node as a whole, followed by those per peer and link,
 * and by those of `coronet stats --prometheus` with their help texts.
 */
#include "apps/coronet/serve/metrics.h"

#include "apps/coronet/diagnose/diagnose.h"
#include "apps/coronet/serve/embedded.h"
#include "apps/coronet/serve/exposition.h"
#include "apps/coronet/serve/metrics_activity.h"
#include "apps/coronet/serve/metrics_peers.h"
#include "apps/coronet/serve/metrics_replicas.h"
#include "apps/coronet/stats/counters.h"
#include "apps/coronet/stats/stages_output.h"
#include "apps/coronet/stats/xstats_output.h"
#include "apps/coronet/status/status_metrics.h"
#include "apps/coronet/status/status_text.h"
#include "controlplane/membership/membership.h"

#include <fnmatch.h>

static void print_identity(const struct cn_status *s, FILE *out)
{
	char id[sizeof "4294967295"];

	(void)snprintf(id, sizeof id, "%u", s->node_id);
	cn_exposition_family(
		out, "info", "The local node and the version of its daemon; always 1.");
	cn_exposition_sample(out, "info",
		(const struct cn_label[]){{"node_id", id},
			{"node_name", cn_status_text_name(s, s->node_id)},
			{"version", cn_status_str(s, s->daemon_version)}, {0}},
		1);
	cn_exposition_family(out, "cluster_info", "The name of the cluster; always 1.");
	cn_exposition_sample(out, "cluster_info",
		(const struct cn_label[]){{"cluster_name", cn_status_str(s, s->cluster_name)}, {0}},
		1);
}

static void print_membership(const struct cn_status *s, FILE *out)
{
	cn_exposition_single(out, "operational", "1 if a ring is formed and delivers messages.",
		s->state == CN_STATE_OPERATIONAL);
	cn_exposition_single(out, "members", "Nodes in the ring.", s->members.n);
	cn_exposition_single(out, "configured_nodes", "Nodes in the node list.", s->n_nodes);
	cn_exposition_single(out, "membership_changes_total", "Rings that this node has installed.",
		(double)s->history.n_changes);
}

static void print_quorum(const struct cn_status *s, FILE *out)
{
	cn_exposition_single(out, "quorate",
		"1 if this node has quorum, or no quorum provider is configured.",
		s->quorum != CN_STATUS_QUORUM_NO);
	if (s->expected_votes == 0) {
		return;
	}
	cn_exposition_single(out, "votes", "Votes of the members and the quorum device.", s->votes);
	cn_exposition_single(
		out, "expected_votes", "Votes of a complete cluster.", s->expected_votes);
	cn_exposition_single(out, "quorum_votes", "Votes that quorum needs.", s->quorum_votes);
	cn_exposition_single(out, "quorum_at_risk",
		"1 if votes are missing, and one more failure can cost quorum.",
		s->quorum_at_risk != 0);
}

static void print_latencies(const struct cn_reader *r, FILE *out)
{
	cn_exposition_histogram(out, "delivery_latency_seconds",
		"Time from when a message of this node is next to be sent until this node delivers "
		"it; sampled.",
		&r->counters->latency.delivery);
	cn_stages_output_metrics(&r->counters->latency, "", out);
	cn_exposition_histogram(out, "token_interval_seconds",
		"Time between two visits of the token, or two rounds of a parked token.",
		&r->counters->latency.token);
	cn_exposition_histogram(out, "ring_formation_seconds",
		"Time from giving up a ring until the next one is installed.",
		&r->status.history.formation);
}

/** Adds 1 to a key of an object. */
static void tally(json_t *counts, const char *key)
{
	json_object_set_new_nocheck(
		counts, key, json_integer(json_integer_value(json_object_get(counts, key)) + 1));
}

/** Writes a sample for each key, and frees the object. */
static void print_tallies(FILE *out, const char *name, const char *label, json_t *counts)
{
	for (void *it = json_object_iter(counts); it != NULL;
		it = json_object_iter_next(counts, it)) {
		cn_exposition_sample(out, name,
			(const struct cn_label[]){{label, json_object_iter_key(it)}, {0}},
			json_number_value(json_object_iter_value(it)));
	}
	json_decref(counts);
}

static void print_findings(const struct cn_status *s, FILE *out)
{
	json_t *diagnosis = cn_diagnose_json(s, CN_DETAIL_ALL);
	json_t *findings = json_object_get(diagnosis, "findings");
	json_t *counts = json_object();

	for (size_t i = 0; i < json_array_size(findings); i++) {
		tally(counts,
			json_string_value(json_object_get(json_array_get(findings, i), "kind")));
	}
	cn_exposition_single(out, "healthy", "1 if coronet diagnose finds nothing.",
		json_array_size(findings) == 0);
	cn_exposition_family(out, "findings", "Findings of coronet diagnose, by kind.");
	print_tallies(out, "findings", "kind", counts);
	json_decref(diagnosis);
}

static void print_slow_readers(const struct cn_status *s, FILE *out)
{
	json_t *counts = json_object();

	for (uint32_t i = 0; i < s->n_slow_readers; i++) {
		tally(counts, cn_status_str(s, s->slow_reader[i].group));
	}
	cn_exposition_family(
		out, "slow_readers", "Processes on any node that slow the senders of their group.");
	print_tallies(out, "slow_readers", "group", counts);
}

static void print_counter(void *out, const char *name, enum cn_render_kind kind, uint64_t value)
{
	const struct cn_embedded_help *h = cn_embedded_help;

	while (h->pattern != NULL && fnmatch(h->pattern, name, 0) != 0) {
		h++;
	}
	cn_exposition_stat(
		out, name, h->pattern != NULL ? h->text : name, kind == CN_RENDER_COUNTER, value);
}

static void print_gauge(void *out, const char *name, uint64_t value)
{
	print_counter(out, name, CN_RENDER_GAUGE, value);
}

void cn_metrics_print(const struct cn_reader *r, enum cn_detail detail, cn_ns now, FILE *out)
{
	cn_exposition_single(
		out, "up", "1 if the daemon answers and its status is current.", r->up);
	if (!r->up) {
		return;
	}
	print_identity(&r->status, out);
	print_membership(&r->status, out);
	print_quorum(&r->status, out);
	print_findings(&r->status, out);
	print_slow_readers(&r->status, out);
	print_latencies(r, out);
	cn_metrics_peers_print(r, detail, out);
	cn_metrics_replicas_print(&r->status, out);
	cn_metrics_activity_print(&r->status, detail, out);
	cn_xstats_output_metrics(&r->pages, out);
	cn_counters_each(&r->pages, print_counter, out);
	cn_status_metrics(&r->status, now, print_gauge, out);
}
