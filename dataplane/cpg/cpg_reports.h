/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Picks the replicas' status reports (ipc-shm/proto/replica_report.h) out of the ordered stream, on
 * every node, and notes them for the control half, which decodes and keeps them.
 */
#ifndef CN_CPG_REPORTS_H
#define CN_CPG_REPORTS_H

#include "dataplane/cpg/cpg.h"

/**
 * Looks at a part of a message from that process.
 *
 * @return true: it is a report, which no member gets
 * @role data
 */
bool cn_cpg_reports_take(struct cn_cpg *e, struct cn_cpg_group *g, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid);

#endif
