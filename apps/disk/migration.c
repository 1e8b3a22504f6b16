/* SPDX-License-Identifier: BSD-3-Clause */
/* Building the table; see migration.h. At a start no other thread runs, so that takes no lock. */
#include "apps/disk/migration.h"

#include "apps/disk/blocks.h"
#include "apps/disk/device.h"
#include "apps/disk/journal.h"
#include "apps/disk/own_log.h"
#include "apps/disk/recent.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PROGRESS_MS 30000u /**< between the lines in the log */
#define KEEP_TRIMS  "keep-trims"

/** At an adoption: the user has said so, an earlier start has adopted it, or a restore follows. */
static bool is_own_volume;

static void store_table(const struct cn_checkpoint *checkpoint)
{
	cn_blocks_seal(checkpoint);
	cn_blocks_commit();
}

/** Reads up to CN_READ_BLOCKS_MAX blocks of the medium, and logs the progress. */
static void read_entries(uint64_t first, size_t n, uint64_t *ret, const char *meanwhile)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static uint8_t data[CN_READ_BLOCKS_MAX][CN_BLOCK_LEN];
	static uint64_t due_ms;
	bool is_read;

	if (cn_volume_next_data(first) >= first + n) {
		memset(ret, 0, n * sizeof *ret);
		return;
	}
	pthread_mutex_lock(&lock);
	if (cn_disk_now_ms() >= due_ms) {
		nbdkit_error("%s: reading the volume for its table of blocks: at MiB %" PRIu64
			     " of %" PRIu64 "; %s",
			cn_settings.dir, first * CN_BLOCK_LEN >> 20, cn_volume_size >> 20,
			meanwhile);
		due_ms = cn_disk_now_ms() + PROGRESS_MS;
	}
	is_read = cn_volume_read(data, first, n, CN_BESIDE_CACHE);
	for (size_t i = 0; i < n; i++) {
		ret[i] = is_read || cn_volume_read(data[i], first + i, 1, CN_FROM_MEDIUM)
				 ? cn_table_hash(data[i], first + i)
				 : CN_BLOCK_UNKNOWN;
	}
	pthread_mutex_unlock(&lock);
}

/** No block becomes unhashed again, so one that still is has not changed while it was read. */
enum cn_migration_result cn_migration_hash(uint64_t block, uint64_t end)
{
	enum cn_migration_result result = CN_MIGRATION_NOT_NEEDED;
	uint64_t found[CN_READ_BLOCKS_MAX];

	pthread_mutex_lock(&cn_table_lock);
	if (cn_migration_is_outdated()) {
		result = CN_MIGRATION_POSTPONED; /* the hashes would vouch for old data */
	}
	while (result != CN_MIGRATION_POSTPONED &&
		(block = cn_table_find(block, end, CN_BLOCK_UNKNOWN)) < end) {
		const size_t n = cn_disk_min(end - block, CN_READ_BLOCKS_MAX);

		if (cn_table_get(block) != CN_BLOCK_UNHASHED) {
			block = cn_table_run_end(block);
			continue;
		}
		pthread_mutex_unlock(&cn_table_lock);
		read_entries(block, n, found, "this node serves meanwhile");
		pthread_mutex_lock(&cn_table_lock);
		for (size_t i = 0; i < n; i++, block++) {
			if (cn_table_load() >= 75) {
				result = CN_MIGRATION_POSTPONED;
				break;
			}
			if (cn_table_get(block) == CN_BLOCK_UNHASHED &&
				found[i] != CN_BLOCK_UNKNOWN) {
				cn_table_set(block, block + 1, found[i]);
				result = CN_MIGRATION_DONE;
			}
		}
	}
	pthread_mutex_unlock(&cn_table_lock);
	return result;
}

/** The volume may be a backup, to which the node's trims and held blocks do not belong. */
static void require_own_volume(uint64_t block, const char *conflict)
{
	if (!is_own_volume) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"the volume has data at byte %" PRIu64
			" that `table` calls %s. If the volume is this node's own, "
			"create the file `" KEEP_TRIMS "` beside it, and the table counts. "
			"To take the volume as it is, remove `table`",
			block * CN_BLOCK_LEN, conflict);
	}
}

static void enter_change(const struct cn_change *change, const void *data)
{
	(void)data;
	cn_table_set(change->block, change->end, change->entry);
	if (cn_table_load() >= 100) {
		store_table(NULL);
	}
}

/** The table has all changes by now, so a block that a later one has replaced has another entry. */
static void write_held_block(const struct cn_change *change, const void *data)
{
	uint8_t found[CN_BLOCK_LEN];

	if (data != NULL && cn_table_get(change->block) == change->entry &&
		(!cn_volume_read(found, change->block, 1, CN_FROM_CACHE) ||
			memcmp(found, data, sizeof found) != 0)) {
		require_own_volume(change->block, "overwritten");
		cn_volume_write(data, change->block, 1);
	}
}

static void adopt_blocks(uint64_t block, size_t n)
{
	uint64_t found[CN_READ_BLOCKS_MAX];

	read_entries(block, n, found, "this node serves when that is done");
	for (size_t i = 0; i < n; i++, block++) {
		const uint64_t kept = cn_table_get(block);

		if (found[i] == kept || ((kept & CN_BLOCK_UNFREED) && is_own_volume)) {
			continue;
		}
		if ((kept & CN_BLOCK_UNFREED) && found[i] != 0) {
			require_own_volume(block, "trimmed");
		}
		cn_table_set(block, block + 1, found[i]);
	}
}

