/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * With which nodes AES-GCM is in effect, and why not with the others. Every function takes a status
 * that has passed cn_status_check().
 */
#ifndef CN_GCM_OUTPUT_H
#define CN_GCM_OUTPUT_H

#include "apps/coronet/status/json.h"
#include "controlplane/status/status.h"

#include <stdio.h>

/** Lists the nodes that are in one state. @role any */
void cn_gcm_output_nodes(
	const struct cn_status *s, enum cn_status_gcm state, struct cn_status_ids *ret);

/** Prints a line for each state that a node is in; none without the setting. @role any */
void cn_gcm_output_print(const struct cn_status *s, FILE *out);

/** @return a new JSON object with the setting, and the nodes in each state. @role any */
json_t *cn_gcm_output_json(const struct cn_status *s);

#endif
