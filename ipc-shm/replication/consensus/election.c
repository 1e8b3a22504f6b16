/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Proposals, promises and answers. All members of a regular configuration see them in one order, so
 * those that saw a proposal agree on the answers to it, and on the place where its epoch begins.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** The timeout doubles up to this multiple of the first. */
#define TIMEOUT_GROWTH 8u
/** No group holds so many elections while one replica is away. */
#define EPOCH_LEAP_MAX ((uint64_t)1 << 32)

bool cn_durable_note_epoch(struct cn_durable *d, uint64_t epoch)
{
	uint64_t known = CN_MAX(d->election.highest, d->log.state.promise);

	/*
	 * One wrong message must not use up the epochs for good. Half a leap keeps this replica's
	 * next proposal acceptable to the others, and still reaches an epoch that is genuine.
	 */
	if (epoch > known + EPOCH_LEAP_MAX) {
		d->election.highest = known + EPOCH_LEAP_MAX / 2;
		d->n_refused++;
		return false;
	}
	d->election.highest = CN_MAX(d->election.highest, epoch);
	return true;
}

void cn_durable_call_election(struct cn_durable *d)
{
	d->election.due = true;
	d->election.due_above = CN_MAX(d->election.highest, d->log.state.promise);
}

void cn_durable_end_epoch(struct cn_durable *d)
{
	d->election.phase = CN_ELECTION_NONE;
	d->election.vote = CN_VOTE_NONE;
	d->election.deadline = CN_NEVER;
}

void cn_durable_on_propose(struct cn_durable *d, const struct cn_durable_msg *m, bool new_sender)
{
	struct cn_durable_election *e = &d->election;
	uint64_t epoch = m->propose.epoch;
	bool wins = e->phase == CN_ELECTION_NONE || epoch > e->epoch;

	if (!cn_durable_note_epoch(d, epoch) || d->group.link != CN_LINK_REGULAR) {
		return;
	}
	/* The sender has not seen the present election, or is in no group and follows its own. */
	if (!wins || (cn_durable_established(d) && !cn_durable_is_group(m->header.group))) {
		if (wins || new_sender) {
			cn_durable_call_election(d);
		}
		return;
	}
	e->phase = CN_ELECTION_OPEN;
	e->epoch = epoch;
	e->proposer = m->header.incarnation;
	e->time_ns = m->propose.time_ns;
	memcpy(e->group, m->header.group, sizeof e->group);
	e->n_ballots = 0;
	e->moved = true;
	e->due &= epoch <= e->due_above;
	if (epoch + CN_MUTANT(durable_promises_again) > d->log.state.promise) {
		e->vote = CN_VOTE_DUE;
	} else {
		/* The refusal is a proposal, which names the promise by exceeding it. */
		e->vote = CN_VOTE_NONE;
		cn_durable_call_election(d);
	}
}

/** Of two processes with one id, the one that may have forgotten gives way, or else the later. */
static bool gives_way(const struct cn_durable_ballot *a, const struct cn_durable_ballot *b)
{
	bool a_sound = a->has_history && a->answer.mark == CN_MARK_NONE;
	bool b_sound = b->has_history && b->answer.mark == CN_MARK_NONE;

	if (a_sound != b_sound) {
		return b_sound;
	}
	return a->answer.started_ns != b->answer.started_ns
		       ? a->answer.started_ns > b->answer.started_ns
		       : a->incarnation > b->incarnation;
}

/** Both have answered one proposal, so neither is a predecessor whose leave is still to come. */
static void refuse_twin(struct cn_durable *d, const struct cn_durable_ballot *b)
{
	for (const struct cn_durable_ballot *a = d->election.ballots; a < b; a++) {
		if (a->id == b->id && a->incarnation != b->incarnation &&
			(gives_way(a, b) ? a : b)->incarnation == d->host.incarnation) {
			cn_durable_fail(d, CORONET_REASON_IN_USE,
				"another process of the group has this replica's id");
		}
	}
}

