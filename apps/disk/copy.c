/* SPDX-License-Identifier: BSD-3-Clause */
/* The replica's state machine; see copy.h. */
#include "apps/disk/copy.h"

#include "apps/disk/freeze.h"
#include "apps/disk/lookahead.h"
#include "apps/disk/staleness.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#define CHUNK_DATA_MAX (CORONET_CHUNK_MAX - 4096u)
/** What one call of digest() reads, while requests wait [bytes]. */
#define PART_LEN (1u << 20)
/** Within this time a commit comes if one can, or a peer turns to another donor. */
#define SUSPECT_STALL_MS 2000u
_Static_assert(PART_LEN <= CN_MEDIUM_READ_MAX, "a part is read at once");

struct cn_copy cn_copy;

/** The snapshot that is being read. */
static struct snapshot {
	struct cn_disk_state state; /**< its size is 0 once it is sent */
	uint64_t offset, end;
	uint64_t hole;   /**< the last one that was searched for */
	bool is_in_data; /**< the last read ended in data */
} snapshot;

/** Of a volume in a file. A device has its label instead. */
static struct cn_witnesses witnesses;
/**
 * The end of this node's log when its volume became suspect; 0: not known yet. A replica applies
 * only what is in its own log, so no later record can explain a difference.
 */
static uint64_t replay_end;
/** Of a suspect volume. */
static struct suspicion {
	bool is_explained;   /**< each suspect has the bytes of a record in the own log */
	uint64_t stalled_at; /**< since then too few voters are current for a commit; or 0 */
} suspicion;

static uint64_t hash_words(uint64_t sum, const uint64_t *words, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		sum = (sum + le64toh(words[i])) * 0x9E3779B97F4A7C15u;
		sum ^= sum >> 29;
		sum *= 0xBF58476D1CE4E5B9u;
		sum ^= sum >> 32;
	}
	return sum;
}

static uint64_t hash_block(uint64_t offset)
{
	uint64_t words[CN_WITNESS_BLOCK_LEN / sizeof(uint64_t)] = {0};

	/* What lies beyond the end counts as zeros, which it is once the volume has grown. */
	if (!cn_volume_read(words, sizeof words, offset) && errno != 0) {
		return CN_WITNESS_UNREADABLE;
	}
	return hash_words(1, words, sizeof words / sizeof *words);
}

struct cn_stored_witnesses cn_copy_witnesses(void)
{
	return cn_settings.device == NULL ? cn_witness_store(&witnesses, hash_block)
					  : (struct cn_stored_witnesses){0};
}

/** Takes a checkpoint while requests wait. The volume must be synced. */
static void store_checkpoint(void)
{
	const struct cn_stored_witnesses stored = cn_copy_witnesses();

	cn_volume_write_label(&cn_copy.applied);
	cn_volume_sync_label();
	cn_index_write(&cn_copy.applied, &stored);
	cn_index_sync();
}

