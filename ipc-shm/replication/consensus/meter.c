/* SPDX-License-Identifier: BSD-3-Clause */
/* Commits, times and elections for the replica's report; see meter.h. */
#include "ipc-shm/replication/consensus/parts.h"

/** A write shares the last stamp if that adds less than this part to the oldest write's age. */
#define STAMP_PRECISION 32u
/** The rate of commits is taken over at least so long: a little less than between two reports. */
#define RATE_PERIOD (CN_REPLICA_REPORT_INTERVAL * 9 / 10)

static void add(struct cn_durations *h, cn_ns each, uint64_t n)
{
	h->count[cn_durations_bucket(each)] += n;
	h->sum_ns += n * each;
}

/* The time from an own write to its completion. */

static struct cn_meter_stamp *stamp(struct cn_durable_meter *m, uint32_t i)
{
	return &m->stamps[(m->oldest + i) % CN_METER_STAMPS];
}

void cn_meter_stamp_write(struct cn_durable *d)
{
	struct cn_durable_meter *m = &d->meter;
	const cn_ns now = d->host.clock(d->host.env);

	if (m->n_stamps == 0 || (m->n_stamps < CN_METER_STAMPS &&
					(now - stamp(m, m->n_stamps - 1)->at) * STAMP_PRECISION >
						now - stamp(m, 0)->at)) {
		*stamp(m, m->n_stamps++) = (struct cn_meter_stamp){d->window.n_written, now};
	}
}

static void time_writes(struct cn_durable *d, cn_ns now)
{
	struct cn_durable_meter *m = &d->meter;

	while (m->n_timed < d->window.n_done) {
		const uint64_t end = m->n_stamps > 1 ? stamp(m, 1)->n_before : d->window.n_written;
		const uint64_t n = CN_MIN(end, d->window.n_done) - m->n_timed;

		cn_assert(m->n_stamps != 0);
		add(&m->times[CN_TIME_COMMIT], now - stamp(m, 0)->at, n);
		m->n_timed += n;
		if (m->n_timed == end) {
			m->oldest++;
			m->n_stamps--;
		}
	}
}

/* The time in apply(). */

/**
 * Spreading a lap's time evenly would hide one slow call among fast ones. So all calls but one
 * count as usual, and the one gets the rest.
 */
static CN_NOINLINE void time_calls(struct cn_durable_meter *m, cn_ns lap, uint32_t n)
{
	const cn_ns usual = cn_ns_min(lap / n, m->usual_call);

	m->usual_call = lap / n;
	add(&m->times[CN_TIME_APPLY], usual, n - 1);
	add(&m->times[CN_TIME_APPLY], lap - usual * (n - 1), 1);
}

static void time_call(struct cn_durable_meter *m, cn_ns lap)
{
	struct cn_durations *h = &m->times[CN_TIME_APPLY];

	while (lap > cn_durations_bound(m->lap_bucket)) {
		m->lap_bucket++;
	}
	while (m->lap_bucket != 0 && lap <= cn_durations_bound(m->lap_bucket - 1)) {
		m->lap_bucket--;
	}
	h->count[m->lap_bucket]++;
	h->sum_ns += lap;
}

void cn_meter_lap(struct cn_durable *d, cn_ns now)
{
	struct cn_durable_meter *m = &d->meter;
	const uint32_t n = d->pace.n_calls - m->n_lapped;
	const cn_ns lap = now - m->lap_began;

	m->n_lapped = d->pace.n_calls;
	m->lap_began = now;
	if (n == 1) {
		time_call(m, lap);
	} else if (n != 0) {
		time_calls(m, lap, n);
	}
}

void cn_meter_end_slice(struct cn_durable *d, cn_ns now)
{
	struct cn_durable_meter *m = &d->meter;

	if (d->pace.n_calls != 0) {
		cn_meter_lap(d, now);
		m->n_lapped = 0;
		/* Until it is first ready, a replica only replays earlier commits. */
		m->activity.commits += d->window.epoch != 0 ? d->pace.n_calls : 0;
	}
	if (m->n_timed != d->window.n_done) {
		time_writes(d, now != 0 ? now : d->host.clock(d->host.env));
	}
}

/* Elections. */

void cn_meter_note_proposal(struct cn_durable *d, uint64_t epoch)
{
	d->meter.proposed[epoch % CN_METER_PROPOSALS] = d->meter.due;
}

void cn_meter_count_election(struct cn_durable *d)
{
	struct cn_durable_meter *m = &d->meter;

	cn_assert(d->election.phase == CN_ELECTION_OPEN);
	if (d->election.proposer == d->host.incarnation) {
		m->activity.elections[m->proposed[d->election.epoch % CN_METER_PROPOSALS]]++;
	}
}

void cn_meter_count_hand_over(struct cn_durable *d, uint64_t leaver)
{
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		if (p->incarnation != leaver && p->id < d->log.state.replica) {
			return;
		}
	}
	d->meter.activity.elections[CN_ELECT_HAND_OVER]++;
}

/* The report. */

void cn_durable_report_meter(struct cn_durable *d, struct cn_report_sections *ret)
{
	struct cn_durable_meter *m = &d->meter;
	const cn_ns elapsed = d->now - m->rate_since;

	if (elapsed >= RATE_PERIOD) {
		m->activity.commits_per_1000_s = (m->activity.commits - m->rate_base) *
						 (CN_SEC(1000) / CN_US(1)) / (elapsed / CN_US(1));
		m->rate_since = d->now;
		m->rate_base = m->activity.commits;
	}
	m->activity.is_known = true;
	m->activity.epoch = d->history.head.epoch;
	ret->activity = m->activity;
	memcpy(ret->times, m->times, sizeof ret->times);
}
