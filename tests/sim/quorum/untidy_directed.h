/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays: fixed sequences of untidy faults, for the rules that random ones need too rarely.
 * The seed still draws the timeouts, the network and the transport.
 */
#ifndef CN_UNTIDY_DIRECTED_H
#define CN_UNTIDY_DIRECTED_H

#include "tests/sim/quorum/untidy.h"

/** The seeds from this one on take the directed plays in turn. */
#define CN_DIRECTED_FIRST 1000000u
#define CN_DIRECTED_N     11u

struct cn_directed {
	void (*play)(struct cn_untidy *u);
	uint32_t n_nodes;
	enum cn_untidy_option option;
	void (*adjust)(struct cn_sim_options *o); /**< changes what the seed has drawn; or NULL */
};

/** @return the play of a seed; NULL if its faults are random. */
const struct cn_directed *cn_directed_of(uint64_t seed);

#endif
