/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file `table`, with an entry of 8 bytes for each block of the disk. Its pages form a tree in
 * which each entry has the hash of the page below, so a damaged or outdated page shows, and its
 * blocks count as unknown. Each page has two places in the file, and a change goes to the one that
 * the last checkpoint does not use. The owner is whoever holds cn_table_lock.
 */
#ifndef CN_DISK_TABLE_H
#define CN_DISK_TABLE_H

#include "apps/disk/volume.h"

#include <pthread.h>

#define CN_TABLE_ENTRIES 512u /**< of a page */

/** The low bits of an entry. A block reads as zeros unless it has one of the first two. */
enum cn_block_flag {
	CN_BLOCK_DATA = 1,     /**< the high bits are its hash */
	CN_BLOCK_UNKNOWN = 2,  /**< only another node can tell its content */
	CN_BLOCK_UNFREED = 4,  /**< the medium may still have its old bytes */
	CN_BLOCK_RESERVES = 8, /**< with UNFREED: it is to keep its space */
	CN_BLOCK_IN_PAGE = 16, /**< no block has it; a search for it verifies each page */
	CN_BLOCK_SAVED = 32,   /**< only in a backup's copy of the entry; see freeze.h */
	/** A whole entry: the block is as a release without a table has left it, and is trusted. */
	CN_BLOCK_UNHASHED = CN_BLOCK_UNKNOWN | CN_BLOCK_RESERVES,
	CN_BLOCK_NONZERO = CN_BLOCK_DATA | CN_BLOCK_UNKNOWN,
};

/** Guards the table and all that has to agree with it. It is taken after the server's lock. */
extern pthread_mutex_t cn_table_lock;

/** @return the entry for a block with these bytes; 0 for zeros @role any */
uint64_t cn_table_hash(const void *data, uint64_t block);

/** @return true if cn_table_hash() can return this @role any */
bool cn_table_is_hash(uint64_t entry);

/** Opens or makes the file. @return what cn_table_copy_root() has last written; or 0 @role owner */
uint64_t cn_table_open(void);

/** Comes before any other use. @param root of cn_table_write(); 0 empties the file @role owner */
void cn_table_begin(uint64_t root);

/** @return a block's entry @role owner */
uint64_t cn_table_get(uint64_t block);

/** @return the end of some blocks, from this one on, that have the same entry @role owner */
uint64_t cn_table_run_end(uint64_t block);

/** @return the first block that has any of the flags, or else `end` @role owner */
uint64_t cn_table_find(uint64_t block, uint64_t end, unsigned flags);

/** @return the first block that has none of the flags, or else `end` @role owner */
uint64_t cn_table_skip(uint64_t block, uint64_t end, unsigned flags);

/**
 * Sets one block's hash, or the flags of any number. The pages that the range covers are not read,
 * and a later checkpoint may overwrite their stored copies. So a range must be a record's, which a
 * start replays, or be less than one run of cn_table_run_end().
 *
 * @role owner
 */
void cn_table_set(uint64_t block, uint64_t end, uint64_t entry);

/** Takes the file's room for these blocks' pages. @return false if there is none @role owner */
bool cn_table_reserve(uint64_t first, uint64_t last);

/** @return changed pages, in percent of the number that needs a checkpoint at once @role any */
unsigned cn_table_load(void);

/** Writes the changed pages. The previous root must be stored. @return the new root @role owner */
uint64_t cn_table_write(void);

/** Has the unchanged pages read from the medium again. Takes the lock. @role any */
void cn_table_evict(void);

/** Keeps the root in the file too, for the adoption of a volume without its `index`. @role any */
void cn_table_copy_root(uint64_t root);

/** Keeps a few bytes behind that copy, for recent.h. @return false if it cannot @role owner */
bool cn_table_write_head(const void *data, size_t len);

/** Reads those bytes. @return false if it cannot @role owner */
bool cn_table_read_head(void *buf, size_t len);

/** Makes what was written survive a power failure. @role any */
void cn_table_sync(void);

#endif
