/* SPDX-License-Identifier: BSD-3-Clause */
/* The series for replicas; see metrics_replicas.h. */
#include "apps/coronet/serve/metrics_replicas.h"

#include "apps/coronet/serve/exposition.h"
#include "controlplane/status/replica_query.h"

#include <string.h>

struct family {
	const char *name;
	const char *help;
};

enum {
	SIZE,
	MAJORITY,
	COPIES,
	UNKNOWN,
	REFUSES,
	ABSENT,
	ROLLBACKS,
	DIRECT,
	SEQUENCER,
	VERSION,
	N_OF_GROUP
};

static const struct family of_group[N_OF_GROUP] = {
	[SIZE] = {"group_replicas", "Replicas that the group has when all run."},
	[MAJORITY] = {"group_majority", "Copies that the group needs."},
	[COPIES] = {"group_copies", "Replicas that respond and can be part of a majority."},
	[UNKNOWN] = {"group_unknown_replicas", "Replicas whose library sends no reports."},
	[REFUSES] = {"group_refuses_writes", "1 if the group cannot acknowledge a write."},
	[ABSENT] = {"group_absent",
		"1 if no replica of a durable group runs, until it is retired."},
	[ROLLBACKS] = {"group_rollbacks",
		"Times that its running replicas saw the group go on from an older state."},
	[DIRECT] = {"group_direct", "1 if a sequencer orders the writes, and not the ring."},
	[SEQUENCER] = {"group_sequencer", "Id of the replica that orders the writes, or 0."},
	[VERSION] = {"group_version", "Version of the service's logic, or 0."},
};

/** Those from DISK on exist for durable replicas only. */
enum { STATE, INDEX, LAG, DISK, DISK_FREE, SYNC, SKEW, WARNING, DIFFERS };
/** These exist for replicas that repair their own state only. */
enum { REPAIRED = DIFFERS + 1, LOST };
/** These exist for replicas with a service only. */
enum {
	BEGUN = LOST + 1,
	SESSIONS,
	TIMERS,
	UNREAD,
	CLIENTS,
	FOLLOWERS,
	REFUSED,
	MIN_VERSION,
	MAX_VERSION,
	UNDECIDED,
	EXPIRY,
	N_OF_REPLICA
};

static const struct family of_replica[N_OF_REPLICA] = {
	[STATE] = {"replica_state", "1 for the state that the replica is in."},
	[INDEX] = {"replica_index", "Index of the last write that the replica has applied."},
	[LAG] = {"replica_lag", "Writes by which the replica is behind its group."},
	[DISK] = {"replica_disk_bytes", "Size of the replica's log and snapshots."},
	[DISK_FREE] = {"replica_disk_free_bytes", "Free space on the replica's file system."},
	[SYNC] = {"replica_sync_seconds", "Time of the replica's last sync, or of one that hangs."},
	[SKEW] = {"replica_clock_skew_seconds", "Lead of the replica's clock over its group's."},
	[WARNING] = {"replica_warning", "1 if coronet diagnose has a warning of the replica."},
	[DIFFERS] = {"replica_differs",
		"1 if the replica's state differed at a check, or its replies do."},
	[REPAIRED] = {"replica_repaired_blocks_total",
		"Damaged blocks that the replica has got from others."},
	[LOST] = {"replica_lost_block_offset_bytes",
		"Place of a damaged block of which no replica has a sound copy."},
	[BEGUN] = {"replica_sessions_begun", "1 once sessions and timers have begun."},
	[SESSIONS] = {"replica_sessions", "Sessions of the group."},
	[TIMERS] = {"replica_timers", "Pending timers of the group."},
	[UNREAD] = {"replica_unread_bytes", "Replies that the group keeps for its clients."},
	[CLIENTS] = {"replica_clients", "Clients that are connected to this replica."},
	[FOLLOWERS] = {"replica_followers", "Clients that follow this replica's log."},
	[REFUSED] = {"replica_refused_clients_total",
		"Connections with a bad key or frame, beyond a limit, or not reading."},
	[MIN_VERSION] = {"replica_min_version", "Lowest version that the program implements."},
	[MAX_VERSION] = {"replica_max_version", "Highest version that the program implements."},
	[UNDECIDED] = {"replica_replies_undecided", "1 if replies differ, and no majority agrees."},
	[EXPIRY] = {"replica_certificate_expiry_timestamp_seconds",
		"Earliest expiry in the replica's chain and CA file, since 1970."},
};

