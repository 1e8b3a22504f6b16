/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether a replica keeps up, and how long to wait for disks and callbacks. Slow is measured
 * against the majority: if all disks take seconds, the timeouts grow with them and all replicas are
 * copies.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Syncs that one step can take: a promise, a new segment and an append. */
#define STEP_SYNCS 8u
/** The wait after a failure doubles so often. */
#define BACKOFF_DOUBLINGS 6u
/** With own_state, a log of so many times `log_min` without a snapshot is a warning. */
#define UNSTORED_FACTOR 16u
/** A disk is slow after SLOW_SYNCS slow syncs in a row, if a peer's disk is faster by the factor
 * below. */
#define SLOW_SYNCS  5u
#define SLOW_FACTOR 4u

static void count_slow_syncs(struct cn_durable *d, enum cn_store_op op, cn_ns took)
{
	struct cn_durable_health *h = &d->health;

	/* A check of the files syncs only if nothing was appended since the last one. */
	if (op == CN_STORE_CHECK && h->checked_appends != d->counters.appends) {
		h->checked_appends = d->counters.appends;
	} else if (op == CN_STORE_APPEND || op == CN_STORE_CHECK) {
		h->last_sync_ns = took;
		h->n_slow_syncs = took >= CN_TIME_SYNC_SLOW(d) ? h->n_slow_syncs + 1 : 0;
	}
}

void cn_durable_time_request(struct cn_durable *d, const struct cn_store_request *r)
{
	const cn_ns now = d->host.clock(d->host.env);

	if (r->op == CN_STORE_APPEND || r->op == CN_STORE_STATE) {
		d->health.sync_ns = now - d->health.busy_since;
		cn_durations_add(&d->meter.times[CN_TIME_SYNC], d->health.sync_ns);
	} else if (r->op == CN_STORE_CHECK) {
		/* An idle replica forgets a slow sync by degrees: a check has less to write. */
		d->health.sync_ns = CN_MAX(now - d->health.busy_since, d->health.sync_ns / 2);
	} else if (r->op != CN_STORE_LOAD) {
		/* An append may wait behind many slow chunks of a snapshot. */
		d->health.sync_ns = CN_MAX(now - d->health.busy_since, d->health.sync_ns);
	}
	count_slow_syncs(d, r->op, now - d->health.busy_since);
	d->health.busy_since = now;
}

static cn_ns waited(const struct cn_durable *d)
{
	return d->n_open != 0 && d->log.phase == CN_LOG_OPEN
		       ? d->now - CN_MIN(d->now, d->health.busy_since)
		       : 0;
}

static cn_ns step_time(const struct cn_durable *d, cn_ns sync)
{
	return STEP_SYNCS * cn_ns_min(sync, CN_TIME_SYNC_MAX(d));
}

cn_ns cn_durable_paced(const struct cn_durable *d, cn_ns timeout)
{
	return timeout + step_time(d, cn_durable_majority_sync(d));
}

cn_ns cn_durable_disk_allowance(const struct cn_durable *d)
{
	cn_ns slowest = CN_MAX(d->health.sync_ns, waited(d));

	for (uint32_t i = 0; i < d->reports.n; i++) {
		slowest = CN_MAX(slowest, d->reports.of[i].sync_ns);
		slowest = CN_MAX(slowest, d->reports.of[i].wait_ns);
	}
	return step_time(d, slowest);
}

cn_ns cn_durable_backoff(const struct cn_durable *d, uint32_t n_failures)
{
	return CN_TIME_CALLBACK_RETRY(d) << CN_MIN(n_failures, BACKOFF_DOUBLINGS);
}

void cn_durable_note_callback(struct cn_durable *d, const char *failed)
{
	d->health.failed_callback = failed;
	d->health.failed_at = d->now;
}

bool cn_durable_keeps_up(const struct cn_durable *d, uint64_t index)
{
	return index >= CN_MIN(d->health.overdue, d->history.group_commit);
}

