/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lists the members with their rates; see top_members.h.
 */
#include "apps/coronet/stats/top_members.h"

#include "apps/coronet/stats/render.h"
#include "apps/coronet/status/status_text.h"

#include <stdlib.h>

/** Members with a line of their own in folded output, which then fits a terminal of 24 lines. */
#define BUSIEST 8u

struct member {
	uint32_t id;
	struct cn_render_flow flow;
};

static int busiest_first(const void *left, const void *right)
{
	const struct member *a = left;
	const struct member *b = right;

	if (a->flow.bytes != b->flow.bytes) {
		return a->flow.bytes > b->flow.bytes ? -1 : 1;
	}
	return (a->id > b->id) - (a->id < b->id);
}

static void print_flow(const char *title, const char *who, struct cn_render_flow f, FILE *out)
{
	(void)fprintf(
		out, "%s: %-22s%6.0f /s   %14.2f MB/s\n", title, who, f.messages, f.bytes / 1e6);
}

static void print_others(const struct member *members, uint32_t n, FILE *out)
{
	char who[sizeof "4294967295 members"];
	struct cn_render_flow sum = {0};

	for (uint32_t i = 0; i < n; i++) {
		sum.messages += members[i].flow.messages;
		sum.bytes += members[i].flow.bytes;
	}
	if (n != 0) {
		(void)snprintf(who, sizeof who, "%u members", n);
		print_flow("others", who, sum, out);
	}
}

static void print_faults(const struct cn_status *s, FILE *out)
{
	struct cn_status_ids missing = cn_status_text_missing(s);
	struct cn_status_ids faulty = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		if (n->is_member && !cn_fold_node_is_sound(s, n)) {
			faulty.id[faulty.n++] = n->id;
		}
	}
	if (missing.n != 0) {
		(void)fprintf(out, "missing: %s\n", cn_status_text_ranges(&missing).text);
	}
	if (faulty.n != 0) {
		(void)fprintf(out, "faulty: %s (see coronet diagnose)\n",
			cn_status_text_ranges(&faulty).text);
	}
}

void cn_top_members_print(const struct cn_status *s, enum cn_detail detail,
	const struct cn_senders *from, const struct cn_senders *to, uint64_t ns, FILE *out)
{
	struct member members[CN_NODES_MAX];
	bool folds = cn_fold_applies(s, detail);
	uint32_t n = s->members.n;
	uint32_t n_shown = folds ? CN_MIN(n, BUSIEST) : n;

	for (uint32_t i = 0; i < n; i++) {
		members[i].id = s->members.id[i];
		members[i].flow = cn_render_flow(from, to, members[i].id, ns);
	}
	if (folds) {
		qsort(members, n, sizeof members[0], busiest_first);
	}
	for (const struct member *m = members; m < members + n_shown; m++) {
		print_flow("member", cn_status_text_member(s, m->id).text, m->flow, out);
	}
	if (folds) {
		print_others(members + n_shown, n - n_shown, out);
		print_faults(s, out);
	}
}
