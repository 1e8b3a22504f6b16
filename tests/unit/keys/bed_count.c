/* SPDX-License-Identifier: BSD-3-Clause */
/* The votes of a ring; see bed_count.h. */
#include "tests/unit/keys/bed_count.h"

#include "controlplane/engines/votequorum/vote.h"

struct bed_count bed_count(const struct cn_vote_conf *options, const uint32_t *votes,
	uint32_t n_nodes, const uint32_t *members, uint32_t n_members)
{
	static struct cn_vote v;
	struct cn_vote_conf conf = *options;

	for (uint32_t i = 0; i < n_nodes; i++) {
		conf.listed_votes += votes[i];
		conf.listed_voters += votes[i] != 0;
	}
	conf.expected = conf.listed_votes + conf.device_votes;
	conf.votes = votes[members[0] - 1];
	cn_vote_init(&v, members[0], &conf, 0);
	v.lowest = 1;
	(void)cn_vote_flags(&v, conf.device_votes != 0 ? CN_VOTE_CAST : 0, 0);
	(void)!cn_vote_view(&v, members, n_members);
	for (uint32_t i = 0; i < n_members; i++) {
		const struct cn_vote_info info = {.node = members[i],
			.votes = votes[members[i] - 1],
			.expected = conf.expected};

		cn_vote_hear(&v, &info);
	}
	cn_vote_activate(&v);
	return (struct bed_count){.quorate = v.quorate,
		.contested = cn_vote_is_contested(&v),
		.votes = cn_vote_members(&v),
		.spare = cn_vote_spare(&v)};
}
