/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Changing the log. Each block of a segment is unwritten, and then gets one batch: an append takes
 * fresh blocks, and a truncation or a torn batch a fresh segment. That is what lets loading tell a
 * torn write from damage.
 */
#include "ipc-shm/replication/disk_log/log.h"

#include "rings/base/assert.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/** A segment that is made on the spot is slow to sync, so it is this many times shorter. */
#define UNPREPARED_DIVISOR 16u

void cn_log_keep_segments(struct cn_store *store, size_t from, size_t n)
{
	if (n != 0) {
		memmove(store->segments, store->segments + from, n * sizeof *store->segments);
	}
	store->n_segments = n;
	store->segments_len = 0;
	for (size_t i = 0; i < n; i++) {
		store->segments_len += store->segments[i].len;
	}
	store->reader.batch.segment = 0;
}

/** How many segments still have entries if one begins at `first`. */
static size_t segments_before(const struct cn_store *store, uint64_t first)
{
	size_t n = store->n_segments;

	while (n > 0 && store->segments[n - 1].first >= first) {
		n--;
	}
	return n;
}

enum cn_io cn_log_add_segment(struct cn_store *store, const struct cn_segment *segment)
{
	const size_t n = segments_before(store, segment->first);

	cn_assert(n == 0 || store->segments[n - 1].number < segment->number);
	if (n == store->cap_segments) {
		const size_t cap = 2 * n + 16;
		struct cn_segment *grown = reallocarray(store->segments, cap, sizeof *grown);

		if (grown == NULL) {
			return cn_store_cannot(
				store, CN_IO_UNAVAILABLE, NULL, "add a segment", -ENOMEM);
		}
		store->segments = grown;
		store->cap_segments = cap;
	}
	if (n < store->n_segments) {
		cn_log_keep_segments(store, 0, n);
	}
	store->segments[store->n_segments++] = *segment;
	store->segments_len += segment->len;
	return CN_IO_OK;
}

/** Gives a spare the segment's name, and sets its old key. @return false if none is ready */
static bool take_spare(struct cn_store *store, struct cn_segment *segment, const char *name)
{
	segment->old_key = cn_reuse_take(store, name);
	return segment->old_key != 0 || cn_store_take_spare(store, name);
}

/** Opens a file of unwritten sectors for the segment, and sets its length. */
static int open_unwritten(
	struct cn_store *store, struct cn_segment *segment, size_t span, struct cn_open_file *ret)
{
	const unsigned flags = CN_FS_WRITE | cn_store_segment_flags(store);
	const uint64_t usual = store->options.segment_len;
	int rc;

	cn_format_name(CN_FILE_SEGMENT, segment->number, ret->name);
	if (CN_FS_BLOCK + span <= usual && take_spare(store, segment, ret->name)) {
		segment->len = usual;
		return cn_store_open_file(store, CN_FILE_SEGMENT, segment->number, flags, ret);
	}
	segment->len =
		CN_FS_BLOCK + CN_MAX(CN_MAX(span, CN_FS_BLOCK),
				      usual / UNPREPARED_DIVISOR / CN_FS_BLOCK * CN_FS_BLOCK);
	rc = cn_store_open_file(store, CN_FILE_SEGMENT, segment->number, flags | CN_FS_CREATE, ret);
	return rc < 0 ? rc : store->fs->allocate(store->fs, ret->file, segment->len);
}

/** Puts an empty segment on the disk. It does not count until the state file names it. */
static enum cn_io create_segment(struct cn_store *store, struct cn_segment *segment,
	const struct cn_log_point *previous, size_t span, struct cn_open_file *ret)
{
	struct cn_fs *fs = store->fs;
	struct cn_file_header header = cn_store_new_header(store, segment->number);
	const size_t n_before = segments_before(store, segment->first);
	int rc = open_unwritten(store, segment, span, ret);

	header.segment.founders = store->state.state.founders;
	header.segment.previous = *previous;
	header.segment.previous_segment = n_before == 0 ? 0 : store->segments[n_before - 1].number;
	header.segment.len = segment->len;
	header.segment.old_key = segment->old_key;
	cn_format_seal_header(&header, CN_FILE_SEGMENT);
	memset(store->output, 0, CN_FS_BLOCK);
	memcpy(store->output, &header, sizeof header);
	rc = rc < 0 ? rc : fs->write(fs, ret->file, store->output, CN_FS_BLOCK, 0);
	rc = rc < 0 ? rc : fs->sync(fs, ret->file);
	rc = rc < 0 ? rc : fs->sync_names(fs);
	if (rc < 0) {
		cn_store_close_file(store, ret);
		(void)fs->remove(fs, ret->name); /* or else the next loading does */
		return cn_store_create_failed(store, ret->name, rc);
	}
	return CN_IO_OK;
}

