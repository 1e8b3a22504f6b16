/* SPDX-License-Identifier: BSD-3-Clause */
/* The replica's state machine; see copy.h. */
#include "apps/disk/copy.h"

#include "apps/disk/migration.h"
#include "apps/disk/recent.h"
#include "apps/disk/reclaim.h"
#include "apps/disk/repair.h"
#include "apps/disk/staleness.h"

#include <inttypes.h>
#include <string.h>

#define CHUNK_DATA_MAX (CORONET_CHUNK_MAX - 4096u)
/** What one call of digest() reads, while requests wait [bytes]. */
#define PART_LEN (1u << 20)
/** What one page of the table covers [bytes]. */
#define PAGE_SPAN ((uint64_t)CN_TABLE_ENTRIES * CN_BLOCK_LEN)

struct cn_copy cn_copy;

/** The snapshot that is being read. */
static struct snapshot {
	struct cn_disk_state state; /**< its size is 0 once it is sent */
	uint64_t offset, end;
} snapshot;

/**
 * A start does not trust data without a checkpoint, so `index` stays as it is until the first
 * record. A clipped copy may lack writes, so its checkpoint has the index 0, which voids it.
 */
uint64_t cn_copy_seal(void)
{
	const struct cn_checkpoint at =
		cn_copy.is_clipped ? (struct cn_checkpoint){0} : cn_copy.applied;

	cn_blocks_seal(cn_copy.origin == CN_VOLUME_CHECKPOINTED ? &at : NULL);
	return cn_migration_is_outdated() ? 0 : at.index;
}

/** Takes a checkpoint while requests wait. */
static void store_checkpoint(void)
{
	(void)cn_copy_seal();
	cn_blocks_commit();
}

/** Unlocks the table after a change, and takes a checkpoint if the memory for changes is full. */
static void end_change(void)
{
	pthread_mutex_unlock(&cn_table_lock);
	if (cn_blocks_load() >= 100) {
		store_checkpoint();
	}
}

/** @return the record, clipped to the volume */
static struct cn_record clip(struct cn_record record)
{
	const uint64_t size = cn_copy_size();

	if (!cn_record_fits(&record, size)) {
		if (!cn_copy.is_clipped) {
			nbdkit_error("%s: a write at %" PRIu64
				     " does not fit the volume; the log grows until a majority "
				     "of the voters runs with the same size=",
				cn_settings.dir, record.offset);
		}
		cn_copy.is_clipped = true;
		record.len = record.offset < size ? size - record.offset : 0;
	}
	return record;
}

/** The log or a snapshot has set the size. The caller has locked the table. */
static void follow_size(void)
{
	if (cn_settings.size < cn_copy.applied.state.first_size) {
		cn_volume_refuse_size(cn_copy_size());
	}
	cn_blocks_resize(cn_copy_size());
	cn_copy.is_clipped = false;
}

/**
 * A writer has counted on the space of earlier trims, and a snapshot needs that of the volume's old
 * content. The caller has locked the table.
 */
static void make_room(const struct cn_record *record)
{
	if (record->data != NULL && cn_reclaim_may_be_due()) {
		pthread_mutex_unlock(&cn_table_lock);
		(void)cn_reclaim_room(record->offset, record->len, true); /* the reserve remains */
		pthread_mutex_lock(&cn_table_lock);
	}
}

/**
 * The volume's bytes stay, since they may be the last sound copy of a block that the snapshot
 * lacks. The checkpoint is voided before the table is emptied, or a crash could leave it beside
 * other content.
 */
