/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shows whether a volume in a file is older than its checkpoint. A raw image has no space for a
 * label, and a copy does not keep a file's metadata, so the content has to show it: each checkpoint
 * has the hashes of some recently written blocks, the witnesses.
 *
 * After a crash the volume may also be ahead of its checkpoint. So a witness that differs at a
 * start is only suspect. It is cleared by a replayed record that changes its block. There is no I/O
 * here.
 */
#ifndef CN_DISK_WITNESS_H
#define CN_DISK_WITNESS_H

#include "apps/disk/record.h"

#define CN_WITNESS_SLOTS     24u
#define CN_WITNESS_BLOCK_LEN 4096u /**< [bytes] */

/** As in the file `index`; little-endian. All zero: there are none. */
struct cn_stored_witnesses {
	struct {
		uint64_t block; /**< its number, from 1; 0: the slot is empty */
		uint64_t hash;
	} slot[CN_WITNESS_SLOTS];
};

enum cn_witness_state {
	CN_WITNESS_EMPTY,
	CN_WITNESS_CHANGED, /**< the block has been written since it was hashed */
	CN_WITNESS_HASHED,
	CN_WITNESS_SUSPECT, /**< the block had another hash at the start */
};

/** All zero: there are none. The fields are private. */
struct cn_witnesses {
	struct cn_witness {
		enum cn_witness_state state;
		uint64_t block, hash;
	} slot[CN_WITNESS_SLOTS];
};

/** Stands for the hash of an unreadable block. Such a block cannot show the volume's age, so it is
 * not used as a witness. */
#define CN_WITNESS_UNREADABLE UINT64_MAX

/** @return the hash of the volume's CN_WITNESS_BLOCK_LEN bytes at this offset */
typedef uint64_t cn_witness_hash_fn(uint64_t offset);

/** Takes the witnesses of a checkpoint, and compares them with the volume. @role owner */
void cn_witness_load(struct cn_witnesses *all, const struct cn_stored_witnesses *stored,
	cn_witness_hash_fn *hash);

/** @return true if any witness is suspect @role owner */
bool cn_witness_has_suspect(const struct cn_witnesses *all);

/** Reads the volume. @return false if it cannot */
typedef bool cn_witness_read_fn(void *buf, size_t len, uint64_t offset);

/**
 * Clears the suspects whose blocks suggest that this record was applied before the start. One
 * sector with the record's bytes is enough, because a power failure can leave a block with sectors
 * of different writes. That is no proof, since an old copy may have had those bytes all along, so
 * use it on a copy of the witnesses.
 *
 * @param record a write behind the checkpoint, which is not being applied
 * @role owner
 */
void cn_witness_confirm(
	struct cn_witnesses *all, const struct cn_record *record, cn_witness_read_fn *read_volume);

/** A record changes its range, which clears the suspects there, and gets witnesses. @role owner */
void cn_witness_record_write(struct cn_witnesses *all, const struct cn_record *record);

/**
 * The same for a snapshot's chunk. It displaces no witness, since an older volume differs where
 * clients have written, and not at the snapshot's end.
 *
 * @role owner
 */
void cn_witness_record_chunk(struct cn_witnesses *all, const struct cn_record *chunk);

/** The whole volume is erased, so no witness is suspect any more. @role owner */
void cn_witness_record_erase(struct cn_witnesses *all);

/** Hashes the blocks that have changed. @return the witnesses for a checkpoint @role owner */
struct cn_stored_witnesses cn_witness_store(struct cn_witnesses *all, cn_witness_hash_fn *hash);

#endif
