/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Only a snapshot lets the log be trimmed, so a log that has taken the snapshot's room can never be
 * freed. When room gets short, the snapshot is therefore taken early, and the log shares out what
 * is left over the time that the snapshot takes. The commits slow down with the majority's logs,
 * and the writers get backpressure. With room to spare, nothing here has an effect.
 *
 * The log waits only for a snapshot that can fit. If none can, the wait would stop the writes and
 * save nothing, so the log takes what is left.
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
static uint64_t free_len(const struct cn_durable *d)
{
	return left_of(d->room.capacity, d->log.disk_len + d->host.limits.log_min / 4 * 3);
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

void cn_durable_room_begin(struct cn_durable *d)
{
	struct cn_durable_room *r = &d->room;

	r->need = next_snapshot_len(d);
	r->copied = r->budget = r->appended = 0;
}

void cn_durable_room_note_full(struct cn_durable *d)
{
	/* The free space is known only to about a segment. */
	d->room.least = d->room.copied + d->host.limits.log_min / 4;
}

bool cn_durable_room_is_short(const struct cn_durable *d)
{
	/* Where not even the last snapshot would fit, an attempt would only fill the disk. */
	return free_len(d) <= next_snapshot_len(d) + cn_durable_applied_log_len(d) / 2 &&
	       d->room.capacity >= d->log.disk_len + d->log.snapshot_len &&
	       snapshot_would_help(d) && !awaits_trim(&d->log);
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

bool cn_durable_room_holds_log(struct cn_durable *d)
{
	const bool is_whole = d->apply.phase == CN_STATE_WHOLE;

	if (d->config.own_state || waits_in_vain(d)) {
		return false;
	}
	if (d->snapshot.file == CN_FILE_OPEN ||
		(d->snapshot.reader == CN_READER_PEER && snapshot_would_help(d))) {
		return outruns_snapshot(d);
	}
	if (CN_LIKELY(free_len(d) > next_snapshot_len(d))) {
		return false;
	}
	/* A snapshot frees only what is applied. Neither of these needs an append to go on. */
	if ((is_whole || d->apply.phase == CN_STATE_RESTORING) &&
		d->apply.point.index < d->log.safe) {
		return true;
	}
	return is_whole && snapshot_would_help(d) && cn_durable_snapshot_is_due(d);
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
