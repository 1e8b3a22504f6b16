/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The option --mutant of the simulator's programs: switches on one of the deliberate faults of
 * tests/sim/mutants/.
 */
#ifndef CN_SIM_MUTANTS_H
#define CN_SIM_MUTANTS_H

#include <stdbool.h>

/**
 * Switches this fault on for all later runs of the process and its children.
 * @return false, with the reason on standard error, if there is no such fault or the build was
 *         made without -Dmutant=all.
 * @role any
 */
bool cn_sim_mutant_choose(const char *name);

#endif