/** The checkpoint goes first, so that a crash cannot leave it beside an emptied volume. */
static void erase_copy(void)
{
	cn_freeze_lose_all();
	cn_copy = (struct cn_copy){
		.origin = CN_VOLUME_CHECKPOINTED, .n_restores = cn_copy.n_restores + 1};
	cn_index_write(&cn_copy.applied, &(struct cn_stored_witnesses){0});
	cn_index_sync();
	cn_witness_record_erase(&witnesses);
	cn_volume_resize(0);
	cn_volume_resize(cn_copy_size());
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

/** The log or a snapshot has set the size. */
static void follow_size(void)
{
	if (cn_settings.size < cn_copy.applied.state.first_size) {
		cn_volume_refuse_size(cn_copy_size());
	}
	cn_volume_resize(cn_copy_size());
	cn_copy.is_clipped = false;
}

/** Ends the suspicion once the log has explained every difference. */
static void clear_suspicion(void)
{
	if (cn_copy.origin == CN_VOLUME_SUSPECT && !cn_witness_has_suspect(&witnesses)) {
		cn_index_set_replay_end(0);
		cn_copy.origin = CN_VOLUME_CHECKPOINTED;
	}
}

static bool is_past_replay(uint64_t index)
{
	return cn_copy.origin == CN_VOLUME_SUSPECT && replay_end != 0 && index > replay_end;
}

static void declare_outdated(void)
{
	/* The log grows from here on, and must not clear the suspects at another start. */
	cn_index_set_replay_end(replay_end);
	nbdkit_error("%s: the volume is older than `index`: it lacks writes, as if put back from a "
		     "copy; the log or another node fills it again, and its clients wait. If no "
		     "node has a current volume, adopt the best one as an image",
		cn_settings.dir);
	cn_copy = (struct cn_copy){
		.origin = CN_VOLUME_OUTDATED, .n_restores = cn_copy.n_restores + 1};
}

/** Compares a file with its checkpoint. What the own log leaves open, the replay decides. */
static void judge_file(const struct cn_index *found)
{
	uint64_t proven_at = 0;

	cn_witness_load(&witnesses, &found->witnesses, hash_block);
	if (cn_witness_has_suspect(&witnesses)) {
		struct cn_witnesses unexplained = witnesses;

		proven_at = cn_lookahead_judge(found, &unexplained);
		suspicion.is_explained = !cn_witness_has_suspect(&unexplained);
	}
	replay_end = proven_at != 0 ? proven_at : found->replay_end;
	cn_copy.origin = CN_VOLUME_SUSPECT;
	if (proven_at != 0) {
		declare_outdated();
	}
	clear_suspicion();
}

bool cn_copy_detect_outdated(const struct coronet_replica_status *status)
{
	if (cn_copy.origin != CN_VOLUME_SUSPECT) {
		return false;
	}
	replay_end = replay_end != 0 ? replay_end : status->logged;
	if (2 * status->current > status->voters) {
		suspicion.stalled_at = 0;
	} else if (status->current != 0 && suspicion.stalled_at == 0) {
		suspicion.stalled_at = cn_disk_now_ms();
	}
	if (!is_past_replay(cn_copy.applied.index) && status->state != CORONET_REPLICA_READY &&
		status->reason != CORONET_REASON_NOT_ADDED) {
		return false;
	}
	declare_outdated();
	return true;
}

enum cn_record_verdict cn_copy_apply(const struct coronet_write *write)
{
	enum cn_record_verdict verdict = CN_RECORD_INVALID;
	struct cn_record record = {0};

	/* The volume is outdated. Until the poll ends, no record may hide that. */
	if (is_past_replay(write->index)) {
		cn_copy.applied.index = write->index;
		return verdict;
	}
	/* Such a log begins with an empty disk, and the volume may even be another disk's. */
	if (cn_copy.origin == CN_VOLUME_OUTDATED && cn_copy.applied.index == 0 &&
		cn_volume_has_whole_log()) {
		erase_copy();
	}
	if (cn_record_decode(write->data, write->len, &record)) {
		verdict = cn_record_judge(&cn_copy.applied.state, &record, write->index);
	}
	if (verdict == CN_RECORD_ACCEPTED && record.kind == CN_RECORD_SIZE) {
		follow_size();
	} else if (verdict == CN_RECORD_ACCEPTED && record.kind <= CN_RECORD_ALLOCATE) {
		const struct cn_record written = clip(record);

		cn_volume_apply(&written);
		cn_witness_record_write(&witnesses, &written);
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
	clear_suspicion();
	/* A start does not trust data without a checkpoint. */
	if (cn_copy.origin != CN_VOLUME_CHECKPOINTED && cn_copy.origin != CN_VOLUME_SUSPECT &&
		!cn_copy.is_clipped) {
		cn_volume_sync();
		cn_witness_record_erase(&witnesses); /* an outdated volume's are still suspect */
		store_checkpoint();
		cn_copy.origin = CN_VOLUME_CHECKPOINTED;
	}
	return verdict;
}

/**
 * A snapshot must have every write up to its index, or the peer would serve old data. A device that
 * is older than `index` meets that: its replica has resumed from the label. If it waited until it
 * is up to date, it could wait for a commit that needs this very snapshot.
 *
 * A clipped volume may lack writes, until the log has this node's size.
 *
 * @return why this node gives no snapshot; NULL: it does
 */
static const char *snapshot_obstacle(void)
{
	if ((cn_copy.origin == CN_VOLUME_SUSPECT && !suspicion.is_explained) ||
		(cn_copy.origin == CN_VOLUME_OUTDATED && cn_copy.applied.index == 0)) {
		return "the volume may be an old copy; start a node that has a current one";
	}
	return cn_copy.is_clipped ? "a write did not fit the volume; give all nodes the same size="
				  : NULL;
}

/**
 * A suspect volume that has the bytes of its logged records is probably ahead of its checkpoint.
 * It may also be an old copy that has had those bytes all along, beside a record that is dropped.
 * So only a commit clears it, and it gives a snapshot only if no commit can come without one.
 */
static bool awaits_commit(void)
{
	return cn_copy.origin == CN_VOLUME_SUSPECT &&
	       (suspicion.stalled_at == 0 ||
		       cn_disk_now_ms() - suspicion.stalled_at < SUSPECT_STALL_MS);
}

static bool snapshot_begin(void *context)
{
	static const char *logged;
	const char *obstacle = snapshot_obstacle();

	(void)context;
	if (obstacle != NULL && obstacle != logged) {
		nbdkit_error(
			"%s: another node gets no snapshot, since %s", cn_settings.dir, obstacle);
	}
	logged = obstacle;
	snapshot = (struct snapshot){.state = cn_copy.applied.state, .end = cn_copy_size()};
	return obstacle == NULL && !awaits_commit();
}

/** @return true if the chunk's block at this place is all zeros */
static bool is_zero_block(const struct cn_record *chunk, size_t at)
{
	return cn_disk_is_zero((const uint8_t *)chunk->data + at,
		cn_disk_min(CN_VOLUME_BLOCK_LEN, chunk->len - at));
}

/**
 * Cuts the zeros off both ends of a chunk that has data, and ends it at the volume's next hole. The
 * peer stores each chunk before it applies it, so a sparse volume would otherwise need many times
 * its own space there. Zeros that have space here stay, so that they do not split a chunk.
 */
static void narrow_chunk(struct cn_record *chunk)
{
	size_t end = CN_VOLUME_BLOCK_LEN;

	while (is_zero_block(chunk, 0)) {
		chunk->data = (const uint8_t *)chunk->data + CN_VOLUME_BLOCK_LEN;
		chunk->offset += CN_VOLUME_BLOCK_LEN;
		chunk->len -= CN_VOLUME_BLOCK_LEN;
	}
	for (size_t at = end; at < chunk->len; at += CN_VOLUME_BLOCK_LEN) {
		const bool has_gap = at != end;

		if (is_zero_block(chunk, at)) {
			continue;
		}
		if (has_gap && snapshot.hole < chunk->offset + end) {
			snapshot.hole = cn_volume_next_hole(chunk->offset + end, snapshot.end);
		}
		if (has_gap && snapshot.hole < chunk->offset + at) {
			snapshot.offset = chunk->offset + at;
			break;
		}
		end = at + CN_VOLUME_BLOCK_LEN;
	}
	snapshot.is_in_data = end >= chunk->len;
	chunk->len = cn_disk_min(end, chunk->len);
}

/** Holes are left out. Finding one waits for a sync on ZFS, so only zeros prompt a search. */
static long snapshot_read(void *context, void *buf)
{
	uint8_t *data = (uint8_t *)buf + CN_RECORD_HEADER_MAX;
	struct cn_record chunk = {.kind = CN_RECORD_EXTENT, .data = data};

	(void)context;
	if (snapshot.state.size != 0) {
		cn_record_encode_state(&snapshot.state, data);
		snapshot.state.size = 0;
		chunk.kind = CN_RECORD_STATE;
		chunk.len = CN_DISK_STATE_LEN;
		return (long)cn_record_encode(&chunk, buf);
	}
	chunk.offset = snapshot.is_in_data ? snapshot.offset
					   : cn_volume_next_data(snapshot.offset, snapshot.end);
	chunk.len = snapshot.end - chunk.offset < CHUNK_DATA_MAX ? snapshot.end - chunk.offset
								 : CHUNK_DATA_MAX;
	if (chunk.len == 0 || !cn_volume_read(data, chunk.len, chunk.offset)) {
		return chunk.len == 0 ? 0 : -1;
	}
	snapshot.offset = chunk.offset + chunk.len;
	if (cn_disk_is_zero(data, chunk.len)) {
		snapshot.is_in_data = false;
		chunk.data = NULL;
	} else {
		narrow_chunk(&chunk);
	}
	return (long)cn_record_encode(&chunk, buf);
}

static void snapshot_end(void *context)
{
	(void)context;
}

static void restore_begin(void *context)
{
	(void)context;
	if (cn_copy.origin == CN_VOLUME_IMAGE) {
		cn_volume_refuse_image();
	}
	if (cn_copy.origin == CN_VOLUME_UNKNOWN) {
		cn_volume_set_aside();
	}
	erase_copy();
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	struct cn_record chunk;

	(void)context;
	if (!cn_record_decode(data, len, &chunk)) {
		return false;
	}
	if (chunk.kind == CN_RECORD_EXTENT) {
		chunk = clip(chunk);
		cn_volume_fill(&chunk);
		cn_witness_record_chunk(&witnesses, &chunk);
		return true;
	}
	if (chunk.kind != CN_RECORD_STATE || chunk.data == NULL || chunk.len != CN_DISK_STATE_LEN) {
		return false;
	}
	cn_copy.applied.state = cn_record_decode_state(chunk.data);
	follow_size();
	return true;
}

/**
 * The digest is of what the medium has. The page cache can still hold the right bytes of a block
 * that is damaged there, and a check would then call a volume equal that differs after a reboot.
 *
 * A hole counts as zeros, since the nodes' file systems may place holes differently.
 */
static bool digest(void *context, uint64_t part, uint64_t *ret, uint64_t *ret_next)
{
	static uint64_t words[PART_LEN / sizeof(uint64_t)];
	static uint8_t space[CN_MEDIUM_SPACE_LEN];
	const uint64_t size = cn_copy_size();
	const uint64_t offset = part <= size / PART_LEN ? part * PART_LEN : size;
	const size_t len = size - offset < PART_LEN ? size - offset : PART_LEN;
	uint64_t next = offset + len;
	const void *stored;

	(void)context;
	if (cn_copy.is_clipped || cn_copy_is_in_doubt()) {
		return false;
	}
	cn_volume_finish_erases(offset, len);
	stored = cn_volume_read_medium(space, len, offset);
	if (stored == NULL) {
		nbdkit_error("%s: the check cannot read MiB %" PRIu64
			     " of the volume: %s; replace the medium, and the other nodes fill it",
			cn_settings.dir, part, strerror(errno));
		return false;
	}
	memcpy(words, stored, len);
	memset((uint8_t *)words + len, 0, PART_LEN - len);
	if (cn_disk_is_zero(words, len)) {
		next = cn_volume_next_data(next, size);
	}
	*ret = hash_words(size, words, PART_LEN / sizeof *words);
	*ret_next = next < size ? next / PART_LEN : 0;
	return true;
}

void cn_copy_restored(uint64_t index)
{
	cn_copy.applied.index = index;
	cn_copy.restored_at = index;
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
	if (cn_copy.origin == CN_VOLUME_CHECKPOINTED && cn_settings.device == NULL) {
		judge_file(&found);
	}
	config->own_state = true;
	config->snapshot_begin = snapshot_begin;
	config->snapshot_read = snapshot_read;
	config->snapshot_end = snapshot_end;
	config->restore_begin = restore_begin;
	config->restore_chunk = restore_chunk;
	config->digest = digest;
}
