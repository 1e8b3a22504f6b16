/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Searches the sets without a fault; see soundness.h.
 */
#include "tests/sim/quorum/soundness.h"

#include "rings/base/scale.h"

/** @return for how long after its end a fault can show in the detectors' view. */
static cn_ns aftermath(const struct cn_untidy *u)
{
	return u->sim->opt.patience * 3 / 2;
}

/** @return the nodes whose paths to this one have had no fault, nor its aftermath, from `at` on;
 * nor have the two ends. */
static uint64_t sound_peers(const struct cn_untidy *u, uint32_t a, cn_ns at)
{
	uint64_t peers = 0;

	for (uint32_t b = 0; b < u->sim->opt.n_nodes; b++) {
		cn_ns ends = CN_MAX(u->sound_from[a][a], u->sound_from[b][b]);
		cn_ns from = CN_MAX(ends, u->sound_from[a][b]);

		peers |= (uint64_t)(from == 0 || from + aftermath(u) <= at) << b;
	}
	return peers;
}

/** @return the nodes of the set that have a fault within it. */
static uint64_t faulty_nodes(const struct cn_untidy *u, uint64_t set, cn_ns at)
{
	uint64_t faulty = 0;

	for (uint32_t i = 0; i < u->sim->opt.n_nodes; i++) {
		faulty |= (set >> i & 1) != 0 ? set & ~sound_peers(u, i, at) : 0;
	}
	return faulty;
}

/* A large cluster has too many sets to try those that lack a node without any fault. */
bool cn_has_sound_quorum(const struct cn_untidy *u, uint32_t idx, const struct cn_vote *rule)
{
	cn_ns now = u->sim->now;
	uint64_t peers = sound_peers(u, idx, now);
	uint64_t optional = cn_scale_is_large(u->sim->opt.n_nodes) ? faulty_nodes(u, peers, now)
								   : peers & ~(1ul << idx);
	uint32_t least = rule != NULL ? 1 : u->votes.conf.expected / 2 + 1;
	uint64_t absent = 0;

	do {
		uint64_t set = peers & ~absent;

		if (cn_votes_of(&u->votes, set) >= least && faulty_nodes(u, set, now) == 0 &&
			(rule == NULL || cn_votes_would_have(&u->votes, rule, set))) {
			return true;
		}
		absent = (absent - optional) & optional; /* the next subset */
	} while (absent != 0);
	return false;
}
