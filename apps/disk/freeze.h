/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The disk as it was at one entry of the log, for a backup. Before a block is first overwritten,
 * it is saved in a sparse file without a name. A view that has no room for that is lost. The owner
 * is whoever holds the server's lock.
 */
#ifndef CN_DISK_FREEZE_H
#define CN_DISK_FREEZE_H

#include "apps/disk/settings.h"

#include <sys/queue.h>

struct cn_frozen {
	uint64_t size;  /**< [bytes] */
	uint8_t *saved; /**< a bit for each block; NULL: the view is lost */
	int fd;         /**< has those blocks at their own offsets */
	LIST_ENTRY(cn_frozen) link;
};

/** Begins a view of the volume as it is now. @return 0 or -errno, after a message @role owner */
int cn_freeze_begin(struct cn_frozen *view, uint64_t size);

/** Ends it, and frees its room. @role owner */
void cn_freeze_end(struct cn_frozen *view);

/** The volume is about to be replaced, so all views are lost. @role owner */
void cn_freeze_lose_all(void);

/**
 * Puts the saved blocks over what was read from the volume before this call.
 *
 * @return false if the view is lost
 * @role owner
 */
bool cn_freeze_overlay(struct cn_frozen *view, void *buf, size_t len, uint64_t offset);

/** @return as cn_volume_next_data(), unless the view is lost by then @role any */
uint64_t cn_freeze_next_data(const struct cn_frozen *view, uint64_t offset, uint64_t end);

/** @return as cn_volume_next_hole(), but it may be early @role any */
uint64_t cn_freeze_next_hole(const struct cn_frozen *view, uint64_t offset, uint64_t end);

#endif
