/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Commits, times and elections as metrics; see metrics_activity.h. Each series is of one process,
 * since a group's sum would fall when a replica ends, which rate() takes for a reset.
 */
#include "apps/coronet/serve/metrics_activity.h"

#include "apps/coronet/groups/activity.h"
#include "apps/coronet/serve/exposition.h"
#include "apps/coronet/serve/metrics_replicas.h"

/** The first are those of enum cn_replica_time. */
enum { EPOCH = CN_TIME_N, COMMITS, ELECTIONS, N_FAMILIES };

static const struct {
	const char *name;
	const char *help;
} families[N_FAMILIES] = {
	[CN_TIME_COMMIT] = {"replica_commit_duration_seconds",
		"Time from a write or request at this replica until the replica has applied it."},
	[CN_TIME_SYNC] = {"replica_sync_duration_seconds",
		"Time of a synced write to the replica's directory."},
	[CN_TIME_APPLY] = {"replica_apply_duration_seconds",
		"Time of a call of apply(). Up to 16 fast calls share one reading of the clock."},
	[EPOCH] = {"replica_epoch", "The last epoch that the replica saw begin."},
	[COMMITS] = {"replica_commits_total",
		"Writes of the whole group that the replica has applied since it was first ready."},
	[ELECTIONS] = {"replica_elections_total", "Elections that this replica has called."},
};

static void print_replica(const struct cn_status *s, const char *group,
	const struct cn_status_replica *r, unsigned family, FILE *out)
{
	const char *name = families[family].name;
	char node[sizeof "4294967295"];
	char pid[sizeof "4294967295"];
	struct cn_label labels[] = {{"group", group}, {"node", node}, {"pid", pid}, {0}, {0}};
	struct cn_report_sections sections;
	const struct cn_replica_activity *a = &sections.activity;

	cn_replica_query_sections(s, r, &sections);
	if (!a->is_known) {
		return;
	}
	(void)snprintf(node, sizeof node, "%u", r->node);
	(void)snprintf(pid, sizeof pid, "%u", r->pid);
	if (family < CN_TIME_N) {
		cn_exposition_buckets(out, name, labels, &sections.times[family]);
	} else if (family != ELECTIONS) {
		cn_exposition_sample(
			out, name, labels, (double)(family == EPOCH ? a->epoch : a->commits));
	} else {
		/* increase() misses the first election of a series that does not begin at 0. */
		for (enum cn_election_cause cause = 0; cause < CN_ELECT_N; cause++) {
			labels[3] = (struct cn_label){"cause", cn_activity_cause_name(cause)};
			cn_exposition_sample(out, name, labels, (double)a->elections[cause]);
		}
	}
}

static void print_family(
	const struct cn_status *s, enum cn_detail detail, unsigned family, FILE *out)
{
	if (family < CN_TIME_N) {
		cn_exposition_histogram_family(out, families[family].name, families[family].help);
	} else {
		cn_exposition_family(out, families[family].name, families[family].help);
	}
	for (struct cn_replica_group g = {0}; cn_metrics_replicas_next(s, &g);) {
		for (const struct cn_status_replica *r = g.begin; r < g.end; r++) {
			if (!cn_fold_applies(s, detail) || r->node == s->node_id) {
				print_replica(s, g.name, r, family, out);
			}
		}
	}
}

void cn_metrics_activity_print(const struct cn_status *s, enum cn_detail detail, FILE *out)
{
	for (unsigned family = 0; family < N_FAMILIES; family++) {
		print_family(s, detail, family, out);
	}
}
