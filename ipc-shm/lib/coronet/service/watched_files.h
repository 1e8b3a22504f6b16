/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Files of settings that are read together, and again when one of them changes. Paths are made
 * absolute, since the program may change its directory. Symbolic links stay unresolved, since
 * replacing one is a way to replace the files, as Kubernetes does.
 */
#ifndef CN_WATCHED_FILES_H
#define CN_WATCHED_FILES_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <sys/types.h>

#define CN_WATCHED_FILES_MAX 3u
#define CN_WATCHED_FILE_LEN  ((size_t)4 << 20) /**< the longest [bytes] */

/** All zero: none. A *stamp* is a hash of the files' inodes, sizes and times. */
struct cn_watched_files {
	char *paths[CN_WATCHED_FILES_MAX]; /**< those in use come first */
	bool can_change;                   /**< none is a pipe, which can be read only once */
	bool in_use;                       /**< a reading is not the first */
	uint64_t seen, read;               /**< stamps: at the last check, and the last reading */
	cn_ns retry_at;
	/** For the owner: why its last reading has left the settings as they were; or empty. */
	char fault[320];
};

struct cn_file_text {
	char *text; /**< [len] and a NUL */
	size_t len;
	mode_t mode;
};

/** @param ret NULL for NULL; else for free(). @return false: no memory. @role any */
CN_MUST_CHECK bool cn_path_make_absolute(const char *path, char **ret);

/**
 * The owner reads the files next.
 *
 * @param paths [n]
 * @param ret   also after a failure, for cn_watched_files_close()
 * @return false: no memory
 * @role any
 */
CN_MUST_CHECK bool cn_watched_files_open(
	const char *const *paths, unsigned n, struct cn_watched_files *ret);

/** @return whether a reading is due at once: a file has changed, or has a `fault`. @role owner */
bool cn_watched_files_changed(struct cn_watched_files *w);

/**
 * For an owner that checks at intervals. A file that is being written can be valid and incomplete,
 * so a change counts only once two checks have seen the same stamp. Files with a `fault` are tried
 * again.
 *
 * @return whether a reading is due
 * @role owner
 */
bool cn_watched_files_due(struct cn_watched_files *w, cn_ns now);

/**
 * Reads a whole file. A later reading fails if any of the files has changed since it became due.
 *
 * @param what names the file in `fault`
 * @param ret  also after a failure, for cn_file_text_free()
 * @return false, with `fault`
 * @role owner
 */
CN_MUST_CHECK bool cn_watched_files_read(
	struct cn_watched_files *w, unsigned i, const char *what, struct cn_file_text *ret);

/** Sets `fault` to "The WHAT PATH PREDICATE." @return false @role owner */
bool cn_watched_files_blame(
	struct cn_watched_files *w, unsigned i, const char *what, const char *predicate);

/** Wipes and frees the text. @role owner */
void cn_file_text_free(struct cn_file_text *file);

/** @role owner */
void cn_watched_files_close(struct cn_watched_files *w);

#endif
