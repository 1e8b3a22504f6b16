/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes to files of the state directory that are on disk when the call returns. A call that fails
 * leaves the previous content readable and no temporary file behind. No descriptor stays open, so
 * the file system can be remounted read-only. The calls block for as long as the disk does.
 */
#ifndef CN_DURABLE_FILE_H
#define CN_DURABLE_FILE_H

#include "rings/base/bits.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

/** Produces a file's content. @return 0; -errno */
typedef int (*cn_durable_file_fill_fn)(int fd, void *arg);

/** Creates a directory and its missing parents; not flushed. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_durable_file_directory(const char *path);

/** Writes len bytes, continuing after short writes. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_durable_file_write_all(int fd, const void *data, size_t len);

/**
 * Gives a synced temporary file its final name, and syncs the directory. The temporary name is gone
 * afterwards, whatever the result.
 *
 * @param replace a file of that name may be replaced
 * @return 0; -EEXIST: there is one, and it may not; -errno
 * @role any
 */
CN_MUST_CHECK int cn_durable_file_rename(const char *temp, const char *path, bool replace);

/**
 * Replaces a file, or creates it with mode 0600, by way of "PATH.new". Allocates nothing.
 *
 * @param fill called once with the new file and arg
 * @return 0; -errno: the file has its old content, or the new one without the guarantee
 * @role any
 */
CN_MUST_CHECK int cn_durable_file_replace_with(
	const char *path, cn_durable_file_fill_fn fill, void *arg);

/** As cn_durable_file_replace_with(), with len bytes of data. @return as there. @role any */
CN_MUST_CHECK int cn_durable_file_replace(const char *path, const void *data, size_t len);

/**
 * Overwrites the first bytes of an existing file. Needs no free block or inode, except on file
 * systems that copy on write.
 *
 * @param len at most 512: a disk writes one sector whole or not at all
 * @return 0; -errno
 * @role any
 */
CN_MUST_CHECK int cn_durable_file_overwrite(const char *path, const void *data, size_t len);

/** Appends to an existing file; cuts it back on failure. @return 0; -errno. @role any */
CN_MUST_CHECK int cn_durable_file_append(const char *path, const void *data, size_t len);

/** @return whether -errno means that blocks, inodes or quota have run out. @role any */
bool cn_durable_file_is_full(int rc);

/** @return whether -errno means a full, read-only or failing disk, not a bad path. @role any */
bool cn_durable_file_is_disk_fault(int rc);

/**
 * Waits for a thread that makes such calls, so that a disk that hangs does not hold up the caller.
 *
 * @param seconds so long at most
 * @return true: joined; false: it still runs, and what it uses must not be freed
 * @role control
 */
CN_MUST_CHECK bool cn_durable_file_join(pthread_t thread, unsigned seconds);

#endif
