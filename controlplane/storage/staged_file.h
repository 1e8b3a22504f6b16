/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A file that appears whole or not at all: it is written under a temporary name in its directory,
 * and renamed when it is complete. A daemon that reloads meanwhile never reads half a key.
 */
#ifndef CN_STAGED_FILE_H
#define CN_STAGED_FILE_H

#include "rings/base/bits.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/** All zeros is a file that was never opened. */
struct cn_staged_file {
	char path[PATH_MAX];      /**< the final name: absolute, and without symbolic links */
	char temporary[PATH_MAX]; /**< empty: there is no such file, and fd means nothing */
	int fd;
};

/**
 * Creates the temporary file.
 *
 * @param mode its permissions, whatever the umask; nobody else can open it before it has them
 * @return 0; -EINVAL: path names no regular file; -ENOLINK: it is a dangling link; -errno
 * @role any
 */
CN_MUST_CHECK int cn_staged_file_open(struct cn_staged_file *f, const char *path, mode_t mode);

/** Appends len bytes and waits until they are on the disk. @return 0; -errno @role any */
CN_MUST_CHECK int cn_staged_file_write(struct cn_staged_file *f, const void *data, size_t len);

/**
 * Gives the file its final name, and closes it.
 *
 * @param replace a file of that name may be replaced
 * @return 0; -EEXIST: there is one, and it may not; -errno
 * @role any
 */
CN_MUST_CHECK int cn_staged_file_commit(struct cn_staged_file *f, bool replace);

/** Removes the temporary file unless it was committed. @role any */
void cn_staged_file_close(struct cn_staged_file *f);

/** Describes an error of the functions above. @return a static text @role any */
const char *cn_staged_file_error(int rc);

#endif
