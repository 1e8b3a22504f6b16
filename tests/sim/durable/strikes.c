/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Faults of the replicas' processes, power and disks, on top of the ring's. They come at random,
 * and at bad moments: an acknowledgement, an answer, a change of the set, a step of a recovery.
 */
#include "tests/sim/cluster/faults.h"
#include "tests/sim/durable/parts.h"

static cn_ns until(uint32_t tokens)
{
	cn_ns at = run.sim->now + cn_rng_scale(&run.rng, tokens * run.sim->opt.token);

	return CN_MIN(at, run.sim->opt.heal_at);
}

/**
 * Disks are harmed once the group has begun. One founder keeps its files, since a group whose disks
 * are all empty starts over. Most runs harm one at a time, so that no recovery is needed.
 */
static bool may_harm(struct slot *s, bool loses_files)
{
	if (run.n_acked == 0 || (loses_files && s->idx == run.spared) ||
		run.slots[run.spared].reached.epoch == 0) {
		return false;
	}
	for (uint32_t i = 0; i < run.n_slots; i++) {
		if (!run.harsh && i != s->idx && run.slots[i].suspect) {
			return false;
		}
	}
	s->harmed = s->suspect = true;
	return true;
}

/** Without syncs, a power failure marks a replica as a harmed disk does. */
static bool may_lose_power(struct slot *s)
{
	return !run.no_sync || may_harm(s, false);
}

static void lose_power(struct slot *s)
{
	process_end(s, true);
	if (s->node->up) {
		cn_node_crash(s->node);
		cn_node_start_at(s->node, until(4));
	}
}

static void blackout(void)
{
	if (run.no_sync && (!run.harsh || run.n_acked == 0)) {
		return;
	}
	for (uint32_t i = 0; i < run.n_slots; i++) {
		run.slots[i].harmed |= run.no_sync;
		lose_power(&run.slots[i]);
	}
	run.marks[MARK_BLACKOUT]++;
}

static void end_isolation(void *env, uint64_t arg)
{
	(void)env;
	(void)arg;
	if (!run.sim->closing) {
		cn_faults_merge(run.sim->faults);
	}
}

static void isolate(const struct slot *s)
{
	uint8_t side[CN_SIM_NODES_MAX] = {0};

	side[s->idx] = 1;
	cn_faults_part(run.sim->faults, side);
	cn_sim_at(run.sim, CN_MIN(until(8) + 2 * run.sim->opt.token, run.sim->opt.heal_at),
		end_isolation, NULL, 0);
}

static void end_loss(void *env, uint64_t arg)
{
	(void)arg;
	((struct slot *)env)->loss_ppm = 0;
}

/** Other files fill the disk. With every other seed they leave any part of as much as is in use. */
static void take_room(struct cn_simfs *fs, bool is_taken)
{
	const uint64_t used = cn_simfs_used(fs);

	if (run.sim->opt.seed % 2 != 0) {
		cn_simfs_set_full(fs, is_taken);
	} else {
		cn_simfs_set_capacity(
			fs, is_taken ? used + 1 + cn_rng_scale(&run.rng, used + 1) : 0);
	}
}

static void (*const shortages[])(struct cn_simfs *, bool) = {
	take_room, cn_simfs_refuse_overwrites, cn_simfs_refuse_opens};

static void end_shortage(void *env, uint64_t which)
{
	if (!run.sim->closing) {
		shortages[which](((struct slot *)env)->fs, false);
	}
}

/** Replicas hold the same data, so their disks often fill together. */
static void begin_shortage(const struct slot *victim)
{
	const uint64_t which = below(CN_ARRAY_LEN(shortages));
	const bool all = chance(CN_PPM / 4);

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (all || s == victim) {
			shortages[which](s->fs, true);
			cn_sim_at(run.sim, until(32), end_shortage, s, which);
		}
	}
}

static bool delete_all(struct cn_simfs *fs, const char *prefix)
{
	(void)prefix;
	cn_simfs_delete_all(fs);
	return true;
}

