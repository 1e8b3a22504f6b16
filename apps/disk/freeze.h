/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The disk as it was at one entry of the log, for a backup. Before a block first changes, its entry
 * is kept in a sparse file without a name. Its bytes go to a second one only before a write: those
 * of an erased block stay in the volume. A view that has no room for that is lost. The owner is
 * whoever holds cn_table_lock. Where a view is NULL, it is the live disk.
 */
#ifndef CN_DISK_FREEZE_H
#define CN_DISK_FREEZE_H

#include "apps/disk/table.h"

#include <sys/queue.h>

struct cn_frozen {
	uint64_t size; /**< [bytes] */
	bool is_lost;
	int entries_fd; /**< 0 stands for a block that has not changed */
	int data_fd;    /**< has the blocks with CN_BLOCK_SAVED at their own offsets */
	LIST_ENTRY(cn_frozen) link;
};

/** Begins a view of the disk as it is now. Takes the lock. @return 0 or -errno @role any */
int cn_freeze_begin(struct cn_frozen *view, uint64_t size);

/** Ends it, and frees its room. Takes the lock. @role any */
void cn_freeze_end(struct cn_frozen *view);

/** The volume is about to be replaced, so all views are lost. @role owner */
void cn_freeze_lose_all(void);

/** These blocks are about to be erased. @role owner */
void cn_freeze_keep_entries(uint64_t block, uint64_t end);

/** These blocks are about to be written. @role owner */
void cn_freeze_save(uint64_t block, uint64_t end);

/** @return true if a view may need the volume's bytes of these erased blocks @role owner */
bool cn_freeze_is_needed(uint64_t block, uint64_t end);

/**
 * Turns up to CN_READ_BLOCKS_MAX entries of the table into the view's; all unknown if it is lost.
 *
 * @return true if it has replaced any
 * @role owner
 */
bool cn_freeze_overlay(struct cn_frozen *view, uint64_t *entries, uint64_t block, size_t n);

/** Reads a saved block, without verifying it. @return false if it cannot @role owner */
bool cn_freeze_read(const struct cn_frozen *view, void *buf, uint64_t block);

/** @return the first block that may have changed, or else `end` @role owner */
uint64_t cn_freeze_next_change(const struct cn_frozen *view, uint64_t block, uint64_t end);

/** @return the end of the blocks from this one on that may have changed @role owner */
uint64_t cn_freeze_skip_changes(const struct cn_frozen *view, uint64_t block);

#endif
