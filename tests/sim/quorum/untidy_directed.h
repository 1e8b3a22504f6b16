/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays: fixed sequences of untidy faults, so that each rule is needed in a short test.
 * The seed still draws the timeouts, the network and the transport.
 */
#ifndef CN_UNTIDY_DIRECTED_H
#define CN_UNTIDY_DIRECTED_H

#include "tests/sim/quorum/untidy.h"

struct cn_directed {
	void (*play)(struct cn_untidy *u);
	uint32_t n_nodes;
	enum cn_untidy_option option;
	void (*adjust)(struct cn_sim_options *o); /**< changes what the seed has drawn; or NULL */
};

/** @return how many seeds, from 1 on, are directed plays. */
uint64_t cn_directed_seeds(void);

/** @return the play of a seed; NULL if its faults are random. */
const struct cn_directed *cn_directed_of(uint64_t seed);

#endif
