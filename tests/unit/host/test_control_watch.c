/* SPDX-License-Identifier: BSD-3-Clause */
/* The watch on the control thread, in a child process that hangs, or is stopped for a while. */
#include "controlplane/host/health/control_watch.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define INTERVAL_MS 20
#define LIMIT_US    (CN_CONTROL_WATCH_LOOKS * INTERVAL_MS * 1000u)

static uint64_t progress;

static void work(uint32_t intervals)
{
	for (uint32_t i = 0; i < intervals; i++) {
		__atomic_add_fetch(&progress, 1, __ATOMIC_RELAXED);
		(void)usleep(INTERVAL_MS * 1000);
	}
}

/** @return a watched process that works, meets the fault, works on and exits with 0 */
static pid_t start(void (*fault)(void))
{
	struct cn_control_watch w;
	pid_t pid = fork();

	if (pid != 0) {
		assert_true(pid > 0);
		return pid;
	}
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
	if (cn_control_watch_start(&w, &progress, INTERVAL_MS) != 0) {
		_exit(1);
	}
	work(3);
	fault();
	work(CN_CONTROL_WATCH_LOOKS + 10);
	cn_control_watch_stop(&w);
	_exit(0);
}

static void hang(void)
{
	(void)sleep(60);
}

static void stand_still(void)
{
	(void)raise(SIGSTOP);
	(void)usleep(3 * INTERVAL_MS * 1000); /* the watch looks first */
}

static void watch__thread_hangs__aborted(void **state)
{
	int status;

	(void)state;
	assert_true(waitpid(start(hang), &status, 0) > 0);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

static void watch__process_stands_still_beyond_the_limit__lives(void **state)
{
	pid_t pid = start(stand_still);
	int status;

	(void)state;
	assert_true(waitpid(pid, &status, WUNTRACED) == pid && WIFSTOPPED(status));
	(void)usleep(LIMIT_US + LIMIT_US / 2);
	assert_int_equal(kill(pid, SIGCONT), 0);
	assert_true(waitpid(pid, &status, 0) == pid);
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(watch__thread_hangs__aborted),
		cmocka_unit_test(watch__process_stands_still_beyond_the_limit__lives),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
