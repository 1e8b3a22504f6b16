/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Proposals, promises and answers. All members of a regular configuration see them in one order, so
 * those that saw a proposal agree on the answers to it, and on the place where its epoch begins.
 *
 * @source Zab's discovery phase (Junqueira, Reed and Serafini, DSN 2011). tests/spin/durable.pml:
 *   STRICT_PROMISE, SYNC_BEFORE_ANSWERING, LEAVING_OLD_EPOCH, REGULAR_CONFIGURATION
 */
#include "ipc-shm/replication/consensus/parts.h"

/** No group holds so many elections while one replica is away. */
#define EPOCH_LEAP_MAX ((uint64_t)1 << 32)
/** Bits of a rank for the epoch and the index of a log; the result stays below any clock. */
#define RANK_EPOCH_BITS 20u
#define RANK_INDEX_BITS 40u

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

void cn_durable_call_election(struct cn_durable *d, enum cn_election_cause cause)
{
	d->meter.due = d->election.due ? d->meter.due : cause;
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
	const bool direct = m->header.kind == CN_DURABLE_PROPOSE_DIRECT;

	if (!cn_durable_note_epoch(d, epoch) || d->group.link != CN_LINK_REGULAR) {
		return;
	}
	/* The proposal was sent in an earlier ring, or its sender does not know this replica yet.
	 */
	if (direct && !cn_durable_offers_datagrams(d)) {
		cn_durable_end_epoch(d);
		cn_durable_call_election(d, CN_ELECT_MODE);
		return;
	}
	/* The sender has not seen the present election, or is in no group and follows its own. */
	if (!wins || (cn_durable_established(d) && !cn_durable_is_group(m->header.group))) {
		if (wins || new_sender) {
			cn_durable_call_election(d, CN_ELECT_JOIN);
		}
		return;
	}
	cn_assert(d->log.phase == CN_LOG_OPEN);
	e->phase = CN_ELECTION_OPEN;
	e->epoch = epoch;
	e->proposer = m->header.incarnation;
	e->time_ns = m->propose.time_ns;
	memcpy(e->group, m->header.group, sizeof e->group);
	e->mode = direct ? CN_MODE_DIRECT : CN_MODE_ORDERED;
	e->sequencer = direct ? m->propose.sequencer : 0;
	e->passed_over = direct ? m->propose.passed_over : 0;
	cn_direct_note_proposal(d);
	cn_meter_count_election(d);
	e->upgrades = m->header.kind == CN_DURABLE_PROPOSE_UPGRADE;
	e->plan = e->upgrades ? m->propose.upgrade : (struct cn_upgrade_plan){0};
	e->begins_service =
		m->header.kind == CN_DURABLE_PROPOSE_SERVICE || (e->plan.flags & CN_UPGRADE_BEGINS);
	e->n_ballots = 0;
	e->moved = true;
	e->due &= epoch <= e->due_above;
	if (epoch > d->log.state.promise) {
		e->vote = CN_VOTE_DUE;
	} else {
		/* The refusal is a proposal, which names the promise by exceeding it. */
		e->vote = CN_VOTE_NONE;
		cn_durable_call_election(d, CN_ELECT_OTHER);
	}
}

/** Ranks a process that has been ready before one that has not, and then the later log first. */
static uint64_t own_rank(const struct cn_durable *d)
{
	const uint64_t epoch_max = ((uint64_t)1 << RANK_EPOCH_BITS) - 1;
	const uint64_t index_max = ((uint64_t)1 << RANK_INDEX_BITS) - 1;

	return (uint64_t)(d->window.epoch == 0) << 63 |
	       (epoch_max - CN_MIN(d->log.last.epoch, epoch_max)) << RANK_INDEX_BITS |
	       (index_max - CN_MIN(d->log.last.index, index_max));
}

/** Of two processes with one id, a marked or empty one gives way, or else the higher rank. */
static bool gives_way(const struct cn_durable_ballot *a, const struct cn_durable_ballot *b)
{
	bool a_sound = a->has_history && a->answer.mark == CN_MARK_NONE;
	bool b_sound = b->has_history && b->answer.mark == CN_MARK_NONE;

	if (a_sound != b_sound) {
		return b_sound;
	}
	return a->answer.rank != b->answer.rank ? a->answer.rank > b->answer.rank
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
		e->n_ballots == CN_DURABLE_PEERS_MAX || m->answer.epoch != e->epoch ||
		m->answer.proposer != e->proposer) {
		return;
	}
	e->n_ballots++;
	*b = (struct cn_durable_ballot){.id = m->header.id,
		.incarnation = m->header.incarnation,
		.has_history = (m->header.flags & CN_DURABLE_HAS_HISTORY) != 0,
		.answer = m->answer};
	if (m->len != 0) {
		memcpy(&b->range, m->data, sizeof b->range);
	}
	refuse_twin(d, b);
	if (e->phase == CN_ELECTION_OPEN) {
		cn_durable_tally(d);
	}
}

