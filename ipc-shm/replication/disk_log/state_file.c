/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state file. It has two copies of one sector, in separate blocks, which are written and
 * synced one after the other. So either copy has all that was ever reported as stored, and damage
 * to one of them loses nothing.
 *
 * @source Raft's persistent state; rule SYNC_BEFORE_ANSWERING of the Promela model
 */
#include "ipc-shm/replication/disk_log/store_parts.h"

#include "ipc-shm/replication/disk_log/watermark.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define COPIES 2u

/** What the names in the directory tell. */
struct listing {
	bool has_state_file;
	char foreign[CN_FILE_NAME_MAX]; /**< the start of one such name */
	uint64_t first_segment;
	uint64_t last_segment;
	uint64_t first_snapshot; /**< a later one may be unfinished */
	uint64_t highest;
};

static void keep_lowest(uint64_t *lowest, uint64_t number)
{
	if (*lowest == 0 || number < *lowest) {
		*lowest = number;
	}
}

static void note_name(void *context, const char *name)
{
	struct listing *listing = context;
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	if (kind == CN_FILE_STATE) {
		listing->has_state_file = true;
	} else if (kind == CN_FILE_FOREIGN) {
		(void)snprintf(listing->foreign, sizeof listing->foreign, "%s", name);
	} else if (kind == CN_FILE_SNAPSHOT) {
		keep_lowest(&listing->first_snapshot, number);
	} else if (kind == CN_FILE_SEGMENT) {
		keep_lowest(&listing->first_segment, number);
		listing->last_segment = CN_MAX(listing->last_segment, number);
	}
	listing->highest = CN_MAX(listing->highest, number);
}

/** Takes the newer valid copy, if there is one. */
static int read_copies(struct cn_store *store, int file)
{
	store->has_bad_copy = false;
	for (unsigned i = 0; i < COPIES; i++) {
		struct cn_file_header copy;
		const int rc = store->fs->read(
			store->fs, file, &copy, sizeof copy, (uint64_t)i * CN_FS_BLOCK);
		const enum cn_header_check check =
			rc < 0 ? CN_HEADER_BAD : cn_format_check_header(&copy, CN_FILE_STATE);

		if (cn_store_is_shortage(-rc)) {
			(void)cn_store_cannot(store, CN_IO_UNAVAILABLE, CN_STATE_FILE, "read", rc);
			return rc;
		}
		store->has_bad_copy |= check == CN_HEADER_BAD;
		if (check == CN_HEADER_UNSUPPORTED) {
			(void)cn_store_say(store, CN_IO_REFUSED, CN_STATE_FILE,
				"written in a later format than %u, or in another byte order; use "
				"the version of Coronet that wrote it",
				CN_FORMAT_VERSION);
			return -EPROTONOSUPPORT;
		}
		if (check == CN_HEADER_VALID &&
			(!store->has_state || copy.number > store->state.number)) {
			store->state = copy;
			store->has_state = true;
			store->weaker_copy = 1 - i;
		}
	}
	return 0;
}

static enum cn_io read_header_of(
	struct cn_store *store, enum cn_file_kind kind, uint64_t number, struct cn_file_header *ret)
{
	struct cn_open_file file = {.file = -1};
	const int rc = cn_store_open_file(store, kind, number, 0, &file);
	const enum cn_io io = rc < 0 ? cn_store_read_failed(store, file.name, 0, rc)
				     : cn_store_read_header(store, &file, kind, ret);

	cn_store_close_file(store, &file);
	return io;
}

static void set_damaged(struct cn_store *store, const char *cause)
{
	store->state.mark = CN_MARK_DAMAGE;
	store->has_state = true;
	store->damaged = true;
	(void)cn_store_say(store, CN_IO_DAMAGE, CN_STATE_FILE, "%s", cause);
}

static void name_all_files(struct cn_store *store, const struct listing *listing)
{
	store->state.state.first_segment = listing->first_segment;
	store->state.state.last_segment = listing->last_segment;
	store->state.state.snapshot = listing->first_snapshot;
}

static enum cn_io salvage_from(struct cn_store *store, enum cn_file_kind kind, uint64_t number)
{
	struct cn_file_header header = {0};
	const enum cn_io io = read_header_of(store, kind, number, &header);

