/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Locked memory and real-time scheduling. Pages are locked when they are first touched
 * (MCL_ONFAULT): most of what the daemon maps, rings and buffers, is never used.
 */
#include "controlplane/host/setup/realtime.h"

#include "controlplane/config/conf.h"
#include "controlplane/config/rt_budget.h"
#include "controlplane/log/log.h"
#include "rings/base/bits.h"
#include "rings/process/cgroup.h"
#include "rings/process/privileges.h"
#include "rings/wake/slice.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#ifndef MADV_DONTNEED_LOCKED
#define MADV_DONTNEED_LOCKED 24 /* Linux 5.18; not in every libc's header yet */
#endif

/** Real-time priority of the control thread; the poll thread has one less. */
#define CONTROL_PRIORITY 99
/** The nice values that "max" and "min" mean: the best one is the lowest. */
#define NICE_MAX (-20)
#define NICE_MIN 19

void cn_realtime_lock_memory(void)
{
	struct rlimit now = {0};

	/*
	 * Under a limit, locking what is to come would have later mappings refused as soon as their
	 * address space exceeds it: the daemon would fail in the middle of its work.
	 */
	if (!cn_privileges_raise_memlock()) {
		(void)getrlimit(RLIMIT_MEMLOCK, &now); /* cannot fail */
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Memory is not locked (the limit is %llu KiB): paging may delay the ring. "
			"Raise the memlock limit (LimitMEMLOCK=infinity).",
			(unsigned long long)(now.rlim_cur / 1024));
		return;
	}
	if (mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Memory cannot be locked (%s): paging may delay the ring. Raise the "
			"memlock limit (LimitMEMLOCK=infinity).",
			strerrordesc_np(errno));
	}
}

void cn_realtime_drop_memory(void *mem, size_t len)
{
	uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
	uintptr_t begin = CN_ALIGN_UP((uintptr_t)mem, page);
	uintptr_t end = ((uintptr_t)mem + len) & ~(page - 1);

	if (begin >= end) {
		return;
	}
	/* A kernel that cannot do it with locked pages (before 5.18) keeps them: no harm but their
	 * memory. */
	if (madvise((void *)begin, end - begin, MADV_DONTNEED_LOCKED) != 0) {
		(void)madvise((void *)begin, end - begin, MADV_DONTNEED);
	}
}

/** The nice value that system.priority means; it was checked when the file was read. */
static int nice_of(const char *priority)
{
	if (strcmp(priority, "max") == 0) {
		return NICE_MAX;
	}
	return strcmp(priority, "min") == 0 ? NICE_MIN : (int)strtol(priority, NULL, 10);
}

static void set_nice(const char *priority)
{
	int nice = nice_of(priority);

	if (setpriority(PRIO_PROCESS, 0, nice) != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot set the nice value %d (%s). Grant CAP_SYS_NICE, or remove "
			"system.priority.",
			nice, strerrordesc_np(errno));
	}
}

/**
 * Moves this thread, and so those that it makes, to the root of the control groups: in one without
 * a real-time budget of its own real-time scheduling is refused.
 */
static bool leave_cgroup(void)
{
	static const char *const files[] = {
		"/sys/fs/cgroup/cpu/tasks", "/sys/fs/cgroup/cgroup.procs"};
	bool done = false;

	for (size_t i = 0; i < CN_ARRAY_LEN(files) && !done; i++) {
		int fd = open(files[i], O_WRONLY | O_CLOEXEC);
		if (fd >= 0) {
			done = write(fd, "0\n", 2) == 2; /* 0: whoever writes it */
			(void)close(fd);                 /* nothing to be flushed */
		}
	}
	return done;
}

/** @return 0; -errno */
static int try_real_time(enum cn_conf_cgroup leave)
{
	const struct sched_param sp = {.sched_priority = CONTROL_PRIORITY};
	int rc;

	if (leave == CN_CONF_CGROUP_YES && !leave_cgroup()) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot move to the root cgroup. Run as root, or set "
			"system.move_to_root_cgroup: no.");
	}
	if (sched_setscheduler(0, SCHED_RR, &sp) == 0) {
		return 0;
	}
	rc = -errno;
	if (leave == CN_CONF_CGROUP_AUTO && leave_cgroup() &&
		sched_setscheduler(0, SCHED_RR, &sp) == 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"Moved to the root cgroup to get real-time scheduling "
			"(system.move_to_root_cgroup).");
		return 0;
	}
	return rc;
}

