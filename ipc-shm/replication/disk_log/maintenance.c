/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The slow work that appends must not wait for: deleting files, and preparing the next segment.
 * Requests hand a file over by renaming it, so the two threads share no descriptor.
 *
 * A sync of blocks that were written before changes no metadata, and so needs no commit of the
 * file system's journal. That is why trimmed segments are reused (reuse.h), and why the spare that
 * stands in for them is filled with zeros. An append's sync also waits for the zeros that are on
 * their way, so under load they are spread evenly over the appends.
 */
#include "ipc-shm/replication/disk_log/store_parts.h"

/** From this mean batch on, writing zeros first costs more than the syncs gain [bytes]. */
#define BULK_BATCH (32u << 10)
/** The mean is that of about so many batches. */
#define MEAN_BATCHES 32u
/** In which a segment's room is freed. */
#define STEPS_PER_SEGMENT 16u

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

void cn_store_discard(struct cn_store *store, const char *name, uint64_t number)
{
	char trash[CN_FILE_NAME_MAX];

	cn_format_name(CN_FILE_TRASH, number, trash);
	if (store->fs->rename(store->fs, name, trash) < 0) {
		(void)store->fs->remove(store->fs, name); /* or else the next loading does */
	}
	atomic_store_explicit(&store->maintenance.has_trash, true, memory_order_release);
}

static void discard_if_unused(void *context, const char *name)
{
	struct cn_store *store = context;
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	/* Damaged segments stay until the state file no longer names them. */
	if ((kind != CN_FILE_SEGMENT && kind != CN_FILE_SNAPSHOT) ||
		(kind == CN_FILE_SEGMENT && store->damaged) || is_in_use(store, kind, number)) {
		return;
	}
	cn_store_discard(store, name, number);
}

void cn_store_discard_unused(struct cn_store *store)
{
	/* Whoever closes a deleted file last has to free its blocks. */
	cn_store_close_file(store, &store->reader.segment);
	(void)store->fs->list(store->fs, discard_if_unused, store); /* the next call tries again */
	atomic_store_explicit(&store->maintenance.has_trash, true, memory_order_release);
}

struct census {
	struct cn_store *store;
	uint64_t len;
};

static void count_if_freeable(void *context, const char *name)
{
	struct census *census = context;
	struct cn_fs *fs = census->store->fs;
	struct cn_fs_stamp stamp;
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);

	if (kind == CN_FILE_SPARE) {
		census->len += census->store->options.segment_len;
	} else if (kind == CN_FILE_TRASH && fs->stamp(fs, name, -1, &stamp) == 0) {
		census->len += stamp.len;
	}
}

uint64_t cn_store_capacity(struct cn_store *store)
{
	/* Read first, so that a file that maintenance deletes meanwhile does not count twice. */
	const uint64_t free_len = store->fs->free_space(store->fs);
	struct census census = {store, store->segments_len + store->snapshot_len};

	if (free_len == UINT64_MAX) {
		return UINT64_MAX;
	}
	census.len += store->next_snapshot_file.file >= 0 ? store->next_snapshot_len : 0;
	(void)store->fs->list(store->fs, count_if_freeable, &census); /* or else it is too low */
	return free_len + census.len;
}

void cn_store_want_spare(struct cn_store *store)
{
	_Atomic enum cn_spare *spare = &store->maintenance.spare;

	/* Pairs with the release in advance_spare(). */
	if (atomic_load_explicit(spare, memory_order_acquire) == CN_SPARE_NONE) {
		atomic_store_explicit(&store->maintenance.zeros_due, 0, memory_order_relaxed);
		atomic_store_explicit(spare, CN_SPARE_WANTED, memory_order_release);
	}
}

void cn_store_pace_spare(struct cn_store *store, size_t span)
{
	struct cn_maintenance *work = &store->maintenance;
	/* The spare is to be ready when the last eighth of the present segment begins. */
	const uint64_t goal = store->segments[store->n_segments - 1].len / 8 * 7;
	const uint64_t due = store->options.segment_len * CN_MIN(store->tail_end, goal) / goal;

	store->mean_span += span / MEAN_BATCHES - store->mean_span / MEAN_BATCHES;
	atomic_store_explicit(&work->skips_zeros,
		cn_store_syncs_nothing(store) || store->mean_span >= BULK_BATCH,
		memory_order_relaxed);
	atomic_store_explicit(&work->zeros_due, (uint32_t)due, memory_order_relaxed);
}

bool cn_store_take_spare(struct cn_store *store, const char *name)
{
	_Atomic enum cn_spare *spare = &store->maintenance.spare;

	/* Pairs with the release in advance_spare(). */
	if (atomic_load_explicit(spare, memory_order_acquire) != CN_SPARE_READY) {
		return false;
	}
	atomic_store_explicit(spare, CN_SPARE_NONE, memory_order_relaxed);
	return store->fs->rename(store->fs, CN_SPARE_FILE, name) == 0;
}

static int create_spare(struct cn_store *store)
{
	struct cn_fs *fs = store->fs;
	struct cn_maintenance *work = &store->maintenance;

	(void)fs->remove(fs, CN_SPARE_FILE); /* an earlier run's may be unfinished */
	work->spare_file = fs->open(fs, CN_SPARE_FILE, CN_FS_WRITE | CN_FS_CREATE | CN_FS_DIRECT);
	return work->spare_file < 0
		       ? work->spare_file
		       : fs->allocate(fs, work->spare_file, store->options.segment_len);
}

