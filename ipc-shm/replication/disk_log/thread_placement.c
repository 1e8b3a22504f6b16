/* SPDX-License-Identifier: BSD-3-Clause */
/* Where the disk's threads run; see thread_placement.h. */
#include "ipc-shm/replication/disk_log/thread_placement.h"

#include "rings/process/cpu_list.h"
#include "rings/process/thread_names.h"

#include <errno.h>
#include <sched.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/** What taskset or systemd gave the process, before the program pinned any thread. */
static cpu_set_t initial_cpus;

__attribute__((constructor)) static void record_initial_cpus(void)
{
	(void)sched_getaffinity(
		0, sizeof initial_cpus, &initial_cpus); /* or else the set is empty */
}

/** An embedded node keeps its control thread off the poll cores, unless it knows no other CPU. */
static bool follow_node(pthread_t thread)
{
	const pid_t control = cn_thread_names_find(CN_THREAD_NAMES_CONTROL);
	cpu_set_t helpers;
	cpu_set_t own;

	if (control == 0 || sched_getaffinity(control, sizeof helpers, &helpers) != 0 ||
		sched_getaffinity(0, sizeof own, &own) != 0) {
		return false;
	}
	const bool shares_one_cpu = CPU_COUNT(&own) == 1 && CPU_EQUAL(&helpers, &own);
	return !shares_one_cpu && pthread_setaffinity_np(thread, sizeof helpers, &helpers) == 0;
}

int cn_thread_placement_apply(pthread_t thread)
{
	const char *list = secure_getenv(CN_DISK_CPUS_VARIABLE);
	const int policy = sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;
	const bool is_realtime = policy == SCHED_FIFO || policy == SCHED_RR;
	cpu_set_t cpus = initial_cpus;

	if (is_realtime) {
		/* Lowering a policy needs no privilege. */
		(void)pthread_setschedparam(thread, SCHED_OTHER, &(struct sched_param){0});
	}
	if (list != NULL && list[0] != '\0') {
		return cn_cpu_list_parse(list, &cpus) &&
				       pthread_setaffinity_np(thread, sizeof cpus, &cpus) == 0
			       ? 0
			       : -EINVAL;
	}
	if (follow_node(thread)) {
		return 0;
	}
	if (is_realtime && CPU_COUNT(&cpus) == 1) {
		memset(&cpus, 0xff, sizeof cpus);
	}
	(void)pthread_setaffinity_np(
		thread, sizeof cpus, &cpus); /* or else the caller's CPUs stay */
	return 0;
}
