/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Durable writes; see durable_file.h. Called by the threads that write the daemon's files and by
 * the crash handler, so nothing here allocates or locks.
 */
#include "controlplane/storage/durable_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

struct bytes {
	const void *data;
	size_t len;
};

static int fill_with_bytes(int fd, void *arg)
{
	const struct bytes *b = arg;

	return cn_durable_file_write_all(fd, b->data, b->len);
}

/** Syncs a file unless writing it has failed with rc, and closes it. @return the first error */
static int sync_and_close(int fd, int rc)
{
	if (rc == 0 && fsync(fd) != 0) {
		rc = -errno;
	}
	if (close(fd) != 0 && rc == 0) {
		rc = -errno;
	}
	return rc;
}

/** Makes the name of a file durable. path is shorter than PATH_MAX. */
static int sync_directory_of(const char *path)
{
	const char *slash = strrchr(path, '/');
	char dir[PATH_MAX] = ".";
	int fd;

	if (slash != NULL) {
		(void)snprintf(dir, sizeof dir, "%.*s", (int)(slash - path + 1), path);
	}
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? -errno : sync_and_close(fd, 0);
}

int cn_durable_file_write_all(int fd, const void *data, size_t len)
{
	const uint8_t *next = data;

	while (len != 0) {
		ssize_t n = write(fd, next, len);
		if (n > 0) {
			next += n;
			len -= (size_t)n;
		} else if (n == 0 || errno != EINTR) {
			return n == 0 ? -EIO : -errno;
		}
	}
	return 0;
}

int cn_durable_file_rename(const char *temp, const char *path, bool replace)
{
	/* Unlike RENAME_NOREPLACE, a hard link works on network file systems too. */
	int rc = (replace ? rename(temp, path) : link(temp, path)) == 0 ? 0 : -errno;

	if (rc != 0 || !replace) {
		(void)unlink(temp);
	}
	return rc != 0 ? rc : sync_directory_of(path);
}

int cn_durable_file_replace_with(const char *path, cn_durable_file_fill_fn fill, void *arg)
{
	char temp[PATH_MAX];
	int fd;
	int rc;

	if (snprintf(temp, sizeof temp, "%s.new", path) >= (int)sizeof temp) {
		return -ENAMETOOLONG;
	}
	fd = open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0) {
		return -errno;
	}
	rc = sync_and_close(fd, fill(fd, arg));
	if (rc != 0) {
		(void)unlink(temp); /* if this fails too, the next attempt reuses the file */
		return rc;
	}
	return cn_durable_file_rename(temp, path, true);
}

int cn_durable_file_replace(const char *path, const void *data, size_t len)
{
	struct bytes b = {.data = data, .len = len};

	return cn_durable_file_replace_with(path, fill_with_bytes, &b);
}

int cn_durable_file_overwrite(const char *path, const void *data, size_t len)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	int rc = fd < 0 ? -errno : sync_and_close(fd, cn_durable_file_write_all(fd, data, len));

	/* An earlier replacement may have renamed the file and then failed to sync its name. */
	return rc != 0 ? rc : sync_directory_of(path);
}

int cn_durable_file_append(const char *path, const void *data, size_t len)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	off_t end;
	int rc;

	if (fd < 0) {
		return -errno;
	}
	end = lseek(fd, 0, SEEK_END);
	rc = end < 0 ? -errno : cn_durable_file_write_all(fd, data, len);
	if (rc == 0 && fdatasync(fd) != 0) {
		rc = -errno;
	}
	if (rc != 0 && end >= 0) {
		(void)!ftruncate(fd, end); /* if this fails too, readers skip the partial record */
	}
	(void)close(fd); /* synced, or failed already */
	return rc;
}

bool cn_durable_file_is_full(int rc)
{
	return rc == -ENOSPC || rc == -EDQUOT;
}

bool cn_durable_file_is_disk_fault(int rc)
{
	return cn_durable_file_is_full(rc) || rc == -EROFS || rc == -EIO;
}

bool cn_durable_file_join(pthread_t thread, unsigned seconds)
{
	struct timespec limit;

	/* The calendar clock: ThreadSanitizer knows no join with another one. */
	(void)clock_gettime(CLOCK_REALTIME, &limit);
	limit.tv_sec += (time_t)seconds;
	return pthread_timedjoin_np(thread, NULL, &limit) == 0;
}

int cn_durable_file_directory(const char *path)
{
	char part[PATH_MAX];
	size_t len = strlen(path);

	if (len == 0 || len >= sizeof part) {
		return -ENAMETOOLONG;
	}
	memcpy(part, path, len + 1);
	for (char *p = part + 1;; p++) {
		if (*p != '/' && *p != '\0') {
			continue;
		}
		char keep = *p;
		*p = '\0';
		if (mkdir(part, 0755) != 0 && errno != EEXIST) {
			return -errno;
		}
		*p = keep;
		if (keep == '\0') {
			return 0;
		}
	}
}
