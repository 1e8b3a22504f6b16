/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicas of a valid status, as text and as JSON. */
#ifndef CN_REPLICA_OUTPUT_H
#define CN_REPLICA_OUTPUT_H

#include "apps/coronet/status/json.h"
#include "apps/coronet/status/status_text.h"
#include "controlplane/status/replica_query.h"

/** Prints a table for each group of replicas, with an empty line before it. @role any */
void cn_replica_output_print(const struct cn_status *s, FILE *out);

/** Sets `replica_groups`, `absent_groups` and `replicas_omitted` in a document. @role any */
void cn_replica_output_json(const struct cn_status *s, json_t *doc);

/**
 * @return which of a group's replicas are no copies and why, as sentences with a space before each
 * @role any
 */
struct cn_phrase cn_replica_output_causes(
	const struct cn_status *s, const struct cn_replica_group *g);

#endif
