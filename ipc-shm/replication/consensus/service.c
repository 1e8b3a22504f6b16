/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When sessions begin, and how they go along with the program's state.
 *
 * They begin with the second entry of an epoch, which a PROPOSE_SERVICE calls for once all voters
 * run with `service`. A program without it ends at that entry.
 */
#include "ipc-shm/replication/consensus/service.h"

#include "ipc-shm/replication/consensus/parts.h"

_Static_assert(CN_SESSIONS_TIMERS == CN_SERVICE_TIMERS_MAX, "`diagnose` knows the limit");

/* The beginning. */

bool cn_durable_service_is_due(const struct cn_durable *d)
{
	if (!d->config.service || cn_sessions_begun(&d->service.sessions)) {
		return false;
	}
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		if (!p->has_service) {
			return false;
		}
	}
	return cn_durable_known_voters(d)->n != 0 &&
	       cn_durable_voters_present(d) == cn_durable_known_voters(d)->n;
}

void cn_durable_service_tick(struct cn_durable *d)
{
	const uint64_t progress =
		d->apply.point.index + d->reads.service.n_done + d->reads.program.n_done;
	const bool waits = d->window.cost != 0 || cn_durable_has_open_read(d);

	if (!waits || progress != d->service.progress) {
		d->service.progress = progress;
		d->service.waits_since = d->now;
	}
	/* Only a current state shows that the history lacks the first entry. */
	if (cn_durable_service_is_due(d) && cn_durable_has_opening(d) &&
		d->service.proposed_in != d->election.epoch) {
		d->service.proposed_in = d->election.epoch;
		cn_durable_call_election(d, CN_ELECT_OTHER);
	}
	/* A slow mirror must not keep the replica from its own snapshots, if those can fit. */
	if (d->snapshot.reader == CN_READER_MIRROR &&
		(d->apply.applied_len + d->log.padding >
				d->service.export_base + cn_durable_hold_limit(d) ||
			(cn_durable_room_is_short(d) && cn_durable_room_fits_snapshot(d)))) {
		cn_durable_snapshot_close(d);
	}
}

/* The state. */

void cn_durable_service_init(struct cn_durable *d)
{
	struct cn_sessions *all = &d->service.sessions;
	const uint64_t index = d->apply.skip_to;

	*all = CN_SESSIONS_EMPTY;
	d->service.hold_index = UINT64_MAX;
	d->pace.allowance = CN_PACE_FIRST_ALLOWANCE;
	if (index == 0 || d->config.sessions_len == 0) {
		return;
	}
	if (!cn_sessions_load(all, d->config.sessions, d->config.sessions_len)) {
		cn_durable_fail(d, CORONET_REASON_SETTINGS,
			"`sessions` is damaged, or not from coronet_replica_sessions()");
	} else if (index < all->state.delivered || index > all->state.index) {
		cn_durable_fail(d, CORONET_REASON_SETTINGS,
			"`sessions` is of another state than `state_index`; store both atomically");
	} else {
		d->apply.skip_to = d->apply.stored = all->state.index;
	}
}

bool cn_durable_expect_service(struct cn_durable *d, bool expects_sessions)
{
	if (!d->config.service) {
		cn_durable_fail(d, CORONET_REASON_SETTINGS,
			"the group has sessions and timers, so the program must set `listen` or "
			"`service`");
	} else if (expects_sessions && d->config.own_state &&
		   !cn_sessions_begun(&d->service.sessions)) {
		cn_durable_fail(d, CORONET_REASON_SETTINGS,
			"the state at `state_index` lacks its `sessions`; see "
			"coronet_replica_sessions()");
	}
	return cn_durable_alive(d);
}

bool cn_durable_apply_to_sessions(struct cn_durable *d, const struct cn_entry *e)
{
	const struct cn_durable_observer *o = &d->service.observer;
	enum cn_sessions_outcome outcome;

	if (e->kind == CN_ENTRY_SERVICE || e->kind == CN_ENTRY_UPGRADE) {
		const bool is_first =
			e->writer == 0 && e->index > d->apply.skip_to && !cn_service_continues(e);

		if (!cn_durable_expect_service(d, !is_first)) {
			return false;
		}
	}
	outcome = cn_sessions_apply(&d->service.sessions, e);
	if (o->applied != NULL) {
		o->applied(o->env, e, outcome, e->writer == d->host.incarnation);
	}
	return outcome == CN_OUTCOME_APPLIED;
}

void cn_durable_discard_sessions(struct cn_durable *d)
{
	if (d->service.observer.discarded != NULL) {
		d->service.observer.discarded(d->service.observer.env);
	}
	cn_sessions_reset(&d->service.sessions);
	cn_buffer_free(&d->apply.image);
	d->service.read_limit = 0;
}

