/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The flight recorders as a file that libqb's qb-blackbox prints: on request, and when the daemon
 * crashes. Writing one allocates and locks nothing, because the process may be dying.
 */
#ifndef CN_BLACKBOX_H
#define CN_BLACKBOX_H

#include "dataplane/core/recorder.h"
#include "rings/base/bits.h"

#include <stdint.h>

/** Recorders that one file may hold. */
#define CN_BLACKBOX_SOURCES 2u

struct cn_blackbox;

/** One recorder. */
struct cn_blackbox_source {
	const char *name; /**< of its thread, as the file shows it; outlives the blackbox */
	const struct cn_recorder *recorder; /**< outlives the blackbox */
	uint32_t cap;                       /**< newest records that are looked at */
};

/**
 * Prepares a file "blackbox-<node>", without creating it.
 *
 * @param dir     directory, which exists
 * @param corosync_dir static; each dump makes the link "fdata" there too. NULL: none
 * @param node    own node id
 * @param sources [n]
 * @param n       at most CN_BLACKBOX_SOURCES
 * @param ret     the blackbox
 * @return 0; -ENOMEM, -ENAMETOOLONG
 * @role control, at start
 */
CN_MUST_CHECK int cn_blackbox_open(const char *dir, const char *corosync_dir, uint32_t node,
	const struct cn_blackbox_source *sources, uint32_t n, struct cn_blackbox **ret);

/** Frees it, and forgets what cn_blackbox_on_crash() was told. NULL is fine. @role control */
void cn_blackbox_close(struct cn_blackbox *b);

/** Writes the file when a crash ends the process. @role control, at start */
void cn_blackbox_on_crash(struct cn_blackbox *b);

/**
 * Writes all records, oldest first, in place of the file's old content, and makes the symbolic link
 * "fdata" beside it point to it.
 *
 * @return 0; -errno: the old content stays. @role any, one at a time
 */
CN_MUST_CHECK int cn_blackbox_write(struct cn_blackbox *b);

/**
 * As cn_blackbox_write(), but on a thread for which it waits at most a second.
 *
 * @return 0; -errno; -ETIMEDOUT: this dump, or the previous one, is still being written
 * @role control
 */
CN_MUST_CHECK int cn_blackbox_dump(struct cn_blackbox *b);

/** @return the result of a dump that had timed out, once; otherwise -EAGAIN. @role control */
CN_MUST_CHECK int cn_blackbox_late_result(struct cn_blackbox *b);

/** @return path of the file. @role any */
const char *cn_blackbox_path(const struct cn_blackbox *b);

#endif
