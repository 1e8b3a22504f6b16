/* SPDX-License-Identifier: BSD-3-Clause */
/* Frozen views of the volume; see freeze.h. */
#include "apps/disk/freeze.h"

#include "apps/disk/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SAVED_LEN 65536u /**< of a block [bytes] */
/** Free space below which a backup gives way to the log and to the clients' writes [bytes]. */
#define FREEZE_RESERVE (128u << 20)

static LIST_HEAD(, cn_frozen) views = LIST_HEAD_INITIALIZER(views);

int cn_freeze_begin(struct cn_frozen *view, uint64_t size)
{
	char path[PATH_MAX + sizeof "/frozen.XXXXXX"];
	int error;

	(void)snprintf(path, sizeof path, "%s/frozen.XXXXXX", cn_settings.dir);
	*view = (struct cn_frozen){.size = size, .fd = mkostemp(path, O_CLOEXEC)};
	if (view->fd >= 0 && unlink(path) == 0 && ftruncate(view->fd, (off_t)size) == 0 &&
		(view->saved = calloc(size / SAVED_LEN / CHAR_BIT + 1, 1)) != NULL) {
		LIST_INSERT_HEAD(&views, view, link);
		return 0;
	}
	error = errno;
	nbdkit_error("%s: cannot begin a snapshot: %s", cn_settings.dir, strerror(error));
	(void)close(view->fd);
	return -error;
}

void cn_freeze_end(struct cn_frozen *view)
{
	LIST_REMOVE(view, link);
	free(view->saved);
	(void)close(view->fd);
}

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
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		lose_view(view, "this node is being filled by another");
	}
}

static bool is_saved(const struct cn_frozen *view, uint64_t block)
{
	return view->saved[block / CHAR_BIT] >> block % CHAR_BIT & 1;
}

static void save_block(struct cn_frozen *view, uint64_t block)
{
	static uint8_t data[SAVED_LEN];
	const uint64_t offset = block * SAVED_LEN;
	const size_t len = cn_disk_min(SAVED_LEN, view->size - offset);

	view->saved[block / CHAR_BIT] |= (uint8_t)(1u << block % CHAR_BIT);
	if (cn_volume_free_space() < FREEZE_RESERVE) {
		lose_view(view, "the file system is nearly full");
	} else if (cn_volume_next_data(offset, offset + len) != offset + len &&
		   (!cn_volume_read(data, len, offset) ||
			   (!cn_disk_is_zero(data, len) &&
				   pwrite(view->fd, data, len, (off_t)offset) != (ssize_t)len))) {
		lose_view(view, "a block cannot be saved");
	}
}

void cn_freeze_save(uint64_t offset, uint64_t len)
{
	for (struct cn_frozen *view = LIST_FIRST(&views); view; view = LIST_NEXT(view, link)) {
		const uint64_t end = cn_disk_min(offset + len, view->size);

		for (uint64_t block = offset / SAVED_LEN;
			view->saved != NULL && block * SAVED_LEN < end; block++) {
			if (!is_saved(view, block)) {
				save_block(view, block);
			}
		}
	}
}

bool cn_freeze_overlay(struct cn_frozen *view, void *buf, size_t len, uint64_t offset)
{
	for (size_t done = 0, n; done < len && view->saved != NULL; done += n) {
		const uint64_t at = offset + done;

		n = cn_disk_min(len - done, SAVED_LEN - at % SAVED_LEN);
		if (is_saved(view, at / SAVED_LEN) &&
			pread(view->fd, (uint8_t *)buf + done, n, (off_t)at) != (ssize_t)n) {
			lose_view(view, "a saved block cannot be read");
		}
	}
	return view->saved != NULL;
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
