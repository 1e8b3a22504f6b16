/* SPDX-License-Identifier: BSD-3-Clause */
/* An operator who follows the manual, and the advice of the tools. */
#include "tests/sim/durable/parts.h"

/** As long as `coronet ok-to-stop` watches, and until a group must write again [token timeouts]. */
#define WATCH_TOKENS 5u
#define WRITE_TOKENS 40u

static struct slot *best_directory(bool differs)
{
	struct slot *best = NULL;

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d != NULL && s->d->log.last.index != 0 &&
			differs == ((s->d->log.stored.differs & CN_DIFFERS_STATE) != 0) &&
			(differs || s->d->apply.phase == CN_STATE_WHOLE) &&
			(best == NULL ||
				cn_durable_is_later(&s->d->log.last, &best->d->log.last))) {
			best = s;
		}
	}
	return best;
}

/** Without syncs, even the founder that keeps its files can lose every entry. */
static void begin_anew(void)
{
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		process_end(s, false);
		cn_simfs_replace(s->fs);
		s->harmed = true;
	}
	run.recovered = true;
	run.group[0] = run.group[1] = cn_rng_u64(&run.rng);
	disk_create(run.slots, run.group[0]);
	program_restart_history(1);
}

void operator_recover(void)
{
	struct slot *s;

	/* The others run on, as at a main site that comes back. An odd state is the last resort. */
	while ((s = best_directory(false)) != NULL || (s = best_directory(true)) != NULL) {
		note(s, "is RECOVERED");
		process_end(s, false);
		if (disk_recover(s)) {
			run.marks[MARK_RECOVERED]++;
			return;
		}
	}
	if (run.no_sync) {
		begin_anew();
	} else {
		VIOLATE("D1", "no directory is left to recover from");
	}
}

bool operator_sees_writes(uint32_t tokens)
{
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		s->last_number = 0;
		process_wake(s, run.sim->now + 1);
	}
	for (uint32_t i = 0; i < tokens; i++) {
		ending_wait(1);
		for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
			if (s->last_number != 0 && s->n_applied >= s->last_number) {
				return true;
			}
		}
	}
	return false;
}

void operator_stop_one(void)
{
	struct slot *victim = &run.slots[below(run.n_slots)];
	const uint64_t n_incidents = ending_n_incidents();
	const uint32_t unbarred = CN_DOUBT_OUTVOTED | CN_DOUBT_UNCOMPARED;
	cn_ns since = run.sim->now;
	cn_ns slowest = 0;
	uint32_t watch;

	run.donor_hangs = false;
	/* A hang shows after eight syncs more, and these disks are far slower than real ones. */
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		slowest = CN_MAX(slowest, CN_MAX(s->report.sync_ns, s->disk_delay + s->lag));
	}
	watch = WATCH_TOKENS + (uint32_t)(8 * slowest / run.sim->opt.token) + 1;
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (chance(CN_PPM / 4)) {
			note(s, "has a HUNG disk");
			s->disk_slow_until = since + (watch + WRITE_TOKENS) * run.sim->opt.token;
		}
		s->last_number = chance(CN_PPM / 4) ? 0 : s->last_number;
	}
	ending_wait(watch);
	if (!reports_allow_stop(victim, since)) {
		run.marks[MARK_NOT_STOPPED]++;
		return;
	}
	/* The command lets this one stop in any case, to get its old program back (V11). */
	if (victim->was_faulty &&
		(victim->report.sections.logic.verdict == CN_REPLIES_DIFFER ||
			(victim->report.sections.fitness.doubts & unbarred) == unbarred)) {
		return;
	}
	run.marks[MARK_STOPPED]++;
	note(victim, "is STOPPED");
	process_end(victim, false);
	victim->idle_until = CN_NEVER;
	if (!operator_sees_writes(WRITE_TOKENS) && ending_n_incidents() == n_incidents) {
		VIOLATE("D9", "the group stands still after an allowed stop of %u",
			victim->node->id);
	}
}
