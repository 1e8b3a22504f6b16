/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule of `coronet diagnose` for quorum, and for votes that are missing while it still holds.
 */
#ifndef CN_DIAGNOSE_VOTES_H
#define CN_DIAGNOSE_VOTES_H

#include "apps/coronet/diagnose/findings.h"

/** Reports a lack of quorum, a quorum device without a vote, and a quorum at risk. @role any */
void cn_diagnose_votes(const struct cn_status *s, struct cn_findings *f);

#endif
