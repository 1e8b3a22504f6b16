/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This node's copy of the disk: the raw image `volume` or a block device. It is synced up to the
 * checkpoint in the file `index`. Records can be applied twice, so the image may be further.
 * A call that cannot write ends the node.
 */
#ifndef CN_DISK_VOLUME_H
#define CN_DISK_VOLUME_H

#include "apps/disk/index.h"

/** The unit in which a refill leaves zeros out [bytes]. */
#define CN_VOLUME_BLOCK_LEN 4096u
/** The most that cn_volume_read_medium() reads at once [bytes]. */
#define CN_MEDIUM_READ_MAX (1u << 20)
/** The largest block of any device, to which a direct read is aligned [bytes]. */
#define CN_DIRECT_ALIGN     65536u
#define CN_MEDIUM_SPACE_LEN (CN_MEDIUM_READ_MAX + 2 * CN_DIRECT_ALIGN)

/** What a start has found in the volume. */
enum cn_volume_origin {
	CN_VOLUME_EMPTY,
	CN_VOLUME_CHECKPOINTED,
	CN_VOLUME_UNKNOWN,  /**< data without a checkpoint: an adopted image, unless a restore
			       follows */
	CN_VOLUME_IMAGE,    /**< the user's data, which only a group that begins here may have */
	CN_VOLUME_SUSPECT,  /**< a file that differs from its checkpoint: it is ahead, or older */
	CN_VOLUME_OUTDATED, /**< older than `index`, and not changed since that was noticed */
};

/**
 * Locks the directory, and opens, makes or refuses the volume.
 *
 * @param ret what `index` has, with the checkpoint from which to resume
 * @return its origin; the caller finds out whether a file is suspect
 * @role owner
 */
enum cn_volume_origin cn_volume_open(struct cn_index *ret);

/** @return true if the replica's log alone gives the disk's content @role any */
bool cn_volume_has_whole_log(void);

/** Ends the node with the steps for adopting an image. @role any */
__attribute__((noreturn)) void cn_volume_refuse_image(void);

/** Ends the node, whose size= is not the disk's. Removes a volume that this run made. @role any */
__attribute__((noreturn)) void cn_volume_refuse_size(uint64_t size);

/** Keeps data of unknown origin as `volume.unknown`, and goes on with an empty file. @role owner */
void cn_volume_set_aside(void);

/** Sets the length. What is cut off reads as zeros if the volume grows again. @role owner */
void cn_volume_resize(uint64_t size);

/**
 * Applies an EXTENT, WRITE or ALLOCATE that fits. If the medium cannot erase, or a backup has to
 * save the range, the zeros for whole MiB are deferred, since that work would hold up every
 * request. They read as zeros at once. A write and a sync first finish the erases in their range.
 *
 * @role owner
 */
void cn_volume_apply(const struct cn_record *record);

/**
 * Has `save` called, on any thread, before a record or its deferred zeros change the medium.
 *
 * @param save NULL: no backup needs that
 * @role owner
 */
void cn_volume_before_change(void (*save)(uint64_t offset, uint64_t len));

/** Writes the deferred zeros of each MiB that the range touches. @role any */
void cn_volume_finish_erases(uint64_t offset, uint64_t len);

/**
 * Applies an EXTENT to a range that has only zeros. It writes no block of zeros, so that the volume
 * is as sparse as the snapshot's source.
 *
 * @role owner
 */
void cn_volume_fill(const struct cn_record *extent);

/**
 * Logs a block that it cannot read.
 *
 * @return false, with errno; that is 0 if the volume ends before, as it may during a restore
 * @role any
 */
bool cn_volume_read(void *buf, size_t len, uint64_t offset);

/**
 * Reads the old data where zeros are deferred, which a backup still has to save.
 *
 * @return as cn_volume_read()
 * @role any
 */
bool cn_volume_read_stored(void *buf, size_t len, uint64_t offset);

/**
 * Reads behind the page cache: what the volume would have after a sync and a reboot. The caller
 * finishes the range's erases first.
 *
 * @param space CN_MEDIUM_SPACE_LEN bytes
 * @return the data, within `space`; NULL, with errno, if it fails or ends
 * @role any
 */
const void *cn_volume_read_medium(uint8_t *space, size_t len, uint64_t offset);

/** @return where data begins from `offset` on, or else `end` @role any */
uint64_t cn_volume_next_data(uint64_t offset, uint64_t end);

/** @return where a hole begins from `offset` on, or else `end` @role any */
uint64_t cn_volume_next_hole(uint64_t offset, uint64_t end);

/** @return true if the file system is too full to fill any hole @role any */
bool cn_volume_is_nearly_full(void);

/** @return false if filling this range's holes would leave the log too little space @role any */
bool cn_volume_has_space(uint64_t offset, uint64_t len);

/** @return of the directory's file system [bytes]; UINT64_MAX if it does not tell @role any */
uint64_t cn_volume_free_space(void);

/** @return of all that is no hole [bytes] @role owner */
uint64_t cn_volume_data_len(void);

/** Syncs the image, and ends the node if the file was deleted or replaced. @role any */
void cn_volume_sync(void);

/** Labels a device, which must be synced up to the checkpoint. A file has no label. @role owner */
void cn_volume_write_label(const struct cn_checkpoint *checkpoint);

/** Makes that label survive a power failure. @role any */
void cn_volume_sync_label(void);

#endif
