/* SPDX-License-Identifier: BSD-3-Clause */
/* Frozen views of the disk; see freeze.h. */
#include "apps/disk/freeze.h"

#include "apps/disk/journal.h"
#include "apps/disk/reclaim.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENTRY_LEN sizeof(uint64_t)
/** Free space below which a backup gives way to the log and to the clients' writes [bytes]. */
#define FREEZE_RESERVE (128u << 20)

static LIST_HEAD(, cn_frozen) views = LIST_HEAD_INITIALIZER(views);

static void lose_view(struct cn_frozen *view, const char *cause)
{
	if (view->is_lost) {
		return;
	}
	nbdkit_error("%s: a snapshot is lost, and its reads fail: %s; take the backup again",
		cn_settings.dir, cause);
	view->is_lost = true;
	cn_reclaim_wake();
	if (ftruncate(view->data_fd, 0) != 0 || ftruncate(view->entries_fd, 0) != 0) {
		nbdkit_error("%s: a lost snapshot keeps its room until its client disconnects",
			cn_settings.dir);
	}
}

void cn_freeze_lose_all(void)
{
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		lose_view(view, "this node is being filled by another");
	}
}

/** @return false if the view is lost */
static bool read_kept(struct cn_frozen *view, uint64_t *kept, uint64_t block, size_t n)
{
	if (!view->is_lost && pread(view->entries_fd, kept, n * ENTRY_LEN,
				      (off_t)(block * ENTRY_LEN)) != (ssize_t)(n * ENTRY_LEN)) {
		lose_view(view, "its table cannot be read");
	}
	return !view->is_lost;
}

/** A damaged block is saved as it is. It then fails the backup's read, by its hash. */
static void preserve_some(struct cn_frozen *view, uint64_t block, size_t n, bool saves)
{
	uint64_t kept[CN_READ_BLOCKS_MAX];
	uint8_t data[CN_BLOCK_LEN];
	bool is_stored = true;

	if (cn_volume_free_space() < FREEZE_RESERVE) {
		lose_view(view, "the file system is nearly full");
	}
	if (!read_kept(view, kept, block, n)) {
		return;
	}
	for (size_t i = 0; i < n && is_stored; i++) {
		kept[i] = kept[i] ?: cn_table_get(block + i) ?: CN_BLOCK_UNFREED;
		if (saves && kept[i] == CN_BLOCK_UNHASHED) {
			kept[i] = cn_journal_read(data, block + i, CN_FROM_CACHE)
					  ? cn_table_hash(data, block + i) ?: CN_BLOCK_UNFREED
					  : CN_BLOCK_UNKNOWN;
		}
		if (saves && (kept[i] & (CN_BLOCK_DATA | CN_BLOCK_SAVED)) == CN_BLOCK_DATA) {
			kept[i] |= CN_BLOCK_SAVED;
			is_stored = !cn_journal_read(data, block + i, CN_FROM_CACHE) ||
				    pwrite(view->data_fd, data, sizeof data,
					    (off_t)((block + i) * CN_BLOCK_LEN)) == sizeof data;
		}
	}
	if (!is_stored || pwrite(view->entries_fd, kept, n * ENTRY_LEN,
				  (off_t)(block * ENTRY_LEN)) != (ssize_t)(n * ENTRY_LEN)) {
		lose_view(view, "a block cannot be saved");
	}
}

/** Zeros read as zeros after an erase too, so a view keeps nothing of them. */
static void preserve(uint64_t first, uint64_t limit, bool saves)
{
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		const uint64_t end = cn_disk_min(limit, cn_blocks_up_to(view->size));

		for (uint64_t block = first, n; !view->is_lost; block += n) {
			block = saves ? block : cn_table_find(block, end, CN_BLOCK_NONZERO);
			if (block >= end) {
				break;
			}
			n = cn_disk_part_len(block, end, CN_READ_BLOCKS_MAX);
			preserve_some(view, block, n, saves);
		}
	}
}

