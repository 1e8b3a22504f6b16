/* SPDX-License-Identifier: BSD-3-Clause */
/* DPDK's control threads; see dpdk_threads.h. */
#include "rings/process/dpdk_threads.h"

#include "rings/process/thread_names.h"

/* The names have changed in DPDK 23.11. "dpdk-*" would also match an application of such a name. */
#define INTERRUPT_THREAD "@(dpdk-intr|eal-intr-thread)"
#define ANY_THREAD       "@(dpdk-@(intr|telemet*|iavf*)|eal-intr-thread|telemetry-v?|iavf-event*)"

pid_t cn_dpdk_threads_find(void)
{
	return cn_thread_names_find(INTERRUPT_THREAD);
}

void cn_dpdk_threads_move(const cpu_set_t *cpus)
{
	DIR *tasks = opendir("/proc/self/task");
	pid_t id;

	if (tasks == NULL) {
		return;
	}
	while ((id = cn_thread_names_next(tasks, ANY_THREAD)) != 0) {
		/* On failure the thread keeps its CPUs. */
		(void)sched_setaffinity(id, sizeof *cpus, cpus);
	}
	(void)closedir(tasks); /* only read */
}
