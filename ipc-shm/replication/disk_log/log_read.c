/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reading the log. There is no index in memory: every sector names its batch's first entry, so a
 * binary search finds an entry's batch, and the batch that was read last serves the next read.
 */
#include "ipc-shm/replication/disk_log/log.h"

#include "rings/base/assert.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#define READ_AHEAD    (256u << 10) /**< [bytes] */
#define READ_SPAN_MAX (1u << 20)   /**< of segments for one request, since appends wait [bytes] */

static enum cn_io read_failed(struct cn_store *store, uint64_t offset, int rc)
{
	const enum cn_io io = cn_store_read_failed(store, store->reader.segment.name, offset, rc);

	cn_assert(io != CN_IO_OK);
	return io;
}

enum cn_io cn_log_select(struct cn_store *store, uint64_t number)
{
	struct cn_log_reader *reader = &store->reader;
	int rc;

	if (reader->segment.number == number) {
		return CN_IO_OK;
	}
	reader->window_len = 0;
	rc = cn_store_open_file(
		store, CN_FILE_SEGMENT, number, cn_store_segment_flags(store), &reader->segment);
	rc = rc < 0 ? rc : store->fs->size(store->fs, reader->segment.file, &reader->file_len);
	if (rc < 0) {
		cn_store_close_file(store, &reader->segment);
		return read_failed(store, 0, rc);
	}
	return CN_IO_OK;
}

/** Keeps what the window has from `offset` on, which is less than len bytes, and reads the rest. */
static int move_window(struct cn_store *store, uint64_t offset, size_t len)
{
	struct cn_log_reader *reader = &store->reader;
	const uint64_t end = reader->window_offset + reader->window_len;
	const size_t kept =
		offset >= reader->window_offset && offset < end ? (size_t)(end - offset) : 0;
	int rc;

	memmove(reader->window, reader->window + reader->window_len - kept, kept);
	rc = store->fs->read(
		store->fs, reader->segment.file, reader->window + kept, len - kept, offset + kept);
	reader->window_offset = offset;
	reader->window_len = rc < 0 ? 0 : len;
	return rc;
}

enum cn_io cn_log_fetch(struct cn_store *store, uint64_t offset, size_t len, size_t ahead,
	const struct cn_sector **ret)
{
	struct cn_log_reader *reader = &store->reader;
	const uint64_t whole_blocks = reader->file_len / CN_FS_BLOCK * CN_FS_BLOCK;

	if (offset + len > whole_blocks) {
		return read_failed(store, reader->file_len, -ENODATA);
	}
	if (offset < reader->window_offset ||
		offset + len > reader->window_offset + reader->window_len) {
		const size_t wanted = (size_t)CN_MIN(CN_MAX(len, ahead), whole_blocks - offset);
		const int rc = move_window(store, offset, wanted);

		if (rc < 0) {
			return read_failed(store, offset, rc);
		}
	}
	*ret = (const void *)(reader->window + (offset - reader->window_offset));
	return CN_IO_OK;
}

static enum cn_io bad_at(struct cn_store *store, enum cn_io io, uint64_t offset, const char *what)
{
	return cn_store_say(
		store, io, store->reader.segment.name, "offset %" PRIu64 ": %s", offset, what);
}

static enum cn_io check_sector(struct cn_store *store, const struct cn_segment *segment,
	const struct cn_sector *sector, uint64_t batch_offset, size_t position)
{
	const uint64_t offset = batch_offset + position * CN_SECTOR;

	switch (cn_format_check_sector(
		sector, offset, store->reader.segment.key, segment->old_key)) {
	case CN_SECTOR_UNWRITTEN:
		return cn_store_say(store, CN_IO_GONE, store->reader.segment.name,
			"offset %" PRIu64 ": %s in the place of entries", offset,
			cn_log_unwritten(segment));
	case CN_SECTOR_BAD:
		return bad_at(store, CN_IO_DAMAGE, offset, "bad checksum");
	case CN_SECTOR_VALID:
		break;
	}
	return sector->position == position
		       ? CN_IO_OK
		       : bad_at(store, CN_IO_DAMAGE, offset, "a sector of another batch");
}

