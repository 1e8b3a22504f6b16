/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The mode and the sequencer of the next epoch, and when to call for one. A bad choice costs time,
 * and never a write.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Unanswered pings that depose a sequencer. Each takes a tick, so an own pause does not count. */
#define PINGS_MAX 8u
/** What an election costs: a promise, and the epoch's first entry. */
#define ELECTION_SYNCS 2u
/** A writer takes over from an idle sequencer after so many messages, and CN_TIME_TAKEOVER. */
#define TAKEOVER_MESSAGES 32u
/** The waits before a suspicion and before a takeover double so often. */
#define DOUBLINGS_MAX 5u

bool cn_direct_is_possible(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (!d->group.peers[i].has_datagrams) {
			return false;
		}
	}
	return cn_durable_offers_datagrams(d);
}

/** By the records, so that a joiner knows it too. @return 0 if the last sequencer has gone */
static uint64_t incumbent(const struct cn_durable *d)
{
	const struct cn_durable_record *latest = &d->history.published;

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		const struct cn_durable_record *r = &d->group.peers[i].record;

		/* Among records of one epoch, prefer the sequencer's. */
		if (r->epoch + ((r->flags & CN_RECORD_SEQUENCES) != 0) > latest->epoch) {
			latest = r;
		}
	}
	return latest->flags & CN_RECORD_SEQUENCES ? latest->incarnation : 0;
}

/** Whether it would make a good sequencer, by what it also knows between two epochs. */
static bool could_serve(const struct cn_durable *d)
{
	return cn_durable_is_fit(d, CN_DUTY_SERVE) && d->apply.phase == CN_STATE_WHOLE &&
	       d->log.state.mark == CN_MARK_NONE && !d->log.full &&
	       cn_durable_is_voter(&d->history.voters, d->log.state.replica) &&
	       cn_durable_keeps_up(d, d->log.last.index);
}

/**
 * The answers do not say who differs, and a sequencer that does would resign at once. So beside
 * such a replica the proposal names a fit one.
 *
 * @return 0 if the answers are to decide
 */
static uint64_t fit_candidate(const struct cn_durable *d, uint64_t passed_over)
{
	const struct cn_durable_peer *peer = cn_durable_fit_peer(d, CN_DUTY_SERVE, passed_over);
	bool all_are_fit = cn_durable_is_fit(d, CN_DUTY_SERVE);

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		all_are_fit &= cn_durable_peer_is_fit(d, &d->group.peers[i], CN_DUTY_SERVE);
	}
	if (all_are_fit) {
		return 0;
	}
	if (d->host.incarnation != passed_over && could_serve(d)) {
		return d->host.incarnation;
	}
	return peer != NULL ? peer->incarnation : 0;
}

enum cn_durable_kind cn_direct_propose(struct cn_durable *d, struct cn_durable_propose *p)
{
	const struct cn_direct_choice *c = &d->direct.choice;

	/* A joiner that knows nobody yet cannot name the sequencer, or tell who has datagrams. */
	if (!cn_direct_is_possible(d) || (d->group.n_peers == 0 && !cn_durable_in_epoch(d))) {
		return CN_DURABLE_PROPOSE;
	}
	p->passed_over = c->passed_over;
	p->sequencer = c->candidate != 0 ? c->candidate : incumbent(d);
	if (p->sequencer == 0 || p->sequencer == p->passed_over) {
		p->sequencer = fit_candidate(d, p->passed_over);
	}
	return CN_DURABLE_PROPOSE_DIRECT;
}

