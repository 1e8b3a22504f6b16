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
	bool folds; /**< of a series, only the first few are spelt out */
};

/** Findings that say the same of one node after the other. Zeroed: none yet. */
struct cn_findings_series {
	uint32_t n;
	struct cn_status_ids folded;
};

/**
 * Adds a finding.
 *
 * @param kind one word for programs, which never changes once released
 * @role any
 */
__attribute__((format(printf, 3, 4))) void cn_findings_add(
	struct cn_findings *f, const char *kind, const char *fmt, ...);

/** @return whether to add a node's finding; if not, the series has noted the node. @role any */
bool cn_findings_admit(const struct cn_findings *f, struct cn_findings_series *series, uint32_t id);

/**
 * Ends a series with one finding for the nodes that it has noted, if any.
 *
 * @param predicate follows "N more nodes"
 * @role any
 */
void cn_findings_fold(struct cn_findings *f, const struct cn_findings_series *series,
	const char *kind, const char *predicate);

#endif