/** The witnesses get their hashes at once, so that a later start notices an older copy. */
static void keep_evidence(const struct cn_index *found)
{
	uint8_t bytes[CN_BLOCK_LEN];

	cn_migration_trust_volume();
	for (size_t i = 0; i < CN_N_WITNESSES; i++) {
		const uint64_t block = found->witnesses[i].number - 1;

		if (block < cn_volume_n_blocks() &&
			cn_volume_read(bytes, block, 1, CN_FROM_CACHE)) {
			cn_table_set(block, block + 1, cn_table_hash(bytes, block));
			cn_blocks_evidence.blocks[1 + i] = block + 1;
		}
	}
}

/**
 * Marks each page of the table whose blocks have data, and takes its room before the clients can.
 * The checkpoint bars the volume's own release, so a lack of room must show before it.
 */
static void begin_migration(const struct cn_index *found)
{
	const uint64_t end = cn_volume_n_blocks();
	uint64_t n_pages = 0;
	bool has_room = true;

	for (uint64_t block = 0; (block = cn_volume_next_data(block)) < end;) {
		const uint64_t first = block - block % CN_TABLE_ENTRIES;
		const uint64_t last = cn_disk_max(cn_volume_next_hole(block) - 1, block);

		block = cn_disk_min(last - last % CN_TABLE_ENTRIES + CN_TABLE_ENTRIES, end);
		n_pages += (last - first) / CN_TABLE_ENTRIES + 1;
		if ((has_room = has_room && cn_table_reserve(first, last))) {
			cn_table_set(first, block, CN_BLOCK_UNHASHED);
		}
		if (cn_table_load() >= 100) {
			store_table(NULL);
		}
	}
	if (!has_room) {
		cn_table_begin(0);
		cn_disk_exit(CN_EXIT_FAILED,
			"the volume's table of blocks needs %" PRIu64
			" MiB there; free that much, or start the previous release again",
			((n_pages + n_pages / CN_TABLE_ENTRIES) * 2 * CN_BLOCK_LEN >> 20) + 1);
	}
	keep_evidence(found);
	store_table(&found->checkpoint);
}

bool cn_migration_is_outdated(void)
{
	return cn_blocks_evidence.label_index == CN_OUTDATED;
}

void cn_migration_trust_volume(void)
{
	cn_blocks_evidence.label_index = cn_device_checkpoint().index; /* 0 for a file */
}

/** A table that was put back with its volume lacks the root, and so shows no block to be old. */
static bool knows_no_block(void)
{
	return cn_table_get(0) == CN_BLOCK_UNKNOWN && cn_table_run_end(0) >= cn_volume_n_blocks();
}

/** The mark is stored first, since the log's records overwrite what shows that the volume is old.
 */
static void repair_outdated(const struct cn_index *found)
{
	cn_blocks_evidence.label_index = CN_OUTDATED;
	store_table(&found->checkpoint);
	nbdkit_error(
		"%s: the volume or its table does not match `index`, and is repaired from the log; "
		"check the medium, unless it was put back from a copy",
		cn_settings.dir);
	if (cn_own_log_repair(found)) {
		cn_migration_trust_volume();
		return;
	}
	nbdkit_error("%s: the volume is still outdated, so this node waits until it is filled "
		     "again. If all nodes wait, adopt the best volume",
		cn_settings.dir);
}

/**
 * The medium may still have trimmed data, which only the old table tells. But the volume may also
 * be a backup from before those trims, which that table would erase. Only the user knows which.
 *
 * @param is_image the user has asked for it. Otherwise the recent changes stay out of the volume,
 *        which may be a backup, and wait for that adoption.
 */
static void adopt_volume(uint64_t old_root, bool is_image)
{
	const uint64_t end = cn_volume_n_blocks();

	cn_table_begin(old_root);
	if (is_image && cn_recent_replay(enter_change)) {
		(void)cn_recent_replay(write_held_block);
	} else if (cn_table_find(0, end, CN_BLOCK_UNFREED) == end) {
		cn_table_begin(0);
	}
	cn_recent_vouch();
	for (uint64_t block = 0, hole = 0, n;
		(block = cn_table_find(block, cn_volume_next_data(block), CN_BLOCK_NONZERO)) < end;
		block += n) {
		hole = hole > block ? hole : cn_disk_max(cn_volume_next_hole(block), block + 1);
		n = cn_disk_min(hole - block, CN_READ_BLOCKS_MAX);
		adopt_blocks(block, n);
		if (cn_table_load() >= 100) {
			store_table(NULL);
		}
	}
	store_table(NULL);
	if (is_image) {
		cn_recent_clear();
	}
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
	cn_recent_open();
	if (origin == CN_VOLUME_IMAGE || origin == CN_VOLUME_UNKNOWN) {
		is_own_volume = is_marked || origin == CN_VOLUME_UNKNOWN;
		adopt_volume(old_root, origin == CN_VOLUME_IMAGE);
		return;
	}
	cn_table_begin(found->root);
	cn_recent_vouch();
	if (origin == CN_VOLUME_EMPTY) {
		cn_recent_clear();
		/* A device still has the data of an unfinished restore. */
		cn_table_set(0, found->form != CN_INDEX_EMPTY ? cn_volume_n_blocks() : 0,
			CN_BLOCK_UNFREED);
	} else if (found->is_outdated || cn_own_log_proves_outdated(found) || knows_no_block()) {
		cn_table_set(0, cn_volume_n_blocks(), CN_BLOCK_UNKNOWN);
		repair_outdated(found);
	} else if (found->form != CN_INDEX_TABLE) {
		begin_migration(found);
	} else {
		cn_journal_recover();
		cn_blocks_evidence = found->evidence;
		cn_blocks_suspect = found->evidence.blocks[0] - 1;
		if (cn_device_checkpoint().index < found->evidence.label_index ||
			cn_own_log_proves_write_lost(found)) {
			repair_outdated(found);
		}
	}
}
