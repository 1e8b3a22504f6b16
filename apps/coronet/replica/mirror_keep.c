/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a mirror's current copy in a subdirectory, by hard links if the file system has them, and
 * deletes the oldest such copies. A copy has its name only while it is whole.
 */
#include "apps/coronet/replica/mirror_store.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/replication/disk_log/format.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEPT_MAX 3u
/** A copy that is being made or deleted. */
#define PARTIAL "kept.tmp"

struct transfer {
	int from, to; /**< directories */
	int error;    /**< the first errno */
};

/** @return whether rc is no failure */
static bool note_result(struct transfer *t, ssize_t rc)
{
	if (rc < 0 && t->error == 0) {
		t->error = errno;
	}
	return rc >= 0;
}

static void copy_content(struct transfer *t, int from, int to)
{
	static uint8_t piece[1u << 16];
	ssize_t n;

	/* After a short write, the rest is read again. */
	for (off_t offset = 0; note_result(t, n = pread(from, piece, sizeof piece, offset)) &&
			       n != 0 && note_result(t, n = write(to, piece, (size_t)n));) {
		offset += n;
	}
	(void)note_result(t, fsync(to));
}

static void keep_file(void *context, const char *name)
{
	struct transfer *t = context;
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);
	int from;
	int to;

	if ((kind != CN_FILE_STATE && kind != CN_FILE_SEGMENT && kind != CN_FILE_SNAPSHOT) ||
		t->error != 0 || linkat(t->from, name, t->to, name, 0) == 0) {
		return;
	}
	from = openat(t->from, name, O_RDONLY | O_CLOEXEC);
	if (!note_result(t, from)) {
		return;
	}
	to = openat(t->to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (note_result(t, to)) {
		copy_content(t, from, to);
		(void)note_result(t, close(to));
	}
	(void)close(from);
}

/** What cannot be removed makes the next mkdirat() fail, which says so. */
static void remove_partial(int dir_fd)
{
	const int fd = openat(dir_fd, PARTIAL, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *partial = fd < 0 ? NULL : fdopendir(fd);

	if (partial == NULL) {
		return;
	}
	for (const struct dirent *entry; (entry = readdir(partial)) != NULL;) {
		(void)unlinkat(fd, entry->d_name, 0);
	}
	(void)closedir(partial);
	(void)unlinkat(dir_fd, PARTIAL, AT_REMOVEDIR);
}

/** @return 0, or an errno */
static int make_copy(struct cn_fs *fs, int dir_fd, const char *name)
{
	struct transfer t = {.from = dir_fd};
	int rc;

	remove_partial(dir_fd);
	if (mkdirat(dir_fd, PARTIAL, 0700) != 0 ||
		(t.to = openat(dir_fd, PARTIAL, O_DIRECTORY | O_CLOEXEC)) < 0) {
		return errno;
	}
	rc = fs->list(fs, keep_file, &t);
	t.error = rc < 0 ? -rc : t.error;
	(void)note_result(&t, fsync(t.to));
	(void)close(t.to);
	/* An interrupted run may have kept the same copy. */
	if (t.error == 0 && renameat(dir_fd, PARTIAL, dir_fd, name) != 0 && errno != ENOTEMPTY &&
		errno != EEXIST) {
		t.error = errno;
	}
	remove_partial(dir_fd);
	(void)note_result(&t, fsync(dir_fd));
	return t.error;
}

static int has_name_of_copy(const struct dirent *entry)
{
	int len = 0;

	(void)sscanf(entry->d_name, "kept-%*[0-9]-%*[0-9]%n", &len);
	return len != 0 && entry->d_name[len] == '\0';
}

/** A copy that is in use, or that `recover` has made a replica's directory, is the operator's. */
static bool is_idle_mirror(const char *parent, const char *name)
{
	char path[PATH_MAX];
	struct cn_offline files;
	bool is_idle;

	if (snprintf(path, sizeof path, "%s/%s", parent, name) >= (int)sizeof path) {
		return false;
	}
	is_idle =
		cn_offline_open(path, &(struct cn_store_options){.read_only = true}, &files) == 0 &&
		cn_is_mirror(&files.found) && files.fs->lock(files.fs, false) == 0;
	cn_offline_close(&files);
	return is_idle;
}

/** @param newest stays, whatever the others' names are */
static void delete_oldest(const char *path, int dir_fd, const char *newest)
{
	struct dirent **entries = NULL;
	unsigned n_kept = 1;

	for (int i = scandir(path, &entries, has_name_of_copy, versionsort); i-- > 0;) {
		const char *name = entries[i]->d_name;
		struct stat st;

		if (strcmp(name, newest) != 0 &&
			fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
			S_ISDIR(st.st_mode) && is_idle_mirror(path, name) && ++n_kept > KEPT_MAX &&
			renameat(dir_fd, name, dir_fd, PARTIAL) == 0) {
			(void)cn_replica_cmd_fail(
				"%s/%s is deleted, since only %u old copies stay; if the group has "
				"no_sync, writes that it has lost may have gone with that copy",
				path, name, KEPT_MAX);
			remove_partial(dir_fd);
		}
		free(entries[i]);
	}
	free((void *)entries);
}

bool cn_mirror_keep(const struct cn_mirror_dir *dir)
{
	const struct cn_log_point *last = &dir->current->files.found.last;
	const char *path = dir->fs->path;
	const int dir_fd = open(path, O_DIRECTORY | O_CLOEXEC);
	int error = dir_fd < 0 ? errno : 0;
	char name[64];

	(void)snprintf(name, sizeof name, "kept-%" PRIu64 "-%" PRIu64, last->epoch, last->index);
	error = error != 0 ? error : make_copy(dir->fs, dir_fd, name);
	if (error != 0) {
		(void)cn_replica_cmd_fail("%s: cannot keep the old copy as %s: %s; it may have "
					  "writes that the group has lost, so mend that, name "
					  "another directory, or see --assume-synced",
			path, name, strerror(error));
	} else {
		(void)cn_replica_cmd_fail(
			"%s/%s keeps the old copy, since the group's log no longer shows whether "
			"it has lost writes up to index %" PRIu64
			". Only a group with no_sync can; for others, delete that directory, and "
			"pass --assume-synced. Only the last %u such copies stay, so rename one "
			"that you need",
			path, name, last->index, KEPT_MAX);
		delete_oldest(path, dir_fd, name);
	}
	if (dir_fd >= 0) {
		(void)close(dir_fd);
	}
	return error == 0;
}
