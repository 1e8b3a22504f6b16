/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicas as text and as JSON; see replica_output.h. */
#include "apps/coronet/groups/replica_output.h"

#include "apps/coronet/groups/activity.h"
#include "apps/coronet/groups/logic_output.h"
#include "ipc-shm/replication/disk_log/fs_caveat.h"
#include "rings/base/ids.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** Most replicas of one group whose causes are spelled out. */
#define CAUSES_MAX 5u

/* Text. */

struct size_text {
	char text[sizeof "999.9 kB"];
};

static struct size_text size_text(uint64_t bytes)
{
	const char *unit = "kMGTPE";
	double value = (double)bytes / 1000;
	struct size_text t;

	for (; value >= 999.95; unit++) {
		value /= 1000;
	}
	(void)snprintf(t.text, sizeof t.text, "%.1f %cB", value, *unit);
	return t;
}

static void print_heading(const struct cn_status *s, const struct cn_replica_group *g, FILE *out)
{
	const struct cn_status_replica *voter = g->begin;

	(void)fprintf(
		out, "\nReplicas of %s (%s): ", g->name, g->durable ? "durable" : "in memory");
	if (g->replicas == 0) {
		(void)fputs("their number is not known", out);
	} else {
		(void)fprintf(
			out, "%u of %u copies, %u needed", g->n_copies, g->replicas, g->majority);
	}
	while (voter < g->end && !(voter->durable != 0 && cn_replica_query_is_copy(s, voter))) {
		voter++;
	}
	for (uint32_t i = 0; voter < g->end && i < voter->replicas; i++) {
		(void)fprintf(out, "%s %u", i == 0 ? "; voters" : "",
			s->replicas.voter[voter->voters_at + i]);
	}
	if (cn_replica_query_version(s, g) != 0) {
		(void)fprintf(out, "; version %u", cn_replica_query_version(s, g));
	}
	if (g->mode == CN_MODE_DIRECT) {
		(void)fprintf(out, "; direct, sequencer %u", g->sequencer);
	} else if (g->mode == CN_MODE_ORDERED) {
		(void)fputs("; ordered by the ring", out);
	}
	(void)fprintf(out, "%s%s%s\n", g->is_split ? "; TWO HISTORIES" : "",
		g->refuses_writes ? "; REFUSES WRITES" : "",
		g->rollbacks != 0 ? "; HAS ROLLED BACK" : "");
	(void)fprintf(out, "  %5s %8s  %-12s %12s %9s", "NODE", "PID", "STATE", "INDEX", "LAG");
	(void)fputs(g->durable ? "    ID      DISK      FREE\n" : "\n", out);
}

static void print_service(const struct cn_service_report *service, FILE *out)
{
	if (service->state == CN_SERVICE_WAITING) {
		(void)fprintf(out,
			"\n%18sSessions have not begun: all voters must run, and all replicas "
			"set `listen` or `service`.",
			"");
	} else if (service->state != CN_SERVICE_OFF) {
		(void)fprintf(out,
			"\n%18ssessions %u, timers %u, unread %s; clients %u, followers %u, "
			"refused %" PRIu64,
			"", service->sessions, service->timers,
			size_text(service->unread_bytes).text, service->clients, service->followers,
			service->refused);
	}
}

/** Copies the replica's last refusals, the oldest first. @return their number */
static size_t refusals_of(const struct cn_status *s, const struct cn_status_replica *r,
	struct cn_refusal ret[CN_REFUSAL_LINES])
{
	struct cn_report_sections sections;
	size_t n;

	cn_replica_query_sections(s, r, &sections);
	n = (size_t)CN_MIN(sections.refusals.n_lines, CN_REFUSAL_LINES);
	for (size_t i = 0; i < n; i++) {
		ret[i] = sections.refusals
				 .lines[(sections.refusals.n_lines - n + i) % CN_REFUSAL_LINES];
	}
	return n;
}

static void print_refusals(const struct cn_status *s, const struct cn_status_replica *r, FILE *out)
{
	struct cn_refusal lines[CN_REFUSAL_LINES];
	const size_t n = refusals_of(s, r, lines);

	for (size_t i = 0; i < n; i++) {
		char when[32] = "";
		struct tm tm;

		if (gmtime_r(&(time_t){(time_t)lines[i].time_s}, &tm) != NULL) {
			(void)strftime(when, sizeof when, "%FT%TZ", &tm);
		}
		(void)fprintf(out, "\n%18s%s refused %u from %s", "", when, lines[i].count,
			lines[i].text);
	}
}