/**
 * Whether a poll thread never sleeps. With DPDK each port has one, with settings of its own.
 *
 * @param shared only on a CPU where others may want to run; such a thread may not be real-time
 */
static bool busy_polls(const struct cn_conf *conf, bool shared)
{
	const struct cn_conf_port *p = conf->dpdk.port;
	bool any_cpu = !shared || !conf->totem.poll_core_exclusive;

	if (conf->totem.transport != CN_CONF_DPDK) {
		return conf->totem.idle != CN_CONF_BLOCK && (any_cpu || conf->totem.poll_core < 0);
	}
	for (uint32_t i = 0; i < CN_CONF_PORTS && p[i].configured; i++) {
		if (p[i].idle != CN_CONF_BLOCK && (any_cpu || p[i].poll_core < 0)) {
			return true;
		}
	}
	return false;
}

/** A real-time thread that never sleeps would be stopped in each period. Logs it if so. */
static bool would_be_throttled(const struct cn_conf *conf)
{
	struct cn_rt_budget b;

	if (!busy_polls(conf, false) || !cn_rt_budget_is_limited("", &b)) {
		return false;
	}
	cn_log(CN_LOG_MAIN, LOG_NOTICE,
		"Real-time scheduling is off: %s would stop the busy-polling thread for %lld us in "
		"every %lld us. Set kernel.sched_rt_runtime_us to -1, or system.sched_rr: no.",
		b.setting, (long long)(b.period_us - b.runtime_us), (long long)b.period_us);
	return true;
}

/** @return true: the calling thread is real-time now */
static bool enter(const struct cn_conf *conf)
{
	int rc;

	if (!conf->system.sched_rr) {
		if (conf->system.priority != NULL) {
			set_nice(conf->system.priority);
		}
		return false;
	}
	if (busy_polls(conf, true)) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"Real-time scheduling is off: a busy-polling thread without an exclusive "
			"CPU would starve other programs. Set idle: block, or set poll_core and "
			"totem.poll_core_exclusive.");
		return false;
	}
	if (would_be_throttled(conf)) {
		(void)setpriority(PRIO_PROCESS, 0, NICE_MAX); /* the next best, if it is allowed */
		return false;
	}
	rc = try_real_time(conf->system.move_to_root_cgroup);
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Real-time scheduling is not allowed (%s): a loaded host may delay the "
			"ring. Grant CAP_SYS_NICE, or set system.sched_rr: no.",
			strerrordesc_np(-rc));
		(void)setpriority(PRIO_PROCESS, 0, NICE_MAX); /* better than nothing */
		return false;
	}
	return true;
}

/** A CPU quota does not apply to real-time threads. */
static void warn_of_quota(const struct cn_conf *conf)
{
	bool is_dpdk = conf->totem.transport == CN_CONF_DPDK;
	uint32_t n_spinning = !is_dpdk && conf->totem.idle != CN_CONF_BLOCK;
	char why[CN_CGROUP_WHY_MAX];

	for (uint32_t i = 0; i < CN_CONF_PORTS && is_dpdk; i++) {
		n_spinning +=
			conf->dpdk.port[i].configured && conf->dpdk.port[i].idle != CN_CONF_BLOCK;
	}
	if (cn_cgroup_throttles("", n_spinning, why, sizeof why)) {
		cn_log(CN_LOG_MAIN, LOG_WARNING, "The poll thread will be throttled: %s.", why);
	}
}

bool cn_realtime_enter(const struct cn_conf *conf)
{
	if (enter(conf)) {
		return true;
	}
	warn_of_quota(conf);
	if (!busy_polls(conf, false)) {
		cn_slice_ask(CN_SLICE_SHORT);
	}
	return false;
}