static void harm(struct slot *s, enum strike kind)
{
	if (kind == STRIKE_FAIL_SYNC) {
		cn_simfs_fail_sync(s->fs, below(8));
	} else if (kind == STRIKE_REPLACE) {
		process_end(s, false);
		cn_simfs_replace(s->fs);
		s->saved = chance(CN_PPM / 2) ? s->saved : (struct state){0};
	} else {
		static bool (*const damages[])(struct cn_simfs *, const char *) = {
			cn_simfs_flip_bit, cn_simfs_truncate_file, cn_simfs_delete_file, delete_all,
			cn_simfs_zero_range, cn_simfs_restore_file};
		uint64_t which = below(CN_ARRAY_LEN(damages));

		if (chance(CN_PPM / 2)) {
			process_end(s, false);
		}
		(void)damages[which](s->fs, "");
	}
}

static void hit(struct slot *s, enum strike kind)
{
	note(s, "STRIKE %u", kind);
	if (kind == STRIKE_KILL) {
		if (s->d != NULL && chance(CN_PPM / 2)) {
			run.marks[MARK_HANDED_OVER] += cn_durable_hand_over(s->d) != 0;
		}
		process_end(s, false);
	} else if (kind == STRIKE_TEAR && s->d != NULL) {
		s->tear_power = chance(CN_PPM / 2) && may_lose_power(s);
		cn_simfs_crash_after(s->fs, below(12));
	} else if (kind == STRIKE_POWER && may_lose_power(s)) {
		lose_power(s);
	} else if (kind == STRIKE_BLACKOUT) {
		blackout();
	} else if (kind == STRIKE_PAUSE && s->idle_until <= run.sim->now) {
		/* Some processes hang for good, and stay members. */
		s->idle_until = run.n_acked != 0 && chance(CN_PPM / 16) ? CN_NEVER : until(32);
	} else if (kind == STRIKE_DISCONNECT && s->d != NULL) {
		cn_ns back = run.sim->now + below(24 * run.sim->opt.token);

		/* As at its backlog's bound: it misses its own write, and much that follows. */
		program_write(s);
		link_drop(s);
		s->idle_until = CN_MAX(s->idle_until, back);
		process_wake(s, 0);
	} else if (kind == STRIKE_ISOLATE) {
		isolate(s);
	} else if (kind == STRIKE_LOSE_DATAGRAMS) {
		s->loss_ppm = CN_PPM >> below(4);
		cn_sim_at(run.sim, until(32), end_loss, s, 0);
	} else if (kind == STRIKE_SLOW_DISK) {
		s->disk_slow_until = until(16);
	} else if (kind == STRIKE_FULL_DISK) {
		begin_shortage(s);
	} else if (kind == STRIKE_LOSE_CACHE && may_lose_power(s)) {
		process_end(s, false);
		cn_simfs_lose_cache(s->fs);
	} else if (kind == STRIKE_CALLBACKS) {
		s->fails_until = until(32);
	} else if (kind >= STRIKE_FAIL_SYNC && may_harm(s, kind != STRIKE_FAIL_SYNC)) {
		harm(s, kind);
	}
}

static void strike(void *env, uint64_t is_periodic)
{
	uint64_t kind = below(N_STRIKES);
	struct slot *s = env != NULL ? env : &run.slots[below(run.n_slots)];

	if (run.sim->closing || is_healed()) {
		return;
	}
	while (!(run.strikes >> kind & 1)) {
		kind = below(N_STRIKES);
	}
	hit(s, (enum strike)kind);
	if (is_periodic) {
		cn_simfs_back_up(run.slots[below(run.n_slots)].fs);
		cn_sim_at(
			run.sim, run.sim->now + 1 + below(2 * run.strike_period), strike, NULL, 1);
	}
}

void strikes_begin(void)
{
	if (run.strikes != 0) {
		cn_sim_at(run.sim, below(2 * run.strike_period), strike, NULL, 1);
	}
}

void strikes_aim(struct slot *s, uint32_t one_in)
{
	if (run.strikes != 0 && !is_healed() && chance(run.aimed_ppm / one_in)) {
		cn_sim_at(run.sim, run.sim->now + cn_rng_scale(&run.rng, run.sim->opt.token / 2),
			strike, chance(CN_PPM / 2) ? s : NULL, 0);
	}
}

void strikes_aim_at_donor(uint64_t incarnation)
{
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (run.donor_hangs && is_healed() && run.n_acked != 0 &&
			s->incarnation == incarnation) {
			run.donor_hangs = false;
			s->idle_until = CN_NEVER;
		}
	}
}
