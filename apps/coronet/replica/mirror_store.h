/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directory of a mirror. It is a replica's, with the id 0 and a mark, so that it has no vote.
 * Its `committed` is the index that the log must reach to complete the snapshot.
 * Each function that returns false has written a message.
 */
#ifndef CN_MIRROR_STORE_H
#define CN_MIRROR_STORE_H

#include "ipc-shm/replication/disk_log/offline.h"
#include "ipc-shm/replication/service/frame.h"

/**
 * Opens or makes this group's mirror. The calls below keep ret->found current.
 *
 * @return false if it cannot
 * @role owner
 */
CN_MUST_CHECK bool cn_mirror_open(
	const char *path, const struct cn_service_welcome *group, struct cn_offline *ret);

/** @return whether the directory is a mirror of this group @role owner */
CN_MUST_CHECK bool cn_mirror_check_group(
	const struct cn_offline *dir, const struct cn_service_welcome *group);

/** Executes a request. @return false if it fails. @role owner */
CN_MUST_CHECK bool cn_mirror_execute(struct cn_offline *dir, struct cn_store_request *request);

/** Moves entries to the log, as far as they continue it. @return false if it fails. @role owner */
CN_MUST_CHECK bool cn_mirror_append(struct cn_offline *dir, struct cn_buffer *entries);

/** Commits a snapshot that needs the log up to `target`. @return false if it fails. @role owner */
CN_MUST_CHECK bool cn_mirror_install(
	struct cn_offline *dir, const struct cn_snapshot_info *snapshot, uint64_t target);

#endif
