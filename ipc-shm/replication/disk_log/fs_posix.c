/* SPDX-License-Identifier: BSD-3-Clause */
/* The store's file system on a real directory. */
#include "ipc-shm/replication/disk_log/fs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <xxhash.h>

struct posix_fs {
	struct cn_fs fs; /**< first */
	int directory;
	char path[];
};

static int directory_of(const struct cn_fs *fs)
{
	return ((const struct posix_fs *)fs)->directory;
}

static int result(int rc)
{
	return rc < 0 ? -errno : rc;
}

/* The lock is on the directory itself, so that a foreign one gets no new file. */
static int lock(struct cn_fs *fs, bool shared)
{
	return result(flock(directory_of(fs), (shared ? LOCK_SH : LOCK_EX) | LOCK_NB));
}

static void unlock(struct cn_fs *fs)
{
	(void)flock(directory_of(fs), LOCK_UN); /* closing unlocks too */
}

static int list(struct cn_fs *fs, void (*visit)(void *context, const char *name), void *context)
{
	/* A descriptor of its own has a position of its own: two threads may list at once. */
	const int fd = openat(directory_of(fs), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	int rc;

	if (dir == NULL) {
		rc = -errno;
		if (fd >= 0) {
			(void)close(fd);
		}
		return rc;
	}
	for (;;) {
		const struct dirent *entry;

		errno = 0;
		entry = readdir(dir); // NOLINT(concurrency-mt-unsafe): own stream
		if (entry == NULL) {
			break;
		}
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
			visit(context, entry->d_name);
		}
	}
	rc = -errno;
	(void)closedir(dir);
	return rc;
}

static int rename_file(struct cn_fs *fs, const char *from, const char *to)
{
	return result(renameat(directory_of(fs), from, directory_of(fs), to));
}

static int remove_file(struct cn_fs *fs, const char *name)
{
	return result(unlinkat(directory_of(fs), name, 0));
}

static int sync_names(struct cn_fs *fs)
{
	return result(fsync(directory_of(fs)));
}

static int open_file(struct cn_fs *fs, const char *name, unsigned flags)
{
	/* O_NONBLOCK: a FIFO with one of our names must not hang us. */
	const int mode = O_CLOEXEC | O_NONBLOCK | (flags & CN_FS_WRITE ? O_RDWR : O_RDONLY) |
			 (flags & CN_FS_CREATE ? O_CREAT | O_EXCL : 0);
	const int file = openat(directory_of(fs), name, mode, 0640);

	if (file >= 0) {
		/* A file system without direct I/O refuses, and the page cache serves as well. */
		(void)fcntl(file, F_SETFL, flags & CN_FS_DIRECT ? O_DIRECT : 0);
	}
	return result(file);
}

static void close_file(struct cn_fs *fs, int file)
{
	(void)fs;
	(void)close(file); /* what matters was synced */
}

static int size_of(struct cn_fs *fs, int file, uint64_t *ret)
{
	struct stat st;

	(void)fs;
	if (fstat(file, &st) < 0) {
		return -errno;
	}
	*ret = (uint64_t)st.st_size;
	return 0;
}

/** Whether to repeat a failed call. Direct I/O that needs larger blocks is switched off. */
static bool may_repeat(int file)
{
	const int error = errno;
	const bool repeat = error == EINTR || (error == EINVAL && fcntl(file, F_GETFL) & O_DIRECT &&
						      fcntl(file, F_SETFL, 0) == 0);

	errno = error;
	return repeat;
}

static int read_all(struct cn_fs *fs, int file, void *buf, size_t len, uint64_t offset)
{
	(void)fs;
	for (size_t done = 0; done < len;) {
		const ssize_t n =
			pread(file, (char *)buf + done, len - done, (off_t)(offset + done));

		if (n == 0) {
			return -ENODATA;
		}
		if (n < 0 && !may_repeat(file)) {
			return -errno;
		}
		done += n < 0 ? 0 : (size_t)n;
	}
	return 0;
}

static int write_with(int flags, int file, const void *data, size_t len, uint64_t offset)
{
	for (size_t done = 0; done < len;) {
		const struct iovec rest = {(void *)((uintptr_t)data + done), len - done};
		const ssize_t n = pwritev2(file, &rest, 1, (off_t)(offset + done), flags);

		if (n == 0) {
			return -EIO;
		}
		if (n < 0 && !may_repeat(file)) {
			return -errno;
		}
		done += n < 0 ? 0 : (size_t)n;
	}
	return 0;
}

