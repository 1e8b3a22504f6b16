/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns what is known against a replica into its doubts: the comparison of replies, the last
 * `coronet replica check`, and the state of its TLS. No doubt touches its log or its vote.
 */
#include "ipc-shm/replication/consensus/fitness.h"

#include "ipc-shm/replication/consensus/parts.h"

void cn_durable_note_handshakes(
	struct cn_durable *d, enum cn_handshakes which, uint64_t valid_until_s)
{
	d->fitness.handshakes = which;
	d->fitness.own.valid_until_s = valid_until_s;
}

/**
 * A check compares part by part, so each replica can be outvoted in some part. Half of the voters
 * are enough to uphold a verdict, or the removal of a third would end it.
 */
static uint32_t doubts_of_check(const struct cn_durable *d, uint32_t id)
{
	const struct cn_durable_digests *all = &d->digests;
	const struct cn_voters *voters = &d->history.voters;
	bool is_odd = false;
	uint32_t n_odd = 0;

	for (uint32_t i = 0; i < all->n_verdicts; i++) {
		if (all->verdicts[i].difference == CN_DIFFERENCE_ODD) {
			is_odd |= all->verdicts[i].id == id;
			n_odd += cn_durable_is_voter(voters, all->verdicts[i].id);
		}
	}
	return is_odd && (2 * n_odd <= voters->n || CN_MUTANT(fitness_check_bars_majority))
		       ? CN_DOUBT_DIFFERS
		       : 0;
}

void cn_durable_fitness_tick(struct cn_durable *d)
{
	struct cn_durable_fitness *f = &d->fitness;
	const uint32_t doubts =
		cn_doubts_of_replies(d->spans.verdict.verdict) |
		doubts_of_check(d, d->log.state.replica) |
		(d->log.state.differs & CN_DIFFERS_REPLIES ? CN_DOUBT_OUTVOTED : 0) |
		(f->handshakes != CN_HANDSHAKES_ALL ? CN_DOUBT_HANDSHAKE : 0);

	if (doubts != f->own.doubts) {
		f->own.doubts = doubts;
		cn_durable_wake(d, d->now);
	}
}

/** @return whether the state that a start would begin with differs */
static bool stored_state_differs(const struct cn_durable *d)
{
	const uint64_t snapshot = d->log.snapshot.point.index;
	const bool is_known = (d->log.state.differs & CN_DIFFERS_STATE) != 0;

	if (d->apply.phase != CN_STATE_WHOLE || d->apply.point.index < snapshot) {
		return is_known;
	}
	if (CN_LIKELY(cn_durable_is_fit(d, CN_DUTY_SERVE)) || CN_MUTANT(fitness_snapshot_acquits)) {
		return false;
	}
	/*
	 * A start compares only what it replays. Replies that differ in this run say nothing
	 * against a snapshot from before it, but a check does not show since when a state has
	 * differed.
	 */
	return is_known || d->config.own_state || snapshot > d->spans.from ||
	       d->snapshot.file != CN_FILE_NONE ||
	       (snapshot != 0 && doubts_of_check(d, d->log.state.replica) != 0);
}

static bool replies_have_differed(const struct cn_durable *d)
{
	const uint32_t verdict = d->spans.verdict.verdict;

	return verdict == CN_REPLIES_DIFFER ||
	       ((d->log.state.differs & CN_DIFFERS_REPLIES) && verdict != CN_REPLIES_AGREE &&
		       !cn_durable_is_sole_voter(d));
}

uint64_t cn_durable_differences(const struct cn_durable *d)
{
	return (stored_state_differs(d) ? CN_DIFFERS_STATE : 0) |
	       (replies_have_differed(d) ? CN_DIFFERS_REPLIES : 0);
}

bool cn_durable_must_replace_state(const struct cn_durable *d)
{
	/* A sole voter has nobody to ask, and is the majority now. */
	return (d->log.state.differs & CN_DIFFERS_STATE) && !d->fitness.has_peers_snapshot &&
	       !cn_durable_is_sole_voter(d);
}

bool cn_durable_peer_is_fit(
	const struct cn_durable *d, const struct cn_durable_peer *p, enum cn_replica_duty duty)
{
	const struct cn_durable_report *r = cn_durable_report_of(d, p);

	return cn_is_fit((r != NULL ? r->doubts : 0) | doubts_of_check(d, p->id), duty);
}

bool cn_durable_is_known_unfit(const struct cn_durable *d, uint32_t id)
{
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		if (p->id == id && !cn_durable_peer_is_fit(d, p, CN_DUTY_SERVE)) {
			return true;
		}
	}
	return false;
}

const struct cn_durable_peer *cn_durable_fit_peer(
	const struct cn_durable *d, enum cn_replica_duty duty, uint64_t except)
{
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		const struct cn_durable_report *r = cn_durable_report_of(d, p);

		if (p->incarnation != except && r != NULL && r->is_copy &&
			cn_durable_record_of(d, p->id) == &p->record &&
			cn_durable_keeps_up(d, p->record.logged) &&
			cn_durable_peer_is_fit(d, p, duty)) {
			return p;
		}
	}
	return NULL;
}

bool cn_durable_attracts_clients(const struct cn_durable *d)
{
	/* The clients that still get through must keep a replica, if all have the same fault. */
	return cn_durable_is_fit(d, CN_DUTY_ADMIT) ||
	       (cn_durable_is_fit(d, CN_DUTY_SERVE) &&
		       d->fitness.handshakes == CN_HANDSHAKES_SOME &&
		       cn_durable_fit_peer(d, CN_DUTY_ADMIT, 0) == NULL);
}
