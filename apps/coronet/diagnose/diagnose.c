/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of `coronet diagnose`. A rule is a function that tests typed fields of the status and
 * calls cn_findings_add(); strings of the status only ever go into a finding's sentence. To add a
 * rule, write the function and enter it in `rules`.
 */
#include "apps/coronet/diagnose/diagnose.h"

#include "apps/coronet/diagnose/diagnose_file.h"
#include "apps/coronet/diagnose/diagnose_links.h"
#include "apps/coronet/diagnose/diagnose_paths.h"
#include "apps/coronet/diagnose/diagnose_peers.h"
#include "apps/coronet/diagnose/diagnose_replicas.h"
#include "apps/coronet/diagnose/diagnose_votes.h"
#include "apps/coronet/diagnose/diagnose_watchers.h"
#include "apps/coronet/status/gcm_output.h"
#include "controlplane/config/sbd.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/matrix_query.h"
#include "rings/base/ids.h"

#include <inttypes.h>

/** A direction counts as broken once it was seen so often: one loss may have any cause. */
#define ONE_WAY_TIMES 2u
/** It no longer counts once the last observation is older than this [s]. */
#define ONE_WAY_AGE_S 120u
/** A backlog of clients that a short burst does not explain [bytes]. */
#define BACKLOG_BYTES (1024u * 1024u)

static void check_state(const struct cn_status *s, struct cn_findings *f)
{
	if (s->state != CN_STATE_OPERATIONAL) {
		cn_findings_add(f, "forming",
			"The ring is re-forming (%s): message delivery is suspended.",
			cn_status_text_state(s));
	}
}

static void check_hazard(const struct cn_status *s, struct cn_findings *f)
{
	if (*cn_status_str(s, s->hazard) != '\0') {
		cn_findings_add(
			f, "config", "In the configuration, %s.", cn_status_str(s, s->hazard));
	}
	if (s->is_patience_short && s->is_sbd_watchdog_only) {
		cn_findings_add(f, "config", "On this node, " CN_SBD_HAZARD ".");
	}
}

static void check_keys(const struct cn_status *s, struct cn_findings *f)
{
	struct cn_findings_series lagging = {0};
	struct cn_status_ids wrong = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		if (cn_status_has_wrong_key(s, n->id)) {
			wrong.id[wrong.n++] = n->id;
		} else if (s->knet[n - s->node][0].key == CN_STATUS_KEY_LAGGING &&
			   cn_findings_admit(f, &lagging, n->id)) {
			cn_findings_add(f, "key",
				"A key change waits for node %u, so the old settings are still in "
				"use. Give all nodes the same key, crypto_cipher and crypto_hash, "
				"and "
				"reload again.",
				n->id);
		}
	}
	cn_findings_fold(f, &lagging, "key", "held up the key change");
	if (wrong.n != 0) {
		cn_findings_add(f, "key",
			"Packets from %s cannot be authenticated: the key, transport, "
			"crypto_cipher or "
			"crypto_hash differs. Copy the key file and these settings from a member "
			"of "
			"the ring to the node outside it, and restart that node.",
			cn_status_text_nodes(&wrong).text);
	}
}

static void check_gcm(const struct cn_status *s, struct cn_findings *f)
{
	static const char *const reasons[CN_STATUS_GCM_N] = {
		[CN_STATUS_GCM_DECLINED] =
			"the setting is off there. That traffic has crypto_cipher and "
			"crypto_hash, which is slower. Set it there",
		[CN_STATUS_GCM_COROSYNC] =
			"Corosync lacks it. That traffic has crypto_cipher and crypto_hash, which "
			"is slower. Run Coronet there, or turn the setting off",
		[CN_STATUS_GCM_NO_CIPHER] =
			"crypto_cipher is none, so traffic is not encrypted. Set crypto_cipher and "
			"crypto_hash on all nodes, with knet or rdma"};
	struct cn_status_ids nodes;

	for (uint32_t state = 0; state < CN_STATUS_GCM_N; state++) {
		cn_gcm_output_nodes(s, state, &nodes);
		if (nodes.n != 0 && reasons[state] != NULL) {
			cn_findings_add(f, "gcm", "crypto_gcm is not in effect with %s: %s.",
				cn_status_text_nodes(&nodes).text, reasons[state]);
		}
	}
}