const void *cn_store_zeros(void)
{
	static _Alignas(CN_FS_BLOCK) uint8_t zeros[CN_ZEROS_PER_STEP];

	return zeros;
}

/** Under load the next append's sync takes the zeros along; without load they would pile up. */
static int add_zeros(struct cn_store *store, uint32_t offset)
{
	struct cn_fs *fs = store->fs;
	struct cn_maintenance *work = &store->maintenance;
	const uint32_t len = CN_MIN(store->options.segment_len - offset, CN_ZEROS_PER_STEP);
	const bool is_due = offset < atomic_load_explicit(&work->zeros_due, memory_order_relaxed);
	const int rc = (is_due ? fs->write : fs->write_synced)(
		fs, work->spare_file, cn_store_zeros(), len, offset);

	fs->write_back(fs, work->spare_file);
	atomic_store_explicit(&work->spare_zeroed, offset + len, memory_order_relaxed);
	return rc;
}

static bool lacks_zeros(const struct cn_store *store, uint32_t zeroed)
{
	return zeroed < store->options.segment_len &&
	       !atomic_load_explicit(&store->maintenance.skips_zeros, memory_order_relaxed);
}

/** Does one step, and returns the spare's new state. After a failure, appends do without. */
static enum cn_spare prepare_spare(struct cn_store *store)
{
	struct cn_fs *fs = store->fs;
	struct cn_maintenance *work = &store->maintenance;
	const uint32_t zeroed = atomic_load_explicit(&work->spare_zeroed, memory_order_relaxed);
	int rc = work->spare_file < 0 ? create_spare(store) : 0;

	if (rc == 0 && lacks_zeros(store, zeroed)) {
		rc = add_zeros(store, zeroed);
		if (rc == 0) {
			return CN_SPARE_WANTED;
		}
	}
	rc = rc < 0 ? rc : fs->sync(fs, work->spare_file);
	if (work->spare_file >= 0) {
		fs->close(fs, work->spare_file);
	}
	work->spare_file = -1;
	atomic_store_explicit(&work->spare_zeroed, 0, memory_order_relaxed);
	if (rc < 0) {
		(void)fs->remove(fs, CN_SPARE_FILE); /* frees its room, if it was made at all */
	}
	return rc < 0 ? CN_SPARE_NONE : CN_SPARE_READY;
}

/** @return false if no spare is wanted */
static bool advance_spare(struct cn_store *store)
{
	_Atomic enum cn_spare *spare = &store->maintenance.spare;

	/* Pairs with the release in cn_store_want_spare(). */
	if (atomic_load_explicit(spare, memory_order_acquire) != CN_SPARE_WANTED) {
		return false;
	}
	atomic_store_explicit(spare, prepare_spare(store), memory_order_release);
	return true;
}

static enum cn_store_urgency spare_due(const struct cn_store *store)
{
	const struct cn_maintenance *work = &store->maintenance;
	const uint32_t zeroed = atomic_load_explicit(&work->spare_zeroed, memory_order_relaxed);
	const uint32_t due = atomic_load_explicit(&work->zeros_due, memory_order_relaxed);

	if (atomic_load_explicit(&work->spare, memory_order_relaxed) != CN_SPARE_WANTED) {
		return CN_DUE_NEVER;
	}
	return lacks_zeros(store, zeroed) && zeroed >= due ? CN_DUE_WHEN_IDLE : CN_DUE_NOW;
}

/**
 * Frees a long file piece by piece: the device may serve nothing else while it discards. That can
 * take longer than a segment lasts, so the spares keep their pace meanwhile.
 */
static void shrink_in_steps(struct cn_store *store, const char *name)
{
	struct cn_fs *fs = store->fs;
	const uint64_t step = store->options.segment_len / STEPS_PER_SEGMENT;
	const int file = fs->open(fs, name, CN_FS_WRITE);
	uint64_t len = 0;

	if (file < 0) {
		return;
	}
	for (int rc = fs->size(fs, file, &len);
		rc == 0 && len > step && !fs->has_second_name(fs, file);) {
		len -= step;
		rc = fs->shrink(fs, file, len);
		while (cn_reuse_prepare(store) ||
			(spare_due(store) == CN_DUE_NOW && advance_spare(store))) {
		}
	}
	fs->close(fs, file);
}

static void delete_if_trash(void *context, const char *name)
{
	struct cn_store *store = context;
	uint64_t number;

	if (cn_format_parse_name(name, &number) == CN_FILE_TRASH) {
		shrink_in_steps(store, name);
		(void)store->fs->remove(store->fs, name); /* the next round tries again */
	}
}

bool cn_store_maintain(struct cn_store *store)
{
	if (cn_reuse_prepare(store)) {
		return true;
	}
	/* Pairs with the releases in cn_store_discard() and cn_store_discard_unused(). */
	if (atomic_exchange_explicit(&store->maintenance.has_trash, false, memory_order_acquire)) {
		(void)store->fs->list(store->fs, delete_if_trash, store); /* as for one file */
		return true;
	}
	return advance_spare(store);
}

enum cn_store_urgency cn_store_maintenance_due(const struct cn_store *store)
{
	return atomic_load_explicit(&store->maintenance.has_trash, memory_order_relaxed) ||
			       cn_reuse_is_due(store)
		       ? CN_DUE_NOW
		       : spare_due(store);
}
