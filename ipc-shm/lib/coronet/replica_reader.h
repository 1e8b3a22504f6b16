/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a stopped replica's log, and tracks its sessions to tell which entries were void. */
#ifndef CN_REPLICA_READER_H
#define CN_REPLICA_READER_H

#include "ipc-shm/replication/disk_log/offline.h"
#include "ipc-shm/replication/sessions/sessions.h"

enum cn_entry_fate { CN_FATE_APPLIED, CN_FATE_VOID, CN_FATE_UNKNOWN };

struct cn_replica_reader {
	struct cn_offline *dir;
	struct cn_sessions sessions;
	uint64_t next; /**< the first entry that `sessions` lack; UINT64_MAX: they are not known */
	bool lacks_versions; /**< neither the snapshot nor the log tells them; `sessions` say 0 */
	struct cn_store_request chunk; /**< reads the snapshot; see cn_replica_reader_open() */
};

/**
 * Loads the sessions, before any entry of the directory is read. With `at_snapshot`, or unless the
 * log begins at index 1, ret->chunk then reads the program's part of the snapshot.
 *
 * @param ret also after a failure; free it with cn_sessions_reset()
 * @return false, with the directory's text
 * @role owner
 */
CN_MUST_CHECK bool cn_replica_reader_open(
	struct cn_offline *dir, bool at_snapshot, struct cn_replica_reader *ret);

/** @param index higher with each call. @return as cn_offline_entry(). @role owner */
const struct cn_entry *cn_replica_reader_entry(
	struct cn_replica_reader *r, uint64_t index, enum cn_entry_fate *ret_fate);

#endif
