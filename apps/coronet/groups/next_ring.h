/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring that would follow if members stopped. A running ring may do without some paths, but a
 * new one needs them all, so a stop can cost further members. This applies the failure detector's
 * own rule (dataplane/detector/choice/clique.h) to the paths of a status.
 */
#ifndef CN_NEXT_RING_H
#define CN_NEXT_RING_H

#include "controlplane/status/status.h"

#include <stdio.h>

/**
 * @param votes [s->members.n] of each member
 * @param gone  the nodes that take no part
 * @param out   gets a line for each member that is left out, with the paths that it lacks
 * @return the other members that the detector would leave out
 * @role any
 */
struct cn_status_ids cn_next_ring_left_out(const struct cn_status *s, const uint32_t *votes,
	const struct cn_status_ids *gone, FILE *out);

/** Writes a line if members stay whose paths the status does not show. @role any */
void cn_next_ring_name_unknown(
	const struct cn_status *s, const struct cn_status_ids *gone, FILE *out);

#endif
