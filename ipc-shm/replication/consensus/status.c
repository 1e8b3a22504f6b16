/* SPDX-License-Identifier: BSD-3-Clause */
/* What a durable replica says about itself, and the check of its invariants. */
#include "ipc-shm/replication/consensus/parts.h"

const struct cn_voters *cn_durable_known_voters(const struct cn_durable *d)
{
	return d->history.voters.n != 0 ? &d->history.voters
					: cn_durable_or_founders(d, &d->log.voters[0]);
}

struct cn_durable_ids cn_durable_present(const struct cn_durable *d)
{
	struct cn_durable_ids list = {0};

	if (d->log.state.replica != 0) {
		cn_durable_add_id(list.ids, &list.n, d->log.state.replica);
	}
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].spoke) {
			cn_durable_add_id(list.ids, &list.n, d->group.peers[i].id);
		}
	}
	return list;
}

uint32_t cn_durable_voters_present(const struct cn_durable *d)
{
	struct cn_durable_ids list = cn_durable_present(d);
	uint32_t n = 0;

	for (uint32_t i = 0; i < list.n; i++) {
		n += cn_durable_is_voter(cn_durable_known_voters(d), list.ids[i]);
	}
	return n;
}

static enum coronet_replica_reason without_epoch(const struct cn_durable *d)
{
	enum coronet_replica_reason obstacle = d->election.obstacle;

	/* A replica that holds its answer back may see no tally, nor may a marked one beside it. */
	if (d->election.phase == CN_ELECTION_OPEN &&
		(cn_durable_is_outdated(d) || (d->log.state.mark != CN_MARK_NONE &&
						      obstacle == CORONET_REASON_NO_MAJORITY))) {
		const cn_ns steady = d->now - cn_ns_min(d->now, CN_MAX(d->group.changed_at,
									d->election.served_at));

		if (2 * cn_durable_voters_present(d) <= cn_durable_known_voters(d)->n) {
			return CORONET_REASON_NO_MAJORITY;
		}
		return steady > CN_TIME_ELECTION(d) + cn_durable_disk_allowance(d)
			       ? CORONET_REASON_FORGOTTEN
			       : CORONET_REASON_ELECTION;
	}
	if (obstacle == CORONET_REASON_FORGOTTEN || obstacle == CORONET_REASON_NEW_GROUP) {
		return obstacle;
	}
	if (obstacle == CORONET_REASON_NO_MAJORITY &&
		2 * cn_durable_voters_present(d) <= cn_durable_known_voters(d)->n) {
		return obstacle;
	}
	return CORONET_REASON_ELECTION;
}

enum coronet_replica_reason cn_durable_voter_reason(const struct cn_durable *d)
{
	if (d->final_reason != CORONET_REASON_NONE) {
		return d->final_reason;
	}
	if (d->log.full || d->room.is_stalled || (d->receiver.wanted && d->snapshot.full)) {
		return CORONET_REASON_DISK_FULL;
	}
	/* A write just before sessions begin could set no timer, and would have version 0. */
	if (CN_LIKELY(cn_durable_current(d) && !d->receiver.wanted && !cn_durable_awaits_twin(d) &&
		      !cn_durable_service_is_due(d) &&
		      d->service.sessions.version >= d->config.min_version)) {
		return cn_durable_is_voter(&d->history.voters, d->log.state.replica)
			       ? CORONET_REASON_NONE
			       : CORONET_REASON_NOT_ADDED;
	}
	if (d->group.link == CN_LINK_DETACHED) {
		return CORONET_REASON_NO_DAEMON;
	}
	if (d->log.phase != CN_LOG_OPEN || d->apply.phase == CN_STATE_RESTORING) {
		return CORONET_REASON_CATCHING_UP;
	}
	if (!cn_durable_in_epoch(d)) {
		return without_epoch(d);
	}
	if (d->apply.phase != CN_STATE_WHOLE) {
		/* The state has to come from a peer's snapshot. */
		return d->group.n_peers == 0 && !d->apply.rejected ? CORONET_REASON_FORGOTTEN
								   : CORONET_REASON_CATCHING_UP;
	}
	if (d->receiver.wanted || d->catch_up.asked != 0 || d->apply.io.open) {
		return CORONET_REASON_CATCHING_UP;
	}
	/* A founder has gone before the group got its first version. */
	if (cn_durable_has_opening(d) && d->service.sessions.version < d->config.min_version &&
		cn_durable_voters_present(d) < d->history.voters.n) {
		return CORONET_REASON_NEW_GROUP;
	}
	return CORONET_REASON_ELECTION;
}