void cn_log_close_tail(struct cn_store *store)
{
	if (store->tail.file >= 0) {
		struct cn_segment *last = &store->segments[store->n_segments - 1];

		cn_assert(last->number == store->tail.number);
		last->stamp = cn_store_stamp(store, store->tail.file);
		cn_store_close_file(store, &store->tail);
	}
}

enum cn_io cn_log_start_segment(struct cn_store *store, struct cn_log_point previous, size_t span)
{
	struct cn_segment segment = {.number = store->next_number++, .first = previous.index + 1};
	const size_t n_expected = store->n_segments + 1;
	struct cn_open_file file = {.file = -1};
	enum cn_io io = create_segment(store, &segment, &previous, span, &file);

	if (io != CN_IO_OK) {
		return io;
	}
	cn_assert(previous.index >= store->snapshot.point.index &&
		  previous.index <= store->last.index);
	if (store->tail.file >= 0 && store->tail_is_new) {
		store->segments[store->n_segments - 1].clean_end = store->tail_end;
	}
	cn_log_close_tail(store);
	store->tail = file;
	store->tail_is_new = true;
	store->tail_end = CN_FS_BLOCK;
	io = cn_log_add_segment(store, &segment);
	if (io != CN_IO_OK) {
		return io;
	}
	store->last = previous;
	store->state.state.first_segment = store->segments[0].number;
	store->state.state.last_segment = segment.number;
	store->state.state.snapshot = store->snapshot_file.number;
	io = cn_store_write_state(store);
	if (io != CN_IO_OK) {
		return io;
	}
	if (store->damaged || store->n_segments != n_expected) {
		store->damaged = false;
		cn_store_discard_unused(store);
	}
	cn_store_want_spare(store);
	return CN_IO_OK;
}

/** Checks that an append's entries continue the log, and moves *last to their end. */
static bool follow(const struct cn_store_request *r, struct cn_log_point *last)
{
	if (r->is_chained && r->previous_chain != last->chain) {
		return false;
	}
	for (size_t offset = 0; offset < r->len;) {
		const struct cn_entry *entry =
			cn_entry_at((const uint8_t *)r->data + offset, r->len - offset);

		if (entry == NULL || !(r->is_chained ? cn_entry_is_next(entry, last)
						     : cn_entry_follows(entry, last))) {
			return false;
		}
		cn_dassert(cn_entry_follows(entry, last));
		*last = cn_entry_point(entry);
		offset += cn_entry_size(entry->len);
	}
	return true;
}

bool cn_log_has_kind(const void *entries, size_t len, enum cn_entry_kind kind)
{
	const struct cn_entry *entry;

	for (size_t at = 0; (entry = cn_entry_at((const uint8_t *)entries + at, len - at)) != NULL;
		at += cn_entry_size(entry->len)) {
		if (entry->kind == kind) {
			return true;
		}
	}
	return false;
}

bool cn_log_has_room(const struct cn_store *store, size_t len)
{
	return store->tail.file >= 0 &&
	       store->tail_end + CN_BATCH_SPAN(len) <= store->segments[store->n_segments - 1].len;
}

/** @return the sectors of an append to the end of the last segment; `chain` is its last entry's */
static const struct cn_sector *format(
	struct cn_store *store, const struct cn_store_request *r, uint64_t chain)
{
	const uint64_t segment_first = store->segments[store->n_segments - 1].first;
	const uint32_t first = (uint32_t)(store->last.index + 1 - segment_first);
	const uint64_t key = store->tail.key + store->tail_end;
	struct cn_sector *ready =
		r->formatted != NULL ? cn_ahead_take(r->formatted, r->len, first, chain) : NULL;

