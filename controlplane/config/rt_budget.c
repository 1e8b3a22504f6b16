/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The budget of real-time threads; see rt_budget.h.
 */
#include "controlplane/config/rt_budget.h"

#include "rings/process/cgroup.h"

#include <stdio.h>

/** @param prefix of the paths of the two files */
static bool is_limited(const char *prefix, const char *setting, struct cn_rt_budget *ret)
{
	struct cn_rt_budget b = {.runtime_us = cn_cgroup_number(prefix, "rt_runtime_us", ""),
		.period_us = cn_cgroup_number(prefix, "rt_period_us", ""),
		.setting = setting};

	/* With a runtime of 0 real-time scheduling is refused, not throttled. */
	if (b.runtime_us <= 0 || b.runtime_us >= b.period_us) {
		return false;
	}
	*ret = b;
	return true;
}

bool cn_rt_budget_is_limited(const char *root, struct cn_rt_budget *ret)
{
	char prefix[PATH_MAX + 8];
	struct cn_cgroup group;

	(void)snprintf(prefix, sizeof prefix, "%s/proc/sys/kernel/sched_", root);
	if (cn_cgroup_number(prefix, "rt_runtime_us", "") < 0) {
		return false; /* the groups' budgets are not enforced either */
	}
	if (is_limited(prefix, "kernel.sched_rt_runtime_us", ret)) {
		return true;
	}
	if (!cn_cgroup_find(root, "cpu", &group)) {
		return false;
	}
	(void)snprintf(prefix, sizeof prefix, "%scpu.", group.dir);
	return is_limited(prefix, "the control group's cpu.rt_runtime_us", ret);
}
