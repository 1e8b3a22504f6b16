/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Planned hand-overs, each by an ordinary proposal that passes the sequencer over.
 *
 * A sequencer that stops sends it as its last message, and does not answer it. Closing its
 * directory can take seconds, in which it would be silent but still a member.
 *
 * For `coronet replica hand-over`, the successor sends it. Only that replica knows whether it runs
 * and keeps up right now, and a successor that does not would stop all writes.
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

/* An administrator's request. */

void cn_direct_on_hand_over_request(struct cn_durable *d, const struct cn_durable_request *request)
{
	if (request->id == d->log.state.replica) {
		(void)cn_version_request_renew(
			&d->direct.hand_over, request->nonce); /* new or not */
	}
}

/** @return why this replica cannot be the sequencer; CN_UPGRADE_UNDER_WAY if it can, or soon may */
static enum cn_upgrade_outcome obstacle(const struct cn_durable *d)
{
	switch ((uint32_t)cn_durable_reason(d)) {
	case CORONET_REASON_NONE:
		break;
	case CORONET_REASON_ELECTION:
		return CN_UPGRADE_UNDER_WAY;
	case CORONET_REASON_NOT_ADDED:
		return CN_UPGRADE_NO_VOTER;
	case CORONET_REASON_DIFFERS:
		return CN_UPGRADE_DIFFERS;
	case CORONET_REASON_CATCHING_UP:
	case CORONET_REASON_DISK_FULL:
		return CN_UPGRADE_BEHIND;
	default:
		return CN_UPGRADE_NO_MAJORITY;
	}
	if (!cn_direct_is_possible(d)) {
		return CN_UPGRADE_ORDERED;
	}
	if (!cn_direct_could_take_over(d) || d->log.state.mark != CN_MARK_NONE) {
		return CN_UPGRADE_BEHIND;
	}
	return CN_UPGRADE_UNDER_WAY;
}

/**
 * Only a request that has just arrived calls an election. So two commands that name different
 * replicas cause no storm of elections, and a request that had to wait ends with its command.
 */
static enum cn_upgrade_outcome pursue(struct cn_durable *d, struct cn_version_request *request)
{
	const enum cn_upgrade_outcome outcome = obstacle(d);

	if (outcome != CN_UPGRADE_UNDER_WAY) {
		return outcome;
	}
	if (cn_durable_sequences(d)) {
		d->direct.choice.is_chosen = true;
		if (cn_durable_current(d)) {
			request->outcome = CN_UPGRADE_DONE;
			request->reply_is_due = true;
			cn_durable_wake(d, d->now); /* for the record that says so */
		}
	} else if (request->reply_is_due && cn_durable_in_direct_epoch(d) &&
		   cn_durable_current(d) && !d->direct.choice.called) {
		d->direct.choice.candidate = d->host.incarnation;
		cn_direct_depose(d, CN_ELECT_HAND_OVER);
	}
	return request->outcome;
}

void cn_direct_hand_over_tick(struct cn_durable *d)
{
	struct cn_version_request *request = &d->direct.hand_over;
	enum cn_upgrade_outcome outcome;

	if (CN_LIKELY(request->nonce == 0)) {
		return;
	}
	outcome = cn_version_request_is_open(d, request) ? pursue(d, request) : request->outcome;
	if (request->reply_is_due) {
		cn_version_request_reply(d, request,
			(struct cn_upgrade_reply){.outcome = outcome, .id = d->log.state.replica});
	}
}