static void print_replica(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r, FILE *out)
{
	enum cn_replica_condition condition = cn_replica_query_condition(s, r);
	const char *why = cn_replica_query_why(s, r);
	const char *caveat = cn_fs_caveat_text(cn_replica_query_health(s, r)->caveat);

	(void)fprintf(out, "  %5u %8u  ", r->node, r->pid);
	if (condition == CN_REPLICA_UNREPORTED) {
		(void)fputs(cn_replica_query_name(condition), out);
	} else {
		(void)fprintf(out, "%-12s %12" PRIu64 " %9" PRIu64,
			cn_replica_query_name(condition), r->index, cn_replica_query_lag(s, g, r));
	}
	if (r->durable != 0) {
		(void)fprintf(out, " %5u %9s %9s", r->id, size_text(r->disk_bytes).text,
			size_text(r->disk_free).text);
	}
	if (why[0] != '\0') {
		(void)fprintf(out, "\n%18s%s", "", why);
	}
	/* Only a current state tells whether sessions have begun. */
	if (condition == CN_REPLICA_IS_READY) {
		print_service(&cn_replica_query_health(s, r)->service, out);
		cn_logic_output_print(s, r, out);
	}
	print_refusals(s, r, out);
	if (caveat[0] != '\0') {
		(void)fprintf(out, "\n%18sThe directory is on %s.", "", caveat);
	}
	if (condition == CN_REPLICA_IS_LOADING && r->loaded != 0) {
		(void)fprintf(
			out, "\n%18s%s of a snapshot are loaded.", "", size_text(r->loaded).text);
	}
	(void)fputc('\n', out);
}

void cn_replica_output_print(const struct cn_status *s, FILE *out)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		print_heading(s, &g, out);
		for (const struct cn_status_replica *r = g.begin; r < g.end; r++) {
			print_replica(s, &g, r, out);
		}
		cn_activity_print(s, &g, out);
	}
	for (uint32_t i = 0; i < s->absent.n; i++) {
		const struct cn_replica_group g = cn_replica_query_absent(s, i);

		(void)fprintf(out, "\nReplicas of %s (durable): ABSENT, none runs; voters %s\n",
			g.name, g.absent_voters);
	}
	if (s->replicas.n_omitted != 0) {
		(void)fprintf(out, "\n%u more replicas are not shown: the limit is %u.\n",
			s->replicas.n_omitted, CN_STATUS_REPLICAS_CAP);
	}
}

static bool runs(const struct cn_replica_group *g, uint32_t id)
{
	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		if (r->id == id) {
			return true;
		}
	}
	return false;
}

/** Goes by ids where there are some: a replica that does not vote must not hide a dead voter. */
static void append_absent(const struct cn_replica_group *g, struct cn_phrase *p)
{
	const bool has_ids = g->voters != NULL && g->voters[0] != 0;
	uint32_t n = has_ids ? 0 : g->replicas - CN_MIN(g->replicas, (uint32_t)(g->end - g->begin));
	struct cn_phrase ids = {0};

	for (uint32_t i = 0; has_ids && i < g->replicas; i++) {
		if (!runs(g, g->voters[i])) {
			cn_phrase_append(
				&ids, "%s %u", n++ == 0 ? ": start voter" : ",", g->voters[i]);
		}
	}
	if (n != 0) {
		cn_phrase_append(p,
			" %u of its replicas %s not running on any node of this ring%s.", n,
			n == 1 ? "is" : "are", ids.text);
	}
}

struct cn_phrase cn_replica_output_causes(
	const struct cn_status *s, const struct cn_replica_group *g)
{
	struct cn_phrase p = {0};
	uint32_t n = 0;

	append_absent(g, &p);
	for (const struct cn_status_replica *r = g->begin; r < g->end && n < CAUSES_MAX; r++) {
		enum cn_replica_condition condition = cn_replica_query_condition(s, r);
		const char *why = cn_replica_query_why(s, r);
		const bool is_pending = cn_replica_query_logic(s, r).verdict == CN_REPLIES_PENDING;

		why = why[0] == '\0' && is_pending ? "Its replies are being compared." : why;
		if ((condition != CN_REPLICA_IS_READY || r->is_copy == 0 || is_pending ||
			    cn_replica_query_warning(s, r) == CN_WARNING_DIFFERS) &&
			!cn_replica_query_is_non_voter(g, r)) {
			cn_phrase_append(&p, " Process %u on node %u (%s)%s%s", r->pid, r->node,
				cn_replica_query_name(condition), why[0] != '\0' ? ": " : ".", why);
			n++;
		}
	}
	return p;
}

/* JSON. */

static json_t *service_json(const struct cn_service_report *service)
{
	json_t *entry = json_object();

	json_object_set_new(entry, "begun", json_boolean(service->state == CN_SERVICE_BEGUN));
	cn_json_set_number(entry, "sessions", service->sessions);
	cn_json_set_number(entry, "timers", service->timers);
	cn_json_set_number(entry, "unread_bytes", service->unread_bytes);
	cn_json_set_number(entry, "clients", service->clients);
	cn_json_set_number(entry, "followers", service->followers);
	cn_json_set_number(entry, "refused", service->refused);
	return entry;
}

