/* SPDX-License-Identifier: BSD-3-Clause */
/* The findings about groups of replicas; see diagnose_replicas.h. */
#include "apps/coronet/diagnose/diagnose_replicas.h"

#include "apps/coronet/groups/logic_output.h"
#include "apps/coronet/groups/replica_output.h"

/** The log that a replica writes between two snapshots, and a spare segment [bytes]. */
#define LOG_ROOM ((uint64_t)100 << 20)
/** So many percent of the limit on pending timers are a finding. */
#define TIMERS_PERCENT 80u

/** Replicas that do not report are given the benefit of the doubt: nothing says that they fail. */
static void check_copies(
	const struct cn_status *s, const struct cn_replica_group *g, struct cn_findings *f)
{
	uint32_t n = g->n_copies + g->n_unreported;

	if (g->refuses_writes) {
		cn_findings_add(f, "writes",
			"Group \"%s\" refuses writes.%s Bring a majority of its replicas back, and "
			"stop none of those that run.",
			g->name, cn_replica_output_causes(s, g).text);
	} else if (n < g->replicas && n <= g->majority) {
		cn_findings_add(f, "copies",
			"Group \"%s\" has no copy to spare: it has %u of %u, and needs %u.%s Stop "
			"no node or replica until coronet ok-to-stop agrees.",
			g->name, n, g->replicas, g->majority, cn_replica_output_causes(s, g).text);
	} else if (n < g->replicas) {
		cn_findings_add(f, "copies",
			"Group \"%s\" has %u of its %u copies.%s Restore the others.", g->name, n,
			g->replicas, cn_replica_output_causes(s, g).text);
	}
}

static void check_damage(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r, struct cn_findings *f)
{
	struct cn_report_sections sections;
	const struct cn_damage_report *damage = &sections.damage;

	cn_replica_query_sections(s, r, &sections);
	if (damage->is_lost || damage->is_waiting) {
		cn_findings_add(f, "replica_damage",
			"Replica %u of group \"%s\" on node %u has a damaged block at byte %llu, "
			"%s",
			r->id, g->name, r->node, (unsigned long long)damage->offset,
			damage->is_lost
				? "and no replica has a sound copy. Write all of it again."
				: "which waits for a sound copy. Start or upgrade the other "
				  "replicas.");
	}
	if (damage->n_repaired != 0) {
		cn_findings_add(f, "replica_repairs",
			"Replica %u of group \"%s\" on node %u has repaired damaged blocks: %llu. "
			"Check its medium; this finding ends when the replica is restarted.",
			r->id, g->name, r->node, (unsigned long long)damage->n_repaired);
	}
}

static void check_replica(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r, struct cn_findings *f)
{
	const uint32_t warning = cn_replica_query_warning(s, r);

	if (warning != CN_WARNING_NONE) {
		cn_findings_add(f, cn_replica_query_warning_name(warning),
			"Replica %u of group \"%s\" on node %u: %s", r->id, g->name, r->node,
			cn_replica_query_why(s, r));
	}
	if (cn_replica_query_health(s, r)->is_known != 0 &&
		r->disk_free < CN_MAX(r->disk_bytes, LOG_ROOM)) {
		cn_findings_add(f, "replica_space",
			"Replica %u of group \"%s\" on node %u has %llu MiB free, which may not "
			"hold its log and its next snapshot. Make room.",
			r->id, g->name, r->node, (unsigned long long)(r->disk_free >> 20));
	}
}

/** The timers are the group's, so one finding stands for all replicas. */
static void check_timers(
	const struct cn_status *s, const struct cn_replica_group *g, struct cn_findings *f)
{
	const size_t limit = CN_SERVICE_TIMERS_MAX;
	uint64_t most = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		const uint64_t n = cn_replica_query_health(s, r)->service.timers;

		most = CN_MAX(most, n);
	}
	if (most * 100 >= limit * TIMERS_PERCENT) {
		cn_findings_add(f, "timers",
			"Group \"%s\" has %llu pending timers, and refuses more than %zu. Have its "
			"program cancel those that it no longer needs.",
			g->name, (unsigned long long)most, limit);
	}
}

void cn_diagnose_replicas(const struct cn_status *s, struct cn_findings *f)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		const struct cn_phrase undecided = cn_logic_output_undecided(s, &g);

		check_copies(s, &g, f);
		check_timers(s, &g, f);
		if (undecided.text[0] != '\0') {
			cn_findings_add(f, "replies", "%s", undecided.text);
		}
		for (const struct cn_status_replica *r = g.begin; r < g.end; r++) {
			check_replica(s, &g, r, f);
			check_damage(s, &g, r, f);
		}
		if (g.rollbacks != 0) {
			cn_findings_add(f, "rollback",
				"Group \"%s\" has gone on from an older state, so acknowledged "
				"writes may be lost. The log says when. Check the program's data; "
				"this finding ends when the replicas that saw it are restarted.",
				g.name);
		}
	}
	for (uint32_t i = 0; i < s->absent.n; i++) {
		const struct cn_replica_group g = cn_replica_query_absent(s, i);

		cn_findings_add(f, "absent",
			"Group \"%s\" is absent: none of its replicas (voters %s) runs on any node "
			"of this ring. Start them. If the group is no longer needed, run coronet "
			"replica retire with its name.",
			g.name, g.absent_voters);
	}
	if (s->replicas.n_omitted != 0) {
		cn_findings_add(f, "copies",
			"%u replicas cannot be judged, because the status lists at most %u. Ask "
			"their programs.",
			s->replicas.n_omitted, CN_STATUS_REPLICAS_CAP);
	}
}