static void print_group(
	const struct cn_status *s, const struct cn_replica_group *g, unsigned family, FILE *out)
{
	const uint64_t values[N_OF_GROUP] = {[SIZE] = g->replicas,
		[MAJORITY] = g->majority,
		[COPIES] = g->n_copies,
		[UNKNOWN] = g->n_unreported,
		[REFUSES] = g->refuses_writes,
		[ABSENT] = g->absent_voters != NULL,
		[ROLLBACKS] = g->rollbacks,
		[DIRECT] = g->mode == CN_MODE_DIRECT,
		[SEQUENCER] = g->sequencer,
		[VERSION] = cn_replica_query_version(s, g)};

	cn_exposition_sample(out, of_group[family].name,
		(const struct cn_label[]){{"group", g->name}, {0}}, (double)values[family]);
}

static uint64_t expiry_s(const struct cn_status *s, const struct cn_status_replica *r)
{
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	return sections.fitness.valid_until_s;
}

static struct cn_damage_report damage_of(
	const struct cn_status *s, const struct cn_status_replica *r)
{
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	return sections.damage;
}

static void print_replica(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r, unsigned family, FILE *out)
{
	const struct cn_status_replica_health *health = cn_replica_query_health(s, r);
	const struct cn_logic_report logic = cn_replica_query_logic(s, r);
	const struct cn_damage_report damage = family == REPAIRED || family == LOST
						       ? damage_of(s, r)
						       : (struct cn_damage_report){0};
	const double values[N_OF_REPLICA] = {[STATE] = 1,
		[INDEX] = (double)r->index,
		[LAG] = (double)cn_replica_query_lag(s, g, r),
		[DISK] = (double)r->disk_bytes,
		[DISK_FREE] = (double)r->disk_free,
		[SYNC] = (double)health->sync_ns / (double)CN_SEC(1),
		[SKEW] = (double)health->skew_ns / (double)CN_SEC(1),
		[WARNING] = cn_replica_query_warning(s, r) != CN_WARNING_NONE,
		[DIFFERS] = cn_replica_query_warning(s, r) == CN_WARNING_DIFFERS,
		[REPAIRED] = (double)damage.n_repaired,
		[LOST] = (double)damage.offset,
		[BEGUN] = health->service.state == CN_SERVICE_BEGUN,
		[SESSIONS] = health->service.sessions,
		[TIMERS] = health->service.timers,
		[UNREAD] = health->service.unread_bytes,
		[CLIENTS] = health->service.clients,
		[FOLLOWERS] = health->service.followers,
		[REFUSED] = (double)health->service.refused,
		[MIN_VERSION] = logic.min_version,
		[MAX_VERSION] = logic.max_version,
		[UNDECIDED] = logic.verdict == CN_REPLIES_UNDECIDED,
		[EXPIRY] = family == EXPIRY ? (double)expiry_s(s, r) : 0};
	char node[sizeof "4294967295"];
	char pid[sizeof "4294967295"];

	if ((family > STATE && r->reported_ns == 0) || (family >= DISK && r->durable == 0) ||
		(family >= SYNC && health->is_known == 0) ||
		(family == REPAIRED && !damage.is_known) || (family == LOST && !damage.is_lost) ||
		(family >= BEGUN && health->service.state == CN_SERVICE_OFF) ||
		(family == EXPIRY && values[EXPIRY] == 0)) {
		return;
	}
	(void)snprintf(node, sizeof node, "%u", r->node);
	(void)snprintf(pid, sizeof pid, "%u", r->pid);
	cn_exposition_sample(out, of_replica[family].name,
		(const struct cn_label[]){{"group", g->name}, {"node", node}, {"pid", pid},
			{family == STATE ? "state" : NULL,
				cn_replica_query_name(cn_replica_query_condition(s, r))},
			{0}},
		values[family]);
}

bool cn_metrics_replicas_next(const struct cn_status *s, struct cn_replica_group *g)
{
	while (cn_replica_query_next(s, g)) {
		const struct cn_status_replica *r = s->replicas.replica;

		while (r < g->begin &&
			strcmp(cn_status_str(s, (struct cn_status_str){r->group}), g->name) != 0) {
			r++;
		}
		if (r == g->begin) {
			return true;
		}
	}
	return false;
}

void cn_metrics_replicas_print(const struct cn_status *s, FILE *out)
{
	for (unsigned i = 0; i < N_OF_GROUP; i++) {
		cn_exposition_family(out, of_group[i].name, of_group[i].help);
		for (struct cn_replica_group g = {0}; cn_metrics_replicas_next(s, &g);) {
			print_group(s, &g, i, out);
		}
		for (uint32_t idx = 0; i != VERSION && idx < s->absent.n; idx++) {
			const struct cn_replica_group g = cn_replica_query_absent(s, idx);

			print_group(s, &g, i, out);
		}
	}
	for (unsigned i = 0; i < N_OF_REPLICA; i++) {
		cn_exposition_family(out, of_replica[i].name, of_replica[i].help);
		for (struct cn_replica_group g = {0}; cn_metrics_replicas_next(s, &g);) {
			for (const struct cn_status_replica *r = g.begin; r < g.end; r++) {
				print_replica(s, &g, r, i, out);
			}
		}
	}
}
