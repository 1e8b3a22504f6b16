/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether Linux throttles real-time threads (sched(7), "Limiting the CPU usage of real-time and
 * deadline processes"). A busy-polling thread uses up any budget, and is then stopped for the rest
 * of each period: 50 ms of every second by default. Shared by the daemon and `coronet doctor`.
 */
#ifndef CN_RT_BUDGET_H
#define CN_RT_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

/** The limit that applies to a process. */
struct cn_rt_budget {
	int64_t runtime_us;
	int64_t period_us;
	const char *setting; /**< the name of runtime_us, for a message; static */
};

/**
 * Reads the system's budget, and that of this process's control group (cgroup v1). A file that is
 * missing or unreadable sets no limit.
 *
 * @param root where proc and sys are: "" on a host
 * @param ret  unchanged if there is no limit
 * @return true if real-time threads cannot run for a whole period
 * @role any
 */
bool cn_rt_budget_is_limited(const char *root, struct cn_rt_budget *ret);

#endif
