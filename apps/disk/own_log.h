/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What this node's own log tells about a volume that may have been put back from a copy. A start
 * asks that before the replica runs, so it needs no peer, and no lock.
 */
#ifndef CN_DISK_OWN_LOG_H
#define CN_DISK_OWN_LOG_H

#include "apps/disk/table.h"

/**
 * After a crash a volume is ahead of its witnesses too, but only where the log has a record.
 *
 * @return true if a volume without a table differs from a witness anywhere else
 * @role owner
 */
bool cn_own_log_proves_outdated(const struct cn_index *found);

/** @return true if a volume with a table differs from its evidence likewise @role owner */
bool cn_own_log_proves_write_lost(const struct cn_index *found);

/**
 * Writes all of the log's records again to the blocks that lack their hashes. The other nodes'
 * volumes may be old copies too.
 *
 * @return true if all blocks but one then have their hash, or a record after the checkpoint; a
 *   single wrong block is damage. It reads the volume's data up to the second that has neither
 * @role owner
 */
bool cn_own_log_repair(const struct cn_index *found);

#endif
