/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicas' reports in the ordered stream; see cpg_reports.h. */
#include "dataplane/cpg/cpg_reports.h"

#include "dataplane/cpg/cpg.h"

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

static struct cn_cpg_kept_report *find(struct cn_cpg_reports *all, const struct cn_cpg_group *g)
{
	for (struct cn_cpg_kept_report *k = all->kept; k < all->kept + all->n; k++) {
		if (k->hash == g->hash && k->name.len == g->name.len &&
			memcmp(k->name.value, g->name.value, g->name.len) == 0) {
			return k;
		}
	}
	return NULL;
}

static struct cn_cpg_kept_report *free_or_oldest(struct cn_cpg_reports *all)
{
	struct cn_cpg_kept_report *oldest = all->kept;

	if (all->n < CN_CPG_REPORTS_KEPT) {
		return &all->kept[all->n++];
	}
	for (struct cn_cpg_kept_report *k = all->kept; k < all->kept + all->n; k++) {
		oldest = k->serial < oldest->serial ? k : oldest;
	}
	return oldest;
}

static void remember(
	struct cn_cpg_reports *all, const struct cn_cpg_group *g, const struct cn_short_msg *m)
{
	static const struct cn_replica_report none;
	struct cn_cpg_kept_report *k = find(all, g);
	struct cn_replica_report r;

	if (cn_replica_report_decode(m->data, m->len, &r) &&
		cn_replica_report_supersedes(&r, k != NULL ? &k->report : &none)) {
		k = k != NULL ? k : free_or_oldest(all);
		*k = (struct cn_cpg_kept_report){++all->serial, g->hash, g->name, r};
	}
}

void cn_cpg_reports_recall(struct cn_cpg *e, struct cn_cpg_client *c)
{
	/* A replica's first view precedes its options, so plain members get this too. */
	const struct cn_cpg_kept_report *k =
		c->native.on && c->group != NULL ? find(&e->reports, c->group) : NULL;
	uint8_t buf[CN_REPLICA_REPORT_MAX];
	struct cn_event_native_part *ev;
	size_t len;

	if (k == NULL) {
		return;
	}
	len = cn_replica_report_encode(&k->report, buf);
	ev = e->host->clients->event_claim(
		c->client, CN_EVENT_NATIVE_PART, (uint32_t)(sizeof *ev + len));
	if (ev != NULL) {
		*ev = (struct cn_event_native_part){
			.msg_len = CN_NATIVE_KIND_LEN + CN_NATIVE_KIND_REPORT,
			.part = CN_CPG_PART_CONTINUED};
		memcpy(ev + 1, buf, len);
		e->host->clients->event_commit(c->client);
	}
}

/** The members that read progress records are the durable replicas. */
static void pass_on(struct cn_cpg *e, struct cn_cpg_group *g, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &g->locals, in_group) {
		if (c->progress.wanted) {
			cn_cpg_native_deliver(e, c, m, node, pid);
		}
	}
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
	if (is_report) {
		remember(&e->reports, g, m);
		pass_on(e, g, m, node, pid);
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
