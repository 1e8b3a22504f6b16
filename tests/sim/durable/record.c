/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stands in for the daemons' record of the group, in a quarter of the runs. It appears with the
 * first copy, amid the faults of the founding, and must hold up no sound replica (D5). In the end
 * all hosts come back without their storage (D22).
 */
#include "tests/sim/durable/parts.h"

/** Several elections, at their longest timeout [token timeouts]. */
#define UNMOUNTED_TOKENS 100u

void record_note(const struct cn_replica_report *r)
{
	/* Where the set grows, the nodes' memory alone has to keep the spares from founding. */
	run.is_recorded |= r->is_copy && run.sim->opt.seed % 4 == 3 && !run.grows;
}

bool record_exists(void *env)
{
	(void)env;
	return run.is_recorded;
}

static void unmount_all(void)
{
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		process_end(s, false);
		cn_simfs_replace(s->fs);
		s->saved = (struct state){0};
		s->kept = (struct cn_replica_report){0};
		s->harmed = true;
		s->idle_until = s->spare ? CN_NEVER : s->idle_until;
	}
}

void record_try(void)
{
	if (!run.is_recorded) {
		return;
	}
	run.marks[MARK_UNMOUNTED]++;
	unmount_all();
	for (uint32_t i = 0; i < UNMOUNTED_TOKENS && run.sim->check.n == 0; i++) {
		ending_wait(1);
		for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
			if (s->d != NULL && cn_durable_is_group(s->d->log.state.group)) {
				VIOLATE("D22", "empty replica %u founds a recorded group",
					s->node->id);
			}
		}
	}
}
