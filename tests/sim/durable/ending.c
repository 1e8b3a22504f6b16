/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The end of a run. The replicas that the faults have left must agree, if they are enough. Then all
 * come back, by a recovery if need be, meet one more trial, and must agree in any case.
 */
#include "tests/sim/durable/parts.h"

bool ending_is_live(const struct slot *s)
{
	return !s->node->retired && s->idle_until != CN_NEVER && (!s->spare || run.n_acked != 0);
}

/** How the live replicas stand to the set of the latest log that counts. */
enum standing { TOO_FEW, TOO_MANY_MARKED, ENOUGH };

/**
 * The first version is the highest that all founders have, so it takes each founder's range. Only a
 * current state proves that the history has none: the majority has elected, committed and applied.
 */
static bool awaits_first_version(const struct cn_durable *d)
{
	return cn_durable_has_opening(d) && d->apply.last_write == 0 && d->config.min_version != 0;
}

/**
 * A faulty replica gives no snapshot, so the only state that is left may be of no use. Then no
 * majority has every write; faulty.c tries those that do.
 */
static bool lacks_fit_donor(void)
{
	uint64_t wanted = 0;
	uint64_t offered = 0;
	bool has_odd = false;

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (!ending_is_live(s) || s->d == NULL) {
			continue;
		}
		has_odd |= s->was_faulty;
		if (s->d->receiver.wanted) {
			wanted = CN_MAX(wanted, s->d->receiver.pull.min_index);
		} else if (!s->was_faulty) {
			offered = CN_MAX(offered, s->d->apply.point.index);
		}
	}
	return has_odd && offered < wanted;
}

static enum standing standing(void)
{
	const struct cn_durable *best = NULL;
	const struct cn_voters *voters;
	uint32_t live = 0;
	uint32_t sound = 0;

	for (uint32_t i = 0; i < run.n_slots; i++) {
		const struct cn_durable *d = run.slots[i].d;

		live |= (uint32_t)ending_is_live(&run.slots[i]) << i;
		if (ending_is_live(&run.slots[i]) && d != NULL &&
			d->log.state.mark == CN_MARK_NONE &&
			cn_durable_is_group(d->log.state.group)) {
			sound |= 1u << i;
			if (best == NULL || d->log.last.epoch > best->log.last.epoch ||
				(d->log.last.epoch == best->log.last.epoch &&
					d->log.last.index > best->log.last.index)) {
				best = d;
			}
		}
	}
	if (run.n_acked == 0 && (~live & ((1u << run.n_founders) - 1)) == 0) {
		return ENOUGH;
	}
	if (best == NULL || best->log.last.epoch == 0 || lacks_fit_donor()) {
		return TOO_FEW;
	}
	voters = cn_durable_or_founders(best, &best->log.voters[0]);
	uint32_t n_live = 0;
	uint32_t n_sound = 0;
	for (uint32_t i = 0; i < voters->n; i++) {
		n_live += live >> (voters->ids[i] - 1) & 1;
		n_sound += sound >> (voters->ids[i] - 1) & 1;
	}
	if (2 * n_live <= voters->n || (n_live < voters->n && awaits_first_version(best))) {
		return TOO_FEW;
	}
	return 2 * n_sound >= voters->n + (voters->flags & CN_VOTERS_CHANGING) ? ENOUGH
									       : TOO_MANY_MARKED;
}

static bool has_yet_to_apply_last_write(const struct cn_durable *d)
{
	const uint64_t index =
		run.history.n != 0 ? run.history.at[run.history.n - 1].after.index : 0;

	return d->apply.point.index < index && index <= d->log.last.index;
}

