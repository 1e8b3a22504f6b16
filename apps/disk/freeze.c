/* SPDX-License-Identifier: BSD-3-Clause */
/* Frozen views of the volume; see freeze.h. */
#include "apps/disk/freeze.h"

#include "apps/disk/deferred.h"
#include "apps/disk/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SAVED_LEN 65536u /**< of a block [bytes] */
/** Free space below which a backup gives way to the log and to the clients' writes [bytes]. */
#define FREEZE_RESERVE (128u << 20)

static LIST_HEAD(, cn_frozen) views = LIST_HEAD_INITIALIZER(views);
/** Guards the views, since deferred zeros are written without the server's lock. */
static pthread_mutex_t views_lock = PTHREAD_MUTEX_INITIALIZER;

static void lose_view(struct cn_frozen *view, const char *cause)
{
	if (view->saved == NULL) {
		return;
	}
	nbdkit_error("%s: a snapshot is lost, and its reads fail: %s; take the backup again",
		cn_settings.dir, cause);
	free(view->saved);
	view->saved = NULL;
	if (ftruncate(view->fd, 0) != 0) {
		nbdkit_error("%s: a lost snapshot keeps its room until its client disconnects",
			cn_settings.dir);
	}
}

void cn_freeze_lose_all(void)
{
	pthread_mutex_lock(&views_lock);
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		lose_view(view, "this node is being filled by another");
	}
	pthread_mutex_unlock(&views_lock);
}

static bool is_saved(const struct cn_frozen *view, uint64_t block)
{
	return view->saved[block / CHAR_BIT] >> block % CHAR_BIT & 1;
}

static void mark_saved(struct cn_frozen *view, uint64_t block)
{
	view->saved[block / CHAR_BIT] |= (uint8_t)(1u << block % CHAR_BIT);
}

static bool needs(const struct cn_frozen *view, uint64_t block)
{
	return view->saved != NULL && block * SAVED_LEN < view->size && !is_saved(view, block);
}

/** @return how many bytes of a block the views still need */
static size_t needed_len(uint64_t block)
{
	uint64_t end = block * SAVED_LEN;

	pthread_mutex_lock(&views_lock);
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		end = needs(view, block) && view->size > end ? view->size : end;
	}
	pthread_mutex_unlock(&views_lock);
	return cn_disk_min(SAVED_LEN, end - block * SAVED_LEN);
}

/** Stores a block in each view that needs it. @param data NULL: it cannot be read */
static void store_block(uint64_t block, const void *data, size_t len)
{
	pthread_mutex_lock(&views_lock);
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		if (!needs(view, block)) {
			continue;
		}
		mark_saved(view, block);
		if (cn_volume_free_space() < FREEZE_RESERVE) {
			lose_view(view, "the file system is nearly full");
		} else if (data == NULL || pwrite(view->fd, data, len,
						   (off_t)(block * SAVED_LEN)) != (ssize_t)len) {
			lose_view(view, "a block cannot be saved");
		}
	}
	pthread_mutex_unlock(&views_lock);
}

/**
 * The medium is read without views_lock, or a deferred erase would starve all writes. Whoever
 * changes the block meanwhile saves it first, so what is read here is then not stored. Nor does a
 * new view need it: the caller holds the server's lock, or has claimed the block's deferred step.
 */
static void save_block(uint64_t block)
{
	uint8_t data[SAVED_LEN];
	const uint64_t offset = block * SAVED_LEN;
	const size_t len = needed_len(block);

	if (len == 0) {
		return;
	}
	if (cn_volume_next_data(offset, offset + len) == offset + len) {
		store_block(block, "", 0);
	} else if (cn_volume_read_stored(data, len, offset)) {
		store_block(block, data, cn_disk_is_zero(data, len) ? 0 : len);
	} else {
		store_block(block, NULL, 0);
	}
}

static void save_blocks(uint64_t offset, uint64_t len)
{
	for (uint64_t block = offset / SAVED_LEN; block * SAVED_LEN < offset + len; block++) {
		save_block(block);
	}
}

/** Erases that are still deferred precede the view, so their blocks count as saved, with zeros. */
static void add_view(struct cn_frozen *view)
{
	pthread_mutex_lock(&views_lock);
	for (uint64_t at = 0; (at = cn_deferred_next(at, view->size)) < view->size;
		at += SAVED_LEN) {
		mark_saved(view, at / SAVED_LEN);
	}
	LIST_INSERT_HEAD(&views, view, link);
	cn_volume_before_change(save_blocks);
	pthread_mutex_unlock(&views_lock);
}

int cn_freeze_begin(struct cn_frozen *view, uint64_t size)
{
	char path[PATH_MAX + sizeof "/frozen.XXXXXX"];
	int error;

	(void)snprintf(path, sizeof path, "%s/frozen.XXXXXX", cn_settings.dir);
	*view = (struct cn_frozen){.size = size, .fd = mkostemp(path, O_CLOEXEC)};
	if (view->fd >= 0 && unlink(path) == 0 && ftruncate(view->fd, (off_t)size) == 0 &&
		(view->saved = calloc(size / SAVED_LEN / CHAR_BIT + 1, 1)) != NULL) {
		add_view(view);
		return 0;
	}
	error = errno;
	nbdkit_error("%s: cannot begin a snapshot: %s", cn_settings.dir, strerror(error));
	(void)close(view->fd);
	return -error;
}

void cn_freeze_end(struct cn_frozen *view)
{
	pthread_mutex_lock(&views_lock);
	LIST_REMOVE(view, link);
	cn_volume_before_change(LIST_EMPTY(&views) ? NULL : save_blocks);
	pthread_mutex_unlock(&views_lock);
	free(view->saved);
	(void)close(view->fd);
}

bool cn_freeze_overlay(struct cn_frozen *view, void *buf, size_t len, uint64_t offset)
{
	const uint64_t end = offset + len;
	bool is_intact;

	/* The volume has shown zeros for a deferred erase, which may be later than the view. */
	for (uint64_t at = offset - offset % SAVED_LEN; (at = cn_deferred_next(at, end)) < end;
		at += SAVED_LEN) {
		save_block(at / SAVED_LEN);
	}
	pthread_mutex_lock(&views_lock);
	for (size_t done = 0, n; done < len && view->saved != NULL; done += n) {
		const uint64_t at = offset + done;

		n = cn_disk_min(len - done, SAVED_LEN - at % SAVED_LEN);
		if (is_saved(view, at / SAVED_LEN) &&
			pread(view->fd, (uint8_t *)buf + done, n, (off_t)at) != (ssize_t)n) {
			lose_view(view, "a saved block cannot be read");
		}
	}
	is_intact = view->saved != NULL;
	pthread_mutex_unlock(&views_lock);
	return is_intact;
}

uint64_t cn_freeze_next_data(const struct cn_frozen *view, uint64_t offset, uint64_t end)
{
	/* The volume comes first: what becomes a hole there has been saved before. */
	return cn_disk_seek(view->fd, offset, SEEK_DATA, cn_volume_next_data(offset, end));
}

uint64_t cn_freeze_next_hole(const struct cn_frozen *view, uint64_t offset, uint64_t end)
{
	return cn_disk_seek(view->fd, cn_volume_next_hole(offset, end), SEEK_HOLE, end);
}
