/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The changes since the checkpoint that the volume does not show: held blocks, trims, and what has
 * replaced those. A start gets them from the log, but an adoption has no log. So they are appended
 * to the files `recent.0` and `recent.1`, which take turns at each checkpoint.
 *
 * The files are never synced, and a lost change could leave an older one to overwrite newer data.
 * So they count only as a whole, by their checksums in `table`, and only until the host reboots. No
 * failure ends the node. The owner is whoever holds cn_table_lock.
 */
#ifndef CN_DISK_RECENT_H
#define CN_DISK_RECENT_H

#include "apps/disk/table.h"

/** As in the files, in the host's byte order. A held block's bytes follow it. */
struct cn_change {
	uint64_t block, end;
	uint64_t entry;    /**< for the table; CN_BLOCK_UNKNOWN: the volume has the new bytes */
	uint64_t data_len; /**< 0 or CN_BLOCK_LEN */
};

/** Opens or makes the files, and empties them unless they count. @role owner */
void cn_recent_open(void);

/** Appends a change. @param data of a held block; or NULL @role owner */
void cn_recent_note(uint64_t block, uint64_t end, uint64_t entry, const void *data);

/**
 * Tells whether a write of whole blocks must be noted, once the volume has it. Otherwise an
 * adoption would put an older trim or held block in its place.
 *
 * @return false for most writes
 * @role owner
 */
bool cn_recent_covers(uint64_t block, uint64_t end);

/** Passes each change to a function, oldest first. @return false if there is none @role owner */
bool cn_recent_replay(void (*take)(const struct cn_change *change, const void *data));

/** Stores the checksums, as is due after cn_table_begin() has emptied `table`. @role owner */
void cn_recent_vouch(void);

/** @return the space that the files take [bytes] @role any */
uint64_t cn_recent_space(void);

/** Forgets all changes. @role owner */
void cn_recent_clear(void);

/**
 * Begins a checkpoint. Until a node is current, the files may have changes of its previous run that
 * it has not replayed, and without its log it never will. So they stay, unless they are long.
 *
 * @role owner
 */
void cn_recent_seal(bool is_current);

/** Forgets what was sealed, once the volume and `table` have it. Takes the lock. @role any */
void cn_recent_release(void);

#endif
