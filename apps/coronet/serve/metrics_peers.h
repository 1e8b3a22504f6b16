/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The series of /metrics per node and per link. A node exports only the paths that end at itself,
 * so its series grow with the number of nodes, and all nodes together give the matrix.
 */
#ifndef CN_METRICS_PEERS_H
#define CN_METRICS_PEERS_H

#include "apps/coronet/serve/reader.h"
#include "apps/coronet/status/fold.h"

#include <stdio.h>

/** Folded, a sound peer has no series. @param r is up. @role any */
void cn_metrics_peers_print(const struct cn_reader *r, enum cn_detail detail, FILE *out);

#endif