static json_t *refusals_json(const struct cn_status *s, const struct cn_status_replica *r)
{
	struct cn_refusal lines[CN_REFUSAL_LINES];
	const size_t n = refusals_of(s, r, lines);
	json_t *all = json_array();

	for (size_t i = 0; i < n; i++) {
		json_t *entry = json_object();

		cn_json_set_number(entry, "time_s", lines[i].time_s);
		cn_json_set_number(entry, "count", lines[i].count);
		cn_json_set_string(entry, "text", lines[i].text);
		json_array_append_new(all, entry);
	}
	return all;
}

static void add_report(json_t *entry, const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r)
{
	const struct cn_status_replica_health *health = cn_replica_query_health(s, r);

	cn_json_set_number(entry, "report_age_ms",
		(s->written_ns - CN_MIN(r->reported_ns, s->written_ns)) / CN_MS(1));
	cn_json_set_number(entry, "index", r->index);
	cn_json_set_number(entry, "lag", cn_replica_query_lag(s, g, r));
	cn_json_set_number(entry, "loaded_bytes", r->loaded);
	cn_json_set_number(entry, "rollbacks", r->rollbacks);
	cn_json_set_number(entry, "reason", r->reason);
	if (r->durable == 0) {
		return;
	}
	cn_json_set_number(entry, "id", r->id);
	cn_json_set_number(entry, "disk_bytes", r->disk_bytes);
	cn_json_set_number(entry, "disk_free_bytes", r->disk_free);
	if (health->is_known != 0) {
		cn_json_set_string(entry, "file_system_caveat", cn_fs_caveat_text(health->caveat));
		cn_json_set_number(entry, "sync_us", health->sync_ns / CN_US(1));
		json_object_set_new(
			entry, "clock_skew_ms", json_integer(health->skew_ns / (int64_t)CN_MS(1)));
		cn_json_set_string(entry, "warning",
			cn_replica_query_warning_name(cn_replica_query_warning(s, r)));
	}
	if (health->service.state != CN_SERVICE_OFF) {
		json_object_set_new(entry, "service", service_json(&health->service));
		json_object_set_new(entry, "refusals", refusals_json(s, r));
		cn_logic_output_json(s, r, json_object_get(entry, "service"));
	}
	cn_activity_add_replica(entry, s, r);
	json_object_set_new(
		entry, "voters", cn_json_ids(&s->replicas.voter[r->voters_at], r->replicas));
}

static json_t *replica_json(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r)
{
	json_t *entry = json_object();

	cn_json_set_number(entry, "node", r->node);
	cn_json_set_number(entry, "pid", r->pid);
	cn_json_set_string(entry, "state", cn_replica_query_name(cn_replica_query_condition(s, r)));
	json_object_set_new(entry, "copy", json_boolean(cn_replica_query_is_copy(s, r)));
	cn_json_set_string(entry, "why", cn_replica_query_why(s, r));
	if (r->reported_ns != 0) {
		add_report(entry, s, g, r);
	}
	return entry;
}

static json_t *group_json(const struct cn_status *s, const struct cn_replica_group *g)
{
	json_t *entry = json_object();
	json_t *replicas = json_array();

	cn_json_set_string(entry, "group", g->name);
	json_object_set_new(entry, "durable", json_boolean(g->durable));
	cn_json_set_number(entry, "size", g->replicas);
	cn_json_set_number(entry, "majority", g->majority);
	cn_json_set_number(entry, "copies", g->n_copies);
	json_object_set_new(entry, "refuses_writes", json_boolean(g->refuses_writes));
	cn_json_set_number(entry, "rollbacks", g->rollbacks);
	if (g->durable) {
		cn_json_set_string(entry, "mode", cn_replica_query_mode_name(g->mode));
		cn_json_set_number(entry, "sequencer", g->sequencer);
		cn_json_set_number(entry, "version", cn_replica_query_version(s, g));
		cn_activity_add_group(entry, s, g);
	}
	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		json_array_append_new(replicas, replica_json(s, g, r));
	}
	json_object_set_new(entry, "replicas", replicas);
	return entry;
}

static json_t *absent_json(const struct cn_status *s)
{
	json_t *groups = json_array();

	for (uint32_t i = 0; i < s->absent.n; i++) {
		const struct cn_replica_group g = cn_replica_query_absent(s, i);
		json_t *voters = json_array();

		for (const char *at = g.absent_voters; *at != '\0'; at += *at == ',') {
			json_array_append_new(
				voters, json_integer((uint32_t)strtoul(at, NULL, 10)));
			at += strcspn(at, ",");
		}
		json_array_append_new(groups,
			json_pack("{s:o, s:o}", "group", cn_json_string(g.name), "voters", voters));
	}
	return groups;
}

void cn_replica_output_json(const struct cn_status *s, json_t *doc)
{
	json_t *groups = json_array();

	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		json_array_append_new(groups, group_json(s, &g));
	}
	json_object_set_new(doc, "replica_groups", groups);
	json_object_set_new(doc, "absent_groups", absent_json(s));
	cn_json_set_number(doc, "replicas_omitted", s->replicas.n_omitted);
}