	if (io == CN_IO_OK) {
		header.number = store->state.number;
		header.promise = CN_MAX(header.promise, store->state.promise);
		store->state = header;
		memset(store->state.room, 0, sizeof store->state.room);
		store->state.state.founders =
			kind == CN_FILE_SEGMENT ? header.segment.founders : header.snapshot.voters;
	}
	return io;
}

/** Every file's header has the identity, so the log outlives the state file for an operator. */
static int salvage(struct cn_store *store, const struct listing *listing)
{
	enum cn_io io = salvage_from(store, CN_FILE_SEGMENT, listing->last_segment);

	if (io == CN_IO_DAMAGE) {
		io = salvage_from(store, CN_FILE_SEGMENT, listing->first_segment);
	}
	if (io == CN_IO_DAMAGE) {
		io = salvage_from(store, CN_FILE_SNAPSHOT, listing->first_snapshot);
	}
	if (io != CN_IO_OK && io != CN_IO_DAMAGE) {
		return io == CN_IO_REFUSED ? -EPROTONOSUPPORT : -EIO;
	}
	if (io == CN_IO_DAMAGE && !listing->has_state_file && listing->foreign[0] != '\0') {
		(void)cn_store_say(store, CN_IO_REFUSED, NULL,
			"it has no " CN_STATE_FILE ", and no file with a replica's header; name "
			"another directory, or empty this one");
		return -ENOTEMPTY;
	}
	name_all_files(store, listing);
	set_damaged(store, listing->has_state_file ? "offsets 0 and 4096: both copies are bad"
						   : "the file is missing");
	return 0;
}

/** A search for a segment that was written after the state. */
struct search {
	struct cn_store *store;
	enum cn_io io; /**< CN_IO_DAMAGE: there is one */
};

/** A mirror replaces its copy by one with another salt, whose files are there a moment earlier. */
static bool is_of_other_copy(struct cn_store *store, const char *name)
{
	struct cn_file_header header;
	const int file = store->state.replica == 0 ? store->fs->open(store->fs, name, 0) : -1;
	bool is_other;

	if (file < 0) {
		return false;
	}
	is_other = store->fs->read(store->fs, file, &header, sizeof header, 0) == 0 &&
		   cn_format_check_header(&header, CN_FILE_SEGMENT) == CN_HEADER_VALID &&
		   header.salt != store->state.salt && store->state.mark != CN_MARK_NONE;
	store->fs->close(store->fs, file);
	return is_other;
}

/** A received snapshot has emptied the log. Its old segments may be left, but none continues it. */
static enum cn_io expect_replaced_log(struct cn_store *store, uint64_t number)
{
	struct cn_file_header snapshot = {0};
	struct cn_file_header segment = {0};
	enum cn_io io =
		read_header_of(store, CN_FILE_SNAPSHOT, store->state.state.snapshot, &snapshot);

	io = io != CN_IO_OK ? io : read_header_of(store, CN_FILE_SEGMENT, number, &segment);
	return io == CN_IO_OK && number > snapshot.number &&
			       segment.segment.previous.chain == snapshot.snapshot.point.chain
		       ? CN_IO_DAMAGE
		       : io;
}

/**
 * A spare gets a segment's name before its header, and then only the file's own key tells a batch
 * from old contents. With a header, a damaged sector shows a batch too.
 */
static bool shows_batch(const struct cn_store *store, uint64_t number,
	const struct cn_file_header *header, const struct cn_sector *first)
{
	const uint64_t key = cn_format_file_key(store->state.salt, number);
	const enum cn_sector_check check =
		cn_format_check_sector(first, CN_FS_BLOCK, key, header->segment.old_key);

	return header->version == 0 ? check == CN_SECTOR_VALID
				    : first->n_sectors != 0 && check != CN_SECTOR_UNWRITTEN;
}

/** A segment gets its first batch only after the state names it. */
static void search_later_segment(void *context, const char *name)
{
	struct search *search = context;
	struct cn_store *store = search->store;
	const struct cn_file_header *state = &store->state;
	struct cn_file_header header;
	struct cn_sector first;
	uint64_t number;
	int file;
	int rc;

	if (search->io != CN_IO_OK || cn_format_parse_name(name, &number) != CN_FILE_SEGMENT ||
		number <= state->state.last_segment || is_of_other_copy(store, name)) {
		return;
	}
	rc = file = store->fs->open(store->fs, name, 0);
	if (file >= 0) {
		rc = store->fs->read(store->fs, file, &header, sizeof header, 0);
		rc = rc < 0 ? rc
			    : store->fs->read(store->fs, file, &first, sizeof first, CN_FS_BLOCK);
		store->fs->close(store->fs, file);
	}
	if (rc < 0 && rc != -ENODATA) {
		search->io = cn_store_read_failed(store, name, CN_FS_BLOCK, rc);
	} else if (rc == 0 && shows_batch(store, number, &header, &first)) {
		search->io = state->state.last_segment == 0 && state->state.snapshot != 0
				     ? expect_replaced_log(store, number)
				     : CN_IO_DAMAGE;
	}
}