cs_error_t cn_durable_save_sessions(struct cn_durable *d, struct cn_buffer *ret)
{
	if (d->apply.phase == CN_STATE_STALE || d->apply.phase == CN_STATE_RESTORING) {
		return CS_ERR_TRY_AGAIN;
	}
	return cn_sessions_save(&d->service.sessions, ret) ? CS_OK : CS_ERR_NO_MEMORY;
}

/* For the server. */

struct cn_sessions *cn_durable_sessions(struct cn_durable *d)
{
	return &d->service.sessions;
}

void cn_durable_observe(struct cn_durable *d, const struct cn_durable_observer *observer)
{
	d->service.observer = *observer;
}

/** The sequencer, or else the first fit voter that takes part in the epoch. */
static bool leads(const struct cn_durable *d)
{
	const struct cn_voters *voters = &d->history.voters;

	for (uint32_t i = 0; d->election.mode == CN_MODE_ORDERED && i < voters->n; i++) {
		const uint32_t id = voters->ids[i];

		if (cn_durable_record_of(d, id) != NULL && !cn_durable_is_known_unfit(d, id)) {
			return id == d->log.state.replica;
		}
	}
	return cn_durable_sequences(d);
}

/** A replica whose daemon or disk hangs gets no event that says so, and stays ready. */
static bool is_stuck(const struct cn_durable *d)
{
	const cn_ns waited = d->now - d->service.waits_since;
	const cn_ns limit = CN_TIME_STUCK(d);

	return waited > limit && waited > cn_durable_paced(d, limit);
}

struct cn_durable_standing cn_durable_standing(const struct cn_durable *d)
{
	const bool ready = cn_durable_alive(d) && cn_durable_reason(d) == CORONET_REASON_NONE;

	return (struct cn_durable_standing){.ready = ready,
		.serves = ready && !is_stuck(d) && cn_durable_keeps_up(d, d->apply.point.index),
		.is_fit = cn_durable_is_fit(d, CN_DUTY_SERVE),
		.vouches = cn_durable_is_fit(d, CN_DUTY_VOUCH),
		.leads = ready && leads(d),
		.cancels_timers = d->config.cancels_timers,
		.incarnation = d->host.incarnation,
		.first = d->log.first,
		.applied = d->apply.point.index,
		.applied_ns = d->apply.point.time_ns,
		.differed_at = d->past.kept.report.differed_at,
		.n_reads_done = d->reads.service.n_done,
		.allowance = d->pace.allowance,
		.yields = d->pace.yields_until != 0,
		.lags = d->pace.lags,
		.is_busy = d->window.cost != 0 || cn_durable_has_open_read(d) ||
			   d->apply.point.index < d->history.head.index,
		.identity = &d->log.state};
}

const struct cn_log_point *cn_durable_applied_point(const struct cn_durable *d)
{
	return &d->apply.point;
}

uint64_t cn_durable_applied_from(const struct cn_durable *d)
{
	return CN_MAX(d->apply.adopted_write, d->apply.skip_to) + 1;
}

uint64_t cn_durable_n_open_calls(const struct cn_durable *d)
{
	return d->window.n_calls;
}

bool cn_durable_peer_serves(struct cn_durable *d, uint64_t incarnation)
{
	const struct cn_durable_peer *p = cn_durable_peer(d, incarnation);
	const struct cn_durable_report *r = p != NULL ? cn_durable_report_of(d, p) : NULL;

	if (r == NULL) {
		return p != NULL && cn_durable_is_voter(&d->history.voters, p->id) &&
		       cn_durable_peer_is_fit(d, p, CN_DUTY_SERVE);
	}
	/* A report's age is measured by the own reports, which a stalled ring holds back too. */
	return (r->is_copy || r->has_clients) && r->reason != CORONET_REASON_DIFFERS &&
	       r->heard_at + CN_REPLICA_REPORT_STALE > d->reports.echo_at;
}

uint64_t cn_durable_group_time(const struct cn_durable *d, uint64_t *ret_clock)
{
	*ret_clock = cn_durable_timestamp(d);
	return CN_MAX(*ret_clock, d->apply.point.time_ns);
}

cs_error_t cn_durable_query(
	struct cn_durable *d, const void *data, size_t len, void *answer, uint32_t *ret_len)
{
	long n;

	*ret_len = 0;
	if (d->config.query == NULL) {
		return CS_ERR_NOT_SUPPORTED;
	}
	cn_assert(cn_durable_alive(d) && d->apply.phase == CN_STATE_WHOLE);
	n = d->config.query(d->config.context, data, len, answer);
	if (n < 0 || n > (long)CORONET_REQUEST_MAX) {
		return CS_ERR_FAILED_OPERATION;
	}
	*ret_len = (uint32_t)n;
	return CS_OK;
}
