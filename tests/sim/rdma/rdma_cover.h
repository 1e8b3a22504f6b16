/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the transitions of rdma_states.c that sim_rdma reaches, and prints them in transcripts. */
#ifndef CN_RDMA_COVER_H
#define CN_RDMA_COVER_H

#include "tests/sim/seeds.h"

/**
 * Gives the program a mark for each state that a row of the table names. An event from outside has
 * one more, for all the states that ignore it.
 */
void cn_rdma_cover_init(struct cn_seeds_program *program);

/** Counts in these marks from now on. */
void cn_rdma_cover_count(uint64_t *marks);

#endif
