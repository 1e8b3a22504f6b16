/* SPDX-License-Identifier: BSD-3-Clause */
/* The table at a start; see migration.h. No other thread runs yet, so it takes no lock. */
#include "apps/disk/migration.h"

#include "apps/disk/blocks.h"
#include "apps/disk/journal.h"
#include "apps/disk/own_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

/** Between the lines in the log, and between the checkpoints from which a start goes on [ms]. */
#define PROGRESS_MS 5000u
#define KEEP_TRIMS  "keep-trims"

static void store_progress(const struct cn_checkpoint *checkpoint, uint64_t built)
{
	cn_blocks_seal(checkpoint, built);
	cn_blocks_commit();
}

/** Hashes some blocks of the medium. @param keeps_trims: what the table calls trimmed stays so */
static void hash_blocks(uint64_t first, size_t n, bool keeps_trims)
{
	static uint8_t data[CN_READ_BLOCKS_MAX][CN_BLOCK_LEN];
	const bool is_read = cn_volume_read(data, first, n, CN_FROM_MEDIUM);

	for (uint64_t i = 0, block = first; i < n; i++, block++) {
		const uint64_t kept = cn_table_get(block);
		const uint64_t found = is_read || cn_volume_read(data[i], block, 1, CN_FROM_MEDIUM)
					       ? cn_table_hash(data[i], block)
					       : CN_BLOCK_UNKNOWN;

		if (found == kept || ((kept & CN_BLOCK_UNFREED) && keeps_trims)) {
			continue;
		}
		if ((kept & CN_BLOCK_UNFREED) && found != 0) {
			cn_disk_exit(CN_EXIT_REFUSED,
				"the volume has data at byte %" PRIu64
				" that `table` calls trimmed. If the volume is this node's own, "
				"create the file `" KEEP_TRIMS "` beside it, and that data reads "
				"as zeros. To take the volume as it is, remove `table`",
				block * CN_BLOCK_LEN);
		}
		cn_table_set(block, block + 1, found);
	}
}

/** The first checkpoint bars the volume's own release, so a lack of room must show before it. */
static void require_room_for_table(void)
{
	uint64_t needed = 0;

	for (uint64_t block = 0; (block = cn_volume_next_data(block)) < cn_volume_n_blocks();
		block += CN_TABLE_ENTRIES - block % CN_TABLE_ENTRIES) {
		needed += 2 * (uint64_t)CN_BLOCK_LEN;
	}
	if (needed + needed / 256 > cn_volume_free_space()) {
		cn_disk_exit(CN_EXIT_FAILED,
			"the volume's table of blocks needs %" PRIu64
			" MiB there; free that much, or start the previous release again",
			((needed + needed / 256) >> 20) + 1);
	}
}

/** @param checkpoint NULL: the volume has none, so a start begins again */
static void build_table(const struct cn_checkpoint *checkpoint, uint64_t block, bool keeps_trims)
{
	const uint64_t end = cn_volume_n_blocks();

	for (uint64_t due_ms = 0, hole = 0, n;; block += n) {
		block = cn_table_find(block, cn_volume_next_data(block), CN_BLOCK_NONZERO);
		if (block >= end) {
			break;
		}
		if (cn_disk_now_ms() >= due_ms || cn_table_load() >= 100) {
			store_progress(checkpoint, block);
			nbdkit_error(
				"%s: reading the volume for its table of blocks: at MiB %" PRIu64
				" of %" PRIu64 "; this node serves when that is done",
				cn_settings.dir, block * CN_BLOCK_LEN >> 20, cn_volume_size >> 20);
			due_ms = cn_disk_now_ms() + PROGRESS_MS;
		}
		hole = hole > block ? hole : cn_disk_max(cn_volume_next_hole(block), block + 1);
		n = cn_disk_min(hole - block, CN_READ_BLOCKS_MAX);
		hash_blocks(block, n, keeps_trims);
	}
	store_progress(checkpoint, UINT64_MAX);
}

/**
 * The medium may still have trimmed data, which only the old table tells. But the volume may also
 * be a backup from before those trims, which that table would erase. Only the user knows which.
 *
 * @param keeps_trims the user has said so, an earlier start has adopted it, or a restore follows
 */
static void adopt_volume(uint64_t old_root, bool keeps_trims)
{
	const uint64_t end = cn_volume_n_blocks();

	cn_table_begin(old_root);
	cn_table_begin(cn_table_find(0, end, CN_BLOCK_UNFREED) != end ? old_root : 0);
	build_table(NULL, 0, keeps_trims);
}

void cn_migration_open(enum cn_volume_origin origin, const struct cn_index *found)
{
	const uint64_t old_root = cn_table_open();
	char mark[PATH_MAX + sizeof KEEP_TRIMS];
	bool is_marked;

	/* The mark counts for one start, or it would answer for a later backup. */
	(void)snprintf(mark, sizeof mark, "%s/" KEEP_TRIMS, cn_settings.dir);
	is_marked = unlink(mark) == 0;
	cn_journal_open();
	if (origin == CN_VOLUME_IMAGE || origin == CN_VOLUME_UNKNOWN) {
		adopt_volume(old_root, is_marked || origin == CN_VOLUME_UNKNOWN);
		return;
	}
	cn_table_begin(found->root);
	if (origin == CN_VOLUME_EMPTY) {
		/* A device still has the data of an unfinished restore. */
		cn_table_set(0, found->form != CN_INDEX_EMPTY ? cn_volume_n_blocks() : 0,
			CN_BLOCK_UNFREED);
	} else if (found->is_outdated || cn_own_log_proves_outdated(found)) {
		nbdkit_error(
			"%s: the volume is older than `index`, as if put back from a copy; it is "
			"repaired from the other nodes once they have their tables",
			cn_settings.dir);
		cn_table_set(0, cn_volume_n_blocks(), CN_BLOCK_UNKNOWN);
		store_progress(&found->checkpoint, UINT64_MAX);
	} else if (found->built != UINT64_MAX) {
		if (found->form != CN_INDEX_TABLE) {
			require_room_for_table();
		}
		build_table(&found->checkpoint, found->built, true);
	} else {
		cn_journal_recover();
		cn_own_log_repair(found);
		cn_blocks_suspect = cn_blocks_last_written = found->last_written;
	}
}