/** @return a live replica that is behind, marked or has not written since the faults; or NULL */
static const struct slot *straggler(void)
{
	const struct slot *first = NULL;
	bool has_voter = false;

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		enum coronet_replica_reason reason;
		bool only_follows;

		if (!ending_is_live(s)) {
			continue;
		}
		if (s->d == NULL || is_replaced(s) || s->d->log.stored.mark != CN_MARK_NONE ||
			s->n_done != s->n_written || s->n_reads_done != s->n_reads) {
			return s;
		}
		reason = cn_durable_reason(s->d);
		first = first != NULL ? first : s;
		has_voter |= reason == CORONET_REASON_NONE;
		only_follows = reason == CORONET_REASON_NOT_ADDED ||
			       (reason == CORONET_REASON_DIFFERS && s->was_faulty);
		if ((!only_follows && (reason != CORONET_REASON_NONE || s->last_number == 0)) ||
			memcmp(&s->state, &first->state, sizeof s->state) != 0) {
			return s;
		}
	}
	if (has_voter && first->state.count != run.n_before + run.history.n) {
		/* A replica that hangs may have seen a commit that the others have yet to learn. */
		if (has_yet_to_apply_last_write(first->d)) {
			return first;
		}
		VIOLATE("D1", "the replicas end with %lu of %u writes", first->state.count,
			run.history.n);
	}
	return has_voter ? NULL : run.slots;
}

void ending_wait(uint32_t tokens)
{
	cn_sim_until(run.sim, run.sim->now + tokens * run.sim->opt.token);
}

/**
 * A replica that restarts on a slow disk replays its log at that disk's pace. So each read that has
 * advanced a replay earns the time of two requests: its own, and a check of the files before it.
 */
static cn_ns settle_time(uint64_t n_replay_reads)
{
	return SETTLE_TOKENS * run.sim->opt.token + 2 * n_replay_reads * run.sync_time;
}

static bool settle(bool may_be_too_few)
{
	const cn_ns since = run.sim->now;
	const uint64_t n_reads = run.n_replay_reads;

	for (uint32_t i = 0; i < run.n_slots; i++) {
		run.slots[i].last_number = 0;
		process_wake(&run.slots[i], run.sim->now + 1);
	}
	while (run.sim->check.n == 0) {
		const struct slot *s;

		ending_wait(1);
		s = straggler();
		if (s == NULL) {
			return true;
		}
		if (may_be_too_few && run.sim->now > since + run.sim->opt.bound &&
			standing() != ENOUGH) {
			break;
		}
		if (run.sim->now >= since + settle_time(run.n_replay_reads - n_reads) ||
			run.sim->n_events >= run.sim->max_events) {
			note(s, "is stuck");
			VIOLATE("D5", "replica %u makes no progress; its reason is %u", s->node->id,
				s->d != NULL ? cn_durable_reason(s->d) : 0);
		}
	}
	return false;
}

bool ending_settle(void)
{
	return settle(true);
}

static void revive(void)
{
	run.donor_hangs = false;
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		s->idle_until = s->loss_ppm = 0;
		if (s->node->retired) {
			s->node->retired = false;
			cn_node_start_at(s->node, run.sim->now);
		}
	}
}

uint64_t ending_n_incidents(void)
{
	uint64_t n = run.n_incarnations + run.marks[MARK_DISK_FAILED];

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		n += s->d != NULL ? s->d->counters.disk_failures : 0;
	}
	return n;
}

/** Earlier faults of the network may have begun a fallback, whose end calls an election. */
static bool a_fallback_ends_soon(void)
{
	const cn_ns soon = run.sim->now + (SETTLE_TOKENS + 1) * run.sim->opt.token;

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d != NULL && s->d->direct.fallback.node != 0 &&
			s->d->direct.fallback.until <= soon) {
			return true;
		}
	}
	return false;
}

static uint64_t n_fallbacks(void)
{
	uint64_t n = 0;

	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		n += s->d != NULL ? s->d->counters.fallbacks : 0;
	}
	return n;
}

/**
 * Disks that turn slow at once may cost one election, since a snapshot's chunks were queued for a
 * fast disk. Without reports its proposer knows no time, so a sole voter proposes again with one.
 */
static uint64_t epochs_for_slow_disks(void)
{
	return !run.has_reports && run.slots[0].d->history.voters.n == 1 ? 2 : 1;
}

