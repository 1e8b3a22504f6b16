/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A sequencer that stops as planned. Closing its directory can take seconds, in which it would be
 * silent but still a member. Its last message is therefore an ordinary proposal, which it does not
 * answer.
 */
#include "ipc-shm/replication/consensus/parts.h"

static bool others_are_majority(const struct cn_durable *d)
{
	const struct cn_voters *voters = &d->history.voters;
	uint32_t n = 0;

	for (uint32_t i = 0; i < voters->n; i++) {
		n += voters->ids[i] != d->log.state.replica &&
		     cn_durable_record_of(d, voters->ids[i]) != NULL;
	}
	return 2 * n > voters->n;
}

uint64_t cn_durable_hand_over(struct cn_durable *d)
{
	if (!cn_durable_alive(d) || !cn_durable_sequences(d) || !others_are_majority(d)) {
		return 0;
	}
	d->now = d->host.clock(d->host.env);
	cn_direct_depose(d, CN_ELECT_HAND_OVER);
	cn_durable_propose(d);
	return d->election.due ? 0 : d->election.highest;
}

bool cn_durable_is_successor(const void *record, size_t len, uint64_t epoch)
{
	struct cn_durable_record r;

	return cn_durable_record_decode(record, len, &r) && r.epoch >= epoch &&
	       (r.flags & CN_RECORD_SEQUENCES) != 0;
}

bool cn_direct_has_handed_over(const struct cn_durable *d, const struct cn_durable_peer *p)
{
	const struct cn_durable_election *e = &d->election;

	for (uint32_t i = 0; i < e->n_ballots; i++) {
		if (e->ballots[i].incarnation == p->incarnation) {
			return false;
		}
	}
	return e->phase != CN_ELECTION_NONE && e->proposer == p->incarnation &&
	       e->passed_over == p->incarnation;
}
