/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes a file under a temporary name and renames it when it is complete.
 */
#include "apps/staged_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int cn_staged_file_open(struct cn_staged_file *f, const char *path, mode_t mode)
{
	char temporary[PATH_MAX];
	struct stat st;

	f->temporary[0] = '\0';
	/* A rename would replace a device or a pipe instead of writing to it. */
	if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
		return -EINVAL;
	}
	if (realpath(path, f->path) == NULL) {
		(void)snprintf(f->path, sizeof f->path, "%s", path);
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
	for (size_t done = 0; done < len;) {
		ssize_t n = write(f->fd, (const char *)data + done, len - done);
		if (n < 0) {
			return -errno;
		}
		done += (size_t)n;
	}
	return fsync(f->fd) == 0 ? 0 : -errno;
}

int cn_staged_file_commit(struct cn_staged_file *f, bool replace)
{
	if (!replace) {
		/* Unlike RENAME_NOREPLACE, a hard link works on network file systems too. */
		if (link(f->temporary, f->path) != 0) {
			return -errno;
		}
		cn_staged_file_close(f);
		return 0;
	}
	if (rename(f->temporary, f->path) != 0) {
		return -errno;
	}
	(void)close(f->fd);
	f->temporary[0] = '\0';
	return 0;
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
	return rc == -EINVAL ? "Not a regular file" : strerrordesc_np(-rc);
}
