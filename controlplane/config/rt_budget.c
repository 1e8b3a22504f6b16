/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The budget of real-time threads; see rt_budget.h.
 */
#include "controlplane/config/rt_budget.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** @return the number in a file; -1, which is also Linux's "no limit", if there is none */
static int64_t read_number(const char *prefix, const char *name)
{
	char path[2 * PATH_MAX];
	char line[32];
	char *end = line;
	int64_t value = -1;
	FILE *f;

	(void)snprintf(path, sizeof path, "%s%s", prefix, name);
	f = fopen(path, "re");
	if (f == NULL) {
		return -1;
	}
	if (fgets(line, sizeof line, f) != NULL) {
		value = strtoll(line, &end, 10);
	}
	(void)fclose(f); /* only read */
	return end != line ? value : -1;
}

/** @param prefix of the paths of the two files */
static bool is_limited(const char *prefix, const char *setting, struct cn_rt_budget *ret)
{
	struct cn_rt_budget b = {.runtime_us = read_number(prefix, "rt_runtime_us"),
		.period_us = read_number(prefix, "rt_period_us"),
		.setting = setting};

	/* With a runtime of 0 real-time scheduling is refused, not throttled. */
	if (b.runtime_us <= 0 || b.runtime_us >= b.period_us) {
		return false;
	}
	*ret = b;
	return true;
}

/** Finds this process's group of the cpu controller. ret: [PATH_MAX]. @return false: none */
static bool find_cgroup(const char *root, char *ret)
{
	char line[PATH_MAX / 2];
	bool found = false;
	FILE *f;

	(void)snprintf(line, sizeof line, "%s/proc/self/cgroup", root);
	f = fopen(line, "re");
	if (f == NULL) {
		return false;
	}
	while (!found && fgets(line, sizeof line, f) != NULL) {
		/* ID:CONTROLLERS:PATH, where the kernel lists cpu before cpuacct */
		const char *list = strchr(line, ':');
		const char *group = list != NULL ? strchr(list + 1, ':') : NULL;

		found = group != NULL &&
			(strncmp(list, ":cpu:", 5) == 0 || strncmp(list, ":cpu,", 5) == 0);
		if (found) {
			(void)snprintf(ret, PATH_MAX, "%s/sys/fs/cgroup/cpu%.*s/cpu.", root,
				(int)strcspn(group + 1, "\n"), group + 1);
		}
	}
	(void)fclose(f); /* only read */
	return found;
}

bool cn_rt_budget_is_limited(const char *root, struct cn_rt_budget *ret)
{
	char prefix[PATH_MAX];

	(void)snprintf(prefix, sizeof prefix, "%s/proc/sys/kernel/sched_", root);
	if (read_number(prefix, "rt_runtime_us") < 0) {
		return false; /* the groups' budgets are not enforced either */
	}
	return is_limited(prefix, "kernel.sched_rt_runtime_us", ret) ||
	       (find_cgroup(root, prefix) &&
		       is_limited(prefix, "the control group's cpu.rt_runtime_us", ret));
}
