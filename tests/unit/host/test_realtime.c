/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Locked memory and real-time scheduling, on a host that allows what the case says; what is told is
 * kept here instead of logged.
 */
#include "controlplane/host/setup/realtime.h"

#include "controlplane/config/conf.h"
#include "controlplane/config/rt_budget.h"
#include "controlplane/log/log.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* The host. Files are large everywhere in the tree, so some calls have the name with 64. */

static bool may_raise;     /**< setrlimit() is allowed */
static rlim_t limit;       /**< of locked memory */
static bool may_lock;      /**< mlockall() is allowed */
static int locked;         /**< flags of mlockall(); 0: not called */
static bool may_real_time; /**< sched_setscheduler() is allowed */
static int real_time;      /**< priority; 0: not called */
static bool in_group;      /**< it is not, in the present control group */
static bool may_leave;     /**< the group */
static uint32_t n_left;    /**< times that it was left */
static int nice_value;     /**< 0: not set */
static bool may_nice;
static uint64_t slice;    /**< [ns]; 0: not asked for */
static bool throttled;    /**< real-time threads have Linux's default budget */
static char told[512];    /**< last line */
static int told_priority; /**< 0: nothing was told */

int __wrap_setrlimit64(int what, const struct rlimit *r);
int __wrap_getrlimit64(int what, struct rlimit *r);
int __wrap_mlockall(int flags);
int __wrap_sched_setscheduler(pid_t pid, int policy, const struct sched_param *sp);

int __wrap_setrlimit64(int what, const struct rlimit *r)
{
	assert_int_equal(what, RLIMIT_MEMLOCK);
	if (!may_raise) {
		errno = EPERM;
		return -1;
	}
	limit = r->rlim_cur;
	return 0;
}

int __wrap_getrlimit64(int what, struct rlimit *r)
{
	assert_int_equal(what, RLIMIT_MEMLOCK);
	*r = (struct rlimit){.rlim_cur = limit, .rlim_max = limit};
	return 0;
}

int __wrap_mlockall(int flags)
{
	locked = flags;
	errno = EPERM;
	return may_lock ? 0 : -1;
}

int __wrap_sched_setscheduler(pid_t pid, int policy, const struct sched_param *sp)
{
	assert_int_equal(pid, 0);
	assert_int_equal(policy, SCHED_RR);
	real_time = sp->sched_priority;
	errno = EPERM;
	return may_real_time && (!in_group || n_left != 0) ? 0 : -1;
}

int __wrap_sched_getscheduler(pid_t pid);
int __wrap_setpriority(int which, id_t who, int value);
int __wrap_open64(const char *path, int flags, ...);
ssize_t __wrap_write(int fd, const void *data, size_t n);
long __wrap_syscall(long number, ...);

int __wrap_sched_getscheduler(pid_t pid)
{
	assert_int_equal(pid, 0);
	return SCHED_OTHER;
}

int __wrap_setpriority(int which, id_t who, int value)
{
	assert_int_equal(which, PRIO_PROCESS);
	assert_int_equal(who, 0);
	nice_value = value;
	errno = EACCES;
	return may_nice ? 0 : -1;
}

int __wrap_open64(const char *path, int flags, ...)
{
	assert_int_equal(flags & O_ACCMODE, O_WRONLY);
	errno = ENOENT;
	return may_leave && strcmp(path, "/sys/fs/cgroup/cgroup.procs") == 0 ? dup(2) : -1;
}

ssize_t __wrap_write(int fd, const void *data, size_t n)
{
	assert_true(fd > 2);
	assert_memory_equal(data, "0\n", n);
	n_left++;
	return (ssize_t)n;
}

long __wrap_syscall(long number, ...)
{
	/* As the kernel has it: the slice is at 24, in a structure of 48 bytes. */
	const uint8_t *attr;
	uint32_t size;
	va_list ap;

	va_start(ap, number);
	assert_int_equal(number, SYS_sched_setattr);
	assert_int_equal(va_arg(ap, int), 0);
	attr = va_arg(ap, const uint8_t *);
	va_end(ap);
	memcpy(&size, attr, sizeof size);
	assert_int_equal(size, 48);
	memcpy(&slice, attr + 24, sizeof slice);
	return 0;
}

bool cn_rt_budget_is_limited(const char *root, struct cn_rt_budget *ret)
{
	assert_string_equal(root, "");
	*ret = (struct cn_rt_budget){950000, 1000000, "the sysctl"};
	return throttled;
}

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	va_list ap;

	assert_int_equal(subsys, CN_LOG_MAIN);
	va_start(ap, fmt);
	(void)vsnprintf(told, sizeof told, fmt, ap);
	va_end(ap);
	told_priority = priority;
}

/* Cases. */

