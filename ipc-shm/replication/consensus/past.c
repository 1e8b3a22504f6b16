/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two facts outlive the log, because those whom they concern may be away for longer. Both are in
 * the state file and in the reports.
 *
 * If directories go back while a voter is away, the group goes on without writes that only this
 * voter has. Once its peers have trimmed their logs, it would look like a replica that is behind,
 * and a snapshot would erase those writes. So each replica keeps the first entry of an epoch that
 * has begun without some voter. Within one history the epoch and the time never fall as the index
 * rises, so such an entry can refute a log. It never refutes one that is merely behind.
 *
 * A backup may have its snapshot from a replica that is later found to differ, and an update of
 * its log would keep that state. So the group keeps the index of its last such finding.
 */
#include "ipc-shm/replication/consensus/past.h"

#include "ipc-shm/replication/consensus/parts.h"
#include "rings/base/ids.h"

_Static_assert(sizeof(struct cn_stored_past) == CN_STORE_PAST_LEN, "layout on disk");

/* The state file. */

/** A recovery begins another history, and a state file may still have the former one's bytes. */
static void follow_group(struct cn_durable *d)
{
	const uint64_t *id = d->log.state.group;
	const uint32_t group = (uint32_t)((id[0] >> 32) + id[0] + (id[1] >> 32) + id[1]) | 1;
	struct cn_stored_past *kept = &d->past.kept;

	if (CN_LIKELY(kept->group == group)) {
		return;
	}
	memcpy(kept, d->log.state.past, sizeof *kept);
	if (kept->group != group) {
		*kept = (struct cn_stored_past){.group = group};
	}
}

static void copy_to_state(struct cn_durable *d)
{
	static const struct cn_past_report nothing;
	const struct cn_stored_past *kept = &d->past.kept;

	if (memcmp(&kept->report, &nothing, sizeof nothing) != 0) {
		memcpy(d->log.state.past, kept, sizeof *kept);
	} else {
		memset(d->log.state.past, 0, sizeof *kept);
	}
}

/* Epochs. */

static bool all_voters_have_caught_up(const struct cn_durable *d)
{
	const struct cn_voters *voters = &d->history.voters;

	for (uint32_t i = 0; i < voters->n; i++) {
		const struct cn_durable_record *r = cn_durable_record_of(d, voters->ids[i]);

		if (r == NULL || r->logged <= d->history.base.index) {
			return false;
		}
	}
	return cn_durable_serving(d);
}

void cn_durable_store_past(struct cn_durable *d)
{
	follow_group(d);
	if (all_voters_have_caught_up(d)) {
		d->past.kept.n_awaited = 0;
	}
	copy_to_state(d);
}

void cn_durable_forget_epochs(struct cn_durable *d)
{
	struct cn_stored_past *kept = &d->past.kept;

	follow_group(d);
	memset(kept->report.epochs, 0, sizeof kept->report.epochs);
	kept->n_awaited = 0;
	d->past.absent.n = 0;
	copy_to_state(d);
}

/**
 * Records an epoch that began without some voter. If the table is full, the two oldest stay: they
 * lie closest to where that voter's log may have forked.
 */
static void keep_epoch(struct cn_stored_past *kept, struct cn_first_entry first)
{
	struct cn_first_entry *epochs = kept->report.epochs;

	for (uint32_t i = kept->n_awaited < CN_PAST_EPOCHS ? 0 : 2; i + 1 < CN_PAST_EPOCHS; i++) {
		epochs[i] = epochs[i + 1];
	}
	epochs[CN_PAST_EPOCHS - 1] = first;
	kept->n_awaited = CN_MIN(kept->n_awaited + 1, CN_PAST_EPOCHS);
}

/**
 * An epoch counts if it lacks a voter that the one before had, or is this process's first. Both
 * branches may use one epoch's number, so an epoch without a time is followed by the next with one.
 */
static void consider_epoch(struct cn_durable *d)
{
	const struct cn_durable_history *h = &d->history;
	const struct cn_durable_ids present = cn_durable_present(d);
	const bool has_time = d->election.time_ns > h->base.time_ns;
	struct cn_durable_past *p = &d->past;
	struct cn_durable_ids absent = {0};
	bool counts = false;

	for (uint32_t i = 0; i < h->voters.n; i++) {
		const uint32_t id = h->voters.ids[i];

		if (!cn_ids_has(present.ids, present.n, id)) {
			absent.ids[absent.n++] = id;
			counts |= !cn_ids_has(p->absent.ids, p->absent.n, id) ||
				  (p->awaits_time && has_time);
		}
	}
	p->epoch = d->election.epoch;
	p->absent = absent;
	if (counts) {
		p->awaits_time = !has_time;
		keep_epoch(&p->kept, (struct cn_first_entry){p->epoch, h->base.index + 1,
					     CN_MAX(d->election.time_ns, h->base.time_ns)});
	}
}

