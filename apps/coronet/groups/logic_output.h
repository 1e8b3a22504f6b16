/* SPDX-License-Identifier: BSD-3-Clause */
/* The version of a service's logic and the comparison of its replies, as text and as JSON. */
#ifndef CN_LOGIC_OUTPUT_H
#define CN_LOGIC_OUTPUT_H

#include "apps/coronet/groups/replica_output.h"

/** Prints a replica's further line in `coronet groups`, if it has one. @role any */
void cn_logic_output_print(const struct cn_status *s, const struct cn_status_replica *r, FILE *out);

/** Adds the keys of a replica that reports them to its `service`. @role any */
void cn_logic_output_json(
	const struct cn_status *s, const struct cn_status_replica *r, json_t *service);

/** @return a sentence on replies that differ while no majority decides; or "". @role any */
struct cn_phrase cn_logic_output_undecided(
	const struct cn_status *s, const struct cn_replica_group *g);

/** @return lines on that, and on replies that could not be compared; or "". @role any */
struct cn_phrase cn_logic_output_doubts(
	const struct cn_status *s, const struct cn_replica_group *g);

#endif