enum coronet_replica_reason cn_durable_reason(const struct cn_durable *d)
{
	const enum coronet_replica_reason reason = cn_durable_voter_reason(d);

	return reason != CORONET_REASON_NONE || cn_durable_is_fit(d, CN_DUTY_SERVE)
		       ? reason
		       : CORONET_REASON_DIFFERS;
}

static uint32_t sequencer_id(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].incarnation == d->election.sequencer) {
			return d->group.peers[i].id;
		}
	}
	return d->election.sequencer == d->host.incarnation ? d->log.state.replica : 0;
}

static void describe_group(const struct cn_durable *d, struct cn_durable_status *ret)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);

	ret->base.voters = ret->voters.n = voters->n;
	memcpy(ret->voters.ids, voters->ids, sizeof voters->ids);
	ret->present = cn_durable_present(d);
	for (uint32_t i = 0; i < d->election.n_ballots; i++) {
		const struct cn_durable_ballot *b = &d->election.ballots[i];

		if (b->answer.mark != CN_MARK_NONE || !cn_durable_is_group(b->answer.group)) {
			cn_durable_add_id(ret->marked.ids, &ret->marked.n, b->id);
		}
	}
	if (!cn_durable_in_epoch(d)) {
		ret->outdated = cn_durable_is_outdated(d);
		ret->remembered = d->reports.remembered_voters;
		ret->is_recorded = d->election.is_recorded;
		return;
	}
	ret->mode = d->election.mode;
	ret->base.sequencer = sequencer_id(d);
	ret->base.replicas = cn_durable_voters_present(d);
	for (uint32_t i = 0; i < voters->n; i++) {
		const struct cn_durable_record *r = cn_durable_record_of(d, voters->ids[i]);
		bool current = r != NULL && r->logged > d->history.base.index;

		ret->base.current += current;
		ret->is_copy |= current && voters->ids[i] == d->log.state.replica &&
				cn_durable_voter_reason(d) == CORONET_REASON_NONE;
	}
}

void cn_durable_describe(const struct cn_durable *d, struct cn_durable_status *ret)
{
	enum coronet_replica_reason reason = cn_durable_reason(d);
	const struct cn_durable_apply *a = &d->apply;
	bool receiving = d->receiver.phase == CN_RECEIVER_ACTIVE;

	*ret = (struct cn_durable_status){.mark = d->log.state.mark,
		.lag = d->history.group_commit - CN_MIN(d->history.group_commit, a->point.index),
		.committed = d->history.commit,
		.disk_len = d->log.disk_len,
		.text = d->text,
		.disk_error = d->log.error,
		.awaits_snapshot = d->room.is_stalled,
		.commit = d->reports.known,
		.past = d->past.kept.report,
		.snapshot = {d->log.snapshot.point.index, cn_durable_snapshot_round_len(d),
			cn_durable_claim_index(d)},
		.conflict = d->versions.conflict,
		.doubts = d->fitness.own.doubts,
		.awaits_twin = cn_durable_awaits_twin(d),
		.counters = d->counters};
	ret->base = (struct coronet_replica_status){
		.state = reason == CORONET_REASON_NONE          ? CORONET_REPLICA_READY
			 : reason == CORONET_REASON_CATCHING_UP ? CORONET_REPLICA_LOADING
								: CORONET_REPLICA_WAITING,
		.complete = a->phase == CN_STATE_WHOLE,
		.index = CN_MAX(a->last_write, a->skip_to),
		.donor = receiving ? d->receiver.donor : (struct coronet_member){0},
		.loaded = receiving                        ? d->receiver.bytes
			  : a->phase == CN_STATE_RESTORING ? a->restored
							   : 0,
		.restarts = d->n_restarts,
		.refused = d->n_refused,
		.rollbacks = d->n_rollbacks,
		.reason = reason,
		.id = d->log.state.replica,
		.epoch = d->log.stored.promise,
		.logged = d->log.last.index};
	describe_group(d, ret);
	cn_durable_describe_health(d, ret);
}

