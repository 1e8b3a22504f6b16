/* SPDX-License-Identifier: BSD-3-Clause */
/* Snapshots: a header, the chunks as the program made them, and an empty chunk as the end. */
#include "ipc-shm/replication/disk_log/snapshot.h"

#include "ipc-shm/replication/disk_log/log.h"

#include <inttypes.h>
#include <string.h>

/* Appends wait while a snapshot is synced, so little of it may be left in the page cache. */
#define WRITE_BACK_EVERY (256u << 10) /**< [bytes] */
#define SYNC_EVERY       (2u << 20)   /**< [bytes] */

_Static_assert(CN_STORE_NOTE_LEN == sizeof(struct cn_file_header) + sizeof(struct cn_chunk_header),
	"layout on disk");

/** Reads the chunk at *offset into buf[cap], and moves *offset on unless it is the end. */
static enum cn_io read_chunk(
	struct cn_store *store, uint64_t *offset, void *buf, size_t cap, size_t *ret_len)
{
	const struct cn_open_file *file = &store->snapshot_file;
	struct cn_chunk_header header;
	int rc = store->fs->read(store->fs, file->file, &header, sizeof header, *offset);

	if (rc == 0 && header.len > CN_STORE_CHUNK_MAX) {
		return cn_store_say(store, CN_IO_DAMAGE, file->name,
			"offset %" PRIu64 ": a chunk with a bad length", *offset);
	}
	if (rc == 0 && header.len > cap) {
		return cn_store_say(store, CN_IO_REFUSED, file->name,
			"offset %" PRIu64 ": the chunk is longer than the buffer", *offset);
	}
	if (rc == 0) {
		rc = store->fs->read(
			store->fs, file->file, buf, (size_t)header.len, *offset + sizeof header);
	}
	if (rc < 0) {
		return cn_store_read_failed(store, file->name, *offset, rc);
	}
	if (header.checksum !=
		cn_format_chunk_checksum(buf, (size_t)header.len, file->key + *offset)) {
		return cn_store_say(store, CN_IO_DAMAGE, file->name,
			"offset %" PRIu64 ": bad checksum", *offset);
	}
	*offset += header.len == 0 ? 0 : sizeof header + header.len;
	*ret_len = (size_t)header.len;
	return CN_IO_OK;
}

enum cn_io cn_snapshot_load(struct cn_store *store, uint64_t *ret_capacity)
{
	struct cn_open_file *file = &store->snapshot_file;
	struct cn_file_header header;
	uint64_t offset = sizeof header;
	uint64_t file_len = 0;
	enum cn_io io;
	int rc = cn_store_open_file(store, CN_FILE_SNAPSHOT, store->state.state.snapshot, 0, file);

	rc = rc < 0 ? rc : store->fs->size(store->fs, file->file, &file_len);
	io = rc < 0 ? cn_store_read_failed(store, file->name, 0, rc)
		    : cn_store_read_header(store, file, CN_FILE_SNAPSHOT, &header);
	for (size_t len = 1; io == CN_IO_OK && len != 0;) {
		io = read_chunk(store, &offset, store->output, CN_STORE_CHUNK_MAX, &len);
		if (store->options.progress != NULL) {
			store->options.progress(store->options.context, offset, file_len);
		}
	}
	if (io != CN_IO_OK) {
		cn_store_close_file(store, file);
		return io;
	}
	store->snapshot = header.snapshot;
	*ret_capacity = header.capacity;
	store->snapshot_len = file_len;
	store->snapshot_stamp = cn_store_stamp(store, file->file);
	return CN_IO_OK;
}

enum cn_io cn_snapshot_read(struct cn_store *store, struct cn_store_request *request)
{
	if (store->snapshot_file.file < 0 || request->index != store->snapshot.point.index) {
		return cn_store_say(store, CN_IO_GONE, NULL,
			"there is no snapshot of entry %" PRIu64, request->index);
	}
	if (request->cursor == 0) {
		request->cursor = sizeof(struct cn_file_header);
	}
	return read_chunk(store, &request->cursor, request->buf, request->cap, &request->len);
}

void cn_snapshot_abort(struct cn_store *store)
{
	if (store->next_snapshot_file.file >= 0) {
		cn_store_close_file(store, &store->next_snapshot_file);
		cn_store_discard_unused(store);
	}
}

static enum cn_io give_up(struct cn_store *store, int rc)
{
	cn_snapshot_abort(store);
	return cn_store_create_failed(store, store->next_snapshot_file.name, rc);
}

