/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reports a file that cannot be written: one log line when that begins, one when it ends, and in
 * between the keys runtime.write_errors.NAME.path, .errno and .effect, from which the status is
 * made. Used by the host and by engines, each for its own files.
 */
#ifndef CN_FILE_HEALTH_H
#define CN_FILE_HEALTH_H

#include "controlplane/engines/map.h"
#include "rings/base/ratelimit.h"
#include "rings/base/time.h"

#include <limits.h>
#include <stdint.h>

/** Prefix of the keys. */
#define CN_FILE_HEALTH_PREFIX "runtime.write_errors."
/** A write that takes this long counts as failed, with ETIMEDOUT. */
#define CN_FILE_HEALTH_HANG CN_SEC(10)
/** At most CN_FILE_HEALTH_LINES failures of one file are logged in CN_FILE_HEALTH_INTERVAL. */
#define CN_FILE_HEALTH_LINES    6U
#define CN_FILE_HEALTH_INTERVAL CN_SEC(600)

/** One file. Its owner sets the members down to `path` and zeroes the rest. */
struct cn_file_health {
	struct cn_map *keys;
	void (*log)(void *env, int priority, const char *text);
	void *env;
	const char *name;   /**< NAME in the keys */
	const char *effect; /**< one sentence: what it means that the file cannot be written */
	char path[PATH_MAX];

	int error;                 /**< errno of the last write; 0: it succeeded */
	int logged;                /**< the error that the log has last reported, or 0 */
	struct cn_ratelimit limit; /**< of the lines about failures */
};

/** A file that cannot be written at present. */
struct cn_file_fault {
	char path[256];
	int32_t error; /**< errno */
	char effect[160];
};

/**
 * Takes the result of a write. Cheap if it equals the previous one.
 *
 * @param rc 0; -errno; -ETIMEDOUT: the write hangs
 * @return nothing
 * @role control
 */
void cn_file_health_report(struct cn_file_health *h, int rc, cn_ns now);

/** Withdraws a fault without a log line: the file is no longer used. @role control */
void cn_file_health_forget(struct cn_file_health *h);

/**
 * Lists the files that cannot be written. Longer texts are truncated.
 *
 * @param ret [cap]
 * @return how many were put there
 * @role control
 */
uint32_t cn_file_health_faults(struct cn_map *keys, struct cn_file_fault *ret, uint32_t cap);

/** @return an errno in words, without a full stop. @role any */
const char *cn_file_health_cause(int error);

/** @return one sentence: what an administrator can do about an errno. @role any */
const char *cn_file_health_remedy(int error);

#endif
