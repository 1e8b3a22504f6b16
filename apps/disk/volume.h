/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This node's copy of the disk: the raw image `volume` or a block device. It is synced up to the
 * checkpoint in the file `index`. Records can be applied twice, so the image may be further.
 * A call that cannot write ends the node.
 */
#ifndef CN_DISK_VOLUME_H
#define CN_DISK_VOLUME_H

#include "apps/disk/index.h"

#define CN_BLOCK_LEN       4096u /**< [bytes] */
#define CN_NO_BLOCK        UINT64_MAX
#define CN_READ_BLOCKS_MAX 256u /**< in one call of cn_volume_read() */

/** The disk's size, which a volume that is ahead of its checkpoint may exceed [bytes]. */
extern _Atomic uint64_t cn_volume_size;

enum cn_source {
	CN_FROM_CACHE,
	CN_FROM_MEDIUM,  /**< behind the page cache: what a sync and a reboot would leave */
	CN_BESIDE_CACHE, /**< likewise where direct I/O does that; the cached pages stay */
};

/** What a start has found in the volume. */
enum cn_volume_origin {
	CN_VOLUME_EMPTY,
	CN_VOLUME_CHECKPOINTED,
	CN_VOLUME_UNKNOWN, /**< data without a checkpoint: an adopted image, unless a restore
			      follows */
	CN_VOLUME_IMAGE,   /**< the user's data, which only a group that begins here may have */
};

/**
 * Locks the directory, and opens, makes or refuses the volume.
 *
 * @param ret what `index` has, with the checkpoint from which to resume
 * @return its origin
 * @role owner
 */
enum cn_volume_origin cn_volume_open(struct cn_index *ret);

/** @return true if the log begins with an empty disk @role owner */
bool cn_volume_has_whole_log(void);

/** Opens or makes a file in the directory, and evicts its pages. @return its fd @role owner */
int cn_volume_open_beside(const char *name);

/** Only opens or makes it. @return its fd, or -1 @role owner */
int cn_volume_try_beside(const char *name);

/** Ends the node with the steps for adopting an image. @role any */
__attribute__((noreturn)) void cn_volume_refuse_image(void);

/** Ends the node, whose size= is not the disk's. Removes a volume that this run made. @role any */
__attribute__((noreturn)) void cn_volume_refuse_size(uint64_t size);

/** Keeps data of unknown origin as `volume.unknown`, and goes on with an empty file. @role owner */
void cn_volume_set_aside(void);

/** Sets the length. What a device gains keeps its old bytes. @role owner */
void cn_volume_resize(uint64_t size);

/** Writes whole blocks, as far as they lie within the disk's size. @role any */
void cn_volume_write(const void *data, uint64_t block, size_t n);

/**
 * Reads whole blocks without verifying them. What lies beyond the end reads as zeros.
 *
 * @return false if it cannot; for a single block of the medium, that is logged
 * @role any
 */
bool cn_volume_read(void *buf, uint64_t block, size_t n, enum cn_source source);

/**
 * Has the medium free whole units of cn_volume_erase_unit(), and reserve them again if asked.
 *
 * @return false if it does not, so that they may keep their bytes
 * @role any
 */
bool cn_volume_erase(uint64_t block, uint64_t end, bool reserves);

/** @return [blocks] @role any */
uint64_t cn_volume_erase_unit(void);

/** @return the first block from this one on that is no hole, or else the disk's end @role any */
uint64_t cn_volume_next_data(uint64_t block);

/** @return the end of the blocks from this one on that are no hole @role any */
uint64_t cn_volume_next_hole(uint64_t block);

/** @return true if the file system is too full to fill any hole @role any */
bool cn_volume_is_nearly_full(void);

/**
 * @param freed bytes that count as free too
 * @return false if filling this range's holes would leave the log too little space
 * @role any
 */
bool cn_volume_has_space(uint64_t offset, uint64_t len, uint64_t freed);

/** @return of the directory's file system [bytes]; UINT64_MAX if it does not tell @role any */
uint64_t cn_volume_free_space(void);

/** @return that, less what the log needs [bytes] @role any */
uint64_t cn_volume_room(void);

/** @return of all that is no hole [bytes] @role owner */
uint64_t cn_volume_data_len(void);

/** Syncs the image, and ends the node if the file was deleted or replaced. @role any */
void cn_volume_sync(void);

/** How many blocks the first so many bytes touch. */
static inline uint64_t cn_blocks_up_to(uint64_t offset)
{
	return (offset + CN_BLOCK_LEN - 1) / CN_BLOCK_LEN;
}

static inline uint64_t cn_volume_n_blocks(void)
{
	return cn_blocks_up_to(cn_volume_size);
}

#endif
