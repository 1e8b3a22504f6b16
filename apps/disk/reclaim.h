/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the medium about erased blocks, in short steps, so that it frees or reserves their space.
 * That is only advice: the table decides what a block reads as. The owner is whoever holds
 * cn_table_lock.
 */
#ifndef CN_DISK_RECLAIM_H
#define CN_DISK_RECLAIM_H

#include "apps/disk/table.h"

/**
 * Erases up to so many blocks of data, and the hole before them. The medium works without the lock.
 *
 * @param step a power of two
 * @return false: nothing is due
 * @role any
 */
bool cn_reclaim_step(uint64_t step);

/**
 * Frees erased blocks at once, until cn_volume_has_space() holds for a range. Takes the lock.
 *
 * @param is_applying the caller is about to apply a record of the log or of a snapshot
 * @return false if there is no more to free, and still no room
 * @role any
 */
bool cn_reclaim_room(uint64_t offset, uint64_t len, bool is_applying);

/** @return false if a step would find nothing to do @role owner */
bool cn_reclaim_may_be_due(void);

/** There may be more to free. @role owner */
void cn_reclaim_wake(void);

/** Waits, without the lock, until no step erases any of these blocks. @role owner */
void cn_reclaim_await(uint64_t block, uint64_t end);

#endif
