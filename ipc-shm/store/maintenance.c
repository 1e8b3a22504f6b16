/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The slow work that appends must not wait for: deleting files, and preparing the next segment.
 * Requests hand a file over by renaming it, so the two threads share no more than two flags.
 *
 * A sync of blocks that were written before changes no metadata, and so needs no commit of the
 * file system's journal. That is why the spare segment is filled with zeros.
 */
#include "ipc-shm/store/store_parts.h"

/** An append may queue behind one step, so steps are short, yet under 1 % of appends [bytes]. */
#define ZEROS_PER_STEP (512u << 10)
/** In which a segment's room is freed. */
#define STEPS_PER_SEGMENT 4u

static bool is_in_use(const struct cn_store *store, enum cn_file_kind kind, uint64_t number)
{
	size_t low = 0;
	size_t high = store->n_segments;

	if (kind == CN_FILE_SNAPSHOT) {
		return number == store->state.state.snapshot ||
		       number == store->next_snapshot_file.number;
	}
	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (store->segments[middle].number < number) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low < store->n_segments && store->segments[low].number == number;
}

static void discard_if_unused(void *context, const char *name)
{
	struct cn_store *store = context;
	char trash[CN_FILE_NAME_MAX];
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	/* Damaged segments stay until the state file no longer names them. */
	if ((kind != CN_FILE_SEGMENT && kind != CN_FILE_SNAPSHOT) ||
		(kind == CN_FILE_SEGMENT && store->damaged) || is_in_use(store, kind, number)) {
		return;
	}
	cn_format_name(CN_FILE_TRASH, number, trash);
	if (store->fs->rename(store->fs, name, trash) < 0) {
		(void)store->fs->remove(store->fs, name); /* or else the next loading does */
	}
}

void cn_store_discard_unused(struct cn_store *store)
{
	/* Whoever closes a deleted file last has to free its blocks. */
	cn_store_close_file(store, &store->reader.segment);
	(void)store->fs->list(store->fs, discard_if_unused, store); /* the next call tries again */
	atomic_store_explicit(&store->maintenance.has_trash, true, memory_order_release);
}

void cn_store_want_spare(struct cn_store *store, bool zeroed)
{
	_Atomic enum cn_spare *spare = &store->maintenance.spare;

	/* Pairs with the release in cn_store_maintain(). */
	if (atomic_load_explicit(spare, memory_order_acquire) == CN_SPARE_NONE) {
		atomic_store_explicit(spare,
			zeroed && !store->options.no_sync ? CN_SPARE_WANTED_ZEROED
							  : CN_SPARE_WANTED,
			memory_order_release);
	}
}

bool cn_store_take_spare(struct cn_store *store, const char *name)
{
	_Atomic enum cn_spare *spare = &store->maintenance.spare;

	/* Pairs with the release in cn_store_maintain(). */
	if (atomic_load_explicit(spare, memory_order_acquire) != CN_SPARE_READY) {
		return false;
	}
	atomic_store_explicit(spare, CN_SPARE_NONE, memory_order_relaxed);
	return store->fs->rename(store->fs, CN_SPARE_FILE, name) == 0;
}

/** Frees a long file piece by piece: the device may serve nothing else while it discards. */
static void shrink_in_steps(struct cn_fs *fs, const char *name, uint64_t step)
{
	const int file = fs->open(fs, name, CN_FS_WRITE);
	uint64_t len = 0;

	if (file < 0) {
		return;
	}
	for (int rc = fs->size(fs, file, &len); rc == 0 && len > step;) {
		len -= step;
		rc = fs->shrink(fs, file, len);
	}
	fs->close(fs, file);
}

static void delete_if_trash(void *context, const char *name)
{
	const struct cn_store *store = context;
	uint64_t number;

	if (cn_format_parse_name(name, &number) == CN_FILE_TRASH) {
		shrink_in_steps(store->fs, name, store->options.segment_len / STEPS_PER_SEGMENT);
		(void)store->fs->remove(store->fs, name); /* the next round tries again */
	}
}

static int create_spare(struct cn_store *store)
{
	struct cn_fs *fs = store->fs;
	struct cn_maintenance *work = &store->maintenance;

	(void)fs->remove(fs, CN_SPARE_FILE); /* an earlier run's may be unfinished */
	work->spare_zeroed = 0;
	work->spare_file = fs->open(fs, CN_SPARE_FILE, CN_FS_WRITE | CN_FS_CREATE | CN_FS_DIRECT);
	return work->spare_file < 0
		       ? work->spare_file
		       : fs->allocate(fs, work->spare_file, store->options.segment_len);
}

/** Does one step, and returns the spare's new state. After a failure, appends do without. */
static enum cn_spare prepare_spare(struct cn_store *store, enum cn_spare wanted)
{
	static _Alignas(CN_FS_BLOCK) uint8_t zeros[ZEROS_PER_STEP];
	struct cn_fs *fs = store->fs;
	struct cn_maintenance *work = &store->maintenance;
	int rc = work->spare_file < 0 ? create_spare(store) : 0;
	const uint64_t left = store->options.segment_len - work->spare_zeroed;

	if (rc == 0 && wanted == CN_SPARE_WANTED_ZEROED && left != 0) {
		const size_t len = (size_t)CN_MIN(left, sizeof zeros);

		rc = fs->write(fs, work->spare_file, zeros, len, work->spare_zeroed);
		work->spare_zeroed += len;
		if (rc == 0) {
			fs->write_back(fs, work->spare_file);
			return wanted;
		}
	}
	rc = rc < 0 ? rc : fs->sync(fs, work->spare_file);
	if (work->spare_file >= 0) {
		fs->close(fs, work->spare_file);
	}
	work->spare_file = -1;
	if (rc < 0) {
		(void)fs->remove(fs, CN_SPARE_FILE); /* frees its room, if it was made at all */
	}
	return rc < 0 ? CN_SPARE_NONE : CN_SPARE_READY;
}

static bool is_wanted(enum cn_spare spare)
{
	return spare == CN_SPARE_WANTED || spare == CN_SPARE_WANTED_ZEROED;
}

bool cn_store_maintain(struct cn_store *store)
{
	struct cn_maintenance *work = &store->maintenance;
	/* Pairs with the release in cn_store_want_spare(). */
	const enum cn_spare spare = atomic_load_explicit(&work->spare, memory_order_acquire);

	/* Pairs with the release in cn_store_discard_unused(). */
	if (atomic_exchange_explicit(&work->has_trash, false, memory_order_acquire)) {
		(void)store->fs->list(store->fs, delete_if_trash, store); /* as for one file */
		return true;
	}
	if (is_wanted(spare)) {
		atomic_store_explicit(
			&work->spare, prepare_spare(store, spare), memory_order_release);
	}
	return is_wanted(spare);
}

bool cn_store_needs_maintenance(const struct cn_store *store)
{
	return atomic_load_explicit(&store->maintenance.has_trash, memory_order_relaxed) ||
	       is_wanted(atomic_load_explicit(&store->maintenance.spare, memory_order_relaxed));
}