uint64_t cn_direct_choose(const struct cn_durable *d, const struct cn_voters *voters)
{
	const struct cn_durable_election *e = &d->election;
	const struct cn_durable_ballot *best = e->ballots;
	uint32_t best_rank = 0;

	for (const struct cn_durable_ballot *b = e->ballots; b < e->ballots + e->n_ballots; b++) {
		const bool fit = b->has_history && b->answer.mark == CN_MARK_NONE;
		const uint32_t rank = (uint32_t)cn_durable_is_voter(voters, b->id) << 2 |
				      (uint32_t)fit << 1 | (b->incarnation != e->passed_over);

		if (rank > best_rank || (rank == best_rank && cn_durable_is_later(&b->answer.last,
								      &best->answer.last))) {
			best = b;
			best_rank = rank;
		}
	}
	return best->incarnation;
}

void cn_direct_note_proposal(struct cn_durable *d)
{
	d->direct.choice.called = false;
	d->direct.choice.candidate = 0;
}

void cn_direct_reset_choice(struct cn_durable *d)
{
	struct cn_direct_choice *c = &d->direct.choice;

	cn_assert(d->election.phase == CN_ELECTION_DECIDED);
	c->passed_over = c->n_own_writes = c->n_pings = 0;
	c->is_chosen &= d->election.sequencer == d->host.incarnation;
	c->quiet_since = d->host.clock(d->host.env);
}

void cn_direct_note_writer(struct cn_durable *d, uint64_t incarnation)
{
	struct cn_direct_choice *c = &d->direct.choice;

	if (incarnation == d->election.sequencer) {
		c->n_own_writes = 0;
	} else if (incarnation == d->host.incarnation && c->n_own_writes++ == 0) {
		c->writer_since = d->now;
	}
}

void cn_direct_pass_over_self(struct cn_durable *d)
{
	d->direct.choice.passed_over = d->host.incarnation;
}

static void call_election(struct cn_durable *d, enum cn_election_cause cause)
{
	d->direct.choice.called = true;
	cn_durable_call_election(d, cause);
}

void cn_direct_depose(struct cn_durable *d, enum cn_election_cause cause)
{
	d->direct.choice.passed_over = d->election.sequencer;
	call_election(d, cause);
}

/** Only if the others commit without this replica can one of them do better. */
static bool should_resign(const struct cn_durable *d)
{
	const struct cn_durable_history *h = &d->history;

	if (!cn_durable_serving(d)) {
		return false;
	}
	if (!cn_durable_is_voter(&h->voters, d->log.state.replica)) {
		return h->commit >= h->voters.index;
	}
	return d->log.full ? h->commit > d->log.last.index
			   : !cn_durable_keeps_up(d, d->log.last.index);
}

/** A sequencer that differs names its successor, or two such replicas could take turns. */
static void resign_if_due(struct cn_durable *d)
{
	const struct cn_durable_peer *successor =
		cn_durable_is_fit(d, CN_DUTY_SERVE) ? NULL
						    : cn_durable_fit_peer(d, CN_DUTY_SERVE, 0);

	if (successor != NULL || should_resign(d)) {
		d->direct.choice.candidate = successor != NULL ? successor->incarnation : 0;
		cn_direct_depose(d, CN_ELECT_RESIGN);
	}
}

bool cn_direct_could_take_over(const struct cn_durable *d)
{
	return cn_durable_reason(d) == CORONET_REASON_NONE && !should_resign(d);
}

/** A write of the sequencer saves one hop, but that is no reason to undo an administrator's choice.
 */
static bool should_take_over(struct cn_durable *d)
{
	const struct cn_direct_choice *c = &d->direct.choice;
	const struct cn_durable_peer *sequencer;

	if (c->n_own_writes < TAKEOVER_MESSAGES ||
		d->now < c->writer_since + (CN_TIME_TAKEOVER(d) << c->n_takeovers)) {
		return false;
	}
	sequencer = cn_durable_peer(d, d->election.sequencer);
	if (sequencer != NULL && (sequencer->record.flags & CN_RECORD_CHOSEN)) {
		return false;
	}
	return cn_direct_could_take_over(d);
}

