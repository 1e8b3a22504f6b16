/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directory: loading it, and every change of its state, log and snapshot. One such request is
 * open at a time, so entries gather while the previous batch is synced.
 *
 * @source tests/spin/durable.pml: SYNC_BEFORE_ANSWERING, REPAIR_BEFORE_UNMARKING
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Failures of the disk, without a repair between them, that end the replica. */
#define FAILURES_MAX 4u
/** Set in the stored commit index of a log that has diverged. */
#define COMMITTED_DIVERGED ((uint64_t)1 << 63)

bool cn_durable_has_history(const struct cn_durable *d)
{
	return d->log.last.epoch != 0 || d->log.state.mark != CN_MARK_NONE;
}

bool cn_durable_established(const struct cn_durable *d)
{
	return cn_durable_is_group(d->log.state.group) &&
	       (d->log.last.index != 0 || d->log.state.mark != CN_MARK_NONE);
}

const struct cn_voters *cn_durable_or_founders(
	const struct cn_durable *d, const struct cn_voters *voters)
{
	return voters->index != 0 ? voters : &d->log.state.founders;
}

bool cn_durable_is_sole_voter(const struct cn_durable *d)
{
	const struct cn_voters *voters = cn_durable_or_founders(d, &d->log.voters[0]);

	return voters->n == 1 && voters->ids[0] == d->log.state.replica;
}

void cn_durable_raise_safe(struct cn_durable *d, uint64_t index)
{
	struct cn_durable_log *log = &d->log;

	if (index <= log->safe) {
		return;
	}
	/* A snapshot, the commit of a history that the log follows, or the program's own state. */
	cn_assert(index <= log->last.index);
	cn_assert(index <= log->snapshot.point.index ||
		  (d->catch_up.match == CN_MATCH_EQUAL &&
			  index <= CN_MAX(d->history.commit, log->committed)) ||
		  (log->state.mark == CN_MARK_NONE && index <= d->apply.skip_to));
	log->safe = index;
}

void cn_durable_lower_safe(struct cn_durable *d, uint64_t index)
{
	if (index >= d->log.safe) {
		return;
	}
	/* Committed entries go only with a disk that has failed, or one that does not sync. */
	cn_assert(d->log.phase == CN_LOG_LOADING || d->config.no_sync);
	d->log.safe = index;
}

/** The directory keeps this index, so that no later process removes those entries. */
static uint64_t committed(const struct cn_durable *d)
{
	return d->config.no_sync ? 0
				 : CN_MAX(d->log.committed, d->log.safe) |
					   (d->log.diverged ? COMMITTED_DIVERGED : 0);
}

void cn_durable_diverged(struct cn_durable *d)
{
	cn_assert(d->log.phase == CN_LOG_OPEN || d->log.phase == CN_LOG_DIVERGED);
	d->log.phase = CN_LOG_DIVERGED;
	d->log.diverged = true;
	d->log.state.committed = committed(d);
	cn_durable_end_epoch(d);
	cn_durable_rematch(d);
	cn_durable_wake(d, d->now);
}

void cn_durable_disk_failed(struct cn_durable *d)
{
	if (d->log.phase == CN_LOG_UNLOADED) {
		return;
	}
	if (d->log.phase == CN_LOG_OPEN && d->log.state.mark == CN_MARK_NONE &&
		d->now - d->log.failed_at > CN_TIME_DISK_FAILURE(d)) {
		d->log.n_failures = 0;
	}
	d->log.failed_at = d->now;
	d->counters.disk_failures++;
	d->log.full = cn_store_is_shortage(d->log.error);
	if (!d->log.full && ++d->log.n_failures == FAILURES_MAX) {
		cn_durable_fail(d, CORONET_REASON_DISK_ERROR, NULL);
	}
	/* Loading again finds out what is left, and sets the mark. */
	d->log.phase = CN_LOG_UNLOADED;
	d->log.retry_at = CN_NEVER;
	cn_direct_pass_over_self(d);
	cn_durable_end_epoch(d);
	cn_durable_rematch(d);
	cn_durable_receiver_give_up(d);
	cn_durable_file_abandon(d);
}

/** @return whether the request has succeeded; if not, the log is set to try or load again */
static bool succeeded(struct cn_durable *d, const struct cn_store_request *r)
{
	if (r->result == CN_STORE_OK) {
		d->log.full = false;
	} else if (r->result == CN_STORE_FULL) {
		d->log.full = true;
		d->log.retry_at = CN_NEVER;
	} else if (r->result != CN_STORE_FAILED) {
		cn_durable_fail(d, CORONET_REASON_DISK_ERROR, NULL);
	}
	return r->result == CN_STORE_OK;
}

