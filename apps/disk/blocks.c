/* SPDX-License-Identifier: BSD-3-Clause */
/* Verified reads, changes and checkpoints; see blocks.h. */
#include "apps/disk/blocks.h"

#include "apps/disk/journal.h"
#include "apps/disk/recent.h"
#include "apps/disk/reclaim.h"
#include "apps/disk/repair.h"

#include <string.h>

/** The longest search for a hole, since it holds the lock, and may read the table [blocks]. */
#define SEARCH_MAX 16384u

_Atomic uint64_t cn_blocks_suspect = CN_NO_BLOCK;
struct cn_evidence cn_blocks_evidence;

/** Held from a checkpoint's seal to its end. */
static pthread_mutex_t checkpoint_lock = PTHREAD_MUTEX_INITIALIZER;
static struct cn_index next_index, last_index;

static bool has_entry(const void *data, uint64_t block, uint64_t entry)
{
	return cn_table_hash(data, block) == (entry & ~(uint64_t)CN_BLOCK_SAVED);
}

static bool is_in_volume(uint64_t entry)
{
	return (entry & (CN_BLOCK_DATA | CN_BLOCK_SAVED)) == CN_BLOCK_DATA ||
	       entry == CN_BLOCK_UNHASHED;
}

/** What the caller has just tried without the lock. */
enum attempt {
	NOT_READ,
	WAS_READ,   /**< which counts if the block is still unhashed, and so unchanged */
	UNREADABLE, /**< the medium has failed, which may have taken seconds */
};

/**
 * Reads one block under the lock, so that no change can look like damage. The page cache fails for
 * the sound neighbours of a bad sector too, so the medium has the last word.
 */
static bool load_block(struct cn_reading *how, uint8_t *buf, uint64_t block, enum attempt attempt)
{
	uint64_t entry = cn_table_get(block);

	how->is_beyond_repair = cn_freeze_overlay(how->view, &entry, block, 1);
	if (entry == CN_BLOCK_UNHASHED) {
		return attempt == WAS_READ ||
		       (attempt == NOT_READ && cn_journal_read(buf, block, how->source));
	}
	if (!(entry & CN_BLOCK_DATA)) {
		memset(buf, 0, CN_BLOCK_LEN);
		return !(entry & CN_BLOCK_UNKNOWN);
	}
	if (entry & CN_BLOCK_SAVED) {
		return cn_freeze_read(how->view, buf, block) && has_entry(buf, block, entry);
	}
	if (attempt == UNREADABLE && cn_journal_find(block) == NULL) {
		return false;
	}
	return (how->source == CN_FROM_CACHE && cn_journal_read(buf, block, CN_FROM_CACHE) &&
		       has_entry(buf, block, entry)) ||
	       (cn_journal_read(buf, block, CN_FROM_MEDIUM) && has_entry(buf, block, entry));
}

/** Verifies a run of blocks that are all in the volume, or all not. @return how many are sound */
static size_t read_run(
	struct cn_reading *how, uint8_t *buf, uint64_t first, size_t n, const uint64_t *entries)
{
	const bool has_data = is_in_volume(entries[0]);
	const bool is_read = !has_data || cn_volume_read(buf, first, n, how->source);

	for (size_t i = 0; i < n; i++, buf += CN_BLOCK_LEN) {
		const bool is_readable =
			is_read || cn_volume_read(buf, first + i, 1, CN_FROM_MEDIUM);
		bool is_sound = true;

		if (!(entries[i] & CN_BLOCK_NONZERO)) {
			memset(buf, 0, CN_BLOCK_LEN);
		} else if (!has_data || !is_readable || !has_entry(buf, first + i, entries[i])) {
			pthread_mutex_lock(&cn_table_lock);
			is_sound = load_block(how, buf, first + i,
				!has_data     ? NOT_READ
				: is_readable ? WAS_READ
					      : UNREADABLE);
			pthread_mutex_unlock(&cn_table_lock);
		}
		if (!is_sound) {
			return i;
		}
	}
	return n;
}

