/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints or collects a finding; see findings.h.
 */
#include "apps/coronet/diagnose/findings.h"

#include <stdarg.h>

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
