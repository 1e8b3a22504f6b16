/* SPDX-License-Identifier: BSD-3-Clause */
/* The store's snapshot, and the next one while it is written. */
#ifndef CN_STORE_SNAPSHOT_H
#define CN_STORE_SNAPSHOT_H

#include "ipc-shm/replication/disk_log/store_parts.h"

/**
 * Opens the snapshot that the state names, and checks all of it.
 *
 * @param ret_capacity as in its header [bytes]
 * @return how it ended
 * @role owner
 */
enum cn_io cn_snapshot_load(struct cn_store *store, uint64_t *ret_capacity);
/** CN_STORE_SNAPSHOT_BEGIN. @return how it ended @role owner */
enum cn_io cn_snapshot_begin(struct cn_store *store, const struct cn_store_request *request);
/** CN_STORE_SNAPSHOT_WRITE. @return how it ended @role owner */
enum cn_io cn_snapshot_write(struct cn_store *store, const void *data, size_t len);
/** CN_STORE_SNAPSHOT_COMMIT. @return how it ended @role owner */
enum cn_io cn_snapshot_commit(struct cn_store *store);
/** CN_STORE_SNAPSHOT_ABORT. @role owner */
void cn_snapshot_abort(struct cn_store *store);
/** CN_STORE_SNAPSHOT_READ. @return how it ended @role owner */
enum cn_io cn_snapshot_read(struct cn_store *store, struct cn_store_request *request);

#endif
