/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Preloaded into a daemon, this sets its monotonic clocks back by the nanoseconds in the file that
 * GUEST_CLOCK names. The test raises that number while the daemon is stopped. So the clocks stand
 * still meanwhile, as do those of a guest that is saved.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S 1000000000

static const _Atomic int64_t *lag;

__attribute__((constructor)) static void map_lag(void)
{
	const char *path = getenv("GUEST_CLOCK");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *page = mmap(NULL, sizeof *lag, PROT_READ, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED) {
		abort();
	}
	(void)close(fd);
	lag = page;
}

__attribute__((visibility("default"))) int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	int64_t behind;
	int64_t ns;

	if (lag == NULL ||
		(clock_id != CLOCK_MONOTONIC && clock_id != CLOCK_MONOTONIC_RAW &&
			clock_id != CLOCK_MONOTONIC_COARSE && clock_id != CLOCK_BOOTTIME)) {
		return (int)syscall(SYS_clock_gettime, clock_id, tp);
	}
	do { /* the stop may come between the two readings */
		behind = atomic_load_explicit(lag, memory_order_seq_cst);
		(void)syscall(SYS_clock_gettime, clock_id, tp);
	} while (behind != atomic_load_explicit(lag, memory_order_seq_cst));
	ns = (int64_t)tp->tv_sec * NS_PER_S + tp->tv_nsec - behind;
	*tp = (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
	return 0;
}