/**
 * A group that the node remembers begins again only if all its voters are here, and empty.
 *
 * @source tests/spin/founding.pml: KNOWN_VOTERS
 */
static bool lacks_remembered_voter(const struct cn_durable *d)
{
	const struct cn_durable_ids *voters = &d->reports.remembered_voters;
	struct cn_durable_ids here = cn_durable_present(d);
	const uint32_t n_here = here.n;

	for (uint32_t i = 0; i < voters->n; i++) {
		cn_durable_add_id(here.ids, &here.n, voters->ids[i]);
	}
	return here.n != n_here;
}

/** @return whether no replica here shows that the group has begun */
static bool sees_no_history(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].has_history) {
			return false;
		}
	}
	/* A state that holds writes comes from some group, whose directories may be unmounted. */
	return !cn_durable_has_history(d) && d->apply.skip_to == 0;
}

/**
 * The daemons record a group once it has worked, and keep that through reboots. If all directories
 * are empty then, their storage is missing, and a new group would serve a blank state in its place.
 * The node is asked for each answer, so the next election after `coronet replica retire` founds the
 * group. A directory with a group's id is on its storage, and may finish its founding.
 */
static bool is_empty_but_recorded(const struct cn_durable *d)
{
	return sees_no_history(d) && !cn_durable_is_group(d->log.state.group) &&
	       d->host.is_recorded != NULL && d->host.is_recorded(d->host.env);
}

static bool may_found(const struct cn_durable *d)
{
	return sees_no_history(d) && d->group.n_peers < d->config.replicas &&
	       !lacks_remembered_voter(d) && !d->election.is_recorded;
}

/** If the node remembers another group, silent members may be its replicas on stalled hosts. */
static cn_ns time_to_hear_members(const struct cn_durable *d)
{
	const uint64_t *remembered = d->reports.remembered.group;

	return d->log.last.epoch == 0 && cn_durable_is_group(remembered) &&
			       !cn_durable_same_group(remembered, d->log.state.group)
		       ? CN_TIME_HEAR_OTHER_GROUP(d)
		       : CN_TIME_HEAR_MEMBERS(d);
}

/**
 * A log that lacks a known commit must not complete a majority before a log that has the commit is
 * among the answers. With sound disks that only orders the answers; after a disk has fallen back,
 * the group waits for a true copy.
 *
 * @source tests/spin/durable.pml: KNOWN_COMMIT
 */
static bool may_answer(struct cn_durable *d)
{
	const struct cn_durable_group *g = &d->group;

	if (cn_durable_in_epoch(d) || !cn_durable_may_compete(d->log.stored.mark)) {
		return true;
	}
	if (cn_durable_is_outdated(d)) {
		return false;
	}
	if (!cn_durable_is_sole_voter(d)) {
		return true;
	}
	/* A created directory begins no group beside one that works. */
	if (g->foreign_serves && d->log.last.epoch == 0) {
		return false;
	}
	/* A sole voter's answer decides at once, so the other members are heard first. */
	return CN_MAX(d->reports.n, d->election.n_ballots) + 1 >= g->n_members ||
	       cn_durable_reached(d, g->joined_at + time_to_hear_members(d));
}

static void answer(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	const struct cn_store_state *s = &d->log.stored;
	const struct cn_version_range range = {d->config.min_version, d->config.max_version};
	bool patient = d->now - d->group.changed_at >= CN_TIME_HEAR_MEMBERS(d);
	struct cn_durable_msg m = {.answer = {.epoch = e->epoch,
					   .proposer = e->proposer,
					   .group = {s->group[0], s->group[1]},
					   .rank = own_rank(d),
					   .last = d->log.last,
					   .mark = s->mark,
					   .replicas = (uint16_t)d->config.replicas,
					   .flags = (may_found(d) ? CN_DURABLE_MAY_FOUND : 0) |
						    (patient ? CN_DURABLE_PATIENT : 0),
					   .voters = *cn_durable_or_founders(d, &d->log.voters[0]),
					   .founders = s->founders},
		.data = (const uint8_t *)&range,
		.len = e->upgrades ? sizeof range : 0};

	cn_assert(e->vote == CN_VOTE_STORED && s->promise == e->epoch);
	if (cn_durable_send(d, CN_DURABLE_ANSWER, &m)) {
		e->vote = CN_VOTE_SENT;
	}
	/* This replica has logged an entry since the proposal, so the group exists. */
	if (e->phase == CN_ELECTION_OPEN && cn_durable_established(d) &&
		!cn_durable_is_group(e->group)) {
		cn_durable_call_election(d, CN_ELECT_JOIN);
	}
}

