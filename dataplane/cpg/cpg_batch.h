/* SPDX-License-Identifier: BSD-3-Clause */
/* Batches of one process's messages, from its submit queue and to the local members. */
#ifndef CN_CPG_BATCH_H
#define CN_CPG_BATCH_H

#include "dataplane/sync/batches.h"

/** What the daemon calls. */
extern const struct cn_engine_batches cn_cpg_batch_ops;

#endif
