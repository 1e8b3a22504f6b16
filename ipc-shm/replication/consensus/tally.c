/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the answers of an election decide: the history, the founding of a group, or nothing yet. The
 * decision depends on the answers and the view alone, so that it is the same at every replica.
 *
 * @source Raft's election restriction (Ongaro's thesis, 3.6.1); Protocol-Aware Recovery (Alagappan
 *   et al., FAST 2018). tests/spin/durable.pml: LATEST_EPOCH, LATEST_SET, MARK,
 *   MAJORITY_DURING_CHANGE; founding.pml: ALL_FOUNDERS, EMPTY_FOUNDERS
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Which logs compete. */
enum trust {
	SOUND,    /**< of unmarked replicas */
	REBOOTED, /**< also those that were not synced before a reboot */
	ANY
};

static bool trusted(const struct cn_durable *d, const struct cn_durable_answer *a, enum trust trust)
{
	if (trust == ANY) {
		return true;
	}
	return cn_durable_same_group(a->group, d->election.group) &&
	       (a->mark == CN_MARK_NONE || (trust == REBOOTED && a->mark == CN_MARK_REBOOT));
}

static const struct cn_durable_answer *latest(const struct cn_durable *d, enum trust trust)
{
	const struct cn_durable_answer *best = NULL;

	for (uint32_t i = 0; i < d->election.n_ballots; i++) {
		const struct cn_durable_answer *a = &d->election.ballots[i].answer;

		if (trusted(d, a, trust) && a->voters.n != 0 &&
			(best == NULL || cn_durable_is_later(&a->last, &best->last))) {
			best = a;
		}
	}
	return best;
}

/** How many of these voters have answered. */
static uint32_t count(const struct cn_durable *d, const struct cn_voters *voters, enum trust trust)
{
	uint32_t n = 0;

	for (uint32_t v = 0; v < voters->n; v++) {
		for (uint32_t i = 0; i < d->election.n_ballots; i++) {
			const struct cn_durable_ballot *b = &d->election.ballots[i];

			if (b->id == voters->ids[v] && trusted(d, &b->answer, trust)) {
				n++;
				break;
			}
		}
	}
	return n;
}

/**
 * Half of a set meets each of its majorities. It can miss a majority of the set before or after, so
 * a set that is new or about to change needs more than half.
 */
static bool has_intact_quorum(
	const struct cn_durable *d, const struct cn_voters *voters, enum trust trust)
{
	bool changing = (voters->flags & CN_VOTERS_CHANGING) != 0;

	return 2 * count(d, voters, trust) >= voters->n + changing;
}

static void set_group(struct cn_durable *d, const uint64_t group[2])
{
	if (!cn_durable_same_group(d->log.state.group, group)) {
		memcpy(d->log.state.group, group, sizeof d->log.state.group);
		cn_durable_receiver_give_up(d);
	}
}

static void decide(struct cn_durable *d, const struct cn_durable_answer *winner)
{
	struct cn_store_state *s = &d->log.state;

	cn_assert(winner->voters.n != 0);
	if (!cn_durable_same_group(s->group, winner->group)) {
		if (cn_durable_established(d)) {
			cn_durable_end_epoch(
				d); /* this replica has joined another group meanwhile */
			return;
		}
		if (s->mark == CN_MARK_NONE) {
			s->mark = CN_MARK_EMPTY;
		}
		/* Nothing shows that a state which the program has kept is of this history. */
		if (d->apply.skip_to != 0) {
			cn_durable_discard_state(d);
		}
		set_group(d, winner->group);
	}
	s->founders = winner->founders;
	cn_durable_begin_epoch(d, &winner->last, &winner->voters);
}

/** The election of a group that has begun. */
static void elect(struct cn_durable *d)
{
	const struct cn_durable_answer *best = latest(d, SOUND);

	if (best != NULL && 2 * count(d, &best->voters, ANY) > best->voters.n &&
		has_intact_quorum(d, &best->voters, SOUND)) {
		if (cn_durable_awaits_ranges(d, best)) {
			d->election.obstacle = CORONET_REASON_NONE;
			return;
		}
		/* The replicas that have answered did not know of a commit that they lack. */
		d->n_rollbacks += cn_durable_same_group(best->group, d->reports.known.group) &&
				  !cn_durable_reaches_commit(d, &best->last, &best->voters);
		decide(d, best);
		return;
	}
	best = latest(d, REBOOTED);
	if (best != NULL && count(d, &best->voters, ANY) == best->voters.n &&
		has_intact_quorum(d, &best->voters, REBOOTED)) {
		d->n_rollbacks++;
		decide(d, best);
		return;
	}
	best = latest(d, ANY);
	d->election.obstacle = best == NULL || 2 * count(d, &best->voters, ANY) > best->voters.n
				       ? CORONET_REASON_FORGOTTEN
				       : CORONET_REASON_NO_MAJORITY;
}

