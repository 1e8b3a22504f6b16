/* SPDX-License-Identifier: BSD-3-Clause */
/* One simulated run of libcoronet's replicas, as clients of the simulator's nodes. */
#ifndef CN_REPLICA_RUN_H
#define CN_REPLICA_RUN_H

#include "tests/sim/replica/replica_model.h"

/**
 * Runs a seed.
 *
 * @param verbose print each replica's views and control messages
 * @param marks   [CN_MODEL_N_MARKS] what the run has seen is added
 * @param ret     the violations
 */
void cn_replica_run(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret);

#endif