static int write_all(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	(void)fs;
	return write_with(0, file, data, len, offset);
}

static int write_synced(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset)
{
	int rc = write_with(RWF_DSYNC, file, data, len, offset);

	if (rc != -EOPNOTSUPP) {
		return rc;
	}
	/* Emulators and sandboxes may lack pwritev2(). */
	rc = write_all(fs, file, data, len, offset);
	return rc < 0 ? rc : result(fdatasync(file));
}

static int allocate(struct cn_fs *fs, int file, uint64_t len)
{
	const int flags = fcntl(file, F_GETFL);
	int rc;

	(void)fs;
	/* Where the C library has to write zeros instead, it does so unaligned. */
	(void)fcntl(file, F_SETFL, 0);
	do {
		rc = posix_fallocate(file, 0, (off_t)len);
	} while (rc == EINTR);
	(void)fcntl(file, F_SETFL, flags);
	return -rc;
}

static int shrink(struct cn_fs *fs, int file, uint64_t len)
{
	struct stat st;

	(void)fs;
	/* A backup may have the same file under another name. */
	if (fstat(file, &st) < 0 || st.st_nlink != 1) {
		return -EMLINK;
	}
	return result(ftruncate(file, (off_t)len));
}

static void write_back(struct cn_fs *fs, int file)
{
	(void)fs;
	(void)sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE); /* the sync reports errors */
}

static int sync_file(struct cn_fs *fs, int file)
{
	(void)fs;
	return result(fdatasync(file));
}

/** Without the kernel's boot id, every start counts as one after a reboot. */
static void read_boot_id(uint64_t ret[2])
{
	const int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	char id[36];
	ssize_t len = fd < 0 ? -1 : read(fd, id, sizeof id);
	XXH128_hash_t hash;

	if (fd >= 0) {
		(void)close(fd);
	}
	if (len <= 0) {
		len = getrandom(id, sizeof id, 0);
	}
	hash = XXH3_128bits(id, len < 0 ? 0 : (size_t)len);
	ret[0] = hash.low64 | 1;
	ret[1] = hash.high64;
}

/** The directory's own name must survive a power failure too, whoever has made it. */
static int sync_parent(int directory)
{
	const int parent = openat(directory, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc;

	if (parent < 0) {
		return result(syncfs(directory));
	}
	rc = result(fsync(parent));
	(void)close(parent);
	/* Above a mount point there may be a file system that cannot be written. */
	return rc == -EINVAL || rc == -EROFS ? 0 : rc;
}

static const struct cn_fs posix_calls = {
	.lock = lock,
	.unlock = unlock,
	.list = list,
	.rename = rename_file,
	.remove = remove_file,
	.sync_names = sync_names,
	.open = open_file,
	.close = close_file,
	.size = size_of,
	.read = read_all,
	.write = write_all,
	.write_synced = write_synced,
	.allocate = allocate,
	.shrink = shrink,
	.write_back = write_back,
	.sync = sync_file,
};

int cn_fs_posix_open(const char *path, bool create, struct cn_fs **ret)
{
	const size_t len = strlen(path) + 1;
	struct posix_fs *posix;
	int rc;

	if (create && mkdir(path, 0750) < 0 && errno != EEXIST) {
		return -errno;
	}
	posix = malloc(sizeof *posix + len);
	if (posix == NULL) {
		return -ENOMEM;
	}
	posix->fs = posix_calls;
	posix->fs.path = memcpy(posix->path, path, len);
	read_boot_id(posix->fs.boot);
	posix->directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	rc = result(posix->directory);
	if (rc >= 0 && create) {
		rc = sync_parent(posix->directory);
	}
	if (rc < 0) {
		cn_fs_posix_close(&posix->fs);
		return rc;
	}
	*ret = &posix->fs;
	return 0;
}

void cn_fs_posix_close(struct cn_fs *fs)
{
	if (fs != NULL && directory_of(fs) >= 0) {
		(void)close(directory_of(fs));
	}
	free(fs);
}
