/* SPDX-License-Identifier: BSD-3-Clause */
/* Commits, times and elections of durable replicas; see activity.h. */
#include "apps/coronet/groups/activity.h"

#include <inttypes.h>

/* Histograms. */

/** Estimates as Prometheus does: linear within a bucket, and never above the highest bound. */
static double quantile_us(const struct cn_durations *d, uint64_t n, double share)
{
	double rank = share * (double)n;
	double lower = 0;

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS - 1; i++) {
		double upper = (double)cn_durations_bound(i) / 1e3;
		double count = (double)d->count[i];

		if (rank <= count) {
			return lower + (upper - lower) * rank / count;
		}
		rank -= count;
		lower = upper;
	}
	return lower;
}

struct cn_time_figures cn_activity_figures(const struct cn_durations *d)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		n += d->count[i];
	}
	if (n == 0) {
		return (struct cn_time_figures){0};
	}
	return (struct cn_time_figures){.n = n,
		.mean_us = (double)d->sum_ns / (double)n / 1e3,
		.p50_us = quantile_us(d, n, 0.5),
		.p99_us = quantile_us(d, n, 0.99),
		.max_us = quantile_us(d, n, 1)};
}

struct cn_durations cn_activity_between(
	const struct cn_durations *from, const struct cn_durations *to)
{
	struct cn_durations between = {.sum_ns = to->sum_ns - from->sum_ns};

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		if (to->count[i] < from->count[i] || to->sum_ns < from->sum_ns) {
			return (struct cn_durations){0};
		}
		between.count[i] = to->count[i] - from->count[i];
	}
	return between;
}

/* A group. */

struct cn_replica_activity cn_activity_of_group(
	const struct cn_status *s, const struct cn_replica_group *g)
{
	struct cn_replica_activity sum = {0};
	uint64_t rates[CN_STATUS_REPLICAS_CAP]; /* ascending */
	uint32_t n = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		struct cn_report_sections sections;
		const struct cn_replica_activity *a = &sections.activity;
		uint32_t at = n;

		cn_replica_query_sections(s, r, &sections);
		sum.is_known |= a->is_known;
		sum.epoch = CN_MAX(sum.epoch, a->epoch);
		for (uint32_t cause = 0; cause < CN_ELECT_N; cause++) {
			sum.elections[cause] += a->elections[cause];
		}
		if (!a->is_known || cn_replica_query_condition(s, r) != CN_REPLICA_IS_READY) {
			continue;
		}
		for (n++; at > 0 && rates[at - 1] > a->commits_per_1000_s; at--) {
			rates[at] = rates[at - 1];
		}
		rates[at] = a->commits_per_1000_s;
	}
	/* A replica that catches up applies faster than the group commits, and a slow one slower.
	 */
	sum.commits_per_1000_s = n != 0 ? rates[n / 2] : 0;
	return sum;
}

const char *cn_activity_cause_name(enum cn_election_cause cause)
{
	static const char *const names[CN_ELECT_N] = {
		[CN_ELECT_OTHER] = "other",
		[CN_ELECT_RING] = "ring",
		[CN_ELECT_JOIN] = "join",
		[CN_ELECT_LEAVE] = "leave",
		[CN_ELECT_TIMEOUT] = "timeout",
		[CN_ELECT_SUSPICION] = "suspicion",
		[CN_ELECT_RESIGN] = "resign",
		[CN_ELECT_HAND_OVER] = "hand_over",
		[CN_ELECT_TAKEOVER] = "takeover",
		[CN_ELECT_MODE] = "mode",
		[CN_ELECT_DISK] = "disk",
	};

	return names[cause];
}

void cn_activity_print(const struct cn_status *s, const struct cn_replica_group *g, FILE *out)
{
	const struct cn_replica_activity a = cn_activity_of_group(s, g);
	const char *separator = "; elections:";

	if (!a.is_known) {
		return;
	}
	(void)fprintf(out, "  %.0f commits/s; epoch %" PRIu64, (double)a.commits_per_1000_s / 1e3,
		a.epoch);
	for (enum cn_election_cause cause = 0; cause < CN_ELECT_N; cause++) {
		if (a.elections[cause] != 0) {
			(void)fprintf(out, "%s %" PRIu64 " %s", separator, a.elections[cause],
				cn_activity_cause_name(cause));
			separator = ",";
		}
	}
	(void)fputc('\n', out);
}

/* JSON. */

static void add_activity(json_t *entry, const struct cn_replica_activity *a)
{
	json_t *elections = json_object();

	for (enum cn_election_cause cause = 0; cause < CN_ELECT_N; cause++) {
		cn_json_set_number(elections, cn_activity_cause_name(cause), a->elections[cause]);
	}
	cn_json_set_number(entry, "epoch", a->epoch);
	json_object_set_new(
		entry, "commits_per_second", json_real((double)a->commits_per_1000_s / 1e3));
	json_object_set_new(entry, "elections", elections);
}

static json_t *histogram_json(const struct cn_durations *d)
{
	const struct cn_time_figures f = cn_activity_figures(d);
	json_t *entry = json_object();
	json_t *buckets = json_array();

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		if (d->count[i] != 0) {
			const cn_ns bound = cn_durations_bound(i);
			json_t *bucket = json_pack("{s:o}", "up_to_us",
				cn_json_nonzero(
					bound != CN_NEVER ? (uint32_t)(bound / CN_US(1)) : 0));

			cn_json_set_number(bucket, "count", d->count[i]);
			json_array_append_new(buckets, bucket);
		}
	}
	cn_json_set_number(entry, "count", f.n);
	cn_json_set_number(entry, "sum_us", d->sum_ns / CN_US(1));
	json_object_set_new(entry, "p50_us", f.n != 0 ? json_real(f.p50_us) : json_null());
	json_object_set_new(entry, "p99_us", f.n != 0 ? json_real(f.p99_us) : json_null());
	json_object_set_new(entry, "buckets", buckets);
	return entry;
}

void cn_activity_add_group(
	json_t *entry, const struct cn_status *s, const struct cn_replica_group *g)
{
	const struct cn_replica_activity a = cn_activity_of_group(s, g);

	if (a.is_known) {
		add_activity(entry, &a);
	}
}

void cn_activity_add_replica(
	json_t *entry, const struct cn_status *s, const struct cn_status_replica *r)
{
	static const char *const keys[CN_TIME_N] = {[CN_TIME_COMMIT] = "commit_time",
		[CN_TIME_SYNC] = "sync_time",
		[CN_TIME_APPLY] = "apply_time"};
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	if (!sections.activity.is_known) {
		return;
	}
	add_activity(entry, &sections.activity);
	cn_json_set_number(entry, "commits", sections.activity.commits);
	for (uint32_t i = 0; i < CN_TIME_N; i++) {
		json_object_set_new(entry, keys[i], histogram_json(&sections.times[i]));
	}
}
