/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The JSON documents of `coronet serve`. docs/reference/monitoring.md lists their keys; a released
 * key keeps its name and its type. Pure.
 */
#ifndef CN_DOCUMENTS_H
#define CN_DOCUMENTS_H

#include "apps/coronet/serve/reader.h"
#include "apps/coronet/serve/timeline.h"
#include "apps/coronet/status/fold.h"
#include "apps/coronet/status/json.h"

/**
 * Builds /status.json: `coronet status --json` with the findings, the last changes and the token.
 *
 * @param detail   CN_DETAIL_FOLDED makes /summary.json
 * @param epoch_ns the Unix time at which the monotonic clock was 0
 * @return a new object
 * @role any
 */
json_t *cn_documents_status(const struct cn_reader *r, const struct cn_timeline *t,
	enum cn_detail detail, cn_ns epoch_ns);

/** Builds /timeline.json. @param now monotonic. @return a new object. @role any */
json_t *cn_documents_timeline(const struct cn_timeline *t, cn_ns epoch_ns, cn_ns now);

#endif