void cn_durable_on_answer(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_election *e = &d->election;
	struct cn_durable_ballot *b = &e->ballots[e->n_ballots];

	if (!cn_durable_note_epoch(d, m->answer.epoch) || e->phase == CN_ELECTION_NONE ||
		e->n_ballots == CN_DURABLE_PEERS_MAX ||
		((m->answer.epoch != e->epoch || m->answer.proposer != e->proposer) &&
			!CN_MUTANT(durable_any_answer_counts))) {
		return;
	}
	e->n_ballots++;
	*b = (struct cn_durable_ballot){.id = m->header.id,
		.incarnation = m->header.incarnation,
		.has_history = (m->header.flags & CN_DURABLE_HAS_HISTORY) != 0,
		.answer = m->answer};
	refuse_twin(d, b);
	if (e->phase == CN_ELECTION_OPEN) {
		cn_durable_tally(d);
	}
}

static bool may_found(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].has_history) {
			return false;
		}
	}
	/* A state that holds writes comes from some group, whose directories may be unmounted. */
	return !cn_durable_has_history(d) && d->apply.skip_to == 0 &&
	       d->group.n_peers < d->config.replicas;
}

static void answer(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	const struct cn_store_state *s = &d->log.stored;
	bool patient = d->now - d->group.changed_at >= d->host.limits.first_timeout / 2;
	struct cn_durable_msg m = {.answer = {.epoch = e->epoch,
					   .proposer = e->proposer,
					   .group = {s->group[0], s->group[1]},
					   .started_ns = d->started_ns,
					   .last = d->log.last,
					   .mark = s->mark,
					   .replicas = (uint16_t)d->config.replicas,
					   .flags = (may_found(d) ? CN_DURABLE_MAY_FOUND : 0) |
						    (patient ? CN_DURABLE_PATIENT : 0),
					   .voters = *cn_durable_or_founders(d, &d->log.voters[0]),
					   .founders = s->founders}};

	if (cn_durable_send(d, CN_DURABLE_ANSWER, &m)) {
		e->vote = CN_VOTE_SENT;
	}
	/* It has got its first entry since the proposal, so the group needs no founding. */
	if (e->phase == CN_ELECTION_OPEN && cn_durable_established(d) &&
		!cn_durable_is_group(e->group)) {
		cn_durable_call_election(d);
	}
}

static void propose(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	struct cn_durable_msg m = {
		.propose = {.epoch = CN_MAX(e->highest, d->log.state.promise) + 1,
			.time_ns = d->host.wall_clock(d->host.env)}};

	if (cn_durable_send(d, CN_DURABLE_PROPOSE, &m)) {
		e->highest = m.propose.epoch;
		e->due = false;
	}
}

/** Calls an election if something is open and nothing has moved for the length of the timeout. */
static void watch(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	cn_ns first = d->host.limits.first_timeout;
	bool open = !cn_durable_serving(d) || d->history.commit < d->history.head.index ||
		    d->reads.round == CN_ROUND_ORDERED;

	if (cn_durable_serving(d)) {
		e->ever_served = true;
		e->timeout = first;
	}
	if (!open) {
		e->deadline = CN_NEVER;
	} else if (e->moved || e->deadline == CN_NEVER) {
		e->deadline = d->now + e->timeout;
		e->overslept = false;
	} else if (d->now >= e->deadline + first / 4 && !e->overslept) {
		/* This process did not run, and the progress may be among its unread events. */
		e->deadline = d->now + first / 4;
		e->overslept = true;
	} else if (d->now >= e->deadline) {
		e->overslept = false;
		if (d->group.foreign_serves && !e->ever_served && !cn_durable_in_epoch(d)) {
			cn_durable_fail(d, CORONET_REASON_OTHER_GROUP,
				"the running replicas are of another group with the same name");
		}
		e->timeout = cn_ns_min(2 * e->timeout, TIMEOUT_GROWTH * first);
		e->deadline = d->now + e->timeout;
		if (!CN_MUTANT(durable_never_times_out)) {
			cn_durable_call_election(d);
		}
	}
	e->moved = false;
	cn_durable_wake(d, e->deadline);
}

void cn_durable_election_tick(struct cn_durable *d)
{
	if (d->group.link != CN_LINK_REGULAR) {
		return;
	}
	watch(d);
	if (d->election.vote == CN_VOTE_STORED) {
		answer(d);
	}
	if (d->election.due) {
		propose(d);
	}
}
