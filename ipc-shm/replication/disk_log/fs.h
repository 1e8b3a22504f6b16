/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One directory of a file system, as the store needs it. fs_posix.c has the real one, and
 * tests/sim/disk_log/simfs.c one that fails in every way a disk can. Calls block, and return 0 or
 * -errno. Two threads may call at once, for different files.
 */
#ifndef CN_FS_H
#define CN_FS_H

#include "rings/base/bits.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CN_FS_BLOCK 4096u /**< [bytes] */

enum cn_fs_flags {
	CN_FS_WRITE = 1,
	CN_FS_CREATE = 2, /**< with CN_FS_WRITE; the name must be new */
	/** May bypass the page cache: addresses, offsets and lengths are multiples of a block. */
	CN_FS_DIRECT = 4,
};

/** Changes when a file is written or replaced. */
struct cn_fs_stamp {
	uint64_t inode;
	uint64_t len;
	uint64_t modified;
};

struct cn_fs {
	const char *path; /**< for messages */
	uint64_t boot[2]; /**< changes with each reboot; not zero */
	bool is_memory;   /**< no write or sync waits for a device; reattach() renews it */

	/** Locks the directory until unlock() or the process's end; -EWOULDBLOCK: it is in use. */
	int (*lock)(struct cn_fs *fs, bool shared);
	void (*unlock)(struct cn_fs *fs);
	/** True if the path has ceased to name the open directory. */
	bool (*is_detached)(struct cn_fs *fs);
	/** Opens and locks what the path names now, and makes that directory if it is missing. */
	int (*reattach)(struct cn_fs *fs);
	/** Of the file system, for an ordinary user [bytes]; UINT64_MAX if it does not tell. */
	uint64_t (*free_space)(struct cn_fs *fs);
	/** Calls visit() for each name. visit() may create, rename and remove files. */
	int (*list)(
		struct cn_fs *fs, void (*visit)(void *context, const char *name), void *context);
	int (*rename)(struct cn_fs *fs, const char *from, const char *to);
	int (*remove)(struct cn_fs *fs, const char *name);
	/** Makes every earlier creation, renaming and removal survive a power failure. */
	int (*sync_names)(struct cn_fs *fs);

	/** Returns a file's descriptor, or -errno. flags: enum cn_fs_flags. */
	int (*open)(struct cn_fs *fs, const char *name, unsigned flags);
	void (*close)(struct cn_fs *fs, int file);
	int (*size)(struct cn_fs *fs, int file, uint64_t *ret);
	/** Of the file with this name; if name is NULL, of the open `file`. */
	int (*stamp)(struct cn_fs *fs, const char *name, int file, struct cn_fs_stamp *ret);
	/** True if the file has another hard link, as in a backup, or if that is unknown. */
	bool (*has_second_name)(struct cn_fs *fs, int file);
	/** Reads all len bytes; -ENODATA: the file ends before. */
	int (*read)(struct cn_fs *fs, int file, void *buf, size_t len, uint64_t offset);
	/** Writes all len bytes. */
	int (*write)(struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset);
	/** The same, and then these bytes survive a power failure; faster than write() and sync().
	 */
	int (*write_synced)(
		struct cn_fs *fs, int file, const void *data, size_t len, uint64_t offset);
	/** Reserves room for an empty file and makes it len zero bytes long. */
	int (*allocate)(struct cn_fs *fs, int file, uint64_t len);
	/** Cuts a file down to len bytes. */
	int (*shrink)(struct cn_fs *fs, int file, uint64_t len);
	/** Starts to write the file's cached changes out, so that a later sync() is short. */
	void (*write_back)(struct cn_fs *fs, int file);
	/** Makes the file's contents and length survive a power failure. */
	int (*sync)(struct cn_fs *fs, int file);

	/**
	 * A word of shared memory that outlives the process and the mount, but no reboot. It
	 * belongs to this directory and `key`, starts as 0, and is valid until the next of these
	 * two calls. Returns NULL if there is none.
	 */
	_Atomic uint64_t *(*map_word)(struct cn_fs *fs, uint64_t key, bool create);
	void (*remove_word)(struct cn_fs *fs, uint64_t key);
};

/**
 * Opens a real directory.
 *
 * @param create make it if it is missing; its parent must exist. It must be writable
 * @return 0 or -errno
 * @role any
 */
CN_MUST_CHECK int cn_fs_posix_open(const char *path, bool create, struct cn_fs **ret);

/**
 * Takes all rights of the group and of others from a directory and its replica's files, since those
 * hold every request. Call it once the store has accepted the directory, so that a mistyped path
 * changes nothing. Other files keep their mode, and so does a directory that is another user's, or
 * sticky like /tmp.
 *
 * @param fs from cn_fs_posix_open()
 * @role owner
 */
void cn_fs_posix_make_private(struct cn_fs *fs);

/** Closes what cn_fs_posix_open() gave, or NULL. @role owner */
void cn_fs_posix_close(struct cn_fs *fs);

#endif