static cn_ns ping_interval(const struct cn_durable *d, const struct cn_durable_peer *sequencer)
{
	const cn_ns rtt = sequencer != NULL ? sequencer->connection.out[CN_STREAM_UNICAST].rtt : 0;
	const bool waits = d->window.n_done != d->window.n_written || cn_durable_has_open_read(d);
	const cn_ns idle = CN_TIME_PING_IDLE(d);
	const cn_ns waiting = CN_TIME_PING_WAITING(d) + rtt / 2;

	return waits && rtt != 0 ? cn_ns_min(waiting << d->direct.choice.n_suspicions, idle)
				 : idle << d->direct.choice.n_suspicions;
}

/** Answers to pings do not suffice: a path may lose only the longer datagrams with the writes. */
static bool reaches_sequencer(struct cn_direct_choice *c, const struct cn_stream_sender *stream)
{
	const bool takes_data = stream->received == stream->sent || stream->received != c->received;
	const bool heard = c->heard;

	c->heard = false;
	c->received = stream->received;
	return heard && takes_data;
}

/** On slow disks, a short stall of the sequencer is cheaper than its replacement. */
static bool is_worth_an_election(const struct cn_durable *d)
{
	const cn_ns sync = cn_ns_min(cn_durable_majority_sync(d), CN_TIME_SYNC_MAX(d));

	return d->now - d->direct.choice.first_ping_at >= ELECTION_SYNCS * sync;
}

static void watch_sequencer(struct cn_durable *d)
{
	struct cn_direct_choice *c = &d->direct.choice;
	struct cn_durable_peer *sequencer = cn_durable_peer(d, d->election.sequencer);
	const cn_ns interval = ping_interval(d, sequencer);

	if (sequencer != NULL &&
		reaches_sequencer(c, &sequencer->connection.out[CN_STREAM_UNICAST])) {
		c->n_pings = 0;
		c->quiet_since = d->now;
		if (d->now - c->suspected_at > CN_TIME_TRUST(d)) {
			c->n_suspicions = 0;
		}
	}
	if (!cn_durable_reached(d, c->quiet_since + interval)) {
		return;
	}
	c->quiet_since = d->now;
	cn_durable_wake(d, d->now + interval);
	if (c->n_pings++ == 0) {
		c->first_ping_at = d->now;
	}
	if (c->n_pings > PINGS_MAX && is_worth_an_election(d)) {
		c->n_suspicions += c->n_suspicions < DOUBLINGS_MAX;
		c->suspected_at = d->now;
		cn_direct_depose(d, CN_ELECT_SUSPICION);
	} else if (sequencer != NULL) {
		sequencer->connection.out[CN_STREAM_UNICAST].probe_at = 0;
	}
}

void cn_direct_choice_tick(struct cn_durable *d)
{
	const struct cn_durable_election *e = &d->election;
	struct cn_direct_choice *c = &d->direct.choice;

	if (e->phase == CN_ELECTION_NONE || c->called) {
		return;
	}
	if (e->mode == CN_MODE_ORDERED) {
		/* The proposer alone knows why the epoch is ordered. An upgrade commits first. */
		if (e->proposer == d->host.incarnation && cn_durable_in_epoch(d) &&
			(!e->upgrades || d->history.commit >= d->history.opened) &&
			cn_direct_is_possible(d)) {
			call_election(d, CN_ELECT_MODE);
		}
	} else if (!cn_direct_is_possible(d)) {
		call_election(d, CN_ELECT_MODE);
	} else if (!cn_durable_in_epoch(d)) {
		return;
	} else if (e->sequencer == d->host.incarnation) {
		resign_if_due(d);
	} else if (should_take_over(d)) {
		c->n_takeovers += c->n_takeovers < DOUBLINGS_MAX;
		c->candidate = d->host.incarnation;
		call_election(d, CN_ELECT_TAKEOVER);
	} else if (cn_durable_is_voter(&d->history.voters, d->log.state.replica)) {
		watch_sequencer(d);
	}
}
