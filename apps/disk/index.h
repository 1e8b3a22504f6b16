/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file `index`: the checkpoint up to which the volume is synced, and the evidence by which a
 * start notices an older volume. docs/internals/disk.md has the layout. A call that cannot write
 * ends the node.
 */
#ifndef CN_DISK_INDEX_H
#define CN_DISK_INDEX_H

#include "apps/disk/settings.h"
#include "apps/disk/witness.h"

enum cn_index_form {
	CN_INDEX_EMPTY,
	/** Only the checkpoint counts: its writer kept neither witnesses nor label up to date. */
	CN_INDEX_BARE,
	CN_INDEX_VERIFIABLE,
};

/** What a start has found in the file. */
struct cn_index {
	enum cn_index_form form;
	struct cn_checkpoint checkpoint;
	struct cn_stored_witnesses witnesses; /**< none unless it is verifiable */
	uint64_t replay_end;                  /**< of cn_index_set_replay_end() */
};

/** Opens or makes the file in this directory. @return its content @role owner */
struct cn_index cn_index_open(int dir_fd);

/** The volume, and a device's label, must be synced up to the checkpoint. @role owner */
void cn_index_write(
	const struct cn_checkpoint *checkpoint, const struct cn_stored_witnesses *witnesses);

/** Makes the last checkpoint survive a power failure. @role any */
void cn_index_sync(void);

/** Empties and syncs the file, so that it vouches for no volume. @role any */
void cn_index_clear(void);

/**
 * Stores, until the next checkpoint, that the volume can have no record after this index.
 *
 * @param index 0: it can have any
 * @role owner
 */
void cn_index_set_replay_end(uint64_t index);

#endif
