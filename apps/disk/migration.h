/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the table at a start, and builds it for an adopted image or an earlier release's volume.
 * That volume's node is a voter, so it serves at once, and its blocks are hashed later.
 */
#ifndef CN_DISK_MIGRATION_H
#define CN_DISK_MIGRATION_H

#include "apps/disk/volume.h"

enum cn_migration_result {
	CN_MIGRATION_NOT_NEEDED,
	CN_MIGRATION_DONE,
	CN_MIGRATION_POSTPONED, /**< the table needs a checkpoint first, or the volume a refill */
};

/** Reads all of an adopted volume's data. @param found of cn_volume_open() @role owner */
void cn_migration_open(enum cn_volume_origin origin, const struct cn_index *found);

/**
 * A volume that was put back, and that its log has not healed, is no copy of the disk. If its node
 * served, the logs would move on, and its snapshot could replace the last sound volume.
 *
 * @return true for such a volume
 * @role any, under cn_table_lock or the server's lock
 */
bool cn_migration_is_outdated(void);

/** Ends that state, from the next checkpoint on. The caller holds both locks. @role owner */
void cn_migration_trust_volume(void);

/**
 * Hashes the unhashed blocks of a short range. Takes the lock, but not to read. An unreadable block
 * stays unhashed, since the failure may pass, and the other nodes may have it too.
 *
 * @return what it has done
 * @role any
 */
enum cn_migration_result cn_migration_hash(uint64_t block, uint64_t end);

#endif