/** One series for each state, so that a crash is not folded away among many silent hosts. */
static void check_missing(const struct cn_status *s, struct cn_findings *f)
{
	static const char *const predicates[CN_STATUS_PEER_N] = {
		[CN_STATUS_PEER_UNKNOWN] = "went unheard since this daemon started",
		[CN_STATUS_PEER_HEARD] = "stayed outside the ring while running",
		[CN_STATUS_PEER_SILENT] = "fell silent",
		[CN_STATUS_PEER_STOPPED] = "stopped",
		[CN_STATUS_PEER_DIED] = "crashed",
		[CN_STATUS_PEER_CLASSIC] = "stayed outside the ring",
	};
	struct cn_findings_series series[CN_STATUS_PEER_N] = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		uint32_t idx = cn_status_peer_index(s, n->id);
		uint32_t state = idx != s->n_peers ? s->peer[idx].state : CN_STATUS_PEER_CLASSIC;

		if (!n->is_member && cn_findings_admit(f, &series[state], n->id)) {
			cn_findings_add(f, "missing",
				"Node %u %s is configured but not in the ring.%s", n->id,
				cn_status_str(s, n->name),
				cn_diagnose_peers_absence(s, n->id).text);
		}
	}
	for (uint32_t state = 0; state < CN_STATUS_PEER_N; state++) {
		cn_findings_fold(f, &series[state], "missing", predicates[state]);
	}
}

static void check_silent(const struct cn_status *s, struct cn_findings *f)
{
	struct cn_status_ids unexplained = {0};

	for (uint32_t i = 0; i < s->silent.n; i++) {
		if (!cn_ids_has(s->crashed.id, s->crashed.n, s->silent.id[i])) {
			unexplained.id[unexplained.n++] = s->silent.id[i];
		}
	}
	if (s->crashed.n != 0) {
		cn_findings_add(f, "silent",
			"The daemon crashed or was killed on %s. Messages wait until it is back or "
			"the patience ends: read its log, and start it unless it runs again.",
			cn_status_text_nodes(&s->crashed).text);
	}
	if (unexplained.n != 0 && s->interface_up) {
		cn_findings_add(f, "silent",
			"No heartbeat comes from %s: the host is down, frozen or unreachable. "
			"Messages wait until it is back or the patience ends.",
			cn_status_text_nodes(&unexplained).text);
	}
}

/** Those of the matrix are left to cn_diagnose_paths(). */
static bool is_inferred(const struct cn_status *s, const struct cn_status_one_way *w)
{
	uint32_t receiver = cn_status_peer_index(s, w->receiver);
	uint32_t sender = cn_status_peer_index(s, w->sender);

	return receiver == s->n_peers || sender == s->n_peers ||
	       !cn_status_is_broken(s, receiver, sender);
}

static void check_one_way(const struct cn_status *s, struct cn_findings *f)
{
	for (const struct cn_status_one_way *w = s->one_way; w < s->one_way + s->n_one_way; w++) {
		uint64_t age_s = cn_status_seconds_since(s, w->last_ns);

		if (w->times >= ONE_WAY_TIMES && age_s <= ONE_WAY_AGE_S && is_inferred(s, w)) {
			cn_findings_add(f, "link",
				"Node %u does not hear node %u, although node %u is running (seen "
				"%" PRIu64 " times, last %" PRIu64
				" s ago): check the network from %u to %u.",
				w->receiver, w->sender, w->sender, w->times, age_s, w->sender,
				w->receiver);
		}
	}
}

