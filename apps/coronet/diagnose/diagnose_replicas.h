/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule of `coronet diagnose` for groups of replicas. */
#ifndef CN_DIAGNOSE_REPLICAS_H
#define CN_DIAGNOSE_REPLICAS_H

#include "apps/coronet/diagnose/findings.h"

/** Reports each group that refuses writes, lacks copies or has rolled back. @role any */
void cn_diagnose_replicas(const struct cn_status *s, struct cn_findings *f);

#endif