/** @param q an entry that a log has at or behind the index of `first` */
static bool is_too_early(const struct cn_log_point *q, const struct cn_first_entry *first)
{
	return q->epoch < first->epoch || q->time_ns < first->time_ns;
}

static bool refutes_commit(const struct cn_first_entry *first, const struct cn_log_point *commit)
{
	return commit->index >= first->index
		       ? is_too_early(commit, first)
		       : commit->epoch >= first->epoch || commit->time_ns > first->time_ns;
}

/** The log's last entry may be no commit, but no commit has a later epoch or time than it. */
static bool refutes_log(const struct cn_durable *d, const struct cn_first_entry *first)
{
	const struct cn_durable_log *log = &d->log;
	const uint64_t committed = CN_MAX(log->safe, log->committed);

	return first->index != 0 &&
	       (refutes_commit(first, &log->snapshot.point) ||
		       refutes_commit(first, &d->apply.point) ||
		       (committed == log->last.index && refutes_commit(first, &log->last)) ||
		       (committed >= first->index && is_too_early(&log->last, first)));
}

/** Only a log with syncs and without a mark vouches for its commits. */
static bool keeps_commits(const struct cn_durable *d)
{
	return !d->config.no_sync && d->log.state.mark == CN_MARK_NONE;
}

/** A peer whose log has not reached the epoch's base may itself be of an abandoned branch. */
bool cn_durable_past_shows_fork(const struct cn_durable *d)
{
	if (!cn_durable_in_epoch(d) || !keeps_commits(d)) {
		return false;
	}
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		const struct cn_durable_report *r = cn_durable_report_of(d, p);

		if (r == NULL || cn_durable_record_of(d, p->id) != &p->record ||
			p->record.logged < d->history.base.index ||
			!cn_durable_same_group(r->commit.group, d->log.state.group)) {
			continue;
		}
		for (uint32_t i = 0; i < CN_PAST_EPOCHS; i++) {
			if (refutes_log(d, &r->past.epochs[i])) {
				return true;
			}
		}
	}
	return false;
}

/* Replicas that differ. */

/** Each finding raises the index, also in an idle group, so that a running mirror notices it. */
static void note_differences(struct cn_durable *d)
{
	struct cn_durable_past *p = &d->past;
	uint64_t index = p->kept.report.differed_at;
	uint32_t n = !cn_durable_is_fit(d, CN_DUTY_SERVE) ||
		     cn_durable_own_difference(d) != CN_DIFFERENCE_NONE;

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		n += !cn_durable_peer_is_fit(d, &d->group.peers[i], CN_DUTY_SERVE);
	}
	if (n > p->n_differing) {
		index = CN_MAX(index + 1, CN_MAX(d->history.head.index, d->log.last.index));
	}
	p->n_differing = n;
	for (const struct cn_durable_report *r = d->reports.of; r < d->reports.of + d->reports.n;
		r++) {
		if (r->past.differed_at > index &&
			cn_durable_same_group(r->commit.group, d->log.state.group)) {
			index = CN_MIN(r->past.differed_at, CN_DURABLE_NUMBER_END);
		}
	}
	if (index != p->kept.report.differed_at) {
		p->kept.report.differed_at = index;
		copy_to_state(d);
		cn_durable_wake(d, d->now);
	}
}

void cn_durable_past_tick(struct cn_durable *d)
{
	uint64_t last_kept;

	follow_group(d);
	last_kept = d->past.kept.report.epochs[CN_PAST_EPOCHS - 1].index;
	/* Such a log may be cut back, and its epochs would then refute a sound one. */
	if (last_kept != 0 && (!keeps_commits(d) || last_kept > d->log.last.index)) {
		cn_durable_forget_epochs(d);
	}
	if (d->past.epoch != d->election.epoch && keeps_commits(d) && cn_durable_serving(d) &&
		cn_durable_follows(d) && d->log.safe > d->history.base.index) {
		consider_epoch(d);
	}
	/* Only a service has backups. */
	if (d->config.service && cn_durable_established(d)) {
		note_differences(d);
	}
}
