/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A log file as a target of libqb. libqb's own file target discards write errors; this one keeps
 * them for the control thread to report, and says in the file how many lines it has lost. Used only
 * by log.c.
 */
#ifndef CN_LOG_FILE_H
#define CN_LOG_FILE_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

/** One file. The log's writer thread uses it; the control thread only while that one is idle. */
struct cn_log_file {
	char path[PATH_MAX];
	int32_t target;   /**< libqb's */
	int fd;           /**< -1: the disk has not let it be opened; each line tries again */
	uint32_t lost;    /**< lines since the last one that was written */
	int rc;           /**< atomic: result of the last write */
	cn_ns busy_since; /**< atomic: when the write under way began; 0: there is none */
};

/**
 * Checks that a file can be opened, and creates it if it is missing.
 *
 * @return 0, also if its disk is full, read-only or failing; -errno
 * @role control
 */
CN_MUST_CHECK int cn_log_file_check(const char *path);

/**
 * Opens a file and registers it with libqb, which closes it in qb_log_fini().
 *
 * @return as cn_log_file_check()
 * @role control
 */
CN_MUST_CHECK int cn_log_file_open(struct cn_log_file *f, const char *path);

/** Opens the file again by its name. @return 0; -errno: the old file stays. @role owner */
CN_MUST_CHECK int cn_log_file_reopen(struct cn_log_file *f);

/** Tries a file again whose last write has failed. @return nothing. @role helper */
void cn_log_file_retry(struct cn_log_file *f);

/** @return 0; -errno of the last write; -ETIMEDOUT: a write hangs. @role control */
int cn_log_file_result(const struct cn_log_file *f, cn_ns now);

#endif
