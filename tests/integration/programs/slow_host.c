/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A slow disk and a wrong clock for test_durable_edges.py, preloaded into a replica. Two symbolic
 * links in the directory CORONET_TEST_HOST say what holds at the moment: `sync_ms` is the least
 * time of a sync, and `clock_s` is added to the wall clock.
 */
#include <limits.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))
#define NAP_MS 20

static long setting(const char *name)
{
	char link[PATH_MAX];
	char value[24] = "";

	(void)snprintf(link, sizeof link, "%s/%s", secure_getenv("CORONET_TEST_HOST"), name);
	return readlink(link, value, sizeof value - 1) > 0 ? strtol(value, NULL, 10) : 0;
}

static void wait_for_disk(void)
{
	for (long waited = 0; waited < setting("sync_ms"); waited += NAP_MS) {
		(void)poll(NULL, 0, NAP_MS);
	}
}

EXPORT int fdatasync(int fildes)
{
	wait_for_disk();
	return (int)syscall(SYS_fdatasync, fildes);
}

EXPORT ssize_t pwritev2(int fd, const struct iovec *iodev, int count, off_t offset, int flags)
{
	if (flags & RWF_DSYNC) {
		wait_for_disk();
	}
	return syscall(SYS_pwritev2, fd, iodev, count, offset, 0, flags);
}

/** The test's own file system is a disk, also where /tmp is in memory and could never be slow. */
EXPORT int fstatfs(int fildes, struct statfs *buf)
{
	const int rc = (int)syscall(SYS_fstatfs, fildes, buf);
	struct stat host;
	struct stat file;

	if (rc == 0 && stat(secure_getenv("CORONET_TEST_HOST"), &host) == 0 &&
		fstat(fildes, &file) == 0 && file.st_dev == host.st_dev) {
		buf->f_type = EXT4_SUPER_MAGIC;
	}
	return rc;
}

EXPORT int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	const int rc = (int)syscall(SYS_clock_gettime, clock_id, tp);

	if (clock_id == CLOCK_REALTIME) {
		tp->tv_sec += setting("clock_s");
	}
	return rc;
}
