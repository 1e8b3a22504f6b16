/* SPDX-License-Identifier: BSD-3-Clause */
/* The runs of sim_load in which disks are finite and writers unpaced. */
#ifndef CN_SIM_FINITE_DISKS_H
#define CN_SIM_FINITE_DISKS_H

#include "tests/sim/seeds.h"

/** Runs one seed, and reports the violations. @return the number of snapshots that were taken */
uint64_t cn_finite_disks_run(
	uint64_t seed, bool has_shortages, bool verbose, struct cn_check *check);

#endif
