/* SPDX-License-Identifier: BSD-3-Clause */
/* The way from a trimmed segment to a new one; see reuse.h. */
#include "ipc-shm/replication/disk_log/reuse.h"

#include "ipc-shm/replication/disk_log/store_parts.h"

/**
 * Without syncs most segments are deleted before they reach the disk, and a mirror, which has no
 * replica id, is a backup that should stay small.
 */
static bool reuses_segments(const struct cn_store *store)
{
	return !store->options.no_sync && store->state.replica != 0;
}

static bool has_room(const struct cn_store *store, uint64_t n_added)
{
	const struct cn_spares *spares = &store->maintenance.spares;
	const uint64_t most = CN_SPARES_BASE + store->snapshot_len / store->options.segment_len;
	/* Pairs with the release in cn_reuse_prepare(). */
	const uint64_t n_prepared = atomic_load_explicit(&spares->n_prepared, memory_order_acquire);

	return n_added - spares->n_taken < most &&
	       n_added - CN_MIN(spares->n_taken, n_prepared) < CN_SPARES_MAX;
}

/**
 * What lies behind the last batch must be known, and short enough to be zeroed in one step. A file
 * that was cut while it was the last segment has a valid stamp, but with another length.
 */
static bool qualifies(const struct cn_store *store, const struct cn_segment *segment)
{
	return segment->len == store->options.segment_len && segment->stamp.len == segment->len &&
	       segment->clean_end != 0 && segment->len - segment->clean_end <= CN_BATCH_SPAN_MAX;
}

static void offer(struct cn_store *store, const struct cn_segment *segment)
{
	struct cn_spares *spares = &store->maintenance.spares;
	const uint64_t n_added = atomic_load_explicit(&spares->n_added, memory_order_relaxed);
	char name[CN_FILE_NAME_MAX];
	char spare[CN_FILE_NAME_MAX];

	if (!reuses_segments(store) || !qualifies(store, segment) || !has_room(store, n_added)) {
		return;
	}
	cn_format_name(CN_FILE_SEGMENT, segment->number, name);
	cn_format_name(CN_FILE_SPARE, segment->number, spare);
	if (store->fs->rename(store->fs, name, spare) < 0) {
		return;
	}
	spares->slots[n_added % CN_SPARES_MAX] = (struct cn_spare_segment){
		.number = segment->number, .end = segment->clean_end, .stamp = segment->stamp};
	/* Pairs with the acquire in cn_reuse_is_due(). */
	atomic_store_explicit(&spares->n_added, n_added + 1, memory_order_release);
}

void cn_reuse_offer(struct cn_store *store, size_t n)
{
	struct cn_spares *spares = &store->maintenance.spares;

	for (size_t i = 0; i < n && !spares->lacks_space; i++) {
		offer(store, &store->segments[i]);
	}
	spares->lacks_space = false;
}

static bool is_unchanged(
	const struct cn_store *store, const char *name, const struct cn_spare_segment *spare)
{
	return cn_store_has_stamp(store, name, spare->stamp);
}

/** A backup can link a spare at any time, and that leaves the stamp as it is. */
static bool has_one_name(struct cn_fs *fs, const char *name)
{
	const int file = fs->open(fs, name, 0);
	const bool has_one = file >= 0 && !fs->has_second_name(fs, file);

	if (file >= 0) {
		fs->close(fs, file);
	}
	return has_one;
}

uint64_t cn_reuse_take(struct cn_store *store, const char *name)
{
	struct cn_spares *spares = &store->maintenance.spares;

	/* Pairs with the release in cn_reuse_prepare(). */
	while (spares->n_taken < atomic_load_explicit(&spares->n_prepared, memory_order_acquire)) {
		const struct cn_spare_segment *spare =
			&spares->slots[spares->n_taken++ % CN_SPARES_MAX];
		char old_name[CN_FILE_NAME_MAX];

		cn_format_name(CN_FILE_SPARE, spare->number, old_name);
		if (!spare->is_usable) {
			continue;
		}
		if (is_unchanged(store, old_name, spare) && has_one_name(store->fs, old_name) &&
			store->fs->rename(store->fs, old_name, name) == 0) {
			return cn_format_file_key(store->state.salt, spare->number);
		}
		cn_store_discard(store, old_name, spare->number);
	}
	return 0;
}

static void discard_if_spare(void *context, const char *name)
{
	uint64_t number;

	if (cn_format_parse_name(name, &number) == CN_FILE_SPARE) {
		cn_store_discard(context, name, number);
	}
}

void cn_reuse_drop(struct cn_store *store)
{
	struct cn_spares *spares = &store->maintenance.spares;

	spares->n_taken = atomic_load_explicit(&spares->n_added, memory_order_relaxed);
	(void)store->fs->list(store->fs, discard_if_spare, store); /* the next call tries again */
}

void cn_reuse_make_room(struct cn_store *store)
{
	store->maintenance.spares.lacks_space = true;
	cn_reuse_drop(store);
}

bool cn_reuse_is_due(const struct cn_store *store)
{
	const struct cn_spares *spares = &store->maintenance.spares;

	/* Pairs with the release in offer(). */
	return atomic_load_explicit(&spares->n_added, memory_order_acquire) !=
	       atomic_load_explicit(&spares->n_prepared, memory_order_relaxed);
}

/**
 * Zeroes the header, which would describe another segment under the file's next name, and all
 * behind the last batch, which is older than the key that the next header names.
 */
static int erase(struct cn_fs *fs, int file, const struct cn_spare_segment *spare)
{
	/* Or else a power failure could leave the erased file under the name of a segment. */
	int rc = fs->sync_names(fs);

	if (rc == 0) {
		rc = fs->write(fs, file, cn_store_zeros(), CN_FS_BLOCK, 0);
	}
	for (uint64_t at = spare->end; rc == 0 && at < spare->stamp.len; at += CN_ZEROS_PER_STEP) {
		const size_t len = (size_t)CN_MIN(spare->stamp.len - at, CN_ZEROS_PER_STEP);

		rc = fs->write(fs, file, cn_store_zeros(), len, at);
	}
	return rc < 0 ? rc : fs->sync(fs, file);
}

/** @return false if the file must not be overwritten, or cannot be */
static bool prepare(struct cn_store *store, const char *name, struct cn_spare_segment *spare)
{
	struct cn_fs *fs = store->fs;
	const int file = fs->open(fs, name, CN_FS_WRITE | CN_FS_DIRECT);
	bool is_usable;

	if (file < 0) {
		return false;
	}
	is_usable = is_unchanged(store, name, spare) && !fs->has_second_name(fs, file) &&
		    erase(fs, file, spare) == 0;
	spare->stamp = cn_store_stamp(store, file);
	fs->close(fs, file);
	return is_usable;
}

bool cn_reuse_prepare(struct cn_store *store)
{
	struct cn_spares *spares = &store->maintenance.spares;
	const uint64_t n_prepared = atomic_load_explicit(&spares->n_prepared, memory_order_relaxed);
	struct cn_spare_segment *spare = &spares->slots[n_prepared % CN_SPARES_MAX];
	char name[CN_FILE_NAME_MAX];

	if (!cn_reuse_is_due(store)) {
		return false;
	}
	cn_format_name(CN_FILE_SPARE, spare->number, name);
	spare->is_usable = prepare(store, name, spare);
	if (!spare->is_usable) {
		cn_store_discard(store, name, spare->number);
	}
	/* Pairs with the acquires in has_room() and cn_reuse_take(). */
	atomic_store_explicit(&spares->n_prepared, n_prepared + 1, memory_order_release);
	return true;
}
