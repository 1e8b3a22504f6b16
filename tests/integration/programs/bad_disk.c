/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A failing disk for disks.py, preloaded into a daemon. Calls on files below the directory
 * in CORONET_TEST_DISK go wrong as the symbolic link "DIRECTORY.fault" says at that moment:
 * "write", "fsync" and "rename" fail with EIO, "short" writes three bytes at a time, and "hang"
 * blocks all of them until the link changes.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))

static const char *disk(void)
{
	return secure_getenv("CORONET_TEST_DISK");
}

static bool fault_is(const char *name)
{
	char link[PATH_MAX];
	char fault[16] = "";

	(void)snprintf(link, sizeof link, "%s.fault", disk());
	return readlink(link, fault, sizeof fault - 1) > 0 && strcmp(fault, name) == 0;
}

/** Whether this fault applies to a path. Waits while its disk hangs. */
static bool path_has(const char *path, const char *fault)
{
	const struct timespec nap = {.tv_nsec = 20000000};

	if (disk() == NULL || strncmp(path, disk(), strlen(disk())) != 0) {
		return false;
	}
	while (fault_is("hang")) {
		(void)nanosleep(&nap, NULL);
	}
	return fault_is(fault);
}

static bool fd_has(int fd, const char *fault)
{
	char link[32];
	char path[PATH_MAX] = "";

	(void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	return readlink(link, path, sizeof path - 1) > 0 && path_has(path, fault);
}

static int fail(void)
{
	errno = EIO;
	return -1;
}

EXPORT ssize_t write(int fd, const void *buf, size_t n)
{
	if (fd_has(fd, "write")) {
		return fail();
	}
	return syscall(SYS_write, fd, buf, n > 3 && fd_has(fd, "short") ? 3 : n);
}

EXPORT int fsync(int fd)
{
	return fd_has(fd, "fsync") ? fail() : (int)syscall(SYS_fsync, fd);
}

EXPORT int fdatasync(int fildes)
{
	return fsync(fildes);
}

EXPORT int rename(const char *old, const char *new)
{
	return path_has(new, "rename") ? fail() : renameat(AT_FDCWD, old, AT_FDCWD, new);
}
