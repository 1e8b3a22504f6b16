/* SPDX-License-Identifier: BSD-3-Clause */
/* Notices changes of files by stat(2), and reads them; see watched_files.h. */
#include "ipc-shm/lib/coronet/service/watched_files.h"

#include "ipc-shm/replication/service/times.h"
#include "rings/base/hash.h"
#include "rings/base/pipe_read.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/** The end of a longer path names the file in a message, so that the cause has room [bytes]. */
#define PATH_SHOWN 56u

bool cn_path_make_absolute(const char *path, char **ret)
{
	char *directory = path != NULL && path[0] != '/' ? getcwd(NULL, 0) : NULL;

	if (directory == NULL) {
		*ret = path != NULL ? strdup(path) : NULL;
	} else if (asprintf(ret, "%s/%s", directory, path) < 0) {
		*ret = NULL;
	}
	free(directory);
	return path == NULL || *ret != NULL;
}

static uint64_t stamp_of(const struct cn_watched_files *w)
{
	uint64_t stamp = CN_HASH_INIT;

	for (unsigned i = 0; w->can_change && i < CN_WATCHED_FILES_MAX && w->paths[i] != NULL;
		i++) {
		struct stat st;

		if (stat(w->paths[i], &st) == 0) {
			stamp = cn_hash(stamp, &st.st_dev, sizeof st.st_dev);
			stamp = cn_hash(stamp, &st.st_ino, sizeof st.st_ino);
			stamp = cn_hash(stamp, &st.st_size, sizeof st.st_size);
			stamp = cn_hash(stamp, &st.st_ctim, sizeof st.st_ctim);
		}
	}
	return stamp;
}

bool cn_watched_files_open(const char *const *paths, unsigned n, struct cn_watched_files *ret)
{
	*ret = (struct cn_watched_files){.can_change = true};
	for (unsigned i = 0; i < n; i++) {
		struct stat st;

		if (!cn_path_make_absolute(paths[i], &ret->paths[i])) {
			(void)snprintf(ret->fault, sizeof ret->fault, "There is no memory.");
			return false;
		}
		ret->can_change &= stat(paths[i], &st) != 0 || S_ISREG(st.st_mode);
	}
	ret->seen = ret->read = stamp_of(ret);
	return true;
}

bool cn_watched_files_changed(struct cn_watched_files *w)
{
	const uint64_t read = w->read;

	w->in_use = true;
	w->read = stamp_of(w);
	return w->can_change && (w->read != read || w->fault[0] != '\0');
}

bool cn_watched_files_due(struct cn_watched_files *w, cn_ns now)
{
	const uint64_t seen = w->seen;

	if (!w->can_change) {
		return false;
	}
	w->seen = stamp_of(w);
	if (w->seen != seen || (seen == w->read && (w->fault[0] == '\0' || now < w->retry_at))) {
		return false;
	}
	w->in_use = true;
	w->read = seen;
	w->retry_at = now + CN_SERVER_FILES_RETRY;
	return true;
}

bool cn_watched_files_blame(
	struct cn_watched_files *w, unsigned i, const char *what, const char *predicate)
{
	const size_t len = strlen(w->paths[i]);
	const size_t skipped = len > PATH_SHOWN ? len - PATH_SHOWN : 0;

	(void)snprintf(w->fault, sizeof w->fault, "The %s %s%s %s.", what,
		skipped != 0 ? "..." : "", w->paths[i] + skipped, predicate);
	return false;
}

/** @return false with errno */
static bool load(int fd, struct cn_file_text *ret)
{
	struct stat st;
	size_t cap;
	int rc;

	if (fstat(fd, &st) != 0) {
		return false;
	}
	cap = 1 + CN_MIN(S_ISREG(st.st_mode) ? (size_t)st.st_size : SIZE_MAX, CN_WATCHED_FILE_LEN);
	ret->mode = st.st_mode;
	ret->text = calloc(cap + 1, 1);
	if (ret->text == NULL) {
		return false;
	}
	rc = cn_pipe_read(fd, ret->text, cap, &ret->len, -1);
	errno = rc == 0 ? EFBIG : -rc;
	return rc == 0 && ret->len <= CN_WATCHED_FILE_LEN;
}

bool cn_watched_files_read(
	struct cn_watched_files *w, unsigned i, const char *what, struct cn_file_text *ret)
{
	const int fd = open(w->paths[i], O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	char predicate[96] = "";
	struct stat st;

	*ret = (struct cn_file_text){0};
	if (fd >= 0 && w->can_change && fstat(fd, &st) == 0 && !S_ISREG(st.st_mode)) {
		(void)snprintf(predicate, sizeof predicate, "is no regular file any more");
	} else if (fd < 0 || !load(fd, ret)) {
		(void)snprintf(predicate, sizeof predicate,
			errno == ETIMEDOUT && !w->can_change ? CN_PIPE_UNWRITTEN
							     : "cannot be read: %m");
	} else if (w->in_use && stamp_of(w) != w->read) {
		(void)snprintf(predicate, sizeof predicate, "is being replaced");
	}
	if (fd >= 0) {
		(void)close(fd); /* nothing to flush */
	}
	return predicate[0] == '\0' || cn_watched_files_blame(w, i, what, predicate);
}

void cn_file_text_free(struct cn_file_text *file)
{
	if (file->text != NULL) {
		explicit_bzero(file->text, file->len);
	}
	free(file->text);
	*file = (struct cn_file_text){0};
}

void cn_watched_files_close(struct cn_watched_files *w)
{
	for (unsigned i = 0; i < CN_WATCHED_FILES_MAX; i++) {
		free(w->paths[i]);
	}
	*w = (struct cn_watched_files){0};
}
