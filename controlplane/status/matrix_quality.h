/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds what slows a ring without breaking it: nodes that stall, and paths that lose packets or are
 * slow. Called by matrix_collect.c. Pure.
 */
#ifndef CN_MATRIX_QUALITY_H
#define CN_MATRIX_QUALITY_H

#include "controlplane/status/status.h"
#include "dataplane/detector/snapshot.h"

/** A path is lossy from this share of missed heartbeats [%], if that lasts so many intervals. */
#define CN_MATRIX_LOSSY_PERCENT 15u
#define CN_MATRIX_LOSSY_BEATS   10u
/** A path is slow if its round trip stays capped for so many intervals, which is two probes. */
#define CN_MATRIX_SLOW_BEATS 25u

/**
 * Fills s->quality, and marks the paths that are lossy or slow and have no other fault.
 *
 * @param poor_at [snap->n * snap->n] since when each path has been so, or 0; updated
 * @param s       its peers and paths are filled
 * @role control; O(n^2)
 */
void cn_matrix_quality_collect(cn_ns *poor_at, const struct cn_snapshot *snap, struct cn_status *s);

#endif
