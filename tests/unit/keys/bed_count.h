/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the votes of one ring of the keys' test bed, with votequorum's arithmetic. */
#ifndef CN_KEYS_BED_COUNT_H
#define CN_KEYS_BED_COUNT_H

#include "controlplane/engines/votequorum/vote_conf.h"

struct bed_count {
	bool quorate;
	bool contested;
	uint32_t votes;
	uint32_t spare;
};

/**
 * Counts as after a ring of all nodes. A quorum device votes for every ring.
 *
 * @param votes   [n_nodes] by node - 1
 * @param members [n_members] ascending, at least one
 */
struct bed_count bed_count(const struct cn_vote_conf *options, const uint32_t *votes,
	uint32_t n_nodes, const uint32_t *members, uint32_t n_members);

#endif
