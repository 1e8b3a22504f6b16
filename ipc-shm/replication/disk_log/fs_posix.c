/* SPDX-License-Identifier: BSD-3-Clause */
/* The store's file system on a real directory. */
#include "ipc-shm/replication/disk_log/fs.h"

#include "ipc-shm/replication/disk_log/format.h"
#include "ipc-shm/replication/disk_log/fs_caveat.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>
#include <xxhash.h>

#define WORD_NAME_MAX 64u

struct posix_fs {
	struct cn_fs fs; /**< first */
	int directory;
	char *absolute;         /**< the path, whatever working directory the program changes to */
	struct stat root;       /**< the "/" at which that path begins */
	_Atomic uint64_t *word; /**< the mapping of map_word(), or NULL */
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

/** Btrfs then overwrites in place, which needs no free space. Other file systems refuse. */
static void disable_copy_on_write(int fd)
{
	int flags = 0;

	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0) {
		flags |= FS_NOCOW_FL;
		(void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
	}
}

static int open_file(struct cn_fs *fs, const char *name, unsigned flags)
{
	/* O_NONBLOCK: a FIFO with one of our names must not hang us. */
	const int mode = O_CLOEXEC | O_NONBLOCK | (flags & CN_FS_WRITE ? O_RDWR : O_RDONLY) |
			 (flags & CN_FS_CREATE ? O_CREAT | O_EXCL : 0);
	const int file = openat(directory_of(fs), name, mode, 0600);

	if (file >= 0 && (flags & CN_FS_CREATE)) {
		disable_copy_on_write(file);
	}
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

static int stamp(struct cn_fs *fs, const char *name, int file, struct cn_fs_stamp *ret)
{
	struct stat st;

	if ((name != NULL ? fstatat(directory_of(fs), name, &st, 0) : fstat(file, &st)) < 0) {
		return -errno;
	}
	*ret = (struct cn_fs_stamp){st.st_ino, (uint64_t)st.st_size,
		(uint64_t)st.st_mtim.tv_sec << 32 | (uint64_t)st.st_mtim.tv_nsec};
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

static bool has_second_name(struct cn_fs *fs, int file)
{
	struct stat st;

	(void)fs;
	return fstat(file, &st) < 0 || st.st_nlink != 1;
}

static int shrink(struct cn_fs *fs, int file, uint64_t len)
{
	(void)fs;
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

/** @return a descriptor, or -errno */
static int open_directory(const char *path, bool create)
{
	const bool is_new = create && mkdir(path, 0700) == 0;
	int directory;
	int rc;

	if (create && !is_new && errno != EEXIST) {
		return -errno;
	}
	directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (directory < 0 || !create) {
		return result(directory);
	}
	if (is_new) {
		disable_copy_on_write(directory);
	}
	rc = faccessat(directory, ".", W_OK | X_OK, AT_EACCESS) < 0 &&
			     (errno == EACCES || errno == EROFS)
		     ? -errno
		     : sync_parent(directory);
	if (rc < 0) {
		(void)close(directory);
	}
	return rc < 0 ? rc : directory;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

static bool is_detached(struct cn_fs *fs)
{
	const struct posix_fs *posix = (const struct posix_fs *)fs;
	struct stat opened;
	struct stat named;

	/* After a chroot() the path means something else, and shows nothing. */
	if (fstat(posix->directory, &opened) < 0 || stat("/", &named) < 0 ||
		!is_same_file(&named, &posix->root)) {
		return false;
	}
	return stat(posix->absolute, &named) < 0 ? errno == ENOENT || errno == ENOTDIR
						 : !is_same_file(&named, &opened);
}

static int reattach(struct cn_fs *fs)
{
	const int directory = open_directory(((const struct posix_fs *)fs)->absolute, true);
	int rc;

	if (directory < 0) {
		return directory;
	}
	rc = result(flock(directory, LOCK_EX | LOCK_NB));
	/* The descriptor keeps its number, since the maintenance thread may be using it. */
	rc = rc < 0 ? rc : result(dup3(directory, directory_of(fs), O_CLOEXEC));
	(void)close(directory);
	fs->is_memory = cn_fs_caveat_of(directory_of(fs)) == CN_CAVEAT_MEMORY;
	return CN_MIN(rc, 0);
}

static void unmap_word(struct posix_fs *posix)
{
	if (posix->word != NULL) {
		(void)munmap((void *)(uintptr_t)posix->word, sizeof *posix->word);
	}
	posix->word = NULL;
}

/** The inode's number tells a directory from its copies. @return the directory's owner */
static uid_t name_word(const struct cn_fs *fs, uint64_t key, char ret[WORD_NAME_MAX])
{
	struct stat st = {0};

	(void)fstat(directory_of(fs), &st); /* a file system that has failed stores no more */
	(void)snprintf(ret, WORD_NAME_MAX, "/coronet-replica-%016" PRIx64 "-%" PRIu64, key,
		(uint64_t)st.st_ino);
	return st.st_uid;
}

static _Atomic uint64_t *map_word(struct cn_fs *fs, uint64_t key, bool create)
{
	struct posix_fs *posix = (struct posix_fs *)fs;
	char name[WORD_NAME_MAX];
	const uid_t owner = name_word(fs, key, name);
	const int fd = shm_open(name, O_RDWR | (create ? O_CREAT : 0), 0600);
	struct stat st;

	unmap_word(posix);
	if (fd < 0) {
		return NULL;
	}
	/* Any user can make files in /dev/shm. A page that is not allocated may raise SIGBUS. */
	if (fstat(fd, &st) == 0 && (st.st_uid == owner || st.st_uid == geteuid()) &&
		posix_fallocate(fd, 0, sizeof *posix->word) == 0) {
		void *word =
			mmap(NULL, sizeof *posix->word, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

		posix->word = word != MAP_FAILED ? word : NULL;
	}
	(void)close(fd);
	return posix->word;
}

static void remove_word(struct cn_fs *fs, uint64_t key)
{
	char name[WORD_NAME_MAX];

	unmap_word((struct posix_fs *)fs);
	(void)name_word(fs, key, name);
	(void)shm_unlink(name); /* or else the next reboot does */
}

/** Symbolic links stay unresolved: the next start follows them anew. @return 0 or -errno */
static int remember_place(struct posix_fs *posix)
{
	char cwd[PATH_MAX] = "";
	char *absolute;

	if ((posix->path[0] != '/' && getcwd(cwd, sizeof cwd) == NULL) ||
		stat("/", &posix->root) < 0 || asprintf(&absolute, "%s/%s", cwd, posix->path) < 0) {
		return -errno;
	}
	posix->absolute = absolute;
	return 0;
}

static uint64_t free_space(struct cn_fs *fs)
{
	struct statvfs st;

	return fstatvfs(((struct posix_fs *)fs)->directory, &st) == 0 && st.f_blocks != 0
		       ? (uint64_t)st.f_bavail * st.f_frsize
		       : UINT64_MAX;
}

static const struct cn_fs posix_calls = {
	.lock = lock,
	.unlock = unlock,
	.is_detached = is_detached,
	.reattach = reattach,
	.free_space = free_space,
	.list = list,
	.rename = rename_file,
	.remove = remove_file,
	.sync_names = sync_names,
	.open = open_file,
	.close = close_file,
	.size = size_of,
	.stamp = stamp,
	.has_second_name = has_second_name,
	.read = read_all,
	.write = write_all,
	.write_synced = write_synced,
	.allocate = allocate,
	.shrink = shrink,
	.write_back = write_back,
	.sync = sync_file,
	.map_word = map_word,
	.remove_word = remove_word,
};

int cn_fs_posix_open(const char *path, bool create, struct cn_fs **ret)
{
	const size_t len = strlen(path) + 1;
	struct posix_fs *posix = calloc(1, sizeof *posix + len);
	int rc;

	if (posix == NULL) {
		return -ENOMEM;
	}
	posix->fs = posix_calls;
	posix->fs.path = memcpy(posix->path, path, len);
	read_boot_id(posix->fs.boot);
	posix->directory = open_directory(path, create);
	rc = posix->directory < 0 ? posix->directory : remember_place(posix);
	if (rc < 0) {
		cn_fs_posix_close(&posix->fs);
		return rc;
	}
	posix->fs.is_memory = cn_fs_caveat_of(posix->directory) == CN_CAVEAT_MEMORY;
	*ret = &posix->fs;
	return 0;
}

static void shut_out_others(int fd, const struct stat *st)
{
	/* A file system without modes refuses, as does another user's file. The replica runs on. */
	if (st->st_mode & (S_IRWXG | S_IRWXO)) {
		(void)fchmod(fd, st->st_mode & (S_ISGID | S_IRWXU));
	}
}

static void make_file_private(void *context, const char *name)
{
	const int directory = directory_of(context);
	uint64_t number;
	struct stat st;
	int file;

	if (cn_format_parse_name(name, &number) == CN_FILE_FOREIGN ||
		fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode)) {
		return;
	}
	/* By a descriptor, so that a link which takes the file's place is not followed. */
	file = openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (file >= 0) {
		shut_out_others(file, &st);
		(void)close(file);
	}
}

void cn_fs_posix_make_private(struct cn_fs *fs)
{
	struct stat st;

	if (fstat(directory_of(fs), &st) == 0 && st.st_uid == geteuid() &&
		!(st.st_mode & S_ISVTX)) {
		shut_out_others(directory_of(fs), &st);
	}
	(void)list(fs, make_file_private, fs); /* the loading reports a directory that fails */
}

void cn_fs_posix_close(struct cn_fs *fs)
{
	struct posix_fs *posix = (struct posix_fs *)fs;

	if (posix == NULL) {
		return;
	}
	if (posix->directory >= 0) {
		(void)close(posix->directory);
	}
	unmap_word(posix);
	free(posix->absolute);
	free(posix);
}