static void check_stalls(const struct cn_status *s, struct cn_findings *f)
{
	struct cn_findings_series series = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		uint32_t percent = cn_status_stalled_percent(s, n->id);

		if (percent != 0 && cn_findings_admit(f, &series, n->id)) {
			cn_findings_add(f, "stalled",
				"Node %u %s: its daemon has not run for %u %% of the last seconds. "
				"Check "
				"its host for load, CPU limits, swapping and a busy hypervisor.",
				n->id, n->is_member ? "holds up the ring" : "stalls", percent);
		}
	}
	cn_findings_fold(f, &series, "stalled", "stalled");
}

/** The token shows only where a delay is noticed. A measured cause overrules such a suspicion. */
static bool knows_cause_of_delay(const struct cn_status *s)
{
	bool known = cn_diagnose_links_any_lossy(s);

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		known |= cn_status_stalled_percent(s, n->id) != 0;
	}
	for (uint32_t i = 0; i < s->n_peers * s->n_peers; i++) {
		known |= s->path[i].fault == CN_STATUS_FAULT_LOSS ||
			 s->path[i].fault == CN_STATUS_FAULT_SLOW;
	}
	return known;
}

static void check_sync(const struct cn_status *s, struct cn_findings *f)
{
	if (s->sync_waits_for.n != 0) {
		cn_findings_add(f, "synchronisation",
			"The synchronisation of %s. Check the log and the load there.",
			cn_status_text_sync(s).text);
	}
}

static void check_recent(const struct cn_status *s, struct cn_findings *f)
{
	static const char *const subjects[CN_STATUS_ERROR_N] = {
		[CN_STATUS_ERROR_DROPPED] = "Packets are dropped",
		[CN_STATUS_ERROR_LATE] = "The token is late",
		[CN_STATUS_ERROR_PAUSED] = "This node stalled",
		[CN_STATUS_ERROR_BROKEN] = "The ring failed",
		[CN_STATUS_ERROR_CLIENTS] = "Clients are too slow",
		[CN_STATUS_ERROR_MISSED] = "Messages were missed",
	};

	for (const struct cn_status_recent *r = s->recent; r < s->recent + s->n_recent; r++) {
		if (r->sender == CN_STATUS_SENDER_OTHER_KEY && cn_diagnose_peers_any_wrong_key(s)) {
			continue; /* check_keys() has named the nodes */
		}
		cn_findings_add(f, cn_status_error_name(r->kind),
			"%s: within the last two minutes %" PRIu64 " %s.", subjects[r->kind],
			r->count, cn_status_str(s, r->description));
		if (r->kind == CN_STATUS_ERROR_LATE && s->late_behind != 0 &&
			!knows_cause_of_delay(s)) {
			cn_findings_add(f, "late",
				"Node %u was the last to send before the latest late token, which "
				"was "
				"lost or held up there or further on in the ring. Check the "
				"network and the load.",
				s->late_behind);
		}
	}
}

static void check_slow_node(const struct cn_status *s, struct cn_findings *f)
{
	if (s->slow_node != 0 && !knows_cause_of_delay(s)) {
		cn_findings_add(f, "slow",
			"Node %u is slow, or loses packets: it lacks messages in more than a "
			"quarter of the token rotations, which delays the others. Check its load "
			"and its network.",
			s->slow_node);
	}
}

static void check_slow_readers(const struct cn_status *s, struct cn_findings *f)
{
	for (uint32_t i = 0; i < s->n_slow_readers; i++) {
		const struct cn_status_slow_reader *r = &s->slow_reader[i];

		cn_findings_add(f, "clients",
			"Process %u on node %u reads group \"%s\" too slowly: the group's senders "
			"are throttled. Make it dispatch faster, or stop it.",
			r->pid, r->node, cn_status_str(s, r->group));
	}
	if (s->n_slow_readers_omitted != 0) {
		cn_findings_add(f, "clients", "%u more processes read their groups too slowly.",
			s->n_slow_readers_omitted);
	}
}