/**
 * The directory is fresh from `coronet replica recover`, and the program's own state has writes
 * that the log has lost. That state is the best that is left, so the group begins from it.
 */
static bool is_ahead_of_recovery(const struct cn_durable *d)
{
	const struct cn_durable_log *log = &d->log;

	return (log->voters[0].flags & CN_VOTERS_RECOVERED) &&
	       log->voters[0].index == log->last.index && log->state.mark == CN_MARK_NONE &&
	       d->apply.skip_to + 1 >= log->last.index;
}

/** Compares a state that the program keeps itself with what the directory has. */
static void meet_state(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;

	d->apply.phase = CN_STATE_WHOLE;
	if (!d->config.own_state && (log->snapshot.flags & CN_SNAPSHOT_EXTERNAL)) {
		cn_durable_fail(d, CORONET_REASON_SETTINGS,
			"the directory was written with own_state, and does not hold the state");
	} else if (d->apply.skip_to == 0 || !cn_durable_is_group(log->state.group) ||
		   is_ahead_of_recovery(d)) {
		return;
	} else if (log->phase == CN_LOG_CREATING) {
		cn_durable_fail(d, CORONET_REASON_SETTINGS,
			"a state that begins a new group must have state_index 0");
	} else if (log->state.mark == CN_MARK_EMPTY) {
		cn_durable_discard_state(d);
	} else if (log->state.mark == CN_MARK_NONE && d->apply.skip_to > log->last.index) {
		log->state.mark = CN_MARK_DAMAGE;
		cn_durable_set_text(d, "the log ends before the program's state_index");
	} else if (log->state.mark == CN_MARK_NONE) {
		cn_durable_raise_safe(d, d->apply.skip_to);
	}
}

static void loaded(struct cn_durable *d, const struct cn_store_request *r)
{
	struct cn_durable_log *log = &d->log;
	const struct cn_store_found *f = &log->found;
	/* Damage can bring back entries that were removed, so a marked log vouches for none. */
	const uint64_t vouched = f->state.mark == CN_MARK_NONE ? f->last.index : 0;
	bool creates;

	if (!succeeded(d, r)) {
		log->phase = CN_LOG_UNLOADED;
		return;
	}
	log->state = log->stored = f->state;
	if (log->state.replica == 0) {
		log->state.replica = d->config.id != 0 ? d->config.id : d->host.default_id;
	}
	log->state.founders.index = 0; /* without its state file, the store names a later set */
	log->last = f->last;
	log->voters[0] = f->voters;
	log->voters[1] = f->voters_before;
	if (f->voters.index > f->last.index) {
		/* A broken snapshot's header has named the set. Peers would refuse it. */
		log->voters[0] = log->voters[1] = log->state.founders;
	}
	log->snapshot = f->snapshot;
	log->snapshot_len = f->snapshot_len;
	d->snapshot.delivered = UINT64_MAX;
	log->padding = f->padding;
	log->committed = CN_MIN(f->state.committed & ~COMMITTED_DIVERGED, vouched);
	log->diverged = (f->state.committed & COMMITTED_DIVERGED) && vouched != 0;
	cn_durable_lower_safe(d, vouched);
	cn_durable_raise_safe(d, f->snapshot.point.index);
	log->appended_len = d->snapshot.base_len + f->log_len;
	cn_durable_room_load(d, r->capacity, f->snapshot_capacity);
	log->trimmed = log->capped = 0;
	log->check_at = CN_NEVER;
	creates = cn_durable_is_group(f->state.group) && f->state.founders.n == 0 &&
		  !cn_durable_established(d);
	log->phase = creates || is_ahead_of_recovery(d) ? CN_LOG_CREATING : CN_LOG_OPEN;
	if (d->apply.phase == CN_STATE_UNKNOWN) {
		d->versions.loaded = log->last.index;
		meet_state(d);
		cn_durable_fitness_start(d);
	}
	cn_durable_call_election(d, d->counters.disk_failures != 0 ? CN_ELECT_DISK : CN_ELECT_JOIN);
}

static void state_stored(struct cn_durable *d, const struct cn_store_request *r)
{
	if (!succeeded(d, r)) {
		return;
	}
	d->log.stored = r->state;
	if (d->election.vote == CN_VOTE_STORING && r->state.promise == d->election.epoch) {
		cn_durable_advance_vote(d, CN_VOTE_STORING);
	}
}

