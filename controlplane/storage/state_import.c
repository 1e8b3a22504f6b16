/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies state files between two directories. Each copy is synced and renamed into place, and the
 * ring id comes last, because it marks the import as done.
 */
#include "controlplane/storage/state_import.h"

#include "rings/base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMP  "import.tmp"
#define CHUNK (1u << 20)

/** @return the number in a file of the ring id or the starts; 0 if there is none */
static uint64_t read_number(int dir, const char *name)
{
	uint64_t id = 0;
	int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0) {
		return 0;
	}
	ssize_t n = read(fd, &id, sizeof id);
	(void)close(fd);
	return n == sizeof id ? id : 0;
}

/** The copy keeps the file's time, or it would pass for newer than that of the next source. */
static int write_temp(int in, int to)
{
	int out = openat(to, TEMP, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	ssize_t n = 1;
	struct stat st;

	if (out < 0) {
		return -errno;
	}
	while (n > 0) {
		n = sendfile(out, in, NULL, CHUNK);
	}
	if (n == 0 && fstat(in, &st) == 0) {
		(void)futimens(out, (const struct timespec[]){st.st_atim, st.st_mtim});
	}
	int rc = n == 0 && fsync(out) == 0 ? 0 : -errno;
	(void)close(out);
	return rc;
}

/** A file that `from` does not have is no error. */
static int copy(int from, int to, const char *name)
{
	int in = openat(from, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (in < 0) {
		return errno == ENOENT ? 0 : -errno;
	}
	int rc = write_temp(in, to);
	(void)close(in);
	if (rc == 0 && (renameat(to, TEMP, to, name) != 0 || fsync(to) != 0)) {
		rc = -errno;
	}
	if (rc != 0) {
		(void)unlinkat(to, TEMP, 0);
	}
	return rc;
}

/** A daemon rewrites its shared keys at each start, so the later file is that of the last run.
 * A link is always replaced, or two links could come to point at each other. */
static int copy_if_newer(int from, int to, const char *name)
{
	struct stat theirs;
	struct stat ours;

	if (fstatat(from, name, &theirs, 0) == 0 &&
		fstatat(to, name, &ours, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISLNK(ours.st_mode) &&
		(theirs.st_mtim.tv_sec != ours.st_mtim.tv_sec
				? theirs.st_mtim.tv_sec < ours.st_mtim.tv_sec
				: theirs.st_mtim.tv_nsec <= ours.st_mtim.tv_nsec)) {
		return 0;
	}
	return copy(from, to, name);
}

static bool is_higher(int from, int to, const char *name)
{
	return read_number(from, name) > read_number(to, name);
}

/** Replaces `name` in a directory by a link to the same name in another. A failure is ignored,
 * since the directory may be read-only. */
static void link_to(int dir, const char *other, const char *name)
{
	char target[PATH_MAX + 32];

	(void)snprintf(target, sizeof target, "%s/%s", other, name);
	(void)unlinkat(dir, TEMP, 0);
	if (symlinkat(target, dir, TEMP) == 0) {
		(void)renameat(dir, TEMP, dir, name);
	}
}

/** @param current path of `to` */
static int import(int from, int to, const char *current, uint32_t nodeid, bool is_for_corosync)
{
	char ring_id[32];
	char starts[32];
	char keys[32];

	(void)snprintf(ring_id, sizeof ring_id, "ringid_%u", nodeid);
	(void)snprintf(starts, sizeof starts, "starts_%u", nodeid);
	(void)snprintf(keys, sizeof keys, "shared_keys_%u", nodeid);
	if (!is_for_corosync && !is_higher(from, to, ring_id)) {
		return 0;
	}
	int rc = is_for_corosync ? 0 : copy_if_newer(from, to, keys);
	if (rc == 0) {
		rc = copy_if_newer(from, to, "ev_tracking");
	}
	if (rc == 0 && !is_for_corosync && is_higher(from, to, starts)) {
		rc = copy(from, to, starts);
	}
	if (rc == 0 && is_higher(from, to, ring_id)) {
		rc = copy(from, to, ring_id);
	}
	/* Keys that stayed behind would come back, stale, if the new directory were emptied, or if
	 * an earlier release ran. */
	if (rc == 0 && !is_for_corosync && faccessat(from, keys, F_OK, 0) == 0) {
		link_to(from, current, keys);
		(void)fsync(from);
	}
	return rc == 0 ? 1 : rc;
}

static int transfer(const char *from, const char *to, uint32_t nodeid, bool is_for_corosync)
{
	int from_fd = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (from_fd < 0) {
		return 0; /* no daemon of this user has kept state there */
	}
	int to_fd = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc = to_fd < 0 ? -errno : import(from_fd, to_fd, to, nodeid, is_for_corosync);
	cn_descriptor_close(&to_fd);
	(void)close(from_fd);
	return rc;
}

uint64_t cn_state_import_ring_seq(const char *dir, uint32_t nodeid)
{
	char path[PATH_MAX + 32];

	(void)snprintf(path, sizeof path, "%s/ringid_%u", dir, nodeid);
	return read_number(AT_FDCWD, path);
}

bool cn_state_import_is_unused(const char *dir, uint32_t nodeid)
{
	char path[PATH_MAX + 32];

	(void)snprintf(path, sizeof path, "%s/ringid_%u", dir, nodeid);
	return access(path, F_OK) != 0 && errno == ENOENT;
}

int cn_state_import(const char *from, const char *to, uint32_t nodeid)
{
	return transfer(from, to, nodeid, false);
}

void cn_state_import_to_corosync(const char *from, const char *to, uint32_t nodeid)
{
	(void)mkdir(to, 0755); /* a purge has deleted it */
	(void)transfer(from, to, nodeid, true);
}