static void check_backlog(const struct cn_status *s, struct cn_findings *f)
{
	if (s->client_backlog >= BACKLOG_BYTES) {
		cn_findings_add(f, "clients",
			"Clients are too slow: %" PRIu64 " bytes are queued for them.",
			s->client_backlog);
	}
}

static void check_write_errors(const struct cn_status *s, struct cn_findings *f)
{
	for (uint32_t i = 0; i < s->n_write_errors; i++) {
		const struct cn_status_write_error *w = &s->write_error[i];

		cn_findings_add(f, "disk", "Cannot write %s: %s. %s %s", cn_status_str(s, w->path),
			cn_status_str(s, w->cause), cn_status_str(s, w->effect),
			cn_status_str(s, w->remedy));
	}
}

/** In the order of their findings. */
static void (*const rules[])(const struct cn_status *s, struct cn_findings *f) = {
	check_state,
	check_silent,
	cn_diagnose_votes,
	cn_diagnose_links,
	check_keys,
	check_missing,
	cn_diagnose_peers_excluded,
	cn_diagnose_peers_settings,
	check_hazard,
	cn_diagnose_file,
	cn_diagnose_paths,
	check_one_way,
	cn_diagnose_watchers,
	cn_diagnose_peers_unsteady,
	check_stalls,
	check_sync,
	check_recent,
	check_slow_node,
	cn_diagnose_replicas,
	check_slow_readers,
	check_backlog,
	check_write_errors,
	check_gcm,
};

static uint32_t apply_rules(const struct cn_status *s, struct cn_findings f)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(rules); i++) {
		rules[i](s, &f);
	}
	return f.n;
}

/** The sentence that follows the findings; empty if the ring has never changed. */
static void describe_change(
	const struct cn_status *s, enum cn_detail detail, char ret[CN_FINDINGS_SENTENCE_CAP])
{
	ret[0] = '\0';
	if (s->change.at_ns != 0) {
		(void)snprintf(ret, CN_FINDINGS_SENTENCE_CAP, "The ring last changed %s.",
			cn_status_text_change(s, detail).text);
	}
}

bool cn_diagnose_is_current(const struct cn_status *s, cn_ns now, char *errbuf, size_t errlen)
{
	cn_ns age = now - CN_MIN(s->written_ns, now);

	if (age > CN_DIAGNOSE_STALE) {
		(void)snprintf(errbuf, errlen,
			"The daemon has not written its status for %" PRIu64
			" s: its control thread is stuck. Check its log, and restart it.",
			age / CN_SEC(1));
	}
	return age <= CN_DIAGNOSE_STALE;
}

uint32_t cn_diagnose_print(const struct cn_status *s, enum cn_detail detail, FILE *out)
{
	uint32_t n = apply_rules(
		s, (struct cn_findings){.out = out, .folds = cn_fold_applies(s, detail)});
	char change[CN_FINDINGS_SENTENCE_CAP];

	if (n == 0) {
		(void)fputs("Nothing is wrong as far as this node can tell.\n", out);
	}
	describe_change(s, detail, change);
	if (change[0] != '\0') {
		(void)fprintf(out, "%s\n", change);
	}
	return n;
}

json_t *cn_diagnose_json(const struct cn_status *s, enum cn_detail detail)
{
	json_t *array = json_array();
	uint32_t n = apply_rules(
		s, (struct cn_findings){.array = array, .folds = cn_fold_applies(s, detail)});
	char change[CN_FINDINGS_SENTENCE_CAP];

	describe_change(s, detail, change);
	return json_pack("{s:b, s:o, s:o}", "healthy", n == 0, "change", cn_json_string(change),
		"findings", array);
}

uint32_t cn_diagnose_print_json(const struct cn_status *s, FILE *out)
{
	json_t *document = cn_diagnose_json(s, CN_DETAIL_ALL);
	size_t n = json_array_size(json_object_get(document, "findings"));

	cn_json_print(document, out);
	return (uint32_t)n;
}
