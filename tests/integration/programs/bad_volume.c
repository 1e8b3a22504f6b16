/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A faulty medium for the replicated disk's tests, preloaded into nbdkit. `volume` in the directory
 * CORONET_TEST_VOLUME is the file, or leads to it or to a device. It can punch no holes. Symbolic
 * links beside it say what else holds: `bad_sector` is the offset of a sector that is unreadable
 * until it is written, `mb_per_s` limits the writes, and `read_mb_per_s` the reads. With `erase_ms`
 * the real medium is asked to erase after all, which takes so long whatever the length, and adds a
 * byte to the file `erases`.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EXPORT   __attribute__((visibility("default")))
#define PAGE_LEN 4096

static const char *path_of(const char *name)
{
	static _Thread_local char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/%s", secure_getenv("CORONET_TEST_VOLUME"), name);
	return path;
}

static bool is_volume(int fd)
{
	struct stat opened;
	struct stat named;

	return fstat(fd, &opened) == 0 && stat(path_of("volume"), &named) == 0 &&
	       opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

/** @return 0 if it is not set, or the file is not the volume */
static off_t setting(int fd, const char *name)
{
	char value[24] = "";

	return is_volume(fd) && readlink(path_of(name), value, sizeof value - 1) > 0
		       ? strtol(value, NULL, 10)
		       : 0;
}

/** @return where the page with the bad sector begins; -1 if the range does not touch it */
static off_t bad_page(int fd, size_t len, off_t offset)
{
	const off_t sector = setting(fd, "bad_sector");
	const off_t page = sector - sector % PAGE_LEN;

	return sector != 0 && page + PAGE_LEN > offset && page < offset + (off_t)len ? page : -1;
}

static void spend_time(int fd, off_t len, const char *limit)
{
	for (off_t rate; len > 0 && (rate = setting(fd, limit)) != 0; len -= 1 << 20) {
		(void)usleep((useconds_t)((len < 1 << 20 ? len : 1 << 20) / rate));
	}
}

/** As in Linux, a buffered read returns what lies before the bad page. */
EXPORT ssize_t pread64(int fd, void *buf, size_t nbytes, off_t offset)
{
	const bool is_direct = (fcntl(fd, F_GETFL) & O_DIRECT) != 0;
	const off_t page = bad_page(fd, nbytes, offset);

	if (page >= 0 && is_direct && offset + (off_t)nbytes <= setting(fd, "bad_sector")) {
		memset(buf, 0, nbytes); /* the real sectors may be longer */
		return (ssize_t)nbytes;
	}
	if (page >= 0 && (page <= offset || is_direct)) {
		errno = EIO;
		return -1;
	}
	spend_time(fd, (off_t)nbytes, "read_mb_per_s");
	return syscall(SYS_pread64, fd, buf, page >= 0 ? (size_t)(page - offset) : nbytes, offset);
}

/** The page cache has to read a page before it can change a part of it. */
EXPORT ssize_t pwrite64(int fd, const void *buf, size_t n, off_t offset)
{
	const off_t page = bad_page(fd, n, offset);
	const off_t sector = setting(fd, "bad_sector");
	const int flags = fcntl(fd, F_GETFL);

	if (page >= 0 && (flags & O_DIRECT) != 0) {
		(void)fcntl(fd, F_SETFL, flags & ~O_DIRECT); /* the real sectors may be longer */
	} else if (page >= 0 && (page < offset || page + PAGE_LEN > offset + (off_t)n)) {
		errno = EIO;
		return page > offset ? syscall(SYS_pwrite64, fd, buf, page - offset, offset) : -1;
	}
	if (page >= 0 && sector >= offset && sector < offset + (off_t)n) {
		(void)unlink(path_of("bad_sector"));
	}
	spend_time(fd, (off_t)n, "mb_per_s");
	return syscall(SYS_pwrite64, fd, buf, n, offset);
}

/** As on a device that cannot erase, Linux itself writes the zeros of FALLOC_FL_ZERO_RANGE. */
EXPORT int fallocate64(int fd, int mode, off_t offset, off_t len)
{
	const off_t erase_ms = setting(fd, "erase_ms");
	FILE *erases = erase_ms != 0 ? fopen(path_of("erases"), "ae") : NULL;

	if (erases != NULL) {
		(void)fputc('.', erases);
		(void)fclose(erases);
		(void)usleep((useconds_t)erase_ms * 1000);
	}
	if ((mode & FALLOC_FL_ZERO_RANGE) != 0) {
		spend_time(fd, len, "mb_per_s");
	} else if (erase_ms == 0 && is_volume(fd)) {
		errno = EOPNOTSUPP;
		return -1;
	}
	return (int)syscall(SYS_fallocate, fd, mode, offset, len);
}