enum cn_io cn_snapshot_begin(struct cn_store *store, const struct cn_store_request *request)
{
	struct cn_open_file *file = &store->next_snapshot_file;
	struct cn_file_header header = cn_store_new_header(store, store->next_number++);
	int rc;

	cn_snapshot_abort(store);
	header.snapshot = request->snapshot;
	header.capacity = request->capacity;
	cn_format_seal_header(&header, CN_FILE_SNAPSHOT);
	if (cn_format_check_header(&header, CN_FILE_SNAPSHOT) != CN_HEADER_VALID) {
		return cn_store_say(store, CN_IO_REFUSED, NULL, "a snapshot's description is bad");
	}
	rc = cn_store_open_file(
		store, CN_FILE_SNAPSHOT, header.number, CN_FS_WRITE | CN_FS_CREATE, file);
	rc = rc < 0 ? rc : store->fs->write(store->fs, file->file, &header, sizeof header, 0);
	store->next_snapshot = request->snapshot;
	store->next_snapshot_len = sizeof header;
	return rc < 0 ? give_up(store, rc) : CN_IO_OK;
}

static int write_chunk(struct cn_store *store, const void *data, size_t len)
{
	const struct cn_open_file *file = &store->next_snapshot_file;
	const uint64_t offset = store->next_snapshot_len;
	const struct cn_chunk_header header = {
		.checksum = cn_format_chunk_checksum(data, len, file->key + offset),
		.len = len,
	};
	uint8_t *output = (uint8_t *)store->output;

	memcpy(output, &header, sizeof header);
	memcpy(output + sizeof header, data, len);
	store->next_snapshot_len += sizeof header + len;
	return store->fs->write(store->fs, file->file, output, sizeof header + len, offset);
}

enum cn_io cn_snapshot_write(struct cn_store *store, const void *data, size_t len)
{
	const int file = store->next_snapshot_file.file;
	const uint64_t before = store->next_snapshot_len;
	int rc;

	if (file < 0 || len == 0 || len > CN_STORE_CHUNK_MAX) {
		return cn_store_say(store, CN_IO_REFUSED, NULL,
			"a chunk of %zu bytes has a bad length, or belongs to no snapshot", len);
	}
	rc = write_chunk(store, data, len);
	if (rc == 0 && before / SYNC_EVERY != store->next_snapshot_len / SYNC_EVERY) {
		rc = store->fs->sync(store->fs, file);
	} else if (before / WRITE_BACK_EVERY != store->next_snapshot_len / WRITE_BACK_EVERY) {
		store->fs->write_back(store->fs, file);
	}
	return rc < 0 ? give_up(store, rc) : CN_IO_OK;
}

/** Makes the finished snapshot the present one. */
static enum cn_io install(struct cn_store *store, bool keep_log)
{
	enum cn_io io;

	cn_store_close_file(store, &store->snapshot_file);
	store->snapshot_file = store->next_snapshot_file;
	store->next_snapshot_file = (struct cn_open_file){.file = -1};
	store->snapshot = store->next_snapshot;
	store->snapshot_len = store->next_snapshot_len;
	store->snapshot_stamp = cn_store_stamp(store, store->snapshot_file.file);
	store->state.state.snapshot = store->snapshot_file.number;
	if (!keep_log) {
		cn_store_close_file(store, &store->tail);
		cn_log_keep_segments(store, 0, 0);
		store->last = store->snapshot.point;
		store->state.state.first_segment = 0;
		store->state.state.last_segment = 0;
		store->damaged = false;
	}
	io = cn_store_write_state(store);
	if (io == CN_IO_OK) {
		cn_store_discard_unused(store);
	}
	return io;
}

enum cn_io cn_snapshot_commit(struct cn_store *store)
{
	const struct cn_log_point *point = &store->next_snapshot.point;
	const int file = store->next_snapshot_file.file;
	struct cn_log_point logged = {.index = UINT64_MAX};
	enum cn_io io = CN_IO_OK;
	int rc;

	if (file < 0 || point->index < store->snapshot.point.index) {
		cn_snapshot_abort(store);
		return cn_store_say(store, CN_IO_REFUSED, NULL,
			"no snapshot was begun, or it is older than the present one");
	}
	if (point->index <= store->last.index) {
		io = cn_log_point_at(store, point->index, &logged);
	}
	if (io != CN_IO_OK) {
		return io;
	}
	rc = write_chunk(store, "", 0);
	rc = rc < 0 ? rc : store->fs->sync(store->fs, file);
	rc = rc < 0 ? rc : store->fs->sync_names(store->fs);
	if (rc < 0) {
		return give_up(store, rc);
	}
	return install(store, logged.index == point->index && logged.chain == point->chain);
}
