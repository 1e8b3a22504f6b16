/* SPDX-License-Identifier: BSD-3-Clause */
/* Logs how replicas change; see replica_log.h. */
#include "controlplane/status/replica_log.h"

#include "controlplane/log/log.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/replica_query.h"
#include "rings/base/hash.h"

#include <string.h>
#include <syslog.h>

static uint64_t key_of(const char *group, const struct cn_status_replica *r)
{
	uint64_t h = cn_hash(CN_HASH_INIT, group, strlen(group));

	return cn_hash(cn_hash(h, &r->node, sizeof r->node), &r->pid, sizeof r->pid);
}

/** @return all zero for a new replica */
static struct cn_replica_logged find(const struct cn_replica_log *l, uint64_t key)
{
	for (uint32_t i = 0; i < l->n; i++) {
		if (l->replica[i].key == key) {
			return l->replica[i];
		}
	}
	return (struct cn_replica_logged){0};
}

/** Logs the new refusals of this node's replica. @return the count of its lines */
static uint64_t log_refusals(struct cn_replica_log *l, const struct cn_status *s, const char *group,
	const struct cn_status_replica *r, uint64_t n_logged)
{
	struct cn_report_sections sections;
	const struct cn_refusal_report *all = &sections.refusals;

	cn_replica_query_sections(s, r, &sections);
	/* A process that has made another replica counts from zero again. */
	n_logged = n_logged <= all->n_lines ? n_logged : 0;
	for (uint64_t n = all->n_lines - CN_MIN(all->n_lines - n_logged, CN_REFUSAL_LINES);
		n < all->n_lines; n++) {
		const struct cn_refusal *line = &all->lines[n % CN_REFUSAL_LINES];

		if (cn_ratelimit_admit(&l->refusal_limit, s->written_ns, CN_REPLICA_LOG_PERIOD,
			    CN_REPLICA_LOG_LINES)) {
			cn_log(CN_LOG_CPG, LOG_WARNING,
				"Replica of group %s refused %u connection%s from %s.", group,
				line->count, line->count == 1 ? "" : "s", line->text);
		}
	}
	return all->n_lines;
}

static struct cn_replica_logged log_replica(struct cn_replica_log *l, const struct cn_status *s,
	const char *group, const struct cn_status_replica *r)
{
	enum cn_replica_condition condition = cn_replica_query_condition(s, r);
	struct cn_replica_logged now = {.key = key_of(group, r),
		.rollbacks = r->rollbacks,
		.reason = r->reason,
		.warning = cn_replica_query_warning(s, r),
		.condition = condition};
	struct cn_replica_logged before = find(l, now.key);
	const char *why = cn_replica_query_why(s, r);
	bool is_well = (condition == CN_REPLICA_IS_READY || condition == CN_REPLICA_IS_LOADING) &&
		       now.warning == CN_WARNING_NONE;

	if ((now.condition != before.condition || now.reason != before.reason ||
		    now.warning != before.warning) &&
		cn_ratelimit_admit(
			&l->limit, s->written_ns, CN_REPLICA_LOG_PERIOD, CN_REPLICA_LOG_LINES)) {
		cn_log(CN_LOG_CPG, is_well ? LOG_NOTICE : LOG_WARNING,
			"Replica of group %s on node %u (process %u): %s at index %llu.%s%s", group,
			r->node, r->pid, cn_replica_query_name(condition),
			(unsigned long long)r->index, why[0] != '\0' ? " " : "", why);
	}
	if (r->node == s->node_id) {
		now.n_refusal_lines = log_refusals(l, s, group, r, before.n_refusal_lines);
	}
	if (now.rollbacks > before.rollbacks) {
		cn_log(CN_LOG_CPG, LOG_ERR,
			"Replica of group %s on node %u (process %u): the group has gone on from "
			"an "
			"older state, so acknowledged writes may be lost. Check the program's "
			"data.",
			group, r->node, r->pid);
	}
	return now;
}

void cn_replica_log_status(struct cn_replica_log *l, const struct cn_status *s)
{
	struct cn_replica_logged next[CN_STATUS_REPLICAS_CAP];
	uint32_t n_omitted = cn_ratelimit_take_omitted(&l->limit, s->written_ns);
	uint32_t n = 0;

	if (n_omitted != 0) {
		cn_log(CN_LOG_CPG, LOG_WARNING,
			"Replicas changed %u more times in the last minute. coronet groups shows "
			"how they stand.",
			n_omitted);
	}
	n_omitted = cn_ratelimit_take_omitted(&l->refusal_limit, s->written_ns);
	if (n_omitted != 0) {
		cn_log(CN_LOG_CPG, LOG_WARNING,
			"Replicas refused clients for %u more hosts or causes in the last minute. "
			"coronet groups shows the latest.",
			n_omitted);
	}
	/* Reports need the ring: around its change they are late through no fault of a replica. */
	if (s->state != CN_STATE_OPERATIONAL ||
		s->written_ns < s->change.at_ns + CN_REPLICA_REPORT_INTERVAL / 2) {
		return;
	}
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		for (const struct cn_status_replica *r = g.begin; r < g.end; r++) {
			next[n++] = log_replica(l, s, g.name, r);
		}
	}
	memcpy(l->replica, next, n * sizeof next[0]);
	l->n = n;
}
