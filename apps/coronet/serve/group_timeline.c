/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns successive reports of durable replicas into points; see group_timeline.h. */
#include "apps/coronet/serve/group_timeline.h"

#include <string.h>

/** A group that has not been seen for so long gives its slot to another. */
#define UNSEEN_MAX CN_SEC(10)

static struct cn_group_timeline *find(struct cn_group_timelines *all, const char *name)
{
	for (uint32_t i = 0; i < CN_GROUP_TIMELINE_GROUPS; i++) {
		if (all->group[i].seen_at != 0 && strcmp(all->group[i].name, name) == 0) {
			return &all->group[i];
		}
	}
	return NULL;
}

/** @return NULL: all slots are in use */
static struct cn_group_timeline *claim(struct cn_group_timelines *all, const char *name, cn_ns now)
{
	struct cn_group_timeline *oldest = all->group;

	for (uint32_t i = 0; i < CN_GROUP_TIMELINE_GROUPS; i++) {
		oldest = all->group[i].seen_at < oldest->seen_at ? &all->group[i] : oldest;
	}
	if (oldest->seen_at != 0 && now < oldest->seen_at + UNSEEN_MAX) {
		return NULL;
	}
	oldest->n_points = oldest->n_replicas = 0;
	(void)snprintf(oldest->name, sizeof oldest->name, "%s", name);
	return oldest;
}

/** Reports and samples both come once a second, so a sample may find the same report again. */
static struct cn_group_timeline_replica follow(const struct cn_group_timeline *t,
	const struct cn_status *s, const struct cn_status_replica *r)
{
	struct cn_group_timeline_replica now = {
		.node = r->node, .pid = r->pid, .reported_ns = r->reported_ns};
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	memcpy(now.total, sections.times, sizeof now.total);
	for (const struct cn_group_timeline_replica *before = t->replica;
		before < t->replica + t->n_replicas; before++) {
		if (before->node != r->node || before->pid != r->pid) {
			continue;
		}
		if (before->reported_ns == r->reported_ns) {
			return *before;
		}
		for (uint32_t i = 0; i < CN_TIME_N; i++) {
			now.gained[i] = cn_activity_between(&before->total[i], &now.total[i]);
		}
	}
	return now;
}

static struct cn_time_figures figures_of_group(const struct cn_group_timeline *t, uint32_t time)
{
	struct cn_durations sum = {0};

	for (uint32_t r = 0; r < t->n_replicas; r++) {
		sum.sum_ns += t->replica[r].gained[time].sum_ns;
		for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
			sum.count[i] += t->replica[r].gained[time].count[i];
		}
	}
	return cn_activity_figures(&sum);
}

static void add_point(struct cn_group_timeline *t, const struct cn_status *s,
	const struct cn_replica_group *g, cn_ns now)
{
	const struct cn_replica_activity activity = cn_activity_of_group(s, g);
	struct cn_group_timeline_point *p = &t->point[t->n_points++ % CN_TIMELINE_CAP];
	struct cn_group_timeline_replica replicas[CN_GROUP_TIMELINE_REPLICAS];
	uint32_t n = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		if (n < CN_GROUP_TIMELINE_REPLICAS && r->reported_ns != 0) {
			replicas[n] = follow(t, s, r);
			if (cn_replica_query_condition(s, r) == CN_REPLICA_UNRESPONSIVE) {
				memset(replicas[n].gained, 0, sizeof replicas[n].gained);
			}
			n++;
		}
	}
	memcpy(t->replica, replicas, n * sizeof replicas[0]);
	t->n_replicas = n;
	t->seen_at = p->at_ns = now;
	p->epoch = activity.epoch;
	p->commits_per_1000_s = activity.commits_per_1000_s;
	for (uint32_t i = 0; i < CN_TIME_N; i++) {
		p->times[i] = figures_of_group(t, i);
	}
}

void cn_group_timelines_add(struct cn_group_timelines *all, const struct cn_status *s, cn_ns now)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		struct cn_group_timeline *t = find(all, g.name);

		if (t == NULL && cn_activity_of_group(s, &g).is_known) {
			t = claim(all, g.name, now);
		}
		if (t != NULL && (t->n_points == 0 || t->seen_at != now)) {
			add_point(t, s, &g, now);
		}
	}
	for (uint32_t i = 0; i < s->absent.n; i++) {
		const struct cn_replica_group g = cn_replica_query_absent(s, i);
		struct cn_group_timeline *t = find(all, g.name);

		if (t != NULL && t->seen_at != now) {
			add_point(t, s, &g, now);
		}
	}
}

/* JSON. */

/** Whole microseconds keep the document small. */
static json_t *micros(double us)
{
	return us > 0 ? json_integer((json_int_t)(us + 0.999)) : json_null();
}

static json_t *point_json(const struct cn_group_timeline_point *p, cn_ns epoch_ns)
{
	const struct cn_time_figures *commit = &p->times[CN_TIME_COMMIT];
	const struct cn_time_figures *apply = &p->times[CN_TIME_APPLY];
	json_t *point = json_pack("{s:f, s:o, s:o, s:o, s:o, s:o, s:o}", "commits",
		(double)p->commits_per_1000_s / 1e3, "commit_p50_us", micros(commit->p50_us),
		"commit_p99_us", micros(commit->p99_us), "commit_max_us", micros(commit->max_us),
		"sync_p99_us", micros(p->times[CN_TIME_SYNC].p99_us), "apply_p99_us",
		micros(apply->p99_us), "apply_max_us", micros(apply->max_us));

	cn_json_set_number(point, "time_ms", (epoch_ns + p->at_ns) / CN_MS(1));
	cn_json_set_number(point, "epoch", p->epoch);
	return point;
}

static json_t *replica_json(const struct cn_group_timeline_replica *r)
{
	return json_pack("{s:I, s:I, s:o, s:o, s:o}", "node", (json_int_t)r->node, "pid",
		(json_int_t)r->pid, "commit_p99_us",
		micros(cn_activity_figures(&r->gained[CN_TIME_COMMIT]).p99_us), "sync_p99_us",
		micros(cn_activity_figures(&r->gained[CN_TIME_SYNC]).p99_us), "apply_p99_us",
		micros(cn_activity_figures(&r->gained[CN_TIME_APPLY]).p99_us));
}

static json_t *group_json(const struct cn_group_timeline *t, cn_ns epoch_ns)
{
	json_t *points = json_array();
	json_t *replicas = json_array();

	for (uint64_t i = t->n_points - CN_MIN(t->n_points, CN_TIMELINE_CAP); i < t->n_points;
		i++) {
		json_array_append_new(points, point_json(&t->point[i % CN_TIMELINE_CAP], epoch_ns));
	}
	for (uint32_t i = 0; i < t->n_replicas; i++) {
		json_array_append_new(replicas, replica_json(&t->replica[i]));
	}
	return json_pack("{s:o, s:o, s:o}", "group", cn_json_string(t->name), "points", points,
		"replicas", replicas);
}

json_t *cn_group_timelines_json(const struct cn_group_timelines *all, cn_ns epoch_ns)
{
	json_t *groups = json_array();

	for (uint32_t i = 0; i < CN_GROUP_TIMELINE_GROUPS; i++) {
		if (all->group[i].seen_at != 0) {
			json_array_append_new(groups, group_json(&all->group[i], epoch_ns));
		}
	}
	return groups;
}
