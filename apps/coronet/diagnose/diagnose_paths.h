/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule of `coronet diagnose` for paths that are broken, pass no multicast, have a small MTU,
 * lose packets or are slow.
 */
#ifndef CN_DIAGNOSE_PATHS_H
#define CN_DIAGNOSE_PATHS_H

#include "apps/coronet/diagnose/findings.h"

/** Most findings for each kind of fault; one more counts the remaining paths. */
#define CN_DIAGNOSE_PATHS_LINES 8u

/** Reports the faults of the matrix. Paths that share a node share a line. @role any */
void cn_diagnose_paths(const struct cn_status *s, struct cn_findings *f);

#endif