static void restore_begin(void *context)
{
	(void)context;
	if (cn_copy.origin == CN_VOLUME_IMAGE) {
		cn_volume_refuse_image();
	}
	store_checkpoint(); /* A start ignores the journal of a void checkpoint. */
	pthread_mutex_lock(&cn_table_lock);
	cn_repair_note_applied(NULL, 0);
	cn_reclaim_await(0, CN_NO_BLOCK);
	cn_freeze_lose_all();
	if (cn_copy.origin == CN_VOLUME_UNKNOWN) {
		cn_volume_set_aside();
		cn_volume_resize(cn_volume_size);
	}
	cn_migration_trust_volume();
	pthread_mutex_unlock(&cn_table_lock);
	cn_copy.n_restores++;
	cn_copy.applied = (struct cn_checkpoint){0};
	cn_copy.origin = CN_VOLUME_CHECKPOINTED;
	cn_copy.is_clipped = false;
	store_checkpoint();
	pthread_mutex_lock(&cn_table_lock);
	/* A file that cannot punch holes would keep its old data and their space for ever. */
	if (cn_settings.device == NULL &&
		!cn_volume_erase(cn_volume_n_blocks(), cn_volume_n_blocks() + 1, false)) {
		cn_blocks_resize(0);
		cn_blocks_resize(cn_copy_size());
	}
	cn_blocks_apply(&(struct cn_record){.len = cn_volume_n_blocks() * CN_BLOCK_LEN});
	end_change();
}

/** An outdated volume's replica begins at index 0, so its log can fill it as a snapshot does. */
static void begin_replay(void)
{
	if (!cn_volume_has_whole_log()) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"the volume is outdated, and its log begins with an image; adopt it again");
	}
	restore_begin(NULL);
}

enum cn_record_verdict cn_copy_apply(const struct coronet_write *write)
{
	enum cn_record_verdict verdict = CN_RECORD_INVALID;
	struct cn_record record = {0};
	struct cn_record written = {0};

	if (cn_migration_is_outdated()) {
		begin_replay();
	}
	if (cn_record_decode(write->data, write->len, &record)) {
		verdict = cn_record_judge(&cn_copy.applied.state, &record, write->index);
	}
	pthread_mutex_lock(&cn_table_lock);
	if (verdict == CN_RECORD_ACCEPTED && record.kind == CN_RECORD_SIZE) {
		follow_size();
	} else if (verdict == CN_RECORD_ACCEPTED && record.kind <= CN_RECORD_ALLOCATE) {
		written = clip(record);
		make_room(&written);
		cn_blocks_apply(&written);
		cn_staleness_note_write(record.client, record.offset, record.len);
	} else if (verdict == CN_RECORD_ACCEPTED && record.kind == CN_RECORD_CONNECT_EXCLUSIVE &&
		   record.client == 0) {
		cn_copy.exclusive_since = cn_record_opened(&record, write->index);
	} else if (verdict == CN_RECORD_INVALID && record.kind != CN_RECORD_SIZE) {
		nbdkit_error("%s: write %" PRIu64 " does not fit the disk, and is dropped; check "
			     "size= and group= on node %" PRIu32,
			cn_settings.dir, write->index, write->sender.node);
	}
	cn_copy.applied.index = write->index;
	cn_repair_note_applied(&written, write->index);
	end_change();
	if (cn_copy.origin != CN_VOLUME_CHECKPOINTED && !cn_copy.is_clipped) {
		cn_copy.origin = CN_VOLUME_CHECKPOINTED;
		store_checkpoint();
	}
	return verdict;
}

/** A snapshot must have every write up to its index, which a clipped or old volume may lack. */
static bool snapshot_begin(void *context)
{
	static bool has_refused;

	(void)context;
	if (cn_copy.is_clipped && !has_refused) {
		nbdkit_error("%s: another node gets no snapshot, since a write did not fit the "
			     "volume; give all nodes the same size=",
			cn_settings.dir);
	}
	has_refused = cn_copy.is_clipped;
	snapshot = (struct snapshot){.state = cn_copy.applied.state, .end = cn_copy_size()};
	return !cn_copy.is_clipped && !cn_migration_is_outdated();
}

/** A chunk may be up to half zeros, or scattered blocks would each cost a round trip. */
static uint64_t end_of_chunk(uint64_t offset)
{
	const uint64_t limit = cn_disk_min(snapshot.end, offset + CHUNK_DATA_MAX);
	uint64_t end = offset;

	for (uint64_t at = offset, data_len = 0; at < limit;
		at = cn_blocks_next_data(NULL, end, limit)) {
		const uint64_t hole = cn_blocks_next_hole(NULL, at, limit);

		data_len += hole - at;
		if (hole - offset > 2 * data_len) {
			break;
		}
		end = hole;
	}
	return end;
}