/** Salvages a state that is older than the watermark or a segment: it would have entries deleted.
 */
static int check_age(struct cn_store *store, const struct listing *listing)
{
	struct search search = {store, CN_IO_OK};
	int rc = cn_watermark_read(store);

	if (rc < 0) {
		(void)cn_store_cannot(store, CN_IO_UNAVAILABLE, CN_WATERMARK_FILE, "read", rc);
		return rc;
	}
	if (store->state.number < store->watermark.record.state_number) {
		store->state.number = store->watermark.record.state_number;
		search.io = CN_IO_DAMAGE;
	}
	if (store->damaged) {
		return 0;
	}
	rc = store->fs->list(store->fs, search_later_segment, &search);
	if (rc < 0) {
		search.io = cn_store_cannot(store, CN_IO_UNAVAILABLE, NULL, "list", rc);
	}
	if (search.io != CN_IO_DAMAGE) {
		return search.io == CN_IO_OK ? 0 : -EIO;
	}
	if (listing->last_segment > store->state.state.last_segment) {
		(void)salvage_from(
			store, CN_FILE_SEGMENT, listing->last_segment); /* for a later identity */
	}
	name_all_files(store, listing);
	set_damaged(store, "the file is older than the others in the directory");
	return 0;
}

/** A running replica knows its state, whatever has become of the file. */
static int recall(struct cn_store *store)
{
	if (store->has_state && store->state.salt != store->last_written.salt) {
		(void)cn_store_say(store, CN_IO_REFUSED, NULL,
			"another replica's files have replaced those in use");
		store->error = EEXIST;
		return -EEXIST;
	}
	if (!store->has_state || store->state.number < store->last_written.number) {
		store->state = store->last_written;
		set_damaged(store, "the file was deleted or replaced while in use");
	}
	return 0;
}

static int check_owner(struct cn_store *store)
{
	const struct cn_file_header *state = &store->state;
	char name[CN_STORE_NAME_MAX + 1] = {0};

	memcpy(name, state->name, sizeof state->name);
	if (name[0] != '\0' && store->name[0] != '\0' && strcmp(name, store->name) != 0) {
		(void)cn_store_say(store, CN_IO_REFUSED, NULL,
			"it belongs to the group \"%s\", not \"%s\"; name another directory", name,
			store->name);
		return -EEXIST;
	}
	if (state->replica != 0 && store->options.replica != 0 &&
		state->replica != store->options.replica) {
		(void)cn_store_say(store, CN_IO_REFUSED, NULL,
			"it belongs to replica %" PRIu32 ", not %" PRIu32
			"; use that id, or name another directory",
			state->replica, store->options.replica);
		return -EEXIST;
	}
	if (name[0] != '\0') {
		memcpy(store->name, name, sizeof name);
	}
	memcpy(store->state.name, store->name, sizeof store->state.name);
	return 0;
}

static int read_state_file(struct cn_store *store)
{
	const int file = store->fs->open(store->fs, CN_STATE_FILE, 0);
	int rc;

	if (file < 0) {
		(void)cn_store_read_failed(store, CN_STATE_FILE, 0, file);
		return file;
	}
	rc = read_copies(store, file);
	store->fs->close(store->fs, file);
	return rc;
}

