/* SPDX-License-Identifier: BSD-3-Clause */
/* The wall clock and the sync time of a majority, from the voters' reports. */
#include "ipc-shm/replication/consensus/parts.h"

/** One value of each voter that has reported, ascending. */
struct samples {
	uint32_t n;
	uint64_t at[CN_DURABLE_PEERS_MAX + 1];
};

static void insert(struct samples *s, uint64_t value)
{
	uint32_t i = s->n++;

	for (; i > 0 && s->at[i - 1] > value; i--) {
		s->at[i] = s->at[i - 1];
	}
	s->at[i] = value;
}

/** Before a group has begun, every replica counts. */
static bool counts(const struct cn_durable *d, uint32_t id)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);

	return voters->n == 0 || cn_durable_is_voter(voters, id);
}

static bool is_other_voter(const struct cn_durable *d, const struct cn_durable_report *r)
{
	return r->id != d->log.state.replica && counts(d, r->id);
}

static bool hears_other_voter(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->reports.n; i++) {
		if (is_other_voter(d, &d->reports.of[i])) {
			return true;
		}
	}
	return false;
}

uint64_t cn_durable_majority_clock(const struct cn_durable *d, uint64_t own)
{
	const cn_ns now = d->host.clock(d->host.env);
	struct samples s;
	uint64_t lower;

	s.n = 0;
	for (const struct cn_durable_report *r = d->reports.of; r < d->reports.of + d->reports.n;
		r++) {
		if (is_other_voter(d, r)) {
			insert(&s, now + r->clock_offset);
		}
	}
	if (s.n == 0 && d->reports.clock_offset != 0 && !cn_durable_is_sole_voter(d)) {
		return now + d->reports.clock_offset;
	}
	if (s.n < 2 || counts(d, d->log.state.replica)) {
		insert(&s, own);
	}
	/* In a tie the earlier clock wins, since the log's time cannot be taken back. */
	lower = s.at[(s.n - 1) / 2];
	return lower + CN_TIME_CLOCK_BEHIND(d) < d->log.last.time_ns ? s.at[s.n / 2] : lower;
}

uint64_t cn_durable_timestamp(const struct cn_durable *d)
{
	const uint64_t own = d->host.wall_clock(d->host.env);
	const uint64_t majority = cn_durable_majority_clock(d, own);
	const uint64_t distance = own > majority ? own - majority : majority - own;

	return distance <= CN_TIME_CLOCK_TRUSTED(d) ? own : majority;
}

uint64_t cn_durable_epoch_timestamp(const struct cn_durable *d)
{
	const bool confirmed = hears_other_voter(d) || cn_durable_is_sole_voter(d);

	return confirmed ? cn_durable_timestamp(d) : 0;
}

cn_ns cn_durable_majority_sync(const struct cn_durable *d)
{
	struct samples s;

	s.n = 0;
	insert(&s, d->health.sync_ns);
	for (const struct cn_durable_report *r = d->reports.of; r < d->reports.of + d->reports.n;
		r++) {
		if (is_other_voter(d, r)) {
			insert(&s, r->sync_ns);
		}
	}
	return s.at[CN_MIN(cn_durable_known_voters(d)->n / 2, s.n - 1)];
}

void cn_durable_keep_majority_clock(struct cn_durable *d)
{
	if (hears_other_voter(d)) {
		d->reports.clock_offset =
			cn_durable_majority_clock(d, d->host.wall_clock(d->host.env)) -
			d->host.clock(d->host.env);
	}
}
