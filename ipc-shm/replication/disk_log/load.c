/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Loading a directory: classify the snapshot and the log after it, let recovery.c decide, and sync
 * what is reported. Damaged files stay until the next new segment, since an operator may need the
 * rest. While classifying, CN_IO_GONE stands for unwritten sectors in the place of entries.
 */
#include "ipc-shm/replication/disk_log/log.h"
#include "ipc-shm/replication/disk_log/recovery.h"
#include "ipc-shm/replication/disk_log/snapshot.h"
#include "ipc-shm/replication/disk_log/store_parts.h"
#include "ipc-shm/replication/disk_log/watermark.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SCAN_AHEAD (1u << 20) /**< [bytes] */

struct load {
	struct cn_store *store;
	struct cn_store_found *found;
	char damage[CN_STORE_TEXT_MAX]; /**< the first that was met */
	uint64_t *numbers;              /**< [n_numbers] of the segments that the state covers */
	size_t n_numbers;
	size_t cap_numbers;
	bool out_of_memory;
	bool has_snapshot_point; /**< the log has the snapshot's last entry, or begins after it */
	enum cn_found_files files;
	enum cn_recovery_action action;
	uint64_t last_batch; /**< offset in the segment that was checked last; 0: it has none */
	uint64_t end;        /**< offset after that batch */
	uint64_t checked;    /**< [bytes] of earlier segments */
	uint64_t to_check;
};

/** Classifies damage, and lets loading go on; any other failure ends it. */
static enum cn_io classify(struct load *load, enum cn_io io)
{
	if (io != CN_IO_DAMAGE && io != CN_IO_GONE) {
		return io;
	}
	if (load->damage[0] == '\0') {
		memcpy(load->damage, load->store->text, sizeof load->damage);
	}
	load->files = CN_MAX(load->files, io == CN_IO_GONE ? CN_FILES_HOLE : CN_FILES_BROKEN);
	return CN_IO_OK;
}

static void note_segment(void *context, const char *name)
{
	struct load *load = context;
	const struct cn_file_header *state = &load->store->state;
	uint64_t number;

	if (cn_format_parse_name(name, &number) != CN_FILE_SEGMENT ||
		number < state->state.first_segment || number > state->state.last_segment) {
		return;
	}
	if (load->n_numbers == load->cap_numbers) {
		const size_t cap = 2 * load->cap_numbers + 16;
		uint64_t *grown = reallocarray(load->numbers, cap, sizeof *grown);

		if (grown == NULL) {
			load->out_of_memory = true;
			return;
		}
		load->numbers = grown;
		load->cap_numbers = cap;
	}
	load->numbers[load->n_numbers++] = number;
}