/** Finds the end of the entries in `room` bytes. False if they are not consecutive from first. */
static bool measure_entries(struct cn_log_batch *batch, size_t room)
{
	batch->len = 0;
	batch->last = batch->first - 1;
	for (;;) {
		const struct cn_entry *entry =
			cn_entry_at(batch->entries + batch->len, room - batch->len);

		if (entry == NULL) {
			return batch->len != 0 &&
			       CN_BATCH_SPAN(batch->len) == batch->end - batch->offset;
		}
		if (entry->index != ++batch->last) {
			return false;
		}
		batch->len += cn_entry_size(entry->len);
	}
}

enum cn_io cn_log_read_batch(
	struct cn_store *store, const struct cn_segment *segment, uint64_t offset, size_t ahead)
{
	struct cn_log_batch *batch = &store->reader.batch;
	const struct cn_sector *sectors = NULL;
	size_t n_sectors;
	enum cn_io io;

	batch->segment = 0;
	if (offset >= segment->len) {
		return bad_at(store, CN_IO_GONE, offset, "the segment ends before its last entry");
	}
	io = cn_log_fetch(store, offset, CN_FS_BLOCK, ahead, &sectors);
	io = io != CN_IO_OK ? io : check_sector(store, segment, sectors, offset, 0);
	if (io != CN_IO_OK) {
		return io;
	}
	n_sectors = sectors->n_sectors;
	batch->offset = offset;
	batch->end = offset + n_sectors * CN_SECTOR;
	batch->first = segment->first + sectors->first;
	io = cn_log_fetch(store, offset, n_sectors * CN_SECTOR, ahead, &sectors);
	for (size_t i = 0; i < n_sectors && io == CN_IO_OK; i++) {
		io = check_sector(store, segment, &sectors[i], offset, i);
		memcpy(batch->entries + i * CN_SECTOR_PAYLOAD, sectors[i].payload,
			CN_SECTOR_PAYLOAD);
	}
	if (io != CN_IO_OK) {
		return io;
	}
	if (batch->end > segment->len || !measure_entries(batch, n_sectors * CN_SECTOR_PAYLOAD)) {
		return bad_at(store, CN_IO_DAMAGE, offset, "a malformed batch");
	}
	batch->segment = segment->number;
	return CN_IO_OK;
}

/** The offset of the last batch that begins at or before index. */
static enum cn_io search_batch(
	struct cn_store *store, const struct cn_segment *segment, uint64_t index, uint64_t *ret)
{
	uint64_t low = 1;
	uint64_t high = CN_MIN(segment->len, store->reader.file_len) / CN_FS_BLOCK;

