/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detectors' lines of a transcript; see detector_notes.h.
 */
#include "tests/sim/quorum/detector_notes.h"

#include "dataplane/detector/detector_state.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/quorum/votes.h"

#include <stdio.h>
#include <string.h>

#define NOTE_MAX 2048

static char last_note[CN_VOTES_NODES_MAX][NOTE_MAX];

static const char *word(bool applies, const char *text)
{
	return applies ? text : "";
}

static void describe_peer(const struct cn_detector *d, uint32_t idx, FILE *out)
{
	static const char *const losses[] = {"", " doubtful", " lossy"};
	static const char *const holds[] = {"", " unclaimed", " waived"};
	const struct cn_detector_node *node = &d->node[idx];

	(void)fprintf(out, ", %u:%s%s%s%s%s%s%s%s", node->id,
		word(cn_detector_says(d, d->me, idx, CN_PATH_HEARD), " heard"),
		losses[cn_loss_class(d->node[d->me].row[idx].loss_pct)],
		word(cn_detector_says(d, d->me, idx, CN_PATH_HELD), " held"),
		word(cn_detector_says(d, d->me, idx, CN_PATH_EXPIRED), " expired"),
		word(cn_detector_says(d, d->me, idx, CN_PATH_ACCEPTED), " accepted"),
		word(cn_detector_says(d, d->me, idx, CN_PATH_CHOSEN), " chosen"),
		word(node->chosen, " proposed"), holds[node->lease.hold]);
}

void cn_detector_note(struct cn_sim *s, const struct cn_detector *d)
{
	static const char *const standings[] = {"backed", "unbacked", "withdrawn"};
	char note[NOTE_MAX] = "";
	FILE *out = fmemopen(note, sizeof note - 1, "w");

	cn_assert(out != NULL && d->me < CN_VOTES_NODES_MAX);
	(void)fprintf(out, "detector: %s%s%s",
		word(cn_detector_announces(d, d->me, CN_HEARTBEAT_AGREED), "agreed, "),
		word(d->node[d->me].head.tentative, "tentative, "), standings[d->standing]);
	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me) {
			describe_peer(d, i, out);
		}
	}
	(void)fclose(out);
	if (strcmp(note, last_note[d->me]) != 0) {
		memcpy(last_note[d->me], note, sizeof note);
		cn_trace_note(&s->trace, s->node[d->conf.me - 1]->proc, "%s", note);
	}
}
