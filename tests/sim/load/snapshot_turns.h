/* SPDX-License-Identifier: BSD-3-Clause */
/* The runs of sim_load in which snapshots hold their replicas. */
#ifndef CN_SIM_SNAPSHOT_TURNS_H
#define CN_SIM_SNAPSHOT_TURNS_H

#include "tests/sim/seeds.h"

/** Runs one seed, and reports the violations. @return the number of snapshots that were judged */
uint64_t cn_snapshot_turns_run(uint64_t seed, bool verbose, struct cn_check *check);

#endif
