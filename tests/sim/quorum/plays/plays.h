/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays: fixed sequences of untidy faults, so that each rule is needed in a short test.
 * Each begins with a whole ring that has quorum. Timeouts, network and transport are still drawn.
 */
#ifndef CN_PLAYS_H
#define CN_PLAYS_H

#include "tests/sim/quorum/untidy.h"

struct cn_directed {
	const char *name;
	void (*play)(struct cn_untidy *u);
	uint32_t n_nodes;
	enum cn_untidy_option option;
	void (*adjust)(struct cn_sim_options *o); /**< changes what the seed has drawn; or NULL */
};

#define CN_PLAY(name, n_nodes, option, adjust)              \
	{                                                   \
#name, play_##name, n_nodes, option, adjust \
	}

/** The plays of one file. */
struct cn_plays {
	const struct cn_directed *play;
	size_t n;
};

extern const struct cn_plays cn_plays_of_leases, cn_plays_of_outsiders, cn_plays_of_choice,
	cn_plays_of_membership, cn_plays_of_patience, cn_plays_of_rivals, cn_plays_of_restarts,
	cn_plays_of_operators;

/** @return how many seeds, from 1 on, are directed plays. */
uint64_t cn_directed_seeds(void);

/** @return the play of a seed; NULL if its faults are random. */
const struct cn_directed *cn_directed_of(uint64_t seed);

/** @return what a run draws from: its seed, or for a play a number that no new play changes. */
uint64_t cn_directed_draw(uint64_t seed);

#endif
