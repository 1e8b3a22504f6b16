/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Availability in random runs whose faults overlap. No rule is right in each of them, so a sweep
 * counts what users would suffer, and each rate has a ceiling.
 */
#ifndef CN_RATES_H
#define CN_RATES_H

#include "tests/sim/quorum/untidy.h"

/** @return true if this run is counted, and not held to Q2 and Q6. */
bool cn_rates_apply(const struct cn_untidy *u);

/** Counts the run from now on, if the rates apply to it. */
void cn_rates_begin(struct cn_untidy *u);

/** Prints the rates. @return how many exceed their ceilings. marks: [CN_SEEN_N] */
uint32_t cn_rates_judge(const uint64_t *marks);

/** Prints the ceilings. @return nothing */
void cn_rates_print_ceilings(void);

#endif
