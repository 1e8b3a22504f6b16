/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file `index`: the checkpoint up to which the volume is synced, and the root of the table
 * there. docs/internals/disk.md has the layout. A call that cannot write ends the node.
 */
#ifndef CN_DISK_INDEX_H
#define CN_DISK_INDEX_H

#include "apps/disk/record.h"
#include "apps/disk/settings.h"

#define CN_N_WITNESSES 24u
/** A `label_index` that no volume reaches, so that each start finds it outdated. */
#define CN_OUTDATED UINT64_MAX

enum cn_index_form {
	CN_INDEX_EMPTY,
	CN_INDEX_BARE,      /**< of a volume without a table; only the checkpoint counts */
	CN_INDEX_WITNESSED, /**< likewise, but it can show that the volume is outdated */
	CN_INDEX_TABLE,
};

/** What an older copy of the volume probably lacks. */
struct cn_evidence {
	/** Counted from 1; 0: none. The first was written last; the others were the witnesses. */
	uint64_t blocks[1 + CN_N_WITNESSES];
	uint64_t label_index; /**< of the checkpoint in a device's label, at the migration */
};

struct cn_index {
	enum cn_index_form form;
	bool is_outdated; /**< a volume without a table is known to lack writes */
	struct cn_checkpoint checkpoint;
	uint64_t root; /**< of cn_table_write() */
	struct cn_evidence evidence;
	/** CN_INDEX_WITNESSED: some blocks of a file that were written shortly before. */
	struct {
		uint64_t number; /**< counted from 1; 0: none */
		uint64_t hash;
	} witnesses[CN_N_WITNESSES];
};

/** Reads the file, and ends the node if it is damaged. @return its content @role owner */
struct cn_index cn_index_open(int fd);

/** Stores a checkpoint with a table. All that it vouches for must be synced. @role owner */
void cn_index_write(const struct cn_index *index);

/** Empties and syncs the file, so that it vouches for no volume. @role any */
void cn_index_clear(void);

#endif