static void appended(struct cn_durable *d, const struct cn_store_request *r)
{
	cn_durable_queue_unpin(&d->history.cache);
	cn_durable_queue_unpin(&d->catch_up.fetched);
	if (!succeeded(d, r)) {
		return;
	}
	d->log.last = r->last;
	d->log.diverged = d->log.phase == CN_LOG_DIVERGED;
	memcpy(d->log.voters, d->log.next_voters, sizeof d->log.voters);
	cn_durable_queue_release(&d->catch_up.fetched, r->last.index);
	d->counters.appends++;
	d->log.padding += r->padding;
	d->log.appended_len += r->len;
	d->room.appended += r->len + r->padding;
}

static void truncated(struct cn_durable *d, const struct cn_store_request *r)
{
	struct cn_durable_log *log = &d->log;

	if (!succeeded(d, r)) {
		return;
	}
	log->last = r->last;
	/* A set is appended only once the one before is committed, so at most one is removed. */
	if (log->voters[0].index > log->last.index) {
		log->voters[0] = log->voters[1];
	}
	if (log->voters[0].index > log->last.index) {
		cn_durable_diverged(d);
	}
	d->counters.truncations++;
}

/** Takes back what rests on the entries behind `index`. @return false if it has diverged */
static bool revoke_behind(struct cn_durable *d, uint64_t index)
{
	/* The state need not come from a damaged log's entries, so this shows no loss. */
	if (d->log.state.mark != CN_MARK_NONE && d->log.safe <= index &&
		cn_durable_held(d) > index) {
		cn_durable_discard_state(d);
	}
	return cn_durable_roll_back(d, index);
}

static void installed(struct cn_durable *d, const struct cn_store_request *r)
{
	struct cn_durable_log *log = &d->log;

	if (r->result == CN_STORE_OK) {
		/* The log had another entry at the snapshot's point, so it is emptied. */
		if (r->last.index <= log->last.index &&
			!cn_durable_same_point(&r->last, &log->last)) {
			(void)revoke_behind(d, r->last.index - 1);
		}
		log->snapshot = d->snapshot.info;
		log->snapshot_len = r->len;
		log->padding = 0;
		log->last = r->last;
		cn_durable_raise_safe(d, log->snapshot.point.index);
		if (log->last.index == log->snapshot.point.index) {
			log->voters[0] = log->voters[1] = log->snapshot.voters;
			log->appended_len = d->apply.applied_len;
		}
	}
	cn_durable_file_committed(d, r->result == CN_STORE_OK);
}

static void trimmed(struct cn_durable *d, const struct cn_store_request *r)
{
	if (r->result == CN_STORE_OK) {
		d->log.retry_at = 0; /* there may be room now */
	}
}

static void checked(struct cn_durable *d, const struct cn_store_request *r)
{
	/* A failure has the directory loaded again. */
	if (r->result == CN_STORE_OK) {
		cn_durable_room_note_capacity(d, r->capacity);
	}
	d->log.check_at = CN_NEVER;
}

/** The queue that has the entry behind the log's last, if that may be appended; or NULL. */
static struct cn_durable_queue *source(struct cn_durable *d)
{
	uint64_t next = d->log.last.index + 1;

	if (!d->log.appending) {
		return NULL;
	}
	if (cn_durable_queue_has(&d->history.cache, next)) {
		return &d->history.cache;
	}
	return cn_durable_queue_has(&d->catch_up.fetched, next) ? &d->catch_up.fetched : NULL;
}

static void note_voters(struct cn_durable_log *log, const uint8_t *batch, size_t len)
{
	for (size_t at = 0; at < len;) {
		const struct cn_entry *e = (const void *)(batch + at);

		if (e->kind == CN_ENTRY_VOTERS) {
			log->next_voters[1] = log->next_voters[0];
			memcpy(&log->next_voters[0], cn_entry_data(e), sizeof(struct cn_voters));
		}
		at += cn_entry_size(e->len);
	}
}

static size_t batch_cap(const struct cn_durable *d)
{
	return CN_MIN(4 * d->host.limits.batch, CN_STORE_BATCH_MAX);
}

