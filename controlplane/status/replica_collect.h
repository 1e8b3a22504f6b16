/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists the replicas that the cpg engine knows in the status. */
#ifndef CN_REPLICA_COLLECT_H
#define CN_REPLICA_COLLECT_H

#include "controlplane/engines/loader.h"
#include "controlplane/status/status.h"

/** Adds to a status whose members are set. A group is listed whole or not at all. @role control */
void cn_replica_collect(const struct cn_loader *engines, struct cn_status *s);

#endif
