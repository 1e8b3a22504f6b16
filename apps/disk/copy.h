/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replica's state machine: it applies the log to this node's volume, and sends and restores
 * snapshots. Records can be applied twice, so a snapshot is read from the live file. The owner is
 * whoever holds the server's lock.
 */
#ifndef CN_DISK_COPY_H
#define CN_DISK_COPY_H

#include "apps/disk/blocks.h"

#include <coronet/coronet.h>

/** Only copy.c changes it. */
extern struct cn_copy {
	struct cn_checkpoint applied;
	/** CN_VOLUME_CHECKPOINTED from the first record on. */
	enum cn_volume_origin origin;
	_Atomic uint64_t n_restores;
	uint64_t restored_at; /**< the index of the last snapshot that was restored; or 0 */
	/** When the last client to take the disk exclusively had connected, at the latest. */
	uint64_t exclusive_since;
	/**
	 * An extent lay beyond the volume while the log had no size, so either node may be wrong.
	 * Until the log tells, this copy is not checkpointed.
	 */
	bool is_clipped;
} cn_copy;

/** Opens the volume; sets `state_index`, digest() and the snapshots' callbacks but restore_end().
 * @role owner */
void cn_copy_open(struct coronet_replica_config *config);

/** Applies a record of the log. @return what has become of it @role owner */
enum cn_record_verdict cn_copy_apply(const struct coronet_write *write);

/** Begins a checkpoint, which cn_blocks_commit() ends. @return its index, or 0 @role owner */
uint64_t cn_copy_seal(void);

/** A restore is complete, with the records up to this index. @role owner */
void cn_copy_restored(uint64_t index);

/** The disk's size: the log's, or this node's own until the log has one [bytes]. */
static inline uint64_t cn_copy_size(void)
{
	return cn_copy.applied.state.size != 0 ? cn_copy.applied.state.size : cn_settings.size;
}

#endif