static void append(struct cn_durable *d, struct cn_durable_queue *q)
{
	struct cn_durable_log *log = &d->log;
	struct cn_store_request *r = &log->io.request;
	const bool goes_on = cn_durable_queue_goes_on_from(q, &log->last);
	const struct cn_entry *first =
		cn_durable_queue_pin(q, log->last.index + 1, batch_cap(d), &r->len);

	/* Only where a queue's entries meet others does it take a hash to tell that they fit. */
	if (!goes_on && !cn_entry_follows(first, &log->last)) {
		cn_durable_queue_unpin(q);
		cn_durable_mismatch(d);
		cn_durable_wake(d, d->now);
		return;
	}
	cn_assert(log->appending && !log->io.open);
	if (d->apply.point.index == log->last.index) {
		log->appended_len = d->apply.applied_len;
	}
	r->data = first;
	r->is_chained = true;
	r->previous_chain = log->last.chain;
	r->formatted = log->formatted;
	log->formatted = NULL;
	memcpy(log->next_voters, log->voters, sizeof log->voters);
	if (d->history.voters.index > log->last.index) {
		note_voters(log, r->data, r->len);
	}
	cn_durable_submit(d, &log->io, CN_STORE_APPEND, appended);
}

/** A whole batch waits, so the disk's thread is the bottleneck, and this one takes work off it. */
static void format_ahead(struct cn_durable *d)
{
	const struct cn_durable_queue *q = &d->history.cache;
	const struct cn_entry *first;
	size_t len;

	if (cn_durable_queue_has_next_batch(q, batch_cap(d)) && d->log.formatted == NULL &&
		d->host.format_ahead != NULL) {
		first = cn_durable_queue_next_batch(q, batch_cap(d), &len);
		d->log.formatted = d->host.format_ahead(d->host.env, first, len);
	}
}

/** Moves the promise, the mark and `differs` on, in the state that is to be stored. */
static void update_state(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;

	log->state.differs = cn_durable_differences(d);
	/* A created directory has its first snapshot, and is the group's only founder. */
	if (log->state.founders.n == 0 && log->last.epoch == 0 && log->last.index != 0 &&
		log->state.mark == CN_MARK_NONE) {
		log->state.founders = log->snapshot.voters;
	}
	/*
	 * What has gathered is appended before the promise: replicas that have seen the same order
	 * then have the same log, and none needs to fetch or truncate.
	 */
	if (d->election.vote == CN_VOTE_DUE &&
		(source(d) == NULL || log->full || cn_durable_room_holds_log(d))) {
		cn_assert(d->election.phase != CN_ELECTION_NONE &&
			  log->state.promise <= d->election.epoch);
		log->appending = false;
		log->state.promise = d->election.epoch;
		cn_durable_store_past(d);
		log->state.committed = committed(d);
		cn_durable_advance_vote(d, CN_VOTE_DUE);
	}
	if (!cn_durable_follows(d)) {
		return;
	}
	log->appending = true;
	if (log->state.mark != CN_MARK_NONE && !cn_durable_awaits_twin(d) &&
		log->last.index > d->history.base.index) {
		log->state.mark = CN_MARK_NONE;
		log->n_failures = 0;
		d->text[0] = '\0';
	}
}

/**
 * A restarted replica normally applies its log once a new epoch has committed, which needs appends.
 * If the disk has no space for those, it applies the entries that it knows to be committed, so that
 * a snapshot can come first. Otherwise each restart during a shortage would let the log take more
 * of the space that the snapshot needs.
 */
static void release_committed(struct cn_durable *d)
{
	const struct cn_durable_log *log = &d->log;
	const uint64_t index = CN_MIN(log->committed, log->last.index);

	if (index > log->safe && cn_durable_follows(d) && !d->config.no_sync &&
		log->state.mark == CN_MARK_NONE && cn_durable_room_is_used_up(d)) {
		cn_durable_raise_safe(d, index);
		cn_durable_wake(d, d->now);
	}
}

/** After a failure or a full disk, the next attempt waits. */
static bool may_try(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;

	if (log->retry_at == CN_NEVER) {
		/* A shortage may last, and each loading reads the whole log. */
		const uint32_t doublings =
			log->full && log->phase == CN_LOG_UNLOADED ? FAILURES_MAX : log->n_failures;

		log->retry_at = d->now + (CN_TIME_DISK_RETRY(d) << doublings);
	}
	return cn_durable_reached(d, log->retry_at);
}

static void truncate_log(struct cn_durable *d, uint64_t index)
{
	if (revoke_behind(d, index)) {
		d->log.io.request.index = index;
		cn_durable_submit(d, &d->log.io, CN_STORE_TRUNCATE, truncated);
	}
}