/** @return the answer to begin with, if all founders have stored the id that `a` has; or NULL */
static const struct cn_durable_answer *all_stored(
	const struct cn_durable *d, const struct cn_durable_answer *a)
{
	const struct cn_durable_answer *best = a;
	struct cn_voters found = {0};

	for (uint32_t i = 0; i < d->election.n_ballots; i++) {
		const struct cn_durable_ballot *b = &d->election.ballots[i];

		if (cn_durable_is_voter(&a->founders, b->id) &&
			cn_durable_same_group(b->answer.group, a->group) &&
			memcmp(&b->answer.founders, &a->founders, sizeof a->founders) == 0) {
			cn_durable_add_id(found.ids, &found.n, b->id);
			best = cn_durable_is_later(&b->answer.last, &best->last) ? &b->answer
										 : best;
		}
	}
	return found.n != 0 && found.n == a->founders.n && best->voters.n != 0 ? best : NULL;
}

/** @return whether the answers are those of all replicas of a new group, which *ret then lists */
static bool all_present(const struct cn_durable *d, struct cn_voters *ret)
{
	const struct cn_durable_election *e = &d->election;
	uint32_t replicas = e->ballots[0].answer.replicas;
	bool patient = e->n_ballots == d->group.n_members;

	*ret = (struct cn_voters){0};
	for (uint32_t i = 0; i < e->n_ballots; i++) {
		const struct cn_durable_answer *a = &e->ballots[i].answer;

		if (!(a->flags & CN_DURABLE_MAY_FOUND) || a->replicas != replicas) {
			return false;
		}
		patient |= (a->flags & CN_DURABLE_PATIENT) != 0;
		cn_durable_add_id(ret->ids, &ret->n, e->ballots[i].id);
	}
	/* A founder of an earlier attempt that is missing now may have entries. */
	for (uint32_t i = 0; i < e->n_ballots; i++) {
		const struct cn_voters *earlier = &e->ballots[i].answer.founders;

		if (earlier->n != 0 && memcmp(earlier, ret, sizeof *ret) != 0) {
			return false;
		}
	}
	/* A group of one needs a creation, which gives the proposal a group id. */
	return patient && ret->n == replicas && (replicas > 1 || cn_durable_is_group(e->group));
}

/** A new group takes two elections: one to store its id everywhere, and one that finds it there. */
static void bootstrap(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	const struct cn_durable_answer *best = all_stored(d, &e->ballots[e->n_ballots - 1].answer);
	uint64_t fresh[2] = {e->proposer, e->time_ns + e->epoch};
	struct cn_voters founders;

	e->obstacle = CORONET_REASON_NEW_GROUP;
	if (best != NULL) {
		decide(d, best);
	} else if (all_present(d, &founders)) {
		/* A founder that has answered has no entries, and gets none in this election. */
		if (e->vote == CN_VOTE_SENT &&
			cn_durable_is_voter(&founders, d->log.state.replica)) {
			set_group(d, cn_durable_is_group(e->group) ? e->group : fresh);
			d->log.state.founders = founders;
		}
		cn_durable_call_election(d, CN_ELECT_JOIN);
	}
}

void cn_durable_tally(struct cn_durable *d)
{
	bool begun = false;

	cn_assert(d->election.phase == CN_ELECTION_OPEN && d->election.n_ballots != 0);
	for (uint32_t i = 0; i < d->election.n_ballots; i++) {
		begun |= d->election.ballots[i].has_history;
	}
	if (!begun) {
		bootstrap(d);
	} else if (cn_durable_is_group(d->election.group)) {
		elect(d);
	} else {
		d->election.obstacle = CORONET_REASON_FORGOTTEN;
	}
}
