/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The disk's content on this node: reads, changes and checkpoints that keep the table, the journal
 * and the volume in agreement. The owner is whoever holds cn_table_lock.
 *
 * The rule for a crash: a block has the hash of the stored table, in the volume or in the journal,
 * unless a record behind the checkpoint replaces all of it.
 */
#ifndef CN_DISK_BLOCKS_H
#define CN_DISK_BLOCKS_H

#include "apps/disk/freeze.h"

/** A block that deserves the repair's next look; or CN_NO_BLOCK. */
extern _Atomic uint64_t cn_blocks_suspect;
/** For struct cn_index. */
extern struct cn_evidence cn_blocks_evidence;

/** How to read. */
struct cn_reading {
	struct cn_frozen *view; /**< NULL: the live disk */
	enum cn_source source;
	bool is_beyond_repair; /**< result: the view has lost the block at which the read stops */
};

/**
 * Reads by the table, and takes the lock only for that.
 *
 * @return the length up to the first block that is damaged or unknown
 * @role any
 */
size_t cn_blocks_read(struct cn_reading *how, void *buf, size_t len, uint64_t offset);

/**
 * Takes the lock.
 *
 * @param view NULL: the live disk
 * @return where blocks begin, from `offset` on, that may be other than zeros; or else `end`
 * @role any
 */
uint64_t cn_blocks_next_data(const struct cn_frozen *view, uint64_t offset, uint64_t end);

/** Likewise. @return where zeros begin, or an earlier place beyond `offset` @role any */
uint64_t cn_blocks_next_hole(const struct cn_frozen *view, uint64_t offset, uint64_t end);

/** Applies an EXTENT, WRITE or ALLOCATE that fits. An erase changes only the table. @role owner */
void cn_blocks_apply(const struct cn_record *record);

/** Sets the disk's size. What is added reads as zeros. @role owner */
void cn_blocks_resize(uint64_t size);

/** @return the greater of cn_table_load() and cn_journal_load() @role any */
unsigned cn_blocks_load(void);

/**
 * Begins a checkpoint, once the previous one has ended. Takes the lock.
 *
 * @param checkpoint of the present content; NULL leaves `index` as it is
 * @role any
 */
void cn_blocks_seal(const struct cn_checkpoint *checkpoint);

/** Stores what the same thread has sealed. Reads and changes go on meanwhile. @role any */
void cn_blocks_commit(void);

#endif
