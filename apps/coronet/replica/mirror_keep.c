/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a mirror's current copy in a subdirectory, by hard links, so that it takes no more room. */
#include "apps/coronet/replica/mirror_store.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/replication/disk_log/format.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct links {
	int from, to; /**< directories */
	int error;
};

static void note_result(struct links *links, int rc)
{
	/* An interrupted run has made the same names for the same files. */
	if (rc < 0 && errno != EEXIST && links->error == 0) {
		links->error = errno;
	}
}

static void link_file(void *context, const char *name)
{
	struct links *links = context;
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	if (kind == CN_FILE_STATE || kind == CN_FILE_SEGMENT || kind == CN_FILE_SNAPSHOT) {
		note_result(links, linkat(links->from, name, links->to, name, 0));
	}
}

bool cn_mirror_keep(const struct cn_mirror_dir *dir)
{
	const struct cn_log_point *last = &dir->current->files.found.last;
	const char *path = dir->fs->path;
	struct links links = {.from = open(path, O_DIRECTORY | O_CLOEXEC)};
	char name[64];
	int rc;

	(void)snprintf(name, sizeof name, "kept-%" PRIu64 "-%" PRIu64, last->epoch, last->index);
	note_result(&links, links.from);
	note_result(&links, mkdirat(links.from, name, 0700));
	links.to = openat(links.from, name, O_DIRECTORY | O_CLOEXEC);
	note_result(&links, links.to);
	rc = dir->fs->list(dir->fs, link_file, &links);
	note_result(&links, fsync(links.to));
	note_result(&links, fsync(links.from));
	(void)close(links.to);
	(void)close(links.from);
	if (rc < 0 || links.error != 0) {
		(void)cn_replica_cmd_fail("%s: cannot keep the old copy as %s: %s; it may have "
					  "writes that the group has lost, so name another "
					  "directory, or see --assume-synced",
			path, name, strerror(rc < 0 ? -rc : links.error));
		return false;
	}
	(void)cn_replica_cmd_fail("%s/%s keeps the old copy, since the group's log no longer shows "
				  "whether it has lost writes up to index %" PRIu64
				  ". Only a group with no_sync can; for others, delete that "
				  "directory, and pass --assume-synced",
		path, name, last->index);
	return true;
}