static void slow_all_disks(void)
{
	const uint64_t epoch = run.slots[0].d->election.epoch;
	const uint64_t fallbacks = n_fallbacks();
	const uint64_t n_incidents = ending_n_incidents();
	const uint64_t ring = run.slots[0].node->ring.seq;

	run.marks[MARK_SLOW]++;
	run.sync_time = run.limits.first_timeout + below(3 * run.limits.first_timeout);
	if (settle(true) && ending_n_incidents() == n_incidents &&
		run.slots[0].node->ring.seq == ring &&
		(run.slots[0].d->election.epoch > epoch + epochs_for_slow_disks() ||
			n_fallbacks() != fallbacks)) {
		VIOLATE("D11", "slow disks have cost %lu elections and %lu fallbacks",
			run.slots[0].d->election.epoch - epoch, n_fallbacks() - fallbacks);
	}
	run.sync_time = 0;
}

static void lose_own_state(struct slot *s)
{
	/* A sole voter cannot tell a lost state from the one that it has brought. */
	if (!cn_durable_is_sole_voter(s->d)) {
		run.marks[MARK_STATE_LOST]++;
		process_end(s, false);
		s->saved = (struct state){0};
	}
}

/** Damage may come to light at any start, so each trial can leave too many replicas marked. */
bool ending_settle_all(void)
{
	revive();
	if (settle(true) || run.sim->check.n != 0) {
		return run.sim->check.n == 0;
	}
	run.marks[MARK_WAITED]++;
	operator_recover();
	return settle(false);
}

static void try_slow_disks(void)
{
	while (a_fallback_ends_soon() && run.sim->n_events < run.sim->max_events) {
		if (!ending_settle_all()) { /* which takes time */
			return;
		}
	}
	slow_all_disks();
}

static bool keeps_received_snapshot(const struct slot *s)
{
	const struct cn_snapshot_info *snapshot = &s->d->log.snapshot;

	return snapshot->point.index != 0 && !(snapshot->flags & CN_SNAPSHOT_EXTERNAL) &&
	       s->d->apply.last_write != 0 && s->d->apply.stored >= s->d->apply.last_write;
}

static void check_received_snapshots(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		uint32_t n_tokens = 0;

		for (; n_tokens < SETTLE_TOKENS && s->d != NULL && keeps_received_snapshot(s);
			n_tokens++) {
			ending_wait(1);
		}
		if (n_tokens == SETTLE_TOKENS) {
			VIOLATE("D16", "replica %u keeps a received snapshot", s->node->id);
		}
	}
}

void ending_run(void)
{
	if (!settle(true)) {
		run.marks[MARK_REVIVED]++;
	} else if (chance(CN_PPM / 2)) {
		operator_stop_one();
	}
	if (!ending_settle_all()) {
		return;
	}
	if (has_service) {
		upgrade_end();
		if (!ending_settle_all()) {
			return;
		}
		service_end();
		if (!ending_settle_all()) {
			return;
		}
	}
	if (!faulty_end()) {
		return;
	}
	if (run.own_state && chance(CN_PPM / 2)) {
		lose_own_state(&run.slots[below(run.n_founders)]);
	} else if (chance(CN_PPM / 6)) {
		try_slow_disks();
	} else if (chance(CN_PPM / 6)) {
		operator_recover();
	} else if (chance(CN_PPM / 2)) {
		datagrams_try_majority();
	}
	if (ending_settle_all()) {
		run.marks[MARK_CONVERGED]++;
		run.marks[MARK_CREATED] += run.created;
		if (run.compares) {
			compare_end();
		}
		if (run.own_state) {
			check_received_snapshots();
		}
		if (run.sim->check.n == 0) {
			hand_over_try();
		}
		if (!has_service && run.sim->opt.seed % 4 == 1 && run.sim->check.n == 0) {
			small_disks_try();
		}
		if (!has_service && run.sim->opt.seed % 4 == 2 && run.sim->check.n == 0) {
			shortages_try();
		}
		if (!has_service && run.sim->check.n == 0) {
			record_try();
		}
	}
}
