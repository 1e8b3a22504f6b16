/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of real-time throttling; see doctor_realtime.h.
 */
#include "apps/coronet/doctor/doctor_realtime.h"

#include "controlplane/config/rt_budget.h"

#include <inttypes.h>

void cn_doctor_realtime(struct cn_doctor *x)
{
	struct cn_rt_budget b;
	bool spins = false;

	for (uint32_t i = 0; i < x->p->n_cores && i < CN_DOCTOR_CORES; i++) {
		spins |= x->p->core[i].spins;
	}
	if (!spins || !x->p->sched_rr || !x->p->exclusive) {
		return;
	}
	if (cn_rt_budget_is_limited(x->p->root, &b)) {
		cn_doctor_say(x, false,
			"real-time: %s is %" PRId64 " of %" PRId64 ", so the daemon busy-polls "
			"without real-time priority: `sysctl kernel.sched_rt_runtime_us=-1`, or "
			"set "
			"system.sched_rr: no",
			b.setting, b.runtime_us, b.period_us);
	} else {
		cn_doctor_say(x, true, "real-time: busy-polling threads are not throttled");
	}
}
