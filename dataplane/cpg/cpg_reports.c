/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicas' reports in the ordered stream; see cpg_reports.h. */
#include "dataplane/cpg/cpg_reports.h"

#include <string.h>

/** A report is longer than a note, so its bytes go ahead in pieces. @return false: no room */
static bool note_bytes(struct cn_cpg *e, const uint8_t *data, uint32_t len)
{
	struct cn_cpg_copy_piece piece = {.op = CN_CPG_COPY_PIECE};

	do {
		piece.len = (uint16_t)CN_MIN(len - piece.at, sizeof piece.data);
		memcpy(piece.data, data + piece.at, piece.len);
		if (!e->host->note(e->host->env, &piece, sizeof piece)) {
			return false;
		}
		piece.at += piece.len;
	} while (piece.at < len);
	return true;
}

bool cn_cpg_reports_take(struct cn_cpg *e, struct cn_cpg_group *g, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	bool is_report = m->msg_len == CN_NATIVE_KIND_LEN + CN_NATIVE_KIND_REPORT;
	struct cn_cpg_proc *p;

	if (m->part != CN_CPG_PART_CONTINUED ||
		(!is_report && m->msg_len != CN_NATIVE_KIND_LEN + CN_NATIVE_KIND_REPLICA)) {
		return false;
	}
	p = cn_cpg_groups_proc(&e->groups, g, node, pid);
	if (p == NULL || e->copy_behind) {
		return is_report;
	}
	if (!p->is_replica) {
		p->is_replica = true;
		cn_cpg_note(e, CN_CPG_COPY_REPLICA, &g->name, node, pid);
	}
	/* Without room a report is dropped; the next comes within a second. */
	if (is_report && note_bytes(e, m->data, CN_MIN(m->len, CN_REPLICA_REPORT_MAX))) {
		cn_cpg_note(e, CN_CPG_COPY_REPORT, &g->name, node, pid);
	}
	return is_report;
}