static int compare_numbers(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a;
	const uint64_t y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static enum cn_io read_segment_header(
	struct cn_store *store, uint64_t number, struct cn_file_header *ret)
{
	const enum cn_io io = cn_log_select(store, number);

	return io != CN_IO_OK
		       ? io
		       : cn_store_read_header(store, &store->reader.segment, CN_FILE_SEGMENT, ret);
}

/** Enters a segment in the table. One with a bad header is left out, as if it were missing. */
static enum cn_io enter_segment(struct load *load, uint64_t number)
{
	struct cn_store *store = load->store;
	struct cn_file_header header;
	enum cn_io io = read_segment_header(store, number, &header);
	size_t n;

	if (io != CN_IO_OK) {
		return io == CN_IO_DAMAGE ? CN_IO_OK : io;
	}
	io = cn_log_add_segment(
		store, &(struct cn_segment){.number = number,
			       .first = header.segment.previous.index + 1,
			       .len = header.segment.len,
			       .stamp = cn_store_stamp(store, store->reader.segment.file),
			       .old_key = header.segment.old_key});
	n = store->n_segments;
	/* Before a missing segment lie entries that it may have made void. */
	if (io == CN_IO_OK && n > 1 &&
		store->segments[n - 2].number != header.segment.previous_segment &&
		header.segment.previous.index <= store->snapshot.point.index) {
		cn_log_keep_segments(store, n - 1, 1);
	}
	return io;
}

/** Says why a segment that the log needs is not in the table. */
static enum cn_io explain_absence(struct cn_store *store, uint64_t number)
{
	struct cn_file_header header;
	const enum cn_io io = read_segment_header(store, number, &header);

	return io != CN_IO_OK ? io
			      : cn_store_say(store, CN_IO_DAMAGE, store->reader.segment.name,
					"offset 0: the segment does not fit the others");
}

static enum cn_io list_segments(struct load *load)
{
	struct cn_store *store = load->store;
	const int rc = store->fs->list(store->fs, note_segment, load);
	enum cn_io io = CN_IO_OK;

	if (rc < 0 || load->out_of_memory) {
		return cn_store_cannot(
			store, CN_IO_UNAVAILABLE, NULL, "list", rc < 0 ? rc : -ENOMEM);
	}
	if (load->n_numbers != 0) {
		qsort(load->numbers, load->n_numbers, sizeof *load->numbers, compare_numbers);
	}
	for (size_t i = 0; i < load->n_numbers && io == CN_IO_OK; i++) {
		io = enter_segment(load, load->numbers[i]);
	}
	return io;
}

static void note_entry(struct cn_store_found *found, const struct cn_entry *entry, uint64_t epoch)
{
	found->log_len += cn_entry_size(entry->len);
	if (entry->kind == CN_ENTRY_VOTERS) {
		found->voters_before = found->voters;
		memcpy(&found->voters, cn_entry_data(entry), sizeof found->voters);
		found->voters.index = entry->index;
	}
	if (entry->epoch == epoch) {
		return;
	}
	if (found->n_epochs == CN_STORE_EPOCHS_MAX) {
		found->n_epochs--;
		memmove(found->epochs, found->epochs + 1, found->n_epochs * sizeof *found->epochs);
		found->more_epochs = true;
	}
	found->epochs[found->n_epochs++] = (struct cn_epoch_start){entry->epoch, entry->index};
}

/** Follows the chain through the batch that was just read, up to the entry `last`. */
static enum cn_io check_entries(struct load *load, uint64_t last)
{
	struct cn_store *store = load->store;
	const struct cn_log_batch *batch = &store->reader.batch;
	const struct cn_log_point *snapshot = &store->snapshot.point;

	for (size_t offset = 0; offset < batch->len && store->last.index < last;) {
		const struct cn_entry *entry = (const void *)(batch->entries + offset);

		if (!cn_entry_follows(entry, &store->last) ||
			(entry->index == snapshot->index &&
				(entry->chain != snapshot->chain ||
					entry->epoch != snapshot->epoch))) {
			return cn_store_say(store, CN_IO_DAMAGE, store->reader.segment.name,
				"offset %" PRIu64 ": entry %" PRIu64
				" breaks the chain of checksums",
				batch->offset, entry->index);
		}
		if (entry->index > snapshot->index) {
			note_entry(load->found, entry, store->last.epoch);
		}
		load->has_snapshot_point |= entry->index == snapshot->index;
		store->last = cn_entry_point(entry);
		offset += cn_entry_size(entry->len);
	}
	if (store->last.index > snapshot->index) {
		load->found->padding += batch->end - batch->offset - batch->len;
	}
	return CN_IO_OK;
}

/** After the last whole batch there may be sectors of one torn batch; all else is unwritten. */
static enum cn_io check_rest(struct load *load, const struct cn_segment *segment)
{
	struct cn_store *store = load->store;
	const struct cn_open_file *file = &store->reader.segment;

	for (uint64_t offset = load->end; offset < segment->len; offset += CN_SECTOR) {
		const uint64_t in_block = offset % CN_FS_BLOCK;
		const struct cn_sector *sector = NULL;
		const enum cn_io io =
			cn_log_fetch(store, offset - in_block, CN_FS_BLOCK, SCAN_AHEAD, &sector);
		enum cn_sector_check check;

		if (io != CN_IO_OK) {
			return io;
		}
		sector += in_block / CN_SECTOR;
		check = cn_format_check_sector(sector, offset, file->key, segment->old_key);
		if (check == CN_SECTOR_BAD) {
			return cn_store_say(store, CN_IO_DAMAGE, file->name,
				"offset %" PRIu64 ": bad checksum", offset);
		}
		if (check == CN_SECTOR_VALID &&
			sector->position != (offset - load->end) / CN_SECTOR) {
			return cn_store_say(store, CN_IO_GONE, file->name,
				"offset %" PRIu64 ": a batch has %s in it, but is not the last",
				load->end, cn_log_unwritten(segment));
		}
		if (check == CN_SECTOR_VALID) {
			load->files = CN_MAX(load->files, CN_FILES_TORN);
		}
	}
	if (store->last.index < cn_watermark_index(store)) {
		return cn_store_say(store, CN_IO_GONE, file->name,
			"offset %" PRIu64 ": %s in the place of the entries %" PRIu64
			" to %" PRIu64,
			load->end, cn_log_unwritten(segment), store->last.index + 1,
			cn_watermark_index(store));
	}
	return CN_IO_OK;
}

/** Checks the entries of a segment whose header fits the log so far. */
static enum cn_io check_segment(struct load *load, size_t idx)
{
	struct cn_store *store = load->store;
	const struct cn_segment *segment = &store->segments[idx];
	const bool is_last = idx + 1 == store->n_segments;
	const uint64_t last = is_last ? UINT64_MAX : segment[1].first - 1;
	enum cn_io io = CN_IO_OK;

	load->last_batch = 0;
	load->end = CN_FS_BLOCK;
	while (io == CN_IO_OK && store->last.index < last) {
		io = cn_log_read_batch(store, segment, load->end, SCAN_AHEAD);
		io = io != CN_IO_OK ? io : check_entries(load, last);
		if (io == CN_IO_OK) {
			load->last_batch = load->end;
			load->end = store->reader.batch.end;
		}
		if (store->options.progress != NULL) {
			store->options.progress(
				store->options.context, load->checked + load->end, load->to_check);
		}
	}
	load->checked += segment->len;
	return io == CN_IO_GONE && is_last ? check_rest(load, segment) : io;
}

/** Checks that a segment begins where the log has got to; the first one sets that place. */
static enum cn_io check_start(struct load *load, size_t idx, bool is_first)
{
	struct cn_store *store = load->store;
	const struct cn_log_point *snapshot = &store->snapshot.point;
	struct cn_file_header header;
	const enum cn_io io = read_segment_header(store, store->segments[idx].number, &header);
	const struct cn_log_point *previous = &header.segment.previous;

	if (io != CN_IO_OK) {
		return io;
	}
	if (is_first && previous->index < snapshot->index) {
		store->last = *previous;
		return CN_IO_OK;
	}
	if (previous->index != store->last.index || previous->chain != store->last.chain) {
		return header.segment.previous_segment == 0
			       ? explain_absence(store, header.number)
			       : explain_absence(store, header.segment.previous_segment);
	}
	load->has_snapshot_point |= is_first;
	return CN_IO_OK;
}

/** If the log broke off because the next segment is missing, names that one instead. */
static enum cn_io blame_gap(struct cn_store *store, size_t idx, enum cn_io io)
{
	char text[CN_STORE_TEXT_MAX];
	struct cn_file_header next;

	memcpy(text, store->text, sizeof text);
	if (idx + 1 < store->n_segments &&
		read_segment_header(store, store->segments[idx + 1].number, &next) == CN_IO_OK &&
		next.segment.previous_segment != store->segments[idx].number) {
		return explain_absence(store, next.segment.previous_segment);
	}
	memcpy(store->text, text, sizeof text);
	return io;
}

/** Checks the log from the segment with the snapshot's end on, and cuts the table at damage. */
static enum cn_io check_log(struct load *load)
{
	struct cn_store *store = load->store;
	const uint64_t last_number = store->state.state.last_segment;
	size_t from = 0;
	size_t n_valid;
	enum cn_io io = CN_IO_OK;

	load->to_check = store->segments_len;
	while (from + 1 < store->n_segments &&
		store->segments[from + 1].first <= store->snapshot.point.index + 1) {
		load->to_check -= store->segments[from++].len;
	}
	for (n_valid = from; n_valid < store->n_segments && io == CN_IO_OK;) {
		io = check_start(load, n_valid, n_valid == from);
		if (io == CN_IO_OK) {
			io = check_segment(load, n_valid);
			io = io == CN_IO_DAMAGE || io == CN_IO_GONE ? blame_gap(store, n_valid, io)
								    : io;
			n_valid++;
		}
	}
	if (io == CN_IO_OK && last_number != 0 &&
		(n_valid == 0 || store->segments[n_valid - 1].number != last_number)) {
		io = explain_absence(store, last_number);
	} else if (io == CN_IO_OK && n_valid != 0 && !load->has_snapshot_point) {
		io = cn_store_say(store, CN_IO_GONE, store->reader.segment.name,
			"offset %" PRIu64 ": the log ends before the snapshot", load->end);
	}
	if (!load->has_snapshot_point) {
		n_valid = 0;
		store->last = store->snapshot.point;
	}
	cn_log_keep_segments(store, 0, n_valid);
	return io;
}

/**
 * A killed process or a failed sync may have left the last batch in the page cache only.
 *
 * @source rules SYNC_BEFORE_ANSWERING and SYNC_BEFORE_PUBLISHING of the Promela model
 */
static enum cn_io reopen_tail(struct load *load)
{
	struct cn_store *store = load->store;
	const uint64_t number = store->segments[store->n_segments - 1].number;
	const size_t span = load->last_batch == 0 ? 0 : (size_t)(load->end - load->last_batch);
	const struct cn_sector *sectors = NULL;
	enum cn_io io = cn_log_select(store, number);
	int rc;

	if (io == CN_IO_OK && span != 0) {
		io = cn_log_fetch(store, load->last_batch, span, 0, &sectors);
	}
	if (io != CN_IO_OK) {
		return io;
	}
	rc = cn_store_open_file(store, CN_FILE_SEGMENT, number,
		CN_FS_WRITE | cn_store_segment_flags(store), &store->tail);
	if (rc < 0) {
		return cn_store_create_failed(store, store->tail.name, rc);
	}
	if (span != 0) {
		rc = store->fs->write(store->fs, store->tail.file, sectors, span, load->last_batch);
		rc = rc < 0 ? rc : store->fs->sync(store->fs, store->tail.file);
	}
	store->tail_end = load->end;
	if (load->action != CN_RECOVERY_CONTINUE) {
		cn_log_close_tail(store);
	}
	return rc == 0 ? CN_IO_OK
		       : cn_store_write_failed(store, store->tail.name, load->last_batch, rc);
}

static enum cn_found_cache classify_cache(const struct cn_store *store)
{
	if (!cn_watermark_is_unsynced(store)) {
		return CN_CACHE_SYNCED;
	}
	return memcmp(store->state.state.boot, store->fs->boot, sizeof store->fs->boot) == 0
		       ? CN_CACHE_UNSYNCED
		       : CN_CACHE_REBOOTED;
}

/** Applies the rule for what was found. An earlier mark stays. */
static void decide(struct load *load)
{
	struct cn_store *store = load->store;
	struct cn_file_header *state = &store->state;
	const struct cn_recovery_rule *rule =
		cn_recovery_decide(load->files, classify_cache(store));

	load->action = rule->action;
	store->damaged = rule->action == CN_RECOVERY_AWAIT_REPAIR;
	if (rule->cause != NULL) {
		(void)cn_store_say(store, CN_IO_DAMAGE, NULL, "%s", rule->cause);
		memcpy(load->damage, store->text, sizeof load->damage);
	}
	if (state->mark == CN_MARK_NONE) {
		state->mark = rule->mark != CN_MARK_NONE ? rule->mark : store->owed;
	}
	state->promise = CN_MAX(state->promise, store->last.epoch);
	cn_assert(!store->damaged || (state->mark != CN_MARK_NONE && load->damage[0] != '\0'));
	cn_assert(store->last.index >= store->snapshot.point.index);
	cn_assert(cn_log_first(store) <= store->snapshot.point.index + 1);
}

/** Puts on the disk all that loading is about to report. */
static enum cn_io settle(struct load *load)
{
	struct cn_store *store = load->store;
	const int rc = store->fs->sync_names(store->fs);
	enum cn_io io = rc < 0 ? cn_store_create_failed(store, NULL, rc) : CN_IO_OK;

	if (io == CN_IO_OK && store->n_segments != 0) {
		io = reopen_tail(load);
	}
	if (io == CN_IO_OK && cn_watermark_is_unsynced(store) && !store->options.no_sync) {
		io = cn_log_sync(store);
	}
	if (io != CN_IO_OK) {
		return io;
	}
	cn_watermark_set_unsynced(store, store->options.no_sync);
	/* Any later request may store what an earlier version cannot hold. */
	store->state.version = CN_FORMAT_VERSION;
	io = cn_store_write_state(store);
	if (io != CN_IO_OK) {
		return io;
	}
	if (!store->damaged) {
		cn_store_discard_unused(store);
	}
	cn_store_want_spare(store);
	store->owed = CN_MARK_NONE;
	return CN_IO_OK;
}

/** Finds the damage that a replica would pass over, since it loses no entry by it. */
static bool find_flaw(struct cn_store *store)
{
	struct cn_file_header header;

	if (store->has_bad_copy) {
		(void)cn_store_say(store, CN_IO_DAMAGE, CN_STATE_FILE,
			"offset %u: one of the two copies is bad",
			store->weaker_copy * CN_FS_BLOCK);
		return true;
	}
	if (store->n_segments == 0 ||
		store->segments[0].number == store->state.state.first_segment) {
		return false;
	}
	if (read_segment_header(store, store->segments[0].number, &header) == CN_IO_OK) {
		(void)explain_absence(store, header.segment.previous_segment);
	}
	return true;
}

/** A program that keeps its own state needs only the log, so a lost snapshot can be made up. */
static bool salvage_snapshot(struct cn_store *store)
{
	struct cn_open_file file = {.file = -1};
	struct cn_file_header first;
	uint64_t len = UINT64_MAX;

	if (store->options.salvage_len == 0 || store->snapshot_file.file >= 0) {
		return false;
	}
	if (cn_store_open_file(store, CN_FILE_SNAPSHOT, store->state.state.snapshot, 0, &file) >=
		0) {
		(void)store->fs->size(store->fs, file.file, &len); /* or else it counts as long */
	}
	cn_store_close_file(store, &file);
	if (len > store->options.salvage_len ||
		read_segment_header(store, store->state.state.first_segment, &first) != CN_IO_OK ||
		first.segment.previous.index == 0) {
		return false;
	}
	store->snapshot = (struct cn_snapshot_info){.point = first.segment.previous,
		.voters = store->state.state.founders,
		.flags = CN_SNAPSHOT_EXTERNAL};
	if (store->state.version >= CN_FORMAT_UPGRADES) {
		store->snapshot.protocol[CN_SNAPSHOT_VERSION] = CN_SNAPSHOT_VERSION_LOST;
	}
	return true;
}

static enum cn_io load_files(struct load *load)
{
	struct cn_store *store = load->store;
	struct cn_store_found *found = load->found;
	enum cn_io io = classify(load, store->damaged ? CN_IO_DAMAGE : CN_IO_OK);

	if (store->state.state.snapshot != 0) {
		io = classify(load, cn_snapshot_load(store, &found->snapshot_capacity));
		found->salvaged = io == CN_IO_OK && salvage_snapshot(store);
	}
	found->has_snapshot = store->snapshot_file.file >= 0;
	found->voters = found->has_snapshot ? store->snapshot.voters : store->state.state.founders;
	found->voters_before = found->voters;
	store->last = store->snapshot.point;
	io = io != CN_IO_OK ? io : list_segments(load);
	io = io != CN_IO_OK ? io : classify(load, check_log(load));
	if (io != CN_IO_OK) {
		return io;
	}
	decide(load);
	return store->options.read_only ? CN_IO_OK : settle(load);
}

enum cn_io cn_store_load(struct cn_store *store, struct cn_store_found *found)
{
	const struct cn_file_header *state = &store->state;
	struct load load = {.store = store, .found = found};
	enum cn_io io;

	cn_store_reset(store);
	*found = (struct cn_store_found){.first = 1};
	if (!store->options.read_only && store->fs->is_detached(store->fs)) {
		const int rc = store->fs->reattach(store->fs);

		if (rc < 0) {
			return cn_store_cannot(store, CN_IO_UNAVAILABLE, NULL,
				"open it again after its removal", rc);
		}
	}
	if (cn_store_read_state(store) < 0) {
		return CN_IO_UNAVAILABLE;
	}
	/* Nothing is known of a spare's contents: file numbers, and so keys, can repeat. */
	if (!store->options.read_only) {
		cn_reuse_drop(store);
	}
	if (!store->has_state) {
		found->empty = true;
		return CN_IO_OK;
	}
	io = load_files(&load);
	free(load.numbers);
	if (io != CN_IO_OK) {
		return io;
	}
	memcpy(store->text, load.damage, sizeof store->text);
	found->state = (struct cn_store_state){
		.group = {state->group[0], state->group[1]},
		.promise = state->promise,
		.replica = state->replica,
		.mark = state->mark,
		.founders = state->state.founders,
		.committed = state->state.committed,
		.differs = state->state.differs,
	};
	memcpy(found->state.past, state->state.past, sizeof found->state.past);
	found->version = (uint32_t)state->version;
	found->damaged = store->damaged;
	found->flawed = store->options.read_only && !store->damaged && find_flaw(store);
	found->snapshot = store->snapshot;
	found->snapshot_len = store->snapshot_len;
	found->first = cn_log_first(store);
	found->last = store->last;
	return CN_IO_OK;
}
