/* SPDX-License-Identifier: BSD-3-Clause */
/* Versions and compared replies; see logic_output.h. */
#include "apps/coronet/groups/logic_output.h"

#include <inttypes.h>

static const struct {
	const char *word, *text;
} verdicts[CN_REPLIES_N] = {
	[CN_REPLIES_UNKNOWN] = {"unknown", ""},
	[CN_REPLIES_UNCOMPARED] = {"uncompared", "no replies could be compared yet"},
	[CN_REPLIES_PENDING] = {"pending", "replies are being compared"},
	[CN_REPLIES_AGREE] = {"agree", "replies agree"},
	[CN_REPLIES_UNDECIDED] = {"undecided", "REPLIES DIFFER, and no majority decides"},
	[CN_REPLIES_DIFFER] = {"differ", "REPLIES DIFFER from the majority's"},
	[CN_REPLIES_OFF] = {"off", "replies are not compared"},
};

void cn_logic_output_print(const struct cn_status *s, const struct cn_status_replica *r, FILE *out)
{
	const struct cn_logic_report logic = cn_replica_query_logic(s, r);

	if (logic.verdict == CN_REPLIES_UNKNOWN) {
		return;
	}
	(void)fprintf(out, "\n%18s", "");
	if (logic.max_version != 0) {
		(void)fprintf(out, "version %u, program %u to %u; ", logic.version,
			logic.min_version, logic.max_version);
	}
	(void)fputs(verdicts[logic.verdict].text, out);
}

void cn_logic_output_json(
	const struct cn_status *s, const struct cn_status_replica *r, json_t *service)
{
	const struct cn_logic_report logic = cn_replica_query_logic(s, r);

	cn_json_set_number(service, "version", logic.version);
	cn_json_set_number(service, "min_version", logic.min_version);
	cn_json_set_number(service, "max_version", logic.max_version);
	cn_json_set_string(service, "replies", verdicts[logic.verdict].word);
}

struct cn_phrase cn_logic_output_undecided(
	const struct cn_status *s, const struct cn_replica_group *g)
{
	struct cn_logic_report last = {0};
	struct cn_phrase ids = {0};
	struct cn_phrase p = {0};

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		const struct cn_logic_report logic = cn_replica_query_logic(s, r);

		if (logic.verdict == CN_REPLIES_UNDECIDED) {
			cn_phrase_append(&ids, "%s%u", last.verdict != 0 ? ", " : "", r->id);
			last = logic;
		}
	}
	if (last.verdict != 0) {
		cn_phrase_append(&p,
			"The replies or timers of group \"%s\" differ at indexes %" PRIu64
			" to %" PRIu64
			", and no majority agrees (replicas: %s). Check that all run the same "
			"rules, and that replies have no padding, stale buffer or local time; or "
			"else set no_reply_comparison.",
			g->name, last.first, last.last, ids.text);
	}
	return p;
}

struct cn_phrase cn_logic_output_doubts(const struct cn_status *s, const struct cn_replica_group *g)
{
	struct cn_phrase p = cn_logic_output_undecided(s, g);
	struct cn_phrase ids = {0};
	bool compares = false;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		const uint32_t verdict = cn_replica_query_logic(s, r).verdict;

		compares |= verdict != CN_REPLIES_UNKNOWN && verdict != CN_REPLIES_OFF;
		if (verdict == CN_REPLIES_UNCOMPARED) {
			cn_phrase_append(&ids, "%s%u", ids.text[0] != '\0' ? ", " : "", r->id);
		}
	}
	if (p.text[0] != '\0') {
		cn_phrase_append(&p, "\n");
	} else if (ids.text[0] != '\0') {
		cn_phrase_append(&p,
			"No replies of group \"%s\" could be compared yet (replicas: %s), so "
			"changed rules would not show.\n",
			g->name, ids.text);
	}
	if (compares && g->end - g->begin < (ptrdiff_t)g->replicas) {
		cn_phrase_append(&p,
			"A voter of group \"%s\" is not running. If it is getting a new program, "
			"wait until its replies have been compared.\n",
			g->name);
	}
	return p;
}