uint64_t cn_durable_summary(const struct cn_durable_status *s)
{
	/* The summands only grow, so each shows in the sum. A claim also ends, so it has a bit. */
	return (s->base.epoch + s->commit.epoch + s->commit.voters_index + s->past.differed_at +
		       s->n_span_changes + s->snapshot.index + s->snapshot.claim)
		       << 32 |
	       s->base.reason << 24 | s->voters.n << 18 | s->base.state << 15 | s->doubts << 9 |
	       (uint32_t)s->warning << 4 | (uint32_t)(s->snapshot.claim != 0) << 3 |
	       (uint32_t)s->waits_for_disk << 1 | s->is_copy;
}

void cn_durable_report(
	const struct cn_durable_status *s, uint32_t replicas, struct cn_replica_report *ret)
{
	*ret = (struct cn_replica_report){.index = s->base.index,
		.lag = s->lag,
		.loaded = s->base.loaded,
		.disk_bytes = s->disk_len,
		.rollbacks = s->base.rollbacks,
		.id = s->base.id,
		.reason = s->base.reason,
		.state = (uint8_t)s->base.state,
		.durable = true,
		.is_copy = s->is_copy,
		.replicas = (uint8_t)(s->voters.n != 0 ? s->voters.n : replicas),
		.commit = s->commit,
		.clock_ns = s->clock_ns,
		.skew_ns = s->skew_ns,
		.sync_ns = s->sync_ns,
		.wait_ns = s->wait_ns,
		.warning = s->warning,
		.mode = (uint8_t)s->mode,
		.sequencer = s->base.sequencer,
		.service = s->service,
		.sections.snapshot = s->snapshot,
		.sections.past = s->past};
	memcpy(ret->voters, s->voters.ids, s->voters.n * sizeof *ret->voters);
}

void cn_durable_check_scalars(const struct cn_durable *d)
{
	const struct cn_durable_history *h = &d->history;
	const struct cn_durable_window *w = &d->window;
	const struct cn_durable_log *log = &d->log;

	if (!cn_durable_alive(d)) {
		return;
	}
	cn_assert(cn_durable_queue_empty(&h->cache) || h->cache.next == h->head.index + 1);
	cn_assert(h->base.index <= h->head.index && h->commit <= h->head.index);
	cn_assert(log->safe <= log->last.index && log->snapshot.point.index <= log->last.index);
	cn_assert(log->stored.promise <= log->state.promise);
	cn_assert(w->n_done <= w->n_sent && w->n_sent <= w->n_ever_sent);
	cn_assert(w->n_ever_sent <= w->n_written && (w->cost == 0) == (w->n_done == w->n_written));
	cn_assert(w->ring.start <= w->unsent && w->unsent <= w->ring.end);
	cn_assert(d->reads.program.n_done <= d->reads.program.n_asked && w->n_ops_done <= w->n_ops);
	cn_assert(d->n_open <= CN_DURABLE_REQUESTS_MAX);
	cn_assert(d->election.phase == CN_ELECTION_NONE ||
		  (d->group.link == CN_LINK_REGULAR && log->phase == CN_LOG_OPEN));
	if (d->election.vote >= CN_VOTE_STORED) {
		cn_assert(log->stored.promise == d->election.epoch);
	}
	cn_assert(!cn_durable_in_epoch(d) ||
		  (d->election.mode == CN_MODE_DIRECT) == (d->election.sequencer != 0));
	/* Only a donor's snapshot can be ahead of the sequencer's stream. */
	if (cn_durable_follows(d)) {
		cn_assert(log->last.index <= CN_MAX(h->head.index, log->snapshot.point.index));
	}
}

void cn_durable_check(const struct cn_durable *d)
{
	cn_durable_check_scalars(d);
	if (cn_durable_alive(d)) {
		cn_durable_queue_check(&d->history.cache);
		cn_durable_queue_check(&d->catch_up.fetched);
	}
}