void cn_durable_propose(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	struct cn_durable_msg m = {
		.propose = {.epoch = CN_MAX(e->highest, d->log.state.promise) + 1,
			.time_ns = cn_durable_epoch_timestamp(d)}};
	const bool begins_service =
		cn_durable_service_is_due(d) &&
		(cn_durable_epoch_is(d, d->service.proposed_in) ||
			(!cn_durable_has_history(d) && !cn_durable_in_epoch(d)));
	const enum cn_durable_kind kind =
		cn_durable_plan_upgrade(d, begins_service, &m.propose.upgrade)
			? CN_DURABLE_PROPOSE_UPGRADE
		: begins_service ? CN_DURABLE_PROPOSE_SERVICE
				 : cn_direct_propose(d, &m.propose);

	if (cn_durable_send(d, kind, &m)) {
		e->highest = m.propose.epoch;
		e->due = false;
		cn_meter_note_proposal(d, m.propose.epoch);
	}
}

/**
 * Calls an election if something is open and nothing has moved for the length of the timeout. A new
 * election would only add to the work of slow disks, so their time does not count.
 */
static void watch(struct cn_durable *d)
{
	struct cn_durable_election *e = &d->election;
	bool open = !cn_durable_serving(d) || d->history.commit < d->history.head.index ||
		    d->reads.round == CN_ROUND_ORDERED || d->direct.overtaken;
	cn_ns allowance = open && e->phase != CN_ELECTION_NONE ? cn_durable_disk_allowance(d) : 0;

	if (cn_durable_serving(d)) {
		e->ever_served = true;
		e->served_at = d->now;
		e->timeout = CN_TIME_ELECTION(d);
	}
	if (!open) {
		e->deadline = CN_NEVER;
	} else if (e->moved || e->deadline == CN_NEVER) {
		e->deadline = d->now + e->timeout;
		e->overslept = false;
	} else if (d->now >= e->deadline + allowance + CN_TIME_OVERSLEPT(d) && !e->overslept) {
		/* This process did not run, and the progress may be among its unread events. */
		e->deadline = d->now + CN_TIME_OVERSLEPT(d);
		e->overslept = true;
	} else if (d->now >= e->deadline + allowance) {
		e->overslept = false;
		if (d->group.foreign_serves && !e->ever_served && !cn_durable_in_epoch(d)) {
			cn_durable_fail(d, CORONET_REASON_OTHER_GROUP,
				"the running replicas are of another group with the same name");
		}
		e->timeout = cn_ns_min(2 * e->timeout, CN_TIME_ELECTION_MAX(d));
		e->deadline = d->now + e->timeout;
		/* An ordered epoch has no sequencer, and only ends. */
		cn_direct_depose(d, CN_ELECT_TIMEOUT);
	}
	e->moved = false;
	cn_durable_wake(d, e->deadline + allowance);
}

/**
 * A joiner that has heard no other clock proposes without a time. After an outage the epoch needs
 * one: if a disk has fallen back, only the time shows that this branch of the history is the later.
 */
static bool can_date_epoch(const struct cn_durable *d)
{
	const struct cn_durable_election *e = &d->election;

	return e->phase != CN_ELECTION_NONE && e->time_ns == 0 && e->highest == e->epoch &&
	       e->proposer != d->host.incarnation &&
	       (!e->ever_served || d->now - e->served_at > CN_TIME_UNDATED_EPOCH(d)) &&
	       cn_durable_epoch_timestamp(d) != 0;
}

void cn_durable_advance_vote(struct cn_durable *d, enum cn_durable_vote from)
{
	cn_assert(d->election.vote == from && (from == CN_VOTE_DUE || from == CN_VOTE_STORING));
	d->election.vote = from == CN_VOTE_DUE ? CN_VOTE_STORING : CN_VOTE_STORED;
}

void cn_durable_decide(struct cn_durable *d, const struct cn_voters *voters)
{
	struct cn_durable_election *e = &d->election;

	cn_assert(e->phase == CN_ELECTION_OPEN);
	e->phase = CN_ELECTION_DECIDED;
	e->obstacle = CORONET_REASON_NONE;
	e->moved = true;
	if (e->mode == CN_MODE_DIRECT && e->sequencer == 0) {
		e->sequencer = cn_direct_choose(d, voters);
	}
}

void cn_durable_election_tick(struct cn_durable *d)
{
	if (d->group.link != CN_LINK_REGULAR) {
		return;
	}
	watch(d);
	if (can_date_epoch(d)) {
		cn_durable_call_election(d, CN_ELECT_JOIN);
	} else if (d->election.vote == CN_VOTE_STORED && may_answer(d)) {
		d->election.is_recorded = is_empty_but_recorded(d);
		answer(d);
	}
	if (d->election.due) {
		cn_durable_propose(d);
	}
}
