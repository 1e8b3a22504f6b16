/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is wrong with a cluster, judged from the status of one daemon alone. Every function takes a
 * status that has passed cn_status_check().
 */
#ifndef CN_DIAGNOSE_H
#define CN_DIAGNOSE_H

#include "apps/coronet/status/fold.h"
#include "apps/coronet/status/json.h"
#include "controlplane/status/status_page.h"
#include "rings/base/time.h"

/** A status that is older than this was written by a thread that hangs. */
#define CN_DIAGNOSE_STALE CN_SEC(10)

/**
 * Tests whether a status is new enough to be judged.
 *
 * @param errbuf [errlen] why not
 * @return true if it is
 * @role any
 */
CN_MUST_CHECK bool cn_diagnose_is_current(
	const struct cn_status *s, cn_ns now, char *errbuf, size_t errlen);

/** Prints a line for each finding, or that there is none. @return the findings. @role any */
uint32_t cn_diagnose_print(const struct cn_status *s, enum cn_detail detail, FILE *out);

/** @return the same as a new JSON object. @role any */
json_t *cn_diagnose_json(const struct cn_status *s, enum cn_detail detail);

/** Prints all findings as one JSON object. @return the number of findings. @role any */
uint32_t cn_diagnose_print_json(const struct cn_status *s, FILE *out);

#endif
