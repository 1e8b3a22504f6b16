/* SPDX-License-Identifier: BSD-3-Clause */
/* What this process may do; see privileges.h. */
#include "rings/process/privileges.h"

#include "rings/base/bits.h"

#include <errno.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BEST_NICE (-20)

bool cn_privileges_raise_memlock(void)
{
	struct rlimit limit = {.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};

	if (setrlimit(RLIMIT_MEMLOCK, &limit) != 0 && getrlimit(RLIMIT_MEMLOCK, &limit) == 0) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(
			RLIMIT_MEMLOCK, &limit); /* up to the hard limit is always allowed */
	}
	return limit.rlim_cur == RLIM_INFINITY;
}

/* CAP_IPC_LOCK lifts the limit. The probe locks address space beyond it, and touches no page. It
 * bypasses libc, because the sanitizers replace mlock() with a function that does nothing. */
uint64_t cn_privileges_lockable(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_MEMLOCK, &limit) != 0 || limit.rlim_cur >= SIZE_MAX / 2) {
		return UINT64_MAX;
	}
	size_t len = limit.rlim_cur + (size_t)sysconf(_SC_PAGESIZE);
	void *mem = mmap(NULL, len, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (mem == MAP_FAILED) {
		return limit.rlim_cur;
	}
	bool is_lifted = syscall(SYS_mlock2, mem, len, MLOCK_ONFAULT) == 0;
	(void)munmap(mem, len); /* our own mapping */
	return is_lifted ? UINT64_MAX : limit.rlim_cur;
}

/* The thread's present affinity is no evidence, since it usually lacks the isolated CPUs. */
bool cn_privileges_allow_cpu(uint32_t cpu)
{
	cpu_set_t before;
	cpu_set_t only;

	if (cpu >= CPU_SETSIZE || sched_getaffinity(0, sizeof before, &before) != 0) {
		return true;
	}
	CPU_ZERO(&only);
	CPU_SET(cpu, &only);
	if (CPU_ISSET(cpu, &before)) {
		return true;
	}
	if (sched_setaffinity(0, sizeof only, &only) != 0) {
		return errno != EINVAL;
	}
	(void)sched_setaffinity(0, sizeof before, &before); /* it was allowed a moment ago */
	return true;
}

/* A real-time priority could also be refused for the budget of a control group, which the daemon
 * would leave. So the probe is a better nice value, which under a limit of 0 needs CAP_SYS_NICE. */
bool cn_privileges_allow_realtime(void)
{
	struct rlimit limit;
	int nice = getpriority(PRIO_PROCESS, 0);

	if (getrlimit(RLIMIT_RTPRIO, &limit) == 0 &&
		limit.rlim_cur >= (rlim_t)sched_get_priority_max(SCHED_RR)) {
		return true;
	}
	(void)getrlimit(RLIMIT_NICE, &limit); /* cannot fail */
	(void)setrlimit(RLIMIT_NICE, &(struct rlimit){.rlim_max = limit.rlim_max});
	(void)setpriority(
		PRIO_PROCESS, 0, CN_MAX(nice, BEST_NICE + 1)); /* worse is always allowed */
	bool is_allowed = setpriority(PRIO_PROCESS, 0, BEST_NICE) == 0;
	(void)setrlimit(RLIMIT_NICE, &limit); /* as before */
	(void)setpriority(PRIO_PROCESS, 0, nice);
	return is_allowed;
}
