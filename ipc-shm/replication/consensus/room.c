/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Only a snapshot lets the log be trimmed, so a log that has taken the disk space for the snapshot
 * can never be freed. When space gets short, the snapshot is therefore taken early, and appends are
 * paced so that the remaining space lasts until the snapshot is complete. Commits slow down with
 * the majority's logs, and the writers get backpressure. With space to spare, nothing here has an
 * effect.
 *
 * While other files leave no space for a snapshot, the log grows only so far that a snapshot will
 * fit once those files are gone. Otherwise a temporary shortage would stop the group for good.
 */
#include "ipc-shm/replication/consensus/room.h"

#include "ipc-shm/replication/consensus/parts.h"

/** A snapshot's progress is counted in so many steps. */
#define STEPS 1024u

static uint64_t left_of(uint64_t limit, uint64_t used)
{
	return limit - CN_MIN(limit, used);
}

/** Files grow by segments, a quarter of `log_min`: the open one, the next, and one being freed. */
static uint64_t used_len(const struct cn_durable *d)
{
	return d->log.disk_len + d->host.limits.log_min / 4 * 3;
}

static uint64_t free_len(const struct cn_durable *d)
{
	return left_of(d->room.capacity, used_len(d));
}

/** Each write in the log may add to the state. */
static uint64_t next_snapshot_len(const struct cn_durable *d)
{
	return d->log.snapshot_len + cn_durable_applied_log_len(d) +
	       left_of(d->log.appended_len, d->apply.applied_len);
}

/** A snapshot frees whole segments. With own_state it is a note, which needs no room. */
static bool snapshot_would_help(const struct cn_durable *d)
{
	return !d->config.own_state && cn_durable_applied_log_len(d) >= d->host.limits.log_min / 4;
}

/** Until then `disk_len` counts log that the last snapshot has replaced. */
static bool awaits_trim(const struct cn_durable_log *log)
{
	return CN_MAX(log->trimmed, log->capped) < log->snapshot.point.index ||
	       (log->io.open && log->io.request.op == CN_STORE_TRIM);
}

bool cn_durable_room_fits_snapshot(const struct cn_durable *d)
{
	return d->room.capacity >= d->log.disk_len + CN_MAX(d->log.snapshot_len, d->room.least);
}

/**
 * Will a snapshot fit when a shortage ends? It is unknown how much space will be freed. So the
 * snapshot must fit both the disk as it was at the last snapshot, and a disk of the size that the
 * manual recommends.
 */
static bool fits_after_shortage(const struct cn_durable *d)
{
	const bool fits_former_disk =
		d->room.former_capacity > used_len(d) + CN_MAX(next_snapshot_len(d), d->room.least);
	const bool fits_documented_disk = left_of(d->log.disk_len, d->config.retention) <
					  2 * d->log.snapshot_len + d->host.limits.log_min;

	return fits_former_disk && fits_documented_disk;
}

/** The free space does not show a quota, so a failed snapshot counts as a shortage too. */
static bool shortage_stops_log(const struct cn_durable *d)
{
	return (!cn_durable_room_fits_snapshot(d) || d->room.least != 0) && !fits_after_shortage(d);
}

/*
 * A replica that starts during a shortage cannot see the disk's usual capacity, and would stop the
 * log at once. So it uses the stored capacity. That may be outdated, so it allows only `log_min`
 * more log, which counts twice.
 */
void cn_durable_room_load(struct cn_durable *d, uint64_t capacity, uint64_t stored)
{
	const uint64_t needed = used_len(d) + next_snapshot_len(d) + 2 * d->host.limits.log_min;

	d->room.capacity = capacity;
	d->room.former_capacity = CN_MAX(capacity, CN_MIN(stored, needed));
	cn_durable_room_note_wait(d, false);
}

void cn_durable_room_begin(struct cn_durable *d)
{
	struct cn_durable_room *r = &d->room;

	r->need = next_snapshot_len(d);
	r->copied = r->budget = r->appended = r->retry_len = 0;
}

void cn_durable_room_note_full(struct cn_durable *d)
{
	/* The free space is known only to about a segment. */
	d->room.least = d->room.copied + d->host.limits.log_min / 4;
	d->room.retry_len = left_of(d->snapshot.io.request.capacity, d->log.disk_len) +
			    d->host.limits.log_min / 64;
}

/*
 * A failed snapshot indicates a shortage only until the space is back; otherwise it would stop the
 * log when this replica is a donor later. The free space does not show a quota, so a failure at a
 * quota counts for as long as the snapshot is retried.
 */
void cn_durable_room_note_capacity(struct cn_durable *d, uint64_t capacity)
{
	const bool was_short = !cn_durable_room_fits_snapshot(d);

	/* The next attempt at a peer's snapshot may have to wait long for a donor. */
	d->snapshot.full &= left_of(capacity, d->room.capacity) <= d->host.limits.log_min / 4;
	d->room.capacity = capacity;
	if (d->room.least != 0 && cn_durable_room_fits_snapshot(d) &&
		(was_short || !cn_durable_snapshot_is_due(d))) {
		d->room.least = d->snapshot.n_failures = 0;
		d->snapshot.is_stuck = false;
	}
}

/*
 * A failed snapshot fills the file system for all its users. So a retry needs more free space than
 * the failed attempt wrote, or than that attempt began with, which is less if the file system
 * compresses. Writes may have shrunk the state, so a retry is also allowed after a segment of
 * writes, and after the last write before the log stops. These lengths do not explain every
 * failure, so the ban on retries expires.
 */
