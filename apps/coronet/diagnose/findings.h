/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the rules of `coronet diagnose` put what they find: lines of text, or a JSON array.
 */
#ifndef CN_FINDINGS_H
#define CN_FINDINGS_H

#include "apps/coronet/status/json.h"
#include "apps/coronet/status/status_text.h"

/** Bytes of a sentence: a phrase and the words around it. */
#define CN_FINDINGS_SENTENCE_CAP (sizeof(struct cn_phrase) + 256)

/** Their number has no limit. */
struct cn_findings {
	uint32_t n;
	json_t *array; /**< NULL: they are printed to out */
	FILE *out;
};

/**
 * Adds a finding.
 *
 * @param kind one word for programs, which never changes once released
 * @role any
 */
__attribute__((format(printf, 3, 4))) void cn_findings_add(
	struct cn_findings *f, const char *kind, const char *fmt, ...);

#endif
