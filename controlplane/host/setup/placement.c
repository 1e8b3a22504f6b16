/* SPDX-License-Identifier: BSD-3-Clause */
/* Where a node's threads and memory go; see placement.h. */
#include "controlplane/host/setup/placement.h"

#include "controlplane/config/conf.h"
#include "controlplane/log/log.h"
#include "controlplane/log/log_writer.h"
#include "rings/process/cpu_list.h"
#include "rings/process/dpdk_threads.h"
#include "rings/process/numa.h"

#include <errno.h>
#include <string.h>

/** The CPUs that taskset or systemd gave the process, before the application pinned any thread. */
static cpu_set_t initial_cpus;

/** @param thread 0: the caller. @return the thread's CPUs; an empty set on failure */
static cpu_set_t cpus_of(pid_t thread)
{
	cpu_set_t cpus;

	if (sched_getaffinity(thread, sizeof cpus, &cpus) != 0) {
		CPU_ZERO(&cpus);
	}
	return cpus;
}

__attribute__((constructor)) static void record_initial_cpus(void)
{
	initial_cpus = cpus_of(0);
}

static bool move_to(const cpu_set_t *cpus)
{
	return sched_setaffinity(0, sizeof *cpus, cpus) == 0;
}

/** @return the CPUs of the first so many poll threads; the first of them drives the ring */
static cpu_set_t poll_cores(const struct cn_conf *conf, uint32_t n_threads)
{
	bool is_dpdk = conf->totem.transport == CN_CONF_DPDK;
	cpu_set_t cpus;

	CPU_ZERO(&cpus);
	for (uint32_t i = 0; i < n_threads && (!is_dpdk || conf->dpdk.port[i].configured); i++) {
		int cpu = is_dpdk ? conf->dpdk.port[i].poll_core : conf->totem.poll_core;
		if (cpu >= 0) {
			CPU_SET((unsigned)cpu, &cpus);
		}
	}
	return cpus;
}

/** Chooses the NUMA node. An application's own CPUs take precedence over `poll_core`, since the
 * configuration may have been written for daemons. */
static void place_memory(const struct cn_conf *conf, bool is_embedded)
{
	const cpu_set_t opener = cpus_of(0);
	const cpu_set_t poll_core = poll_cores(conf, 1);
	int node = is_embedded ? cn_numa_node_of(&opener) : CN_NUMA_NONE;

	node = node != CN_NUMA_NONE ? node : cn_numa_node_of(&poll_core);
	int rc = node != CN_NUMA_NONE ? cn_numa_prefer(node) : 0;
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"Cannot prefer the poll thread's NUMA node %d (%s), so its memory may be "
			"remote. Allow set_mempolicy(), and check cpuset.mems.",
			node, strerrordesc_np(-rc));
	} else if (!is_embedded) {
		/* The poll thread's small objects will come from heap that is resident already. */
		cn_numa_move_process();
	}
}

static bool move_to_configured(const char *list)
{
	cpu_set_t cpus;

	if (list == NULL || !cn_cpu_list_parse(list, &cpus)) {
		return false;
	}
	if (move_to(&cpus)) {
		return true;
	}
	cn_log(CN_LOG_MAIN, LOG_WARNING,
		"Cannot run on the CPUs %s (%s), so the default applies. Check system.helper_cpus "
		"and the process's cpuset.",
		list, strerrordesc_np(errno));
	return false;
}

/** @return false if the calling thread stays on one of these CPUs, as when it has no other */
static bool leave(const cpu_set_t *cpus)
{
	cpu_set_t own = cpus_of(0);
	cpu_set_t shared;

	CPU_AND(&shared, &own, cpus);
	CPU_XOR(&own, &own, &shared);
	return CPU_COUNT(&shared) == 0 || move_to(&own);
}

/**
 * Moves the calling thread off the application's poll CPU. A thread that is confined to the CPU of
 * a real-time poll loop never runs, and the ring would drop the node. If the thread that opens the
 * node is pinned but not real-time, it may poll elsewhere later, so its CPU stays allowed. A move
 * that fails leaves the thread where it was.
 */
static void move_from_application(void)
{
	const int policy = sched_getscheduler(0);
	const bool is_realtime = policy == SCHED_FIFO || policy == SCHED_RR;
	const cpu_set_t opener = cpus_of(0);
	cpu_set_t cpus = cpus_of(cn_dpdk_threads_find()); /* the opener's, if no DPDK runs */

	if (CPU_COUNT(&opener) != 1 || !CPU_EQUAL(&cpus, &opener)) {
		(void)move_to(&cpus);
		return;
	}
	cpus = initial_cpus;
	if (is_realtime && CPU_EQUAL(&cpus, &opener)) {
		memset(&cpus, 0xff, sizeof cpus);
	}
	if (move_to(&cpus) && is_realtime) {
		(void)leave(&opener);
	}
}

void cn_placement_apply(const struct cn_conf *conf, bool is_embedded)
{
	const cpu_set_t polled = poll_cores(conf, CN_CONF_PORTS);

	place_memory(conf, is_embedded);
	if (!move_to_configured(conf->system.helper_cpus) && is_embedded) {
		move_from_application();
	}
	if (!leave(&polled)) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"The node's other threads share a poll core, because they may use no other "
			"CPU. Name one in system.helper_cpus.");
	}
	const cpu_set_t helpers = cpus_of(0);
	cn_log_writer_move(&helpers);
}
