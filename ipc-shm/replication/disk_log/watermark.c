/* SPDX-License-Identifier: BSD-3-Clause */
/* The watermark in memory, in its file, and in shared memory; see watermark.h. */
#include "ipc-shm/replication/disk_log/watermark.h"

#include "rings/base/assert.h"

#include <errno.h>

static uint64_t key_of(const struct cn_store *store)
{
	return cn_format_file_key(store->state.salt, 0);
}

static uint64_t checksum_of(const struct cn_store *store, const struct cn_watermark_record *record)
{
	return cn_format_chunk_checksum(
		&record->state_number, sizeof *record - sizeof record->checksum, key_of(store));
}

static bool is_in_segment(uint64_t log_end, uint64_t number)
{
	return log_end >> 32 == (uint32_t)number;
}

/** Only the last segment needs a watermark: the header of each names the end of the one before. */
static void merge_log_end(struct cn_store *store, uint64_t log_end)
{
	const uint64_t last = store->state.state.last_segment;
	uint64_t *known = &store->watermark.record.log_end;

	if (is_in_segment(log_end, last) && (!is_in_segment(*known, last) || log_end > *known)) {
		*known = log_end;
	}
}

int cn_watermark_read(struct cn_store *store)
{
	struct cn_fs *fs = store->fs;
	struct cn_watermark *watermark = &store->watermark;
	struct cn_watermark_record stored;
	int file;

	watermark->word =
		cn_watermark_is_unsynced(store) ? fs->map_word(fs, key_of(store), false) : NULL;
	if (watermark->word != NULL) {
		merge_log_end(store, atomic_load_explicit(watermark->word, memory_order_relaxed));
	}
	file = fs->open(fs, CN_WATERMARK_FILE, 0);
	if (file < 0) {
		return file == -ENOENT ? 0 : file;
	}
	if (fs->read(fs, file, &stored, sizeof stored, 0) == 0 &&
		stored.checksum == checksum_of(store, &stored)) {
		watermark->record.state_number =
			CN_MAX(watermark->record.state_number, stored.state_number);
		merge_log_end(store, stored.log_end);
		if (stored.state_number == store->state.number) {
			store->state.state.committed = stored.committed;
		}
	}
	fs->close(fs, file);
	return 0;
}

uint64_t cn_watermark_index(const struct cn_store *store)
{
	const uint64_t log_end = store->watermark.record.log_end;
	const size_t n = store->n_segments;

	return n != 0 && is_in_segment(log_end, store->segments[n - 1].number)
		       ? store->segments[n - 1].first - 1 + (uint32_t)log_end
		       : 0;
}

void cn_watermark_raise(struct cn_store *store)
{
	struct cn_watermark *watermark = &store->watermark;
	uint64_t log_end = watermark->record.log_end;

	/* A damaged log stays below the watermark until it is repaired, in a new segment. */
	if (store->n_segments != 0 && !store->damaged) {
		const struct cn_segment *last = &store->segments[store->n_segments - 1];

		log_end = last->number << 32 | (store->last.index + 1 - last->first);
	}
	cn_assert(store->state.number >= watermark->record.state_number);
	if (log_end != watermark->record.log_end ||
		store->state.state.committed != watermark->record.committed ||
		store->state.number != watermark->record.state_number) {
		watermark->record.log_end = log_end;
		watermark->record.committed = store->state.state.committed;
		watermark->record.state_number = store->state.number;
		watermark->is_written = false;
	}
	if (watermark->word != NULL && !cn_watermark_is_unsynced(store)) {
		store->fs->remove_word(store->fs, key_of(store));
		watermark->word = NULL;
	}
	if (watermark->word != NULL) {
		atomic_store_explicit(watermark->word, log_end, memory_order_relaxed);
	}
}

static int open_or_create(struct cn_fs *fs, int *file)
{
	*file = fs->open(fs, CN_WATERMARK_FILE, CN_FS_WRITE);
	if (*file != -ENOENT) {
		return CN_MIN(*file, 0);
	}
	*file = fs->open(fs, CN_WATERMARK_FILE, CN_FS_WRITE | CN_FS_CREATE);
	return *file < 0 ? *file : fs->sync_names(fs);
}

enum cn_io cn_watermark_write(struct cn_store *store, bool sync)
{
	struct cn_fs *fs = store->fs;
	struct cn_watermark *watermark = &store->watermark;
	int rc = watermark->file < 0 ? open_or_create(fs, &watermark->file) : 0;

	if (rc == 0 && !watermark->is_written) {
		watermark->record.checksum = checksum_of(store, &watermark->record);
		rc = fs->write(
			fs, watermark->file, &watermark->record, sizeof watermark->record, 0);
	}
	if (rc == 0 && sync) {
		rc = fs->sync(fs, watermark->file);
	}
	watermark->is_written = rc == 0;
	return rc == 0 || cn_store_is_shortage(-rc)
		       ? CN_IO_OK
		       : cn_store_create_failed(store, CN_WATERMARK_FILE, rc);
}

void cn_watermark_close(struct cn_store *store)
{
	if (store->watermark.file >= 0) {
		store->fs->close(store->fs, store->watermark.file);
	}
	store->watermark.file = -1;
	store->watermark.is_written = false;
}

void cn_watermark_set_unsynced(struct cn_store *store, bool unsynced)
{
	struct cn_fs *fs = store->fs;

	if (unsynced && store->watermark.word == NULL) {
		store->watermark.word = fs->map_word(fs, key_of(store), true);
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(fs->boot); i++) {
		store->state.state.boot[i] = unsynced ? fs->boot[i] : 0;
	}
}
