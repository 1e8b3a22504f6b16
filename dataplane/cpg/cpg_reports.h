/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Picks the replicas' status reports (ipc-shm/proto/replica_report.h) out of the ordered stream, on
 * every node, and notes them for the control half, which decodes and keeps them.
 *
 * A group's durable replicas get the reports too. The node also remembers one report of each
 * durable group until the daemon ends, and repeats it before each view, as a message of node 0. A
 * replica whose directory is empty or outdated thus learns what the group had, even if no peer
 * runs.
 */
#ifndef CN_CPG_REPORTS_H
#define CN_CPG_REPORTS_H

#include "dataplane/cpg/cpg_wire.h"
#include "ipc-shm/proto/replica_report.h"

/** Groups that a node remembers. Beyond that, the one that has been silent longest is forgotten. */
#define CN_CPG_REPORTS_KEPT 256u

struct cn_cpg;
struct cn_cpg_client;
struct cn_cpg_group;
struct cn_short_msg;

struct cn_cpg_kept_report {
	uint64_t serial; /**< of its last update */
	uint32_t hash;   /**< of the name */
	struct cn_cpg_wire_name name;
	struct cn_replica_report report;
};

/** The engine's part; all zero at first. */
struct cn_cpg_reports {
	uint64_t serial;
	uint32_t n;
	struct cn_cpg_kept_report kept[CN_CPG_REPORTS_KEPT];
};

/**
 * Looks at a part of a message from that process.
 *
 * @return true: it is a report, and needs no further delivery
 * @role data
 */
bool cn_cpg_reports_take(struct cn_cpg *e, struct cn_cpg_group *g, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid);

/** Gives a member the report that is remembered of its group, if there is one. @role data */
void cn_cpg_reports_recall(struct cn_cpg *e, struct cn_cpg_client *c);

#endif
