/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the peers' reports and the one that the node remembers, and learns from them how far the
 * history is committed. Replicas know different reports, so that knowledge may hold back the own
 * answer, but never decides a tally.
 */
#include "ipc-shm/replication/consensus/reports.h"

#include "ipc-shm/replication/consensus/parts.h"

/** An id has one entry, so that a process does not count beside its dead predecessor. */
static struct cn_durable_report *entry_of(struct cn_durable_reports *all, uint32_t id)
{
	for (uint32_t i = 0; i < all->n; i++) {
		if (all->of[i].id == id) {
			return &all->of[i];
		}
	}
	if (all->n == CN_DURABLE_PEERS_MAX) {
		return NULL;
	}
	all->of[all->n] = (struct cn_durable_report){0};
	return &all->of[all->n++];
}

const struct cn_durable_report *cn_durable_report_of(
	const struct cn_durable *d, const struct cn_durable_peer *p)
{
	for (uint32_t i = 0; i < d->reports.n; i++) {
		if (cn_durable_same_member(d->reports.of[i].member, p->member)) {
			return &d->reports.of[i];
		}
	}
	return NULL;
}

/** A log that ends in the epoch of a commit holds the committed entries, as far as it goes. */
static void learn(struct cn_durable *d, const struct cn_commit_point *p)
{
	struct cn_durable_log *log = &d->log;

	if (!cn_commit_point_is_set(p)) {
		return;
	}
	if (!cn_durable_same_group(p->group, log->state.group)) {
		cn_durable_meet_group(d, p->group);
		return;
	}
	if (p->epoch == log->last.epoch && log->state.mark == CN_MARK_NONE) {
		log->committed = CN_MAX(log->committed, CN_MIN(p->index, log->last.index));
	}
	if (cn_commit_point_is_later(p, &d->reports.known)) {
		d->reports.known = *p;
	}
}

static void hear_peer(
	struct cn_durable *d, struct coronet_member sender, const struct cn_replica_report *r)
{
	struct cn_durable_report *entry = entry_of(&d->reports, r->id);

	if (entry == NULL) {
		return;
	}
	/* The sender ends now, so the replicas that stay have to report the loss. */
	d->n_rollbacks += r->reason == CORONET_REASON_DIVERGED && entry->reason != r->reason &&
			  cn_durable_same_group(r->commit.group, d->log.state.group);
	*entry = (struct cn_durable_report){.member = sender,
		.id = r->id,
		.reason = r->reason,
		.doubts = cn_doubts_of(&r->sections),
		.is_copy = r->is_copy,
		.has_clients = r->service.clients != 0,
		.heard_at = d->host.clock(d->host.env),
		.commit = r->commit,
		.clock_offset = r->clock_ns - d->host.clock(d->host.env),
		.sync_ns = r->sync_ns,
		.wait_ns = r->wait_ns,
		.past = r->sections.past,
		.snapshot = r->sections.snapshot};
	cn_durable_keep_majority_clock(d);
}

void cn_durable_hear(
	struct cn_durable *d, struct coronet_member sender, const void *data, size_t len)
{
	struct cn_durable_reports *all = &d->reports;
	struct cn_replica_report r;

	if (!cn_durable_alive(d) || !cn_replica_report_decode(data, len, &r) || !r.durable) {
		return;
	}
	all->unread = true;
	if (sender.node == 0) {
		all->remembered = r.commit;
		all->remembered_voters.n = r.replicas;
		memcpy(all->remembered_voters.ids, r.voters, sizeof r.voters);
	} else if (cn_durable_same_member(sender, d->group.self)) {
		const uint64_t clock = d->host.wall_clock(d->host.env);

		all->echo_ns = clock - CN_MIN(clock, r.clock_ns);
		all->echo_at = d->host.clock(d->host.env);
		if (r.sections.snapshot.claim != 0) {
			cn_durable_claim_delivered(d);
		}
	} else if (r.id != 0 && r.clock_ns != 0) {
		hear_peer(d, sender, &r);
		cn_spans_hear(d, &r);
		cn_direct_on_report(d, sender);
	}
}

void cn_durable_reports_view(struct cn_durable *d, const struct coronet_view *view)
{
	struct cn_durable_reports *all = &d->reports;
	uint32_t n = 0;

	for (uint32_t i = 0; i < all->n; i++) {
		if (!cn_durable_has_left(view, all->of[i].member)) {
			all->of[n++] = all->of[i];
		}
	}
	all->n = n;
	all->unread = true;
}

static void learn_own_commit(struct cn_durable *d)
{
	const struct cn_durable_history *h = &d->history;
	struct cn_commit_point p = d->reports.known;

	/* A set is appended only once the one before is committed. */
	if (d->log.state.mark == CN_MARK_NONE) {
		p.voters_index = CN_MAX(p.voters_index, d->log.voters[1].index);
	}
	if (cn_durable_serving(d)) {
		if (h->voters.index <= h->commit) {
			p.voters_index = CN_MAX(p.voters_index, h->voters.index);
		}
		/* Without syncs, the history may go on from an earlier time after reboots. */
		if (!d->config.no_sync) {
			p.time_ns = CN_MAX(p.time_ns, d->apply.point.time_ns);
		}
		p.index = p.epoch == d->election.epoch ? CN_MAX(p.index, h->commit) : h->commit;
		p.epoch = d->election.epoch;
	}
	d->reports.known = p;
}

void cn_durable_reports_tick(struct cn_durable *d)
{
	struct cn_durable_reports *all = &d->reports;
	const uint64_t *group = d->log.state.group;

	if (!cn_durable_same_group(all->known.group, group)) {
		all->known = (struct cn_commit_point){.group = {group[0], group[1]}};
		all->unread = true;
	}
	if (!cn_durable_is_group(group)) {
		return;
	}
	learn_own_commit(d);
	if (!all->unread) {
		return;
	}
	all->unread = false;
	learn(d, &all->remembered);
	for (const struct cn_durable_report *r = all->of; r < all->of + all->n; r++) {
		learn(d, &r->commit);
		d->group.foreign_serves |= r->is_copy && cn_durable_established(d) &&
					   !cn_durable_same_group(r->commit.group, group);
	}
}

/** After a reboot without syncs, committed writes may be on no disk; sets are always synced. */
static bool only_sets_count(const struct cn_durable *d)
{
	bool rebooted = d->log.state.mark == CN_MARK_REBOOT;

	for (uint32_t i = 0; i < d->election.n_ballots; i++) {
		rebooted |= d->election.ballots[i].answer.mark == CN_MARK_REBOOT;
	}
	return rebooted;
}

bool cn_durable_reaches_commit(
	const struct cn_durable *d, const struct cn_log_point *last, const struct cn_voters *voters)
{
	const struct cn_commit_point *known = &d->reports.known;
	const struct cn_log_point commit = {.epoch = known->epoch, .index = known->index};

	return voters->index >= known->voters_index &&
	       ((last->time_ns >= known->time_ns && !cn_durable_is_later(&commit, last)) ||
		       only_sets_count(d));
}

bool cn_durable_is_outdated(const struct cn_durable *d)
{
	if (cn_durable_reaches_commit(d, &d->log.last, &d->log.voters[0])) {
		return false;
	}
	for (uint32_t i = 0; i < d->election.n_ballots; i++) {
		const struct cn_durable_answer *a = &d->election.ballots[i].answer;

		if (cn_durable_may_compete(a->mark) &&
			cn_durable_reaches_commit(d, &a->last, &a->voters) &&
			!cn_durable_is_later(&d->log.last, &a->last)) {
			return false;
		}
	}
	return true;
}