static void lock_memory__by_what_is_allowed__locked_or_told_why_not(void **state)
{
	static const struct {
		bool may_raise;
		rlim_t limit;
		bool may_lock;
		bool called;
		const char *told;
	} table[] = {
		{true, 65536, true, true, NULL},
		{false, RLIM_INFINITY, true, true, NULL},
		/* Later mappings would be refused: none is locked at all. */
		{false, 65536, true, false, "Memory is not locked (the limit is 64 KiB)"},
		{true, 65536, false, true, "Memory cannot be locked (Operation not permitted)"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		may_raise = table[i].may_raise;
		limit = table[i].limit;
		may_lock = table[i].may_lock;
		locked = 0;
		told_priority = 0;
		cn_realtime_lock_memory();
		assert_int_equal(
			locked, table[i].called ? MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT : 0);
		assert_int_equal(told_priority, table[i].told != NULL ? LOG_WARNING : 0);
		if (table[i].told != NULL) {
			assert_non_null(strstr(told, table[i].told));
		}
	}
}

static void enter__by_configuration_and_what_is_allowed__real_time_or_told_why_not(void **state)
{
	static const struct {
		bool wanted;
		enum cn_conf_idle idle;
		int core;
		bool exclusive;
		bool allowed;
		bool called;
		bool result;
		int priority;
	} table[] = {
		{true, CN_CONF_BLOCK, -1, false, true, true, true, 0},
		{false, CN_CONF_BLOCK, -1, false, true, false, false, 0},
		{true, CN_CONF_BLOCK, -1, false, false, true, false, LOG_WARNING},
		/* Two threads that never sleep would leave others nothing. */
		{true, CN_CONF_YIELD, -1, false, true, false, false, LOG_NOTICE},
		{true, CN_CONF_SPIN, 3, false, true, false, false, LOG_NOTICE},
		{true, CN_CONF_SPIN, -1, true, true, false, false, LOG_NOTICE},
		{true, CN_CONF_SPIN, 3, true, true, true, true, 0},
		{true, CN_CONF_YIELD, 0, true, true, true, true, 0},
	};
	static struct cn_conf conf;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		conf.system.sched_rr = table[i].wanted;
		conf.totem.idle = table[i].idle;
		conf.totem.poll_core = table[i].core;
		conf.totem.poll_core_exclusive = table[i].exclusive;
		may_real_time = table[i].allowed;
		real_time = 0;
		told_priority = 0;
		slice = 0;
		assert_true(cn_realtime_enter(&conf) == table[i].result);
		assert_int_equal(real_time, table[i].called ? 99 : 0);
		assert_int_equal(
			slice, !table[i].result && table[i].idle == CN_CONF_BLOCK ? CN_US(100) : 0);
		assert_int_equal(told_priority, table[i].priority);
	}
}

static void enter__dpdk__each_port_counts(void **state)
{
	static const struct {
		enum cn_conf_idle idle[CN_CONF_PORTS];
		int core[CN_CONF_PORTS];
		uint32_t n_ports;
		bool exclusive;
		bool result;
	} table[] = {
		{{CN_CONF_BLOCK, CN_CONF_SPIN}, {-1, -1}, 1, false, true},
		{{CN_CONF_SPIN, CN_CONF_BLOCK}, {2, -1}, 1, false, false},
		{{CN_CONF_SPIN, CN_CONF_BLOCK}, {2, -1}, 2, true, true},
		{{CN_CONF_BLOCK, CN_CONF_SPIN}, {2, -1}, 2, true, false},
		{{CN_CONF_SPIN, CN_CONF_SPIN}, {2, 3}, 2, true, true},
	};
	/* What is said of other transports is of no meaning. */
	static struct cn_conf conf = {.system = {.sched_rr = true},
		.totem = {.transport = CN_CONF_DPDK, .idle = CN_CONF_BLOCK, .poll_core = -1}};

	(void)state;
	may_real_time = true;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		for (uint32_t k = 0; k < CN_CONF_PORTS; k++) {
			conf.dpdk.port[k].configured = k < table[i].n_ports;
			conf.dpdk.port[k].idle = table[i].idle[k];
			conf.dpdk.port[k].poll_core = table[i].core[k];
		}
		conf.totem.poll_core_exclusive = table[i].exclusive;
		assert_true(cn_realtime_enter(&conf) == table[i].result);
	}
}