void cn_freeze_keep_entries(uint64_t block, uint64_t end)
{
	preserve(block, end, false);
}

void cn_freeze_save(uint64_t block, uint64_t end)
{
	preserve(block, end, true);
}

/** @return a sparse file without a name; or -1 */
static int open_scratch(uint64_t len)
{
	char path[PATH_MAX + sizeof "/frozen.XXXXXX"];
	int fd;

	(void)snprintf(path, sizeof path, "%s/frozen.XXXXXX", cn_settings.dir);
	fd = mkostemp(path, O_CLOEXEC);
	if (fd >= 0 && (unlink(path) != 0 || ftruncate(fd, (off_t)len) != 0)) {
		(void)close(fd);
		return -1;
	}
	return fd;
}

int cn_freeze_begin(struct cn_frozen *view, uint64_t size)
{
	*view = (struct cn_frozen){.size = size, .data_fd = open_scratch(size)};
	if (view->data_fd < 0 ||
		(view->entries_fd = open_scratch(cn_blocks_up_to(size) * ENTRY_LEN)) < 0) {
		const int error = errno;

		nbdkit_error("%s: cannot begin a snapshot: %s", cn_settings.dir, strerror(error));
		(void)close(view->data_fd);
		return -error;
	}
	pthread_mutex_lock(&cn_table_lock);
	LIST_INSERT_HEAD(&views, view, link);
	/* The volume lacks the held blocks, and an erase would drop them. */
	for (uint64_t i = 0, block; (block = cn_journal_block(i)) != CN_NO_BLOCK; i++) {
		cn_freeze_save(block, block + 1);
	}
	pthread_mutex_unlock(&cn_table_lock);
	return 0;
}

void cn_freeze_end(struct cn_frozen *view)
{
	pthread_mutex_lock(&cn_table_lock);
	LIST_REMOVE(view, link);
	cn_reclaim_wake();
	pthread_mutex_unlock(&cn_table_lock);
	(void)close(view->entries_fd);
	(void)close(view->data_fd);
}

bool cn_freeze_is_needed(uint64_t block, uint64_t end)
{
	const struct cn_frozen *view = LIST_FIRST(&views);

	while (view != NULL && (view->is_lost || cn_freeze_next_change(view, block, end) == end)) {
		view = LIST_NEXT(view, link);
	}
	return view != NULL;
}

bool cn_freeze_overlay(struct cn_frozen *view, uint64_t *entries, uint64_t block, size_t n)
{
	uint64_t kept[CN_READ_BLOCKS_MAX];
	const bool is_intact = view != NULL && read_kept(view, kept, block, n);
	bool has_replaced = false;

	for (size_t i = 0; view != NULL && i < n; i++) {
		if (!is_intact || kept[i] != 0) {
			entries[i] = is_intact ? kept[i] : CN_BLOCK_UNKNOWN;
			has_replaced = true;
		}
	}
	return has_replaced;
}

bool cn_freeze_read(const struct cn_frozen *view, void *buf, uint64_t block)
{
	return pread(view->data_fd, buf, CN_BLOCK_LEN, (off_t)(block * CN_BLOCK_LEN)) ==
	       CN_BLOCK_LEN;
}

uint64_t cn_freeze_next_change(const struct cn_frozen *view, uint64_t block, uint64_t end)
{
	if (view == NULL || view->is_lost) {
		return view == NULL ? end : block;
	}
	return cn_disk_seek(view->entries_fd, block * ENTRY_LEN, SEEK_DATA, end * ENTRY_LEN) /
	       ENTRY_LEN;
}

uint64_t cn_freeze_skip_changes(const struct cn_frozen *view, uint64_t block)
{
	if (view == NULL || view->is_lost) {
		return view == NULL ? block : cn_blocks_up_to(view->size);
	}
	return cn_disk_seek(view->entries_fd, block * ENTRY_LEN, SEEK_HOLE,
		       cn_blocks_up_to(view->size) * ENTRY_LEN) /
	       ENTRY_LEN;
}
