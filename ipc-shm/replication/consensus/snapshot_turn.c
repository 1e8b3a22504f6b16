/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Voters take their snapshots in turn. A program may stop for the copy of its state, and equal logs
 * would make all replicas stop together.
 *
 * Each voter reports the index of its last snapshot, and its *round*: the log after which the
 * next one is due. Those with newer snapshots follow this replica, and each needs one n-th
 * of the shortest round for itself. So a replica goes early when its followers would otherwise lack
 * that share. Once the voters are evenly spread, none goes early. Nothing is remembered, so that
 * holds through restarts. Where turns coincide all the same, snapshot_claim.c decides.
 *
 * A pair takes no turns: each of its snapshots stops the commits, so they had better coincide.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Orders snapshots by age. Of two with one index, the lower id's is the older. */
static bool is_newer(const struct cn_durable_report *a, uint64_t index, uint32_t id)
{
	return a->snapshot.index != index ? a->snapshot.index > index : a->id > id;
}

bool cn_durable_takes_turns(const struct cn_durable *d)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);

	return !d->config.own_state && voters->n >= 3 &&
	       cn_durable_is_voter(voters, d->log.state.replica);
}

uint64_t cn_durable_snapshot_round_len(const struct cn_durable *d)
{
	if (d->config.own_state || d->log.phase != CN_LOG_OPEN) {
		return 0;
	}
	return CN_MAX(
		d->host.limits.log_min, CN_MIN(d->log.snapshot_len, cn_durable_room_round_len(d)));
}

uint64_t cn_durable_log_len_behind(const struct cn_durable *d, uint64_t index)
{
	const uint64_t applied = d->apply.point.index;
	const uint64_t n_entries = applied - CN_MIN(applied, d->log.snapshot.point.index);

	return cn_durable_applied_log_len(d) / CN_MAX(n_entries, 1u) *
	       (applied - CN_MIN(applied, index));
}

/**
 * A peer's snapshot ahead of the own state means that this replica is catching up. A peer with a
 * far shorter round, as on a small disk, must not force its pace on the others.
 */
static bool follows(const struct cn_durable *d, const struct cn_durable_report *r)
{
	return r->snapshot.round_len > cn_durable_snapshot_round_len(d) / 2 &&
	       is_newer(r, d->log.snapshot.point.index, d->log.state.replica) &&
	       r->snapshot.index <= d->apply.point.index &&
	       cn_durable_is_voter(cn_durable_known_voters(d), r->id) &&
	       cn_durable_same_group(r->commit.group, d->log.state.group);
}

/** @return how many of the followers come before this one, with itself */
static uint64_t place_of(const struct cn_durable *d, const struct cn_durable_report *follower)
{
	uint64_t place = 0;

	for (const struct cn_durable_report *r = d->reports.of; r < d->reports.of + d->reports.n;
		r++) {
		place += !is_newer(r, follower->snapshot.index, follower->id) && follows(d, r);
	}
	return place;
}

bool cn_durable_has_snapshot_turn(const struct cn_durable *d)
{
	const struct cn_durable_report *const end = d->reports.of + d->reports.n;
	const struct cn_voters *voters = cn_durable_known_voters(d);
	const uint64_t log_len = cn_durable_applied_log_len(d);
	const uint64_t applied = d->apply.point.index;
	uint64_t shortest;
	bool is_due;

	if (!cn_durable_takes_turns(d) || applied <= d->log.snapshot.point.index ||
		log_len * voters->n < d->host.limits.log_min) {
		return false;
	}
	shortest = cn_durable_snapshot_round_len(d);
	is_due = log_len >= shortest;
	for (const struct cn_durable_report *r = d->reports.of; r < end; r++) {
		shortest = follows(d, r) ? CN_MIN(shortest, r->snapshot.round_len) : shortest;
	}
	for (const struct cn_durable_report *r = d->reports.of; r < end && !is_due; r++) {
		is_due = follows(d, r) && cn_durable_log_len_behind(d, r->snapshot.index) +
							  shortest / voters->n * place_of(d, r) >=
						  r->snapshot.round_len;
	}
	return is_due && cn_durable_room_fits_snapshot(d);
}
