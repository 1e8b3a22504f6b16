/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps two voters from copying their states at once. Their turns (snapshot_turn.c) rest on an
 * estimate of the peers' logs, and coincide when that is wrong, or when a voter returns.
 *
 * So a voter first claims the snapshot in its report. Reports are totally ordered: the claim is
 * granted if no peer has one when the own report is delivered. It lasts until the program has run
 * for as long as its snapshot_begin() took, so that no write waits for two of those.
 */
#include "ipc-shm/replication/consensus/snapshot_claim.h"

#include "ipc-shm/replication/consensus/parts.h"

/**
 * A claim counts for three quarters of a voter's share of the log. Otherwise long copies would make
 * evenly spread turns wait, until they reach the limit of can_wait() together.
 */
static bool peer_has_claim(const struct cn_durable *d)
{
	const uint64_t n_voters = cn_durable_known_voters(d)->n;
	const uint64_t limit = cn_durable_snapshot_round_len(d) / 4 * 3;

	for (uint32_t i = 0; i < d->reports.n; i++) {
		const uint64_t claim = d->reports.of[i].snapshot.claim;

		if (claim != 0 && cn_durable_log_len_behind(d, claim) * n_voters < limit) {
			return true;
		}
	}
	return false;
}

/** A peer that is copying its state cannot report its claim to a replica that has just joined. */
static bool has_heard_members(struct cn_durable *d)
{
	return d->reports.n + 1 >= d->group.n_members ||
	       cn_durable_reached(d, d->group.changed_at + CN_TIME_CLAIM(d));
}

/** A replica that catches up holds no write, so it neither waits nor lets the others wait. */
static bool needs_claim(const struct cn_durable *d)
{
	return cn_durable_takes_turns(d) && cn_durable_reason(d) == CORONET_REASON_NONE;
}

/** Waiting for a claim must not cost the disk more than a segment, or delay what was asked for. */
static bool can_wait(const struct cn_durable *d)
{
	return !cn_durable_snapshot_is_requested(d) && cn_durable_room_lets_wait(d) &&
	       cn_durable_applied_log_len(d) <
		       cn_durable_snapshot_round_len(d) + d->host.limits.log_min / 4;
}

/** The own state may be a second behind, which would make a new claim look old. */
static uint64_t group_index(const struct cn_durable *d)
{
	return CN_MAX(d->apply.point.index, d->history.group_commit);
}

bool cn_durable_claim_tick(struct cn_durable *d, bool is_due)
{
	struct cn_durable_claim *c = &d->snapshot.claim;

	if (c->phase == CN_CLAIM_USED ? is_due || cn_durable_reached(d, c->ends_at) : !is_due) {
		c->phase = CN_CLAIM_NONE;
	}
	if (!is_due || !needs_claim(d) || !can_wait(d)) {
		return is_due;
	}
	if (c->phase == CN_CLAIM_NONE) {
		c->phase = CN_CLAIM_WAITING;
		c->ends_at = d->now + CN_TIME_CLAIM(d);
	}
	if (c->phase == CN_CLAIM_WAITING && !peer_has_claim(d) && has_heard_members(d)) {
		c->phase = CN_CLAIM_MADE;
		c->index = group_index(d);
	}
	return c->phase == CN_CLAIM_GRANTED || cn_durable_reached(d, c->ends_at);
}

void cn_durable_claim_delivered(struct cn_durable *d)
{
	struct cn_durable_claim *c = &d->snapshot.claim;

	if (c->phase == CN_CLAIM_MADE) {
		c->phase = peer_has_claim(d) ? CN_CLAIM_WAITING : CN_CLAIM_GRANTED;
	}
}

void cn_durable_claim_use(struct cn_durable *d)
{
	const cn_ns now = d->host.clock(d->host.env);

	if (needs_claim(d)) {
		d->snapshot.claim = (struct cn_durable_claim){
			CN_CLAIM_USED, group_index(d), now + (now - d->now)};
	}
}

uint64_t cn_durable_claim_index(const struct cn_durable *d)
{
	const struct cn_durable_claim *c = &d->snapshot.claim;

	return c->phase == CN_CLAIM_NONE || c->phase == CN_CLAIM_WAITING ? 0 : c->index;
}
