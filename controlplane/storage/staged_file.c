/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes a file under a temporary name and renames it when it is complete.
 */
#include "controlplane/storage/staged_file.h"

#include "controlplane/storage/durable_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/** The canonical name of a file that does not exist yet. */
static int resolve_new(const char *path, char ret[PATH_MAX])
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	char given[PATH_MAX];
	char dir[PATH_MAX];
	struct stat st;
	int len;

	if (name[0] == '\0') {
		return -EINVAL;
	}
	if (lstat(path, &st) == 0) {
		return -ENOLINK;
	}
	(void)snprintf(given, sizeof given, "%.*s.", (int)(name - path), path);
	if (realpath(given, dir) == NULL) {
		return -errno;
	}
	len = snprintf(ret, PATH_MAX, "%s%s%s", dir, dir[1] != '\0' ? "/" : "", name);
	return len < PATH_MAX ? 0 : -ENAMETOOLONG;
}

/**
 * The canonical name of a file. realpath() follows even another user's link in /tmp, which the
 * kernel refuses (fs.protected_symlinks), so it must arrive at the file that stat() was given.
 */
static int resolve(const char *path, char ret[PATH_MAX])
{
	struct stat given;
	struct stat found;

	if (stat(path, &given) != 0) {
		return errno == ENOENT ? resolve_new(path, ret) : -errno;
	}
	/* A rename would replace a device or a pipe instead of writing to it. */
	if (!S_ISREG(given.st_mode)) {
		return -EINVAL;
	}
	if (realpath(path, ret) == NULL || lstat(ret, &found) != 0) {
		return -errno;
	}
	return found.st_dev == given.st_dev && found.st_ino == given.st_ino ? 0 : -EAGAIN;
}

int cn_staged_file_open(struct cn_staged_file *f, const char *path, mode_t mode)
{
	char temporary[PATH_MAX];
	int rc = resolve(path, f->path);

	f->temporary[0] = '\0';
	if (rc != 0) {
		return rc;
	}
	if (snprintf(temporary, sizeof temporary, "%s.XXXXXX", f->path) >= PATH_MAX) {
		return -ENAMETOOLONG;
	}
	f->fd = mkostemp(temporary, O_CLOEXEC);
	if (f->fd < 0) {
		return -errno;
	}
	strcpy(f->temporary, temporary); /* of the same size */
	return fchmod(f->fd, mode) == 0 ? 0 : -errno;
}

int cn_staged_file_write(struct cn_staged_file *f, const void *data, size_t len)
{
	int rc = cn_durable_file_write_all(f->fd, data, len);

	return rc != 0 || fsync(f->fd) == 0 ? rc : -errno;
}

int cn_staged_file_commit(struct cn_staged_file *f, bool replace)
{
	int rc = cn_durable_file_rename(f->temporary, f->path, replace);

	f->temporary[0] = '\0';
	(void)close(f->fd); /* synced by cn_staged_file_write() */
	return rc;
}

void cn_staged_file_close(struct cn_staged_file *f)
{
	if (f->temporary[0] != '\0') {
		(void)close(f->fd);
		(void)unlink(f->temporary);
		f->temporary[0] = '\0';
	}
}

const char *cn_staged_file_error(int rc)
{
	if (rc == -ENOLINK) {
		return "A symbolic link to a file that does not exist";
	}
	return rc == -EINVAL ? "Not a regular file" : strerrordesc_np(-rc);
}
