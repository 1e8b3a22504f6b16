/* SPDX-License-Identifier: BSD-3-Clause */
/* The store's log, which is a sequence of segments. */
#ifndef CN_STORE_LOG_H
#define CN_STORE_LOG_H

#include "ipc-shm/replication/disk_log/store_parts.h"

/* log_read.c */

/** Makes a segment the reader's. @return how it ended @role owner */
enum cn_io cn_log_select(struct cn_store *store, uint64_t number);
/**
 * Points *ret at len bytes of that segment, and may read `ahead` bytes for later calls.
 *
 * @return how it ended
 * @role owner
 */
enum cn_io cn_log_fetch(struct cn_store *store, uint64_t offset, size_t len, size_t ahead,
	const struct cn_sector **ret);
/**
 * Fills reader.batch from that segment.
 *
 * @return CN_IO_GONE if it is torn or unwritten
 * @role owner
 */
enum cn_io cn_log_read_batch(
	struct cn_store *store, const struct cn_segment *segment, uint64_t offset, size_t ahead);
/** @return what unwritten sectors of this segment hold, for a message @role any */
static inline const char *cn_log_unwritten(const struct cn_segment *segment)
{
	return segment->old_key != 0 ? "old contents" : "zeros";
}
/** @return the lowest index that can be read @role owner */
uint64_t cn_log_first(const struct cn_store *store);
/** The point of an entry in the log, or of the snapshot. @return how it ended @role owner */
enum cn_io cn_log_point_at(struct cn_store *store, uint64_t index, struct cn_log_point *ret);
/** CN_STORE_READ. @return how it ended @role owner */
enum cn_io cn_log_read(struct cn_store *store, struct cn_store_request *request);

/* log_write.c */

/** Adds a segment to the table, and drops those that it voids. @return how it ended @role owner */
enum cn_io cn_log_add_segment(struct cn_store *store, const struct cn_segment *segment);
/** Keeps only n segments of the table, from the one at `from` on. @role owner */
void cn_log_keep_segments(struct cn_store *store, size_t from, size_t n);
/**
 * Goes on after `previous` in a new segment with room for `span` bytes.
 *
 * @return how it ended
 * @role owner
 */
enum cn_io cn_log_start_segment(struct cn_store *store, struct cn_log_point previous, size_t span);
/** Ends the appends to the last segment; the next one starts another. @role owner */
void cn_log_close_tail(struct cn_store *store);
/** @return true if one of entries[len] is of this kind @role any */
bool cn_log_has_kind(const void *entries, size_t len, enum cn_entry_kind kind);
/** @return true if the last segment has room for len bytes of entries @role owner */
bool cn_log_has_room(const struct cn_store *store, size_t len);
/** CN_STORE_APPEND. @return how it ended @role owner */
enum cn_io cn_log_append(struct cn_store *store, const struct cn_store_request *request);
/** CN_STORE_TRUNCATE. @return how it ended @role owner */
enum cn_io cn_log_truncate(struct cn_store *store, uint64_t index);
/** CN_STORE_TRIM. @return how it ended @role owner */
enum cn_io cn_log_trim(struct cn_store *store, uint64_t index, uint64_t keep);
/** Syncs every segment. @return how it ended @role owner */
enum cn_io cn_log_sync(struct cn_store *store);

#endif
