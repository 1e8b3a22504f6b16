/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Trimmed segments become spares, and the log overwrites them. That saves allocating, zeroing and
 * deleting a file, which keeps the device as busy as the appends do.
 *
 * Each sector of a spare is zero, or valid under the key that the file had as a segment. The next
 * header names that key, so loading still tells unwritten sectors from damaged ones.
 */
#ifndef CN_STORE_REUSE_H
#define CN_STORE_REUSE_H

#include "ipc-shm/replication/disk_log/format.h"

#include <stdatomic.h>

/** The spares of a directory without a snapshot: the shortest log between two trims, twice. */
#define CN_SPARES_BASE 8u
/** A snapshot adds its length, since the log grows as long before the next trim; up to this. */
#define CN_SPARES_MAX 256u

struct cn_segment;

struct cn_spare_segment {
	uint64_t number;          /**< that it had as a segment */
	uint64_t end;             /**< offset after its last batch */
	struct cn_fs_stamp stamp; /**< as the store has left the file */
	bool is_usable;           /**< set by maintenance */
};

/** A queue. A spare belongs to maintenance from when it is added until it is prepared. */
struct cn_spares {
	struct cn_spare_segment slots[CN_SPARES_MAX];
	_Atomic uint64_t n_added;    /**< by requests */
	_Atomic uint64_t n_prepared; /**< by maintenance */
	uint64_t n_taken;            /**< or dropped, by requests; may be ahead of n_prepared */
	bool lacks_space;            /**< by requests: the disk was full since the last trim */
};

/** Makes spares of the first n segments, which are trimmed, if they qualify. @role owner */
void cn_reuse_offer(struct cn_store *store, size_t n);

/**
 * Gives a prepared spare this name.
 *
 * @return the key of its old contents; 0 if there is no spare
 * @role owner
 */
uint64_t cn_reuse_take(struct cn_store *store, const char *name);

/** Hands all spares, also those of earlier runs, to maintenance for deletion. @role owner */
void cn_reuse_drop(struct cn_store *store);

/** The disk is full: drops the spares, and lets the next trim leave none. @role owner */
void cn_reuse_make_room(struct cn_store *store);

/** @return true if a spare waits for cn_reuse_prepare() @role any */
bool cn_reuse_is_due(const struct cn_store *store);

/** A step of maintenance: prepares one spare. @return false if none waits @role any */
bool cn_reuse_prepare(struct cn_store *store);

#endif
