/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The periodic check that the next start would find the files that the store is using. Writes to a
 * deleted or replaced file succeed, so no other request notices. The check judges nothing: any
 * difference has the directory loaded again.
 */
#include "ipc-shm/replication/disk_log/store_parts.h"
#include "ipc-shm/replication/disk_log/watermark.h"

/** Appends wait for a check, so the segments of a longer log take turns. */
#define SEGMENTS_PER_CHECK 64u

static enum cn_io changed(struct cn_store *store, const char *name)
{
	return cn_store_say(
		store, CN_IO_UNAVAILABLE, name, "deleted, replaced or changed while in use");
}

/** True if the last segment has a valid block before `end`, or only its header. */
static bool tail_reaches(struct cn_store *store, uint64_t end)
{
	const uint64_t offset = end - CN_FS_BLOCK;

	return offset == 0 || (store->fs->read(store->fs, store->tail.file, store->output,
				       CN_FS_BLOCK, offset) == 0 &&
				      cn_format_check_sector(store->output, offset, store->tail.key,
					      0) == CN_SECTOR_VALID);
}

/**
 * Appends change the last segment's stamp, and so hide an older copy that was written over the
 * file. Such a copy lacks the block at which the log ended at the previous check.
 */
static enum cn_io check_tail(struct cn_store *store, bool has_paused)
{
	struct cn_segment *segment = &store->segments[store->n_segments - 1];
	const uint64_t end =
		store->checked.tail == store->tail.number ? store->checked.tail_end : CN_FS_BLOCK;

	if (!has_paused) {
		segment->stamp = cn_store_stamp(store, store->tail.file);
		if (segment->stamp.len < segment->len || !tail_reaches(store, end) ||
			!tail_reaches(store, store->tail_end)) {
			return changed(store, store->tail.name);
		}
	}
	return cn_store_has_stamp(store, store->tail.name, segment->stamp)
		       ? CN_IO_OK
		       : changed(store, store->tail.name);
}

static enum cn_io check_files(struct cn_store *store, bool has_paused)
{
	const size_t n_closed = store->n_segments - (store->tail.file >= 0);

	if (!cn_store_has_stamp(store, CN_STATE_FILE, store->state_stamp)) {
		return changed(store, CN_STATE_FILE);
	}
	if (store->snapshot_file.file >= 0 &&
		!cn_store_has_stamp(store, store->snapshot_file.name, store->snapshot_stamp)) {
		return changed(store, store->snapshot_file.name);
	}
	for (size_t i = 0; i < CN_MIN(n_closed, SEGMENTS_PER_CHECK); i++) {
		const struct cn_segment *segment =
			&store->segments[store->checked.turn++ % n_closed];
		char name[CN_FILE_NAME_MAX];

		cn_format_name(CN_FILE_SEGMENT, segment->number, name);
		if (!cn_store_has_stamp(store, name, segment->stamp)) {
			return changed(store, name);
		}
	}
	return store->tail.file >= 0 ? check_tail(store, has_paused) : CN_IO_OK;
}

enum cn_io cn_store_check(struct cn_store *store)
{
	struct cn_watermark *watermark = &store->watermark;
	const bool has_paused = store->checked.tail == store->tail.number &&
				store->checked.tail_end == store->tail_end;
	enum cn_io io;

	if (store->fs->is_detached(store->fs)) {
		return changed(store, NULL);
	}
	if (!store->has_state) {
		return CN_IO_OK;
	}
	io = check_files(store, has_paused);
	if (io != CN_IO_OK) {
		return io;
	}
	store->checked.tail = store->tail.number;
	store->checked.tail_end = store->tail_end;
	if (watermark->file >= 0 && !cn_store_has_stamp(store, CN_WATERMARK_FILE,
					    cn_store_stamp(store, watermark->file))) {
		cn_watermark_close(store);
	}
	/* This sync also shows a disk that hangs while the group is idle. */
	io = cn_watermark_write(store, has_paused && !store->options.no_sync);
	if (watermark->is_written && !has_paused && !store->options.no_sync) {
		store->fs->write_back(
			store->fs, watermark->file); /* the next append flushes the device */
	}
	return io;
}
