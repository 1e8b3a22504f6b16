/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Blocks that must not reach the volume yet. A write of a part of a block needs the old bytes, and
 * verifies them. If it changed them in place, its replay could not tell that change from damage. So
 * such a block is held in memory, and goes to the volume once a checkpoint has it in the file
 * `journal`. The owner is whoever holds cn_table_lock.
 */
#ifndef CN_DISK_JOURNAL_H
#define CN_DISK_JOURNAL_H

#include "apps/disk/table.h"

/** Opens or makes the file. @role owner */
void cn_journal_open(void);

/** Writes those of its blocks to the volume that have the table's hashes. @role owner */
void cn_journal_recover(void);

/**
 * The volume has new bytes in a range. cn_journal_recover() would put the file's blocks back there,
 * and only the log's replay undoes that. So this notes those blocks' new bytes for an adoption.
 *
 * @param data NULL: zeros
 * @role owner
 */
void cn_journal_note_replaced(uint64_t block, uint64_t end, const uint8_t *data);

/** Gives a block new bytes, and the table their hash. @role owner */
void cn_journal_hold(uint64_t block, const void *data);

/** Forgets the held blocks of a range that a record replaces. @role owner */
void cn_journal_drop(uint64_t block, uint64_t end);

/** @return the bytes of a held block, until the next call; or NULL @role owner */
const void *cn_journal_find(uint64_t block);

/**
 * Reads a block, held or not, without verifying it. If the page cache fails, it asks the medium.
 *
 * @return as cn_volume_read()
 * @role owner
 */
bool cn_journal_read(void *buf, uint64_t block, enum cn_source source);

/** @return the idx-th held block; CN_NO_BLOCK behind the last @role owner */
uint64_t cn_journal_block(size_t idx);

/** @return held blocks, in percent of the number that needs a checkpoint at once @role any */
unsigned cn_journal_load(void);

/** Copies the held blocks for a checkpoint, which then makes the next two calls. @role owner */
void cn_journal_seal(void);

/** Stores that copy. The volume must be synced, since it replaces the previous one. @role any */
void cn_journal_write(void);

/** Writes the copy to the volume, once the checkpoint is stored. Takes the lock. @role any */
void cn_journal_release(void);

#endif
