/* SPDX-License-Identifier: BSD-3-Clause */
/* The finding that a member's crash would not be reported to this node. */
#ifndef CN_DIAGNOSE_WATCHERS_H
#define CN_DIAGNOSE_WATCHERS_H

#include "apps/coronet/diagnose/findings.h"

/** Adds one finding for all members whose watchers' probes do not arrive. @role any */
void cn_diagnose_watchers(const struct cn_status *s, struct cn_findings *f);

#endif
