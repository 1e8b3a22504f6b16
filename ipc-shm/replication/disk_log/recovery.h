/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a start does with what it has found in a directory. load.c classifies, and one table
 * decides; docs/reference/replica-directory.md has the same rows.
 */
#ifndef CN_STORE_RECOVERY_H
#define CN_STORE_RECOVERY_H

#include "ipc-shm/replication/disk_log/request.h"

/** The state of the files, from better to worse. The worst that applies counts. */
enum cn_found_files {
	CN_FILES_WHOLE,  /**< only zeros follow the last batch */
	CN_FILES_TORN,   /**< a part of one more batch follows, above the watermark */
	CN_FILES_HOLE,   /**< zeros below the watermark, a later entry or the snapshot */
	CN_FILES_BROKEN, /**< a bad checksum or chain; a missing, short or outdated file */
	CN_N_FOUND_FILES
};

/** What the page cache may have held back. */
enum cn_found_cache {
	CN_CACHE_SYNCED,   /**< nothing that was acknowledged */
	CN_CACHE_UNSYNCED, /**< appends of a run with no_sync, since the last reboot */
	CN_CACHE_REBOOTED, /**< the same, before a reboot */
	CN_N_FOUND_CACHE
};

enum cn_recovery_action {
	CN_RECOVERY_CONTINUE,    /**< append behind the last batch */
	CN_RECOVERY_NEW_SEGMENT, /**< no block is written twice, so append to a new segment */
	CN_RECOVERY_AWAIT_REPAIR /**< the same, and delete no file until then */
};

struct cn_recovery_rule {
	unsigned files; /**< a bit for each enum cn_found_files that the rule covers */
	unsigned cache; /**< likewise for enum cn_found_cache */
	enum cn_recovery_action action;
	enum cn_store_mark mark;
	const char *cause; /**< to report; NULL: the first damage that was found, if any */
};

/** @return the rule for these findings; it asserts that exactly one covers them @role any */
const struct cn_recovery_rule *cn_recovery_decide(
	enum cn_found_files files, enum cn_found_cache cache);

#endif