/**
 * Zeros are left out. A block that this node lacks is named with its entry, so that the peer can
 * verify its own bytes, or else repairs it later. A peer without a repair would refuse that
 * snapshot for ever, so beside one it fails, and another is asked.
 */
static long snapshot_read(void *context, void *buf)
{
	uint8_t *data = (uint8_t *)buf + CN_RECORD_HEADER_MAX;
	struct cn_record chunk = {.kind = CN_RECORD_EXTENT, .data = data};
	uint64_t end;

	(void)context;
	if (snapshot.state.size != 0) {
		cn_record_encode_state(&snapshot.state, data);
		snapshot.state.size = 0;
		chunk.kind = CN_RECORD_STATE;
		chunk.len = CN_DISK_STATE_LEN;
		return (long)cn_record_encode(&chunk, buf);
	}
	chunk.offset = cn_blocks_next_data(NULL, snapshot.offset, snapshot.end);
	if (chunk.offset == snapshot.end) {
		return 0;
	}
	/* Unhashed blocks may all be zeros. A search through them would hold up the requests. */
	end = cn_disk_min(snapshot.end, (chunk.offset / PAGE_SPAN + 1) * PAGE_SPAN);
	(void)cn_migration_hash(chunk.offset / CN_BLOCK_LEN, cn_blocks_up_to(end + CHUNK_DATA_MAX));
	if ((snapshot.offset = cn_blocks_next_data(NULL, chunk.offset, end)) == end) {
		chunk.len = end - chunk.offset;
		chunk.data = NULL;
		return (long)cn_record_encode(&chunk, buf);
	}
	chunk.offset = snapshot.offset;
	end = end_of_chunk(chunk.offset);
	chunk.len = cn_blocks_read(&(struct cn_reading){0}, data, end - chunk.offset, chunk.offset);
	if (chunk.len == 0) {
		const uint64_t block = chunk.offset / CN_BLOCK_LEN;
		uint64_t entry;

		cn_blocks_suspect = block;
		if (!cn_repair_has_all_running()) {
			return -1;
		}
		pthread_mutex_lock(&cn_table_lock);
		entry = cn_table_get(block);
		end = entry == CN_BLOCK_UNKNOWN ? cn_table_run_end(block) : block + 1;
		pthread_mutex_unlock(&cn_table_lock);
		chunk = (struct cn_record){.kind = CN_RECORD_UNKNOWN,
			.offset = chunk.offset,
			.len = cn_disk_min(end, cn_blocks_up_to(snapshot.end)) * CN_BLOCK_LEN -
			       chunk.offset,
			.seen = entry};
	}
	snapshot.offset = cn_disk_min(chunk.offset + chunk.len, snapshot.end);
	return (long)cn_record_encode(&chunk, buf);
}

static void snapshot_end(void *context)
{
	(void)context;
}

/** Writes no block of zeros, so that the volume is as sparse as the snapshot's source. */
static void fill_extent(struct cn_record rest)
{
	while (rest.data != NULL && rest.len != 0) {
		const uint8_t *data = rest.data;
		struct cn_record run = rest;
		size_t n = 0;

		for (run.len = 0; run.len < rest.len; run.len += n, n = 0) {
			n = cn_disk_part_len(
				rest.offset + run.len, rest.offset + rest.len, CN_BLOCK_LEN);
			if (cn_disk_is_zero(data + run.len, n)) {
				break;
			}
		}
		cn_blocks_apply(&run);
		rest.data = data + run.len + n;
		rest.offset += run.len + n;
		rest.len -= run.len + n;
	}
}

