/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Maps seeds to directed plays; see plays.h.
 */
#include "tests/sim/quorum/plays/plays.h"

#include "rings/base/hash.h"

#include <string.h>

/** Each play has so many seeds in a row. */
#define SEEDS_A_PLAY 3u

static const struct cn_plays *const files[] = {&cn_plays_of_leases, &cn_plays_of_outsiders,
	&cn_plays_of_choice, &cn_plays_of_membership, &cn_plays_of_patience, &cn_plays_of_rivals,
	&cn_plays_of_restarts, &cn_plays_of_operators};

uint64_t cn_directed_seeds(void)
{
	uint64_t n = 0;

	for (size_t i = 0; i < CN_ARRAY_LEN(files); i++) {
		n += SEEDS_A_PLAY * files[i]->n;
	}
	return n;
}

const struct cn_directed *cn_directed_of(uint64_t seed)
{
	uint64_t at = (seed - 1) / SEEDS_A_PLAY;

	for (size_t i = 0; i < CN_ARRAY_LEN(files); at -= files[i++]->n) {
		if (at < files[i]->n) {
			return &files[i]->play[at];
		}
	}
	return NULL;
}

uint64_t cn_directed_draw(uint64_t seed)
{
	const struct cn_directed *d = cn_directed_of(seed);

	return d != NULL ? cn_hash(CN_HASH_INIT, d->name, strlen(d->name)) + seed % SEEDS_A_PLAY
			 : seed;
}