	atomic_store_explicit(&store->ahead.segment_first, segment_first, memory_order_relaxed);
	if (ready != NULL) {
		cn_format_add_key(ready, key);
		return ready;
	}
	cn_format_batch(r->data, r->len, first, key, store->output);
	return store->output;
}

enum cn_io cn_log_append(struct cn_store *store, const struct cn_store_request *request)
{
	const size_t len = request->len;
	const size_t span = CN_BATCH_SPAN(len);
	struct cn_log_point last = store->last;
	int rc;

	if (len == 0 || len > CN_STORE_BATCH_MAX || !follow(request, &last)) {
		return cn_store_say(store, CN_IO_REFUSED, NULL,
			"a batch of %zu bytes does not continue the log after entry %" PRIu64, len,
			last.index);
	}
	if (!cn_log_has_room(store, len)) {
		const enum cn_io io = cn_log_start_segment(store, store->last, span);

		if (io != CN_IO_OK) {
			return io;
		}
	}
	cn_assert(cn_log_has_room(store, len) && !store->damaged);
	if (store->reader.segment.number == store->tail.number &&
		store->reader.window_offset + store->reader.window_len > store->tail_end) {
		store->reader.window_len = 0; /* it has this batch's place as unwritten */
	}
	rc = (store->options.no_sync ? store->fs->write : store->fs->write_synced)(store->fs,
		store->tail.file, format(store, request, last.chain), span, store->tail_end);
	if (rc < 0) {
		cn_log_close_tail(store);
		return cn_store_write_failed(store, store->tail.name, store->tail_end, rc);
	}
	store->tail_end += span;
	store->last = last;
	cn_store_pace_spare(store, span);
	return CN_IO_OK;
}

enum cn_io cn_log_truncate(struct cn_store *store, uint64_t index)
{
	struct cn_log_point point;
	enum cn_io io;

	if (index >= store->last.index) {
		return CN_IO_OK;
	}
	if (index < store->snapshot.point.index) {
		return cn_store_say(store, CN_IO_REFUSED, NULL,
			"entry %" PRIu64 " cannot be removed, since it is in the snapshot",
			index + 1);
	}
	io = cn_log_point_at(store, index, &point);
	return io != CN_IO_OK ? io : cn_log_start_segment(store, point, 0);
}

enum cn_io cn_log_trim(struct cn_store *store, uint64_t index, uint64_t keep)
{
	const uint64_t needed = CN_MIN(index, store->snapshot.point.index) + 1;
	size_t n = 0;
	enum cn_io io;

	while (n + 1 < store->n_segments && store->segments[n + 1].first <= needed) {
		n++;
	}
	for (uint64_t kept = 0; n > 0 && kept < keep;) {
		kept += store->segments[--n].len;
	}
	if (n == 0) {
		return CN_IO_OK;
	}
	cn_assert(store->segments[n].first <= store->snapshot.point.index + 1);
	store->state.state.first_segment = store->segments[n].number;
	io = cn_store_write_state(store);
	if (io == CN_IO_OK) {
		cn_reuse_offer(store, n);
	}
	cn_log_keep_segments(store, n, store->n_segments - n);
	if (io == CN_IO_OK) {
		cn_store_discard_unused(store);
	}
	return io;
}

enum cn_io cn_log_sync(struct cn_store *store)
{
	struct cn_open_file file = {.file = -1};
	int rc = 0;

	for (size_t i = 0; i < store->n_segments && rc == 0; i++) {
		rc = cn_store_open_file(
			store, CN_FILE_SEGMENT, store->segments[i].number, CN_FS_WRITE, &file);
		if (rc < 0) {
			return cn_store_cannot(store, CN_IO_UNAVAILABLE, file.name, "open", rc);
		}
		rc = store->fs->sync(store->fs, file.file);
	}
	cn_store_close_file(store, &file);
	return rc == 0 ? CN_IO_OK
		       : cn_store_say(store, CN_IO_ERROR, file.name, "cannot sync: %s",
				 strerrordesc_np(-rc));
}