static void enter__real_time_budget__only_a_thread_that_sleeps_is_real_time(void **state)
{
	static struct cn_conf conf = {.system = {.sched_rr = true},
		.totem = {.idle = CN_CONF_BLOCK, .poll_core = 1, .poll_core_exclusive = true}};

	(void)state;
	may_real_time = true;
	throttled = true;
	assert_true(cn_realtime_enter(&conf));
	real_time = 0;
	conf.totem.idle = CN_CONF_YIELD;
	assert_false(cn_realtime_enter(&conf));
	assert_non_null(strstr(told, "the sysctl would stop the busy-polling thread for 50000 us"));
	conf.totem.idle = CN_CONF_BLOCK;
	conf.totem.transport = CN_CONF_DPDK;
	conf.dpdk.port[0] = (struct cn_conf_port){.configured = true, .idle = CN_CONF_SPIN};
	assert_false(cn_realtime_enter(&conf));
	assert_true(real_time == 0 && nice_value == -20);
	throttled = false;
}

static void enter__not_real_time__nice_value(void **state)
{
	static char words[][4] = {"max", "min", "-7", "0", "19"};
	static const struct {
		bool wanted;
		char *priority;
		bool allowed;
		int nice;
		int told;
	} table[] = {
		{false, words[0], true, -20, 0},
		{false, words[1], true, 19, 0},
		{false, words[2], true, -7, 0},
		{false, words[4], true, 19, 0},
		{false, words[2], false, -7, LOG_WARNING},
		{false, NULL, true, 1000, 0},
		/* Refused: the best that there is else, whatever is written. */
		{true, words[1], true, -20, LOG_WARNING},
		{true, NULL, false, -20, LOG_WARNING},
	};
	static struct cn_conf conf = {.totem = {.idle = CN_CONF_BLOCK}};

	(void)state;
	may_real_time = false;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		conf.system.sched_rr = table[i].wanted;
		conf.system.priority = table[i].priority;
		may_nice = table[i].allowed;
		nice_value = 1000;
		told_priority = 0;
		assert_false(cn_realtime_enter(&conf));
		assert_int_equal(nice_value, table[i].nice);
		assert_int_equal(told_priority, table[i].told);
	}
}

static void enter__control_group__left_as_the_file_says(void **state)
{
	static const struct {
		enum cn_conf_cgroup leave;
		bool in_group;
		bool may_leave;
		uint32_t n_left;
		bool result;
		int told;
	} table[] = {
		{CN_CONF_CGROUP_AUTO, false, true, 0, true, 0},
		{CN_CONF_CGROUP_AUTO, true, true, 1, true, LOG_NOTICE},
		{CN_CONF_CGROUP_AUTO, true, false, 0, false, LOG_WARNING},
		{CN_CONF_CGROUP_NO, true, true, 0, false, LOG_WARNING},
		{CN_CONF_CGROUP_YES, false, true, 1, true, 0},
		{CN_CONF_CGROUP_YES, true, true, 1, true, 0},
		{CN_CONF_CGROUP_YES, false, false, 0, true, LOG_WARNING},
	};
	static struct cn_conf conf = {
		.totem = {.idle = CN_CONF_BLOCK}, .system = {.sched_rr = true}};

	(void)state;
	may_real_time = true;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		conf.system.move_to_root_cgroup = table[i].leave;
		in_group = table[i].in_group;
		may_leave = table[i].may_leave;
		n_left = 0;
		told_priority = 0;
		assert_true(cn_realtime_enter(&conf) == table[i].result);
		assert_int_equal(n_left, table[i].n_left);
		assert_int_equal(told_priority, table[i].told);
	}
	in_group = false;
}

static void drop_memory__any_range__whole_pages_within_it(void **state)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	const size_t ranges[][2] = {/* from, to [bytes] */
		{0, 4 * page}, {1, 4 * page}, {page - 1, 3 * page + 1}, {page, 2 * page - 1},
		{5, 6}, {page, page}};
	uint8_t *mem =
		mmap(NULL, 4 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	(void)state;
	assert_true(mem != MAP_FAILED);
	for (size_t i = 0; i < CN_ARRAY_LEN(ranges); i++) {
		size_t from = ranges[i][0];
		size_t to = ranges[i][1];
		memset(mem, 0x5a, 4 * page);
		cn_realtime_drop_memory(mem + from, to - from);
		for (size_t at = 0; at < 4 * page; at++) {
			size_t begin = at - at % page;
			bool dropped = begin >= from && begin + page <= to;
			assert_int_equal(mem[at], dropped ? 0 : 0x5a);
		}
	}
	assert_int_equal(munmap(mem, 4 * page), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lock_memory__by_what_is_allowed__locked_or_told_why_not),
		cmocka_unit_test(
			enter__by_configuration_and_what_is_allowed__real_time_or_told_why_not),
		cmocka_unit_test(enter__dpdk__each_port_counts),
		cmocka_unit_test(enter__real_time_budget__only_a_thread_that_sleeps_is_real_time),
		cmocka_unit_test(enter__not_real_time__nice_value),
		cmocka_unit_test(enter__control_group__left_as_the_file_says),
		cmocka_unit_test(drop_memory__any_range__whole_pages_within_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