/** @return how many leading blocks are sound */
static size_t read_blocks(struct cn_reading *how, uint8_t *buf, uint64_t first, size_t n)
{
	uint64_t entries[CN_READ_BLOCKS_MAX];
	size_t done = 0;

	pthread_mutex_lock(&cn_table_lock);
	for (size_t i = 0; i < n; i++) {
		entries[i] = cn_table_get(first + i);
	}
	(void)cn_freeze_overlay(how->view, entries, first, n);
	pthread_mutex_unlock(&cn_table_lock);
	for (size_t end = 0; done == end && done < n;) {
		while (end < n && is_in_volume(entries[end]) == is_in_volume(entries[done])) {
			end++;
		}
		done += read_run(
			how, buf + done * CN_BLOCK_LEN, first + done, end - done, entries + done);
	}
	return done;
}

size_t cn_blocks_read(struct cn_reading *how, void *buf, size_t len, uint64_t offset)
{
	uint8_t whole[CN_BLOCK_LEN];
	size_t done = 0;

	for (size_t end = 0; done == end && done < len;) {
		const uint64_t at = offset + done;
		const size_t part = cn_disk_part_len(at, offset + len, CN_BLOCK_LEN);
		const size_t n = cn_disk_min((len - done) / CN_BLOCK_LEN, CN_READ_BLOCKS_MAX);
		uint8_t *to = (uint8_t *)buf + done;

		end += part == CN_BLOCK_LEN ? n * CN_BLOCK_LEN : part;
		if (part == CN_BLOCK_LEN) {
			done += read_blocks(how, to, at / CN_BLOCK_LEN, n) * CN_BLOCK_LEN;
		} else if (read_blocks(how, whole, at / CN_BLOCK_LEN, 1) == 1) {
			memcpy(to, whole + at % CN_BLOCK_LEN, part);
			done += part;
		}
	}
	return done;
}

uint64_t cn_blocks_next_data(const struct cn_frozen *view, uint64_t offset, uint64_t end)
{
	uint64_t block = offset / CN_BLOCK_LEN;

	pthread_mutex_lock(&cn_table_lock);
	block = cn_freeze_next_change(
		view, block, cn_table_find(block, cn_blocks_up_to(end), CN_BLOCK_NONZERO));
	pthread_mutex_unlock(&cn_table_lock);
	return cn_disk_min(cn_disk_max(block * CN_BLOCK_LEN, offset), end);
}

uint64_t cn_blocks_next_hole(const struct cn_frozen *view, uint64_t offset, uint64_t end)
{
	uint64_t block = offset / CN_BLOCK_LEN + 1;

	pthread_mutex_lock(&cn_table_lock);
	block = cn_freeze_skip_changes(
		view, cn_table_skip(block, cn_disk_min(cn_blocks_up_to(end), block + SEARCH_MAX),
			      CN_BLOCK_NONZERO));
	pthread_mutex_unlock(&cn_table_lock);
	return cn_disk_min(block * CN_BLOCK_LEN, end);
}

/** @param data NULL: zeros */
static void change_part(uint64_t offset, size_t len, const uint8_t *data)
{
	const uint64_t block = offset / CN_BLOCK_LEN;
	const bool is_all = offset % CN_BLOCK_LEN == 0 && offset + len == cn_volume_size;
	uint8_t bytes[CN_BLOCK_LEN] = {0};

	if (len == 0 || (data == NULL && !(cn_table_get(block) & CN_BLOCK_NONZERO))) {
		return;
	}
	cn_freeze_save(block, block + 1);
	if (!is_all && !load_block(&(struct cn_reading){0}, bytes, block, NOT_READ)) {
		/* A hash of the result would vouch for the damage. */
		cn_journal_drop(block, block + 1);
		cn_table_set(block, block + 1, CN_BLOCK_UNKNOWN);
		cn_blocks_suspect = block;
		return;
	}
	if (data != NULL) {
		memcpy(bytes + offset % CN_BLOCK_LEN, data, len);
	} else {
		memset(bytes + offset % CN_BLOCK_LEN, 0, len);
	}
	cn_journal_hold(block, bytes);
}

