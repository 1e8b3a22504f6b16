/* SPDX-License-Identifier: BSD-3-Clause */
/* System calls that lose, garble and forget; see media.h. */
#include "tests/sim/volume/media.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define SECTOR_LEN 512
#define BLOCK_LEN  4096
/* The module is linked with --wrap for each of these. */
#define WRAP(type, name, ...)                                                   \
	__attribute__((visibility("default"))) type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

/** A sector as it was before a change that is not synced. */
struct cn_undo {
	enum cn_file file;
	off_t offset;
	uint8_t bytes[SECTOR_LEN];
};

struct cn_media cn_media;
static const char *const names[CN_N_FILES] = {
	"volume", "table", "journal", "index", "recent.0", "recent.1"};

static const char *path_of(const struct cn_medium *m, const char *name)
{
	static char path[sizeof m->dir + 32];

	(void)snprintf(path, sizeof path, "%s/%s", m->dir, name);
	return path;
}

void cn_medium_open(struct cn_medium *m)
{
	*m = (struct cn_medium){.dir = "/dev/shm/sim_volume.XXXXXX", .losing = CN_N_FILES};
	cn_assert(mkdtemp(m->dir) != NULL);
	for (enum cn_file file = 0; file < CN_N_FILES; file++) {
		m->fds[file] = open(path_of(m, names[file]), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
		m->unreadable[file] = UINT64_MAX;
		cn_assert(m->fds[file] >= 0);
	}
}

void cn_medium_touch(const struct cn_medium *m, const char *name)
{
	cn_assert(close(open(path_of(m, name), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) == 0);
}

void cn_medium_found_group(const struct cn_medium *m)
{
	cn_assert(ftruncate(m->fds[CN_FILE_INDEX], 0) == 0);
	cn_assert(mkdir(path_of(m, "replica"), 0700) == 0);
	cn_medium_touch(m, "replica/replica.state");
}

void cn_medium_close(struct cn_medium *m)
{
	(void)unlink(path_of(m, "replica/replica.state"));
	(void)rmdir(path_of(m, "replica"));
	for (enum cn_file file = 0; file < CN_N_FILES; file++) {
		cn_assert(close(m->fds[file]) == 0 && unlink(path_of(m, names[file])) == 0);
	}
	cn_assert(rmdir(m->dir) == 0);
	free(m->undo);
}

void cn_medium_restart(struct cn_medium *m, uint32_t loss_ppm)
{
	while (m->n_opened != 0) {
		(void)close(m->opened[--m->n_opened].fd);
	}
	while (m->n_undo != 0) {
		const struct cn_undo *u = &m->undo[--m->n_undo];
		const off_t left = lseek(m->fds[u->file], 0, SEEK_END) - u->offset;

		if (left > 0 && cn_rng_u64(&cn_media.rng) % CN_PPM < loss_ppm) {
			cn_assert(pwrite(m->fds[u->file], u->bytes,
					  left < SECTOR_LEN ? (size_t)left : SECTOR_LEN,
					  u->offset) > 0);
		}
	}
	m->n_boots += loss_ppm != 0;
	m->is_off = false;
	m->n_steps = 0;
}

static enum cn_file file_of(int fd)
{
	const struct cn_medium *m = cn_media.present;

	for (uint32_t i = 0; i < m->n_opened; i++) {
		if (m->opened[i].fd == fd) {
			return m->opened[i].file;
		}
	}
	return CN_N_FILES;
}

/** @return true if the power is still on */
static bool take_step(void)
{
	struct cn_medium *m = cn_media.present;

	m->is_off |= m->n_steps != 0 && --m->n_steps == 0;
	return !m->is_off;
}

static void remember(enum cn_file file, off_t offset, off_t end)
{
	struct cn_medium *m = cn_media.present;

	for (offset -= offset % SECTOR_LEN; offset < end; offset += SECTOR_LEN) {
		if (m->n_undo == m->undo_cap) {
			m->undo_cap = 2 * m->undo_cap + 64;
			m->undo = realloc(m->undo, m->undo_cap * sizeof *m->undo);
			cn_assert(m->undo != NULL);
		}
		m->undo[m->n_undo] = (struct cn_undo){file, offset, {0}};
		cn_assert(pread(m->fds[file], m->undo[m->n_undo++].bytes, SECTOR_LEN, offset) >= 0);
	}
}

/** Makes the changes of a file durable, from this offset on. */
static void forget(enum cn_file file, off_t offset)
{
	struct cn_medium *m = cn_media.present;
	size_t n = 0;

	for (size_t i = 0; i < m->n_undo; i++) {
		if (m->undo[i].file != file || m->undo[i].offset < offset) {
			m->undo[n++] = m->undo[i];
		}
	}
	m->n_undo = n;
}

WRAP(int, openat64, int dir_fd, const char *name, int flags, mode_t mode)
{
	struct cn_medium *m = cn_media.present;
	const int fd = openat(dir_fd, name, flags & ~O_DIRECT, flags & O_CREAT ? mode : 0);
	enum cn_file file = 0;

	while (file < CN_N_FILES && strcmp(name, names[file]) != 0) {
		file++;
	}
	if (fd >= 0 && strcmp(name, "replica") != 0) { /* which the node closes itself */
		cn_assert(m->n_opened < sizeof m->opened / sizeof *m->opened);
		m->opened[m->n_opened].fd = fd;
		m->opened[m->n_opened++].file = file;
	}
	return fd;
}

WRAP(int, open64, const char *path, int flags)
{
	int fd;

	if (strstr(path, "/boot_id") == NULL) {
		return __wrap_openat64(AT_FDCWD, path, flags, 0);
	}
	fd = memfd_create("boot_id", MFD_CLOEXEC);
	cn_assert(dprintf(fd, "%036u", cn_media.present->n_boots) > 0);
	cn_assert(lseek(fd, 0, SEEK_SET) == 0);
	return fd;
}

WRAP(ssize_t, pread64, int fd, void *buf, size_t len, off_t offset)
{
	const enum cn_file file = file_of(fd);
	const uint64_t bad = file < CN_N_FILES ? cn_media.present->unreadable[file] : UINT64_MAX;

	cn_media.yield(0, 0);
	if (bad >= (uint64_t)offset / BLOCK_LEN &&
		bad <= ((uint64_t)offset + len - 1) / BLOCK_LEN) {
		errno = EIO;
		return -1;
	}
	return pread(fd, buf, len, offset);
}

/**
 * It writes up to the end of a block, so that the power can fail within a longer write. The files
 * of recent.h would take that for a full file system.
 */
WRAP(ssize_t, pwrite64, int fd, const void *data, size_t len, off_t offset)
{
	struct cn_medium *m = cn_media.present;
	const enum cn_file file = file_of(fd);
	const uint64_t block = (uint64_t)offset / BLOCK_LEN;
	const size_t in_block = (size_t)(BLOCK_LEN - offset % BLOCK_LEN);

	if (file == CN_N_FILES) {
		return pwrite(fd, data, len, offset);
	}
	if (file >= CN_FILE_RECENT_0 && m->is_full) {
		m->is_full = false;
		errno = ENOSPC;
		return -1;
	}
	len = len < in_block || file >= CN_FILE_RECENT_0 ? len : in_block;
	cn_media.yield(0, 0);
	if (!take_step()) {
		return (ssize_t)len;
	}
	if (m->losing == file && cn_media.may_lose(file, block)) {
		m->losing = CN_N_FILES;
		m->n_lost_writes++;
		return (ssize_t)len;
	}
	m->unreadable[file] = m->unreadable[file] == block ? UINT64_MAX : m->unreadable[file];
	remember(file, offset, offset + (off_t)len);
	return pwrite(fd, data, len, offset);
}

/** What another thread writes during the sync is not covered by it. */
WRAP(int, fdatasync, int fd)
{
	if (take_step()) {
		forget(file_of(fd), 0);
	}
	cn_media.yield(0, 0);
	return 0;
}

WRAP(int, fsync, int fd)
{
	return __wrap_fdatasync(fd);
}

WRAP(int, ftruncate64, int fd, off_t len)
{
	const enum cn_file file = file_of(fd);

	if (file != CN_N_FILES && !take_step()) {
		return 0;
	}
	forget(file, len);
	return ftruncate(fd, len);
}

/** An erase is slow: other threads run before it has any effect. */
WRAP(int, fallocate64, int fd, int mode, off_t offset, off_t len)
{
	const enum cn_erasing erasing = cn_media.present->erasing;
	const off_t size = lseek(fd, 0, SEEK_END);
	uint8_t garbage[BLOCK_LEN];

	cn_media.yield((uint64_t)offset, (uint64_t)len);
	errno = EOPNOTSUPP;
	if (erasing == CN_ERASES_NOT || !(mode & FALLOC_FL_PUNCH_HOLE) || !take_step()) {
		return erasing == CN_ERASES_NOT ? -1 : 0;
	}
	memset(garbage, 0xA5, sizeof garbage);
	for (off_t at = offset; (at = lseek(fd, at, SEEK_DATA)) >= 0 && at < offset + len;
		at += BLOCK_LEN) {
		remember(CN_FILE_VOLUME, at, at + BLOCK_LEN);
		cn_assert(pwrite(fd, garbage,
				  (size_t)(size - at < BLOCK_LEN ? size - at : BLOCK_LEN), at) > 0);
	}
	return erasing == CN_ERASES_TO_ZEROS ? fallocate(fd, mode, offset, len) : 0;
}

/** The host's free space must not matter. */
WRAP(int, fstatvfs64, int fd, struct statvfs *ret)
{
	(void)fd;
	*ret = (struct statvfs){0};
	return 0;
}
