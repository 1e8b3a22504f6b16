/* SPDX-License-Identifier: BSD-3-Clause */
/* Times apply() and commits, and derives the slice, the allowance and the lag of pace.h. */
#include "ipc-shm/replication/consensus/parts.h"

/** Entries that one tick applies, so that appends and records are not held up. */
#define ENTRIES_MAX 4096u
/** While apply() is fast, a replica without clients reads the clock only behind so many entries. */
#define CLOCK_STRIDE 16u
/** The measure fades beyond so many calls, or slices. */
#define MEMORY_CALLS  4096u
#define MEMORY_SLICES 32u
/** The allowance is the work of so many slices, syncs and idle times. */
#define QUEUE_SLICES 8u
#define QUEUE_SYNCS  3u
#define QUEUE_IDLES  8u
/** A replica lags from so many slices of work on, beyond a few calls; and until it has a third. */
#define LAG_SLICES 24u
#define LAG_CALLS  6u
/** A longer idle time is an outage [slices]. */
#define IDLE_SLICES_MAX 50u
/** Clients' calls wait for a peer at most so long at a time [slices]. */
#define YIELD_SLICES_MAX 40u

static bool slice_is_over(struct cn_durable *d)
{
	const cn_ns now = d->host.clock(d->host.env);

	cn_meter_lap(d, now);
	return now - d->pace.began >= CN_TIME_APPLY_SLICE(d);
}

bool cn_durable_pace_next(struct cn_durable *d)
{
	struct cn_durable_pace *p = &d->pace;
	const uint32_t n = p->n_entries;

	if (n == 0) {
		p->began = d->meter.lap_began = d->host.clock(d->host.env);
	} else if (n == ENTRIES_MAX ||
		   ((d->config.service || n % CLOCK_STRIDE == 0 ||
			    p->time * CLOCK_STRIDE >= p->n * CN_TIME_APPLY_SLICE(d)) &&
			   slice_is_over(d))) {
		cn_durable_wake(d, d->now);
		return false;
	}
	p->n_entries++;
	return true;
}

/** On a long link or slow disks, more must be under way to keep apply() busy. */
static void time_commit(struct cn_durable *d, cn_ns spent)
{
	struct cn_durable_pace *p = &d->pace;

	if (p->timed_index != 0 && d->log.safe >= p->timed_index) {
		const cn_ns idle = d->now - cn_ns_min(d->now, p->timed_since);

		p->idle =
			(3 * p->idle + cn_ns_min(idle, IDLE_SLICES_MAX * CN_TIME_APPLY_SLICE(d))) /
			4;
		p->timed_index = 0;
	}
	if (p->timed_index == 0 && d->history.head.index > d->log.safe) {
		p->timed_index = d->history.head.index;
		p->timed_since = d->now;
	}
	p->timed_since += spent;
}

/** A slow disk commits as much work at once. */
static cn_ns syncs(const struct cn_durable *d)
{
	return QUEUE_SYNCS * cn_ns_min(d->health.sync_ns, CN_TIME_KEEP_UP(d));
}

static void note_calls(struct cn_durable *d, cn_ns spent)
{
	struct cn_durable_pace *p = &d->pace;
	const cn_ns least = QUEUE_SLICES * CN_TIME_APPLY_SLICE(d);
	const cn_ns commit = CN_MAX(syncs(d), QUEUE_IDLES * p->idle);
	/* In debt, apply() is meant to fall idle. */
	const cn_ns queue = p->debt > least ? least : least + commit;

	while (p->n > MEMORY_CALLS ||
		(p->n != 0 && p->time > MEMORY_SLICES * CN_TIME_APPLY_SLICE(d))) {
		p->n /= 2;
		p->time = p->n != 0 ? p->time / 2 : 0;
	}
	p->n += p->n_calls;
	p->time += spent;
	/* A few calls say little, so the allowance grows with their number. */
	p->allowance = CN_MIN(1 + queue * p->n / (p->time + 1), CN_PACE_FIRST_ALLOWANCE + 4 * p->n);
}

static void judge_lag(struct cn_durable *d)
{
	struct cn_durable_pace *p = &d->pace;
	const uint64_t n_left = d->log.safe - CN_MIN(d->log.safe, d->apply.point.index);
	const uint64_t n = (p->lags ? 3 : 1) * n_left;

	p->lags = n > LAG_CALLS &&
		  n * (p->time / (p->n + 1)) > LAG_SLICES * CN_TIME_APPLY_SLICE(d) + syncs(d);
}

/** A peer that hangs keeps its flag, but logs nothing. */
static bool has_peer_that_lags(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		const struct cn_durable_record *r = &d->group.peers[i].record;

		if ((r->flags & CN_RECORD_LAGS) && cn_durable_keeps_up(d, r->logged)) {
			return true;
		}
	}
	return false;
}

static void count_debt(struct cn_durable *d, cn_ns spent)
{
	struct cn_durable_pace *p = &d->pace;
	const cn_ns elapsed = d->now - cn_ns_min(d->now, p->debt_at);
	const cn_ns queue = QUEUE_SLICES * CN_TIME_APPLY_SLICE(d);
	const cn_ns longest = YIELD_SLICES_MAX * CN_TIME_APPLY_SLICE(d);

	p->debt_at = d->now;
	if (!has_peer_that_lags(d)) {
		p->debt = p->yields_until = 0;
		return;
	}
	/* The time in apply() is part of what has elapsed at the next tick, so it counts twice. */
	p->debt = cn_ns_min(p->debt - cn_ns_min(p->debt, elapsed), longest) + 2 * spent;
	/* Other writes may keep apply() busy for good, so between two pauses calls get one turn. */
	if (p->yields_until != 0 && cn_durable_reached(d, p->yields_until)) {
		p->yields_until = 0;
	} else if (p->yields_until == 0 && p->debt > queue) {
		p->yields_until = d->now + cn_ns_min(p->debt, longest);
		cn_durable_wake(d, p->yields_until);
	}
}

void cn_durable_pace_end(struct cn_durable *d)
{
	struct cn_durable_pace *p = &d->pace;
	const cn_ns now = p->n_calls != 0 ? d->host.clock(d->host.env) : 0;
	const cn_ns spent = p->n_calls != 0 ? now - p->began : 0;

	if (p->n_calls != 0 || d->meter.n_timed != d->window.n_done) {
		cn_meter_end_slice(d, now);
	}
	if (d->config.service) {
		time_commit(d, spent);
		judge_lag(d);
		count_debt(d, spent);
	}
	if (p->n_calls != 0) {
		note_calls(d, spent);
	}
	p->n_entries = p->n_calls = 0;
}