/** @param data NULL: zeros, whose whole blocks get the entry `erased` */
static void change_range(uint64_t offset, uint64_t len, const uint8_t *data, uint64_t erased)
{
	const uint64_t head = cn_disk_min(len, -offset % CN_BLOCK_LEN);
	const uint64_t first = (offset + head) / CN_BLOCK_LEN;
	const uint64_t n = (len - head) / CN_BLOCK_LEN;
	const uint64_t done = head + n * CN_BLOCK_LEN;

	cn_reclaim_await(offset / CN_BLOCK_LEN, cn_blocks_up_to(offset + len));
	change_part(offset, head, data);
	if (data == NULL) {
		cn_freeze_keep_entries(first, first + n);
		cn_table_set(first, first + n, erased);
		cn_recent_note(first, first + n, erased, NULL);
		cn_reclaim_wake();
	} else if (len != 0) {
		cn_freeze_save(first, first + n);
		cn_volume_write(data + head, first, n);
		if (cn_recent_covers(first, first + n)) {
			cn_recent_note(first, first + n, CN_BLOCK_UNKNOWN, NULL);
		}
		cn_journal_note_replaced(first, first + n, data + head);
		for (uint64_t i = 0; i < n; i++) {
			cn_table_set(first + i, first + i + 1,
				cn_table_hash(data + head + i * CN_BLOCK_LEN, first + i));
		}
		cn_blocks_evidence.blocks[0] = offset / CN_BLOCK_LEN + 1;
	}
	cn_journal_drop(first, first + n);
	change_part(offset + done, len - done, data != NULL ? data + done : NULL);
}

void cn_blocks_apply(const struct cn_record *record)
{
	change_range(record->offset, record->len, record->data,
		CN_BLOCK_UNFREED | (record->kind == CN_RECORD_ALLOCATE ? CN_BLOCK_RESERVES : 0));
}

void cn_blocks_resize(uint64_t size)
{
	const uint64_t from = cn_disk_min(size, cn_volume_size);
	const uint64_t to = cn_blocks_up_to(size + cn_volume_size - from) * CN_BLOCK_LEN;

	if (size != cn_volume_size) {
		/* A device, or a file that is ahead of its checkpoint, has old bytes there. */
		change_range(from, to - from, NULL, CN_BLOCK_UNFREED);
	}
	cn_volume_resize(size);
}

unsigned cn_blocks_load(void)
{
	return cn_table_load() > cn_journal_load() ? cn_table_load() : cn_journal_load();
}

void cn_blocks_seal(const struct cn_checkpoint *checkpoint)
{
	pthread_mutex_lock(&checkpoint_lock);
	pthread_mutex_lock(&cn_table_lock);
	next_index = (struct cn_index){.form = checkpoint != NULL ? CN_INDEX_TABLE : CN_INDEX_EMPTY,
		.checkpoint = checkpoint != NULL ? *checkpoint : (struct cn_checkpoint){0},
		.root = cn_table_write(),
		.evidence = cn_blocks_evidence};
	cn_journal_seal();
	if (checkpoint != NULL) {
		cn_recent_seal(cn_repair_is_current());
	}
	pthread_mutex_unlock(&cn_table_lock);
}

/** `index` vouches for the volume, the journal and the table, so it follows their syncs. */
void cn_blocks_commit(void)
{
	const bool has_new_root = next_index.root != last_index.root;

	cn_volume_sync();
	cn_journal_write();
	if (has_new_root) {
		cn_table_sync();
	}
	if (next_index.form == CN_INDEX_TABLE &&
		(has_new_root || last_index.form != CN_INDEX_TABLE ||
			next_index.checkpoint.index != last_index.checkpoint.index)) {
		cn_index_write(&next_index);
	}
	if (has_new_root) {
		cn_table_copy_root(next_index.root);
	}
	last_index = next_index;
	cn_journal_release();
	cn_recent_release();
	pthread_mutex_unlock(&checkpoint_lock);
}
