/* SPDX-License-Identifier: BSD-3-Clause */
/* DPDK's control threads; see dpdk_threads.h. */
#include "rings/process/dpdk_threads.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

/* The names have changed in DPDK 23.11. "dpdk-*" would also match an application of such a name. */
#define INTERRUPT_THREAD "@(dpdk-intr|eal-intr-thread)\n"
#define ANY_THREAD       "@(dpdk-@(intr|telemet*|iavf*)|eal-intr-thread|telemetry-v?|iavf-event*)\n"

static bool is_named(const char *task, const char *pattern)
{
	char text[NAME_MAX + sizeof "/proc/self/task//comm"];

	(void)snprintf(text, sizeof text, "/proc/self/task/%s/comm", task);
	FILE *f = fopen(text, "re");
	if (f == NULL) {
		return false;
	}
	bool matches =
		fgets(text, sizeof text, f) != NULL && fnmatch(pattern, text, FNM_EXTMATCH) == 0;
	(void)fclose(f); /* only read */
	return matches;
}

/** @return the next thread whose name matches, or 0 */
static pid_t next(DIR *tasks, const char *pattern)
{
	const struct dirent *task;

	/* NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is this thread's */
	while ((task = readdir(tasks)) != NULL) {
		if (task->d_name[0] != '.' && is_named(task->d_name, pattern)) {
			return (pid_t)strtol(task->d_name, NULL, 10);
		}
	}
	return 0;
}

pid_t cn_dpdk_threads_find(void)
{
	DIR *tasks = opendir("/proc/self/task");

	if (tasks == NULL) {
		return 0;
	}
	pid_t id = next(tasks, INTERRUPT_THREAD);
	(void)closedir(tasks); /* only read */
	return id;
}

void cn_dpdk_threads_move(const cpu_set_t *cpus)
{
	DIR *tasks = opendir("/proc/self/task");
	pid_t id;

	if (tasks == NULL) {
		return;
	}
	while ((id = next(tasks, ANY_THREAD)) != 0) {
		(void)sched_setaffinity(id, sizeof *cpus, cpus); /* or else it stays */
	}
	(void)closedir(tasks); /* only read */
}