bool cn_durable_room_bars_retry(const struct cn_durable *d)
{
	const uint64_t applied_since = d->apply.applied_len - d->snapshot.info_len;

	return d->room.capacity < d->log.disk_len + CN_MIN(d->room.least, d->room.retry_len) &&
	       applied_since < (shortage_stops_log(d) ? 1 : d->host.limits.log_min / 4) &&
	       d->versions.snapshot.outcome != CN_UPGRADE_UNDER_WAY &&
	       d->now < d->snapshot.retry_at + CN_TIME_FULL_RETRY(d);
}

/*
 * Where not even the last snapshot would fit, an attempt would most likely only fill the disk. It
 * is made once the log has to stop, since the state may have shrunk.
 */
bool cn_durable_room_is_short(const struct cn_durable *d)
{
	const bool is_near =
		free_len(d) <= next_snapshot_len(d) + cn_durable_applied_log_len(d) / 2 &&
		d->room.capacity >= d->log.disk_len + d->log.snapshot_len;

	return (is_near || shortage_stops_log(d)) && snapshot_would_help(d) &&
	       !awaits_trim(&d->log);
}

/* The other half of the margin in `is_near` stays for the log that comes during the snapshot. */
bool cn_durable_room_lets_wait(const struct cn_durable *d)
{
	return free_len(d) > next_snapshot_len(d) + cn_durable_applied_log_len(d) / 4 &&
	       !shortage_stops_log(d);
}

/*
 * A byte of log counts two and a half times in `is_near` above. The files' present length jumps by
 * segments, so this takes the most that they have beside the snapshot and its log: the three
 * segments of used_len(), the retention as far as they reach it, a segment at each end, and one
 * that awaits its trim.
 */
uint64_t cn_durable_room_round_len(const struct cn_durable *d)
{
	const uint64_t beside =
		d->host.limits.log_min / 4 * 6 + CN_MIN(d->config.retention, d->log.disk_len);

	return left_of(left_of(d->room.capacity, beside), 2 * d->log.snapshot_len) / 5 * 2;
}

bool cn_durable_room_is_used_up(const struct cn_durable *d)
{
	return !d->config.own_state &&
	       (free_len(d) <= next_snapshot_len(d) || shortage_stops_log(d));
}

uint64_t cn_durable_room_for_others(const struct cn_durable *d)
{
	/* Half of what the log could take beside one snapshot and the next. */
	return left_of(d->room.capacity, 2 * d->log.snapshot_len) / 2;
}

/*
 * The limit of the held log does not count the log behind the snapshot, which may have grown long
 * while that was written. If the holds then stayed, the log would grow until no trim could help.
 */
bool cn_durable_room_ends_holds(const struct cn_durable *d)
{
	return !d->config.own_state && !cn_durable_room_fits_snapshot(d) && !awaits_trim(&d->log);
}

/** Half of the budget is free at once, and the rest in step with the snapshot. */
static bool outruns_snapshot(struct cn_durable *d)
{
	struct cn_durable_room *r = &d->room;
	/* A peer's snapshot frees no log, so it earns half as much as the own one that follows. */
	const uint64_t steps = (d->snapshot.reader == CN_READER_PEER ? 2 : 1) * STEPS;
	const uint64_t done = CN_MIN(r->copied, r->need) * STEPS / CN_MAX(r->need, 1u);

	/* An append also needs room in the snapshot after this one. A trim raises the budget. */
	r->budget = CN_MAX(r->budget, left_of(free_len(d), r->need) / 2);
	/* `appended` moves smoothly, but lacks the unused ends of segments. */
	return r->appended >= r->budget / 2 + r->budget / 2 / steps * done ||
	       free_len(d) + d->host.limits.log_min / 4 <= CN_MAX(r->need, r->copied);
}

/**
 * A trim may yet make the snapshot fit. So may a state that has shrunk, which only an attempt can
 * show: the log waits for the first one.
 */
static bool waits_in_vain(const struct cn_durable *d)
{
	return !cn_durable_room_fits_snapshot(d) && !awaits_trim(&d->log) &&
	       (d->snapshot.file != CN_FILE_OPEN || d->snapshot.is_stuck);
}

/** Whether a snapshot that frees some log can come about without a further append. */
static bool can_await_snapshot(const struct cn_durable *d)
{
	const bool is_whole = d->apply.phase == CN_STATE_WHOLE;

	/* A snapshot frees only what is applied. */
	if ((is_whole || d->apply.phase == CN_STATE_RESTORING) &&
		d->apply.point.index < d->log.safe) {
		return true;
	}
	return is_whole && snapshot_would_help(d) && cn_durable_snapshot_is_due(d);
}

bool cn_durable_room_holds_log(struct cn_durable *d)
{
	if (d->config.own_state) {
		return false;
	}
	if (CN_UNLIKELY(shortage_stops_log(d))) {
		return d->snapshot.file == CN_FILE_OPEN || can_await_snapshot(d);
	}
	if (waits_in_vain(d)) {
		return false;
	}
	if (d->snapshot.file == CN_FILE_OPEN ||
		(d->snapshot.reader == CN_READER_PEER && snapshot_would_help(d))) {
		return outruns_snapshot(d);
	}
	return free_len(d) <= next_snapshot_len(d) && can_await_snapshot(d);
}

/*
 * A replica whose log stands still for room must not count as ready, or clients and probes would
 * wait at it without a reason. The short waits that pace the log do not count.
 */
void cn_durable_room_note_wait(struct cn_durable *d, bool waits)
{
	struct cn_durable_room *r = &d->room;

	if (waits && r->stalls_at == 0) {
		r->stalls_at = d->now + cn_durable_paced(d, CN_TIME_KEEP_UP(d));
	}
	r->stalls_at = waits ? r->stalls_at : 0;
	r->is_stalled = waits && cn_durable_reached(d, r->stalls_at);
}
