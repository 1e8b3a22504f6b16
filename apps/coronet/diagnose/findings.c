/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints or collects a finding; see findings.h.
 */
#include "apps/coronet/diagnose/findings.h"

#include <stdarg.h>

/** Findings of a series that folded output spells out. */
#define SPELT_OUT 2u

void cn_findings_add(struct cn_findings *f, const char *kind, const char *fmt, ...)
{
	char sentence[CN_FINDINGS_SENTENCE_CAP];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(sentence, sizeof sentence, fmt, ap);
	va_end(ap);
	if (f->array != NULL) {
		json_array_append_new(f->array,
			json_pack("{s:s, s:o}", "kind", kind, "text", cn_json_string(sentence)));
	} else {
		(void)fprintf(f->out, "%s\n", sentence);
	}
	f->n++;
}

bool cn_findings_admit(const struct cn_findings *f, struct cn_findings_series *series, uint32_t id)
{
	if (!f->folds || series->n++ < SPELT_OUT) {
		return true;
	}
	series->folded.id[series->folded.n++] = id;
	return false;
}

void cn_findings_fold(struct cn_findings *f, const struct cn_findings_series *series,
	const char *kind, const char *predicate)
{
	if (series->folded.n != 0) {
		cn_findings_add(f, kind, "%u more node%s %s: %s.", series->folded.n,
			series->folded.n == 1 ? "" : "s", predicate,
			cn_status_text_ranges(&series->folded).text);
	}
}
