/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The watermark says how far the state file and the log had got. Checksums cannot show that a file
 * has gone back: zeros look like unwritten space, and an old copy is valid. The watermark is raised
 * after each request and kept apart from both, so a directory below it has lost something.
 *
 * A watermark that lags or is missing only proves less. So no append waits for its sync.
 *
 * @source Alagappan et al., Protocol-Aware Recovery (FAST 2018): persist records tell a crash from
 *   corruption. Rule MARK of the Promela model needs every loss to be noticed.
 */
#ifndef CN_STORE_WATERMARK_H
#define CN_STORE_WATERMARK_H

#include "ipc-shm/replication/disk_log/store_parts.h"

/** Reads the watermark of the directory that store->state names. @return 0 or -errno @role owner */
CN_MUST_CHECK int cn_watermark_read(struct cn_store *store);
/** @return the index that the last segment in the table has had at least, or 0 @role owner */
uint64_t cn_watermark_index(const struct cn_store *store);
/** Raises the watermark, in memory only, to what is stored now. @role owner */
void cn_watermark_raise(struct cn_store *store);
/** Brings the file up to date, unless there is a shortage. @return how it ended @role owner */
enum cn_io cn_watermark_write(struct cn_store *store, bool sync);
/** Closes the file; the next write opens or makes it again. @role owner */
void cn_watermark_close(struct cn_store *store);
/**
 * Records in store->state whether the log may have unsynced appends from now on. Those can vanish
 * with the watermark file when a file system fails, so the log's end is then in shared memory too.
 *
 * @role owner
 */
void cn_watermark_set_unsynced(struct cn_store *store, bool unsynced);

/** True if the state says that the log may have unsynced appends. */
static inline bool cn_watermark_is_unsynced(const struct cn_store *store)
{
	return (store->state.state.boot[0] | store->state.state.boot[1]) != 0;
}

#endif
