/* SPDX-License-Identifier: BSD-3-Clause */
/* The CPUs of the disk's threads beside an embedded node, on a simulated host with four CPUs. */
#include "ipc-shm/replication/disk_log/thread_placement.h"
#include "rings/process/cpu_list.h"
#include "rings/process/thread_names.h"

#include <setjmp.h>
#include <stdarg.h>
/* after those that it wants before it */
#include <cmocka.h>

static const char *caller_cpus = "0-3";
static const char *control_cpus;
static cpu_set_t placed;

int __wrap_sched_getaffinity(pid_t thread, size_t size, cpu_set_t *cpus);
int __wrap_pthread_setaffinity_np(pthread_t thread, size_t size, const cpu_set_t *cpus);

int __wrap_sched_getaffinity(pid_t thread, size_t size, cpu_set_t *cpus)
{
	(void)size;
	return cn_cpu_list_parse(thread == 0 ? caller_cpus : control_cpus, cpus) ? 0 : -1;
}

int __wrap_pthread_setaffinity_np(pthread_t thread, size_t size, const cpu_set_t *cpus)
{
	(void)thread;
	(void)size;
	placed = *cpus;
	return 0;
}

static void expect_placed(const char *list)
{
	cpu_set_t wanted;

	CPU_ZERO(&placed);
	assert_true(cn_cpu_list_parse(list, &wanted));
	assert_int_equal(cn_thread_placement_apply(pthread_self()), 0);
	assert_true(CPU_EQUAL(&placed, &wanted));
}

static void disk_threads_follow_an_embedded_node(void **state)
{
	(void)state;
	caller_cpus = "3";
	control_cpus = "0-1";
	expect_placed("0-3"); /* there is no node yet */

	assert_int_equal(pthread_setname_np(pthread_self(), CN_THREAD_NAMES_CONTROL), 0);
	expect_placed("0-1");
	control_cpus = "3";
	expect_placed("0-3");

	control_cpus = "0-1";
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): one thread */
	assert_int_equal(setenv(CN_DISK_CPUS_VARIABLE, "2", 1), 0);
	expect_placed("2");
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(disk_threads_follow_an_embedded_node)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