/** The volume's bytes count again if they have the hash, and an adoption must not trim them. */
static void keep_gap(const struct cn_record *gap)
{
	const uint64_t end =
		cn_disk_min(cn_blocks_up_to(gap->offset + gap->len), cn_volume_n_blocks());
	const uint64_t block = cn_disk_min(gap->offset / CN_BLOCK_LEN, end);
	const bool has_hash = end == block + 1 && gap->seen != 0 && cn_table_is_hash(gap->seen);

	cn_table_set(block, end, has_hash ? gap->seen : CN_BLOCK_UNKNOWN);
	cn_recent_note(block, end, CN_BLOCK_UNKNOWN, NULL);
	cn_blocks_suspect = block;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	struct cn_record chunk;

	(void)context;
	if (!cn_record_decode(data, len, &chunk)) {
		return false;
	}
	if (chunk.kind != CN_RECORD_EXTENT && chunk.kind != CN_RECORD_UNKNOWN &&
		(chunk.kind != CN_RECORD_STATE || chunk.data == NULL ||
			chunk.len != CN_DISK_STATE_LEN)) {
		return false;
	}
	pthread_mutex_lock(&cn_table_lock);
	if (chunk.kind == CN_RECORD_EXTENT) {
		chunk = clip(chunk);
		make_room(&chunk);
		fill_extent(chunk);
	} else if (chunk.kind == CN_RECORD_UNKNOWN) {
		keep_gap(&chunk);
	} else {
		cn_copy.applied.state = cn_record_decode_state(chunk.data);
		follow_size();
	}
	end_change();
	return true;
}

/**
 * The digest is of what the medium has: the page cache can still hold the right bytes of a block
 * that is damaged there. A damaged block gives none, since it is repaired without a refill.
 */
static bool digest(void *context, uint64_t part, uint64_t *ret, uint64_t *ret_next)
{
	static uint64_t words[PART_LEN / sizeof(uint64_t)];
	const uint64_t size = cn_copy_size();
	const uint64_t offset = part <= size / PART_LEN ? part * PART_LEN : size;
	const size_t len = size - offset < PART_LEN ? size - offset : PART_LEN;
	const uint64_t next = cn_blocks_next_data(NULL, offset + len, size);
	size_t n_sound;

	(void)context;
	if (cn_copy.is_clipped) {
		return false;
	}
	(void)cn_migration_hash(
		offset / CN_BLOCK_LEN, cn_blocks_up_to(offset + len)); /* for speed */
	n_sound =
		cn_blocks_read(&(struct cn_reading){.source = CN_FROM_MEDIUM}, words, len, offset);
	if (n_sound != len) {
		cn_blocks_suspect = (offset + n_sound) / CN_BLOCK_LEN;
		nbdkit_error("%s: the check has met a damaged block at byte %" PRIu64
			     " of the disk; check again once it is repaired",
			cn_settings.dir, offset + n_sound);
		return false;
	}
	memset((uint8_t *)words + len, 0, PART_LEN - len);
	*ret = cn_disk_hash_words(size, words, PART_LEN / sizeof *words);
	*ret_next = next < size ? next / PART_LEN : 0;
	return true;
}

void cn_copy_restored(uint64_t index)
{
	cn_copy.applied.index = index;
	cn_copy.restored_at = index;
	pthread_mutex_lock(&cn_table_lock);
	cn_repair_note_applied(NULL, index);
	pthread_mutex_unlock(&cn_table_lock);
	cn_copy.exclusive_since =
		cn_copy.applied.state.is_exclusive ? cn_copy.applied.state.first_client : 0;
	cn_staleness_note_write(0, 0, cn_copy_size());
}

void cn_copy_open(struct coronet_replica_config *config)
{
	struct cn_index found;

	cn_copy.origin = cn_volume_open(&found);
	cn_copy.applied = found.checkpoint;
	if (cn_settings.size < cn_copy.applied.state.first_size) {
		cn_disk_exit(CN_EXIT_FAILED,
			"the volume has another size, %" PRIu64
			" bytes: correct size=; a disk cannot shrink",
			cn_copy_size());
	}
	cn_migration_open(cn_copy.origin, &found);
	cn_repair_note_applied(NULL, cn_copy.applied.index);
	config->own_state = true;
	config->state_index = cn_migration_is_outdated() ? 0 : cn_copy.applied.index;
	config->snapshot_begin = snapshot_begin;
	config->snapshot_read = snapshot_read;
	config->snapshot_end = snapshot_end;
	config->restore_begin = restore_begin;
	config->restore_chunk = restore_chunk;
	config->digest = digest;
}