void cn_durable_health_tick(struct cn_durable *d)
{
	struct cn_durable_health *h = &d->health;
	const cn_ns lag = CN_TIME_KEEP_UP(d);

	if (h->overdue != d->history.group_commit && cn_durable_reached(d, h->next_at)) {
		h->overdue = h->next_overdue;
		h->next_overdue = d->history.group_commit;
		h->next_at = d->now + cn_durable_paced(d, lag);
		cn_durable_wake(d, h->next_at);
	}
	/* The report of a hung disk must not wait for another event. */
	if (d->n_open != 0 && cn_durable_reached(d, h->busy_since + CN_TIME_DISK_WAIT(d))) {
		(void)cn_durable_reached(d, h->busy_since + cn_durable_paced(d, lag) + 1);
	}
	if (d->now - h->failed_at > CN_TIME_CALLBACK_FAILURE(d)) {
		h->failed_callback = NULL;
	}
}

/** @return why a replica that has caught up is no copy all the same, or CN_WARNING_NONE */
static enum cn_replica_warning slowness(const struct cn_durable *d)
{
	const cn_ns lag = CN_TIME_KEEP_UP(d);

	if (waited(d) > lag && waited(d) > cn_durable_paced(d, lag)) {
		return CN_WARNING_DISK;
	}
	/* A program that reads its events late does not know how far the commit is. */
	if (cn_durable_voter_reason(d) == CORONET_REASON_NONE &&
		(!cn_durable_keeps_up(d, d->apply.point.index) || d->reports.echo_ns > lag)) {
		return CN_WARNING_BEHIND;
	}
	return CN_WARNING_NONE;
}

/** A replica applies only what is on its own disk, so a slow one delays that replica's clients. */
static bool has_slow_disk(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->reports.n && d->health.n_slow_syncs >= SLOW_SYNCS; i++) {
		const struct cn_durable_report *r = &d->reports.of[i];

		if (r->is_copy &&
			CN_MAX(r->sync_ns, r->wait_ns) < d->health.last_sync_ns / SLOW_FACTOR) {
			return true;
		}
	}
	return false;
}

static enum cn_replica_warning lesser_warning(const struct cn_durable *d, int64_t skew_ns)
{
	const int64_t tolerance = (int64_t)CN_TIME_CLOCK_SKEW(d);

	if (d->health.failed_callback != NULL) {
		return CN_WARNING_CALLBACK;
	}
	if (d->snapshot.planned && d->apply.applied_len - d->snapshot.base_len + d->log.padding >
					   UNSTORED_FACTOR * d->host.limits.log_min) {
		return CN_WARNING_UNSTORED;
	}
	if (d->direct.fallback.node != 0) {
		return CN_WARNING_FALLBACK;
	}
	if (skew_ns > tolerance || skew_ns < -tolerance) {
		return CN_WARNING_CLOCK;
	}
	return has_slow_disk(d) ? CN_WARNING_SLOW_DISK : CN_WARNING_NONE;
}

void cn_durable_describe_health(const struct cn_durable *d, struct cn_durable_status *ret)
{
	ret->clock_ns = d->host.wall_clock(d->host.env);
	ret->skew_ns = (int64_t)(ret->clock_ns - cn_durable_majority_clock(d, ret->clock_ns));
	ret->sync_ns = d->health.sync_ns;
	ret->last_sync_ns = d->health.last_sync_ns;
	ret->wait_ns = waited(d);
	ret->waits_for_disk = ret->wait_ns >= CN_TIME_DISK_WAIT(d);
	ret->failed_callback = d->health.failed_callback;
	ret->difference = cn_durable_own_difference(d);
	ret->replies = d->spans.verdict;
	ret->n_span_changes =
		d->config.service ? d->spans.n_changes + d->service.sessions.version : 0;
	ret->unreached_node = d->direct.fallback.node;
	ret->warning = slowness(d);
	ret->is_copy &= ret->warning == CN_WARNING_NONE;
	if (d->group.foreign_serves && cn_durable_serving(d)) {
		ret->warning = CN_WARNING_TWO_GROUPS;
	} else if (ret->difference != CN_DIFFERENCE_NONE ||
		   ret->replies.verdict == CN_REPLIES_DIFFER) {
		ret->warning = CN_WARNING_DIFFERS;
	} else if (ret->warning == CN_WARNING_NONE) {
		ret->warning = lesser_warning(d, ret->skew_ns);
	}
}