static void change(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;
	struct cn_store_request *r = &log->io.request;

	log->appends_first = false;
	/* The state goes first: a mark before any repair, a group's id before its entries. */
	if (memcmp(&log->state, &log->stored, sizeof log->state) != 0) {
		r->state = log->state;
		cn_durable_submit(d, &log->io, CN_STORE_STATE, state_stored);
	} else if (log->phase == CN_LOG_DIVERGED) {
		cn_durable_fail(d, CORONET_REASON_DIVERGED, "the group has lost committed entries");
	} else if (d->snapshot.file == CN_FILE_WHOLE) {
		log->appends_first = true;
		cn_durable_submit(d, &log->io, CN_STORE_SNAPSHOT_COMMIT, installed);
	} else if (d->catch_up.match == CN_MATCH_TRUNCATING && cn_durable_in_epoch(d) &&
		   d->election.vote >= CN_VOTE_STORED && log->last.index > d->catch_up.lo) {
		truncate_log(d, d->catch_up.lo);
	} else if (source(d) == NULL) {
		log->full = false; /* nothing waits for room */
		cn_durable_room_note_wait(d, false);
	} else if (cn_durable_room_holds_log(d)) {
		/* Otherwise a snapshot is about to make room. */
		log->full = d->snapshot.is_stuck && d->snapshot.reader != CN_READER_PEER;
		cn_durable_room_note_wait(d, true);
	} else {
		cn_durable_room_note_wait(d, false);
		append(d, source(d));
	}
}

/** The most log before the snapshot that those who need some of it may hold [bytes]. */
static uint64_t cap_of_holds(struct cn_durable *d)
{
	const uint64_t index = d->log.snapshot.point.index;
	const uint64_t len =
		cn_durable_unneeded(d) < index ? cn_durable_hold_limit(d) : d->config.retention;

	return cn_durable_unneeded_by_voters(d) < index ? CN_MAX(len, cn_durable_retention_limit(d))
							: len;
}

/** For a snapshot's room a lower cap is tried first, since it spares those who need little. */
static bool ends_holds(struct cn_durable *d)
{
	return d->log.full || (cn_durable_room_ends_holds(d) && cap_of_holds(d) >= d->log.cap);
}

static bool trim(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;
	uint64_t index = log->snapshot.point.index;

	if (index <= log->trimmed) {
		return false;
	}
	if (d->retention.noted_for != index ||
		d->retention.noted_set != cn_durable_known_voters(d)->index) {
		cn_durable_note_positions(d);
	}
	if (!ends_holds(d)) {
		const uint64_t by_peers = cn_durable_unneeded(d);

		index = CN_MIN(index, CN_MIN(by_peers, cn_durable_unneeded_by_voters(d)));
	}
	if (index > log->trimmed) {
		log->trimmed = log->io.request.index = index;
		log->io.request.keep = d->config.retention;
	} else if (log->capped < log->snapshot.point.index || cap_of_holds(d) < log->cap) {
		/* A peer that never catches up must not fill this disk. */
		log->capped = log->io.request.index = log->snapshot.point.index;
		log->cap = log->io.request.keep = cap_of_holds(d);
	} else {
		return false;
	}
	log->appends_first = true;
	cn_durable_submit(d, &log->io, CN_STORE_TRIM, trimmed);
	return true;
}

/** Has the store check that its files are still in place. The interval runs from a check's end. */
static bool check_files(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;

	if (log->check_at == CN_NEVER) {
		log->check_at = d->now + CN_TIME_DISK_CHECK(d);
	}
	/* An election must not wait for the sync of an idle log's check. */
	if (d->election.vote == CN_VOTE_STORING || d->election.vote == CN_VOTE_DUE ||
		!cn_durable_reached(d, log->check_at)) {
		return false;
	}
	cn_durable_note_positions(d);
	cn_durable_store_past(d);
	cn_durable_submit(d, &log->io, CN_STORE_CHECK, checked);
	return true;
}

void cn_durable_log_tick(struct cn_durable *d)
{
	struct cn_durable_log *log = &d->log;

	if (log->io.open) {
		format_ahead(d);
		return;
	}
	if (log->phase == CN_LOG_UNLOADED) {
		if (d->n_open == 0 && may_try(d)) {
			log->phase = CN_LOG_LOADING;
			log->io.request.found = &log->found;
			cn_durable_submit(d, &log->io, CN_STORE_LOAD, loaded);
		}
		return;
	}
	update_state(d);
	release_committed(d);
	log->io.request.committed = committed(d);
	if (check_files(d)) {
		return;
	}
	/* A snapshot's commit and a trim take several syncs each: no write waits for two. */
	if (log->appends_first && may_try(d)) {
		change(d);
	}
	if (!log->io.open && !trim(d) && may_try(d)) {
		change(d);
	}
}