int cn_store_read_state(struct cn_store *store)
{
	struct listing listing = {0};
	int rc = store->fs->list(store->fs, note_name, &listing);

	store->state = (struct cn_file_header){
		.version = CN_FORMAT_VERSION, .salt = store->options.random};
	store->has_state = false;
	store->damaged = false;
	if (rc < 0) {
		(void)cn_store_cannot(store, CN_IO_UNAVAILABLE, NULL, "list", rc);
		return rc;
	}
	if (listing.has_state_file) {
		rc = read_state_file(store);
	}
	if (rc == 0 && store->last_written.number != 0) {
		rc = recall(store);
	}
	if (rc < 0 || store->has_state) {
		/* Nothing is left to find out. */
	} else if (listing.has_state_file || listing.last_segment + listing.first_snapshot != 0) {
		rc = salvage(store, &listing);
	} else if (listing.foreign[0] != '\0') {
		(void)cn_store_say(store, CN_IO_REFUSED, NULL,
			"it holds \"%s\" and no replica; name a replica's directory, or an empty "
			"one",
			listing.foreign);
		rc = -ENOTEMPTY;
	}
	/* The state may name a file that is missing; its number is not used again. */
	store->next_number = 1 + CN_MAX(listing.highest, CN_MAX(store->state.state.last_segment,
								 store->state.state.snapshot));
	store->next_number = CN_MAX(store->next_number, store->options.first_number);
	if (rc == 0 && !store->has_state) {
		/* The files may have vanished between the opening and the first loading. */
		store->watermark.record = (struct cn_watermark_record){0};
		store->watermark.word = NULL;
	}
	rc = rc < 0 || !store->has_state ? rc : check_age(store, &listing);
	return rc < 0 ? rc : check_owner(store);
}

/** The file gets its name only when it is whole: half of one would count as damage. */
static enum cn_io create(struct cn_store *store)
{
	struct cn_fs *fs = store->fs;
	uint8_t *blocks = (uint8_t *)store->output;
	int file;
	int rc;

	memset(blocks + CN_FS_BLOCK, 0, CN_FS_BLOCK);
	memcpy(blocks + CN_FS_BLOCK, &store->state, sizeof store->state);
	(void)fs->remove(fs, CN_NEW_STATE_FILE); /* a crash may have left one */
	file = fs->open(fs, CN_NEW_STATE_FILE, CN_FS_WRITE | CN_FS_CREATE);
	if (file < 0) {
		return cn_store_create_failed(store, CN_NEW_STATE_FILE, file);
	}
	rc = fs->write(fs, file, blocks, (size_t)COPIES * CN_FS_BLOCK, 0);
	rc = rc < 0 ? rc : fs->sync(fs, file);
	rc = rc < 0 ? rc : fs->rename(fs, CN_NEW_STATE_FILE, CN_STATE_FILE);
	rc = rc < 0 ? rc : fs->sync_names(fs);
	store->state_stamp = cn_store_stamp(store, file);
	fs->close(fs, file);
	store->has_state = store->has_state || rc == 0;
	return rc < 0 ? cn_store_create_failed(store, CN_STATE_FILE, rc) : CN_IO_OK;
}

static enum cn_io overwrite(struct cn_store *store)
{
	struct cn_fs *fs = store->fs;

	if (store->state_file < 0) {
		return cn_store_cannot(
			store, CN_IO_UNAVAILABLE, CN_STATE_FILE, "write", store->state_file);
	}
	for (unsigned i = 0; i < COPIES; i++) {
		const uint64_t offset = (uint64_t)store->weaker_copy * CN_FS_BLOCK;
		int rc = fs->write(fs, store->state_file, store->output, CN_FS_BLOCK, offset);

		rc = rc < 0 ? rc : fs->sync(fs, store->state_file);
		if (rc < 0) {
			return cn_store_write_failed(store, CN_STATE_FILE, offset, rc);
		}
		store->weaker_copy = 1 - store->weaker_copy;
	}
	store->state_stamp = cn_store_stamp(store, store->state_file);
	return CN_IO_OK;
}

enum cn_io cn_store_write_state(struct cn_store *store)
{
	enum cn_io io;

	cn_assert(store->locked && !store->options.read_only);
	cn_assert(!store->damaged || store->state.mark != CN_MARK_NONE);
	store->state.number++;
	cn_format_seal_header(&store->state, CN_FILE_STATE);
	memset(store->output, 0, CN_FS_BLOCK);
	memcpy(store->output, &store->state, sizeof store->state);
	if (store->state_file < 0 && store->has_state) {
		store->state_file = store->fs->open(store->fs, CN_STATE_FILE, CN_FS_WRITE);
	}
	io = !store->has_state || store->state_file == -ENOENT ? create(store) : overwrite(store);
	if (io == CN_IO_OK) {
		store->last_written = store->state;
	}
	/* After a refusal either state may be on the disk, and only loading tells which. */
	return io == CN_IO_FULL && store->has_state ? CN_IO_UNAVAILABLE : io;
}
