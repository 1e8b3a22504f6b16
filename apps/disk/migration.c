/* SPDX-License-Identifier: BSD-3-Clause */
/* The table at a start; see migration.h. No other thread runs yet, so it takes no lock. */
#include "apps/disk/migration.h"

#include "apps/disk/blocks.h"
#include "apps/disk/journal.h"

#include <inttypes.h>

/** Between the lines in the log, and between the checkpoints from which a start goes on [ms]. */
#define PROGRESS_MS 5000u

static void store_progress(const struct cn_checkpoint *checkpoint, uint64_t built)
{
	cn_blocks_seal(checkpoint, built);
	cn_blocks_commit();
}

/** Hashes some blocks of the medium. @param keeps_table: it only fills in the unknown ones */
static void hash_blocks(uint64_t first, size_t n, bool keeps_table)
{
	static uint8_t data[CN_READ_BLOCKS_MAX][CN_BLOCK_LEN];
	const bool is_read = cn_volume_read(data, first, n, CN_FROM_MEDIUM);

	for (uint64_t i = 0, block = first; i < n; i++, block++) {
		const uint64_t kept = cn_table_get(block);
		const uint64_t found = is_read || cn_volume_read(data[i], block, 1, CN_FROM_MEDIUM)
					       ? cn_table_hash(data[i], block)
					       : CN_BLOCK_UNKNOWN;

		if (found == kept || (kept & CN_BLOCK_UNFREED)) {
			continue;
		}
		if (keeps_table && kept != CN_BLOCK_UNKNOWN && found != CN_BLOCK_UNKNOWN) {
			cn_disk_exit(CN_EXIT_REFUSED,
				"the volume differs from `table` at byte %" PRIu64
				", so it is not known which of its data is trimmed; remove `table` "
				"to take the volume as it is, with any trimmed data that it still "
				"has",
				block * CN_BLOCK_LEN);
		}
		cn_table_set(block, block + 1, found);
	}
}

/** @param checkpoint NULL: the volume has none, so a start begins again */
static void build_table(const struct cn_checkpoint *checkpoint, uint64_t block, bool keeps_table)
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
		hash_blocks(block, n, keeps_table);
	}
	store_progress(checkpoint, UINT64_MAX);
}

/**
 * The medium may still have trimmed data, which only the old table tells. But the user may also
 * have put another image in the volume's place, and that table would then erase parts of it.
 */
static void adopt_volume(uint64_t old_root)
{
	const uint64_t end = cn_volume_n_blocks();
	bool has_trims;

	cn_table_begin(old_root);
	has_trims = cn_table_find(0, end, CN_BLOCK_UNFREED) != end;
	cn_table_begin(has_trims ? old_root : 0);
	build_table(NULL, 0, has_trims);
	if (has_trims) {
		nbdkit_error(
			"%s: the volume fits `table`, so what was trimmed still reads as zeros",
			cn_settings.dir);
	}
}

void cn_migration_open(enum cn_volume_origin origin, const struct cn_index *found)
{
	const uint64_t old_root = cn_table_open();

	cn_journal_open();
	if (origin == CN_VOLUME_IMAGE || origin == CN_VOLUME_UNKNOWN) {
		adopt_volume(old_root);
		return;
	}
	cn_table_begin(found->root);
	if (origin == CN_VOLUME_EMPTY) {
		/* A device still has the data of an unfinished restore. */
		cn_table_set(0, found->form != CN_INDEX_EMPTY ? cn_volume_n_blocks() : 0,
			CN_BLOCK_UNFREED);
	} else if (found->is_outdated) {
		nbdkit_error(
			"%s: the volume is older than `index`, as if put back from a copy; it is "
			"repaired from the other nodes once they have their tables",
			cn_settings.dir);
		cn_table_set(0, cn_volume_n_blocks(), CN_BLOCK_UNKNOWN);
		store_progress(&found->checkpoint, UINT64_MAX);
	} else if (found->built != UINT64_MAX) {
		build_table(&found->checkpoint, found->built, false);
	} else {
		cn_journal_recover();
		cn_blocks_suspect = cn_blocks_last_written = found->last_written;
	}
}
