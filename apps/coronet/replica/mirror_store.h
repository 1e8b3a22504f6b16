/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The directory of a mirror. Its current copy is a replica's directory with the id 0 and a mark, so
 * that it has no vote; its `committed` is the index that the log must reach to complete the
 * snapshot. The next copy is built beside it under other names, and one rename replaces the one by
 * the other. Each function that returns false has written a message.
 */
#ifndef CN_MIRROR_STORE_H
#define CN_MIRROR_STORE_H

#include "apps/coronet/replica/mirror_view.h"
#include "ipc-shm/replication/disk_log/offline.h"
#include "ipc-shm/replication/service/frame.h"

struct cn_mirror_copy {
	struct cn_mirror_view view;
	struct cn_offline files; /**< the calls below keep `found` current; no store: no copy */
	uint64_t first_number;   /**< of its files, if this process has begun it */
};

struct cn_mirror_dir {
	struct cn_fs *fs;
	uint32_t segment_len; /**< as in cn_store_options; set before the opening */
	bool is_locked;
	bool has_diverged; /**< the group has refuted the current copy, in this or an earlier run */
	struct cn_mirror_copy *current, *next;
	struct cn_mirror_copy copies[2];
};

/** Opens or makes this group's mirror. @return false if it cannot @role owner */
CN_MUST_CHECK bool cn_mirror_open(
	const char *path, const struct cn_service_welcome *group, struct cn_mirror_dir *dir);

/** Deletes the next copy, and closes the directory if it is open. @role owner */
void cn_mirror_close(struct cn_mirror_dir *dir);

/** @return whether the directory is a mirror of this group @role owner */
CN_MUST_CHECK bool cn_mirror_check_group(
	const struct cn_mirror_dir *dir, const struct cn_service_welcome *group);

/** Stores `has_diverged`, as far as the disk allows. @role owner */
void cn_mirror_set_diverged(struct cn_mirror_dir *dir, bool has_diverged);

/** Executes a request. @return false if it fails. @role owner */
CN_MUST_CHECK bool cn_mirror_execute(struct cn_mirror_copy *copy, struct cn_store_request *request);

/** Moves entries that continue the log to it. @return false if it fails. @role owner */
CN_MUST_CHECK bool cn_mirror_append(struct cn_mirror_copy *copy, struct cn_buffer *entries);

/** Begins the next copy, in the place of an unfinished one. @return false if not. @role owner */
CN_MUST_CHECK bool cn_mirror_begin_next(
	struct cn_mirror_dir *dir, const struct cn_snapshot_info *snapshot);

/** Ends its snapshot, which needs the log up to `target`. @return false if not. @role owner */
CN_MUST_CHECK bool cn_mirror_end_snapshot(struct cn_mirror_dir *dir, uint64_t target);

/** Deletes the next copy, if there is one. @role owner */
void cn_mirror_drop_next(struct cn_mirror_dir *dir);

/** Replaces the current copy by the next. @return false: the disk has either. @role owner */
CN_MUST_CHECK bool cn_mirror_replace(struct cn_mirror_dir *dir);

/** Keeps the current copy in a subdirectory (mirror_keep.c). @return false if not @role owner */
CN_MUST_CHECK bool cn_mirror_keep(const struct cn_mirror_dir *dir);

#endif
