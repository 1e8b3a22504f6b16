/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The last trial of some runs: the disks have less room than the manual asks for. The state grows
 * until a second snapshot cannot fit, and an emptied replica is refilled slowly. The others have
 * every write and room for their logs, so they must go on writing meanwhile (D18). A log
 * that has become as long as a snapshot may stop them, but only until the room is back.
 */
#include "tests/sim/durable/parts.h"

/** Rounds of writes before the snapshot, behind it, and during the refill. */
#define SEGMENT_ROUNDS 60u
#define LOG_ROUNDS     20u
#define REFILL_ROUNDS  10u
/** Until a write is acknowledged: a fraction of the refill [token timeouts]. */
#define WRITE_TOKENS 40u

static bool all_vote(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->was_faulty || s->d == NULL || s->d->history.voters.n != run.n_slots) {
			return false;
		}
	}
	return true;
}

static void write_some(uint32_t n_rounds)
{
	for (uint32_t i = 0; i < n_rounds; i++) {
		(void)operator_sees_writes(WRITE_TOKENS);
	}
}

static bool all_have_ballast(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d == NULL || s->d->log.snapshot_len < BALLAST_CHUNKS * BALLAST_CHUNK_LEN) {
			return false;
		}
	}
	return true;
}

bool small_disks_grow_snapshots(void)
{
	const struct cn_durable_request request = {CN_DURABLE_SNAPSHOT, 0, UINT64_MAX};

	if (run.own_state || !all_vote()) {
		return false;
	}
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		s->disk_delay = run.sim->opt.token / 64;
		s->d->config.retention = 0;
		cn_durable_retain(s->d, 0);
	}
	/* The emptied replica needs a snapshot only if the others can trim a segment. */
	run.retains = false;
	write_some(SEGMENT_ROUNDS);
	run.has_ballast = true;
	if (!ending_settle()) {
		return false;
	}
	for (uint32_t i = 0; i < SETTLE_TOKENS && !all_have_ballast(); i++) {
		(void)link_send_request(run.slots, &request);
		ending_wait(1);
	}
	return all_have_ballast();
}

/**
 * Leaves room for 70 % of a snapshot. Segments that a store keeps for reuse are room too, and only
 * the store knows them. If they made a snapshot fit, the log would rightly be slowed to keep it so.
 *
 * @return false if those segments alone are more room than that
 */
static bool limit_room(const struct slot *except)
{
	const uint64_t plenty = (uint64_t)1 << 30;

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		cn_simfs_set_capacity(s->fs, plenty);
	}
	ending_wait(WRITE_TOKENS);
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		uint64_t capacity;

		if (s->d == NULL || s->d->room.capacity > plenty) {
			return false;
		}
		capacity = plenty - s->d->room.capacity + s->d->log.disk_len +
			   s->d->log.snapshot_len * 7 / 10;
		if (s != except && capacity < cn_simfs_used(s->fs)) {
			return false;
		}
		cn_simfs_set_capacity(s->fs, s != except ? capacity : 0);
	}
	return true;
}

/** More log would leave no room for a snapshot even on a disk of the manual's size. */
static bool a_log_is_at_its_limit(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d != NULL && s->d->log.snapshot_len != 0 &&
			s->d->log.disk_len > 2 * s->d->log.snapshot_len) {
			return true;
		}
	}
	return false;
}

static bool serves_with_room_back(struct slot *emptied)
{
	emptied->disk_delay = run.sim->opt.token / 64;
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		cn_simfs_set_capacity(s->fs, 0);
	}
	return operator_sees_writes(SETTLE_TOKENS);
}

void small_disks_try(void)
{
	struct slot *emptied = &run.slots[below(run.n_slots)];
	const uint64_t n_incidents = ending_n_incidents();

	if (!small_disks_grow_snapshots()) {
		return;
	}
	write_some(LOG_ROUNDS);
	if (!limit_room(emptied) || ending_n_incidents() != n_incidents) {
		return;
	}
	process_end(emptied, false);
	cn_simfs_replace(emptied->fs);
	emptied->harmed = true;
	emptied->disk_delay = 2 * run.sim->opt.token;
	ending_wait(WRITE_TOKENS);
	for (uint32_t i = 0; i < REFILL_ROUNDS; i++) {
		if (!operator_sees_writes(WRITE_TOKENS) &&
			!(a_log_is_at_its_limit() && serves_with_room_back(emptied)) &&
			ending_n_incidents() == n_incidents + 1) {
			VIOLATE("D18", "a majority with room for its logs does not serve");
		}
	}
	run.marks[MARK_SMALL_DISKS] +=
		emptied->d != NULL && emptied->d->receiver.phase == CN_RECEIVER_ACTIVE;
}