	*ret = CN_FS_BLOCK;
	while (index != segment->first && low < high) {
		const uint64_t middle = low + (high - low) / 2;
		const uint64_t offset = middle * CN_FS_BLOCK;
		const struct cn_sector *sector = NULL;
		const enum cn_io io = cn_log_fetch(store, offset, CN_FS_BLOCK, 0, &sector);

		if (io != CN_IO_OK) {
			return io;
		}
		if (cn_format_check_sector(sector, offset, store->reader.segment.key, 0) ==
				CN_SECTOR_VALID &&
			segment->first + sector->first <= index &&
			(uint64_t)sector->position * CN_SECTOR < offset &&
			sector->position % (CN_FS_BLOCK / CN_SECTOR) == 0) {
			*ret = offset - (uint64_t)sector->position * CN_SECTOR;
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return CN_IO_OK;
}

static size_t segment_of(const struct cn_store *store, uint64_t index)
{
	size_t low = 0;
	size_t high = store->n_segments;

	while (high - low > 1) {
		const size_t middle = low + (high - low) / 2;

		*(store->segments[middle].first <= index ? &low : &high) = middle;
	}
	return low;
}

/** Makes reader.batch the one that has this entry of the log. */
static enum cn_io seek(struct cn_store *store, const struct cn_segment *segment, uint64_t index)
{
	const struct cn_log_batch *batch = &store->reader.batch;
	const bool is_near = batch->segment == segment->number && batch->first <= index;
	uint64_t offset = batch->end;
	enum cn_io io;

	if (is_near && index <= batch->last) {
		return CN_IO_OK;
	}
	io = cn_log_select(store, segment->number);
	if (io == CN_IO_OK && !(is_near && index == batch->last + 1)) {
		io = search_batch(store, segment, index, &offset);
	}
	/* More than one step is needed only if damage has misled the search. */
	while (io == CN_IO_OK) {
		io = cn_log_read_batch(store, segment, offset, READ_AHEAD);
		if (io == CN_IO_OK && index < batch->first) {
			return bad_at(store, CN_IO_DAMAGE, offset, "entries are missing before it");
		}
		if (io == CN_IO_OK && index <= batch->last) {
			return CN_IO_OK;
		}
		offset = batch->end;
	}
	return io == CN_IO_GONE ? CN_IO_DAMAGE : io;
}

/** The offset of an entry among those of reader.batch. */
static size_t offset_in_batch(const struct cn_log_batch *batch, uint64_t index)
{
	size_t offset = 0;

	for (uint64_t i = batch->first; i < index; i++) {
		const struct cn_entry *entry = (const void *)(batch->entries + offset);

		offset += cn_entry_size(entry->len);
	}
	return offset;
}

uint64_t cn_log_first(const struct cn_store *store)
{
	return store->n_segments == 0 ? store->last.index + 1
				      : CN_MAX(store->segments[0].first, store->unreadable_before);
}

enum cn_io cn_log_point_at(struct cn_store *store, uint64_t index, struct cn_log_point *ret)
{
	const struct cn_log_batch *batch = &store->reader.batch;
	enum cn_io io;

	if (index == store->last.index || index == store->snapshot.point.index) {
		*ret = index == store->last.index ? store->last : store->snapshot.point;
		return CN_IO_OK;
	}
	io = seek(store, &store->segments[segment_of(store, index)], index);
	if (io == CN_IO_OK) {
		*ret = cn_entry_point(
			(const void *)(batch->entries + offset_in_batch(batch, index)));
	}
	return io;
}

/** Adds entries of reader.batch from `index` up to `last`. False if the buffer is full. */
static bool copy_entries(const struct cn_log_batch *batch, uint64_t index, uint64_t last,
	struct cn_store_request *request)
{
	const uint8_t *next = batch->entries + offset_in_batch(batch, index);

	for (; index <= last && index <= batch->last; index++) {
		const struct cn_entry *entry = (const void *)next;
		const size_t size = cn_entry_size(entry->len);

		if (size > request->cap - request->len) {
			return false;
		}
		memcpy((uint8_t *)request->buf + request->len, entry, size);
		request->len += size;
		request->last = cn_entry_point(entry);
		next += size;
	}
	return true;
}

enum cn_io cn_log_read(struct cn_store *store, struct cn_store_request *request)
{
	const struct cn_log_batch *batch = &store->reader.batch;
	uint64_t index = request->index;

	request->len = 0;
	if (index < cn_log_first(store)) {
		return cn_store_say(store, CN_IO_GONE, NULL,
			"entry %" PRIu64 " is no longer in the log", index);
	}
	for (uint64_t span = 0; index <= store->last.index && span < READ_SPAN_MAX;) {
		const size_t idx = segment_of(store, index);
		const uint64_t last = idx + 1 < store->n_segments
					      ? store->segments[idx + 1].first - 1
					      : store->last.index;
		const enum cn_io io = seek(store, &store->segments[idx], index);

		if (io != CN_IO_OK && request->len != 0) {
			store->text[0] = '\0'; /* the next request begins here, and reports it */
			break;
		}
		if (io == CN_IO_DAMAGE && last <= store->snapshot.point.index) {
			store->unreadable_before = last + 1; /* the snapshot stands in for them */
			return CN_IO_GONE;
		}
		if (io != CN_IO_OK || !copy_entries(batch, index, last, request)) {
			return io;
		}
		index = request->last.index + 1;
		span += batch->end - batch->offset;
	}
	return CN_IO_OK;
}
